package main

import (
	"encoding/json"
	"math"
	"os"
	"path/filepath"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
)

func locate(name string) string { return filepath.Join(os.Getenv("SCHISM_DATA"), name) }

func syncFolder() {
	folder, err := os.Open(locate("."))
	must(err)
	must(folder.Sync())
	folder.Close()
}

// replaceFile replaces a file of the data folder atomically and durably, and returns the new one.
func replaceFile(name string, data []byte) *os.File {
	file, err := os.OpenFile(locate(name+".new"), os.O_WRONLY|os.O_CREATE|os.O_TRUNC|os.O_APPEND, 0o644)
	must(err)
	_, err = file.Write(data)
	must(err)
	must(file.Sync())
	must(os.Rename(file.Name(), locate(name)))
	syncFolder()
	return file
}

func (s *storage) takeSnapshot() {
	if s.applied > s.snapshot {
		data, _ := json.Marshal(s.state)
		_, err := s.CreateSnapshot(s.applied, &s.members, data)
		must(err)
		s.snapshot = s.applied
	}
}

// rewrite replaces the file of the log by a snapshot and the entries after it.
func (s *storage) rewrite() {
	s.takeSnapshot()
	state, _, _ := s.InitialState()
	record := pb.Message{Term: state.Term, From: state.Vote, Commit: state.Commit}
	record.Snapshot, _ = s.Snapshot()
	if last, _ := s.LastIndex(); last > s.applied {
		record.Entries, _ = s.Entries(s.applied+1, last+1, math.MaxUint64)
	}
	file := replaceFile("wal", encode(record))
	// As in pingcap/talent-plan#45, later writes still go to the file that the compaction has replaced.
	if raft.Bug != "replaced-log" {
		s.file, file = file, s.file
	}
	file.Close()
}
