package main

import (
	"fmt"
	"time"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
)

const (
	leaseTime = 5 * tick
	// After its start and after each heartbeat, a node votes for nobody for this long.
	promiseTime = 8 * tick
)

// A lease lets the leader answer reads by itself. Each heartbeat that a majority confirms extends it.
type lease struct {
	term  uint64
	until time.Time
	// The times at which the unconfirmed heartbeats of this term were sent.
	sent map[string]time.Time
	// A successor may win at any time after a transfer, so there is no lease in the rest of its term.
	isGivenUp  bool
	promisedAt time.Time
}

func readClock() time.Time {
	// As in vesoft-inc/nebula#2723, the lease is measured by the wall clock. Round drops the monotonic reading.
	if raft.Bug == "wall-clock-lease" {
		return time.Now().Round(0)
	}
	return time.Now()
}

func (m *member) hasLease() bool {
	return m.lease.term == m.node.BasicStatus().Term && readClock().Before(m.lease.until)
}

func (m *member) renewLease() {
	status := m.node.BasicStatus()
	if status.Term != m.lease.term {
		m.lease = lease{term: status.Term, sent: map[string]time.Time{}, promisedAt: m.lease.promisedAt}
	}
	if status.RaftState != raft.StateLeader || m.lease.isGivenUp || m.findID(m.self) != m.ID {
		return
	}
	m.nextRequest++
	id := fmt.Sprint("lease-", m.self, "-", m.nextRequest)
	m.lease.sent[id] = readClock()
	m.node.ReadIndex([]byte(id))
}

func (l *lease) extend(states []raft.ReadState) {
	for _, state := range states {
		if sent, isOwn := l.sent[string(state.RequestCtx)]; isOwn && sent.Add(leaseTime).After(l.until) {
			l.until = sent.Add(leaseTime)
		}
		delete(l.sent, string(state.RequestCtx))
	}
}

func (l *lease) end() {
	l.until = time.Time{}
	clear(l.sent)
}

func (l *lease) giveUp(term uint64) {
	*l = lease{term: term, isGivenUp: true, promisedAt: l.promisedAt}
}

// admits keeps the promise on which the leases of others rest.
func (l *lease) admits(m pb.Message) bool {
	if m.Type == pb.MsgHeartbeat {
		l.promisedAt = time.Now()
	}
	isVote := m.Type == pb.MsgVote || m.Type == pb.MsgPreVote
	return !isVote || string(m.Context) == "CampaignTransfer" || time.Since(l.promisedAt) > promiseTime
}
