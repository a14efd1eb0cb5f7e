//! The story, for a web page that shows it: headlines, details and explanations.

use raft_simulator::playground::{Mark, StoryLine, Weight, Why};
use serde::Serialize;

use super::Millis;
use crate::cluster::story::Story;
use crate::describe::why::strip_section_reference;
use crate::state::explanation::Cause;
use crate::state::frame::FrameInput;
use crate::state::view::Overlay;

/// Maximum length of a headline, in characters. It must be readable from the last row of a lecture
/// hall.
const MAX_HEADLINE_LENGTH: usize = 50;
/// Maximum number of events before the current one.
const MAX_EVENTS_BEFORE: usize = 40;
/// Maximum number of known events after the current one.
const MAX_EVENTS_AFTER: usize = 10;
/// Maximum number of marks on the timeline.
const MAX_TIMELINE_MARKS: usize = 60;

/// An event of the story.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Sentence {
    /// The number of the event among all lines of the run. Its position in the trace would not be
    /// unique, because a violation shares that with the next event.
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
    /// The ID of the explained event, like [`Sentence::id`].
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

/// Returns the events around the story line `current_line`, and the index of the current event
/// among them. Events that the filter hides are left out.
pub(super) fn collect_events_around_line(
    story: &Story,
    current_line: Option<usize>,
) -> (Vec<Sentence>, Option<usize>) {
    let past_line_count = current_line.map_or(0, |line_index| line_index + 1);

    // These positions count only the lines that the filter shows.
    let past_end = story.shown_before(past_line_count);
    let start = past_end.saturating_sub(MAX_EVENTS_BEFORE);
    let end = past_end.saturating_add(MAX_EVENTS_AFTER);
    let events = story
        .shown(start..end)
        .map(|line_index| Sentence::from_story_line(story, line_index))
        .collect();

    // The current event is the last one that has happened.
    let past_event_count = past_end - start;
    (events, past_event_count.checked_sub(1))
}

impl Sentence {
    fn from_story_line(story: &Story, line_index: usize) -> Self {
        let line = &story[line_index];

        // Prefer the long text if it fits, or if the short one is cut off.
        let long_text = strip_section_reference(&line.long);
        let uses_long_text = long_text.chars().count() <= MAX_HEADLINE_LENGTH || line.short.ends_with('…');
        let headline = if uses_long_text { long_text } else { &line.short };

        // The details give the rule, or else the long text unless the headline already has it.
        let details = if !line.why.rule.is_empty() {
            line.why.rule.clone()
        } else if uses_long_text {
            String::new()
        } else {
            line.long.clone()
        };

        Self {
            id: story.history().line_number_in_run(line_index),
            at: line.at.into(),
            headline: headline.to_owned(),
            more: details,
            mark: line.mark.map_or(' ', mark_symbol),
            is_turn: matches!(line.weight, Weight::Act | Weight::Turn),
        }
    }
}

fn mark_symbol(mark: Mark) -> char {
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
pub(super) fn explain_requested_or_current_event(
    input: &FrameInput<'_>,
    current_line: Option<usize>,
) -> Option<Reason> {
    let explain_line = |line_index: usize| Reason::from_story_line(input.story, line_index);

    match &input.view.overlay {
        // The user asked about an event.
        Some(Overlay::Why(why)) => explain_line(why.line),
        // The user asked about a thing on the screen, so explain what caused it.
        Some(Overlay::Because(because)) => {
            let cause = match &because.cause {
                Cause::Line(line_index) => explain_line(*line_index).unwrap_or_default(),
                Cause::Untold(sentence) => Reason {
                    sentence: sentence.clone(),
                    ..Reason::default()
                },
            };
            Some(Reason {
                thing: because.thing.clone(),
                sentence: because.present_state.clone().unwrap_or(cause.sentence),
                ..cause
            })
        }
        Some(_) | None => current_line.and_then(explain_line),
    }
}

impl Reason {
    /// Replaces everything but the event's ID and sentence.
    pub(super) fn replace_details(&mut self, why: &Why) {
        self.rule.clone_from(&why.rule);
        self.section.clone_from(&why.section);
        self.values.clone_from(&why.values);
        self.otherwise.clone_from(&why.otherwise);
    }

    fn from_story_line(story: &Story, line_index: usize) -> Option<Self> {
        let line = story.get(line_index)?;
        let mut reason = Self {
            id: Some(story.history().line_number_in_run(line_index)),
            sentence: line.long.clone(),
            ..Self::default()
        };
        reason.replace_details(&line.why);
        Some(reason)
    }
}

/// Returns the time, the symbol and the headline of each mark on the timeline, oldest first. If
/// there are more than [`MAX_TIMELINE_MARKS`], returns an evenly spaced sample.
pub(super) fn collect_timeline_marks(story: &[StoryLine]) -> Vec<(Millis, char, String)> {
    let marked_lines: Vec<(&StoryLine, Mark)> =
        story.iter().filter_map(|line| Some((line, line.mark?))).collect();

    // Sample from the end, so that the newest mark is always included.
    let stride = marked_lines.len().div_ceil(MAX_TIMELINE_MARKS).max(1);
    let newest_first = marked_lines.iter().rev().step_by(stride);
    let mut marks: Vec<_> = newest_first
        .map(|(line, mark)| (line.at.into(), mark_symbol(*mark), line.short.clone()))
        .collect();
    marks.reverse();
    marks
}
