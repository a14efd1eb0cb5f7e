//! Saves, share codes, scripts, tasks and images. The host only stores the files, see [`Store`].

mod automatic;
mod homework;
pub(crate) mod machine;
mod opener;
#[doc(hidden)]
pub mod runs;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use raft_play_files::__private::Export;
use ratatui::Terminal;
use ratatui::backend::TestBackend;

pub use self::homework::Homework;
use self::homework::briefing;
use self::machine::{MachineStore, StoreFor};
use super::begin::{arguments, begin_with, opened};
pub use super::begin::{begin, headless};
pub use super::host::Store;
use super::library::{Library, Opened, Overwrite, Refusal, Repeat};
use super::open::Opener as _;
use super::preview::preview_of;
use crate::cluster::progress::Watcher;
use crate::cluster::session::Recording;
use crate::cluster::session::Session;
use crate::cluster::simulated::NarratedWorld;
use crate::draw;
use crate::export::animation::{self, Shot};
use crate::export::picture;
use crate::homework as tasks;
use crate::input::keymap;
use crate::lecture::{Lecture, SpeakerNotes};
use crate::lesson::{CommandKind, Step};
use crate::machine::{Inspect, KeyValue};
use crate::played;
use crate::playground::{Command, HostKind, ProgramSource, TRACE_VERSION};
use crate::save::script::{SCRIPT_BYTES_MAX, Script, check_student};
use crate::save::share::{Begun, Shared};
use crate::save::shelf::LAST;
use crate::save::{Fingerprint, Past, SCENES, Save, SavedRun, revision};
use crate::state::action::Size;
use crate::state::assignment::Assignment;
use crate::state::opening::TASK;
use crate::state::overlay::TaskProgress;
use crate::state::view::{OpenRow, Scene};
use crate::types::VirtualTime;

/// The cluster of a desk with the store `S`.
type Simulated<S> = NarratedWorld<<S as MachineStore>::Machine>;

/// A [`Library`] that works with any [`Store`].
#[derive(Debug)]
pub struct Desk<S> {
    /// Stores the files.
    pub store: S,
    /// How the servers of opened saves are run.
    pub host: HostKind,
    /// The title of the cluster. It is written to the cluster's saves.
    pub title: Option<String>,
    /// The notes of the cluster. They are written to the cluster's saves.
    pub notes: Vec<Step>,
    /// The command that runs the same cluster from its beginning without a screen. Scripts contain
    /// it in a comment.
    pub headless: String,
    /// The current task.
    pub task: Option<Homework>,
    /// The user's name. Tasks that are opened get a variant for it.
    pub student: Option<String>,
    /// The starting point of the run.
    pub begun: Begun,
    /// The user's programs, if there are any. They run in new clusters, but never in saves.
    pub programs: Option<Arc<dyn ProgramSource>>,
    /// Reports the progress of long work and can stop it.
    pub watcher: Watcher,
}

fn script_of(recording: Recording<'_>) -> Script {
    Script {
        trace: Some(TRACE_VERSION),
        until: Some(recording.until),
        after: Some(recording.events),
        commands: recording.commands.to_vec(),
        ..Script::default()
    }
}

impl<S: MachineStore> Desk<S> {
    /// Opens a save. The tuple contains the starting point of the run, and the command that runs it
    /// without a screen.
    fn show(
        &mut self,
        save: Save,
        (begun, headless): (Begun, String),
        task: Option<Homework>,
    ) -> Result<Opened<Simulated<S>>, String> {
        let opened = opened(save, self.host)?;
        (self.begun, self.headless, self.task) = (begun, headless, task);
        (self.title, self.notes) = (opened.title.clone(), opened.notes.clone());
        Ok(opened)
    }

    /// Starts the run again from its starting point.
    fn begin(&self, begun: &Begun, host: HostKind) -> Result<Opened<Simulated<S>>, String> {
        let programs = match (begun, &self.programs) {
            (Begun::Fresh { nodes, .. }, Some(programs)) => programs.start(*nodes)?,
            _ => BTreeMap::new(),
        };
        begin_with(begun, programs, host)
    }

    /// Returns the options that name the programs of the current cluster, or `None` if it has none.
    fn program_options(&self) -> Option<String> {
        let programs = self.programs.as_ref()?;
        matches!(self.begun, Begun::Fresh { .. }).then(|| programs.options())
    }

    /// Returns the command that starts the same cluster on the screen.
    fn command_line(&self) -> String {
        let (program, start) = (&played().program, arguments(&self.begun));
        match self.begun {
            Begun::Fresh { .. } => format!("{program} {start}{}", self.program_options().unwrap_or_default()),
            Begun::Shipped(_) | Begun::Save(_) => format!("{program} --load {start}"),
        }
    }

    fn save_of(&self, world: &mut Simulated<S>) -> Result<Save, String> {
        let solution = self.task.as_ref().map(|homework| Box::new(homework.solution()));
        // The notes of a task follow from the task.
        let notes = solution.is_none().then(|| self.notes.clone());
        Ok(Save {
            title: self.title.clone(),
            notes: notes.unwrap_or_default(),
            image: world.world_mut().image().map_err(|error| error.to_string())?,
            then: world.agenda().cloned().collect(),
            solution,
        })
    }

    fn open_task(&mut self, save: Save, homework: Homework) -> Result<Opened<Simulated<S>>, String> {
        let begun = Begun::of("", &save);
        let headless = format!(
            "raft-play grade {} {}",
            homework.source(),
            homework.task.solution_file()
        );
        let student = homework.student().map(str::to_owned);
        let opened = self.show(save, (begun, headless), Some(homework))?;
        self.student = student.or(self.student.take());
        Ok(opened)
    }
}

impl<S: MachineStore> Desk<S> {
    fn start_of(&self, past: &Past) -> Option<Begun> {
        let of_task = self
            .task
            .as_ref()
            .map(|homework| Begun::Save(Box::new(homework.start())));
        of_task.or_else(|| past.start.clone())
    }

    fn write_script(
        &mut self,
        name: &str,
        recording: Recording<'_>,
        state: Option<Fingerprint>,
    ) -> Result<PathBuf, Refusal> {
        let path = checked(self.store.files().path(name, "ron"), Export::Text)?;
        let mut script = script_of(recording);
        let earlier = self.task.as_ref().and_then(|homework| {
            let earlier = self.store.files().script(&path);
            earlier.filter(|earlier| homework.replaces(earlier))
        });
        let text = if let Some(homework) = &mut self.task {
            script = state.into_iter().fold(homework.script(script), Script::reaching);
            if let Some(earlier) = &earlier {
                homework
                    .confirm_replacing(earlier, &script)
                    .map_err(Refusal::Failed)?;
            }
            tasks::Solution::of(&homework.task, script).text(&homework.comment(&path))
        } else {
            if let Begun::Shipped(scene) = &self.begun {
                script.revision = Some(SCENES.split(scene).1).filter(|number| *number != revision::SECOND);
            }
            script.text_up_to(&self.how_to_run(recording, &path), SCRIPT_BYTES_MAX)
        };
        let text = text.map_err(|error| Refusal::Failed(format!("the script was not saved: {error}")))?;
        // The user can correct a solution and save it again. Other files are never replaced.
        let overwrite = if earlier.is_some() {
            Overwrite::Yes
        } else {
            Overwrite::No
        };
        self.store.files_mut().write(&path, &text, overwrite)
    }

    fn how_to_run(&self, recording: Recording<'_>, path: &Path) -> String {
        let seconds = |at: VirtualTime| at.nanos() / 1_000_000_000 + 1;
        format!(
            "To run it again: {} --for {}s --commands {}",
            self.headless,
            seconds(
                recording
                    .commands
                    .last()
                    .map_or_else(Default::default, |timed| timed.at)
            ),
            path.display()
        )
    }
}

/// The methods of [`Library`]. One general implementation would do, but the released one must stay as it is.
macro_rules! library_for {
    ($machine:ty) => {
        fn new_cluster(&mut self, nodes: u64) -> Result<Opened<NarratedWorld<$machine>>, String> {
            let seed = self.store.files().seed();
            self.open_start(Begun::Fresh { nodes, seed })
        }

        fn list(&self) -> Vec<OpenRow> {
            let saves = self.store.files().list().into_iter();
            let tasks = tasks::shipped_names().filter(|_| !played().is_own());
            let tasks = tasks.map(|name| OpenRow {
                name: format!("{TASK}{name}"),
                title: tasks::named(name).map_or_else(|error| error.to_string(), |task| task.title),
                origin: "exercise".to_owned(),
            });
            saves.chain(tasks).collect()
        }

        fn preview(&self, name: &str) -> Vec<String> {
            if let Some(task) = name.strip_prefix(TASK) {
                return tasks::named(task).map_or_else(
                    |error| vec![error.to_string()],
                    |found| {
                        preview_of::<$machine>(Save {
                            notes: briefing(&found),
                            ..found.start
                        })
                    },
                );
            }
            if self.store.files().is_large(name) {
                return vec!["a large save, without a preview".to_owned()];
            }
            let save = self.store.files().load(name).and_then(|save| {
                let notes = Homework::saved_in(&save)?.map(|homework| briefing(&homework.task));
                Ok(match notes {
                    Some(notes) => Save { notes, ..save },
                    None => save,
                })
            });
            save.map_or_else(|error| vec![error], preview_of::<$machine>)
        }

        fn open(&mut self, name: &str) -> Result<Opened<NarratedWorld<$machine>>, String> {
            self.open_named(name).map(|(opened, _)| opened)
        }

        fn peek(&mut self, name: &str) -> Result<Opened<NarratedWorld<$machine>>, String> {
            let start = (self.begun.clone(), self.headless.clone());
            let texts = (self.title.clone(), self.notes.clone());
            let homework = (self.task.take(), self.student.clone());
            let opened = self.open(name);
            (
                (self.begun, self.headless),
                (self.title, self.notes),
                (self.task, self.student),
            ) = (start, texts, homework);
            opened
        }

        fn begin_past(&self, past: &Past) -> Result<NarratedWorld<$machine>, String> {
            let start = self
                .start_of(past)
                .ok_or("this program does not have its task")?;
            Ok(begin_with(&start, BTreeMap::new(), HostKind::Inline)?.world)
        }

        fn adopt_past(&mut self, past: Option<&Past>) {
            let Some(start) = past.and_then(|past| self.start_of(past)) else {
                // Grading repeats a solution from the start, so it can't continue from a stored state.
                self.task = None;
                return;
            };
            if self.task.is_none() {
                self.headless = headless(&start);
            }
            // The programs of the user run only in new clusters.
            self.begun = match (&start, &self.programs) {
                (Begun::Fresh { .. }, Some(_)) => {
                    let save = begin_with(&start, BTreeMap::new(), HostKind::Inline)
                        .and_then(|mut opened| self.save_of(&mut opened.world));
                    save.map_or(start, |save| Begun::Save(Box::new(save)))
                }
                _ => start,
            };
        }

        fn save(
            &mut self,
            world: &mut NarratedWorld<$machine>,
            name: &str,
            overwrite: Overwrite,
        ) -> Result<PathBuf, Refusal> {
            let run = self.run_of(world).map_err(Refusal::Failed)?;
            self.store.files_mut().save_run(name, &run, overwrite)
        }

        fn save_last(&mut self, world: &mut NarratedWorld<$machine>) -> Result<PathBuf, String> {
            if self
                .programs
                .as_ref()
                .is_some_and(|programs| programs.is_recording())
            {
                return Err("this is the log of another program. The same command opens it again".to_owned());
            }
            if self.program_options().is_some() {
                let again = self.command_line();
                return Err(format!(
                    "a save can't contain your programs. To start again: {again}"
                ));
            }
            let run = self.run_of(world)?;
            self.store_last(&run)
        }

        fn saves_last(&self) -> bool {
            self.program_options().is_none()
        }

        fn has_last(&self) -> bool {
            self.store.files().load_automatic(LAST).is_some()
        }

        fn farewell(&self) -> String {
            let Some(saved) = self
                .task
                .as_ref()
                .and_then(|homework| Some((homework, homework.saved.as_ref()?)))
            else {
                let program = &played().program;
                return match self.last() {
                    Ok((name, _)) if name != LAST => {
                        format!(
                            "`last` can't be read, and stays as it is. To continue: {program} --load {name}"
                        )
                    }
                    Ok(_) | Err(_) => format!("To continue: {program} --load last"),
                };
            };
            let (homework, solution) = saved;
            let is_it = |name: &String| {
                let save = self.store.files().load(name);
                save.is_ok_and(|save| save.solution.as_deref() == Some(solution))
            };
            let name = homework.names().find(is_it);
            format!(
                "To continue your task: raft-play --load {}",
                name.as_deref().unwrap_or("last")
            )
        }

        fn current(&mut self, world: &mut NarratedWorld<$machine>) -> Option<Save> {
            self.current_run(world).map(|run| run.save)
        }

        fn current_run(&mut self, world: &mut NarratedWorld<$machine>) -> Option<SavedRun> {
            let run = self.saves_last().then(|| self.run_of(world))?.ok()?;
            // The save `previous` contains the task, too.
            let _ = self.store_unfinished(&run);
            Some(run)
        }

        fn keep_previous(&mut self, run: &SavedRun) -> Result<(), String> {
            self.store_previous(run)
        }

        fn share_run(&mut self, world: &mut NarratedWorld<$machine>) -> Option<String> {
            self.saves_last().then(|| self.code_of(world))?
        }

        fn save_previous(&mut self, save: &Save) -> Result<(), String> {
            self.store.files_mut().save_previous(save)
        }

        fn update_progress(&mut self, recording: Recording<'_>, note: usize) {
            for (place, step) in self.notes.iter_mut().enumerate() {
                step.is_current = place == note && note > 0;
            }
            if let Some(homework) = &mut self.task {
                homework.run = script_of(recording);
            }
        }

        fn take_run(&mut self) -> Option<Repeat> {
            self.task.as_mut()?.to_repeat.take()
        }

        fn has_answers(&self) -> bool {
            self.task.as_ref().is_some_and(Homework::has_answers)
        }

        fn ends_at(&self) -> Option<VirtualTime> {
            let task = &self.task.as_ref()?.task;
            Some(task.start.image.now.after(task.time))
        }

        fn script(&mut self, name: &str, recording: Recording<'_>) -> Result<PathBuf, Refusal> {
            self.write_script(name, recording, None)
        }

        fn script_reaching(
            &mut self,
            name: &str,
            recording: Recording<'_>,
            state: Fingerprint,
        ) -> Result<PathBuf, Refusal> {
            self.write_script(name, recording, Some(state))
        }

        fn watch(&mut self, watcher: &Watcher) {
            self.watcher = watcher.clone();
        }

        fn share_state(&mut self, world: &mut NarratedWorld<$machine>) -> Result<String, String> {
            let shared = Shared {
                begun: Begun::Save(Box::new(self.save_of(world)?)),
                script: Script::default(),
            };
            shared.code().map_err(|error| error.to_string())
        }

        fn share(&mut self, recording: Recording<'_>) -> Result<String, String> {
            if self.program_options().is_some() {
                return Err(
                    "A share code can't contain your programs. `:script` saves the commands".to_owned(),
                );
            }
            if let Some(homework) = &self.task {
                let begun = Save {
                    title: Some(homework.task.title.clone()),
                    solution: Some(Box::new(homework.solution())),
                    ..homework.task.start.clone()
                };
                let shared = Shared {
                    begun: Begun::Save(Box::new(begun)),
                    script: Script::default(),
                };
                return shared.code().map_err(|error| error.to_string());
            }
            let shared = Shared {
                begun: self.begun.clone(),
                script: script_of(recording),
            };
            shared.code().map_err(|error| error.to_string())
        }

        fn write(&mut self, name: &str, text: &str) -> Result<PathBuf, Refusal> {
            let path = checked(self.store.files().path(name, "txt"), Export::Text)?;
            self.store.files_mut().write(&path, text, Overwrite::No)
        }

        fn lamport(
            &mut self,
            name: &str,
            recording: Recording<'_>,
            (from, to): (VirtualTime, VirtualTime),
        ) -> Result<PathBuf, Refusal> {
            let opened = self.begin(&self.begun, HostKind::Inline);
            let Opened { world, title, .. } = opened.map_err(Refusal::Failed)?;
            let world = world.drawn(from, to);
            let mut session = Session::new(world);
            session.watch(self.watcher.clone());
            let before = recording.commands.partition_point(|timed| timed.at <= to);
            session
                .replay(&recording.commands[..before], to, u32::MAX)
                .map_err(Refusal::Failed)?;
            let diagram = session.world_mut().take_diagram();
            let title = title.unwrap_or_else(|| self.command_line());
            let svg = diagram
                .map(|diagram| diagram.svg(&title))
                .unwrap_or_default();
            write_picture(self.store.files_mut(), name, &svg)
        }

        fn record(&mut self, name: &str, recording: Recording<'_>, shot: Shot) -> Result<PathBuf, Refusal> {
            if self.program_options().is_some() {
                return Err(Refusal::Failed(
                    "Runs with your own programs can't be recorded".to_owned(),
                ));
            }
            let path = self.store.files().path(name, "svg");
            let format = animation::Format::of(&path).map_err(Refusal::Failed)?;
            let Opened { world, .. } = self
                .begin(&self.begun, HostKind::Inline)
                .map_err(Refusal::Failed)?;
            let mut session = Session::new(world.repeating(recording.commands));
            session.watch(self.watcher.clone());
            let film = animation::record(session, &shot, format).map_err(Refusal::Failed)?;
            self.store.files_mut().write(&path, &film, Overwrite::No)
        }

        fn permitted(&self) -> Option<Vec<CommandKind>> {
            let programs = self.programs.as_ref();
            if programs.is_some_and(|programs| programs.is_recording())
                && matches!(self.begun, Begun::Fresh { .. })
            {
                return Some(Vec::new());
            }
            self.task
                .as_ref()
                .map(|homework| homework.task.permit.clone())
        }

        fn permits(&self, command: &Command, given: usize) -> Result<(), String> {
            let Some(Homework { task, .. }) = &self.task else {
                return Ok(());
            };
            if given >= task.most {
                return Err(format!(
                    "This task allows {} commands, and you have given them. u undoes the last one",
                    task.most
                ));
            }
            task.permits(command)
        }

        fn grade(&mut self, recording: Recording<'_>) -> Result<TaskProgress, String> {
            let homework = self
                .task
                .as_ref()
                .ok_or("This is not a task. o lists the tasks.")?;
            let assignment = homework.assignment(recording, &self.watcher);
            Ok(assignment.map_err(|error| error.to_string())?.progress())
        }

        fn assignment(&mut self, recording: Recording<'_>) -> Option<Assignment> {
            self.task
                .as_ref()?
                .assignment(recording, &self.watcher)
                .ok()
        }

        fn open_for(&mut self, student: &str) -> Result<Opened<NarratedWorld<$machine>>, String> {
            let current = self
                .task
                .as_ref()
                .ok_or("This is not a task, so it needs no name")?;
            check_student(student).map_err(|error| error.to_string())?;
            let homework = current
                .for_student(student.trim())
                .map_err(|error| error.to_string())?;
            let homework = homework.with_reminder(self.store.files());
            self.open_task(homework.start(), homework)
        }

        fn open_state(&mut self, save: Save) -> Result<Opened<NarratedWorld<$machine>>, String> {
            self.continue_run(save.into(), "SAVE")
        }

        fn replace_notes(&mut self, notes: &[Step]) {
            self.notes = notes.to_vec();
        }

        fn course_progress(&self) -> Option<Result<String, String>> {
            self.store.files().course_progress()
        }

        fn keep_course_progress(&mut self, text: &str) -> Result<(), String> {
            self.store.files_mut().keep_course_progress(text)
        }

        fn answer(&mut self, question: usize, text: &str) -> Result<String, String> {
            let homework = self
                .task
                .as_mut()
                .ok_or("This is not a task, so there are no questions")?;
            let all = homework.answers.len();
            let place = question
                .checked_sub(1)
                .and_then(|place| homework.answers.get_mut(place));
            let answer = place.ok_or_else(|| match all {
                0 => "This task has no questions".to_owned(),
                all => format!("There is no question {question}. The questions are 1 to {all}"),
            })?;
            let given = Script {
                answer: text.to_owned(),
                ..Script::default()
            };
            given.check().map_err(|error| error.to_string())?;
            homework.task.questions[question - 1].check(text)?;
            text.clone_into(answer);
            Ok(format!("Answer {question} is stored"))
        }

        fn lecture(&self, name: &str) -> Option<Result<Lecture, String>> {
            let lecture = self.store.files().lecture(name)?;
            Some(lecture.map_err(|error| error.to_string()))
        }

        fn inform_speaker(&mut self, notes: &SpeakerNotes) -> Result<(), String> {
            self.store.files_mut().inform_speaker(notes)
        }

        fn export(&mut self, name: &str, scene: &Scene<'_>, size: Size) -> Result<PathBuf, Refusal> {
            let picture = picture_of(scene, size).map_err(|error| Refusal::Failed(error.to_string()))?;
            write_picture(self.store.files_mut(), name, &picture)
        }
    };
}

impl<S: Store> Library<NarratedWorld<KeyValue>> for Desk<S> {
    library_for!(KeyValue);
}

impl<M: Inspect + Default, S: Store> Library<NarratedWorld<M>> for Desk<StoreFor<M, S>> {
    library_for!(M);
}

/// Writes an SVG image to a file that the user has named.
pub(crate) fn write_picture(store: &mut impl Store, name: &str, svg: &str) -> Result<PathBuf, Refusal> {
    let path = checked(store.path(name, "svg"), Export::Picture)?;
    store.write(&path, svg, Overwrite::No)
}

/// Refuses the name of another format.
fn checked(path: PathBuf, export: Export) -> Result<PathBuf, Refusal> {
    export
        .check(&path)
        .map_err(|error| Refusal::Failed(error.to_string()))?;
    Ok(path)
}

/// Draws the screen again as an SVG image.
pub(crate) fn picture_of(scene: &Scene<'_>, size: Size) -> Result<String, Box<dyn std::error::Error>> {
    let mut terminal = Terminal::new(TestBackend::new(size.width, size.height))?;
    let bar = keymap::bar(scene, size.width);
    let frame = terminal.draw(|frame| {
        draw::draw_frame(
            &crate::state::frame::Frame::plain(*scene),
            &keymap::help(),
            &bar,
            frame,
        )
    })?;
    let (ground, ink) = animation::grounds(scene.view.theme);
    Ok(picture::svg(frame.buffer, ground, ink))
}

#[cfg(all(test, feature = "terminal"))]
mod tests;
