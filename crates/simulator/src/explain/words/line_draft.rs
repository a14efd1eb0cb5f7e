//! A builder for lines of the story.

use raft_consensus::quorum::Threshold;
use raft_consensus::types::{LogIndex, NodeId};
use raft_consensus::{Rule, RuleSet, Tally};

use super::state_change::find_state_change;
use super::{LONG_WIDTH, SHORT_WIDTH, format_servers_or_count, truncate_to_width};
use crate::explain::story::{Made, Mark, StoryLine, Weight, Why};
use crate::playground::Record;
use crate::playground::names::{ServerName, ServerNames};

/// A line of the story, without its time and its position in the trace.
///
/// Besides its short and long form, a line has an explanation in three parts: the reason (a rule of
/// Raft), the facts that decided, and a counterfactual that says what would have changed the
/// result.
#[derive(Clone, Debug)]
pub(crate) struct LineDraft {
    node: Option<NodeId>,
    weight: Weight,
    short: String,
    long: String,
    mark: Option<Mark>,
    why: Why,
    /// The rule that `why` quotes, if it is one that the user can switch off.
    quoted_rule: Option<Rule>,
    /// The rule that must be on for the counterfactual in `why.otherwise` to be true.
    counterfactual_premise: Option<Rule>,
    /// The rules that must be on, with all their parts, for the reason to be true.
    reason_premises: &'static [Rule],
    /// The facts in `why` that neither the sentence nor the picture shows.
    unseen_facts: Vec<String>,
    state_change: Option<Made>,
}

impl LineDraft {
    fn new(node: Option<NodeId>, weight: Weight, short: String) -> Self {
        Self {
            node,
            weight,
            long: short.clone(),
            short,
            mark: None,
            why: Why::default(),
            quoted_rule: None,
            counterfactual_premise: None,
            reason_premises: &[],
            unseen_facts: Vec::new(),
            state_change: None,
        }
    }

    /// Creates a line that is hidden by default, e.g. about a heartbeat or its direct consequences.
    pub(crate) fn new_routine(node: ServerName<'_>, short: String) -> Self {
        Self::new(Some(node.id), Weight::Routine, short)
    }

    /// Creates a line about a step of the algorithm.
    pub(crate) fn new_step(node: ServerName<'_>, short: String) -> Self {
        Self::new(Some(node.id), Weight::Step, short)
    }

    /// Creates a line about an important event, such as an election, a commit or a crash.
    pub(crate) fn new_milestone(node: ServerName<'_>, short: String) -> Self {
        Self::new(Some(node.id), Weight::Turn, short)
    }

    /// Creates a line about a user's action.
    pub(crate) fn new_user_action(node: Option<ServerName<'_>>, short: String) -> Self {
        Self::new(node.map(|node| node.id), Weight::Act, short)
    }

    /// Creates a line about a violated guarantee.
    pub(crate) fn new_violation(short: String) -> Self {
        Self::new(None, Weight::Turn, short).with_timeline_mark(Mark::Violation)
    }

    pub(crate) fn is_routine(&self) -> bool {
        self.weight == Weight::Routine
    }

    /// Returns the index of the entry that the line is about.
    pub(crate) fn entry_index(&self) -> Option<LogIndex> {
        self.why.index
    }

    /// Makes a step or a commit routine, which hides it by default. Other lines don't change.
    pub(crate) fn demote_step_or_commit_to_routine(self) -> Self {
        let can_be_hidden = self.weight == Weight::Step || self.mark == Some(Mark::Commit);
        if !can_be_hidden {
            return self;
        }

        Self {
            weight: Weight::Routine,
            mark: None,
            ..self
        }
    }

    /// Makes a routine line a step, so that it is shown by default. Other lines don't change.
    pub(crate) fn promote_to_step(self) -> Self {
        Self {
            weight: self.weight.max(Weight::Step),
            ..self
        }
    }

    /// Sets the long form. By default it is the same as the short form.
    pub(crate) fn with_long_form(self, long: String) -> Self {
        Self { long, ..self }
    }

    /// Attributes the line to the server that received the request, and appends e.g. `, via S2`.
    pub(crate) fn via_server(self, node: ServerName<'_>) -> Self {
        Self {
            node: Some(node.id),
            short: format!("{}, via {node}", self.short),
            long: format!("{}, via {node}", self.long),
            ..self
        }
    }

    /// Sets the mark on the timeline.
    pub(crate) fn with_timeline_mark(mut self, mark: Mark) -> Self {
        self.mark = Some(mark);
        self
    }

    /// Quotes a rule that the user can switch off as the line's reason.
    ///
    /// The rule also becomes the counterfactual's premise: while it is off, that sentence is
    /// dropped.
    pub(crate) fn with_breakable_rule(mut self, rule: Rule) -> Self {
        self.quoted_rule = Some(rule);
        self.counterfactual_premise = Some(rule);
        self.with_reason(rule.sentence(), rule.section())
    }

    /// Returns the rule that [`Self::with_breakable_rule`] set.
    pub(crate) fn quoted_rule(&self) -> Option<Rule> {
        self.quoted_rule
    }

    /// Sets the event's reason: a `sentence` without a full stop, and its source, e.g. `§5.2`.
    pub(crate) fn with_reason(mut self, sentence: &str, section: &str) -> Self {
        self.why.rule = format!("{sentence}.");
        section.clone_into(&mut self.why.section);
        self
    }

    /// Adds a fact that decided the result, e.g. `S2's term: 3`.
    pub(crate) fn with_fact(mut self, fact: String) -> Self {
        self.why.values.push(fact);
        self
    }

    /// Adds a fact that neither the sentence nor the picture shows. A chain of causes lists only
    /// these.
    pub(crate) fn with_unseen_fact(mut self, fact: String) -> Self {
        self.unseen_facts.push(fact.clone());
        self.with_fact(fact)
    }

    /// Returns the facts that [`Self::with_unseen_fact`] has added.
    pub(crate) fn unseen_facts(&self) -> &[String] {
        &self.unseen_facts
    }

    /// Drops the reason and the counterfactual while any of `rules` is off, because they rely on
    /// those.
    pub(crate) fn with_reason_premises(mut self, rules: &'static [Rule]) -> Self {
        self.reason_premises = rules;
        self
    }

    /// Adds the votes of an election as facts: `granted: S1 S2`, `denied: S3`, `needed: 2 of 3`.
    pub(crate) fn with_vote_tally(self, names: &ServerNames, tally: &Tally, threshold: Threshold) -> Self {
        let granted = format_servers_or_count(names, &tally.granted);
        let denied = format_servers_or_count(names, &tally.refused);
        let voter_count = tally.configuration.voters.len();
        let majority = threshold.count_needed(voter_count);
        let draft = self
            .with_fact(format!("granted: {granted}"))
            .with_fact(format!("denied: {denied}"))
            .with_fact(format!("needed: {majority} of {voter_count}"));

        // During joint consensus, the candidate also needs a majority of the old voters (§6).
        match &tally.configuration.outgoing {
            None => draft,
            Some(old_voters) => draft.with_fact(format!(
                "needed of the old voters: {} of {}",
                threshold.count_needed(old_voters.len()),
                format_servers_or_count(names, old_voters)
            )),
        }
    }

    /// Sets the sentence that says what would have changed the result.
    pub(crate) fn with_counterfactual(mut self, sentence: impl Into<String>) -> Self {
        self.why.otherwise = sentence.into();
        self
    }

    /// Drops the counterfactual while `rule` is off, although the line does not quote that rule.
    pub(crate) fn with_counterfactual_premise(mut self, rule: Rule) -> Self {
        self.counterfactual_premise = Some(rule);
        self
    }

    /// Sets a counterfactual that is shown whether the quoted rule is on or off.
    ///
    /// Must be called after [`Self::with_breakable_rule`], which would set a premise again.
    pub(crate) fn with_unconditional_counterfactual(mut self, sentence: impl Into<String>) -> Self {
        self.counterfactual_premise = None;
        self.with_counterfactual(sentence)
    }

    /// Adapts the explanation to the rules that the user switched off: flags the quoted rule if it
    /// is off, and drops each sentence whose premise is off.
    pub(crate) fn adjust_for_disabled_rules(mut self, rules: RuleSet) -> Self {
        if self.quoted_rule.is_some_and(|rule| !rules.keeps(rule)) {
            self.why.rule = format!("This rule is off: {}", self.why.rule);
        }

        // A premise also fails if only a part of its rule is off.
        let is_broken = |rule: &Rule| rules.with(*rule) != rules;
        if self.counterfactual_premise.as_ref().is_some_and(is_broken) {
            self.why.otherwise.clear();
        }
        if self.reason_premises.iter().any(is_broken) {
            self.why.rule.clear();
            self.why.section.clear();
            self.why.otherwise.clear();
        }
        self
    }

    /// Sets the visible state that the event changed. Only needed if `find_state_change` can't
    /// derive it from the record.
    pub(crate) fn with_state_change(mut self, state_change: Made) -> Self {
        self.state_change = Some(state_change);
        self
    }

    /// Sets the index of the entry that the line is about.
    pub(crate) fn with_entry_index(mut self, index: LogIndex) -> Self {
        self.why.index = Some(index);
        self
    }

    /// Completes the line with the time and position of its record, and truncates both forms.
    pub(crate) fn into_story_line(self, record: &Record) -> StoryLine {
        StoryLine {
            at: record.at,
            ordinal: record.ordinal,
            node: self.node,
            short: truncate_to_width(self.short, SHORT_WIDTH),
            long: truncate_to_width(self.long, LONG_WIDTH),
            mark: self.mark,
            weight: self.weight,
            why: self.why,
            made: self.state_change.or_else(|| find_state_change(&record.what)),
        }
    }
}
