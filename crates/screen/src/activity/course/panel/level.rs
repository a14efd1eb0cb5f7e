//! The texts and buttons of a level.

use raft_consensus::types::NodeId;
use raft_play_files::course::CourseStep;

use super::super::attack::{AttemptState, LevelAttempt};
use super::super::game::{LevelMove, MOVES_MAX};
use super::super::hint::{HintReply, MoveHint};
use super::super::report::{self, SentenceWithLogMarks};
use super::super::{CourseActivity, gap, harm};
use crate::describe::decision::{DecisionAnnotations, LogMark};
use crate::state::course::{Button, LevelProgressPanel, Panel, Paragraph, ParagraphKind, Tool};

/// The lines that a terminal of 80×24 has below the goal and the rule.
const LINES: usize = 5;
/// Their width.
const COLUMNS: usize = 76;

/// The paragraphs of a level, and the entries that they are about.
#[derive(Default)]
struct LevelText {
    paragraphs: Vec<Paragraph>,
    marks: Vec<LogMark>,
}

pub(super) fn of(
    course: &CourseActivity,
    attempt: &LevelAttempt,
    selected: Option<NodeId>,
    frame: Panel,
) -> Panel {
    let step = course.step();
    let next = match attempt.state {
        AttemptState::Running => Some("Skip"),
        _ if step.defends && course.next_row().is_none() => Some("Your rules"),
        _ if step.defends => Some("To the map"),
        AttemptState::Open => None,
        AttemptState::Won => Some("Switch the rule on"),
        AttemptState::Lost => Some("Try again"),
    };

    let may_move = !step.defends && matches!(attempt.state, AttemptState::Open | AttemptState::Running);
    let tools = attempt.setup.tools().into_iter().filter(|_| may_move);
    let wanted = match course.advice() {
        Some(&HintReply::Step(MoveHint::Make(LevelMove { tool, id }), _))
            if !tool.needs_server() || selected == Some(id) =>
        {
            Some(tool.button().key)
        }
        Some(HintReply::Step(MoveHint::Undo(_), _)) => Some("u"),
        Some(HintReply::Step(..) | HintReply::Idea) | None => None,
    };
    let harm = attempt
        .last()
        .harm
        .iter()
        .filter(|_| attempt.state == AttemptState::Won);

    let LevelText {
        paragraphs,
        mut marks,
    } = text(course, attempt);
    marks.sort_by_key(|mark| (mark.server, mark.index));
    marks.dedup();
    let marks = (!marks.is_empty()).then(|| DecisionAnnotations {
        // The next move can be about any log, so none is dimmed.
        servers: attempt.last().seen.nodes.iter().map(|node| node.id).collect(),
        marks,
        ..DecisionAnnotations::default()
    });

    Panel {
        heading: attempt.setup.level.promise.aim().to_owned(),
        level: Some(score(course, attempt, selected)),
        lacks_rule: !step.defends,
        paragraphs,
        marks,
        tools: tools.map(Tool::button).collect(),
        wanted,
        wrong: harm.flat_map(|harm| harm.wrong.clone()).collect(),
        next: next.map(|label| Button::new("Enter", label)),
        ..frame
    }
}

fn score(course: &CourseActivity, attempt: &LevelAttempt, selected: Option<NodeId>) -> LevelProgressPanel {
    let is_won = attempt.state == AttemptState::Won;
    let (moves, best) = (attempt.made().len(), attempt.setup.solution.len());
    let won = match moves {
        _ if course.is_shown => "✓ This is one solution".to_owned(),
        _ if moves <= best => format!("★ You won in {moves} moves, the fewest"),
        _ => format!("✓ You won in {moves} moves. Win in {best} for a star"),
    };

    let tools = attempt.setup.tools().into_iter();
    let refusals = tools.filter_map(|tool| Some((tool, attempt.choose(tool, selected?).err()?)));
    LevelProgressPanel {
        rule: course.chapter().rule.clone(),
        parts: vec![(harm::goal(attempt.setup.level.promise), is_won)],
        moves,
        best,
        won: is_won.then_some(won),
        prepared: attempt.prepared,
        refusals: refusals.collect(),
    }
}

impl LevelText {
    fn add(&mut self, kind: ParagraphKind, sentence: SentenceWithLogMarks) {
        self.paragraphs.push(kind.with(sentence.text));
        self.marks.extend(sentence.marks);
    }

    /// True if one more paragraph fits.
    fn has_room_for(&self, text: &str) -> bool {
        let options = textwrap::Options::new(COLUMNS).word_splitter(textwrap::WordSplitter::NoHyphenation);
        let lines = |text: &str| textwrap::wrap(text, &options).len();
        let used = self.paragraphs.iter().map(|own| match own.kind {
            ParagraphKind::Text | ParagraphKind::Hint | ParagraphKind::Harm => lines(&own.text),
            // These begin with a sign.
            ParagraphKind::Task | ParagraphKind::Right | ParagraphKind::Wrong => {
                lines(&format!("> {}", own.text))
            }
        });
        used.sum::<usize>() + lines(text) <= LINES
    }

    /// Begins with as much of the report on the last move as fits. Before the first move, it begins with
    /// the introduction.
    fn after_report(mut self, step: &CourseStep, attempt: &LevelAttempt) -> Self {
        let is_open = attempt.state == AttemptState::Open && !step.defends;
        let report = match attempt.made().last() {
            Some(&made) => {
                let promise = attempt.setup.level.promise;
                report::of(promise, made, attempt.last(), is_open, |text| {
                    self.has_room_for(text)
                })
            }
            None => SentenceWithLogMarks::new(&step.text),
        };

        if !report.text.is_empty() && self.has_room_for(&report.text) {
            self.paragraphs.insert(0, ParagraphKind::Text.with(report.text));
            // Too many marks would point at nothing.
            if !report.marks.is_empty() && attempt.state != AttemptState::Won {
                self.marks = report.marks;
            }
        }
        self
    }
}

fn text(course: &CourseActivity, attempt: &LevelAttempt) -> LevelText {
    let step = course.step();
    if step.defends {
        return replay(step, attempt);
    }

    let (level, turn) = (&attempt.setup.level, attempt.last());
    let mut text = LevelText::default();
    match (attempt.state, course.advice(), attempt.made().last()) {
        (AttemptState::Won, ..) => {
            text.add(
                ParagraphKind::Text,
                SentenceWithLogMarks::new(step.then.clone().unwrap_or_default()),
            );
            if let Some(harm) = &turn.harm {
                text.add(ParagraphKind::Harm, harm.sentence.clone());
            }
        }
        (_, Some(HintReply::Idea), _) => {
            text.add(ParagraphKind::Text, SentenceWithLogMarks::new(&step.text));
            text.add(
                ParagraphKind::Task,
                SentenceWithLogMarks::new(format!("Hint: {} The next hint names a move.", level.idea)),
            );
            return text;
        }
        (_, Some(HintReply::Step(_, words)), _) => {
            text.add(ParagraphKind::Task, SentenceWithLogMarks::new(words));
        }
        (AttemptState::Running, None, Some(made)) => {
            text.add(
                ParagraphKind::Text,
                SentenceWithLogMarks::new(format!("You used {made}.")),
            );
            return text;
        }
        (AttemptState::Lost, None, _) => {
            text.add(
                ParagraphKind::Wrong,
                SentenceWithLogMarks::new(format!("A try ends after {MOVES_MAX} moves. Try a hint.")),
            );
        }
        (AttemptState::Open, None, Some(_)) => text.add(ParagraphKind::Hint, gap::of(level.promise, turn)),
        (AttemptState::Open | AttemptState::Running, None, None) => {}
    }
    text.after_report(step, attempt)
}

/// Names the move that plays, and at the end the reason why the attack has failed.
fn replay(step: &CourseStep, attempt: &LevelAttempt) -> LevelText {
    let mut text = LevelText::default();
    let Some(&made) = attempt.made().last() else {
        return text.after_report(step, attempt);
    };

    if attempt.state == AttemptState::Running {
        let aside = attempt
            .asides()
            .next_back()
            .flatten()
            .map(|aside| format!(" {aside}"));
        text.add(
            ParagraphKind::Text,
            SentenceWithLogMarks::new(format!("Replaying {made}.{}", aside.unwrap_or_default())),
        );
        return text;
    }

    let reason = step.then.as_deref().unwrap_or_default();
    text.add(
        ParagraphKind::Right,
        SentenceWithLogMarks::new(format!("Your attack fails. {reason}")),
    );

    // A learner who has skipped the replay must still know that a move was not the same.
    let changed = (1..)
        .zip(attempt.asides())
        .filter_map(|(number, aside)| Some((number, aside?)));
    if let Some((number, aside)) = changed.last() {
        text.add(
            ParagraphKind::Hint,
            SentenceWithLogMarks::new(format!("Move {number}: {aside}")),
        );
    }

    // The result stays the first paragraph, which a page shows as its headline.
    let count = text.paragraphs.len();
    let mut text = text.after_report(step, attempt);
    if text.paragraphs.len() > count {
        let report = text.paragraphs.remove(0);
        text.paragraphs.push(ParagraphKind::Hint.with(report.text));
    }
    text
}
