//! Figure 2 of the paper, rule by rule.
//!
//! Read [`all_servers`], [`election`], [`follower`], [`leader`] and [`commit`], in this order. Each rule
//! says what goes wrong without it. `raft-play without NAME` plays the counterexample that it names.
//!
//! On a first reading, you can skip three things:
//!
//! - `emit` only reports what has happened.
//! - `self.rules().keeps(…)` is true, unless that rule is switched off.
//! - Hooks such as `init_leader_extension_state` lead to the [`extensions`](crate::extensions).
//!
//! [`Raft::queue_message`] sends a message, as soon as the state that it depends on is on disk.
//!
//! **State**
//!
//! - `currentTerm`, `votedFor`: [`Metadata`](crate::durable::Metadata)
//! - `log[]`: [`Log`]
//! - `commitIndex`, `lastApplied`: [`Volatile::commit`], [`Volatile::applied`]
//! - `nextIndex[]`, `matchIndex[]`: [`Progress::next`], [`Progress::matched`]
//!
//! Term, vote and log are saved before the server responds: [`Raft::vote_requirement`],
//! [`Raft::acknowledge`]. A crash resets `commitIndex` and `lastApplied` to 0. The server then learns
//! again what is committed, and rebuilds its state machine from the log.
//!
//! **RequestVote RPC, receiver**
//!
//! 1. Refuse if the candidate's term is lower: [`Raft::refuse_stale_vote`].
//! 2. Grant the vote if the server has not voted for another candidate in this term, and if the
//!    candidate's log is at least as up-to-date: [`Raft::on_request_vote`]. The two conditions are
//!    [`Raft::vote_given_to_another`] (§5.2) and [`Raft::is_behind`] (§5.4.1).
//!
//! **AppendEntries RPC, receiver**
//!
//! 1. Refuse if the leader's term is lower: [`Raft::refuse_stale_append`].
//! 2. Refuse if the log has no entry at `prevLogIndex` with the term `prevLogTerm`:
//!    [`Raft::fails_consistency_check`].
//! 3. If an existing entry conflicts with a new one, remove it and all later entries:
//!    [`Raft::remove_from`].
//! 4. Append the new entries that are not in the log yet: [`Raft::store`].
//! 5. Advance the commit index to that of the leader, but not past the last new entry:
//!    [`Raft::learn_commit`].
//!
//! **All servers**
//!
//! - Apply committed entries: the host does this when it gets [`Output::commit`], see [`Raft::on_applied`].
//! - If a message has a higher term, adopt the term and become a follower: [`Raft::adopt_term`].
//!
//! **Followers**
//!
//! - Respond to candidates and leaders: [`Raft::on_message`].
//! - If the election timeout elapses, become a candidate: [`Raft::on_election_timeout`]. The timer
//!   starts again in [`Raft::hear_from_leader`], and when the server grants a vote.
//!
//! **Candidates**
//!
//! - To start an election, increment the term, vote for yourself, restart the election timer, and
//!   send RequestVote to all voters: [`Raft::campaign`].
//! - After votes from a majority, become the leader: [`Raft::become_leader_if_elected`].
//! - After a message from the new leader, become a follower: [`Raft::hear_from_leader`].
//! - If the election timeout elapses, start another election: [`Raft::on_election_timeout`].
//!
//! **Leaders**
//!
//! - Send heartbeats after the election and during idle periods: [`Raft::become_leader`],
//!   [`Raft::on_heartbeat_timeout`].
//! - Append commands from clients to the log: [`Raft::on_propose`]. The host answers the client
//!   when the entry is applied.
//! - Send the entries from `nextIndex` on to each follower: [`Raft::next_request`].
//!   - After success, advance `nextIndex` and `matchIndex`: [`Raft::on_current_reply`].
//!   - After a failed consistency check, decrease `nextIndex` and try again:
//!     [`Raft::on_current_reply`].
//! - Commit an entry of the current term when a majority has it on disk: [`Raft::advance_commit`].
//!   The restriction to the current term is [`Raft::may_commit_by_counting`] (§5.4.2).
//!
//! The implementation differs from Figure 2 in these points:
//!
//! - A new leader appends a no-op entry, so that it needs no client to commit older entries (§8).
//!   This entry takes the place of the first heartbeat.
//! - If a request ends within its committed entries, a follower skips the steps, and acknowledges
//!   all committed entries: [`Raft::accept_entries`].
//! - A follower that refuses entries returns the last position that can still match. So the leader
//!   skips whole terms instead of single entries (§5.3): [`Log::next_after_hint`].
//! - A leader sends further entries without waiting for responses (thesis §10.2.2). It also writes
//!   to its own disk in parallel with its followers, and counts its own copy of an entry only when
//!   it is durable (thesis §10.2.1): [`Raft::own_match`].
//!
//! A lecture can run without the no-op and the hints: [`RuleSet::with_plain_figure_2`].

mod all_servers;
mod commit;
mod election;
mod follower;
mod leader;

#[cfg(doc)]
use crate::{Log, Output, Progress, Raft, RuleSet, Volatile};
