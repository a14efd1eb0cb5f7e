//! Test driver: the application as the program starts it, with its files in memory, controlled by key presses.

pub(crate) mod fixture;
mod store;

use std::sync::Arc;
use std::time::Duration;

use raft_server::machine::KeyValue;
use raft_simulator::playground::{HostKind, Settings, World, WorldOptions};

pub(crate) use self::store::MemoryStore;
use crate::app::{App, Start};
use crate::cluster::simulated::NarratedWorld;
use crate::input::key::{KeyCode, KeyPress, Modifiers};
use crate::state::opening::Opening;
use crate::state::view::Overlay;
use crate::store::begin::blank_desk;

pub(crate) type Played = NarratedWorld<KeyValue>;

pub(crate) fn fresh(nodes: u64, seed: u64) -> Played {
    let world = World::new(WorldOptions {
        nodes,
        seed,
        settings: Settings::default(),
        host: HostKind::Inline,
        data_dir: None,
    });
    NarratedWorld::from_the_start(world.expect("a world in memory starts"))
}

/// An application, controlled by key presses.
pub(crate) struct Keyboard {
    pub(crate) app: App<Played>,
    pub(crate) store: MemoryStore,
}

impl Keyboard {
    /// Creates a cluster that is paused at its start.
    pub(crate) fn new(nodes: u64, seed: u64) -> Self {
        Self::showing(Opening::New(Some(nodes), Some(seed)))
    }

    /// Opens an included scene or task, paused.
    pub(crate) fn opens(name: &str) -> Self {
        Self::showing(Opening::Name(name.to_owned()))
    }

    pub(crate) fn showing(opening: Opening) -> Self {
        let start = Start {
            is_paused: true,
            first_steps: true,
            ..Start::default()
        };
        let store = MemoryStore::default();
        let history = Arc::new(store.clone());
        let app = App::showing(
            opening,
            (blank_desk(store.clone(), HostKind::Inline), Some(history)),
            None,
            start,
        )
        .unwrap();
        Self { app, store }
    }

    /// Creates a cluster and runs it until some time after the first election.
    pub(crate) fn with_leader(nodes: u64, seed: u64) -> Self {
        let mut keyboard = Self::new(nodes, seed);
        keyboard
            .press("Space")
            .type_in(":speed 10")
            .press("Enter")
            .wait(2_000)
            .press("Space a");
        assert_eq!(keyboard.app.scene().snapshot.leaders().len(), 1);
        keyboard
    }

    /// Presses keys. `keys` contains their names in the help, separated by spaces.
    pub(crate) fn press(&mut self, keys: &str) -> &mut Self {
        for name in keys.split(' ') {
            self.press_key(key(name));
        }
        self
    }

    pub(crate) fn press_key(&mut self, key: KeyPress) {
        self.app.press_key(key);
    }

    /// Types a text.
    pub(crate) fn type_in(&mut self, text: &str) -> &mut Self {
        for letter in text.chars() {
            self.press_key(KeyPress::plain(KeyCode::Char(letter)));
        }
        self
    }

    /// Advances the wall clock frame by frame.
    pub(crate) fn wait(&mut self, millis: u64) -> &mut Self {
        for _ in 0..millis.div_ceil(33) {
            self.app.tick(Duration::from_millis(33));
        }
        self
    }

    /// Returns the text of the toast, or the error of the palette.
    pub(crate) fn toast(&self) -> &str {
        let view = self.app.scene().view;
        match (&view.toast, &view.overlay) {
            (Some(toast), _) => &toast.text,
            (None, Some(Overlay::Palette(palette))) => palette.error.as_deref().unwrap_or_default(),
            (None, _) => "",
        }
    }

    pub(crate) fn last_line(&self) -> &str {
        self.app.scene().story.last().map_or("", |line| &line.short)
    }
}

pub(crate) fn key(name: &str) -> KeyPress {
    let code = match name {
        "Space" => KeyCode::Char(' '),
        "Enter" => KeyCode::Enter,
        "Esc" => KeyCode::Esc,
        "Tab" => KeyCode::Tab,
        "Backspace" => KeyCode::Backspace,
        "↑" => KeyCode::Up,
        "↓" => KeyCode::Down,
        "←" => KeyCode::Left,
        "→" => KeyCode::Right,
        "Home" => KeyCode::Home,
        "End" => KeyCode::End,
        "F5" => KeyCode::F(5),
        "PgUp" => KeyCode::PageUp,
        "PgDn" => KeyCode::PageDown,
        letter => match letter.strip_prefix("Ctrl-") {
            Some(letter) => {
                let letter = letter.chars().next().unwrap().to_ascii_lowercase();
                return KeyPress {
                    code: KeyCode::Char(letter),
                    modifiers: Modifiers::CONTROL,
                };
            }
            None => KeyCode::Char(letter.chars().next().unwrap()),
        },
    };
    KeyPress::plain(code)
}
