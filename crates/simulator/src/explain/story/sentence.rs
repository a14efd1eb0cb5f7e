//! Turns a row of the Story into sentences.

mod closed;
mod request;

use std::collections::BTreeSet;

use raft_consensus::types::{NodeId, Term};
use serde::Serialize;

use self::request::{describe_request, describe_request_command, describe_shared_request_status};
use super::row::StoryRow;
use super::row_content::{
    ElectionSummary, ElectionWinner, EntriesWithoutRequests, LogRepairSummary, RequestStatus, RowContent,
    RowEventKind, WorkloadSummary, command_verb_and_server, describe_repair,
};
use crate::explain::cause::{ExplainedViolation, UnsafeStep};
use crate::explain::line_facts::{LabelledLogEntry, LineFacts, RequestContent, StoryEvent};
use crate::explain::phrases::{format_count, join_with_and};
use crate::explain::wordings::Wordings;
use crate::explain::words::naming::format_range_with_terms;
use crate::playground::names::ServerNames;
use crate::playground::{Command, StoryLine, Weight};

/// A part of a sentence that is drawn in one style.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct SentencePart {
    /// The text, including its spaces.
    pub text: String,
    /// The style.
    #[serde(flatten)]
    pub tone: SentenceTone,
}

/// The style of a part of a sentence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "tone", rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum SentenceTone {
    /// The style of the surrounding row.
    Plain,
    /// A success.
    Good,
    /// A result that is still open.
    Waiting,
    /// A failure.
    Bad,
    /// The name of an entry, which is styled as it is in the logs.
    Entry {
        /// The entry's term.
        term: Term,
        /// True if the entry is drawn filled, as a committed one.
        is_committed: bool,
    },
}

/// The parts of a sentence. They include their spaces.
pub type StyledSentence = Vec<SentencePart>;

/// Returns the text of a sentence without its styles.
pub fn unstyled_sentence_text(sentence: &[SentencePart]) -> String {
    sentence.iter().map(|part| part.text.as_str()).collect()
}

/// Creates a part of a sentence with a style.
pub fn styled_part(text: impl Into<String>, tone: SentenceTone) -> SentencePart {
    SentencePart {
        text: text.into(),
        tone,
    }
}

/// Creates a part of a sentence that has the style of its row.
pub fn plain_part(text: impl Into<String>) -> SentencePart {
    styled_part(text, SentenceTone::Plain)
}

/// Creates a part of a sentence that names an entry, in the style that the entry has in the logs.
fn entry_part(entry: &LabelledLogEntry, is_committed: bool) -> SentencePart {
    let term = entry.position.term;
    styled_part(&entry.name, SentenceTone::Entry { term, is_committed })
}

fn to_plain_sentences(texts: &Wordings) -> Wordings<StyledSentence> {
    texts.map(|text| vec![plain_part(text)])
}

impl StoryRow {
    /// Describes the row after `line_count` lines, e.g. `S1 wins term 3, after a failed election`
    /// and `S1 wins term 3`.
    pub fn sentence_variants(&self, line_count: usize) -> Wordings<StyledSentence> {
        let names = &*self.names;
        let texts = match self.content_after(line_count) {
            // These rows have styled parts.
            RowContent::Request(request) => return describe_request(request, self),
            RowContent::Results(requests) => return describe_shared_request_status(requests, self),
            RowContent::Entries(entries) => return describe_entries_without_requests(entries, names),
            RowContent::Repair(repair) => return describe_log_repair(repair, names),

            // All others are plain text.
            RowContent::Event(RowEventKind::NewServer(id), _) => {
                Wordings::from([format!("{} starts as a new server", names.of(*id))])
            }
            RowContent::Event(_, 1) => capitalized_line_texts(&self.head_line, names).into(),
            RowContent::Event(_, count) => capitalized_line_texts(&self.head_line, names)
                .map(|text| format!("{text} ({count} times)"))
                .into(),
            RowContent::Actions(commands) => describe_commands(commands, self),
            RowContent::Election(election) => match &election.winner {
                Some(winner) => describe_won_election(election, winner, names),
                None => describe_election_without_winner(election, names),
            },
            RowContent::Omitted(count) => Wordings::from([
                format!("{count} rows are left out here, to save memory"),
                format!("{count} rows are left out"),
            ]),
            RowContent::Workload(workload) => describe_workload(*workload),
            RowContent::Snapshots(servers) => Wordings::from([format_servers_with_verb(
                names,
                servers,
                "takes a snapshot",
                "take snapshots",
            )]),
            RowContent::Violation(violation) => describe_violation(violation),
        };
        to_plain_sentences(&texts)
    }

    /// Describes the row after `line_count` lines for a reader who has already seen its command,
    /// e.g. `x=4 is committed, 3 copies`.
    pub fn describe_without_command(&self, line_count: usize) -> String {
        let sentences = match self.content_after(line_count) {
            RowContent::Request(request) => match request.content {
                // The answers to these requests have a special wording, which needs the command.
                RequestContent::Other(_) | RequestContent::Transfer(_) => self.sentence_variants(line_count),
                _ => describe_shared_request_status(std::slice::from_ref(request), self),
            },
            _ => self.sentence_variants(line_count),
        };
        unstyled_sentence_text(sentences.longest())
    }

    /// Returns why the row has gone wrong after `line_count` lines, if the row itself knows that,
    /// e.g. `S2 can't reach any other voter`. `colon` stands before a command that the user can type.
    pub fn explain_problem(&self, line_count: usize, colon: &str) -> Option<String> {
        let names = &*self.names;
        match self.content_after(line_count) {
            RowContent::Election(election) => explain_election_problem(election, names),
            RowContent::Violation(violation) => Some(match violation.describe_step_behind_harm(names) {
                Some(unsafe_step) => unsafe_step,
                None if violation.loss.is_some() => format!("Violated: {}", violation.property.title()),
                None => violation.detail.clone(),
            }),
            RowContent::Actions(commands) => self.suggest_partition_keeping_earlier_cut(commands, colon),
            RowContent::Event(RowEventKind::NewServer(id), _) => {
                let mut other_servers = self.lifelines.iter().filter(|server| server.id != *id);
                let is_cut_off = other_servers.all(|server| self.faults.is_cut(server.id, *id));
                is_cut_off.then(|| "it is in no group of the partition, so it is cut off".to_owned())
            }
            content => {
                let refusal = content.requests().last()?.refusal.clone();
                refusal.or_else(|| self.name_newer_leader())
            }
        }
    }

    /// Returns e.g. `S4 is the newer leader`, if the row's request was sent to a replaced leader.
    pub fn name_newer_leader(&self) -> Option<String> {
        let RowContent::Request(request) = self.latest_content() else {
            return None;
        };
        Some(format!(
            "{} is the newer leader",
            self.names.of(request.newer_leader?)
        ))
    }

    /// Returns a hint such as `:partition 1|2|3,4,5 keeps the earlier cut`, if the user isolates a
    /// server and thereby reconnects another one. Such a user expects the first to stay cut off.
    fn suggest_partition_keeping_earlier_cut(&self, commands: &[Command], colon: &str) -> Option<String> {
        let [Command::Partition(groups)] = commands else {
            return None;
        };
        let isolates_one_server = groups.len() == 2 && groups.iter().any(|group| group.len() == 1);
        if !isolates_one_server || self.is_scripted {
            return None;
        }

        let format_group = |group: &Vec<NodeId>| {
            let numbers: Vec<String> = group.iter().map(|id| id.number().to_string()).collect();
            numbers.join(",")
        };
        let combined_groups = self.repartition_side_effect()?.groups;
        let arguments: Vec<String> = combined_groups.iter().map(format_group).collect();
        Some(format!(
            "{colon}partition {} keeps the earlier cut",
            arguments.join("|")
        ))
    }

    /// Describes the command that began the row, without its result, e.g. `You write x=4 at S3`.
    pub fn describe_command(&self) -> String {
        let sentences = match self.latest_content() {
            RowContent::Request(request) => describe_request_command(request, self),
            _ => self.sentence_variants(usize::MAX),
        };
        unstyled_sentence_text(sentences.longest())
    }

    /// Describes the row's final state in full, with the reason if something went wrong, e.g.
    /// `S2 fails to win term 3 (S2 can't reach any other voter)`.
    pub fn describe_final_state(&self) -> String {
        let longest_text = unstyled_sentence_text(self.sentence_variants(usize::MAX).longest());

        // A violation is followed by whole sentences about the step and the rule that led to it.
        if let RowContent::Violation(violation) = self.latest_content() {
            let mut sentences = vec![longest_text];
            sentences.extend(violation.describe_step_behind_harm(&self.names));
            if let Some(rule) = violation.rule {
                sentences.push(format!("The rule {rule} was off"));
            }
            return sentences.join(". ");
        }

        match self.explain_problem(usize::MAX, "") {
            Some(reason) => format!("{longest_text} ({reason})"),
            None => longest_text,
        }
    }
}

impl ExplainedViolation {
    /// Describes the step that a disabled rule has allowed, e.g. `S2 voted twice in term 3`.
    ///
    /// Returns `None` for a side effect, and if only a check's sentence describes the step.
    pub fn describe_step_behind_harm(&self, names: &ServerNames) -> Option<String> {
        match self.unsafe_step.as_ref()? {
            UnsafeStep::Other(_) => None,
            _ if self.is_side_effect => None,
            step => Some(step.describe_step(names)),
        }
    }
}

/// Explains what forced an election that has a winner, or why an election has none, e.g.
/// `S2 can't reach any other voter`. Returns `None` if nothing unusual is known.
fn explain_election_problem(election: &ElectionSummary, names: &ServerNames) -> Option<String> {
    if election.winner.is_some() {
        let outsider = names.of(election.outsider?);
        return Some(format!(
            "{outsider} was removed and doesn't know it, so it forced this election"
        ));
    }

    if let Some(second_vote) = &election.second_vote {
        return Some(second_vote.describe_step(names));
    }
    Some(election.failure()?.format_reason(names))
}

/// Joins items into a list: `a`, `a and b`, `a, b and c`.
fn join_parts_with_and(items: Vec<SentencePart>) -> StyledSentence {
    let count = items.len();
    let mut sentence = Vec::new();
    for (index, item) in items.into_iter().enumerate() {
        if index > 0 {
            let is_last = index + 1 == count;
            sentence.push(plain_part(if is_last { " and " } else { ", " }));
        }
        sentence.push(item);
    }
    sentence
}

/// Describes the commands that share a row, e.g. `You crash S1 and S2`.
fn describe_commands(commands: &[Command], row: &StoryRow) -> Wordings {
    let actor = if row.is_scripted { "Script:" } else { "You" };
    match commands {
        [Command::Partition(groups)] => return describe_partition(actor, groups, row),
        [_] => return capitalized_line_texts(&row.head_line, &row.names).into(),
        _ => {}
    }

    // Several commands share a row only if they all have the same verb, or all end faults.
    let (verbs, servers): (BTreeSet<&str>, Vec<NodeId>) =
        commands.iter().filter_map(command_verb_and_server).unzip();
    let have_same_verb = verbs.len() == 1 && servers.len() == commands.len();
    match verbs.first() {
        Some(verb) if have_same_verb => describe_command_on_servers(actor, verb, &servers, &row.names),
        _ => describe_fault_repairs(actor, commands, row),
    }
}

/// Returns e.g. `You crash S1 and S2`, `You crash S1 S2` and `You crash 2 servers`.
fn describe_command_on_servers(actor: &str, verb: &str, servers: &[NodeId], names: &ServerNames) -> Wordings {
    let objects = [
        join_with_and(servers.iter().map(|id| names.of(*id))),
        names.format_list(servers),
        format!("{} servers", servers.len()),
    ];
    objects.map(|object| format!("{actor} {verb} {object}")).into()
}

/// Returns e.g. `You heal the network and restart S1`, and `You make 2 repairs`.
fn describe_fault_repairs(actor: &str, commands: &[Command], row: &StoryRow) -> Wordings {
    // Name each kind of repair once, in the order of the commands.
    let mut repairs: Vec<String> = Vec::new();
    for command in commands {
        let repair = match command_verb_and_server(command) {
            Some((verb, _)) => {
                let all_targets = commands.iter().filter_map(command_verb_and_server);
                let servers: BTreeSet<NodeId> = all_targets
                    .filter(|(other_verb, _)| *other_verb == verb)
                    .map(|(_, server)| server)
                    .collect();
                format!("{verb} {}", row.names.format_list(&servers))
            }
            None => describe_repair(command).unwrap_or_default().to_owned(),
        };
        if !repairs.contains(&repair) {
            repairs.push(repair);
        }
    }

    let all_repairs = format!("{actor} {}", join_with_and(&repairs));
    let mut variants = Wordings::from([
        all_repairs.clone(),
        format!("{actor} make {} repairs", commands.len()),
    ]);

    // `heal` alone leaves the settings of links as they are.
    let resets_links = commands
        .iter()
        .any(|command| matches!(command, Command::Link { .. }));
    if commands.contains(&Command::Heal)
        && !resets_links
        && let Some(remaining_fault) = row.faults.describe_remaining_fault(&Command::Heal)
    {
        variants.push_front(format!("{all_repairs}, but {remaining_fault}"));
    }
    variants
}

/// Describes a partition command, e.g. `You partition S1 S2 | S3 S4 | S5`,
/// `You make groups of 2 | 2 | 1` and `You make 3 groups`.
fn describe_partition(actor: &str, named_groups: &[Vec<NodeId>], row: &StoryRow) -> Wordings {
    // Each server that the command doesn't name forms a group by itself.
    let is_named = |id: NodeId| named_groups.iter().any(|group| group.contains(&id));
    let unnamed_servers = row.lifelines.iter().filter(|server| !is_named(server.id));
    let single_groups: Vec<Vec<NodeId>> = unnamed_servers.map(|server| vec![server.id]).collect();
    let all_groups = named_groups.iter().chain(&single_groups);
    let groups: Vec<&Vec<NodeId>> = all_groups.filter(|group| !group.is_empty()).collect();

    let member_lists: Vec<String> = groups.iter().map(|group| row.names.format_list(*group)).collect();
    let listing_all_groups = format!("{actor} partition {}", member_lists.join(" | "));

    // More than two groups, or a single one, can only be listed or counted.
    let [first, second] = groups[..] else {
        let sizes: Vec<String> = groups.iter().map(|group| group.len().to_string()).collect();
        return Wordings::from([
            listing_all_groups,
            format!("{actor} make groups of {}", sizes.join(" | ")),
            format!("{actor} make {} groups", groups.len()),
        ]);
    };

    // Of two groups, the smaller one is cut off.
    let smaller = if first.len() <= second.len() {
        first
    } else {
        second
    };
    let mut variants = describe_cutting_off(actor, smaller, row);

    // Isolating one server from several others needs no list of the groups.
    let isolates_one_server = smaller.len() == 1 && first.len() != second.len();
    if !isolates_one_server {
        variants.push_front(listing_all_groups);
        variants.push(format!("{actor} cut {} servers off", smaller.len()));
    }
    variants
}

/// Describes a partition that cuts `group` off from the rest, e.g.
/// `You cut S2 off, which reconnects S1` and `You cut S2 off`.
fn describe_cutting_off(actor: &str, group: &[NodeId], row: &StoryRow) -> Wordings {
    let cut_off = format!("{actor} cut {} off", row.names.format_list(group));
    let Some(side_effect) = row.repartition_side_effect() else {
        return Wordings::from([cut_off]);
    };

    let reconnected = row.names.format_list(&side_effect.servers);
    Wordings::from([
        format!("{cut_off}, which reconnects {reconnected}"),
        format!("{cut_off}, reconnect {reconnected}"),
        cut_off,
    ])
}

/// Describes a violation by what a client loses, or else by the check's sentence.
fn describe_violation(violation: &ExplainedViolation) -> Wordings {
    let title = violation.property.title();
    let detail = &violation.detail;
    if let Some(loss) = &violation.loss {
        let mut wordings = loss.clone();
        wordings.push_front(format!("{}. Violated: {title}", loss.longest()));
        return wordings;
    }

    if violation.is_side_effect {
        return Wordings::from([
            format!("An unsafe step: {detail}. Violated: {title}"),
            "An unsafe step".to_owned(),
        ]);
    }
    Wordings::from([
        format!("Violated: {title}. {detail}"),
        format!("Violated: {title}"),
    ])
}

/// Returns the long and the short text of a single line, with the names of entries styled, e.g.
/// `x=4` in `S3 appends entry 6 (x=4) and sends it`.
pub fn line_sentence_variants(line: &StoryLine, facts: &LineFacts) -> Wordings<StyledSentence> {
    let entries = match &facts.event {
        StoryEvent::Appended { entry, .. } => std::slice::from_ref(entry),
        StoryEvent::ReplicationStep(range)
        | StoryEvent::Saved { entries: range, .. }
        | StoryEvent::Withheld(range)
        | StoryEvent::Deleted(range)
        | StoryEvent::Committed(range) => &range.labelled_entries[..],
        _ => &[],
    };
    let are_committed = matches!(facts.event, StoryEvent::Committed(_));

    capitalized_line_texts(line, &facts.names)
        .map(|text| style_entry_names(&text, entries, are_committed))
        .into()
}

/// Splits `text` into plain parts and styled names of `entries`, which it looks for in order.
fn style_entry_names(text: &str, entries: &[LabelledLogEntry], are_committed: bool) -> StyledSentence {
    let mut sentence = Vec::new();
    let mut rest = text;
    for entry in entries {
        // A short command such as `1` also occurs inside other words.
        if let Some(start) = find_whole_word(rest, &entry.name) {
            sentence.push(plain_part(&rest[..start]));
            sentence.push(entry_part(entry, are_committed));
            rest = &rest[start + entry.name.len()..];
        }
    }

    sentence.push(plain_part(rest));
    sentence
}

/// Returns the byte offset of the first `word` in `text` that has only spaces, punctuation or the
/// end of the text around it. For example, `1` is found in `entry 12 (1)` at offset 10.
fn find_whole_word(text: &str, word: &str) -> Option<usize> {
    let is_boundary = |neighbor: Option<char>| neighbor.is_none_or(|character| " (),:".contains(character));
    for (start, _) in text.match_indices(word) {
        let char_before = text[..start].chars().next_back();
        let char_after = text[start + word.len()..].chars().next();
        if is_boundary(char_before) && is_boundary(char_after) {
            return Some(start);
        }
    }
    None
}

/// Returns the long and the short text of a line with a capital first letter, e.g.
/// `You heal the network`. A server name at the start keeps its spelling.
fn capitalized_line_texts(line: &StoryLine, names: &ServerNames) -> [String; 2] {
    // The line of a command never begins with a server, even if one is called `a` or `you`.
    let is_command = line.weight == Weight::Act;

    [&line.long, &line.short].map(|text| {
        let first_word = text.split([' ', '\'']).next();
        let begins_with_server = !is_command && names.all().any(|(_, name)| Some(name) == first_word);
        if begins_with_server {
            return text.clone();
        }

        let mut characters = text.chars();
        match characters.next() {
            Some(first) => format!("{}{}", first.to_ascii_uppercase(), characters.as_str()),
            None => String::new(),
        }
    })
}

/// Lists servers, followed by the verb form that agrees with them, e.g. `S1 asks` or
/// `S1 and S2 ask`.
fn format_servers_with_verb<'n>(
    names: &ServerNames,
    servers: impl IntoIterator<Item = &'n NodeId>,
    singular: &str,
    plural: &str,
) -> String {
    let servers: Vec<&NodeId> = servers.into_iter().collect();
    match servers[..] {
        [server] => format!("{} {singular}", names.of(*server)),
        [first, second] => format!("{} and {} {plural}", names.of(*first), names.of(*second)),
        _ => format!("{} {plural}", names.format_list(servers)),
    }
}

/// Describes an election with a winner, e.g. `S1 wins term 3, after a failed election` and
/// `S1 wins term 3`.
fn describe_won_election(
    election: &ElectionSummary,
    winner: &ElectionWinner,
    names: &ServerNames,
) -> Wordings {
    let wins = format!("{} wins term {}", names.of(winner.id), winner.term);
    if election.second_vote.is_some() {
        return Wordings::from([format!("{wins}, but a server voted twice"), wins]);
    }

    match winner.failed_terms {
        0 => Wordings::from([wins]),
        1 => Wordings::from([format!("{wins}, after a failed election"), wins]),
        // A count would seem to be about the winner, but other servers can have used those terms.
        _ => Wordings::from([format!("{wins}, after failed elections"), wins]),
    }
}

/// Describes an election that is still running or has failed, e.g. `S1 asks for votes in term 3` or
/// `S1 and S2 fail to win terms 3–5`.
fn describe_election_without_winner(election: &ElectionSummary, names: &ServerNames) -> Wordings {
    let candidates_with_verb =
        |singular, plural| format_servers_with_verb(names, election.candidates.keys(), singular, plural);

    // The candidates have asked only for pre-votes.
    if !election.is_past_pre_vote {
        if !election.is_pending {
            return Wordings::from([format!(
                "{} too few pre-votes",
                candidates_with_verb("gets", "get")
            )]);
        }
        let candidates_ask_if = candidates_with_verb("asks if it could", "ask if they could");
        return Wordings::from([
            format!("{candidates_ask_if} win an election (PreVote)"),
            format!("{} for pre-votes", candidates_with_verb("asks", "ask")),
        ]);
    }

    let spans_several_terms = election.first_term < election.last_term;
    let terms = if spans_several_terms {
        format!("terms {}–{}", election.first_term, election.last_term)
    } else {
        format!("term {}", election.last_term)
    };

    // All candidates have given up.
    if !election.is_pending {
        let candidates_fail = candidates_with_verb("fails", "fail");
        let count_loses = format_count(election.candidates.len(), "candidate loses", "candidates lose");
        return Wordings::from([
            format!("{candidates_fail} to win {terms}"),
            format!("{count_loses} {terms}"),
        ]);
    }

    // The last term can still be won.
    let candidates_ask = candidates_with_verb("asks", "ask");
    if spans_several_terms {
        Wordings::from([
            format!("{candidates_ask} for votes in {terms}, with no winner yet"),
            format!("No winner yet in {terms}"),
        ])
    } else {
        Wordings::from([
            format!("{candidates_ask} for votes in {terms}"),
            format!("{candidates_ask} for votes"),
        ])
    }
}

/// Lists each count that is not zero with its label, e.g. `3 ok, 1 refused`.
fn format_nonzero_counts(counts: &[(usize, &str)]) -> String {
    let nonzero_counts = counts.iter().filter(|(count, _)| *count > 0);
    let parts: Vec<String> = nonzero_counts
        .map(|(count, label)| format!("{count} {label}"))
        .collect();
    parts.join(", ")
}

/// Sums up the workload's requests, e.g. `Requests of clients: 3 ok, 1 refused`.
fn describe_workload(workload: WorkloadSummary) -> Wordings {
    let WorkloadSummary {
        done,
        refused,
        unknown,
        waiting,
    } = workload;
    let total = done + refused + unknown + waiting;
    let results = format_nonzero_counts(&[
        (done, "ok"),
        (refused, "refused"),
        (unknown, "unanswered"),
        (waiting, "waiting"),
    ]);

    Wordings::from([
        format!("Requests of clients: {results}"),
        format!("Clients: {results}"),
        format!("Clients: {done} of {total} ok"),
    ])
}

/// Describes entries without requests, e.g. `S1 appends x=1: committed` or
/// `S1 appends x=1 … x=3: 2 committed, 1 waiting`.
fn describe_entries_without_requests(
    entries: &EntriesWithoutRequests,
    names: &ServerNames,
) -> Wordings<StyledSentence> {
    let EntriesWithoutRequests {
        count,
        committed,
        lost,
        ..
    } = *entries;
    let leader_appends = match entries.leader {
        Some(leader) => plain_part(format!("{} appends ", names.of(leader))),
        None => plain_part(String::new()),
    };
    let first_entry = entry_part(&entries.first, committed > 0);

    // A single entry has a status, like a request.
    if count == 1 {
        let status = match (committed, lost) {
            (1, _) => RequestStatus::Committed,
            (_, 1) => RequestStatus::Lost,
            _ => RequestStatus::Pending,
        };
        let short = vec![first_entry, plain_part(": "), status.styled_label()];
        let long = [&[leader_appends], &short[..]].concat();
        return Wordings::from([long, short]);
    }

    // Several entries have a count for each status.
    let results = format_nonzero_counts(&[
        (committed, "committed"),
        (lost, "lost"),
        (count - committed - lost, "waiting"),
    ]);
    let last_entry = entry_part(&entries.last, committed == count);
    Wordings::from([
        vec![
            leader_appends,
            first_entry,
            plain_part(" … "),
            last_entry,
            plain_part(format!(": {results}")),
        ],
        vec![plain_part(format!("{count} entries: {results}"))],
    ])
}

/// Describes how a follower catches up, e.g. `S2 deletes x=1 x=2, and catches up`,
/// `S2 deletes x=1 x=2` and `S2 deletes 2 entries`.
fn describe_log_repair(repair: &LogRepairSummary, names: &ServerNames) -> Wordings<StyledSentence> {
    let follower = names.of(repair.follower);
    let progress = match (repair.done_at.is_some(), repair.has_snapshot) {
        (true, true) => "catches up from a snapshot",
        (true, false) => "catches up",
        (false, true) => "installs a snapshot",
        (false, false) => "is behind the leader",
    };
    if repair.deleted.labelled_entries.is_empty() {
        return Wordings::from([vec![plain_part(format!("{follower} {progress}"))]]);
    }

    let deleted_count = usize::try_from(repair.deleted.entry_count()).unwrap_or(usize::MAX);
    let mut deletion = vec![plain_part(format!("{follower} deletes"))];
    deletion.extend(list_deleted_entries(
        &repair.deleted.labelled_entries,
        deleted_count,
    ));

    let mut variants = Wordings::default();
    if repair.done_at.is_some() {
        variants.push([&deletion[..], &[plain_part(format!(", and {progress}"))]].concat());
    }
    variants.push(deletion);

    let entry_count = format_count(deleted_count, "entry", "entries");
    variants.push(vec![plain_part(format!("{follower} deletes {entry_count}"))]);
    variants
}

/// Lists deleted entries after a space, e.g. ` x=1 x=2`. If `entries` has only the first and the
/// last of `deleted_count`, returns e.g. ` x=1 … x=9`.
fn list_deleted_entries(entries: &[LabelledLogEntry], deleted_count: usize) -> Vec<SentencePart> {
    // No-ops have no command to show, so several of them become `entries 3–5 (term 2)`.
    if let [first, .., last] = entries
        && entries.iter().all(|entry| entry.is_noop)
    {
        return vec![plain_part(format!(
            " {}",
            format_range_with_terms(first.position, last.position)
        ))];
    }

    let separator = if deleted_count > entries.len() {
        " … "
    } else {
        " "
    };
    let mut parts = Vec::new();
    for (index, entry) in entries.iter().enumerate() {
        parts.push(plain_part(if index == 0 { " " } else { separator }));
        parts.push(entry_part(entry, false));
    }
    parts
}
