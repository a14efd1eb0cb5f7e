//! The story: what happened in the cluster, line by line, and the outcomes that the lines belong to.
//!
//! The outcomes and the lines that match the filter are stored, so that a frame doesn't have to read the
//! whole story.

use std::ops::{Deref, Range};
use std::sync::LazyLock;

use raft_play_files::language::typed_logs::LogTableLabels;
use raft_simulator::explain::story::{NarratedLine, StoryHistory, StoryRows};
use raft_simulator::explain::{ClusterOutlook, LineFacts, TraceFacts};
use raft_simulator::playground::{ClusterView, MachineVtable, ServerNames, StoryLine};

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
    /// Custom names of the servers. `None` if they are called `S1`, `S2` and so on.
    names: Option<ServerNames>,
    machine_vtable: &'static MachineVtable,
    /// The row that has the cursor, if the user has moved by rows. One line can decide several rows.
    chosen: Option<usize>,
    /// `None` if the story belongs to no session.
    pub(crate) initial_facts: Option<InitialClusterFacts>,
    /// The trace facts at the moment that the session shows. `None` if the cluster is not
    /// simulated.
    pub(crate) trace_facts: Option<TraceFacts>,
    /// True if a later part of a lecture asks about this run. The notes have only the current part.
    pub(crate) is_asked_in_later_part: bool,
    /// True until the user moves the cluster that a scene's note has appeared with.
    pub(crate) is_at_note: bool,
    /// The lines that the host has not logged yet, from all branches. `None` if it keeps no log.
    pub(crate) unlogged_lines: Option<Vec<StoryLine>>,
}

/// The lines that match the filter.
#[derive(Clone, Debug, PartialEq, Eq)]
struct FilteredStoryLines {
    filter: Filter,
    /// Their indices, in order.
    shown: Vec<usize>,
}

impl FilteredStoryLines {
    /// Appends the indices of the matching lines in `lines[first_index..]`.
    fn append_matches(&mut self, lines: &[StoryLine], first_index: usize) {
        for (index, line) in lines.iter().enumerate().skip(first_index) {
            if self.filter.shows(line) {
                self.shown.push(index);
            }
        }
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
            initial_facts: None,
            trace_facts: None,
            is_asked_in_later_part: false,
            is_at_note: false,
            unlogged_lines: None,
        }
    }

    /// Creates an empty story for a run with this state machine. `labels` is set if the run begins
    /// with typed logs.
    pub(crate) fn for_state_machine(vtable: &'static MachineVtable, labels: Option<&LogTableLabels>) -> Self {
        Self {
            labels: labels.cloned(),
            names: labels.map(LogTableLabels::display_names),
            machine_vtable: vtable,
            ..Self::new()
        }
    }

    /// Returns the vtable of the state machine, which formats commands and answers.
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
                filter: filter.reparse_with_server_names(self.names()),
                shown: Vec::new(),
            };
            filtered.append_matches(self, 0);
            filtered
        });
    }

    /// Returns the number of lines that the filter shows.
    pub fn shown_len(&self) -> usize {
        self.filtered
            .as_ref()
            .map_or(self.len(), |filtered| filtered.shown.len())
    }

    /// Returns how many lines before the index `line` the filter shows.
    pub fn shown_before(&self, line: usize) -> usize {
        match &self.filtered {
            None => line.min(self.len()),
            Some(filtered) => filtered.shown.partition_point(|shown| *shown < line),
        }
    }

    /// Converts a position among the shown lines into an index in the whole story. Returns `None`
    /// if the filter shows fewer lines.
    pub fn shown_at(&self, position: usize) -> Option<usize> {
        match &self.filtered {
            Some(filtered) => filtered.shown.get(position).copied(),
            None if position < self.len() => Some(position),
            None => None,
        }
    }

    /// Converts a range of positions among the shown lines into indices in the whole story.
    pub fn shown(&self, positions: Range<usize>) -> impl Iterator<Item = usize> + '_ {
        positions.map_while(|position| self.shown_at(position))
    }

    /// Returns true if the filter shows this line.
    pub fn is_shown(&self, line: usize) -> bool {
        let position = self.shown_before(line);
        self.shown_at(position) == Some(line)
    }

    /// Returns the last shown line before `line` for [`TimeDirection::Back`], or the first shown line from
    /// `line` on for [`TimeDirection::Forward`].
    pub fn shown_next(&self, line: usize, direction: TimeDirection) -> Option<usize> {
        let position = self.shown_before(line);
        match direction {
            TimeDirection::Back => self.shown_at(position.checked_sub(1)?),
            TimeDirection::Forward => self.shown_at(position),
        }
    }

    /// Returns the forecast of what can happen next. `cluster` must be the state at the shown
    /// moment.
    pub(crate) fn outlook<'a>(&'a self, cluster: &'a ClusterView) -> ClusterOutlook<'a> {
        ClusterOutlook::new(cluster, self.trace_facts.as_ref())
    }

    pub(crate) fn line_facts(&self, line: usize) -> &LineFacts {
        &self.history().line_facts()[line]
    }

    pub(crate) fn history(&self) -> &StoryHistory {
        static EMPTY: LazyLock<StoryHistory> = LazyLock::new(StoryHistory::default);
        self.history.as_deref().unwrap_or(&EMPTY)
    }

    /// Returns the index of the line with this number in the run, or `None` if that line was dropped.
    pub fn find_line_by_number(&self, number: u64) -> Option<usize> {
        let history = self.history();
        let index = history.count_retained_lines(number);
        let is_retained = index < history.lines().len() && history.line_number_in_run(index) == number;
        is_retained.then_some(index)
    }

    pub(crate) fn rows(&self) -> &StoryRows {
        self.history().rows()
    }

    /// Returns the number of rows on the screen. With a filter, each line that matches is a row.
    pub(crate) fn row_count(&self) -> usize {
        match &self.filtered {
            Some(filtered) => filtered.shown.len(),
            None => self.rows().all().len(),
        }
    }

    /// Returns the row that contains a line. With a filter, returns the row of the last match up to
    /// that line.
    pub(crate) fn row_of_line(&self, line: usize) -> usize {
        if self.filtered.is_some() {
            let matches_up_to_line = self.shown_before(line.saturating_add(1));
            return matches_up_to_line.saturating_sub(1);
        }

        let last_row = self.row_count().saturating_sub(1);
        self.history().row_of_line(line).unwrap_or(last_row)
    }

    /// Returns the first line of a row. With a filter, each line that matches is a row.
    pub(crate) fn first_line_of_row(&self, row: usize) -> Option<usize> {
        match self.filtered {
            None => Some(self.rows().all().get(row)?.first_line_index),
            Some(_) => self.shown_at(row),
        }
    }

    /// Copies the lines from `first_line` on, each with its facts.
    pub(crate) fn narrated_lines_from(&self, first_line: usize) -> Vec<NarratedLine> {
        self.iter()
            .zip(self.history().line_facts())
            .skip(first_line)
            .map(|(line, facts)| (line.clone(), facts.clone()))
            .collect()
    }

    /// Appends lines without facts, so that each line becomes a separate row.
    pub fn extend(&mut self, lines: impl IntoIterator<Item = StoryLine>) {
        self.extend_narrated(lines.into_iter().map(|line| (line, LineFacts::default())));
    }

    /// Appends lines with their facts, and updates the matches of the filter.
    pub(crate) fn extend_narrated(&mut self, lines: impl IntoIterator<Item = NarratedLine>) {
        let first_new_line = self.len();
        for line in lines {
            if let Some(unlogged_lines) = &mut self.unlogged_lines {
                unlogged_lines.push(line.0.clone());
            }
            self.history.get_or_insert_default().push(line);
        }

        if let (Some(filtered), Some(history)) = (&mut self.filtered, &self.history) {
            filtered.append_matches(history.lines(), first_new_line);
        }
    }

    /// Treats all lines as unlogged, and each later one too.
    pub(crate) fn begin_log(&mut self) {
        self.unlogged_lines = Some(self.to_vec());
    }

    /// Applies a change that can move or remove lines, then resets everything that holds indices.
    pub(super) fn edit_history(&mut self, change: impl FnOnce(&mut StoryHistory)) {
        change(self.history.get_or_insert_default());
        if self.history().run_line_count() == 0 {
            self.history = None;
        }

        // The chosen row and the matches of the filter refer to the old indices.
        self.chosen = None;
        if let Some(mut filtered) = self.filtered.take() {
            filtered.shown.clear();
            filtered.append_matches(self, 0);
            self.filtered = Some(filtered);
        }
    }

    /// Keeps only the first `line_count` lines.
    pub fn truncate(&mut self, line_count: usize) {
        self.edit_history(|history| history.truncate(history.line_number_in_run(line_count)));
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
pub enum TimeDirection {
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
        Replace(Vec<bool>),
        ShowOnlyCommits(bool),
    }

    fn any_change() -> impl Strategy<Value = Change> {
        let lines = || prop::collection::vec(any::<bool>(), 0..6);
        prop_oneof![
            lines().prop_map(Change::Extend),
            (0..12_usize).prop_map(Change::Truncate),
            lines().prop_map(Change::Replace),
            any::<bool>().prop_map(Change::ShowOnlyCommits),
        ]
    }

    /// Returns a line about a commit for each true flag, and one about a vote for each false flag.
    fn build_lines(commit_flags: &[bool]) -> Vec<StoryLine> {
        let text = |is_commit: bool| if is_commit { "S1 commits 4" } else { "S2 votes" };
        commit_flags
            .iter()
            .map(|is_commit| story_line(7, text(*is_commit)))
            .collect()
    }

    fn apply_change(story: &mut Story, change: &Change) {
        match change {
            Change::Extend(commit_flags) => story.extend(build_lines(commit_flags)),
            Change::Truncate(count) => story.truncate(*count),
            Change::Replace(commit_flags) => story.replace(build_lines(commit_flags)),
            Change::ShowOnlyCommits(is_on) => {
                story.show_only(Filter::new(if *is_on { "commits" } else { "" }));
            }
        }
    }

    proptest! {
        /// Compares the stored matches with a search through all lines.
        #[test]
        fn cached_filter_matches_stay_correct_after_any_change(
            changes in prop::collection::vec(any_change(), 1..20),
        ) {
            let mut story = Story::default();
            for change in &changes {
                apply_change(&mut story, change);
                let is_shown =
                    |line: &usize| story.filter().is_none_or(|filter| filter.shows(&story[*line]));
                let shown: Vec<usize> = (0..story.len()).filter(is_shown).collect();
                prop_assert_eq!(story.shown(0..usize::MAX).collect::<Vec<_>>(), shown.clone());
                prop_assert_eq!(story.shown_len(), shown.len());
                for line in 0..story.len() + 2 {
                    let before = shown.iter().filter(|shown| **shown < line).count();
                    prop_assert_eq!(story.shown_before(line), before);
                    prop_assert_eq!(story.is_shown(line), shown.contains(&line));
                    prop_assert_eq!(story.shown_next(line, TimeDirection::Forward), shown.get(before).copied());
                    let back = before.checked_sub(1).map(|before| shown[before]);
                    prop_assert_eq!(story.shown_next(line, TimeDirection::Back), back);
                }
            }
        }
    }
}
