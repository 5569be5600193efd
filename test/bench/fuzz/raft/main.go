// A lin-kv node built on Raft. `--bug NAME` turns on one of the bugs that index.ts describes.
//
// This file has the node's IO and its key-value store, and raft.go has the consensus algorithm.
// Nothing is written to disk, so the node is correct under every fault except `kill`.
package main

import (
	"bufio"
	cryptorand "crypto/rand"
	"encoding/binary"
	"encoding/json"
	"flag"
	"io"
	"log"
	"math/rand"
	"os"
	"sync"
	"time"
)

const tickInterval = 10 * time.Millisecond

// Maelstrom's error codes.
const (
	temporarilyUnavailable = 11
	keyDoesNotExist        = 20
	preconditionFailed     = 22
)

var bug = flag.String("bug", "", "the bug to turn on")
var onlyLeader = flag.Bool("only-leader", false, "followers ignore clients, which is not a bug")

type Message struct {
	Src  string          `json:"src"`
	Dest string          `json:"dest"`
	Body json.RawMessage `json:"body"`
}

type Body map[string]any

// A Request is a client's read, write or cas.
type Request struct {
	Type   string `json:"type"`
	Client string `json:"client"`
	MsgID  int    `json:"msg_id"`
	Via    string `json:"via"` // the node that the client asked, which relays the result
	Key    int    `json:"key"`
	Value  int    `json:"value,omitempty"`
	From   int    `json:"from,omitempty"`
	To     int    `json:"to,omitempty"`
}

type requestID struct {
	client string
	msgID  int
}

type Init struct {
	MsgID   int      `json:"msg_id"`
	NodeID  string   `json:"node_id"`
	NodeIDs []string `json:"node_ids"`
}

type Forward struct {
	Type    string  `json:"type"`
	Request Request `json:"request"`
}

type Result struct {
	Type   string `json:"type"`
	Client string `json:"client"`
	Reply  Body   `json:"reply"`
}

type Node struct {
	sync.Mutex
	Raft
	values map[int]int
	// The network may duplicate a forwarded request, which then appears twice in the log.
	applied map[requestID]bool
}

func main() {
	flag.Parse()
	// In virtual time the system's random bytes follow the test's seed, whereas a process ID does not.
	var seed int64
	check(binary.Read(cryptorand.Reader, binary.LittleEndian, &seed))
	rand.Seed(seed)
	n := &Node{values: map[int]int{}, applied: map[requestID]bool{}}
	input := json.NewDecoder(bufio.NewReader(os.Stdin))
	for {
		var message Message
		err := input.Decode(&message)
		if err == io.EOF {
			return
		}
		check(err)
		n.Lock()
		n.handle(message)
		n.Unlock()
	}
}

func (n *Node) handle(m Message) {
	kind := decode[struct{ Type string }](m).Type
	if n.id == "" && kind != "init" {
		return
	}
	switch kind {
	case "init":
		n.onInit(m.Src, decode[Init](m))
	case "read", "write", "cas":
		request := decode[Request](m)
		request.Client, request.Via = m.Src, n.id
		if *bug == "follower-append" && n.role == follower && n.leaderID != "" {
			// The entry has the leader's term, so the leader's entry at this index never replaces it.
			n.log = append(n.log, Entry{n.term, request})
			n.sendAs(m.Src, n.leaderID, m.Body)
			return
		}
		n.onRequest(request)
	case "forward":
		// A former leader sends no error, because it may have accepted a copy of this request.
		if n.role == leader {
			n.onRequest(decode[Forward](m).Request)
		}
	case "result":
		result := decode[Result](m)
		n.send(result.Client, result.Reply)
	case "request_vote":
		n.onRequestVote(m.Src, decode[RequestVote](m))
	case "request_vote_res":
		n.onVote(m.Src, decode[Vote](m))
	case "append_entries":
		n.onAppendEntries(m.Src, decode[AppendEntries](m))
	case "append_entries_res":
		n.onAppendResult(m.Src, decode[AppendResult](m))
	}
}

func (n *Node) onInit(client string, init Init) {
	n.start(init.NodeID, init.NodeIDs)
	n.send(client, Body{"type": "init_ok", "in_reply_to": init.MsgID})
	go func() {
		for range time.Tick(tickInterval) {
			n.Lock()
			n.tick()
			n.Unlock()
		}
	}()
}

func (n *Node) onRequest(request Request) {
	switch {
	case n.role == leader && request.Type == "read" && *bug == "local-read":
		n.reply(request, n.execute(request))
	case n.role == leader:
		n.propose(request)
	case *onlyLeader:
		// The client times out.
	case n.leaderID != "":
		n.send(n.leaderID, Forward{"forward", request})
	default:
		n.reply(request, failure(temporarilyUnavailable, "no leader"))
	}
}

// apply runs a committed request.
func (n *Node) apply(request Request) {
	id := requestID{request.Client, request.MsgID}
	if n.applied[id] {
		return
	}
	n.applied[id] = true
	reply := n.execute(request)
	if n.role == leader {
		n.reply(request, reply)
	}
}

func (n *Node) execute(request Request) Body {
	value, exists := n.values[request.Key]
	switch {
	case request.Type == "write":
		n.values[request.Key] = request.Value
		return Body{"type": "write_ok"}
	case !exists:
		return failure(keyDoesNotExist, "key does not exist")
	case request.Type == "read":
		return Body{"type": "read_ok", "value": value}
	case value != request.From:
		return failure(preconditionFailed, "unexpected value")
	default:
		n.values[request.Key] = request.To
		return Body{"type": "cas_ok"}
	}
}

func (n *Node) reply(request Request, reply Body) {
	reply["in_reply_to"] = request.MsgID
	if request.Via == n.id {
		n.send(request.Client, reply)
	} else {
		n.send(request.Via, Result{"result", request.Client, reply})
	}
}

func (n *Node) send(dest string, body any) {
	n.sendAs(n.id, dest, body)
}

func (n *Node) sendAs(src, dest string, body any) {
	check(json.NewEncoder(os.Stdout).Encode(Body{"src": src, "dest": dest, "body": body}))
}

func failure(code int, text string) Body {
	return Body{"type": "error", "code": code, "text": text}
}

func decode[T any](m Message) (body T) {
	check(json.Unmarshal(m.Body, &body))
	return body
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
