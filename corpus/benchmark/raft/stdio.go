// The server as a Maelstrom node. Its argument names the planted bug; without one it is correct.
package main

import (
	"bufio"
	"encoding/json"
	"os"
	"time"

	"go.etcd.io/etcd/raft"
)

func readMessages(inbox chan<- message) {
	for decoder := json.NewDecoder(os.Stdin); decoder.More(); {
		var m message
		must(decoder.Decode(&m))
		inbox <- m
	}
	os.Exit(0)
}

func main() {
	if len(os.Args) > 1 {
		raft.Bug = os.Args[1]
	}
	s := &server{out: bufio.NewWriter(os.Stdout)}
	inbox := make(chan message, 1024)
	go readMessages(inbox)
	ticks := time.Tick(tick)
	for {
		select {
		case m := <-inbox:
			s.receive(m)
		case <-ticks:
			if s.node != nil {
				s.node.Tick()
			}
			s.finish(func(r *request) bool { return time.Since(r.began) > requestTimeout })
		}
		for s.node != nil && s.node.HasReady() {
			s.handle(s.node.Ready())
		}
		s.out.Flush()
	}
}
