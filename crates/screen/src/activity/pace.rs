//! Chooses how fast a slide is played: its run speeds up while there is no news.
//!
//! News is a state of a server that the audience has not yet seen during this run. So heartbeats
//! are not news, and neither is a refusal or an election that only repeats.

use std::collections::BTreeSet;
use std::mem::{Discriminant, discriminant};
use std::time::Duration;

use raft_consensus::types::{LogIndex, LogPosition, NodeId, VirtualTime};
use raft_simulator::playground::{BarEnd, ClusterView, Condition, NodeView, RoleView};

use crate::cluster::session::Ticked;
use crate::cluster::speed::{Rate, Speed};
use crate::describe::request;
use crate::workspace::Workspace;

/// The wall time without news after which a run speeds up. It is long enough to watch an election
/// timer run out.
const SPEEDUP_DELAY: Duration = Duration::from_millis(1500);
/// After that delay, a frame gets one more tick each time this wall time has passed.
const TIME_PER_EXTRA_TICK: Duration = Duration::from_millis(40);
const TICKS_PER_FRAME_MAX: u128 = 40;
/// The rate at which an audience can follow a message.
const MESSAGE_RATE: Rate = Rate::new(1, 100);

/// The last part of a run. Its messages bring the result, even if they are only heartbeats.
const FINALE_DURATION: Duration = Duration::from_millis(15);

/// The facts about a server that the audience watches. The term is left out, so that a repeated
/// election does not count as news.
#[derive(Clone, Debug, PartialEq, Eq)]
struct WatchedState {
    id: NodeId,
    condition: Condition,
    role: Discriminant<RoleView>,
    vote: Option<NodeId>,
    last_entry: LogPosition,
    durable: LogIndex,
    commit: LogIndex,
    /// The votes of a candidate.
    voters: BTreeSet<NodeId>,
    /// The `nextIndex[]` of a leader.
    next_indices: Vec<LogIndex>,
}

impl WatchedState {
    fn from_node(node: &NodeView) -> Self {
        let voters = match &node.role {
            RoleView::Candidate { granted, .. } => granted.clone(),
            _ => BTreeSet::new(),
        };
        let next_indices = match &node.role {
            RoleView::Leader { peers, .. } => peers.values().map(|peer| peer.next).collect(),
            _ => Vec::new(),
        };

        Self {
            id: node.id,
            condition: node.condition,
            role: discriminant(&node.role),
            vote: node.vote,
            last_entry: node.log.last_position(),
            durable: node.durable,
            commit: node.commit,
            voters,
            next_indices,
        }
    }
}

/// Tracks the news of the run that is being played.
#[derive(Clone, Debug, Default)]
pub(super) struct SlidePace {
    /// The end of the run, if it was rehearsed.
    run_end: Option<VirtualTime>,
    /// The latest states that were news, the oldest first.
    seen_states: Vec<WatchedState>,
    /// The number of reads that were waiting for an answer.
    waiting_reads: usize,
    /// The wall time since the last news.
    time_without_news: Duration,
}

impl SlidePace {
    /// The number of states that are remembered, so that a frame costs the same in a long run.
    const SEEN_MAX: usize = 200;

    pub(super) fn new(run_end: Option<VirtualTime>) -> Self {
        Self {
            run_end,
            ..Self::default()
        }
    }

    /// Advances the cluster for one frame. The longer there has been no news, the further it goes.
    pub(super) fn advance_cluster_for_frame(&mut self, cx: &mut Workspace, wall_time: Duration) -> Ticked {
        self.time_without_news += wall_time;

        // Speed up with more ticks, not with longer ones, so that the run can't jump over any news.
        let speedup_time = self.time_without_news.saturating_sub(SPEEDUP_DELAY);
        let extra_ticks = speedup_time.as_millis() / TIME_PER_EXTRA_TICK.as_millis();
        let tick_count = TICKS_PER_FRAME_MAX.min(1 + extra_ticks);

        for _ in 0..tick_count {
            let speed = self.choose_speed(cx);
            let ticked = cx.time_runner().tick(wall_time, speed);
            if ticked != Ticked::RunsOn {
                return ticked;
            }

            let waiting_reads = count_waiting_reads(cx);
            let has_news = self.record_state_and_detect_change(cx.run.cluster(), waiting_reads);
            if has_news {
                self.time_without_news = Duration::ZERO;
                break;
            }
        }
        Ticked::RunsOn
    }

    /// Returns the speed for the next tick: the view's speed, unless a message must be watched.
    fn choose_speed(&self, cx: &Workspace) -> Speed {
        let cluster = cx.run.cluster();

        // Heartbeats usually pass quickly. But a read waits for them, and they can carry a commit.
        let is_finale = self
            .run_end
            .is_some_and(|end| end.since(cluster.now) <= FINALE_DURATION);
        let do_heartbeats_matter = self.waiting_reads > 0 || is_finale;
        if do_heartbeats_matter && !cluster.messages.is_empty() {
            return MESSAGE_RATE.into();
        }
        cx.view.speed_now(cluster)
    }

    /// Remembers the state of the cluster. Returns true if any of it is news.
    fn record_state_and_detect_change(&mut self, cluster: &ClusterView, waiting_reads: usize) -> bool {
        let mut has_news = self.waiting_reads != waiting_reads;
        self.waiting_reads = waiting_reads;

        for state in cluster.nodes.iter().map(WatchedState::from_node) {
            if !self.seen_states.contains(&state) {
                self.seen_states.push(state);
                has_news = true;
            }
        }

        // Forget the oldest states.
        let excess = self.seen_states.len().saturating_sub(Self::SEEN_MAX);
        self.seen_states.drain(..excess);
        has_news
    }
}

/// Counts the clients' reads on the screen that are still waiting for an answer.
fn count_waiting_reads(cx: &Workspace) -> usize {
    let requests = cx.run.latest_client_requests(request::SHOWN_REQUEST_COUNT);
    requests
        .iter()
        .filter(|request| {
            let is_read = request.way.is_some();
            is_read && request.end == BarEnd::Waiting
        })
        .count()
}
