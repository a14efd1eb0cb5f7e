//! Test driver: an application with a real cluster and in-memory files, controlled by key presses.

pub(crate) mod fixture;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;

use crate::app::{App, Start};
use crate::cluster::session::Recording;
use crate::cluster::simulated::NarratedWorld;
use crate::input::key::{KeyCode, KeyPress, Modifiers};
use crate::machine::KeyValue;
use crate::playground::{Command, HostKind, Settings, TimedCommand, World, WorldImage, WorldOptions};
use crate::save::Save;
use crate::state::action::Size;
use crate::state::overlay::TaskProgress;
use crate::state::view::{OpenRow, Overlay, Scene};
use crate::store::library::{Library, Opened, Overwrite, Refusal};
use crate::types::VirtualTime;

pub(crate) type Played = NarratedWorld<KeyValue>;

/// The content of a [`MemoryLibrary`].
#[derive(Default)]
pub(crate) struct Shelf {
    pub(crate) saves: BTreeMap<String, WorldImage>,
    pub(crate) scripts: BTreeMap<String, Vec<TimedCommand>>,
    pub(crate) pictures: Vec<String>,
    /// A command that is refused, as if a task didn't permit it.
    pub(crate) forbidden: Option<Command>,
    pub(crate) answers: BTreeMap<usize, String>,
    pub(crate) texts: BTreeMap<String, String>,
    pub(crate) drawn: Vec<(VirtualTime, VirtualTime)>,
    /// True if every run is too long for a share code.
    pub(crate) is_crowded: bool,
}

/// A library that stores all files in memory.
#[derive(Clone, Default)]
pub(crate) struct MemoryLibrary(pub(crate) Rc<RefCell<Shelf>>);

impl Library<Played> for MemoryLibrary {
    fn list(&self) -> Vec<OpenRow> {
        let held = self.0.borrow();
        let row = |name: &String| OpenRow {
            name: name.clone(),
            title: "a save".to_owned(),
            origin: "memory".to_owned(),
        };
        held.saves.keys().map(row).collect()
    }

    fn preview(&self, name: &str) -> Vec<String> {
        vec![format!("what {name} holds")]
    }

    fn open(&mut self, name: &str) -> Result<Opened<Played>, String> {
        let image = self.0.borrow().saves.get(name).cloned();
        let image = image.ok_or_else(|| format!("there is no save `{name}`"))?;
        let world = World::restore(image, HostKind::Inline, None).map_err(|error| error.to_string())?;
        Ok(Opened {
            world: NarratedWorld::from_here(world),
            title: None,
            notes: ["Look at it", "Run it"].map(Into::into).to_vec(),
        })
    }

    fn new_cluster(&mut self, nodes: u64) -> Result<Opened<Played>, String> {
        Ok(Opened {
            world: fresh(nodes, 1),
            title: None,
            notes: Vec::new(),
        })
    }

    fn save(&mut self, world: &mut Played, name: &str, overwrite: Overwrite) -> Result<PathBuf, Refusal> {
        let path = PathBuf::from("/memory").join(name);
        let mut held = self.0.borrow_mut();
        if held.saves.contains_key(name) && overwrite == Overwrite::No {
            return Err(Refusal::Exists(path));
        }
        let image = world.world_mut().image();
        held.saves.insert(
            name.to_owned(),
            image.map_err(|error| Refusal::Failed(error.to_string()))?,
        );
        Ok(path)
    }

    fn save_last(&mut self, world: &mut Played) -> Result<PathBuf, String> {
        match self.save(world, "last", Overwrite::Yes) {
            Ok(path) => Ok(path),
            Err(Refusal::Exists(path)) => Err(path.display().to_string()),
            Err(Refusal::Failed(sentence)) => Err(sentence),
        }
    }

    fn current(&mut self, world: &mut Played) -> Option<Save> {
        Some(Save {
            title: None,
            notes: Vec::new(),
            image: world.world_mut().image().ok()?,
            then: Vec::new(),
            solution: None,
        })
    }

    fn save_previous(&mut self, save: &Save) -> Result<(), String> {
        let mut held = self.0.borrow_mut();
        held.saves.insert("previous".to_owned(), save.image.clone());
        Ok(())
    }

    fn script(&mut self, name: &str, recording: Recording<'_>) -> Result<PathBuf, Refusal> {
        self.0
            .borrow_mut()
            .scripts
            .insert(name.to_owned(), recording.commands.to_vec());
        Ok(PathBuf::from(name))
    }

    fn share_state(&mut self, _: &mut Played) -> Result<String, String> {
        Ok("code of a moment".to_owned())
    }

    fn share(&mut self, recording: Recording<'_>) -> Result<String, String> {
        if self.0.borrow().is_crowded {
            return Err("too large".to_owned());
        }
        Ok(format!("code of {}", recording.commands.len()))
    }

    fn write(&mut self, name: &str, text: &str) -> Result<PathBuf, Refusal> {
        let texts = &mut self.0.borrow_mut().texts;
        texts.insert(name.to_owned(), text.to_owned());
        Ok(PathBuf::from(name))
    }

    fn lamport(
        &mut self,
        name: &str,
        _: Recording<'_>,
        stretch: (VirtualTime, VirtualTime),
    ) -> Result<PathBuf, Refusal> {
        self.0.borrow_mut().drawn.push(stretch);
        Ok(PathBuf::from(name))
    }

    fn permits(&self, command: &Command, _: usize) -> Result<(), String> {
        match &self.0.borrow().forbidden {
            Some(forbidden) if forbidden == command => Err("that is forbidden here".to_owned()),
            Some(_) | None => Ok(()),
        }
    }

    fn grade(&mut self, recording: Recording<'_>) -> Result<TaskProgress, String> {
        Ok(TaskProgress {
            summary: format!("{} commands until {}", recording.commands.len(), recording.until),
            ..TaskProgress::default()
        })
    }

    fn answer(&mut self, question: usize, text: &str) -> Result<String, String> {
        self.0.borrow_mut().answers.insert(question, text.to_owned());
        Ok("kept".to_owned())
    }

    fn export(&mut self, name: &str, _: &Scene<'_>, _: Size) -> Result<PathBuf, Refusal> {
        self.0.borrow_mut().pictures.push(name.to_owned());
        Ok(PathBuf::from(name))
    }
}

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
    pub(crate) library: MemoryLibrary,
}

impl Keyboard {
    /// Creates a cluster that is paused at its start.
    pub(crate) fn new(nodes: u64, seed: u64) -> Self {
        let start = Start {
            is_paused: true,
            first_steps: true,
            ..Start::default()
        };
        Self::at(fresh(nodes, seed), start)
    }

    /// Creates an application that shows this cluster.
    pub(crate) fn at(world: Played, start: Start) -> Self {
        let library = MemoryLibrary::default();
        let app = App::new(world, Box::new(library.clone()), start);
        Self { app, library }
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
