//! Commands for files, homework and quitting.

use super::super::form::{bare, optional, required};
use super::super::{NOTE, Word, intent, screen, word};
use crate::language::{count, seed, switch};
use crate::playground::Switch;
use crate::state::action::{Action, Exit};
use crate::state::course::Learn;
use crate::state::intent::Intent;
use crate::state::opening::Opening;

pub(super) fn words() -> Vec<Word> {
    [of_files(), of_teaching(), of_the_program()]
        .into_iter()
        .flatten()
        .collect()
}

fn of_files() -> Vec<Word> {
    vec![
        word(
            "save",
            "save NAME",
            "save the cluster; as a lecture: NAME.md",
            |text, _| required(text).map(Action::save),
        ),
        word("open", "open NAME", "open a save", |text, _| {
            required(text).map(Action::open)
        })
        .or(&["load"]),
        word(
            "nodes",
            "nodes COUNT",
            "begin again with a new cluster of this size: 3",
            |text, _| {
                let nodes = count(text, 25)?;
                Ok(Action::NewCluster(u64::from(nodes)))
            },
        )
        .or(&["servers", "new"]),
        intent(
            "seed",
            "seed NUMBER",
            "begin again, with other timeouts and delays: 7",
            |text, _| seed(required(text)?).map(Intent::Seed),
        ),
        intent(
            NOTE,
            "note TEXT",
            "a slide at this moment, for save NAME.md; undo: off",
            screen::note,
        ),
        word(
            "script",
            "script FILE",
            "save your commands as a script",
            |text, _| required(text).map(Action::script),
        ),
        word(
            "share",
            "share",
            "copy a share code; to a file: share FILE",
            |text, _| Ok(Action::Share(optional(text).map(str::to_owned))),
        ),
        word(
            "lamport",
            "lamport FILE",
            "space-time diagram as SVG; a part: a.svg 1.5..2",
            screen::lamport,
        )
        .or(&["spacetime", "space-time"]),
        word(
            "record",
            "record FROM..TO FILE",
            "animated SVG or .cast: record 0.1..0.6 a.svg (steps)",
            screen::record,
        ),
    ]
}

fn of_teaching() -> Vec<Word> {
    vec![
        word("grade", "grade", "check the goals of the task", |text, _| {
            bare(text, Action::Grade)
        }),
        word(
            "answer",
            "answer N TEXT",
            "answer question N of the task",
            screen::answer,
        ),
        word(
            "student",
            "student NAME",
            "your name; the task begins again in your variant",
            |text, _| required(text).map(|name| Action::Student(name.to_owned())),
        ),
        word(
            "hand-in",
            "hand-in",
            "save the solution of the task",
            |text, _| bare(text, Action::HandIn),
        ),
        intent(
            "learn",
            "learn",
            "the course for beginners; a level: learn reads",
            |text, _| {
                if let Ok(numbers) = optional(text).map(crate::course::parse_place).transpose() {
                    return Ok(Intent::Released(Action::Learn(Learn::Begin(numbers))));
                }
                crate::course::Course::included().find(text)?;
                Ok(Intent::Open(Opening::Course(Some(text.to_owned()))))
            },
        )
        .or(&["course", "tutorial"]),
        word(
            "logs",
            "logs LOGS",
            "a cluster with these logs: 1 1 2 / 1 / 1 3",
            |text, _| required(text)?.parse().map(Action::Logs),
        ),
        intent(
            "figure-2",
            "figure-2",
            "begin again without no-op and hints; also: off",
            |text, _| {
                let setting = optional(text).map_or(Ok(Switch::On), switch)?;
                Ok(Intent::Figure2(setting.is_on()))
            },
        ),
        intent(
            "possible",
            "possible",
            "can this occur? also: all, S2 leads next",
            |text, scope| {
                // Among own names, `S1` can be the second server.
                Ok(match text.parse() {
                    Ok(question) if scope.names.is_empty() => Intent::Released(Action::Possible(question)),
                    Ok(_) | Err(_) => Intent::Possible(text.to_owned()),
                })
            },
        ),
        intent(
            "quiz",
            "quiz",
            "questions about logs; the same again: quiz g4-7",
            |text, _| {
                Ok(match optional(text) {
                    None => Intent::Released(Action::Learn(Learn::Quiz(None))),
                    Some(seed) => Intent::Open(Opening::quiz(seed.parse()?)),
                })
            },
        ),
        word(
            "drill",
            "drill",
            "be the server for twelve messages",
            |text, _| bare(text, Action::Learn(Learn::Drill)),
        ),
    ]
}

fn of_the_program() -> Vec<Word> {
    vec![
        word(
            "export",
            "export FILE",
            "save the screen as a picture: picture.svg",
            |text, _| required(text).map(Action::export),
        ),
        intent(
            "help",
            "help",
            "list the keys, or search for a word: help WORD",
            |text, _| {
                Ok(optional(text).map_or(Intent::Released(Action::Help), |text| {
                    Intent::Help(text.to_owned())
                }))
            },
        ),
        word(
            "quit",
            "quit",
            "quit; the cluster is saved as `last`",
            |text, _| bare(text, Action::Leave(Exit::Quit)),
        )
        .or(&["exit", "q"]),
    ]
}
