//! Parses a case as a teacher types it: a server such as `S3 follower currentTerm=3 log=1,1,3`, and
//! a message such as `RequestVote from=S1 term=4 lastLogIndex=2 lastLogTerm=1`.

use std::collections::BTreeMap;

use raft_consensus::types::NodeId;
use raft_simulator::playground::{NODES_MAX, ServerNames};

use super::case::{
    DrillAppendEntries, DrillCase, DrillFollowerProgress, DrillMessage, DrillMessageBody, DrillRole,
    DrillServerState,
};
use super::names::{find_server_by_name, infer_server_names};
use crate::language::typed_logs::parse_log_terms;
use crate::save::scalar::brief;

/// Why a typed case has no answer.
#[derive(Debug, thiserror::Error)]
pub enum DrillCaseError {
    /// The server's description doesn't start with a valid name and role.
    #[error("a server begins with its name and its role, as in `S3 follower currentTerm=3 log=1,1,3`")]
    Server,
    /// The message doesn't start with a known message type.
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

/// The names that scenes use for a server's fields, each with its lowercase name in Figure 2.
const SERVER_SYNONYMS: &[(&str, &str)] = &[
    ("term", "currentterm"),
    ("vote", "votedfor"),
    ("commit", "commitindex"),
    ("granted", "votes"),
    ("next", "nextindex"),
    ("matched", "matchindex"),
    ("nodes", "servers"),
];
/// The names that scenes use for a message's fields, each with its lowercase name in Figure 2.
const MESSAGE_SYNONYMS: &[(&str, &str)] = &[("commit", "leadercommit")];

// Descriptions of the expected values, for `DrillCaseError::Value`.
const EXPECTED_SERVER: &str = "a server, such as S2";
const EXPECTED_FOLLOWER_INDICES: &str = "one number for each other server, in their order";

/// The smallest cluster that is assumed if a follower's description has no `servers` field.
const DEFAULT_SERVER_COUNT: u64 = 3;

/// The description of a server or a message, split into `name=value` fields.
///
/// Each `take_*` method parses a field and removes it, so any field left at the end is unknown.
struct UnparsedDrillFields<'a> {
    /// The words before the first field, e.g. `S3` and `follower`.
    leading_words: Vec<&'a str>,
    /// The text of each remaining field, by its lowercase name in Figure 2.
    values: BTreeMap<String, &'a str>,
}

fn is_word_separator(character: char) -> bool {
    character.is_whitespace() || ",;[](){}".contains(character)
}

/// Splits e.g. `[1, 1, 3]` into `1`, `1` and `3`.
fn split_words(text: &str) -> Vec<&str> {
    text.split(is_word_separator)
        .filter(|word| !word.is_empty())
        .collect()
}

/// Returns the key under which a field is stored, e.g. `votedfor` for `voted_for` or `vote`.
fn normalize_field_name(typed_name: &str, synonyms: &[(&str, &str)]) -> String {
    let name = typed_name.to_lowercase().replace('_', "");
    match synonyms.iter().find(|(synonym, _)| *synonym == name) {
        Some(&(_, figure_2_name)) => figure_2_name.to_owned(),
        None => name,
    }
}

impl<'a> UnparsedDrillFields<'a> {
    /// Splits e.g. `S3 follower term=3 log=1, 1, 3` into its leading words and its fields. Fails if
    /// a field occurs twice.
    fn split(text: &'a str, synonyms: &[(&str, &str)]) -> Result<Self, DrillCaseError> {
        // A value may contain spaces, so it ends only where the next field's name begins. Scan from
        // the right, and cut off one field at a time.
        let mut values = BTreeMap::new();
        let mut unsplit_end = text.len();

        for (equals_offset, _) in text.rmatch_indices('=') {
            // The field's name is the last word before the `=`.
            let before_equals = text[..equals_offset].trim_end();
            let name_start = before_equals
                .trim_end_matches(|character| !is_word_separator(character))
                .len();
            let name = &before_equals[name_start..];

            // An `=` may also be part of the name just cut off, or of a command, as in `(1, x=3)`.
            if equals_offset >= unsplit_end || is_variable_in_log_entry(before_equals, name) {
                continue;
            }

            let key = normalize_field_name(name, synonyms);
            if values.contains_key(&key) {
                return Err(DrillCaseError::Field(brief(&name.to_lowercase())));
            }
            values.insert(key, &text[equals_offset + 1..unsplit_end]);
            unsplit_end = name_start;
        }

        Ok(Self {
            leading_words: split_words(&text[..unsplit_end]),
            values,
        })
    }

    /// Returns the server names in the fields, e.g. `S2` for `votedFor=S2`.
    fn mentioned_server_names(&self) -> impl Iterator<Item = &'a str> {
        let server_fields = ["from", "candidateid", "leaderid", "votedfor", "votes"];
        server_fields
            .into_iter()
            .filter_map(|field| self.values.get(field))
            .flat_map(|text| split_words(text))
            .filter(|word| !is_none_keyword(word))
    }

    /// Removes and parses a list, e.g. `votes=S1,S2` or `votes=none`. Returns `None` if the field
    /// is absent. `expected` describes a valid value in the error message.
    fn take_list<T>(
        &mut self,
        name: &'static str,
        expected: &'static str,
        parse_word: impl Fn(&str) -> Option<T>,
    ) -> Result<Option<Vec<T>>, DrillCaseError> {
        let Some(text) = self.values.remove(&name.to_lowercase()) else {
            return Ok(None);
        };
        let words = split_words(text);
        if words.len() == 1 && is_none_keyword(words[0]) {
            return Ok(Some(Vec::new()));
        }

        let mut list = Vec::new();
        for word in words {
            list.push(parse_word(word).ok_or(DrillCaseError::Value(name, expected))?);
        }
        Ok(Some(list))
    }

    /// Removes and parses a field with a single value, e.g. `votedFor=S2`. Returns `None` if the
    /// field is absent, empty or `none`. `expected` describes a valid value in the error message.
    fn take_optional_value<T: Copy>(
        &mut self,
        name: &'static str,
        expected: &'static str,
        parse_word: impl Fn(&str) -> Option<T>,
    ) -> Result<Option<T>, DrillCaseError> {
        let list = self.take_list(name, expected, parse_word)?.unwrap_or_default();
        match list[..] {
            [] => Ok(None),
            [value] => Ok(Some(value)),
            _ => Err(DrillCaseError::Value(name, expected)),
        }
    }

    /// Removes and parses a field such as `votedFor=S2`, which may be absent.
    fn take_optional_server(
        &mut self,
        name: &'static str,
        server_names: &ServerNames,
    ) -> Result<Option<NodeId>, DrillCaseError> {
        self.take_optional_value(name, EXPECTED_SERVER, |word| {
            find_server_by_name(server_names, word)
        })
    }

    /// Removes and parses a field such as `commitIndex=2`, which may be absent.
    fn take_optional_number(&mut self, name: &'static str) -> Result<Option<u64>, DrillCaseError> {
        self.take_optional_value(name, "one number from 0 to 4294967295", parse_number)
    }

    /// Removes and parses a required field such as `term=3`.
    fn take_number(&mut self, name: &'static str) -> Result<u64, DrillCaseError> {
        self.take_optional_number(name)?
            .ok_or(DrillCaseError::Missing(name))
    }

    /// Removes and parses the index and the term of an entry, and returns them in this order.
    ///
    /// Accepts two fields, as in `lastLogIndex=3 lastLogTerm=2`, or the single field that scenes
    /// use, as in `last=(index: 3, term: 2)`.
    fn take_log_position(
        &mut self,
        combined_field: &'static str,
        index_field: &'static str,
        term_field: &'static str,
    ) -> Result<(u64, u64), DrillCaseError> {
        let Some(text) = self.values.remove(combined_field) else {
            let index = self.take_number(index_field)?;
            let term = self.take_number(term_field)?;
            return Ok((index, term));
        };

        let position = match split_words(&text.replace(':', " "))[..] {
            ["index", index, "term", term] | ["term", term, "index", index] => {
                parse_number(index).zip(parse_number(term))
            }
            _ => None,
        };
        position.ok_or(DrillCaseError::Value(
            combined_field,
            "a position, such as (index: 3, term: 2)",
        ))
    }

    /// Removes and parses a required field such as `success=true`.
    fn take_bool(&mut self, name: &'static str) -> Result<bool, DrillCaseError> {
        let parse_bool = |word: &str| word.to_lowercase().parse().ok();
        let value = self.take_optional_value(name, "true or false", parse_bool)?;
        value.ok_or(DrillCaseError::Missing(name))
    }

    /// Removes and parses a required field such as `log=1,1,3` or `entries=none`. Returns the term
    /// of each entry.
    fn take_entry_terms(&mut self, name: &'static str) -> Result<Vec<u64>, DrillCaseError> {
        let text = self.values.remove(name).ok_or(DrillCaseError::Missing(name))?;
        if split_words(text).into_iter().all(is_none_keyword) {
            return Ok(Vec::new());
        }
        let invalid_value = DrillCaseError::Value(name, "the terms of the entries, such as 1,1,3, or none");

        // Only a log may start with its indices, as in `10 11 12 / 3 3 4`. The indices of a
        // request's entries follow from `prevLogIndex`.
        let has_index_row = text.contains('/');
        if has_index_row && name != "log" {
            return Err(invalid_value);
        }
        parse_log_terms(&text.replace(';', " ")).ok_or(invalid_value)
    }

    /// Removes and parses a list such as `nextIndex=4,2`, which must have `follower_count` numbers.
    /// If the field is absent, each follower gets `default_index`.
    fn take_follower_indices(
        &mut self,
        name: &'static str,
        follower_count: usize,
        default_index: u64,
    ) -> Result<Vec<u64>, DrillCaseError> {
        match self.take_list(name, EXPECTED_FOLLOWER_INDICES, parse_number)? {
            None => Ok(vec![default_index; follower_count]),
            Some(indices) if indices.len() == follower_count => Ok(indices),
            Some(_) => Err(DrillCaseError::Value(name, EXPECTED_FOLLOWER_INDICES)),
        }
    }

    /// Fails if a field is left that no `take_*` method has removed.
    fn reject_remaining_fields(self) -> Result<(), DrillCaseError> {
        match self.values.keys().next() {
            Some(name) => Err(DrillCaseError::Field(brief(name))),
            None => Ok(()),
        }
    }
}

/// Parses a number such as `3`, which must fit in a `u32`.
fn parse_number(word: &str) -> Option<u64> {
    word.parse::<u32>().ok().map(u64::from)
}

/// Parses a role such as `follower` or `Leader`.
fn parse_role(word: &str) -> Option<DrillRole> {
    [DrillRole::Follower, DrillRole::Candidate, DrillRole::Leader]
        .into_iter()
        .find(|role| role.name().eq_ignore_ascii_case(word))
}

fn is_none_keyword(word: &str) -> bool {
    ["none", "null", "nil", "-"].contains(&word.to_lowercase().as_str())
}

/// Returns true if `name` is a variable in an entry's command, like `x` in `(1, x=3)` or `1:x=3`,
/// rather than a field. `before_equals` is all text up to the end of `name`.
fn is_variable_in_log_entry(before_equals: &str, name: &str) -> bool {
    // `to` is the only field whose name is as short as a variable's.
    let is_in_parentheses = before_equals.matches('(').count() > before_equals.matches(')').count();
    if name == "to" && !is_in_parentheses {
        return false;
    }

    // A variable has at most two characters, and follows the entry's term.
    let variable = name.rsplit(':').next().unwrap_or(name);
    let before_variable = &before_equals[..before_equals.len() - variable.len()];
    let follows_number = before_variable
        .trim_end_matches([' ', ',', ':', '('])
        .ends_with(|character: char| character.is_ascii_digit());
    variable.chars().count() <= 2 && follows_number
}

impl DrillCase {
    /// Parses a server, e.g. `S3 follower currentTerm=3 log=1,1,3`, and a message, e.g.
    /// `RequestVote from=S1 term=4 lastLogIndex=2 lastLogTerm=1` or `timeout`.
    ///
    /// Also returns the custom server names that the two texts use, if any.
    ///
    /// # Errors
    ///
    /// If a field is wrong, or if Raft can't get into this situation.
    pub fn parse(server_text: &str, message_text: &str) -> Result<(Self, ServerNames), DrillCaseError> {
        let mut server_fields = UnparsedDrillFields::split(server_text, SERVER_SYNONYMS)?;
        let mut message_fields = UnparsedDrillFields::split(message_text, MESSAGE_SYNONYMS)?;

        // `S3 role=follower` means the same as `S3 follower`.
        if let Some(role_text) = server_fields.values.remove("role") {
            server_fields.leading_words.extend(split_words(role_text));
        }
        let [server_name, role_name] = server_fields.leading_words[..] else {
            return Err(DrillCaseError::Server);
        };

        // The ID of a server depends on all names that occur in the case.
        let mut mentioned_names = vec![server_name];
        mentioned_names.extend(server_fields.mentioned_server_names());
        mentioned_names.extend(message_fields.mentioned_server_names());
        let names = infer_server_names(&mentioned_names);

        let id = find_server_by_name(&names, server_name).ok_or(DrillCaseError::Server)?;
        let role = parse_role(role_name).ok_or(DrillCaseError::Server)?;
        let state = parse_common_state(&mut server_fields, id, role, &names)?;

        let receiver = message_fields.take_optional_server("to", &names)?;
        if receiver.is_some_and(|receiver| receiver != id) {
            return Err(DrillCaseError::Value("to", "the server of this case"));
        }
        let message = parse_message_or_timeout(message_fields, &names)?;

        let sender = message.as_ref().map(|message| message.from);
        let servers = parse_server_count(&mut server_fields, role, [Some(id), state.vote, sender])?;
        let mut case = Self {
            id,
            servers,
            state,
            message,
        };
        case.parse_role_specific_fields(&mut server_fields, &names)?;
        server_fields.reject_remaining_fields()?;

        if let Some(reason) = case.find_violated_invariant() {
            return Err(DrillCaseError::Impossible(reason));
        }
        Ok((case, names))
    }

    /// Parses the fields that only one role has into the server's state: a candidate's
    /// `votes=S1,S2`, or a leader's `nextIndex=4,2 matchIndex=3,0`. All of them are optional.
    fn parse_role_specific_fields(
        &mut self,
        fields: &mut UnparsedDrillFields<'_>,
        names: &ServerNames,
    ) -> Result<(), DrillCaseError> {
        match self.state.role {
            DrillRole::Follower => {}
            DrillRole::Candidate => {
                let voters =
                    fields.take_list("votes", EXPECTED_SERVER, |word| find_server_by_name(names, word))?;
                self.state.votes = voters.unwrap_or_default().into_iter().collect();
                self.state.votes.insert(self.id);
            }
            DrillRole::Leader => {
                // The defaults are the values right after an election.
                let follower_count = self.peer_ids().count();
                let next_indices =
                    fields.take_follower_indices("nextIndex", follower_count, self.state.last_index() + 1)?;
                let match_indices = fields.take_follower_indices("matchIndex", follower_count, 0)?;

                let progress = next_indices
                    .into_iter()
                    .zip(match_indices)
                    .map(|(next, matched)| DrillFollowerProgress { next, matched });
                self.state.followers = self.peer_ids().zip(progress).collect();
            }
        }
        Ok(())
    }

    /// Returns why this case can't occur in Raft, e.g. `terms never decrease in a log`, or `None`
    /// if it passes all checks.
    pub(super) fn find_violated_invariant(&self) -> Option<&'static str> {
        if self.mentions_server_outside_cluster() {
            return Some("a server's number is higher than `servers`");
        }
        if let Some(reason) = self.find_violated_state_invariant() {
            return Some(reason);
        }

        match &self.message {
            Some(message) => self.find_violated_message_invariant(message),
            None if self.state.role == DrillRole::Leader => Some("a leader has no election timeout"),
            None => None,
        }
    }

    fn mentions_server_outside_cluster(&self) -> bool {
        let is_outside = |id: NodeId| id.number() > self.servers;
        is_outside(self.id)
            || self.state.vote.is_some_and(is_outside)
            || self.state.votes.iter().copied().any(is_outside)
            || self
                .message
                .as_ref()
                .is_some_and(|message| is_outside(message.from))
    }

    /// Returns why no Raft server can be in this case's state, whatever the message is.
    fn find_violated_state_invariant(&self) -> Option<&'static str> {
        let state = &self.state;

        // Check the log.
        if !state.log.is_sorted() {
            return Some("terms never decrease in a log");
        }
        if state.last_term() > state.term {
            return Some("no entry has a later term than currentTerm");
        }
        if state.commit > state.last_index() {
            return Some("commitIndex is never past the end of the log");
        }

        // Check the election.
        if state.term == 0 && state.vote.is_some() {
            return Some("there is no election in term 0");
        }
        if state.role != DrillRole::Follower && state.vote != Some(self.id) {
            return Some("a candidate or leader has voted for itself");
        }
        if state.role == DrillRole::Candidate && state.last_term() == state.term {
            return Some("a candidate has no entry of its new term");
        }
        if state.votes.len() as u64 >= self.majority_size() {
            return Some("with these votes, the candidate would lead already");
        }

        // Check a leader's replication progress.
        let is_valid_progress = |progress: &DrillFollowerProgress| {
            progress.matched < progress.next && progress.next <= state.last_index() + 1
        };
        if !state.followers.values().all(is_valid_progress) {
            return Some("nextIndex is above matchIndex, and at most one past the end of the log");
        }
        let majority_index = state.highest_index_stored_on_at_least(self.majority_size());
        if majority_index > state.commit && state.term_at(majority_index) == Some(state.term) {
            return Some("with this matchIndex, commitIndex would be higher already");
        }
        None
    }

    /// Returns why this case's server can never receive `message`, e.g. `no message has term 0`.
    fn find_violated_message_invariant(&self, message: &DrillMessage) -> Option<&'static str> {
        if message.from == self.id {
            return Some("a server sends nothing to itself");
        }
        if message.term == 0 {
            return Some("no message has term 0");
        }

        match message.body {
            DrillMessageBody::RequestVote { last_term, .. } if last_term >= message.term => {
                Some("a candidate has no entry of its new term")
            }
            DrillMessageBody::AppendEntries(ref request) => {
                self.find_violated_append_invariant(request, message.term)
            }
            DrillMessageBody::AppendReply {
                is_success,
                previous,
                count,
            } if self.is_leader_of_term(message.term) => {
                if previous + count > self.state.last_index() {
                    return Some("the leader has sent only entries that it has");
                }

                let progress = self.state.followers[&message.from];
                let is_current_refusal = !is_success && previous > progress.matched;
                if is_current_refusal && progress.next > previous + 1 {
                    return Some("after this request, nextIndex is at most its prevLogIndex + 1");
                }
                None
            }
            _ => None,
        }
    }

    /// Returns why no leader of `leader_term` can have sent `request` to this case's server.
    fn find_violated_append_invariant(
        &self,
        request: &DrillAppendEntries,
        leader_term: u64,
    ) -> Option<&'static str> {
        let state = &self.state;

        // The request reveals these terms of the leader's log, starting at `prevLogIndex`.
        let mut leader_log_terms = vec![request.previous_term];
        leader_log_terms.extend(&request.entries);

        if !leader_log_terms.iter().chain([&leader_term]).is_sorted() {
            return Some("prevLogTerm, the entries and term never decrease, in this order");
        }
        if (request.previous == 0) != (request.previous_term == 0) {
            return Some("prevLogTerm is 0 exactly if prevLogIndex is");
        }
        if self.is_leader_of_term(leader_term) {
            return Some("a term has only one leader");
        }

        let logs_differ_up_to = |last_index: u64| {
            (request.previous..=last_index)
                .zip(&leader_log_terms)
                .any(|(index, term)| state.term_at(index) != Some(*term))
        };
        // Log Matching: if the last entry came from this leader, the whole log is the leader's.
        if state.last_term() == leader_term && logs_differ_up_to(state.last_index()) {
            return Some("a leader never contradicts the log that it has given to a follower");
        }
        // Leader Completeness: only a stale leader may lack a committed entry.
        if leader_term >= state.term && logs_differ_up_to(state.commit) {
            return Some("a current leader has all committed entries");
        }
        None
    }

    fn is_leader_of_term(&self, term: u64) -> bool {
        self.state.role == DrillRole::Leader && self.state.term == term
    }
}

/// Parses the fields that all roles have, e.g. `currentTerm=3 votedFor=S1 log=1,1,3 commitIndex=2`.
fn parse_common_state(
    fields: &mut UnparsedDrillFields<'_>,
    id: NodeId,
    role: DrillRole,
    names: &ServerNames,
) -> Result<DrillServerState, DrillCaseError> {
    let term = fields.take_number("currentTerm")?;

    // A candidate or leader has always voted for itself, so the user need not say so.
    let mut vote = fields.take_optional_server("votedFor", names)?;
    if vote.is_none() && role != DrillRole::Follower {
        vote = Some(id);
    }

    Ok(DrillServerState {
        role,
        term,
        vote,
        log: fields.take_entry_terms("log")?,
        commit: fields.take_optional_number("commitIndex")?.unwrap_or(0),
        ..DrillServerState::default()
    })
}

/// Parses the cluster size, e.g. `servers=5`.
///
/// Only candidates and leaders count a majority. So the field is optional for a follower, whose
/// cluster is then large enough for all of `mentioned_ids`.
fn parse_server_count(
    fields: &mut UnparsedDrillFields<'_>,
    role: DrillRole,
    mentioned_ids: [Option<NodeId>; 3],
) -> Result<u64, DrillCaseError> {
    let server_count = match role {
        DrillRole::Follower => {
            let mentioned_numbers = mentioned_ids.into_iter().flatten().map(NodeId::number);
            let default_count = mentioned_numbers.fold(DEFAULT_SERVER_COUNT, u64::max);
            fields.take_optional_number("servers")?.unwrap_or(default_count)
        }
        DrillRole::Candidate | DrillRole::Leader => fields.take_number("servers")?,
    };

    if !(2..=NODES_MAX).contains(&server_count) {
        return Err(DrillCaseError::Servers);
    }
    Ok(server_count)
}

/// Parses a message such as `RequestVoteReply from=S2 term=3 voteGranted=true`. Returns `None` for
/// `timeout`.
fn parse_message_or_timeout(
    mut fields: UnparsedDrillFields<'_>,
    names: &ServerNames,
) -> Result<Option<DrillMessage>, DrillCaseError> {
    // `RequestVote reply` and `RequestVoteResponse` both become `requestvotereply`.
    let message_type = fields
        .leading_words
        .concat()
        .to_lowercase()
        .replace("response", "reply");
    if matches!(message_type.as_str(), "timeout" | "electiontimeout") {
        fields.reject_remaining_fields()?;
        return Ok(None);
    }
    let body = parse_message_body(&message_type, &mut fields)?;

    // Figure 2 calls the sender of a request `candidateId` or `leaderId`.
    let sender_field = ["candidateId", "leaderId"]
        .into_iter()
        .find(|name| fields.values.contains_key(&name.to_lowercase()))
        .unwrap_or("from");
    let from = fields
        .take_optional_server(sender_field, names)?
        .ok_or(DrillCaseError::Missing("from"))?;
    let term = fields.take_number("term")?;

    fields.reject_remaining_fields()?;
    Ok(Some(DrillMessage { from, term, body }))
}

/// Parses the fields that are specific to a lowercase `message_type`, e.g.
/// `lastLogIndex=2 lastLogTerm=1` for `requestvote`.
fn parse_message_body(
    message_type: &str,
    fields: &mut UnparsedDrillFields<'_>,
) -> Result<DrillMessageBody, DrillCaseError> {
    let body = match message_type {
        "requestvote" | "voterequest" => {
            let (last_index, last_term) = fields.take_log_position("last", "lastLogIndex", "lastLogTerm")?;
            DrillMessageBody::RequestVote {
                last_index,
                last_term,
            }
        }
        "appendentries" | "append" => {
            let (previous, previous_term) =
                fields.take_log_position("previous", "prevLogIndex", "prevLogTerm")?;
            DrillMessageBody::AppendEntries(DrillAppendEntries {
                previous,
                previous_term,
                entries: fields.take_entry_terms("entries")?,
                commit: fields.take_optional_number("leaderCommit")?.unwrap_or(0),
            })
        }
        "requestvotereply" => DrillMessageBody::VoteReply {
            is_granted: fields.take_bool("voteGranted")?,
        },
        "appendentriesreply" => DrillMessageBody::AppendReply {
            is_success: fields.take_bool("success")?,
            previous: fields.take_number("prevLogIndex")?,
            count: fields.take_number("sent")?,
        },

        // Scenes name a reply after its result.
        "votegranted" => DrillMessageBody::VoteReply { is_granted: true },
        "voterefused" => DrillMessageBody::VoteReply { is_granted: false },
        "matched" => DrillMessageBody::AppendReply {
            is_success: true,
            previous: fields.take_number("through")?,
            count: 0,
        },
        "diverged" => DrillMessageBody::AppendReply {
            is_success: false,
            previous: fields.take_number("rejected")?,
            count: 0,
        },
        _ => return Err(DrillCaseError::Message),
    };
    Ok(body)
}
