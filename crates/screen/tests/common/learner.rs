//! The driver of the integration tests, both of this crate and of the program: a simulated user at an
//! 80×24 terminal, with files in a temporary folder.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use raft_play_files::save::SaveFolders;
use raft_play_files::save::share::Begun;
use raft_play_screen::app::{App, Start};
use raft_play_screen::cluster::clock::Clock;
use raft_play_screen::cluster::speed::Speed;
use raft_play_screen::input::keymap::{self, parse_key};
use raft_play_screen::state::action::Action;
use raft_play_screen::state::course::Panel;
use raft_play_screen::state::opening::Opening;
use raft_play_screen::store::begin::ClusterDataFolder;
use raft_play_screen::store::files::ScreenFiles;
use raft_simulator::playground::HostKind;
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::buffer::{Buffer, Cell};

/// Wall time that passes in one frame.
pub(crate) const FRAME: Duration = Duration::from_millis(50);

/// Sends keys and commands to the app, and reads its screen. Most methods can be chained.
pub(crate) struct Learner {
    pub(crate) app: App,
}

impl Learner {
    /// Starts the program with a new, paused cluster. Saves go to `folder`.
    pub(crate) fn new(folder: &Path) -> Self {
        Self::from_opening(folder, Opening::New(None, Some(1)), None)
    }

    /// Starts the program with `opening`. Saves go to `folder`, and the servers' files to
    /// `data_dir`, if there is one.
    pub(crate) fn from_opening(folder: &Path, opening: Opening, data_dir: Option<PathBuf>) -> Self {
        let save_folders =
            SaveFolders::new(folder, Some(folder.join("state/last.ron"))).with_own_speaker_notes_file();
        let files = ScreenFiles {
            begun: Begun::Fresh { nodes: 5, seed: 1 },
            ..ScreenFiles::blank(save_folders.clone(), HostKind::Inline)
        };

        let is_paused = matches!(opening, Opening::New(..));
        let start = Start {
            speed: Some(Speed::Times {
                numerator: 1,
                denominator: 4,
            }),
            first_steps: true,
            is_paused,
            ..Start::default()
        };

        let app = App::showing(
            opening,
            files,
            Some(Arc::new(save_folders)),
            data_dir.map(ClusterDataFolder::from),
            start,
        );
        let mut app = app.unwrap_or_else(|error| panic!("{error}"));
        app.save_automatically(Clock::STOPPED);
        app.catch_up();
        Self { app }
    }

    /// Presses the key with the given name, e.g. `n`, `Enter` or `PgDn`.
    pub(crate) fn press(&mut self, key: &str) -> &mut Self {
        let press = parse_key(key).ok().and_then(keymap::Key::press);
        self.app
            .press_key(press.unwrap_or_else(|| panic!("`{key}` is no key")));
        self
    }

    /// Presses a key, and asserts that it causes no error.
    #[track_caller]
    pub(crate) fn press_without_error(&mut self, key: &str) -> &mut Self {
        self.press(key);
        assert_eq!(self.error(), "", "after `{key}` in\n{}", self.screen());
        self
    }

    /// Presses several keys, whose names are separated by spaces, e.g. `p Enter n`.
    pub(crate) fn press_keys(&mut self, keys: &str) -> &mut Self {
        for key in keys.split_whitespace() {
            self.press(key);
        }
        self
    }

    /// Executes a command such as `crash 2`, without typing it into the palette.
    pub(crate) fn send_command(&mut self, command: &str) -> &mut Self {
        self.app.update(Action::Words(command.to_owned()));
        self
    }

    pub(crate) fn advance_frame(&mut self) {
        self.app.tick(FRAME);
    }

    /// Lets `frames` frames pass. A paused simulation stays paused.
    pub(crate) fn advance_frames(&mut self, frames: usize) -> &mut Self {
        for _ in 0..frames {
            self.advance_frame();
        }
        self
    }

    /// Lets frames pass until the simulation pauses by itself.
    pub(crate) fn wait_until_paused(&mut self) {
        while self.app.runs() {
            self.advance_frame();
        }
    }

    /// Waits until the lecture has played its current note, and asserts that it has caused no error.
    #[track_caller]
    pub(crate) fn watch_note(&mut self) {
        for _ in 0..10_000 {
            if !self.app.is_playing_note() {
                break;
            }
            self.advance_frame();
        }
        assert!(!self.app.is_playing_note(), "still playing:\n{}", self.screen());
        assert_eq!(self.error(), "", "in\n{}", self.screen());
    }

    /// Waits until the course has played its current step.
    ///
    /// Doesn't wait while the course asks the learner to act, because the cluster of the first task
    /// never pauses.
    pub(crate) fn watch_step(&mut self) -> &mut Self {
        self.time_step();
        self
    }

    /// Like `watch_step`, but returns the wall time that the step took.
    pub(crate) fn time_step(&mut self) -> Duration {
        let mut time = Duration::ZERO;
        while self.app.runs() && self.panel().next.is_some() {
            self.advance_frame();
            time += FRAME;
        }
        time
    }

    /// Runs the simulation for `frames` frames, resuming it whenever it stops, and then pauses it.
    pub(crate) fn run_frames(&mut self, frames: usize) -> &mut Self {
        for _ in 0..frames {
            self.send_command("run").advance_frame();
        }
        self.send_command("pause")
    }

    /// Asserts that each text is on the screen. A text may be wrapped over several rows.
    #[track_caller]
    pub(crate) fn assert_shows(&mut self, texts: &[&str]) -> &mut Self {
        for text in texts {
            assert!(
                self.screen_words().contains(text),
                "no `{text}` in\n{}",
                self.screen()
            );
        }
        self
    }

    /// Returns the hash of the run so far. Equal hashes mean equal runs.
    pub(crate) fn trace_hash(&self) -> u128 {
        self.app.cluster().trace_hash
    }

    /// Returns the text of the toast, or an empty string if there is none.
    pub(crate) fn toast(&self) -> String {
        let toast = self.app.frame_input().view.toast.clone();
        toast.map(|toast| toast.text).unwrap_or_default()
    }

    /// Returns the error on the screen. The string is empty if no error is shown.
    pub(crate) fn error(&self) -> &str {
        match &self.app.frame_input().view.toast {
            Some(toast) if toast.is_error => &toast.text,
            Some(_) | None => "",
        }
    }

    /// Returns the panel of the course, which must be open.
    pub(crate) fn panel(&self) -> Panel {
        *self
            .app
            .frame_input()
            .view
            .course
            .clone()
            .expect("the course is open")
    }

    pub(crate) fn draw(&self, width: u16, height: u16) -> Buffer {
        let mut terminal = Terminal::new(TestBackend::new(width, height)).expect("it is in memory");
        let frame = terminal.draw(|frame| self.app.draw(&keymap::help(), frame));
        frame.expect("it is in memory").buffer.clone()
    }

    /// Returns the text of the 80×24 screen.
    pub(crate) fn screen(&self) -> String {
        self.screen_at_size(80, 24)
    }

    /// Returns the text of a screen of the given size, without trailing spaces in its rows.
    pub(crate) fn screen_at_size(&self, width: u16, height: u16) -> String {
        let buffer = self.draw(width, height);

        let mut rows = Vec::new();
        for cells in buffer.content.chunks(usize::from(width)) {
            let row: String = cells.iter().map(Cell::symbol).collect();
            rows.push(row.trim_end().to_owned());
        }
        rows.join("\n")
    }

    /// Returns the words on the screen as one line, without vertical borders.
    pub(crate) fn screen_words(&self) -> String {
        let screen = self.screen().replace(['│', '▌'], " ");
        screen.split_whitespace().collect::<Vec<_>>().join(" ")
    }
}
