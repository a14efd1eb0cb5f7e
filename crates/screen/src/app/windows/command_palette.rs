//! The palette: completes and submits its line, and shows the feedback on it. The answers to the
//! questions of a task are typed there, too.

use raft_play_files::lesson::CommandKind;

use super::input::{ClosedPalette, FollowUp};
use super::why;
use crate::app::handlers::{homework, refusal};
use crate::describe::command_prefix::CommandPrefix;
use crate::input::palette::{self, CommandFeedback, CommandScope};
use crate::state::action::Action;
use crate::state::assignment::Asked;
use crate::state::view::{Overlay, Palette, PaletteRow};
use crate::workspace::Workspace;
use crate::workspace::toast::join_sentences;

/// Completes the line in the palette with the highlighted candidate.
pub(crate) fn complete_palette_line(cx: &mut Workspace) {
    with_palette(cx, palette::complete_typed_line);
}

/// Calls `change` on the open palette, and returns its result. Returns `None` if no palette is
/// open.
pub(super) fn with_palette<T>(
    cx: &mut Workspace,
    change: impl FnOnce(&mut Palette, &CommandScope<'_>) -> T,
) -> Option<T> {
    // Take the palette out of the view meanwhile, because the scope borrows all of `cx`.
    match cx.view.overlay.take() {
        Some(Overlay::Palette(mut palette)) => {
            let result = change(&mut palette, &cx.command_scope());
            add_answer_hints(cx, &mut palette);
            cx.view.overlay = Some(Overlay::Palette(palette));
            Some(result)
        }
        other_overlay => {
            cx.view.overlay = other_overlay;
            None
        }
    }
}

/// Handles `Enter` in the palette: parses its line, closes it, and asks to execute the line.
pub(super) fn submit_palette_line(cx: &mut Workspace) -> Option<FollowUp> {
    let Some(typed_line) = with_palette(cx, palette::handle_enter)? else {
        explain_palette_error(cx);
        return None;
    };
    let Some(Overlay::Palette(palette)) = cx.view.overlay.take() else {
        return None;
    };

    let feedback = prepare_command_feedback(cx, &palette);
    match typed_line.action {
        Action::Export(_) => restore_replaced_window(cx, &palette),
        Action::Answer(..) if palette.returns_to_task_panel => return_to_task_panel(cx),
        _ => {}
    }
    let closed_palette = ClosedPalette { palette, feedback };
    Some(FollowUp::RunLine(typed_line, Box::new(closed_palette)))
}

/// Adds advice to the error of the open palette, if the error is about the typed line.
fn explain_palette_error(cx: &mut Workspace) {
    let Some(Overlay::Palette(palette)) = &cx.view.overlay else {
        return;
    };
    let (Some(problem), None) = (&palette.error, palette.selected) else {
        return;
    };

    let explanation = refusal::explain_refused_line(cx, palette.input.value(), problem);
    with_palette(cx, |palette, _| palette.error = Some(explanation));
}

/// Shows the window that the palette has replaced, so that an export includes it.
fn restore_replaced_window(cx: &mut Workspace, palette: &Palette) {
    match palette.replaced_window.as_deref().cloned() {
        Some(Overlay::Why(why)) => why::show_explanation(cx, why.line, why.chain),
        window => cx.view.overlay = window,
    }
}

/// Reopens the task panel. Without it, the letters of the next answer would run as keys.
fn return_to_task_panel(cx: &mut Workspace) {
    if let Some(assignment) = &cx.view.assignment {
        let progress = assignment.to_task_progress(CommandPrefix::Colon);
        cx.view.overlay = Some(Overlay::Task(Box::new(progress)));
    }
}

/// Opens the palette with the current answer to a question.
pub(crate) fn edit_answer(cx: &mut Workspace, question_number: usize) {
    let Some(question) = homework::find_question(cx, question_number) else {
        return cx.show_error(format!("There is no question {question_number}"));
    };
    let question_text = question.text.clone();

    let line = format!("answer {question_number} {}", question.answer);
    let mut palette = palette::open_with_text(&line, &cx.command_scope());
    add_answer_hints(cx, &mut palette);

    palette.replaced_window = cx.view.overlay.take().map(Box::new);
    palette.returns_to_task_panel = true;
    cx.view.overlay = Some(Overlay::Palette(palette));
    cx.show_notice(question_text);
}

/// Shows the feedback on the line that was executed, or opens the palette again if it was refused.
pub(crate) fn report_line_result(cx: &mut Workspace, closed_palette: ClosedPalette) {
    append_feedback_to_toast(cx, closed_palette.feedback);
    reopen_palette_if_refused(cx, closed_palette.palette);
}

/// Returns the sentences to show after the typed line has succeeded or was refused, e.g.
/// `That was :crash 2` for a synonym. A candidate from the list gets none.
fn prepare_command_feedback(cx: &Workspace, palette: &Palette) -> CommandFeedback {
    if palette.selected.is_some() {
        return CommandFeedback::default();
    }
    let mut feedback = palette::prepare_command_feedback(palette.input.value(), &cx.command_scope());

    // The advice after a refusal is to crash a server and restart it, which a task may forbid.
    let can_follow_advice = cx.view.permits(CommandKind::Crash) && cx.view.permits(CommandKind::Restart);
    if !can_follow_advice {
        feedback.on_refusal = None;
    }
    feedback
}

/// Moves an error toast into the palette and opens it again, so that the user can correct the
/// refused command.
fn reopen_palette_if_refused(cx: &mut Workspace, mut palette: Palette) {
    // Logs that Raft can't reach are not refused: they open with a verdict.
    if cx.view.overlay.is_some() || cx.toast_state.verdict.is_some() {
        return;
    }

    let refusal = cx.view.toast.take_if(|toast| toast.is_error);
    if let Some(toast) = refusal {
        palette.error = Some(toast.text);
        cx.view.overlay = Some(Overlay::Palette(palette));
        explain_palette_error(cx);
    }
}

/// Adds the feedback on a typed line to the toast that the line has caused. If there is no
/// toast, shows the feedback alone, unless the line has opened a window.
fn append_feedback_to_toast(cx: &mut Workspace, feedback: CommandFeedback) {
    let is_refused = cx.view.toast.as_ref().is_some_and(|toast| toast.is_error);
    let sentence = if is_refused {
        feedback.on_refusal
    } else {
        feedback.on_success
    };
    let Some(sentence) = sentence else {
        return;
    };

    if let Some(toast) = &mut cx.view.toast {
        toast.text = join_sentences(&toast.text, &sentence);
        if let Some(text) = &mut toast.for_buttons {
            *text = join_sentences(text, &sentence);
        }
    } else if cx.view.overlay.is_none() {
        cx.show_notice(sentence);
    }
}

/// Helps with an `answer` command in the palette. For `answer 2`, lists the possible answers.
/// For `answer 2 xyz`, shows what is wrong with the format of `xyz`, if anything.
fn add_answer_hints(cx: &Workspace, palette: &mut Palette) {
    let line = palette.input.value();

    // Until the answer has its first character, the line does not parse as a command.
    if let Some(arguments) = line.strip_prefix("answer ")
        && let Ok(question_number) = arguments.trim().parse()
        && let Some(question) = homework::find_question(cx, question_number)
    {
        palette.candidates = list_answer_candidates(question_number, question);
        return;
    }

    if let Ok(Action::Answer(question_number, answer)) = palette::parse_action(line, &cx.command_scope())
        && let Some(question) = homework::find_question(cx, question_number)
        && let Some(format_problem) = question.find_format_error(&answer)
        && let Some(first_row) = palette.candidates.first_mut()
    {
        first_row.explanation = format_problem;
    }
}

/// Returns one palette row per choice, e.g. `answer 2 a`, or `answer 2 ANSWER` for a free answer.
fn list_answer_candidates(question_number: usize, question: &Asked) -> Vec<PaletteRow> {
    let new_row = |answer: &str, explanation: &str| PaletteRow {
        words: format!("answer {question_number} {answer}"),
        explanation: explanation.to_owned(),
        key: None,
    };
    if question.choices.is_empty() {
        return vec![new_row("ANSWER", &question.expects)];
    }

    let mut rows = Vec::new();
    for (letter, choice) in ('a'..='z').zip(&question.choices) {
        if question.has_letters {
            rows.push(new_row(&letter.to_string(), choice));
        } else {
            rows.push(new_row(choice, choice));
        }
    }
    rows
}
