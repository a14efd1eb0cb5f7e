//! The story, for a web page that shows it: headlines, details and explanations.

use raft_simulator::playground::{Mark, StoryLine, Weight};
use serde::Serialize;

use super::Millis;
use crate::cluster::story::Story;
use crate::describe::why::without_section;
use crate::state::explanation::Cause;
use crate::state::view::{Overlay, PaneInput};

/// Maximum length of a headline, in characters. It must be readable from the last row of a lecture
/// hall.
const HEADLINE: usize = 50;
/// Maximum number of events before the current one.
const BEFORE: usize = 40;
/// Maximum number of known events after the current one.
const AFTER: usize = 10;
/// Maximum number of marks on the timeline.
const MARKS: usize = 60;

/// An event of the story.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Sentence {
    /// The position of the event in the trace.
    pub id: u64,
    /// The time of the event.
    pub at: Millis,
    /// A short description.
    pub headline: String,
    /// The reason or other details. Can be empty.
    pub more: String,
    /// The symbol of the event, or a space.
    pub mark: char,
    /// True for turning points and actions of the user.
    pub is_turn: bool,
}

/// An explanation.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Reason {
    /// The position of the explained event in the trace, like [`Sentence::id`].
    pub id: Option<u64>,
    /// The thing that the user asked about, or the event.
    pub thing: String,
    /// The event as a complete sentence.
    pub sentence: String,
    /// The rule that caused it.
    pub rule: String,
    /// The section of the paper that contains the rule.
    pub section: String,
    /// The values that the rule was applied to.
    pub values: Vec<String>,
    /// The values with which the result would have been different.
    pub otherwise: String,
}

/// Returns the events around the current one, and the index of the current one among them.
pub(super) fn around(story: &Story, here: Option<usize>) -> (Vec<Sentence>, Option<usize>) {
    let passed = here.map_or(0, |here| here + 1);
    let before = story.shown_before(passed);
    let first = before.saturating_sub(BEFORE);
    let lines = story.shown(first..before.saturating_add(AFTER));
    let lines: Vec<Sentence> = lines.map(|line| sentence(&story[line])).collect();
    (lines, (before - first).checked_sub(1))
}

fn sentence(line: &StoryLine) -> Sentence {
    let long = without_section(&line.long);
    let is_short = long.chars().count() <= HEADLINE || line.short.ends_with('…');
    let headline = if is_short { long } else { &line.short };
    let more = if line.why.rule.is_empty() {
        if is_short { "" } else { &line.long }
    } else {
        &line.why.rule
    };
    Sentence {
        id: line.ordinal,
        at: line.at.into(),
        headline: headline.to_owned(),
        more: more.to_owned(),
        mark: line.mark.map_or(' ', sign),
        is_turn: matches!(line.weight, Weight::Act | Weight::Turn),
    }
}

fn sign(mark: Mark) -> char {
    match mark {
        Mark::Election => '◆',
        Mark::Leader => '★',
        Mark::Commit => '✓',
        Mark::Cut => '▒',
        Mark::Crash => '✕',
        Mark::Violation => '!',
    }
}

/// Returns the explanation that the user asked for, or else that of the current event.
pub(super) fn why(input: &PaneInput<'_>, here: Option<usize>) -> Option<Reason> {
    let reason = |line: usize| input.story.get(line).map(reason);
    match &input.view.overlay {
        Some(Overlay::Why(line)) => reason(*line),
        Some(Overlay::Because(because)) => {
            let cause = match because.cause {
                Cause::Line(line) => reason(line).unwrap_or_default(),
                Cause::Untold(ref sentence) => Reason {
                    sentence: sentence.clone(),
                    ..Reason::default()
                },
            };
            Some(Reason {
                thing: because.thing.clone(),
                ..cause
            })
        }
        Some(_) | None => here.and_then(reason),
    }
}

fn reason(line: &StoryLine) -> Reason {
    let why = &line.why;
    Reason {
        id: Some(line.ordinal),
        thing: String::new(),
        sentence: line.long.clone(),
        rule: why.rule.clone(),
        section: why.section.clone(),
        values: why.values.clone(),
        otherwise: why.otherwise.clone(),
    }
}

/// Returns the marks of the timeline. If there are more than [`MARKS`], only evenly spaced ones are
/// returned.
pub(super) fn marks(story: &[StoryLine]) -> Vec<(Millis, char, String)> {
    let marked: Vec<(&StoryLine, Mark)> = story.iter().filter_map(|line| Some((line, line.mark?))).collect();
    let every = marked.len().div_ceil(MARKS).max(1);
    let newest_first = marked.iter().rev().step_by(every);
    let mut marks: Vec<_> = newest_first
        .map(|(line, mark)| (line.at.into(), sign(*mark), line.short.clone()))
        .collect();
    marks.reverse();
    marks
}
