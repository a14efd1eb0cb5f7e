//! The forms that a release has promised, and that newer ones have replaced. Each name is exported from the
//! module that had it.

#[cfg(feature = "simulation")]
mod simulation;

use crate::machine::{Machine, Typed, WHOLE_STATE, decode_answer};
use crate::{SessionClient, TypedError};

impl SessionClient {
    /// Like [`propose`](Self::propose), with the types of a [`Machine`].
    #[deprecated = "use `Handle::execute`"]
    pub fn execute<T: Machine>(&mut self, command: &T::Command) -> Result<T::Answer, TypedError> {
        let done = self.propose(Typed::<T>::encode(command)?);
        let done = done.map_err(|error| self.requester.to_typed_error(error))?;
        Ok(Typed::<T>::decode(&done.answer)?)
    }

    /// Returns a copy of the whole state, by a linearizable [`read`](Self::read).
    #[deprecated = "use `Handle::read`"]
    pub fn state<T: Machine>(&mut self) -> Result<T, TypedError> {
        let done = self.read(WHOLE_STATE);
        let done = done.map_err(|error| self.requester.to_typed_error(error))?;
        Ok(decode_answer(&done.answer)?)
    }
}

/// A released type keeps its traits. The requester in it closes the session.
impl Drop for SessionClient {
    fn drop(&mut self) {}
}

/// Earlier name of [`crate::StreamAnswer`].
#[deprecated = "use `StreamAnswer`"]
pub type Told = crate::StreamAnswer;

/// Earlier name of [`crate::ReplicationStatus`].
#[deprecated = "use `ReplicationStatus`"]
pub type FlowStatus = crate::ReplicationStatus;

/// Earlier name of [`crate::node::ClientAnswer`].
#[deprecated = "use `ClientAnswer`"]
pub type ProposalEnd = crate::node::ClientAnswer;

/// Earlier name of [`crate::machine::Inspect`].
///
/// It is deprecated, but Rust can't warn of the alias of a trait.
pub use crate::machine::Inspect as Exhibit;
