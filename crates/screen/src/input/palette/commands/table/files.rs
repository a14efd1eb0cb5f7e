//! Commands for files, homework and quitting.

use raft_play_files::language::{
    optional_argument, parse_count, parse_seed, parse_switch, reject_arguments, require_argument,
};
use raft_play_files::teaching::course::{Course, parse_place};
use raft_simulator::playground::Switch;

use raft_play_files::teaching::quiz;

use super::super::{NOTE, PaletteCommand, action_command, screen};
use crate::input::palette::CommandScope;
use crate::state::action::{Action, Exit};
use crate::state::course::Learn;
use crate::state::opening::Opening;

/// The most servers that `nodes` accepts.
const MAX_SERVERS: u32 = 25;

pub(super) fn commands() -> Vec<PaletteCommand> {
    let mut commands = file_commands();
    commands.extend(teaching_commands());
    commands.extend(screenshot_help_and_quit_commands());
    commands
}

/// Returns the commands that save, open, export or replace a run.
fn file_commands() -> Vec<PaletteCommand> {
    vec![
        action_command(
            "save",
            "save NAME",
            "save the cluster, as a lecture if NAME ends in .md",
            |text, _| require_argument(text).map(Action::save),
        )
        .with_example("save monday"),
        action_command("open", "open NAME", "open a save or a scene", |text, _| {
            require_argument(text).map(Action::open)
        })
        .with_example("open figure-8")
        .with_aliases(&["load"]),
        action_command(
            "nodes",
            "nodes COUNT",
            "change the number of servers, and begin again",
            |text, _| {
                let server_count = parse_count(text, MAX_SERVERS)?;
                Ok(Action::Open(Opening::New(Some(u64::from(server_count)), None)))
            },
        )
        .with_example("nodes 3")
        .with_aliases(&["servers", "new"]),
        action_command(
            "seed",
            "seed NUMBER",
            "begin again with other timeouts and delays",
            |text, _| parse_seed(require_argument(text)?).map(Action::Reseed),
        )
        .with_example("seed 7"),
        action_command(
            NOTE,
            "note TEXT",
            "write the slide of this moment, for a saved lecture",
            screen::parse_slide_text,
        )
        .with_syntax("note TEXT|off")
        .with_example("note Who wins?"),
        action_command(
            "script",
            "script FILE",
            "save your commands as a script",
            |text, _| require_argument(text).map(Action::script),
        )
        .with_example("script steps.ron"),
        action_command(
            "share",
            "share",
            "copy a share code, or write it to a file",
            |text, _| Ok(Action::Share(optional_argument(text).map(str::to_owned))),
        )
        .with_syntax("share [FILE]")
        .with_example("share code.txt"),
        action_command(
            "lamport",
            "lamport FILE",
            "save a space-time diagram as SVG",
            screen::parse_diagram_arguments,
        )
        .with_syntax("lamport FILE [FROM..TO]")
        .with_example("lamport diagram.svg 1.5..2")
        .with_aliases(&["spacetime", "space-time"]),
        action_command(
            "record",
            "record FROM..TO FILE",
            "save an animation as SVG or .cast",
            screen::parse_record_arguments,
        )
        .with_syntax("record FROM..TO FILE [steps]")
        .with_example("record 0.1..0.6 run.svg"),
    ]
}

/// Returns the commands for homework, the course and exercises.
fn teaching_commands() -> Vec<PaletteCommand> {
    vec![
        action_command("grade", "grade", "check the goals of the task", |text, _| {
            reject_arguments(text, Action::Grade)
        }),
        action_command(
            "answer",
            "answer N TEXT",
            "answer a question of the task",
            screen::parse_homework_answer,
        )
        .with_syntax("answer NUMBER TEXT")
        .with_example("answer 1 S3"),
        action_command(
            "student",
            "student NAME",
            "give your name, and begin your variant of the task",
            |text, _| require_argument(text).map(|name| Action::Student(name.to_owned())),
        )
        .with_example("student ada"),
        action_command(
            "hand-in",
            "hand-in",
            "save the solution of the task",
            |text, _| reject_arguments(text, Action::HandIn),
        ),
        action_command(
            "learn",
            "learn",
            "open the course for beginners, or a part of it",
            parse_course_position,
        )
        .with_syntax("learn [CHAPTER]")
        .with_example("learn reads")
        .with_aliases(&["course", "tutorial"]),
        action_command(
            "logs",
            "logs LOGS",
            "begin a cluster with these logs",
            |text, _| {
                Ok(Action::Open(Opening::Logs(
                    require_argument(text)?.parse()?,
                    None,
                )))
            },
        )
        .with_example("logs 1 1 2 / 1 / 1 3"),
        action_command(
            "figure-2",
            "figure-2",
            "begin again without the no-op and conflict hints",
            |text, _| {
                let setting = optional_argument(text).map_or(Ok(Switch::On), parse_switch)?;
                Ok(Action::Figure2(setting.is_on()))
            },
        )
        .with_syntax("figure-2 [off]")
        .with_example("figure-2 off"),
        action_command(
            "possible",
            "possible",
            "ask if this state can occur, or what can follow",
            |text, _| Ok(Action::Possible(text.to_owned())),
        )
        .with_syntax("possible [QUESTION|all]")
        .with_example("possible S2 leads next"),
        action_command("quiz", "quiz", "answer questions about logs", parse_quiz_seed)
            .with_syntax("quiz [SEED]")
            .with_example("quiz g4-7"),
        action_command(
            "drill",
            "drill",
            "be the server for twelve messages",
            |text, _| reject_arguments(text, Action::Learn(Learn::Drill)),
        ),
    ]
}

/// Parses where to open the course: a number such as `3.2`, a name such as `reads`, or nothing.
fn parse_course_position(text: &str, _: &CommandScope<'_>) -> Result<Action, String> {
    let open_at = |position| Action::Open(Opening::Course(position));
    if text.is_empty() {
        return Ok(open_at(None));
    }
    if let Ok((chapter, step)) = parse_place(text) {
        return Ok(open_at(Some(format!("{chapter}.{step}"))));
    }

    // Reject a name that the course does not have.
    Course::included().find(text)?;
    Ok(open_at(Some(text.to_owned())))
}

/// Parses the optional seed of a quiz, e.g. `g4-7`.
fn parse_quiz_seed(text: &str, _: &CommandScope<'_>) -> Result<Action, String> {
    if text.is_empty() {
        return Ok(Action::Open(Opening::Quiz(None, quiz::EXERCISES)));
    }
    Ok(Action::Open(Opening::quiz_with_default_length(text.parse()?)))
}

/// Returns the commands that take a screenshot, show the help and quit.
fn screenshot_help_and_quit_commands() -> Vec<PaletteCommand> {
    vec![
        action_command(
            "export",
            "export FILE",
            "save the screen as a picture",
            |text, _| require_argument(text).map(Action::export),
        )
        .with_example("export picture.svg"),
        action_command("help", "help", "show the help, or search for words", |text, _| {
            Ok(Action::Help(optional_argument(text).map(str::to_owned)))
        })
        .with_syntax("help [WORDS]")
        .with_example("help split brain"),
        action_command(
            "quit",
            "quit",
            "save the cluster as `last`, and quit",
            |text, _| reject_arguments(text, Action::Leave(Exit::Quit)),
        )
        .with_aliases(&["exit", "q"]),
    ]
}
