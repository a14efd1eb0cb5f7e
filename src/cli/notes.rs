//! `raft-play notes`: the speaker notes of the lecture that runs in another terminal.
//!
//! The lecture writes its notes to a small file next to the save `last`, and this command reads it a
//! few times per second. So the two programs can start and end in any order.

use std::io::{self, IsTerminal, Write, stdout};
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crossterm::event::{self, Event, KeyCode, KeyEvent, KeyEventKind, KeyModifiers};
use raft_play_screen::draw::text::{Pen, width, wrap};
use raft_play_screen::draw::theme::Theme;
use raft_play_screen::hosts::event_loop::ScreenError;
use raft_play_screen::hosts::speaker::{Found, Shared, find, now_ms};
use raft_play_screen::hosts::terminal::{self, Mouse, Screen};
use raft_play_system::signals;
use raft_play_system::signals::Signal;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::screen::choose_theme;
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

/// Time between two reads of the notes file.
const REFRESH_INTERVAL: Duration = Duration::from_millis(200);

const NO_LECTURE_ERROR: &str =
    "no lecture is running. Start one in another terminal: raft-play --lecture raft-basics";
const WRONG_WINDOW_HINT: &str =
    "This window only shows notes. Click the window of the lecture, then press PgDn there.";

/// Importance of a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Emphasis {
    Faint,
    Normal,
    Strong,
    Warning,
}

/// Returns the lines of the notes window: the timing, the audience's text, the points to say, and
/// the next step. `now_ms` is in milliseconds since 1970.
fn format_speaker_notes(lecture: &Shared, now_ms: u64) -> Vec<(Emphasis, String)> {
    let notes = &lecture.notes;
    let blank_line = || (Emphasis::Normal, String::new());

    let mut lines = format_timing_lines(lecture, now_ms);
    lines.push(blank_line());

    lines.push((Emphasis::Faint, "The audience reads".to_owned()));
    lines.push((Emphasis::Strong, notes.shown.clone()));
    lines.push(blank_line());

    for point in &notes.say {
        lines.push((Emphasis::Normal, format!("• {point}")));
    }
    if !notes.say.is_empty() {
        lines.push(blank_line());
    }

    let next_label = if notes.is_playing {
        "Time is running. PgDn"
    } else {
        "PgDn"
    };
    lines.push((Emphasis::Faint, next_label.to_owned()));
    lines.push((Emphasis::Strong, notes.next.clone()));
    lines
}

/// Returns the clock, e.g. `2:35 of 45:00   Raft on Thursday`, the position in the lecture, and how
/// the current scene compares with the plan.
fn format_timing_lines(lecture: &Shared, now_ms: u64) -> Vec<(Emphasis, String)> {
    let notes = &lecture.notes;

    // The file has the elapsed time as of its last write, so add the time since then.
    let file_age_ms = now_ms.saturating_sub(lecture.written_ms);
    let elapsed_seconds = notes
        .elapsed_ms
        .map(|elapsed_ms| elapsed_ms.saturating_add(file_age_ms) / 1000);

    let planned_length = match notes.lecture_ends {
        Some(minutes) => format!(" of {minutes}:00"),
        None => String::new(),
    };
    let clock = match elapsed_seconds {
        Some(seconds) => format!("{}{planned_length}", format_minutes_and_seconds(seconds)),
        None => format!("0:00{planned_length}. The clock starts with the first PgDn"),
    };

    let (scene_number, scene_count) = notes.place;
    let (note_number, note_count) = notes.note;
    let position = format!(
        "Scene {scene_number} of {scene_count}: {}. Note {note_number} of {note_count}",
        notes.scene
    );

    let mut lines = vec![
        (Emphasis::Strong, format!("{clock}   {}", notes.lecture)),
        (Emphasis::Faint, position),
    ];
    if let Some(minutes) = notes.scene_ends {
        let scene_end_seconds = u64::from(minutes) * 60;
        if let Some(seconds) = elapsed_seconds
            && seconds > scene_end_seconds
        {
            let delay = format_minutes_and_seconds(seconds - scene_end_seconds);
            lines.push((Emphasis::Warning, format!("{delay} behind the plan")));
        } else {
            let scene_end = format_minutes_and_seconds(scene_end_seconds);
            lines.push((Emphasis::Faint, format!("This scene ends at {scene_end}")));
        }
    }
    lines
}

/// Returns e.g. `2:35` for 155.
fn format_minutes_and_seconds(seconds: u64) -> String {
    format!("{}:{:02}", seconds / 60, seconds % 60)
}

/// Shows the speaker notes until the user quits. Without a terminal, prints them once.
pub(super) fn show_speaker_notes(args: &NotesArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    if terminal::missing().is_some() || !stdout().is_terminal() {
        print_current_notes(out)?;
    } else {
        show_notes_until_quit(&Theme::named(choose_theme(args.theme)))?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Prints the notes of the running lecture as plain text. Fails if no lecture is running.
fn print_current_notes(out: &mut impl Write) -> Result<(), CliError> {
    let lecture = match find() {
        Found::Lecture(lecture) => lecture,
        Found::Nothing => return Err(CliError::Usage(NO_LECTURE_ERROR.to_owned())),
        Found::Problem(problem) => return Err(CliError::Usage(problem)),
    };

    for (_, line) in format_speaker_notes(&lecture, now_ms()) {
        writeln!(out, "{line}")?;
    }
    Ok(())
}

/// Takes over the terminal, and redraws the notes until a quit key or a signal arrives.
fn show_notes_until_quit(theme: &Theme) -> Result<(), CliError> {
    let stop_requested = Arc::new(AtomicBool::new(false));
    let handler_flag = Arc::clone(&stop_requested);
    signals::listen(
        &[Signal::Interrupt, Signal::Terminate, Signal::HangUp],
        move |_| handler_flag.store(true, Ordering::Relaxed),
    )?;

    terminal::guard_panics();
    let mut screen = Screen::take(Mouse::Left).map_err(ScreenError::Terminal)?;

    let mut hint = None;
    while !stop_requested.load(Ordering::Relaxed) {
        screen.draw(|frame| {
            let area = frame.area();
            let buffer = frame.buffer_mut();
            buffer.set_style(area, theme.base);
            draw_notes(&find(), theme, area, buffer);
            draw_footer(hint, theme, area, buffer);
        })?;

        let Some(key) = wait_for_key_press()? else {
            continue;
        };
        if is_quit_key(key) {
            break;
        }
        // Any other key was probably meant for the lecture.
        hint = Some(WRONG_WINDOW_HINT);
    }
    Ok(())
}

/// Waits for the next terminal event, up to the refresh interval. Returns it if it is a key press.
fn wait_for_key_press() -> io::Result<Option<KeyEvent>> {
    let has_event = event::poll(REFRESH_INTERVAL)?;
    if !has_event {
        return Ok(None);
    }

    match event::read()? {
        Event::Key(key) if key.kind != KeyEventKind::Release => Ok(Some(key)),
        _ => Ok(None),
    }
}

/// True for `q`, Esc and Ctrl-C.
fn is_quit_key(key: KeyEvent) -> bool {
    let is_ctrl_c = key.code == KeyCode::Char('c') && key.modifiers.contains(KeyModifiers::CONTROL);
    is_ctrl_c || matches!(key.code, KeyCode::Esc | KeyCode::Char('q'))
}

/// Draws the notes of the running lecture, or the reason why there are none.
fn draw_notes(lookup: &Found, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let lines = match lookup {
        Found::Lecture(lecture) => format_speaker_notes(lecture, now_ms()),
        Found::Nothing => vec![
            (Emphasis::Strong, "Waiting for a lecture".to_owned()),
            (
                Emphasis::Normal,
                "Start one in another terminal: raft-play --lecture raft-basics".to_owned(),
            ),
        ],
        Found::Problem(problem) => vec![(Emphasis::Warning, problem.clone())],
    };

    // Leave a margin of one column on each side, and the last row for the footer.
    let text_width = area.width.saturating_sub(2);
    let mut row = 0;
    for (emphasis, line) in &lines {
        let style: Style = match emphasis {
            Emphasis::Faint => theme.faint,
            Emphasis::Normal => theme.base,
            Emphasis::Strong => theme.strong,
            Emphasis::Warning => theme.warn,
        };
        for wrapped_line in wrap(line, text_width) {
            if row + 1 < area.height {
                Pen::new(buffer, area, row).skip(1).write(&wrapped_line, style);
            }
            row += 1;
        }
    }
}

/// Draws the hint in the last row. Without a hint, shows how to quit.
fn draw_footer(hint: Option<&str>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let (text, style) = match hint {
        Some(hint) => (hint, theme.warn),
        None => ("q quits", theme.faint),
    };

    // Indent by one column, unless the text needs the space.
    let spare_columns = area.width.saturating_sub(width(text) + 1);
    let indent = spare_columns.min(1);
    let last_row = area.height.saturating_sub(1);
    Pen::new(buffer, area, last_row).skip(indent).write(text, style);
}

#[cfg(test)]
mod tests {
    use raft_play_files::teaching::lecture::SpeakerNotes;

    use super::*;

    fn sample_lecture(elapsed_ms: Option<u64>) -> Shared {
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

    fn render_notes(lecture: &Shared, now_ms: u64) -> String {
        let lines = format_speaker_notes(lecture, now_ms);
        lines.into_iter().map(|(_, line)| line + "\n").collect()
    }

    #[test]
    fn clock_keeps_running_between_two_clicks() {
        let on_time = render_notes(&sample_lecture(Some(60_000)), 1_000_000 + 95_000);
        assert!(
            on_time.starts_with("2:35 of 45:00   Raft on Thursday\n"),
            "{on_time}"
        );
        assert!(on_time.contains("This scene ends at 6:00"), "{on_time}");

        let late = render_notes(&sample_lecture(Some(60_000)), 1_000_000 + 330_000);
        assert!(late.contains("0:30 behind the plan"), "{late}");

        let not_started = render_notes(&sample_lecture(None), 9_000_000);
        assert!(
            not_started.contains("starts with the first PgDn"),
            "{not_started}"
        );
    }
}
