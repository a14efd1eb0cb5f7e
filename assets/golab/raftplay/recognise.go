//go:build go1.22

package raftplay

// Recognises fields by their values, whatever their names are.
//
// Three servers play a story in which each number of Figure 2 has a value of its own. A leader commits
// some commands. It sends more, but gets no replies. Then it is cut off, and another server takes over.

import (
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"time"
)

// These differ by more than an index from 0 and a no-op can explain.
const (
	compactedCount = 4
	committedCount = 8
	sentCount      = 12
	termMin        = 17
)

// An exchange is a call with its reply.
type exchange struct {
	way         link
	method      string
	args, reply reflect.Value
}

type recogniser struct {
	cluster []*server
	// A server whose calls get no replies, and whether they are lost on their way out, too.
	unheard            *server
	isCut, isConnected bool
	calls              []exchange
	// The method of the first call, and the fields of that candidate before and at that moment.
	voteMethod          string
	follower, candidate map[string]string
	candidateID         int
	questions           []string
	// The first request for a vote, and the last other call.
	firstVote reflect.Value
	heartbeat exchange
	// False if nothing has arrived on applyCh. Then the values can't tell the fields of the log.
	hasApplied bool
}

// recognise fills known.Found, and asks all open questions. An unfinished solution plays only a part of the story.
func recognise() {
	known.Found, known.Yes = map[string]string{}, map[string]string{}
	r := &recogniser{}
	carry = r.carry
	for id := 1; id <= 3; id++ {
		r.cluster = append(r.cluster, startServer(id, 3, disk{}, func(applyCh reflect.Value) {
			for _, isOpen := applyCh.Recv(); isOpen; _, isOpen = applyCh.Recv() {
				r.hasApplied = true
			}
		}))
		if id == 1 {
			r.follower = valuesOf(r.cluster[0].rf)
		}
	}

	r.play()
	if !r.hasApplied {
		r.findMissingLog()
	}
	for _, s := range r.cluster {
		s.owner.Dead = true
	}
	clear(paths)
	if r.questions != nil {
		fail("%s", strings.Join(r.questions, "\nAnd "))
	}
}

func (r *recogniser) carry(way link, method string, args, reply any) bool {
	sent := copyOf(reflect.ValueOf(args))
	if r.voteMethod == "" && way.from.rf.IsValid() {
		r.voteMethod, r.candidate, r.candidateID = method, valuesOf(way.from.rf), way.from.id
		r.firstVote = sent
	} else if r.voteMethod != "" && method != r.voteMethod {
		r.heartbeat = exchange{args: sent, reply: reflect.ValueOf(reply)}
	}
	time.Sleep(time.Millisecond)
	if !r.isConnected || r.isCut && (way.from == r.unheard || way.to == r.unheard.id) {
		return false
	}

	call := exchange{way: way, method: method, args: sent}
	call.reply = r.deliver(call)
	if way.from == r.unheard {
		return false
	}
	if way.to != way.from.id {
		r.calls = append(r.calls, call)
	}
	decode(encode(call.reply.Interface()), reflect.ValueOf(reply))
	return true
}

func (r *recogniser) deliver(call exchange) reflect.Value {
	s := r.cluster[call.way.to-1]
	defer runtime.SimBelong(runtime.SimBelong(s.owner))
	return s.invoke(call.method, &message{Gob: encode(call.args.Interface())}, call.way.from.id)
}

func copyOf(v reflect.Value) reflect.Value {
	made := reflect.New(pointee(v.Type()))
	decode(encode(v.Interface()), made)
	return made
}

func valuesOf(v reflect.Value) map[string]string {
	values := map[string]string{}
	for _, p := range fields(pointee(v.Type())) {
		values[p.name] = valueOf(p.of(v))
	}
	return values
}

// leader waits for a leader other than the unheard one, and returns it with its term.
func (r *recogniser) leader() (*server, int) {
	for range 50 {
		pass(300*time.Millisecond, never)
		for _, s := range r.cluster {
			if got := await(s, "GetState"); s != r.unheard && got != nil && got[1].Bool() {
				pass(300*time.Millisecond, never)
				return s, number(got[0])
			}
		}
	}
	return nil, 0
}

func (r *recogniser) play() {
	for range 120 {
		pass(time.Second, never)
		if got := await(r.cluster[0], "GetState"); got == nil || number(got[0]) >= termMin {
			break
		}
	}
	r.isConnected = true
	old, oldTerm := r.leader()
	if old == nil {
		return
	}

	for n := 1; n <= sentCount; n++ {
		await(old, "Start", fmt.Sprint("command ", n))
		if n == committedCount {
			pass(2*time.Second, never)
			r.unheard = old
		}
	}
	pass(time.Second, never)
	stale := r.calls
	r.calls, r.isCut = nil, true
	next, term := r.leader()
	if next == nil || term <= oldTerm {
		return
	}

	r.findState(old, next, oldTerm, term)
	r.findMessages(next, stale, oldTerm, term)
	r.findSnapshots(old, oldTerm)
}

// behaving has the fields that fit all clues for a meaning. It lacks those that the story has not come to.
var behaving = map[place][]string{}

// A clue says whether a field can have a meaning.
type clue func(p *path) bool

func equals(v reflect.Value, n int) clue { return func(p *path) bool { return number(p.of(v)) == n } }

func near(v reflect.Value, n int) clue {
	return func(p *path) bool { return n-1 <= number(p.of(v)) && number(p.of(v)) <= n+2 }
}

func named(part string) clue {
	return func(p *path) bool { return strings.Contains(strings.ToLower(p.name), part) }
}

func not(c clue) clue { return func(p *path) bool { return !c(p) } }

// settle gives a meaning to the only field that fits all clues, unless a field has a usual name.
func (r *recogniser) settle(v reflect.Value, meaning string, clues ...clue) {
	at := place{pointee(v.Type()), meaning}
	var fitting []string
	for _, p := range fields(at.in) {
		if fits(meaning, p.in) && !slices.ContainsFunc(clues, func(holds clue) bool { return !holds(&p) }) {
			fitting = append(fitting, p.name)
		}
	}

	behaving[at] = fitting
	found := search(at)
	own, _, _ := strings.Cut(known.Mapping[meaning], "=")
	switch {
	case found == nil && len(fitting) == 1:
		known.Found[at.in.Name()+" "+meaning] = fitting[0]
		delete(paths, at)
	case found != nil && found.name == own && fitting != nil && !slices.Contains(fitting, own):
		r.questions = append(r.questions, fmt.Sprintf("--map %s=%s contradicts what three servers did. In %s, these fields behave like `%[1]s`: %[4]s",
			meaning, own, at.in.Name(), strings.Join(fitting, ", ")))
	}
}

// demand is like settle, but asks the student if that fails. The fields for the log can come later.
func (r *recogniser) demand(v reflect.Value, meaning string, clues ...clue) bool {
	r.settle(v, meaning, clues...)
	isFound := field(v, meaning).IsValid()
	canWait := !r.hasApplied && (slices.Contains(ofLog, meaning) || meaning == "success" || strings.HasPrefix(meaning, "entry."))
	if !isFound && !canWait && canBe(v, meaning) {
		r.questions = append(r.questions, question(v, meaning, "neither the names nor the values decide it"))
	}
	return isFound
}

func (r *recogniser) findState(old, next *server, oldTerm, term int) {
	third := r.cluster[5-old.id-next.id]
	r.demand(old.rf, "currentTerm", equals(old.rf, oldTerm), equals(next.rf, term), equals(third.rf, term))
	r.demand(old.rf, "votedFor", equals(next.rf, next.id-1), equals(third.rf, next.id-1), func(p *path) bool {
		return r.candidate[p.name] == fmt.Sprint(r.candidateID-1)
	})
	r.demand(old.rf, "role", not(named("vote")), func(p *path) bool {
		leader := valueOf(p.of(next.rf))
		return leader == valueOf(p.of(old.rf)) && leader != r.candidate[p.name] &&
			leader != r.follower[p.name] && valueOf(p.of(third.rf)) == r.follower[p.name]
	})

	if !r.demand(old.rf, "log", func(p *path) bool { return p.of(old.rf).Len() >= sentCount }) {
		return
	}
	r.demand(old.rf, "commitIndex", near(old.rf, committedCount), not(named("appl")))
	if log := field(old.rf, "log"); log.Len() >= sentCount {
		last := log.Index(log.Len() - 1)
		r.demand(last, "entry.term", equals(last, oldTerm))
		r.demand(last, "entry.command")
		r.settle(last, "entry.index", near(last, sentCount))
	}
}

// findMessages looks at the calls of the new leader. Those of the old one are refused by now.
func (r *recogniser) findMessages(next *server, stale []exchange, oldTerm, term int) {
	for _, kind := range []string{requestVote, appendEntries} {
		isOther := func(call exchange) bool { return (call.method == r.voteMethod) != (kind == requestVote) }
		own := slices.DeleteFunc(slices.Clone(r.calls), func(call exchange) bool { return isOther(call) || call.way.from != next })
		refused := slices.DeleteFunc(slices.Clone(stale), func(call exchange) bool { return isOther(call) || call.way.from != r.unheard })
		if len(own) == 0 || len(refused) == 0 {
			continue
		}

		accepted := own[len(own)-1]
		args := accepted.args
		if kind == requestVote {
			r.demand(args, "lastLogIndex", near(args, sentCount))
			r.demand(args, "lastLogTerm", equals(args, oldTerm))
		} else {
			args = own[0].args
			r.demand(args, "prevLogIndex", near(args, sentCount))
			r.demand(args, "prevLogTerm", equals(args, oldTerm))
			r.demand(args, "leaderCommit", near(args, committedCount))
			r.demand(args, "entries")
		}
		r.demand(args, "term", equals(args, term))

		late := refused[len(refused)-1]
		if late.method != accepted.method || own[0].method != accepted.method {
			continue
		}
		r.settle(args, "sender", equals(args, next.id-1), equals(late.args, late.way.from.id-1))

		var no reflect.Value
		go func() { no = r.deliver(late) }()
		if pass(time.Second, func() bool { return no.IsValid() }) {
			r.settle(no, "term", equals(no, term))
			r.findFlag(verdictOf(kind), accepted.reply, no)
		}
	}
}

// findFlag compares a reply that agrees with one that refuses.
func (r *recogniser) findFlag(meaning string, agreeing, refusing reflect.Value) {
	differs := func(p *path) bool { return valueOf(p.of(agreeing)) != valueOf(p.of(refusing)) }
	isNoTerm := func(p *path) bool { return number(p.of(refusing)) < termMin }
	if known.Mapping[meaning] == "" {
		r.settle(agreeing, meaning, differs, func(p *path) bool { return p.in.Kind() == reflect.Bool })
		r.settle(agreeing, meaning, differs, isNoTerm, func(p *path) bool { return p.in.PkgPath() != "" })
	}
	if !r.demand(agreeing, meaning, differs, isNoTerm, not(named("index")), not(named("term"))) {
		return
	}

	value := valueOf(field(agreeing, meaning))
	if value == valueOf(field(refusing, meaning)) {
		return
	}
	known.Yes[meaning] = value
	if name, given, isGiven := strings.Cut(known.Mapping[meaning], "="); isGiven && given != value {
		r.questions = append(r.questions, fmt.Sprintf("--map %s=%s=%s contradicts what three servers did: a reply that agreed had %s", meaning, name, given, value))
	}
}

func (r *recogniser) findSnapshots(s *server, term int) {
	if method := s.rf.MethodByName("Snapshot"); !method.IsValid() || method.Type().NumIn() != 2 {
		return
	}
	before := valuesOf(s.rf)
	await(s, "Snapshot", compactedCount, []byte("snapshot"))
	pass(100*time.Millisecond, never)
	isChanged := func(p *path) bool { return valueOf(p.of(s.rf)) != before[p.name] }
	r.settle(s.rf, "snapshotIndex", isChanged, near(s.rf, compactedCount))
	r.settle(s.rf, "snapshotTerm", isChanged, equals(s.rf, term))

	// No server has needed this request, so only its types and parts of its names are known.
	for i := range s.rf.NumMethod() {
		t := s.rf.Method(i).Type()
		if t.NumIn() != 2 || t.NumOut() != 0 || pointee(t.In(0)).Kind() != reflect.Struct {
			continue
		}
		if args := reflect.New(pointee(t.In(0))); canBe(args, "data") && kindOf(args) != appendEntries {
			isOfSnapshot := func(p *path) bool { return named("last")(p) || named("snap")(p) }
			for meaning, clues := range map[string][]clue{
				"data":              nil,
				"term":              {named("term"), not(isOfSnapshot)},
				"lastIncludedIndex": {not(named("term")), isOfSnapshot},
				"lastIncludedTerm":  {named("term"), isOfSnapshot},
			} {
				if known.Mapping[meaning] == "" {
					r.settle(args, meaning, clues...)
				}
			}
		}
	}
}
