//! Converts entries and configurations.

use std::collections::BTreeSet;

use raft_consensus::types::{
    Configuration, Entries, Entry, LogPosition, NodeId, Payload, SerialNumber, SessionCommand, Term,
};

use super::{MemberCount, SaveProblem, collect_unique_map, collect_unique_set, ensure};
use crate::save::format::{ConfigurationFile, EntryFile, PayloadFile, SessionCommandFile};
use crate::save::scalar::List;

/// Rejects entries after `base` whose terms decrease. A run with a broken rule can produce such
/// entries, so only the hand-written parts of a save get this check.
pub(in crate::save) fn check_order_of_terms(
    files: &[EntryFile],
    base: LogPosition,
) -> Result<(), SaveProblem> {
    let mut previous = base;
    for &EntryFile { term, .. } in files {
        let index = previous.index.next();
        if term < previous.term {
            return Err(SaveProblem(format!(
                "terms in a log never go down, but entry {} is of term {} and entry {index} of term {term}",
                previous.index, previous.term
            )));
        }
        previous = LogPosition::new(index, term);
    }
    Ok(())
}

/// Converts the entries that follow `base` in a log. Terms must be at least 1.
pub(in crate::save) fn build_entries<const LIMIT: usize>(
    files: List<EntryFile, LIMIT>,
    base: LogPosition,
) -> Result<Entries, SaveProblem> {
    let first_index = base.index.next();
    let mut index = first_index;
    let mut entries = Vec::new();
    for EntryFile { term, payload } in files {
        ensure(
            term > Term::default(),
            format!("entry {index} is of term 0, and terms begin with 1"),
        )?;

        let payload = match payload {
            PayloadFile::Members(members) => Payload::Configuration(build_configuration(&members)?.into()),
            PayloadFile::Other(payload) => payload,
        };
        entries.push(Entry { term, payload });
        index = index.next();
    }
    Ok(Entries::new(first_index, entries))
}

impl From<SessionCommandFile> for SessionCommand {
    fn from(file: SessionCommandFile) -> Self {
        Self {
            session: file.session,
            serial: file.serial,
            acknowledged: file.acknowledged.unwrap_or(SerialNumber::new(1)),
            command: file.command.0,
        }
    }
}

/// Validates and converts a configuration, e.g. `(voters: [1, 2, 3], learners: [4])`.
pub(in crate::save) fn build_configuration(file: &ConfigurationFile) -> Result<Configuration, SaveProblem> {
    let voters = build_member_set(&file.voters)?;
    let outgoing = match &file.outgoing {
        Some(ids) => Some(build_member_set(ids)?),
        None => None,
    };
    let learners = build_member_set(&file.learners)?;
    let joined_pairs = file
        .joined
        .iter()
        .map(|&(token, id)| Ok((token, MemberCount::check_possible_id(id)?)));
    let joined = collect_unique_map(joined_pairs, |token| {
        format!("two servers joined with the token {token}")
    })?;

    ensure(!voters.is_empty(), "a configuration needs at least one voter")?;
    ensure(
        voters.is_disjoint(&learners),
        "in a configuration a server is a voter or a learner, not both",
    )?;

    // `last_id` is set afterwards, because its default and its minimum depend on the other fields.
    let mut configuration = Configuration {
        voters,
        outgoing,
        learners,
        last_id: NodeId::default(),
        joined,
    };
    let highest_id = highest_node_id(&configuration);
    configuration.last_id = file.last_id.unwrap_or(highest_id);
    ensure(
        configuration.last_id >= highest_id,
        format!(
            "`last_id` is the highest id ever given: {} at least",
            highest_id.number()
        ),
    )?;
    Ok(configuration)
}

/// Collects the voters or the learners of a configuration. Rejects duplicates, and IDs beyond the
/// maximum cluster size.
fn build_member_set(ids: &[NodeId]) -> Result<BTreeSet<NodeId>, SaveProblem> {
    let checked_ids = ids.iter().copied().map(MemberCount::check_possible_id);
    collect_unique_set(checked_ids, |id| format!("{id} is twice in a configuration"))
}

/// Returns the highest ID among a configuration's members and the servers that have joined.
pub(in crate::save) fn highest_node_id(configuration: &Configuration) -> NodeId {
    let member_ids = configuration.members().into_iter();
    let joined_ids = configuration.joined.values().copied();
    member_ids.chain(joined_ids).max().unwrap_or_default()
}
