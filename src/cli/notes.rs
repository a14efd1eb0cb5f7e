//! `raft-play notes`: the speaker notes of the lecture that runs in another terminal.
//!
//! The lecture writes its notes to a small file next to the save `last`, and this command reads it a
//! few times per second. So the two programs can start and end in any order.

use std::fs;
use std::io::{IsTerminal, Write, stdout};
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use crossterm::event::{self, Event, KeyCode, KeyEventKind, KeyModifiers};
use ratatui::layout::Rect;
use ratatui::style::Style;
use serde::{Deserialize, Serialize};

use super::NotesArgs;
use super::error::CliError;
use super::screen::theme;
use crate::lecture::SpeakerNotes;
use crate::save;
use crate::save::text::read_text;
use crate::system::process::memory_of;
use crate::system::signals::{self, Signal};
use crate::ui::draw::text::{Pen, width, wrap};
use crate::ui::event_loop::ScreenError;
use crate::ui::terminal::{self, Mouse, Screen};
use crate::ui::theme::Theme;

/// Version of the file. Both programs must have the same.
const VERSION: u32 = 1;
/// Maximum size of the file, in bytes.
const BYTES_MAX: u64 = 1 << 20;
/// Time between two looks at the file.
const FRAME: Duration = Duration::from_millis(200);

/// The content of the file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Shared {
    version: u32,
    /// ID of the process that runs the lecture.
    process: u32,
    /// Time of writing, in milliseconds since 1970.
    written_ms: u64,
    notes: SpeakerNotes,
}

/// State of the lecture, as this command knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Found {
    /// No lecture is running.
    Nothing,
    /// The file can't be read.
    Problem(String),
    /// A lecture is running.
    Lecture(Box<Shared>),
}

fn path() -> Option<PathBuf> {
    Some(save::last_path()?.with_file_name("lecture.json"))
}

#[expect(
    clippy::disallowed_methods,
    reason = "two processes share only the time of the system"
)]
fn now_ms() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}

/// Passes the notes on to `raft-play notes`.
///
/// # Errors
///
/// Returns a message for the user if the file can't be written.
pub(super) fn publish(notes: &SpeakerNotes) -> Result<(), String> {
    let failed = |reason: String| format!("`raft-play notes` can't follow this lecture: {reason}");
    let path = path().ok_or_else(|| failed("set XDG_STATE_HOME or HOME".to_owned()))?;
    let shared = Shared {
        version: VERSION,
        process: std::process::id(),
        written_ms: now_ms(),
        notes: notes.clone(),
    };
    let text = serde_json::to_string(&shared).map_err(|error| failed(error.to_string()))?;
    save::place::put_unsynced(&path, &text).map_err(|error| failed(format!("{}: {error}", path.display())))
}

/// Ends the lecture for `raft-play notes`. Leaves the file if another lecture has replaced it.
pub(super) fn withdraw() {
    if let Some(path) = path()
        && matches!(find(), Found::Lecture(shared) if shared.process == std::process::id())
    {
        // If the file stays, the process ID in it shows that the lecture is over.
        let _ = fs::remove_file(path);
    }
}

fn find() -> Found {
    let Some(path) = path().filter(|path| path.exists()) else {
        return Found::Nothing;
    };
    let shared = match read_text(&path, BYTES_MAX) {
        Ok(text) => serde_json::from_str::<Shared>(&text).map_err(|error| error.to_string()),
        // The lecture may have ended since the last line.
        Err(_) if !path.exists() => return Found::Nothing,
        Err(error) => Err(error.to_string()),
    };
    match shared {
        Ok(shared) if shared.version != VERSION => Found::Problem(
            "The lecture runs with another version of raft-play. Use the same for both.".to_owned(),
        ),
        Ok(shared) if is_running(shared.process) => Found::Lecture(Box::new(shared)),
        Ok(_) => Found::Nothing,
        Err(reason) => Found::Problem(format!(
            "{}: {reason}. Press PgDn in the lecture to write it again.",
            path.display()
        )),
    }
}

fn is_running(process: u32) -> bool {
    memory_of(process).is_some()
}

/// Importance of a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Tone {
    Faint,
    Normal,
    Strong,
    Warning,
}

/// Returns the notes as lines. `now` is in milliseconds since 1970.
fn lines(shared: &Shared, now: u64) -> Vec<(Tone, String)> {
    let notes = &shared.notes;
    let (scene, scenes) = notes.place;
    let (note, count) = notes.note;
    let elapsed = notes
        .elapsed_ms
        .map(|elapsed| elapsed.saturating_add(now.saturating_sub(shared.written_ms)) / 1000);
    let clock = |seconds: u64| format!("{}:{:02}", seconds / 60, seconds % 60);
    let planned = notes
        .lecture_ends
        .map_or_else(String::new, |minutes| format!(" of {minutes}:00"));
    let time = match elapsed {
        Some(elapsed) => format!("{}{planned}", clock(elapsed)),
        None => format!("0:00{planned}. The clock starts with the first PgDn"),
    };
    let mut lines = vec![
        (Tone::Strong, format!("{time}   {}", notes.lecture)),
        (
            Tone::Faint,
            format!(
                "Scene {scene} of {scenes}: {}. Note {note} of {count}",
                notes.scene
            ),
        ),
    ];
    let ends = notes.scene_ends.map(|minutes| u64::from(minutes) * 60);
    match (elapsed, ends) {
        (Some(elapsed), Some(ends)) if elapsed > ends => {
            lines.push((
                Tone::Warning,
                format!("{} behind the plan", clock(elapsed - ends)),
            ));
        }
        (_, Some(ends)) => lines.push((Tone::Faint, format!("This scene ends at {}", clock(ends)))),
        (_, None) => {}
    }
    lines.extend([
        (Tone::Normal, String::new()),
        (Tone::Faint, "The audience reads".to_owned()),
        (Tone::Strong, notes.shown.clone()),
        (Tone::Normal, String::new()),
    ]);
    lines.extend(notes.say.iter().map(|point| (Tone::Normal, format!("• {point}"))));
    if !notes.say.is_empty() {
        lines.push((Tone::Normal, String::new()));
    }
    let next = if notes.is_playing {
        "Time is running. PgDn"
    } else {
        "PgDn"
    };
    lines.extend([(Tone::Faint, next.to_owned()), (Tone::Strong, notes.next.clone())]);
    lines
}

/// Shows the speaker notes until the user quits. Without a terminal, prints them once.
pub(super) fn notes(args: &NotesArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    if terminal::missing().is_some() || !stdout().is_terminal() {
        return match find() {
            Found::Lecture(shared) => {
                for (_, line) in lines(&shared, now_ms()) {
                    writeln!(out, "{line}")?;
                }
                Ok(ExitCode::SUCCESS)
            }
            Found::Nothing => Err(CliError::Usage(NO_LECTURE.to_owned())),
            Found::Problem(problem) => Err(CliError::Usage(problem)),
        };
    }
    let theme = Theme::named(theme(args.theme));
    let is_ended = Arc::new(AtomicBool::new(false));
    let flag = Arc::clone(&is_ended);
    signals::listen(
        &[Signal::Interrupt, Signal::Terminate, Signal::HangUp],
        move |_| flag.store(true, Ordering::Relaxed),
    )?;
    terminal::guard_panics();
    let mut screen = Screen::take(Mouse::Left).map_err(ScreenError::Terminal)?;
    let mut hint = "";
    while !is_ended.load(Ordering::Relaxed) {
        screen.draw(|frame| {
            let area = frame.area();
            let buffer = frame.buffer_mut();
            buffer.set_style(area, theme.base);
            draw(&find(), hint, &theme, area, buffer);
        })?;
        if !event::poll(FRAME)? {
            continue;
        }
        if let Event::Key(key) = event::read()?
            && key.kind != KeyEventKind::Release
        {
            let is_interrupt =
                key.code == KeyCode::Char('c') && key.modifiers.contains(KeyModifiers::CONTROL);
            match key.code {
                KeyCode::Esc | KeyCode::Char('q') => break,
                _ if is_interrupt => break,
                _ => {
                    hint = "This window only shows notes. Click the window of the lecture, then press PgDn there.";
                }
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}

const NO_LECTURE: &str =
    "no lecture is running. Start one in another terminal: raft-play --lecture 45-minutes";

fn draw(found: &Found, hint: &str, theme: &Theme, area: Rect, buffer: &mut ratatui::buffer::Buffer) {
    let lines = match found {
        Found::Lecture(shared) => lines(shared, now_ms()),
        Found::Nothing => vec![
            (Tone::Strong, "Waiting for a lecture".to_owned()),
            (
                Tone::Normal,
                "Start one in another terminal: raft-play --lecture 45-minutes".to_owned(),
            ),
        ],
        Found::Problem(problem) => vec![(Tone::Warning, problem.clone())],
    };
    let mut row = 0;
    for (tone, line) in &lines {
        let style: Style = match tone {
            Tone::Faint => theme.faint,
            Tone::Normal => theme.base,
            Tone::Strong => theme.strong,
            Tone::Warning => theme.warn,
        };
        for part in wrap(line, area.width.saturating_sub(2)) {
            if row + 1 < area.height {
                Pen::new(buffer, area, row).skip(1).write(&part, style);
            }
            row += 1;
        }
    }
    let foot = if hint.is_empty() { "q quits" } else { hint };
    let style = if hint.is_empty() { theme.faint } else { theme.warn };
    let before = area.width.saturating_sub(width(foot) + 1).min(1);
    Pen::new(buffer, area, area.height.saturating_sub(1))
        .skip(before)
        .write(foot, style);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shared(elapsed_ms: Option<u64>) -> Shared {
        Shared {
            version: VERSION,
            process: std::process::id(),
            written_ms: 1_000_000,
            notes: SpeakerNotes {
                lecture: "Raft on Thursday".to_owned(),
                scene: "Elections".to_owned(),
                place: (1, 2),
                note: (2, 5),
                shown: "How many votes?".to_owned(),
                say: vec!["Let them vote.".to_owned()],
                next: "Three.".to_owned(),
                is_playing: false,
                scene_ends: Some(6),
                lecture_ends: Some(45),
                elapsed_ms,
            },
        }
    }

    fn text(shared: &Shared, now: u64) -> String {
        let lines = lines(shared, now);
        lines.into_iter().map(|(_, line)| line + "\n").collect()
    }

    #[test]
    fn the_clock_goes_on_between_two_clicks() {
        let shown = text(&shared(Some(60_000)), 1_000_000 + 95_000);
        assert!(shown.starts_with("2:35 of 45:00   Raft on Thursday\n"), "{shown}");
        assert!(shown.contains("This scene ends at 6:00"), "{shown}");
        let late = text(&shared(Some(60_000)), 1_000_000 + 330_000);
        assert!(late.contains("0:30 behind the plan"), "{late}");
        let waits = text(&shared(None), 9_000_000);
        assert!(waits.contains("starts with the first PgDn"), "{waits}");
    }
}
