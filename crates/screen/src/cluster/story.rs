//! The story: what happened in the cluster, line by line, and which lines the filter shows.
//!
//! The matching lines are stored, so that a frame doesn't have to filter the whole story.

use std::ops::{Deref, Range};

use super::filter::Filter;
use crate::playground::{Mark, StoryLine};

/// The lines of a story, oldest first. All lines are identified by their index, whether the filter
/// shows them or not.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Story {
    lines: Vec<StoryLine>,
    only: Option<Only>,
}

/// The lines that match the filter.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Only {
    filter: Filter,
    /// Their indices, in order.
    shown: Vec<usize>,
}

impl Only {
    fn take_in(&mut self, lines: &[StoryLine], from: usize) {
        let filter = &self.filter;
        let added = (from..lines.len()).filter(|line| filter.shows(&lines[*line]));
        self.shown.extend(added);
    }
}

impl Story {
    /// Creates an empty story.
    pub const fn new() -> Self {
        Self {
            lines: Vec::new(),
            only: None,
        }
    }

    /// Returns the filter. `None` means that all lines are shown.
    pub fn filter(&self) -> Option<&Filter> {
        self.only.as_ref().map(|only| &only.filter)
    }

    /// Sets the filter. `None` shows all lines.
    pub fn show_only(&mut self, filter: Option<Filter>) {
        self.only = filter.map(|filter| {
            let mut only = Only {
                filter,
                shown: Vec::new(),
            };
            only.take_in(&self.lines, 0);
            only
        });
    }

    /// Returns the number of lines that the filter shows.
    pub fn shown_len(&self) -> usize {
        self.only
            .as_ref()
            .map_or(self.lines.len(), |only| only.shown.len())
    }

    /// Returns the number of shown lines before this one.
    pub fn shown_before(&self, line: usize) -> usize {
        match &self.only {
            None => line.min(self.lines.len()),
            Some(only) => only.shown.partition_point(|shown| *shown < line),
        }
    }

    /// Returns the index of the shown line at this place among the shown lines.
    pub fn shown_at(&self, place: usize) -> Option<usize> {
        match &self.only {
            None => (place < self.lines.len()).then_some(place),
            Some(only) => only.shown.get(place).copied(),
        }
    }

    /// Returns the indices of the shown lines in this range of places among the shown lines.
    pub fn shown(&self, places: Range<usize>) -> impl Iterator<Item = usize> + '_ {
        places.map_while(|place| self.shown_at(place))
    }

    /// Returns true if the filter shows this line.
    pub fn is_shown(&self, line: usize) -> bool {
        self.shown_at(self.shown_before(line)) == Some(line)
    }

    /// Returns the last shown line before `line`, or the first one from `line` on.
    pub fn shown_next(&self, line: usize, step: Step) -> Option<usize> {
        let before = self.shown_before(line);
        match step {
            Step::Back => self.shown_at(before.checked_sub(1)?),
            Step::Forward => self.shown_at(before),
        }
    }

    /// Appends lines.
    pub fn extend(&mut self, lines: impl IntoIterator<Item = StoryLine>) {
        let from = self.lines.len();
        self.lines.extend(lines.into_iter().map(for_screen));
        if let Some(only) = &mut self.only {
            only.take_in(&self.lines, from);
        }
    }

    /// Keeps only the first `lines` lines.
    pub fn truncate(&mut self, lines: usize) {
        let shown = self.shown_before(lines);
        self.lines.truncate(lines);
        if let Some(only) = &mut self.only {
            only.shown.truncate(shown);
        }
    }

    /// Removes the first `lines` lines.
    pub fn forget(&mut self, lines: usize) {
        let shown = self.shown_before(lines);
        self.lines.drain(..lines);
        if let Some(only) = &mut self.only {
            only.shown.drain(..shown);
            for line in &mut only.shown {
                *line -= lines;
            }
        }
    }

    /// Replaces all lines. The filter stays.
    pub fn replace(&mut self, lines: Vec<StoryLine>) {
        let filter = self.only.take().map(|only| only.filter);
        self.lines = lines.into_iter().map(for_screen).collect();
        self.show_only(filter);
    }
}

/// Separates the groups of a partition as the user types them. Only the text of `run` has a `▒` there.
fn for_screen(mut line: StoryLine) -> StoryLine {
    if line.mark == Some(Mark::Cut) {
        for text in [&mut line.short, &mut line.long]
            .into_iter()
            .chain(&mut line.why.values)
        {
            *text = text.replace('▒', "|");
        }
    }
    line
}

impl Deref for Story {
    type Target = [StoryLine];

    fn deref(&self) -> &[StoryLine] {
        &self.lines
    }
}

impl From<Vec<StoryLine>> for Story {
    /// Creates a story without a filter.
    fn from(lines: Vec<StoryLine>) -> Self {
        let mut story = Self::new();
        story.replace(lines);
        story
    }
}

/// A direction in a list or in time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Left, up, older or earlier.
    Back,
    /// Right, down, newer or later.
    Forward,
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::testing::fixture::story_line;

    #[derive(Clone, Debug)]
    enum Change {
        Extend(Vec<bool>),
        Truncate(usize),
        Forget(usize),
        Replace(Vec<bool>),
        Only(bool),
    }

    fn change() -> impl Strategy<Value = Change> {
        let lines = || prop::collection::vec(any::<bool>(), 0..6);
        prop_oneof![
            lines().prop_map(Change::Extend),
            (0..12_usize).prop_map(Change::Truncate),
            (0..4_usize).prop_map(Change::Forget),
            lines().prop_map(Change::Replace),
            any::<bool>().prop_map(Change::Only),
        ]
    }

    fn told(marked: &[bool]) -> Vec<StoryLine> {
        let text = |is_marked: &bool| if *is_marked { "S1 commits 4" } else { "S2 votes" };
        marked.iter().map(|line| story_line(7, text(line))).collect()
    }

    fn apply(story: &mut Story, change: &Change) {
        match change {
            Change::Extend(lines) => story.extend(told(lines)),
            Change::Truncate(lines) => story.truncate(*lines),
            Change::Forget(lines) => story.forget((*lines).min(story.len())),
            Change::Replace(lines) => story.replace(told(lines)),
            Change::Only(is_only) => story.show_only(Filter::new(if *is_only { "commits" } else { "" })),
        }
    }

    proptest! {
        /// Compares the stored matches with a search through all lines.
        #[test]
        fn whatever_happens_to_a_story_what_the_filter_shows_is_shown(
            changes in prop::collection::vec(change(), 1..20),
        ) {
            let mut story = Story::default();
            for change in &changes {
                apply(&mut story, change);
                let is_shown =
                    |line: &usize| story.filter().is_none_or(|filter| filter.shows(&story[*line]));
                let shown: Vec<usize> = (0..story.len()).filter(is_shown).collect();
                prop_assert_eq!(story.shown(0..usize::MAX).collect::<Vec<_>>(), shown.clone());
                prop_assert_eq!(story.shown_len(), shown.len());
                for line in 0..story.len() + 2 {
                    let before = shown.iter().filter(|shown| **shown < line).count();
                    prop_assert_eq!(story.shown_before(line), before);
                    prop_assert_eq!(story.is_shown(line), shown.contains(&line));
                    prop_assert_eq!(story.shown_next(line, Step::Forward), shown.get(before).copied());
                    let back = before.checked_sub(1).map(|before| shown[before]);
                    prop_assert_eq!(story.shown_next(line, Step::Back), back);
                }
            }
        }
    }
}
