//! Builds the panel of a level: its texts, its tools and the learner's progress.

use std::collections::BTreeMap;

use raft_consensus::types::NodeId;
use raft_play_files::teaching::course::CourseStep;
use raft_simulator::playground::ClusterView;

use crate::activity::course::CourseActivity;
use crate::describe::decision::{DecisionAnnotations, LogMark};
use crate::levels::attack::{AttemptState, LevelAttempt};
use crate::levels::game::{LevelMove, MOVES_MAX};
use crate::levels::hint::{HintReply, MoveHint};
use crate::levels::report::{self, SentenceWithLogMarks};
use crate::levels::{gap, harm};
use crate::state::course::{Button, LevelProgressPanel, Panel, Paragraph, ParagraphKind, Tool};

/// The number of lines that a terminal of 80×24 has below the goal and the rule.
const AVAILABLE_LINES: usize = 5;
/// The width of those lines.
const AVAILABLE_COLUMNS: usize = 76;

/// The paragraphs of a level, and the entries that they are about.
#[derive(Default)]
struct LevelText {
    paragraphs: Vec<Paragraph>,
    marks: Vec<LogMark>,
}

/// Completes `base_panel` for the learner's attempt, or for its replay with the rule on.
pub(super) fn build_level_panel(
    activity: &CourseActivity,
    attempt: &LevelAttempt,
    selected: Option<NodeId>,
    base_panel: Panel,
) -> Panel {
    let step = activity.current_step();
    let is_replay = step.defends;
    let turn = attempt.current_turn();
    let text = if is_replay {
        build_replay_text(step, attempt)
    } else {
        build_attack_text(activity, attempt)
    };

    let may_move = !is_replay && matches!(attempt.state, AttemptState::AwaitingMove | AttemptState::Running);
    let tools = if may_move {
        attempt
            .setup
            .available_tools()
            .into_iter()
            .map(Tool::button)
            .collect()
    } else {
        Vec::new()
    };

    // A running turn already knows its harm, but the learner must not see that before the end.
    let wrong_answers = match &turn.harm {
        Some(harm) if attempt.state == AttemptState::Won => harm.wrong_answers.clone(),
        _ => Vec::new(),
    };

    Panel {
        heading: attempt.setup.level.promise.goal_text().to_owned(),
        level: Some(build_progress_panel(activity, attempt, selected)),
        lacks_rule: !is_replay,
        paragraphs: text.paragraphs,
        marks: marks_to_annotations(text.marks, &turn.cluster),
        tools,
        wanted: key_suggested_by_hint(activity, selected),
        wrong: wrong_answers,
        next: enter_button_label(activity, attempt.state).map(|label| Button::new("Enter", label)),
        ..base_panel
    }
}

/// Returns the label of `Enter`, or `None` if the learner must make a move instead.
fn enter_button_label(activity: &CourseActivity, state: AttemptState) -> Option<&'static str> {
    let is_replay = activity.current_step().defends;
    match state {
        AttemptState::Running => Some("Skip"),
        _ if is_replay && activity.suggest_next_map_row().is_none() => Some("Your rules"),
        _ if is_replay => Some("To the map"),
        AttemptState::AwaitingMove => None,
        AttemptState::Won => Some("Switch the rule on"),
        AttemptState::Lost => Some("Try again"),
    }
}

/// Returns the key that follows the visible hint. A tool's key counts only while the hint's server
/// is selected.
fn key_suggested_by_hint(activity: &CourseActivity, selected: Option<NodeId>) -> Option<&'static str> {
    match *activity.visible_level_hint()? {
        HintReply::Step(MoveHint::Make(LevelMove { tool, server }), _)
            if !tool.needs_server() || selected == Some(server) =>
        {
            Some(tool.button().key)
        }
        HintReply::Step(MoveHint::Undo(_), _) => Some("u"),
        HintReply::Step(MoveHint::Make(_), _) | HintReply::Idea => None,
    }
}

/// Sorts and deduplicates the marks. Returns `None` if there are none.
fn marks_to_annotations(mut marks: Vec<LogMark>, cluster: &ClusterView) -> Option<DecisionAnnotations> {
    if marks.is_empty() {
        return None;
    }
    marks.sort_by_key(|mark| (mark.server, mark.index));
    marks.dedup();

    Some(DecisionAnnotations {
        // The next move can be about any log, so none is dimmed.
        servers: cluster.nodes.iter().map(|node| node.id).collect(),
        marks,
        ..DecisionAnnotations::default()
    })
}

/// Returns the level's goal, the number of moves, and the tools that can't be used at the moment.
fn build_progress_panel(
    activity: &CourseActivity,
    attempt: &LevelAttempt,
    selected: Option<NodeId>,
) -> LevelProgressPanel {
    let is_won = attempt.state == AttemptState::Won;
    let move_count = attempt.played_moves().len();
    let fewest_moves = attempt.setup.solution.len();
    let win_text = if activity.is_solution_shown {
        "✓ This is one solution".to_owned()
    } else if move_count <= fewest_moves {
        format!("★ You won in {move_count} moves, the fewest")
    } else {
        format!("✓ You won in {move_count} moves. Win in {fewest_moves} for a star")
    };

    let mut refusals = BTreeMap::new();
    if let Some(server) = selected {
        for tool in attempt.setup.available_tools() {
            if let Err(reason) = attempt.validate_move(tool, server) {
                refusals.insert(tool, reason);
            }
        }
    }

    LevelProgressPanel {
        rule: activity.current_chapter().rule.clone(),
        parts: vec![(harm::describe_win_conditions(attempt.setup.level.promise), is_won)],
        moves: move_count,
        best: fewest_moves,
        won: is_won.then_some(win_text),
        prepared: attempt.initial_story_len,
        refusals,
    }
}

impl LevelText {
    fn push_paragraph(&mut self, kind: ParagraphKind, text: impl Into<String>) {
        self.paragraphs.push(kind.paragraph(text));
    }

    fn push_paragraph_with_marks(&mut self, kind: ParagraphKind, sentence: SentenceWithLogMarks) {
        self.push_paragraph(kind, sentence.text);
        self.marks.extend(sentence.marks);
    }

    /// True if one more paragraph with this text fits into a terminal of 80×24.
    fn has_room_for(&self, text: &str) -> bool {
        let options =
            textwrap::Options::new(AVAILABLE_COLUMNS).word_splitter(textwrap::WordSplitter::NoHyphenation);
        let count_lines = |text: &str| textwrap::wrap(text, &options).len();

        let mut used_lines = 0;
        for paragraph in &self.paragraphs {
            used_lines += match paragraph.kind {
                ParagraphKind::Text | ParagraphKind::Hint | ParagraphKind::Harm => {
                    count_lines(&paragraph.text)
                }
                // These are drawn after a sign and a space.
                ParagraphKind::Task | ParagraphKind::Right | ParagraphKind::Wrong => {
                    count_lines(&format!("> {}", paragraph.text))
                }
            };
        }
        used_lines + count_lines(text) <= AVAILABLE_LINES
    }

    /// Inserts as much of the report on the last move as fits, as the first paragraph. Before the
    /// first move, inserts the level's introduction instead.
    fn prepend_move_report_or_intro(&mut self, step: &CourseStep, attempt: &LevelAttempt) {
        let report = match attempt.played_moves().last() {
            Some(&last_move) => {
                let guarantee = attempt.setup.level.promise;
                let awaits_move = attempt.state == AttemptState::AwaitingMove && !step.defends;
                let fits = |text: &str| self.has_room_for(text);
                report::build_move_report(guarantee, last_move, attempt.current_turn(), awaits_move, fits)
            }
            None => SentenceWithLogMarks::new(&step.text),
        };
        if report.text.is_empty() || !self.has_room_for(&report.text) {
            return;
        }
        self.paragraphs
            .insert(0, ParagraphKind::Text.paragraph(report.text));

        // Too many marks would point at nothing. So the report's marks replace the others, except
        // that a win keeps the marks of its harm.
        if !report.marks.is_empty() && attempt.state != AttemptState::Won {
            self.marks = report.marks;
        }
    }
}

/// Returns the text while the learner attacks: the report on the last move, followed by the harm,
/// a hint, or the reason why the level is not won yet.
fn build_attack_text(activity: &CourseActivity, attempt: &LevelAttempt) -> LevelText {
    let step = activity.current_step();
    let level = &attempt.setup.level;
    let turn = attempt.current_turn();
    let hint = activity.visible_level_hint();
    let last_move = attempt.played_moves().pop();

    let mut text = LevelText::default();
    match (attempt.state, hint, last_move) {
        (AttemptState::Won, ..) => {
            text.push_paragraph(ParagraphKind::Text, step.then.as_deref().unwrap_or_default());
            if let Some(harm) = &turn.harm {
                text.push_paragraph_with_marks(ParagraphKind::Harm, harm.sentence.clone());
            }
        }
        // The idea comes with the level's introduction instead of a report.
        (_, Some(HintReply::Idea), _) => {
            text.push_paragraph(ParagraphKind::Text, &step.text);
            text.push_paragraph(
                ParagraphKind::Task,
                format!("Hint: {} The next hint names a move.", level.idea),
            );
            return text;
        }
        (_, Some(HintReply::Step(_, hint_text)), _) => text.push_paragraph(ParagraphKind::Task, hint_text),
        // The report waits until the turn has ended.
        (AttemptState::Running, None, Some(last_move)) => {
            text.push_paragraph(ParagraphKind::Text, format!("You used {last_move}."));
            return text;
        }
        (AttemptState::Lost, None, _) => {
            text.push_paragraph(
                ParagraphKind::Wrong,
                format!("A try ends after {MOVES_MAX} moves. Try a hint."),
            );
        }
        (AttemptState::AwaitingMove, None, Some(_)) => {
            text.push_paragraph_with_marks(
                ParagraphKind::Hint,
                gap::explain_why_not_won(level.promise, turn),
            );
        }
        (AttemptState::AwaitingMove | AttemptState::Running, None, None) => {}
    }

    text.prepend_move_report_or_intro(step, attempt);
    text
}

/// Returns the text of the replay with the rule on. It names the move that is playing, and at the
/// end says why the attack has failed.
fn build_replay_text(step: &CourseStep, attempt: &LevelAttempt) -> LevelText {
    let mut text = LevelText::default();
    let Some(&last_move) = attempt.played_moves().last() else {
        text.prepend_move_report_or_intro(step, attempt);
        return text;
    };

    if attempt.state == AttemptState::Running {
        let last_move_deviation = attempt.describe_deviation_per_move().next_back().flatten();
        let paragraph = match last_move_deviation {
            Some(deviation) => format!("Replaying {last_move}. {deviation}"),
            None => format!("Replaying {last_move}."),
        };
        text.push_paragraph(ParagraphKind::Text, paragraph);
        return text;
    }

    let reason = step.then.as_deref().unwrap_or_default();
    text.push_paragraph(ParagraphKind::Right, format!("Your attack fails. {reason}"));

    // A learner who has skipped the replay must still know that a move was not the same.
    let last_deviation = (1..)
        .zip(attempt.describe_deviation_per_move())
        .filter_map(|(move_number, deviation)| Some((move_number, deviation?)))
        .last();
    if let Some((move_number, deviation)) = last_deviation {
        text.push_paragraph(ParagraphKind::Hint, format!("Move {move_number}: {deviation}"));
    }

    // Move the report to the end. A web page shows the first paragraph as its headline, so that
    // must stay the result.
    let count_without_report = text.paragraphs.len();
    text.prepend_move_report_or_intro(step, attempt);
    if text.paragraphs.len() > count_without_report {
        let report = text.paragraphs.remove(0);
        text.push_paragraph(ParagraphKind::Hint, report.text);
    }
    text
}
