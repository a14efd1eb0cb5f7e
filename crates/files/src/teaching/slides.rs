//! Lectures in Markdown, with blocks of typed commands.
//!
//! Compiling a lecture [rehearses](crate::rehearsal) it. That finds its mistakes, and produces
//! [`LectureSlide`]s whose commands have exact moments. The lecture player shows these slides.
//!
//! | module | job |
//! |---|---|
//! | `markdown` | parses the text into headings, commands and `content`, with its `picture`s |
//! | `compile` | turns those into slides, and a plain script into a run |
//! | `recipe` | converts between lines such as `nodes 5` and a cluster |
//! | `included` | turns a scene or a story into slides |
//! | `write` | exports a run as a lecture, with a `stamp` on each block that waits for a time |
//! | `link` | converts between a lecture's text and its share code |
//! | `translated` | keeps the meaning of ambiguous lines in a stored lecture |
//! | `transcript` | extracts the plain text of each slide, for the search |
//! | `check` | finds the same kinds of mistakes in scenes and scripts |

mod check;
mod compile;
mod content;
mod finding;
mod included;
mod link;
mod markdown;
mod picture;
mod recipe;
mod slide;
mod stamp;
mod transcript;
mod translated;
mod write;

use std::collections::BTreeMap;
use std::path::Path;

use raft_play_syntax::skip_blank;
use raft_simulator::playground::{ClusterView, Command};

pub use self::check::{
    find_notes_without_slides, find_scene_note_line, find_scenes_with_omitted_notes,
    rehearse_scene_for_findings, rehearse_script_for_findings, step_of_note,
};
pub use self::compile::{
    ClusterSetup, ParsedCommandScript, PlayedScript, ScriptViewRequest, is_script_command,
};
pub use self::content::{
    CHOICE_GAP, ChoiceVerdict, ColumnAlignment, ListItem, QuestionChoice, RichText, TextBlock, TextSpan,
    TextStyle, parse_scene_note,
};
pub use self::finding::{AuthorFinding, SlideContentProblem};
pub use self::link::{SlideAddress, is_own_lecture_code, pack_lecture, pack_own_lecture, unpack_lecture};
pub(crate) use self::markdown::redact_private_text;
pub use self::markdown::strip_colon_and_comment;
pub use self::picture::{
    PICTURE_BYTES_MAX, PictureData, PictureError, SlidePicture, data_in, parse_path_within_folder,
};
pub use self::recipe::{ClusterOrigin, RunRecipe, reseed_initial_cluster};
pub use self::slide::{
    ClusterVisibility, InitialClusterState, LecturePart, LectureSlide, PartHeading, SlideClusterSetup,
};
pub(crate) use self::transcript::extract_slide_transcripts;
use self::translated::AmbiguousLines;
pub use self::translated::TranslatedLines;
pub use self::write::{
    ExportedLecture, FirstSlideMoment, LectureExportError, export_run_as_lecture, has_exportable_bookmarks,
};
use crate::language::{CanonicalLine, LineReading, ParseContext};
use crate::save::SavedRun;
use crate::teaching::lecture;
use crate::teaching::lecture::Lecture;

/// Maximum size of a lecture, in bytes.
pub const LECTURE_BYTES_MAX: u64 = 1 << 20;
/// Maximum number of headings in lecture notes, or of slides in a deck.
const PARTS_MAX: usize = 500;
/// Maximum number of paragraphs in lecture notes, and of blocks in a lecture.
const SLIDES_MAX: usize = 1_000;
/// Maximum number of lines in all blocks of a lecture, or in a plain script.
const LINES_MAX: usize = 10_000;
/// Checking stops after this number of mistakes, because later ones mostly follow from them.
const REPORTED_MISTAKES_LIMIT: usize = 20;

/// The Markdown lectures that are part of the program: the name and the text of each.
pub const INCLUDED_MARKDOWN_LECTURES: [(&str, &str); 3] = [
    ("raft-basics", crate::included!("assets/lectures/raft-basics.md")),
    (
        "raft-in-practice",
        crate::included!("assets/lectures/raft-in-practice.md"),
    ),
    ("log-repair", crate::included!("assets/lectures/log-repair.md")),
];

/// A rehearsed lecture. It can be presented if no finding is a mistake.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CompiledLecture {
    /// The title.
    pub title: String,
    /// True for a slide deck, in which rules such as `---` separate the slides. Each slide of a
    /// deck is a [`LecturePart`], and each of its steps is a [`LectureSlide`].
    pub is_deck: bool,
    /// The parts. Each has at least one slide.
    pub parts: Vec<LecturePart>,
    /// The parts that the author has hidden. Each keeps its number in links, and runs its commands.
    pub hidden_parts: BTreeMap<usize, LecturePart>,
    /// Mistakes and remarks, in the order of their lines.
    pub findings: Vec<AuthorFinding>,
    /// True if each `# recorded` stamp has the commands and the result that the lecture has there.
    pub matches_all_stamps: bool,
    /// The number of the first line that opens one of the author's files.
    pub first_file_opening_line: Option<usize>,
    /// The remark on the first stylesheet that hides something. The slides show that text, so they
    /// must be neither shared nor exported.
    pub hiding_stylesheet: Option<AuthorFinding>,
    /// The ambiguous lines of a stored lecture, and what was played in their place.
    pub translated_lines: TranslatedLines,
}

/// The services that the compiler needs from the screen: command names, view commands and files.
pub trait LectureCompileHost {
    /// Resolves an alias or an abbreviation in a typed line to the command's main name.
    fn canonicalize_line(&self, typed: &str, reading: LineReading) -> Result<CanonicalLine, String>;

    /// Returns `problem`, the error for the line `typed`, with advice on what to write instead.
    /// `permits` is false for commands that the script's task forbids.
    fn explain_refusal(
        &self,
        _typed: &str,
        problem: &str,
        _context: &ParseContext<'_>,
        _permits: &dyn Fn(&[Command]) -> bool,
    ) -> String {
        problem.to_owned()
    }

    /// Validates a command that is neither about the cluster nor about time, such as `speed 2`.
    /// It must change only the view.
    fn validate_view_command(&self, line: &str, cluster: &ClusterView) -> Result<(), String>;

    /// True if the lecture has come in a share code, so that its reader can't correct it.
    fn is_lecture_received(&self) -> bool {
        false
    }

    /// Loads a save from the lecture's folder.
    fn load_save(&self, name: &str) -> Result<SavedRun, String>;

    /// Returns a warning if this save is loaded from another folder than the lecture's.
    fn check_save_location(&self, _name: &str) -> Option<String> {
        None
    }

    /// Reads a picture or a stylesheet by its path within the lecture's folder.
    fn read_picture(&self, _path: &Path) -> Result<Vec<u8>, PictureError> {
        Err(PictureError::Missing)
    }
}

impl CompiledLecture {
    /// Parses and rehearses the Markdown of a lecture. `default_title` is used if it has no title.
    ///
    /// A lecture that 0.1.10 has recorded gets the former reading, if only that repeats its run.
    /// Ambiguous lines are translated in a received lecture, and in a recording of 0.2.0 or earlier.
    pub fn compile(
        text: &str,
        default_title: &str,
        reading: LineReading,
        host: &dyn LectureCompileHost,
    ) -> Self {
        let ambiguous_lines = if host.is_lecture_received() || stamp::may_have_recorded_ambiguous_lines(text)
        {
            AmbiguousLines::Translate
        } else {
            AmbiguousLines::Refuse
        };
        let compile = |reading| compile::compile_lecture(text, default_title, reading, ambiguous_lines, host);

        let lecture = compile(reading);
        if lecture.repeats_its_run() || reading == LineReading::Former || !stamp::has_former_stamp(text) {
            return lecture;
        }
        let former_lecture = compile(LineReading::Former);
        if former_lecture.repeats_its_run() && former_lecture.matches_all_stamps {
            former_lecture
        } else {
            lecture
        }
    }

    /// True if the lecture has no mistake, and no block ends differently than when it was recorded.
    fn repeats_its_run(&self) -> bool {
        !self.findings.iter().any(|finding| {
            finding.is_mistake || finding.content_problem == Some(SlideContentProblem::Shifted)
        })
    }

    /// Returns the findings that keep the lecture from being presented.
    pub fn mistakes(&self) -> impl Iterator<Item = &AuthorFinding> {
        self.findings.iter().filter(|finding| finding.is_mistake)
    }
}

/// Returns the text of the included Markdown lecture with this name.
pub fn find_included_lecture_text(name: &str) -> Option<&'static str> {
    INCLUDED_MARKDOWN_LECTURES
        .iter()
        .find(|(lecture_name, _)| *lecture_name == name)
        .map(|(_, text)| *text)
}

/// Returns the names of all included lectures. Those in Markdown come first.
pub fn lecture_names() -> impl Iterator<Item = &'static str> {
    let markdown_names = INCLUDED_MARKDOWN_LECTURES.iter().map(|(name, _)| *name);
    markdown_names.chain(lecture::shipped_names())
}

/// Returns the title of an included lecture, without rehearsing it.
pub fn find_included_lecture_title(name: &str) -> Option<String> {
    let Some(markdown) = find_included_lecture_text(name) else {
        let scene_lecture = Lecture::listed(name).ok()?;
        return Some(scene_lecture.title);
    };

    let first_line = markdown.lines().next()?;
    first_line.strip_prefix("# ").map(str::to_owned)
}

/// True if a file name ends in `.md`, `.markdown` or Quarto's `.qmd`, in any case.
pub fn has_markdown_extension(file_name: &str) -> bool {
    is_saved_as_lecture(file_name) || has_extension(file_name, "qmd")
}

/// True if `:save` writes a lecture under this name, and not a save. We don't write for Quarto.
pub fn is_saved_as_lecture(file_name: &str) -> bool {
    has_extension(file_name, "md") || has_extension(file_name, "markdown")
}

fn has_extension(file_name: &str, extension: &str) -> bool {
    let actual_extension = Path::new(file_name).extension().unwrap_or_default();
    actual_extension.eq_ignore_ascii_case(extension)
}

/// True if a file is a Markdown lecture.
///
/// The name alone can't decide this. Earlier releases wrote saves under any name, and some editors
/// add `.txt`.
pub fn is_markdown_lecture(file_name: &str, text: &str) -> bool {
    let is_save = skip_blank(text).starts_with('(') && text.trim_end().ends_with(')');
    !is_save && (has_markdown_extension(file_name) || has_raft_code_block(text))
}

/// True if a line of `text` opens a `raft` code block. A mention in a script's comment doesn't count.
pub fn has_raft_code_block(text: &str) -> bool {
    text.lines().any(|line| line.trim_start().starts_with("```raft"))
}
