//! The texts and buttons of a level.

use super::super::Learning;
use super::super::attack::{Attack, State};
use super::super::game::{MOVES_MAX, Move};
use super::super::hint::Hint;
use crate::course::CourseStep;
use crate::state::course::{Button, Panel, Paragraph, ParagraphKind, Score, Tool};
use crate::types::NodeId;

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
    let wanted = match learning.hint() {
        Some(Hint::Make(Move { tool, id })) if !tool.needs_server() || selected == Some(id) => {
            Some(tool.button().key)
        }
        Some(Hint::Undo(_)) => Some("u"),
        Some(Hint::Make(_)) | None => None,
    };
    let harm = attack.last().harm.iter().filter(|_| attack.state == State::Won);

    Panel {
        heading: attack.setup.level.promise.aim().to_owned(),
        level: Some(score(learning, attack, selected)),
        lacks_rule: !step.defends,
        paragraphs: paragraphs(learning, attack),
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
        parts: vec![(attack.setup.level.promise.breach().to_owned(), is_won)],
        moves,
        best,
        won: is_won.then_some(won),
        prepared: attack.prepared,
        refusals: refusals.collect(),
    }
}

fn paragraphs(learning: &Learning, attack: &Attack) -> Vec<Paragraph> {
    let step = learning.step();
    if step.defends {
        return vec![replay(step, attack)];
    }

    let last = match (attack.state, learning.hint()) {
        (State::Won, _) => {
            let cause = step.then.iter().map(|then| ParagraphKind::Text.with(then));
            let harm = attack.last().harm.iter();
            return cause
                .chain(harm.map(|harm| ParagraphKind::Harm.with(&harm.sentence)))
                .collect();
        }
        (_, Some(hint)) => Some(ParagraphKind::Task.with(advice(hint))),
        (State::Running, None) => None,
        (State::Open, None) => attack.remark().map(|remark| ParagraphKind::Hint.with(remark)),
        (State::Lost, None) => {
            Some(ParagraphKind::Wrong.with(format!("A try ends after {MOVES_MAX} moves. Try a hint.")))
        }
    };
    [ParagraphKind::Text.with(&step.text)]
        .into_iter()
        .chain(last)
        .collect()
}

fn advice(hint: Hint) -> String {
    match hint {
        Hint::Make(next) => format!("Hint: use {}.", name(next)),
        Hint::Undo(1) => "Hint: no quick win is in sight from here. Undo 1 move.".to_owned(),
        Hint::Undo(count) => format!("Hint: no quick win is in sight from here. Undo {count} moves."),
    }
}

fn name(Move { tool, id }: Move) -> String {
    let label = tool.button().label;
    if tool.needs_server() {
        format!("“{label}” on {id}")
    } else {
        format!("“{label}”")
    }
}

/// Names the move that plays, and at the end the reason why the attack has failed.
fn replay(step: &CourseStep, attack: &Attack) -> Paragraph {
    let Some(&made) = attack.made().last() else {
        return ParagraphKind::Text.with(&step.text);
    };

    let aside = attack.aside().map(|text| format!(" {text}")).unwrap_or_default();
    if attack.state == State::Running {
        return ParagraphKind::Text.with(format!("Replaying {}.{aside}", name(made)));
    }

    let reason = step.then.as_deref().unwrap_or_default();
    ParagraphKind::Right.with(format!("Your attack fails. {reason}{aside}"))
}
