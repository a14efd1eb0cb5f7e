//! Opens lessons. The screen tells their reader its commands, the author's saves, and the room for a text.

use std::path::{Path, PathBuf};

use raft_play_files::__private::language::CanonicalLine;
use raft_play_files::__private::lookup::warning_about_distant_save;
use raft_play_files::__private::slides::{
    AuthorFinding, CompiledLecture, ExportedLecture, LectureCompileHost, PictureError, SlideContentProblem,
    included_text,
};
use raft_play_files::save::SavedRun;
use raft_play_files::save::scalar::neutralised;
use raft_simulator::__private::{MachineVtable, ServerNames};
use raft_simulator::playground::ClusterView;
use ratatui::layout::Rect;

use super::error::FileError;
use super::host::Store;
use super::lookup::means_included;
use crate::cluster::position::PRESENT;
use crate::cluster::progress::Watcher;
use crate::draw::notes;
use crate::draw::slide::SlideLayout;
use crate::input::palette::{self, CommandScope};
use crate::state::action::Action;
use crate::state::intent::PaletteIntent;
use crate::state::servers::Servers;
use crate::state::slide::{LectureSlides, ShownSlide, SlidePosition};
use crate::state::view::{Host, Selection, View};

/// The text of an open lesson.
#[derive(Clone, Debug)]
pub(crate) struct OpenLessonFile {
    pub(crate) origin: LessonOrigin,
    pub(crate) text: String,
    /// True if a student goes through it, without presenter mode and speaker notes.
    pub(crate) is_alone: bool,
    /// See [`CompiledLecture::opens_file`].
    pub(crate) opens_file: Option<usize>,
    /// True if it shows pictures.
    pub(crate) reads_pictures: bool,
}

/// The place of a lesson.
#[derive(Clone, Debug)]
pub(crate) enum LessonOrigin {
    /// A file, or the included lesson, by its name.
    Name(String),
    /// A share code.
    Code(String),
}

/// Loads a save by the name that a lesson has for it.
type LoadSaveFn<'a> = &'a dyn Fn(&str) -> Result<SavedRun, String>;

/// Reads a picture by its path within the lesson's folder.
type ReadPictureFn<'a> = &'a dyn Fn(&Path) -> Result<Vec<u8>, PictureError>;

struct LessonCompileEnvironment<'a> {
    load: LoadSaveFn<'a>,
    picture: ReadPictureFn<'a>,
    /// Returns the warning about a save from another folder.
    warning: &'a dyn Fn(&str) -> Option<String>,
}

impl LectureCompileHost for LessonCompileEnvironment<'_> {
    fn line_of(&self, typed: &str) -> Result<CanonicalLine, String> {
        palette::line_in(typed, "`raft-play grade --words` lists the commands")
    }

    fn check_view(&self, line: &str, cluster: &ClusterView) -> Result<(), String> {
        const NOT_ALLOWED: &str = "A lecture or a script can't do this. It has the commands for the cluster, `until` and `wait`, \
            and for the view `status`, `fields`, `zoom`, `node` and `speed`";
        const FOR_VIEW: [&str; 7] = ["status", "fields", "zoom", "node", "leader", "follow", "speed"];

        if !FOR_VIEW.contains(&line.split(' ').next().unwrap_or_default()) {
            return Err(NOT_ALLOWED.to_owned());
        }
        change_view(&mut View::default(), line, cluster)
    }

    fn load(&self, name: &str) -> Result<SavedRun, String> {
        (self.load)(name)
    }

    fn warning_about_save(&self, name: &str) -> Option<String> {
        (self.warning)(name)
    }

    fn picture(&self, path: &Path) -> Result<Vec<u8>, PictureError> {
        (self.picture)(path)
    }
}

/// Executes a line of a lesson that is about the view.
pub(crate) fn change_view(view: &mut View, line: &str, cluster: &ClusterView) -> Result<(), String> {
    let scope = CommandScope {
        // The reader of lessons has replaced own names already.
        names: ServerNames::usual(),
        machine_vtable: MachineVtable::key_value(),
        cluster,
        selected: None,
        journey: &PRESENT,
        host: Host::Terminal,
        servers: Servers::Simulated,
    };
    match palette::intent(line, &scope)? {
        PaletteIntent::Action(Action::ToggleFields) => view.shows_fields = !view.shows_fields,
        PaletteIntent::Action(Action::Zoom(pane)) => view.zoom = pane,
        PaletteIntent::Action(Action::Pick(id)) => view.selection = Selection::Node(id),
        PaletteIntent::Action(Action::PickLeader | Action::FollowLeader) => {
            view.selection = Selection::Leader;
        }
        PaletteIntent::Action(Action::SetSpeed(speed)) => view.speed = speed,
        PaletteIntent::Report => {}
        _ => return Err("This needs an argument".to_owned()),
    }
    Ok(())
}

/// Returns the text of the lesson with this name, or `None` if the name means something else.
pub fn text_of(store: &impl Store, name: &str) -> Option<Result<String, String>> {
    let included = || {
        let text = included_text(name)?;
        let is_hidden = !means_included(store, name) && store.load(name).is_ok();
        (!is_hidden).then(|| Ok(text.to_owned()))
    };
    store.__private_lesson(name).or_else(included)
}

/// Rehearses the lesson in a file. It can open any save, as a task can, but only the pictures in its folder.
pub fn read_file(store: &impl Store, name: &str, text: &str) -> CompiledLecture {
    let folder = folder_of(store, name);
    let load = |save: &str| load_beside(store, &folder, save);
    let picture = |path: &Path| {
        let path = folder.join(path);
        if store.__private_leaves(&folder, &path) {
            return Err(PictureError::Outside);
        }
        store.__private_picture(&path)
    };

    let environment = LessonCompileEnvironment {
        load: &load,
        picture: &picture,
        warning: &|save| warning_about_save(store, &folder, save),
    };
    read_in(text, name, &environment)
}

/// Lends the surroundings of a script in a file.
pub fn around_file<T>(store: &impl Store, name: &str, work: impl FnOnce(&dyn LectureCompileHost) -> T) -> T {
    let folder = folder_of(store, name);
    work(&LessonCompileEnvironment {
        load: &|save| load_beside(store, &folder, save),
        picture: &|_| Err(PictureError::Missing),
        warning: &|save| warning_about_save(store, &folder, save),
    })
}

fn folder_of(store: &impl Store, name: &str) -> PathBuf {
    store
        .path(name, "md")
        .parent()
        .map(Path::to_owned)
        .unwrap_or_default()
}

/// Returns the path of a save that a lesson in `folder` opens.
fn path_beside(store: &impl Store, folder: &Path, save: &str) -> String {
    let path = store.path(&folder.join(save).to_string_lossy(), "ron");
    path.to_string_lossy().into_owned()
}

fn warning_about_save(store: &impl Store, folder: &Path, save: &str) -> Option<String> {
    warning_about_distant_save(store.__private_shelf()?, &path_beside(store, folder, save))
}

fn load_beside(store: &impl Store, folder: &Path, save: &str) -> Result<SavedRun, String> {
    let beside = path_beside(store, folder, save);
    store.check_ready(&beside)?;

    // Without an ending, the author may have mistyped an included scene.
    let loaded = store.load_run(&beside, &Watcher::default());
    loaded.map_err(|error| match Path::new(save).extension() {
        Some(_) => error,
        None => store.load(save).err().unwrap_or(error),
    })
}

/// Rehearses the lesson in a share code. Its author must not read the files of its readers.
pub fn read_shared(text: &str) -> CompiledLecture {
    read(text, "lesson", &|_| {
        Err("A lecture from a link can open only included scenes".to_owned())
    })
}

/// Rehearses a lesson that has just been written.
pub fn read_written(written: &ExportedLecture, name: &str) -> Result<CompiledLecture, String> {
    let start = |_: &str| {
        written
            .start
            .clone()
            .map(|(_, start)| start)
            .ok_or_else(String::new)
    };
    let lecture = read(&written.text, name, &start);
    let mistake = lecture.mistakes().next().map(|mistake| mistake.text.clone());
    mistake.map_or(Ok(lecture), |mistake| {
        Err(format!("This run can't become a lecture. {mistake}"))
    })
}

fn read(text: &str, name: &str, load: LoadSaveFn<'_>) -> CompiledLecture {
    let environment = LessonCompileEnvironment {
        load,
        picture: &|_| Err(PictureError::Missing),
        warning: &|_| None,
    };
    read_in(text, name, &environment)
}

fn read_in(text: &str, name: &str, around: &dyn LectureCompileHost) -> CompiledLecture {
    let title = Path::new(name).file_stem().unwrap_or_default().to_string_lossy();
    CompiledLecture::read(text, &title, around)
}

/// Fails if a lesson has mistakes.
pub(crate) fn check(lecture: &CompiledLecture, name: &str) -> Result<(), FileError> {
    let name = neutralised(name);
    let mistakes: Vec<String> = lecture
        .mistakes()
        .map(|mistake| format!("{name}: {mistake}"))
        .collect();
    if mistakes.is_empty() {
        Ok(())
    } else {
        Err(FileError::Mistakes(mistakes))
    }
}

/// Names each slide of a lesson that a screen of 80×24 can't show at once.
pub fn overflows(lecture: &CompiledLecture) -> Vec<AuthorFinding> {
    let slides = LectureSlides {
        title: &lecture.title,
        parts: &lecture.parts,
        is_deck: lecture.is_deck,
    };

    let mut findings = Vec::new();
    for (scene, part) in lecture.parts.iter().enumerate() {
        // The last step of a deck's slide has the text of all others.
        let skipped = if lecture.is_deck { part.slides.len() - 1 } else { 0 };
        for (note, slide) in part.slides.iter().enumerate().skip(skipped) {
            let at = SlidePosition {
                scene,
                note,
                is_played: slide.blocks.is_some(),
            };
            let problem = overflow_of(&slides.shown(at, None));
            findings
                .extend(problem.map(|problem| {
                    AuthorFinding::of_loss(SlideContentProblem::TooLong, slide.line, problem)
                }));
        }
    }
    findings
}

/// Says so if a screen of 80×24 can't show a slide at once.
fn overflow_of(slide: &ShownSlide) -> Option<String> {
    let layout = SlideLayout::of(
        slide,
        slide.visibility,
        Rect::new(0, 0, notes::USUAL_COLUMNS, notes::USUAL_ROWS),
    );
    let (rows, most) = layout.rows();
    (layout.screenfuls() > 1).then(|| {
        format!(
            "This slide needs {rows} lines, but a screen of 80×24 shows {most}. \
             PgDn shows the rest. To avoid that, split it"
        )
    })
}

/// Says so if a screen of 80×24 can't show the note of a scene whole.
pub fn overflow(text: &str) -> Option<String> {
    let (rows, most) = (notes::rows_of(text, notes::USUAL_COLUMNS), notes::ROWS_MAX);
    (rows > most)
        .then(|| format!("This text needs {rows} lines, but a screen of 80×24 shows {most}. Split it"))
}
