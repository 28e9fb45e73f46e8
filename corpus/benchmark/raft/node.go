// A key-value server on etcd's raft library. stdio.go runs it as a Maelstrom node, and member.go on a network.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"log"
	"time"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
)

const (
	tick           = 100 * time.Millisecond
	requestTimeout = 5 * time.Second
	snapshotEvery  = 200
	keptEntries    = 50
)

// Maelstrom's error codes.
const (
	unavailable        = 11
	missingKey         = 20
	preconditionFailed = 22
)

type object = map[string]any

type body struct {
	Type    string          `json:"type"`
	MsgID   int             `json:"msg_id"`
	NodeID  string          `json:"node_id,omitempty"`
	NodeIDs []string        `json:"node_ids,omitempty"`
	Key     json.RawMessage `json:"key,omitempty"`
	Value   json.RawMessage `json:"value,omitempty"`
	From    json.RawMessage `json:"from,omitempty"`
	To      json.RawMessage `json:"to,omitempty"`
	Raft    []byte          `json:"raft,omitempty"`
}

type message struct {
	Src  string `json:"src"`
	Body body   `json:"body"`
}

// A command is the data of an entry in the log.
type command struct {
	ID string
	Op body
}

// A request waits for its entry, or for the index at which it may read.
type request struct {
	message
	id        string
	proposal  []byte
	readIndex uint64
	began     time.Time
}

type server struct {
	out         *bufio.Writer
	self        string
	names       []string
	node        *raft.RawNode
	storage     *storage
	leader      uint64
	requests    []*request
	nextRequest int64
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func (s *server) send(dest string, b object) {
	must(json.NewEncoder(s.out).Encode(object{"src": s.self, "dest": dest, "body": b}))
}

func (s *server) answer(m message, b object) {
	b["in_reply_to"] = m.Body.MsgID
	s.send(m.Src, b)
}

func failure(code int) object { return object{"type": "error", "code": code} }

func (s *server) start(init body) {
	s.self, s.names = init.NodeID, init.NodeIDs
	s.storage = openStorage(len(s.names))
	s.nextRequest = time.Now().UnixNano()
	config := &raft.Config{ElectionTick: 10, HeartbeatTick: 1, Storage: s.storage, Applied: s.storage.applied,
		MaxSizePerMsg: 1024, MaxInflightMsgs: 256, CheckQuorum: true, PreVote: true}
	for nth, name := range s.names {
		if name == s.self {
			config.ID = uint64(nth + 1)
		}
	}
	if raft.Bug == "lease-read" {
		config.ReadOnlyOption = raft.ReadOnlyLeaseBased
	}
	var err error
	s.node, err = raft.NewRawNode(config)
	must(err)
}

func (s *server) execute(op body) object {
	state := s.storage.state
	old, exists := state[string(op.Key)]
	switch {
	case op.Type == "write":
		state[string(op.Key)] = op.Value
	case !exists:
		return failure(missingKey)
	case op.Type == "read":
		return object{"type": "read_ok", "value": old}
	case string(old) != string(op.From):
		return failure(preconditionFailed)
	default:
		state[string(op.Key)] = op.To
	}
	return object{"type": op.Type + "_ok"}
}

// finish forgets the requests for which isDone returns true.
func (s *server) finish(isDone func(*request) bool) {
	rest := s.requests[:0]
	for _, r := range s.requests {
		if !isDone(r) {
			rest = append(rest, r)
		}
	}
	s.requests = rest
}

func (s *server) accept(m message) {
	if s.leader == raft.None {
		s.answer(m, failure(unavailable))
		return
	}
	s.nextRequest++
	r := &request{message: m, id: fmt.Sprint(s.self, "-", s.nextRequest), began: time.Now()}
	if m.Body.Type == "read" {
		s.node.ReadIndex([]byte(r.id))
	} else {
		r.proposal, _ = json.Marshal(command{r.id, m.Body})
		if s.node.Propose(r.proposal) != nil {
			s.answer(m, failure(unavailable))
			return
		}
	}
	s.requests = append(s.requests, r)
}

func (s *server) receive(m message) {
	switch m.Body.Type {
	case "init":
		s.start(m.Body)
		s.answer(m, object{"type": "init_ok"})
	case "read", "write", "cas":
		s.accept(m)
	default:
		var step pb.Message
		if s.node != nil && step.Unmarshal(m.Body.Raft) == nil {
			s.node.Step(step)
		}
	}
}

func (s *server) apply(entry pb.Entry) {
	s.storage.applied = entry.Index
	var c command
	if json.Unmarshal(entry.Data, &c) != nil {
		return
	}
	result := s.execute(c.Op)
	s.finish(func(r *request) bool {
		if r.id == c.ID {
			s.answer(r.message, result)
		}
		return r.id == c.ID
	})
}

func (s *server) answerReads(states []raft.ReadState) {
	s.finish(func(r *request) bool {
		for _, state := range states {
			if string(state.RequestCtx) == r.id {
				r.readIndex = state.Index
			}
		}
		isDue := r.readIndex > 0 && r.readIndex <= s.storage.applied
		if isDue {
			s.answer(r.message, s.execute(r.Body))
		}
		return isDue
	})
}

func (s *server) follow(leader uint64) {
	s.leader = leader
	for _, r := range s.requests {
		if raft.Bug == "repeated-proposal" && leader != raft.None && r.proposal != nil {
			s.node.Propose(r.proposal)
		}
	}
}

func (s *server) handle(ready raft.Ready) {
	if raft.Bug != "send-before-sync" {
		s.storage.save(ready)
	}
	for _, m := range ready.Messages {
		data, _ := m.Marshal()
		s.send(s.names[m.To-1], object{"type": m.Type.String(), "raft": data})
	}
	s.out.Flush()
	if raft.Bug == "send-before-sync" {
		s.storage.save(ready)
	}
	for _, entry := range ready.CommittedEntries {
		s.apply(entry)
	}
	s.answerReads(ready.ReadStates)
	s.storage.compact()
	s.out.Flush()
	s.node.Advance(ready)
	for _, m := range ready.Messages {
		if m.Type == pb.MsgSnap {
			s.node.ReportSnapshot(m.To, raft.SnapshotFinish)
		}
	}
	if ready.SoftState != nil && ready.Lead != s.leader {
		s.follow(ready.Lead)
	}
}
