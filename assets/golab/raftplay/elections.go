//go:build go1.22

package raftplay

// Part 3A: a solution elects leaders, but its structs lack fields for the log. Its log then counts as
// empty, so that all checks of terms and votes work, and its messages can be drawn.

import (
	"fmt"
	"reflect"
	"slices"
)

const noHeartbeat = "no leader sent a heartbeat when raft-play tried three servers after a partition"

// The meanings that elections do not need, in the Raft, in RequestVote and in AppendEntries.
var (
	ofLogInRaft   = []string{"log", "commitIndex"}
	ofLogInVote   = []string{"lastLogIndex", "lastLogTerm"}
	ofLogInAppend = []string{"prevLogIndex", "prevLogTerm", "entries", "leaderCommit"}
	ofLog         = slices.Concat(ofLogInRaft, ofLogInVote, ofLogInAppend)
)

// findMissingLog fills known.MissingLog. It is for a solution that has applied nothing.
func (r *recogniser) findMissingLog() {
	if !r.firstVote.IsValid() {
		return
	}

	missing := ""
	look := func(v reflect.Value, meanings []string) {
		for _, meaning := range meanings {
			if missing == "" && !field(v, meaning).IsValid() {
				missing = fmt.Sprintf("%s has no field for `%s` yet", pointee(v.Type()).Name(), meaning)
			}
		}
	}
	look(r.cluster[0].rf, ofLogInRaft)
	look(r.firstVote, ofLogInVote)
	if call := r.heartbeat; call.args.IsValid() {
		look(call.args, ofLogInAppend)
		look(call.reply, []string{"success"})
	} else {
		missing = noHeartbeat
	}
	known.MissingLog, known.VoteRequest = missing, pointee(r.firstVote.Type()).Name()
}

// kindWithoutLog is kindOf for requests whose fields can't tell.
func kindWithoutLog(args reflect.Value) string {
	switch {
	case pointee(args.Type()).Name() == known.VoteRequest:
		return requestVote
	case field(args, "term").IsValid() && !field(args, "data").IsValid():
		return appendEntries
	}
	return ""
}

// emptyLog returns what a meaning has in an empty log. It is not valid if the student's own field counts.
func emptyLog(meaning string) reflect.Value {
	switch {
	case known.MissingLog == "" || !slices.Contains(ofLog, meaning):
		return reflect.Value{}
	case meaning == "log" || meaning == "entries":
		return reflect.ValueOf([]entry{})
	}
	return reflect.ValueOf(0)
}

// lacksVerdict is true for the reply to a heartbeat whose `success` is missing, or is not set yet.
// A program must give its own answer.
func lacksVerdict(kind string) bool {
	return kind == appendEntries && known.LacksSuccess && built == ""
}

// obeys is like agrees. Without a verdict, a reply refuses by its higher term.
func obeys(kind string, args, reply reflect.Value) bool {
	if lacksVerdict(kind) {
		return termOf(field(reply, "term")) <= termOf(field(args, "term"))
	}
	return agrees(kind, reply)
}
