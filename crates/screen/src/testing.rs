//! Test driver. Starts the application as the program does, but with its files in memory, and
//! controls it with key presses.

pub(crate) mod fixture;
mod store;

use std::sync::Arc;
use std::time::Duration;

use raft_server::machine::KeyValue;
use raft_simulator::playground::{HostKind, Settings, Simulation, World, WorldOptions};

pub(crate) use self::store::MemoryStore;
use crate::app::{App, Start};
use crate::cluster::backend::ClusterBackend;
use crate::cluster::simulated::NarratedWorld;
use crate::input::key::{KeyCode, KeyPress, Modifiers};
use crate::state::action::{Action, Place, Size};
use crate::state::opening::Opening;
use crate::state::view::Overlay;
use crate::store::files::ScreenFiles;

/// Wall-clock time between two frames.
const FRAME_MILLIS: u64 = 33;

/// Returns the options of an in-memory cluster with the default settings.
pub(crate) fn world_options(nodes: u64, seed: u64) -> WorldOptions {
    WorldOptions {
        nodes,
        seed,
        settings: Settings::default(),
        host: HostKind::Inline,
        data_dir: None,
    }
}

/// Creates a simulated cluster with a narrator, but without an application around it.
pub(crate) fn new_world(nodes: u64, seed: u64) -> ClusterBackend {
    let world = World::<KeyValue>::new(world_options(nodes, seed)).map(Simulation::from);
    NarratedWorld::from_the_start(world.expect("a world in memory starts")).into()
}

/// The application under test and its files. The methods simulate a user's input.
pub(crate) struct Keyboard {
    pub(crate) app: App,
    pub(crate) store: MemoryStore,
}

impl Keyboard {
    /// Creates a cluster that is paused at its start.
    pub(crate) fn new(nodes: u64, seed: u64) -> Self {
        Self::from_opening(Opening::New(Some(nodes), Some(seed)))
    }

    /// Opens an included scene or task, paused.
    pub(crate) fn open_by_name(name: &str) -> Self {
        Self::from_opening(Opening::Name(name.to_owned()))
    }

    /// Starts the application, paused, with the cluster, lecture or course that `opening` names.
    pub(crate) fn from_opening(opening: Opening) -> Self {
        let start = Start {
            is_paused: true,
            first_steps: true,
            ..Start::default()
        };
        let store = MemoryStore::default();
        let history = Arc::new(store.clone());
        let app = App::showing(
            opening,
            ScreenFiles::blank(store.clone(), HostKind::Inline),
            Some(history),
            None,
            start,
        )
        .unwrap();
        Self { app, store }
    }

    /// Creates a cluster, runs it until some time after the first election, and pauses it.
    pub(crate) fn with_leader(nodes: u64, seed: u64) -> Self {
        let mut keyboard = Self::new(nodes, seed);
        keyboard
            .press("Space")
            .type_text(":speed 10")
            .press("Enter")
            .wait(2_000)
            .press("Space a");
        assert_eq!(keyboard.app.cluster().leaders().len(), 1);
        keyboard
    }

    /// Presses a sequence of keys, e.g. `Esc 1 p Enter`. The names are those in the help.
    pub(crate) fn press(&mut self, keys: &str) -> &mut Self {
        for name in keys.split(' ') {
            self.press_key(key_press_from_name(name));
        }
        self
    }

    pub(crate) fn press_key(&mut self, key: KeyPress) {
        self.app.press_key(key);
    }

    /// Presses the key of each character in `text`.
    pub(crate) fn type_text(&mut self, text: &str) -> &mut Self {
        for character in text.chars() {
            self.press_key(KeyPress::plain(KeyCode::Char(character)));
        }
        self
    }

    /// Opens the palette with `:`, types a command such as `crash 1`, and presses `Enter`.
    pub(crate) fn type_command(&mut self, line: &str) {
        self.press(":").type_text(line).press("Enter");
    }

    /// Runs a command such as `crash 1` without opening the palette, as a key binding does.
    pub(crate) fn run_command(&mut self, line: &str) {
        self.app.update(Action::Words(line.to_owned()));
    }

    /// Runs each command, and ignores refusals.
    pub(crate) fn run_commands(&mut self, lines: &[&str]) {
        for line in lines {
            self.run_command(line);
        }
    }

    /// Presses and releases the mouse button on a cell.
    pub(crate) fn click(&mut self, place: Place) {
        self.app.update(Action::Press(place));
        self.app.update(Action::Release(place));
    }

    /// Tells the application the size of its terminal.
    pub(crate) fn resize(&mut self, width: u16, height: u16) {
        self.app.update(Action::Resize(Size { width, height }));
    }

    /// Advances the wall clock frame by frame, for at least `millis` milliseconds.
    pub(crate) fn wait(&mut self, millis: u64) -> &mut Self {
        for _ in 0..millis.div_ceil(FRAME_MILLIS) {
            self.app.tick(Duration::from_millis(FRAME_MILLIS));
        }
        self
    }

    /// Returns the text of the toast, or else the palette's error, or else an empty string.
    pub(crate) fn toast(&self) -> &str {
        let view = self.app.frame_input().view;
        match (&view.toast, &view.overlay) {
            (Some(toast), _) => &toast.text,
            (None, Some(Overlay::Palette(palette))) => palette.error.as_deref().unwrap_or_default(),
            (None, _) => "",
        }
    }

    /// Returns the short text of the newest story line, or an empty string if there is none.
    pub(crate) fn last_story_line(&self) -> &str {
        self.app.frame_input().story.last().map_or("", |line| &line.short)
    }
}

/// Parses the name of a key, e.g. `x`, `Enter`, `↑` or `Ctrl-C`.
pub(crate) fn key_press_from_name(name: &str) -> KeyPress {
    if let Some(letter) = name.strip_prefix("Ctrl-") {
        let letter = letter.chars().next().unwrap().to_ascii_lowercase();
        return KeyPress {
            code: KeyCode::Char(letter),
            modifiers: Modifiers::CONTROL,
        };
    }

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
        _ => KeyCode::Char(name.chars().next().unwrap()),
    };
    KeyPress::plain(code)
}
