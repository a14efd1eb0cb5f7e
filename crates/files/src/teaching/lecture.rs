//! Lectures: lists of scenes that a lecturer goes through with a clicker.
//!
//! A lecture is a file, or a list of names such as `election,split-vote,figure-8`:
//!
//! ```
//! # raft_play_files::teaching::lecture::Lecture::parse(r#"
//! (
//!     title: "Raft on Thursday",
//!     scenes: [
//!         (scene: "election", minutes: 12),
//!         (scene: "my-scene.ron", minutes: 8),
//!         "figure-8",
//!     ],
//! )
//! # "#, "doc")?;
//! # Ok::<(), raft_play_files::save::DocumentError>(())
//! ```
//!
//! The scenes contain the text and the commands of each note, see [`LectureNote`]. The lecturer reads
//! [`SpeakerNotes`] in another window.

mod numbers;

use std::path::Path;

use serde::de::IgnoredAny;
use serde::{Deserialize, Deserializer, Serialize};

pub use self::numbers::{note_link_number, note_position};
use crate::included;
use crate::lesson::{LectureNote, SceneNote, deserialize_text_or_fields};
use crate::save::document::{DocumentKind, path_named};
use crate::save::scalar::{List, neutralised};
use crate::save::text::read_text;
use crate::save::wrong_kind::RonFileKind;
use crate::save::{self, DocumentError, SyntaxError};

/// The shortest valid lecture.
const EXAMPLE: &str = "(scenes: [\"figure-8\"])";
/// Maximum size of a lecture file, in bytes.
const BYTES_MAX: u64 = 1 << 20;
/// Maximum number of scenes.
const SCENES_MAX: usize = 100;
/// Maximum duration of a scene, in minutes.
const MINUTES_MAX: u32 = 600;
const EXTENSION: &str = "ron";

const KIND: DocumentKind = DocumentKind {
    name: "lecture",
    version: 1,
    shipped: SHIPPED,
};

/// The name and text of each built-in lecture, the shortest first.
const SHIPPED: &[(&str, &str)] = &[
    ("15-minutes", included!("assets/lectures/15-minutes.ron")),
    ("45-minutes", included!("assets/lectures/45-minutes.ron")),
    ("90-minutes", included!("assets/lectures/90-minutes.ron")),
];

/// A list of scenes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lecture {
    /// The text that opens it, as in `raft-play --lecture 45-minutes`.
    pub name: String,
    /// Title of the lecture.
    pub title: String,
    /// The scenes, in order. There is at least one.
    pub scenes: Vec<LectureScene>,
}

/// A scene of a lecture.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LectureScene {
    /// Path of a save, or the name of a built-in scene.
    pub name: String,
    /// Planned duration.
    pub minutes: Option<u32>,
}

/// The fields that distinguish a lecture from a save.
#[derive(Deserialize)]
#[serde(rename = "Head")]
struct LectureHeader {
    #[serde(default)]
    version: Option<u64>,
    #[serde(default)]
    scenes: Option<IgnoredAny>,
}

/// Structure of the file.
#[derive(Deserialize)]
#[serde(rename = "Lecture", deny_unknown_fields)]
struct LectureFile {
    #[serde(default, rename = "version")]
    _version: Option<u64>,
    #[serde(default)]
    title: Option<String>,
    scenes: List<LectureScene, SCENES_MAX>,
}

/// Structure of a scene with fields.
#[derive(Deserialize)]
#[serde(rename = "LectureScene", deny_unknown_fields)]
struct SceneFields {
    scene: String,
    #[serde(default)]
    minutes: Option<u32>,
}

impl<'de> Deserialize<'de> for LectureScene {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserialize_text_or_fields(
            deserializer,
            "the name of a scene, or (scene: \"…\", minutes: 10)",
            |name| Ok(Self::from_name(name)),
            |SceneFields { scene: name, minutes }| Ok(Self { name, minutes }),
        )
    }
}

impl LectureScene {
    /// Creates a scene without a planned duration.
    fn from_name(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            minutes: None,
        }
    }
}

impl Lecture {
    /// Loads a lecture from the file `name`. If that is not a lecture file, `name` is a built-in
    /// lecture or a list of scenes, see [`listed`](Self::listed).
    ///
    /// # Errors
    ///
    /// If the lecture is not valid.
    pub fn named(name: &str) -> Result<Self, DocumentError> {
        Self::in_file(name).unwrap_or_else(|| Self::listed(name))
    }

    /// Loads a lecture from a file, whose name may omit `.ron`. Returns `None` if the file can't be
    /// read, or is not a lecture.
    pub fn in_file(name: &str) -> Option<Result<Self, DocumentError>> {
        let path = path_named(name, Path::is_file)?;
        let text = read_text(&path, BYTES_MAX).ok()?;
        let parse_result = Self::in_text(&text, name)?;

        let folder = path.parent().unwrap_or(Path::new(""));
        Some(parse_result.map(|lecture| lecture.resolve_scene_paths(folder)))
    }

    /// Parses `text` as a lecture, or returns `None` if it is a different kind of file.
    pub fn in_text(text: &str, name: &str) -> Option<Result<Self, DocumentError>> {
        is_lecture(text).then(|| Self::parse(text, name))
    }

    /// Returns a built-in lecture such as `45-minutes`, or builds one from a list of scenes such as
    /// `election,figure-8`. Does not check whether the scenes exist.
    ///
    /// # Errors
    ///
    /// If the list is empty.
    pub fn listed(name: &str) -> Result<Self, DocumentError> {
        if let Some(text) = KIND.shipped_text(name) {
            return Self::parse(text, name);
        }

        let scene_names = name.split(',').map(str::trim).filter(|scene| !scene.is_empty());
        let lecture = Self {
            name: name.to_owned(),
            title: "Lecture".to_owned(),
            scenes: scene_names.map(LectureScene::from_name).collect(),
        };
        lecture.validate()?;
        Ok(lecture)
    }

    /// Returns the name under which to load one of the lecture's scenes.
    ///
    /// A built-in lecture uses a name with a revision, e.g. `election@5`, so that a user's save
    /// called `election` can't replace the scene.
    pub fn source_of(&self, scene: &LectureScene) -> String {
        if self.is_built_in() {
            save::SCENES.name_with_revision(&scene.name)
        } else {
            scene.name.clone()
        }
    }

    /// True if this lecture has both the name and the content of a built-in lecture.
    fn is_built_in(&self) -> bool {
        let Some(built_in_text) = KIND.shipped_text(&self.name) else {
            return false;
        };
        Self::parse(built_in_text, &self.name).is_ok_and(|built_in| built_in == *self)
    }

    /// Parses a lecture, e.g. `(scenes: ["figure-8"])`. Errors use `name` for the file.
    ///
    /// # Errors
    ///
    /// If the text is not a valid lecture.
    pub fn parse(text: &str, name: &str) -> Result<Self, DocumentError> {
        let to_error = |error| RonFileKind::Lecture.prefer_wrong_kind_error(error, text, name);

        // Check the version first, so that a newer format is not reported as a syntax error.
        if let Ok(LectureHeader { version, .. }) = save::ron_options().from_str(text) {
            KIND.check_version(version, name).map_err(to_error)?;
        }

        let file: LectureFile = save::ron_options()
            .from_str(text)
            .map_err(|error| to_error(SyntaxError::of(&error, text, name, EXAMPLE).into()))?;
        let lecture = Self {
            name: name.to_owned(),
            title: neutralised(file.title.as_deref().unwrap_or("Lecture")),
            scenes: file.scenes.iter().cloned().collect(),
        };
        lecture.validate()?;
        Ok(lecture)
    }

    /// Checks that the lecture has a scene, and that no scene is too long.
    fn validate(&self) -> Result<(), DocumentError> {
        let to_error = |problem| DocumentError::Part {
            name: neutralised(&self.name),
            place: String::new(),
            problem,
        };

        if self.scenes.is_empty() {
            return Err(to_error(format!(
                "a lecture needs at least one scene, for example {EXAMPLE}"
            )));
        }

        for scene in &self.scenes {
            if let Some(minutes) = scene.minutes
                && minutes > MINUTES_MAX
            {
                return Err(to_error(format!(
                    "`{}` has {minutes} minutes, but the limit is {MINUTES_MAX}",
                    neutralised(&scene.name)
                )));
            }
        }
        Ok(())
    }

    /// Replaces each scene's name with its path if the scene has a file in `folder`. This lets a
    /// lecture and its scenes be moved together.
    fn resolve_scene_paths(mut self, folder: &Path) -> Self {
        for scene in &mut self.scenes {
            let base_path = folder.join(&scene.name);
            let candidates = [base_path.with_extension(EXTENSION), base_path];
            if let Some(file) = candidates.iter().find(|path| path.is_file())
                && let Some(file_path) = file.to_str()
            {
                file_path.clone_into(&mut scene.name);
            }
        }
        self
    }

    /// Returns the total planned minutes of the first `scene_count` scenes, or `None` if one of
    /// them has no duration.
    pub fn minutes_of(&self, scene_count: usize) -> Option<u32> {
        self.scenes
            .iter()
            .take(scene_count)
            .map(|scene| scene.minutes)
            .sum()
    }
}

/// Returns the names of the built-in lectures.
pub fn shipped_names() -> impl Iterator<Item = &'static str> {
    KIND.shipped_names()
}

/// Returns true if the text is a lecture, rather than a save.
fn is_lecture(text: &str) -> bool {
    match save::ron_options().from_str::<LectureHeader>(text) {
        Ok(header) => header.scenes.is_some(),
        // Accept invalid RON that looks like a lecture, so that the user sees the syntax error.
        Err(_) => text.contains("scenes:"),
    }
}

/// Returns the notes that a lecture shows for a scene's steps.
///
/// If any step has a [`LectureNote`], only those notes are shown. Otherwise, each step becomes a
/// note. The last notes are left out if they have no text at all: they only tell `PgDn` how to play
/// the scene outside of a lecture.
pub fn notes_of(steps: &[SceneNote]) -> Vec<LectureNote> {
    let (shown_notes, _) = split_shown_and_omitted_notes(steps);
    shown_notes
}

/// Returns the notes of [`notes_of`], and the last notes that it leaves out.
pub(crate) fn split_shown_and_omitted_notes(steps: &[SceneNote]) -> (Vec<LectureNote>, Vec<LectureNote>) {
    let mut lecture_notes: Vec<LectureNote> = steps
        .iter()
        .filter_map(|step| step.lecture.as_deref().cloned())
        .collect();

    let has_text = |note: &LectureNote| !note.show.is_empty() || note.then.is_some() || !note.say.is_empty();
    let omitted_notes = match lecture_notes.iter().rposition(has_text) {
        Some(last_with_text) => lecture_notes.split_off(last_with_text + 1),
        None => Vec::new(),
    };

    // A slide without any words would leave the audience guessing, so it gets the note's own text.
    let lectured_steps = steps.iter().filter(|step| step.lecture.is_some());
    for (note, step) in lecture_notes.iter_mut().zip(lectured_steps) {
        if !has_text(note) {
            note.show = LectureNote::of(step).show;
        }
    }

    if lecture_notes.is_empty() {
        lecture_notes = steps.iter().map(LectureNote::of).collect();
    }
    (lecture_notes, omitted_notes)
}

/// Text for the lecturer while the audience sees the screen.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SpeakerNotes {
    /// Title of the lecture.
    pub lecture: String,
    /// Title of the scene.
    pub scene: String,
    /// Number of the scene, from 1, and the number of all scenes.
    pub place: (usize, usize),
    /// Number of the note in its scene, from 1, and the number of all notes.
    pub note: (usize, usize),
    /// Text for the audience.
    pub shown: String,
    /// Points to say.
    pub say: Vec<String>,
    /// Effect of `PgDn`.
    pub next: String,
    /// True while time runs towards the end of a note.
    pub is_playing: bool,
    /// Planned minutes until the end of this scene, if all scenes have a duration.
    pub scene_ends: Option<u32>,
    /// Planned minutes of the whole lecture, if all scenes have a duration.
    pub lecture_ends: Option<u32>,
    /// Milliseconds since the first `PgDn`. `None` before it.
    pub elapsed_ms: Option<u64>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn builds_a_lecture_from_comma_separated_scene_names() {
        let lecture = Lecture::named("election, split-vote,figure-8,").unwrap();
        let names: Vec<&str> = lecture.scenes.iter().map(|scene| scene.name.as_str()).collect();
        assert_eq!(names, ["election", "split-vote", "figure-8"]);
        assert_eq!(lecture.minutes_of(2), None);
    }

    #[test]
    fn lecture_file_resolves_scenes_in_its_folder() {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| folder.path().join(name);
        std::fs::write(path("mine.ron"), "(nodes: 3)").unwrap();
        std::fs::write(
            path("thursday.ron"),
            "(scenes: [\"mine\", (scene: \"figure-8\", minutes: 9)])",
        )
        .unwrap();
        let lecture = Lecture::named(path("thursday").to_str().unwrap()).unwrap();
        assert_eq!(Path::new(&lecture.scenes[0].name), path("mine.ron"));
        assert_eq!(
            lecture.scenes[1],
            LectureScene {
                name: "figure-8".to_owned(),
                minutes: Some(9)
            }
        );

        // A single scene is a lecture, too.
        let scene_path = path("mine.ron");
        let single_scene_lecture = Lecture::named(scene_path.to_str().unwrap()).unwrap();
        assert_eq!(Path::new(&single_scene_lecture.scenes[0].name), scene_path);
    }

    #[test]
    fn errors_describe_invalid_lectures() {
        let error = |text: &str| Lecture::parse(text, "thursday.ron").unwrap_err().to_string();
        assert!(error("(scenes: [])").contains("at least one scene"));
        assert!(error("(scenes: [(scene: \"a\", minutes: 601)])").contains("the limit is 600"));
        assert!(
            error("(scenes: [(scene: \"a\", minuets: 6)])").contains("minuets"),
            "{}",
            error("(scenes: [(scene: \"a\", minuets: 6)])")
        );
        assert!(error("(version: 2, scenes: [\"a\"])").contains("Use a newer raft-play"));
        assert!(
            Lecture::named(" , ")
                .unwrap_err()
                .to_string()
                .contains("at least one scene")
        );
    }

    #[test]
    fn the_durations_of_the_shipped_lectures_match_their_names() {
        for name in shipped_names() {
            let lecture = Lecture::named(name).unwrap();
            let minutes = lecture.minutes_of(lecture.scenes.len()).unwrap();
            assert_eq!(format!("{minutes}-minutes"), name);
        }
    }
}
