//go:build go1.22

package raftplay

// Names the loops that run while the clock stands still. raft-play ends such a run from outside.

import (
	"runtime"
	"slices"
)

// A goroutine must run this many samples of its loops without a wait, before they are told.
const samplesMin = 10

func followLoops() {
	var lines []string
	turn, samples := uint64(0), 0

	runtime.SimOnRounds = func() {
		if turn != runtime.SimTurn() {
			turn, samples, lines = runtime.SimTurn(), 0, nil
		}
		if samples++; samples < samplesMin || len(lines) == linesMax {
			return
		}

		unnoticed(func() {
			calls := make([]uintptr, 8)
			if line := lineOf(calls[:runtime.Callers(3, calls)]); line != "" && !slices.Contains(lines, line) {
				lines = append(lines, line)
				note(object{"Loops": lines})
			}
		})
	}
}
