//go:build go1.22

package raftplay

// Finds the student's fields by their usual names.

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unsafe"
)

// The usual names for each meaning, in lower case and without underscores. Earlier ones win.
var usual = map[string]string{
	"currentTerm":   "currentterm curterm currterm term",
	"votedFor":      "votedfor votefor votedto voteto",
	"role":          "role currentrole state status serverstate currentstate raftstate nodestate identity isleader",
	"log":           "log logs entries logentries data",
	"commitIndex":   "commitindex committedindex commitedindex committed commitidx",
	"nextIndex":     "nextindex",
	"matchIndex":    "matchindex",
	"snapshotIndex": "lastincludedindex lastincludeindex snapshotlastindex lastsnapshotindex snapshotindex snaplastidx logidxoffset index0 base startindex",
	"snapshotTerm":  "lastincludedterm lastincludeterm snapshotlastterm lastsnapshotterm snapshotterm snaplastterm",

	"entry.term":    "term logterm commandterm",
	"entry.index":   "index logindex commandindex",
	"entry.command": "command cmd data",

	"term":              "term leaderterm candidateterm followerterm currentterm",
	"sender":            "leaderid leaderidx candidateid candidateindex from",
	"lastLogIndex":      "lastlogindex lastlogidx candidatelastlogindex",
	"lastLogTerm":       "lastlogterm candidatelastlogterm",
	"voteGranted":       "votegranted isvotegranted voted granted",
	"prevLogIndex":      "prevlogindex prevlogidx prelogindex",
	"prevLogTerm":       "prevlogterm prelogterm",
	"entries":           "entries logs logentries log",
	"leaderCommit":      "leadercommit leadercommitindex committedindex commitindex",
	"success":           "success",
	"conflictIndex":     "conflictindex xindex nextindex nexttryindex firstconflictindex",
	"conflictTerm":      "conflictterm xterm",
	"conflictLength":    "xlen xlength",
	"lastIncludedIndex": "lastincludedindex lastincludeindex lastincludedlogindex snapshotindex lastindex index",
	"lastIncludedTerm":  "lastincludedterm lastincludeterm lastincludedindexterm snapshotterm lastterm",
	"data":              "data snapshot snapshotdata",

	"disk.state":    "raftstate",
	"disk.snapshot": "snapshot",
}

// A place is a meaning in a struct.
type place struct {
	in      reflect.Type
	meaning string
}

// A path leads through nested structs.
type path struct {
	in      reflect.Type
	indices []int
	name    string
}

var paths = map[place]*path{}

// fits says whether a field of a type can have a meaning.
func fits(meaning string, t reflect.Type) bool {
	isNumber := t.Kind() <= reflect.Uint64 || t.PkgPath() == "sync/atomic"
	switch meaning {
	case "log", "entries":
		return t.Kind() == reflect.Slice && pointee(t.Elem()).Kind() == reflect.Struct && pointee(t.Elem()).Name() != "ClientEnd"
	case "nextIndex", "matchIndex":
		return t.Kind() == reflect.Slice && t.Elem().Kind() <= reflect.Uint64
	case "data", "disk.state", "disk.snapshot":
		return t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8
	case "entry.command":
		return t.Kind() == reflect.Interface
	case "votedFor":
		isNumber = isNumber || pointee(t).Kind() == reflect.Int
	case "role", "success", "voteGranted":
		return isNumber || t.Kind() == reflect.String
	}
	return isNumber && t.Kind() != reflect.Bool
}

func pointee(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer {
		return t.Elem()
	}
	return t
}

// fields lists the fields of a struct, and those of the student's structs in it, the nearest first.
func fields(t reflect.Type) []path {
	all := []path{{in: t}}
	for next := 0; next < len(all); next++ {
		outer := all[next]
		inner := pointee(outer.in)
		isOwn := (inner.PkgPath() == t.PkgPath() || inner.Name() == "") && inner != t && inner.Name() != "Persister" && inner.Name() != "ApplyMsg"
		if inner.Kind() != reflect.Struct || len(outer.indices) == 3 || next > 0 && !isOwn {
			continue
		}
		for i := range inner.NumField() {
			name := strings.TrimPrefix(outer.name+"."+inner.Field(i).Name, ".")
			all = append(all, path{inner.Field(i).Type, append(slices.Clone(outer.indices), i), name})
		}
	}
	return all[1:]
}

// search prefers the student's mapping, then what its values have shown, then the nearest field, then the earlier name.
func search(at place) (best *path) {
	own, _, _ := strings.Cut(known.Mapping[at.meaning], "=")
	for _, name := range []string{own, known.Found[at.in.Name()+" "+at.meaning]} {
		for _, p := range fields(at.in) {
			if p.name == name && fits(at.meaning, p.in) {
				return &p
			}
		}
	}

	names, bestRank := strings.Fields(usual[at.meaning]), 0
	for _, p := range fields(at.in) {
		if !fits(at.meaning, p.in) {
			continue
		}
		last := p.name[strings.LastIndex(p.name, ".")+1:]
		rank := rankOf(strings.ToLower(strings.ReplaceAll(last, "_", "")), names)
		if rank >= 0 && (best == nil || len(p.indices) == len(best.indices) && rank < bestRank) {
			best, bestRank = &p, rank
		}
	}
	return best
}

// rankOf returns -1 if a name is not usual. A long one can have a prefix, as in LeaderPrevLogIndex.
func rankOf(name string, names []string) int {
	rank := slices.Index(names, name)
	if rank < 0 && slices.ContainsFunc(names, func(end string) bool { return len(end) > 10 && strings.HasSuffix(name, end) }) {
		return len(names)
	}
	return rank
}

// field returns the field with a meaning, which can be set. It is not valid if there is none.
func field(v reflect.Value, meaning string) reflect.Value {
	if v = plain(v); v.Kind() != reflect.Struct {
		return reflect.Value{}
	}
	if empty := emptyLog(meaning); empty.IsValid() {
		return empty
	}
	at := place{v.Type(), meaning}
	p, isSearched := paths[at]
	if !isSearched {
		p = search(at)
		paths[at] = p
	}
	if p == nil {
		return reflect.Value{}
	}
	return p.of(v)
}

// of follows a path from a struct.
func (p *path) of(v reflect.Value) reflect.Value {
	for _, index := range p.indices {
		if v = plain(v); !v.IsValid() {
			return reflect.Zero(p.in)
		}
		v = opened(v.Field(index))
	}
	if v.Kind() == reflect.Struct { // a type of sync/atomic
		return opened(v.FieldByName("v"))
	}
	return v
}

// need is like field, but asks the student if there is none.
func need(v reflect.Value, meaning string) reflect.Value {
	found := field(v, meaning)
	if !found.IsValid() {
		ask(v, meaning, "no field has a usual name")
	}
	return found
}

// canBe says whether any field can have a meaning.
func canBe(v reflect.Value, meaning string) bool {
	return slices.ContainsFunc(fields(pointee(v.Type())), func(p path) bool { return fits(meaning, p.in) })
}

// ask ends the process with a question about a meaning.
func ask(v reflect.Value, meaning, doubt string) { fail("%s", question(v, meaning, doubt)) }

// candidates returns the fields with which the student can answer a question about a meaning.
func candidates(t reflect.Type, meaning string) (names []string) {
	at := place{t, meaning}
	seen, isSeen := behaving[at]
	for _, p := range fields(t) {
		isRefuted := paths[at] != nil && paths[at].name == p.name || isSeen && !slices.Contains(seen, p.name)
		if fits(meaning, p.in) && p.name != "me" && p.name != "dead" && !isRefuted {
			names = append(names, p.name)
		}
	}
	return names
}

// question is a statement if no answer can be right.
func question(v reflect.Value, meaning, doubt string) string {
	t := pointee(v.Type())
	names := candidates(t, meaning)
	if names == nil {
		return fmt.Sprintf("%s has no field that behaves like `%s`. raft-play needs the structs of Figure 2", t.Name(), meaning)
	}
	return fmt.Sprintf("which field of %s is `%s`? It can't be told, because %s. Add --map %s=FIELD, with one of: %s",
		t.Name(), meaning, doubt, meaning, strings.Join(names, ", "))
}

func plain(v reflect.Value) reflect.Value {
	for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		v = v.Elem()
	}
	return v
}

// opened gives access to a private field.
func opened(v reflect.Value) reflect.Value {
	if !v.CanAddr() {
		return v
	}
	return reflect.NewAt(v.Type(), unsafe.Pointer(v.UnsafeAddr())).Elem()
}

func isOptional(v reflect.Value) bool {
	return v.Kind() == reflect.Pointer && v.Type().Elem().Kind() == reflect.Int
}

// number reads any integer or bool. A missing field is 0, and nil is -1, as for a vote.
func number(v reflect.Value) int {
	switch {
	case isOptional(v) && v.IsNil():
		return -1
	case isOptional(v):
		return number(v.Elem())
	case v.CanInt():
		return int(v.Int())
	case v.CanUint():
		return int(v.Uint())
	case v.Kind() == reflect.Bool && v.Bool():
		return 1
	}
	return 0
}

func setNumber(v reflect.Value, n int) {
	switch {
	case isOptional(v) && n < 0:
		v.SetZero()
	case isOptional(v):
		v.Set(reflect.New(v.Type().Elem()))
		setNumber(v.Elem(), n)
	case v.CanInt():
		v.SetInt(int64(n))
	case v.CanUint():
		v.SetUint(uint64(max(n, 0)))
	case v.Kind() == reflect.Bool:
		v.SetBool(n != 0)
	}
}
