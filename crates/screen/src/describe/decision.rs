//! Explains a server's decision with one sentence, and marks the log entries that it depended on.

use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use raft_consensus::types::{Configuration, LogIndex, LogPosition, NodeId, Payload, Term};
use raft_simulator::explain::phrases::format_entry_range;
use raft_simulator::explain::{
    ConsistencyCheck, ConsistencyCheckResult, ServerDecision, Wordings, format_range_with_terms,
};
use raft_simulator::playground::{ClusterView, NodeView, RoleView, ServerName};
use serde::Serialize;

use super::content;
use super::prediction::Count;
use crate::cluster::story::Story;

/// The sentence and the marks in the logs that explain a decision.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct DecisionAnnotations {
    /// The decision and its reason.
    #[serde(skip)]
    pub(crate) sentences: Wordings,
    /// The servers whose logs matter. The names of the others are dimmed.
    pub(crate) servers: BTreeSet<NodeId>,
    /// The log slots that the decision depended on. A slot can lie past the end of its log.
    pub(crate) marks: Vec<LogMark>,
    pub(crate) comparison: Option<LogComparisonLabel>,
    pub(crate) pointer: Option<LogColumnCaption>,
}

/// A highlighted slot in a server's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct LogMark {
    pub(crate) server: NodeId,
    pub(crate) index: LogIndex,
}

/// The result of a comparison, shown beside the log of the server that made it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct LogComparisonLabel {
    pub(crate) server: NodeId,
    /// The result, e.g. `term 4 ≠ 5` and `4 ≠ 5`.
    pub(crate) texts: Wordings,
    pub(crate) is_refusal: bool,
}

/// A text below one column of the logs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct LogColumnCaption {
    /// The log index of the column. It can be one past the end of all logs.
    pub(crate) index: LogIndex,
    pub(crate) text: String,
}

impl LogColumnCaption {
    /// Creates the caption for the first entry that a leader sends to a follower, e.g.
    /// `nextIndex for S2 = 5`.
    pub(crate) fn at_next_index(follower: ServerName<'_>, index: LogIndex) -> Self {
        Self {
            index,
            text: format!("nextIndex for {follower} = {index}"),
        }
    }
}

impl DecisionAnnotations {
    /// Explains the decision in a line of the Story. Returns `None` if the line has no decision.
    pub(crate) fn from_story_line(line: usize, cluster: &ClusterView, story: &Story) -> Option<Self> {
        let decision = story.line_facts(line).decision.as_ref()?;
        let node = cluster.node(story[line].node?)?;
        Some(Self::from_decision(decision, node, cluster, story))
    }

    /// Explains a decision of `node`. `cluster` is the state after the decision, or the state just
    /// before a deletion. `story` supplies the names of servers and commands.
    fn from_decision(
        decision: &ServerDecision,
        node: &NodeView,
        cluster: &ClusterView,
        story: &Story,
    ) -> Self {
        let mut builder = AnnotationBuilder {
            node,
            cluster,
            story,
            annotations: Self {
                servers: BTreeSet::from([node.id]),
                ..Self::default()
            },
        };

        match *decision {
            ServerDecision::Check(check, ref result) => builder.annotate_consistency_check(check, result),
            ServerDecision::Retry { follower, next, hint } => {
                builder.annotate_retry(follower, next);
                if let Some(hint) = hint {
                    builder.annotate_conflict_hint(follower, next, hint);
                }
            }
            ServerDecision::Vote {
                candidate,
                theirs: candidate_last,
                own: voter_last,
                is_granted,
            } => builder.annotate_vote(candidate, voter_last, candidate_last, is_granted),
            ServerDecision::StaleTerm {
                sender,
                theirs: request_term,
            } => builder.annotate_stale_term(sender, request_term),
            ServerDecision::VoteGiven { candidate, vote } => builder.annotate_already_voted(candidate, vote),
            ServerDecision::Count {
                entry,
                term,
                ref holders,
                is_committed,
            } => builder.annotate_commit_decision(entry, term, holders, is_committed),
        }
        builder.annotations
    }

    /// Returns the log indices that have a mark or the caption. Their columns must be visible.
    pub(crate) fn annotated_indices(&self) -> impl Iterator<Item = LogIndex> {
        let marked_indices = self.marks.iter().map(|mark| mark.index);
        let caption_index = self.pointer.as_ref().map(|caption| caption.index);
        marked_indices.chain(caption_index)
    }
}

/// Says why an AppendEntries request has passed a server's consistency check. Returns e.g.
/// `S2 accepts: entry 3 has term 1 in both logs.`
pub(crate) fn explain_acceptance(server: ServerName<'_>, check: ConsistencyCheck) -> String {
    let LogPosition { index, term } = check.previous;
    if index == LogIndex::GENESIS {
        return format!("{server} accepts: all logs match before entry 1.");
    }

    match check.own {
        Some(follower_term) if follower_term != term => {
            format!("{server} accepts, although its entry {index} has term {follower_term}, not {term}.")
        }
        Some(_) | None => format!("{server} accepts: entry {index} has term {term} in both logs."),
    }
}

/// Compares the last entries of two logs from the voter's point of view (§5.4.1). Returns e.g.
/// `both logs end in term 2, and that of S3 is longer`.
fn describe_log_comparison(
    voter_last: LogPosition,
    candidate_last: LogPosition,
    candidate: ServerName<'_>,
) -> String {
    let is_voter_log_empty = voter_last.index == LogIndex::GENESIS;
    let is_candidate_log_empty = candidate_last.index == LogIndex::GENESIS;
    match (is_voter_log_empty, is_candidate_log_empty) {
        (true, true) => return "both logs are empty".to_owned(),
        (true, false) => return "its own log is empty".to_owned(),
        (false, true) => return format!("the log of {candidate} is empty, and its own is not"),
        (false, false) => {}
    }

    let term = voter_last.term;
    if term != candidate_last.term {
        return format!(
            "its own log ends in term {term}, and that of {candidate} in term {}",
            candidate_last.term
        );
    }

    match voter_last.cmp(&candidate_last) {
        Ordering::Equal => format!("both logs end in term {term}, and are equally long"),
        Ordering::Less => format!("both logs end in term {term}, and that of {candidate} is longer"),
        Ordering::Greater => format!("both logs end in term {term}, and its own is longer"),
    }
}

/// Builds the annotations for one decision.
struct AnnotationBuilder<'a> {
    /// The server that has made the decision.
    node: &'a NodeView,
    cluster: &'a ClusterView,
    story: &'a Story,
    annotations: DecisionAnnotations,
}

impl<'a> AnnotationBuilder<'a> {
    fn server_name(&self, id: NodeId) -> ServerName<'a> {
        self.story.names().of(id)
    }

    /// Returns the term of the entry at `index` in a server's log.
    fn term_in_log(&self, server: NodeId, index: LogIndex) -> Option<Term> {
        self.cluster.node(server)?.log.term_at(index)
    }

    /// Highlights a server and a slot in its log. Index 0 has no slot, so it gets no mark.
    fn mark_log_slot(&mut self, server: NodeId, index: LogIndex) {
        self.annotations.servers.insert(server);
        if index > LogIndex::GENESIS {
            self.annotations.marks.push(LogMark { server, index });
        }
    }

    /// Marks an entry that a server has reported in a message, unless it has lost the entry since.
    fn mark_entry_if_present(&mut self, server: NodeId, entry: LogPosition) {
        if self.term_in_log(server, entry.index) == Some(entry.term) {
            self.mark_log_slot(server, entry.index);
        }
    }

    /// Names an entry of the deciding server, e.g. `entry 3 (x=1)` or `entry 3 (term 4)`.
    fn name_entry_at(&self, index: LogIndex) -> Option<String> {
        let log = &self.node.log;
        let entry = log.entry(index)?;
        Some(match entry.payload {
            Payload::Noop => content::name_entry(log, index, entry, self.story),
            _ => format!(
                "entry {index} ({})",
                content::format_entry_in_log(log, index, entry, self.story)
            ),
        })
    }

    /// Sets the label beside the deciding server's log, e.g. to `term 4 ≠ 5`. Its short form leaves
    /// out the `subject`.
    fn set_comparison_label(&mut self, subject: &str, result: String, is_refusal: bool) {
        self.annotations.comparison = Some(LogComparisonLabel {
            server: self.node.id,
            texts: Wordings::from([format!("{subject} {result}"), result]),
            is_refusal,
        });
    }

    /// Puts the caption below `index`, the `nextIndex` with which a request was sent.
    fn set_next_index_caption(&mut self, leader: NodeId, follower: NodeId, index: LogIndex) {
        let leader_role = self.cluster.node(leader).map(|leader| &leader.role);
        let current_next_index = match leader_role {
            Some(RoleView::Leader { peers, .. }) => peers.get(&follower).map(|peer| peer.next),
            _ => None,
        };

        // The leader's `nextIndex` can have changed since it sent the request.
        let caption = if current_next_index == Some(index) {
            LogColumnCaption::at_next_index(self.server_name(follower), index)
        } else {
            let text = format!("sent with nextIndex {index}");
            LogColumnCaption { index, text }
        };
        self.annotations.pointer = Some(caption);
    }

    /// Explains what a follower has done with an AppendEntries request (§5.3).
    fn annotate_consistency_check(&mut self, check: ConsistencyCheck, result: &ConsistencyCheckResult) {
        match result {
            ConsistencyCheckResult::Refused => self.annotate_refused_append(check),
            ConsistencyCheckResult::Deleted(range, term) => {
                let first_deleted = LogPosition::new(*range.start(), *term);
                let is_before_deletion = self.node.log.term_at(first_deleted.index) == Some(*term);
                if is_before_deletion {
                    self.annotate_conflicting_entry(check.leader, first_deleted);
                } else {
                    let entry_name = format_range_with_terms(first_deleted, first_deleted);
                    self.annotate_accepted_append(check, "deletes", range, Some(entry_name));
                }
            }
            ConsistencyCheckResult::Appended(range) => {
                let entry_name = self.name_entry_at(*range.start());
                self.annotate_accepted_append(check, "appends", range, entry_name);
            }
            ConsistencyCheckResult::Saved(range) => {
                let entry_name = self.name_entry_at(*range.start());
                self.annotate_accepted_append(check, "has saved", range, entry_name);
            }
            ConsistencyCheckResult::Kept(range) => self.annotate_late_append(check, range),
        }
    }

    /// Marks the entries at `prevLogIndex` in both logs, and labels the comparison of their terms.
    fn mark_compared_entries(&mut self, check: ConsistencyCheck, is_refusal: bool) {
        let follower = self.node.id;
        let previous = check.previous;
        self.mark_log_slot(follower, previous.index);
        self.mark_entry_if_present(check.leader, previous);
        self.set_next_index_caption(check.leader, follower, previous.index.next());

        // There is nothing to compare before the first entry.
        if previous.index == LogIndex::GENESIS {
            return;
        }

        let (subject, result) = match check.own {
            None => ("entry", "missing".to_owned()),
            Some(follower_term) if follower_term == previous.term => {
                ("term", format!("{follower_term} = {}", previous.term))
            }
            Some(follower_term) => ("term", format!("{follower_term} ≠ {}", previous.term)),
        };
        self.set_comparison_label(subject, result, is_refusal);
    }

    /// Explains a failed consistency check, e.g. `S2 refuses: it has no entry 4.`
    fn annotate_refused_append(&mut self, check: ConsistencyCheck) {
        self.mark_compared_entries(check, true);

        let server = self.server_name(self.node.id);
        let LogPosition { index, term } = check.previous;
        let sentence = match check.own {
            Some(follower_term) => format!(
                "{server} refuses: its entry {index} has term {follower_term}, and the leader's has term {term}."
            ),
            None => format!("{server} refuses: it has no entry {index}."),
        };
        self.annotations.sentences = Wordings::from([sentence]);
    }

    /// Explains a passed consistency check, e.g. `S2 accepts after entry 3, and appends entry 4.`
    /// `verb` says what the follower does with the entries in `range`.
    fn annotate_accepted_append(
        &mut self,
        check: ConsistencyCheck,
        verb: &str,
        range: &RangeInclusive<LogIndex>,
        first_entry_name: Option<String>,
    ) {
        self.mark_compared_entries(check, false);

        let server = self.server_name(self.node.id);
        let acceptance = explain_acceptance(server, check);
        let entries = format_entry_range(*range.start(), *range.end());
        let previous_index = check.previous.index;

        let mut sentences = Wordings::default();
        let is_single_entry = range.start() == range.end();
        if is_single_entry && let Some(entry_name) = first_entry_name {
            sentences.push(format!("{acceptance} It {verb} {entry_name}."));
        }
        sentences.push(format!("{acceptance} It {verb} {entries}."));
        sentences.push(format!(
            "{server} accepts after entry {previous_index}, and {verb} {entries}."
        ));
        self.annotations.sentences = sentences;
    }

    /// Marks an entry that the follower is about to delete, and the leader's entry at that index.
    fn annotate_conflicting_entry(&mut self, leader: NodeId, follower_entry: LogPosition) {
        let LogPosition { index, term } = follower_entry;
        self.mark_log_slot(self.node.id, index);

        if let Some(leader_term) = self.term_in_log(leader, index)
            && leader_term != term
        {
            self.mark_log_slot(leader, index);
            self.set_comparison_label("term", format!("{term} ≠ {leader_term}"), true);
        }
    }

    /// Explains that a delayed request deletes nothing, e.g. `S2 keeps entries 5–7.`
    fn annotate_late_append(&mut self, check: ConsistencyCheck, kept_range: &RangeInclusive<LogIndex>) {
        self.mark_compared_entries(check, false);

        let server = self.server_name(self.node.id);
        let request_end = kept_range.start().previous();
        let kept_entries = format_entry_range(*kept_range.start(), *kept_range.end());
        self.annotations.sentences = Wordings::from([
            format!(
                "{server} accepts a late request that ends at entry {request_end}. It keeps {kept_entries}."
            ),
            format!("{server} keeps {kept_entries}."),
        ]);
    }

    /// Explains a leader's retry after a refusal, e.g. `S1 lowers nextIndex for S2 to 4.`
    fn annotate_retry(&mut self, follower: NodeId, next_index: LogIndex) {
        let leader = self.node.id;
        let previous_index = next_index.previous();
        self.mark_log_slot(leader, previous_index);
        self.annotations.servers.insert(follower);
        self.set_next_index_caption(leader, follower, next_index);

        let leader_name = self.server_name(leader);
        let follower_name = self.server_name(follower);
        let decision = format!("{leader_name} lowers nextIndex for {follower_name} to {next_index}");

        let mut sentences = Wordings::default();
        if let Some(previous_term) = self.node.log.term_at(previous_index) {
            sentences.push(format!(
                "{decision}, and sends prevLogIndex {previous_index}, prevLogTerm {previous_term}."
            ));
        }
        sentences.push(format!("{decision}."));
        self.annotations.sentences = sentences;
    }

    /// Adds to an annotated retry why it skips entries: `hint` is the follower's last entry that
    /// can still match.
    fn annotate_conflict_hint(&mut self, follower: NodeId, next_index: LogIndex, hint: LogPosition) {
        self.annotations.marks.clear();
        self.mark_log_slot(self.node.id, hint.index);
        self.mark_entry_if_present(follower, hint);
        self.annotations.comparison = Some(LogComparisonLabel {
            server: follower,
            texts: self.format_hint_labels(follower, hint),
            is_refusal: true,
        });

        let leader_name = self.server_name(self.node.id);
        let follower_name = self.server_name(follower);
        let reason = if next_index > hint.index {
            format!(
                "{follower_name} says that nothing matches after entry {}",
                hint.index
            )
        } else {
            format!("it skips its entries of terms above {}", hint.term)
        };
        let sentence =
            format!("{leader_name} lowers nextIndex for {follower_name} to {next_index}: {reason}.");
        self.annotations.sentences.push_front(sentence);
    }

    /// Formats a follower's hint, e.g. `hint: entry 5, term 2`.
    fn format_hint_labels(&self, follower: NodeId, hint: LogPosition) -> Wordings {
        let LogPosition { index, term } = hint;
        let mut labels = Wordings::default();

        // Lectures that follow §5.3 ask for the first index of the conflicting term.
        if let Some(follower) = self.cluster.node(follower)
            && let Some((first_index, _)) = follower.log.iter().find(|(_, entry)| entry.term == term)
            && first_index < index
        {
            let term_start = format!("term {term} began at {first_index}");
            labels.push(format!("hint: entry {index}; {term_start}"));
            labels.push(format!("hint; {term_start}"));
        }

        labels.push(format!("hint: entry {index}, term {term}"));
        labels.push("hint".to_owned());
        labels
    }

    /// Explains a vote by the last entries of both logs, e.g.
    /// `S2 votes for S1: both logs are empty.`
    fn annotate_vote(
        &mut self,
        candidate: NodeId,
        voter_last: LogPosition,
        candidate_last: LogPosition,
        is_granted: bool,
    ) {
        self.mark_log_slot(self.node.id, voter_last.index);
        self.mark_entry_if_present(candidate, candidate_last);
        self.label_last_entry_comparison(voter_last, candidate_last, !is_granted);

        let voter_name = self.server_name(self.node.id);
        let candidate_name = self.server_name(candidate);
        let reason = describe_log_comparison(voter_last, candidate_last, candidate_name);

        // With a rule off, the decision can contradict the comparison.
        let is_candidate_up_to_date = candidate_last >= voter_last;
        let connector = if is_granted == is_candidate_up_to_date {
            ":"
        } else {
            ", although"
        };

        self.annotations.sentences = if is_granted {
            Wordings::from([
                format!("{voter_name} votes for {candidate_name}{connector} {reason}."),
                format!("{voter_name} votes for {candidate_name}."),
            ])
        } else {
            Wordings::from([
                format!("{voter_name} denies {candidate_name} its vote{connector} {reason}."),
                format!("{voter_name} denies {candidate_name}{connector} {reason}."),
                format!("{voter_name} denies {candidate_name} its vote."),
            ])
        };
    }

    /// Sets the label beside a voter's log, e.g. to `last term 2 < 3` or `length 5 = 5`. Two empty
    /// logs get no label.
    fn label_last_entry_comparison(
        &mut self,
        voter_last: LogPosition,
        candidate_last: LogPosition,
        is_refusal: bool,
    ) {
        let sign = match voter_last.cmp(&candidate_last) {
            Ordering::Less => '<',
            Ordering::Equal => '=',
            Ordering::Greater => '>',
        };

        // The last terms decide first, and the lengths only break a tie.
        if voter_last.term != candidate_last.term {
            let result = format!("{} {sign} {}", voter_last.term, candidate_last.term);
            self.set_comparison_label("last term", result, is_refusal);
        } else if voter_last != LogPosition::GENESIS {
            let result = format!("{} {sign} {}", voter_last.index, candidate_last.index);
            self.set_comparison_label("length", result, is_refusal);
        }
    }

    /// Explains the refusal of a request from an earlier term, e.g. `S2 refuses S1: old term.`
    fn annotate_stale_term(&mut self, sender: NodeId, request_term: Term) {
        let term = self.node.term;
        self.annotations.servers.insert(sender);
        self.set_comparison_label("current term", format!("{term} > {request_term}"), true);

        let server = self.server_name(self.node.id);
        let sender = self.server_name(sender);
        self.annotations.sentences = Wordings::from([
            format!(
                "{server} refuses: {sender}'s request has the old term {request_term}. It replies with term {term}."
            ),
            format!("{server} refuses {sender}: old term."),
        ]);
    }

    /// Explains the refusal of a second vote in one term, e.g. `S2 denies S3: it voted for S1.`
    fn annotate_already_voted(&mut self, candidate: NodeId, voted_for: NodeId) {
        let recipient = if voted_for == self.node.id {
            "itself".to_owned()
        } else {
            self.server_name(voted_for).to_string()
        };
        self.annotations.servers.insert(candidate);
        self.set_comparison_label("already", format!("voted for {recipient}"), true);

        let voter = self.server_name(self.node.id);
        let candidate = self.server_name(candidate);
        let term = self.node.term;
        self.annotations.sentences = Wordings::from([
            format!(
                "{voter} denies {candidate} its vote: it has already voted for {recipient} in term {term}."
            ),
            format!("{voter} denies {candidate}: it voted for {recipient}."),
        ]);
    }

    /// Returns the configuration by which the leader has counted the copies of the entry at
    /// `index`.
    fn configuration_for_commit(&self, index: LogIndex, is_committed: bool) -> Option<&'a Configuration> {
        // A leader that commits a joint configuration appends the new one at once, but it has
        // counted by the joint one.
        if is_committed
            && let Some(entry) = self.node.log.entry(index)
            && let Payload::Configuration(configuration) = &entry.payload
            && configuration.outgoing.is_some()
        {
            return Some(configuration);
        }
        self.cluster.configuration_of(self.node)
    }

    /// Explains whether a leader commits an entry that a majority has (§5.4.2), e.g.
    /// `S1 commits entry 4: 3 of 5 confirmed it, and it has the current term.`
    fn annotate_commit_decision(
        &mut self,
        entry: LogPosition,
        leader_term: Term,
        holders: &BTreeSet<NodeId>,
        is_committed: bool,
    ) {
        let index = entry.index;
        let configuration = self.configuration_for_commit(index, is_committed);
        for &holder in holders {
            let is_voter = configuration.is_none_or(|configuration| configuration.is_voter(holder));
            if is_voter {
                self.mark_entry_if_present(holder, entry);
            }
        }

        let count = match configuration {
            Some(configuration) => Count::in_configuration(configuration, self.cluster.threshold(), holders),
            None => Count::of(holders, self.node, self.cluster),
        };
        let copies = count.format_out_of_total();

        let has_current_term = entry.term == leader_term;
        let term_comparison = if is_committed && has_current_term {
            format!("current term {leader_term}")
        } else {
            format!("but term {} < {leader_term}", entry.term)
        };
        self.annotations.pointer = Some(LogColumnCaption {
            index,
            text: format!("{copies} confirmed, {term_comparison}"),
        });

        let leader = self.server_name(self.node.id);
        let (verb, reason) = match (is_committed, has_current_term) {
            (true, true) => ("commits", "and it has the current term"),
            (true, false) => ("commits", "although its term is old"),
            (false, _) => ("can't commit", "but it has an earlier term"),
        };

        let mut sentences = Wordings::default();
        if let Some(entry_name) = self.name_entry_at(index) {
            sentences.push(format!(
                "{leader} {verb} {entry_name}: {copies} confirmed it, {reason}."
            ));
        }
        sentences.push(format!(
            "{leader} {verb} entry {index}: {copies} confirmed it, {reason}."
        ));
        sentences.push(format!("{leader} {verb} entry {index}."));
        self.annotations.sentences = sentences;
    }
}
