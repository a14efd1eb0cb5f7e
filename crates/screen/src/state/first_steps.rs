//! Hints for new users: the five steps of the README's tour. Each hint asks for an action, and the next hint
//! appears when the user has done it.

use raft_consensus::types::NodeId;
use raft_play_files::lesson::Step;
use raft_simulator::playground::{ClusterView, Command, NodeView, TimedCommand};

use super::view::Notes;
use crate::describe::situation::servers;

/// The purpose of Raft, in a sentence.
pub(crate) const PURPOSE: &str = "Raft keeps the same data on several servers, even if some fail.";

/// The most commands of a user who still gets hints.
const COMMANDS_MAX: usize = 8;

/// The position of the hint that asks the user to open an explanation.
const ASK_WHY: usize = 2;

/// The hints for a user's first cluster.
#[derive(Clone, Debug, Default)]
pub struct FirstSteps {
    reached: usize,
    /// The number of commands that were compared with the hints.
    commands: usize,
    /// The leader that the user has stopped.
    stopped: Option<NodeId>,
    has_asked_why: bool,
    has_parted: bool,
}

impl FirstSteps {
    /// Creates the hints and the notes that show them.
    pub fn new(cluster: &ClusterView) -> (Self, Notes) {
        let notes = Notes {
            steps: steps(cluster, None),
            ..Notes::default()
        };
        (Self::default(), notes)
    }

    /// Shows the next hint when the user has done what the current one asks for, or something that a
    /// later one asks for. Does nothing while the user reads an earlier hint again.
    pub fn follow(&mut self, cluster: &ClusterView, last_leader: Option<NodeId>, notes: &mut Notes) {
        let is_up = |id| cluster.node(id).is_some_and(NodeView::is_up);
        self.stopped = self.stopped.or(last_leader.filter(|id| !is_up(*id)));
        notes.steps = steps(cluster, self.stopped.filter(|id| !is_up(*id)));

        self.reached = self.reached.max(notes.current);
        if notes.current != self.reached {
            return;
        }

        let is_due = [
            true,
            !cluster.leaders().is_empty(),
            cluster.nodes.iter().any(has_committed_value),
            self.has_asked_why || self.stopped.is_some(),
            self.stopped.is_some_and(is_up) || !cluster.partition.is_empty(),
        ];
        self.reached = self
            .reached
            .max(is_due.iter().rposition(|is_due| *is_due).unwrap_or(0));
        self.has_parted |= !cluster.partition.is_empty();
        notes.current = self.reached;
    }

    /// Notes that the user reads an explanation. That completes a step only if its hint has asked for it.
    pub(crate) fn note_explanation(&mut self) {
        self.has_asked_why |= self.reached == ASK_WHY;
    }

    /// True if the user has completed the tour, or has done something else. Must be called before
    /// [`follow`](Self::follow), which turns to the next hint.
    pub(crate) fn is_over(
        &mut self,
        cluster: &ClusterView,
        leader: Option<NodeId>,
        commands: &[TimedCommand],
    ) -> bool {
        let new = &commands[self.commands.min(commands.len())..];
        self.commands = commands.len();

        let belongs_to_tour = |timed: &TimedCommand| match timed.command {
            Command::Propose { .. } | Command::Restart(_) => true,
            Command::Crash(id) => self.reached >= ASK_WHY && self.stopped.is_none() && Some(id) == leader,
            Command::Partition(_) => self.reached > ASK_WHY && !self.has_parted,
            _ => false,
        };
        let has_healed = self.has_parted && cluster.partition.is_empty();
        let has_broken_rule = cluster.settings.rules.broken().next().is_some();
        has_healed || has_broken_rule || commands.len() > COMMANDS_MAX || !new.iter().all(belongs_to_tour)
    }
}

/// Returns true if the node knows that a client's command is committed.
fn has_committed_value(node: &NodeView) -> bool {
    let mut committed = node.log.iter().take_while(|(index, _)| *index <= node.commit);
    committed.any(|(_, entry)| entry.payload.command().is_some())
}

/// `down` is the leader that the user has stopped, while it is not running.
fn steps(cluster: &ClusterView, down: Option<NodeId>) -> Vec<Step> {
    let election = format!(
        "{}, no leader. The first to time out asks for votes.",
        servers(cluster.nodes.len())
    );
    let write = match cluster.leaders().first() {
        Some(leader) => format!(
            "{} leads term {}. Press `n` to write a value.",
            leader.id, leader.term
        ),
        None => "There is no leader now. Wait for the next election.".to_owned(),
    };
    let why = "Press `Enter` to see why that happened, then `Esc`.".to_owned();
    let crash = match down {
        Some(id) => format!("Wait for a new leader. Then press `r` to restart {id}."),
        None => "Press `c` to crash the leader. Who wins the election?".to_owned(),
    };
    let partition = if cluster.partition.is_empty() {
        "Press `p`, then `Enter`, to partition the network."
    } else {
        "Press `n`, wait for a new leader, then heal with `h`."
    };

    let steps = [election, write, why, crash, partition.to_owned()];
    steps.map(Step::from).to_vec()
}
