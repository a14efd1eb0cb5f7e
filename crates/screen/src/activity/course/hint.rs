//! Searches for a win from the learner's position.
//!
//! All sequences of four moves would take too long. So the search first tries the tools of the level's solution
//! in their order, at any servers and from any place in it. Then it allows more and more other moves. Its limits
//! count turns, so a position has the same hint on each machine.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt::Write as _;
use std::mem::discriminant;
use std::rc::Rc;

use raft_simulator::playground::{Checkpoint, ClusterView, NodeView, RoleView};

use super::game::{LevelMove, LevelSetup, LevelSimulation, LevelTurn, MOVES_MAX};
use super::harm::connected_majority;
use super::{reason, report};
use crate::state::course::Tool;

/// The number of turns to try from the learner's position.
const TURNS: usize = 1500;
/// The number of turns for each of the positions before it, latest first. The last number is for all others.
const EARLIER: [usize; 5] = [400, 400, 200, 200, 40];
/// The cost of another move before the tools of the solution.
const OTHER_MOVE: usize = 1;
/// The cost of another move between them.
const DETOUR: usize = 3;

/// The advice for a position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MoveHint {
    Make(LevelMove),
    /// Take this number of moves back.
    Undo(usize),
}

/// An answer to a request for a hint.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum HintReply {
    /// The idea of the level, without a move.
    Idea,
    /// The next step, and its words with the reason.
    Step(MoveHint, String),
}

/// The cluster after some moves.
struct HintSearchPosition {
    moves: Vec<LevelMove>,
    turn: LevelTurn,
    checkpoint: Checkpoint,
}

/// A move that the search has not made yet.
struct QueuedSearchMove {
    from: Rc<HintSearchPosition>,
    made: LevelMove,
    /// The place of the next tool in the solution. `None` before the first one.
    place: Option<usize>,
}

struct HintSearch<'s> {
    setup: &'s LevelSetup,
    /// The cluster before the first move of the level.
    start: &'s ClusterView,
    /// The number of moves before the search.
    begun: usize,
    /// The outlines of the positions so far, each with its place in the solution.
    known: BTreeSet<(Option<usize>, String)>,
    /// The cheapest ones come first. The tools of the solution cost nothing, and neither do repairs before them.
    open: BTreeMap<usize, VecDeque<QueuedSearchMove>>,
}

impl MoveHint {
    /// Returns the way from the moves that are made to a win.
    pub(super) fn towards(win: &[LevelMove], made: &[LevelMove]) -> Self {
        let shared = shared(win, made);
        match win.get(shared) {
            Some(next) if shared == made.len() => Self::Make(*next),
            _ => Self::Undo(made.len() - shared),
        }
    }
}

impl HintReply {
    /// Returns the next step from the moves that are made to a win.
    pub(super) fn towards(setup: &LevelSetup, win: &[LevelMove], made: &[LevelMove]) -> Self {
        let (hint, promise) = (MoveHint::towards(win, made), setup.level.promise);
        let count = match hint {
            MoveHint::Make(next) => {
                let reason = reason::of(promise, next, &setup.play(win)[made.len()..]);
                return Self::Step(hint, format!("Hint: use {next}. {reason}"));
            }
            MoveHint::Undo(count) => count,
        };

        // The search has found a win before this move, and none after it.
        let kept = made.len() - count;
        let undo = match (kept, count) {
            (0, 1) => "start afresh, and undo your move".to_owned(),
            (0, 2) => "start afresh, and undo both moves".to_owned(),
            (0, _) => format!("start afresh, and undo all {count} moves"),
            (_, 1) => "undo 1 move".to_owned(),
            _ => format!("undo {count} moves"),
        };
        let (number, spoiler) = (kept + 1, made[kept]);
        let effect = report::gist(promise, spoiler, &setup.play(&made[..number])[number]).text;
        let needs = &setup.level.needs;
        let text =
            format!("Hint: {undo}. No win is in sight since move {number}, {spoiler}. {effect} {needs}");
        Self::Step(hint, text)
    }
}

/// Returns a win that keeps as many of the moves as the search can. `known` is any win.
pub(super) fn win_after(setup: &LevelSetup, made: &[LevelMove], known: &[LevelMove]) -> Vec<LevelMove> {
    if known.starts_with(made) {
        return known.to_vec();
    }

    let (mut game, first) = LevelSimulation::begin(setup);
    let start = first.seen.clone();
    let mut positions: Vec<HintSearchPosition> = HintSearchPosition::of(&mut game, Vec::new(), first)
        .into_iter()
        .collect();
    for next in made {
        let next = positions.last().and_then(|last| last.after(*next, &mut game));
        positions.extend(next);
    }

    let kept = shared(known, made);
    let better = positions.into_iter().skip(kept + 1).rev();
    let limits = [TURNS]
        .into_iter()
        .chain(EARLIER)
        .chain(std::iter::repeat(EARLIER[EARLIER.len() - 1]));
    let mut searches = better.zip(limits);
    let win = searches.find_map(|(from, turns)| HintSearch::begin(setup, &start, from).run(&mut game, turns));
    win.map_or_else(|| known.to_vec(), |win| shortened(setup, shared(&win, made), win))
}

/// Simplifies the moves after the first `kept` ones, because a hint could give no reason for a needless one.
fn shortened(setup: &LevelSetup, kept: usize, mut win: Vec<LevelMove>) -> Vec<LevelMove> {
    let wins = |moves: &Vec<LevelMove>| {
        let turns = setup.play(moves);
        let is_open = |(made, before): (&LevelMove, &LevelTurn)| {
            before.harm.is_none() && setup.refusal(*made, before).is_none()
        };
        moves.iter().zip(&turns).all(is_open) && turns[moves.len()].harm.is_some()
    };

    for place in (kept..win.len()).rev() {
        let with = |instead: &[LevelMove]| [&win[..place], instead, &win[place + 1..]].concat();

        // A cut ends the one before it. If only that matters, the move is to heal.
        let LevelMove { tool, id } = win[place];
        let healing = (tool == Tool::CutOff).then(|| with(&[LevelMove::new(Tool::Repair, id)]));
        if let Some(simpler) = [with(&[])].into_iter().chain(healing).find(wins) {
            win = simpler;
        }
    }
    win
}

fn shared(one: &[LevelMove], other: &[LevelMove]) -> usize {
    one.iter()
        .zip(other)
        .take_while(|(one, other)| one == other)
        .count()
}

impl<'s> HintSearch<'s> {
    fn begin(setup: &'s LevelSetup, start: &'s ClusterView, from: HintSearchPosition) -> Self {
        let mut search = Self {
            setup,
            start,
            begun: from.moves.len(),
            known: BTreeSet::new(),
            open: BTreeMap::new(),
        };
        search.reach(from, None, 0);
        search
    }

    /// Returns the moves of the first win.
    fn run(mut self, game: &mut LevelSimulation<'_>, turns: usize) -> Option<Vec<LevelMove>> {
        for _ in 0..turns {
            let mut cheapest = self.open.iter_mut();
            let (cost, next) = cheapest.find_map(|(cost, tries)| Some((*cost, tries.pop_front()?)))?;

            match next.from.after(next.made, game) {
                Some(position) if position.turn.harm.is_some() => return Some(position.moves),
                Some(position) => self.reach(position, next.place, cost),
                None => {}
            }
        }
        None
    }

    /// Adds the moves after a position. `place` is that of the next tool in the solution.
    fn reach(&mut self, position: HintSearchPosition, place: Option<usize>, cost: usize) {
        let solution = &self.setup.solution;
        if position.moves.len() >= MOVES_MAX || !self.known.insert((place, position.outline())) {
            return;
        }

        let moves = self.setup.moves_after(&position.turn);
        let seen = &position.turn.seen;
        // If a level begins with a server that is cut off, another one can take its part.
        let needs_cut = has_lone_server(self.start) && !has_lone_server(seen);
        let is_whole = !needs_cut
            && !moves
                .iter()
                .any(|made| made.tool != Tool::CutOff && is_repair(*made, self.start));
        let leads = |node: &&NodeView| matches!(node.role, RoleView::Leader { .. });
        let needs_leader = is_whole && connected_majority(seen).is_none_or(|group| !group.iter().any(leads));
        // Most attacks begin where the learner is, or once the servers and links are as at the start.
        let is_likely = is_whole || position.moves.len() == self.begun;

        let from = Rc::new(position);
        for made in moves {
            let mut add = |place, more| {
                let from = Rc::clone(&from);
                self.open
                    .entry(cost + more)
                    .or_default()
                    .push_back(QueuedSearchMove { from, made, place });
            };
            let mut places = (0..solution.len()).filter(|own| solution[*own].tool == made.tool);
            match place {
                Some(place) if places.any(|own| own == place) => add(Some(place + 1), 0),
                // The last move can need a second try, as an election does whose term is taken.
                Some(place) if place == solution.len() && from.moves.last() == Some(&made) => {
                    add(Some(place + 1), 0);
                }
                Some(place) if place >= solution.len() => {}
                Some(place) => add(Some(place), DETOUR),
                None => {
                    places.for_each(|own| add(Some(own + 1), usize::from(!is_likely)));
                    let repairs = is_repair(made, self.start)
                        || needs_leader && made.tool == Tool::Timer
                        || needs_cut && made.tool == Tool::CutOff;
                    add(None, if repairs { 0 } else { OTHER_MOVE });
                }
            }
        }
    }
}

fn has_lone_server(seen: &ClusterView) -> bool {
    seen.partition.iter().any(|group| group.len() == 1)
}

/// True if a move makes a server or the network as it was at the start.
fn is_repair(LevelMove { tool, id }: LevelMove, start: &ClusterView) -> bool {
    match tool {
        Tool::Restart => start.node(id).is_some_and(NodeView::is_up),
        Tool::Repair => start.cut.is_empty(),
        Tool::CutOff => start.partition.contains(&BTreeSet::from([id])),
        _ => false,
    }
}

impl HintSearchPosition {
    fn of(game: &mut LevelSimulation<'_>, moves: Vec<LevelMove>, turn: LevelTurn) -> Option<Self> {
        Some(Self {
            moves,
            turn,
            checkpoint: game.checkpoint()?,
        })
    }

    fn after(&self, next: LevelMove, game: &mut LevelSimulation<'_>) -> Option<Self> {
        game.return_to(&self.checkpoint);
        let turn = game.make(next, &self.turn);
        Self::of(game, [&self.moves[..], &[next]].concat(), turn)
    }

    /// Returns the same text for positions that differ only in their times, or by a shift of all terms.
    fn outline(&self) -> String {
        let LevelTurn {
            seen,
            requests,
            is_paused,
            ..
        } = &self.turn;
        let ends: Vec<_> = requests.iter().map(|bar| discriminant(&bar.end)).collect();
        let mut outline = format!("{:?} {ends:?} {is_paused}", seen.cut);
        let lowest = seen.nodes.iter().map(|node| node.term.number()).min();
        for node in &seen.nodes {
            let lead = node.term.number() - lowest.unwrap_or_default();
            let role = (node.is_up(), discriminant(&node.role), lead, node.vote);
            let log = (node.log.last_position(), node.commit, node.writes.len());
            write!(outline, "{role:?} {log:?}").expect("a string takes any text");
        }
        outline
    }
}
