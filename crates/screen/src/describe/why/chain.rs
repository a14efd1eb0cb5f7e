//! Collects the steps of an explanation by following the causes of lines.
//!
//! A *line* is an index into the Story. Causes are recorded as [`StoryLineId`]s, and the Story can
//! have dropped the line of an ID. A *command* is a user's action or a client's request.
//!
//! The other modules of `why` choose the lines from which a chain starts, and add steps that no
//! cause leads to, such as the end of a fault.
//!
//! # Invariants
//!
//! - A line has at most one step. All user actions in one row share a step.
//! - The search only goes from a line to earlier lines, so it ends. It skips dropped lines.
//! - A command ends a path. The first command that the search adds gets the blame, so the order of
//!   the calls matters. A command that already was a step, such as the explained request, is never
//!   blamed.
//! - [Replays](super::necessity) have the last word. Each command that they prove needed is a step,
//!   and takes the blame from an unneeded one.
//! - At [`DEPTH_MAX`], and at the win of an earlier election, the search leaves out the steps in
//!   between. It follows only the main causes, and adds any command that they lead back to.
//! - The result is in chronological order, and has 1 to [`STEPS_MAX`] steps, or up to
//!   [`VIOLATION_STEPS_MAX`] for a violation, besides those that only a replay has found. If there are
//!   more, the last, the deciding, the blamed, the needed and the essential steps have priority.
//!   Other commands and failed servers come next.
//!
//! # Example
//!
//! Start `raft-play --nodes 3 --seed 1 --paused`, and type `until leader`, `wait 200ms`,
//! `crash leader`, `wait 2s` and `why`. The search starts at the win, and goes back in time:
//!
//! | depth | time | line | what the search does |
//! |---|---|---|---|
//! | 0 | 0.598 s | S2 wins term 2 | follows its cause, the campaign |
//! | 1 | 0.567 s | S2 times out | follows its cause, the fault that stopped the heartbeats |
//! | 2 | 0.401 s | You crash S1 | blames this command, and stops |
//!
//! The pane lists these steps in the opposite order. No step was set as deciding, so the last one
//! is, and the explanation opens on the win. S3's vote gets no step, because the win does not name
//! it as a cause.

use std::collections::BTreeSet;

use raft_consensus::Rule;
use raft_consensus::quorum::Threshold;
use raft_consensus::types::{NodeId, Term};
use raft_simulator::explain::story::{RowContent, StoryRow, line_sentence_variants, unstyled_sentence_text};
use raft_simulator::explain::{AppendPurpose, EventReason, LifelineRole, StoryEvent, StoryLineId, Wordings};
use raft_simulator::playground::{Mark, ServerNames, Why};

use super::necessity::{Necessity, ReplayFindings, is_repair};
use super::subject::find_last_membership_change;
use super::{CauseStep, strip_section_reference};
use crate::cluster::story::Story;

/// Maximum number of steps. More would not be read.
const STEPS_MAX: usize = 8;
/// Maximum number of steps for a violation, which needs each of its many faults.
const VIOLATION_STEPS_MAX: usize = 16;
/// From this distance to the outcome on, only the command at the beginning is a step.
const DEPTH_MAX: usize = 4;

/// The steps of an explanation that have been found so far.
pub(super) struct CauseChain<'a> {
    pub(super) story: &'a Story,
    pub(super) findings: &'a ReplayFindings,
    /// The steps in the order in which they were found.
    steps: Vec<DraftStep>,
    /// The line of the first command that following a cause has led to.
    blamed_line: Option<usize>,
    /// The line of the step that has decided the outcome. `None` means the last step.
    deciding_line: Option<usize>,
    /// The number of steps that only a replay has found.
    replay_step_count: usize,
}

/// A step that is not formatted yet.
#[derive(Default)]
struct DraftStep {
    line: usize,
    /// Replaces the usual description of the line.
    custom_text: Option<String>,
    /// Replaces the rule that the line cites, and its source.
    custom_rule: Option<(String, &'static str)>,
    is_headline: bool,
    is_essential: bool,
}

impl<'a> CauseChain<'a> {
    pub(super) const fn new(story: &'a Story, findings: &'a ReplayFindings) -> Self {
        Self {
            story,
            findings,
            steps: Vec::new(),
            blamed_line: None,
            deciding_line: None,
            replay_step_count: 0,
        }
    }

    /// Returns the line of the command without which the outcome would not have happened.
    pub(super) const fn blamed_line(&self) -> Option<usize> {
        self.blamed_line
    }

    /// Returns the line with this ID, if there is an ID and the Story still has that line.
    pub(super) fn find_line(&self, line_id: Option<StoryLineId>) -> Option<usize> {
        self.story.history().find_line_index(line_id?)
    }

    /// Returns the index of the step for this line. All user actions in one row count as one step.
    fn find_step_index(&self, line: usize) -> Option<usize> {
        let story = self.story;
        let row_of_line = |line: usize| story.history().row_of_line(line);
        self.steps.iter().position(|step| {
            let are_both_actions = is_user_action(story, step.line) && is_user_action(story, line);
            step.line == line || (are_both_actions && row_of_line(step.line) == row_of_line(line))
        })
    }

    /// Returns the lines of the steps so far, in no particular order.
    pub(super) fn step_lines(&self) -> impl Iterator<Item = usize> {
        self.steps.iter().map(|step| step.line)
    }

    /// True if the chain has a step that is later than `line`.
    pub(super) fn has_step_after(&self, line: usize) -> bool {
        self.step_lines().any(|step_line| step_line > line)
    }

    fn find_or_add_step(&mut self, line: usize) -> &mut DraftStep {
        let index = self.find_step_index(line).unwrap_or_else(|| {
            self.steps.push(DraftStep {
                line,
                ..DraftStep::default()
            });
            self.steps.len() - 1
        });
        &mut self.steps[index]
    }

    /// Adds a step without its causes, unless the chain already has it.
    pub(super) fn add_step(&mut self, line: usize) {
        self.find_or_add_step(line);
    }

    /// Adds a step if the chain lacks it, and replaces its usual description with `text`.
    pub(super) fn add_step_with_text(&mut self, line: usize, text: String) {
        self.find_or_add_step(line).custom_text = Some(text);
    }

    /// Adds a command with what it has done, e.g. `You cut S3's power, which erases its vote`.
    /// Returns the line of its step.
    pub(super) fn add_command_with_effect(&mut self, line: usize, effect: &str) -> usize {
        self.add_step_with_causes(line);

        let text = format!("{}, which {effect}", self.describe_line(line));
        let step = self.find_or_add_step(line);
        step.custom_text = Some(text);
        step.is_headline = true;
        step.line
    }

    /// Adds a step if the chain lacks it, and keeps a small pane from folding it.
    pub(super) fn mark_step_essential(&mut self, line: usize) {
        self.find_or_add_step(line).is_essential = true;
    }

    /// Adds a step if the chain lacks it, and makes it the one that has decided the outcome.
    pub(super) fn set_deciding_step(&mut self, line: usize) {
        self.deciding_line = Some(self.find_or_add_step(line).line);
    }

    /// Adds the step that has decided the outcome, with a `text` that says more than its event.
    pub(super) fn add_deciding_step(&mut self, line: usize, text: String) {
        self.add_step_with_text(line, text);
        self.find_or_add_step(line).is_headline = true;
        self.set_deciding_step(line);
    }

    /// Replaces the rule of the deciding step. Does nothing if no step was set as deciding.
    pub(super) fn cite_rule(&mut self, sentence: &str, section: &'static str) {
        if let Some(line) = self.deciding_line {
            self.find_or_add_step(line).custom_rule = Some((sentence.to_owned(), section));
        }
    }

    /// Like [`cite_rule`](Self::cite_rule), for the rule that would have prevented that step.
    pub(super) fn cite_disabled_rule(&mut self, rule: Rule) {
        self.cite_rule(&format!("This rule is off: {}.", rule.sentence()), rule.section());
    }

    /// Adds the step of an outcome, and its direct and indirect causes.
    pub(super) fn add_step_with_causes(&mut self, line: usize) {
        self.add_step_and_causes_recursively(line, 0);
    }

    /// Adds a step and the command that has started it, but no steps in between.
    pub(super) fn add_step_with_root_cause(&mut self, line: usize) {
        self.add_step(line);
        self.add_root_cause(line);
    }

    /// Adds a cause of the outcome, and the causes behind it. Does nothing if the line is unknown.
    pub(super) fn add_cause(&mut self, line_id: Option<StoryLineId>) {
        if let Some(line) = self.find_line(line_id) {
            self.add_step_and_causes_recursively(line, 1);
        }
    }

    /// Calls [`add_cause`](Self::add_cause) for each ID.
    pub(super) fn add_causes(&mut self, line_ids: impl IntoIterator<Item = StoryLineId>) {
        for line_id in line_ids {
            self.add_cause(Some(line_id));
        }
    }

    /// Adds the recorded causes of a line, but not the line itself.
    pub(super) fn add_causes_of_line(&mut self, line: usize) {
        let causes = &self.story.line_facts(line).cause.after;
        self.add_causes(causes.iter().copied());
    }

    /// Adds the request for the latest membership change within `passed_lines` lines as a cause.
    pub(super) fn add_last_membership_change(&mut self, passed_lines: usize) {
        if let Some(change) = find_last_membership_change(self.story, passed_lines) {
            self.add_cause(Some(change.lines.sent));
        }
    }

    /// Follows the main cause of each line back to a command, and adds only that command.
    pub(super) fn add_root_cause(&mut self, mut line: usize) {
        while !is_command(self.story, line) {
            let Some(main_cause) = self.direct_causes(line).next() else {
                return;
            };
            line = main_cause;
        }
        self.add_step_and_causes_recursively(line, 0);
    }

    /// Adds every command that the causes of the steps so far lead back to.
    pub(super) fn add_all_root_causes(&mut self) {
        // A cause is earlier than its effect, so taking the latest line first visits each line once.
        let mut lines: BTreeSet<usize> = self.step_lines().collect();
        while let Some(line) = lines.pop_last() {
            if is_command(self.story, line) {
                self.add_step_with_causes(line);
            }
            lines.extend(self.direct_causes(line));
        }
    }

    /// Adds the end of each fault in the chain that was over before `before_line`. Without that
    /// step, a server would seem to take part while it is cut off.
    pub(super) fn add_ends_of_faults(&mut self, before_line: usize) {
        let faults = &self.story.line_facts(before_line).faults;
        for (fault, end_id) in faults.faults_ended_after(StoryLineId::default()) {
            if let Some(start_line) = self.find_line(fault.origin)
                && self.steps.iter().any(|step| step.line == start_line)
                && let Some(end_line) = self.find_line(Some(end_id))
            {
                self.add_step(end_line);
            }
        }
    }

    /// Removes the user actions for which `should_remove` is true. Client requests always stay.
    pub(super) fn remove_user_actions(&mut self, should_remove: impl Fn(StoryLineId) -> bool) {
        let story = self.story;
        let is_removed = |line: usize| is_user_action(story, line) && should_remove(id_of_line(story, line));

        self.steps.retain(|step| !is_removed(step.line));
        if self.blamed_line.is_some_and(is_removed) {
            self.blamed_line = None;
        }
    }

    /// Removes the commands that a replay has proved unneeded and for which `should_remove` is true,
    /// unless their steps say what they have done.
    pub(super) fn remove_unneeded_commands(&mut self, should_remove: impl Fn(usize) -> bool) {
        let findings = self.findings;
        self.steps.retain(|step| {
            step.custom_text.is_some() || !findings.is_unneeded(step.line) || !should_remove(step.line)
        });
        if let Some(line) = self.blamed_line
            && self.find_step_index(line).is_none()
        {
            self.blamed_line = None;
        }
    }

    /// Adds the commands that the replays have proved needed, and corrects the blame.
    pub(super) fn apply_replay_findings(&mut self) {
        let findings = self.findings;
        let recorded_step_count = self.steps.len();
        for line in findings.needed_lines() {
            self.add_step(line);
        }
        self.replay_step_count = self.steps.len() - recorded_step_count;

        // Prefer a fault without a stand-in. Among equals, `max_by_key` returns the latest.
        let needed_faults = findings
            .needed_lines()
            .filter(|line| !is_repair(self.story, *line) && !findings.is_blameless(*line));
        let has_no_stand_in = |line: &usize| findings.necessity_of(*line) == Some(Necessity::Needed);
        let needed_fault = needed_faults.max_by_key(has_no_stand_in);
        let needed_step = needed_fault.map(|line| self.find_or_add_step(line).line);
        let Some(recorded_cause) = self.blamed_line.filter(|line| !findings.is_blameless(*line)) else {
            self.blamed_line = needed_step;
            return;
        };
        self.blamed_line = match findings.necessity_of(recorded_cause) {
            Some(Necessity::Needed) | None => Some(recorded_cause),
            Some(Necessity::Duplicated) if !needed_fault.as_ref().is_some_and(has_no_stand_in) => {
                Some(recorded_cause)
            }
            Some(Necessity::Duplicated | Necessity::Replaceable) => needed_step.or(Some(recorded_cause)),
            Some(Necessity::Harmless) => needed_step,
        };
    }

    /// Returns the causes of a line that the Story still has, the main one first.
    fn direct_causes(&self, line: usize) -> impl Iterator<Item = usize> + use<'a> {
        let story = self.story;
        let cause_ids = story.line_facts(line).cause.after.iter();
        let cause_lines = cause_ids.filter_map(|cause_id| story.history().find_line_index(*cause_id));

        // The lines of a real server can share an ID, so a cause can resolve to a line that is too
        // late.
        cause_lines.filter(move |cause_line| *cause_line < line)
    }

    /// Adds a line and its causes. `depth` is the line's distance from the outcome.
    fn add_step_and_causes_recursively(&mut self, line: usize, depth: usize) {
        let is_new = self.find_step_index(line).is_none();
        self.add_step(line);

        // A command has no cause. The first one that is reached gets the blame.
        if is_command(self.story, line) {
            if is_new && self.blamed_line.is_none() {
                self.blamed_line = Some(line);
            }
            return;
        }

        // An election on the way to the outcome has a separate explanation, so skip its details.
        let is_earlier_win = depth > 0 && matches!(self.story.line_facts(line).event, StoryEvent::Won { .. });
        if is_earlier_win || depth >= DEPTH_MAX {
            self.add_root_cause(line);
        } else if is_new {
            for cause in self.direct_causes(line) {
                self.add_step_and_causes_recursively(cause, depth + 1);
            }
        }
    }

    /// Formats the most important steps, in chronological order, and returns them with the line of
    /// the deciding one. If the chain is empty, `fallback_line` is the only step.
    pub(super) fn into_steps_and_deciding_line(mut self, fallback_line: usize) -> (Vec<CauseStep>, usize) {
        let last_line = self.step_lines().max().unwrap_or(fallback_line);
        let deciding_line = self.deciding_line.unwrap_or(last_line);
        self.add_step(deciding_line);
        let mut steps = std::mem::take(&mut self.steps);

        // Keep the outcome, its deciding step and the blamed and needed commands, then other commands
        // and failed servers. The sort is stable, so among the rest, the steps that were found first
        // stay.
        let key_lines = [Some(last_line), Some(deciding_line), self.blamed_line];
        steps.sort_by_key(|step| {
            let is_key_step = step.is_essential
                || key_lines.contains(&Some(step.line))
                || self.findings.is_needed(step.line);
            let is_failure = self.story.line_facts(step.line).event == StoryEvent::Failed;
            let is_important = is_failure || is_command(self.story, step.line);
            (!is_key_step, !is_important)
        });

        let is_violation = self.story[last_line].mark == Some(Mark::Violation);
        let usual_limit = if is_violation {
            VIOLATION_STEPS_MAX
        } else {
            STEPS_MAX
        };
        steps.truncate(usual_limit + self.replay_step_count);

        steps.sort_by_key(|step| step.line);
        let steps = steps.into_iter().map(|step| self.format_step(step)).collect();
        (steps, deciding_line)
    }

    fn format_step(&self, step: DraftStep) -> CauseStep {
        let line = step.line;
        let mut why = self.story[line].why.clone();
        let mut section = self.first_cited_section(line).to_owned();

        // The sentence and the picture show most values. Only a violation needs its hint.
        why.values.clone_from(&self.story.line_facts(line).unseen_values);
        if self.story[line].mark != Some(Mark::Violation) {
            why.otherwise.clear();
        }

        if let Some((rule, source)) = step.custom_rule {
            why = Why {
                rule,
                section: source.to_owned(),
                ..Why::default()
            };
            source.clone_into(&mut section);
        }

        CauseStep {
            line,
            text: step.custom_text.unwrap_or_else(|| self.describe_line(line)),
            short_texts: self.format_short_texts(line),
            section,
            why,
            is_headline: step.is_headline,
            is_essential: step.is_essential || is_step_down(self.story, line),
        }
    }

    fn row_containing(&self, line: usize) -> Option<&'a StoryRow> {
        let row_index = self.story.history().row_of_line(line)?;
        Some(&self.story.rows().all()[row_index])
    }

    /// Returns the wordings for a narrow pane. Only a row of user actions and a step-down have any.
    fn format_short_texts(&self, line: usize) -> Wordings {
        if is_command(self.story, line)
            && let Some(row) = self.row_containing(line)
            && matches!(row.latest_content(), RowContent::Actions(_))
        {
            let final_sentences = row.sentence_variants(usize::MAX);
            return final_sentences.map(|sentence| unstyled_sentence_text(sentence));
        }
        Wordings::from_iter(is_step_down(self.story, line).then(|| self.story[line].short.clone()))
    }

    /// Returns the first source that a line cites for its rule, e.g. `§5.2`. A command has none.
    fn first_cited_section(&self, line: usize) -> &str {
        if is_command(self.story, line) {
            return "";
        }

        let sections = &self.story[line].why.section;
        sections.split(',').next().unwrap_or_default()
    }

    /// Describes a line as a step, e.g. `S1 appends x=1 to its log`.
    fn describe_line(&self, line: usize) -> String {
        let facts = self.story.line_facts(line);
        let story_line = &self.story[line];
        let names = self.story.names();

        // A command that has a row to itself reads like that row.
        if is_command(self.story, line)
            && let Some(row) = self.row_containing(line)
            && (row.first_line_index == line || matches!(row.latest_content(), RowContent::Actions(_)))
        {
            return row.describe_command();
        }

        // A recorded reason says more than the event does.
        match (facts.cause.reason.as_deref(), story_line.node) {
            (Some(EventReason::Timeout(timeout)), Some(server)) => {
                return timeout.describe_timeout(server, names);
            }
            (Some(EventReason::Refusal(reason)), Some(server)) => {
                return format!("{} refuses, because {reason}", names.of(server));
            }
            (Some(EventReason::Violation(violation)), _) if violation.is_side_effect => {
                return violation.detail.clone();
            }
            _ => {}
        }

        match (&facts.event, story_line.node) {
            (StoryEvent::Won { term, votes }, Some(winner)) if votes.iter().any(|voter| *voter != winner) => {
                let win = describe_win(winner, *term, votes, names);
                match facts.faults.threshold() {
                    Threshold::Majority => win,
                    Threshold::Half => format!("{win}, while the rule majority is off"),
                }
            }
            (
                StoryEvent::Appended {
                    entry,
                    purpose: AppendPurpose::Request(_),
                    ..
                },
                Some(leader),
            ) => format!("{} appends {} to its log", names.of(leader), entry.name),
            // The long text begins with a file name, which would hide the reason.
            (StoryEvent::Failed, _) => story_line.short.clone(),
            _ => {
                let longest_text =
                    unstyled_sentence_text(line_sentence_variants(story_line, facts).longest());
                strip_section_reference(&longest_text).to_owned()
            }
        }
    }
}

/// Returns the ID by which causes refer to a line.
pub(super) fn id_of_line(story: &Story, line: usize) -> StoryLineId {
    StoryLineId(story[line].ordinal)
}

/// True if the server of a line leads before it, and follows after it.
fn is_step_down(story: &Story, line: usize) -> bool {
    let has_role = |role_line: usize, role| {
        let mut servers = story.line_facts(role_line).lifelines.iter();
        servers.any(|server| Some(server.id) == story[line].node && server.role == role)
    };
    has_role(line.saturating_sub(1), LifelineRole::Leader) && has_role(line, LifelineRole::Follower)
}

/// True if the line is a user's action, such as a crash, or a client's request.
pub(super) fn is_command(story: &Story, line: usize) -> bool {
    matches!(
        story.line_facts(line).event,
        StoryEvent::Action(_) | StoryEvent::Request { .. }
    )
}

fn is_user_action(story: &Story, line: usize) -> bool {
    matches!(story.line_facts(line).event, StoryEvent::Action(_))
}

/// Returns e.g. `S1 wins term 3 with the votes of S2 and S3, and its own`.
fn describe_win(winner: NodeId, term: Term, votes: &BTreeSet<NodeId>, names: &ServerNames) -> String {
    let other_voters: Vec<NodeId> = votes.iter().copied().filter(|voter| *voter != winner).collect();
    let support = match other_voters[..] {
        [only] => format!("the vote of {}", names.of(only)),
        [first, second] => format!("the votes of {} and {}", names.of(first), names.of(second)),
        _ => format!("the votes of {}", names.format_list(&other_voters)),
    };

    let self_vote = if votes.contains(&winner) {
        ", and its own"
    } else {
        ""
    };
    format!("{} wins term {term} with {support}{self_vote}", names.of(winner))
}
