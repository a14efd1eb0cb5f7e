//! Converts entries and configurations.

use std::collections::BTreeSet;

use raft_consensus::types::{
    Configuration, Entries, Entry, LogPosition, NodeId, Payload, SerialNumber, SessionCommand, Term,
};

use super::{MemberCount, SaveProblem, each_once, each_pair_once, ensure};
use crate::save::format::{ConfigurationFile, EntryFile, PayloadFile, SessionCommandFile};
use crate::save::scalar::List;

/// Converts the entries after a position. Terms must be at least 1 and must not decrease.
pub(in crate::save) fn entries_of<const MOST: usize>(
    files: List<EntryFile, MOST>,
    previous: LogPosition,
) -> Result<Entries, SaveProblem> {
    let first = previous.index.next();
    let mut before = previous;
    let mut entries = Vec::new();
    for EntryFile { term, payload } in files {
        let here = LogPosition::new(before.index.next(), term);
        ensure(
            here.term >= before.term,
            format!(
                "terms in a log never go down, but entry {} is of term {} and entry {} of term {}",
                before.index, before.term, here.index, here.term
            ),
        )?;
        ensure(
            here.term > Term::default(),
            format!("entry {} is of term 0, and terms begin with 1", here.index),
        )?;
        let payload = match payload {
            PayloadFile::Members(members) => Payload::Configuration(configuration_of(&members)?.into()),
            PayloadFile::Other(payload) => payload,
        };
        entries.push(Entry { term, payload });
        before = here;
    }
    Ok(Entries::new(first, entries))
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

/// Converts a configuration. Each server must be possible, and must be listed once.
pub(in crate::save) fn configuration_of(file: &ConfigurationFile) -> Result<Configuration, SaveProblem> {
    let ids = |ids: &[NodeId]| -> Result<BTreeSet<NodeId>, SaveProblem> {
        let ids = ids.iter().copied().map(MemberCount::possible);
        each_once(ids, |id| format!("{id} is twice in a configuration"))
    };
    let joined = file.joined.iter();
    let joined = joined.map(|(token, id)| Ok((*token, MemberCount::possible(*id)?)));
    let mut configuration = Configuration {
        voters: ids(&file.voters)?,
        outgoing: file.outgoing.as_ref().map(|outgoing| ids(outgoing)).transpose()?,
        learners: ids(&file.learners)?,
        last_id: NodeId::default(),
        joined: each_pair_once(joined, |token| {
            format!("two servers joined with the token {token}")
        })?,
    };
    ensure(
        !configuration.voters.is_empty(),
        "a configuration needs at least one voter",
    )?;
    ensure(
        configuration.voters.is_disjoint(&configuration.learners),
        "in a configuration a server is a voter or a learner, not both",
    )?;
    let highest = highest_id(&configuration);
    configuration.last_id = file.last_id.unwrap_or(highest);
    ensure(
        configuration.last_id >= highest,
        format!(
            "`last_id` is the highest id ever given: {} at least",
            highest.number()
        ),
    )?;
    Ok(configuration)
}

/// Returns the highest ID in a configuration.
pub(in crate::save) fn highest_id(configuration: &Configuration) -> NodeId {
    let joined = configuration.joined.values().copied();
    let named = configuration.members().into_iter().chain(joined);
    named.max().unwrap_or_default()
}
