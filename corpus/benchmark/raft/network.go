package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"sync"
	"time"
)

const (
	port        = ":7000"
	dialTimeout = 500 * time.Millisecond
	queueLength = 1024
)

// The network carries the server's JSON lines over TCP. It drops what it cannot deliver.
type network struct {
	inbox      chan message
	unfinished []byte
	mutex      sync.Mutex
	// There is a queue for each peer, and for each accepted connection.
	queues map[string]chan []byte
}

func listen() *network {
	n := &network{inbox: make(chan message, queueLength), queues: map[string]chan []byte{}}
	listener, err := net.Listen("tcp", port)
	must(err)
	go func() {
		for count := 0; ; count++ {
			connection, err := listener.Accept()
			must(err)
			go n.serve(fmt.Sprint("c", count), connection)
		}
	}()
	return n
}

func (n *network) serve(name string, connection net.Conn) {
	answers := make(chan []byte, queueLength)
	n.mutex.Lock()
	n.queues[name] = answers
	n.mutex.Unlock()
	go func() {
		for line := range answers {
			connection.Write(line)
		}
		connection.Close()
	}()
	for decoder := json.NewDecoder(connection); ; {
		var m message
		if decoder.Decode(&m) != nil {
			break
		}
		m.Src = name
		n.inbox <- m
	}
	n.mutex.Lock()
	delete(n.queues, name)
	close(answers)
	n.mutex.Unlock()
}

// Write routes each complete line to its destination.
func (n *network) Write(data []byte) (int, error) {
	n.unfinished = append(n.unfinished, data...)
	for end := bytes.IndexByte(n.unfinished, '\n'); end >= 0; end = bytes.IndexByte(n.unfinished, '\n') {
		n.route(n.unfinished[:end+1])
		n.unfinished = n.unfinished[end+1:]
	}
	return len(data), nil
}

func (n *network) route(line []byte) {
	var to struct{ Dest string }
	must(json.Unmarshal(line, &to))
	n.mutex.Lock()
	defer n.mutex.Unlock()
	if n.queues[to.Dest] == nil && to.Dest[0] == 'n' {
		n.queues[to.Dest] = make(chan []byte, queueLength)
		go deliver(to.Dest, n.queues[to.Dest])
	}
	select {
	case n.queues[to.Dest] <- line:
	default:
	}
}

func deliver(peer string, lines chan []byte) {
	for line := range lines {
		connection, err := net.DialTimeout("tcp", peer+port, dialTimeout)
		if err != nil {
			for len(lines) > 0 {
				<-lines
			}
			continue
		}
		for _, err = connection.Write(line); err == nil; {
			_, err = connection.Write(<-lines)
		}
		connection.Close()
	}
}

// call sends one request to a peer, and decodes the body of its answer.
func call(peer string, request object, answer any) error {
	connection, err := net.DialTimeout("tcp", peer+port, dialTimeout)
	if err != nil {
		return err
	}
	defer connection.Close()
	connection.SetDeadline(time.Now().Add(dialTimeout))
	if err := json.NewEncoder(connection).Encode(object{"body": request}); err != nil {
		return err
	}
	return json.NewDecoder(connection).Decode(&struct{ Body any }{answer})
}
