//! Errors of client requests.

use raft_consensus::types::NodeId;
use raft_consensus::{ChangeRefusal, ProposalRefusal, TransferRefusal};
use serde::{Deserialize, Serialize};

use crate::machine::SessionRefusal;
use crate::node::ClientAnswer;

/// Reason why a request failed.
///
/// [`had_no_effect`](Self::had_no_effect) returns true if the request certainly had no effect. Servers
/// can send the error to their clients, as text or with `serde`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum AskError {
    /// The server is not the leader, and did not forward the request. No effect. Try again at the
    /// leader.
    #[error("{}", not_leader_message(*leader))]
    NotLeader {
        /// The leader, if the server knows it.
        leader: Option<NodeId>,
    },
    /// The server was removed from the cluster. No effect. Ask a member instead.
    #[error("this server was removed from the cluster; ask a member")]
    NotAMember,
    /// The leader is transferring its leadership. No effect. Try again at the target.
    #[error("the leader is transferring its leadership to {target}; ask {target}")]
    Transferring {
        /// The next leader, if the transfer succeeds.
        target: NodeId,
    },
    /// The leader has too many uncommitted entries, or a server lacks memory or disk space. Its
    /// [health](crate::Health::shortage) says which. No effect. Try again later.
    #[error(
        "the server is overloaded, or its disk is full: {weight} bytes are taken, and the limit is {limit}; try again later"
    )]
    Overloaded {
        /// Weight of the entries or requests in bytes.
        weight: u64,
        /// Maximum weight in bytes.
        limit: u64,
    },
    /// The command is too long for a message between servers. No effect. Split the command.
    #[error("a command of {bytes} bytes is too long; the limit is {limit}")]
    TooLong {
        /// Length of the command in bytes.
        bytes: u64,
        /// Maximum length in bytes.
        limit: u64,
    },
    /// The membership change was refused. No effect.
    #[error("the membership change was refused: {0}")]
    ChangeRefused(ChangeRefusal),
    /// The leadership transfer was refused. No effect.
    #[error("the leadership transfer was refused: {0}")]
    TransferRefused(TransferRefusal),
    /// The command was not executed, because of its session.
    #[error("{0}")]
    Session(#[from] SessionRefusal),
    /// Another entry was committed in its place. No effect. Try again.
    #[error("another entry was committed instead; try again")]
    Overwritten,
    /// The result is unknown. The request may have taken effect, or may still do so. Repeating a
    /// command is safe only within a [session](crate::Client::propose_in).
    #[error("the result is unknown; the request may have taken effect")]
    Unknown,
    /// The server has stopped, or is stopping. Earlier requests may still take effect.
    #[error("the server has stopped")]
    Stopped,
    /// This follower can't answer a read, because its disk has no room for the leader's entries or snapshot. No
    /// effect. Try again at another server.
    #[error(
        "this server's disk is full, so it can't keep up with the cluster; ask another server, and free space here"
    )]
    DiskFull,
    /// This follower has not received the entries that a read must see, for example because it is restoring a
    /// snapshot. No effect. Try again later, or at the leader.
    #[error("this server is behind the leader {leader}; try again later, or ask {leader}")]
    Behind {
        /// The leader.
        leader: NodeId,
    },
    /// The command was executed exactly once, but a crash has lost its answer. Do not send it as a new command.
    /// This happens only to a state machine on disk that has no
    /// [stored answer](crate::machine::StateMachine::stored_answer).
    #[error("the command was executed, but the answer is lost; read the state to learn the result")]
    AnswerLost,
}

fn not_leader_message(leader: Option<NodeId>) -> String {
    match leader {
        Some(leader) => format!("this server is not the leader; ask {leader}"),
        None => "this server knows no leader with a working majority; try again later".to_owned(),
    }
}

impl AskError {
    /// True if the request had no effect, and will never have one. Then it is safe to send it again
    /// without a session.
    pub fn had_no_effect(&self) -> bool {
        !matches!(
            self,
            Self::Unknown | Self::Stopped | Self::Session(SessionRefusal::NoSession) | Self::AnswerLost
        )
    }

    /// True if the cause usually ends by itself, for example with an election. After a pause, the
    /// same request can succeed, possibly at another server.
    pub fn is_temporary(&self) -> bool {
        match self {
            Self::NotLeader { .. }
            | Self::NotAMember
            | Self::Transferring { .. }
            | Self::Overloaded { .. }
            | Self::Overwritten
            | Self::Stopped
            | Self::DiskFull
            | Self::Behind { .. }
            | Self::ChangeRefused(
                ChangeRefusal::NotLeader { .. }
                | ChangeRefusal::Transferring { .. }
                | ChangeRefusal::UnderWay { .. }
                | ChangeRefusal::NothingCommitted { .. }
                | ChangeRefusal::NotAnswering { .. }
                | ChangeRefusal::LagsBehind { .. },
            )
            | Self::TransferRefused(TransferRefusal::NotLeader { .. } | TransferRefusal::UnderWay { .. }) => {
                true
            }
            Self::TooLong { .. }
            | Self::ChangeRefused(_)
            | Self::TransferRefused(_)
            | Self::Session(_)
            | Self::Unknown
            | Self::AnswerLost => false,
        }
    }

    /// Returns an error if the answer is a failure, and the answer itself otherwise.
    pub(crate) fn answer_to_result(answer: ClientAnswer) -> Result<ClientAnswer, Self> {
        match answer {
            ClientAnswer::Refused(ProposalRefusal::NotLeader { leader }) => Err(Self::NotLeader { leader }),
            ClientAnswer::Refused(ProposalRefusal::NotAMember) => Err(Self::NotAMember),
            ClientAnswer::Refused(ProposalRefusal::Transferring { target }) => {
                Err(Self::Transferring { target })
            }
            ClientAnswer::Refused(ProposalRefusal::TooMuchUncommitted { weight, limit }) => {
                Err(Self::Overloaded { weight, limit })
            }
            ClientAnswer::Refused(ProposalRefusal::TooLong { bytes, limit }) => {
                Err(Self::TooLong { bytes, limit })
            }
            ClientAnswer::Refused(ProposalRefusal::DiskFull) => Err(Self::DiskFull),
            ClientAnswer::Refused(ProposalRefusal::Behind { leader }) => Err(Self::Behind { leader }),
            ClientAnswer::ChangeRefused(refusal) => Err(Self::ChangeRefused(refusal)),
            ClientAnswer::TransferRefused(refusal) => Err(Self::TransferRefused(refusal)),
            ClientAnswer::SessionRefused { reason, .. } => Err(Self::Session(reason)),
            ClientAnswer::Overwritten { .. } => Err(Self::Overwritten),
            ClientAnswer::Unknown => Err(Self::Unknown),
            ClientAnswer::AnswerLost => Err(Self::AnswerLost),
            ClientAnswer::Done { .. }
            | ClientAnswer::SessionOpened(_)
            | ClientAnswer::SessionClosed(_)
            | ClientAnswer::Read { .. }
            | ClientAnswer::Joined(_)
            | ClientAnswer::TransferStarted => Ok(answer),
        }
    }
}

#[cfg(test)]
mod tests {
    use raft_consensus::types::LogIndex;

    use super::*;
    use crate::TypedError;

    #[test]
    fn only_a_refusal_had_no_effect() {
        let target = NodeId::new(2);
        for (error, had_no_effect) in [
            (AskError::NotLeader { leader: None }, true),
            (AskError::NotAMember, true),
            (AskError::Transferring { target }, true),
            (AskError::Overloaded { weight: 2, limit: 1 }, true),
            (AskError::TooLong { bytes: 2, limit: 1 }, true),
            (AskError::Overwritten, true),
            (AskError::Session(SessionRefusal::WindowFull), true),
            // An earlier attempt may have been executed before the session ended.
            (AskError::Session(SessionRefusal::NoSession), false),
            (AskError::Unknown, false),
            (AskError::Stopped, false),
            (AskError::AnswerLost, false),
        ] {
            assert_eq!(error.had_no_effect(), had_no_effect, "{error:?}");
            assert_eq!(
                TypedError::from(error).had_no_effect(),
                had_no_effect,
                "{error:?}"
            );
        }
    }

    #[test]
    fn error_is_temporary_only_if_its_cause_ends_by_itself() {
        let target = NodeId::new(2);
        let index = LogIndex::new(1);
        for (error, is_temporary) in [
            (AskError::NotLeader { leader: None }, true),
            (AskError::NotAMember, true),
            (AskError::Transferring { target }, true),
            (AskError::Overloaded { weight: 2, limit: 1 }, true),
            (AskError::Overwritten, true),
            (AskError::Stopped, true),
            (AskError::ChangeRefused(ChangeRefusal::UnderWay { index }), true),
            (
                AskError::TransferRefused(TransferRefusal::UnderWay { target }),
                true,
            ),
            (AskError::ChangeRefused(ChangeRefusal::NoVoters), false),
            (AskError::TransferRefused(TransferRefusal::NoSuchTarget), false),
            (AskError::TooLong { bytes: 2, limit: 1 }, false),
            (AskError::Session(SessionRefusal::NoSession), false),
            (AskError::Session(SessionRefusal::Acknowledged), false),
            // A caller without a session must not repeat the request.
            (AskError::Unknown, false),
        ] {
            assert_eq!(error.is_temporary(), is_temporary, "{error:?}");
        }
    }
}
