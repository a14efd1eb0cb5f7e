//go:build go1.22

package raftplay

// Describes what has not moved in the last seconds. A test that waits in vain can't say why.

import (
	"fmt"
	"runtime"
	"time"
)

const (
	// A correct cluster with a connected majority is never stuck for this long.
	stuckLong = int64(2 * time.Second)
	// Some tests wait only two seconds for a command, so its delay must be seen before that.
	waitLong, lookInterval = int64(time.Second), int64(400 * time.Millisecond)
	// This many refusals of one follower, or leaders within churnTime, are remarkable.
	refusalsMin, leadersMin = 10, 4
	churnTime               = int64(5 * time.Second)
	stallsMax               = 3
)

// A streak is the refusals of a follower since it last accepted the refused part of the log.
type streak struct {
	count, firstIndex int
	// The last refused request, and how often it came in a row.
	index, indexTerm, repeats int
	reply                     string
	at                        int64
}

var (
	streaks = map[int]*streak{}
	// When each follower has last accepted AppendEntries, and when each election was won.
	acceptedAt = map[int]int64{}
	elections  []int64
	// The time since which each condition has held at all looks.
	stuckSince = map[string]int64{}
	nextLook   int64
	wasStalled bool
)

// noteReply must be called with each reply to a current leader.
func (h *handling) noteReply(isAccepted bool, reply func() string) {
	own := streaks[h.id]
	if isAccepted {
		acceptedAt[h.id] = runtime.SimNow()
		if own != nil && h.end >= own.index {
			delete(streaks, h.id)
		}
		return
	}

	if own == nil {
		own = &streak{firstIndex: h.index}
		streaks[h.id] = own
	}
	if own.index != h.index || own.indexTerm != h.indexTerm {
		own.index, own.indexTerm, own.repeats = h.index, h.indexTerm, 0
	}
	own.count, own.repeats, own.reply, own.at = own.count+1, own.repeats+1, reply(), runtime.SimNow()
}

// checkStalls must be called while all other goroutines wait.
func checkStalls() {
	now := runtime.SimNow()
	if now < nextLook || !isUnderstood() {
		return
	}
	nextLook = now + lookInterval

	var running []*server
	for id := 1; newest[id] != nil; id++ {
		if newest[id].isChecked() {
			running = append(running, newest[id])
		}
	}

	look := stallLook{now: now, since: map[string]int64{}}
	look.atRefusals(running)
	look.atElections(running)
	look.atCommits(running)
	stuckSince = look.since

	if look.lines != nil || wasStalled {
		note(object{"Stall": append([]string{}, look.lines[:min(len(look.lines), stallsMax)]...)})
	}
	wasStalled = look.lines != nil
}

type stallLook struct {
	now   int64
	since map[string]int64
	lines []string
}

func (l *stallLook) add(format string, values ...any) {
	l.lines = append(l.lines, fmt.Sprintf(format, values...))
}

// lasts returns the whole seconds for which a condition has held, or 0 if that is not long.
func (l *stallLook) lasts(condition ...any) int64 {
	name := fmt.Sprintln(condition...)
	since, isOld := stuckSince[name]
	if !isOld {
		since = l.now
	}

	l.since[name] = since
	if l.now-since < waitLong {
		return 0
	}
	return (l.now - since) / int64(time.Second)
}

func (l *stallLook) atRefusals(running []*server) {
	for _, s := range running {
		own := streaks[s.id]
		if own == nil || own.count < refusalsMin || l.now-own.at > stuckLong {
			continue
		}

		has := fmt.Sprintf("Its log ends with entry %d", s.lastIndex())
		if _, base, _ := s.layout(); own.index <= base && base > 0 {
			has = fmt.Sprintf("Its snapshot ends with entry %d", base)
		} else if own.index <= s.lastIndex() {
			has = fmt.Sprintf("Its own entry has term %d", s.termAt(own.index))
		}

		if own.repeats >= refusalsMin {
			l.add("S%d has refused AppendEntries after entry %d of term %d, %d times in a row, with %s. %s.",
				s.id, own.index, own.indexTerm, own.repeats, own.reply, has)
		} else {
			l.add("S%d has refused %d AppendEntries, while prevLogIndex went from %d to %d. %s.", s.id, own.count, own.firstIndex, own.index, has)
		}
	}
}

func (l *stallLook) atElections(running []*server) {
	recent, term, lastAccepted := 0, 0, int64(0)
	for _, at := range elections {
		if l.now-at < churnTime {
			recent++
		}
	}
	for _, s := range running {
		term, lastAccepted = max(term, s.term()), max(lastAccepted, acceptedAt[s.id])
	}

	if recent >= leadersMin {
		l.add("%d leaders have been elected within 5 s, up to term %d.", recent, term)
	} else if quiet := l.now - lastAccepted; running != nil && l.lines == nil && quiet > stuckLong {
		l.add("No follower has accepted AppendEntries for %d s. The highest term is %d, and the last one with a leader is %d.",
			quiet/int64(time.Second), term, lastLedTerm())
	}
}

func lastLedTerm() (last int) {
	for term := range leaders {
		last = max(last, term)
	}
	return last
}

func (l *stallLook) atCommits(running []*server) {
	term := lastLedTerm()
	for _, s := range running {
		commit, last := s.commitIndex(), s.lastIndex()
		if delivered := s.delivered(); delivered >= 0 && delivered < commit {
			if seconds := l.lasts("delivery", s.id, delivered); seconds > 0 {
				l.add("S%d has commitIndex %d, but has delivered nothing after entry %d on applyCh for %d s.", s.id, commit, delivered, seconds)
			}
		}

		if s.id == leaders[term] && s.role() == "leader" && commit < last {
			if seconds := l.lasts("leader", s.id, commit); seconds > 0 {
				l.add("The leader S%d has had commitIndex %d for %d s. %s.", s.id, commit, seconds, s.describeCopies(commit+1))
			}
		} else if commit < lastCommit && l.now-acceptedAt[s.id] < int64(time.Second) {
			if seconds := l.lasts("follower", s.id, commit); seconds > 0 {
				l.add("S%d accepts AppendEntries, but has had commitIndex %d for %d s. Its log ends with entry %d, and entry %d is committed.",
					s.id, commit, seconds, last, lastCommit)
			}
		}
	}
}

func (s *server) describeCopies(index int) string {
	copies := 0
	for _, other := range newest {
		if other.termAt(index) == s.termAt(index) {
			copies++
		}
	}
	return fmt.Sprintf("%d of %d servers have its entry %d of term %d, and it leads term %d%s",
		copies, s.peers.Len(), index, s.termAt(index), s.term(), s.describeMatchIndex())
}
