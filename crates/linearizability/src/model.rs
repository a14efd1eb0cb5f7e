//! The interface between the search and a data type.

use std::hash::Hash;

/// A data type whose operations are executed one after the other.
///
/// A step is an operation with its answer, if it has one. The state after a step depends only on
/// the step and the state before it.
///
/// Most methods are optional and make the search faster. Their defaults are always correct.
pub trait Model {
    /// An operation with its answer. Equal steps with an unknown outcome are interchangeable.
    type Step: Ord;
    /// The state. It should be small, because it is copied, hashed and stored many times.
    type State: Copy + Eq + Hash;

    /// Returns the initial state.
    fn initial(&self) -> Self::State;

    /// Returns a state that represents all states, or `None` if the type has no such state. It is
    /// used if the earlier operations are unknown. Every step that is possible in some state must
    /// be possible in it. The step must lead to the same state as from there, or leave it
    /// unchanged.
    fn anything(&self) -> Option<Self::State> {
        None
    }

    /// Returns the state after a step, or `None` if the answer is impossible in this state.
    fn after(&self, state: Self::State, step: &Self::Step) -> Option<Self::State>;

    /// Like [`after`](Self::after), for a step with an unknown outcome. Can also return `None` if
    /// such a step is useless here.
    fn after_unknown(&self, state: Self::State, step: &Self::Step) -> Option<Self::State> {
        self.after(state, step)
    }

    /// Describes how a step depends on the state and changes it.
    fn part(&self, _step: &Self::Step) -> Part {
        Part::LEADS_ANYWHERE
    }

    /// True if a step with a known outcome is possible now and can't prevent any later step. Such a
    /// step does not change the state. Returning false is always correct.
    fn is_idle(&self, state: Self::State, step: &Self::Step) -> bool {
        !self.part(step).changes && self.after(state, step).is_some()
    }

    /// True if a step with a known outcome probably uses up something that another step needs. `after` is
    /// the state after the step.
    ///
    /// This is only a hint: the first attempt skips such steps, and later attempts try them. So both results
    /// are always correct.
    fn wastes(&self, _step: &Self::Step, _after: Self::State) -> bool {
        false
    }

    /// True if a step with an unknown outcome could help to explain an expected answer. Returning
    /// true is always correct.
    fn is_of_use(&self, _step: &Self::Step) -> bool {
        true
    }

    /// True if `goal`, a step that [depends](Part::depends) on the state, can still be possible
    /// later. Steps that [reset](Part::resets) the state don't count. Returning true is always
    /// correct.
    fn leads_to(&self, _state: Self::State, _goal: &Self::Step) -> bool {
        true
    }

    /// Returns a representative of all states that are equivalent for the future steps.
    fn settled(&self, state: Self::State) -> Self::State {
        state
    }

    /// Called at the beginning of each search with all steps, separated by whether their outcome is known.
    /// With [`took`](Self::took) and [`took_back`](Self::took_back), a model can track which steps remain.
    fn expect(&mut self, _known: &[&Self::Step], _unknown: &[&Self::Step]) {}

    /// Called when the answer of a step enters the range that the search checks ahead.
    fn in_sight(&mut self, _step: &Self::Step) {}

    /// Called when a step leaves the range that the search checks ahead, or is selected while in it.
    fn out_of_sight(&mut self, _step: &Self::Step) {}

    /// Called when the search adds a step to the order.
    fn took(&mut self, _step: &Self::Step, _certainty: Certainty) {}

    /// Called when the search backtracks, and removes a step from the order.
    fn took_back(&mut self, _step: &Self::Step, _certainty: Certainty) {}

    /// True if `state` is a dead end: some step that is [in sight](Self::in_sight) can no longer become
    /// possible. Returning false is always correct.
    fn strands(&self, _state: Self::State) -> bool {
        false
    }
}

/// How a step depends on the state and changes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Part {
    /// True if the step can change the state.
    pub changes: bool,
    /// True if the step is only possible in some states, which [`Model::leads_to`] knows.
    pub depends: bool,
    /// True if the state after the step can be unrelated to the one before it.
    pub resets: bool,
}

impl Part {
    /// The default, which is correct for any step: it can change the state to any other.
    pub const LEADS_ANYWHERE: Self = Self {
        changes: true,
        depends: false,
        resets: true,
    };
}

/// Whether the outcome of a step is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Certainty {
    /// The outcome is known, so the step must be selected at some time.
    Yes,
    /// The outcome is unknown, so the step can be left out.
    No,
}
