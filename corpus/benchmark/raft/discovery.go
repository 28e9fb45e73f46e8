package main

import (
	"encoding/json"
	"fmt"
	"log"
	"os"
	"slices"
	"time"

	"go.etcd.io/etcd/raft"
)

const (
	discoveryTimeout = 2 * time.Second
	// The ID of a later member is the index of its entry times this, plus the number in its name. No ID is used twice.
	maxNodes = 16
)

// An identity is the place of a node in a cluster. The founders have the IDs from 1.
type identity struct {
	ID       uint64
	Founders []string
}

func (i identity) nameOf(id uint64) string {
	if id < maxNodes {
		return i.Founders[id-1]
	}
	return fmt.Sprint("n", id%maxNodes)
}

func loadIdentity(self string, seeds []string) (found identity) {
	if data, err := os.ReadFile(locate("identity")); err == nil {
		must(json.Unmarshal(data, &found))
		return found
	}
	found = discover(self, seeds)
	log.Printf("%s has the ID %d in the cluster of %v", self, found.ID, found.Founders)
	data, _ := json.Marshal(found)
	replaceFile("identity", data).Close()
	return found
}

// discover joins the cluster of the seeds. It founds one if they all say that there is none yet.
func discover(self string, seeds []string) identity {
	for began := time.Now(); ; time.Sleep(tick) {
		blank, hasCluster := 0, false
		for _, seed := range seeds {
			var answer struct {
				HasLog bool
				ID     uint64
			}
			if seed != self && call(seed, object{"type": "status"}, &answer) != nil {
				continue
			}
			if !answer.HasLog {
				blank++
				continue
			}
			hasCluster = true
			if call(seed, object{"type": "join", "node_id": self}, &answer) == nil && answer.ID != 0 {
				return identity{answer.ID, seeds}
			}
		}
		if blank == len(seeds) && slices.Contains(seeds, self) {
			return identity{uint64(slices.Index(seeds, self) + 1), seeds}
		}
		if hasCluster {
			began = time.Now()
		}
		// As in atomix/copycat#51, a node that finds no cluster concludes that there is none.
		if raft.Bug == "lone-bootstrap" && time.Since(began) > discoveryTimeout {
			return identity{1, []string{self}}
		}
	}
}
