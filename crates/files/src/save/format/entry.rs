//! Log entries in a save: `3` for a no-op of term 3, `(3, "x=1")` for a command, and
//! `(term: 3, members: (voters: [1, 2, 3], learners: [4]))` for a configuration.

use std::fmt;

use raft_consensus::types::{
    ClusterTime, Entry, JoinToken, NodeId, Payload, SerialNumber, SessionId, Term, VirtualTime,
};
use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::super::scalar::{List, Seconds, TextOrBytes, is_default};
use super::{LIST_LENGTH_MAX, NODES_MAX};

/// A log entry, in any of the three notations above.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::save) struct EntryFile {
    pub(in crate::save) term: Term,
    pub(in crate::save) payload: PayloadFile,
}

/// Payload of an entry. A configuration is validated later, so that an error can name its server.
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
    pub(in crate::save) voters: List<NodeId, NODES_MAX>,
    /// Voters before the change, in a joint configuration.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) outgoing: Option<List<NodeId, NODES_MAX>>,
    /// The learners.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) learners: List<NodeId, NODES_MAX>,
    /// Highest ID ever assigned. By default the highest in the configuration.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) last_id: Option<NodeId>,
    /// Tokens of joined servers, with their IDs.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) joined: List<(JoinToken, NodeId), LIST_LENGTH_MAX>,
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
    /// Returns the entry's payload, or `None` unless exactly one payload field is set.
    fn into_payload(self) -> Option<PayloadFile> {
        let open_session = self.open_session.map(|timeout| Payload::OpenSession {
            timeout: timeout.duration(),
        });
        let close_session = self.close_session.map(Payload::CloseSession);
        let session_command = self
            .guarded
            .map(|command| Payload::SessionCommand(command.into()));
        let cluster_time = self
            .time
            .map(|time| Payload::ClusterTime(ClusterTime::from_nanos(time.to_virtual_time().nanos())));

        let payload_fields = [
            open_session.map(PayloadFile::Other),
            close_session.map(PayloadFile::Other),
            session_command.map(PayloadFile::Other),
            cluster_time.map(PayloadFile::Other),
            self.members.map(PayloadFile::Members),
        ];
        let mut payloads = payload_fields.into_iter().flatten();
        match (payloads.next(), payloads.next()) {
            (Some(only_payload), None) => Some(only_payload),
            _ => None,
        }
    }
}

impl From<&Entry> for EntryFile {
    fn from(Entry { term, payload }: &Entry) -> Self {
        let payload = PayloadFile::Other(payload.clone());
        Self { term: *term, payload }
    }
}

impl Serialize for EntryFile {
    /// Writes a no-op as `3`, a command as `(3, "x=1")`, and any other entry with named fields.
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
                Payload::OpenSession { timeout } => {
                    fields.open_session = Some(Seconds::from_duration(*timeout));
                }
                Payload::CloseSession(session) => fields.close_session = Some(*session),
                Payload::SessionCommand(command) => fields.guarded = Some(command.into()),
                Payload::ClusterTime(time) => {
                    fields.time = Some(Seconds::from_time(VirtualTime::from_nanos(time.nanos())));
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

    /// Parses a no-op, e.g. `3`.
    fn visit_u64<E>(self, number: u64) -> Result<EntryFile, E> {
        let term = Term::new(number);
        let payload = PayloadFile::Other(Payload::Noop);
        Ok(EntryFile { term, payload })
    }

    /// Parses a command, e.g. `(3, "x=1")`.
    fn visit_seq<A: SeqAccess<'de>>(self, sequence: A) -> Result<EntryFile, A::Error> {
        let (term, TextOrBytes(command)) = Deserialize::deserialize(SeqAccessDeserializer::new(sequence))?;
        let payload = PayloadFile::Other(Payload::Command(command));
        Ok(EntryFile { term, payload })
    }

    /// Parses an entry with named fields, e.g. `(term: 3, members: (voters: [1, 2]))`.
    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<EntryFile, A::Error> {
        let fields = EntryFields::deserialize(MapAccessDeserializer::new(map))?;
        let term = fields.term;
        let Some(payload) = fields.into_payload() else {
            return Err(serde::de::Error::custom(
                "besides its term an entry has one of members, open_session, close_session, guarded, time",
            ));
        };
        Ok(EntryFile { term, payload })
    }
}
