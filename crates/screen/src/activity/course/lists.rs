//! The lists of the course: its words, its map, and the rules that the learner has won.

use std::ops::Range;

use raft_play_files::__private::{CourseLesson, CourseLevel};
use raft_play_files::course::Chapter;

use super::CourseActivity;
use crate::describe::beginner::IntroducedVocabulary;
use crate::state::course::List;

const PAPER: &str = "https://raft.github.io/raft.pdf";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CourseListKind {
    Words,
    Map,
    /// The map, while it asks whether to forget the progress.
    Reset,
    Rules,
}

/// A lesson or a level in the map.
struct CourseMapRow<'c> {
    title: &'c str,
    aim: &'c str,
    /// By index.
    chapters: Range<usize>,
}

impl CourseActivity {
    /// Returns the lesson that the learner is in.
    pub(super) fn lesson(&self) -> Option<&CourseLesson> {
        let mut lessons = CourseLesson::all(self.course()).iter();
        lessons.find(|lesson| lesson.chapters.contains(&self.playback.at.scene))
    }

    /// True in a level, in the last chapter of a lesson, and at the last question of a quiz.
    pub(super) fn is_last_chapter(&self) -> bool {
        let next = self.playback.at.scene + 1;
        match self.lesson() {
            Some(lesson) => next == lesson.chapters.end,
            None => self.is_course() || next == self.course().chapters.len(),
        }
    }

    fn rows(&self) -> Vec<CourseMapRow<'_>> {
        let lessons = CourseLesson::all(self.course())
            .iter()
            .map(|lesson| CourseMapRow {
                title: &lesson.title,
                aim: &lesson.aim,
                chapters: lesson.chapters.clone(),
            });
        let chapters = self.course().chapters.iter().enumerate();
        let levels = chapters.filter_map(|(place, chapter)| {
            Some(CourseMapRow {
                title: &chapter.title,
                aim: CourseLevel::of(chapter)?.promise.aim(),
                chapters: place..place + 1,
            })
        });
        lessons.chain(levels).collect()
    }

    /// Returns the chapter whose end finishes a row.
    fn last_of(&self, row: &CourseMapRow<'_>) -> &Chapter {
        &self.course().chapters[row.chapters.end - 1]
    }

    fn levels(&self) -> impl Iterator<Item = (&Chapter, &CourseLevel)> {
        let chapters = self.course().chapters.iter();
        chapters.filter_map(|chapter| Some((chapter, CourseLevel::of(chapter)?)))
    }

    fn has_won(&self, chapter: &Chapter) -> bool {
        self.progress.finished.contains(&chapter.name) || self.progress.solved.contains(&chapter.name)
    }

    /// Returns the row of the map that the learner is in, by index.
    pub(super) fn current_row(&self) -> usize {
        self.rows()
            .partition_point(|row| row.chapters.end <= self.playback.at.scene)
    }

    /// Returns the chapter that a row of the map opens. A lesson resumes at its first open part.
    pub(super) fn chapter_of(&self, row: usize) -> usize {
        let row = &self.rows()[row];
        let is_open = |chapter: &usize| !self.has_won(&self.course().chapters[*chapter]);
        let open = row.chapters.clone().find(is_open);
        open.filter(|_| !self.has_won(self.last_of(row)))
            .unwrap_or(row.chapters.start)
    }

    /// Returns the first row from the current one on that is not won, or else an earlier level.
    pub(super) fn next_row(&self) -> Option<usize> {
        let rows = self.rows();
        let here = self.current_row();
        let first_level = CourseLesson::all(self.course()).len();
        let mut order = (here..rows.len()).chain(first_level..here);
        order.find(|row| !self.has_won(self.last_of(&rows[*row])))
    }

    /// After the last level, this opens the rules instead.
    pub(super) fn open_map_at_next(&mut self) {
        self.list = Some(
            self.next_row()
                .map_or((CourseListKind::Rules, 0), |row| (CourseListKind::Map, row)),
        );
    }

    pub(super) fn shown_list(&self, knows: &IntroducedVocabulary) -> Option<List> {
        let (kind, chosen) = self.list?;
        let (title, legend, rows) = match kind {
            CourseListKind::Words => ("Words".to_owned(), "", self.words(knows)),
            CourseListKind::Map => ("Map".to_owned(), "✓ won · ★ in the fewest moves", self.map()),
            CourseListKind::Reset => ("Forget all that you have won?".to_owned(), "", self.map()),
            CourseListKind::Rules => {
                let rows = self.rules();
                let title = format!("Your rules: {} of {}", rows.len(), self.levels().count());
                (
                    title,
                    "With the names that the paper about Raft gives them:",
                    rows,
                )
            }
        };

        let is_map = matches!(kind, CourseListKind::Map | CourseListKind::Reset);
        Some(List {
            has_chapters: is_map,
            rows,
            chosen,
            title,
            legend,
            name: (kind == CourseListKind::Map)
                .then(|| self.course().chapters[self.chapter_of(chosen)].name.clone()),
            link: (kind == CourseListKind::Rules).then_some(PAPER),
        })
    }

    fn words(&self, knows: &IntroducedVocabulary) -> Vec<(String, String)> {
        let met = self
            .course()
            .words
            .iter()
            .rev()
            .filter(|word| knows.has(&word.name));
        let names = self.meanings(self.playback.at.scene + 1).into_iter();
        let names = names.map(|(name, meaning)| (name.to_owned(), meaning.to_owned()));
        names
            .chain(met.map(|word| (word.name.clone(), word.means.clone())))
            .collect()
    }

    fn rules(&self) -> Vec<(String, String)> {
        let won = self.levels().filter(|(chapter, _)| self.has_won(chapter));
        won.map(|(chapter, level)| (chapter.rule.clone(), level.paper.clone()))
            .collect()
    }

    fn map(&self) -> Vec<(String, String)> {
        let next = self.next_row();
        let describe = |(place, row): (usize, &CourseMapRow<'_>)| {
            let last = self.last_of(row);
            let sign = if self.progress.solved.contains(&last.name) {
                '★'
            } else if self.has_won(last) {
                '✓'
            } else {
                '○'
            };
            let lead = if Some(place) == next { "Next: " } else { "" };
            (format!("{sign} {}", row.title), format!("{lead}{}", row.aim))
        };
        self.rows().iter().enumerate().map(describe).collect()
    }
}
