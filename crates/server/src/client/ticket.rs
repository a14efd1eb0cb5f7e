//! Answers to client requests.

use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use raft_consensus::ChangeRefusal;
use raft_consensus::types::{LogIndex, NodeId, SessionId};

use crate::client::error::AskError;
use crate::client::waiting::{block_on, block_with_timeout};
use crate::node::ClientAnswer;

/// The future answer to a request. Await it, or block with [`wait`](Self::wait). Dropping it does
/// not cancel the request.
///
/// A request normally ends within four election timeouts, even without a majority. A slow link, a slow state
/// machine or full memory can delay it, so use [`wait_timeout`](Self::wait_timeout) to limit the wait. The ticket
/// of a [membership change](crate::Client::reconfigure) retries while you wait, for up to ten seconds.
///
/// Any runtime can await a ticket. See `examples/awaiting.rs`.
#[must_use = "the request can fail, and only the ticket reports it"]
pub struct Ticket<T>(TicketAttempts<T>);

enum TicketAttempts<T> {
    One {
        receiver: oneshot::AsyncReceiver<ClientAnswer>,
        /// Extracts the result from the answer. Returns `None` for a failure, or an answer of another kind.
        read: fn(&ClientAnswer) -> Option<T>,
    },
    Several(Pin<Box<dyn Future<Output = Result<T, AskError>> + Send>>),
}

/// Answer to a command that was applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Done {
    /// Index of the log entry.
    pub index: LogIndex,
    /// Answer of the state machine.
    pub answer: Bytes,
}

/// Answer to a read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReadDone {
    /// The read saw all entries up to this index.
    pub applied: LogIndex,
    /// Answer of the state machine.
    pub answer: Bytes,
}

/// Answer to a membership change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Changed {
    /// The change is committed.
    Committed {
        /// Index of the new configuration in the log.
        index: LogIndex,
    },
    /// A server with this token was added before, under this ID.
    JoinedBefore(NodeId),
    /// The members were already as requested, for example because of an earlier request whose
    /// answer was lost.
    Before,
}

impl<T> Ticket<T> {
    pub(crate) fn new(
        receiver: oneshot::Receiver<ClientAnswer>,
        read: fn(&ClientAnswer) -> Option<T>,
    ) -> Self {
        Self(TicketAttempts::One {
            receiver: receiver.into_future(),
            read,
        })
    }

    /// Creates the ticket of a request that `attempts` repeats.
    pub(super) fn retrying(attempts: impl Future<Output = Result<T, AskError>> + Send + 'static) -> Self {
        Self(TicketAttempts::Several(Box::pin(attempts)))
    }

    /// Blocks until the answer arrives.
    ///
    /// # Errors
    ///
    /// Returns an error if the request failed or the server has stopped. See [`AskError`] for what
    /// to do.
    pub fn wait(self) -> Result<T, AskError> {
        block_on(self)
    }

    /// Blocks until the answer arrives, for up to `timeout`. After that, returns the ticket in `Err`, so that
    /// you can wait again.
    ///
    /// # Errors
    ///
    /// The inner error is the same as for [`wait`](Self::wait).
    pub fn wait_timeout(mut self, timeout: Duration) -> Result<Result<T, AskError>, Self> {
        block_with_timeout(timeout, &mut self).ok_or(self)
    }
}

impl<T> Future for Ticket<T> {
    type Output = Result<T, AskError>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        match &mut self.0 {
            TicketAttempts::One { receiver, read } => {
                Pin::new(receiver).poll(context).map(|received| match received {
                    Ok(reply) => to_result(reply, *read),
                    Err(oneshot::RecvError) => Err(AskError::Stopped),
                })
            }
            TicketAttempts::Several(attempts) => attempts.as_mut().poll(context),
        }
    }
}

impl<T> fmt::Debug for Ticket<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Ticket").finish_non_exhaustive()
    }
}

/// Converts the answer of a server to the result of a ticket.
fn to_result<T>(reply: ClientAnswer, extract: fn(&ClientAnswer) -> Option<T>) -> Result<T, AskError> {
    if let Some(answer) = extract(&reply) {
        return Ok(answer);
    }
    AskError::answer_to_result(reply)?;

    // A result of the wrong kind says nothing about the request.
    Err(AskError::Unknown)
}

/// Converts the answer to a command, without cloning it.
#[inline]
pub(super) fn into_done(reply: ClientAnswer) -> Result<Done, AskError> {
    match reply {
        ClientAnswer::Done { index, answer } => Ok(Done { index, answer }),
        reply => to_result(reply, as_done),
    }
}

pub(crate) fn as_done(reply: &ClientAnswer) -> Option<Done> {
    let ClientAnswer::Done { index, answer } = reply else {
        return None;
    };
    Some(Done {
        index: *index,
        answer: answer.clone(),
    })
}

pub(crate) fn as_opened_session(reply: &ClientAnswer) -> Option<SessionId> {
    let ClientAnswer::SessionOpened(session) = reply else {
        return None;
    };
    Some(*session)
}

pub(crate) fn as_closed_session(reply: &ClientAnswer) -> Option<()> {
    matches!(reply, ClientAnswer::SessionClosed(_)).then_some(())
}

pub(crate) fn as_read_done(reply: &ClientAnswer) -> Option<ReadDone> {
    let ClientAnswer::Read { applied, answer } = reply else {
        return None;
    };
    Some(ReadDone {
        applied: *applied,
        answer: answer.clone(),
    })
}

pub(crate) fn as_changed(reply: &ClientAnswer) -> Option<Changed> {
    match reply {
        ClientAnswer::Joined(node) => Some(Changed::JoinedBefore(*node)),
        ClientAnswer::ChangeRefused(ChangeRefusal::NothingToChange) => Some(Changed::Before),
        reply => as_done(reply).map(|done| Changed::Committed { index: done.index }),
    }
}

pub(crate) fn as_transfer_started(reply: &ClientAnswer) -> Option<()> {
    (*reply == ClientAnswer::TransferStarted).then_some(())
}

#[cfg(test)]
mod tests {
    use std::fmt::Debug;

    use raft_consensus::TransferRefusal;

    use super::*;
    use crate::machine::SessionRefusal;

    /// Checks each way to wait for a ticket. Without an answer, the server drops the request.
    #[track_caller]
    fn assert_fails<T: Debug>(
        read: fn(&ClientAnswer) -> Option<T>,
        answer: Option<&ClientAnswer>,
        expected: AskError,
    ) {
        let ticket = || {
            let (sender, receiver) = oneshot::channel();
            if let Some(answer) = answer {
                sender.send(answer.clone()).unwrap();
            }
            Ticket::new(receiver, read)
        };

        assert_eq!(ticket().wait().unwrap_err(), expected);
        assert_eq!(
            ticket().wait_timeout(Duration::ZERO).unwrap().unwrap_err(),
            expected
        );
        assert_eq!(block_on(ticket()).unwrap_err(), expected);
    }

    /// A runtime's timeout polls a ticket, and leaves it to its owner.
    #[test]
    fn a_polled_ticket_can_still_block() {
        let (sender, receiver) = oneshot::channel();
        let mut ticket = Ticket::new(receiver, as_transfer_started);
        let first_poll = Pin::new(&mut ticket).poll(&mut Context::from_waker(std::task::Waker::noop()));
        assert!(first_poll.is_pending());

        let ticket = ticket.wait_timeout(Duration::from_millis(1)).unwrap_err();
        sender.send(ClientAnswer::TransferStarted).unwrap();
        assert_eq!(ticket.wait(), Ok(()));
    }

    #[test]
    fn dropped_request_fails_as_stopped() {
        assert_fails(as_done, None, AskError::Stopped);
    }

    #[test]
    fn answer_of_another_kind_leaves_the_result_unknown() {
        assert_fails(as_done, Some(&ClientAnswer::TransferStarted), AskError::Unknown);
    }

    #[test]
    fn each_kind_of_ticket_reports_each_failure() {
        let index = LogIndex::new(1);
        let reason = SessionRefusal::NoSession;
        let change = ChangeRefusal::UnderWay { index };
        let transfer = TransferRefusal::NoSuchTarget;

        for (answer, error) in [
            (ClientAnswer::Unknown, AskError::Unknown),
            (ClientAnswer::Overwritten { index }, AskError::Overwritten),
            (
                ClientAnswer::SessionRefused { index, reason },
                AskError::Session(reason),
            ),
            (
                ClientAnswer::ChangeRefused(change),
                AskError::ChangeRefused(change),
            ),
            (
                ClientAnswer::TransferRefused(transfer),
                AskError::TransferRefused(transfer),
            ),
        ] {
            assert_fails(as_done, Some(&answer), error);
            assert_fails(as_read_done, Some(&answer), error);
            assert_fails(as_opened_session, Some(&answer), error);
            assert_fails(as_closed_session, Some(&answer), error);
            assert_fails(as_changed, Some(&answer), error);
            assert_fails(as_transfer_started, Some(&answer), error);
        }
    }
}
