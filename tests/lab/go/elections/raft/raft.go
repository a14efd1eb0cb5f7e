// Package raft only elects leaders, as after part 3A. None of its structs has a field for the log.
package raft

import (
	"math/rand"
	"sync"
	"time"

	"example.org/lab/labrpc"
)

type Persister struct{ raftstate []byte }

type ApplyMsg struct {
	CommandValid bool
	Command      interface{}
	CommandIndex int
}

type Raft struct {
	sync.Mutex
	peers                     []*labrpc.ClientEnd
	disk                      *Persister
	me, currentTerm, votedFor int
	role                      string
	deadline                  time.Time
}

type RequestVoteArgs struct{ Term, CandidateId int }

type RequestVoteReply struct {
	Term        int
	VoteGranted bool
}

type AppendEntriesArgs struct{ Term, LeaderId int }

type AppendEntriesReply struct{ Term int }

func Make(peers []*labrpc.ClientEnd, me int, disk *Persister, _ chan<- ApplyMsg) *Raft {
	r := &Raft{peers: peers, disk: disk, me: me, votedFor: -1, role: "follower"}
	r.postpone()
	go r.run()
	return r
}

func (r *Raft) GetState() (int, bool) {
	r.Lock()
	defer r.Unlock()
	return r.currentTerm, r.role == "leader"
}

func (r *Raft) Start(interface{}) (int, int, bool) { return -1, -1, true }

func (r *Raft) Kill() {}

func (r *Raft) postpone() {
	r.deadline = time.Now().Add(time.Duration(300+rand.Intn(300)) * time.Millisecond)
}

// observe says whether a term is the current one, after adopting it.
func (r *Raft) observe(term int) bool {
	if term > r.currentTerm {
		r.currentTerm, r.votedFor, r.role = term, -1, "follower"
	}
	return term == r.currentTerm
}

func (r *Raft) run() {
	for ; ; time.Sleep(50 * time.Millisecond) {
		r.Lock()
		if r.role == "leader" {
			r.postpone()
			r.beat()
		} else if time.Now().After(r.deadline) {
			r.campaign()
		}
		r.Unlock()
	}
}

func (r *Raft) toOthers(send func(peer *labrpc.ClientEnd)) {
	for id, peer := range r.peers {
		if id != r.me {
			go send(peer)
		}
	}
}

func (r *Raft) campaign() {
	r.currentTerm, r.votedFor, r.role = r.currentTerm+1, r.me, "candidate"
	r.postpone()
	args, votes := RequestVoteArgs{r.currentTerm, r.me}, 1
	r.toOthers(func(peer *labrpc.ClientEnd) {
		var reply RequestVoteReply
		peer.Call("RequestVote", &args, &reply)
		r.Lock()
		defer r.Unlock()
		if r.observe(reply.Term); reply.VoteGranted && r.currentTerm == args.Term && r.role == "candidate" {
			if votes++; 2*votes > len(r.peers) {
				r.role = "leader"
			}
		}
	})
}

func (r *Raft) RequestVote(args *RequestVoteArgs, reply *RequestVoteReply) {
	r.Lock()
	defer r.Unlock()
	if r.observe(args.Term) && (r.votedFor == -1 || r.votedFor == args.CandidateId) {
		r.votedFor, reply.VoteGranted = args.CandidateId, true
		r.postpone()
	}
	reply.Term = r.currentTerm
}

func (r *Raft) beat() {
	args := AppendEntriesArgs{Term: r.currentTerm, LeaderId: r.me}
	r.toOthers(func(peer *labrpc.ClientEnd) {
		var reply AppendEntriesReply
		peer.Call("AppendEntries", &args, &reply)
		r.Lock()
		defer r.Unlock()
		r.observe(reply.Term)
	})
}

func (r *Raft) AppendEntries(args *AppendEntriesArgs, reply *AppendEntriesReply) {
	r.Lock()
	defer r.Unlock()
	if r.observe(args.Term) {
		r.role = "follower"
		r.postpone()
	}
	reply.Term = r.currentTerm
}
