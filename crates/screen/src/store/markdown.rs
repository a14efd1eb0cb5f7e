//! Compiles Markdown lectures. This module gives the compiler the screen's commands and the
//! author's saves, and checks that the slides fit on a screen.

use std::path::{Path, PathBuf};

use raft_play_files::language::{CanonicalLine, LineReading, ParseContext};
use raft_play_files::save::SavedRun;
use raft_play_files::save::scalar::neutralised;
use raft_play_files::save::share::ShareError;
use raft_play_files::teaching::lookup::find_distant_save_warning;
use raft_play_files::teaching::sharing::{SharedMaterial, encode_for_students};
use raft_play_files::teaching::slides::{
    AuthorFinding, CompiledLecture, ExportedLecture, LectureCompileHost, PictureError, SlideContentProblem,
    find_included_lecture_text, is_own_lecture_code, is_script_command,
};
use raft_simulator::playground::{ClusterView, Command, MachineVtable, ServerNames};
use ratatui::layout::Rect;

use super::error::FileError;
use super::host::{Store, StoreError, can_load};
use super::lookup::is_included_name;
use crate::cluster::position::PRESENT;
use crate::cluster::progress::Watcher;
use crate::describe::command_prefix::CommandPrefix;
use crate::draw::notes;
use crate::draw::slide::SlideLayout;
use crate::input::palette::{self, CommandPlace, CommandScope};
use crate::state::action::Action;
use crate::state::servers::Servers;
use crate::state::slide::{LectureSlides, ShownSlide, SlidePosition};
use crate::state::view::{Host, Selection, View};

/// The commands of the screen that a lecture or a script can have.
const VIEW_COMMANDS: [&str; 7] = ["status", "fields", "zoom", "node", "leader", "follow", "speed"];

/// The text of an open Markdown lecture.
#[derive(Clone, Debug)]
pub(crate) struct OpenMarkdownLecture {
    pub(crate) origin: LectureOrigin,
    pub(crate) text: String,
    pub(crate) reading: LineReading,
    /// True if a student goes through it, without presenter mode and speaker notes.
    pub(crate) is_self_study: bool,
    /// See [`CompiledLecture::first_file_opening_line`].
    pub(crate) first_line_opening_file: Option<usize>,
    /// See [`CompiledLecture::hiding_stylesheet`].
    pub(crate) hiding_stylesheet: Option<AuthorFinding>,
    /// True if the lecture shows pictures.
    pub(crate) reads_pictures: bool,
}

impl OpenMarkdownLecture {
    /// Returns the share code of the slides, without the speaker notes.
    pub(crate) fn encode_slides(&self) -> Result<String, ShareError> {
        self.check_stylesheets()?;

        let (text, reading, compile) = (self.text.as_str(), self.reading, compile_shared_lecture);
        encode_for_students(if self.is_received() {
            SharedMaterial::ReceivedLecture {
                text,
                reading,
                compile,
            }
        } else {
            SharedMaterial::Lecture {
                text,
                reading,
                compile,
            }
        })
    }

    /// Fails with a message if the slides must not be exported.
    pub(crate) fn check_exportable(&self) -> Result<(), String> {
        self.check_stylesheets()
            .map_err(|error| format!("This lecture can't be exported: {error}"))
    }

    /// Fails if the slides show text that the user has hidden with a stylesheet.
    fn check_stylesheets(&self) -> Result<(), ShareError> {
        match &self.hiding_stylesheet {
            Some(remark) if !self.is_received() => Err(ShareError::HidingStylesheet(remark.to_string())),
            Some(_) | None => Ok(()),
        }
    }

    /// True if the lecture has come in a share code or a link.
    fn is_received(&self) -> bool {
        matches!(&self.origin, LectureOrigin::Code(code) if !is_own_lecture_code(code))
    }
}

/// The source of a lecture.
#[derive(Clone, Debug)]
pub(crate) enum LectureOrigin {
    /// A file, or the included lecture, by its name.
    Name(String),
    /// A share code.
    Code(String),
}

/// Loads a save by the name that a lecture has for it.
type LoadSaveFn<'a> = &'a dyn Fn(&str) -> Result<SavedRun, String>;

/// Reads a picture by its path within the lecture's folder.
type ReadPictureFn<'a> = &'a dyn Fn(&Path) -> Result<Vec<u8>, PictureError>;

/// The lecture compiler's access to files.
struct LectureCompileEnvironment<'a> {
    load_save: LoadSaveFn<'a>,
    read_picture: ReadPictureFn<'a>,
    /// Returns a warning if the save with this name comes from another folder.
    check_save_location: &'a dyn Fn(&str) -> Option<String>,
    /// True if the lecture has come in another user's share code.
    is_received: bool,
}

impl LectureCompileEnvironment<'_> {
    /// The environment of a received lecture, which has no folder.
    const FOR_SHARE_CODE: Self = Self {
        load_save: &|_| Err("A lecture from a link can open only included scenes".to_owned()),
        read_picture: &|_| Err(PictureError::Missing),
        check_save_location: &|_| None,
        is_received: true,
    };
}

impl LectureCompileHost for LectureCompileEnvironment<'_> {
    fn canonicalize_line(&self, typed: &str, reading: LineReading) -> Result<CanonicalLine, String> {
        palette::canonicalize_line_without_scope(typed, reading)
    }

    fn explain_refusal(
        &self,
        typed: &str,
        problem: &str,
        context: &ParseContext<'_>,
        permits: &dyn Fn(&[Command]) -> bool,
    ) -> String {
        let names = context.names.display_names();
        let place = CommandPlace {
            scope: CommandScope {
                names: &names,
                machine_vtable: context.machine_vtable,
                ..build_script_scope(context.cluster)
            },
            supports: &|name, _| is_script_command(name) || VIEW_COMMANDS.contains(&name),
            permits,
        };
        palette::explain_refusal(typed, problem, &place)
    }

    /// Checks that `line` is a valid command for the view, such as `speed 2`.
    fn validate_view_command(&self, line: &str, cluster: &ClusterView) -> Result<(), String> {
        const NOT_ALLOWED: &str = "A lecture or a script can't do this. It has the commands for the cluster, `until` and `wait`, \
            and for the view `status`, `fields`, `zoom`, `node` and `speed`. The prompt of `--repl` has the others";

        let command_name = line.split(' ').next().unwrap_or_default();
        if !VIEW_COMMANDS.contains(&command_name) {
            return Err(NOT_ALLOWED.to_owned());
        }

        // Check the arguments by applying the command to a throwaway view.
        apply_view_command(&mut View::default(), line, cluster).map(drop)
    }

    fn is_lecture_received(&self) -> bool {
        self.is_received
    }

    fn load_save(&self, name: &str) -> Result<SavedRun, String> {
        (self.load_save)(name)
    }

    fn check_save_location(&self, name: &str) -> Option<String> {
        (self.check_save_location)(name)
    }

    fn read_picture(&self, path: &Path) -> Result<Vec<u8>, PictureError> {
        (self.read_picture)(path)
    }
}

/// Returns the scope of a line in a lecture or a script, for the key-value store and the usual names.
pub(super) fn build_script_scope(cluster: &ClusterView) -> CommandScope<'_> {
    CommandScope {
        names: ServerNames::usual(),
        machine_vtable: MachineVtable::key_value(),
        cluster,
        selected: None,
        history_position: &PRESENT,
        command_prefix: CommandPrefix::Colon,
        host: Host::Terminal,
        servers: Servers::Simulated,
    }
}

/// Applies a view command of a lecture, such as `fields` or `node 2`, to `view`. Returns its action.
pub(crate) fn apply_view_command(
    view: &mut View,
    line: &str,
    cluster: &ClusterView,
) -> Result<Action, String> {
    // The lecture compiler has already replaced custom server names with the usual ones.
    let scope = build_script_scope(cluster);

    let action = palette::parse_line(line, &scope)?.action;
    match action {
        Action::ToggleFields => view.shows_fields = !view.shows_fields,
        Action::Zoom(pane) => view.zoom = pane,
        Action::Pick(id) => view.selection = Selection::Node(id),
        Action::PickLeader | Action::FollowLeader => {
            view.selection = Selection::Leader;
        }
        Action::SetSpeed(speed) => view.speed = speed,
        Action::Report => {}
        _ => return Err("This needs an argument".to_owned()),
    }
    Ok(action)
}

/// Returns the Markdown lecture with this name, or `None` if the name means something else.
pub fn text_of(store: &dyn Store, name: &str) -> Option<Result<String, StoreError>> {
    if let Some(file_text) = store.read_markdown_lecture(name) {
        return Some(file_text);
    }

    let text = find_included_lecture_text(name)?;
    let is_hidden_by_save = !is_included_name(store, name) && can_load(store, name);
    if is_hidden_by_save {
        return None;
    }
    Some(Ok(text.to_owned()))
}

/// Compiles `text`, the lecture in the file `name`. Like a task, the lecture can open any save.
/// But it can only show pictures from its folder.
pub fn read_file(store: &dyn Store, name: &str, text: &str) -> CompiledLecture {
    let folder = find_lecture_folder(store, name);
    let read_picture = |relative_path: &Path| {
        let path = folder.join(relative_path);
        if store.leaves_folder(&folder, &path) {
            return Err(PictureError::Outside);
        }
        store.read_picture(&path)
    };

    let environment = LectureCompileEnvironment {
        load_save: &|save_name| {
            load_save_in_folder(store, &folder, save_name).map_err(|error| error.to_string())
        },
        read_picture: &read_picture,
        check_save_location: &|save_name| check_save_location(store, &folder, save_name),
        is_received: false,
    };
    compile_markdown(text, name, LineReading::Current, &environment)
}

/// Calls `callback` with a compile host for the script in the file `name`. That host loads saves
/// relative to the file's folder, and has no pictures.
pub fn with_compile_host<T>(
    store: &dyn Store,
    name: &str,
    callback: impl FnOnce(&dyn LectureCompileHost) -> T,
) -> T {
    let folder = find_lecture_folder(store, name);
    callback(&LectureCompileEnvironment {
        load_save: &|save_name| {
            load_save_in_folder(store, &folder, save_name).map_err(|error| error.to_string())
        },
        read_picture: &|_| Err(PictureError::Missing),
        check_save_location: &|save_name| check_save_location(store, &folder, save_name),
        is_received: false,
    })
}

/// Returns the folder that contains the lecture file `name`.
fn find_lecture_folder(store: &dyn Store, name: &str) -> PathBuf {
    let path = store.path(name, "md");
    path.parent().map(Path::to_owned).unwrap_or_default()
}

/// Returns the path of the save that a lecture in `folder` calls `save_name`.
fn resolve_save_path(store: &dyn Store, folder: &Path, save_name: &str) -> String {
    let path = store.path(&folder.join(save_name).to_string_lossy(), "ron");
    path.to_string_lossy().into_owned()
}

/// Returns a warning if the save is not in `folder`, and is only found among the recent files.
fn check_save_location(store: &dyn Store, folder: &Path, save_name: &str) -> Option<String> {
    let save_folders = store.save_folders()?;
    find_distant_save_warning(save_folders, &resolve_save_path(store, folder, save_name))
}

/// Loads the save that a lecture in `folder` calls `save_name`.
fn load_save_in_folder(store: &dyn Store, folder: &Path, save_name: &str) -> Result<SavedRun, StoreError> {
    let path = resolve_save_path(store, folder, save_name);
    store.check_ready(&path)?;

    let path_error = match store.load_run(&path, &Watcher::default()) {
        Ok(run) => return Ok(run),
        Err(error) => error,
    };
    if Path::new(save_name).extension().is_some() {
        return Err(path_error);
    }

    // A name without an extension may be a mistyped included scene, so prefer the error for the name.
    let name_error = store.load_run(save_name, &Watcher::default()).err();
    Err(name_error.unwrap_or(path_error))
}

/// Compiles the Markdown in a share code. It can't open files, because its author must not be able
/// to read the files of its readers.
pub fn compile_shared_lecture(text: &str, reading: LineReading) -> CompiledLecture {
    compile_markdown(
        text,
        "lesson",
        reading,
        &LectureCompileEnvironment::FOR_SHARE_CODE,
    )
}

/// Compiles `text`, the Markdown in `code`. Unlike a received lecture, the user's own is new input.
pub fn compile_lecture_of_code(code: &str, text: &str, reading: LineReading) -> CompiledLecture {
    let environment = LectureCompileEnvironment {
        is_received: !is_own_lecture_code(code),
        ..LectureCompileEnvironment::FOR_SHARE_CODE
    };
    compile_markdown(text, "lesson", reading, &environment)
}

/// Compiles a lecture that was just exported from a run. The error describes its first mistake.
pub fn compile_exported_lecture(exported: &ExportedLecture, name: &str) -> Result<CompiledLecture, String> {
    // The only save that such a lecture opens is its start, which is not in a file yet.
    let load_start = |_: &str| match &exported.start_save {
        Some((_, start)) => Ok(start.clone()),
        None => Err(String::new()),
    };
    let environment = LectureCompileEnvironment {
        load_save: &load_start,
        is_received: false,
        ..LectureCompileEnvironment::FOR_SHARE_CODE
    };
    let lecture = compile_markdown(&exported.text, name, LineReading::Current, &environment);

    if let Some(mistake) = lecture.mistakes().next() {
        return Err(format!("This run can't become a lecture. {}", mistake.text));
    }
    Ok(lecture)
}

/// Parses and rehearses a lecture. Its default title is the stem of `file_name`.
fn compile_markdown(
    text: &str,
    file_name: &str,
    reading: LineReading,
    host: &dyn LectureCompileHost,
) -> CompiledLecture {
    let title = Path::new(file_name)
        .file_stem()
        .unwrap_or_default()
        .to_string_lossy();
    CompiledLecture::compile(text, &title, reading, host)
}

/// Fails with all mistakes of a lecture, if it has any. Each one is prefixed with `name`.
pub(crate) fn require_no_mistakes(lecture: &CompiledLecture, name: &str) -> Result<(), FileError> {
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

/// Returns a warning for each slide that does not fit on a screen of 80×24.
pub fn find_overflowing_slides(lecture: &CompiledLecture) -> Vec<AuthorFinding> {
    let slides = LectureSlides {
        title: &lecture.title,
        parts: &lecture.parts,
        is_deck: lecture.is_deck,
    };

    let mut findings = Vec::new();
    for (scene, part) in lecture.parts.iter().enumerate() {
        // In a deck, the last step of a slide contains the text of all earlier steps.
        let first_to_check = if lecture.is_deck { part.slides.len() - 1 } else { 0 };

        for (note, slide) in part.slides.iter().enumerate().skip(first_to_check) {
            let position = SlidePosition {
                scene,
                note,
                is_played: slide.block_range.is_some(),
            };
            if let Some(warning) = describe_slide_overflow(&slides.build_slide(position, None)) {
                findings.push(AuthorFinding::from_content_problem(
                    SlideContentProblem::TooLong,
                    slide.line,
                    warning,
                ));
            }
        }
    }
    findings
}

/// Returns a warning, `This slide needs 30 lines, but …`, if a slide does not fit on a screen of 80×24.
fn describe_slide_overflow(slide: &ShownSlide) -> Option<String> {
    let screen = Rect::new(0, 0, notes::USUAL_COLUMNS, notes::USUAL_ROWS);
    let layout = SlideLayout::new(slide, slide.visibility, screen);
    if layout.screenful_count() <= 1 {
        return None;
    }

    let (needed_rows, available_rows) = layout.needed_and_available_rows();
    Some(format!(
        "This slide needs {needed_rows} lines, but a screen of 80×24 shows {available_rows}. \
         PgDn shows the rest. To avoid that, split it"
    ))
}

/// Returns a warning, `This text needs 30 lines, but …`, if the note of a scene does not fit on a
/// screen of 80×24.
pub fn describe_note_overflow(text: &str) -> Option<String> {
    let needed_rows = notes::count_note_rows(text, notes::USUAL_COLUMNS);
    let available_rows = notes::MAX_ROWS;
    if needed_rows <= available_rows {
        return None;
    }

    Some(format!(
        "This text needs {needed_rows} lines, but a screen of 80×24 shows {available_rows}. Split it"
    ))
}
