//go:build go1.22

package raftplay

// Runs the course's tests, and writes what happens as a log of docs/REPLAY.md. The run is the same
// without the log: an observer never waits, and draws no random number.

import (
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"runtime"
	"strconv"
	"strings"
	"time"
)

// Sources of frames. The others are the servers that print, and 0 for the test.
const (
	noteFrame  = 252
	aliveFrame = 254
	jsonFrame  = 255
)

// A watched server is one that has not crashed.
type watched struct {
	*server
	last facts
	// A response that the server is processing. Its line needs the state afterwards.
	receipt object
}

var (
	isLogged = strings.HasPrefix(mode, "log")
	running  = map[int]*watched{}
	senders  = map[string]int{} // by the receiver and the text of a request
	enabled  = map[any]bool{}   // by the name of a ClientEnd
	// The last network that was written.
	network string
	// The last refusal on each link that the Story has told.
	refusals = map[[2]int]string{}
	// Whether a link has changed, and whether the tester has connected the servers yet.
	isRelinked, isLinked bool
)

// driveTests moves the clock whenever all goroutines wait.
func driveTests() {
	for alive := int64(0); ; {
		next := runtime.SimIdle()
		observe(func() {
			for id := 1; id <= len(servers); id++ {
				if w := running[id]; w != nil && w.owner.Late == 0 {
					w.look(nil)
				}
			}
			tellNetwork()
		})
		if next < 0 || next > alive {
			unnoticed(func() {
				tellApplied()
				checkStalls()
				checkHangs(next < 0)
			})
		}
		runtime.SimAdvance(next)
		if next > alive {
			alive = next + int64(200*time.Millisecond)
			runtime.SimFrame(aliveFrame, nil)
		}
		if !isLogged {
			runtime.SimPass(alive)
		}
	}
}

func observe(look func()) {
	if isLogged {
		unnoticed(look)
	}
}

func unnoticed(look func()) {
	runtime.SimHold(true)
	look()
	runtime.SimHold(false)
}

// note writes a Note of output.rs.
func note(value any) { runtime.SimFrame(noteFrame, must(json.Marshal(value))) }

// tell adds a line to the Story.
func tell(format string, values ...any) {
	if isLogged {
		note(object{"Seen": fmt.Sprintf(format, values...)})
	}
}

// isUnderstood is false if the probe has failed. Then the log has only starts and crashes.
func isUnderstood() bool { return known.Leader != "" }

// watching returns nil for a server that has crashed. Its goroutines can live on.
func watching(s *server) *watched {
	if w := running[s.id]; w != nil && w.server == s {
		return w
	}
	return nil
}

// look writes a line about an event with the state after it. Without an event, the state must be new.
func (w *watched) look(line object) {
	if w == nil {
		return
	}
	if receipt := w.receipt; receipt != nil && line["event"] == nil {
		receipt["send"], line = line["send"], receipt
	} else if receipt != nil {
		w.write(receipt)
	}
	w.receipt = nil
	if isUnderstood() {
		if !known.ShowsSnapshots && !known.HidesLog && len(w.saved().Snapshot) > 0 {
			// The states would be wrong from here on. raft-play repeats the run without the entries.
			note("UnknownSnapshot")
			os.Exit(0)
		}
		if now, hasLogChanged := w.state(); hasLogChanged || now.facts != w.last || line != nil {
			if line == nil {
				line = object{}
			}
			w.last, line["state"] = now.facts, now
			if known.HidesLog {
				line["state"] = object{"role": now.Role, "currentTerm": now.CurrentTerm, "votedFor": now.VotedFor}
			}
		}
	}
	if line != nil {
		w.write(line)
	}
}

func (w *watched) write(line object) {
	line["time_us"], line["server"] = runtime.SimNow()/1000, w.id
	runtime.SimFrame(jsonFrame, must(json.Marshal(line)))
}

func watchStart(s *server) {
	s.owner.Low = s.rf.Pointer()
	s.owner.High = s.owner.Low + s.rf.Type().Elem().Size()
	earlier := newest[s.id]
	newest[s.id] = s
	unnoticed(func() { s.checkRestart(earlier) })
	observe(func() {
		running[s.id], isRelinked = &watched{server: s}, true
		if isUnderstood() {
			s.followed = s.term()
		}
		running[s.id].look(object{"event": "start"})
	})
}

// Crash is called with the name of a server that the tester removes. It ends with its number.
func Crash(name any) {
	awaitLate()
	unnoticed(func() {
		text := fmt.Sprint(name)
		number, err := strconv.Atoi(text[strings.LastIndex(text, "-")+1:])
		if s := newest[number+1]; err == nil && s != nil {
			s.owner.Removed = true
		}
		tellApplied()
		if w := running[number+1]; err == nil && w != nil {
			w.look(nil)
			tell("Test: crashes S%d", w.id)
			w.write(object{"event": "crash"})
			isRelinked = true
			delete(running, w.id)
		}
	})
}

// Link is called when the tester connects or disconnects a ClientEnd.
func Link(name any, isOn bool) {
	observe(func() { enabled[name], isRelinked, isLinked = isOn, true, isLinked || isOn })
}

// tellNetwork writes the running servers that each one reaches, if that has changed.
func tellNetwork() {
	if !isRelinked || !isLinked {
		return
	}
	isRelinked = false

	reached := map[int][]int{}
	for id, w := range running {
		for i := range w.peers.Len() {
			name := w.peers.Index(i).Elem().FieldByName("endname")
			if i+1 == id || running[i+1] != nil && name.IsValid() && enabled[opened(name).Interface()] {
				reached[id] = append(reached[id], i+1)
			}
		}
	}
	if now := fmt.Sprint(reached); now != network && len(reached) > 0 {
		network = now
		note(object{"Network": reached})
	}
}

// Propose stands before Start.
func Propose(rf, command any, start func() bool) {
	s := servers[rf]
	if s == nil {
		start()
		return
	}
	defer runtime.SimBelong(runtime.SimBelong(s.owner))
	if start() {
		observe(func() { watching(s).look(object{"event": "propose", "command": commandText(command)}) })
	}
}

// travel takes the time of a message. Without it, an endless exchange would stop the clock.
func travel() { time.Sleep(time.Duration(100+runtime.SimRandom()%300) * time.Microsecond) }

// travelAsClerk takes the time of a client's request. A real service gets slower as its saved log grows.
// Without that, a test would write as much in a simulated second as Go can encode in a minute.
func travelAsClerk() {
	const freeBytes, perByte, most = 64 << 10, time.Microsecond, 60 * time.Millisecond
	size := 0
	for _, s := range newest {
		if state := field(s.disk, "disk.state"); state.IsValid() {
			size = max(size, state.Len()-freeBytes)
		}
	}
	time.Sleep(time.Duration(500+runtime.SimRandom()%3000)*time.Microsecond + min(time.Duration(size)*perByte, most))
}

// loggedKind returns "" for a request that the log leaves out.
func loggedKind(args reflect.Value) string {
	kind := kindOf(args)
	if !isUnderstood() || known.HidesLog || kind == installSnapshot && !known.Installs {
		return ""
	}
	return kind
}

// identity is equal for a request and its copy at the receiver.
func identity(kind string, args reflect.Value, to int) string {
	request := describeRequest(kind, args, 0)
	delete(request, "entries")
	return fmt.Sprint(to, number(field(args, "sender")), request)
}

func watchCall(way link, args, reply reflect.Value, call func() bool) bool {
	kind := ""
	observe(func() {
		if w := watching(way.from); w != nil && way.to != w.id && loggedKind(args) != "" {
			kind = loggedKind(args)
			senders[identity(kind, args, way.to)] = w.id
			w.look(object{"send": []object{{"to": way.to, "message": post(w.id, way.to, describeRequest(kind, args, w.id))}}})
		}
	})
	checkReply := func(reflect.Value) {}
	if isUnderstood() && way.from.rf.IsValid() {
		unnoticed(func() { checkReply = checkCall(way, args) })
	}

	isAnswered := call()
	travel()
	if isAnswered {
		unnoticed(func() { checkReply(reply) })
	}
	observe(func() {
		if w := watching(way.from); w != nil && kind != "" && isAnswered {
			w.look(nil)
			w.receipt = object{"event": "receive", "from": way.to, "message": collect(way.to, w.id, describeResponse(kind, args, reply))}
		}
	})
	return isAnswered
}

// Handle stands before each handler that labrpc calls. The values are its receiver, args and reply.
func Handle(handler reflect.Value, values []reflect.Value) {
	s := servers[values[0].Interface()]
	if s == nil {
		handler.Call(values)
		return
	}
	defer runtime.SimBelong(runtime.SimBelong(s.owner))
	travel()
	var request object
	kind, from := "", 0
	observe(func() {
		if kind = loggedKind(values[1]); kind != "" {
			from = senders[identity(kind, values[1], s.id)]
			request = describeRequest(kind, values[1], from)
		}
		watching(s).look(nil)
	})
	var checked *handling
	unnoticed(func() { checked = beginHandling(s, values[1]) })

	handler.Call(values)
	observe(func() {
		if from == 0 {
			return
		}
		if kind != requestVote && request["term"] == s.term() {
			s.followed = s.term()
		}
		response := object{"to": from, "message": post(s.id, from, describeResponse(kind, values[1], values[2]))}
		watching(s).look(object{"event": "receive", "from": from, "message": collect(from, s.id, request), "send": []object{response}})
		if kind == appendEntries && !obeys(kind, values[1], values[2]) {
			tellRefusal(s.id, from, literally(values[2]))
		}
	})
	unnoticed(func() { checked.check(values[1], values[2]) })
}

// tellRefusal shows the student's own hints, which Figure 2 does not have.
func tellRefusal(from, to int, reply string) {
	if way := [2]int{from, to}; refusals[way] != reply {
		refusals[way] = reply
		tell("S%d replies to S%d: %s", from, to, reply)
	}
}
