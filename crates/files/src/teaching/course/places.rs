//! The places that links and stored progress name.

use super::{Course, parse_place};
use crate::{included, save};

impl Course {
    /// Returns the chapter and the step that a link names, both from 1. A link has names, as in
    /// `core-log.committed`, or the numbers of `assets/course/numbers.ron`. The step is optional.
    ///
    /// # Errors
    ///
    /// Says what exists instead.
    pub fn find(&self, place: &str) -> Result<(usize, usize), String> {
        let place = match parse_place(place) {
            Ok(numbers) => numbered(numbers)?,
            Err(_) => place.to_owned(),
        };
        let place = moved(&place).unwrap_or(place);

        let (chapter, step) = place.split_once('.').unzip();
        let chapters = self.chapters.iter().map(|chapter| chapter.name.as_str());
        let number = place_among(chapters, chapter.unwrap_or(&place), "chapter")?;
        let steps = self.chapters[number - 1]
            .steps
            .iter()
            .map(|step| step.name.as_str());
        Ok((
            number,
            step.map_or(Ok(1), |step| place_among(steps, step, "step"))?,
        ))
    }
}

/// Returns the place that teaches the point of a released step. `None` if it is no such step.
fn moved(place: &str) -> Option<String> {
    let place = place.to_ascii_lowercase();
    let table = save::ron_options().from_str(included!("assets/course/moved.ron"));
    let table: Vec<(String, Vec<String>)> = table.expect("a test reads the table");
    if let Some((today, _)) = table.into_iter().find(|(_, released)| released.contains(&place)) {
        return Some(today);
    }

    let (chapter, step) = place.split_once('.')?;
    let (_, steps) = numbers().into_iter().find(|(name, _)| name == chapter)?;
    steps
        .iter()
        .any(|own| own == step)
        .then(|| format!("{chapter}.puzzle"))
}

/// Returns the names of the chapters and their steps, by their numbers in links.
pub(super) fn numbers() -> Vec<(String, Vec<String>)> {
    let table = save::ron_options().from_str(included!("assets/course/numbers.ron"));
    table.expect("a test reads the numbers")
}

/// Returns the names that the numbers of a chapter and a step mean.
fn numbered((chapter, step): (usize, usize)) -> Result<String, String> {
    let all = numbers();
    let (name, steps) = all.get(chapter.wrapping_sub(1)).ok_or_else(|| {
        format!(
            "There is no chapter {chapter}. The chapters are 1 to {}.",
            all.len()
        )
    })?;
    let found = steps.get(step.wrapping_sub(1));
    let step = found.ok_or_else(|| {
        format!(
            "Chapter {chapter} has no step {step}. Its steps are 1 to {}.",
            steps.len()
        )
    })?;
    Ok(format!("{name}.{step}"))
}

/// Returns the place of a name, from 1.
fn place_among<'a>(names: impl Iterator<Item = &'a str>, name: &str, kind: &str) -> Result<usize, String> {
    let names: Vec<&str> = names.collect();
    let place = names.iter().position(|other| other.eq_ignore_ascii_case(name));
    place.map(|place| place + 1).ok_or_else(|| {
        format!(
            "There is no {kind} `{}`. Choose one of {}.",
            save::scalar::brief(name),
            names.join(", ")
        )
    })
}

#[cfg(test)]
mod tests {
    use super::super::{CourseLesson, Progress};
    use super::*;

    fn name_at(course: &Course, (chapter, step): (usize, usize)) -> String {
        let chapter = &course.chapters[chapter - 1];
        format!("{}.{}", chapter.name, chapter.steps[step - 1].name)
    }

    #[test]
    fn each_released_step_opens_its_level_or_a_lesson() {
        let course = Course::included();
        let mut count = 0;
        let releases = [
            include_str!("../../../tests/course_steps.txt"),
            include_str!("../../../tests/course_steps_794a0aa5.txt"),
            include_str!("../../../tests/course_steps_6b9bcba0.txt"),
            include_str!("../../../tests/course_steps_a705a8cf.txt"),
            include_str!("../../../tests/course_steps_4b3db4ca.txt"),
        ];
        for line in releases.into_iter().flat_map(str::lines) {
            let (chapter, steps) = line.split_once(' ').unwrap();
            for step in steps.split(' ') {
                let place = course.find(&format!("{chapter}.{step}")).unwrap();
                let name = name_at(&course, place);
                let is_in_lesson = |lesson: &CourseLesson| lesson.chapters.contains(&(place.0 - 1));
                assert!(
                    name.starts_with(chapter) || course.lessons.iter().any(is_in_lesson),
                    "{name}"
                );

                let stored = format!("(version:2,chapter:{chapter:?},name:{step:?})");
                assert_eq!(Progress::parse(&stored).unwrap().place(&course), place);
                count += 1;
            }
        }
        assert_eq!(count, 142 + 50 + 5 + 33 + 1);
        assert_eq!(
            name_at(&course, course.find("core-safety.late-commit").unwrap()),
            "hard-late.late-commit"
        );
        assert!(course.find("log.nothing").is_err());
    }

    #[test]
    fn released_numbers_keep_their_meaning() {
        let course = Course::included();
        for ((chapter, steps), number) in numbers().into_iter().zip(1..) {
            for (step, place) in steps.iter().zip(1..) {
                let named = course.find(&format!("{chapter}.{step}")).unwrap();
                assert_eq!(course.find(&format!("{number}.{place}")), Ok(named));

                let stored = format!("(version:1,chapter:{chapter:?},step:{place})");
                assert_eq!(Progress::parse(&stored).unwrap().place(&course), named);
            }
        }

        let names = ["1", "4.3", "8", "14.5"].map(|link| name_at(&course, course.find(link).unwrap()));
        assert_eq!(
            names,
            ["core.problem", "core.terms", "disk.puzzle", "repair.puzzle"]
        );
    }
}
