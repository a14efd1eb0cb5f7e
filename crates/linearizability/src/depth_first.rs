//! The depth-first search for an order of the operations that explains all answers.
//!
//! It is the algorithm of Wing and Gong ("Testing and verifying concurrent objects", 1993) with the
//! memoization of Lowe ("Testing for linearizability", 2017). Calls and answers are in a list,
//! ordered by time. Every operation that was called before the first answer in the list can be
//! next. The search selects one and removes its call and answer from the list. If none is possible,
//! it undoes the last selection. It never visits a search state twice. A search state consists of
//! the number of explained answers, the set of selected operations that are still *open* at the
//! next answer, and the value.
//!
//! Further improvements:
//!
//! - An operation that can't prevent any later answer, such as a read, is selected as soon as
//!   possible and never undone ([`Model::is_idle`]).
//! - Operations with an unknown outcome are not in the list, because they can take effect at any
//!   later time or never. They are tried last. Equal ones are used in the order of their calls. A
//!   search state is skipped if it was visited before with fewer of them used.
//! - The search gives up an order as soon as it can't produce a later answer. Otherwise it would
//!   try all orders of appends that are read much later. It checks if the next answer that depends
//!   on the value is still reachable ([`Model::leads_to`]), and the same for all answers in the
//!   near future ([`Model::strands`]). Operations that keep the next answer reachable are tried
//!   first.

use super::history::Moment;
use super::list::{EventList, call_of};
use super::memo::{LastOperation, SearchState, VisitNumber, VisitedStates};
use super::model::{Certainty, Model};
use super::outlook::{EqualUnknownOperations, StateDependentAnswer, classes, goals};
use super::search::{Call, Limits};
use super::unknown_sets::{OperationSetId, OperationSetInterner};

/// Result of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum DepthFirstOutcome {
    /// An order that explains every answer.
    Order(Vec<usize>),
    /// No order exists. All were tried.
    Exhausted,
    /// The number of steps without progress reached its limit.
    OutOfPatience,
    /// The memory limit was reached.
    OutOfMemory,
    /// The limit for all steps was reached.
    OutOfSteps,
}

/// Whether the search avoids operations that use up something another operation needs. With this
/// heuristic it can miss an order, but usually finds one much sooner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SearchPruningMode {
    Yes,
    No,
}

/// Maximum number of partial orders to return if no order was found.
const ORDERS: usize = 8;

/// State of a search.
pub(super) struct DepthFirstSearch<'a, M: Model> {
    model: &'a mut M,
    limits: Limits,
    /// Number of next answers for which the search checks if they are still reachable.
    lookahead: usize,
    search_pruning_mode: SearchPruningMode,
    steps: u64,
    /// Number of steps when the search last made progress.
    steps_to_best: u64,
    /// Operations with an answer, ordered by the time of the answer.
    known: Vec<(usize, &'a M::Step)>,
    /// Position of each of these operations in a set of open operations.
    slots: Vec<u32>,
    classes: Vec<EqualUnknownOperations<'a, M::Step>>,
    /// For each answer, the next one from there that depends on the value.
    goals: Vec<Option<StateDependentAnswer>>,
    /// For each answer, the number of earlier answers of operations that reset the value.
    resets: Vec<usize>,
    list: EventList,
    memo: VisitedStates<M::State>,
    sets: OperationSetInterner,
    /// For each operation in `known`, whether it was selected.
    is_placed: Vec<bool>,
    /// Set of selected operations that were answered after the first one that was not selected.
    open: Vec<u64>,
    now: SearchState<M::State>,
    visit: VisitNumber,
    taken: Vec<StackFrame<M::State>>,
    best: VisitNumber,
}

/// A selected operation, with the state to restore when it is undone.
struct StackFrame<S> {
    taken: LastOperation,
    before: SearchState<S>,
    visit: VisitNumber,
    /// Next candidate after undoing it, or `None` if nothing else is necessary.
    next: Option<NextCandidateCursor>,
}

/// The next operation to try.
#[derive(Clone, Copy, Debug)]
enum NextCandidateCursor {
    /// A node of the list. Only a call that keeps the next answer reachable is tried.
    Promising(u32),
    /// A node of the list. Only a call that does not keep it reachable is tried.
    Other(u32),
    /// Operations with an unknown outcome, of the class before this number.
    Unknown(u32),
}

impl<'a, M: Model> DepthFirstSearch<'a, M> {
    /// Creates a search that starts with a value.
    pub(super) fn new(
        model: &'a mut M,
        state: M::State,
        calls: &'a [Call<M::Step>],
        lookahead: usize,
        search_pruning_mode: SearchPruningMode,
        limits: Limits,
    ) -> Self {
        let mut known: Vec<(Moment, usize)> = Vec::new();
        let mut unknown: Vec<usize> = Vec::new();
        for (at, call) in calls.iter().enumerate() {
            match call.answered {
                Some(answered) => known.push((answered, at)),
                None => unknown.push(at),
            }
        }
        known.sort_unstable();
        let answers: Vec<Moment> = known.iter().map(|(answered, _)| *answered).collect();
        let (list, slots, open) = EventList::of(&known, calls);
        let known: Vec<_> = known.into_iter().map(|(_, at)| (at, &calls[at].step)).collect();
        let (goals, resets) = goals(model, &known, calls, &unknown, &answers);
        let steps: Vec<_> = known.iter().map(|(_, step)| *step).collect();
        let spare_steps: Vec<_> = unknown.iter().map(|at| &calls[*at].step).collect();
        model.expect(&steps, &spare_steps);
        let is_of_use = |at: &usize| model.is_of_use(&calls[*at].step);
        let unknown: Vec<usize> = unknown.into_iter().filter(is_of_use).collect();
        let classes = classes(&unknown, calls, &answers);
        for step in steps.iter().take(lookahead) {
            model.in_sight(step);
        }
        let memo = VisitedStates::starting_at(state, open);
        Self {
            model,
            limits,
            lookahead,
            search_pruning_mode,
            steps: 0,
            steps_to_best: 0,
            is_placed: vec![false; known.len()],
            open: vec![0; memo.words()],
            known,
            slots,
            classes,
            goals,
            resets,
            list,
            memo,
            sets: OperationSetInterner::new(),
            now: SearchState {
                answered: 0,
                state,
                used: OperationSetId::NONE,
            },
            visit: VisitNumber::START,
            taken: Vec::new(),
            best: VisitNumber::START,
        }
    }

    /// Searches for an order. Stops after `patience` steps without progress.
    pub(super) fn run(&mut self, patience: u64) -> DepthFirstOutcome {
        let mut next = NextCandidateCursor::Promising(self.list.first());
        loop {
            if self.now.answered as usize == self.known.len() {
                return DepthFirstOutcome::Order(self.order_to(self.visit));
            }
            if self.steps > self.limits.steps {
                return DepthFirstOutcome::OutOfSteps;
            }
            if self.memo.bytes() + self.sets.bytes() > self.limits.bytes {
                return DepthFirstOutcome::OutOfMemory;
            }
            if self.steps - self.steps_to_best > patience {
                return DepthFirstOutcome::OutOfPatience;
            }
            if self.advance(next) {
                next = NextCandidateCursor::Promising(self.list.first());
                continue;
            }
            match self.undo() {
                Some(other) => next = other,
                None => return DepthFirstOutcome::Exhausted,
            }
        }
    }

    /// Returns the number of first answers that the search could explain. Because the search looks
    /// ahead, an order for one more answer can exist.
    pub(super) fn answered(&self) -> usize {
        self.memo.answered(self.best) as usize
    }

    /// Returns up to [`ORDERS`] partial orders that explain this number of answers and lead to
    /// different values.
    pub(super) fn orders(&self) -> Vec<Vec<usize>> {
        let answered = self.memo.answered(self.best);
        let others = self.memo.places_at(answered, ORDERS);
        let others = others.into_iter().filter(|visit| *visit != self.best);
        let visits = std::iter::once(self.best).chain(others).take(ORDERS);
        visits.map(|visit| self.order_to(visit)).collect()
    }

    /// Selects the next possible operation, starting with a candidate. Returns false if there is
    /// none.
    fn advance(&mut self, mut candidate: NextCandidateCursor) -> bool {
        if let NextCandidateCursor::Promising(first) = candidate
            && first == self.list.first()
            && let Some(idle) = self.idle()
        {
            let state = self.after_known(idle);
            return state.is_some_and(|state| self.select(LastOperation::Known(idle), state, None));
        }
        loop {
            let (taken, state, next) = match candidate {
                NextCandidateCursor::Unknown(0) => return false,
                NextCandidateCursor::Unknown(above) => {
                    let class = above - 1;
                    (
                        LastOperation::Unknown(class),
                        self.after_class(class),
                        NextCandidateCursor::Unknown(class),
                    )
                }
                NextCandidateCursor::Promising(node) => {
                    let Some(operation) = call_of(node) else {
                        candidate = NextCandidateCursor::Other(self.list.first());
                        continue;
                    };
                    let state = self.after_known(operation);
                    let state = state.filter(|state| self.is_promising(*state));
                    let next = NextCandidateCursor::Promising(self.list.after(node));
                    (LastOperation::Known(operation), state, next)
                }
                NextCandidateCursor::Other(node) => {
                    let Some(operation) = call_of(node) else {
                        candidate = NextCandidateCursor::Unknown(self.last_class());
                        continue;
                    };
                    let state = self.after_known(operation);
                    let state = state.filter(|state| !self.is_promising(*state));
                    let next = NextCandidateCursor::Other(self.list.after(node));
                    (LastOperation::Known(operation), state, next)
                }
            };
            if let Some(state) = state
                && self.select(taken, state, Some(next))
            {
                return true;
            }
            candidate = next;
        }
    }

    fn after_known(&mut self, operation: u32) -> Option<M::State> {
        self.steps += 1;
        let step = self.known[operation as usize].1;
        let state = self.model.after(self.now.state, step)?;
        let is_spared = self.search_pruning_mode == SearchPruningMode::Yes && self.model.wastes(step, state);
        (!is_spared).then_some(state)
    }

    /// True if the next answer that depends on the value is still reachable from this state without
    /// a reset.
    fn is_promising(&self, state: M::State) -> bool {
        self.next_goal().is_none_or(|goal| {
            let step = self.known[goal.operation as usize].1;
            self.model.leads_to(state, step)
        })
    }

    /// Returns the next unexplained answer that depends on the value.
    fn next_goal(&self) -> Option<StateDependentAnswer> {
        let mut at = self.now.answered as usize;
        while let Some(Some(goal)) = self.goals.get(at) {
            if !self.is_placed[goal.operation as usize] {
                return Some(*goal);
            }
            at = goal.operation as usize + 1;
        }
        None
    }

    /// Returns an operation that can be selected now without preventing any later answer.
    fn idle(&mut self) -> Option<u32> {
        let mut node = self.list.first();
        while let Some(operation) = call_of(node) {
            self.steps += 1;
            if self
                .model
                .is_idle(self.now.state, self.known[operation as usize].1)
            {
                return Some(operation);
            }
            node = self.list.after(node);
        }
        None
    }

    fn last_class(&self) -> u32 {
        u32::try_from(self.classes.len()).expect("there are fewer classes than calls")
    }

    /// Returns the value after one more operation of a class. Returns `None` if none is left that
    /// was already called, or if selecting it is useless.
    fn after_class(&mut self, class: u32) -> Option<M::State> {
        let EqualUnknownOperations { step, members } = &self.classes[class as usize];
        let used = self.sets.count(self.now.used, class) as usize;
        members
            .get(used)
            .filter(|(callable, _)| *callable <= self.now.answered)?;
        self.steps += 1;
        let state = self.model.after_unknown(self.now.state, step)?;
        if state == self.now.state {
            return None;
        }
        // If the previous operation has no influence on this one, it was unnecessary.
        let last = self.taken.last();
        let before = last.filter(|frame| matches!(frame.taken, LastOperation::Unknown(_)));
        let is_vain =
            before.is_some_and(|frame| self.model.after_unknown(frame.before.state, step) == Some(state));
        (!is_vain).then_some(state)
    }

    /// Selects an operation. Returns false if this leads to a search state that was already
    /// visited, or from which a later answer is unreachable.
    fn select(&mut self, taken: LastOperation, state: M::State, next: Option<NextCandidateCursor>) -> bool {
        let before = self.now;
        match taken {
            LastOperation::Known(operation) => self.lift(operation),
            LastOperation::Unknown(class) => self.now.used = self.sets.with(self.now.used, class),
        }
        let (step, sure) = step_of(&self.known, &self.classes, taken);
        self.model.took(step, sure);
        self.now.state = self.model.settled(state);
        let is_lost = self.is_lost();
        let way = (self.visit, taken);
        let visited = (!is_lost)
            .then(|| self.memo.visit(&self.sets, self.now, &self.open, way))
            .flatten();
        let Some(visit) = visited else {
            self.restore(taken, before);
            return false;
        };
        self.taken.push(StackFrame {
            taken,
            before,
            visit: self.visit,
            next,
        });
        self.visit = visit;
        if self.memo.answered(self.best) < self.now.answered {
            self.best = visit;
            self.steps_to_best = self.steps;
        }
        true
    }

    /// Undoes selections up to the last one with an alternative, and returns the alternative.
    fn undo(&mut self) -> Option<NextCandidateCursor> {
        loop {
            let frame = self.taken.pop()?;
            self.restore(frame.taken, frame.before);
            self.visit = frame.visit;
            if frame.next.is_some() {
                return frame.next;
            }
        }
    }

    /// Removes an operation from the list, and counts the answers that are now explained.
    fn lift(&mut self, operation: u32) {
        self.list.lift(operation);
        if self.is_in_sight(operation) {
            self.model.out_of_sight(self.known[operation as usize].1);
        }
        self.is_placed[operation as usize] = true;
        self.flip(operation);
        while self.is_placed.get(self.now.answered as usize) == Some(&true) {
            self.flip(self.now.answered);
            if let Some(step) = self.farthest() {
                self.model.in_sight(step);
            }
            self.now.answered += 1;
        }
    }

    /// True if the answer of the operation is among the next ones that the search checks.
    fn is_in_sight(&self, operation: u32) -> bool {
        (operation as usize) < self.lookahead.saturating_add(self.now.answered as usize)
    }

    /// Returns the operation whose answer is the next to enter the checked range.
    fn farthest(&self) -> Option<&'a M::Step> {
        let at = self.lookahead.saturating_add(self.now.answered as usize);
        (self.is_placed.get(at) == Some(&false)).then(|| self.known[at].1)
    }

    fn restore(&mut self, taken: LastOperation, before: SearchState<M::State>) {
        let (step, sure) = step_of(&self.known, &self.classes, taken);
        self.model.took_back(step, sure);
        if let LastOperation::Known(operation) = taken {
            while self.now.answered > before.answered {
                self.now.answered -= 1;
                if let Some(step) = self.farthest() {
                    self.model.out_of_sight(step);
                }
                self.flip(self.now.answered);
            }
            self.flip(operation);
            self.is_placed[operation as usize] = false;
            if self.is_in_sight(operation) {
                self.model.in_sight(step);
            }
            self.list.put_back(operation);
        }
        self.now = before;
    }

    fn flip(&mut self, operation: u32) {
        let slot = self.slots[operation as usize];
        self.open[slot as usize / 64] ^= 1 << (slot % 64);
    }

    /// True if a later answer that depends on the value is unreachable.
    fn is_lost(&self) -> bool {
        let is_out_of_reach = |goal: StateDependentAnswer| {
            let step = self.known[goal.operation as usize].1;
            let have_come = self.resets[self.now.answered as usize];
            let is_straight = goal.resets.is_some_and(|may_come| may_come <= have_come);
            is_straight && !self.model.leads_to(self.now.state, step)
        };
        self.model.strands(self.now.state) || self.next_goal().is_some_and(is_out_of_reach)
    }

    fn order_to(&self, visit: VisitNumber) -> Vec<usize> {
        let mut used = vec![0; self.classes.len()];
        let way = self.memo.way_to(visit).into_iter();
        let call = |taken| match taken {
            LastOperation::Known(operation) => self.known[operation as usize].0,
            LastOperation::Unknown(class) => {
                used[class as usize] += 1;
                self.classes[class as usize].members[used[class as usize] - 1].1
            }
        };
        way.map(call).collect()
    }
}

fn step_of<'a, S>(
    known: &[(usize, &'a S)],
    classes: &[EqualUnknownOperations<'a, S>],
    taken: LastOperation,
) -> (&'a S, Certainty) {
    match taken {
        LastOperation::Known(operation) => (known[operation as usize].1, Certainty::Yes),
        LastOperation::Unknown(class) => (classes[class as usize].step, Certainty::No),
    }
}
