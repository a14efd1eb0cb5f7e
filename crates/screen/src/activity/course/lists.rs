//! The lists of the course: its words, the map of its levels, and the rules that the learner has won.

use super::Learning;
use crate::course::Chapter;
use crate::describe::beginner::Vocabulary;
use crate::state::course::List;
use crate::teaching::Level;

pub(super) const CORE: &str = "Raft in 15 minutes";
const PAPER: &str = "https://raft.github.io/raft.pdf";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ListKind {
    Words,
    Map,
    /// The map, while it asks whether to forget the progress.
    Reset,
    Rules,
}

impl Learning {
    /// Returns the number of chapters in the core. They share the first row of the map.
    pub(super) fn core_parts(&self) -> usize {
        self.course().chapters.len() - self.levels().count()
    }

    fn levels(&self) -> impl Iterator<Item = (&Chapter, &Level)> {
        let chapters = self.course().chapters.iter();
        chapters.filter_map(|chapter| Some((chapter, Level::of(chapter)?)))
    }

    fn has_won(&self, chapter: &Chapter) -> bool {
        self.progress.finished.contains(&chapter.name) || self.progress.solved.contains(&chapter.name)
    }

    /// Returns the row of the map that has a chapter, both by index.
    pub(super) fn row_of(&self, chapter: usize) -> usize {
        (chapter + 1).saturating_sub(self.core_parts())
    }

    /// Returns the chapter that a row of the map opens. The core continues at its first open part.
    pub(super) fn chapter_of(&self, row: usize) -> usize {
        let core = &self.course().chapters[..self.core_parts()];
        match row {
            0 => core.iter().position(|part| !self.has_won(part)).unwrap_or(0),
            _ => core.len() + row - 1,
        }
    }

    /// Returns the first row from the current one on that is not won, or else an earlier level.
    pub(super) fn next_row(&self) -> Option<usize> {
        let chapters = &self.course().chapters;
        let here = self.playback.at.scene;
        let mut order = (here..chapters.len()).chain(self.core_parts()..here);
        order
            .find(|chapter| !self.has_won(&chapters[*chapter]))
            .map(|chapter| self.row_of(chapter))
    }

    /// After the last level, this opens the rules instead.
    pub(super) fn open_map_at_next(&mut self) {
        self.list = Some(
            self.next_row()
                .map_or((ListKind::Rules, 0), |row| (ListKind::Map, row)),
        );
    }

    pub(super) fn shown_list(&self, knows: &Vocabulary) -> Option<List> {
        let (kind, chosen) = self.list?;
        let (title, legend, rows) = match kind {
            ListKind::Words => ("Words".to_owned(), "", self.words(knows)),
            ListKind::Map => ("Map".to_owned(), "✓ won · ★ in the fewest moves", self.map()),
            ListKind::Reset => ("Forget all that you have won?".to_owned(), "", self.map()),
            ListKind::Rules => {
                let rows = self.rules();
                let title = format!("Your rules: {} of {}", rows.len(), self.levels().count());
                (
                    title,
                    "With the names that the paper about Raft gives them:",
                    rows,
                )
            }
        };

        let is_map = matches!(kind, ListKind::Map | ListKind::Reset);
        Some(List {
            has_chapters: is_map,
            rows,
            chosen,
            title,
            legend,
            name: (kind == ListKind::Map)
                .then(|| self.course().chapters[self.chapter_of(chosen)].name.clone()),
            link: (kind == ListKind::Rules).then_some(PAPER),
        })
    }

    fn words(&self, knows: &Vocabulary) -> Vec<(String, String)> {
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
        let core = (
            &self.course().chapters[self.core_parts() - 1],
            CORE,
            "Learn how it works",
        );
        let levels = self
            .levels()
            .map(|(chapter, level)| (chapter, chapter.title.as_str(), level.promise.aim()));
        let next = self.next_row();

        let row = |(row, (chapter, title, aim)): (usize, (&Chapter, &str, &str))| {
            let sign = if self.progress.solved.contains(&chapter.name) {
                '★'
            } else if self.has_won(chapter) {
                '✓'
            } else {
                '○'
            };
            let lead = if Some(row) == next { "Next: " } else { "" };
            (format!("{sign} {title}"), format!("{lead}{aim}"))
        };
        std::iter::once(core).chain(levels).enumerate().map(row).collect()
    }
}
