// A seeded, cooperative scheduler on virtual time. patches.ron has the places that call it.

package runtime

import "unsafe"

const (
	// A goroutine that polls this often without waiting is in a busy loop.
	simSpinsMax = 200_000
	// Polls of a busy loop in each millisecond.
	simSpinsEach = 50
	// This many rounds of a loop count as one poll. Most loops compute, and must not be slowed down.
	simRoundsEach = 16
	// One in this many rounds of counted loops is a sample. It is prime, so that nested loops get theirs.
	simRoundsSampled = 1021
	// The most nanoseconds that a turn or a random number adds to the clock that programs read.
	simInstant = 64
	// Nanoseconds that a call of Gosched takes.
	simYield = 100_000
	// Bytes of garbage that are not worth a collection.
	simGarbage = 24 << 20
	// Size of a new stack. Each RPC has its own goroutines, and gob would make their stacks grow.
	simStack = 16 << 10
)

// SimProcess owns goroutines, and all that they start.
type SimProcess struct {
	// Server is the number with which its prints are marked, from 1.
	Server uint8
	// Dead stops the goroutines for good.
	Dead bool
	// Removed is true after the tester has crashed the server. Its goroutines can live on.
	Removed bool
	// Late is the number of goroutines that are delayed, perhaps in the middle of a change.
	Late int
	// A lock between these addresses is sometimes delayed.
	Low, High uintptr
}

var (
	// The program's random numbers and the order of goroutines have separate generators.
	simSeed, simChance, simOrder uint64

	simBegun    int64 // time at the start
	simIsFramed bool  // whether the output consists of frames
	simIsHeld   = true
	simWaiter   guintptr
	simTimer    int64 // time of the next timer, or 0
	simQuiet    int64 // time up to which timers need no driver
	simSpins    int
	simRounds   int
	simCounted  int
	simTurns    uint64
	// Nanoseconds by which the clock that programs read is ahead. Prints add none, and no timer moves.
	simSpent int64
	simFrame [4096]byte

	// The compiler refuses a direct call, because the runtime also yields where it must not allocate.
	simGosched func(int64) bool
)

func init() {
	text, seed := gogetenv("RAFT_PLAY_SEED"), uint64(0)
	for _, digit := range []byte(text) {
		seed = seed*10 + uint64(digit-'0')
	}
	simIsFramed = text != ""
	simGosched = simPause
	startingStackSize, debug.adaptivestackstart, debug.gcshrinkstackoff = simStack, 0, 1
	SimSeed(seed)
}

// simMix is the output function of SplitMix64.
//
//go:nosplit
func simMix(z uint64) uint64 {
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

//go:nosplit
func simDraw(state *uint64) uint64 {
	*state += 0x9e3779b97f4a7c15
	return simMix(*state)
}

// SimSeed also moves the clock, because many programs seed their own generator with the time.
func SimSeed(seed uint64) {
	simSeed, simChance, simOrder = simDraw(&seed), simDraw(&seed), simDraw(&seed)
	faketime += int64(simDraw(&seed) % 1e12)
	simBegun = faketime
}

// SimStir makes all later random numbers depend on a value.
func SimStir(value uint64) { simChance ^= simMix(value) }

// SimRandom returns the program's next random number.
//
//go:linkname SimRandom
func SimRandom() uint64 {
	SimSpend(simInstant)
	return simDraw(&simChance)
}

// SimSpend lets up to this many nanoseconds pass on the clock that programs read.
func SimSpend(most uint64) { simSpent += int64(1 + simMix(simSeed+uint64(simSpent))%most) }

// SimTurn returns a number that changes whenever another goroutine gets its turn.
func SimTurn() uint64 { return simTurns }

// SimNow returns the nanoseconds since the start.
func SimNow() int64 { return faketime - simBegun }

// SimAdvance moves the clock forward to a time, as SimNow counts it.
func SimAdvance(to int64) { faketime = max(faketime, simBegun+to) }

// SimHold stops time and chance, or lets them go on. An observer does so to stay without effect.
func SimHold(isHeld bool) { simIsHeld = isHeld }

// SimIdle returns when all other goroutines wait, with the time of the next timer, or -1.
func SimIdle() int64 {
	simPark()
	if simHasGarbage() {
		simIsHeld = true
		GC()
		simPark()
		simIsHeld = false
	}
	if simTimer == 0 {
		return -1
	}
	return simTimer - simBegun
}

// SimPass lets SimIdle pass over all timers up to a time. Many solutions poll each millisecond.
func SimPass(until int64) { simQuiet = simBegun + until }

// simHasGarbage is true if the garbage outweighs what a collection must read: the heap and the stacks.
func simHasGarbage() bool {
	kept := gcController.heapMarked
	weight := min(3*kept+gcController.maxStackScan.Load(), max(kept, 12*simGarbage))
	return gcController.heapLive.Load() > kept+weight+simGarbage
}

func simPark() {
	simWaiter.set(getg())
	gopark(nil, nil, waitReasonSleep, traceBlockSleep, 1)
}

// simDriver wakes the goroutine that waits in SimIdle, if there is one.
func simDriver(timer int64) *g {
	if timer != 0 && timer <= simQuiet && !simIsHeld && !simHasGarbage() {
		return nil
	}
	driver := simWaiter.ptr()
	if driver != nil {
		simWaiter, simTimer = 0, timer
		casgstatus(driver, _Gwaiting, _Grunnable)
	}
	return driver
}

// simSkip goes to the next timer without the driver.
func simSkip(timer int64) bool {
	if timer == 0 || simIsHeld {
		return false
	}
	faketime = max(faketime, timer)
	return true
}

// simChoose moves the next goroutine to the head of the queue. Those of the runtime come first.
func simChoose(pp *p) {
	head, count, size := pp.runqhead, pp.runqtail-pp.runqhead, uint32(len(pp.runq))
	if count < 2 || simIsHeld {
		return
	}
	chosen := uint32(0)
	for chosen < count && !isSystemGoroutine(pp.runq[(head+chosen)%size].ptr(), true) {
		chosen++
	}
	if chosen == count {
		chosen = uint32(simDraw(&simOrder) % uint64(count))
	}
	next := pp.runq[(head+chosen)%size]
	for ; chosen > 0; chosen-- {
		pp.runq[(head+chosen)%size] = pp.runq[(head+chosen-1)%size]
	}
	pp.runq[head%size] = next
}

// simAdmit is called before each turn of a goroutine.
func simAdmit(gp *g) bool {
	simSpins, simRounds = 0, 0
	simTurns++
	owner := (*SimProcess)(gp.labels)
	if owner != nil && !simIsHeld {
		SimSpend(simInstant)
	}
	return owner == nil || !owner.Dead
}

// SimOwner returns the process of this goroutine, or nil. It is kept in the place of the profiler's
// labels, because new goroutines inherit these.
func SimOwner() *SimProcess { return (*SimProcess)(getg().labels) }

// SimBelong gives this goroutine to a process, and returns its earlier one.
func SimBelong(owner *SimProcess) *SimProcess {
	earlier := SimOwner()
	getg().labels = unsafe.Pointer(owner)
	return earlier
}

func simMayWait() bool {
	gp := getg()
	return !simIsHeld && gp == gp.m.curg && gp.m.locks == 0
}

// simPause sleeps, if this goroutine may.
func simPause(nanoseconds int64) bool {
	if !simMayWait() || isSystemGoroutine(getg(), false) {
		return false
	}
	timeSleep(nanoseconds)
	return true
}

// SimSpin counts a poll.
func SimSpin() {
	if simIsHeld {
		return
	}
	if simSpins++; simSpins > simSpinsMax && simPause(1e6) {
		simSpins = simSpinsMax - simSpinsEach
	}
}

// SimLoop is called in each round of a loop that can poll a variable.
func SimLoop() {
	if simRounds++; simRounds%simRoundsEach == 0 {
		SimSpin()
	}
}

// SimOnRounds is called in some rounds of loops with a counter.
var SimOnRounds func()

// SimCount is called in each round of such a loop. It has no effect on the run.
func SimCount() {
	if simCounted++; simCounted == simRoundsSampled {
		simCounted = 0
		if SimOnRounds != nil && simMayWait() {
			SimOnRounds()
		}
	}
}

// simPrint writes what the program prints. Without frames, standard output is kept for the protocol.
func simPrint(text unsafe.Pointer, length int32) int32 {
	if !simIsFramed {
		return write1(2, text, length)
	}
	server := uint8(0)
	if gp := getg(); gp != nil && gp.m != nil && gp.m.curg != nil && gp.m.curg.labels != nil {
		server = (*SimProcess)(gp.m.curg.labels).Server
	}
	SimFrame(server, unsafe.Slice((*byte)(text), length))
	return length
}

// SimFrame writes a source, the time in 8 bytes, the length in 4, and a text. Low bytes come first.
func SimFrame(source uint8, text []byte) {
	const header = 13
	simFrame[0] = source
	for i := 0; i < 8; i++ {
		simFrame[1+i] = byte(SimNow() >> (8 * i))
	}
	for i := 0; i < 4; i++ {
		simFrame[9+i] = byte(len(text) >> (8 * i))
	}
	copied := copy(simFrame[header:], text)
	SimWrite(simFrame[:header+copied])
	SimWrite(text[copied:])
}

// SimWrite writes to the real standard output.
func SimWrite(text []byte) {
	for len(text) > 0 {
		written := write1(1, noescape(unsafe.Pointer(&text[0])), int32(len(text)))
		if written < 0 && written != -_EINTR {
			exit(1)
		}
		text = text[max(written, 0):]
	}
}
