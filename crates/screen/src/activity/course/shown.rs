//! Chooses what the picture of the course shows: only the concepts that it has introduced, and
//! nothing that answers its open question.

use raft_simulator::playground::ClusterView;

use super::CourseActivityKind;
use crate::describe::word::CourseWord::{
    Client, Committed, Heartbeat, Leader, Log, Majority, NextIndex, Partition, Term, UpToDate, Voter,
};
use crate::state::course::Panel;
use crate::state::shown::{CopyCounts, EntryNotation, Headline, Shown, StoryRows};
use crate::state::view::Notes;

/// Returns what the picture shows beside `panel`.
pub(crate) fn choose_shown(
    kind: CourseActivityKind,
    panel: &Panel,
    notes: &Notes,
    cluster: &ClusterView,
) -> Shown {
    let knows = |word| panel.knows.has(word);
    let is_asking = !panel.choices.is_empty();
    let is_level = panel.level.is_some();
    let is_quiz = panel.knows.has_only_terms;

    Shown {
        headline: if knows(Leader) && cluster.nodes.len() > 1 {
            Headline::Leaders
        } else {
            Headline::ServerCount
        },
        story: match &panel.level {
            Some(level) => StoryRows::MovesFrom(level.prepared),
            None => StoryRows::None,
        },
        conclusions: !notes.ask(),
        events: false,
        observer_facts: false,
        // The course describes its faults in its own words.
        tools: false,
        members: matches!(kind, CourseActivityKind::Story(_)),

        terms: knows(Term),
        commits: knows(Committed),
        values: true,
        client: knows(Client),
        idle_client: true,

        voter_counts: knows(Majority),
        // In a level, the learner stops servers, and must see whether the others are enough.
        misleading_voter_counts: !is_level,
        majority_of_servers: knows(Majority) && !is_asking,
        majority_of_voters: knows(Voter) && !is_asking,
        tallies: false,
        copy_counts: if knows(Majority) && !is_quiz && !notes.hide_answer() {
            CopyCounts::OfWaitingWrite
        } else {
            CopyCounts::None
        },

        logs: knows(Log),
        large_logs: !is_level,
        log_details: !matches!(kind, CourseActivityKind::Course),
        notation: EntryNotation::Simple,
        log_headings: false,
        snapshot_blocks: false,
        // Among the learner's own writes, `×2` would look like one of them.
        fold_counts: !is_level,

        heartbeats: knows(Heartbeat),
        // The texts refer to single messages, and the moves of a level to held ones.
        all_message_labels: true,
        whole_way_of_held_messages: is_level,
        // Beginners take the lines for cables.
        candidate_links: true,
        // Each of these is the subject of a few steps, and would distract from later ones.
        commit_labels: knows(Committed) && !knows(Partition),
        previous_term_labels: knows(NextIndex) && !knows(UpToDate),
    }
}
