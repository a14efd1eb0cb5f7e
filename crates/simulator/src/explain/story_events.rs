//! Translates trace records into [`StoryEvent`]s.
//!
//! Like the wording of a line, the translation reads the narrator's memory as it was before the
//! record.

use std::borrow::Cow;
use std::sync::Arc;

use raft_consensus::types::{
    AppendEntriesResponse, Configuration, Entry, Envelope, LogIndex, LogPosition, Message, MessageKind,
    NodeId, ProposalId,
};
use raft_consensus::{ChangeCause, Event, RoleName};
use raft_server::machine::{KeyValueCommand, readable};
use raft_server::node::ClientAnswer;

use super::faults::reach::apply_rules_to_members;
use super::line_facts::{
    AppendPurpose, LabelledEntryRange, LabelledLogEntry, RequestAnswer, RequestContent, StoryEvent,
};
use super::memory::NarratorMemory;
use super::narrator::Wording;
use super::words::naming::{NAMED_MAX, format_answer_to_entry, label_log_entry};
use super::words::{format_label, format_trailing_label, format_wide_label};
use crate::playground::{Command, Handling, Loss, Stop, TraceEvent};

/// Derives the [`StoryEvent`] of a record from the record and the narrator's memory.
pub(super) struct StoryEventTranslator<'a> {
    pub(super) memory: &'a NarratorMemory,
    pub(super) wording: Wording<'a>,
}

impl StoryEventTranslator<'_> {
    /// Converts an event of the trace into its event in the Story. `request_id` is the ID that the
    /// world has assigned, if the event sends a request.
    pub(super) fn translate_trace_event(
        &self,
        trace_event: &TraceEvent,
        request_id: Option<ProposalId>,
    ) -> StoryEvent {
        match trace_event {
            TraceEvent::Commanded(command) => match request_id {
                Some(id) => StoryEvent::Request {
                    id,
                    content: self.to_request_content(command),
                    full_command: self.spell_out_abbreviated_write(command),
                },
                None => StoryEvent::Action(command.clone()),
            },
            TraceEvent::ClientAsked(_) => match request_id {
                Some(id) => StoryEvent::WorkloadRequest(id),
                // A foreign log says that a client has asked, but not what it was told.
                None => StoryEvent::Detail,
            },

            TraceEvent::Node { node, event } => self.translate_server_event(*node, event),
            TraceEvent::Started { node, last, .. } => {
                let first_unsynced = self.memory.node(*node).durable.next();
                StoryEvent::Started {
                    unsynced: self.label_log_range(*node, first_unsynced, last.index),
                    last: *last,
                }
            }
            TraceEvent::Stopped { how, .. } => match how {
                Stop::Crash { .. } => StoryEvent::Detail,
                Stop::PowerCut { .. } => StoryEvent::Other,
                Stop::Failed { .. } => StoryEvent::Failed,
            },

            TraceEvent::Sent { envelope, .. } | TraceEvent::Delivered { envelope, .. } => {
                self.translate_message(envelope)
            }
            TraceEvent::Lost { envelope, reason, .. } if *reason != Loss::ByHand => {
                self.translate_message(envelope)
            }
            // A message that is dropped or handled by hand counts as a command.
            TraceEvent::Lost { message, .. } => StoryEvent::Action(Command::Drop(*message)),
            TraceEvent::Handled { message, how, .. } => StoryEvent::Action(match how {
                Handling::Held => Command::Hold(*message),
                Handling::Released { .. } => Command::Release(*message),
                Handling::Delivered => Command::Deliver(*message),
                Handling::Duplicated { .. } => Command::Duplicate(*message),
            }),

            TraceEvent::Applied { node, position, .. } => {
                StoryEvent::ReplicationStep(self.label_log_range(*node, position.index, position.index))
            }
            TraceEvent::Answered { proposal, .. } => StoryEvent::RequestStep(Some(*proposal)),
            TraceEvent::Routes { .. }
            | TraceEvent::JoinSentOn { .. }
            | TraceEvent::TimerFired { .. }
            | TraceEvent::WriteBegun { .. }
            | TraceEvent::SnapshotBegun { .. } => StoryEvent::Detail,
            TraceEvent::SnapshotFailed { .. }
            | TraceEvent::Violated(_)
            | TraceEvent::Compared { .. }
            | TraceEvent::Printed { .. } => StoryEvent::Other,
        }
    }

    /// Returns e.g. `delete x` for the write that the logs show as `-x`. Users type what they read
    /// in the Story, and the store does not understand its own abbreviations.
    fn spell_out_abbreviated_write(&self, command: &Command) -> Option<String> {
        let Command::Propose { command: text, .. } = command else {
            return None;
        };
        if self.wording.machine_vtable.is_custom_machine() {
            return None;
        }

        match KeyValueCommand::parse(text.as_bytes()).ok()? {
            KeyValueCommand::Set(..) => None,
            _ => Some(format_wide_label(text)),
        }
    }

    /// Classifies the request that a command sends, and labels it, e.g. `The removal of S3`.
    fn to_request_content(&self, command: &Command) -> RequestContent {
        let name = |id: &NodeId| self.wording.names.of(*id);
        match command {
            Command::Propose { command, .. } => {
                RequestContent::Write(self.wording.describe_typed_command(command))
            }
            Command::Read { query, way, .. } => {
                RequestContent::Read(format_label(&readable(query.as_bytes())), *way)
            }
            Command::Via { command, .. } => self.to_request_content(command),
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
            Command::ProposeIn { command, .. } => {
                RequestContent::InSession(self.wording.describe_typed_command(command))
            }
            Command::Retry { .. } => match self.memory.last_proposed() {
                Some(payload) => RequestContent::Retry(self.wording.describe_payload(payload)),
                None => RequestContent::Retry("the last command".to_owned()),
            },
            _ => RequestContent::Other("The request".to_owned()),
        }
    }

    /// Classifies a message as a step of a replication, a log repair, an election or a request.
    fn translate_message(&self, envelope: &Envelope) -> StoryEvent {
        let Envelope { from, to, .. } = *envelope;
        match &envelope.message {
            Message::AppendEntries(request) => {
                StoryEvent::ReplicationStep(self.label_entries(request.entries.iter()))
            }
            Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, .. }) => {
                StoryEvent::ReplicationStep(self.label_log_range(from, *through, *through))
            }
            Message::AppendEntriesResponse(_) | Message::InstallSnapshotResponse(_) => {
                StoryEvent::RepairStep(from)
            }
            Message::InstallSnapshot(_) => StoryEvent::RepairStep(to),
            Message::RequestVote(_) | Message::RequestPreVote(_) => StoryEvent::ElectionStep(from),
            Message::RequestVoteResponse(_) | Message::RequestPreVoteResponse(_) => {
                StoryEvent::ElectionStep(to)
            }
            Message::Forward(forward) => StoryEvent::RequestStep(Some(forward.id)),
            Message::ForwardResponse(response) => StoryEvent::RequestStep(Some(response.id)),
            _ => StoryEvent::Detail,
        }
    }

    /// Converts an event in a server's Raft core into its event in the Story.
    #[expect(clippy::too_many_lines, reason = "one arm for each kind of event")]
    fn translate_server_event(&self, server: NodeId, event: &Event) -> StoryEvent {
        let node = self.memory.node(server);
        match event {
            // Elections.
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
            | Event::PreVoteRefused { candidate, .. } => StoryEvent::ElectionStep(*candidate),
            Event::AdoptedTerm {
                from,
                kind: MessageKind::RequestVote,
                ..
            } => StoryEvent::ElectionStep(*from),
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
            | Event::PreVoteCounted { .. } => StoryEvent::ElectionStep(server),

            // Appending, saving and committing entries.
            Event::Proposed { index, proposal } => match proposal {
                Some(id) => self.translate_appended_request(server, *index, *id),
                None => self.translate_appended_noop(server, *index, AppendPurpose::Election),
            },
            Event::ReadAppended { index } => {
                self.translate_appended_noop(server, *index, AppendPurpose::Read)
            }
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
                let name = self.wording.describe_membership_change(Some(before), after);
                StoryEvent::Appended {
                    entry: self.label_new_entry(server, *index, name),
                    purpose,
                    members: Some(self.apply_disabled_rules(after)),
                }
            }
            Event::Flushed { through, .. } => StoryEvent::Saved {
                entries: self.label_log_range(server, node.durable.next(), *through),
                snapshot: node
                    .installing_snapshot
                    .filter(|snapshot_last| snapshot_last <= through),
                is_caught_up: self.is_caught_up(server, *through),
            },
            Event::Truncated { from, through, .. } => {
                StoryEvent::Deleted(self.label_log_range(server, *from, *through))
            }
            Event::CommittedByCounting { through, .. } | Event::CommitLearned { through, .. } => {
                StoryEvent::Committed(self.label_log_range(server, node.commit.next(), *through))
            }
            Event::CommitWithheld { position } => {
                StoryEvent::Withheld(self.label_log_range(server, node.commit.next(), position.index))
            }

            // Log repairs and snapshots.
            Event::CheckFailed { .. } | Event::PieceReceived { .. } => StoryEvent::Behind(server),
            Event::SnapshotNeeded { follower, .. } => StoryEvent::Behind(*follower),
            Event::SnapshotNotNeeded { .. } | Event::Stored { .. } => StoryEvent::RepairStep(server),
            Event::Backed { follower, .. }
            | Event::SnapshotProgressed { follower, .. }
            | Event::SnapshotResumed { follower, .. } => StoryEvent::RepairStep(*follower),
            Event::SnapshotInstalled { last, kept, .. } => StoryEvent::Installed {
                last: last.index,
                keeps_rest: kept.is_some(),
            },
            Event::SnapshotTaken { .. } => StoryEvent::Snapshot,

            // Steps of requests.
            Event::ProposalRefused { proposal: id, .. }
            | Event::PassedOn { id, .. }
            | Event::AnswerCame { id, .. }
            | Event::AnswerLost { id, .. } => StoryEvent::RequestStep(Some(*id)),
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
            | Event::TransferRefused { .. } => StoryEvent::RequestStep(None),

            Event::Stayed { .. }
            | Event::CaughtUp { .. }
            | Event::Stamped { .. }
            | Event::MatchAdvanced { .. }
            | Event::SnapshotOutdated { .. }
            | Event::Ignored { .. } => StoryEvent::Detail,
        }
    }

    /// Returns the event of a leader that appends a no-op at `index`.
    fn translate_appended_noop(&self, leader: NodeId, index: LogIndex, purpose: AppendPurpose) -> StoryEvent {
        let node = self.memory.node(leader);
        StoryEvent::Appended {
            entry: label_log_entry(self.wording, index, &Entry::noop(node.term)),
            purpose,
            members: self.find_deciding_members(leader),
        }
    }

    /// Returns the event of a leader that appends the entry for a client's request at `index`.
    fn translate_appended_request(&self, leader: NodeId, index: LogIndex, id: ProposalId) -> StoryEvent {
        // The entry itself is known only if a real server was observed. Otherwise, its content is
        // taken from the proposal that was sent to the leader.
        let observed_payload = self.memory.client_request_at(leader, index);
        let payload = observed_payload.or_else(|| self.memory.next_pending_proposal(leader));
        let name = match payload {
            Some(payload) => self.wording.describe_payload(payload),
            None => format!("entry {index}"),
        };

        StoryEvent::Appended {
            entry: self.label_new_entry(leader, index, name),
            purpose: AppendPurpose::Request(id),
            members: self.find_deciding_members(leader),
        }
    }

    /// Returns the configuration by which a leader counts majorities, if it is known.
    fn find_deciding_members(&self, leader: NodeId) -> Option<Arc<Configuration>> {
        let members = self.memory.node(leader).members.as_ref()?;
        Some(self.apply_disabled_rules(members))
    }

    /// Adjusts a configuration for the rules that are off. Usually, it is shared instead of copied.
    fn apply_disabled_rules(&self, members: &Arc<Configuration>) -> Arc<Configuration> {
        match apply_rules_to_members(Cow::Borrowed(members), self.memory.rules()) {
            Cow::Borrowed(_) => Arc::clone(members),
            Cow::Owned(adjusted) => Arc::new(adjusted),
        }
    }

    /// Labels an entry with content, which a leader appends at `index` in its current term.
    fn label_new_entry(&self, leader: NodeId, index: LogIndex, name: String) -> LabelledLogEntry {
        LabelledLogEntry {
            position: LogPosition::new(index, self.memory.node(leader).term),
            name,
            is_noop: false,
        }
    }

    /// True if a server that has saved its log up to `last_saved` has an entry of its leader's
    /// term, and all entries that the leader has committed.
    fn is_caught_up(&self, server: NodeId, last_saved: LogIndex) -> bool {
        let memory = self.memory;
        let term = memory.node(server).term;
        let last_entry = memory.entry(server, last_saved);
        let has_entry_of_current_term = last_entry.is_none_or(|entry| entry.term == term);
        let Some(leader) = memory.find_highest_term_leader() else {
            return has_entry_of_current_term;
        };

        // In plain Figure 2, or with typed logs, the leader itself can lack an entry of its term.
        // Then it is enough that both logs end with the same entry.
        if !has_entry_of_current_term {
            let has_whole_leader_log = memory.entry(leader, last_saved) == last_entry
                && memory.entry(leader, last_saved.next()).is_none();
            if !has_whole_leader_log {
                return false;
            }
        }

        // A stale leader also saves entries of its current term, so compare with the real leader.
        let leader_state = memory.node(leader);
        leader != server && leader_state.term == term && leader_state.commit <= last_saved
    }

    /// Labels the entries `first..=last` of a server's log, as far as the narrator remembers them.
    fn label_log_range(&self, server: NodeId, first: LogIndex, last: LogIndex) -> LabelledEntryRange {
        self.label_entries(self.memory.entries_in_range(server, first, last))
    }

    /// Summarizes consecutive entries: the index range of each term, and labels for a few entries.
    fn label_entries<'e>(&self, entries: impl Iterator<Item = (LogIndex, &'e Entry)>) -> LabelledEntryRange {
        let entries: Vec<_> = entries.collect();

        let entries_by_term = entries.chunk_by(|(_, entry), (_, next)| entry.term == next.term);
        let terms = entries_by_term.map(|entries_of_term| {
            let (first_index, _) = entries_of_term[0];
            let (last_index, last_entry) = entries_of_term[entries_of_term.len() - 1];
            (first_index, LogPosition::new(last_index, last_entry.term))
        });

        // Label all entries of a short range, but only the first and the last of a long one.
        let label = |&(index, entry): &(LogIndex, &Entry)| label_log_entry(self.wording, index, entry);
        let labelled_entries = match &entries[..] {
            [first, .., last] if entries.len() > NAMED_MAX => vec![label(first), label(last)],
            _ => entries.iter().map(label).collect(),
        };

        LabelledEntryRange {
            terms: terms.collect(),
            labelled_entries,
        }
    }
}

/// Reduces a server's answer to what the Story needs: done with a short text, refused, or unknown.
pub(super) fn translate_client_answer(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    server: NodeId,
    answer: &ClientAnswer,
) -> RequestAnswer {
    match answer {
        ClientAnswer::Done { index, answer } => {
            let text = format_answer_to_entry(wording, memory.entry(server, *index), answer);
            RequestAnswer::Done(format_trailing_label(&text))
        }
        ClientAnswer::Read { answer, .. } => {
            RequestAnswer::Done(format_trailing_label(&wording.machine_vtable.answer_text(answer)))
        }
        ClientAnswer::SessionOpened(session) => RequestAnswer::Done(format!("number {}", session.number())),
        ClientAnswer::Joined(node) => RequestAnswer::Done(wording.names.of(*node).to_string()),
        ClientAnswer::SessionClosed(_) | ClientAnswer::TransferStarted => RequestAnswer::Done(String::new()),
        ClientAnswer::Refused(_)
        | ClientAnswer::SessionRefused { .. }
        | ClientAnswer::ChangeRefused(_)
        | ClientAnswer::TransferRefused(_)
        | ClientAnswer::Overwritten { .. } => RequestAnswer::Refused,
        ClientAnswer::Unknown | ClientAnswer::AnswerLost => RequestAnswer::Unknown,
    }
}
