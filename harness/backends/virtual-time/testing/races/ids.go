// A Maelstrom node for the workload unique-ids, with a goroutine for each request. No race has a system call inside it.
//
// Usage: ids correct|shared-map|two-locks. Go's race detector misses the last, because each access has its lock.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"sync"
)

type object = map[string]any

type store struct {
	lock     sync.Mutex
	last     int
	byClient map[string]int
}

func (s *store) read() int {
	s.lock.Lock()
	defer s.lock.Unlock()
	return s.last
}

func (s *store) write(id int) {
	s.lock.Lock()
	defer s.lock.Unlock()
	s.last = id
}

// The compiler inlines this method, and also keeps it for the interface.
func (s *store) Next() int {
	s.last++
	return s.last
}

func (s *store) Reset() {
	s.last = 0
}

var counter interface {
	Next() int
	Reset()
}

func (s *store) generate(mode string, client string) int {
	if mode == "two-locks" {
		id := s.read() + 1
		s.write(id)
		return id
	}
	if mode == "shared-map" {
		s.byClient[client]++ // shared-map
	}
	s.lock.Lock()
	defer s.lock.Unlock()
	return s.Next()
}

func main() {
	ids := &store{byClient: map[string]int{}}
	counter = ids
	input := json.NewDecoder(os.Stdin)
	for {
		var request struct {
			Src, Dest string
			Body      object
		}
		if input.Decode(&request) != nil {
			return
		}
		go func() {
			answer := object{"type": fmt.Sprint(request.Body["type"], "_ok"), "in_reply_to": request.Body["msg_id"]}
			switch request.Body["type"] {
			case "generate":
				answer["id"] = fmt.Sprint(request.Dest, "-", ids.generate(os.Args[1], request.Src))
			case "skip":
				counter.Next()
			case "reset":
				counter.Reset()
			}
			json.NewEncoder(os.Stdout).Encode(object{"src": request.Dest, "dest": request.Src, "body": answer})
		}()
	}
}
