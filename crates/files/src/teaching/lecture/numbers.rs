//! The numbers by which links name included notes and the scenes of included lectures.
//!
//! A number is an identity: it stays with its note if notes are reordered or reworded. They are listed in
//! `assets/revisions/numbers.ron`. In a user's own files, and in a scene that no release has yet, a number
//! is a position.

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
    fn included() -> Self {
        let numbers = save::ron_options().from_str(included!("assets/revisions/numbers.ron"));
        numbers.expect("a test reads the numbers")
    }

    fn of_lecture_notes(&self, lecture: &Lecture, scene: usize) -> &[usize] {
        let scene = lecture.scenes.get(scene.wrapping_sub(1));
        let notes = scene.and_then(|scene| self.notes.get(&SCENES.pinned(&scene.name)));
        notes.map_or(&[], |(_, in_lecture)| in_lecture)
    }

    fn of_scenes(&self, lecture: &Lecture) -> Vec<usize> {
        let names = self.scenes.get(&lecture.name).filter(|_| lecture.is_included());
        let number = |name: &String| Some(names?.iter().position(|other| other == name)? + 1);
        lecture
            .scenes
            .iter()
            .filter_map(|scene| number(&scene.name))
            .collect()
    }

    fn position_of(&self, lecture: &Lecture, (scene, note): (usize, usize)) -> (usize, usize) {
        let scene = position(&self.of_scenes(lecture), scene);
        (scene, position(self.of_lecture_notes(lecture, scene), note))
    }

    fn numbers_of(&self, lecture: &Lecture, (scene, note): (usize, usize)) -> (usize, usize) {
        let number =
            |numbers: &[usize], place: usize| numbers.get(place.wrapping_sub(1)).copied().unwrap_or(place);
        (
            number(&self.of_scenes(lecture), scene),
            number(self.of_lecture_notes(lecture, scene), note),
        )
    }
}

fn position(numbers: &[usize], number: usize) -> usize {
    numbers
        .iter()
        .position(|other| *other == number)
        .map_or(number, |place| place + 1)
}

/// Returns the position of the note of a scene that has this number in a link. Both count from 1.
pub fn note_position(scene: &str, number: usize) -> usize {
    let numbers = ReleasedSlideNumbers::included();
    let notes = numbers.notes.get(&SCENES.pinned(scene));
    notes.map_or(number, |(notes, _)| position(notes, number))
}

impl Lecture {
    /// Returns the positions of the scene and the note that have these numbers in a link or after `--from`.
    /// All count from 1.
    pub fn position_of(&self, numbers: (usize, usize)) -> (usize, usize) {
        ReleasedSlideNumbers::included().position_of(self, numbers)
    }

    /// The reverse of [`position_of`](Self::position_of).
    pub fn numbers_of(&self, position: (usize, usize)) -> (usize, usize) {
        ReleasedSlideNumbers::included().numbers_of(self, position)
    }
}

#[cfg(test)]
mod tests {
    use super::super::{notes_of, shipped_names};
    use super::*;
    use crate::save::revision::is_protected;

    /// Returns the texts of a scene's notes, on the screen and in a lecture.
    fn texts(scene: &str) -> [Vec<String>; 2] {
        let notes = save::shipped(scene).unwrap().unwrap().notes;
        let shown = notes_of(&notes).into_iter().map(|note| note.show).collect();
        [notes.into_iter().map(|note| note.text).collect(), shown]
    }

    #[test]
    fn each_protected_note_and_scene_has_a_number() {
        let numbers = ReleasedSlideNumbers::included();
        let mut missing = Vec::new();
        let protected = save::shipped_names().filter(|scene| is_protected(scene));
        for scene in protected.map(|scene| SCENES.pinned(scene)) {
            let [notes, shown] = texts(&scene).map(|texts| (1..=texts.len()).collect::<Vec<_>>());
            let mut listed = numbers.notes.get(&scene).cloned().unwrap_or_default();
            listed.0.sort_unstable();
            listed.1.sort_unstable();
            if listed != (notes.clone(), shown.clone()) {
                missing.push(format!("        {scene:?}: ({notes:?}, {shown:?}),"));
            }
        }
        assert!(
            missing.is_empty(),
            "list in assets/revisions/numbers.ron:\n{}",
            missing.join("\n")
        );
        for lecture in shipped_names().map(|name| Lecture::listed(name).unwrap()) {
            let mut scenes = numbers.of_scenes(&lecture);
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
        let numbers = ReleasedSlideNumbers::included().notes;
        for (scene, before) in &numbers {
            let today = SCENES.pinned(SCENES.split(scene).0);
            let numbered = |scene, (notes, shown): &(Vec<usize>, Vec<usize>)| {
                let [texts, in_lecture] = texts(scene);
                [(texts, notes), (in_lecture, shown)]
                    .map(|(texts, numbers)| numbers.iter().copied().zip(texts).collect::<BTreeMap<_, _>>())
            };
            for (before, now) in numbered(scene, before)
                .iter()
                .zip(numbered(&today, &numbers[&today]))
            {
                for (number, text) in before {
                    let is_reworded = now.values().all(|other| other != text);
                    assert!(
                        now[number] == *text || is_reworded,
                        "{today}: `{text}` had number {number}"
                    );
                }
            }
        }
    }

    #[test]
    fn a_number_follows_its_scene_and_its_note() {
        let (mut numbers, lecture) = (
            ReleasedSlideNumbers::included(),
            Lecture::listed("15-minutes").unwrap(),
        );
        numbers.scenes.get_mut("15-minutes").unwrap().reverse();
        numbers
            .notes
            .get_mut(&SCENES.pinned("election"))
            .unwrap()
            .1
            .rotate_left(1);
        assert_eq!(numbers.position_of(&lecture, (2, 2)), (1, 1));
        assert_eq!(numbers.numbers_of(&lecture, (1, 1)), (2, 2));
        let own = Lecture::listed("mine,yours").unwrap();
        assert_eq!(numbers.position_of(&own, (2, 7)), (2, 7));
    }
}
