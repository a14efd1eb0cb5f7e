//! The narrator's memory of what servers have applied, and what clients were told about it.
//!
//! A server's own log is not enough for that, because a violation can erase an entry from every log.

use std::collections::BTreeMap;
use std::sync::Arc;

use raft_consensus::types::{Configuration, LogIndex, LogPosition, Payload, Term};
use raft_server::machine::Execution;

use crate::playground::AnswerVerdict;

/// Maximum number of remembered writes.
const WRITES_KEPT: usize = 256;

/// A client's command that some server has applied.
#[derive(Clone, Debug)]
pub(crate) struct AppliedWrite {
    pub(crate) position: LogPosition,
    pub(crate) payload: Payload,
    /// False if no state machine has got the command, because a session kept it back.
    pub(crate) is_executed: bool,
    /// True if its client was told that it took effect.
    pub(crate) is_confirmed: bool,
}

/// The latest applied writes and members. After a violation, one index can have several writes.
#[derive(Clone, Debug, Default)]
pub(crate) struct AppliedEntries {
    writes: BTreeMap<(LogIndex, Term), AppliedWrite>,
    /// The applied configuration with the highest index.
    members: Option<(LogIndex, Arc<Configuration>)>,
    /// The entry that the latest old read has missed, if that is known.
    pub(crate) missed_by_read: Option<LogIndex>,
}

impl AppliedEntries {
    pub(super) fn record_applied(&mut self, position: LogPosition, payload: &Payload, execution: &Execution) {
        if let Payload::Configuration(members) = payload
            && self
                .members
                .as_ref()
                .is_none_or(|(index, _)| *index < position.index)
        {
            self.members = Some((position.index, Arc::clone(members)));
        }
        if payload.command().is_none() {
            return;
        }

        let write = self.writes.entry((position.index, position.term));
        let write = write.or_insert_with(|| AppliedWrite {
            position,
            payload: payload.clone(),
            is_executed: false,
            is_confirmed: false,
        });
        write.is_executed |= matches!(execution, Execution::Executed(_));
        if self.writes.len() > WRITES_KEPT {
            self.writes.pop_first();
        }
    }

    pub(super) fn record_confirmation(&mut self, position: LogPosition) {
        if let Some(write) = self.writes.get_mut(&(position.index, position.term)) {
            write.is_confirmed = true;
        }
    }

    pub(super) const fn record_verdict(&mut self, verdict: AnswerVerdict) {
        if let AnswerVerdict::Old { missed } = verdict {
            self.missed_by_read = missed;
        }
    }

    /// Returns the remembered writes from the index `first` on, in the order of the log.
    pub(crate) fn list_writes_from(&self, first: LogIndex) -> impl Iterator<Item = &AppliedWrite> {
        let writes = self.writes.range((first, Term::default())..);
        writes.map(|(_, write)| write)
    }

    /// Returns the latest applied configuration, or `None` if the members have never changed.
    pub(crate) fn members(&self) -> Option<&Configuration> {
        self.members.as_ref().map(|(_, members)| &**members)
    }
}
