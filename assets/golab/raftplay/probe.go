//go:build go1.22

package raftplay

// Learns how a solution keeps its state. Three servers elect a leader, commit commands and take a
// snapshot, and the fields with the usual names must change as they should.

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"time"
)

const (
	// Number of commands that the probe commits.
	commands = 5
	// raft-play's shortest election timeout.
	usualTimeout = 150 * time.Millisecond
	// With a faster clock, calls would take longer than some students wait.
	speedMax = 4
)

// A sample is a call as it was made and answered.
type sample struct{ args, reply reflect.Value }

type prober struct {
	cluster     []*server
	isConnected bool
	// The last call of each kind, and the times at which the first server began an election.
	samples   map[string]sample
	elections []int64
	lastTerm  int
	applied   int
	begun     int64
}

// The texts of `unchecked` follow "Not checked:".
var remarks, warnings, unchecked = []string{}, []string{}, []string{}

// unfit says why no program can be built from a solution that the tests can watch.
var unfit string

func warn(format string, values ...any) { warnings = append(warnings, fmt.Sprintf(format, values...)) }

func remark(format string, values ...any) { remarks = append(remarks, fmt.Sprintf(format, values...)) }

// report writes the result of the probe, or a question, and ends the process.
func report(question string) {
	found := map[string][]string{}
	for at, p := range paths {
		if p != nil && !strings.HasPrefix(at.meaning, "disk.") && !slices.Contains(unused(), at.meaning) {
			found[at.in.Name()] = append(found[at.in.Name()], at.meaning+"="+p.name)
			slices.Sort(found[at.in.Name()])
		}
	}
	learnt, _ := json.Marshal(known)
	text, _ := json.Marshal(object{
		"question": question, "unfit": unfit, "fields": found, "remarks": remarks, "warnings": slices.Compact(warnings),
		"unchecked": unchecked, "known": base64.StdEncoding.EncodeToString(learnt),
	})
	runtime.SimFrame(jsonFrame, text)
	os.Exit(0)
}

// unused returns meanings that were searched, but not confirmed.
func unused() (meanings []string) {
	if !known.Snapshots || known.IndexInLog {
		meanings = append(meanings, "snapshotIndex")
	}
	if !known.Snapshots || known.TermInLog {
		meanings = append(meanings, "snapshotTerm")
	}
	return meanings
}

func probe() {
	known.Mapping, known.Handlers = map[string]string{}, map[string]string{}
	for _, pair := range strings.Fields(os.Getenv("RAFT_PLAY_MAP")) {
		meaning, name, _ := strings.Cut(pair, "=")
		if usual[meaning] == "" {
			fail("--map: there is no meaning `%s`. docs/GOLAB.md lists them", meaning)
		}
		known.Mapping[meaning] = name
	}
	recognise()

	p := &prober{samples: map[string]sample{}, begun: runtime.SimNow()}
	carry = p.carry
	for id := 1; id <= 3; id++ {
		p.cluster = append(p.cluster, startServer(id, 3, disk{}, p.apply))
		if id == 1 {
			p.learnStart(p.cluster[0])
		}
	}
	p.learnTimeouts()
	leader := p.learnLeader()
	if known.MissingLog != "" {
		unfit = "a program needs a log, but " + known.MissingLog
		report("")
	} else if known.HidesLog {
		unfit = "a program needs a log that is a slice of structs, in `Raft` or in a struct in it"
		report("")
	}
	commits := p.learnLog(leader)
	isEmpty := leader.lastIndex() == 0
	known.LacksSuccess = isEmpty && !p.hasSuccess()
	known.Saves = len(leader.saved().State) > 0 && os.Getenv("RAFT_PLAY_UNSAVED") == ""
	if !known.Saves {
		reason := "a leader with entries has saved nothing"
		if isEmpty {
			reason = "`Start` appends nothing yet"
		}
		unchecked = append(unchecked, "saves, because "+reason)
		remark("The Persister is not used. In a program, raft-play keeps term, vote and log through a crash")
	} else if commits {
		p.learnSnapshots(leader)
	}
	for meaning, own := range known.Mapping {
		name, _, _ := strings.Cut(own, "=")
		isUsed := false
		for at, p := range paths {
			isUsed = isUsed || p != nil && at.meaning == meaning && p.name == name
		}
		if !isUsed {
			fail("--map: no struct has a field `%s` that can be `%s`", name, meaning)
		}
	}
	report("")
}

// pass lets time pass until something holds, and says whether it does.
func pass(limit time.Duration, holds func() bool) bool {
	for end := runtime.SimNow() + int64(limit); ; {
		next := runtime.SimIdle()
		if holds() {
			return true
		}
		if next < 0 || next > end {
			runtime.SimAdvance(end)
			return false
		}
		runtime.SimAdvance(next)
		runtime.SimFrame(aliveFrame, nil)
	}
}

// await calls a method of the student's Raft. It returns nil if that does not return.
func await(s *server, method string, args ...any) (results []reflect.Value) {
	isDone := false
	go func() {
		runtime.SimBelong(s.owner)
		results, isDone = s.call(method, args...), true
	}()
	pass(time.Second, func() bool { return isDone })
	return results
}

func never() bool { return false }

func (p *prober) apply(applyCh reflect.Value) {
	for {
		if m, _ := applyCh.Recv(); number(m.FieldByName("CommandValid")) != 0 {
			p.applied = max(p.applied, number(m.FieldByName("CommandIndex")))
		}
	}
}

func (p *prober) carry(way link, method string, args, reply any) bool {
	value, s := reflect.ValueOf(args), way.from
	kind := kindOf(value)
	if kind == "" {
		fail("the call %s is none of Figure 2. If it is, add --map prevLogIndex=FIELD or --map lastLogIndex=FIELD", method)
	}
	if kind == requestVote && s.id == 1 && !p.isConnected && s.rf.IsValid() {
		p.learnCandidate(s, value)
	}
	time.Sleep(time.Millisecond)
	if !p.isConnected {
		return false
	}
	known.Handlers[kind] = method[strings.LastIndex(method, ".")+1:]
	p.cluster[way.to-1].handleDirectly(method, args, reply)
	if way.to != s.id {
		p.samples[kind] = sample{value, reflect.ValueOf(reply)}
	}
	return true
}

func (p *prober) learnStart(s *server) {
	known.Follower = valueOf(need(s.rf, "role"))
	known.TermShift = -number(need(s.rf, "currentTerm"))
	if known.MissingLog != "" {
		unchecked = append(unchecked, "logs, commits and saves, because "+known.MissingLog)
	} else if known.HidesLog = !canBe(s.rf, "log"); known.HidesLog {
		unchecked = append(unchecked, "handlers, logs and commits, because the log is not a slice of structs")
		warn("Your log is not a slice of structs, so only roles, terms and votes are shown and checked")
	} else {
		known.Dummies = need(s.rf, "log").Len()
		known.IndexShift = -number(need(s.rf, "commitIndex"))
	}
	for i := range s.rf.NumMethod() {
		if t := s.rf.Method(i).Type(); t.NumIn() == 2 && t.NumOut() == 0 && t.In(1).Kind() == reflect.Pointer {
			name, kind := s.rf.Type().Method(i).Name, kindOf(reflect.New(pointee(t.In(0))))
			if known.Handlers[kind] == "" || name == kind {
				known.Handlers[kind] = name
			}
		}
	}
}

func (p *prober) learnCandidate(s *server, args reflect.Value) {
	term := termOf(need(args, "term"))
	if term <= p.lastTerm {
		return
	}
	if term != s.term() {
		if candidates(pointee(s.rf.Type()), "currentTerm") != nil {
			ask(s.rf, "currentTerm", "the field with the usual name differs from the term of a candidate's request")
		}
		fail("a server in term %d asks for votes in term %d. Pre-votes are not supported", s.term(), term)
	}
	if role := valueOf(need(s.rf, "role")); role != known.Follower {
		known.Candidate = role
	}
	if int(s.vote()) != s.id {
		warn("A candidate's votedFor is not its own number")
	}
	known.LastIndexShift = -number(need(args, "lastLogIndex"))
	p.lastTerm, p.elections = term, append(p.elections, runtime.SimNow())
}

// learnTimeouts watches servers that can't reach each other.
func (p *prober) learnTimeouts() {
	pass(time.Minute, func() bool { return len(p.elections) > 12 })
	if p.elections == nil && known.VoteRequest != "" {
		fail("a server asks for votes, but its request has no higher term. A candidate must increment currentTerm first")
	} else if p.elections == nil {
		fail("no server asks for votes within a minute. Write the election first")
	}
	shortest := time.Minute
	for i := 1; i < len(p.elections); i++ {
		shortest = min(shortest, time.Duration(p.elections[i]-p.elections[i-1]))
	}
	if time.Duration(p.elections[0]-p.begun) < usualTimeout {
		warn("An election begins at once after the start. Some tests of `raft-play lab` expect a timeout first")
	}
	known.Speed = min(max(float64(shortest*10/usualTimeout)/10, 1), speedMax)
	remark("Election timeouts are %d ms or more. In a program, the clock runs %.1f times as fast as raft-play's", shortest.Milliseconds(), known.Speed)
}

// learnLeader returns nil if a solution without a log elects no leader.
func (p *prober) learnLeader() *server {
	p.isConnected = true
	for range 100 {
		pass(300*time.Millisecond, never)
		for _, s := range p.cluster {
			hasBeaten := p.samples[appendEntries].args.IsValid() || known.MissingLog == noHeartbeat
			if got := await(s, "GetState"); got != nil && got[1].Bool() && hasBeaten {
				p.checkLeader(s, termOf(got[0]))
				return s
			}
		}
	}

	if known.MissingLog == "" || !p.samples[requestVote].args.IsValid() {
		fail("raft-play has tried three servers after a partition. None has won an election and sent heartbeats")
	}
	p.checkMessages(1)
	known.Leader = anyOther
	return nil
}

func (p *prober) checkLeader(s *server, term int) {
	role := valueOf(need(s.rf, "role"))
	if role == known.Follower || role == known.Candidate {
		ask(s.rf, "role", "the field with the usual name does not change when a server leads")
	}
	if s.term() != term {
		ask(s.rf, "currentTerm", "the field with the usual name differs from GetState")
	}
	p.checkMessages(s.id)
	known.Leader = role
}

// hasSuccess is true if the last heartbeat got a yes.
func (p *prober) hasSuccess() bool {
	reply := p.samples[appendEntries].reply
	return field(reply, "success").IsValid() && agrees(appendEntries, reply)
}

func (p *prober) checkMessages(sender int) {
	known.LacksSuccess = known.MissingLog != "" && !p.hasSuccess()
	for _, kind := range []string{requestVote, appendEntries} {
		call, meaning := p.samples[kind], verdictOf(kind)
		if lacksVerdict(kind) {
			continue
		}
		if !known.HidesLog {
			describeRequest(kind, call.args, sender)
		}

		flag, reply := need(call.reply, meaning), plain(call.reply).Type()
		name := paths[place{reply, meaning}].name
		if own, isOwn := reply.FieldByName(name); isOwn && !own.IsExported() {
			fail("no RPC carries the field `%s` of %s, because its name begins with a lower-case letter", name, reply.Name())
		}
		if flag.Kind() != reflect.Bool && known.Yes[meaning] == "" && !strings.Contains(known.Mapping[meaning], "=") {
			fail("which value of %s means yes? One reply had %s. If that is it, add --map %s=%s=%[2]s", name, valueOf(flag), meaning, name)
		}
	}
}

// learnLog returns false if the solution commits nothing yet.
func (p *prober) learnLog(s *server) bool {
	last := 0
	for n := 1; n <= commands; n++ {
		if got := await(s, "Start", fmt.Sprint("command ", n)); got != nil && got[2].Bool() {
			last = number(got[0])
		}
	}
	if last <= 0 || !pass(5*time.Second, func() bool { return p.applied >= last }) {
		warn("No command was committed, so the names of the log are not confirmed")
		return false
	}
	pass(time.Second, never)
	log, _, first := s.layout()
	entries := entriesOf(log, first)
	if len(entries) < commands || !reflect.DeepEqual(entries[len(entries)-1], entry{s.term(), commandText(fmt.Sprint("command ", commands))}) {
		ask(s.rf, "log", "the field with the usual name does not end with the last command and its term")
	}
	// Some begin with commitIndex 0 although they count from 0, or the other way round.
	known.IndexShift = len(entries) - number(need(s.rf, "commitIndex"))
	if known.IndexShift < -1 || known.IndexShift > 1 {
		ask(s.rf, "commitIndex", "the field with the usual name does not reach the last applied entry")
	}
	remark("Unused entries at the start of the log: %d. Index of the first command: %d", known.Dummies, 1-known.IndexShift)
	return true
}

// compact returns the index of a snapshot that has shortened the log, or 0.
func compact(s *server) int {
	if method := s.rf.MethodByName("Snapshot"); !method.IsValid() || method.Type().NumIn() != 2 {
		return 0
	}

	// The first index differs from the server's other numbers. But some accept only the last applied one.
	length, last := need(s.rf, "log").Len(), s.lastIndex()
	for _, index := range []int{last - 2, last} {
		await(s, "Snapshot", index, []byte("snapshot"))
		pass(time.Second, never)
		if need(s.rf, "log").Len() != length {
			return index
		}
	}
	return 0
}

func (p *prober) learnSnapshots(s *server) {
	last := s.lastIndex()
	lastTerm := s.termAt(last)
	index := compact(s)
	log := need(s.rf, "log")
	if index == 0 {
		remark("Snapshot does not shorten the log, so there are no snapshots")
		return
	}
	known.SnapshotDummies = log.Len() - (last - index)
	named, term := field(s.rf, "snapshotIndex"), field(s.rf, "snapshotTerm")
	isNear := func(v reflect.Value) bool { return v.IsValid() && index-1 <= number(v) && number(v) <= index+1 }
	if known.IndexInLog = !isNear(named) && known.SnapshotDummies == 1; known.IndexInLog {
		named = field(log.Index(0), "entry.index")
	}
	if known.TermInLog = termOf(term) != lastTerm && known.SnapshotDummies == 1; known.TermInLog {
		term = field(log.Index(0), "entry.term")
	}
	known.Snapshots = isNear(named) && known.SnapshotDummies >= 0
	known.SnapshotShift = index - number(named)

	// The checks need only the index. The screen and a program also need the term and the request.
	raft := pointee(s.rf.Type())
	var missing []string
	require := func(isFound bool, in reflect.Type, meaning string) {
		if names := candidates(in, meaning); !isFound && names != nil {
			missing = append(missing, fmt.Sprintf("add --map %s=FIELD, with one of: %s", meaning, strings.Join(names, ", ")))
		} else if !isFound {
			missing = append(missing, fmt.Sprintf("%s has no field that behaves like `%s`", in.Name(), meaning))
		}
	}
	require(known.Snapshots, raft, "snapshotIndex")
	require(termOf(term) == lastTerm, raft, "snapshotTerm")
	known.ShowsSnapshots = missing == nil

	if handler := s.rf.MethodByName(known.Handlers[installSnapshot]); handler.IsValid() {
		args := reflect.New(pointee(handler.Type().In(0)))
		for _, meaning := range []string{"lastIncludedIndex", "lastIncludedTerm"} {
			require(field(args, meaning).IsValid(), pointee(args.Type()), meaning)
		}
		if known.SendsRest = field(args, "entries").IsValid(); known.SendsRest {
			warn("Your InstallSnapshot also carries entries. A program can't do that, so it takes no snapshots")
		}
	} else {
		missing = append(missing, "no RPC carries a snapshot")
	}

	if known.Installs = missing == nil; !known.Installs {
		warn("A program takes no snapshots, and `show` lacks them: %s", strings.Join(missing, "; "))
	}
}
