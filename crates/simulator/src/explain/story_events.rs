//! Finds the fact of a record. Like the texts, it reads the memory before that has noted the record.

use std::sync::Arc;

use raft_consensus::types::{
    AppendEntriesResponse, Entry, Envelope, LogIndex, LogPosition, Message, MessageKind, NodeId, ProposalId,
};
use raft_consensus::{ChangeCause, Event, RoleName};
use raft_server::machine::readable;
use raft_server::node::ClientAnswer;

use super::line_facts::{
    AppendPurpose, LabelledEntryRange, LabelledLogEntry, RequestAnswer, RequestContent, StoryEvent,
};
use super::memory::NarratorMemory;
use super::narrator::Wording;
use super::words::naming::{NAMED_MAX, answer_for, named_entry};
use super::words::{label, last_label};
use crate::playground::{Command, Handling, Loss, Stop, TraceEvent};

pub(super) struct StoryEventTranslator<'a> {
    pub(super) memory: &'a NarratorMemory,
    pub(super) wording: Wording<'a>,
}

impl StoryEventTranslator<'_> {
    /// `request` is the ID that the world has given to a command.
    pub(super) fn of(&self, what: &TraceEvent, request: Option<ProposalId>) -> StoryEvent {
        match what {
            TraceEvent::Commanded(command) => match request {
                Some(id) => StoryEvent::Request {
                    id,
                    content: self.ask(command),
                },
                None => StoryEvent::Action(command.clone()),
            },
            // A foreign log says that a client has asked, but not what it was told.
            TraceEvent::ClientAsked(_) => request.map_or(StoryEvent::Detail, StoryEvent::OfWorkload),
            TraceEvent::Node { node, event } => self.of_event(*node, event),
            TraceEvent::Started { node, last, .. } => {
                let unsynced = self.memory.node(*node).durable.next();
                StoryEvent::Started {
                    unsynced: self.stretch(*node, unsynced, last.index),
                    last: *last,
                }
            }
            TraceEvent::Stopped { how, .. } => match how {
                Stop::Crash { .. } => StoryEvent::Detail,
                Stop::PowerCut { .. } => StoryEvent::Other,
                Stop::Failed { .. } => StoryEvent::Failed,
            },
            TraceEvent::Sent { envelope, .. } | TraceEvent::Delivered { envelope, .. } => {
                self.of_message(envelope)
            }
            TraceEvent::Lost { envelope, reason, .. } if *reason != Loss::ByHand => self.of_message(envelope),
            TraceEvent::Lost { message, .. } => StoryEvent::Action(Command::Drop(*message)),
            TraceEvent::Handled { message, how, .. } => StoryEvent::Action(match how {
                Handling::Held => Command::Hold(*message),
                Handling::Released { .. } => Command::Release(*message),
                Handling::Delivered => Command::Deliver(*message),
                Handling::Duplicated { .. } => Command::Duplicate(*message),
            }),
            TraceEvent::Applied { node, position, .. } => {
                StoryEvent::OfEntries(self.stretch(*node, position.index, position.index))
            }
            TraceEvent::Answered { proposal, .. } => StoryEvent::OfRequest(Some(*proposal)),
            TraceEvent::Routes { .. }
            | TraceEvent::JoinSentOn { .. }
            | TraceEvent::TimerFired { .. }
            | TraceEvent::WriteBegun { .. }
            | TraceEvent::SnapshotBegun { .. } => StoryEvent::Detail,
            TraceEvent::SnapshotFailed { .. }
            | TraceEvent::Violated { .. }
            | TraceEvent::Compared { .. }
            | TraceEvent::Printed { .. } => StoryEvent::Other,
        }
    }

    fn ask(&self, command: &Command) -> RequestContent {
        let name = |id: &NodeId| self.wording.names.of(*id);
        match command {
            Command::Propose { command, .. } => RequestContent::Write(self.wording.typed(command)),
            Command::Read { query, way, .. } => {
                RequestContent::Read(label(&readable(query.as_bytes())), *way)
            }
            Command::Via { command, .. } => self.ask(command),
            Command::Join | Command::JoinVia(_) => {
                RequestContent::Members("The addition of a server".to_owned())
            }
            Command::Promote(id) | Command::ForcePromote(id) => {
                RequestContent::Members(format!("The promotion of {}", name(id)))
            }
            Command::Demote(id) => RequestContent::Members(format!("The demotion of {}", name(id))),
            Command::Remove(id) => RequestContent::Members(format!("The removal of {}", name(id))),
            Command::Reconfigure { .. } | Command::ForceReconfigure { .. } => {
                RequestContent::Members("The change of voters".to_owned())
            }
            Command::Transfer(id) => RequestContent::Transfer(format!("The transfer to {}", name(id))),
            Command::OpenSession { .. } => RequestContent::Other("The new session".to_owned()),
            Command::CloseSession { session, .. } => {
                RequestContent::Other(format!("The end of session {}", session.number()))
            }
            Command::ProposeIn { command, .. } => RequestContent::InSession(self.wording.typed(command)),
            Command::Retry { .. } => {
                let name = self.memory.last_proposed().map(|last| self.wording.entry(last));
                RequestContent::Retry(name.unwrap_or_else(|| "the last command".to_owned()))
            }
            _ => RequestContent::Other("The request".to_owned()),
        }
    }

    fn of_message(&self, envelope: &Envelope) -> StoryEvent {
        let Envelope { from, to, .. } = *envelope;
        match &envelope.message {
            Message::AppendEntries(request) => StoryEvent::OfEntries(self.of_entries(request.entries.iter())),
            Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, .. }) => {
                StoryEvent::OfEntries(self.stretch(from, *through, *through))
            }
            Message::AppendEntriesResponse(_) | Message::InstallSnapshotResponse(_) => {
                StoryEvent::OfRepair(from)
            }
            Message::InstallSnapshot(_) => StoryEvent::OfRepair(to),
            Message::RequestVote(_) | Message::RequestPreVote(_) => StoryEvent::OfElection(from),
            Message::RequestVoteResponse(_) | Message::RequestPreVoteResponse(_) => {
                StoryEvent::OfElection(to)
            }
            Message::Forward(forward) => StoryEvent::OfRequest(Some(forward.id)),
            Message::ForwardResponse(response) => StoryEvent::OfRequest(Some(response.id)),
            _ => StoryEvent::Detail,
        }
    }

    #[expect(clippy::too_many_lines, reason = "one arm for each kind of event")]
    fn of_event(&self, own: NodeId, event: &Event) -> StoryEvent {
        let node = self.memory.node(own);
        let named = |index, name: Option<String>| LabelledLogEntry {
            position: LogPosition::new(index, node.term),
            name: name.unwrap_or_else(|| format!("entry {index}")),
            is_empty: false,
        };
        let noop = |index, purpose| StoryEvent::Appended {
            entry: named_entry(self.wording, index, &Entry::noop(node.term)),
            purpose,
            members: node.members.clone(),
        };

        match event {
            Event::ElectionStarted { term, .. } | Event::PreVoteStarted { asked: term, .. } => {
                StoryEvent::Campaign {
                    term: *term,
                    is_pre_vote: matches!(event, Event::PreVoteStarted { .. }),
                }
            }
            Event::VoteGranted { candidate, .. } => StoryEvent::Vote {
                candidate: *candidate,
                term: node.term,
            },
            Event::BecameLeader { tally, .. } => StoryEvent::Won {
                term: tally.term,
                votes: &tally.granted & &tally.configuration.all_voters(),
            },
            Event::VoteRefused { candidate, .. }
            | Event::PreVoteGranted { candidate, .. }
            | Event::PreVoteRefused { candidate, .. } => StoryEvent::OfElection(*candidate),
            Event::AdoptedTerm {
                from,
                kind: MessageKind::RequestVote,
                ..
            } => StoryEvent::OfElection(*from),
            Event::AdoptedTerm {
                role: RoleName::Leader,
                ..
            }
            | Event::RemovedItself { .. }
            | Event::LostQuorum { .. }
            | Event::TransferAborted { .. }
            | Event::DataLost { .. } => StoryEvent::Other,
            Event::AdoptedTerm { .. }
            | Event::RecognisedLeader { .. }
            | Event::OwnVoteCounted { .. }
            | Event::VoteCounted { .. }
            | Event::PreVoteCounted { .. } => StoryEvent::OfElection(own),

            Event::Proposed {
                index,
                proposal: None,
            } => noop(*index, AppendPurpose::Election),
            Event::Proposed {
                index,
                proposal: Some(id),
            } => {
                // The entry itself is known only if a real server was observed.
                let request = self.memory.request_at(own, *index);
                let request = request.or_else(|| self.memory.proposal_for(own));
                let name = request.map(|request| self.wording.entry(request));
                StoryEvent::Appended {
                    entry: named(*index, name),
                    purpose: AppendPurpose::Request(*id),
                    members: node.members.clone(),
                }
            }
            Event::ReadAppended { index } => noop(*index, AppendPurpose::Read),
            Event::ConfigurationAppended {
                index,
                before,
                after,
                cause,
            } => {
                let purpose = match cause {
                    ChangeCause::Proposal(id) => AppendPurpose::Members(Some(*id)),
                    ChangeCause::LeaveJoint | ChangeCause::CaughtUp(_) => AppendPurpose::Members(None),
                };
                let name = self.wording.change(Some(before), after);
                StoryEvent::Appended {
                    entry: named(*index, Some(name)),
                    purpose,
                    members: Some(Arc::clone(after)),
                }
            }
            Event::Flushed { through, .. } => StoryEvent::Saved {
                entries: self.stretch(own, node.durable.next(), *through),
                snapshot: node.installing.filter(|last| last <= through),
                is_caught_up: self.is_caught_up(own, *through),
            },
            Event::Truncated { from, through, .. } => StoryEvent::Deleted(self.stretch(own, *from, *through)),
            Event::CommittedByCounting { through, .. } | Event::CommitLearned { through, .. } => {
                StoryEvent::Committed(self.stretch(own, node.commit.next(), *through))
            }
            Event::CommitWithheld { position } => {
                StoryEvent::Withheld(self.stretch(own, node.commit.next(), position.index))
            }

            Event::CheckFailed { .. } | Event::PieceReceived { .. } => StoryEvent::Behind(own),
            Event::SnapshotNeeded { follower, .. } => StoryEvent::Behind(*follower),
            Event::SnapshotNotNeeded { .. } | Event::Stored { .. } => StoryEvent::OfRepair(own),
            Event::Backed { follower, .. }
            | Event::SnapshotProgressed { follower, .. }
            | Event::SnapshotResumed { follower, .. } => StoryEvent::OfRepair(*follower),
            Event::SnapshotInstalled { last, kept, .. } => StoryEvent::Installed {
                last: last.index,
                keeps_rest: kept.is_some(),
            },
            Event::SnapshotTaken { .. } => StoryEvent::Snapshot,

            Event::ProposalRefused { proposal: id, .. }
            | Event::PassedOn { id, .. }
            | Event::AnswerCame { id, .. }
            | Event::AnswerLost { id, .. } => StoryEvent::OfRequest(Some(*id)),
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
            | Event::TransferRefused { .. } => StoryEvent::OfRequest(None),

            Event::Stayed { .. }
            | Event::CaughtUp { .. }
            | Event::Stamped { .. }
            | Event::MatchAdvanced { .. }
            | Event::SnapshotOutdated { .. }
            | Event::Ignored { .. } => StoryEvent::Detail,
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

    fn stretch(&self, own: NodeId, first: LogIndex, last: LogIndex) -> LabelledEntryRange {
        self.of_entries(self.memory.entries(own, first, last))
    }

    fn of_entries<'e>(&self, entries: impl Iterator<Item = (LogIndex, &'e Entry)>) -> LabelledEntryRange {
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
        let named = named.map(|&(index, entry)| named_entry(self.wording, index, entry));
        LabelledEntryRange {
            terms: terms.collect(),
            named: named.collect(),
        }
    }
}

pub(super) fn answer(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    own: NodeId,
    answer: &ClientAnswer,
) -> RequestAnswer {
    match answer {
        ClientAnswer::Done { index, answer } => RequestAnswer::Done(last_label(&answer_for(
            wording,
            memory.entry(own, *index),
            answer,
        ))),
        ClientAnswer::Read { answer, .. } => {
            RequestAnswer::Done(last_label(&wording.machine_vtable.answer_text(answer)))
        }
        ClientAnswer::SessionOpened(session) => RequestAnswer::Done(format!("number {}", session.number())),
        ClientAnswer::Joined(node) => RequestAnswer::Done(wording.names.of(*node).to_string()),
        ClientAnswer::SessionClosed(_) | ClientAnswer::TransferStarted => RequestAnswer::Done(String::new()),
        ClientAnswer::Refused(_)
        | ClientAnswer::SessionRefused { .. }
        | ClientAnswer::ChangeRefused(_)
        | ClientAnswer::TransferRefused(_)
        | ClientAnswer::Overwritten { .. } => RequestAnswer::Refused,
        ClientAnswer::Unknown => RequestAnswer::Unknown,
    }
}
