//! A broadcast node that sends each neighbour its unacknowledged values every 250 ms.
//!
//! The standard library has no JSON parser, so fields are found by searching the compact JSON that
//! eddy writes.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex};
use std::{io, thread, time::Duration};

/// Rust iterates over hash tables in random order, so runs are deterministic only if the tracer
/// controls the random seed.
#[derive(Default)]
struct Node {
    id: String,
    seen: HashSet<u64>,
    unacked: HashMap<String, HashSet<u64>>,
}

/// The text of a scalar field, or the comma-separated items of a list field, without quotes.
fn field(line: &str, name: &str) -> String {
    let rest = line.split(&format!("\"{name}\":")).nth(1).unwrap_or("");
    let text = match rest.strip_prefix('[') {
        Some(list) => list.split(']').next(),
        None => rest.split([',', '}']).next(),
    };
    text.unwrap_or("").replace('"', "")
}

fn numbers(line: &str, name: &str) -> Vec<u64> {
    field(line, name).split(',').filter_map(|item| item.trim().parse().ok()).collect()
}

impl Node {
    fn send(&self, dest: &str, body: String) {
        println!(r#"{{"src":"{}","dest":"{dest}","body":{{{body}}}}}"#, self.id);
    }

    fn add(&mut self, src: &str, values: &[u64]) {
        for &value in values.iter().filter(|&&value| self.seen.insert(value)) {
            for (_, pending) in self.unacked.iter_mut().filter(|(name, _)| *name != src) {
                pending.insert(value);
            }
        }
    }

    fn handle(&mut self, line: &str) {
        let src = field(line, "src");
        let kind = field(line, "type");
        let values = numbers(line, "messages");
        let mut reply = format!(r#""type":"{kind}_ok","in_reply_to":{}"#, field(line, "msg_id"));
        match kind.as_str() {
            "init" => self.id = field(line, "node_id"),
            "topology" => {
                for neighbour in field(line, &self.id).split_terminator(',') {
                    self.unacked.insert(neighbour.into(), HashSet::new());
                }
            }
            "broadcast" => self.add(&src, &numbers(line, "message")),
            "read" => reply += &format!(r#","messages":{:?}"#, Vec::from_iter(&self.seen)),
            "gossip" => {
                self.add(&src, &values);
                reply = format!(r#""type":"ack","messages":{values:?}"#);
            }
            _ => return self.unacked.entry(src).or_default().retain(|each| !values.contains(each)),
        }
        self.send(&src, reply);
    }

    fn gossip(&self) {
        for (neighbour, pending) in self.unacked.iter().filter(|(_, pending)| !pending.is_empty()) {
            self.send(neighbour, format!(r#""type":"gossip","messages":{:?}"#, Vec::from_iter(pending)));
        }
    }
}

fn main() {
    let node = Arc::new(Mutex::new(Node::default()));
    let shared = Arc::clone(&node);
    thread::spawn(move || loop {
        thread::sleep(Duration::from_millis(250));
        shared.lock().unwrap().gossip();
    });
    for line in io::stdin().lines() {
        let line = line.unwrap();
        node.lock().unwrap().handle(&line);
    }
}
