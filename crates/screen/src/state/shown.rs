//! The visible parts of a frame. The activity chooses them, and no pane asks which one is running.
//!
//! The playground has the full picture. A note hides what would answer its question. The course
//! shows only what it has introduced, and adds some aids for beginners.
//!
//! To hide one more thing in the course, add a field to [`Shown`] and to `Shown::PLAYGROUND`, set
//! it in `activity/course/shown.rs`, and read it in the pane.
//!
//! The submodules apply these choices to the cluster, and word it for the terminal and the page.

mod cards;
mod cluster;
mod logs;
mod messages;
mod requests;

use super::view::View;

/// The parts of the picture. A `bool` is true if its part is shown.
#[expect(clippy::struct_excessive_bools, reason = "independent choices")]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Shown {
    pub(crate) headline: Headline,
    pub(crate) story: StoryRows,
    /// The event at which time is stopped. It gets the headline, and marks in the logs.
    pub(crate) events: bool,
    /// Facts that a server or a client doesn't know, such as `(S1 is stale)`.
    pub(crate) observer_facts: bool,
    /// The page's labels for slow and lossy links, disks and clocks.
    pub(crate) faults: bool,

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
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Headline {
    #[default]
    ServerCount,
    Leaders,
    /// The current event, or else the cluster's situation with its outlook.
    Situation,
}

/// The rows of the Story.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum StoryRows {
    #[default]
    None,
    /// The user's moves and their outcomes, from the line with this index on.
    MovesFrom(usize),
    All,
}

/// The copies that are counted beside a leader.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum CopyCounts {
    #[default]
    None,
    /// Only while a write waits, and only if the user would count the same number in the logs.
    OfWaitingWrite,
    /// Those that the leader knows of, for any entry that it tries to commit.
    Known,
}

/// How the logs write an entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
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
        events: true,
        observer_facts: true,
        faults: true,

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

    /// While a note asks a question, which the outlook or the size of a majority could answer.
    const DURING_QUESTION: Self = Self {
        headline: Headline::Leaders,
        majority_of_servers: false,
        majority_of_voters: false,
        ..Self::PLAYGROUND
    };

    /// While the hidden answer to that question can be about what is committed.
    const WITH_HIDDEN_ANSWER: Self = Self {
        commits: false,
        values: false,
        copy_counts: CopyCounts::None,
        ..Self::DURING_QUESTION
    };
}

impl View {
    /// Returns what the frame shows.
    pub(crate) fn shown(&self) -> &Shown {
        match &self.course {
            Some(panel) => &panel.shown,
            None if !self.notes.ask() => &Shown::PLAYGROUND,
            None if self.notes.hide_answer() => &Shown::WITH_HIDDEN_ANSWER,
            None => &Shown::DURING_QUESTION,
        }
    }
}
