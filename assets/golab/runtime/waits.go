// The places where goroutines synchronise. The package raftplay decides what happens there.

package runtime

import "unsafe"

// SimCalls are the innermost return addresses of a goroutine.
type SimCalls [8]uintptr

// SimGoroutine stays valid after its goroutine has ended.
type SimGoroutine struct {
	g  *g
	id uint64
}

// SimUse is a goroutine that waits for a lock, or has taken it.
type SimUse struct {
	SimGoroutine
	Calls SimCalls
	Since int64
	Owner *SimProcess
}

// SimMutex is the record of a lock.
type SimMutex struct {
	// Holder has taken it last. So it holds the lock if others wait.
	Holder  SimUse
	Waiting []SimUse
}

var (
	// SimOnSync is called before a goroutine uses a lock or a channel. It returns the record of a lock
	// that it wants to follow.
	SimOnSync func(calls SimCalls, lock unsafe.Pointer) *SimMutex
	// SimOnSend is called before a goroutine sends a value, or offers it in a `select`.
	SimOnSend func(channel, value unsafe.Pointer)
	// SimOnReceipt is called after a goroutine has received a value outside of a `select`.
	SimOnReceipt func(channel, value unsafe.Pointer)
)

// SimSync is called with a lock, or with nil for a channel.
//
//go:noinline
func SimSync(lock unsafe.Pointer) *SimMutex {
	if SimOnSync == nil || !simMayWait() {
		return nil
	}

	// Frame pointers are much faster than Callers.
	var calls SimCalls
	fpTracebackPCs(unsafe.Pointer(getfp()), calls[:])
	record := SimOnSync(calls, lock)
	if record != nil {
		record.Waiting = append(record.Waiting, SimUse{SimGoroutine{getg(), getg().goid}, calls, SimNow(), SimOwner()})
	}
	return record
}

// SimLock is called before each lock. With half of the seeds, one in 32 of a server's locks comes up
// to a millisecond late. Other locks don't, so that the lock of a logger changes nothing.
func SimLock(lock unsafe.Pointer) *SimMutex {
	SimSpin()
	owner := SimOwner()
	isOfServer := owner != nil && owner.Low <= uintptr(lock) && uintptr(lock) < owner.High
	if isOfServer && !simIsHeld && simSeed%2 == 1 {
		if draw := simDraw(&simOrder); draw%32 == 0 {
			simPause(int64(1 + draw>>8%1e6))
		}
	}
	return SimSync(lock)
}

// Taken notes that this goroutine has got the lock.
func (m *SimMutex) Taken() {
	if m == nil {
		return
	}

	last := len(m.Waiting) - 1
	place := last
	for m.Waiting[place].g != getg() {
		place--
	}
	m.Holder = m.Waiting[place]
	m.Holder.Since = SimNow()
	m.Waiting[place] = m.Waiting[last]
	m.Waiting = m.Waiting[:last]
}

// SimDelay pauses this goroutine. A busy loop stays known as one.
func SimDelay(nanoseconds int64) {
	if owner := SimOwner(); owner != nil {
		owner.Late++
		defer func() { owner.Late-- }()
	}
	spins := simSpins
	simPause(nanoseconds)
	simSpins = spins
}

func simSend(c *hchan, value unsafe.Pointer) {
	if SimOnSend != nil && simMayWait() {
		SimOnSend(noescape(unsafe.Pointer(c)), noescape(value))
	}
}

func simReceive(c *hchan, value unsafe.Pointer) bool {
	SimSync(nil)
	_, isReceived := chanrecv(c, value, true)
	if isReceived && value != nil && SimOnReceipt != nil && simMayWait() {
		SimOnReceipt(noescape(unsafe.Pointer(c)), noescape(value))
	}
	return isReceived
}

// Wait returns the calls of a waiting goroutine, and Go's word for its wait. There are no calls if it has ended.
func (s SimGoroutine) Wait() (calls []uintptr, reason string) {
	if s.g == nil || s.g.goid != s.id || readgstatus(s.g) != _Gwaiting {
		return nil, ""
	}
	calls = make([]uintptr, 32)
	return calls[:gcallers(s.g, 0, calls)], s.g.waitreason.String()
}

// SimGoroutines returns the goroutines of the tester and of the servers that run.
func SimGoroutines() (all []SimGoroutine) {
	for _, gp := range allgs {
		if owner := (*SimProcess)(gp.labels); owner == nil || !owner.Dead && !owner.Removed {
			all = append(all, SimGoroutine{gp, gp.goid})
		}
	}
	return all
}
