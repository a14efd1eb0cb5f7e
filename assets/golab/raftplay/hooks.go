//go:build go1.22

// Package raftplay runs a solution of the Go lab on virtual time: with the course's tests (watch.go),
// as a program of docs/PROTOCOL.md (program.go), or to learn its names (probe.go).
//
// Only one goroutine runs at a time, until it waits. So nothing here needs a lock.
package raftplay

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"runtime"
)

// The linker puts the result of the probe here, to make a program.
var built string

// The longest time that a call of Make takes.
const makeNanoseconds = 400_000

// A link leads from one server to another, whose id counts from 1.
type link struct {
	from *server
	to   int
}

var (
	mode       = os.Getenv("RAFT_PLAY_MODE")
	makeServer reflect.Value
	links      = map[any]link{}    // by ClientEnd
	servers    = map[any]*server{} // by the student's Raft
	// carry takes the place of the course's network, if there is no tester.
	carry func(way link, method string, args, reply any) bool
)

type seededReader struct{}

func (seededReader) Read(bytes []byte) (int, error) {
	for i := range bytes {
		bytes[i] = byte(runtime.SimRandom())
	}
	return len(bytes), nil
}

// This runs before the student's package is initialised.
func init() {
	rand.Reader = seededReader{}
	if text := cmp.Or(built, os.Getenv("RAFT_PLAY_KNOWN")); text != "" {
		check(json.Unmarshal(must(base64.StdEncoding.DecodeString(text)), &known))
	}
	known.HidesLog = known.HidesLog || mode == "log without entries"
	if built != "" {
		awaitStart()
	}
}

// Begin starts the driver, which moves the clock. It returns only if the tests are to run.
func Begin() {
	runtime.SimHold(false)
	var driver func()
	switch {
	case built != "":
		driver = runProgram
	case mode == "probe":
		driver = probe
	case mode == "self-test":
		driver = selfTest
	default:
		followSyncs()
		followLoops()
		go driveTests()
		return
	}
	// During initialisation, this goroutine is bound to a thread, which makes each turn slow.
	go func() {
		driver()
		os.Exit(0)
	}()
	select {}
}

// Watched returns the student's Make with a note of each server that it makes.
func Watched[Make any](original Make) Make {
	makeServer = reflect.MakeFunc(reflect.TypeOf(original), func(args []reflect.Value) []reflect.Value {
		peers := args[0]
		s := &server{id: number(args[1]) + 1, peers: peers, disk: args[2], owner: runtime.SimOwner()}
		if s.owner == nil {
			s.owner = &runtime.SimProcess{}
		}
		s.owner.Server = uint8(s.id)
		for i := range peers.Len() {
			links[peers.Index(i).Interface()] = link{s, i + 1}
		}
		defer runtime.SimBelong(runtime.SimBelong(s.owner))
		if carry == nil && mode != "service" {
			followApplied(s, args[3])
		}
		// Many servers seed their timeouts with the time of their start.
		runtime.SimSpend(makeNanoseconds)
		call := reflect.ValueOf(original).Call
		if makeServer.Type().IsVariadic() {
			call = reflect.ValueOf(original).CallSlice
		}
		made := call(args)
		s.rf = reflect.ValueOf(made[0].Interface())
		servers[s.rf.Interface()] = s
		if carry == nil {
			watchStart(s)
		}
		return made
	})
	return makeServer.Interface().(Make)
}

// Call stands before the Call of labrpc.
func Call(end any, method string, args, reply any, call func(string, any, any) bool) bool {
	way, isKnown := links[end]
	switch {
	case !isKnown:
		travelAsClerk()
		defer travel()
		return call(method, args, reply)
	case carry != nil:
		return carry(way, method, args, reply)
	}
	return watchCall(way, reflect.ValueOf(args), reflect.ValueOf(reply), func() bool { return call(method, args, reply) })
}

// startServer makes a server without a tester. `read` runs beside it, and gets its applyCh.
func startServer(id, count int, saved disk, read func(applyCh reflect.Value)) *server {
	signature := makeServer.Type()
	peers := reflect.MakeSlice(signature.In(0), count, count)
	for i := range count {
		peers.Index(i).Set(reflect.New(signature.In(0).Elem().Elem()))
	}
	persister := reflect.New(signature.In(2).Elem())
	need(persister, "disk.state").SetBytes(saved.State)
	if snapshot := field(persister, "disk.snapshot"); snapshot.IsValid() {
		snapshot.SetBytes(saved.Snapshot)
	}
	applyCh := reflect.MakeChan(reflect.ChanOf(reflect.BothDir, signature.In(3).Elem()), 0)
	go read(applyCh)
	return servers[callWith(makeServer, peers, reflect.ValueOf(id-1), persister, applyCh)[0].Interface()]
}

// callWith gives zeros to the parameters that a student has added, such as a name for prints.
func callWith(function reflect.Value, args ...reflect.Value) []reflect.Value {
	signature := function.Type()
	for len(args) < signature.NumIn() {
		args = append(args, reflect.Zero(signature.In(len(args))))
	}
	if signature.IsVariadic() {
		return function.CallSlice(args)
	}
	return function.Call(args)
}

// fail ends the process with a sentence for the student.
func fail(format string, values ...any) {
	if mode == "probe" {
		report(fmt.Sprintf(format, values...))
	}
	fmt.Fprintf(os.Stderr, "Error: "+format+"\n", values...)
	os.Exit(3)
}

func check(err error) {
	if err != nil {
		fail("%v", err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
