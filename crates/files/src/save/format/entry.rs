//! Log entries in a save: `3` for a no-op of term 3, `(3, "x=1")` for a command, and
//! `(term: 3, members: (voters: [1, 2, 3], learners: [4]))` for a configuration.

use std::fmt;

use raft_consensus::types::{
    ClusterTime, Entry, JoinToken, NodeId, Payload, SerialNumber, SessionCommand, SessionId, Term,
    VirtualTime,
};
use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::super::scalar::{List, Seconds, TextOrBytes, is_default};
use super::{MANY, NODES_MOST};

#[derive(Clone, Debug, PartialEq)]
pub(in crate::save) struct EntryFile {
    pub(in crate::save) term: Term,
    pub(in crate::save) payload: PayloadFile,
}

/// Content of an entry. A configuration is checked later, when the position of its node is known.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::save) enum PayloadFile {
    Members(ConfigurationFile),
    Other(Payload),
}

/// A command in a session.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Guarded", deny_unknown_fields)]
pub(in crate::save) struct SessionCommandFile {
    /// Index of the entry that opened the session.
    pub(in crate::save) session: SessionId,
    /// Number of the command in its session.
    pub(in crate::save) serial: SerialNumber,
    /// The client has received the answers to all lower serial numbers. By default none.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) acknowledged: Option<SerialNumber>,
    /// The command.
    pub(in crate::save) command: TextOrBytes,
}

/// A configuration.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Members", deny_unknown_fields)]
pub(in crate::save) struct ConfigurationFile {
    /// The voters.
    pub(in crate::save) voters: List<NodeId, NODES_MOST>,
    /// Voters before the change, in a joint configuration.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) outgoing: Option<List<NodeId, NODES_MOST>>,
    /// The learners.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) learners: List<NodeId, NODES_MOST>,
    /// Highest ID ever assigned. By default the highest in the configuration.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) last_id: Option<NodeId>,
    /// Tokens of joined servers, with their IDs.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) joined: List<(JoinToken, NodeId), MANY>,
}

/// An entry that is written with field names.
#[derive(Default, Serialize, Deserialize)]
#[serde(rename = "Entry", deny_unknown_fields)]
struct EntryFields {
    /// Term of the entry.
    term: Term,
    /// A new configuration.
    #[serde(default, skip_serializing_if = "is_default")]
    members: Option<ConfigurationFile>,
    /// Opens a session with this timeout.
    #[serde(default, skip_serializing_if = "is_default")]
    open_session: Option<Seconds>,
    /// Closes this session.
    #[serde(default, skip_serializing_if = "is_default")]
    close_session: Option<SessionId>,
    /// A command in a session.
    #[serde(default, skip_serializing_if = "is_default")]
    guarded: Option<SessionCommandFile>,
    /// The cluster's time, by which sessions expire.
    #[serde(default, skip_serializing_if = "is_default")]
    time: Option<Seconds>,
}

impl EntryFields {
    /// Returns the content. Returns `None` unless exactly one kind of content is given.
    fn payload(self) -> Option<PayloadFile> {
        let opened = self.open_session.map(|timeout| Payload::OpenSession {
            timeout: timeout.duration(),
        });
        let time = self
            .time
            .map(|time| ClusterTime::from_nanos(time.instant().nanos()));
        let guarded = self.guarded.map(SessionCommand::from);
        let others = [
            opened,
            self.close_session.map(Payload::CloseSession),
            guarded.map(Payload::SessionCommand),
            time.map(Payload::ClusterTime),
        ];
        let others = others.into_iter().flatten().map(PayloadFile::Other);
        let mut carried = others.chain(self.members.map(PayloadFile::Members));
        let first = carried.next();
        first.filter(|_| carried.next().is_none())
    }
}

impl From<&Entry> for EntryFile {
    fn from(Entry { term, payload }: &Entry) -> Self {
        let payload = PayloadFile::Other(payload.clone());
        Self { term: *term, payload }
    }
}

impl Serialize for EntryFile {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut fields = EntryFields {
            term: self.term,
            ..EntryFields::default()
        };
        match &self.payload {
            PayloadFile::Members(members) => fields.members = Some(members.clone()),
            PayloadFile::Other(payload) => match payload {
                Payload::Noop => return self.term.serialize(serializer),
                Payload::Command(command) => {
                    return (self.term, TextOrBytes(command.clone())).serialize(serializer);
                }
                Payload::Configuration(configuration) => fields.members = Some((&**configuration).into()),
                Payload::OpenSession { timeout } => fields.open_session = Some(Seconds::of(*timeout)),
                Payload::CloseSession(session) => fields.close_session = Some(*session),
                Payload::SessionCommand(guarded) => fields.guarded = Some(guarded.into()),
                Payload::ClusterTime(time) => {
                    fields.time = Some(Seconds::at(VirtualTime::from_nanos(time.nanos())));
                }
            },
        }
        fields.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for EntryFile {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(EntryVisitor)
    }
}

struct EntryVisitor;

impl<'de> Visitor<'de> for EntryVisitor {
    type Value = EntryFile;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(
            "an entry: its term alone for a no-op, (term, \"command\"), or (term: 2, members: (voters: [1, 2]))",
        )
    }

    fn visit_u64<E>(self, number: u64) -> Result<EntryFile, E> {
        let term = Term::new(number);
        let payload = PayloadFile::Other(Payload::Noop);
        Ok(EntryFile { term, payload })
    }

    fn visit_seq<A: SeqAccess<'de>>(self, sequence: A) -> Result<EntryFile, A::Error> {
        let (term, TextOrBytes(command)) = Deserialize::deserialize(SeqAccessDeserializer::new(sequence))?;
        let payload = PayloadFile::Other(Payload::Command(command));
        Ok(EntryFile { term, payload })
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<EntryFile, A::Error> {
        let fields = EntryFields::deserialize(MapAccessDeserializer::new(map))?;
        let term = fields.term;
        let one_thing =
            "besides its term an entry has one of members, open_session, close_session, guarded, time";
        let payload = fields
            .payload()
            .ok_or_else(|| serde::de::Error::custom(one_thing))?;
        Ok(EntryFile { term, payload })
    }
}
