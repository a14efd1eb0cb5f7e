//! The story: what happened in the cluster, line by line, and the outcomes that the lines belong to.
//!
//! The outcomes and the lines that match the filter are stored, so that a frame doesn't have to read the
//! whole story.

use std::ops::{Deref, Range};
use std::sync::LazyLock;

use raft_play_files::__private::LogTableLabels;
use raft_simulator::__private::explain::{ClusterOutlook, LineFacts, TraceFacts};
use raft_simulator::__private::story::{NarratedLine, StoryHistory, StoryRows};
use raft_simulator::__private::{MachineVtable, ServerNames};
use raft_simulator::playground::{ClusterView, StoryLine};

use super::filter::Filter;
use super::start::InitialClusterFacts;

/// The lines of a story, oldest first. All lines are identified by their index, whether the filter
/// shows them or not.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Story {
    /// `None` while there is no line, because [`Self::new`] is `const`.
    history: Option<Box<StoryHistory>>,
    filtered: Option<FilteredStoryLines>,
    /// The labels of the typed logs with which the run began.
    labels: Option<LogTableLabels>,
    /// The names of the servers. `None` for the usual ones.
    names: Option<ServerNames>,
    machine_vtable: &'static MachineVtable,
    /// The row that has the cursor, if the user has moved by rows. One line can decide several rows.
    chosen: Option<usize>,
    /// `None` if the story belongs to no session.
    pub(crate) start: Option<InitialClusterFacts>,
    /// That of the moment which the session shows. `None` if the cluster is not simulated.
    pub(crate) trace_facts: Option<TraceFacts>,
    /// True if a later part of a lecture asks about this run. The notes have only the current part.
    pub(crate) is_asked_in_later_part: bool,
}

/// The lines that match the filter.
#[derive(Clone, Debug, PartialEq, Eq)]
struct FilteredStoryLines {
    filter: Filter,
    /// Their indices, in order.
    shown: Vec<usize>,
}

impl FilteredStoryLines {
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
            history: None,
            filtered: None,
            labels: None,
            names: None,
            machine_vtable: MachineVtable::key_value(),
            chosen: None,
            start: None,
            trace_facts: None,
            is_asked_in_later_part: false,
        }
    }

    /// Creates an empty story of a run with this state machine, which can begin with typed logs.
    pub(crate) fn of(vtable: &'static MachineVtable, labels: Option<&LogTableLabels>) -> Self {
        Self {
            labels: labels.cloned(),
            names: labels.map(LogTableLabels::shown_names),
            machine_vtable: vtable,
            ..Self::new()
        }
    }

    /// Returns the state machine, which puts commands and answers into words.
    pub(crate) const fn machine_vtable(&self) -> &'static MachineVtable {
        self.machine_vtable
    }

    pub(crate) const fn labels(&self) -> Option<&LogTableLabels> {
        self.labels.as_ref()
    }

    /// Returns the names that the servers have on the screen.
    pub(crate) fn names(&self) -> &ServerNames {
        self.names.as_ref().unwrap_or(ServerNames::usual())
    }

    /// Returns the row that has the cursor. `None` if an event has it.
    pub(crate) const fn chosen_row(&self) -> Option<usize> {
        self.chosen
    }

    pub(super) const fn choose_row(&mut self, row: Option<usize>) {
        self.chosen = row;
    }

    /// Returns the filter. `None` means that all lines are shown.
    pub fn filter(&self) -> Option<&Filter> {
        self.filtered.as_ref().map(|filtered| &filtered.filter)
    }

    /// Sets the filter. `None` shows all lines.
    pub fn show_only(&mut self, filter: Option<Filter>) {
        self.chosen = None;
        self.filtered = filter.map(|filter| {
            let mut filtered = FilteredStoryLines {
                filter: filter.with_names(self.names()),
                shown: Vec::new(),
            };
            filtered.take_in(self, 0);
            filtered
        });
    }

    /// Returns the number of lines that the filter shows.
    pub fn shown_len(&self) -> usize {
        self.filtered
            .as_ref()
            .map_or(self.len(), |filtered| filtered.shown.len())
    }

    /// Returns the number of shown lines before this one.
    pub fn shown_before(&self, line: usize) -> usize {
        match &self.filtered {
            None => line.min(self.len()),
            Some(filtered) => filtered.shown.partition_point(|shown| *shown < line),
        }
    }

    /// Returns the index of the shown line at this place among the shown lines.
    pub fn shown_at(&self, place: usize) -> Option<usize> {
        match &self.filtered {
            None => (place < self.len()).then_some(place),
            Some(filtered) => filtered.shown.get(place).copied(),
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

    /// Returns what is possible at the shown moment, whose state `cluster` must be.
    pub(crate) fn outlook<'a>(&'a self, cluster: &'a ClusterView) -> ClusterOutlook<'a> {
        ClusterOutlook::new(cluster, self.trace_facts.as_ref())
    }

    pub(crate) fn meaning(&self, line: usize) -> &LineFacts {
        &self.history().line_facts()[line]
    }

    pub(crate) fn history(&self) -> &StoryHistory {
        static EMPTY: LazyLock<StoryHistory> = LazyLock::new(StoryHistory::default);
        self.history.as_deref().unwrap_or(&EMPTY)
    }

    pub(crate) fn rows(&self) -> &StoryRows {
        self.history().rows()
    }

    /// Returns the number of rows on the screen. With a filter, each line that matches is a row.
    pub(crate) fn row_count(&self) -> usize {
        self.filtered
            .as_ref()
            .map_or(self.rows().all().len(), |filtered| filtered.shown.len())
    }

    /// Returns the row of a line. With a filter, it is that of the last match up to the line.
    pub(crate) fn row_at(&self, line: usize) -> usize {
        match self.filtered {
            None => self
                .history()
                .row_of_line(line)
                .unwrap_or(self.row_count().saturating_sub(1)),
            Some(_) => self.shown_before(line.saturating_add(1)).saturating_sub(1),
        }
    }

    /// Returns the first line of a row.
    pub(crate) fn line_at(&self, row: usize) -> Option<usize> {
        match self.filtered {
            None => Some(self.rows().all().get(row)?.first),
            Some(_) => self.shown_at(row),
        }
    }

    /// Returns the lines from this one on, with their meanings.
    pub(crate) fn told_from(&self, line: usize) -> Vec<NarratedLine> {
        let told = self.iter().zip(self.history().line_facts()).skip(line);
        told.map(|(line, facts)| (line.clone(), facts.clone())).collect()
    }

    /// Appends lines. Each one is an outcome of its own.
    pub fn extend(&mut self, lines: impl IntoIterator<Item = StoryLine>) {
        self.extend_told(lines.into_iter().map(|line| (line, LineFacts::default())));
    }

    pub(crate) fn extend_told(&mut self, told: impl IntoIterator<Item = NarratedLine>) {
        let from = self.len();
        for told in told {
            self.history.get_or_insert_default().push(told);
        }

        if let (Some(filtered), Some(history)) = (&mut self.filtered, &self.history) {
            filtered.take_in(history.lines(), from);
        }
    }

    /// Changes the lines in a way that can change their indices.
    pub(super) fn rewrite(&mut self, change: impl FnOnce(&mut StoryHistory)) {
        change(self.history.get_or_insert_default());
        self.history.take_if(|history| history.told() == 0);

        self.chosen = None;
        if let Some(mut filtered) = self.filtered.take() {
            filtered.shown.clear();
            filtered.take_in(self, 0);
            self.filtered = Some(filtered);
        }
    }

    /// Keeps only the first `lines` lines.
    pub fn truncate(&mut self, lines: usize) {
        self.rewrite(|history| history.truncate(history.number_of(lines)));
    }

    /// Removes the first `lines` lines.
    pub fn forget(&mut self, lines: usize) {
        let rest = self.told_from(lines);
        self.truncate(0);
        self.extend_told(rest);
    }

    /// Replaces all lines. The filter stays.
    pub fn replace(&mut self, lines: Vec<StoryLine>) {
        self.truncate(0);
        self.extend(lines);
    }
}

impl Deref for Story {
    type Target = [StoryLine];

    fn deref(&self) -> &[StoryLine] {
        self.history().lines()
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
