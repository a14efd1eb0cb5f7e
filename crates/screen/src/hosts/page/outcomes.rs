//! The rows of the Story with their lifelines, for a web page that draws them.

use raft_consensus::types::{NodeId, Term};
use raft_simulator::explain::story::{
    RowContent, StyledSentence, line_sentence_variants, plain_part, unstyled_sentence_text,
};
use raft_simulator::explain::{LifelineRole, LifelineServerState, StoryEvent, Wordings};
use raft_simulator::playground::{Mark, StoryLine, Weight};
use serde::Serialize;

use super::Millis;
use crate::cluster::compare::Side;
use crate::cluster::story::Story;
use crate::describe::command_prefix::CommandPrefix;
use crate::describe::signs::RowLifelineSigns;
use crate::describe::why::{self, RowExplanation};
use crate::state::frame::FrameInput;
use crate::state::shown::StoryRows;
use crate::state::view::Overlay;

/// Maximum number of rows that have begun by the current moment.
const MAX_PAST_ROWS: usize = 40;
/// Maximum number of known rows after the current moment.
const MAX_FUTURE_ROWS: usize = 20;
/// Maximum number of election wins on the timeline.
const MAX_ELECTION_WINS: usize = 60;
/// The approximate number of characters that fit on a line of the panel.
const LINE_LENGTH: usize = 40;
/// A single event gets two lines, because its short form may be cut off.
const SINGLE_EVENT_LENGTH: usize = 2 * LINE_LENGTH;

#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct PageStory {
    /// Oldest first. With a filter, each row is an event that matches.
    rows: Vec<PageStoryRow>,
    /// The number of past rows that `rows` lacks, because the run is long.
    left_out: usize,
    /// The words of the filter.
    filter: Option<String>,
    /// The time and the term of the latest elections that were won.
    wins: Vec<(Millis, Term)>,
    /// The rows of both branches, while they are compared.
    compared: Option<[Vec<PageStoryRow>; 2]>,
    /// The open explanation of a row.
    chain: Option<PageCauseChain>,
    /// True if "Why?" explains the event at which time is stopped, rather than a row.
    is_at_event: bool,
    /// True if the last event could answer the open question.
    hides_last_event: bool,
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
    /// The ID of the step's event.
    id: u64,
    at: Millis,
    text: String,
    section: String,
    is_action: bool,
}

impl PageCauseChain {
    fn from_explanation(explanation: &RowExplanation, story: &Story) -> Self {
        let title_forms = explanation.titles.map(|title| vec![plain_part(title)]);
        let title = choose_longest_fitting(&title_forms, LINE_LENGTH);

        let convert_step = |step: &why::CauseStep| {
            let line = &story[step.line];
            PageCauseStep {
                id: story.history().line_number_in_run(step.line),
                at: line.at.into(),
                text: step.text.clone(),
                section: step.section.clone(),
                is_action: line.weight == Weight::Act,
            }
        };

        Self {
            title: unstyled_sentence_text(&title),
            steps: explanation.steps.iter().map(convert_step).collect(),
            verdict: explanation.verdict.clone(),
        }
    }
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct PageStoryRow {
    /// The ID of the row's first event.
    id: u64,
    /// One event can begin several rows. This is the index of this row among them.
    part: usize,
    /// The ID of the event that explains the row.
    decided_by: u64,
    sentence: StyledSentence,
    /// Why the process that the row describes is stuck, or has gone wrong.
    reason: Option<String>,
    /// `action`, `violation`, `turn` or `step`.
    weight: &'static str,
    is_future: bool,
    /// True if the event that is being explained belongs to this row.
    is_explained: bool,
    /// True if the other branch of a comparison has this row too.
    is_shared: bool,
    /// Each running server with its term, and whether it leads.
    lifelines: Vec<(NodeId, Term, bool)>,
    signs: RowLifelineSigns,
}

impl PageStory {
    pub(super) fn from_frame(frame: &FrameInput<'_>) -> Self {
        let story = frame.story;

        match frame.view.shown().story {
            StoryRows::None => return Self::default(),
            StoryRows::MovesFrom(first_line) => return Self::from_moves(frame, first_line),
            StoryRows::All => {}
        }

        let past_line_count = frame.history_position.passed(story.len());
        let (rows, left_out) = if story.filter().is_some() {
            let left_out = story.shown_before(past_line_count).saturating_sub(MAX_PAST_ROWS);
            (build_filtered_event_rows(frame, past_line_count), left_out)
        } else {
            let row_indices = select_visible_story_rows(frame, past_line_count);
            let left_out = row_indices.last().map_or(0, |last| last + 1 - row_indices.len());
            (build_outcome_rows(frame, row_indices, past_line_count), left_out)
        };

        Self {
            rows,
            left_out,
            filter: story.filter().map(|filter| filter.text().to_owned()),
            wins: collect_election_wins(story, frame.count_revealed_lines()),
            is_at_event: frame.row_to_explain().is_none(),
            hides_last_event: story.is_at_note && !frame.view.shown().events,
            chain: frame
                .view
                .chain_of_causes()
                .map(|explanation| PageCauseChain::from_explanation(explanation, story)),
            compared: build_comparison_rows(frame),
        }
    }

    /// Builds a Story of the learner's moves and their outcomes. The first `setup_line_count` lines
    /// only set the level up, so their rows are left out.
    fn from_moves(input: &FrameInput<'_>, setup_line_count: usize) -> Self {
        let story = input.story;
        let line_count = story.len();

        let mut rows = Vec::new();
        for (row_index, row) in story.rows().all().iter().enumerate() {
            if row.first_line_index < setup_line_count {
                continue;
            }

            let build_row = || PageStoryRow::from_story_row(story, row_index, line_count, None);
            let is_commit = matches!(
                story.line_facts(row.first_line_index).event,
                StoryEvent::Committed(_)
            );
            match row.content_after(line_count) {
                // In Figure 8, the entry is older than the level, so its commit has no other row.
                RowContent::Event(..) if is_commit && row.weight() == Weight::Turn => {
                    let shortest_sentence = row.sentence_variants(line_count).last().cloned();
                    if let Some(sentence) = shortest_sentence {
                        rows.push(PageStoryRow {
                            sentence,
                            ..build_row()
                        });
                    }
                }
                // Other single events use words that the course does not explain.
                RowContent::Event(..) | RowContent::Violation(_) => {}
                _ => rows.push(build_row()),
            }
        }

        Self {
            rows,
            ..Self::default()
        }
    }
}

/// Builds a row for each event around the current moment that matches the Story's filter.
fn build_filtered_event_rows(input: &FrameInput<'_>, past_line_count: usize) -> Vec<PageStoryRow> {
    let past_match_count = input.story.shown_before(past_line_count);
    let start = past_match_count.saturating_sub(MAX_PAST_ROWS);
    let end = past_match_count + MAX_FUTURE_ROWS;

    input
        .story
        .shown(start..end)
        .map(|line_index| PageStoryRow::from_event(input, line_index, past_line_count))
        .collect()
}

/// Builds the rows of the unfiltered Story, in which a row can summarize many events.
fn build_outcome_rows(
    frame: &FrameInput<'_>,
    row_indices: Vec<usize>,
    past_line_count: usize,
) -> Vec<PageStoryRow> {
    let story = frame.story;
    let selected_row = match frame.view.chain_of_causes() {
        Some(explanation) => Some(explanation.row),
        None => story.chosen_row(),
    };

    let mut rows = Vec::new();
    for row_index in row_indices.into_iter().filter(|row| !frame.omits_row(*row)) {
        let mut row = PageStoryRow::from_story_row(story, row_index, past_line_count, frame.view.explained());

        if frame.hides_result_of_row(row_index) {
            row.sentence = vec![plain_part(story.rows().all()[row_index].describe_command())];
            row.signs = RowLifelineSigns::default();
        }
        if frame.view.shown().conclusions {
            row.reason = why::describe_row_problem(
                story,
                row_index,
                past_line_count,
                &frame.outlook(),
                CommandPrefix::Colon,
            );
        }
        if let Some(selected_row) = selected_row {
            row.is_explained = row_index == selected_row;
        }
        rows.push(row);
    }
    rows
}

/// Returns the indices of the Story rows to show, oldest first.
fn select_visible_story_rows(frame: &FrameInput<'_>, past_line_count: usize) -> Vec<usize> {
    let rows = frame.story.rows();
    let row_count = rows.all().len();

    // In the past, or during an explanation, show all rows around the current moment.
    let is_in_past = past_line_count < frame.story.len();
    if is_in_past || frame.view.explained().is_some() {
        let past_row_count = match frame.view.chain_of_causes() {
            // The explained row stays visible, however long ago its selected step happened.
            Some(explanation) => explanation.row + 1,
            None => frame.story.history().count_begun_rows(past_line_count),
        };
        let start = past_row_count.saturating_sub(MAX_PAST_ROWS);
        let end = row_count.min(past_row_count + MAX_FUTURE_ROWS);
        return (start..end).collect();
    }

    // In the present, a long run keeps its most important rows.
    let Some(last_row) = row_count.checked_sub(1) else {
        return Vec::new();
    };
    let mut visible_rows = rows.select_most_important(0..last_row, MAX_PAST_ROWS);

    // The last row is always shown, because it says what is happening now.
    visible_rows.push(last_row);
    visible_rows
}

/// Builds the rows of both branches. Returns `None` unless the comparison is open.
fn build_comparison_rows(input: &FrameInput<'_>) -> Option<[Vec<PageStoryRow>; 2]> {
    let Some(Overlay::Compare(comparison)) = &input.view.overlay else {
        return None;
    };

    let build_rows = |branch: &Side, other_branch: &Side| {
        let row_indices = branch.select_rows_to_show(comparison.parted_at(), MAX_PAST_ROWS);
        row_indices
            .into_iter()
            .map(|row_index| PageStoryRow {
                is_shared: branch.is_row_shared_with(row_index, other_branch),
                ..PageStoryRow::from_story_row(&branch.story, row_index, branch.story.len(), None)
            })
            .collect()
    };

    let [left, right] = &comparison.sides;
    Some([build_rows(left, right), build_rows(right, left)])
}

impl PageStoryRow {
    /// Converts a row as it was after `past_line_count` lines of the story. `explained_line` is the
    /// line that is being explained, if any.
    fn from_story_row(
        story: &Story,
        row_index: usize,
        past_line_count: usize,
        explained_line: Option<usize>,
    ) -> Self {
        let history = story.history();
        let row = &story.rows().all()[row_index];

        // A row that has not begun yet is shown with its final outcome.
        let is_future = row.first_line_index >= past_line_count;
        let deciding_line = row.deciding_line_index(if is_future { story.len() } else { past_line_count });
        let belongs_to_row =
            |line: usize| line == deciding_line || history.row_of_line(line) == Some(row_index);

        let is_single_event = matches!(
            row.latest_content(),
            RowContent::Actions(_) | RowContent::Event(..)
        );
        let max_length = if is_single_event {
            SINGLE_EVENT_LENGTH
        } else {
            LINE_LENGTH
        };

        Self {
            id: history.line_number_in_run(row.first_line_index),
            part: row_index - history.count_begun_rows(row.first_line_index),
            decided_by: history.line_number_in_run(deciding_line),
            sentence: choose_longest_fitting(&row.sentence_variants_for_list(past_line_count), max_length),
            reason: None,
            weight: weight_name(row.weight(), &row.head_line),
            is_future,
            is_explained: explained_line.is_some_and(belongs_to_row),
            is_shared: false,
            lifelines: list_running_servers(history.lifelines_beside_row(row_index, past_line_count)),
            signs: RowLifelineSigns::for_row(history, row_index, past_line_count),
        }
    }

    /// Builds a row for the single event at `line_index` in the story.
    fn from_event(input: &FrameInput<'_>, line_index: usize, past_line_count: usize) -> Self {
        let line = &input.story[line_index];
        let facts = input.story.line_facts(line_index);
        let id = input.story.history().line_number_in_run(line_index);
        Self {
            id,
            decided_by: id,
            sentence: choose_longest_fitting(&line_sentence_variants(line, facts), SINGLE_EVENT_LENGTH),
            reason: None,
            weight: weight_name(line.weight, line),
            part: 0,
            is_shared: false,
            is_future: line_index >= past_line_count,
            is_explained: input.view.explained() == Some(line_index),
            lifelines: list_running_servers(&facts.lifelines),
            signs: RowLifelineSigns::for_event(line.node),
        }
    }
}

/// Returns the longest form of a sentence that has up to `max_length` characters, or else the
/// shortest form.
fn choose_longest_fitting(forms: &Wordings<StyledSentence>, max_length: usize) -> StyledSentence {
    let fits = |form: &StyledSentence| unstyled_sentence_text(form).chars().count() <= max_length;
    forms.choose(fits).cloned().unwrap_or_default()
}

/// Returns the name by which the page knows the importance of a row that begins with `line`.
fn weight_name(weight: Weight, line: &StoryLine) -> &'static str {
    match weight {
        Weight::Act => "action",
        _ if line.mark == Some(Mark::Violation) => "violation",
        Weight::Turn => "turn",
        Weight::Step | Weight::Routine => "step",
    }
}

/// Returns the ID and the term of each server that is not down, and whether it is a leader.
fn list_running_servers(servers: &[LifelineServerState]) -> Vec<(NodeId, Term, bool)> {
    servers
        .iter()
        .filter(|server| server.role != LifelineRole::Down)
        .map(|server| (server.id, server.term, server.role == LifelineRole::Leader))
        .collect()
}

/// Returns the time and the term of the last [`MAX_ELECTION_WINS`] won elections among the first
/// `line_count` lines, oldest first.
fn collect_election_wins(story: &Story, line_count: usize) -> Vec<(Millis, Term)> {
    let mut wins = Vec::new();
    for (line_index, line) in story[..line_count].iter().enumerate().rev() {
        if line.mark != Some(Mark::Leader) {
            continue;
        }

        // The line names the winner, and the winner's lifeline has the term.
        let servers = &story.line_facts(line_index).lifelines;
        if let Some(winner) = servers.iter().find(|server| Some(server.id) == line.node) {
            wins.push((line.at.into(), winner.term));
        }
        if wins.len() == MAX_ELECTION_WINS {
            break;
        }
    }

    wins.reverse();
    wins
}
