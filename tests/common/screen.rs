//! Extends the screen's test driver with a student's start options, and with scripts.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use raft_play::playground::HostKind;
use raft_play_files::save::SaveFolders;
use raft_play_screen::app::{App, Start};
use raft_play_screen::cluster::clock::Clock;
use raft_play_screen::cluster::speed::Speed;
use raft_play_screen::state::action::Action;
use raft_play_screen::state::opening::Opening;
use raft_play_screen::store::files::ScreenFiles;

use super::learner::Learner;

impl Learner {
    pub fn with_seed(folder: &Path, seed: u64) -> Self {
        Self::showing(folder, Opening::New(None, Some(seed)))
    }

    /// Starts a cluster of this size. The command `nodes` would draw a random seed.
    pub fn with_nodes(folder: &Path, nodes: u64, seed: u64) -> Self {
        Self::showing(folder, Opening::New(Some(nodes), Some(seed)))
    }

    pub fn load(folder: &Path, name: &str) -> Self {
        let mut screen = Self::with_seed(folder, 0);
        screen.app.update(Action::open(name));
        screen
    }

    pub fn shared(folder: &Path, code: &str) -> Self {
        let mut screen = Self::showing(folder, Opening::Code(code.to_owned()));
        screen.app.catch_up();
        screen
    }

    /// Starts the screen as the program does, paused.
    fn showing(folder: &Path, opening: Opening) -> Self {
        let save_folders =
            SaveFolders::new(folder, Some(folder.join("raft-play/last.ron"))).with_own_speaker_notes_file();
        let history = Arc::new(save_folders.clone());
        let files = ScreenFiles {
            student: Some("student-1".to_owned()),
            ..ScreenFiles::blank(save_folders, HostKind::Inline)
        };
        let start = Start {
            is_paused: true,
            speed: Some(Speed::Times {
                numerator: 1,
                denominator: 1,
            }),
            ..Start::default()
        };

        let mut app = App::showing(opening, files, Some(history), None, start).unwrap();
        app.save_automatically(Clock::STOPPED);
        Self { app }
    }

    /// Runs commands of the palette, with `;` between them. A number lets that many milliseconds pass.
    pub fn does(&mut self, lines: &str) -> &mut Self {
        for line in lines.split(';').map(str::trim) {
            let Ok(mut left) = line.parse::<u64>() else {
                self.send_command(line);
                continue;
            };
            self.app.update(Action::Run);
            while left > 0 {
                self.app.tick(Duration::from_millis(left.min(100)));
                left = left.saturating_sub(100);
            }
            self.app.update(Action::Pause);
        }
        self
    }

    pub fn code(&mut self) -> String {
        self.does("share").app.shared().unwrap().to_owned()
    }
}
