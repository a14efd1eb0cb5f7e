//go:build go1.22

package raftplay

// Explains a run in which goroutines wait for a long time.
//
// A server that hangs does not fail a test by itself, just as with plain Go: the others can be enough.

import (
	"cmp"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"
	"unsafe"
)

const (
	// A lock that is held for this long may explain a failure.
	heldLong = int64(time.Second)
	// If the test itself has waited for a lock for this long, the run ends. A Call takes up to 7 s.
	heldForEver = int64(60 * time.Second)
	// The course allows two minutes.
	runMax = int64(5 * time.Minute)
	// The most locks that are explained, and the most lines at which goroutines wait.
	locksMax, linesMax = 2, 4
)

var (
	recordsByLock = map[unsafe.Pointer]*runtime.SimMutex{}
	records       []*runtime.SimMutex
	// The last explanation that was written.
	explained string
)

func recordOf(lock unsafe.Pointer) *runtime.SimMutex {
	if lock == nil {
		return nil
	}
	record := recordsByLock[lock]
	if record == nil {
		record = &runtime.SimMutex{}
		recordsByLock[lock] = record
		records = append(records, record)
	}
	return record
}

// checkHangs must be called while all other goroutines wait. If isStuck, no timer is left.
func checkHangs(isStuck bool) {
	now := runtime.SimNow()
	var held []*runtime.SimMutex
	isDeadlock := isStuck
	for _, lock := range records {
		if len(lock.Waiting) == 0 || now-lock.Holder.Since < heldLong && !isStuck {
			continue
		}
		stopsTest := now-lock.Holder.Since >= heldForEver && slices.ContainsFunc(lock.Waiting, isOfTest)
		if owner := lock.Holder.Owner; stopsTest || isStuck || owner == nil || !owner.Dead && !owner.Removed {
			held = append(held, lock)
		}
		isDeadlock = isDeadlock || stopsTest
	}
	slices.SortStableFunc(held, func(a, b *runtime.SimMutex) int { return cmp.Compare(a.Holder.Since, b.Holder.Since) })

	lines := explainLocks(held)
	isOver := isDeadlock || now >= runMax
	if isOver && lines == nil {
		lines = explainWaits()
	}
	if text := strings.Join(lines, "\n"); text != explained {
		explained = text
		note(object{"Hang": append([]string{}, lines...)})
	}

	if isDeadlock {
		fmt.Println("\nfatal error: deadlock, the test waits forever")
	} else if isOver {
		fmt.Println("\nfatal error: test timed out after 5m0s")
	}
	if isOver {
		os.Exit(1)
	}
}

// testGoroutines remembers the answers of isOfTest, because thousands of handlers can wait for one lock.
var testGoroutines = map[runtime.SimGoroutine]bool{}

func isOfTest(use runtime.SimUse) bool {
	isTest, isKnown := testGoroutines[use.SimGoroutine]
	if !isKnown {
		calls, _ := use.Wait()
		isTest = slices.ContainsFunc(framesOf(calls), func(f runtime.Frame) bool { return f.Function == "testing.tRunner" })
		testGoroutines[use.SimGoroutine] = isTest
	}
	return isTest
}

// explainLocks tells only the first of the locks that were taken at the same line.
func explainLocks(held []*runtime.SimMutex) (lines []string) {
	var told []string
	for _, lock := range held {
		holder := lock.Holder
		taken := lineOf(holder.Calls[:])
		if slices.Contains(told, taken) || len(told) == locksMax {
			continue
		}
		told = append(told, taken)

		who := "A goroutine"
		if holder.Owner != nil && holder.Owner.Server > 0 {
			who = fmt.Sprint("A goroutine of S", holder.Owner.Server)
		}
		lines = append(lines, fmt.Sprintf("%s took a lock at %s, and has held it since %.3f s.", who, taken, float64(holder.Since)/1e9))

		var others []runtime.SimCalls
		wait := "It has returned without Unlock."
		if calls, reason := holder.Wait(); lineOf(calls) != "" {
			wait = fmt.Sprintf("It waits %s.", describeWait(calls, reason))
		}
		for _, use := range lock.Waiting {
			if use.SimGoroutine == holder.SimGoroutine {
				wait = fmt.Sprintf("It waits for the same lock at %s.", lineOf(use.Calls[:]))
			} else if len(others) < linesMax && !slices.Contains(others, use.Calls) {
				others = append(others, use.Calls)
			}
		}
		lines = append(lines, "  "+wait)

		var places []string
		for _, calls := range others {
			if line := lineOf(calls[:]); !slices.Contains(places, line) {
				places = append(places, line)
			}
		}
		if places != nil {
			lines = append(lines, fmt.Sprintf("  Others wait for it at %s.", strings.Join(places, ", ")))
		}
	}
	return lines
}

// explainWaits lists the student's lines at which the test and the oldest goroutines wait.
func explainWaits() (lines []string) {
	for _, goroutine := range runtime.SimGoroutines() {
		calls, reason := goroutine.Wait()
		if lineOf(calls) == "" {
			continue
		}

		wait := describeWait(calls, reason)
		if isOfTest(runtime.SimUse{SimGoroutine: goroutine}) {
			lines = slices.Insert(lines, 0, fmt.Sprintf("The test waits %s.", wait))
		} else if line := fmt.Sprintf("A goroutine waits %s.", wait); reason != "sleep" && !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	return lines[:min(len(lines), 2*linesMax)]
}

func describeWait(calls []uintptr, reason string) string {
	has := func(name string) bool {
		return slices.ContainsFunc(framesOf(calls), func(f runtime.Frame) bool { return strings.HasSuffix(f.Function, name) })
	}

	what := "in " + reason
	switch {
	case has("raftplay.Call"):
		what = "for the reply to an RPC"
		// A network can run the other server's handler on this goroutine.
		for has("raftplay.Call") {
			calls = calls[1:]
		}
	case has("runtime.SimSpin"):
		what = "in a busy loop"
	case has("runtime.chansend"):
		what = "to send on a channel"
	case has("runtime.chanrecv"):
		what = "to receive from a channel"
	case has("Mutex).Lock") || has("Mutex).RLock"):
		what = "for a lock"
	}
	return fmt.Sprintf("%s at %s", what, lineOf(calls))
}
