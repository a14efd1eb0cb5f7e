//! Read-only queries of a state machine: bytes, or a closure from the same process.

use std::any::Any;
use std::panic::RefUnwindSafe;
use std::sync::Arc;

use bytes::Bytes;

use crate::machine::StateMachine;

/// Gets the state machine, and returns true if it has found its result. The closure delivers the result
/// to its caller itself.
pub(crate) type QueryClosure = dyn Fn(&dyn Any) -> bool + Send + Sync + RefUnwindSafe;

/// A read-only query of the state.
#[derive(Clone)]
pub(crate) enum StateQuery {
    /// For [`StateMachine::query`].
    Bytes(Bytes),
    /// From a caller in this process.
    Closure(Arc<QueryClosure>),
    /// Like `Closure`, but it runs again on later states until it has its result.
    Condition(Arc<QueryClosure>),
}

impl StateQuery {
    /// The answer of a closure that has no result yet. A closure with a result has an empty answer.
    pub(crate) const NOT_YET: &[u8] = b"?";

    /// Runs the query, and returns its answer.
    pub(crate) fn ask(&self, machine: &impl StateMachine) -> Bytes {
        match self {
            Self::Bytes(query) => machine.query(query),
            Self::Closure(closure) | Self::Condition(closure) => {
                let has_result = closure(machine);
                Bytes::from_static(if has_result { b"" } else { Self::NOT_YET })
            }
        }
    }
}
