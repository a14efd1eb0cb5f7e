//! Requests of the user to the cluster, over HTTP.

use std::path::PathBuf;
use std::thread;
use std::time::Duration;

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender, unbounded};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use raft_consensus::types::NodeId;
use raft_play_files::recording::Observed;
use raft_play_screen::state::servers::Servers;
use raft_play_service::__private::http_client::{
    agent, agent_with_secret, describe_request_error, is_effect_unknown, parse_error_reason,
};
use raft_play_service::__private::serve::read_token;
use raft_server::unix_time;
use raft_simulator::playground::Command;
use ureq::http::StatusCode;

use super::added_server::SpawnedServerProcess;
use super::collector::{ObservationMergerInput, is_on_this_computer};
use crate::error::CliError;

/// Maximum time for a request. Without a majority, a write waits.
const PATIENCE: Duration = Duration::from_secs(5);

/// Time between two looks at whether an added server has failed.
const LOOK: Duration = Duration::from_millis(200);

/// Something that the user wants.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum WatchedClusterRequest {
    /// A request to a server.
    Http(HttpRequest),
    /// Another server, as a process on this computer. It leaves the cluster with the screen.
    AddServer,
}

/// A request, as the HTTP interface of the servers takes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct HttpRequest {
    method: &'static str,
    path: String,
    body: String,
    /// For the message if it fails.
    what: String,
}

impl HttpRequest {
    fn new(method: &'static str, path: impl Into<String>, what: impl Into<String>) -> Self {
        Self {
            method,
            path: path.into(),
            body: String::new(),
            what: what.into(),
        }
    }

    fn of(command: &Command) -> Result<Self, String> {
        Ok(match command {
            Command::Propose { command, .. } => return Self::write(command),
            Command::Read { query, .. } => Self::read(query.strip_prefix("get ").unwrap_or(query)),
            Command::Transfer(id) => Self::new(
                "POST",
                format!("leader/{}", id.number()),
                format!("transfer to {id}"),
            ),
            Command::Remove(id) => Self::new(
                "DELETE",
                format!("members/{}", id.number()),
                format!("remove {id}"),
            ),
            Command::Promote(id) => Self::new(
                "POST",
                format!("members/{}/promote", id.number()),
                format!("promote {id}"),
            ),
            Command::ForcePromote(id) => Self::new(
                "POST",
                format!("members/{}/promote?force=true", id.number()),
                format!("promote {id}"),
            ),
            Command::Demote(id) => Self::new(
                "POST",
                format!("members/{}/demote", id.number()),
                format!("demote {id}"),
            ),
            Command::Via { command, .. } => return Self::of(command),
            _ => {
                return Err(Servers::Live.refusal().to_owned());
            }
        })
    }

    fn read(key: &str) -> Self {
        Self::new("GET", format!("kv/{}", escaped(key)), format!("read {key}"))
    }

    /// Values can contain spaces, unlike those of the simulated servers.
    fn write(command: &str) -> Result<Self, String> {
        let (first, rest) = command.split_once(' ').unwrap_or((command, ""));
        let (key, value) = match (first, rest.trim()) {
            ("get", key) if is_key(key) => return Ok(Self::read(key)),
            ("delete", key) if is_key(key) => {
                return Ok(Self::new("DELETE", format!("kv/{}", escaped(key)), command));
            }
            ("set", rest) => rest.split_once(' ').unwrap_or_default(),
            _ => command.split_once('=').unwrap_or_default(),
        };
        if !is_key(key) {
            return Err("Real servers understand x=7, get x and delete x".to_owned());
        }
        Ok(Self {
            body: value.to_owned(),
            ..Self::new("PUT", format!("kv/{}", escaped(key)), command)
        })
    }
}

fn is_key(text: &str) -> bool {
    !text.is_empty() && !text.contains(char::is_whitespace)
}

impl WatchedClusterRequest {
    /// Converts a command of the screen.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if real servers can't do this.
    pub(crate) fn of(command: &Command) -> Result<Self, String> {
        match command {
            Command::Join | Command::JoinVia(_) => Ok(Self::AddServer),
            other => HttpRequest::of(other).map(Self::Http),
        }
    }
}

/// Escapes the characters that have a meaning in an address.
fn escaped(key: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC
        .remove(b'-')
        .remove(b'_')
        .remove(b'.')
        .remove(b'~');
    utf8_percent_encode(key, RESERVED).to_string()
}

/// A task for the thread that sends the requests.
enum RequestWorkerMessage {
    Command(Command, WatchedClusterRequest),
    /// A server that can be asked.
    Address(NodeId, String),
    /// The screen is closed. The sender gets a message about each server that the user has added.
    End(Sender<String>),
}

/// Sends requests on a thread of its own, so that the screen never waits.
#[derive(Clone)]
pub(crate) struct RequestSender(Sender<RequestWorkerMessage>);

impl RequestSender {
    pub(crate) fn start(
        token: Option<PathBuf>,
        input: Sender<ObservationMergerInput>,
        messages: Sender<String>,
    ) -> Result<Self, CliError> {
        let secret = token.as_deref().map(read_token).transpose()?;
        let (sender, tasks) = unbounded();
        let worker = RequestWorker {
            servers: Vec::new(),
            token,
            secret,
            input,
            messages,
            added: Vec::new(),
            agent: agent(PATIENCE),
        };
        thread::Builder::new()
            .name("requests".to_owned())
            .spawn(move || worker.run(&tasks))?;
        Ok(Self(sender))
    }

    /// Carries out a command of the screen.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if real servers can't do this.
    pub(crate) fn send(&self, command: &Command) -> Result<(), String> {
        let request = WatchedClusterRequest::of(command)?;
        drop(
            self.0
                .send(RequestWorkerMessage::Command(command.clone(), request)),
        );
        Ok(())
    }

    /// Adds a server that can be asked.
    pub(crate) fn may_ask(&self, id: NodeId, url: String) {
        drop(self.0.send(RequestWorkerMessage::Address(id, url)));
    }

    /// Lets the servers that the user has added leave the cluster. Returns a message about each, when
    /// it has stopped.
    pub(crate) fn end(&self) -> Receiver<String> {
        let (sender, ends) = unbounded();
        drop(self.0.send(RequestWorkerMessage::End(sender)));
        ends
    }
}

/// The thread that sends the requests.
struct RequestWorker {
    /// The servers to ask. If one can't be reached, the next one gets the request.
    servers: Vec<(NodeId, String)>,
    token: Option<PathBuf>,
    secret: Option<String>,
    input: Sender<ObservationMergerInput>,
    messages: Sender<String>,
    added: Vec<SpawnedServerProcess>,
    agent: ureq::Agent,
}

impl RequestWorker {
    fn run(mut self, tasks: &Receiver<RequestWorkerMessage>) {
        loop {
            match tasks.recv_timeout(LOOK) {
                Ok(RequestWorkerMessage::Address(id, url)) => {
                    self.servers.retain(|(known, _)| *known != id);
                    // Without a secret, only servers on this computer accept changes.
                    let place = if is_on_this_computer(&url) {
                        0
                    } else {
                        self.servers.len()
                    };
                    self.servers.insert(place, (id, url));
                }
                Ok(RequestWorkerMessage::Command(command, request)) => {
                    if let Some(message) = self.carry_out(command, &request) {
                        drop(self.messages.send(message));
                    }
                }
                Ok(RequestWorkerMessage::End(ends)) => {
                    self.added.iter_mut().for_each(SpawnedServerProcess::begin_end);
                    for added in self.added.drain(..) {
                        drop(ends.send(added.wait()));
                    }
                }
                Err(RecvTimeoutError::Timeout) => self.look_at_added(),
                Err(RecvTimeoutError::Disconnected) => return,
            }
        }
    }

    /// Reports the servers that the user has added and that have ended.
    fn look_at_added(&mut self) {
        let mut ends = Vec::new();
        self.added.retain_mut(|added| {
            let end = added.end();
            ends.extend(end.clone());
            end.is_none()
        });
        for end in ends {
            if let Err(reason) = &end {
                self.tell(Observed::Failed {
                    command: Command::Join,
                    outcome: "the new server does not run".to_owned(),
                    reason: reason.clone(),
                });
            }
            let (Ok(message) | Err(message)) = end;
            drop(self.messages.send(message));
        }
    }

    /// Returns a message for the user if there is something to say.
    fn carry_out(&mut self, command: Command, request: &WatchedClusterRequest) -> Option<String> {
        let (command, target) = self.addressed(command);
        // The story must tell this before its effects.
        self.tell(Observed::Commanded(command.clone()));
        let (what, RequestFailure { verb, reason }) = match request {
            WatchedClusterRequest::Http(request) => (&*request.what, self.ask(target, request)?),
            WatchedClusterRequest::AddServer => match self.add_server() {
                Ok(()) => {
                    let started =
                        "Another server starts on this computer. It leaves the cluster with this screen";
                    return Some(started.to_owned());
                }
                Err(error) => (
                    "the new server",
                    RequestFailure::new("was not started", error.to_string()),
                ),
            },
        };
        let outcome = format!("{what} {verb}");
        let message = format!("{outcome}: {reason}");
        self.tell(Observed::Failed {
            command,
            outcome,
            reason,
        });
        Some(message)
    }

    fn tell(&self, what: Observed) {
        drop(
            self.input
                .send(ObservationMergerInput::Command(unix_time(), what)),
        );
    }

    /// Returns the command with the server that gets it, for the story.
    fn addressed(&self, command: Command) -> (Command, Option<NodeId>) {
        let wanted = match &command {
            Command::Propose { to, .. } => *to,
            Command::Read { at, .. } => *at,
            Command::Via { node, .. } => Some(*node),
            _ => None,
        };
        let is_known = |id: &NodeId| self.servers.iter().any(|(known, _)| known == id);
        let first = self.servers.first().map(|(id, _)| *id);
        let target = wanted.filter(is_known).or(first);
        let command = match command {
            Command::Propose { command, .. } => Command::Propose { to: target, command },
            Command::Read { query, way, .. } => Command::Read {
                at: target,
                query,
                way,
            },
            Command::Via { command, .. } => match target {
                Some(node) => Command::Via { node, command },
                None => *command,
            },
            other => other,
        };
        (command, target)
    }

    /// Returns `None` if the request was carried out.
    fn ask(&self, target: Option<NodeId>, request: &HttpRequest) -> Option<RequestFailure> {
        let mut failure = RequestFailure::new("was not sent", "no server can be reached");
        let is_target = |(id, _): &&(NodeId, String)| Some(*id) == target;
        let others = self.servers.iter().filter(|server| !is_target(server));
        for (_, url) in self.servers.iter().filter(is_target).chain(others) {
            match send(&self.agent, url, self.secret.as_deref(), request) {
                Ok(answer) => return answer,
                Err(error) => failure = error,
            }
        }
        Some(failure)
    }

    fn add_server(&mut self) -> std::io::Result<()> {
        let agent = agent_with_secret(PATIENCE, self.secret.as_deref());
        let mut urls = self.servers.iter().map(|(_, url)| url);
        let url = urls.find(|url| super::collector::ask(&agent, url, (0, 0)).is_ok());
        let url = url.ok_or_else(|| std::io::Error::other("no server can be reached"))?;
        self.added
            .push(SpawnedServerProcess::start(url, self.token.as_deref())?);
        Ok(())
    }
}

/// The outcome of a request that was not carried out, as parts of a sentence.
struct RequestFailure {
    /// Such as `was refused`.
    verb: &'static str,
    reason: String,
}

impl RequestFailure {
    fn new(verb: &'static str, reason: impl Into<String>) -> Self {
        let reason = reason.into();
        Self { verb, reason }
    }
}

/// Returns `None` if the server has done everything, and its complaint otherwise.
///
/// # Errors
///
/// If the server did not get the request, or accepts none from here. Another one can be asked then.
fn send(
    agent: &ureq::Agent,
    url: &str,
    token: Option<&str>,
    request: &HttpRequest,
) -> Result<Option<RequestFailure>, RequestFailure> {
    const UNKNOWN: &str = "has an unknown result";
    let unsent = |reason: String| RequestFailure::new("was not sent", format!("{url}: {reason}"));
    let mut builder = ureq::http::Request::builder()
        .method(request.method)
        .uri(format!("{url}/{}", request.path));
    if let Some(token) = token {
        builder = builder.header("Authorization", format!("Bearer {token}"));
    }
    let message = builder
        .body(request.body.clone())
        .map_err(|error| unsent(error.to_string()))?;
    let mut answer = match agent.run(message) {
        Ok(answer) => answer,
        // The server may have the request, so it must not be repeated.
        Err(ureq::Error::Timeout(_)) => {
            let reason = format!("no answer for {} s", PATIENCE.as_secs());
            return Ok(Some(RequestFailure::new(UNKNOWN, reason)));
        }
        Err(error) => return Err(unsent(describe_request_error(&error))),
    };
    let status = answer.status();
    if status.is_success() || (request.method == "GET" && status == StatusCode::NOT_FOUND) {
        return Ok(None);
    }
    let text = answer.body_mut().read_to_string().unwrap_or_default();
    let verb = if is_effect_unknown(&text) {
        UNKNOWN
    } else {
        "was refused"
    };
    let reason = parse_error_reason(&text).unwrap_or_else(|| format!("status {status}"));
    let failure = RequestFailure::new(verb, reason);
    if status == StatusCode::FORBIDDEN {
        return Err(failure);
    }
    Ok(Some(failure))
}
