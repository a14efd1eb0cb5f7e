//! Finds the moment at which commands have had their effect.

use super::{Mishap, Rehearsal};
use crate::lesson::CommandKind;
use crate::machine::Inspect;
use crate::player::{Player, Simulation};
use crate::playground::{Command, Condition, NodeView, RoleView, Snapshot};
use crate::types::{LogIndex, LogPosition, Term, VirtualTime};

/// Nothing more follows if nothing has changed for this number of election timeouts. A split vote needs two.
const QUIET_TIMEOUTS: u32 = 4;
/// A cluster that still changes after this number of quiet times has a workload.
const BUSY_TIMES: u32 = 4;

/// The part of a server's state that an audience follows.
#[derive(PartialEq, Eq)]
struct Visible {
    condition: Condition,
    led: Option<Term>,
    /// Its term, and the number of servers that have answered its campaign.
    election: Option<(Term, usize)>,
    /// As a leader, what it knows of the logs of its followers.
    matched: Vec<LogIndex>,
    last: LogPosition,
    durable: LogIndex,
    applied: LogIndex,
    snapshot: Option<LogPosition>,
}

impl Visible {
    fn of(node: &NodeView, follows_votes: bool) -> Self {
        let answers = match &node.role {
            RoleView::Candidate { granted, refused } | RoleView::PreCandidate { granted, refused } => {
                granted.len() + refused.len()
            }
            RoleView::Follower { .. } | RoleView::Leader { .. } => 0,
        };
        Self {
            condition: node.condition,
            led: matches!(node.role, RoleView::Leader { .. }).then_some(node.term),
            election: follows_votes.then_some((node.term, answers)),
            matched: match &node.role {
                RoleView::Leader { peers, .. } => peers.values().map(|peer| peer.matched).collect(),
                _ => Vec::new(),
            },
            last: node.log.last_position(),
            durable: node.durable,
            applied: node.applied,
            snapshot: node.snapshot.map(|snapshot| snapshot.last),
        }
    }
}

/// True if the next event is the election timeout of a server.
fn is_before_timeout(snapshot: &Snapshot, next: VirtualTime) -> bool {
    let times_out = |node: &NodeView| {
        let is_due = node.timer.is_some_and(|timer| timer.deadline <= next);
        is_due && node.is_up() && !matches!(node.role, RoleView::Leader { .. })
    };
    // A timer that a command has just set to now belongs to that command.
    next > snapshot.now && snapshot.nodes.iter().any(times_out)
}

/// True for a command that asks the servers to do something. A fault or a setting is there at once.
pub(crate) fn takes_time(command: &Command) -> bool {
    use CommandKind::{Join, Propose, Read, Reconfigure, Retry, Session, Transfer};

    let is_request = matches!(
        CommandKind::of(command),
        Propose | Read | Retry | Session | Join | Reconfigure | Transfer
    );
    is_request && !matches!(command, Command::Load(_))
        || matches!(command, Command::FireTimer(_) | Command::TieTimers(_))
}

/// True if a command has its effect before the next line of a block. People read `elect S1` and `write x=1`
/// as one after the other. But two elections are a split vote, and `drop` is about the messages of the first
/// line.
pub(crate) fn comes_first(command: &Command, next: CommandKind) -> bool {
    use CommandKind::{Deliver, Drop, Duplicate, Hold, Propose, Time};

    let is_series = CommandKind::of(command) == next && matches!(next, Time | Propose);
    takes_time(command) && !is_series && !matches!(next, Drop | Hold | Deliver | Duplicate)
}

impl<M: Inspect + Default> Rehearsal<M> {
    /// Runs up to the last change that the latest commands cause. With `awaits_elections`, that includes
    /// elections after a timeout. Otherwise time stops before the first timeout.
    pub(crate) fn settle(&mut self, awaits_elections: bool) -> Result<(), Mishap> {
        let mut snapshot = self.world.snapshot();
        let timeout = snapshot.settings.election_timeout.max() + snapshot.settings.link.latency.max();
        let quiet = (timeout * QUIET_TIMEOUTS).min(super::WAIT_MAX);
        let start = snapshot.now;
        let Some(mark) = self.mark() else {
            return self.run_into(start.after(timeout), 0);
        };

        // A minority campaigns for ever, so single votes count only if no timeout is awaited.
        let visible = |snapshot: &Snapshot, this: &Self| {
            let nodes = snapshot
                .nodes
                .iter()
                .map(|node| Visible::of(node, !awaits_elections));
            (nodes.collect::<Vec<_>>(), this.world.requests())
        };

        // Only the future tells which change is the last one. So look ahead, and then return.
        let mut seen = visible(&snapshot, self);
        let mut end = self.moment();
        while let Some(next) = self.next_event_at().filter(|next| *next <= end.0.after(quiet)) {
            if !awaits_elections && is_before_timeout(&snapshot, next) {
                break;
            }
            if next > start.after(quiet * BUSY_TIMES) {
                end = (start.after(timeout), 0);
                break;
            }

            self.play(Player::events(1))?;
            snapshot = self.world.snapshot();
            let now = visible(&snapshot, self);
            if now != seen {
                seen = now;
                end = self.moment();
            }
        }

        self.return_to(&mark);
        self.run_into(end.0, end.1)
    }
}
