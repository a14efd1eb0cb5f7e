//! Searches for a win from the learner's position.
//!
//! Trying all sequences of four moves would take too long. So the search first tries the tools of
//! the level's solution in their order, on any servers and starting anywhere in the solution. It may
//! repair the cluster before them. Then it allows more and more other moves.
//!
//! # Invariants
//!
//! - The result is always a win: its moves are legal, and the harm comes at the last one. If the
//!   search finds none, it returns the win that it already knew. So there is always a hint.
//! - The search starts at the learner's position, and then at each earlier one that has left the
//!   known win. It stops at the first win, which needs the least undo among those that it can find.
//! - The search is incomplete. A hint may say that no win is in sight, but never that none exists.
//! - Budgets count turns, not time, and moves of equal cost are tried oldest first. So a position
//!   gets the same hint on every machine.
//! - While the learner follows a hinted win, no search runs. So the hints can't go in circles.
//!
//! # Example
//!
//! The level `one-vote` has the solution `g1 p1 g2`: S1's timer expires, S1 is cut off, and S2's
//! timer expires. The learner begins with `g2` instead, and asks for a hint.
//!
//! | moves after `g2` | match in the solution | cost | result |
//! |---|---|---|---|
//! | `g1` or `g3` | its first or third tool | 0 | no win yet |
//! | `p1`, `p2` or `p3` | its second tool | 0 | no win yet: queue each timer, the third tool |
//! | `c1` | none | [`EXTRA_MOVE_COST`] | waits until all free moves are tried |
//! | `p2 g1` | its last two tools | 0 | S1 wins the term that S2 has won |
//!
//! The win is `g2 p2 g1`. It keeps the learner's move, so the hint is to cut off S2.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt::Write as _;
use std::mem::discriminant;
use std::rc::Rc;

use raft_simulator::playground::{Checkpoint, ClusterView, NodeView, RoleView};

use super::game::{LevelMove, LevelSetup, LevelSimulation, LevelTurn, MOVES_MAX};
use super::harm::find_connected_majority;
use super::{reason, report};
use crate::state::course::Tool;

/// The number of turns to simulate from the learner's position, from the one before it, and so on.
const TURN_BUDGETS: [usize; 5] = [1500, 400, 400, 200, 200];
/// The number of turns to simulate from each position that is older still.
const OLD_POSITION_TURN_BUDGET: usize = 40;
/// The cost of an extra move before the first tool of the solution.
const EXTRA_MOVE_COST: usize = 1;
/// The cost of an extra move between two tools of the solution.
const DETOUR_COST: usize = 3;
/// The cost of starting on the solution's tools before the cluster is repaired.
const UNLIKELY_START_COST: usize = 1;

/// The advice for a position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MoveHint {
    Make(LevelMove),
    /// Undo this number of moves.
    Undo(usize),
}

/// A reply to a request for a hint.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum HintReply {
    /// The idea of the level, without a move.
    Idea,
    /// The next step, and the text that names and explains it.
    Step(MoveHint, String),
}

/// The cluster after some moves.
struct HintSearchPosition {
    moves: Vec<LevelMove>,
    turn: LevelTurn,
    checkpoint: Checkpoint,
}

/// A move that the search has not tried yet.
struct QueuedSearchMove {
    from: Rc<HintSearchPosition>,
    level_move: LevelMove,
    /// Index in the solution of the tool to use after this move. `None` until the search has used
    /// a tool of the solution.
    solution_index: Option<usize>,
}

/// A cheapest-first search. The tools of the solution usually cost nothing, and neither do repairs
/// before them.
struct HintSearch<'s> {
    setup: &'s LevelSetup,
    /// The cluster before the first move of the level.
    initial_cluster: &'s ClusterView,
    /// The number of moves that were made before the search.
    initial_move_count: usize,
    /// The solution index and the fingerprint of each position that the search has reached.
    visited: BTreeSet<(Option<usize>, String)>,
    queues_by_cost: BTreeMap<usize, VecDeque<QueuedSearchMove>>,
}

impl MoveHint {
    /// Returns the next move of `win`, or the number of moves to undo if `played_moves` has left
    /// it.
    pub(super) fn next_step_towards(win: &[LevelMove], played_moves: &[LevelMove]) -> Self {
        let common_len = common_prefix_len(win, played_moves);
        match win.get(common_len) {
            Some(next_move) if common_len == played_moves.len() => Self::Make(*next_move),
            _ => Self::Undo(played_moves.len() - common_len),
        }
    }
}

impl HintReply {
    /// Returns the next step from `played_moves` towards `win`, with a text such as
    /// `Hint: use “Crash” on S1. S1 is the last running server that has x=2.`
    pub(crate) fn explain_next_step(
        setup: &LevelSetup,
        win: &[LevelMove],
        played_moves: &[LevelMove],
    ) -> Self {
        let hint = MoveHint::next_step_towards(win, played_moves);
        let text = match hint {
            MoveHint::Make(next_move) => {
                let turns = setup.simulate_moves(win);
                let remaining_turns = &turns[played_moves.len()..];
                let reason = reason::explain_hinted_move(setup.level.promise, next_move, remaining_turns);
                format!("Hint: use {next_move}. {reason}")
            }
            MoveHint::Undo(undo_count) => format_undo_hint(setup, played_moves, undo_count),
        };
        Self::Step(hint, text)
    }
}

/// Returns a hint that starts e.g. `Hint: undo 1 move. No win is in sight since move 2, “Crash” on
/// S1.` It continues with the effect of that move, and with what every win needs.
fn format_undo_hint(setup: &LevelSetup, played_moves: &[LevelMove], undo_count: usize) -> String {
    let remaining_count = played_moves.len() - undo_count;
    let instruction = match (remaining_count, undo_count) {
        (0, 1) => "start afresh, and undo your move".to_owned(),
        (0, 2) => "start afresh, and undo both moves".to_owned(),
        (0, _) => format!("start afresh, and undo all {undo_count} moves"),
        (_, 1) => "undo 1 move".to_owned(),
        _ => format!("undo {undo_count} moves"),
    };

    // The search has found a win before this move, and none after it.
    let bad_move = played_moves[remaining_count];
    let move_number = remaining_count + 1;
    let turns = setup.simulate_moves(&played_moves[..move_number]);
    let effect = report::describe_main_event(setup.level.promise, bad_move, &turns[move_number]).text;

    let requirement = &setup.level.needs;
    format!(
        "Hint: {instruction}. No win is in sight since move {move_number}, {bad_move}. {effect} {requirement}"
    )
}

/// Returns winning moves that start with as many of `played_moves` as the search can keep.
/// `known_win` is any win. It is returned if the search finds no nearer one.
pub(crate) fn find_nearest_win(
    setup: &LevelSetup,
    played_moves: &[LevelMove],
    known_win: &[LevelMove],
) -> Vec<LevelMove> {
    if known_win.starts_with(played_moves) {
        return known_win.to_vec();
    }

    let (mut simulation, initial_turn) = LevelSimulation::start(setup);
    let initial_cluster = initial_turn.cluster.clone();
    let positions = replay_and_capture_positions(&mut simulation, initial_turn, played_moves);

    // Only a position beyond the known win can improve on it. The latest one needs the least undo.
    let positions_on_known_win = common_prefix_len(known_win, played_moves) + 1;
    let latest_first = positions.into_iter().skip(positions_on_known_win).rev();

    for (age, position) in latest_first.enumerate() {
        let turn_budget = TURN_BUDGETS.get(age).copied().unwrap_or(OLD_POSITION_TURN_BUDGET);
        let search = HintSearch::new(setup, &initial_cluster, position);
        let win = search.find_win(&mut simulation, turn_budget);
        if let Some(win) = win {
            return remove_needless_moves_from_win(setup, common_prefix_len(&win, played_moves), win);
        }
    }
    known_win.to_vec()
}

/// Returns the position before the first move, and the position after each move. A position without
/// a checkpoint is left out.
fn replay_and_capture_positions(
    simulation: &mut LevelSimulation<'_>,
    initial_turn: LevelTurn,
    moves: &[LevelMove],
) -> Vec<HintSearchPosition> {
    let Some(initial_position) = HintSearchPosition::capture(simulation, Vec::new(), initial_turn) else {
        return Vec::new();
    };

    let mut positions = vec![initial_position];
    for &level_move in moves {
        let last_position = &positions[positions.len() - 1];
        let next_position = last_position.after_move(level_move, simulation);
        if let Some(position) = next_position {
            positions.push(position);
        }
    }
    positions
}

/// Removes needless moves from a win, because a hint could give no reason for them. The first
/// `fixed_count` moves stay as they are.
fn remove_needless_moves_from_win(
    setup: &LevelSetup,
    fixed_count: usize,
    mut win: Vec<LevelMove>,
) -> Vec<LevelMove> {
    for index in (fixed_count..win.len()).rev() {
        let mut without_move = win.clone();
        let removed_move = without_move.remove(index);
        if is_legal_win(setup, &without_move) {
            win = without_move;
            continue;
        }

        // A cut also ends the previous cut. If only that matters, healing is the simpler move.
        if removed_move.tool == Tool::CutOff {
            let mut with_healing = win.clone();
            with_healing[index] = LevelMove::new(Tool::Repair, removed_move.server);
            if is_legal_win(setup, &with_healing) {
                win = with_healing;
            }
        }
    }
    win
}

/// True if each move is legal, and the level is won at the last move and not before.
fn is_legal_win(setup: &LevelSetup, moves: &[LevelMove]) -> bool {
    let turns = setup.simulate_moves(moves);
    let are_all_legal = moves.iter().zip(&turns).all(|(level_move, previous_turn)| {
        previous_turn.harm.is_none() && setup.refusal_reason(*level_move, previous_turn).is_none()
    });
    are_all_legal && turns[moves.len()].harm.is_some()
}

fn common_prefix_len(left: &[LevelMove], right: &[LevelMove]) -> usize {
    left.iter()
        .zip(right)
        .take_while(|(left_move, right_move)| left_move == right_move)
        .count()
}

impl<'s> HintSearch<'s> {
    fn new(setup: &'s LevelSetup, initial_cluster: &'s ClusterView, start: HintSearchPosition) -> Self {
        let mut search = Self {
            setup,
            initial_cluster,
            initial_move_count: start.moves.len(),
            visited: BTreeSet::new(),
            queues_by_cost: BTreeMap::new(),
        };
        search.expand_position(start, None, 0);
        search
    }

    /// Tries up to `turn_budget` moves, cheapest first. Returns all moves of the first win.
    fn find_win(
        mut self,
        simulation: &mut LevelSimulation<'_>,
        turn_budget: usize,
    ) -> Option<Vec<LevelMove>> {
        for _ in 0..turn_budget {
            let (cost, queued) = self.pop_cheapest_move()?;
            let Some(position) = queued.from.after_move(queued.level_move, simulation) else {
                continue;
            };

            if position.turn.harm.is_some() {
                return Some(position.moves);
            }
            self.expand_position(position, queued.solution_index, cost);
        }
        None
    }

    /// Removes the oldest of the cheapest queued moves, and returns it with its cost.
    fn pop_cheapest_move(&mut self) -> Option<(usize, QueuedSearchMove)> {
        let (cost, queue) = self
            .queues_by_cost
            .iter_mut()
            .find(|(_, queue)| !queue.is_empty())?;
        Some((*cost, queue.pop_front()?))
    }

    /// Queues the moves from a position, unless the search has reached an equivalent one before.
    /// `solution_index` is the index of the next tool in the solution, and `cost` the cost so far.
    fn expand_position(&mut self, position: HintSearchPosition, solution_index: Option<usize>, cost: usize) {
        if position.moves.len() >= MOVES_MAX {
            return;
        }
        let is_new = self.visited.insert((solution_index, position.fingerprint()));
        if !is_new {
            return;
        }

        let position = Rc::new(position);
        match solution_index {
            None => self.queue_moves_before_solution(&position, cost),
            Some(index) => self.queue_moves_within_solution(&position, index, cost),
        }
    }

    /// Queues the moves from a position at which the search has used no tool of the solution yet.
    /// A move can enter the solution wherever that has the same tool, or be a preparation.
    fn queue_moves_before_solution(&mut self, position: &Rc<HintSearchPosition>, cost: usize) {
        let setup = self.setup;
        let initial_cluster = self.initial_cluster;
        let cluster = &position.turn.cluster;
        let legal_moves = setup.legal_moves_after(&position.turn);

        // If a level starts with an isolated server, any other server can take that role.
        let needs_cut = has_isolated_server(initial_cluster) && !has_isolated_server(cluster);
        let needs_restart_or_healing = legal_moves.iter().any(|level_move| {
            level_move.tool != Tool::CutOff && restores_initial_state(*level_move, initial_cluster)
        });
        let is_repaired = !needs_cut && !needs_restart_or_healing;
        let needs_leader = is_repaired && !has_majority_with_leader(cluster);

        // Most attacks start where the learner is, or once servers and links are as at the start.
        let is_likely_start = is_repaired || position.moves.len() == self.initial_move_count;
        let entry_cost = if is_likely_start { 0 } else { UNLIKELY_START_COST };

        for level_move in legal_moves {
            // Queue the move as each step of the solution that has its tool.
            for (index, solution_move) in setup.solution.iter().enumerate() {
                if solution_move.tool == level_move.tool {
                    self.queue_move(position, level_move, Some(index + 1), cost + entry_cost);
                }
            }

            // Queue the move as a preparation.
            let is_repair = restores_initial_state(level_move, initial_cluster)
                || (needs_leader && level_move.tool == Tool::Timer)
                || (needs_cut && level_move.tool == Tool::CutOff);
            let preparation_cost = if is_repair { 0 } else { EXTRA_MOVE_COST };
            self.queue_move(position, level_move, None, cost + preparation_cost);
        }
    }

    /// Queues the moves from a position at which the solution's tool at `solution_index` is next.
    /// A move with any other tool is a detour.
    fn queue_moves_within_solution(
        &mut self,
        position: &Rc<HintSearchPosition>,
        solution_index: usize,
        cost: usize,
    ) {
        let setup = self.setup;
        let next_tool = setup.solution.get(solution_index).map(|next_move| next_move.tool);
        let has_just_ended_solution = solution_index == setup.solution.len();

        for level_move in setup.legal_moves_after(&position.turn) {
            // The last move can need a second try, e.g. an election for a term that is taken.
            let retries_last_move = has_just_ended_solution && position.moves.last() == Some(&level_move);

            if next_tool == Some(level_move.tool) || retries_last_move {
                self.queue_move(position, level_move, Some(solution_index + 1), cost);
            } else if next_tool.is_some() {
                self.queue_move(position, level_move, Some(solution_index), cost + DETOUR_COST);
            }
        }
    }

    fn queue_move(
        &mut self,
        from: &Rc<HintSearchPosition>,
        level_move: LevelMove,
        solution_index: Option<usize>,
        cost: usize,
    ) {
        let queue = self.queues_by_cost.entry(cost).or_default();
        queue.push_back(QueuedSearchMove {
            from: Rc::clone(from),
            level_move,
            solution_index,
        });
    }
}

fn has_isolated_server(cluster: &ClusterView) -> bool {
    cluster.partition.iter().any(|group| group.len() == 1)
}

/// True if a majority is running and connected, and contains a leader.
fn has_majority_with_leader(cluster: &ClusterView) -> bool {
    let Some(majority) = find_connected_majority(cluster) else {
        return false;
    };
    majority
        .iter()
        .any(|node| matches!(node.role, RoleView::Leader { .. }))
}

/// True if a move returns a server or the network to its state at the start of the level.
fn restores_initial_state(level_move: LevelMove, initial_cluster: &ClusterView) -> bool {
    let LevelMove { tool, server } = level_move;
    match tool {
        Tool::Restart => initial_cluster.node(server).is_some_and(NodeView::is_up),
        Tool::Repair => initial_cluster.cut.is_empty(),
        Tool::CutOff => initial_cluster.partition.contains(&BTreeSet::from([server])),
        _ => false,
    }
}

impl HintSearchPosition {
    /// Returns the simulation's current position, or `None` if no checkpoint can be taken.
    fn capture(simulation: &mut LevelSimulation<'_>, moves: Vec<LevelMove>, turn: LevelTurn) -> Option<Self> {
        Some(Self {
            moves,
            turn,
            checkpoint: simulation.take_checkpoint()?,
        })
    }

    /// Rewinds the simulation to this position, plays a move, and returns the resulting position.
    fn after_move(&self, next_move: LevelMove, simulation: &mut LevelSimulation<'_>) -> Option<Self> {
        simulation.restore_checkpoint(&self.checkpoint);
        let turn = simulation.play_move(next_move, &self.turn);
        let moves = [&self.moves[..], &[next_move]].concat();
        Self::capture(simulation, moves, turn)
    }

    /// Returns a key for detecting repeated positions. Positions have the same key if they differ
    /// only in their times, or by a shift of all terms.
    fn fingerprint(&self) -> String {
        let LevelTurn {
            cluster,
            requests,
            is_paused,
            ..
        } = &self.turn;
        let request_outcomes: Vec<_> = requests
            .iter()
            .map(|request| discriminant(&request.end))
            .collect();
        let mut fingerprint = format!("{:?} {request_outcomes:?} {is_paused}", cluster.cut);

        let terms = cluster.nodes.iter().map(|node| node.term.number());
        let lowest_term = terms.min().unwrap_or_default();
        for node in &cluster.nodes {
            let relative_term = node.term.number() - lowest_term;
            let election_state = (node.is_up(), discriminant(&node.role), relative_term, node.vote);
            let log_state = (node.log.last_position(), node.commit, node.writes.len());
            write!(fingerprint, "{election_state:?} {log_state:?}").expect("a string takes any text");
        }
        fingerprint
    }
}
