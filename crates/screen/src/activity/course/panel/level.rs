//! The texts and buttons of a level.

use raft_consensus::types::NodeId;
use raft_play_files::course::CourseStep;

use super::super::attack::{Attack, State};
use super::super::game::{MOVES_MAX, Move};
use super::super::hint::{Advice, Hint};
use super::super::report::{self, Sentence};
use super::super::{Learning, gap, harm};
use crate::describe::deciding::{Deciding, Mark};
use crate::state::course::{Button, Panel, Paragraph, ParagraphKind, Score, Tool};

/// The lines that a terminal of 80×24 has below the goal and the rule.
const LINES: usize = 5;
/// Their width.
const COLUMNS: usize = 76;

/// The paragraphs of a level, and the entries that they are about.
#[derive(Default)]
struct Text {
    paragraphs: Vec<Paragraph>,
    marks: Vec<Mark>,
}

pub(super) fn of(learning: &Learning, attack: &Attack, selected: Option<NodeId>, frame: Panel) -> Panel {
    let step = learning.step();
    let next = match attack.state {
        State::Running => Some("Skip"),
        _ if step.defends && learning.next_row().is_none() => Some("Your rules"),
        _ if step.defends => Some("To the map"),
        State::Open => None,
        State::Won => Some("Switch the rule on"),
        State::Lost => Some("Try again"),
    };

    let may_move = !step.defends && matches!(attack.state, State::Open | State::Running);
    let tools = attack.setup.tools().into_iter().filter(|_| may_move);
    let wanted = match learning.advice() {
        Some(&Advice::Step(Hint::Make(Move { tool, id }), _))
            if !tool.needs_server() || selected == Some(id) =>
        {
            Some(tool.button().key)
        }
        Some(Advice::Step(Hint::Undo(_), _)) => Some("u"),
        Some(Advice::Step(..) | Advice::Idea) | None => None,
    };
    let harm = attack.last().harm.iter().filter(|_| attack.state == State::Won);

    let Text {
        paragraphs,
        mut marks,
    } = text(learning, attack);
    marks.sort_by_key(|mark| (mark.server, mark.index));
    marks.dedup();
    let marks = (!marks.is_empty()).then(|| Deciding {
        // The next move can be about any log, so none is dimmed.
        servers: attack.last().seen.nodes.iter().map(|node| node.id).collect(),
        marks,
        ..Deciding::default()
    });

    Panel {
        heading: attack.setup.level.promise.aim().to_owned(),
        level: Some(score(learning, attack, selected)),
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

fn score(learning: &Learning, attack: &Attack, selected: Option<NodeId>) -> Score {
    let is_won = attack.state == State::Won;
    let (moves, best) = (attack.made().len(), attack.setup.solution.len());
    let won = match moves {
        _ if learning.is_shown => "✓ This is one solution".to_owned(),
        _ if moves <= best => format!("★ You won in {moves} moves, the fewest"),
        _ => format!("✓ You won in {moves} moves. Win in {best} for a star"),
    };

    let tools = attack.setup.tools().into_iter();
    let refusals = tools.filter_map(|tool| Some((tool, attack.choose(tool, selected?).err()?)));
    Score {
        rule: learning.chapter().rule.clone(),
        parts: vec![(harm::goal(attack.setup.level.promise), is_won)],
        moves,
        best,
        won: is_won.then_some(won),
        prepared: attack.prepared,
        refusals: refusals.collect(),
    }
}

impl Text {
    fn add(&mut self, kind: ParagraphKind, sentence: Sentence) {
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
    fn after_report(mut self, step: &CourseStep, attack: &Attack) -> Self {
        let is_open = attack.state == State::Open && !step.defends;
        let report = match attack.made().last() {
            Some(&made) => {
                let promise = attack.setup.level.promise;
                report::of(promise, made, attack.last(), is_open, |text| {
                    self.has_room_for(text)
                })
            }
            None => Sentence::new(&step.text),
        };

        if !report.text.is_empty() && self.has_room_for(&report.text) {
            self.paragraphs.insert(0, ParagraphKind::Text.with(report.text));
            // Too many marks would point at nothing.
            if !report.marks.is_empty() && attack.state != State::Won {
                self.marks = report.marks;
            }
        }
        self
    }
}

fn text(learning: &Learning, attack: &Attack) -> Text {
    let step = learning.step();
    if step.defends {
        return replay(step, attack);
    }

    let (level, turn) = (&attack.setup.level, attack.last());
    let mut text = Text::default();
    match (attack.state, learning.advice(), attack.made().last()) {
        (State::Won, ..) => {
            text.add(
                ParagraphKind::Text,
                Sentence::new(step.then.clone().unwrap_or_default()),
            );
            if let Some(harm) = &turn.harm {
                text.add(ParagraphKind::Harm, harm.sentence.clone());
            }
        }
        (_, Some(Advice::Idea), _) => {
            text.add(ParagraphKind::Text, Sentence::new(&step.text));
            text.add(
                ParagraphKind::Task,
                Sentence::new(format!("Hint: {} The next hint names a move.", level.idea)),
            );
            return text;
        }
        (_, Some(Advice::Step(_, words)), _) => text.add(ParagraphKind::Task, Sentence::new(words)),
        (State::Running, None, Some(made)) => {
            text.add(ParagraphKind::Text, Sentence::new(format!("You used {made}.")));
            return text;
        }
        (State::Lost, None, _) => {
            text.add(
                ParagraphKind::Wrong,
                Sentence::new(format!("A try ends after {MOVES_MAX} moves. Try a hint.")),
            );
        }
        (State::Open, None, Some(_)) => text.add(ParagraphKind::Hint, gap::of(level.promise, turn)),
        (State::Open | State::Running, None, None) => {}
    }
    text.after_report(step, attack)
}

/// Names the move that plays, and at the end the reason why the attack has failed.
fn replay(step: &CourseStep, attack: &Attack) -> Text {
    let mut text = Text::default();
    let Some(&made) = attack.made().last() else {
        return text.after_report(step, attack);
    };

    if attack.state == State::Running {
        let aside = attack
            .asides()
            .next_back()
            .flatten()
            .map(|aside| format!(" {aside}"));
        text.add(
            ParagraphKind::Text,
            Sentence::new(format!("Replaying {made}.{}", aside.unwrap_or_default())),
        );
        return text;
    }

    let reason = step.then.as_deref().unwrap_or_default();
    text.add(
        ParagraphKind::Right,
        Sentence::new(format!("Your attack fails. {reason}")),
    );

    // A learner who has skipped the replay must still know that a move was not the same.
    let changed = (1..)
        .zip(attack.asides())
        .filter_map(|(number, aside)| Some((number, aside?)));
    if let Some((number, aside)) = changed.last() {
        text.add(
            ParagraphKind::Hint,
            Sentence::new(format!("Move {number}: {aside}")),
        );
    }

    // The result stays the first paragraph, which a page shows as its headline.
    let count = text.paragraphs.len();
    let mut text = text.after_report(step, attack);
    if text.paragraphs.len() > count {
        let report = text.paragraphs.remove(0);
        text.paragraphs.push(ParagraphKind::Hint.with(report.text));
    }
    text
}
