//! A client with a session (§8, thesis §6.3).

use std::time::Duration;

use bytes::Bytes;

use super::Client;
use super::error::AskError;
use super::requester::{RetryingRequester, await_ticket};
use super::ticket::{Done, ReadDone};
use super::waiting::block_on;

/// Sends commands that take effect exactly once, even if an answer is lost.
///
/// It opens a session, numbers its commands, and retries each at one server after the other until
/// it gets an answer. It sends one command at a time. Use several of these clients to send commands
/// concurrently. Each method blocks, and has a version that any runtime can await.
///
/// Its commands are bytes. For a [`Machine`](crate::Machine), use a [`Handle`](crate::Handle) instead.
///
/// ```
/// use std::time::Duration;
///
/// use raft_server::machine::KeyValue;
/// use raft_server::{Cluster, Server, SessionClient};
///
/// let cluster = Cluster::local(3, KeyValue::default)?;
/// let servers = cluster.servers().iter().map(Server::client).collect();
/// let mut client = SessionClient::new(servers, Duration::from_secs(30));
/// client.propose("append x a")?;
/// client.propose("append x b")?;
/// assert_eq!(&client.read("x")?.answer[..], b"ab");
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug)]
pub struct SessionClient {
    pub(crate) requester: RetryingRequester,
}

impl SessionClient {
    /// Creates a client of these servers, which must belong to one cluster. Each request is retried
    /// for up to `timeout`.
    pub fn new(servers: Vec<Client>, timeout: Duration) -> Self {
        Self {
            requester: RetryingRequester::new(servers, timeout),
        }
    }

    /// Replicates and applies a command, exactly once.
    ///
    /// # Errors
    ///
    /// Returns an error if no server has answered in time, or if a retry can't succeed.
    ///
    /// If [`AskError::had_no_effect`] is false, the command may have taken effect, or may still do
    /// so until the next command is answered. It never takes effect twice. [`AskError::AnswerLost`] means
    /// that it has taken effect, but that none of these servers could supply its answer.
    pub fn propose(&mut self, command: impl Into<Bytes>) -> Result<Done, AskError> {
        block_on(self.propose_async(command))
    }

    /// Like [`propose`](Self::propose), without blocking. If the future is dropped, the command takes
    /// effect at most once, and the client can still be used.
    ///
    /// # Errors
    ///
    /// The same as for [`propose`](Self::propose).
    pub async fn propose_async(&mut self, command: impl Into<Bytes>) -> Result<Done, AskError> {
        let attempt = |server: &Client, command, expiry| await_ticket(server.propose_in(command), expiry);
        self.requester.propose_exactly_once(command.into(), attempt).await
    }

    /// Sends a query to the state machine. The read is linearizable, like [`Client::read`].
    ///
    /// # Errors
    ///
    /// Returns an error if no server has answered in time.
    pub fn read(&mut self, query: impl Into<Bytes>) -> Result<ReadDone, AskError> {
        block_on(self.read_async(query))
    }

    /// Like [`read`](Self::read), without blocking.
    ///
    /// # Errors
    ///
    /// The same as for [`read`](Self::read).
    pub async fn read_async(&mut self, query: impl Into<Bytes>) -> Result<ReadDone, AskError> {
        let query = query.into();
        self.requester
            .send_idempotent(|server| server.read(query.clone()))
            .await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::KeyValue;
    use crate::{Cluster, Server};

    #[test]
    fn a_dropped_future_does_not_answer_the_next_command() {
        fn poll_once(future: impl Future + Send) {
            let mut context = std::task::Context::from_waker(std::task::Waker::noop());
            drop(std::pin::pin!(future).poll(&mut context));
        }
        let cluster = Cluster::local(1, KeyValue::default).unwrap();
        let servers = cluster.servers().iter().map(Server::client).collect();
        let mut client = SessionClient::new(servers, Duration::from_secs(60));
        client.propose("append x a").unwrap();
        poll_once(client.propose_async("append x b"));
        assert_eq!(client.propose("append x c").unwrap().answer, "abc");
    }

    #[test]
    fn without_servers_there_is_an_error() {
        let mut client = SessionClient::new(Vec::new(), Duration::from_millis(50));
        assert_eq!(client.propose("x=1"), Err(AskError::Stopped));
    }
}
