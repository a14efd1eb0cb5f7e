//! A builder for lines of the story.

use raft_consensus::types::{LogIndex, NodeId, majority_of};
use raft_consensus::{Rule, Tally};

use super::{LONG_WIDTH, SHORT_WIDTH, fit, nodes};
use crate::explain::story::{Made, Mark, StoryLine, Weight, Why};
use crate::playground::Record;
use crate::playground::names::{ServerName, ServerNames};

/// A line of the story, without its time and its position in the trace.
#[derive(Clone, Debug)]
pub(crate) struct LineDraft {
    node: Option<NodeId>,
    weight: Weight,
    short: String,
    long: String,
    mark: Option<Mark>,
    why: Why,
    rule: Option<Rule>,
    /// The rule without which the prediction in `why.otherwise` is false.
    premise: Option<Rule>,
    made: Option<Made>,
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
            rule: None,
            premise: None,
            made: None,
        }
    }

    /// Creates a line about a heartbeat or its direct consequences.
    pub(crate) fn routine(node: ServerName<'_>, short: String) -> Self {
        Self::new(Some(node.id), Weight::Routine, short)
    }

    /// Creates a line about a step of the algorithm.
    pub(crate) fn step(node: ServerName<'_>, short: String) -> Self {
        Self::new(Some(node.id), Weight::Step, short)
    }

    /// Creates a line about an important event.
    pub(crate) fn turn(node: ServerName<'_>, short: String) -> Self {
        Self::new(Some(node.id), Weight::Turn, short)
    }

    /// Creates a line about a user's action.
    pub(crate) fn act(node: Option<ServerName<'_>>, short: String) -> Self {
        Self::new(node.map(|node| node.id), Weight::Act, short)
    }

    /// Creates a line about a violation.
    pub(crate) fn violation(short: String) -> Self {
        Self::new(None, Weight::Turn, short).mark(Mark::Violation)
    }

    pub(crate) fn is_routine(&self) -> bool {
        self.weight == Weight::Routine
    }

    /// Returns the index of the entry that the line is about.
    pub(crate) fn index(&self) -> Option<LogIndex> {
        self.why.index
    }

    /// If `is_routine` is true, hides a step or a commitment by default. Other lines don't change.
    pub(crate) fn folded_if(self, is_routine: bool) -> Self {
        let is_ordinary = self.weight == Weight::Step || self.mark == Some(Mark::Commit);
        if !(is_routine && is_ordinary) {
            return self;
        }
        Self {
            weight: Weight::Routine,
            mark: None,
            ..self
        }
    }

    /// Shows a routine line as a step.
    pub(crate) fn shown(self) -> Self {
        Self {
            weight: self.weight.max(Weight::Step),
            ..self
        }
    }

    /// Sets the long form. By default it is the same as the short form.
    pub(crate) fn long(self, long: String) -> Self {
        Self { long, ..self }
    }

    /// Adds the server that received the request.
    pub(crate) fn at(self, node: ServerName<'_>) -> Self {
        let asked = |text: String| format!("{text}, via {node}");
        Self {
            node: Some(node.id),
            short: asked(self.short),
            long: asked(self.long),
            ..self
        }
    }

    /// Sets the mark on the timeline.
    pub(crate) fn mark(self, mark: Mark) -> Self {
        let mark = Some(mark);
        Self { mark, ..self }
    }

    /// Sets the rule, from the list of rules that can be broken. It is also the premise of the
    /// [prediction](Self::otherwise).
    pub(crate) fn rule(self, rule: Rule) -> Self {
        Self {
            rule: Some(rule),
            premise: Some(rule),
            ..self.because(rule.sentence(), rule.section())
        }
    }

    pub(crate) fn quoted_rule(&self) -> Option<Rule> {
        self.rule
    }

    /// Sets the rule, as a sentence without a full stop, and its section.
    pub(crate) fn because(mut self, sentence: &str, section: &str) -> Self {
        self.why.rule = format!("{sentence}.");
        section.clone_into(&mut self.why.section);
        self
    }

    /// Adds a value that decided.
    pub(crate) fn value(mut self, value: String) -> Self {
        self.why.values.push(value);
        self
    }

    /// Adds the votes that decided.
    pub(crate) fn counting(self, names: &ServerNames, tally: &Tally) -> Self {
        let draft = self
            .value(format!("granted: {}", nodes(names, &tally.granted)))
            .value(format!("denied: {}", nodes(names, &tally.refused)))
            .value(format!(
                "needed: {} of {}",
                tally.configuration.majority(),
                tally.configuration.voters.len()
            ));
        match &tally.configuration.outgoing {
            None => draft,
            Some(old) => draft.value(format!(
                "needed of the old voters: {} of {}",
                majority_of(old),
                nodes(names, old)
            )),
        }
    }

    /// Sets what would have changed the result.
    pub(crate) fn otherwise(mut self, otherwise: impl Into<String>) -> Self {
        self.why.otherwise = otherwise.into();
        self
    }

    /// Makes the prediction depend on a rule that the line does not quote.
    pub(crate) fn assuming(self, rule: Rule) -> Self {
        Self {
            premise: Some(rule),
            ..self
        }
    }

    /// Sets a prediction that holds whether the quoted rule is on or off. Must be called after
    /// [`rule`](Self::rule).
    pub(crate) fn otherwise_in_any_case(self, otherwise: impl Into<String>) -> Self {
        Self {
            premise: None,
            ..self.otherwise(otherwise)
        }
    }

    /// Marks the quoted rule if it is off, and drops a prediction that needs such a rule.
    pub(crate) fn under_rules(mut self, is_kept: impl Fn(Rule) -> bool) -> Self {
        if self.rule.is_some_and(|rule| !is_kept(rule)) {
            self.why.rule = format!("This rule is off: {}", self.why.rule);
        }
        if self.premise.is_some_and(|rule| !is_kept(rule)) {
            self.why.otherwise.clear();
        }
        self
    }

    /// Sets the visible state that the event changed. Only needed if it doesn't follow from the
    /// record.
    pub(crate) fn makes(self, made: Made) -> Self {
        let made = Some(made);
        Self { made, ..self }
    }

    /// Sets the index of the entry that the line is about.
    pub(crate) fn about(mut self, index: LogIndex) -> Self {
        self.why.index = Some(index);
        self
    }

    /// Completes the line with the time and the position of its record.
    pub(crate) fn of(self, record: &Record) -> StoryLine {
        StoryLine {
            at: record.at,
            ordinal: record.ordinal,
            node: self.node,
            short: fit(self.short, SHORT_WIDTH),
            long: fit(self.long, LONG_WIDTH),
            mark: self.mark,
            weight: self.weight,
            why: self.why,
            made: self.made.or_else(|| super::state_change::by(&record.what)),
        }
    }
}
