//! Translates between the numbers in links and the current positions of scenes and notes.
//!
//! A link number is a stable ID: it stays with its note if notes are reordered or reworded. The
//! numbers are listed in `assets/revisions/numbers.ron`. In a user's files, and in a scene that has
//! not been released yet, the link number is simply the position. Both count from 1.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::Lecture;
use crate::included;
use crate::save::{self, SCENES};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
#[serde(rename = "Numbers")]
struct ReleasedSlideNumbers {
    /// For each revision of a scene, the numbers of its notes in their order: on the screen, and in a
    /// lecture.
    notes: BTreeMap<String, (Vec<usize>, Vec<usize>)>,
    /// For each lecture, its scenes by their numbers.
    scenes: BTreeMap<String, Vec<String>>,
}

impl ReleasedSlideNumbers {
    /// Parses the built-in table of link numbers.
    fn parse_included() -> Self {
        let numbers = save::ron_options().from_str(included!("assets/revisions/numbers.ron"));
        numbers.expect("a test reads the numbers")
    }

    /// Returns the link numbers of a scene's lecture notes, in their current order. Returns an
    /// empty list if there is no scene at `scene_position`, or if the table doesn't list it.
    fn note_link_numbers(&self, lecture: &Lecture, scene_position: usize) -> &[usize] {
        let Some(scene) = lecture.scenes.get(scene_position.wrapping_sub(1)) else {
            return &[];
        };

        match self.notes.get(&SCENES.name_with_revision(&scene.name)) {
            Some((_, lecture_note_numbers)) => lecture_note_numbers,
            None => &[],
        }
    }

    /// Returns the link numbers of a built-in lecture's scenes, in their current order. Returns an
    /// empty list for any other lecture.
    fn scene_link_numbers(&self, lecture: &Lecture) -> Vec<usize> {
        if !lecture.is_built_in() {
            return Vec::new();
        }
        let Some(numbered_names) = self.scenes.get(&lecture.name) else {
            return Vec::new();
        };

        let mut link_numbers = Vec::new();
        for scene in &lecture.scenes {
            if let Some(index) = numbered_names.iter().position(|name| *name == scene.name) {
                link_numbers.push(index + 1);
            }
        }
        link_numbers
    }

    /// Converts the link numbers of a scene and a note to their current positions.
    fn link_numbers_to_positions(
        &self,
        lecture: &Lecture,
        (scene_number, note_number): (usize, usize),
    ) -> (usize, usize) {
        let scene_position = link_number_to_position(&self.scene_link_numbers(lecture), scene_number);
        let note_position =
            link_number_to_position(self.note_link_numbers(lecture, scene_position), note_number);
        (scene_position, note_position)
    }

    /// Converts the current positions of a scene and a note to their link numbers.
    fn positions_to_link_numbers(
        &self,
        lecture: &Lecture,
        (scene_position, note_position): (usize, usize),
    ) -> (usize, usize) {
        let scene_number = position_to_link_number(&self.scene_link_numbers(lecture), scene_position);
        let note_number =
            position_to_link_number(self.note_link_numbers(lecture, scene_position), note_position);
        (scene_number, note_number)
    }
}

/// Returns the position of `number` in `link_numbers`, from 1. An unlisted number stays unchanged.
fn link_number_to_position(link_numbers: &[usize], number: usize) -> usize {
    match link_numbers.iter().position(|candidate| *candidate == number) {
        Some(index) => index + 1,
        None => number,
    }
}

/// Returns the link number at `position`, from 1. A position outside the list stays unchanged.
fn position_to_link_number(link_numbers: &[usize], position: usize) -> usize {
    let index = position.wrapping_sub(1);
    link_numbers.get(index).copied().unwrap_or(position)
}

/// Returns the current position of the scene's note that has this link number. Both count from 1.
pub fn note_position(scene: &str, link_number: usize) -> usize {
    let table = ReleasedSlideNumbers::parse_included();
    match table.notes.get(&SCENES.name_with_revision(scene)) {
        Some((screen_note_numbers, _)) => link_number_to_position(screen_note_numbers, link_number),
        None => link_number,
    }
}

/// Returns the number by which a link names the scene's note at this position. Both count from 1.
pub fn note_link_number(scene: &str, position: usize) -> usize {
    let table = ReleasedSlideNumbers::parse_included();
    match table.notes.get(&SCENES.name_with_revision(scene)) {
        Some((screen_note_numbers, _)) => position_to_link_number(screen_note_numbers, position),
        None => position,
    }
}

impl Lecture {
    /// Converts the scene and note numbers of a link, or of `--from`, to their current positions.
    /// All count from 1.
    pub fn position_of(&self, link_numbers: (usize, usize)) -> (usize, usize) {
        ReleasedSlideNumbers::parse_included().link_numbers_to_positions(self, link_numbers)
    }

    /// Converts the current positions of a scene and a note to their link numbers. This is the
    /// inverse of [`position_of`](Self::position_of).
    pub fn numbers_of(&self, position: (usize, usize)) -> (usize, usize) {
        ReleasedSlideNumbers::parse_included().positions_to_link_numbers(self, position)
    }
}

#[cfg(test)]
mod tests {
    use super::super::{notes_of, shipped_names};
    use super::*;
    use crate::save::revision::has_stored_digest;

    /// Returns the texts of a scene's notes, on the screen and in a lecture.
    fn note_texts(scene: &str) -> [Vec<String>; 2] {
        let notes = save::shipped(scene).unwrap().unwrap().notes;
        let lecture_texts = notes_of(&notes).into_iter().map(|note| note.show).collect();
        let screen_texts = notes.into_iter().map(|note| note.text).collect();
        [screen_texts, lecture_texts]
    }

    #[test]
    fn each_protected_note_and_scene_has_a_number() {
        let numbers = ReleasedSlideNumbers::parse_included();
        let mut missing = Vec::new();
        let protected = save::shipped_names().filter(|scene| has_stored_digest(scene));
        for scene in protected.map(|scene| SCENES.name_with_revision(scene)) {
            let [on_screen, in_lecture] =
                note_texts(&scene).map(|texts| (1..=texts.len()).collect::<Vec<_>>());
            let mut listed = numbers.notes.get(&scene).cloned().unwrap_or_default();
            listed.0.sort_unstable();
            listed.1.sort_unstable();
            if listed != (on_screen.clone(), in_lecture.clone()) {
                missing.push(format!("        {scene:?}: ({on_screen:?}, {in_lecture:?}),"));
            }
        }
        assert!(
            missing.is_empty(),
            "list in assets/revisions/numbers.ron:\n{}",
            missing.join("\n")
        );

        for lecture in shipped_names().map(|name| Lecture::listed(name).unwrap()) {
            let mut scenes = numbers.scene_link_numbers(&lecture);
            scenes.sort_unstable();
            assert_eq!(
                scenes,
                (1..=numbers.scenes[&lecture.name].len()).collect::<Vec<_>>(),
                "{}",
                lecture.name
            );
            assert_eq!(scenes.len(), lecture.scenes.len(), "{}", lecture.name);
        }
    }

    #[test]
    fn a_text_keeps_its_number_in_later_revisions() {
        // Maps link numbers to texts: for the screen, and for a lecture.
        let texts_by_number = |scene: &str, (screen_numbers, lecture_numbers): &(Vec<usize>, Vec<usize>)| {
            let [screen_texts, lecture_texts] = note_texts(scene);
            [(screen_texts, screen_numbers), (lecture_texts, lecture_numbers)]
                .map(|(texts, numbers)| numbers.iter().copied().zip(texts).collect::<BTreeMap<_, _>>())
        };

        let numbers = ReleasedSlideNumbers::parse_included().notes;
        for (scene, scene_numbers) in &numbers {
            let latest_scene = SCENES.name_with_revision(SCENES.split(scene).0);
            let old_maps = texts_by_number(scene, scene_numbers);
            let latest_maps = texts_by_number(&latest_scene, &numbers[&latest_scene]);

            for (old_texts, latest_texts) in old_maps.iter().zip(latest_maps) {
                for (number, text) in old_texts {
                    let is_reworded = latest_texts.values().all(|other| other != text);
                    assert!(
                        latest_texts[number] == *text || is_reworded,
                        "{latest_scene}: `{text}` had number {number}"
                    );
                }
            }
        }
    }

    #[test]
    fn link_numbers_follow_reordered_scenes_and_notes() {
        let mut numbers = ReleasedSlideNumbers::parse_included();
        numbers.scenes.get_mut("15-minutes").unwrap().reverse();
        let (_, lecture_note_numbers) = numbers
            .notes
            .get_mut(&SCENES.name_with_revision("election"))
            .unwrap();
        lecture_note_numbers.rotate_left(1);

        let lecture = Lecture::listed("15-minutes").unwrap();
        assert_eq!(numbers.link_numbers_to_positions(&lecture, (2, 2)), (1, 1));
        assert_eq!(numbers.positions_to_link_numbers(&lecture, (1, 1)), (2, 2));

        let custom_lecture = Lecture::listed("mine,yours").unwrap();
        assert_eq!(numbers.link_numbers_to_positions(&custom_lecture, (2, 7)), (2, 7));
    }
}
