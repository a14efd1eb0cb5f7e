//! Collects the steps of an explanation, by following the causes of lines.

use raft_consensus::types::NodeId;
use raft_simulator::__private::explain::{AppendPurpose, EventReason, StoryEvent, StoryLineId, list_of};
use raft_simulator::__private::story::{RowContent, of_event, text_of};

use super::{CauseStep, without_section};
use crate::cluster::story::Story;

/// Maximum number of steps. More would not be read.
const STEPS_MAX: usize = 8;
/// From this distance to the outcome on, only the command at the beginning is a step.
const DEPTH_MAX: usize = 4;

/// The steps so far.
pub(super) struct CauseChain<'a> {
    pub(super) story: &'a Story,
    /// In the order in which they were found, each with its words if those are not the usual ones.
    found: Vec<(usize, Option<String>)>,
    /// The first command that a cause has led to.
    blamed: Option<usize>,
}

impl<'a> CauseChain<'a> {
    pub(super) const fn new(story: &'a Story) -> Self {
        Self {
            story,
            found: Vec::new(),
            blamed: None,
        }
    }

    /// Returns the line of a position in the trace.
    pub(super) fn line(&self, ordinal: Option<StoryLineId>) -> Option<usize> {
        self.story.history().line_of(ordinal?)
    }

    fn is_command(&self, line: usize) -> bool {
        matches!(
            self.story.meaning(line).event,
            StoryEvent::Action(_) | StoryEvent::Request { .. }
        )
    }

    /// Adds a step without its causes. Returns false if the chain has it. Commands of one row are one step.
    pub(super) fn add(&mut self, line: usize) -> bool {
        let is_action = |line| matches!(self.story.meaning(line).event, StoryEvent::Action(_));
        let is_same = |own: usize| {
            own == line
                || (is_action(own) && is_action(line) && self.story.row_at(own) == self.story.row_at(line))
        };

        let is_new = !self.found.iter().any(|(own, _)| is_same(*own));
        if is_new {
            self.found.push((line, None));
        }
        is_new
    }

    /// Adds the end of each fault in the chain that was over before a line. Without it, a server that is cut off
    /// would seem to take part.
    pub(super) fn add_ends_of_faults(&mut self, before: usize) {
        for (fault, end) in self
            .story
            .meaning(before)
            .faults
            .ended_after(StoryLineId::default())
        {
            let origin = self.line(fault.origin);
            if self.found.iter().any(|(line, _)| Some(*line) == origin)
                && let Some(end) = self.line(Some(end))
            {
                self.add(end);
            }
        }
    }

    /// Removes some of the user's actions. Requests stay.
    pub(super) fn drop_actions(&mut self, is_dropped: impl Fn(StoryLineId) -> bool) {
        let story = self.story;
        let stays = |line: usize| {
            let is_action = matches!(story.meaning(line).event, StoryEvent::Action(_));
            !(is_action && is_dropped(StoryLineId(story[line].ordinal)))
        };
        self.found.retain(|(line, _)| stays(*line));
        self.blamed = self.blamed.filter(|line| stays(*line));
    }

    /// Adds a step with these words.
    pub(super) fn add_as(&mut self, line: usize, text: String) {
        self.add(line);
        if let Some((_, own)) = self.found.iter_mut().find(|(own, _)| *own == line) {
            *own = Some(text);
        }
    }

    /// Adds a step and its causes.
    pub(super) fn follow(&mut self, line: usize) {
        self.visit(line, 0);
    }

    /// Like [`follow`](Self::follow), for positions in the trace that are only causes of the outcome.
    pub(super) fn follow_all(&mut self, ordinals: impl IntoIterator<Item = Option<StoryLineId>>) {
        for ordinal in ordinals {
            if let Some(line) = self.line(ordinal) {
                self.visit(line, 1);
            }
        }
    }

    /// Adds a step, and the command at the beginning of its main causes.
    pub(super) fn follow_briefly(&mut self, line: usize) {
        self.add(line);
        self.add_root(line);
    }

    pub(super) fn add_root(&mut self, mut line: usize) {
        while !self.is_command(line) {
            let Some(cause) = self.causes(line).next() else {
                return;
            };
            line = cause;
        }
        self.visit(line, 0);
    }

    /// Returns the causes of a line that the Story still has, the main one first.
    fn causes(&self, line: usize) -> impl Iterator<Item = usize> + use<'a> {
        let story = self.story;
        let causes = story.meaning(line).cause.after.iter();
        // The lines of a real server can share a position.
        causes.filter_map(move |cause| story.history().line_of(*cause).filter(|cause| *cause < line))
    }

    fn visit(&mut self, line: usize, depth: usize) {
        let is_new = self.add(line);
        if self.is_command(line) {
            self.blamed = self.blamed.or(is_new.then_some(line));
            return;
        }

        // An election on the way to the outcome has an explanation of its own.
        let is_other_win = depth > 0 && matches!(self.story.meaning(line).event, StoryEvent::Won { .. });
        if is_other_win || depth >= DEPTH_MAX {
            self.add_root(line);
        } else if is_new {
            for cause in self.causes(line) {
                self.visit(cause, depth + 1);
            }
        }
    }

    /// Returns the steps in the order of time, and the blamed command. Without steps, `fallback` is one.
    pub(super) fn finish(mut self, fallback: usize) -> (Vec<CauseStep>, Option<usize>) {
        if self.found.is_empty() {
            self.add(fallback);
        }

        let last = self.found.iter().map(|(line, _)| *line).max();
        let mut found = std::mem::take(&mut self.found);

        // Commands and failed servers matter most, and among other causes those that were found first.
        let matters = |line| self.is_command(line) || self.story.meaning(line).event == StoryEvent::Failed;
        found.sort_by_key(|(line, _)| (![last, self.blamed].contains(&Some(*line)), !matters(*line)));
        found.truncate(STEPS_MAX);
        found.sort_by_key(|(line, _)| *line);

        let step = |(line, text): (usize, Option<String>)| CauseStep {
            line,
            text: text.unwrap_or_else(|| self.words(line)),
            short_texts: self.short_texts(line),
            section: self.section(line).to_owned(),
        };
        (found.into_iter().map(step).collect(), self.blamed)
    }

    fn short_texts(&self, line: usize) -> Vec<String> {
        let row = self.story.history().row_of_line(line);
        match row.map(|row| &self.story.rows().all()[row]) {
            Some(row) if matches!(row.latest(), RowContent::Actions(_)) && self.is_command(line) => row
                .sentences(usize::MAX)
                .iter()
                .map(|form| text_of(form))
                .collect(),
            _ => Vec::new(),
        }
    }

    fn section(&self, line: usize) -> &str {
        let first = self.story[line].why.section.split(',').next();
        first.filter(|_| !self.is_command(line)).unwrap_or_default()
    }

    fn words(&self, line: usize) -> String {
        let story = self.story;
        let (facts, names) = (story.meaning(line), story.names());
        let row = story
            .history()
            .row_of_line(line)
            .map(|row| &story.rows().all()[row]);
        let own_row = row.filter(|row| matches!(row.latest(), RowContent::Actions(_)) || row.first == line);

        if let Some(row) = own_row.filter(|_| self.is_command(line)) {
            return row.action();
        }
        match (&facts.event, facts.cause.reason.as_deref(), story[line].node) {
            (_, Some(EventReason::Timeout(timeout)), Some(own)) => timeout.words(own, names),
            (_, Some(EventReason::Refusal(reason)), Some(own)) => {
                format!("{} refuses, because {reason}", names.of(own))
            }
            (_, Some(EventReason::Violation(violation)), _) if violation.is_side_effect => {
                violation.detail.clone()
            }
            (StoryEvent::Won { term, votes }, _, Some(own)) if votes.iter().any(|id| *id != own) => {
                let others: Vec<NodeId> = votes.iter().copied().filter(|id| *id != own).collect();
                let voters = match others[..] {
                    [one] => format!("the vote of {}", names.of(one)),
                    [one, other] => format!("the votes of {} and {}", names.of(one), names.of(other)),
                    _ => format!("the votes of {}", list_of(names, &others)),
                };
                let besides = if votes.contains(&own) { ", and its own" } else { "" };
                format!("{} wins term {term} with {voters}{besides}", names.of(own))
            }
            (
                StoryEvent::Appended {
                    entry,
                    purpose: AppendPurpose::Request(_),
                    ..
                },
                _,
                Some(own),
            ) => {
                format!(
                    "{} appends {} to its log, and sends it",
                    names.of(own),
                    entry.name
                )
            }
            // The name of the file would hide the reason.
            (StoryEvent::Failed, ..) => story[line].short.clone(),
            _ => without_section(&text_of(&of_event(&story[line], facts)[0])).to_owned(),
        }
    }
}
