//! Argument parsers for the commands that change the view or export it.

use raft_consensus::types::{LogIndex, VirtualTime};
use raft_play_files::language::require_argument;
use raft_play_files::notation::typed_time::{DefaultTimeUnit, RunStretch, parse_time_range, parse_unit_word};
use raft_play_files::teaching::course::parse_place;
use raft_play_files::teaching::slides::SlideAddress;
use raft_simulator::playground::MessageId;

use super::form::parse_choice;
use crate::cluster::story::TimeDirection;
use crate::input::palette::CommandScope;
use crate::state::action::{Action, DialogKind};
use crate::state::explanation::Explainable;
use crate::state::opening::Opening;
use crate::state::view::{Motion, Pane, Tab, ThemeName};

/// Parses the pane to enlarge, e.g. `logs`, or `off`.
pub(super) fn parse_zoom_target(text: &str, _: &CommandScope<'_>) -> Result<Action, String> {
    let choices = [
        ("cluster", Action::Zoom(Some(Pane::Cluster))),
        ("story", Action::Zoom(Some(Pane::Story))),
        ("logs", Action::Zoom(Some(Pane::Logs))),
        ("inspector", Action::Zoom(Some(Pane::Inspector))),
        ("off", Action::Zoom(None)),
    ];
    parse_choice(text, &choices)
}

/// Parses the way to scroll: `back` or `on`.
pub(super) fn parse_scroll_direction(text: &str, _: &CommandScope<'_>) -> Result<Action, String> {
    let choices = [
        ("back", Action::Scroll(TimeDirection::Back)),
        ("on", Action::Scroll(TimeDirection::Forward)),
    ];
    parse_choice(text, &choices)
}

/// Parses the argument of `status`: nothing to enlarge the logs, or `json` to print a report.
pub(super) fn parse_status_format(text: &str, _: &CommandScope<'_>) -> Result<Action, String> {
    match text {
        "" => Ok(Action::Zoom(Some(Pane::Logs))),
        "json" => Ok(Action::Report),
        _ => Err("Examples: status, status 3, status json".to_owned()),
    }
}

/// Parses the argument of `why`: nothing for the newest line of the Story, `3` for a server, `3 5`
/// for an entry of its log, `vote 3` or `message 12`.
pub(super) fn parse_subject_to_explain(text: &str, scope: &CommandScope<'_>) -> Result<Action, String> {
    let words: Vec<&str> = text.split_whitespace().collect();
    let subject = match words[..] {
        [] => return Ok(Action::Why),
        ["message", id] => {
            let id = id
                .parse()
                .map_err(|_| format!("`{id}` is not the number of a message. Example: why message 12"))?;
            Explainable::Message(MessageId(id))
        }
        ["vote", node] => Explainable::Vote(scope.parse_server(node)?),
        [node] => Explainable::Node(scope.parse_server(node)?),
        [node, index] => {
            let node = scope.parse_server(node)?;
            let number = index
                .parse()
                .map_err(|_| format!("`{index}` is not a log index. Example: why 3 5"))?;
            let index = LogIndex::new(number);
            Explainable::Entry { node, index }
        }
        [..] => return Err("Examples: why, why 3, why 3 5, why vote 3".to_owned()),
    };
    Ok(Action::WhyOf(subject))
}

/// Parses a filter for the Story, e.g. `S3 commit`, or `off`. Without an argument, opens a prompt.
#[expect(
    clippy::unnecessary_wraps,
    reason = "all argument parsers have this signature"
)]
pub(super) fn parse_story_filter(text: &str, _: &CommandScope<'_>) -> Result<Action, String> {
    Ok(match text.trim() {
        "" => Action::Ask(DialogKind::Filter),
        "off" => Action::Filter(String::new()),
        words => Action::Filter(words.to_owned()),
    })
}

/// Parses the name of a tab, e.g. `branches`. Without an argument, shows the next tab.
pub(super) fn parse_inspector_tab(text: &str, _: &CommandScope<'_>) -> Result<Action, String> {
    if text.trim().is_empty() {
        return Ok(Action::NextTab);
    }
    let choices = Tab::ALL.map(|tab| (tab.name(), Action::ShowTab(tab)));
    parse_choice(text, &choices)
}

/// Parses the name of a lecture and, optionally, its first slide: `raft-basics --from 3.2`.
pub(super) fn parse_lecture(text: &str, _: &CommandScope<'_>) -> Result<Action, String> {
    let Some((name, slide)) = require_argument(text)?.rsplit_once(" --from ") else {
        return Ok(Action::Open(Opening::Lecture(text.to_owned(), (1, 1))));
    };

    // Parts and slides are numbered from 1.
    match parse_place(slide.trim()) {
        Ok(part_and_slide @ (1.., 1..)) => Ok(Action::Open(Opening::Lecture(
            name.trim().to_owned(),
            part_and_slide,
        ))),
        Ok(_) | Err(_) => Err(format!(
            "`{slide}` is not the number of a slide. Example: --from 3.2"
        )),
    }
}

/// Parses the number of a slide, such as `3.1`, or a word such as `hide`.
pub(super) fn parse_notes_navigation(text: &str, _: &CommandScope<'_>) -> Result<Action, String> {
    if let Some(address) = SlideAddress::parse(text) {
        return Ok(Action::GoToSlide(address));
    }

    parse_notes_word(text).map_err(|error| format!("{error}, or the number of a slide, such as 3.1"))
}

/// Parses a word that turns, hides or shows the notes, e.g. `back`.
fn parse_notes_word(text: &str) -> Result<Action, String> {
    let choices = [
        ("on", Action::TurnNotes(TimeDirection::Forward)),
        ("back", Action::TurnNotes(TimeDirection::Back)),
        ("hide", Action::ShowNotes(false)),
        ("show", Action::ShowNotes(true)),
    ];
    parse_choice(text, &choices)
}

/// Parses the text of a new slide, e.g. `Who wins?`, or `off` to delete the last slide.
///
/// `note hide` and the like are short for `notes hide`.
pub(super) fn parse_slide_text(text: &str, _: &CommandScope<'_>) -> Result<Action, String> {
    if let Ok(action) = parse_notes_word(text) {
        return Ok(action);
    }

    match require_argument(text)? {
        "off" => Ok(Action::DeleteSlide),
        slide_text => Ok(Action::AddSlide(slide_text.to_owned())),
    }
}

/// Parses the number of a question, followed by the answer: `1 S3`.
pub(super) fn parse_homework_answer(text: &str, _: &CommandScope<'_>) -> Result<Action, String> {
    let (number, answer) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    let number = number
        .parse()
        .map_err(|_| format!("`{number}` is not the number of a question. Example: answer 1 because …"))?;

    let answer = answer.trim();
    if answer.is_empty() {
        return Err(format!("The answer to question {number} is missing"));
    }
    Ok(Action::Answer(number, answer.to_owned()))
}

/// True for a word such as `1.5..2` or `100..300ms`, even if its times are in the wrong order.
fn is_time_range(word: &str) -> bool {
    parse_time_range(word, DefaultTimeUnit::Seconds).is_some()
}

/// Parses a part of the run, e.g. `1.5..2`, for an [`Action`].
fn parse_stretch(text: &str) -> Result<(VirtualTime, VirtualTime), String> {
    let stretch = RunStretch::parse(text).map_err(|error| error.to_string())?;
    Ok(stretch.bounds())
}

/// Rewrites a time range in words: `run.svg 1.5 to 2` becomes `run.svg 1.5..2`.
fn join_time_range_in_words(text: &str) -> String {
    // Next to a range such as `0..1`, the words `1 to 2` belong to the file name.
    let words: Vec<&str> = text.split_whitespace().collect();
    if words.iter().any(|word| is_time_range(word)) {
        return text.to_owned();
    }

    for (start, window) in words.windows(3).enumerate() {
        let range = format!("{}..{}", window[0], window[2]);
        if ["to", "-", ".."].contains(&window[1]) && is_time_range(&range) {
            let words_before = words[..start].strip_suffix(&["from"]).unwrap_or(&words[..start]);
            return [words_before, &[&range], &words[start + 3..]].concat().join(" ");
        }
    }
    text.to_owned()
}

/// Makes one word of a time range and its unit: `1 to 2 seconds` becomes `1..2seconds`.
fn join_time_range_and_unit(text: &str) -> String {
    let text = join_time_range_in_words(text);
    let words: Vec<&str> = text.split_whitespace().collect();
    for (start, pair) in words.windows(2).enumerate() {
        let range = pair.concat();
        if is_time_range(pair[0]) && parse_unit_word(pair[1]).is_some() && is_time_range(&range) {
            return [&words[..start], &[&range], &words[start + 2..]]
                .concat()
                .join(" ");
        }
    }
    text
}

/// Parses a time range and a file name, in any order, and an optional `steps` at the end:
/// `0.1..0.6 run.svg steps`.
pub(super) fn parse_record_arguments(text: &str, _: &CommandScope<'_>) -> Result<Action, String> {
    const USAGE: &str = "Name a part of the run and a file, as in record 0.1..0.6 election.svg";

    let text = join_time_range_and_unit(text);

    // With only two words, `steps` is the file name.
    let mut words: Vec<&str> = text.split_whitespace().collect();
    let has_steps_flag = words.len() > 2 && words.last() == Some(&"steps");
    if has_steps_flag {
        words.pop();
    }

    // Take out the first time range. The remaining words are the file name.
    let range_index = words.iter().position(|word| is_time_range(word));
    let range_text = words.remove(range_index.ok_or(USAGE)?);
    if words.is_empty() {
        return Err(USAGE.to_owned());
    }

    Ok(Action::Record {
        file: words.join(" "),
        stretch: parse_stretch(range_text)?,
        steps: has_steps_flag,
    })
}

/// Parses the arguments of `lamport`: a file name and an optional time range in seconds, as in
/// `diagram.svg 1.5..2`.
pub(super) fn parse_diagram_arguments(text: &str, _: &CommandScope<'_>) -> Result<Action, String> {
    // The file name can contain spaces, so only the last word can be the time range.
    let joined_text = join_time_range_and_unit(text);
    let (file, time_range) = if let Some((other_words, last_word)) =
        joined_text.rsplit_once(char::is_whitespace)
        && is_time_range(last_word)
    {
        (other_words.trim(), Some(last_word))
    } else {
        (text.trim(), None)
    };

    let is_file_missing = file.is_empty() || is_time_range(&joined_text) || is_time_range(file);
    if is_file_missing {
        return Err("Name a file, as in lamport election.svg 1.5..2".to_owned());
    }

    Ok(Action::Lamport {
        file: file.to_owned(),
        stretch: time_range.map(parse_stretch).transpose()?,
    })
}

/// Parses how to animate messages: `smooth` or `reduced`.
pub(super) fn parse_motion_setting(text: &str, _: &CommandScope<'_>) -> Result<Action, String> {
    let choices = [
        ("smooth", Action::SetMotion(Motion::Smooth)),
        ("reduced", Action::SetMotion(Motion::Reduced)),
    ];
    parse_choice(text, &choices)
}

/// Parses the name of a colour theme, e.g. `light`.
pub(super) fn parse_theme(text: &str, _: &CommandScope<'_>) -> Result<Action, String> {
    let choices = [
        ("dark", Action::SetTheme(ThemeName::Dark)),
        ("light", Action::SetTheme(ThemeName::Light)),
        ("high-contrast", Action::SetTheme(ThemeName::HighContrast)),
        ("mono", Action::SetTheme(ThemeName::Mono)),
    ];
    parse_choice(text, &choices)
}
