//! A client with a session (§8, thesis §6.3).

use std::future::Future;
use std::pin::Pin;
use std::task::Poll;
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures_timer::Delay;

use crate::client::Client;
use crate::client::error::AskError;
use crate::client::ticket::{Done, ReadDone, Ticket};
use crate::client::watch::block_on;
use crate::machine::SessionRefusal;
use crate::types::{SerialNumber, SessionCommand, SessionId};

/// The servers delete a session that was unused for this long.
const SESSION_TIMEOUT: Duration = Duration::from_secs(3600);

/// Pause between two attempts.
const PAUSE: Duration = Duration::from_millis(20);

/// Sends commands that take effect exactly once, even if an answer is lost.
///
/// It opens a session, numbers its commands, and repeats each at one server after the other until
/// it gets an answer. It sends one command at a time. Use several of these clients to send commands
/// concurrently. Each method blocks, and has a version that any runtime can await.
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
    pub(super) servers: Vec<Client>,
    /// Position of the server that is asked next.
    current: usize,
    patience: Duration,
    /// `None` before the first command, and after the session has expired.
    session: Option<SessionId>,
    /// Serial number of the next command.
    serial: SerialNumber,
}

/// Why a request failed at all servers.
struct Failed {
    error: AskError,
    /// True if an earlier attempt may have taken effect.
    is_uncertain: bool,
}

impl SessionClient {
    /// Creates a client of these servers, which must belong to one cluster. Requests are repeated
    /// for up to `patience`.
    pub fn new(servers: Vec<Client>, patience: Duration) -> Self {
        Self {
            servers,
            current: 0,
            patience,
            session: None,
            serial: SerialNumber::new(1),
        }
    }

    /// Replicates and applies a command, exactly once.
    ///
    /// # Errors
    ///
    /// Returns an error if no server has answered in time, or if repeating the command is useless.
    /// If [`AskError::had_no_effect`] is false, the command may have taken effect, or may still do
    /// so until the next command is answered. Never twice.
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
        let (command, end) = (command.into(), Instant::now() + self.patience);
        loop {
            let session = self.open_session(end).await?;
            let guarded = SessionCommand {
                session,
                serial: self.serial,
                acknowledged: self.serial,
                command: command.clone(),
            };
            self.serial = self.serial.next();
            let proposed = self
                .repeat(end, |client| client.propose_in(guarded.clone()))
                .await;
            let Failed { error, is_uncertain } = match proposed {
                Ok(done) => return Ok(done),
                Err(failed) => failed,
            };
            if error == AskError::Session(SessionRefusal::NoSession) {
                self.session = None;
                // The session had expired before the command. So the command had no effect.
                if !is_uncertain {
                    continue;
                }
            }
            return Err(if is_uncertain { AskError::Unknown } else { error });
        }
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
        let (query, end) = (query.into(), Instant::now() + self.patience);
        let read = self.repeat(end, |client| client.read(query.clone())).await;
        read.map_err(|failed| failed.error)
    }

    async fn open_session(&mut self, end: Instant) -> Result<SessionId, AskError> {
        if let Some(session) = self.session {
            return Ok(session);
        }
        // If an answer is lost, an unused session stays until it expires.
        let opened = self
            .repeat(end, |client| client.open_session(SESSION_TIMEOUT))
            .await;
        let session = opened.map_err(|failed| failed.error)?;
        self.session = Some(session);
        Ok(session)
    }

    /// Repeats a request at one server after the other, until it is answered or can't succeed.
    async fn repeat<T>(&mut self, end: Instant, ask: impl Fn(&Client) -> Ticket<T>) -> Result<T, Failed> {
        let mut is_uncertain = false;
        let count = u32::try_from(self.servers.len()).unwrap_or(u32::MAX).max(1);
        loop {
            // If a server hangs, there must be time left for the others.
            let left = end
                .saturating_duration_since(Instant::now())
                .min(self.patience / count);
            let asked = self.servers.get(self.current).map(&ask);
            let answer = match asked {
                Some(ticket) => within(left, ticket).await,
                None => Err(AskError::Stopped),
            };
            let error = match answer {
                Ok(answer) => return Ok(answer),
                Err(error) => error,
            };
            let can_succeed = error.is_temporary() || error == AskError::Unknown;
            if !can_succeed || Instant::now() + PAUSE >= end {
                return Err(Failed { error, is_uncertain });
            }
            is_uncertain |= !error.had_no_effect();
            // A server that starts again gets a new client.
            if self.servers.iter().all(|server| server.ended().is_some()) {
                return Err(Failed { error, is_uncertain });
            }

            self.current = (self.current + 1) % self.servers.len().max(1);
            Delay::new(PAUSE).await;
        }
    }
}

/// Returns the answer of a ticket, which is unknown after `most`.
async fn within<T>(most: Duration, mut ticket: Ticket<T>) -> Result<T, AskError> {
    let mut delay = Delay::new(most);
    std::future::poll_fn(|context| match Pin::new(&mut ticket).poll(context) {
        Poll::Pending => Pin::new(&mut delay)
            .poll(context)
            .map(|()| Err(AskError::Unknown)),
        answer @ Poll::Ready(_) => answer,
    })
    .await
}

impl Drop for SessionClient {
    /// Closes the session, without waiting for it.
    fn drop(&mut self) {
        if let (Some(session), Some(server)) = (self.session, self.servers.get(self.current)) {
            drop(server.close_session(session));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::KeyValue;
    use crate::{Cluster, Server};

    #[test]
    fn a_new_session_replaces_one_that_has_expired() {
        let cluster = Cluster::local(1, KeyValue::default).unwrap();
        let servers = cluster.servers().iter().map(Server::client).collect();
        let mut client = SessionClient::new(servers, Duration::from_secs(60));
        client.propose("append x a").unwrap();
        let expired = client.session.unwrap();
        cluster.servers()[0].close_session(expired).wait().unwrap();
        assert_eq!(client.propose("append x b").unwrap().answer, "ab");
        assert_ne!(client.session, Some(expired));
        assert_eq!(client.read("x").unwrap().answer, "ab");
    }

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
