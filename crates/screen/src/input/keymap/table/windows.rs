//! The keys of the windows and prompts that open above the main screen.

use raft_simulator::playground::Command;

use super::{
    DOWN, END, ENTER, ESC, HOME, LEFT, PAGE_DOWN, PAGE_UP, RIGHT, TAB, UP, digit_to_number, main_row,
    mode_row, up_down_row, with_lowest_priority,
};
use crate::cluster::story::TimeDirection;
use crate::input::keymap::{Key, KeyGroup, Mode, Row};
use crate::state::action::{Action, DialogKind, Direction, LinkVerb, Reach};

pub(super) fn rows() -> Vec<Row> {
    let mut rows = help_and_explanation_rows();
    rows.extend(comparison_rows());
    rows.extend(network_fault_rows());
    rows.extend(link_and_slider_rows());
    rows.extend(task_rows());
    rows.extend(prompt_rows());
    rows
}

/// Returns the keys of the help, of explanations and of the cursor in the logs.
fn help_and_explanation_rows() -> Vec<Row> {
    vec![
        mode_row(Mode::Help, "↑↓", "turn the page")
            .bind(
                &[UP, PAGE_UP, Key::Char('k'), Key::Char(',')],
                Action::Choose(TimeDirection::Back),
                "",
            )
            .bind(
                &[DOWN, PAGE_DOWN, Key::Char('j'), Key::Char('.')],
                Action::Choose(TimeDirection::Forward),
                "",
            ),
        mode_row(Mode::Help, "Esc", "back").bind(
            &[ESC, ENTER, Key::Char('?'), Key::Char('q'), Key::Char(' ')],
            Action::Back,
            "",
        ),
        up_down_row(Mode::Why, "step").with_description("select a step, and show its moment and its rule"),
        mode_row(Mode::Why, "Enter", "stay there")
            .with_description("close the explanation, and stay at the selected step")
            .bind(&[ENTER], Action::Confirm, ""),
        mode_row(Mode::Why, "←→", "other outcomes")
            .with_description("explain the previous or the next outcome")
            .bind(&[LEFT], Action::ToRow(TimeDirection::Back), "")
            .bind(&[RIGHT], Action::ToRow(TimeDirection::Forward), ""),
        with_lowest_priority(mode_row(Mode::Why, "s y", "save, share"))
            .with_description("save or share the run, at the selected step")
            .bind(&[Key::Char('s')], Action::Ask(DialogKind::Save), "")
            .bind(&[Key::Char('y')], Action::Share(None), ""),
        mode_row(Mode::Why, "Esc", "back").bind(&[ESC, Key::Char('q'), Key::Char(' ')], Action::Back, ""),
        mode_row(Mode::Point, "←→", "entry")
            .with_description("select an entry")
            .bind(&[LEFT], Action::MoveLogCursor(Reach::Cell(Direction::Left)), "")
            .bind(&[RIGHT], Action::MoveLogCursor(Reach::Cell(Direction::Right)), ""),
        mode_row(Mode::Point, "↑↓", "server")
            .with_description("select a server")
            .bind(
                &[UP, Key::Char('k')],
                Action::MoveLogCursor(Reach::Cell(Direction::Up)),
                "",
            )
            .bind(
                &[DOWN, Key::Char('j')],
                Action::MoveLogCursor(Reach::Cell(Direction::Down)),
                "",
            )
            .bind_digits(Action::Pick),
        with_lowest_priority(mode_row(Mode::Point, "Home", "its name"))
            .with_description("select the server instead of an entry")
            .bind(&[HOME], Action::MoveLogCursor(Reach::Node), ""),
        with_lowest_priority(mode_row(Mode::Point, "End", "newest"))
            .with_description("select the last entry")
            .bind(&[END], Action::MoveLogCursor(Reach::Last), ""),
        mode_row(Mode::Point, "Enter", "why")
            .with_description("explain the selected entry or server")
            .bind(&[ENTER], Action::WhyChosen, ""),
        mode_row(Mode::Point, "Esc", "back").bind(
            &[ESC, Key::Char('e'), Key::Char('q'), Key::Char(' ')],
            Action::Back,
            "",
        ),
    ]
}

/// Returns the keys of the window that compares two branches.
fn comparison_rows() -> Vec<Row> {
    vec![
        up_down_row(Mode::Compare, "previous, next event")
            .with_description("go to the previous or the next event"),
        mode_row(Mode::Compare, "Enter", "show the other")
            .with_description("switch to the other branch")
            .bind(&[ENTER], Action::Confirm, ""),
        mode_row(Mode::Compare, "Esc", "back").bind(&[ESC, Key::Char('q'), Key::Char(' ')], Action::Back, ""),
    ]
}

/// Returns the keys for choosing a partition, or a link to cut.
fn network_fault_rows() -> Vec<Row> {
    vec![
        mode_row(Mode::Partition, "1-9", "move a server")
            .with_description("move that server into the current group")
            .bind_digits(Action::MoveIntoGroup),
        mode_row(Mode::Partition, "|", "new group")
            .with_description("start another group")
            .bind(&[Key::Char('|')], Action::NewGroup, ""),
        mode_row(Mode::Partition, "Enter", "partition")
            .with_description("apply the partition")
            .bind(&[ENTER], Action::Confirm, ""),
        mode_row(Mode::Partition, "Esc", "back").bind(&[ESC], Action::Back, ""),
        mode_row(Mode::Link, "1-9", "the other end")
            .with_description("choose the server at the other end of the link")
            .bind_digits(Action::LinkTo),
        mode_row(Mode::Link, "Esc", "back").bind(&[ESC], Action::Back, ""),
    ]
}

fn link_and_slider_rows() -> Vec<Row> {
    vec![
        mode_row(Mode::Links, "←↑↓→", "choose")
            .with_description("select a link")
            .bind(&[UP, Key::Char('k')], Action::MoveLink(Direction::Up), "")
            .bind(&[DOWN, Key::Char('j')], Action::MoveLink(Direction::Down), "")
            .bind(&[LEFT], Action::MoveLink(Direction::Left), "")
            .bind(&[RIGHT], Action::MoveLink(Direction::Right), ""),
        mode_row(Mode::Links, "x X", "cut, both ways")
            .with_description("cut or restore the link: `x` in one direction, `X` in both")
            .bind(&[Key::Char('x')], Action::OnLink(LinkVerb::Cut), "")
            .bind(&[Key::Char('X')], Action::OnLink(LinkVerb::CutBothWays), ""),
        mode_row(Mode::Links, "-+", "slow, fast")
            .with_description("make the link slower or faster")
            .bind(&[Key::Char('-')], Action::OnLink(LinkVerb::Slower), "")
            .bind(
                &[Key::Char('+'), Key::Char('=')],
                Action::OnLink(LinkVerb::Quicker),
                "",
            ),
        mode_row(Mode::Links, "[]", "loss")
            .with_description("make the link lose fewer or more messages")
            .bind(&[Key::Char('[')], Action::OnLink(LinkVerb::LessLoss), "")
            .bind(&[Key::Char(']')], Action::OnLink(LinkVerb::MoreLoss), ""),
        mode_row(Mode::Links, "h", "heal")
            .with_description("restore all links")
            .bind(&[Key::Char('h')], Action::Do(Command::Heal), ""),
        mode_row(Mode::Links, "Esc", "back").bind(
            &[ESC, ENTER, Key::Char('l'), Key::Char('q'), Key::Char(' ')],
            Action::Back,
            "",
        ),
        mode_row(Mode::Sliders, "←→", "change")
            .with_description("move the slider")
            .bind(
                &[LEFT, Key::Char('-')],
                Action::MoveSlider(TimeDirection::Back),
                "",
            )
            .bind(
                &[RIGHT, Key::Char('+'), Key::Char('=')],
                Action::MoveSlider(TimeDirection::Forward),
                "",
            ),
        mode_row(Mode::Sliders, "↑↓", "choose")
            .with_description("select a slider")
            .bind(&[UP, Key::Char('k')], Action::Choose(TimeDirection::Back), "")
            .bind(
                &[DOWN, Key::Char('j')],
                Action::Choose(TimeDirection::Forward),
                "",
            ),
        mode_row(Mode::Sliders, "Space", "run, pause")
            .with_description("run or pause")
            .bind(&[Key::Char(' ')], Action::ToggleRun, ""),
        mode_row(Mode::Sliders, "Esc", "back").bind(
            &[ESC, ENTER, Key::Char('L'), Key::Char('q')],
            Action::Back,
            "",
        ),
    ]
}

/// Returns the keys of the window that shows a homework task.
fn task_rows() -> Vec<Row> {
    vec![
        mode_row(Mode::Task, "Space", "run, pause")
            .with_description("run or pause")
            .bind(&[Key::Char(' ')], Action::ToggleRun, ""),
        mode_row(Mode::Task, "1-9", "answer")
            .with_description("answer that question")
            .bind_digits(|id| Action::EditAnswer(digit_to_number(id))),
        mode_row(Mode::Task, "n", "your name")
            .with_description("enter your name")
            .bind(
                &[Key::Char('n')],
                Action::Ask(DialogKind::Palette("student ")),
                "",
            ),
        mode_row(Mode::Task, "s", "hand in")
            .with_description("write your solution to a file")
            .bind(&[Key::Char('s')], Action::HandIn, ""),
        mode_row(Mode::Task, "Esc", "back").bind(&[ESC, ENTER, Key::Char('q')], Action::Back, ""),
    ]
}

/// Returns the keys `:` and `?` for the overlays without text input.
pub(super) fn palette_and_help_rows() -> impl Iterator<Item = Row> {
    let modes = [
        Mode::Why,
        Mode::Links,
        Mode::Sliders,
        Mode::Point,
        Mode::Task,
        Mode::Compare,
        Mode::Messages,
        Mode::Partition,
        Mode::Link,
    ];
    modes.into_iter().map(|mode| Row {
        mode,
        ..main_row(KeyGroup::Rest, ": ?", "all commands; keys")
            .bind(&[Key::Char(':')], Action::Ask(DialogKind::Palette("")), "")
            .bind(&[Key::Char('?')], Action::Help(None), "")
    })
}

/// Returns the keys of the overlays with a text input, such as the palette.
fn prompt_rows() -> Vec<Row> {
    let choose_row = |mode| {
        mode_row(mode, "↑↓", "choose")
            .bind(&[UP], Action::Choose(TimeDirection::Back), "")
            .bind(&[DOWN], Action::Choose(TimeDirection::Forward), "")
    };
    // In prompts without a list, the arrows recall earlier input. The key bar does not show that.
    let history_row = |mode| Row {
        bars: Vec::new(),
        ..choose_row(mode)
    };
    let confirm_row =
        |mode, description| mode_row(mode, "Enter", description).bind(&[ENTER], Action::Confirm, "");
    let back_row = |mode| mode_row(mode, "Esc", "back").bind(&[ESC], Action::Back, "");

    vec![
        choose_row(Mode::Palette),
        mode_row(Mode::Palette, "Tab", "complete").bind(&[TAB], Action::Complete, ""),
        confirm_row(Mode::Palette, "run"),
        back_row(Mode::Palette),
        history_row(Mode::Propose),
        history_row(Mode::Filter),
        history_row(Mode::Save),
        choose_row(Mode::Open),
        confirm_row(Mode::Open, "open"),
        back_row(Mode::Open),
        confirm_row(Mode::Save, "save"),
        back_row(Mode::Save),
        confirm_row(Mode::Propose, "propose"),
        confirm_row(Mode::Filter, "keep"),
        back_row(Mode::Filter),
        back_row(Mode::Propose),
    ]
}
