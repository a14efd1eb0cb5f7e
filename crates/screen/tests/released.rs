//! Tests `App::new` with another program's `Library`. The playground itself never uses this API.

#![expect(deprecated, reason = "the released forms must keep working")]

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;

use raft_play_files::lecture::{Lecture, SpeakerNotes};
use raft_play_files::save::{self, Save};
use raft_play_screen::app::{App, Start};
use raft_play_screen::cluster::session::{Playable, Recording};
use raft_play_screen::cluster::simulated::NarratedWorld;
use raft_play_screen::export::animation::Shot;
use raft_play_screen::state::action::{Action, Size};
use raft_play_screen::state::overlay::TaskProgress;
use raft_play_screen::state::view::{OpenRow, PaneInput};
use raft_play_screen::store::library::{Library, Opened, Overwrite, Refusal};
use raft_server::machine::KeyValue;
use raft_simulator::playground::{Command, HostKind, Settings, World, WorldOptions};

use raft_consensus::types::VirtualTime;

type Cluster = NarratedWorld<KeyValue>;

/// Keeps saves in memory, and logs each call that has an effect.
#[derive(Default)]
struct ForeignLibrary {
    saves: BTreeMap<String, Save>,
    calls: Rc<RefCell<String>>,
}

impl ForeignLibrary {
    fn log_call(&self, call: impl std::fmt::Display) {
        writeln!(self.calls.borrow_mut(), "  {call}").unwrap();
    }
}

fn start_cluster(nodes: u64) -> Cluster {
    let options = WorldOptions {
        nodes,
        seed: 1,
        settings: Settings::default(),
        host: HostKind::Inline,
        data_dir: None,
    };
    NarratedWorld::from_the_start(World::new(options).unwrap())
}

fn restore_save(save: Save) -> Opened<Cluster> {
    let world = World::restore(save.image, HostKind::Inline, None).unwrap();
    Opened {
        world: NarratedWorld::from_here(world),
        title: save.title,
        notes: save.notes,
    }
}

impl Library<Cluster> for ForeignLibrary {
    fn list(&self) -> Vec<OpenRow> {
        self.log_call("list");
        let row = |name: &String| OpenRow {
            name: name.clone(),
            title: String::new(),
            origin: String::new(),
        };
        self.saves.keys().map(row).collect()
    }

    fn preview(&self, name: &str) -> Vec<String> {
        self.log_call(format_args!("preview {name}"));
        Vec::new()
    }

    fn open(&mut self, name: &str) -> Result<Opened<Cluster>, String> {
        self.log_call(format_args!("open {name}"));
        let save = self.saves.get(name).cloned();
        let save = save.or_else(|| save::shipped(name)?.ok());
        save.map(restore_save).ok_or_else(|| format!("no save {name}"))
    }

    fn new_cluster(&mut self, nodes: u64) -> Result<Opened<Cluster>, String> {
        self.log_call(format_args!("new_cluster {nodes}"));
        Ok(Opened {
            world: start_cluster(nodes),
            title: None,
            notes: Vec::new(),
        })
    }

    fn open_state(&mut self, save: Save) -> Result<Opened<Cluster>, String> {
        self.log_call("open_state");
        Ok(restore_save(save))
    }

    fn save(&mut self, world: &mut Cluster, name: &str, overwrite: Overwrite) -> Result<PathBuf, Refusal> {
        self.log_call(format_args!("save {name} {overwrite:?}"));
        if self.saves.contains_key(name) && overwrite == Overwrite::No {
            return Err(Refusal::Exists(name.into()));
        }

        let save = self.current(world).unwrap();
        self.saves.insert(name.to_owned(), save);
        Ok(name.into())
    }

    fn save_last(&mut self, _: &mut Cluster) -> Result<PathBuf, String> {
        self.log_call("save_last");
        Ok("last".into())
    }

    fn current(&mut self, world: &mut Cluster) -> Option<Save> {
        Some(Save {
            title: None,
            notes: Vec::new(),
            image: world.world_mut().image().ok()?,
            then: Vec::new(),
            solution: None,
        })
    }

    fn save_previous(&mut self, _: &Save) -> Result<(), String> {
        self.log_call("save_previous");
        Ok(())
    }

    fn script(&mut self, name: &str, recording: Recording<'_>) -> Result<PathBuf, Refusal> {
        self.log_call(format_args!("script {name} of {}", recording.commands.len()));
        Ok(name.into())
    }

    fn share(&mut self, recording: Recording<'_>) -> Result<String, String> {
        self.log_call("share");
        match recording.commands.len() {
            0 | 1 => Ok("run".to_owned()),
            _ => Err("too large".to_owned()),
        }
    }

    fn share_state(&mut self, _: &mut Cluster) -> Result<String, String> {
        self.log_call("share_state");
        Ok("state".to_owned())
    }

    fn write(&mut self, name: &str, text: &str) -> Result<PathBuf, Refusal> {
        self.log_call(format_args!("write {name} {text:?}"));
        Ok(name.into())
    }

    fn lamport(
        &mut self,
        name: &str,
        _: Recording<'_>,
        (from, to): (VirtualTime, VirtualTime),
    ) -> Result<PathBuf, Refusal> {
        self.log_call(format_args!("lamport {name} {from} {to}"));
        Err(Refusal::Exists(name.into()))
    }

    fn record(&mut self, name: &str, _: Recording<'_>, shot: Shot) -> Result<PathBuf, Refusal> {
        self.log_call(format_args!("record {name} {} {}", shot.from, shot.to));
        Err(Refusal::Failed("no film".to_owned()))
    }

    fn export(&mut self, name: &str, input: &PaneInput<'_>, size: Size) -> Result<PathBuf, Refusal> {
        self.log_call(format_args!(
            "export {name} of {} at {size:?}",
            input.snapshot.nodes.len()
        ));
        Ok(name.into())
    }

    fn permits(&self, command: &Command, earlier_commands: usize) -> Result<(), String> {
        self.log_call(format_args!("permits after {earlier_commands}"));
        match command {
            Command::Freeze(_) => Err("not here".to_owned()),
            _ => Ok(()),
        }
    }

    fn grade(&mut self, recording: Recording<'_>) -> Result<TaskProgress, String> {
        self.log_call("grade");
        Ok(TaskProgress {
            summary: format!("{} commands", recording.commands.len()),
            ..TaskProgress::default()
        })
    }

    fn answer(&mut self, question: usize, text: &str) -> Result<String, String> {
        self.log_call(format_args!("answer {question} {text}"));
        Ok("kept".to_owned())
    }

    fn keep_course_progress(&mut self, _: &str) -> Result<(), String> {
        self.log_call("keep_course_progress");
        Ok(())
    }

    fn inform_speaker(&mut self, _: &SpeakerNotes) -> Result<(), String> {
        self.log_call("inform_speaker");
        Ok(())
    }
}

/// Creates the app without a `W: 'static` bound. Programs that are generic in this way must keep
/// compiling.
fn new_app<W: Playable>(world: W, library: Box<dyn Library<W>>) -> App<W> {
    App::new(world, library, Start::default())
}

/// Runs a fixed session, and returns its transcript: each command, the calls to the library that it
/// causes, and its toast.
fn record_session() -> String {
    const COMMANDS: &str = "write x=1; save mine; save mine; script s.ron; share c.txt; crash 2; freeze 1; \
        share c.txt; lamport l.svg 0.1..0.2; record r.svg 0.1..0.2; export e.svg; grade; answer 2 yes; \
        open missing; open mine; undo; new 4; logs 1 1 / 1 / 1; save notes.md; learn; open election";

    let library = ForeignLibrary::default();
    let calls = Rc::clone(&library.calls);
    let mut app = new_app(start_cluster(3), Box::new(library));
    app.update(Action::Words("speed 1".to_owned()));
    (0..10).for_each(|_| app.tick(Duration::from_millis(50)));

    let log_line = |text: String| writeln!(calls.borrow_mut(), "{text}").unwrap();
    for line in COMMANDS.split("; ") {
        log_line(format!(":{line}"));
        app.update(Action::Words(line.to_owned()));

        let view = app.scene().view;
        if let Some(toast) = &view.toast {
            log_line(format!("  > {}", toast.text));
        }
        if view.overlay.is_some() {
            app.update(Action::Back);
        }
    }

    log_line("the rest".to_owned());
    assert_eq!(app.saves().len(), 1);
    app.begin_lecture(Lecture::listed("election,split-vote").unwrap(), (2, 1))
        .unwrap();
    app.begin_course(Some((1, 1))).unwrap();
    app.begin_quiz(Some(7), 2).unwrap();
    app.begin_logs(&"1 / 1".parse().unwrap()).unwrap();
    log_line(app.leave().unwrap());
    calls.take()
}

/// The expected transcript comes from release 0.1.5, whose messages call a lecture a lesson.
#[test]
fn a_foreign_library_gets_the_calls_of_the_last_release() {
    let calls = record_session();
    let expected = include_str!("released/calls.txt").replace("> A lesson", "> A lecture");
    assert_eq!(
        calls.lines().collect::<Vec<_>>(),
        expected.lines().collect::<Vec<_>>()
    );
}
