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
use super::list::{EventList, operation_called_at};
use super::memo::{LastOperation, SearchState, Transition, VisitNumber, VisitedStates};
use super::model::{Certainty, Model};
use super::outlook::{
    EqualUnknownOperations, KnownOperation, StateDependentAnswer, find_dependent_answers_and_resets,
    group_equal_operations,
};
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
    /// Skips the steps for which [`Model::wastes`] is true.
    AvoidWaste,
    /// Tries every step, so a search without a result proves that no order exists.
    Exhaustive,
}

/// Maximum number of partial orders to return if no order was found.
const PARTIAL_ORDER_LIMIT: usize = 8;

/// State of a search.
pub(super) struct DepthFirstSearch<'a, M: Model> {
    model: &'a mut M,
    limits: Limits,
    /// Number of next answers for which the search checks if they are still reachable.
    lookahead: usize,
    pruning: SearchPruningMode,
    steps: u64,
    /// Number of steps when the search last made progress.
    steps_at_last_progress: u64,
    /// Operations with an answer, ordered by the time of the answer. An `operation: u32` is an index
    /// into this vector.
    known: Vec<KnownOperation<'a, M::Step>>,
    /// Position of each of these operations in a set of open operations.
    slots: Vec<u32>,
    /// Operations with an unknown outcome. A class is a group of equal operations.
    classes: Vec<EqualUnknownOperations<'a, M::Step>>,
    /// For each answer, the next one from there that depends on the value.
    goals: Vec<Option<StateDependentAnswer>>,
    /// For each answer, the number of earlier answers of operations that reset the value.
    resets_before: Vec<usize>,
    list: EventList,
    memo: VisitedStates<M::State>,
    unknown_sets: OperationSetInterner,
    /// For each operation in `known`, whether it was selected.
    is_placed: Vec<bool>,
    /// Set of selected operations that were answered after the first one that was not selected.
    open: Vec<u64>,
    current: SearchState<M::State>,
    /// Number of the current state in `memo`.
    visit: VisitNumber,
    /// The selections that led to the current state, oldest first.
    stack: Vec<StackFrame<M::State>>,
    /// The first visited state that explains the most answers.
    best: VisitNumber,
}

/// A selected operation, with the state to restore when it is undone.
struct StackFrame<S> {
    selected: LastOperation,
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
        pruning: SearchPruningMode,
        limits: Limits,
    ) -> Self {
        // Separate the answered calls, in the order of their answers, from those with an unknown outcome.
        let mut answered_calls: Vec<(Moment, usize)> = Vec::new();
        let mut unknown: Vec<usize> = Vec::new();
        for (position, call) in calls.iter().enumerate() {
            match call.answered {
                Some(answered) => answered_calls.push((answered, position)),
                None => unknown.push(position),
            }
        }
        answered_calls.sort_unstable();

        let answer_times: Vec<Moment> = answered_calls.iter().map(|(answered, _)| *answered).collect();
        let (list, slots, max_open) = EventList::new(&answered_calls, calls);
        let known: Vec<_> = answered_calls
            .into_iter()
            .map(|(_, position)| KnownOperation {
                position,
                step: &calls[position].step,
            })
            .collect();
        let (goals, resets_before) =
            find_dependent_answers_and_resets(model, &known, calls, &unknown, &answer_times);

        // The model must see all steps before it can say which ones with an unknown outcome are useful.
        let known_steps: Vec<_> = known.iter().map(|operation| operation.step).collect();
        let unknown_steps: Vec<_> = unknown.iter().map(|position| &calls[*position].step).collect();
        model.expect(&known_steps, &unknown_steps);
        let is_useful = |position: &usize| model.is_of_use(&calls[*position].step);
        let unknown: Vec<usize> = unknown.into_iter().filter(is_useful).collect();
        let classes = group_equal_operations(&unknown, calls, &answer_times);

        for step in known_steps.iter().take(lookahead) {
            model.in_sight(step);
        }

        let memo = VisitedStates::starting_at(state, max_open);
        Self {
            model,
            limits,
            lookahead,
            pruning,
            steps: 0,
            steps_at_last_progress: 0,
            is_placed: vec![false; known.len()],
            open: vec![0; memo.words_per_set()],
            known,
            slots,
            classes,
            goals,
            resets_before,
            list,
            memo,
            unknown_sets: OperationSetInterner::new(),
            current: SearchState {
                answered: 0,
                state,
                used: OperationSetId::NONE,
            },
            visit: VisitNumber::START,
            stack: Vec::new(),
            best: VisitNumber::START,
        }
    }

    /// Searches for an order. Stops after `patience` steps without progress.
    pub(super) fn run(&mut self, patience: u64) -> DepthFirstOutcome {
        let mut next = NextCandidateCursor::Promising(self.list.first());
        loop {
            if self.current.answered as usize == self.known.len() {
                return DepthFirstOutcome::Order(self.order_to(self.visit));
            }
            if self.steps > self.limits.steps {
                return DepthFirstOutcome::OutOfSteps;
            }
            if self.memo.bytes() + self.unknown_sets.bytes() > self.limits.bytes {
                return DepthFirstOutcome::OutOfMemory;
            }
            if self.steps - self.steps_at_last_progress > patience {
                return DepthFirstOutcome::OutOfPatience;
            }

            let has_advanced = self.select_next_operation(next);
            if has_advanced {
                next = NextCandidateCursor::Promising(self.list.first());
                continue;
            }
            match self.backtrack() {
                Some(alternative) => next = alternative,
                None => return DepthFirstOutcome::Exhausted,
            }
        }
    }

    /// Returns the number of first answers that the search could explain. Because the search looks
    /// ahead, an order for one more answer can exist.
    pub(super) fn explained_answers(&self) -> usize {
        self.memo.answered(self.best) as usize
    }

    /// Returns up to [`PARTIAL_ORDER_LIMIT`] partial orders that explain the most answers and lead to
    /// different values.
    pub(super) fn best_partial_orders(&self) -> Vec<Vec<usize>> {
        let answered = self.memo.answered(self.best);
        let others = self
            .memo
            .visits_with_distinct_values(answered, PARTIAL_ORDER_LIMIT);
        let others = others.into_iter().filter(|visit| *visit != self.best);
        let visits = std::iter::once(self.best).chain(others).take(PARTIAL_ORDER_LIMIT);
        visits.map(|visit| self.order_to(visit)).collect()
    }

    /// Selects the next possible operation, starting with a candidate. Returns false if there is
    /// none.
    fn select_next_operation(&mut self, mut candidate: NextCandidateCursor) -> bool {
        // An idle operation, such as a read, can't prevent any later answer. So it is selected first, and
        // no alternative to it is tried.
        let is_first_candidate =
            matches!(candidate, NextCandidateCursor::Promising(node) if node == self.list.first());
        if is_first_candidate && let Some(idle) = self.find_idle_operation() {
            let Some(state) = self.state_after_known(idle) else {
                return false;
            };
            return self.try_select(LastOperation::Known(idle), state, None);
        }

        // Try the promising calls, then the other calls, then the classes from the last to the first.
        // Only the calls before the first answer in the list can be next, so each pass over it ends there.
        loop {
            let (selected, state_if_possible, next) = match candidate {
                NextCandidateCursor::Unknown(0) => return false,
                NextCandidateCursor::Unknown(class_end) => {
                    let class = class_end - 1;
                    (
                        LastOperation::Unknown(class),
                        self.state_after_unknown_operation(class),
                        NextCandidateCursor::Unknown(class),
                    )
                }
                NextCandidateCursor::Promising(node) => {
                    let Some(operation) = operation_called_at(node) else {
                        candidate = NextCandidateCursor::Other(self.list.first());
                        continue;
                    };
                    let state = self.state_after_known(operation);
                    let state = state.filter(|state| self.is_promising(*state));
                    let next = NextCandidateCursor::Promising(self.list.after(node));
                    (LastOperation::Known(operation), state, next)
                }
                NextCandidateCursor::Other(node) => {
                    let Some(operation) = operation_called_at(node) else {
                        candidate = NextCandidateCursor::Unknown(self.class_count());
                        continue;
                    };
                    let state = self.state_after_known(operation);
                    let state = state.filter(|state| !self.is_promising(*state));
                    let next = NextCandidateCursor::Other(self.list.after(node));
                    (LastOperation::Known(operation), state, next)
                }
            };

            if let Some(state) = state_if_possible {
                let is_selected = self.try_select(selected, state, Some(next));
                if is_selected {
                    return true;
                }
            }
            candidate = next;
        }
    }

    /// Returns the value after an answered operation, or `None` if it is impossible or pruned.
    fn state_after_known(&mut self, operation: u32) -> Option<M::State> {
        self.steps += 1;
        let step = self.known[operation as usize].step;
        let state = self.model.after(self.current.state, step)?;
        let is_pruned = self.pruning == SearchPruningMode::AvoidWaste && self.model.wastes(step, state);
        (!is_pruned).then_some(state)
    }

    /// True if the next answer that depends on the value is still reachable from this state without
    /// a reset.
    fn is_promising(&self, state: M::State) -> bool {
        self.next_state_dependent_answer().is_none_or(|goal| {
            let step = self.known[goal.operation as usize].step;
            self.model.leads_to(state, step)
        })
    }

    /// Returns the next unexplained answer that depends on the value.
    fn next_state_dependent_answer(&self) -> Option<StateDependentAnswer> {
        // Hop from goal to goal, past those whose operations are already in the order.
        let mut index = self.current.answered as usize;
        while let Some(goal) = self.goals.get(index).and_then(Option::as_ref) {
            if !self.is_placed[goal.operation as usize] {
                return Some(*goal);
            }
            index = goal.operation as usize + 1;
        }
        None
    }

    /// Returns an operation that can be selected now without preventing any later answer.
    fn find_idle_operation(&mut self) -> Option<u32> {
        let mut node = self.list.first();
        while let Some(operation) = operation_called_at(node) {
            self.steps += 1;
            if self
                .model
                .is_idle(self.current.state, self.known[operation as usize].step)
            {
                return Some(operation);
            }
            node = self.list.after(node);
        }
        None
    }

    fn class_count(&self) -> u32 {
        u32::try_from(self.classes.len()).expect("there are fewer classes than calls")
    }

    /// Returns the value after one more operation of a class. Returns `None` if none is left that
    /// was already called, or if selecting it is useless.
    fn state_after_unknown_operation(&mut self, class: u32) -> Option<M::State> {
        let EqualUnknownOperations { step, members } = &self.classes[class as usize];
        let used_count = self.unknown_sets.count(self.current.used, class) as usize;
        let next_member = members.get(used_count)?;
        let is_not_yet_called = next_member.answers_before_call > self.current.answered;
        if is_not_yet_called {
            return None;
        }

        self.steps += 1;
        let state = self.model.after_unknown(self.current.state, step)?;
        if state == self.current.state {
            return None;
        }

        // Suppose the previous operation also had an unknown outcome, and this one reaches the same
        // value without it. Then the previous one was unnecessary.
        let is_previous_redundant = self.stack.last().is_some_and(|previous| {
            matches!(previous.selected, LastOperation::Unknown(_))
                && self.model.after_unknown(previous.before.state, step) == Some(state)
        });
        (!is_previous_redundant).then_some(state)
    }

    /// Selects an operation. Returns false if this leads to a search state that was already
    /// visited, or from which a later answer is unreachable.
    ///
    /// `state` is the value after the operation. `next` is the candidate to try if the selection is undone.
    fn try_select(
        &mut self,
        selected: LastOperation,
        state: M::State,
        next: Option<NextCandidateCursor>,
    ) -> bool {
        // Apply the operation tentatively.
        let before = self.current;
        match selected {
            LastOperation::Known(operation) => self.place_answered_operation(operation),
            LastOperation::Unknown(class) => {
                self.current.used = self.unknown_sets.with_one_more(self.current.used, class);
            }
        }
        let (step, certainty) = step_and_certainty(&self.known, &self.classes, selected);
        self.model.took(step, certainty);
        self.current.state = self.model.settled(state);

        // Keep it only if it leads to a new search state that is no dead end.
        let new_visit = if self.is_dead_end() {
            None
        } else {
            let transition = Transition {
                from: self.visit,
                selected,
            };
            self.memo
                .visit_if_new(&self.unknown_sets, self.current, &self.open, transition)
        };
        let Some(visit) = new_visit else {
            self.undo_selection(selected, before);
            return false;
        };

        self.stack.push(StackFrame {
            selected,
            before,
            visit: self.visit,
            next,
        });
        self.visit = visit;

        let has_progressed = self.current.answered > self.memo.answered(self.best);
        if has_progressed {
            self.best = visit;
            self.steps_at_last_progress = self.steps;
        }
        true
    }

    /// Undoes selections up to the last one with an alternative, and returns the alternative.
    fn backtrack(&mut self) -> Option<NextCandidateCursor> {
        loop {
            let frame = self.stack.pop()?;
            self.undo_selection(frame.selected, frame.before);
            self.visit = frame.visit;
            if frame.next.is_some() {
                return frame.next;
            }
        }
    }

    /// Removes an operation from the list, and counts the answers that are now explained.
    fn place_answered_operation(&mut self, operation: u32) {
        self.list.remove(operation);
        if self.is_in_sight(operation) {
            self.model.out_of_sight(self.known[operation as usize].step);
        }
        self.is_placed[operation as usize] = true;
        self.toggle_open(operation);

        // Move past the answers whose operations are all selected. Each of them stops being open, and the
        // lookahead moves on by one answer.
        while self.is_placed.get(self.current.answered as usize) == Some(&true) {
            self.toggle_open(self.current.answered);
            if let Some(step) = self.step_entering_lookahead() {
                self.model.in_sight(step);
            }
            self.current.answered += 1;
        }
    }

    /// True if the answer of the operation is among the next ones that the search checks.
    fn is_in_sight(&self, operation: u32) -> bool {
        (operation as usize) < self.lookahead.saturating_add(self.current.answered as usize)
    }

    /// Returns the operation whose answer is the next to enter the checked range.
    fn step_entering_lookahead(&self) -> Option<&'a M::Step> {
        let index = self.lookahead.saturating_add(self.current.answered as usize);
        (self.is_placed.get(index) == Some(&false)).then(|| self.known[index].step)
    }

    /// Undoes a selection. For an answered operation, this reverses each step of
    /// [`Self::place_answered_operation`].
    fn undo_selection(&mut self, selected: LastOperation, before: SearchState<M::State>) {
        let (step, certainty) = step_and_certainty(&self.known, &self.classes, selected);
        self.model.took_back(step, certainty);
        if let LastOperation::Known(operation) = selected {
            while self.current.answered > before.answered {
                self.current.answered -= 1;
                if let Some(step) = self.step_entering_lookahead() {
                    self.model.out_of_sight(step);
                }
                self.toggle_open(self.current.answered);
            }
            self.toggle_open(operation);
            self.is_placed[operation as usize] = false;
            if self.is_in_sight(operation) {
                self.model.in_sight(step);
            }
            self.list.put_back(operation);
        }
        self.current = before;
    }

    /// Adds an operation to the set `open`, or removes it.
    fn toggle_open(&mut self, operation: u32) {
        let slot = self.slots[operation as usize];
        self.open[slot as usize / 64] ^= 1 << (slot % 64);
    }

    /// True if a later answer that depends on the value is unreachable.
    fn is_dead_end(&self) -> bool {
        let is_out_of_reach = |goal: StateDependentAnswer| {
            let step = self.known[goal.operation as usize].step;
            // Once all resets that can precede the goal are done, it must be reachable from this value.
            let resets_done = self.resets_before[self.current.answered as usize];
            let is_past_all_resets = goal
                .possible_resets
                .is_some_and(|possible| possible <= resets_done);
            is_past_all_resets && !self.model.leads_to(self.current.state, step)
        };
        self.model.strands(self.current.state)
            || self.next_state_dependent_answer().is_some_and(is_out_of_reach)
    }

    /// Returns the order that led to a visited state, as positions among the calls.
    fn order_to(&self, visit: VisitNumber) -> Vec<usize> {
        // The members of a class are used in the order of their calls.
        let mut next_member_of_class = vec![0; self.classes.len()];
        let path = self.memo.path_to(visit).into_iter();
        let call_position = |selected| match selected {
            LastOperation::Known(operation) => self.known[operation as usize].position,
            LastOperation::Unknown(class) => {
                let class = class as usize;
                let member = next_member_of_class[class];
                next_member_of_class[class] += 1;
                self.classes[class].members[member].position
            }
        };
        path.map(call_position).collect()
    }
}

fn step_and_certainty<'a, S>(
    known: &[KnownOperation<'a, S>],
    classes: &[EqualUnknownOperations<'a, S>],
    selected: LastOperation,
) -> (&'a S, Certainty) {
    match selected {
        LastOperation::Known(operation) => (known[operation as usize].step, Certainty::Yes),
        LastOperation::Unknown(class) => (classes[class as usize].step, Certainty::No),
    }
}
