//! Resolves the chapter and step references in links and stored progress.

use super::{Course, parse_place};
use crate::{included, save};

impl Course {
    /// Resolves a link to the current positions of a chapter and a step, both counted from 1.
    ///
    /// A link has names, e.g. `core-log.committed`, or numbers from `assets/course/numbers.ron`,
    /// e.g. `4.3`. Without a step, it means the first one.
    ///
    /// # Errors
    ///
    /// If there is no such chapter or step. The message lists the valid ones.
    pub fn find(&self, link: &str) -> Result<(usize, usize), String> {
        // Translate numbers to names, and the names of moved steps to their current names.
        let link = match parse_place(link) {
            Ok(numbers) => numbers_to_named_link(numbers)?,
            Err(_) => link.to_owned(),
        };
        let link = find_redirect_for_moved_step(&link).unwrap_or(link);
        let (chapter_name, step_name) = match link.split_once('.') {
            Some((chapter_name, step_name)) => (chapter_name, Some(step_name)),
            None => (link.as_str(), None),
        };

        let chapter_names = self.chapters.iter().map(|chapter| chapter.name.as_str());
        let chapter_number = find_one_based_position(chapter_names, chapter_name, "chapter")?;
        let Some(step_name) = step_name else {
            return Ok((chapter_number, 1));
        };

        let chapter = &self.chapters[chapter_number - 1];
        let step_names = chapter.steps.iter().map(|step| step.name.as_str());
        let step_number = find_one_based_position(step_names, step_name, "step")?;
        Ok((chapter_number, step_number))
    }
}

/// Returns the link that replaces a step of an earlier release, e.g. `core.terms` for
/// `elections.terms`. Returns `None` if `link` names no such step.
fn find_redirect_for_moved_step(link: &str) -> Option<String> {
    let link = link.to_ascii_lowercase();

    let redirects: Vec<(String, Vec<String>)> = save::ron_options()
        .from_str(included!("assets/course/moved.ron"))
        .expect("a test reads the table");
    for (current_link, old_links) in redirects {
        if old_links.contains(&link) {
            return Some(current_link);
        }
    }

    // A numbered step without a redirect opens the puzzle of its level.
    let (chapter_name, step_name) = link.split_once('.')?;
    let numbered_steps = find_numbered_steps(chapter_name)?;
    let is_numbered = numbered_steps.iter().any(|name| name == step_name);
    is_numbered.then(|| format!("{chapter_name}.puzzle"))
}

/// Parses the table behind numeric links: each chapter's name with its step names, in link order.
fn parse_numbered_chapters() -> Vec<(String, Vec<String>)> {
    let table = save::ron_options().from_str(included!("assets/course/numbers.ron"));
    table.expect("a test reads the numbers")
}

/// Returns a chapter's step names in the order of numeric links, or `None` if it has no number.
pub(super) fn find_numbered_steps(chapter_name: &str) -> Option<Vec<String>> {
    let mut chapters = parse_numbered_chapters().into_iter();
    let (_, step_names) = chapters.find(|(name, _)| name == chapter_name)?;
    Some(step_names)
}

/// Converts the numbers of a link to names, e.g. `(4, 3)` to `elections.terms`.
fn numbers_to_named_link((chapter_number, step_number): (usize, usize)) -> Result<String, String> {
    // Numbers count from 1. A 0 wraps around to an index that is out of range.
    let chapters = parse_numbered_chapters();
    let Some((chapter_name, step_names)) = chapters.get(chapter_number.wrapping_sub(1)) else {
        return Err(format!(
            "There is no chapter {chapter_number}. The chapters are 1 to {}.",
            chapters.len()
        ));
    };

    let Some(step_name) = step_names.get(step_number.wrapping_sub(1)) else {
        return Err(format!(
            "Chapter {chapter_number} has no step {step_number}. Its steps are 1 to {}.",
            step_names.len()
        ));
    };
    Ok(format!("{chapter_name}.{step_name}"))
}

/// Returns the position of `name` in `names`, counted from 1 and ignoring case.
///
/// `kind` is `chapter` or `step`, for the error message.
fn find_one_based_position<'a>(
    names: impl Iterator<Item = &'a str>,
    name: &str,
    kind: &str,
) -> Result<usize, String> {
    let names: Vec<&str> = names.collect();
    match names
        .iter()
        .position(|candidate| candidate.eq_ignore_ascii_case(name))
    {
        Some(index) => Ok(index + 1),
        None => Err(format!(
            "There is no {kind} `{}`. Choose one of {}.",
            save::scalar::brief(name),
            names.join(", ")
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::super::{CourseLesson, Progress};
    use super::*;

    /// Returns e.g. `core.problem` for the position `(1, 1)`.
    fn format_step_link(course: &Course, (chapter, step): (usize, usize)) -> String {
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
                let name = format_step_link(&course, place);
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
            format_step_link(&course, course.find("core-safety.late-commit").unwrap()),
            "hard-late.late-commit"
        );
        assert!(course.find("log.nothing").is_err());
    }

    #[test]
    fn released_numbers_keep_their_meaning() {
        let course = Course::included();
        for ((chapter, steps), chapter_number) in parse_numbered_chapters().into_iter().zip(1..) {
            for (step, step_number) in steps.iter().zip(1..) {
                let position = course.find(&format!("{chapter}.{step}")).unwrap();
                assert_eq!(
                    course.find(&format!("{chapter_number}.{step_number}")),
                    Ok(position)
                );

                let stored = format!("(version:1,chapter:{chapter:?},step:{step_number})");
                assert_eq!(Progress::parse(&stored).unwrap().place(&course), position);
            }
        }

        let names =
            ["1", "4.3", "8", "14.5"].map(|link| format_step_link(&course, course.find(link).unwrap()));
        assert_eq!(
            names,
            ["core.problem", "core.terms", "disk.puzzle", "repair.puzzle"]
        );
    }
}
