//! Steps of a server that come from the log of another implementation.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use raft_consensus::types::{Envelope, LogIndex, LogPosition, Message, NodeId, Payload, Snapshot};
use raft_consensus::{Durability, Follower, Leader, Role, RoleName, State, Volatile};

use super::server::{ProgramServer, ProgramStep};
use super::state::{OutgoingMessage, RunningTimers};
use super::{ProgramAnswer, ProgramEvent, ProgramMessage, RawProgramMessage, Rpc};
use crate::playground::recording::{Cause, RecordedMessage, RecordedStep};

/// The JSON value that a recorded server saves. Only the state that is reported with it matters.
const PLACEHOLDER_SAVE: &str = "null";

/// A step of a log, and the messages that the server sends in it.
pub(in crate::playground) struct ReplayedStep<'a> {
    pub(in crate::playground) step: ProgramStep,
    pub(in crate::playground) sent: Vec<(OutgoingMessage, &'a RecordedMessage)>,
}

impl ProgramServer {
    /// Replays a step of a recording. `received` is the message that caused it. Everything is on disk at
    /// once, because logs do not say when a server saves.
    ///
    /// # Errors
    ///
    /// If the step is impossible.
    pub(in crate::playground) fn replay<'a>(
        &mut self,
        recorded: &'a RecordedStep,
        received: Option<(Envelope, Option<Arc<RawProgramMessage>>)>,
    ) -> Result<ReplayedStep<'a>, String> {
        self.state_mut()
            .recorded_configuration
            .clone_from(&recorded.configuration);

        let (envelope, original) = received.unzip();
        let event = self.event_for_cause(recorded, envelope.as_ref(), original.flatten());
        let (recorded_messages, program_messages) = self.translate_sent_messages(recorded);

        // Logs do not contain the timers, so nothing can be wrong with them.
        self.state_mut().timers = RunningTimers {
            election: true,
            heartbeat: true,
        };
        let answer = ProgramAnswer {
            send: program_messages,
            save: Some(Arc::from(PLACEHOLDER_SAVE)),
            ..ProgramAnswer::silent(recorded.state.clone())
        };
        let mut step = self.process_answer(&event, &answer, None, envelope.as_ref())?;
        let state = self.state_mut();
        state.unknown = recorded.unknown;

        // Finish the write at once, which releases the held messages.
        let mut sent = std::mem::take(&mut step.sent);
        if let Some(sequence) = step.write.take() {
            let saved = self.on_write_durable(sequence)?;
            step.durable = saved.durable;
            sent.extend(saved.sent);
        }
        let sent = sent.into_iter().zip(recorded_messages).collect();
        Ok(ReplayedStep { step, sent })
    }

    /// Returns the event that caused a recorded step. `received` is the message that caused it, if one did.
    fn event_for_cause(
        &mut self,
        recorded: &RecordedStep,
        received: Option<&Envelope>,
        original: Option<Arc<RawProgramMessage>>,
    ) -> ProgramEvent {
        let event = match (&recorded.cause, received) {
            (Cause::Receive(_), Some(envelope)) => self.receive_message_as_event(envelope, original),
            (Cause::ElectionTimeout, _) => Some(ProgramEvent::ElectionTimeout),
            (Cause::Propose(command), _) => Some(ProgramEvent::Propose {
                command: command.clone(),
            }),
            (Cause::Snapshot, _) => Some(ProgramEvent::Snapshot {
                last: recorded.state.base.index,
                data: Arc::from(""),
            }),
            _ => None,
        };
        // A step without a known cause is like a heartbeat: it tells nothing about the reason.
        event.unwrap_or(ProgramEvent::HeartbeatTimeout)
    }

    /// Returns the messages that the server sent in a recorded step, and their translations in the same
    /// order. A message that can't be translated is left out of both lists.
    fn translate_sent_messages<'a>(
        &self,
        recorded: &'a RecordedStep,
    ) -> (Vec<&'a RecordedMessage>, Vec<ProgramMessage>) {
        let mut recorded_messages = Vec::new();
        let mut program_messages: Vec<ProgramMessage> = Vec::new();
        let sent_by_server = recorded
            .sent
            .iter()
            .filter(|message| message.from == recorded.node);
        for message in sent_by_server {
            let answered: BTreeSet<u64> = program_messages.iter().filter_map(|sent| sent.reply_to).collect();
            if let Some(sent) = self.to_program_message(message, &answered) {
                recorded_messages.push(message);
                program_messages.push(sent);
            }
        }
        (recorded_messages, program_messages)
    }

    /// Adopts the recorded state of a server whose earlier steps are unknown. Returns the effects, and the
    /// same state in the form that our algorithm uses.
    ///
    /// # Errors
    ///
    /// If the state is impossible.
    pub(in crate::playground) fn adopt_recorded_state(
        &mut self,
        recorded: &RecordedStep,
    ) -> Result<(ProgramStep, State), String> {
        // Forget the earlier state as a crash would, except for the snapshots that the server may report.
        let known_snapshots = std::mem::take(&mut self.state_mut().known_snapshots);
        self.stop();

        // The state at a start is that of the disk.
        let answer = ProgramAnswer {
            save: Some(Arc::from(PLACEHOLDER_SAVE)),
            ..ProgramAnswer::silent(recorded.state.clone())
        };
        let state = self.state_mut();
        state.known_snapshots = known_snapshots;
        state.recorded_configuration.clone_from(&recorded.configuration);
        state.adopt_reported_state(&answer)?;
        state.unknown = recorded.unknown;
        let mut step = self.start_from_recorded_state(&answer)?;
        if let Some(sequence) = step.write.take() {
            self.disk_mut().finish_through(sequence);
        }
        step.commit = None;

        Ok((step, self.to_algorithm_state()))
    }

    /// Returns the reported state in the form that our algorithm uses. A candidate becomes a follower.
    fn to_algorithm_state(&self) -> State {
        let state = self.state();
        let last = state.log.last_index();
        let role = match state.role {
            RoleName::Leader => Role::Leader(Leader::default()),
            RoleName::Follower | RoleName::PreCandidate | RoleName::Candidate => {
                Role::Follower(Follower::default())
            }
        };
        let volatile = Volatile {
            commit: state.commit.min(last),
            applied: state.log.base().index,
            durability: Durability::recovered(last),
            ..Volatile::default()
        };
        let persistent = state.persistent();
        State {
            persistent,
            volatile,
            role,
        }
    }

    /// True if the server has received the snapshot that ends with `last`, and so can report it.
    pub(in crate::playground) fn has_snapshot(&self, last: LogPosition) -> bool {
        self.state()
            .known_snapshots
            .iter()
            .any(|snapshot| snapshot.last == last)
    }

    /// Returns the known entries up to an index.
    pub(in crate::playground) fn entries_through(&self, last: LogIndex) -> Vec<(LogIndex, Payload)> {
        let entries = self.state().log.iter().take_while(|(index, _)| *index <= last);
        entries
            .map(|(index, entry)| (index, entry.payload.clone()))
            .collect()
    }

    /// Gives the server a snapshot that the log mentions.
    pub(in crate::playground) fn give_snapshot(&mut self, last: LogPosition, data: Bytes) {
        let state = self.state_mut();
        state.remember_snapshot(Snapshot {
            last,
            configuration: Arc::new(state.configuration().clone()),
            data: data.into(),
        });
    }

    /// Returns a message that only its receiver has logged. Returns `None` if it is a response, and
    /// this server has no request to which it fits.
    pub(in crate::playground) fn unlogged_message(
        &mut self,
        message: &RecordedMessage,
    ) -> Option<OutgoingMessage> {
        let message = self.to_program_message(message, &BTreeSet::new())?;
        self.state_mut().translate_outgoing(&message).ok()
    }

    /// Translates a recorded message to what a program would send. `answered` has the IDs of requests that
    /// this step has already answered. Returns `None` if the message's request or snapshot is unknown.
    fn to_program_message(
        &self,
        message: &RecordedMessage,
        answered: &BTreeSet<u64>,
    ) -> Option<ProgramMessage> {
        let reply_to = if message.rpc.is_response() {
            Some(self.find_open_request(message.to, &message.rpc, answered)?)
        } else {
            None
        };
        let mut rpc = message.rpc.clone();
        if let Rpc::InstallSnapshot { last, data, .. } = &mut rpc {
            let snapshot = self
                .state()
                .known_snapshots
                .iter()
                .find(|snapshot| snapshot.last == *last)?;
            *data = Arc::from(String::from_utf8_lossy(&snapshot.data.read_all().ok()?));
        }
        Some(ProgramMessage {
            to: message.to,
            reply_to,
            rpc,
            text: Arc::from(""),
        })
    }

    /// Returns the ID of the oldest unanswered request to which a response to the server `to` fits.
    fn find_open_request(&self, to: NodeId, response: &Rpc, answered: &BTreeSet<u64>) -> Option<u64> {
        let mut requests = self.state().open_requests.iter();
        let fits = |envelope: &Envelope| {
            let is_same_kind = matches!(
                (response, &envelope.message),
                (Rpc::RequestVoteResponse { .. }, Message::RequestVote(_))
                    | (Rpc::AppendEntriesResponse { .. }, Message::AppendEntries(_))
                    | (Rpc::InstallSnapshotResponse { .. }, Message::InstallSnapshot(_))
            );
            envelope.from == to && is_same_kind
        };
        let oldest_fit = requests.find(|(id, request)| !answered.contains(id) && fits(&request.envelope));
        oldest_fit.map(|(id, _)| *id)
    }
}
