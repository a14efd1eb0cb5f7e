package raft

import "runtime"

func raftPlayLoop() { runtime.SimLoop() }

func raftPlayCount() { runtime.SimCount() }
