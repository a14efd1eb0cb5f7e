//go:build go1.22

package raftplay

// Checks what arrives on applyCh, and tells it in the Story.

import (
	"cmp"
	"fmt"
	"reflect"
	"runtime"
	"strconv"
	"strings"
	"unsafe"
)

// A feed is the applyCh of one start of a server.
type feed struct {
	*server
	message reflect.Type
	// The last entry that has arrived, by itself or in a snapshot. It is -1 while that is unclear after a restart.
	last int
	// The same in words, for a sentence about the next one.
	before string
	// The entry that follows if the service has refused the last snapshots.
	unrefused int
	// The lines that have sent the messages which are on their way, by their names.
	senders map[string][][]uintptr
	// The first entry that the Story has not told, or 0.
	untold int
}

// A delivery is the command that has arrived first for an index.
type delivery struct {
	command any
	server  int
}

var (
	feedsByChannel = map[unsafe.Pointer]*feed{}
	feeds          []*feed
	deliveries     = map[int]delivery{}
)

func followApplied(s *server, applyCh reflect.Value) {
	f := &feed{server: s, message: applyCh.Type().Elem(), before: "before entry 1", senders: map[string][][]uintptr{}}
	if len(s.saved().Snapshot) > 0 {
		f.last = -1
	}
	feeds = append(feeds, f)
	feedsByChannel[applyCh.UnsafePointer()] = f

	_, hasIndex := f.message.FieldByName("CommandIndex")
	if _, hasOldIndex := f.message.FieldByName("Index"); !hasIndex && !hasOldIndex {
		unnoticed(func() { skips("the order on applyCh, because its messages have no CommandIndex") })
	}

	watch := func(handle func(*feed, reflect.Value)) func(channel, value unsafe.Pointer) {
		return func(channel, value unsafe.Pointer) {
			if f := feedsByChannel[channel]; f != nil && !f.owner.Removed {
				unnoticed(func() { handle(f, plain(reflect.NewAt(f.message, value))) })
			}
		}
	}
	runtime.SimOnSend, runtime.SimOnReceipt = watch((*feed).send), watch((*feed).receive)
}

// contentOf returns a name for a message, and its index. That is -1 for one that the tester ignores.
func contentOf(message reflect.Value) (name string, index int, isSnapshot bool) {
	get := func(name string) int { return number(message.FieldByName(name)) }
	switch {
	case get("SnapshotValid") != 0:
		return "a snapshot through entry " + strconv.Itoa(get("SnapshotIndex")), get("SnapshotIndex"), true
	case get("CommandValid") != 0:
		index = get("CommandIndex")
	case get("Index") > 0: // Older labs have only this field.
		index = get("Index")
	default:
		index = -1
	}
	return "entry " + strconv.Itoa(index), index, false
}

// send is called on the goroutine that sends.
func (f *feed) send(message reflect.Value) {
	calls := make([]uintptr, 12)
	name, _, _ := contentOf(message)
	f.senders[name] = append(f.senders[name], calls[:runtime.Callers(4, calls)])
}

// takeSender returns the calls that have sent the oldest message with this name.
func (f *feed) takeSender(name string) []uintptr {
	senders := f.senders[name]
	delete(f.senders, name)
	if len(senders) == 0 {
		return nil
	}

	if len(senders) > 1 {
		f.senders[name] = senders[1:]
	}
	return senders[0]
}

func (f *feed) receive(message reflect.Value) {
	name, index, isSnapshot := contentOf(message)
	calls := f.takeSender(name)
	describe := func() string {
		if line := lineOf(calls); line != "" {
			return fmt.Sprintf("%s (sent at %s)", name, line)
		}
		return name
	}

	switch {
	case isSnapshot:
		tellApplied()
		tell("applyCh: S%d snapshot through %d", f.id, index)
		f.last, f.before = index, "after "+describe()
	case index >= 0:
		f.checkOrder(index, describe)
		f.checkCommand(index, message.FieldByName("Command"))
		f.last, f.before, f.unrefused = index, "", index+1
		f.untold = cmp.Or(f.untold, index)
	}
}

func (f *feed) checkOrder(index int, describe func() string) {
	if f.last < 0 && known.Snapshots && f.isChecked() {
		// The tester has read the saved snapshot itself.
		if _, base, _ := f.layout(); index <= base {
			f.last, f.before = base, fmt.Sprint("after its restart with a snapshot through entry ", base)
		}
	}
	if f.last < 0 || index == f.last+1 {
		return
	}

	tellApplied()
	before := cmp.Or(f.before, fmt.Sprint("after entry ", f.last))
	harm := f.finding("ApplyInOrder", scope{}, "delivers %s on applyCh %s%s", describe(), before, f.describeGap(index))

	// Some testers ignore an entry 0. With CondInstallSnapshot, a service can refuse a snapshot.
	mayRefuse := f.rf.IsValid() && f.rf.MethodByName("CondInstallSnapshot").IsValid()
	harm.IsDoubtful = index == 0 || mayRefuse && f.before != "" && f.last > 0 && index >= f.unrefused
	harm.report()
}

// describeGap tells of a snapshot that should have come before this entry.
func (f *feed) describeGap(index int) string {
	if !known.Snapshots || !f.isChecked() || index < f.last {
		return ""
	}

	switch _, base, _ := f.layout(); {
	case base <= f.last:
		return ""
	case len(f.saved().Snapshot) == 0:
		return fmt.Sprintf(". Its log begins after entry %d, but it has no saved snapshot", base)
	default:
		return fmt.Sprintf(". It has not delivered its snapshot through entry %d", base)
	}
}

func (f *feed) checkCommand(index int, command reflect.Value) {
	if !command.IsValid() || !command.CanInterface() {
		return
	}

	first, isKnown := deliveries[index]
	if !isKnown {
		deliveries[index] = delivery{command.Interface(), f.id}
	} else if !broken["SameCommands"] && !reflect.DeepEqual(first.command, command.Interface()) {
		// Its commit can be newer than the last look at its state.
		if f.isChecked() {
			f.checkState()
		}
		other := fmt.Sprintf("S%d has", first.server)
		if first.server == f.id {
			other = "it has before"
		}
		f.harms("SameCommands", causesInLog(index), "delivers another command as entry %d than %s", index, other)
	}
}

// delivered returns the last entry that has arrived on the applyCh of a server, or -1 if that is unclear.
func (s *server) delivered() int {
	for _, f := range feeds {
		if f.server == s {
			return f.last
		}
	}
	return -1
}

// tellApplied writes one line for all entries since the last call.
func tellApplied() {
	if !isLogged {
		return
	}

	var parts []string
	for _, f := range feeds {
		if f.untold > 0 && f.untold == f.last {
			parts = append(parts, fmt.Sprintf("S%d entry %d", f.id, f.last))
		} else if f.untold > 0 {
			parts = append(parts, fmt.Sprintf("S%d entries %d–%d", f.id, f.untold, f.last))
		}
		f.untold = 0
	}
	if parts != nil {
		tell("applyCh: %s", strings.Join(parts, ", "))
	}
}
