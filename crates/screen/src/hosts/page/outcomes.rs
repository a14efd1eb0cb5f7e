//! The rows of the Story with their lifelines, for a web page that draws them.

use raft_consensus::types::{NodeId, Term};
use raft_simulator::__private::explain::{LifelineRole, LifelineServerState, StoryEvent};
use raft_simulator::__private::story::{RowContent, StyledSentence, of_event, plain, text_of};
use raft_simulator::playground::{Mark, StoryLine, Weight};
use serde::Serialize;

use super::Millis;
use crate::cluster::compare::ComparedBranch;
use crate::cluster::story::Story;
use crate::describe::signs::RowLifelineSigns;
use crate::describe::why::{self, RowExplanation};
use crate::state::frame::FrameInput;
use crate::state::view::{Overlay, PaneInput};

/// Maximum number of rows that have begun, and of known later ones.
const BEFORE: usize = 40;
const AFTER: usize = 20;
/// The number of rows that a usual panel shows without scrolling.
const IN_VIEW: usize = 14;
/// Maximum number of leaders on the time line.
const LEADERS: usize = 60;

#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct PageStory {
    /// Oldest first. With a filter, each row is an event that matches.
    rows: Vec<PageStoryRow>,
    /// The words of the filter.
    filter: Option<String>,
    /// The time and the term of the latest elections that were won.
    wins: Vec<(Millis, Term)>,
    /// The rows of both branches, while they are compared.
    compared: Option<[Vec<PageStoryRow>; 2]>,
    /// The open explanation of a row.
    chain: Option<PageCauseChain>,
    /// True if "Why?" explains the event at which time stands, and not a row.
    is_at_event: bool,
}

/// The steps from a command to an outcome.
#[derive(Serialize)]
struct PageCauseChain {
    title: String,
    steps: Vec<PageCauseStep>,
    verdict: Option<String>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct PageCauseStep {
    /// The position of its event in the trace.
    id: u64,
    at: Millis,
    text: String,
    section: String,
    is_action: bool,
}

impl PageCauseChain {
    fn of(explanation: &RowExplanation, story: &Story) -> Self {
        let step = |step: &why::CauseStep| PageCauseStep {
            id: story[step.line].ordinal,
            at: story[step.line].at.into(),
            text: step.text.clone(),
            section: step.section.clone(),
            is_action: story[step.line].weight == Weight::Act,
        };
        let titles = explanation.titles.iter().map(|title| vec![plain(title)]);
        Self {
            title: text_of(&choose(titles.collect(), false)),
            steps: explanation.steps.iter().map(step).collect(),
            verdict: explanation.verdict.clone(),
        }
    }
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct PageStoryRow {
    /// The position of its first event in the trace.
    id: u64,
    /// The number of rows before it that the same event has begun.
    part: usize,
    /// The position of the event that explains it.
    decided_by: u64,
    sentence: StyledSentence,
    /// Why it is stuck, or has gone wrong.
    reason: Option<String>,
    weight: &'static str,
    is_future: bool,
    /// True if the explained event belongs to it.
    is_explained: bool,
    /// True if the other branch of a comparison has it, too.
    is_shared: bool,
    /// Each running server with its term, and whether it leads.
    lifelines: Vec<(NodeId, Term, bool)>,
    signs: RowLifelineSigns,
}

impl PageStory {
    pub(super) fn of(frame: &FrameInput<'_>) -> Self {
        let input = &frame.pane_input;
        let story = input.story;
        if let Some(panel) = &input.view.course {
            return panel
                .level
                .as_ref()
                .map_or_else(Self::default, |score| Self::of_level(input, score.prepared));
        }

        let passed = input.journey.passed(story.len());
        let rows = if story.filter().is_some() {
            let begun = story.shown_before(passed);
            let lines = story.shown(begun.saturating_sub(BEFORE)..begun + AFTER);
            lines
                .map(|line| PageStoryRow::of_event(input, line, passed))
                .collect()
        } else {
            let rows = shown(frame, passed).into_iter();
            let chosen = frame.explanation.map(|own| own.row).or(story.chosen_row());
            let row = |place| {
                let row = PageStoryRow::of_outcome(story, place, passed, input.view.explained());
                PageStoryRow {
                    reason: why::reason(story, place, passed, &input.outlook())
                        .filter(|_| !input.view.notes.ask()),
                    is_explained: chosen.map_or(row.is_explained, |chosen| chosen == place),
                    ..row
                }
            };
            rows.map(row).collect()
        };

        Self {
            rows,
            filter: story.filter().map(|filter| filter.text().to_owned()),
            wins: wins(story),
            is_at_event: input.subject().is_none(),
            chain: frame
                .explanation
                .map(|explanation| PageCauseChain::of(explanation, story)),
            compared: frame.compared.and_then(|compared| compared_rows(input, compared)),
        }
    }

    /// Returns the learner's moves and their outcomes, after `prepared` lines.
    fn of_level(input: &PaneInput<'_>, prepared: usize) -> Self {
        let passed = input.story.len();
        let rows = input.story.rows().all().iter().enumerate();
        let shown = rows
            .filter(|(_, row)| row.first >= prepared)
            .filter_map(|(place, row)| {
                let whole = || PageStoryRow::of_outcome(input.story, place, passed, None);
                let is_commit = matches!(input.story.meaning(row.first).event, StoryEvent::Committed(_));
                match row.after(passed) {
                    // In Figure 8, the entry is older than the level, so its commit has no other row.
                    RowContent::Event(..) if is_commit && row.weight() == Weight::Turn => {
                        Some(PageStoryRow {
                            sentence: row.sentences(passed).pop()?,
                            ..whole()
                        })
                    }
                    // Other single events use words that the course does not explain.
                    RowContent::Event(..) | RowContent::Violation(_) => None,
                    _ => Some(whole()),
                }
            });
        Self {
            rows: shown.collect(),
            ..Self::default()
        }
    }
}

/// Returns the rows around the shown moment. At the present, the less important ones give way.
fn shown(frame: &FrameInput<'_>, passed: usize) -> Vec<usize> {
    let input = &frame.pane_input;
    let rows = input.story.rows();
    let count = rows.all().len();
    if passed < input.story.len() || input.view.explained().is_some() {
        // An open row stays, however long ago its chosen step is.
        let begun = frame
            .explanation
            .map_or_else(|| input.story.history().begun(passed), |own| own.row + 1);
        return (begun.saturating_sub(BEFORE)..count.min(begun + AFTER)).collect();
    }

    // The panel scrolls, so it keeps more essential rows than it shows. The last row says what goes on.
    let Some(last) = count.checked_sub(1) else {
        return Vec::new();
    };
    let most = rows.most_important(0..last, BEFORE);
    let essential = most.into_iter().filter(|row| rows.is_essential(*row)).count();
    [
        rows.most_important(0..last, essential.max(IN_VIEW - 1)),
        vec![last],
    ]
    .concat()
}

fn compared_rows(input: &PaneInput<'_>, compared: &[ComparedBranch; 2]) -> Option<[Vec<PageStoryRow>; 2]> {
    let Some(Overlay::Compare(comparison)) = &input.view.overlay else {
        return None;
    };
    Some([0, 1].map(|side| {
        let own = &compared[side];
        let row = |place| PageStoryRow {
            is_shared: own.shares(place, &compared[1 - side]),
            ..PageStoryRow::of_outcome(&own.story, place, own.story.len(), None)
        };
        own.shown(comparison.parted_at(), BEFORE)
            .into_iter()
            .map(row)
            .collect()
    }))
}

impl PageStoryRow {
    fn of_outcome(story: &Story, place: usize, passed: usize, explained: Option<usize>) -> Self {
        let history = story.history();
        let row = &story.rows().all()[place];
        let is_future = row.first >= passed;

        let deciding = row.deciding_line(if is_future { story.len() } else { passed });
        let is_its = |line: usize| line == deciding || history.row_of_line(line) == Some(place);
        let is_single = matches!(row.latest(), RowContent::Actions(_) | RowContent::Event(..));
        Self {
            id: row.head.ordinal,
            part: place - history.begun(row.first),
            decided_by: story[deciding].ordinal,
            sentence: choose(row.sentences_in_list(passed), is_single),
            reason: None,
            weight: weight(row.weight(), &row.head),
            is_future,
            is_explained: explained.is_some_and(is_its),
            is_shared: false,
            lifelines: running(history.lifelines(place, passed)),
            signs: RowLifelineSigns::of(history, place, passed),
        }
    }

    fn of_event(input: &PaneInput<'_>, index: usize, passed: usize) -> Self {
        let line = &input.story[index];
        let facts = input.story.meaning(index);
        Self {
            id: line.ordinal,
            decided_by: line.ordinal,
            sentence: choose(of_event(line, facts), true),
            reason: None,
            weight: weight(line.weight, line),
            part: 0,
            is_shared: false,
            is_future: index >= passed,
            is_explained: input.view.explained() == Some(index),
            lifelines: running(&facts.lifelines),
            signs: RowLifelineSigns::of_event(line.node),
        }
    }
}

/// Returns the longest form that needs about one line of the panel.
fn choose(mut forms: Vec<StyledSentence>, is_single: bool) -> StyledSentence {
    const LINE: usize = 40;

    // The short form of a single event can be cut off, so it gets two lines.
    let letters = if is_single { 2 * LINE } else { LINE };
    let fits = |form: &StyledSentence| text_of(form).chars().count() <= letters;
    match forms.iter().position(fits) {
        Some(place) => forms.swap_remove(place),
        None => forms.pop().unwrap_or_default(),
    }
}

fn weight(weight: Weight, line: &StoryLine) -> &'static str {
    match weight {
        Weight::Act => "action",
        _ if line.mark == Some(Mark::Violation) => "violation",
        Weight::Turn => "turn",
        Weight::Step | Weight::Routine => "step",
    }
}

fn running(lifelines: &[LifelineServerState]) -> Vec<(NodeId, Term, bool)> {
    let up = lifelines.iter().filter(|line| line.role != LifelineRole::Down);
    up.map(|line| (line.id, line.term, line.role == LifelineRole::Leader))
        .collect()
}

fn wins(story: &Story) -> Vec<(Millis, Term)> {
    let win = |(index, line): (usize, &StoryLine)| {
        let winner = line.node.filter(|_| line.mark == Some(Mark::Leader))?;
        let lifelines = &story.meaning(index).lifelines;
        let own = lifelines.iter().find(|own| own.id == winner)?;
        Some((line.at.into(), own.term))
    };
    let mut wins: Vec<_> = story
        .iter()
        .enumerate()
        .rev()
        .filter_map(win)
        .take(LEADERS)
        .collect();
    wins.reverse();
    wins
}
