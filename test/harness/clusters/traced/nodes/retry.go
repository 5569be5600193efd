// A broadcast node that sends each neighbour its unacknowledged values about every 250 ms.
package main

import (
	"bufio"
	"encoding/json"
	"math/rand"
	"os"
	"sync"
	"time"
)

type Message struct {
	Src  string `json:"src"`
	Body struct {
		Type     string              `json:"type"`
		MsgID    int                 `json:"msg_id"`
		NodeID   string              `json:"node_id"`
		Topology map[string][]string `json:"topology"`
		Message  int                 `json:"message"`
		Messages []int               `json:"messages"`
	} `json:"body"`
}

type Body = map[string]any

var (
	mutex   sync.Mutex
	self    string
	seen    = map[int]bool{}
	unacked = map[string]map[int]bool{}
	output  = json.NewEncoder(os.Stdout)
)

func send(dest string, body Body) {
	output.Encode(Body{"src": self, "dest": dest, "body": body})
}

// Go iterates over a map in random order, so runs are deterministic only if the tracer controls the
// runtime's random seed.
func keys(set map[int]bool) []int {
	values := []int{}
	for value := range set {
		values = append(values, value)
	}
	return values
}

func add(src string, values ...int) {
	for _, value := range values {
		for neighbour, pending := range unacked {
			if !seen[value] && neighbour != src {
				pending[value] = true
			}
		}
		seen[value] = true
	}
}

func handle(message Message) {
	src, body := message.Src, message.Body
	reply := Body{"type": body.Type + "_ok", "in_reply_to": body.MsgID}
	switch body.Type {
	case "init":
		self = body.NodeID
	case "topology":
		for _, neighbour := range body.Topology[self] {
			unacked[neighbour] = map[int]bool{}
		}
	case "broadcast":
		add(src, body.Message)
	case "read":
		reply["messages"] = keys(seen)
	case "gossip":
		add(src, body.Messages...)
		reply = Body{"type": "ack", "messages": body.Messages}
	case "ack":
		for _, value := range body.Messages {
			delete(unacked[src], value)
		}
		return
	}
	send(src, reply)
}

func main() {
	go func() {
		// The period is random. With a fixed period, latency would depend on the times at which
		// the nodes happened to start.
		random := rand.New(rand.NewSource(time.Now().UnixNano()))
		for {
			time.Sleep(time.Duration(200+random.Intn(100)) * time.Millisecond)
			mutex.Lock()
			for neighbour, pending := range unacked {
				if len(pending) > 0 {
					send(neighbour, Body{"type": "gossip", "messages": keys(pending)})
				}
			}
			mutex.Unlock()
		}
	}()
	for input := json.NewDecoder(bufio.NewReader(os.Stdin)); ; {
		var message Message
		if input.Decode(&message) != nil {
			return
		}
		mutex.Lock()
		handle(message)
		mutex.Unlock()
	}
}
