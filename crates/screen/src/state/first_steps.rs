//! Hints for new users: the five steps of the README's tour. Each hint asks for an action, and the
//! next hint appears when the user has done it.

use raft_consensus::types::NodeId;
use raft_play_files::lesson::SceneNote;
use raft_simulator::playground::{ClusterView, Command, NodeView, TimedCommand};

use super::view::Notes;
use crate::describe::situation::format_server_count;

/// The purpose of Raft, in a sentence.
pub(crate) const RAFT_PURPOSE: &str = "Raft keeps the same data on several servers, even if some fail.";

/// The most commands of a user who still gets hints.
const COMMANDS_MAX: usize = 8;

// The index of each hint in the tour.
const ELECTION_HINT: usize = 0;
const WRITE_HINT: usize = 1;
const EXPLANATION_HINT: usize = 2;
const CRASH_HINT: usize = 3;
const PARTITION_HINT: usize = 4;

/// The hints for a user's first cluster.
#[derive(Clone, Debug, Default)]
pub struct FirstSteps {
    /// The index of the furthest hint that the user has reached.
    furthest_hint: usize,
    /// The number of commands that were already compared with the hints.
    checked_commands: usize,
    /// The first leader that the user has stopped.
    stopped_leader: Option<NodeId>,
    has_opened_explanation: bool,
    has_partitioned: bool,
}

impl FirstSteps {
    /// Creates the hints and the notes that show them.
    pub fn new(cluster: &ClusterView) -> (Self, Notes) {
        let notes = Notes {
            steps: build_hints(cluster, None),
            ..Notes::default()
        };
        (Self::default(), notes)
    }

    /// Updates the hints in `notes` to match the cluster. Advances when the user has done what the
    /// current hint or a later one asks for, unless the user is rereading an earlier hint.
    pub fn follow(&mut self, cluster: &ClusterView, last_leader: Option<NodeId>, notes: &mut Notes) {
        let is_stopped = |id: &NodeId| !cluster.node(*id).is_some_and(NodeView::is_up);
        if self.stopped_leader.is_none() {
            self.stopped_leader = last_leader.filter(is_stopped);
        }
        let leader_to_restart = self.stopped_leader.filter(is_stopped);
        notes.steps = build_hints(cluster, leader_to_restart);

        // The user can also page through the hints by hand.
        self.furthest_hint = self.furthest_hint.max(notes.current);
        let is_rereading = notes.current != self.furthest_hint;
        if is_rereading {
            return;
        }

        self.furthest_hint = self
            .furthest_hint
            .max(self.last_hint_with_precondition_met(cluster));
        self.has_partitioned |= !cluster.partition.is_empty();
        notes.current = self.furthest_hint;
    }

    /// Returns the index of the last hint whose precondition holds.
    fn last_hint_with_precondition_met(&self, cluster: &ClusterView) -> usize {
        let is_up = |id| cluster.node(id).is_some_and(NodeView::is_up);
        let has_restarted_leader = self.stopped_leader.is_some_and(is_up);

        if has_restarted_leader || !cluster.partition.is_empty() {
            PARTITION_HINT
        } else if self.has_opened_explanation || self.stopped_leader.is_some() {
            CRASH_HINT
        } else if cluster.nodes.iter().any(has_committed_value) {
            EXPLANATION_HINT
        } else if !cluster.leaders().is_empty() {
            WRITE_HINT
        } else {
            ELECTION_HINT
        }
    }

    /// Records that the user has opened an explanation. That only counts while a hint asks for it.
    pub(crate) fn record_explanation_opened(&mut self) {
        if self.furthest_hint == EXPLANATION_HINT {
            self.has_opened_explanation = true;
        }
    }

    /// Checks the commands since the last call, and returns true if the user has completed the tour
    /// or has left it. Must be called before [`follow`](Self::follow), which advances the hints.
    pub(crate) fn detect_end_of_tour(
        &mut self,
        cluster: &ClusterView,
        leader: Option<NodeId>,
        commands: &[TimedCommand],
    ) -> bool {
        let first_unchecked = self.checked_commands.min(commands.len());
        self.checked_commands = commands.len();
        let has_unexpected_command = commands[first_unchecked..]
            .iter()
            .any(|timed| !self.is_expected_command(&timed.command, leader));

        // Healing the partition is the last step of the tour.
        let has_healed = self.has_partitioned && cluster.partition.is_empty();
        let has_broken_rule = cluster.settings.rules.broken().next().is_some();
        has_healed || has_broken_rule || commands.len() > COMMANDS_MAX || has_unexpected_command
    }

    /// True if `command` fits the tour at the current hint.
    fn is_expected_command(&self, command: &Command, leader: Option<NodeId>) -> bool {
        match command {
            Command::Propose { .. } | Command::Restart(_) => true,
            Command::Crash(id) => {
                let is_first_leader_crash = self.stopped_leader.is_none() && Some(*id) == leader;
                self.furthest_hint >= EXPLANATION_HINT && is_first_leader_crash
            }
            Command::Partition(_) => self.furthest_hint >= CRASH_HINT && !self.has_partitioned,
            _ => false,
        }
    }
}

/// Returns true if the node knows that a client's command is committed.
fn has_committed_value(node: &NodeView) -> bool {
    node.log
        .iter()
        .take_while(|(index, _)| *index <= node.commit)
        .any(|(_, entry)| entry.payload.command().is_some())
}

/// Returns the five hints, worded for the current state of the cluster, e.g.
/// ``S1 leads term 1. Press `n` to write a value.``
///
/// `leader_to_restart` is the leader that the user has stopped, as long as it is not running.
fn build_hints(cluster: &ClusterView, leader_to_restart: Option<NodeId>) -> Vec<SceneNote> {
    let election = format!(
        "{}, no leader. The first to time out asks for votes.",
        format_server_count(cluster.nodes.len())
    );
    let write = match cluster.leaders().first() {
        Some(leader) => format!(
            "{} leads term {}. Press `n` to write a value.",
            leader.id, leader.term
        ),
        None => "There is no leader now. Wait for the next election.".to_owned(),
    };
    let explanation = "Press `Enter` to see why that happened, then `Esc`.".to_owned();
    let crash = match leader_to_restart {
        Some(id) => format!("Wait for a new leader. Then press `r` to restart {id}."),
        None => "Press `c` to crash the leader. Who wins the election?".to_owned(),
    };
    let partition = if cluster.partition.is_empty() {
        "Press `p`, then `Enter`, to partition the network."
    } else {
        "Press `n`, wait for a new leader, then heal with `h`."
    };

    let hints = [election, write, explanation, crash, partition.to_owned()];
    hints.map(SceneNote::from).to_vec()
}
