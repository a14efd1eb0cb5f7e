//! A case as a teacher types it: `S3 follower currentTerm=3 log=1,1,3`, and a message in the same way.

use std::collections::BTreeMap;

use raft_consensus::types::NodeId;
use raft_simulator::__private::ServerNames;
use raft_simulator::playground::NODES_MAX;

use super::case::{
    DrillAppendEntries, DrillCase, DrillFollowerProgress, DrillMessage, DrillMessageBody, DrillRole,
    DrillServerState,
};
use super::names;
use crate::language::typed_logs::terms_of_log;
use crate::save::scalar::brief;

/// Why a typed case has no answer.
#[derive(Debug, thiserror::Error)]
pub enum DrillCaseError {
    /// The beginning of the server is wrong.
    #[error("a server begins with its name and its role, as in `S3 follower currentTerm=3 log=1,1,3`")]
    Server,
    /// The beginning of the message is wrong.
    #[error(
        "a message begins with RequestVote, AppendEntries, RequestVoteReply, AppendEntriesReply or timeout"
    )]
    Message,
    /// A required field is missing.
    #[error("`{0}=` is missing")]
    Missing(&'static str),
    /// A field is unknown or repeated.
    #[error("`{0}=` is given twice, or does not belong here. --help lists the fields")]
    Field(String),
    /// A field has a wrong value.
    #[error("`{0}` must be {1}")]
    Value(&'static str, &'static str),
    /// The cluster is too small or too large.
    #[error("`servers` must be from 2 to {NODES_MAX}")]
    Servers,
    /// Raft can't get into this situation.
    #[error("this can't happen in Raft: {0}")]
    Impossible(&'static str),
}

/// The names that a scene has for the fields of a server, each with that of Figure 2.
const SERVER_SYNONYMS: &[(&str, &str)] = &[
    ("term", "currentterm"),
    ("vote", "votedfor"),
    ("commit", "commitindex"),
    ("granted", "votes"),
    ("next", "nextindex"),
    ("matched", "matchindex"),
    ("nodes", "servers"),
];
/// The same for a message.
const MESSAGE_SYNONYMS: &[(&str, &str)] = &[("commit", "leadercommit")];

/// The words before the first field, and the text of each field that has not been read yet.
struct UnparsedDrillFields<'a> {
    head: Vec<&'a str>,
    /// The names are those of Figure 2, in lower case.
    rest: BTreeMap<String, &'a str>,
}

fn is_gap(sign: char) -> bool {
    sign.is_whitespace() || ",;[](){}".contains(sign)
}

fn words(text: &str) -> Vec<&str> {
    text.split(is_gap).filter(|word| !word.is_empty()).collect()
}

impl<'a> UnparsedDrillFields<'a> {
    fn of(text: &'a str, synonyms: &[(&str, &str)]) -> Result<Self, DrillCaseError> {
        // The last word before each `=` is the name of the text after it. An entry's command can have
        // that sign, too, as in `(1, x=3)`.
        let (mut end, mut rest) = (text.len(), BTreeMap::new());
        for (at, _) in text.rmatch_indices('=') {
            let before = text[..at].trim_end();
            let name = &before[before.trim_end_matches(|sign| !is_gap(sign)).len()..];
            if at >= end || is_command(before, name) {
                continue;
            }

            let typed = name.to_lowercase().replace('_', "");
            let synonym = synonyms.iter().find(|(other, _)| *other == typed);
            let key = synonym.map_or(typed, |(_, own)| (*own).to_owned());
            let earlier = rest.insert(key, &text[at + 1..end]);
            if earlier.is_some() {
                return Err(DrillCaseError::Field(brief(&name.to_lowercase())));
            }
            end = before.len() - name.len();
        }
        Ok(Self {
            head: words(&text[..end]),
            rest,
        })
    }

    /// Returns the words that name servers.
    fn servers(&self) -> impl Iterator<Item = &'a str> {
        let fields = ["from", "candidateid", "leaderid", "votedfor", "votes"];
        let values = fields.into_iter().filter_map(|name| self.rest.get(name));
        values
            .flat_map(|text| words(text))
            .filter(|word| !is_nothing(word))
    }

    fn list<T>(
        &mut self,
        name: &'static str,
        what: &'static str,
        read: impl Fn(&str) -> Option<T>,
    ) -> Result<Option<Vec<T>>, DrillCaseError> {
        let Some(words) = self.rest.remove(&name.to_lowercase()).map(words) else {
            return Ok(None);
        };
        if matches!(&words[..], [word] if is_nothing(word)) {
            return Ok(Some(Vec::new()));
        }
        let values: Option<Vec<T>> = words.iter().map(|word| read(word)).collect();
        values.map(Some).ok_or(DrillCaseError::Value(name, what))
    }

    fn one<T: Copy>(
        &mut self,
        name: &'static str,
        what: &'static str,
        read: impl Fn(&str) -> Option<T>,
    ) -> Result<Option<T>, DrillCaseError> {
        match self.list(name, what, read)?.unwrap_or_default()[..] {
            [] => Ok(None),
            [value] => Ok(Some(value)),
            _ => Err(DrillCaseError::Value(name, what)),
        }
    }

    fn optional(&mut self, name: &'static str) -> Result<Option<u64>, DrillCaseError> {
        self.one(name, "one number from 0 to 4294967295", number)
    }

    fn number(&mut self, name: &'static str) -> Result<u64, DrillCaseError> {
        self.optional(name)?.ok_or(DrillCaseError::Missing(name))
    }

    /// Reads the index and the term of an entry. A scene has them in the one field `whole`.
    fn position(
        &mut self,
        whole: &'static str,
        [index, term]: [&'static str; 2],
    ) -> Result<(u64, u64), DrillCaseError> {
        let Some(text) = self.rest.remove(whole) else {
            return Ok((self.number(index)?, self.number(term)?));
        };
        let position = match words(&text.replace(':', " "))[..] {
            ["index", index, "term", term] | ["term", term, "index", index] => {
                number(index).zip(number(term))
            }
            _ => None,
        };
        position.ok_or(DrillCaseError::Value(
            whole,
            "a position, such as (index: 3, term: 2)",
        ))
    }

    fn flag(&mut self, name: &'static str) -> Result<bool, DrillCaseError> {
        self.one(name, "true or false", |word| word.to_lowercase().parse().ok())?
            .ok_or(DrillCaseError::Missing(name))
    }

    fn terms(&mut self, name: &'static str) -> Result<Vec<u64>, DrillCaseError> {
        let text = self.rest.remove(name).ok_or(DrillCaseError::Missing(name))?;
        if words(text).into_iter().all(is_nothing) {
            return Ok(Vec::new());
        }

        // Only a log has a place of its own, and so a row of indices.
        let terms = terms_of_log(&text.replace(';', " ")).filter(|_| name == "log" || !text.contains('/'));
        terms.ok_or(DrillCaseError::Value(
            name,
            "the terms of the entries, such as 1,1,3, or none",
        ))
    }

    fn finish(self) -> Result<(), DrillCaseError> {
        self.rest
            .keys()
            .next()
            .map_or(Ok(()), |name| Err(DrillCaseError::Field(brief(name))))
    }
}

fn number(word: &str) -> Option<u64> {
    word.parse::<u32>().ok().map(u64::from)
}

fn is_nothing(word: &str) -> bool {
    ["none", "null", "nil", "-"].contains(&&*word.to_lowercase())
}

/// True if a name before `=` is that of a variable in an entry. The fields have longer names, except `to`.
fn is_command(before: &str, name: &str) -> bool {
    let is_in_brackets = before.matches('(').count() > before.matches(')').count();
    if name == "to" && !is_in_brackets {
        return false;
    }

    let key = name.rsplit(':').next().unwrap_or(name);
    let term = before[..before.len() - key.len()].trim_end_matches([' ', ',', ':', '(']);
    key.chars().count() <= 2 && term.ends_with(|last: char| last.is_ascii_digit())
}

const A_SERVER: &str = "a server, such as S2";
const EACH_FOLLOWER: &str = "one number for each other server, in their order";

impl DrillCase {
    /// Reads a server and a message. Also returns the names that they give to the servers.
    ///
    /// # Errors
    ///
    /// If a field is wrong, or if Raft can't get into this situation.
    pub fn parse(own: &str, message: &str) -> Result<(Self, ServerNames), DrillCaseError> {
        let mut fields = UnparsedDrillFields::of(own, SERVER_SYNONYMS)?;
        let mut message = UnparsedDrillFields::of(message, MESSAGE_SYNONYMS)?;
        fields
            .head
            .extend(fields.rest.remove("role").map(words).unwrap_or_default());
        let [name, role] = fields.head[..] else {
            return Err(DrillCaseError::Server);
        };
        let mentioned: Vec<&str> = [name]
            .into_iter()
            .chain(fields.servers())
            .chain(message.servers())
            .collect();
        let names = names::of(&mentioned);
        let server = |name: &str| names::find(&names, name);

        let id = server(name).ok_or(DrillCaseError::Server)?;
        let role = [DrillRole::Follower, DrillRole::Candidate, DrillRole::Leader]
            .into_iter()
            .find(|known| known.word().eq_ignore_ascii_case(role));
        let role = role.ok_or(DrillCaseError::Server)?;

        let state = DrillServerState {
            role,
            term: fields.number("currentTerm")?,
            vote: fields
                .one("votedFor", A_SERVER, server)?
                .or((role != DrillRole::Follower).then_some(id)),
            log: fields.terms("log")?,
            commit: fields.optional("commitIndex")?.unwrap_or(0),
            ..DrillServerState::default()
        };
        let receiver = message.one("to", A_SERVER, server)?;
        if receiver.is_some_and(|receiver| receiver != id) {
            return Err(DrillCaseError::Value("to", "the server of this case"));
        }
        let message = message_of(message, &names)?;

        // Only a count of votes or copies depends on the number of servers.
        let mentioned = message
            .iter()
            .map(|message| message.from)
            .chain(state.vote)
            .chain([id]);
        let least = mentioned.map(NodeId::number).fold(3, u64::max);
        let servers = match role {
            DrillRole::Follower => fields.optional("servers")?.unwrap_or(least),
            DrillRole::Candidate | DrillRole::Leader => fields.number("servers")?,
        };
        if !(2..=NODES_MAX).contains(&servers) {
            return Err(DrillCaseError::Servers);
        }

        let mut case = Self {
            id,
            servers,
            state,
            message,
        };
        case.read_role(&mut fields, &names)?;
        fields.finish()?;
        case.obstacle().map_or(Ok((case, names)), |reason| {
            Err(DrillCaseError::Impossible(reason))
        })
    }

    fn read_role(
        &mut self,
        fields: &mut UnparsedDrillFields<'_>,
        names: &ServerNames,
    ) -> Result<(), DrillCaseError> {
        if self.state.role == DrillRole::Candidate {
            let votes = fields
                .list("votes", A_SERVER, |name| names::find(names, name))?
                .unwrap_or_default();
            self.state.votes = votes.into_iter().chain([self.id]).collect();
        }
        if self.state.role == DrillRole::Leader {
            let count = self.others().count();
            let mut each = |name, initial| {
                let values = fields
                    .list(name, EACH_FOLLOWER, number)?
                    .unwrap_or_else(|| vec![initial; count]);
                (values.len() == count)
                    .then_some(values)
                    .ok_or(DrillCaseError::Value(name, EACH_FOLLOWER))
            };
            let pairs = each("nextIndex", self.state.last() + 1)?
                .into_iter()
                .zip(each("matchIndex", 0)?);
            self.state.followers = self
                .others()
                .zip(pairs.map(|(next, matched)| DrillFollowerProgress { next, matched }))
                .collect();
        }
        Ok(())
    }

    /// Returns why Raft can't get into this situation.
    pub(super) fn obstacle(&self) -> Option<&'static str> {
        let state = &self.state;
        let mut named = self
            .message
            .iter()
            .map(|message| &message.from)
            .chain(&state.vote)
            .chain(&state.votes)
            .chain([&self.id]);
        let is_ordered = |it: &DrillFollowerProgress| it.matched < it.next && it.next <= state.last() + 1;
        let copied = state.copied_to(self.majority());
        let reason = first([
            (
                named.any(|id| id.number() > self.servers),
                "a server's number is higher than `servers`",
            ),
            (!state.log.is_sorted(), "terms never decrease in a log"),
            (
                state.last_term() > state.term,
                "no entry has a later term than currentTerm",
            ),
            (
                state.commit > state.last(),
                "commitIndex is never past the end of the log",
            ),
            (
                state.term == 0 && state.vote.is_some(),
                "there is no election in term 0",
            ),
            (
                state.role != DrillRole::Follower && state.vote != Some(self.id),
                "a candidate or leader has voted for itself",
            ),
            (
                state.role == DrillRole::Candidate && state.last_term() == state.term,
                "a candidate has no entry of its new term",
            ),
            (
                state.votes.len() as u64 >= self.majority(),
                "with these votes, the candidate would lead already",
            ),
            (
                !state.followers.values().all(is_ordered),
                "nextIndex is above matchIndex, and at most one past the end of the log",
            ),
            (
                copied > state.commit && state.term_at(copied) == Some(state.term),
                "with this matchIndex, commitIndex would be higher already",
            ),
        ]);
        reason.or_else(|| match &self.message {
            Some(message) => self.obstacle_in(message),
            None => first([(
                state.role == DrillRole::Leader,
                "a leader has no election timeout",
            )]),
        })
    }

    fn obstacle_in(&self, &DrillMessage { from, term, ref body }: &DrillMessage) -> Option<&'static str> {
        let state = &self.state;
        let leads = state.role == DrillRole::Leader && term == state.term;
        match *body {
            _ if from == self.id => Some("a server sends nothing to itself"),
            _ if term == 0 => Some("no message has term 0"),
            DrillMessageBody::RequestVote { last_term, .. } if last_term >= term => {
                Some("a candidate has no entry of its new term")
            }
            DrillMessageBody::AppendEntries(ref request) => {
                let terms = || [&request.previous_term].into_iter().chain(&request.entries);
                let differs = |(index, term): (u64, &u64)| state.term_at(index) != Some(*term);
                let mut committed = (request.previous..=state.commit).zip(terms());
                first([
                    (
                        !terms().chain([&term]).is_sorted(),
                        "prevLogTerm, the entries and term never decrease, in this order",
                    ),
                    (
                        (request.previous == 0) != (request.previous_term == 0),
                        "prevLogTerm is 0 exactly if prevLogIndex is",
                    ),
                    (leads, "a term has only one leader"),
                    (
                        state.last_term() == term
                            && (request.previous..=state.last()).zip(terms()).any(differs),
                        "a leader never contradicts the log that it has given to a follower",
                    ),
                    (
                        term >= state.term && committed.any(differs),
                        "a current leader has all committed entries",
                    ),
                ])
            }
            DrillMessageBody::AppendReply {
                is_success,
                previous,
                count,
            } if leads => {
                let DrillFollowerProgress { next, matched } = state.followers[&from];
                first([
                    (
                        previous + count > state.last(),
                        "the leader has sent only entries that it has",
                    ),
                    (
                        !is_success && previous > matched && previous + 1 < next,
                        "after this request, nextIndex is at most its prevLogIndex + 1",
                    ),
                ])
            }
            _ => None,
        }
    }
}

fn first<const N: usize>(reasons: [(bool, &'static str); N]) -> Option<&'static str> {
    reasons
        .into_iter()
        .find_map(|(holds, reason)| holds.then_some(reason))
}

fn message_of(
    mut fields: UnparsedDrillFields<'_>,
    names: &ServerNames,
) -> Result<Option<DrillMessage>, DrillCaseError> {
    let body = match &*fields.head.concat().to_lowercase().replace("response", "reply") {
        "timeout" | "electiontimeout" => return fields.finish().map(|()| None),
        "requestvote" | "voterequest" => {
            let (last_index, last_term) = fields.position("last", ["lastLogIndex", "lastLogTerm"])?;
            DrillMessageBody::RequestVote {
                last_index,
                last_term,
            }
        }
        "appendentries" | "append" => {
            let (previous, previous_term) = fields.position("previous", ["prevLogIndex", "prevLogTerm"])?;
            DrillMessageBody::AppendEntries(DrillAppendEntries {
                previous,
                previous_term,
                entries: fields.terms("entries")?,
                commit: fields.optional("leaderCommit")?.unwrap_or(0),
            })
        }
        "votegranted" => DrillMessageBody::VoteReply { is_granted: true },
        "voterefused" => DrillMessageBody::VoteReply { is_granted: false },
        "matched" => DrillMessageBody::AppendReply {
            is_success: true,
            previous: fields.number("through")?,
            count: 0,
        },
        "diverged" => DrillMessageBody::AppendReply {
            is_success: false,
            previous: fields.number("rejected")?,
            count: 0,
        },
        "requestvotereply" => DrillMessageBody::VoteReply {
            is_granted: fields.flag("voteGranted")?,
        },
        "appendentriesreply" => DrillMessageBody::AppendReply {
            is_success: fields.flag("success")?,
            previous: fields.number("prevLogIndex")?,
            count: fields.number("sent")?,
        },
        _ => return Err(DrillCaseError::Message),
    };

    let name = ["candidateId", "leaderId"]
        .into_iter()
        .find(|name| fields.rest.contains_key(&name.to_lowercase()));
    let from = fields
        .one(name.unwrap_or("from"), A_SERVER, |name| names::find(names, name))?
        .ok_or(DrillCaseError::Missing("from"))?;
    let term = fields.number("term")?;
    fields.finish().map(|()| Some(DrillMessage { from, term, body }))
}
