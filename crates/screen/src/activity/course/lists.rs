//! The lists of the course: its glossary, its map, and the rules that the learner has won.

use std::ops::Range;

use raft_play_files::teaching::course::Chapter;
use raft_play_files::teaching::course::lesson::CourseLesson;
use raft_play_files::teaching::course::level::CourseLevel;

use super::CourseActivity;
use crate::describe::beginner::IntroducedVocabulary;
use crate::describe::word::CourseWord;
use crate::state::course::List;

const RAFT_PAPER_URL: &str = "https://raft.github.io/raft.pdf";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CourseListKind {
    Words,
    Map,
    /// The map, while it asks whether to forget the progress.
    ConfirmReset,
    Rules,
}

/// A lesson or a level in the map.
struct CourseMapRow<'c> {
    title: &'c str,
    aim: &'c str,
    /// The indices of its chapters.
    chapters: Range<usize>,
}

impl CourseActivity {
    /// Returns the lesson that contains the current chapter.
    pub(super) fn current_lesson(&self) -> Option<&CourseLesson> {
        let mut lessons = CourseLesson::list_in_course(self.course()).iter();
        lessons.find(|lesson| lesson.chapters.contains(&self.playback.position.scene))
    }

    /// True in a level, in the last chapter of a lesson, and at the last question of a quiz.
    pub(super) fn is_last_chapter(&self) -> bool {
        let next_chapter = self.playback.position.scene + 1;
        match self.current_lesson() {
            Some(lesson) => next_chapter == lesson.chapters.end,
            // Outside the lessons, each chapter of the course is a complete level.
            None => self.is_course() || next_chapter == self.course().chapters.len(),
        }
    }

    /// Returns the rows of the map: first the lessons, then the levels.
    fn collect_map_rows(&self) -> Vec<CourseMapRow<'_>> {
        let mut rows = Vec::new();
        for lesson in CourseLesson::list_in_course(self.course()) {
            rows.push(CourseMapRow {
                title: &lesson.title,
                aim: &lesson.description,
                chapters: lesson.chapters.clone(),
            });
        }

        for (index, chapter) in self.course().chapters.iter().enumerate() {
            if let Some(level) = CourseLevel::from_chapter(chapter) {
                rows.push(CourseMapRow {
                    title: &chapter.title,
                    aim: level.promise.goal_text(),
                    chapters: index..index + 1,
                });
            }
        }
        rows
    }

    /// Returns the last chapter of a row. Finishing that chapter finishes the row.
    fn last_chapter_of(&self, row: &CourseMapRow<'_>) -> &Chapter {
        &self.course().chapters[row.chapters.end - 1]
    }

    fn chapters_with_levels(&self) -> impl Iterator<Item = (&Chapter, &CourseLevel)> {
        let chapters = self.course().chapters.iter();
        chapters.filter_map(|chapter| Some((chapter, CourseLevel::from_chapter(chapter)?)))
    }

    pub(super) fn has_finished(&self, chapter: &Chapter) -> bool {
        self.progress.finished.contains(&chapter.name) || self.progress.solved.contains(&chapter.name)
    }

    /// Returns the index of the map row that contains the current chapter.
    pub(super) fn current_map_row(&self) -> usize {
        let current_chapter = self.playback.position.scene;
        self.collect_map_rows()
            .partition_point(|row| row.chapters.end <= current_chapter)
    }

    /// Returns the index of the chapter that a row of the map opens. An unfinished lesson resumes
    /// at its first unfinished chapter, and a finished one starts again.
    pub(super) fn chapter_for_map_row(&self, row_index: usize) -> usize {
        let row = &self.collect_map_rows()[row_index];
        if self.has_finished(self.last_chapter_of(row)) {
            return row.chapters.start;
        }

        let is_unfinished = |index: &usize| !self.has_finished(&self.course().chapters[*index]);
        row.chapters
            .clone()
            .find(is_unfinished)
            .unwrap_or(row.chapters.start)
    }

    /// Returns the index of the first unfinished row from the current one on, or else that of an
    /// earlier unfinished level.
    pub(super) fn suggest_next_map_row(&self) -> Option<usize> {
        let rows = self.collect_map_rows();
        let current_row = self.current_map_row();
        let first_level_row = CourseLesson::list_in_course(self.course()).len();

        let mut search_order = (current_row..rows.len()).chain(first_level_row..current_row);
        search_order.find(|index| !self.has_finished(self.last_chapter_of(&rows[*index])))
    }

    /// Opens the map at the row to do next. If no row is left, opens the list of rules instead.
    pub(super) fn open_map_at_suggested_row(&mut self) {
        self.open_list = match self.suggest_next_map_row() {
            Some(row) => Some((CourseListKind::Map, row)),
            None => Some((CourseListKind::Rules, 0)),
        };
    }

    /// Returns the content of the open list, or `None` if no list is open.
    pub(super) fn build_open_list(&self, vocabulary: &IntroducedVocabulary) -> Option<List> {
        let (kind, selected_row) = self.open_list?;
        let plain_list = |title: &str, rows| List {
            has_chapters: false,
            rows,
            chosen: selected_row,
            title: title.to_owned(),
            legend: "",
            name: None,
            link: None,
        };

        Some(match kind {
            CourseListKind::Words => plain_list("Words", self.format_glossary_rows(vocabulary)),
            CourseListKind::Map => {
                let selected_chapter = &self.course().chapters[self.chapter_for_map_row(selected_row)];
                List {
                    has_chapters: true,
                    legend: "✓ won · ★ in the fewest moves",
                    name: Some(selected_chapter.name.clone()),
                    ..plain_list("Map", self.format_map_rows())
                }
            }
            CourseListKind::ConfirmReset => List {
                has_chapters: true,
                ..plain_list("Forget all that you have won?", self.format_map_rows())
            },
            CourseListKind::Rules => {
                let rows = self.format_won_rule_rows();
                let title = format!(
                    "Your rules: {} of {}",
                    rows.len(),
                    self.chapters_with_levels().count()
                );
                List {
                    legend: "With the names that the paper about Raft gives them:",
                    link: Some(RAFT_PAPER_URL),
                    ..plain_list(&title, rows)
                }
            }
        })
    }

    /// Returns names with their meanings: first those of the drill so far, then the words that the
    /// course has introduced, newest first.
    fn format_glossary_rows(&self, vocabulary: &IntroducedVocabulary) -> Vec<(String, String)> {
        let mut rows = Vec::new();
        for (name, meaning) in self.collect_drill_glossary(self.playback.position.scene + 1) {
            rows.push((name.to_owned(), meaning.to_owned()));
        }

        for word in self.course().words.iter().rev() {
            if CourseWord::from_name(&word.name).is_some_and(|word| vocabulary.has(word)) {
                rows.push((word.name.clone(), word.means.clone()));
            }
        }
        rows
    }

    /// Returns the rule of each level that is won, with the paper's name for it.
    fn format_won_rule_rows(&self) -> Vec<(String, String)> {
        self.chapters_with_levels()
            .filter(|(chapter, _)| self.has_finished(chapter))
            .map(|(chapter, level)| (chapter.rule.clone(), level.paper.clone()))
            .collect()
    }

    /// Returns the title of each row after a sign for its progress, and its aim.
    fn format_map_rows(&self) -> Vec<(String, String)> {
        let suggested_row = self.suggest_next_map_row();

        let mut formatted_rows = Vec::new();
        for (index, row) in self.collect_map_rows().iter().enumerate() {
            let last_chapter = self.last_chapter_of(row);
            let sign = if self.progress.solved.contains(&last_chapter.name) {
                '★'
            } else if self.has_finished(last_chapter) {
                '✓'
            } else {
                '○'
            };
            let prefix = if Some(index) == suggested_row {
                "Next: "
            } else {
                ""
            };
            formatted_rows.push((format!("{sign} {}", row.title), format!("{prefix}{}", row.aim)));
        }
        formatted_rows
    }
}
