//! The screen without a terminal, with its saves in a folder.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use raft_play::machine::KeyValue;
use raft_play::playground::HostKind;
use raft_play::save::Shelf;
use raft_play::save::share::{Begun, Code};
use raft_play::ui::action::Action;
use raft_play::ui::app::{App, Start};
use raft_play::ui::clock::Clock;
use raft_play::ui::desk::{self, Desk};
use raft_play::ui::library::Opened;
use raft_play::ui::narrated::NarratedWorld;
use raft_play::ui::view::Speed;
use raft_play::ui::work::Watcher;

pub struct Screen(pub App<NarratedWorld<KeyValue>>);

fn desk(folder: &Path, seed: u64) -> Desk<Shelf> {
    Desk {
        store: Shelf::new(folder, Some(folder.join("raft-play/last.ron"))),
        host: HostKind::Inline,
        title: None,
        notes: Vec::new(),
        headless: String::new(),
        task: None,
        student: Some("student-1".to_owned()),
        begun: Begun::Fresh { nodes: 5, seed },
        programs: None,
        watcher: Watcher::default(),
    }
}

impl Screen {
    pub fn new(folder: &Path, seed: u64) -> Self {
        let desk = desk(folder, seed);
        Self::showing(desk::begin(&desk.begun, HostKind::Inline).unwrap(), desk)
    }

    /// Like [`new`](Self::new), but as the program starts it. The others use only what is released.
    pub fn of_today(folder: &Path, seed: u64) -> Self {
        let opening = raft_play_screen::state::opening::Opening::New(None, Some(seed));
        let desk = desk(folder, seed);
        let history = Arc::new(desk.store.clone());
        let mut screen = Self(App::showing(opening, (desk, Some(history)), None, Start::default()).unwrap());
        screen.does("pause; speed 1");
        screen
    }

    pub fn load(folder: &Path, name: &str) -> Self {
        let mut screen = Self::new(folder, 0);
        screen.0.update(Action::open(name));
        screen
    }

    pub fn shared(folder: &Path, code: &str) -> Self {
        let mut desk = desk(folder, 0);
        let mut screen = match Code::parse(code).unwrap() {
            Code::Run(run) => Self::showing(desk.open_run(*run, "").unwrap(), desk),
            Code::Commands(shared) => {
                desk.begun = shared.begun;
                let mut screen = Self::showing(desk::begin(&desk.begun, HostKind::Inline).unwrap(), desk);
                screen.0.repeat_script(shared.script);
                screen
            }
            other => panic!("{other:?}"),
        };
        screen.0.catch_up();
        screen
    }

    fn showing(opened: Opened<NarratedWorld<KeyValue>>, desk: Desk<Shelf>) -> Self {
        let start = Start {
            is_paused: true,
            speed: Some(Speed::Times {
                numerator: 1,
                denominator: 1,
            }),
            title: opened.title,
            notes: opened.notes,
            ..Start::default()
        };
        let mut app = App::new(opened.world, Box::new(desk), start);
        app.save_automatically(Clock::STOPPED);
        Self(app)
    }

    /// Runs commands of the palette, with `;` between them. A number lets that many milliseconds pass.
    pub fn does(&mut self, lines: &str) -> &mut Self {
        for line in lines.split(';').map(str::trim) {
            let Ok(mut left) = line.parse::<u64>() else {
                self.0.update(Action::Words(line.to_owned()));
                continue;
            };
            self.0.update(Action::Run);
            while left > 0 {
                self.0.tick(Duration::from_millis(left.min(100)));
                left = left.saturating_sub(100);
            }
            self.0.update(Action::Pause);
        }
        self
    }

    /// Returns the error on the screen, or an empty text.
    pub fn error(&self) -> &str {
        let toast = self.0.scene().view.toast.as_ref();
        toast
            .filter(|toast| toast.is_error)
            .map_or("", |toast| &toast.text)
    }

    pub fn hash(&self) -> u128 {
        self.0.scene().snapshot.trace_hash
    }

    pub fn code(&mut self) -> String {
        self.does("share").0.shared().unwrap().to_owned()
    }
}
