//! The keys of the course. The course panel shows only the keys that have been introduced.

use raft_play_files::teaching::quiz;

use super::{DOWN, ENTER, ESC, LEFT, PAGE_DOWN, PAGE_UP, RIGHT, UP, digit_to_number, mode_row};
use crate::cluster::story::TimeDirection;
use crate::input::key::KeyCode;
use crate::input::keymap::{Key, Mode, Row};
use crate::state::action::{Action, Exit};
use crate::state::course::{Learn, Tool};
use crate::state::opening::Opening;

pub(super) fn rows() -> Vec<Row> {
    let mut rows = navigation_rows();
    rows.extend(cluster_control_rows());
    rows.extend(exercise_and_help_rows());
    rows
}

/// Returns a row that binds `keys` to an action of the course.
fn course_row(label: &'static str, description: &'static str, keys: &'static [Key], action: Learn) -> Row {
    mode_row(Mode::Course, label, description).bind(keys, Action::Learn(action), "")
}

/// Returns the keys that move through a lesson, and that select an answer or a server.
fn navigation_rows() -> Vec<Row> {
    vec![
        course_row("Enter", "go on", &[ENTER, Key::Char(' '), PAGE_DOWN], Learn::Next),
        course_row(
            "b",
            "go back",
            &[Key::Char('b'), Key::Named(KeyCode::Backspace), PAGE_UP],
            Learn::Back,
        ),
        course_row("u", "undo a move", &[Key::Char('u')], Learn::Back),
        mode_row(Mode::Course, "1-9", "choose an answer, or select a server")
            .bind_digits(|id| Action::Learn(Learn::Number(digit_to_number(id)))),
        mode_row(Mode::Course, "←→", "select another server")
            .bind(&[LEFT], Action::PickNeighbour(TimeDirection::Back), "")
            .bind(&[RIGHT], Action::PickNeighbour(TimeDirection::Forward), ""),
    ]
}

/// Returns the keys that act on the servers, the network and time.
fn cluster_control_rows() -> Vec<Row> {
    vec![
        course_row("n", "write a value", &[Key::Char('n')], Learn::Use(Tool::Write)),
        course_row("e", "read a value", &[Key::Char('e')], Learn::Use(Tool::Read)),
        course_row(
            "c",
            "crash the server",
            &[Key::Char('c')],
            Learn::Use(Tool::Crash),
        ),
        course_row(
            "C",
            "cut its power",
            &[Key::Char('C')],
            Learn::Use(Tool::CutPower),
        ),
        course_row("r", "restart it", &[Key::Char('r')], Learn::Use(Tool::Restart)),
        course_row(
            "g",
            "make its timer expire",
            &[Key::Char('g')],
            Learn::Use(Tool::Timer),
        ),
        course_row(
            "p",
            "cut it off from the others",
            &[Key::Char('p')],
            Learn::Use(Tool::CutOff),
        ),
        course_row(
            "h",
            "heal the network",
            &[Key::Char('h')],
            Learn::Use(Tool::Repair),
        ),
        course_row(
            "d",
            "deliver a message",
            &[Key::Char('d')],
            Learn::Use(Tool::Deliver),
        ),
        // `t` still works, but isn't advertised: in the playground, it makes all servers time out.
        course_row("P", "pause", &[Key::Char('P'), Key::Char('t')], Learn::Pause),
        course_row(".", "go to the next event", &[Key::Char('.')], Learn::Step),
        mode_row(Mode::Course, "-+", "slower, faster")
            .bind(&[Key::Char('-')], Action::Slower, "")
            .bind(&[Key::Char('+')], Action::Faster, ""),
    ]
}

/// Returns the keys that open exercises, hints and lists, and that leave the course.
fn exercise_and_help_rows() -> Vec<Row> {
    vec![
        course_row("D", "open the drill", &[Key::Char('D')], Learn::Drill),
        mode_row(Mode::Course, "Q", "open the quiz").bind(
            &[Key::Char('Q')],
            Action::Open(Opening::Quiz(None, quiz::EXERCISES)),
            "",
        ),
        mode_row(Mode::Course, "T", "open a homework task").bind(
            &[Key::Char('T')],
            Action::open("task two-down"),
            "",
        ),
        course_row("?", "give a hint", &[Key::Char('?')], Learn::Hint),
        mode_row(Mode::Course, "/", "search for an answer").bind(&[Key::Char('/')], Action::Help(None), ""),
        course_row("s", "show a solution", &[Key::Char('s')], Learn::Show),
        // `w` still works, but isn't advertised: in the playground, it starts a workload.
        course_row(
            "W",
            "explain the words so far",
            &[Key::Char('W'), Key::Char('w')],
            Learn::Words,
        ),
        course_row(
            "o",
            "list the lessons and levels",
            &[Key::Char('o')],
            Learn::Chapters,
        ),
        course_row(
            "R",
            "list the rules that you have learned",
            &[Key::Char('R')],
            Learn::Rules,
        ),
        course_row(
            "X",
            "in the list of lessons: reset your progress",
            &[Key::Char('X')],
            Learn::Reset,
        ),
        course_row("↑↓", "choose in a list", &[UP], Learn::Move(TimeDirection::Back)).bind(
            &[DOWN],
            Action::Learn(Learn::Move(TimeDirection::Forward)),
            "",
        ),
        course_row("Esc", "close a list", &[ESC], Learn::Close),
        course_row("x", "leave the course", &[Key::Char('x')], Learn::Leave),
        mode_row(Mode::Course, "q", "quit").bind(&[Key::Char('q')], Action::Leave(Exit::Quit), ""),
    ]
}
