//! The ways to ask a state machine.

use std::any::Any;
use std::panic::RefUnwindSafe;
use std::sync::Arc;

use bytes::Bytes;

use crate::machine::StateMachine;

/// A closure gets the state machine, and says if it has found its result. It returns that by its own means.
pub(crate) type QueryClosure = dyn Fn(&dyn Any) -> bool + Send + Sync + RefUnwindSafe;

/// A question about the state. It changes nothing.
#[derive(Clone)]
pub(crate) enum StateQuery {
    /// For [`StateMachine::query`].
    Bytes(Bytes),
    /// From a caller in this process.
    Closure(Arc<QueryClosure>),
    /// The same, but it is asked about further states until it has its result.
    Condition(Arc<QueryClosure>),
}

impl StateQuery {
    /// The answer of a closure without a result. Otherwise its answer is empty.
    pub(crate) const NOT_YET: &[u8] = b"?";

    pub(crate) fn ask(&self, machine: &impl StateMachine) -> Bytes {
        match self {
            Self::Bytes(query) => machine.query(query),
            Self::Closure(closure) | Self::Condition(closure) => {
                Bytes::from_static(if closure(machine) { b"" } else { Self::NOT_YET })
            }
        }
    }
}
