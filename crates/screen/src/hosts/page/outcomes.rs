//! The rows of the Story with their lifelines, for a web page that draws them.

use raft_consensus::types::{NodeId, Term};
use raft_simulator::__private::explain::{Fact, Lifeline, Standing};
use raft_simulator::__private::story::{Outcome, Sentence, of_event, plain, text_of};
use raft_simulator::playground::{Mark, StoryLine, Weight};
use serde::Serialize;

use super::Millis;
use crate::cluster::compare::Compared;
use crate::cluster::story::Story;
use crate::describe::signs::Signs;
use crate::describe::why::{self, Explanation};
use crate::state::frame::Frame;
use crate::state::view::{Overlay, Scene};

/// Maximum number of rows that have begun, and of known later ones.
const BEFORE: usize = 40;
const AFTER: usize = 20;
/// The number of rows that a usual panel shows without scrolling.
const IN_VIEW: usize = 14;
/// Maximum number of leaders on the time line.
const LEADERS: usize = 60;

#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Outcomes {
    /// Oldest first. With a filter, each row is an event that matches.
    rows: Vec<Row>,
    /// The words of the filter.
    filter: Option<String>,
    /// The time and the term of the latest elections that were won.
    wins: Vec<(Millis, Term)>,
    /// The rows of both branches, while they are compared.
    compared: Option<[Vec<Row>; 2]>,
    /// The open explanation of a row.
    chain: Option<Chain>,
    /// True if "Why?" explains the event at which time stands, and not a row.
    is_at_event: bool,
}

/// The steps from a command to an outcome.
#[derive(Serialize)]
struct Chain {
    title: String,
    steps: Vec<ChainStep>,
    verdict: Option<String>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct ChainStep {
    /// The position of its event in the trace.
    id: u64,
    at: Millis,
    text: String,
    section: String,
    is_action: bool,
}

impl Chain {
    fn of(explanation: &Explanation, story: &Story) -> Self {
        let step = |step: &why::ChainStep| ChainStep {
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
struct Row {
    /// The position of its first event in the trace.
    id: u64,
    /// The number of rows before it that the same event has begun.
    part: usize,
    /// The position of the event that explains it.
    decided_by: u64,
    sentence: Sentence,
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
    signs: Signs,
}

impl Outcomes {
    pub(super) fn of(frame: &Frame<'_>) -> Self {
        let scene = &frame.scene;
        let story = scene.story;
        if let Some(panel) = &scene.view.course {
            return panel
                .level
                .as_ref()
                .map_or_else(Self::default, |score| Self::of_level(scene, score.prepared));
        }

        let passed = scene.journey.passed(story.len());
        let rows = if story.filter().is_some() {
            let begun = story.shown_before(passed);
            let lines = story.shown(begun.saturating_sub(BEFORE)..begun + AFTER);
            lines.map(|line| Row::of_event(scene, line, passed)).collect()
        } else {
            let rows = shown(frame, passed).into_iter();
            let chosen = frame.explanation.map(|own| own.row).or(story.chosen_row());
            let row = |place| {
                let row = Row::of_outcome(story, place, passed, scene.view.explained());
                Row {
                    reason: why::reason(story, place, passed, &scene.outlook())
                        .filter(|_| !scene.view.notes.ask()),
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
            is_at_event: scene.subject().is_none(),
            chain: frame.explanation.map(|explanation| Chain::of(explanation, story)),
            compared: frame.compared.and_then(|compared| compared_rows(scene, compared)),
        }
    }

    /// Returns the learner's moves and their outcomes, after `prepared` lines.
    fn of_level(scene: &Scene<'_>, prepared: usize) -> Self {
        let passed = scene.story.len();
        let rows = scene.story.rows().all().iter().enumerate();
        let shown = rows
            .filter(|(_, row)| row.first >= prepared)
            .filter_map(|(place, row)| {
                let whole = || Row::of_outcome(scene.story, place, passed, None);
                let is_commit = matches!(scene.story.meaning(row.first).fact, Fact::Committed(_));
                match row.after(passed) {
                    // In Figure 8, the entry is older than the level, so its commit has no other row.
                    Outcome::Event(..) if is_commit && row.weight() == Weight::Turn => Some(Row {
                        sentence: row.sentences(passed).pop()?,
                        ..whole()
                    }),
                    // Other single events use words that the course does not explain.
                    Outcome::Event(..) | Outcome::Violation(_) => None,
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
fn shown(frame: &Frame<'_>, passed: usize) -> Vec<usize> {
    let scene = &frame.scene;
    let rows = scene.story.rows();
    let count = rows.all().len();
    if passed < scene.story.len() || scene.view.explained().is_some() {
        // An open row stays, however long ago its chosen step is.
        let begun = frame
            .explanation
            .map_or_else(|| scene.story.chronicle().begun(passed), |own| own.row + 1);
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

fn compared_rows(scene: &Scene<'_>, compared: &[Compared; 2]) -> Option<[Vec<Row>; 2]> {
    let Some(Overlay::Compare(comparison)) = &scene.view.overlay else {
        return None;
    };
    Some([0, 1].map(|side| {
        let own = &compared[side];
        let row = |place| Row {
            is_shared: own.shares(place, &compared[1 - side]),
            ..Row::of_outcome(&own.story, place, own.story.len(), None)
        };
        own.shown(comparison.parted_at(), BEFORE)
            .into_iter()
            .map(row)
            .collect()
    }))
}

impl Row {
    fn of_outcome(story: &Story, place: usize, passed: usize, explained: Option<usize>) -> Self {
        let chronicle = story.chronicle();
        let row = &story.rows().all()[place];
        let is_future = row.first >= passed;

        let deciding = row.deciding_line(if is_future { story.len() } else { passed });
        let is_its = |line: usize| line == deciding || chronicle.row_of_line(line) == Some(place);
        let is_single = matches!(row.latest(), Outcome::Actions(_) | Outcome::Event(..));
        Self {
            id: row.head.ordinal,
            part: place - chronicle.begun(row.first),
            decided_by: story[deciding].ordinal,
            sentence: choose(row.sentences(passed), is_single),
            reason: None,
            weight: weight(row.weight(), &row.head),
            is_future,
            is_explained: explained.is_some_and(is_its),
            is_shared: false,
            lifelines: running(chronicle.lifelines(place, passed)),
            signs: Signs::of(chronicle, place, passed),
        }
    }

    fn of_event(scene: &Scene<'_>, index: usize, passed: usize) -> Self {
        let line = &scene.story[index];
        let meaning = scene.story.meaning(index);
        Self {
            id: line.ordinal,
            decided_by: line.ordinal,
            sentence: choose(of_event(line, meaning), true),
            reason: None,
            weight: weight(line.weight, line),
            part: 0,
            is_shared: false,
            is_future: index >= passed,
            is_explained: scene.view.explained() == Some(index),
            lifelines: running(&meaning.lifelines),
            signs: Signs::of_event(line.node),
        }
    }
}

/// Returns the longest form that needs about one line of the panel.
fn choose(mut forms: Vec<Sentence>, is_single: bool) -> Sentence {
    const LINE: usize = 40;

    // The short form of a single event can be cut off, so it gets two lines.
    let letters = if is_single { 2 * LINE } else { LINE };
    let fits = |form: &Sentence| text_of(form).chars().count() <= letters;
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

fn running(lifelines: &[Lifeline]) -> Vec<(NodeId, Term, bool)> {
    let up = lifelines.iter().filter(|line| line.standing != Standing::Down);
    up.map(|line| (line.id, line.term, line.standing == Standing::Leader))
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
