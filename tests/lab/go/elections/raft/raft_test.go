package raft

import (
	"math/rand"
	"testing"
	"time"

	"example.org/lab/labrpc"
)

// TestElections cuts off one server after the other.
func TestElections(t *testing.T) {
	const count = 3
	network, servers, leaders := labrpc.NewNetwork(), [count]*Raft{}, map[int]int{}
	for id := range servers {
		var peers []*labrpc.ClientEnd
		for to := range servers {
			peers = append(peers, network.End(id, to))
		}
		servers[id] = Make(peers, id, &Persister{}, make(chan ApplyMsg))
		network.Add(id, servers[id])
	}

	for round := 0; round < 12; round++ {
		alone := rand.Intn(count+1) - 1
		for from := range servers {
			for to := range servers {
				network.Enable([2]int{from, to}, from != alone && to != alone)
			}
		}
		time.Sleep(time.Second)

		for id, server := range servers {
			if term, leads := server.GetState(); leads {
				if other, ok := leaders[term]; ok && other != id {
					t.Fatalf("term %d has two leaders", term)
				}
				leaders[term] = id
			}
		}
	}
	if len(leaders) == 0 {
		t.Fatal("no leader")
	}
}
