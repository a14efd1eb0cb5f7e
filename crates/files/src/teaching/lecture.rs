//! Lectures: lists of scenes that a lecturer goes through with a clicker.
//!
//! A lecture is a file, or a list of names such as `election,split-vote,figure-8`:
//!
//! ```
//! # raft_play_files::lecture::Lecture::parse(r#"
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

pub use self::numbers::note_position;
use crate::included;
use crate::lesson::{LectureNote, Step, text_or_fields};
use crate::save::document::{DocumentKind, path_named};
use crate::save::scalar::{List, neutralised};
use crate::save::text::read_text;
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

/// Lectures that are part of the program, the shortest first.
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
    /// Path of a save, or the name of a scene that is part of the program.
    pub name: String,
    /// Planned duration.
    pub minutes: Option<u32>,
}

/// Fields that tell a lecture from a save.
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
        text_or_fields(
            deserializer,
            "the name of a scene, or (scene: \"…\", minutes: 10)",
            |name| Ok(Self::named(name)),
            |SceneFields { scene: name, minutes }| Ok(Self { name, minutes }),
        )
    }
}

impl LectureScene {
    fn named(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            minutes: None,
        }
    }
}

impl Lecture {
    /// Returns the lecture that a user has named: a file with a lecture, or see
    /// [`listed`](Self::listed).
    ///
    /// # Errors
    ///
    /// If the lecture is not valid.
    pub fn named(name: &str) -> Result<Self, DocumentError> {
        Self::in_file(name).unwrap_or_else(|| Self::listed(name))
    }

    /// Returns the lecture in this file, or `None` if the file contains something else or can't be read.
    pub fn in_file(name: &str) -> Option<Result<Self, DocumentError>> {
        let path = path_named(name, Path::is_file)?;
        let text = read_text(&path, BYTES_MAX).ok()?;
        let folder = path.parent().unwrap_or(Path::new(""));
        let lecture = Self::in_text(&text, name)?;
        Some(lecture.map(|lecture| lecture.beside(folder)))
    }

    /// Returns the lecture in the text of a file, or `None` if it is something else.
    pub fn in_text(text: &str, name: &str) -> Option<Result<Self, DocumentError>> {
        is_lecture(text).then(|| Self::parse(text, name))
    }

    /// Returns a lecture that is part of the program, or one with these scenes, separated by commas.
    /// Does not check if the scenes exist.
    ///
    /// # Errors
    ///
    /// If the name contains no scene.
    pub fn listed(name: &str) -> Result<Self, DocumentError> {
        if let Some(text) = KIND.shipped_text(name) {
            return Self::parse(text, name);
        }
        let names = name.split(',').map(str::trim).filter(|name| !name.is_empty());
        Self {
            name: name.to_owned(),
            title: "Lecture".to_owned(),
            scenes: names.map(LectureScene::named).collect(),
        }
        .checked(name)
    }

    /// Returns the name that opens one of its scenes. An included lecture shows the included scenes, also
    /// if the user has saves with their names.
    #[doc(hidden)]
    pub fn source_of(&self, scene: &LectureScene) -> String {
        if self.is_included() {
            save::SCENES.pinned(&scene.name)
        } else {
            scene.name.clone()
        }
    }

    fn is_included(&self) -> bool {
        let text = KIND.shipped_text(&self.name);
        text.is_some_and(|text| Self::parse(text, &self.name).is_ok_and(|included| included == *self))
    }

    /// Reads a lecture from a text. Errors use `name` for the file.
    ///
    /// # Errors
    ///
    /// If the text is not a valid lecture.
    pub fn parse(text: &str, name: &str) -> Result<Self, DocumentError> {
        if let Ok(LectureHeader { version, .. }) = save::ron_options().from_str(text) {
            KIND.check_version(version, name)?;
        }
        let file: LectureFile = save::ron_options()
            .from_str(text)
            .map_err(|error| SyntaxError::of(&error, text, name, EXAMPLE))?;
        Self {
            name: name.to_owned(),
            title: neutralised(file.title.as_deref().unwrap_or("Lecture")),
            scenes: file.scenes.iter().cloned().collect(),
        }
        .checked(name)
    }

    fn checked(self, name: &str) -> Result<Self, DocumentError> {
        let is_long = |scene: &&LectureScene| scene.minutes.is_some_and(|minutes| minutes > MINUTES_MAX);
        let problem = match self.scenes.iter().find(is_long) {
            Some(LectureScene { name: scene, minutes }) => format!(
                "`{}` has {} minutes, but the limit is {MINUTES_MAX}",
                neutralised(scene),
                minutes.unwrap_or_default()
            ),
            None if self.scenes.is_empty() => {
                format!("a lecture needs at least one scene, for example {EXAMPLE}")
            }
            None => return Ok(self),
        };
        Err(DocumentError::Part {
            name: neutralised(name),
            place: String::new(),
            problem,
        })
    }

    /// Looks for the files of the scenes in this folder, so that a lecture and its scenes can be
    /// moved together.
    fn beside(mut self, folder: &Path) -> Self {
        for scene in &mut self.scenes {
            let path = folder.join(&scene.name);
            let paths = [path.with_extension(EXTENSION), path];
            if let Some(path) = paths
                .iter()
                .find(|path| path.is_file())
                .and_then(|path| path.to_str())
            {
                path.clone_into(&mut scene.name);
            }
        }
        self
    }

    /// Returns the planned duration of the first scenes, in minutes. Returns `None` if one of them
    /// has none.
    pub fn minutes_of(&self, scenes: usize) -> Option<u32> {
        self.scenes.iter().take(scenes).map(|scene| scene.minutes).sum()
    }
}

/// Returns the names of the lectures that are part of the program.
pub fn shipped_names() -> impl Iterator<Item = &'static str> {
    KIND.shipped_names()
}

/// Returns true if the text is a lecture, and not a save. Invalid texts count as lectures if they
/// contain the word, so that the user sees what is wrong.
fn is_lecture(text: &str) -> bool {
    match save::ron_options().from_str::<LectureHeader>(text) {
        Ok(header) => header.scenes.is_some(),
        Err(_) => text.contains("scenes:"),
    }
}

/// Returns what a lecture shows for the notes of a scene. If some notes have a [`LectureNote`], the
/// others are left out.
pub fn notes_of(steps: &[Step]) -> Vec<LectureNote> {
    let own: Vec<LectureNote> = steps
        .iter()
        .filter_map(|step| step.lecture.as_deref().cloned())
        .collect();
    if own.is_empty() {
        steps.iter().map(LectureNote::of).collect()
    } else {
        own
    }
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
    fn a_list_of_names_is_a_lecture() {
        let lecture = Lecture::named("election, split-vote,figure-8,").unwrap();
        let names: Vec<&str> = lecture.scenes.iter().map(|scene| scene.name.as_str()).collect();
        assert_eq!(names, ["election", "split-vote", "figure-8"]);
        assert_eq!(lecture.minutes_of(2), None);
    }

    #[test]
    fn a_file_finds_the_scenes_next_to_it() {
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
        let mine = path("mine.ron");
        let single = Lecture::named(mine.to_str().unwrap()).unwrap();
        assert_eq!(Path::new(&single.scenes[0].name), mine);
    }

    #[test]
    fn errors_say_what_is_wrong() {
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
