import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.*;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A broadcast node that sends each neighbour its unacknowledged values about every 250 ms. The JDK
 * has no JSON parser, so fields are found by searching the compact JSON that eddy writes.
 */
public class Retry {
  static String id;
  static final Set<String> seen = new HashSet<>();
  static final Map<String, Set<String>> unacked = new HashMap<>();

  /** The items of a list field, or the single value of a scalar field, without quotes. */
  static List<String> field(String line, String name) {
    Matcher match = Pattern.compile("\"" + name + "\":(\\[[^]]*|[^,}]*)").matcher(line);
    String text = match.find() ? match.group(1).replaceAll("[\\[\" ]", "") : "";
    return text.isEmpty() ? List.of() : List.of(text.split(","));
  }

  static void send(String dest, String body) {
    System.out.println("{\"src\":\"" + id + "\",\"dest\":\"" + dest + "\",\"body\":{" + body + "}}");
  }

  static void add(String src, List<String> values) {
    for (String value : values) {
      if (!seen.add(value)) continue;
      for (var entry : unacked.entrySet()) {
        if (!entry.getKey().equals(src)) entry.getValue().add(value);
      }
    }
  }

  static synchronized void handle(String line) {
    String src = field(line, "src").get(0);
    String type = field(line, "type").get(0);
    List<String> values = field(line, "messages");
    String reply = "\"type\":\"" + type + "_ok\",\"in_reply_to\":" + String.join("", field(line, "msg_id"));
    switch (type) {
      case "init" -> id = field(line, "node_id").get(0);
      case "topology" -> field(line, id).forEach(name -> unacked.put(name, new HashSet<>()));
      case "broadcast" -> add(src, field(line, "message"));
      case "read" -> reply += ",\"messages\":" + seen;
      case "gossip" -> {
        add(src, values);
        reply = "\"type\":\"ack\",\"messages\":" + values;
      }
      default -> {
        unacked.get(src).removeAll(values);
        return;
      }
    }
    send(src, reply);
  }

  static synchronized void gossip() {
    unacked.forEach((neighbour, pending) -> {
      if (!pending.isEmpty()) send(neighbour, "\"type\":\"gossip\",\"messages\":" + pending);
    });
  }

  public static void main(String[] args) {
    TimerTask task = new TimerTask() {
      public void run() {
        gossip();
      }
    };
    new Timer(true).schedule(task, 0, 240 + new Random().nextInt(20));
    new BufferedReader(new InputStreamReader(System.in)).lines().forEach(Retry::handle);
  }
}
