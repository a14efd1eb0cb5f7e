//! Finds the fact of a record. Like the texts, it reads the memory before that has noted the record.

use std::sync::Arc;

use raft_consensus::types::{
    AppendEntriesResponse, Entry, Envelope, LogIndex, LogPosition, Message, MessageKind, NodeId, ProposalId,
};
use raft_consensus::{ChangeCause, Event, RoleName};
use raft_server::machine::readable;
use raft_server::node::ClientAnswer;

use super::meaning::{Answer, Ask, Fact, NamedEntry, Purpose, Stretch};
use super::memory::Memory;
use super::narrator::Describe;
use super::words::naming::{NAMED_MAX, answer_for, named_entry};
use super::words::{label, last_label};
use crate::playground::{Command, Handling, Loss, Stop, TraceEvent};

pub(super) struct Facts<'a> {
    pub(super) memory: &'a Memory,
    pub(super) describe: Describe<'a>,
}

impl Facts<'_> {
    /// `request` is the ID that the world has given to a command.
    pub(super) fn of(&self, what: &TraceEvent, request: Option<ProposalId>) -> Fact {
        match what {
            TraceEvent::Commanded(command) => match request {
                Some(id) => Fact::Request {
                    id,
                    ask: self.ask(command),
                },
                None => Fact::Action(command.clone()),
            },
            // A foreign log says that a client has asked, but not what it was told.
            TraceEvent::ClientAsked(_) => request.map_or(Fact::Detail, Fact::OfWorkload),
            TraceEvent::Node { node, event } => self.of_event(*node, event),
            TraceEvent::Started { node, last, .. } => {
                let unsynced = self.memory.node(*node).durable.next();
                Fact::Started {
                    unsynced: self.stretch(*node, unsynced, last.index),
                    last: *last,
                }
            }
            TraceEvent::Stopped { how, .. } => match how {
                Stop::Crash { .. } => Fact::Detail,
                Stop::PowerCut { .. } => Fact::Other,
                Stop::Failed { .. } => Fact::Failed,
            },
            TraceEvent::Sent { envelope, .. } | TraceEvent::Delivered { envelope, .. } => {
                self.of_message(envelope)
            }
            TraceEvent::Lost { envelope, reason, .. } if *reason != Loss::ByHand => self.of_message(envelope),
            TraceEvent::Lost { message, .. } => Fact::Action(Command::Drop(*message)),
            TraceEvent::Handled { message, how, .. } => Fact::Action(match how {
                Handling::Held => Command::Hold(*message),
                Handling::Released { .. } => Command::Release(*message),
                Handling::Delivered => Command::Deliver(*message),
                Handling::Duplicated { .. } => Command::Duplicate(*message),
            }),
            TraceEvent::Applied { node, position, .. } => {
                Fact::OfEntries(self.stretch(*node, position.index, position.index))
            }
            TraceEvent::Answered { proposal, .. } => Fact::OfRequest(Some(*proposal)),
            TraceEvent::Routes { .. }
            | TraceEvent::JoinSentOn { .. }
            | TraceEvent::TimerFired { .. }
            | TraceEvent::WriteBegun { .. }
            | TraceEvent::SnapshotBegun { .. } => Fact::Detail,
            TraceEvent::SnapshotFailed { .. }
            | TraceEvent::Violated { .. }
            | TraceEvent::Compared { .. }
            | TraceEvent::Printed { .. } => Fact::Other,
        }
    }

    fn ask(&self, command: &Command) -> Ask {
        let name = |id: &NodeId| self.describe.names.of(*id);
        match command {
            Command::Propose { command, .. } => Ask::Write(self.describe.typed(command)),
            Command::Read { query, way, .. } => Ask::Read(label(&readable(query.as_bytes())), *way),
            Command::Via { command, .. } => self.ask(command),
            Command::Join | Command::JoinVia(_) => Ask::Members("The addition of a server".to_owned()),
            Command::Promote(id) | Command::ForcePromote(id) => {
                Ask::Members(format!("The promotion of {}", name(id)))
            }
            Command::Demote(id) => Ask::Members(format!("The demotion of {}", name(id))),
            Command::Remove(id) => Ask::Members(format!("The removal of {}", name(id))),
            Command::Reconfigure { .. } | Command::ForceReconfigure { .. } => {
                Ask::Members("The change of voters".to_owned())
            }
            Command::Transfer(id) => Ask::Transfer(format!("The transfer to {}", name(id))),
            Command::OpenSession { .. } => Ask::Other("The new session".to_owned()),
            Command::CloseSession { session, .. } => {
                Ask::Other(format!("The end of session {}", session.number()))
            }
            Command::ProposeIn { command, .. } => Ask::InSession(self.describe.typed(command)),
            Command::Retry { .. } => {
                let name = self.memory.last_proposed().map(|last| self.describe.entry(last));
                Ask::Retry(name.unwrap_or_else(|| "the last command".to_owned()))
            }
            _ => Ask::Other("The request".to_owned()),
        }
    }

    fn of_message(&self, envelope: &Envelope) -> Fact {
        let Envelope { from, to, .. } = *envelope;
        match &envelope.message {
            Message::AppendEntries(request) => Fact::OfEntries(self.of_entries(request.entries.iter())),
            Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, .. }) => {
                Fact::OfEntries(self.stretch(from, *through, *through))
            }
            Message::AppendEntriesResponse(_) | Message::InstallSnapshotResponse(_) => Fact::OfRepair(from),
            Message::InstallSnapshot(_) => Fact::OfRepair(to),
            Message::RequestVote(_) | Message::RequestPreVote(_) => Fact::OfElection(from),
            Message::RequestVoteResponse(_) | Message::RequestPreVoteResponse(_) => Fact::OfElection(to),
            Message::Forward(forward) => Fact::OfRequest(Some(forward.id)),
            Message::ForwardResponse(response) => Fact::OfRequest(Some(response.id)),
            _ => Fact::Detail,
        }
    }

    #[expect(clippy::too_many_lines, reason = "one arm for each kind of event")]
    fn of_event(&self, own: NodeId, event: &Event) -> Fact {
        let node = self.memory.node(own);
        let named = |index, name: Option<String>| NamedEntry {
            position: LogPosition::new(index, node.term),
            name: name.unwrap_or_else(|| format!("entry {index}")),
            is_empty: false,
        };
        let noop = |index, purpose| Fact::Appended {
            entry: named_entry(self.describe, index, &Entry::noop(node.term)),
            purpose,
            members: node.members.clone(),
        };

        match event {
            Event::ElectionStarted { term, .. } | Event::PreVoteStarted { asked: term, .. } => {
                Fact::Campaign {
                    term: *term,
                    is_pre_vote: matches!(event, Event::PreVoteStarted { .. }),
                }
            }
            Event::VoteGranted { candidate, .. } => Fact::Vote {
                candidate: *candidate,
                term: node.term,
            },
            Event::BecameLeader { tally, .. } => Fact::Won {
                term: tally.term,
                votes: &tally.granted & &tally.configuration.all_voters(),
            },
            Event::VoteRefused { candidate, .. }
            | Event::PreVoteGranted { candidate, .. }
            | Event::PreVoteRefused { candidate, .. } => Fact::OfElection(*candidate),
            Event::AdoptedTerm {
                from,
                kind: MessageKind::RequestVote,
                ..
            } => Fact::OfElection(*from),
            Event::AdoptedTerm {
                role: RoleName::Leader,
                ..
            }
            | Event::RemovedItself { .. }
            | Event::LostQuorum { .. }
            | Event::TransferAborted { .. }
            | Event::DataLost { .. } => Fact::Other,
            Event::AdoptedTerm { .. }
            | Event::RecognisedLeader { .. }
            | Event::OwnVoteCounted { .. }
            | Event::VoteCounted { .. }
            | Event::PreVoteCounted { .. } => Fact::OfElection(own),

            Event::Proposed {
                index,
                proposal: None,
            } => noop(*index, Purpose::Election),
            Event::Proposed {
                index,
                proposal: Some(id),
            } => {
                // The entry itself is known only if a real server was observed.
                let request = self.memory.request_at(own, *index);
                let request = request.or_else(|| self.memory.proposal_for(own));
                let name = request.map(|request| self.describe.entry(request));
                Fact::Appended {
                    entry: named(*index, name),
                    purpose: Purpose::Request(*id),
                    members: node.members.clone(),
                }
            }
            Event::ReadAppended { index } => noop(*index, Purpose::Read),
            Event::ConfigurationAppended {
                index,
                before,
                after,
                cause,
            } => {
                let purpose = match cause {
                    ChangeCause::Proposal(id) => Purpose::Members(Some(*id)),
                    ChangeCause::LeaveJoint | ChangeCause::CaughtUp(_) => Purpose::Members(None),
                };
                let name = self.describe.change(Some(before), after);
                Fact::Appended {
                    entry: named(*index, Some(name)),
                    purpose,
                    members: Some(Arc::clone(after)),
                }
            }
            Event::Flushed { through, .. } => Fact::Saved {
                entries: self.stretch(own, node.durable.next(), *through),
                snapshot: node.installing.filter(|last| last <= through),
                is_caught_up: self.is_caught_up(own, *through),
            },
            Event::Truncated { from, through, .. } => Fact::Deleted(self.stretch(own, *from, *through)),
            Event::CommittedByCounting { through, .. } | Event::CommitLearned { through, .. } => {
                Fact::Committed(self.stretch(own, node.commit.next(), *through))
            }
            Event::CommitWithheld { position } => {
                Fact::Withheld(self.stretch(own, node.commit.next(), position.index))
            }

            Event::CheckFailed { .. } | Event::PieceReceived { .. } => Fact::Behind(own),
            Event::SnapshotNeeded { follower, .. } => Fact::Behind(*follower),
            Event::SnapshotNotNeeded { .. } | Event::Stored { .. } => Fact::OfRepair(own),
            Event::Backed { follower, .. }
            | Event::SnapshotProgressed { follower, .. }
            | Event::SnapshotResumed { follower, .. } => Fact::OfRepair(*follower),
            Event::SnapshotInstalled { last, kept, .. } => Fact::Installed {
                last: last.index,
                keeps_rest: kept.is_some(),
            },
            Event::SnapshotTaken { .. } => Fact::Snapshot,

            Event::ProposalRefused { proposal: id, .. }
            | Event::PassedOn { id, .. }
            | Event::AnswerCame { id, .. }
            | Event::AnswerLost { id, .. } => Fact::OfRequest(Some(*id)),
            Event::ReadWaits { .. }
            | Event::RoundConfirmed { .. }
            | Event::ReadConfirmed { .. }
            | Event::ReadByLease { .. }
            | Event::NoLease
            | Event::ReadRefused { .. }
            | Event::WaitingReadsRefused { .. }
            | Event::WaitsEnded { .. }
            | Event::ChangeRefused { .. }
            | Event::ConfigurationChanged { .. }
            | Event::TransferStarted { .. }
            | Event::TransferAsked { .. }
            | Event::TransferRefused { .. } => Fact::OfRequest(None),

            Event::Stayed { .. }
            | Event::CaughtUp { .. }
            | Event::Stamped { .. }
            | Event::MatchAdvanced { .. }
            | Event::SnapshotOutdated { .. }
            | Event::Ignored { .. } => Fact::Detail,
        }
    }

    fn is_caught_up(&self, own: NodeId, last: LogIndex) -> bool {
        let memory = self.memory;
        let term = memory.node(own).term;
        let is_of_this_term = memory.entry(own, last).is_none_or(|entry| entry.term == term);

        // A stale leader, too, saves entries of its own term.
        let has_reached = |leader: NodeId| {
            let known = memory.node(leader);
            leader != own && known.term == term && known.commit <= last
        };

        // In plain Figure 2, or with typed logs, a leader can lack an entry of its own term.
        let has_all = |leader: NodeId| {
            memory.entry(leader, last) == memory.entry(own, last)
                && memory.entry(leader, last.next()).is_none()
        };
        (is_of_this_term || memory.leader().is_some_and(has_all)) && memory.leader().is_none_or(has_reached)
    }

    fn stretch(&self, own: NodeId, first: LogIndex, last: LogIndex) -> Stretch {
        self.of_entries(self.memory.entries(own, first, last))
    }

    fn of_entries<'e>(&self, entries: impl Iterator<Item = (LogIndex, &'e Entry)>) -> Stretch {
        let entries: Vec<_> = entries.collect();
        let position = |(index, entry): (LogIndex, &Entry)| LogPosition {
            term: entry.term,
            index,
        };

        let terms = entries.chunk_by(|one, other| one.1.term == other.1.term);
        let terms = terms.map(|run| (run[0].0, position(run[run.len() - 1])));

        let step = if entries.len() <= NAMED_MAX {
            1
        } else {
            entries.len() - 1
        };
        let named = entries.iter().step_by(step);
        let named = named.map(|&(index, entry)| named_entry(self.describe, index, entry));
        Stretch {
            terms: terms.collect(),
            named: named.collect(),
        }
    }
}

pub(super) fn answer(memory: &Memory, describe: Describe<'_>, own: NodeId, answer: &ClientAnswer) -> Answer {
    match answer {
        ClientAnswer::Done { index, answer } => Answer::Done(last_label(&answer_for(
            describe,
            memory.entry(own, *index),
            answer,
        ))),
        ClientAnswer::Read { answer, .. } => Answer::Done(last_label(&describe.played.answer(answer))),
        ClientAnswer::SessionOpened(session) => Answer::Done(format!("number {}", session.number())),
        ClientAnswer::Joined(node) => Answer::Done(describe.names.of(*node).to_string()),
        ClientAnswer::SessionClosed(_) | ClientAnswer::TransferStarted => Answer::Done(String::new()),
        ClientAnswer::Refused(_)
        | ClientAnswer::SessionRefused { .. }
        | ClientAnswer::ChangeRefused(_)
        | ClientAnswer::TransferRefused(_)
        | ClientAnswer::Overwritten { .. } => Answer::Refused,
        ClientAnswer::Unknown => Answer::Unknown,
    }
}
