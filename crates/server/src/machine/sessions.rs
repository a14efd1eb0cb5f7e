//! Client sessions: exactly-once execution for any state machine (§8, thesis §6.3).
//!
//! A client that gets no answer does not know whether its command was applied, and sends it again.
//! Within a session, each command has a serial number. The sessions store the answers as part of
//! the replicated state, until the client acknowledges them. If a command arrives again, it gets
//! the stored answer and is not executed again.
//!
//! A session ends when its client closes it, or when it is unused for longer than its timeout. Time
//! is the cluster time in the log and never a local clock. So all servers expire a session at the
//! same entry. A command for a session that has ended is refused, because the servers no longer
//! know whether they executed it before.
//!
//! A crash can lose an answer of a state machine on disk. The session then remembers only that the command was
//! executed. So servers can differ in the answers that they have, but never in the commands that they execute.

mod encoding;

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use raft_consensus::types::{
    ClusterTime, Entries, LogIndex, Payload, SerialNumber, SessionCommand, SessionId,
};
use serde::{Deserialize, Serialize};

use super::applying::{advance_time, apply_command};
use super::{RestoreError, SessionAnswerFile, StateMachine};

/// Maximum number of commands in a session whose answers the client has not acknowledged. Further
/// commands are refused.
pub const WINDOW: usize = 64;

/// A state machine with client sessions.
#[derive(Clone, Debug, Default)]
pub struct Sessions<M> {
    machine: M,
    table: SessionTable,
    /// Indices of entries that were executed although their serial numbers were already executed.
    again: BTreeSet<LogIndex>,
    /// After a failure, nothing more is applied.
    failure: Option<ApplyError>,
    /// The entry that is being applied. It stays set after a panic.
    applying: Option<LogIndex>,
    /// Only real servers have one, and they never clone their state machine.
    answer_file: Option<Arc<SessionAnswerFile>>,
}

#[derive(Clone, Debug, thiserror::Error)]
#[error("the state machine can't apply entry {index}: {reason}")]
pub(crate) struct ApplyError {
    index: LogIndex,
    reason: String,
}

/// All open sessions. They are part of the replicated state: servers that have applied the same
/// entries have equal tables, except for lost answers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct SessionTable {
    /// Latest cluster time in the applied entries.
    time: ClusterTime,
    open: BTreeMap<SessionId, Session>,
}

/// An open session.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Session {
    /// The session expires if it is unused for longer than this.
    pub timeout: Duration,
    /// Cluster time at which it was last used.
    pub used: ClusterTime,
    /// The client has acknowledged all serial numbers below this one. Their answers were discarded.
    pub acknowledged: SerialNumber,
    /// The executed commands by serial number, with their answers. `None` if the answer is lost.
    pub answers: BTreeMap<SerialNumber, Option<Bytes>>,
}

/// Effect of applying an entry.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Execution {
    /// None: the entry contains no command.
    Nothing,
    /// The command was executed and returned this answer.
    Executed(Bytes),
    /// The command had already been executed. This is the stored answer.
    Repeated(Bytes),
    /// A session was opened.
    Opened(SessionId),
    /// A session was closed.
    Closed(SessionId),
    /// The cluster time advanced, and these sessions expired.
    Expired(Vec<SessionId>),
    /// The command was not executed.
    Refused(SessionRefusal),
    /// The command had already been executed, but this server does not have its answer.
    AnswerLost,
}

/// Why a command was not executed, or a session not closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, thiserror::Error)]
pub enum SessionRefusal {
    /// The session was closed, has expired, or never existed.
    #[error("this session is not open, so the command might have been executed before")]
    NoSession,
    /// The client has already acknowledged the answer to this command.
    #[error("the client acknowledged the answer, so it was deleted")]
    Acknowledged,
    /// Too many commands of the session are not acknowledged.
    #[error("{WINDOW} answers of the session are not acknowledged")]
    WindowFull,
}

/// Whether serial numbers are checked. The check is disabled only in lessons and tests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SerialCheck {
    /// A repeated command gets the stored answer.
    Kept,
    /// A repeated command is executed again.
    Broken,
}

impl<M: StateMachine> Sessions<M> {
    /// Creates a state machine without open sessions.
    pub fn around(machine: M) -> Self {
        Self::with(machine, SessionTable::default())
    }

    /// Creates a state machine with the sessions of a snapshot.
    pub fn with(machine: M, table: SessionTable) -> Self {
        Self {
            machine,
            table,
            again: BTreeSet::new(),
            failure: None,
            applying: None,
            answer_file: None,
        }
    }

    /// Restores the sessions, and the state machine from its serialized state.
    ///
    /// # Errors
    ///
    /// Returns the error of the state machine.
    pub fn restore(&mut self, table: SessionTable, state: &mut dyn Read) -> Result<(), RestoreError> {
        self.machine.restore(state)?;
        self.table = table;
        self.again.clear();
        Ok(())
    }

    /// Restores the sessions. The state machine already has its state.
    pub(crate) fn restore_table(&mut self, table: SessionTable) {
        self.table = table;
    }

    pub(crate) fn keep_answers_in(&mut self, file: SessionAnswerFile) {
        self.answer_file = Some(Arc::new(file));
    }

    /// Returns the state machine.
    pub fn machine(&self) -> &M {
        &self.machine
    }

    /// Returns the state machine for modification, for example to take snapshots.
    pub fn machine_mut(&mut self) -> &mut M {
        &mut self.machine
    }

    /// Returns the open sessions.
    pub fn table(&self) -> &SessionTable {
        &self.table
    }

    /// Returns the indices of entries that were executed although their serial numbers were already
    /// executed. Empty unless the check was disabled.
    pub fn executed_again(&self) -> &BTreeSet<LogIndex> {
        &self.again
    }

    /// Returns the entry at which the state machine has panicked, if it has.
    #[cfg(feature = "simulation")]
    pub(crate) fn panicked_at(&self) -> Option<LogIndex> {
        self.applying
    }

    /// Returns an error if the state machine has failed to apply an entry.
    #[inline]
    pub(crate) fn check_not_failed(&self) -> Result<(), RestoreError> {
        match &self.failure {
            None => Ok(()),
            Some(failure) => Err(io::Error::other(failure.clone()).into()),
        }
    }

    /// Applies the entry at an index. If the state machine [fails](StateMachine::try_apply), this entry
    /// and all later ones have no effect.
    #[inline]
    pub fn apply(&mut self, index: LogIndex, payload: &Payload, check: SerialCheck) -> Execution {
        if self.failure.is_some() {
            return Execution::Nothing;
        }

        // If the state machine panics, `applying` stays set, and names the entry.
        self.applying = Some(index);
        let execution = self.execute(index, payload, check);
        self.applying = None;

        execution.unwrap_or_else(|error| self.record_failure(index, &error))
    }

    /// Applies entries whose results are not needed.
    pub(crate) fn apply_all(&mut self, entries: &Entries, check: SerialCheck) {
        for (index, entry) in entries.iter() {
            self.apply(index, &entry.payload, check);
        }
    }

    #[cold]
    fn record_failure(&mut self, index: LogIndex, error: &io::Error) -> Execution {
        let reason = error.to_string();
        self.failure = Some(ApplyError { index, reason });
        Execution::Nothing
    }

    #[inline]
    fn execute(&mut self, index: LogIndex, payload: &Payload, check: SerialCheck) -> io::Result<Execution> {
        Ok(match payload {
            Payload::Noop | Payload::Configuration(_) => Execution::Nothing,
            Payload::Command(command) => {
                let answer = apply_command(&mut self.machine, index, self.table.time, command)?;
                answer.map_or(Execution::AnswerLost, Execution::Executed)
            }
            Payload::OpenSession { timeout } => Execution::Opened(self.table.open(index, *timeout)),
            Payload::CloseSession(session) => self.table.close(*session),
            Payload::ClusterTime(time) => self.apply_time(index, *time),
            Payload::SessionCommand(request) => self.apply_session_command(index, request, check)?,
        })
    }

    // Keeps the code for a plain command small enough to be inlined into the loops over entries.
    #[inline(never)]
    fn apply_time(&mut self, index: LogIndex, time: ClusterTime) -> Execution {
        let expired = self.table.advance_time_and_expire_sessions(time);
        advance_time(&mut self.machine, index, self.table.time);
        if expired.is_empty() {
            Execution::Nothing
        } else {
            Execution::Expired(expired)
        }
    }

    /// Executes a command of a session, unless it is a repetition or the session refuses it.
    #[inline(never)]
    fn apply_session_command(
        &mut self,
        index: LogIndex,
        request: &SessionCommand,
        check: SerialCheck,
    ) -> io::Result<Execution> {
        let time = self.table.time;
        let session = match self.table.touch_session_and_drop_acked(request) {
            Ok(session) => session,
            Err(refusal) => return Ok(Execution::Refused(refusal)),
        };

        match session.answers.get(&request.serial) {
            Some(answer) if check == SerialCheck::Kept => {
                return Ok(answer.clone().map_or(Execution::AnswerLost, Execution::Repeated));
            }
            // The check is switched off, so the repetition is executed again.
            Some(_) => {
                self.again.insert(index);
            }
            None if session.answers.len() >= WINDOW => {
                return Ok(Execution::Refused(SessionRefusal::WindowFull));
            }
            None => {}
        }

        let key = (request.session, request.serial);
        let mut answer_file = self.answer_file.as_mut().and_then(Arc::get_mut);
        let mut answer = apply_command(&mut self.machine, index, time, &request.command)?;
        if answer.is_none() {
            // The state on disk has contained this command since before the restart.
            answer = match answer_file.as_mut().and_then(|file| file.take_earlier(key)) {
                Some(recorded) => Some(recorded),
                None => self.machine.stored_answer(index, &request.command)?,
            };
        }
        session.answers.insert(request.serial, answer.clone());
        let Some(answer) = answer else {
            return Ok(Execution::AnswerLost);
        };

        // Record the answer unless the state on disk has later commands. That includes the last skipped
        // command, because a crash can have come between that command and its record.
        let applied = self.machine.applied();
        let is_on_disk = applied > LogIndex::GENESIS;
        if let Some(file) = answer_file
            && is_on_disk
            && index >= applied
        {
            file.append(key, &answer, &self.table)?;
        }
        Ok(Execution::Executed(answer))
    }
}

impl SessionTable {
    /// Returns the latest cluster time in the applied entries.
    pub fn time(&self) -> ClusterTime {
        self.time
    }

    /// True if no session is open.
    pub fn is_empty(&self) -> bool {
        self.open.is_empty()
    }

    /// Returns an empty table with the same cluster time.
    pub(crate) fn without_sessions(&self) -> Self {
        Self {
            time: self.time,
            open: BTreeMap::new(),
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.open.len()
    }

    /// Iterates over the open sessions.
    pub fn iter(&self) -> impl Iterator<Item = (SessionId, &Session)> {
        self.open.iter().map(|(id, session)| (*id, session))
    }

    /// Opens a session. Its ID is the index of the entry that opens it, so IDs are unique.
    fn open(&mut self, index: LogIndex, timeout: Duration) -> SessionId {
        let id = SessionId::new(index.number());
        let session = Session {
            timeout,
            used: self.time,
            acknowledged: SerialNumber::new(1),
            answers: BTreeMap::new(),
        };
        self.open.insert(id, session);
        id
    }

    /// Closes a session and discards its answers. Changes nothing if the session is not open, so a
    /// repeated request is harmless.
    fn close(&mut self, session: SessionId) -> Execution {
        match self.open.remove(&session) {
            Some(_) => Execution::Closed(session),
            None => Execution::Refused(SessionRefusal::NoSession),
        }
    }

    /// Advances the cluster time, which never decreases. Removes and returns the sessions that have
    /// expired.
    fn advance_time_and_expire_sessions(&mut self, time: ClusterTime) -> Vec<SessionId> {
        self.time = self.time.max(time);
        let now = self.time;
        let mut expired = Vec::new();
        self.open.retain(|id, session| {
            let is_expired = now.since(session.used) > session.timeout;
            if is_expired {
                expired.push(*id);
            }
            !is_expired
        });
        expired
    }

    /// Marks the session of a command as used, and discards the answers that the client acknowledged.
    /// Fails if the session is not open, or if the command itself is already acknowledged.
    fn touch_session_and_drop_acked(
        &mut self,
        request: &SessionCommand,
    ) -> Result<&mut Session, SessionRefusal> {
        let session = self.open.get_mut(&request.session);
        let session = session.ok_or(SessionRefusal::NoSession)?;
        session.used = self.time;
        if request.serial < session.acknowledged {
            return Err(SessionRefusal::Acknowledged);
        }

        // A client can't acknowledge the answer to the command that it is sending.
        let acknowledged = request.acknowledged.min(request.serial);
        session.acknowledged = session.acknowledged.max(acknowledged);
        while let Some(oldest) = session.answers.first_entry()
            && *oldest.key() < session.acknowledged
        {
            oldest.remove();
        }
        Ok(session)
    }
}

#[cfg(test)]
mod tests;
