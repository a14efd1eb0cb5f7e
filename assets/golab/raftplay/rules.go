//go:build go1.22

package raftplay

// Checks Figure 2 during the course's tests. The rules have the names of raft-play's StepRule.
//
// The tutor of `lab` needs whole steps, but here handlers and other goroutines interleave. So each check
// holds for any order of goroutines, or else it runs only if a handler has never waited.

import (
	"bytes"
	"fmt"
	"math"
	"reflect"
	"runtime"
)

// A ballot is a server in a term.
type ballot struct{ id, term int }

// A glance is the state of a server at one moment.
type glance struct {
	term, commit, base, last, lastTerm int
	vote                               vote
	leads                              bool
	saved                              []byte
	turn                               uint64
}

var (
	// The latest start of each server.
	newest = map[int]*server{}
	// The candidate that has received a vote.
	granted = map[ballot]int{}
	// The last entry that a follower has acknowledged.
	acknowledged = map[ballot]int{}
	// The highest term in which each server has asked for votes.
	actedIn = map[int]int{}
	// The number of requests that were handled, and of those whose handlers have waited.
	handled, interrupted int
	// True from the first snapshot on that we could misread.
	areIndicesUnclear bool
)

// isChecked is false while the state can be in the middle of a change.
func (s *server) isChecked() bool {
	if !isUnderstood() || known.HidesLog || !s.rf.IsValid() || s.owner.Removed || s.owner.Late > 0 {
		return false
	}
	if !areIndicesUnclear && s.hasUnclearSnapshot() {
		areIndicesUnclear = true
		skips("handlers, logs and commits after the first snapshot, because its index is unclear")
	}
	return !areIndicesUnclear
}

// hasUnclearSnapshot is true if the probe saw no snapshot, or if the entries' own indices contradict it.
// Some solutions hide their no-ops from the tester, and count without them in a snapshot.
func (s *server) hasUnclearSnapshot() bool {
	if !known.Snapshots {
		return len(s.saved().Snapshot) > 0
	}

	log, base, _ := s.layout()
	if base == 0 || log.Len() == 0 {
		return false
	}
	own := field(log.Index(log.Len()-1), "entry.index")
	return number(own) > 0 && indexOf(own) > s.lastIndex()
}

// termAt returns 0 if the log lacks the entry, also if a snapshot covers it.
func (s *server) termAt(index int) int {
	log, base, first := s.layout()
	if place := index - base - 1 + first; index > base && place < log.Len() {
		return termOf(field(log.Index(place), "entry.term"))
	}
	return 0
}

func (s *server) commitIndex() int {
	_, base, _ := s.layout()
	return max(indexOf(need(s.rf, "commitIndex")), base)
}

// checkState compares the state with that at the last call, and returns it.
func (s *server) checkState() glance {
	_, base, _ := s.layout()
	now := glance{
		term: s.term(), commit: s.commitIndex(), base: base,
		last: s.lastIndex(), lastTerm: s.termAt(s.lastIndex()),
		vote: s.vote(), leads: s.role() == "leader", saved: s.saved().State, turn: runtime.SimTurn(),
	}
	before := s.glanced
	s.glanced = now

	switch {
	case now.term < before.term:
		s.breaks("TermIncreases", scope{term: before.term}, "goes back from term %d to term %d", before.term, now.term)
	case now.commit < before.commit:
		s.breaks("CommitIncreases", scope{}, "reduces commitIndex from %d to %d", before.commit, now.commit)
	case now.commit > max(before.commit, base) && now.leads && before.leads && now.term == before.term:
		s.checkCommit(now, scope{first: before.commit + 1, last: now.commit})
	}

	if now.leads {
		s.checkLeader(now.term)
	}
	s.checkCommitments(before.commit, now)
	return now
}

// checkRestart must be called when Make has returned.
func (s *server) checkRestart(earlier *server) {
	// This is no warning, because a leader may commit an entry before it has saved it.
	if earlier != nil && s.isChecked() && s.lastIndex() < earlier.glanced.commit {
		lost := scope{first: s.lastIndex() + 1, last: earlier.glanced.commit}
		s.finding("SaveBeforeSending", lost, "restarts without entry %d, which it has committed", lost.first).remember()
	}

	if term := actedIn[s.id]; isUnderstood() && s.term() < term {
		s.breaks("SaveBeforeSending", scope{term: term}, "restarts in term %d, although it has voted in term %d", s.term(), term)
	}
}

func (s *server) describeMatchIndex() string {
	if matched := field(s.rf, "matchIndex"); matched.IsValid() {
		return fmt.Sprint(". Its matchIndex is ", matched)
	}
	return ""
}

func (s *server) checkCommit(now glance, entries scope) {
	term := s.termAt(now.commit)
	copies := 0
	for _, other := range newest {
		_, base, _ := other.layout()
		hadIt := acknowledged[ballot{other.id, now.term}] >= now.commit
		if hadIt || base >= now.commit || other.termAt(now.commit) == term || other.owner.Late > 0 {
			copies++
		}
	}

	if count := s.peers.Len(); term == 0 {
		s.breaks("CommitMajority", entries, "commits entry %d, but its log ends with entry %d", now.commit, now.last)
	} else if 2*copies <= count {
		s.breaks("CommitMajority", entries, "commits entry %d, but only %d of %d servers have it%s", now.commit, copies, count, s.describeMatchIndex())
	} else if term != now.term && copies < count {
		s.breaks("CommitOwnTerm", entries, "commits entry %d of term %d by counting its copies in term %d", now.commit, term, now.term)
	}
}

// checkCall checks a request that a server sends. The result must be called with the reply.
func checkCall(way link, args reflect.Value) func(reply reflect.Value) {
	s, kind, term := way.from, kindOf(args), termOf(field(args, "term"))
	if s.isChecked() {
		s.checkState()
	}

	isCurrent := term == s.term() && !s.owner.Removed && s.owner.Late == 0
	if kind == requestVote && isCurrent && int(s.vote()) == s.id {
		actedIn[s.id] = max(actedIn[s.id], term)
	} else if kind == requestVote && isCurrent && s.vote() == 0 {
		// This does no harm if its role keeps a candidate from voting.
		s.finding("VoteForSelf", scope{term: term}, "asks for votes in term %d, but its votedFor is empty", term).remember()
	}

	if kind == appendEntries && !s.owner.Removed {
		votes := 1
		for id := range newest {
			if id != s.id && granted[ballot{id, term}] == s.id {
				votes++
			}
		}
		switch count := s.peers.Len(); {
		case 2*votes > count || term == 0 || broken["VoteOnce"]:
		case s.role() == "leader":
			s.breaks("MajorityOfVotes", scope{term: term}, "sends AppendEntries in term %d, in which only %d of %d servers have voted for it", term, votes, count)
		default:
			s.breaks("OnlyLeadersAppend", overwritten(args), "sends AppendEntries with term %d, but has never led that term. It is a %s", term, s.role())
		}
		if isCurrent && s.role() == "leader" {
			s.checkLeader(term)
		}
	}

	return func(reply reflect.Value) {
		if kind == requestVote && agrees(kind, reply) {
			newest[way.to].votes(term, s.id)
		}
	}
}

// overwritten returns the entries that AppendEntries can replace or delete. A heartbeat has none.
func overwritten(args reflect.Value) scope {
	entries, previous := field(args, "entries"), field(args, "prevLogIndex")
	if known.HidesLog || !entries.IsValid() || !previous.IsValid() || entries.Len() == 0 {
		return scope{}
	}
	return scope{first: indexOf(previous) + 1, last: math.MaxInt}
}

// A handling is a request with the state of its receiver before and after the handler.
type handling struct {
	*server
	kind          string
	term          int
	before, after glance
	// The candidate's last entry, or the entry before those that are sent.
	index, indexTerm int
	// The receiver's own term at that index, before the handler.
	ownTerm int
	// The last entry that is sent.
	end, endTerm int
}

// beginHandling returns nil if the request can't be checked. It copies the request, which a handler can change.
func beginHandling(s *server, args reflect.Value) *handling {
	if !s.isChecked() {
		return nil
	}

	h := &handling{server: s, kind: kindOf(args), term: termOf(field(args, "term")), before: s.checkState()}
	switch h.kind {
	case requestVote:
		h.index = number(need(args, "lastLogIndex")) + known.LastIndexShift
		h.indexTerm = termOf(need(args, "lastLogTerm"))
	case appendEntries:
		entries := need(args, "entries")
		h.index, h.indexTerm = indexOf(need(args, "prevLogIndex")), termOf(need(args, "prevLogTerm"))
		h.ownTerm, h.end = s.termAt(h.index), h.index+entries.Len()
		if entries.Len() > 0 {
			h.endTerm = termOf(field(entries.Index(entries.Len()-1), "entry.term"))
		}
	default:
		// A snapshot can replace the whole log.
		delete(acknowledged, ballot{s.id, h.term})
		return nil
	}
	return h
}

func (h *handling) check(args, reply reflect.Value) {
	if h == nil || !h.isChecked() {
		return
	}

	h.after = h.checkState()
	isAccepted := obeys(h.kind, args, reply)
	if isAccepted && h.term < h.before.term && !lacksVerdict(h.kind) {
		h.breaks("RefuseOldTerm", h.spoiled(), "accepts %s of term %d, but it is in term %d", h.kind, h.term, h.before.term)
		return
	}
	if h.kind == appendEntries && h.term == h.after.term {
		h.noteReply(isAccepted, func() string { return literally(reply) })
	}

	if handled++; h.before.turn != h.after.turn {
		// Our own delays interrupt some handlers of any solution.
		if interrupted++; handled > 30 && 5*interrupted > 4*handled {
			skips("most steps of handlers, because these wait for other goroutines")
		}
		return
	}

	h.checkBallot(isAccepted)
	if h.kind == appendEntries && h.term == h.after.term {
		h.checkEntries(isAccepted)
	}
}

// spoiled returns what a request can spoil if it is wrongly accepted.
func (h *handling) spoiled() scope {
	if h.kind == requestVote {
		return scope{term: h.term}
	}
	return scope{first: min(h.index, h.before.commit) + 1, last: max(h.end, h.before.last)}
}

func (h *handling) checkBallot(isAccepted bool) {
	before, after := h.before, h.after
	isNewVote := before.term != after.term || before.vote != after.vote
	isOutdated := h.indexTerm < before.lastTerm || h.indexTerm == before.lastTerm && h.index < before.last
	isUnsaved := known.Saves && isAccepted && bytes.Equal(before.saved, after.saved)

	switch {
	case before.term == after.term && before.vote != 0 && after.vote == 0:
		h.breaks("RecordVote", scope{term: after.term}, "clears its vote for S%d at %s, although it stays in term %d", before.vote, h.kind, after.term)
	case h.kind == requestVote && !isAccepted && !isOutdated && after.term > before.term && after.vote != 0 && after.vote == before.vote:
		h.breaks("ResetVote", scope{term: after.term}, "refuses a vote in term %d, and still has its vote of term %d", after.term, before.term)
	case h.kind == requestVote && isAccepted && isNewVote && before.lastTerm > 0 && isOutdated:
		h.breaks("UpToDateCheck", scope{term: h.term, first: 1, last: before.last},
			"votes for a log that ends with entry %d of term %d, but its own ends with entry %d of term %d",
			h.index, h.indexTerm, before.last, before.lastTerm)
	case h.kind == requestVote && isUnsaved && isNewVote:
		h.breaks("SaveBeforeSending", scope{term: after.term, needsRestart: true}, "grants its vote in term %d, but does not save it", after.term)
	case isUnsaved && after.last > before.last:
		h.breaks("SaveBeforeSending", scope{first: before.last + 1, last: after.last, needsRestart: true},
			"acknowledges entry %d, but does not save it", after.last)
	}
}

func (h *handling) checkEntries(isAccepted bool) {
	own := ballot{h.id, h.term}
	isMatch := h.index <= h.before.base || h.ownTerm == h.indexTerm && h.index <= h.before.last
	if through := min(acknowledged[own], h.before.last); h.after.last < through {
		h.breaks("DeleteOnlyConflicts", scope{first: h.after.last + 1, last: through},
			"deletes entry %d, which it has acknowledged to this leader, at a request that ends with entry %d", through, h.end)
	}

	switch {
	case !isAccepted || h.index < h.before.base:
		return
	case !isMatch:
		h.breaks("ConsistencyCheck", h.spoiled(), "accepts AppendEntries with %d entries after entry %d of term %d, which its log lacks", h.end-h.index, h.index, h.indexTerm)
	case h.end > max(h.index, h.after.base) && h.termAt(h.end) != h.endTerm:
		h.breaks("StoreEntries", h.spoiled(), "acknowledges entry %d of term %d, which its log lacks", h.end, h.endTerm)
	default:
		acknowledged[own] = max(acknowledged[own], h.end)
	}

	// An entry of the current term is from this leader, and so are all before it (§5.3).
	isOfLeader := h.after.commit <= h.after.last && h.after.lastTerm == h.term
	if commit := h.after.commit; commit > max(h.before.commit, h.end, acknowledged[own]) && !isOfLeader {
		h.breaks("CommitWithinRequest", scope{first: h.end + 1, last: commit}, "sets commitIndex to %d, but the request ends with entry %d", commit, h.end)
	}
}
