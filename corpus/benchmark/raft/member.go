// The server on a network, with changes of members, leases and an operator's commands. system.ts starts it as
// `member BUG NAME SEED…`.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"time"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
)

type member struct {
	server
	identity
	lease lease
}

func (m *member) begin(found identity) {
	m.identity = found
	m.storage = openStorage(len(found.Founders))
	syncFolder()
	_, m.storage.members, _ = m.storage.InitialState()
	m.nextRequest = time.Now().UnixNano()
	m.lease.promisedAt = time.Now()
	var err error
	m.node, err = raft.NewRawNode(&raft.Config{ID: m.ID, ElectionTick: 10, HeartbeatTick: 1, Storage: m.storage,
		Applied: m.storage.applied, MaxSizePerMsg: 1024, MaxInflightMsgs: 256, CheckQuorum: true, PreVote: true})
	must(err)
}

func (m *member) findID(name string) uint64 {
	for _, id := range m.storage.members.Voters {
		if m.nameOf(id) == name {
			return id
		}
	}
	return raft.None
}

func (m *member) describe() object {
	if m.node == nil {
		_, err := os.Stat(locate("identity"))
		return object{"type": "status_ok", "hasLog": err == nil}
	}
	last, _ := m.storage.LastIndex()
	members := map[string]string{}
	for _, id := range m.storage.members.Voters {
		members[m.nameOf(id)] = fmt.Sprint(id)
	}
	return object{"type": "status_ok", "hasLog": last > 1, "members": members,
		"isMember": m.findID(m.self) == m.ID, "isLeader": m.leader == m.ID}
}

func (m *member) receive(in message) {
	var step pb.Message
	switch kind := in.Body.Type; {
	case kind == "status":
		m.answer(in, m.describe())
	case in.Body.Raft != nil:
		if m.node != nil && step.Unmarshal(in.Body.Raft) == nil && step.To == m.ID && m.lease.admits(step) {
			m.node.Step(step)
		}
	case m.node == nil || m.storage.applied == 1:
		m.answer(in, failure(unavailable))
	case kind == "join":
		m.proposeChange(in, pb.ConfChange{Type: pb.ConfChangeAddNode})
	case kind == "remove":
		m.proposeChange(in, pb.ConfChange{Type: pb.ConfChangeRemoveNode, NodeID: m.findID(in.Body.NodeID)})
	case kind == "compact":
		m.storage.rewrite()
		m.answer(in, object{"type": "compact_ok"})
	case kind == "lead":
		m.node.TransferLeader(m.ID)
		m.answer(in, object{"type": "lead_ok"})
	case kind == "read" && m.hasLease():
		m.answer(in, m.execute(in.Body))
	default:
		m.accept(in)
	}
}

func (m *member) proposeChange(in message, change pb.ConfChange) {
	m.nextRequest++
	r := &request{message: in, id: fmt.Sprint(m.self, "-", m.nextRequest), began: time.Now()}
	change.Context, _ = json.Marshal(command{r.id, in.Body})
	if m.node.ProposeConfChange(change) != nil {
		m.answer(in, failure(unavailable))
		return
	}
	m.requests = append(m.requests, r)
}

// applyChange ignores a request that was repeated.
func (m *member) applyChange(entry pb.Entry) {
	m.storage.applied = entry.Index
	var change pb.ConfChange
	var c command
	must(change.Unmarshal(entry.Data))
	must(json.Unmarshal(change.Context, &c))
	id := m.findID(c.Op.NodeID)
	isNew := change.Type == pb.ConfChangeAddNode && id == raft.None
	if isNew {
		fmt.Sscanf(c.Op.NodeID, "n%d", &id)
		id += entry.Index * maxNodes
		change.NodeID = id
	}
	if isNew || (id != raft.None && id == change.NodeID && len(m.storage.members.Voters) > 1) {
		m.storage.members = *m.node.ApplyConfChange(change)
		m.lease.end()
		// A new member accepts only a snapshot that lists it.
		m.storage.takeSnapshot()
	}
	m.finish(func(r *request) bool {
		if r.id == c.ID {
			m.answer(r.message, object{"type": c.Op.Type + "_ok", "id": id})
		}
		return r.id == c.ID
	})
}

func (m *member) handle(ready raft.Ready) {
	m.storage.save(ready)
	if !raft.IsEmptySnap(ready.Snapshot) {
		m.storage.members = ready.Snapshot.Metadata.ConfState
	}
	for _, out := range ready.Messages {
		if out.Type == pb.MsgTimeoutNow {
			m.lease.giveUp(out.Term)
		}
		data, _ := out.Marshal()
		m.send(m.nameOf(out.To), object{"type": out.Type.String(), "raft": data})
	}
	m.out.Flush()
	for _, entry := range ready.CommittedEntries {
		if entry.Type == pb.EntryConfChange {
			m.applyChange(entry)
		} else {
			m.apply(entry)
		}
	}
	m.lease.extend(ready.ReadStates)
	m.answerReads(ready.ReadStates)
	m.storage.compact()
	m.node.Advance(ready)
	for _, out := range ready.Messages {
		if out.Type == pb.MsgSnap {
			m.node.ReportSnapshot(out.To, raft.SnapshotFinish)
		}
	}
	if ready.SoftState != nil {
		m.leader = ready.Lead
	}
}

func main() {
	raft.Bug = os.Args[1]
	network := listen()
	m := &member{server: server{self: os.Args[2], out: bufio.NewWriter(network)}}
	identities := make(chan identity)
	go func() { identities <- loadIdentity(m.self, os.Args[3:]) }()
	ticks := time.Tick(tick)
	for {
		select {
		case found := <-identities:
			m.begin(found)
		case in := <-network.inbox:
			m.receive(in)
		case <-ticks:
			if m.node != nil {
				m.node.Tick()
				m.renewLease()
			}
			m.finish(func(r *request) bool { return time.Since(r.began) > requestTimeout })
		}
		for m.node != nil && m.node.HasReady() {
			m.handle(m.node.Ready())
		}
		m.out.Flush()
	}
}
