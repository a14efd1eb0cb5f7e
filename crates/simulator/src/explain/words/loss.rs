//! Tells a violation by what a client loses, e.g. `x=2 was confirmed, and the new leader S3 lacks it`.
//!
//! Each function returns a sentence and a form for a narrow pane.

use raft_consensus::types::{LogIndex, NodeId, Payload};

use crate::check::{Property, Violation};
use crate::explain::memory::NarratorMemory;
use crate::explain::memory::applied::AppliedWrite;
use crate::explain::narrator::Wording;
use crate::explain::phrases::{choose_form, join_with_and};
use crate::explain::wordings::Wordings;
use crate::playground::names::ServerName;

/// Describes what a violation costs the clients.
///
/// Returns `None` if no client can notice it, or if the check's own sentence says more.
pub(crate) fn describe_client_loss(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    violation: &Violation,
) -> Option<Wordings> {
    // The log of another implementation does not say what its clients were told.
    if memory.are_disks_unknown {
        return None;
    }

    let loss = LossWriter {
        memory,
        wording,
        server: wording.names.of(*violation.nodes.first()?),
    };
    let forms = match (violation.property, &violation.indices[..]) {
        (Property::ElectionSafety, _) => loss
            .describe_second_cluster(&violation.nodes)
            .or_else(|| loss.describe_two_leaders(violation))?,
        (Property::LeaderCompleteness, &[missing]) => loss
            .describe_second_cluster(&violation.nodes)
            .unwrap_or_else(|| loss.describe_incomplete_leader(missing)),
        // A mistake of a state machine has no terms, and its sentence shows the states.
        (Property::StateMachineSafety, &[index]) if !violation.terms.is_empty() => {
            loss.describe_conflicting_commit(index)
        }
        (Property::ReadsSeeAcknowledged, []) => loss.describe_unconfirmed_leadership(),
        (Property::ReadsSeeAcknowledged, _) => loss.describe_old_read(),
        (Property::ExactlyOnce, &[first, second]) => loss.describe_second_execution(first, second),
        (Property::ExactlyOnce, &[index]) => loss.describe_disputed_execution(index),
        (Property::RefusedHasNoEffect, &[index]) => loss.describe_surplus_execution(index),
        (Property::ClientsSeeOneLog, &[index, _]) => loss.describe_write_out_of_order(index),
        (Property::ClientsSeeOneLog, _) if !wording.machine_vtable.is_custom_machine() => {
            loss.describe_wrong_state()
        }
        _ => return None,
    };
    Some(forms.into())
}

struct LossWriter<'a> {
    memory: &'a NarratorMemory,
    wording: Wording<'a>,
    /// The server that has caused the violation.
    server: ServerName<'a>,
}

impl LossWriter<'_> {
    /// Returns a write from the index `first` on that a server lacks. A confirmed one is preferred.
    fn find_missing_write(&self, server: NodeId, first: LogIndex) -> Option<&AppliedWrite> {
        let writes = self.memory.applied.list_writes_from(first);
        writes
            .filter(|write| !self.memory.may_log_have(server, write.position))
            .min_by_key(|write| !write.is_confirmed)
    }

    /// Returns the write that the server has applied at an index.
    fn find_own_write(&self, index: LogIndex) -> Option<&AppliedWrite> {
        // After wipes, two writes can have the same index and term.
        let entry = self.memory.entry(self.server.id, index)?;
        let writes = self.memory.applied.list_writes_from(index);
        writes
            .take_while(|write| write.position.index == index)
            .find(|write| write.position.term == entry.term && write.payload == entry.payload)
    }

    /// Returns e.g. `x=2`, or `None` if the server's entry at this index is not a known write.
    fn name_own_write(&self, index: LogIndex) -> Option<String> {
        let payload = &self.memory.entry(self.server.id, index)?.payload;
        payload.command()?;
        Some(self.wording.describe_payload(payload))
    }

    fn name_write(&self, write: &AppliedWrite) -> String {
        self.wording.describe_payload(&write.payload)
    }

    /// Returns `x=2 was confirmed`, or `x=2 was committed` if its client has got no answer.
    fn describe_write_status(&self, write: &AppliedWrite) -> String {
        let status = if write.is_confirmed {
            "confirmed"
        } else {
            "committed"
        };
        format!("{} was {status}", self.name_write(write))
    }

    /// Returns `x=2 was confirmed` and `x=2`. Without a write, both texts are about the entry at `index`.
    fn describe_write_or_entry(&self, write: Option<&AppliedWrite>, index: LogIndex) -> (String, String) {
        match write {
            Some(write) => (self.describe_write_status(write), self.name_write(write)),
            None => (format!("Entry {index} was committed"), format!("entry {index}")),
        }
    }

    /// Describes a leader that only servers outside the cluster have elected, if `leaders` has one.
    fn describe_second_cluster(&self, leaders: &[NodeId]) -> Option<[String; 2]> {
        let members = self.memory.applied.members()?;
        let (leader, voters) = leaders.iter().find_map(|&leader| {
            let win = self
                .memory
                .elections
                .wins()
                .rfind(|win| win.candidate == leader)?;
            let voters = win.counted_voters();
            let are_outsiders = !voters.is_empty() && !voters.iter().any(|id| members.is_member(*id));
            are_outsiders.then_some((leader, voters))
        })?;

        let servers = join_with_and(voters.iter().map(|id| self.wording.names.of(*id)));
        let verb = choose_form(voters.len(), "forms", "form");
        let second_cluster = format!("{servers} {verb} a second cluster");
        let sentence = match self.find_missing_write(leader, LogIndex::GENESIS) {
            Some(write) => format!(
                "{}, and {second_cluster} without it",
                self.describe_write_status(write)
            ),
            None => second_cluster.clone(),
        };
        Some([sentence, second_cluster])
    }

    fn describe_two_leaders(&self, violation: &Violation) -> Option<[String; 2]> {
        let second = self.server;
        let first = self.wording.names.of(*violation.nodes.get(1)?);
        let term = violation.terms.first()?;
        Some([
            format!("Term {term} has two leaders, {first} and {second}"),
            format!("Term {term} has two leaders"),
        ])
    }

    fn describe_incomplete_leader(&self, first_missing: LogIndex) -> [String; 2] {
        let leader = self.server;
        let missing = self.find_missing_write(leader.id, first_missing);
        let (status, name) = self.describe_write_or_entry(missing, first_missing);
        [
            format!("{status}, and the new leader {leader} lacks it"),
            format!("The new leader lacks {name}"),
        ]
    }

    fn describe_conflicting_commit(&self, index: LogIndex) -> [String; 2] {
        let server = self.server;
        let own_write = self.find_own_write(index);

        // A write at the index of the conflict says more than a later one.
        let missing = self.find_missing_write(server.id, index);
        let Some(missing) = missing.filter(|write| write.position.index == index || own_write.is_none())
        else {
            let (status, name) = self.describe_write_or_entry(own_write, index);
            return [
                format!("{status}, although another entry was committed in its place"),
                format!("Two logs conflict at {name}"),
            ];
        };

        let conflict = match self.name_own_write(index) {
            _ if missing.position.index != index => "a log without it".to_owned(),
            Some(rival) => format!("{rival} in its place"),
            None => "another entry in its place".to_owned(),
        };
        [
            format!(
                "{}, and {server} has committed {conflict}",
                self.describe_write_status(missing)
            ),
            format!("{server} commits without {}", self.name_write(missing)),
        ]
    }

    fn describe_unconfirmed_leadership(&self) -> [String; 2] {
        [
            format!(
                "{} has allowed a read without a majority, so the answer can be old",
                self.server
            ),
            "A read had no majority".to_owned(),
        ]
    }

    fn describe_old_read(&self) -> [String; 2] {
        let server = self.server;
        let applied = &self.memory.applied;
        let missed = applied.missed_by_read.and_then(|index| {
            let write = applied.list_writes_from(index).next();
            write.filter(|write| write.position.index == index)
        });

        match missed {
            Some(write) => [
                format!(
                    "{}, and the read at {server} has missed it",
                    self.describe_write_status(write)
                ),
                format!("The read has missed {}", self.name_write(write)),
            ],
            None => [
                format!("{server} has answered a read from an old state"),
                "The read saw an old state".to_owned(),
            ],
        }
    }

    /// Describes a command at `second` whose session had executed it, or was closed, at `first`.
    fn describe_second_execution(&self, first: LogIndex, second: LogIndex) -> [String; 2] {
        let command = self.name_command(second);
        let first_entry = self.memory.entry(self.server.id, first);
        let is_closed = first_entry.is_some_and(|entry| matches!(entry.payload, Payload::CloseSession(_)));
        let is_executed = self.find_own_write(second).is_some_and(|write| write.is_executed);

        if is_closed {
            [
                format!("{command} has taken effect, although its session was closed"),
                format!("{command} ran too late"),
            ]
        } else if is_executed && first != second {
            [
                format!("{command} was meant to take effect once, and has done so twice"),
                format!("{command} took effect twice"),
            ]
        } else {
            [
                format!("{command} has two different answers"),
                format!("{command} has two answers"),
            ]
        }
    }

    fn describe_disputed_execution(&self, index: LogIndex) -> [String; 2] {
        let command = self.name_command(index);
        [
            format!(
                "{command} has a different effect on {} than on another server",
                self.server
            ),
            "Two servers disagree".to_owned(),
        ]
    }

    fn describe_surplus_execution(&self, index: LogIndex) -> [String; 2] {
        let command = self.name_command(index);
        [
            format!("{command} has taken effect more often than its client can expect"),
            format!("{command} took effect too often"),
        ]
    }

    fn describe_write_out_of_order(&self, index: LogIndex) -> [String; 2] {
        let write = self
            .name_own_write(index)
            .unwrap_or_else(|| "a request".to_owned());
        [
            format!(
                "{} has confirmed {write} without an entry that clients already knew",
                self.server
            ),
            "A write is out of order".to_owned(),
        ]
    }

    fn describe_wrong_state(&self) -> [String; 2] {
        let server = self.server;
        [
            format!(
                "{server} has another state than the committed entries give, so its answers can be wrong"
            ),
            format!("{server} has a wrong state"),
        ]
    }

    /// Names the server's entry at an index as the subject of a sentence.
    fn name_command(&self, index: LogIndex) -> String {
        self.name_own_write(index)
            .unwrap_or_else(|| "A request".to_owned())
    }
}
