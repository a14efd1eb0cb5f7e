//! `raft-play notes`: the speaker notes of the lecture that runs in another terminal.
//!
//! The lecture writes its notes to a small file next to the save `last`, and this command reads it a
//! few times per second. So the two programs can start and end in any order.

use std::io::{IsTerminal, Write, stdout};
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crossterm::event::{self, Event, KeyCode, KeyEventKind, KeyModifiers};
use raft_play_screen::draw::text::{Pen, width, wrap};
use raft_play_screen::draw::theme::Theme;
use raft_play_screen::hosts::event_loop::ScreenError;
use raft_play_screen::hosts::speaker::{Found, Shared, find, now_ms};
use raft_play_screen::hosts::terminal::{self, Mouse, Screen};
use raft_play_system::signals;
use raft_play_system::signals::Signal;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::screen::theme;
use crate::error::CliError;

pub(crate) const EXAMPLES: &str = "\
Examples:
  raft-play --lecture raft-basics            on the projector; the clicker's keys go to this window
  raft-play notes                            on the lecturer's own screen";

/// The speaker notes.
#[derive(Clone, Debug, clap::Args)]
pub struct NotesArgs {
    /// Colours
    #[arg(long, value_name = "T")]
    pub theme: Option<super::Theme>,
}

/// Time between two looks at the file.
const FRAME: Duration = Duration::from_millis(200);

/// Importance of a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SpeakerNoteEmphasis {
    Faint,
    Normal,
    Strong,
    Warning,
}

/// Returns the notes as lines. `now` is in milliseconds since 1970.
fn lines(shared: &Shared, now: u64) -> Vec<(SpeakerNoteEmphasis, String)> {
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
        (SpeakerNoteEmphasis::Strong, format!("{time}   {}", notes.lecture)),
        (
            SpeakerNoteEmphasis::Faint,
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
                SpeakerNoteEmphasis::Warning,
                format!("{} behind the plan", clock(elapsed - ends)),
            ));
        }
        (_, Some(ends)) => lines.push((
            SpeakerNoteEmphasis::Faint,
            format!("This scene ends at {}", clock(ends)),
        )),
        (_, None) => {}
    }
    lines.extend([
        (SpeakerNoteEmphasis::Normal, String::new()),
        (SpeakerNoteEmphasis::Faint, "The audience reads".to_owned()),
        (SpeakerNoteEmphasis::Strong, notes.shown.clone()),
        (SpeakerNoteEmphasis::Normal, String::new()),
    ]);
    lines.extend(
        notes
            .say
            .iter()
            .map(|point| (SpeakerNoteEmphasis::Normal, format!("• {point}"))),
    );
    if !notes.say.is_empty() {
        lines.push((SpeakerNoteEmphasis::Normal, String::new()));
    }
    let next = if notes.is_playing {
        "Time is running. PgDn"
    } else {
        "PgDn"
    };
    lines.extend([
        (SpeakerNoteEmphasis::Faint, next.to_owned()),
        (SpeakerNoteEmphasis::Strong, notes.next.clone()),
    ]);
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
    "no lecture is running. Start one in another terminal: raft-play --lecture raft-basics";

fn draw(found: &Found, hint: &str, theme: &Theme, area: Rect, buffer: &mut ratatui::buffer::Buffer) {
    let lines = match found {
        Found::Lecture(shared) => lines(shared, now_ms()),
        Found::Nothing => vec![
            (SpeakerNoteEmphasis::Strong, "Waiting for a lecture".to_owned()),
            (
                SpeakerNoteEmphasis::Normal,
                "Start one in another terminal: raft-play --lecture raft-basics".to_owned(),
            ),
        ],
        Found::Problem(problem) => vec![(SpeakerNoteEmphasis::Warning, problem.clone())],
    };
    let mut row = 0;
    for (tone, line) in &lines {
        let style: Style = match tone {
            SpeakerNoteEmphasis::Faint => theme.faint,
            SpeakerNoteEmphasis::Normal => theme.base,
            SpeakerNoteEmphasis::Strong => theme.strong,
            SpeakerNoteEmphasis::Warning => theme.warn,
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
    use raft_play_files::lecture::SpeakerNotes;

    use super::*;

    fn shared(elapsed_ms: Option<u64>) -> Shared {
        Shared {
            version: 1,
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
