//go:build go1.22

package raftplay

// Runs one server as a program of docs/PROTOCOL.md, with a clock.

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"hash/fnv"
	"math"
	"os"
	"reflect"
	"runtime"
	"time"
)

type event struct {
	Event, Command, Data        string
	ID, From, LastIncludedIndex int
	Now                         int64
	Servers                     []int
	Saved                       disk
	RequestID                   int `json:"request_id"`
	Message, Request            *message
}

// A pending call waits for its response.
type pending struct {
	to       int
	request  []byte
	response chan *message
}

type program struct {
	*server
	sends   []object
	calls   int
	waiting map[int]pending
	// The next timer, or -1, and how far the student's clock is ahead. Both are nanoseconds.
	timer, ahead int64
	last         facts
	lastSaved    disk
	applied      int
	// The snapshot that the server should take when it has applied that far.
	offer   *event
	offered chan bool
}

var (
	input = bufio.NewReaderSize(os.Stdin, 1<<16)
	start event
)

// readEvent ends the process at the end of the input.
func readEvent(into *event) []byte {
	line, err := input.ReadBytes('\n')
	if err != nil {
		os.Exit(0)
	}
	check(json.Unmarshal(line, into))
	return line
}

// awaitStart gives each server its own random numbers.
func awaitStart() {
	hash := fnv.New64a()
	hash.Write(readEvent(&start))
	runtime.SimSeed(hash.Sum64())
}

func runProgram() {
	p := &program{waiting: map[int]pending{}, offered: make(chan bool, 1)}
	carry = p.carry
	if known.Saves {
		p.lastSaved = start.Saved
	}
	p.server = startServer(start.ID, len(start.Servers), p.lastSaved, p.apply)
	if !known.Saves && start.Saved.State != nil {
		p.restore(start.Saved)
	}
	_, p.applied, _ = p.layout()
	p.followed = p.term()
	supports := []string{"clock", "labrpc"}
	if known.Installs && !known.SendsRest {
		supports = append(supports, "snapshots")
	}
	// No goroutine runs before the first wake, because some servers begin an election at once.
	p.ahead, p.timer = runtime.SimNow(), runtime.SimNow()
	p.answer(object{"supports": supports})
	for {
		var e event
		readEvent(&e)
		p.answer(p.step(&e))
	}
}

// step handles an event until all goroutines wait.
func (p *program) step(e *event) object {
	now := p.ahead + int64(float64(e.Now*1000)*known.Speed)
	if e.Event != "wake" && p.timer >= 0 {
		// A timer that is due gets a step of its own.
		now = min(now, p.timer-1)
	}
	runtime.SimAdvance(now)
	runtime.SimStir(uint64(e.Now))
	var started []reflect.Value
	switch e.Event {
	case "election_timeout":
		p.hurry()
	case "propose":
		go func() { started = p.call("Start", e.Command) }()
	case "snapshot":
		p.offer = e
		if len(p.offered) == 0 {
			p.offered <- true
		}
	case "receive":
		p.receive(e)
	}
	p.timer = runtime.SimIdle()
	switch {
	case e.Event != "propose":
	case started == nil, started[2].Bool() && !p.endsWith(e.Command):
		return object{"accepted": "later"}
	case started[2].Bool():
		return object{"accepted": object{"index": p.lastIndex(), "term": p.term()}}
	}
	return object{}
}

func (p *program) endsWith(command string) bool {
	log, _, first := p.layout()
	return log.Len() > first && need(log.Index(log.Len()-1), "entry.command").Interface() == command
}

// hurry moves the student's clock ahead until an election begins, because the user asks for one.
func (p *program) hurry() {
	term, from := p.term(), runtime.SimNow()
	for p.term() == term && p.timer >= 0 && p.timer < from+int64(10*time.Second) {
		runtime.SimAdvance(p.timer)
		p.timer = runtime.SimIdle()
	}
	p.ahead += runtime.SimNow() - from
}

func (p *program) receive(e *event) {
	if e.Request == nil {
		go func() {
			reply := p.handle(cmp.Or(e.Message.Method, known.Handlers[e.Message.Type]), e.Message, e.From)
			// A program's replies have all their fields, so the request is not needed.
			response := describeResponse(e.Message.Type, reflect.Value{}, reply)
			response["gob"] = encode(reply.Interface())
			p.sends = append(p.sends, object{"to": e.From, "reply_to": e.RequestID, "message": response})
		}()
		return
	}
	// The response can be for a call before a crash, with the same number.
	if call := p.waiting[e.Request.Call]; call.to == e.From && bytes.Equal(call.request, e.Request.Gob) {
		delete(p.waiting, e.Request.Call)
		call.response <- e.Message
	}
}

// carry is the student's Call. Like that of labrpc, it gives up after a random time.
func (p *program) carry(way link, method string, args, reply any) bool {
	if way.to == way.from.id {
		way.from.handleDirectly(method, args, reply)
		return true
	}
	value := reflect.ValueOf(args)
	kind := kindOf(value)
	if kind == "" {
		fail("the call %s is none of Figure 2", method)
	}
	p.calls++
	id, call := p.calls, pending{way.to, encode(args), make(chan *message, 1)}
	request := describeRequest(kind, value, way.from.id)
	request["gob"], request["call"], request["method"] = call.request, id, method
	if kind == installSnapshot {
		request["data"] = string(need(value, "data").Bytes())
	}
	p.waiting[id], p.sends = call, append(p.sends, object{"to": way.to, "message": request})
	milliseconds := float64(200+runtime.SimRandom()%1300) * known.Speed
	patience := time.NewTimer(time.Duration(milliseconds) * time.Millisecond)
	defer patience.Stop()
	select {
	case response := <-call.response:
		fill(reflect.ValueOf(reply), response, way.to)
		return true
	case <-patience.C:
		delete(p.waiting, id)
		return false
	}
}

// apply reads applyCh, and asks for snapshots from the same goroutine, as the course's tester does.
func (p *program) apply(applyCh reflect.Value) {
	cases := []reflect.SelectCase{
		{Dir: reflect.SelectRecv, Chan: applyCh},
		{Dir: reflect.SelectRecv, Chan: reflect.ValueOf(p.offered)},
	}
	for {
		which, m, _ := reflect.Select(cases)
		get := func(name string) int { return number(m.FieldByName(name)) }
		switch {
		case which == 1 || p.server == nil:
		case get("SnapshotValid") != 0:
			if !p.rf.MethodByName("CondInstallSnapshot").IsValid() ||
				p.call("CondInstallSnapshot", get("SnapshotTerm"), get("SnapshotIndex"), m.FieldByName("Snapshot").Bytes())[0].Bool() {
				p.applied = get("SnapshotIndex")
			}
		case get("CommandValid") != 0 && get("CommandIndex") > p.applied+1:
			fail("applyCh delivers entry %d after entry %d", get("CommandIndex"), p.applied)
		case get("CommandValid") != 0:
			p.applied = max(p.applied, get("CommandIndex"))
		}
		if offer := p.offer; offer != nil && offer.LastIncludedIndex <= p.applied {
			p.offer = nil
			if offer.LastIncludedIndex > p.base {
				p.call("Snapshot", offer.LastIncludedIndex, []byte(offer.Data))
			}
		}
	}
}

// restore sets term, vote and log of a server that does not save them yet.
func (p *program) restore(saved disk) {
	var numbers [2]int
	check(json.Unmarshal(saved.Snapshot, &numbers))
	setNumber(need(p.rf, "currentTerm"), numbers[0])
	setNumber(need(p.rf, "votedFor"), numbers[1])
	log := need(p.rf, "log")
	log.SetZero()
	decode(saved.State, log.Addr())
}

// keep returns what restore needs.
func (p *program) keep() disk {
	numbers := [2]int{number(need(p.rf, "currentTerm")), number(need(p.rf, "votedFor"))}
	return disk{encode(need(p.rf, "log").Interface()), must(json.Marshal(numbers))}
}

func (p *program) answer(answer object) {
	now, hasLogChanged := p.state()
	if known.Saves {
		if saved := p.saved(); !bytes.Equal(saved.State, p.lastSaved.State) || !bytes.Equal(saved.Snapshot, p.lastSaved.Snapshot) {
			answer["save"], p.lastSaved = saved, saved
		}
	} else if hasLogChanged || now.CurrentTerm != p.last.CurrentTerm || now.VotedFor != p.last.VotedFor {
		answer["save"] = p.keep()
	}
	if p.timer >= 0 {
		answer["wake_at"] = int64(math.Ceil(float64(max(p.timer-p.ahead, 0)) / known.Speed / 1000))
	}
	answer["state"], answer["send"] = now, p.sends
	p.last, p.sends = now.facts, nil
	runtime.SimWrite(append(must(json.Marshal(answer)), '\n'))
}
