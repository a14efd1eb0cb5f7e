//! Errors of requests with the types of a [`Machine`](crate::Machine).

use raft_consensus::types::NodeId;

use super::error::AskError;
use crate::machine::EncodingError;
use crate::server::ServerFailure;

/// Reason why a typed request failed, or why a [`Handle`](crate::Handle) could not be created.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum TypedError {
    /// The request has failed.
    #[error(transparent)]
    Ask(#[from] AskError),
    /// The command or the answer could not be encoded or decoded.
    #[error(transparent)]
    Encoding(#[from] EncodingError),
    /// The request has failed, and a server of this client has stopped. The server has panicked, has lost
    /// its folder, or has encountered data that its state machine does not understand. A command may
    /// still take effect.
    #[error("a server has stopped: {0}")]
    Stopped(ServerFailure),
    /// The server runs a different type of state machine than the handle expects.
    #[error("this server runs `{running}`, so it has no handle for `{asked}`")]
    #[non_exhaustive]
    OtherMachine {
        /// The type of the server's state machine.
        running: &'static str,
        /// The type that the caller requested a handle for.
        asked: &'static str,
    },
    /// The server has no leader, and has refused a server of another cluster during the request. The request
    /// had no effect.
    #[error(
        "this server has no leader, and {server} belongs to another cluster. Check the addresses, and that \
         all folders come from the same founding"
    )]
    #[non_exhaustive]
    OtherCluster {
        /// The refused server.
        server: NodeId,
    },
}

impl TypedError {
    /// True if the command had no effect, and will never have one. Then it is safe to send it again.
    pub fn had_no_effect(&self) -> bool {
        match self {
            Self::Ask(error) => error.had_no_effect(),
            Self::OtherMachine { .. } | Self::OtherCluster { .. } => true,
            // If the answer could not be decoded, the command has taken effect.
            Self::Encoding(error) => error.is_unsent(),
            Self::Stopped(_) => false,
        }
    }
}
