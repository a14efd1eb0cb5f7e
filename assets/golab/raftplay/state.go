//go:build go1.22

package raftplay

// Reads the state of the student's server, in the words of Figure 2.

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"reflect"
	"runtime"
	"strconv"
	"unsafe"
)

// known is what the probe has learnt about the solution.
var known struct {
	// Mapping has the student's own answers: a field for a meaning, and for a flag also its value.
	Mapping map[string]string
	// Found has the fields that were recognised by their values, by the names of the struct and the meaning.
	Found map[string]string
	// Yes has the value that means true, for flags that are no bool.
	Yes map[string]string
	// Values of the role. Leader is anyOther if no server has led.
	Follower, Candidate, Leader string
	// These are added to the student's numbers, to get those of the paper.
	TermShift, IndexShift, LastIndexShift, SnapshotShift int
	// Entries before the first real one, without and with a snapshot.
	Dummies, SnapshotDummies int
	// Snapshots is true if they are taken and their index is known, HidesLog if the log can't always be read.
	Snapshots, HidesLog bool
	// MissingLog says why the log counts as empty. VoteRequest then names the type of that request.
	MissingLog, VoteRequest string
	// LacksSuccess is true if a solution without entries does not say yes to a heartbeat.
	LacksSuccess bool
	// ShowsSnapshots is true if their terms are known, and Installs if their request is understood, too.
	ShowsSnapshots, Installs bool
	// These are true if the first entry has the index or the term of the snapshot.
	IndexInLog, TermInLog bool
	// SendsRest is true if InstallSnapshot also carries entries, which the protocol does not have.
	SendsRest bool
	// Saves is false before the part on persistence.
	Saves bool
	// Speed is how much faster the student's clock runs than that of raft-play.
	Speed float64
	// Handlers has the method for each kind of request.
	Handlers map[string]string
}

const anyOther = "\x00"

type server struct {
	id              int
	rf, peers, disk reflect.Value
	owner           *runtime.SimProcess
	// The last term in which it has heard of a leader.
	followed int
	// A copy of the log in the last state, and the end of that state's snapshot.
	log  reflect.Value
	base int
	// The state at the last check of the rules.
	glanced glance
}

type entry struct {
	Term    int     `json:"term"`
	Command *string `json:"command"`
}

// facts are the numbers of a state.
type facts struct {
	Role              string `json:"role"`
	CurrentTerm       int    `json:"currentTerm"`
	VotedFor          vote   `json:"votedFor"`
	CommitIndex       int    `json:"commitIndex"`
	LastIncludedIndex int    `json:"lastIncludedIndex,omitempty"`
	LastIncludedTerm  int    `json:"lastIncludedTerm,omitempty"`
}

type state struct {
	facts
	LogFrom    int         `json:"log_from,omitempty"`
	Log        []entry     `json:"log"`
	NextIndex  map[int]int `json:"nextIndex,omitempty"`
	MatchIndex map[int]int `json:"matchIndex,omitempty"`
}

// A vote is a server's id, or 0 for none.
type vote int

func (v vote) MarshalJSON() ([]byte, error) {
	if v == 0 {
		return []byte("null"), nil
	}
	return strconv.AppendInt(nil, int64(v), 10), nil
}

type disk struct{ State, Snapshot []byte }

func termOf(v reflect.Value) int  { return max(number(v)+known.TermShift, 0) }
func indexOf(v reflect.Value) int { return max(number(v)+known.IndexShift, 0) }

// valueOf is a role or a flag as text. It does not call the student's String method.
func valueOf(v reflect.Value) string {
	if v.Kind() == reflect.String {
		return v.String()
	}
	return strconv.Itoa(number(v))
}

// commandText shortens the long commands of tests. In a program, all commands are strings, so
// anything else is a no-op.
func commandText(command any) *string {
	text, isText := command.(string)
	if command == nil || built != "" && !isText {
		return nil
	}
	if built == "" {
		if text = fmt.Sprint(command); len(text) > 24 {
			text = fmt.Sprintf("%.12s~%08x", text, crc32.ChecksumIEEE([]byte(text)))
		}
	}
	return &text
}

func entriesOf(list reflect.Value, from int) []entry {
	entries := []entry{}
	for i := from; i < list.Len(); i++ {
		e := list.Index(i)
		entries = append(entries, entry{termOf(need(e, "entry.term")), commandText(need(e, "entry.command").Interface())})
	}
	return entries
}

func (s *server) term() int { return termOf(need(s.rf, "currentTerm")) }

func (s *server) vote() vote {
	if id := number(need(s.rf, "votedFor")) + 1; id > 0 && id <= s.peers.Len() && s.term() > 0 {
		return vote(id)
	}
	return 0
}

func (s *server) role() string {
	switch value := valueOf(need(s.rf, "role")); {
	case value == known.Leader, known.Leader == anyOther && value != known.Follower && value != known.Candidate:
		return "leader"
	case value == known.Candidate, known.Candidate == "" && int(s.vote()) == s.id && s.followed != s.term():
		return "candidate"
	}
	return "follower"
}

// layout returns the log, the last index of the snapshot, and the position of the next entry.
func (s *server) layout() (log reflect.Value, base, first int) {
	log = need(s.rf, "log")
	if known.Snapshots && !known.IndexInLog {
		base = number(need(s.rf, "snapshotIndex")) + known.SnapshotShift
	} else if known.Snapshots && log.Len() > 0 {
		base = number(need(log.Index(0), "entry.index")) + known.SnapshotShift
	}
	if base > 0 {
		return log, base, min(known.SnapshotDummies, log.Len())
	}
	return log, 0, min(known.Dummies, log.Len())
}

func (s *server) lastIndex() int {
	log, base, first := s.layout()
	return base + log.Len() - first
}

// state has only the end of the log that has changed since the last call.
func (s *server) state() (now state, hasLogChanged bool) {
	if known.HidesLog && built == "" {
		return state{facts: facts{Role: s.role(), CurrentTerm: s.term(), VotedFor: s.vote()}}, false
	}
	log, base, first := s.layout()
	now.facts = facts{s.role(), s.term(), s.vote(), indexOf(need(s.rf, "commitIndex")), base, 0}
	if base > 0 && known.TermInLog && log.Len() > 0 {
		now.LastIncludedTerm = termOf(need(log.Index(0), "entry.term"))
	} else if base > 0 {
		now.LastIncludedTerm = termOf(field(s.rf, "snapshotTerm"))
	}
	same := 0
	if s.log.IsValid() && base == s.base {
		same = commonLength(log, s.log)
	} else {
		s.log, s.base, hasLogChanged = reflect.MakeSlice(log.Type(), 0, 0), base, true
	}
	if same < log.Len() || same < s.log.Len() {
		s.log, hasLogChanged = reflect.AppendSlice(s.log.Slice(0, same), log.Slice(same, log.Len())), true
	}
	if same > first {
		now.LogFrom = base + same - first + 1
	}
	now.Log = entriesOf(log, max(same, first))
	if now.Role == "leader" {
		now.NextIndex, now.MatchIndex = s.progress("nextIndex"), s.progress("matchIndex")
	}
	return now, hasLogChanged
}

func (s *server) progress(meaning string) map[int]int {
	indices := map[int]int{}
	if list := field(s.rf, meaning); list.IsValid() {
		for i := range min(list.Len(), s.peers.Len()) {
			indices[i+1] = indexOf(list.Index(i))
		}
	}
	return indices
}

// commonLength compares the memory of two slices, because reflection is too slow for each step.
func commonLength(a, b reflect.Value) int {
	size, count := int(a.Type().Elem().Size()), min(a.Len(), b.Len())
	left, right := unsafe.Slice((*byte)(a.UnsafePointer()), size*count), unsafe.Slice((*byte)(b.UnsafePointer()), size*count)
	if bytes.Equal(left, right) {
		return count
	}
	same := 0
	for left[same] == right[same] {
		same++
	}
	return same / size
}

// saved returns the bytes of the Persister.
func (s *server) saved() disk {
	now := disk{State: need(s.disk, "disk.state").Bytes()}
	if snapshot := field(s.disk, "disk.snapshot"); snapshot.IsValid() {
		now.Snapshot = snapshot.Bytes()
	}
	return now
}

// call calls a method of the student's Raft.
func (s *server) call(method string, args ...any) []reflect.Value {
	var values []reflect.Value
	for _, arg := range args {
		values = append(values, reflect.ValueOf(arg))
	}
	return callWith(s.rf.MethodByName(method), values...)
}
