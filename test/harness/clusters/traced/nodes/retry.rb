# A broadcast node that sends each neighbour its unacknowledged values every 250 ms.

require "json"

$stdout.sync = true
lock = Mutex.new
node_id = nil
seen = []
unacked = {}

send = ->(dest, body) { $stdout.write("#{JSON.generate(src: node_id, dest: dest, body: body)}\n") }

add = lambda do |src, values|
  unacked.each { |neighbour, pending| pending.concat(values - seen) unless neighbour == src }
  seen |= values
end

Thread.new do
  loop do
    # The period is fixed, because `rand` would make runs non-deterministic: Ruby mixes the process
    # ID into its random seed, and the tracer does not emulate process IDs.
    sleep 0.25
    lock.synchronize do
      unacked.each do |neighbour, pending|
        send.call(neighbour, { type: "gossip", messages: pending }) unless pending.empty?
      end
    end
  end
end

$stdin.each_line do |line|
  src, body = JSON.parse(line).values_at("src", "body")
  reply = { type: "#{body["type"]}_ok", in_reply_to: body["msg_id"] }
  lock.synchronize do
    case body["type"]
    when "init" then node_id = body["node_id"]
    when "topology" then body["topology"][node_id].each { |neighbour| unacked[neighbour] = [] }
    when "broadcast" then add.call(src, [body["message"]])
    when "read" then reply[:messages] = seen
    when "gossip"
      add.call(src, body["messages"])
      reply = { type: "ack", messages: body["messages"] }
    when "ack"
      unacked[src] -= body["messages"]
      next
    end
    send.call(src, reply)
  end
end
