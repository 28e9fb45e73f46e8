// A Maelstrom node for the workloads echo and broadcast. Five times a second, it gossips all messages to its neighbours.
package main

import (
	"encoding/json"
	"os"
	"sync"
	"time"
)

type object = map[string]any

func main() {
	var lock sync.Mutex
	self, neighbours, messages, known := "", []any{}, []any{}, map[any]bool{}
	// Standard output is for messages only. Use the package log for debugging.
	send := func(dest any, body object) {
		json.NewEncoder(os.Stdout).Encode(object{"src": self, "dest": dest, "body": body})
	}
	go func() {
		for range time.Tick(200 * time.Millisecond) {
			lock.Lock()
			for _, node := range neighbours {
				send(node, object{"type": "gossip", "messages": messages})
			}
			lock.Unlock()
		}
	}()
	input := json.NewDecoder(os.Stdin)
	for request := (object{}); input.Decode(&request) == nil; {
		body := request["body"].(object)
		answer := object{"type": body["type"].(string) + "_ok", "in_reply_to": body["msg_id"]}
		heard, isGossip := body["messages"].([]any)
		lock.Lock()
		switch body["type"] {
		case "init":
			self = body["node_id"].(string)
		case "echo":
			answer["echo"] = body["echo"]
		case "topology":
			neighbours = body["topology"].(object)[self].([]any)
		case "broadcast":
			heard = []any{body["message"]}
		case "read":
			answer["messages"] = messages
		}
		for _, message := range heard {
			if !known[message] {
				known[message], messages = true, append(messages, message)
			}
		}
		if !isGossip {
			send(request["src"], answer)
		}
		lock.Unlock()
	}
}
