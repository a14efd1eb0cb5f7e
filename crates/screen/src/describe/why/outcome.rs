//! Recognises the outcome of a row in a replay that lacks some commands.
//!
//! Leaving out a command shifts later delays and timeouts, so another server can win, a little
//! earlier or later. Such a replay still has the outcome. Otherwise every command would seem needed.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::time::Duration;

use raft_consensus::types::{LogPosition, NodeId, Term, VirtualTime};
use raft_simulator::check::Property;
use raft_simulator::explain::story::{RequestStatus, RowContent, RowEventKind, StoryRow};
use raft_simulator::explain::{ElectionFailureKind, EventReason, LifelineRole, LineFacts, StoryEvent};
use raft_simulator::playground::StoryLine;

use super::RowExplanation;
use super::chain::is_command;
use super::entries::find_append_of_entry;
use super::subject::election_wins_before;
use crate::cluster::session::Replayer;
use crate::cluster::story::Story;

/// An outcome can come this much earlier or later in a replay.
const TOLERANCE: Duration = Duration::from_secs(1);

/// The outcome of a row, described so that a replay can be searched for it.
pub(super) struct Outcome {
    /// The replay must show each of them.
    symptoms: Vec<Symptom>,
    /// The last line of the outcome in the real run.
    pub(super) last_line: usize,
    /// The line of the last win before the steps that lead to the outcome. That win has a separate
    /// explanation.
    previous_win_line: Option<usize>,
    /// The time of the first of those steps.
    start: VirtualTime,
}

/// A part of an outcome, without the details that chance decides.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Symptom {
    /// A server asks for votes.
    Campaign,
    /// An election has no winner.
    FailedElection,
    /// An election has no winner, because the candidates have split the vote.
    Tie,
    /// A server wins an election.
    Win,
    /// This server is a follower after it has led this term.
    StepDown(NodeId, Term),
    /// A server deletes this entry.
    Deletion(LogPosition),
    /// This entry is deleted, erased or overruled.
    Loss(LogPosition),
    /// This property is violated.
    Violation(Property),
}

/// The result of looking for an outcome in a replay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Recurrence {
    /// The outcome happens at the same server and the same time.
    Identical,
    /// The outcome happens, but its details differ.
    Similar,
    /// The outcome does not happen.
    Missing,
    /// Neither the outcome nor the previous win happens.
    MissingWithPreviousWin,
    /// The replay took too long, or has only other elections.
    Unknown,
}

impl Outcome {
    /// Returns the outcome that an explanation is about, or `None` if its row is not an election, a
    /// step-down, a deletion, a lost request or a violation.
    pub(super) fn from_explanation(story: &Story, explanation: &RowExplanation) -> Option<Self> {
        let row = &story.rows().all()[explanation.row];
        let last_line = explanation.last_line();
        let symptoms = list_symptoms(story, row, explanation.passed_lines, last_line)?;

        // A command can have been in force for long, so the first other step begins the outcome.
        let steps = explanation.steps.iter().map(|step| step.line);
        let mut first_line = steps
            .filter(|line| !is_command(story, *line))
            .min()
            .unwrap_or(last_line);
        if let [Symptom::Deletion(entry) | Symptom::Loss(entry)] = symptoms[..]
            && let Some((append_line, ..)) = find_append_of_entry(story, entry, last_line)
        {
            first_line = first_line.min(append_line);
        }

        // The steps of an election can go back to an earlier one, but its row can't.
        if matches!(row.latest_content(), RowContent::Election(_)) {
            first_line = row.first_line_index;
        }

        Some(Self {
            symptoms,
            last_line,
            previous_win_line: election_wins_before(story, first_line)
                .next()
                .map(|(_, line)| line),
            start: story[first_line].at,
        })
    }

    /// Replays the run without the commands at `omitted_lines`, and looks for this outcome.
    pub(super) fn find_in_replay(
        &self,
        replayer: &mut Replayer<'_>,
        omitted_lines: &BTreeSet<usize>,
    ) -> Recurrence {
        let story = replayer.story();
        let mut search = OutcomeSearch {
            outcome: self,
            story,
            unseen_symptoms: self.symptoms.clone(),
            is_past_previous_win: self.previous_win_line.is_none(),
            has_identical_line: false,
            has_other_election: false,
        };

        // Up to the first omitted command, the replay is the real run.
        let first_omitted_line = omitted_lines.first().copied().unwrap_or_default();
        for line in self.previous_win_line.unwrap_or_default()..first_omitted_line {
            search.examine_line(&story[line], story.line_facts(line));
        }

        let is_complete = replayer.replay_without(omitted_lines, TOLERANCE, |(line, facts)| {
            search.examine_line(line, facts);
            let is_late = line.at > story[self.last_line].at;
            if search.unseen_symptoms.is_empty() && (search.has_identical_line || is_late) {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        });

        match (search.unseen_symptoms.is_empty(), search.has_identical_line) {
            (true, true) => Recurrence::Identical,
            (true, false) => Recurrence::Similar,
            (false, _) if is_complete && search.is_past_previous_win => Recurrence::Missing,
            (false, _) if is_complete && !search.has_other_election => Recurrence::MissingWithPreviousWin,
            (false, _) => Recurrence::Unknown,
        }
    }
}

/// Returns the symptoms of a row as it is after `passed_lines` lines. The real run shows each of
/// them by `last_line`.
fn list_symptoms(
    story: &Story,
    row: &StoryRow,
    passed_lines: usize,
    last_line: usize,
) -> Option<Vec<Symptom>> {
    let symptom = match row.content_after(passed_lines) {
        RowContent::Election(election) => {
            let mut symptoms = match election.winner {
                Some(_) => vec![Symptom::Win, Symptom::Tie],
                None => vec![Symptom::Campaign, Symptom::FailedElection, Symptom::Tie],
            };
            let lines = || row.line_indices.iter().filter(|line| **line <= last_line);
            symptoms.retain(|symptom| lines().any(|line| symptom.is_shown_by(story.line_facts(*line))));
            return (!symptoms.is_empty()).then_some(symptoms);
        }
        RowContent::Event(RowEventKind::Deposed, _) => {
            let mut servers_before = story
                .line_facts(row.first_line_index.checked_sub(1)?)
                .lifelines
                .iter();
            let leader = servers_before.find(|server| Some(server.id) == row.head_line.node)?;
            Symptom::StepDown(leader.id, leader.term)
        }
        RowContent::Violation(violation) => Symptom::Violation(violation.property),
        RowContent::Repair(repair) => Symptom::Deletion(repair.deleted.labelled_entries.first()?.position),
        content => {
            let request = content.requests().last()?;
            if !matches!(request.status(), RequestStatus::Doomed | RequestStatus::Lost) {
                return None;
            }
            Symptom::Loss(request.entry.as_ref()?.position)
        }
    };

    let is_shown = (0..=last_line)
        .rev()
        .any(|line| symptom.is_shown_by(story.line_facts(line)));
    is_shown.then(|| vec![symptom])
}

impl Symptom {
    fn is_shown_by(&self, facts: &LineFacts) -> bool {
        let failure = facts.cause.timeout_reasons().and_then(|timeout| timeout.failure);
        match self {
            Self::Campaign => matches!(facts.event, StoryEvent::Campaign { .. }),
            Self::FailedElection => failure.is_some(),
            Self::Tie => failure.is_some_and(|failure| failure.kind == ElectionFailureKind::Split),
            Self::Win => matches!(facts.event, StoryEvent::Won { .. }),
            Self::StepDown(leader, term) => facts.lifelines.iter().any(|server| {
                server.id == *leader && server.term >= *term && server.role == LifelineRole::Follower
            }),
            Self::Deletion(entry) => {
                matches!(&facts.event, StoryEvent::Deleted(entries) if entries.contains(*entry))
            }
            Self::Loss(entry) => {
                Self::Deletion(*entry).is_shown_by(facts)
                    || facts.vanished_entries.contains(entry)
                    || commits_conflicting_entry(&facts.event, *entry)
            }
            Self::Violation(property) => matches!(
                facts.cause.reason.as_deref(),
                Some(EventReason::Violation(violation)) if violation.property == *property
            ),
        }
    }

    /// True if an unrelated election can show this symptom too, so that it must come at the right time.
    const fn is_common(&self) -> bool {
        match self {
            Self::Campaign | Self::FailedElection | Self::Tie | Self::Win | Self::StepDown(..) => true,
            Self::Deletion(_) | Self::Loss(_) | Self::Violation(_) => false,
        }
    }
}

/// True if an event commits an entry that can't be in one log with `entry`.
fn commits_conflicting_entry(event: &StoryEvent, entry: LogPosition) -> bool {
    let StoryEvent::Committed(committed) = event else {
        return false;
    };
    match committed.term_at(entry.index) {
        Some(term) => term != entry.term,
        // The terms in a log never decrease.
        None => committed
            .last_position()
            .is_some_and(|last| last.index < entry.index && last.term > entry.term),
    }
}

/// The progress of the search for an outcome in the lines of one replay.
struct OutcomeSearch<'a> {
    outcome: &'a Outcome,
    /// The real run.
    story: &'a Story,
    unseen_symptoms: Vec<Symptom>,
    is_past_previous_win: bool,
    /// True once the replay has repeated the last line of the outcome.
    has_identical_line: bool,
    /// True if a common symptom has come at the right time, but without the previous win.
    has_other_election: bool,
}

impl OutcomeSearch<'_> {
    fn examine_line(&mut self, line: &StoryLine, facts: &LineFacts) {
        let Outcome {
            last_line,
            previous_win_line,
            start,
            ..
        } = *self.outcome;

        let is_in_time = line.at.after(TOLERANCE) >= start;
        self.unseen_symptoms.retain(|symptom| {
            let counts = !symptom.is_common() || (is_in_time && self.is_past_previous_win);
            !(counts && symptom.is_shown_by(facts))
        });
        if is_in_time && !self.is_past_previous_win {
            let mut symptoms = self.unseen_symptoms.iter();
            self.has_other_election |= symptoms.any(|symptom| symptom.is_shown_by(facts));
        }

        let real_line = &self.story[last_line];
        let is_same_moment = line.at == real_line.at && line.node == real_line.node;
        self.has_identical_line |= is_same_moment && facts.event == self.story.line_facts(last_line).event;

        // The previous win recurs if the same server wins the same term, with any votes.
        if let Some(win_line) = previous_win_line
            && let StoryEvent::Won { term: real_term, .. } = self.story.line_facts(win_line).event
            && let StoryEvent::Won { term, .. } = facts.event
        {
            self.is_past_previous_win |= term == real_term && line.node == self.story[win_line].node;
        }
    }
}
