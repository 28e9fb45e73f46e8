package main

import (
	"encoding/binary"
	"encoding/json"
	"hash/crc32"
	"io"
	"log"
	"os"
	"path/filepath"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
)

// A record begins with its length and its checksum.
const headerBytes = 8

// The storage keeps the log and the state in memory, and appends every change of the log to one file.
type storage struct {
	*raft.MemoryStorage
	file              *os.File
	members           pb.ConfState
	state             map[string]json.RawMessage
	applied, snapshot uint64
}

func openStorage(nodes int) *storage {
	s := &storage{MemoryStorage: raft.NewMemoryStorage()}
	for id := 1; id <= nodes; id++ {
		s.members.Voters = append(s.members.Voters, uint64(id))
	}
	first := pb.Snapshot{Data: []byte("{}"), Metadata: pb.SnapshotMetadata{Index: 1, Term: 1, ConfState: s.members}}
	s.remember(pb.Message{Snapshot: first, Term: 1, Commit: 1})

	var err error
	s.file, err = os.OpenFile(filepath.Join(os.Getenv("SCHISM_DATA"), "wal"), os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644)
	must(err)
	data, err := io.ReadAll(s.file)
	must(err)
	if good := s.replay(data); good < len(data) {
		log.Print("the log has a torn tail")
		if raft.Bug != "torn-tail" {
			must(s.file.Truncate(int64(good)))
		}
	}
	must(s.file.Sync())
	return s
}

// replay remembers the records up to the first damaged one, and returns their length.
func (s *storage) replay(data []byte) (good int) {
	for good+headerBytes <= len(data) {
		length, checksum := int(binary.BigEndian.Uint32(data[good:])), binary.BigEndian.Uint32(data[good+4:])
		rest := data[good+headerBytes:]
		if length == 0 || length > len(rest) || crc32.ChecksumIEEE(rest[:length]) != checksum {
			break
		}
		var record pb.Message
		must(record.Unmarshal(rest[:length]))
		s.remember(record)
		good += headerBytes + length
	}
	return good
}

func encode(record pb.Message) []byte {
	data, _ := record.Marshal()
	header := binary.BigEndian.AppendUint32(nil, uint32(len(data)))
	header = binary.BigEndian.AppendUint32(header, crc32.ChecksumIEEE(data))
	return append(header, data...)
}

// save writes one record for all that a Ready must store, so that a power failure keeps all of it or nothing.
func (s *storage) save(ready raft.Ready) {
	hasSnapshot := !raft.IsEmptySnap(ready.Snapshot)
	if !hasSnapshot && len(ready.Entries) == 0 && raft.IsEmptyHardState(ready.HardState) {
		return
	}
	record := pb.Message{Snapshot: ready.Snapshot, Entries: ready.Entries,
		Term: ready.Term, From: ready.Vote, Commit: ready.Commit}
	_, err := s.file.Write(encode(record))
	must(err)
	if ready.MustSync || hasSnapshot {
		must(s.file.Sync())
	}
	s.remember(record)
}

func (s *storage) remember(record pb.Message) {
	if !raft.IsEmptySnap(record.Snapshot) {
		must(s.ApplySnapshot(record.Snapshot))
		s.state = nil
		must(json.Unmarshal(record.Snapshot.Data, &s.state))
		s.applied, s.snapshot = record.Snapshot.Metadata.Index, record.Snapshot.Metadata.Index
	}
	must(s.Append(record.Entries))
	if record.Term > 0 {
		must(s.SetHardState(pb.HardState{Term: record.Term, Vote: record.From, Commit: record.Commit}))
	}
}

func (s *storage) compact() {
	if s.applied < s.snapshot+snapshotEvery {
		return
	}
	data, _ := json.Marshal(s.state)
	_, err := s.CreateSnapshot(s.applied, &s.members, data)
	must(err)
	must(s.Compact(s.applied - keptEntries))
	s.snapshot = s.applied
}
