//go:build go1.22

package raftplay

// Translates between the student's structs and the messages of docs/PROTOCOL.md.

import (
	"bytes"
	"cmp"
	"encoding/gob"
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"
	"strings"
)

const (
	requestVote     = "RequestVote"
	appendEntries   = "AppendEntries"
	installSnapshot = "InstallSnapshot"
)

type object = map[string]any

// message is any message that a program receives.
type message struct {
	Type, Data                              string
	Term, LastLogIndex, LastLogTerm         int
	PrevLogIndex, PrevLogTerm, LeaderCommit int
	LastIncludedIndex, LastIncludedTerm     int
	ConflictIndex                           int
	VoteGranted, Success                    bool
	Entries                                 []entry
	// Gob is the student's own struct, so that hints and other fields arrive unchanged.
	Gob []byte
	// These identify a request of the student's server, and its handler.
	Call   int
	Method string
}

// kindOf recognises a request by its fields. It returns "" if Figure 2 has no such request.
func kindOf(args reflect.Value) string {
	switch has := func(meaning string) bool { return field(args, meaning).IsValid() }; {
	case known.MissingLog != "":
		return kindWithoutLog(args)
	case has("prevLogIndex"):
		return appendEntries
	case has("data"):
		return installSnapshot
	case has("lastLogIndex"):
		return requestVote
	}
	return ""
}

func describeRequest(kind string, args reflect.Value, from int) object {
	m := object{"type": kind, "term": termOf(need(args, "term"))}
	position := func(index, term string, shift int) {
		m[index], m[term] = max(number(need(args, index))+shift, 0), termOf(need(args, term))
		if m[index] == 0 {
			m[term] = 0
		}
	}
	switch kind {
	case requestVote:
		m["candidateId"] = from
		position("lastLogIndex", "lastLogTerm", known.LastIndexShift)
	case appendEntries:
		m["leaderId"], m["leaderCommit"] = from, indexOf(need(args, "leaderCommit"))
		m["entries"] = entriesOf(need(args, "entries"), 0)
		position("prevLogIndex", "prevLogTerm", known.IndexShift)
	case installSnapshot:
		m["leaderId"] = from
		position("lastIncludedIndex", "lastIncludedTerm", known.IndexShift)
	}
	return m
}

func describeResponse(kind string, args, reply reflect.Value) object {
	m := object{"type": kind + "Response", "term": termOf(field(reply, "term"))}
	if meaning := verdictOf(kind); meaning != "" {
		m[meaning] = obeys(kind, args, reply)
	}
	return m
}

func agrees(kind string, reply reflect.Value) bool {
	return valueOf(need(reply, verdictOf(kind))) == yes(verdictOf(kind))
}

// literally returns the flat fields of a struct, with the student's names. It calls no String method.
func literally(v reflect.Value) string {
	var parts []string
	for _, p := range fields(plain(v).Type()) {
		if value := p.of(v); value.Kind() == reflect.Bool {
			parts = append(parts, p.name+":"+strconv.FormatBool(value.Bool()))
		} else if fits("success", p.in) {
			parts = append(parts, p.name+":"+valueOf(value))
		}
	}
	return "{" + strings.Join(parts, " ") + "}"
}

// verdictOf returns the flag in the response to a kind of request, if it has one.
func verdictOf(kind string) string {
	return map[string]string{requestVote: "voteGranted", appendEntries: "success"}[kind]
}

// yes returns the value of a flag that means true.
func yes(meaning string) string {
	if _, value, isGiven := strings.Cut(known.Mapping[meaning], "="); isGiven {
		return value
	}
	return cmp.Or(known.Yes[meaning], "1")
}

func encode(value any) []byte {
	var buffer bytes.Buffer
	check(gob.NewEncoder(&buffer).Encode(value))
	return buffer.Bytes()
}

func decode(text []byte, into reflect.Value) {
	check(gob.NewDecoder(bytes.NewReader(text)).DecodeValue(into))
}

// fill writes a message to the student's struct. Only raft-play's own servers need a translation.
func fill(v reflect.Value, m *message, from int) {
	if m.Gob != nil {
		decode(m.Gob, v)
		return
	}
	index, term := known.IndexShift, known.TermShift
	for meaning, value := range map[string]int{
		"term": m.Term - term, "sender": from - 1, "leaderCommit": m.LeaderCommit - index,
		"lastLogIndex": m.LastLogIndex - known.LastIndexShift, "lastLogTerm": m.LastLogTerm - term,
		"prevLogIndex": m.PrevLogIndex - index, "prevLogTerm": m.PrevLogTerm - term,
		"lastIncludedIndex": m.LastIncludedIndex - index, "lastIncludedTerm": m.LastIncludedTerm - term,
		"conflictIndex": max(m.ConflictIndex, 1), "conflictLength": max(m.ConflictIndex, 1), "conflictTerm": -1,
	} {
		setNumber(field(v, meaning), value)
	}
	for meaning, isTrue := range map[string]bool{"voteGranted": m.VoteGranted, "success": m.Success} {
		if flag := field(v, meaning); isTrue && flag.Kind() == reflect.String {
			flag.SetString(yes(meaning))
		} else if isTrue {
			setNumber(flag, must(strconv.Atoi(yes(meaning))))
		} else if yes(meaning) == "0" {
			setNumber(flag, 1)
		}
	}
	if data := field(v, "data"); data.IsValid() {
		data.SetBytes([]byte(m.Data))
	}
	for i, e := range m.Entries {
		list := need(v, "entries")
		made := reflect.New(pointee(list.Type().Elem()))
		setNumber(need(made, "entry.term"), e.Term-term)
		setNumber(field(made, "entry.index"), m.PrevLogIndex+i+1-index)
		if e.Command != nil {
			need(made, "entry.command").Set(reflect.ValueOf(*e.Command))
		}
		if list.Type().Elem().Kind() != reflect.Pointer {
			made = made.Elem()
		}
		list.Set(reflect.Append(list, made))
	}
}

// handle passes a request to a method of the student's Raft, and returns the reply.
func (s *server) handle(method string, m *message, from int) reflect.Value {
	reply := s.invoke(method, m, from)
	if m.Type != requestVote && m.Term == s.term() {
		s.followed = m.Term
	}
	return reply
}

// invoke is handle without a look at the state.
func (s *server) invoke(method string, m *message, from int) reflect.Value {
	handler := s.rf.MethodByName(method[strings.LastIndex(method, ".")+1:])
	if !handler.IsValid() {
		fail("the Raft has no method %q for %s", method, m.Type)
	}
	wanted := handler.Type().In(0)
	args, reply := reflect.New(pointee(wanted)), reflect.New(handler.Type().In(1).Elem())
	fill(args, m, from)
	if wanted.Kind() != reflect.Pointer {
		args = args.Elem()
	}
	handler.Call([]reflect.Value{args, reply})
	return reply
}

// handleDirectly is a whole call without a network.
func (s *server) handleDirectly(method string, args, reply any) {
	decode(encode(s.handle(method, &message{Gob: encode(args)}, s.id).Interface()), reflect.ValueOf(reply))
}

var (
	// The numbers of the messages that have not arrived, by their way and their text.
	underWay = map[string][]int{}
	posted   int
)

// post numbers a message. Otherwise its arrival would be taken for that of an equal one that was lost.
func post(from, to int, message object) object {
	key := fmt.Sprint(from, to, string(must(json.Marshal(message))))
	posted++
	underWay[key], message["number"] = append(underWay[key], posted), posted
	return message
}

// collect gives a message that arrives the number of the latest equal one.
func collect(from, to int, message object) object {
	key := fmt.Sprint(from, to, string(must(json.Marshal(message))))
	numbers := underWay[key]
	delete(underWay, key)

	if last := len(numbers) - 1; last >= 0 {
		message["number"] = numbers[last]
		if last > 0 {
			underWay[key] = numbers[:last]
		}
	}
	return message
}
