//! Tests of the whole application, driven by keys and commands, and the helpers that they share.

mod cluster;
#[path = "../../../simulator/tests/common/every_command.rs"]
mod every_command;
mod files;
mod input;
mod panes;
mod scenes;
mod story;
mod time;
mod why;

use std::time::Duration;

use raft_consensus::types::{NodeId, VirtualTime};
use raft_simulator::explain::story::{StoryRow, unstyled_sentence_text};
use raft_simulator::playground::{Command, Condition};
use ratatui::Terminal;
use ratatui::backend::TestBackend;

use super::activity_handlers::time::FRAME;
use super::*;
use crate::activity::UserActivity;
use crate::cluster::story::TimeDirection;
use crate::export::picture;
use crate::state::action::{Action, Exit, Place};
use crate::state::explanation::Because;
use crate::state::view::{Overlay, Pace, Tab};
use crate::testing::Keyboard;
use crate::workspace::toast::TOAST_DURATION;

/// Starts five servers with S5 as the leader, and runs the commands. Only `wait` and `until` let
/// time pass. The last command may be refused, so that a test can inspect the error.
fn play_commands(lines: &[&str]) -> Keyboard {
    let mut keyboard = Keyboard::with_leader(5, 42);
    for line in lines {
        assert_no_error_toast(&keyboard, &format!("before {line}"));
        keyboard.run_command(line);
    }
    keyboard
}

/// Starts five servers with S5 as the leader, and lets the cluster run for 700 ms after each
/// command.
fn play_spaced_commands(lines: &[&str]) -> Keyboard {
    let mut keyboard = Keyboard::with_leader(5, 42);
    keyboard.run_command("speed 1");
    for line in lines {
        keyboard.run_command(line);
        keyboard.app.update(Action::Run);
        keyboard.wait(700);
    }
    keyboard
}

/// Starts five servers, waits 500 ms for S5 to win, and runs a script such as `crash 5; wait 1s`.
fn play_script(script: &str) -> Keyboard {
    let mut keyboard = Keyboard::new(5, 42);
    run_script(&mut keyboard, &format!("wait 500ms; {script}"));
    keyboard
}

/// Runs a script such as `crash 5; wait 1s`. Panics if a command is refused.
fn run_script(keyboard: &mut Keyboard, script: &str) {
    for line in script.split("; ") {
        keyboard.run_command(line);
        assert_no_error_toast(keyboard, line);
    }
}

/// Runs the commands, and keeps their toasts off the screen. Panics if a command is refused.
fn run_without_toasts(keyboard: &mut Keyboard, lines: &[&str]) {
    for line in lines {
        keyboard.run_command(line);
        if line.starts_with("wait") {
            // A wait can take several frames.
            keyboard.wait(100);
        }

        assert_no_error_toast(keyboard, line);
        keyboard.app.workspace.view.toast = None;
    }
}

#[track_caller]
fn assert_no_error_toast(keyboard: &Keyboard, context: &str) {
    let toast = keyboard.app.workspace.view.toast.as_ref();
    assert!(toast.is_none_or(|toast| !toast.is_error), "{context}: {toast:?}");
}

fn propose_command(to: Option<NodeId>, command: &str) -> Command {
    let command = command.to_owned();
    Command::Propose { to, command }
}

/// Returns the leader of the highest term. Panics if there is no leader.
fn leader_id(keyboard: &Keyboard) -> NodeId {
    keyboard.app.cluster().leaders()[0].id
}

/// Returns the commands that the session has recorded, without their times.
fn recorded_commands(keyboard: &Keyboard) -> Vec<Command> {
    let commands = keyboard.app.workspace.run.commands().iter();
    commands.map(|timed| timed.command.clone()).collect()
}

fn current_time(keyboard: &Keyboard) -> VirtualTime {
    keyboard.app.cluster().now
}

/// Returns the hash of the run up to the current moment.
fn trace_hash(keyboard: &Keyboard) -> u128 {
    keyboard.app.cluster().trace_hash
}

/// Returns the index of the story line at the current moment.
fn current_line_index(keyboard: &Keyboard) -> Option<usize> {
    let input = keyboard.app.frame_input();
    input.history_position.here(input.story.len())
}

/// Returns the texts of all rows of the Story, whether or not they fit on the screen.
fn story_row_texts(keyboard: &Keyboard) -> Vec<String> {
    let rows = keyboard.app.frame_input().story.rows().all();
    rows.iter().map(StoryRow::describe_final_state).collect()
}

/// Returns the sentence that describes the situation, e.g. `S5 leads term 1, but can reach only 1
/// of 5, so it can't commit.`
fn headline_text(keyboard: &Keyboard) -> String {
    unstyled_sentence_text(&keyboard.app.frame_input().describe_situation())
}

/// Returns the texts of the steps in the open "Why?" explanation.
fn explanation_steps(keyboard: &Keyboard) -> Vec<String> {
    let steps = &keyboard.app.frame_input().view.chain_of_causes().unwrap().steps;
    steps.iter().map(|step| step.text.clone()).collect()
}

/// Formats the open "Why?" explanation: its title, one line per step, and its verdict. The blamed
/// step has a star, e.g. `* You crash S5`.
fn format_explanation(keyboard: &Keyboard) -> String {
    let explanation = keyboard
        .app
        .frame_input()
        .view
        .chain_of_causes()
        .expect("a chain is open");
    let mut lines = vec![explanation.titles[0].clone()];
    for step in &explanation.steps {
        let is_blamed = explanation.blamed_line == Some(step.line);
        let bullet = if is_blamed { '*' } else { '-' };
        lines.push(format!("{bullet} {}", step.text));
    }
    lines.extend(explanation.verdict.clone());
    lines.join("\n")
}

/// Returns the overlay that explains a server, entry, vote or message. Panics if it isn't open.
fn because_overlay(keyboard: &Keyboard) -> Because {
    match &keyboard.app.frame_input().view.overlay {
        Some(Overlay::Because(because)) => because.as_ref().clone(),
        other => panic!("nothing is explained: {other:?} {}", keyboard.toast()),
    }
}

/// Returns the preview of the save that is selected in the Open dialog.
fn selected_save_preview(keyboard: &Keyboard) -> Vec<String> {
    match &keyboard.app.frame_input().view.overlay {
        Some(Overlay::Open(dialog)) => dialog.preview.clone(),
        other => panic!("the open dialog is closed: {other:?}"),
    }
}

/// Resizes the application, draws it, and returns the screen as text. Each row is in double quotes.
fn render_screen(keyboard: &mut Keyboard, width: u16, height: u16) -> String {
    keyboard.resize(width, height);
    let terminal = draw_in_terminal(keyboard, &keymap::help(), width, height);
    terminal.backend().to_string()
}

/// Returns the screen as text without quotes or trailing spaces. Unlike [`render_screen`], it
/// doesn't tell the application the size.
fn render_plain_text(keyboard: &Keyboard, width: u16, height: u16) -> String {
    let terminal = draw_in_terminal(keyboard, &keymap::help(), width, height);
    picture::text(terminal.backend().buffer())
}

/// Draws the application in a new test terminal of this size.
fn draw_in_terminal(keyboard: &Keyboard, help: &[KeyHint], width: u16, height: u16) -> Terminal<TestBackend> {
    let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
    terminal.draw(|frame| keyboard.app.draw(help, frame)).unwrap();
    terminal
}

/// Returns the row and column where `text` first occurs in `screen`. Panics if it is missing.
fn find_text_position(screen: &str, text: &str) -> Place {
    for (row, line) in (0..).zip(screen.lines()) {
        if let Some((prefix, _)) = line.split_once(text) {
            let column = prefix.chars().count().try_into().unwrap();
            return Place { column, row };
        }
    }
    panic!("no `{text}` in\n{screen}");
}
