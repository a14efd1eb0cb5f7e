//! The visible parts of a frame. The activity chooses them, and no pane asks which one is running.
//!
//! The playground has the full picture. A note hides what would answer its question. The course
//! shows only what it has introduced, and adds some aids for beginners.
//!
//! To hide one more thing in the course, add a field to [`Shown`] and to `Shown::PLAYGROUND`, set
//! it in `activity/course/shown.rs`, and read it in the pane. The page gets it as `stage.shown`.
//!
//! The submodules apply these choices to the cluster, and word it for the terminal and the page.

mod cards;
mod cluster;
mod logs;
mod messages;
mod requests;
mod story;

use serde::Serialize;

use super::view::View;

/// The parts of the picture. A `bool` is true if its part is shown.
#[expect(clippy::struct_excessive_bools, reason = "independent choices")]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Shown {
    pub(crate) headline: Headline,
    pub(crate) story: StoryRows,
    /// Conclusions from the state: reasons beneath rows, conflicts, stale leaders and possible winners.
    pub(crate) conclusions: bool,
    /// The event at which time is stopped. It gets the headline, and marks in the logs.
    pub(crate) events: bool,
    /// Facts that a server or a client doesn't know, such as `(S1 is stale)`.
    pub(crate) observer_facts: bool,
    /// The page's inspector, its table of fields, and its labels for settings and faults.
    pub(crate) tools: bool,
    /// The page's sets of voters.
    pub(crate) members: bool,

    pub(crate) terms: bool,
    /// Commit indices, and which entries are committed. A note can hide them, too.
    pub(crate) commits: bool,
    /// The servers' values and the answers to clients, which both reveal what is committed.
    pub(crate) values: bool,
    pub(crate) client: bool,
    /// The client, even before its first request.
    pub(crate) idle_client: bool,

    /// The number of voters in each group of a partition.
    pub(crate) voter_counts: bool,
    /// That number, even if it is a majority only with servers that are down.
    pub(crate) misleading_voter_counts: bool,
    /// The size of a majority.
    pub(crate) majority_of_servers: bool,
    /// Which group is a majority, if not all servers vote.
    pub(crate) majority_of_voters: bool,
    /// Counts in their compact forms: `2/5`, the page's boxes, and the row below the logs.
    pub(crate) tallies: bool,
    pub(crate) copy_counts: CopyCounts,

    pub(crate) logs: bool,
    /// On the page, the logs are larger than the servers.
    pub(crate) large_logs: bool,
    /// On the page, a log has more than its entries: numbers beside it, and marks for unsaved entries.
    pub(crate) log_details: bool,
    pub(crate) notation: EntryNotation,
    /// The role and the numbers beside each log, such as `commit` and `next`.
    pub(crate) log_headings: bool,
    /// Compacted entries as one block, such as `snapshot up to 5`.
    pub(crate) snapshot_blocks: bool,
    /// `×2` for two folded entries, instead of `…`.
    pub(crate) fold_counts: bool,

    pub(crate) heartbeats: bool,
    /// A label on every message, even on each copy of a broadcast and in a crowded election.
    pub(crate) all_message_labels: bool,
    /// A released message travels its whole link, instead of jumping to the end.
    pub(crate) whole_way_of_held_messages: bool,
    /// Lines from a candidate to all servers, and not only to its voters.
    pub(crate) candidate_links: bool,
    /// `committed` on a heartbeat that will advance its receiver's commit index.
    pub(crate) commit_labels: bool,
    /// `after t2` on an AppendEntries: the term that its receiver compares.
    pub(crate) previous_term_labels: bool,
}

/// The subject of the page's headline, unless there is a violation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) enum Headline {
    #[default]
    ServerCount,
    Leaders,
    /// The current event, or else the cluster's situation with its outlook.
    Situation,
}

/// The rows of the Story.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) enum StoryRows {
    #[default]
    None,
    /// The user's moves and their outcomes, from the line with this index on.
    MovesFrom(usize),
    All,
}

/// The copies that are counted beside a leader.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) enum CopyCounts {
    #[default]
    None,
    /// Only while a write waits, and only if the user would count the same number in the logs.
    OfWaitingWrite,
    /// Those that the leader knows of, for any entry that it tries to commit.
    Known,
}

/// How the logs write an entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) enum EntryNotation {
    /// `t2 x=1 ✓`. Texts can refer to these cells, so they don't grow with the pane. A narrow cell
    /// keeps the command.
    #[default]
    Simple,
    /// `2│x=1`, with marks for conflicts and unsaved entries. A narrow cell keeps the term.
    Full,
}

impl Shown {
    const PLAYGROUND: Self = Self {
        headline: Headline::Situation,
        story: StoryRows::All,
        conclusions: true,
        events: true,
        observer_facts: true,
        tools: true,
        members: true,

        terms: true,
        commits: true,
        values: true,
        client: true,
        idle_client: false,

        voter_counts: true,
        misleading_voter_counts: true,
        majority_of_servers: true,
        majority_of_voters: true,
        tallies: true,
        copy_counts: CopyCounts::Known,

        logs: true,
        large_logs: false,
        log_details: true,
        notation: EntryNotation::Full,
        log_headings: true,
        snapshot_blocks: true,
        fold_counts: true,

        heartbeats: true,
        all_message_labels: false,
        whole_way_of_held_messages: false,
        candidate_links: false,
        commit_labels: false,
        previous_term_labels: false,
    };
}

impl View {
    /// Returns what the frame shows. This alone decides what the question of a note hides.
    pub(crate) fn shown(&self) -> Shown {
        if let Some(panel) = &self.course {
            return panel.shown;
        }

        // The outlook, the voters or the size of a majority could answer any question. One that shows what is
        // committed is about the future, so no event answers it.
        let mut shown = Shown::PLAYGROUND;
        if self.notes.ask() {
            shown.headline = Headline::Leaders;
            shown.conclusions = false;
            shown.members = false;
            shown.events = self.notes.current_step().is_some_and(|step| step.shows_commits);
            shown.majority_of_servers = false;
            shown.majority_of_voters = false;
        }

        if self.notes.hide_answer() {
            shown.commits = false;
            shown.values = false;
            shown.copy_counts = CopyCounts::None;
        }
        shown
    }
}
