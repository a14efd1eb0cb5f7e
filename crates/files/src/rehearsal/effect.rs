//! Finds the moment at which commands have had their effect.

use std::time::Duration;

use raft_consensus::types::{LogIndex, LogPosition, NodeId, Term, VirtualTime};
use raft_simulator::playground::{
    ClusterView, Command, Condition, NodeView, Requests, RoleView, StepTime as _,
};

use super::{Rehearsal, RehearsalError};
use crate::language::{ClusterCommandSpec, ParseContext, WaitCommand, parse_link_if_no_messages};
use crate::lesson::{self, CommandKind};
use crate::player::{CommandPlayer, PlayableCluster};

/// The cluster has settled after this many election timeouts without a change. A split vote takes
/// two.
const TIMEOUTS_PER_QUIET_PERIOD: u32 = 4;
/// A cluster that still changes after this many quiet periods has a workload, and won't settle.
const QUIET_PERIODS_BEFORE_GIVING_UP: u32 = 4;

/// The part of a server's state that an audience follows.
#[derive(PartialEq, Eq)]
struct VisibleServerState {
    condition: Condition,
    /// The server's term, if it is a leader.
    leader_term: Option<Term>,
    /// The server's term and the number of vote responses that it has counted, if elections are
    /// tracked.
    election_progress: Option<(Term, usize)>,
    /// The match index of each follower, if the server is a leader.
    match_indices: Vec<LogIndex>,
    last_log_position: LogPosition,
    durable_index: LogIndex,
    applied_index: LogIndex,
    snapshot_position: Option<LogPosition>,
}

impl VisibleServerState {
    fn from_node(node: &NodeView, tracks_elections: bool) -> Self {
        let is_leader = matches!(node.role, RoleView::Leader { .. });
        let vote_response_count = match &node.role {
            RoleView::Candidate { granted, refused } | RoleView::PreCandidate { granted, refused } => {
                granted.len() + refused.len()
            }
            RoleView::Follower { .. } | RoleView::Leader { .. } => 0,
        };
        let match_indices = match &node.role {
            RoleView::Leader { peers, .. } => peers.values().map(|peer| peer.matched).collect(),
            _ => Vec::new(),
        };

        Self {
            condition: node.condition,
            leader_term: is_leader.then_some(node.term),
            election_progress: tracks_elections.then_some((node.term, vote_response_count)),
            match_indices,
            last_log_position: node.log.last_position(),
            durable_index: node.durable,
            applied_index: node.applied,
            snapshot_position: node.snapshot.map(|snapshot| snapshot.last),
        }
    }
}

/// True if the next event is the election timeout of a server.
fn is_next_event_election_timeout(cluster: &ClusterView, next_event_time: VirtualTime) -> bool {
    // If a command has just made a timer expire now, that timeout is part of the command's effect.
    if next_event_time <= cluster.now {
        return false;
    }

    cluster.nodes.iter().any(|node| {
        let is_timer_due = node.timer.is_some_and(|timer| timer.deadline <= next_event_time);
        let is_leader = matches!(node.role, RoleView::Leader { .. });
        is_timer_due && node.is_up() && !is_leader
    })
}

/// True for a command that the servers need time to act on, such as a write or an election. A fault
/// or a setting takes effect immediately.
pub(crate) fn has_delayed_effect(command: &Command) -> bool {
    use CommandKind::{Join, Propose, Read, Reconfigure, Retry, Session, Transfer};

    match command {
        // The workload is a setting, not a single request.
        Command::Load(_) => false,
        Command::FireTimer(_) | Command::TieTimers(_) => true,
        _ => matches!(
            CommandKind::of(command).to_verb_kind(),
            Propose | Read | Retry | Session | Join | Reconfigure | Transfer
        ),
    }
}

/// True if `command` must take full effect before the next line of its block runs. For example,
/// readers expect `elect S1` to finish before `write x=1`.
pub fn must_finish_before_next(command: &Command, next_kind: CommandKind) -> bool {
    use CommandKind::{Deliver, Drop, Duplicate, Hold, Propose, Time};

    // Consecutive writes or elections start together. Two `elect` lines describe a split vote.
    let is_concurrent = CommandKind::of(command) == next_kind && matches!(next_kind, Time | Propose);

    // A line such as `drop` acts on the messages of `command`, so they must still be in flight.
    let next_acts_on_messages = matches!(next_kind, Drop | Hold | Deliver | Duplicate);

    has_delayed_effect(command) && !is_concurrent && !next_acts_on_messages
}

/// True if an election after a timeout counts as part of the effect of these commands, as it does
/// after the leader crashes.
pub fn effect_includes_elections<'a>(mut commands: impl Iterator<Item = &'a Command>) -> bool {
    // After a timer command such as `elect`, any further election is a separate matter.
    commands.all(|command| CommandKind::of(command) != CommandKind::Time)
}

/// Something that must exist before a command can be executed. The caller advances time until then.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CommandPrerequisite {
    /// Any leader.
    Leader,
    /// A message from the first server to the second.
    Message(NodeId, NodeId),
}

impl CommandPrerequisite {
    /// Returns the message that a command such as `drop 1>3` must wait for, because its link is
    /// still empty. Returns `None` if the command needs no message, or if one is in flight.
    pub fn for_message_in_flight(
        verb: &ClusterCommandSpec,
        arguments: &str,
        context: &ParseContext<'_>,
    ) -> Option<Self> {
        use CommandKind::{Deliver, Drop, Duplicate, Hold};

        let acts_on_message = matches!(verb.kind, Drop | Hold | Deliver | Duplicate);
        if !acts_on_message || verb.name == "release" {
            return None;
        }

        let (sender, receiver) = parse_link_if_no_messages(arguments, context)?;
        Some(Self::Message(sender, receiver))
    }

    /// Returns the command that waits until the prerequisite is met.
    pub fn to_wait_command(self) -> WaitCommand {
        let condition = match self {
            Self::Leader => "a leader".parse().expect("this is a condition"),
            Self::Message(sender, receiver) => lesson::Condition::for_message_in_flight(sender, receiver),
        };
        WaitCommand::Until(condition)
    }
}

/// True if a typed line has the word `leader`, as in `crash leader`, but the cluster has no leader.
pub fn refers_to_missing_leader(line: &str, cluster: &ClusterView) -> bool {
    let mut words = line.split(|character: char| !character.is_alphabetic());
    let mentions_leader = words.any(|word| word == "leader");
    mentions_leader && cluster.leaders().is_empty()
}

/// Returns how long to run after commands whose effect has no known end. This is long enough for an
/// election to begin.
pub fn default_effect_duration(cluster: &ClusterView) -> Duration {
    cluster.longest_election_timeout() + cluster.settings.link.latency.max()
}

/// Returns the time and event count of the last visible change that the latest commands cause.
///
/// If `includes_elections` is true, elections after a timeout count as such changes. Otherwise, the
/// search stops before the first election timeout.
///
/// A change is only known to be the last one after a quiet period, so `execute_event` takes the
/// cluster beyond the returned moment.
pub fn run_ahead_to_find_last_change<S: PlayableCluster, E>(
    cluster: &mut S,
    includes_elections: bool,
    count_requests: impl Fn(&mut S) -> Requests,
    mut execute_event: impl FnMut(&mut S) -> Result<(), E>,
) -> Result<(VirtualTime, u32), E> {
    let mut view = cluster.view_without_contents();
    let start_time = view.now;
    let default_duration = default_effect_duration(&view);
    let quiet_period = (default_duration * TIMEOUTS_PER_QUIET_PERIOD).min(super::WAIT_MAX);

    // A minority campaigns forever. So terms and votes only count as changes if the search stops
    // at the first timeout anyway.
    let tracks_elections = !includes_elections;
    let capture_visible_state = |view: &ClusterView, cluster: &mut S| {
        let servers = view
            .nodes
            .iter()
            .map(|node| VisibleServerState::from_node(node, tracks_elections));
        (servers.collect::<Vec<_>>(), count_requests(cluster))
    };

    let mut previous_state = capture_visible_state(&view, cluster);
    let mut last_change_time = cluster.now();
    let mut last_change_event_count = cluster.carried_out();

    while let Some(next_event_time) = cluster.next_event_at() {
        let has_settled = next_event_time > last_change_time.after(quiet_period);
        if has_settled {
            break;
        }
        if !includes_elections && is_next_event_election_timeout(&view, next_event_time) {
            break;
        }

        // A cluster with a workload never settles, so fall back to a fixed duration.
        let give_up_time = start_time.after(quiet_period * QUIET_PERIODS_BEFORE_GIVING_UP);
        if next_event_time > give_up_time {
            return Ok((start_time.after(default_duration), 0));
        }

        execute_event(cluster)?;
        view = cluster.view_without_contents();

        let state = capture_visible_state(&view, cluster);
        if state != previous_state {
            previous_state = state;
            last_change_time = cluster.now();
            last_change_event_count = cluster.carried_out();
        }
    }
    Ok((last_change_time, last_change_event_count))
}

impl Rehearsal {
    /// Runs until the latest commands have taken full effect. See [`run_ahead_to_find_last_change`].
    pub(crate) fn run_until_settled(&mut self, includes_elections: bool) -> Result<(), RehearsalError> {
        // Looking ahead needs a checkpoint to return to. Without one, run for a fixed duration.
        let Some(checkpoint) = self.create_checkpoint() else {
            let default_duration = default_effect_duration(&self.world.snapshot());
            return self.run_to_moment(self.now().after(default_duration), 0);
        };

        // Run ahead to find the last change.
        let count_requests = |rehearsal: &mut Self| rehearsal.world.requests();
        let execute_event =
            |rehearsal: &mut Self| rehearsal.play(CommandPlayer::for_event_count(1)).map(drop);
        let (end_time, event_count) =
            run_ahead_to_find_last_change(self, includes_elections, count_requests, execute_event)?;

        // The search has overshot, so rewind and replay up to that change.
        self.restore_checkpoint(&checkpoint);
        self.run_to_moment(end_time, event_count)
    }
}
