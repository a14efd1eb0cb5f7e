//go:build go1.22

package raftplay

// Finds violated guarantees, and the wrong steps that have led to them.
//
// Many wrong steps do no harm in a run. A step is a cause only if it concerns the term or the entry of a harm.

import (
	"cmp"
	"fmt"
	"runtime"
	"slices"
)

// A mistake that is made at each heartbeat must not fill the memory.
const stepsMax = 50_000

// A scope is the election or the entries that a step can spoil.
type scope struct {
	term, first, last int
	// True if the step does no harm before its server restarts.
	needsRestart bool
}

// A finding is a Broken of output.rs: a wrong step, or a harm with its causes.
type finding struct {
	Rule       string    `json:"rule"`
	Server     int       `json:"server"`
	Sentence   string    `json:"sentence"`
	Nanos      int64     `json:"nanos"`
	Causes     []finding `json:"causes,omitempty"`
	IsDoubtful bool      `json:"is_doubtful"`
	scope
	by *server
}

// A commitment is an entry that a server has committed first, and the term in which it did.
type commitment struct{ entryTerm, term, server int }

var (
	// The rules that are reported already.
	broken = map[string]bool{}
	steps  []finding
	// The first leader of each term, and the causes if it has a second one.
	leaders     = map[int]int{}
	splitCauses = map[int][]finding{}
	commitments = map[int]commitment{}
	lastCommit  int
	// The parts of the run that are reported as not checked.
	notChecked = map[string]bool{}
)

// finding makes one whose sentence follows the name of the server.
func (s *server) finding(rule string, concerns scope, format string, values ...any) finding {
	sentence := fmt.Sprintf("S%d ", s.id) + fmt.Sprintf(format, values...)
	return finding{Rule: rule, Server: s.id, Sentence: sentence, Nanos: runtime.SimNow(), scope: concerns, by: s}
}

// report tells each rule once.
func (f finding) report() {
	if !broken[f.Rule] || f.IsDoubtful {
		broken[f.Rule] = broken[f.Rule] || !f.IsDoubtful
		note(object{"Broken": f})
	}
}

// remember keeps a step, which a later harm can name as its cause.
func (f finding) remember() {
	if len(steps) == stepsMax {
		steps = slices.Delete(steps, 0, stepsMax/2)
	}
	steps = append(steps, f)
}

func (s *server) breaks(rule string, concerns scope, format string, values ...any) {
	step := s.finding(rule, concerns, format, values...)
	step.report()
	step.remember()
}

func (s *server) harms(guarantee string, causes []finding, format string, values ...any) {
	harm := s.finding(guarantee, scope{}, format, values...)
	harm.Causes = causes
	harm.report()
}

// skips says that a check is off. The text follows "Not checked:".
func skips(what string) {
	if !notChecked[what] {
		notChecked[what] = true
		note(object{"Unchecked": what})
	}
}

// causesOf returns the latest fitting step against each rule, the earliest first.
func causesOf(fits func(step finding) bool) []finding {
	latest := map[string]finding{}
	for _, step := range steps {
		if fits(step) && (!step.needsRestart || newest[step.Server] != step.by) {
			latest[fmt.Sprint(step.Rule, step.needsRestart)] = step
		}
	}

	var causes []finding
	for _, step := range latest {
		causes = append(causes, step)
	}
	slices.SortFunc(causes, func(a, b finding) int {
		return cmp.Or(cmp.Compare(a.Nanos, b.Nanos), cmp.Compare(a.Rule, b.Rule), cmp.Compare(a.Sentence, b.Sentence))
	})
	return causes
}

// causesInLog explains why servers disagree about an entry.
func causesInLog(index int) []finding {
	if causes := splitCauses[commitments[index].entryTerm]; causes != nil {
		return causes
	}
	return causesOf(func(step finding) bool {
		// A wrong vote matters only if its candidate has won.
		return step.first <= index && index <= step.last && (step.term == 0 || leaders[step.term] != 0)
	})
}

// checkLeader must be called with a server that leads this term.
func (s *server) checkLeader(term int) {
	first := leaders[term]
	if first == s.id || splitCauses[term] != nil {
		return
	}

	// Some candidates ask for votes in a term that they never campaign in. So only a winner's own vote counts.
	s.votes(term, s.id)
	if first == 0 {
		leaders[term] = s.id
		elections = append(elections, runtime.SimNow())
		s.checkCompleteness(term)
		return
	}

	isOfElection := func(step finding) bool { return step.term == term && step.last == 0 }
	twice := causesOf(func(step finding) bool { return isOfElection(step) && step.Rule == "VoteOnce" })
	splitCauses[term] = append([]finding{}, causesOf(func(step finding) bool {
		return isOfElection(step) && (twice == nil || step.Server == twice[0].Server)
	})...)
	s.harms("ElectionSafety", splitCauses[term], "leads term %d, which S%d has won, too", term, first)
}

// votes notes that this server has given its vote to a candidate.
func (s *server) votes(term, candidate int) {
	voter := ballot{s.id, term}
	if first := granted[voter]; first != 0 && first != candidate {
		s.breaks("VoteOnce", scope{term: term}, "votes for both %s and %s in term %d", s.nameFor(first), s.nameFor(candidate), term)
	}
	granted[voter] = candidate
}

func (s *server) nameFor(id int) string {
	if id == s.id {
		return "itself"
	}
	return fmt.Sprintf("S%d", id)
}

func (s *server) checkCompleteness(term int) {
	if !s.isChecked() {
		return
	}

	_, base, _ := s.layout()
	for index := base + 1; index <= lastCommit; index++ {
		if c, isKnown := commitments[index]; isKnown && c.term < term && s.termAt(index) != c.entryTerm {
			s.harms("LeaderCompleteness", causesInLog(index), "leads term %d without entry %d of term %d, which S%d has committed",
				term, index, c.entryTerm, c.server)
			return
		}
	}
}

// checkCommitments compares the entries that a server has just committed with those of the others.
func (s *server) checkCommitments(after int, now glance) {
	for index := max(after, now.base) + 1; index <= min(now.commit, now.last); index++ {
		term := s.termAt(index)
		if c, isKnown := commitments[index]; !isKnown {
			commitments[index], lastCommit = commitment{term, now.term, s.id}, max(lastCommit, index)
		} else if c.entryTerm != term && !broken["StateMachineSafety"] {
			s.harms("StateMachineSafety", causesInLog(index), "commits entry %d of term %d, but S%d has committed one of term %d there",
				index, term, c.server, c.entryTerm)
		}
	}
}
