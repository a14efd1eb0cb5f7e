//! A client that does what a [`Handle`](crate::Handle) does: it repeats each command within a session.
//!
//! It loses some answers, and its sessions end: it closes them, or they expire while its server has a fault.

use std::time::Duration;

use fastrand::Rng;
use raft_consensus::types::{ClientRequest, ProposalId, SerialNumber, SessionCommand, SessionId};

use super::clients::SimulatedClients;
use super::host::SimulatedNodeInput;
use super::machine::{decode_count, encode_command};
use super::{ELECTION_TIMEOUT, SimulationViolation};
use crate::machine::SessionRefusal;
use crate::node::{ClientAnswer, NodeInput};

const SESSION_TIMEOUT: Duration = Duration::from_millis(20 * ELECTION_TIMEOUT);

#[derive(Default)]
pub(super) struct SimulatedSessionClient {
    session: Option<SessionId>,
    /// The command that has no answer yet. Its serial number is the number of its request.
    command: Option<SessionCommand>,
    /// When that command was first sent.
    first_sent: u64,
    /// The attempt that waits for its answer.
    attempt: Option<Attempt>,
}

#[derive(Clone, Copy)]
struct Attempt {
    id: ProposalId,
    sent: u64,
}

/// The leader has given a command this time, at some moment from `sent` to `answered`.
#[derive(Clone, Copy)]
pub(super) struct CommandTimestampSample {
    pub(super) time: Duration,
    pub(super) sent: u64,
    pub(super) answered: u64,
}

impl SimulatedSessionClient {
    /// Returns the next request, unless an attempt is under way.
    pub(super) fn next_request(
        &mut self,
        clients: &mut SimulatedClients,
        now: u64,
        random: &mut Rng,
    ) -> Option<SimulatedNodeInput> {
        if self.attempt.is_some() {
            return None;
        }

        let id = clients.next_id();
        let request = match (self.session, &self.command) {
            (None, _) => ClientRequest::OpenSession {
                timeout: SESSION_TIMEOUT,
            },
            (Some(session), _) if random.u8(..50) == 0 => ClientRequest::CloseSession(session),
            (Some(_), Some(command)) => ClientRequest::ProposeIn(command.clone()),
            (Some(session), None) => {
                let serial = SerialNumber::new(id.number());
                let command = SessionCommand {
                    session,
                    serial,
                    acknowledged: serial,
                    command: encode_command(id.number())?,
                };
                self.first_sent = now;
                ClientRequest::ProposeIn(self.command.insert(command).clone())
            }
        };
        self.attempt = Some(Attempt { id, sent: now });
        Some(NodeInput::Request { id, request })
    }

    /// Takes the answer to the last attempt. A repeated command must get the answer of its first execution.
    pub(super) fn check_answer(
        &mut self,
        clients: &SimulatedClients,
        now: u64,
        random: &mut Rng,
    ) -> Result<Option<CommandTimestampSample>, SimulationViolation> {
        self.attempt
            .take_if(|attempt| now > attempt.sent + 4 * ELECTION_TIMEOUT);
        let Some(answer) = self
            .attempt
            .and_then(|attempt| clients.untracked_answer(attempt.id))
        else {
            return Ok(None);
        };
        self.attempt = None;

        let is_lost = random.u8(..4) == 0;
        match answer {
            _ if is_lost => {}
            ClientAnswer::SessionOpened(session) => self.session = Some(*session),
            ClientAnswer::SessionRefused {
                reason: SessionRefusal::NoSession,
                ..
            } => *self = Self::default(),
            ClientAnswer::Done { answer, .. } => {
                let request = self.command.take().unwrap().serial.number();
                let execution = decode_count(answer).and_then(|count| clients.execution(count, request));
                return Ok(Some(CommandTimestampSample {
                    time: execution.ok_or(SimulationViolation::WrongResult(request))?.time,
                    sent: self.first_sent,
                    answered: now,
                }));
            }
            _ => {}
        }
        Ok(None)
    }
}
