//! Sends the user's commands to a watched cluster, over HTTP.

use std::path::PathBuf;
use std::thread;
use std::time::Duration;

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender, unbounded};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use raft_consensus::ReadWay;
use raft_consensus::types::NodeId;
use raft_play_files::recording::Observed;
use raft_play_screen::state::servers::Servers;
use raft_play_service::http_client::{
    agent, agent_with_secret, describe_request_error, is_effect_unknown, parse_error_reason,
};
use raft_play_service::serve::read_token;
use raft_server::unix_time;
use raft_simulator::playground::Command;
use ureq::http::StatusCode;

use super::added_server::SpawnedServerProcess;
use super::collector::{ObservationMergerInput, fetch_full_report, is_on_this_computer};
use crate::error::CliError;

/// Maximum time for a request. Without a majority, a write waits.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// Time between two checks whether an added server has exited.
const EXIT_POLL_INTERVAL: Duration = Duration::from_millis(200);

/// A command of the user, in a form that a real cluster can execute.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum WatchedClusterRequest {
    /// A request to a server.
    Http(HttpRequest),
    /// Starts another server on this computer. It leaves the cluster when the screen closes.
    AddServer,
}

/// A request to the HTTP interface of a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct HttpRequest {
    method: &'static str,
    path: String,
    body: String,
    /// Names the request in an error message, e.g. `remove S3`.
    description: String,
}

impl HttpRequest {
    fn new(method: &'static str, path: impl Into<String>, description: impl Into<String>) -> Self {
        Self {
            method,
            path: path.into(),
            body: String::new(),
            description: description.into(),
        }
    }

    /// Converts a command of the screen. Fails with a message if real servers can't execute it.
    fn from_command(command: &Command) -> Result<Self, String> {
        Ok(match command {
            Command::Propose { command, .. } => Self::parse_proposal(command)?,
            Command::Read { query, way, .. } => {
                Self::for_reading_key(query.strip_prefix("get ").unwrap_or(query), *way)
            }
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
            Command::Via { command, .. } => Self::from_command(command)?,
            _ => return Err(Servers::Live.refusal().to_owned()),
        })
    }

    fn for_reading_key(key: &str, way: ReadWay) -> Self {
        let options = if way == ReadWay::Local { "?read=local" } else { "" };
        Self::new("GET", format_key_path(key) + options, format!("read {key}"))
    }

    /// Parses `x=7`, `set x 7`, `get x` or `delete x`. Unlike on simulated servers, a value can
    /// contain spaces.
    fn parse_proposal(command: &str) -> Result<Self, String> {
        let (first_word, rest) = command.split_once(' ').unwrap_or((command, ""));
        let (key, value) = match (first_word, rest.trim()) {
            ("get", key) if is_valid_key(key) => return Ok(Self::for_reading_key(key, ReadWay::Index)),
            ("delete", key) if is_valid_key(key) => {
                return Ok(Self::new("DELETE", format_key_path(key), command));
            }
            ("set", key_and_value) => key_and_value.split_once(' ').unwrap_or_default(),
            _ => command.split_once('=').unwrap_or_default(),
        };

        // Without a separator, the key is empty.
        if !is_valid_key(key) {
            return Err("Real servers understand x=7, get x and delete x".to_owned());
        }
        Ok(Self {
            body: value.to_owned(),
            ..Self::new("PUT", format_key_path(key), command)
        })
    }
}

fn is_valid_key(text: &str) -> bool {
    !text.is_empty() && !text.contains(char::is_whitespace)
}

impl WatchedClusterRequest {
    /// Converts a command of the screen.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if real servers can't execute the command.
    pub(crate) fn from_command(command: &Command) -> Result<Self, String> {
        match command {
            Command::Join | Command::JoinVia(_) => Ok(Self::AddServer),
            other => HttpRequest::from_command(other).map(Self::Http),
        }
    }
}

/// Returns the percent-encoded URL path of a key, e.g. `kv/a%2Fb` for `a/b`.
fn format_key_path(key: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC
        .remove(b'-')
        .remove(b'_')
        .remove(b'.')
        .remove(b'~');
    format!("kv/{}", utf8_percent_encode(key, RESERVED))
}

/// A message to the thread that sends the requests.
enum RequestWorkerMessage {
    Execute(Command, WatchedClusterRequest),
    /// Requests may be sent to this server, at this URL.
    RegisterServer(NodeId, String),
    /// The screen is closed. The sender gets a message about each server that the user has added.
    StopAddedServers(Sender<String>),
}

/// Sends requests on a background thread, so that the screen never waits.
#[derive(Clone)]
pub(crate) struct RequestSender(Sender<RequestWorkerMessage>);

impl RequestSender {
    /// Starts the background thread. It reports commands and their failures to `merger`.
    pub(crate) fn start(
        token_file: Option<PathBuf>,
        merger: Sender<ObservationMergerInput>,
        user_messages: Sender<String>,
    ) -> Result<Self, CliError> {
        let secret = token_file.as_deref().map(read_token).transpose()?;
        let worker = RequestWorker {
            servers: Vec::new(),
            token_file,
            secret,
            merger,
            user_messages,
            added_servers: Vec::new(),
            agent: agent(REQUEST_TIMEOUT),
        };

        let (sender, receiver) = unbounded();
        thread::Builder::new()
            .name("requests".to_owned())
            .spawn(move || worker.run(&receiver))?;
        Ok(Self(sender))
    }

    /// Queues a command of the screen, without waiting for its result.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if real servers can't execute the command.
    pub(crate) fn send_command(&self, command: &Command) -> Result<(), String> {
        let request = WatchedClusterRequest::from_command(command)?;
        let message = RequestWorkerMessage::Execute(command.clone(), request);
        drop(self.0.send(message));
        Ok(())
    }

    /// Adds a server that requests may be sent to, or updates its URL.
    pub(crate) fn register_server(&self, id: NodeId, url: String) {
        drop(self.0.send(RequestWorkerMessage::RegisterServer(id, url)));
    }

    /// Makes the servers that the user has added leave the cluster. The returned channel yields a
    /// message about each server when it has stopped.
    pub(crate) fn stop_added_servers(&self) -> Receiver<String> {
        let (sender, exit_messages) = unbounded();
        drop(self.0.send(RequestWorkerMessage::StopAddedServers(sender)));
        exit_messages
    }
}

/// The state of the thread that sends the requests.
struct RequestWorker {
    /// The ID and URL of each server. If one can't be reached, the next one gets the request.
    servers: Vec<(NodeId, String)>,
    token_file: Option<PathBuf>,
    secret: Option<String>,
    merger: Sender<ObservationMergerInput>,
    user_messages: Sender<String>,
    added_servers: Vec<SpawnedServerProcess>,
    agent: ureq::Agent,
}

impl RequestWorker {
    /// Handles messages until all senders are gone. Checks on the added servers when it is idle.
    fn run(mut self, inbox: &Receiver<RequestWorkerMessage>) {
        loop {
            match inbox.recv_timeout(EXIT_POLL_INTERVAL) {
                Ok(RequestWorkerMessage::RegisterServer(id, url)) => self.register_server(id, url),
                Ok(RequestWorkerMessage::Execute(command, request)) => {
                    self.execute_command(command, &request);
                }
                Ok(RequestWorkerMessage::StopAddedServers(exit_messages)) => {
                    self.stop_added_servers(&exit_messages);
                }
                Err(RecvTimeoutError::Timeout) => self.reap_and_report_exited_servers(),
                Err(RecvTimeoutError::Disconnected) => return,
            }
        }
    }

    fn register_server(&mut self, id: NodeId, url: String) {
        self.servers.retain(|(server_id, _)| *server_id != id);

        // Servers on this computer are tried first. Without a secret, only they accept changes.
        if is_on_this_computer(&url) {
            self.servers.insert(0, (id, url));
        } else {
            self.servers.push((id, url));
        }
    }

    /// Asks all added servers to stop, and then waits for each of them.
    fn stop_added_servers(&mut self, exit_messages: &Sender<String>) {
        for server in &mut self.added_servers {
            server.request_stop();
        }
        for server in self.added_servers.drain(..) {
            drop(exit_messages.send(server.wait_for_exit()));
        }
    }

    /// Removes the added servers that have exited, and tells the user about each.
    fn reap_and_report_exited_servers(&mut self) {
        let mut exits = Vec::new();
        self.added_servers.retain_mut(|server| match server.poll_exit() {
            Some(exit) => {
                exits.push(exit);
                false
            }
            None => true,
        });

        for exit in exits {
            match exit {
                Ok(message) => self.notify_user(message),
                Err(reason) => {
                    self.add_to_story(Observed::Failed {
                        command: Command::Join,
                        outcome: "the new server does not run".to_owned(),
                        reason: reason.clone(),
                    });
                    self.notify_user(reason);
                }
            }
        }
    }

    /// Executes a command of the user, and reports it if it fails.
    fn execute_command(&mut self, command: Command, request: &WatchedClusterRequest) {
        let target = self.choose_target_server(&command);
        let command = with_target_server(command, target);
        // The story must show the command before its effects.
        self.add_to_story(Observed::Commanded(command.clone()));

        match request {
            WatchedClusterRequest::Http(request) => {
                if let Err(failure) = self.send_with_failover(target, request) {
                    self.report_failure(command, &request.description, failure);
                }
            }
            WatchedClusterRequest::AddServer => match self.spawn_new_server() {
                Ok(()) => {
                    let message =
                        "Another server starts on this computer. It leaves the cluster with this screen";
                    self.notify_user(message.to_owned());
                }
                Err(error) => {
                    let failure = RequestFailure::new("was not started", error.to_string());
                    self.report_failure(command, "the new server", failure);
                }
            },
        }
    }

    /// Adds a failed command to the story, and tells the user e.g.
    /// `x=1 was not sent: no server can be reached`, where `x=1` is the subject.
    fn report_failure(&self, command: Command, subject: &str, failure: RequestFailure) {
        let RequestFailure { verb, reason } = failure;
        let outcome = format!("{subject} {verb}");
        let message = format!("{outcome}: {reason}");

        self.add_to_story(Observed::Failed {
            command,
            outcome,
            reason,
        });
        self.notify_user(message);
    }

    fn add_to_story(&self, event: Observed) {
        let input = ObservationMergerInput::UserCommand(unix_time(), event);
        drop(self.merger.send(input));
    }

    fn notify_user(&self, message: String) {
        drop(self.user_messages.send(message));
    }

    /// Returns the server that a command names, if it is registered, or else the first server.
    fn choose_target_server(&self, command: &Command) -> Option<NodeId> {
        let named_server = match command {
            Command::Propose { to, .. } => *to,
            Command::Read { at, .. } => *at,
            Command::Via { node, .. } => Some(*node),
            _ => None,
        };

        let registered = self.servers.iter().find(|(id, _)| Some(*id) == named_server);
        let (id, _) = registered.or(self.servers.first())?;
        Some(*id)
    }

    /// Sends a request to `target` first, and then to the other servers, until one accepts it.
    fn send_with_failover(
        &self,
        target: Option<NodeId>,
        request: &HttpRequest,
    ) -> Result<(), RequestFailure> {
        let target_server = self.servers.iter().filter(|(id, _)| Some(*id) == target);
        let other_servers = self.servers.iter().filter(|(id, _)| Some(*id) != target);

        let mut last_failure = RequestFailure::new("was not sent", "no server can be reached");
        for (_, url) in target_server.chain(other_servers) {
            match send_http_request(&self.agent, url, self.secret.as_deref(), request) {
                SendOutcome::Succeeded => return Ok(()),
                SendOutcome::Failed(failure) => return Err(failure),
                SendOutcome::TryNextServer(failure) => last_failure = failure,
            }
        }
        Err(last_failure)
    }

    /// Starts a server process that joins the cluster through the first server that answers.
    fn spawn_new_server(&mut self) -> std::io::Result<()> {
        let agent = agent_with_secret(REQUEST_TIMEOUT, self.secret.as_deref());
        let mut urls = self.servers.iter().map(|(_, url)| url);
        let Some(member_url) = urls.find(|url| fetch_full_report(&agent, url).is_ok()) else {
            return Err(std::io::Error::other("no server can be reached"));
        };

        let server = SpawnedServerProcess::spawn(member_url, self.token_file.as_deref())?;
        self.added_servers.push(server);
        Ok(())
    }
}

/// Makes a command name the server that actually gets it, so that the story is accurate.
fn with_target_server(command: Command, target: Option<NodeId>) -> Command {
    match command {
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
    }
}

/// Why a request failed or has an unknown result, as parts of a sentence.
struct RequestFailure {
    /// For example, `was refused`.
    verb: &'static str,
    reason: String,
}

impl RequestFailure {
    fn new(verb: &'static str, reason: impl Into<String>) -> Self {
        let reason = reason.into();
        Self { verb, reason }
    }
}

/// The result of sending a request to one server.
enum SendOutcome {
    Succeeded,
    /// The server has refused the request, or may have executed it. It must not be repeated.
    Failed(RequestFailure),
    /// The server did not get the request, or accepts none from this computer.
    TryNextServer(RequestFailure),
}

/// Sends a request to the server at `url`, and waits for the response.
fn send_http_request(
    agent: &ureq::Agent,
    url: &str,
    secret: Option<&str>,
    request: &HttpRequest,
) -> SendOutcome {
    const UNKNOWN_RESULT: &str = "has an unknown result";
    let not_sent = |reason: String| {
        SendOutcome::TryNextServer(RequestFailure::new("was not sent", format!("{url}: {reason}")))
    };

    let mut builder = ureq::http::Request::builder()
        .method(request.method)
        .uri(format!("{url}/{}", request.path));
    if let Some(secret) = secret {
        builder = builder.header("Authorization", format!("Bearer {secret}"));
    }
    let http_request = match builder.body(request.body.clone()) {
        Ok(http_request) => http_request,
        Err(error) => return not_sent(error.to_string()),
    };

    let mut response = match agent.run(http_request) {
        Ok(response) => response,
        // The server may have received the request, so it must not be repeated.
        Err(ureq::Error::Timeout(_)) => {
            let reason = format!("no answer for {} s", REQUEST_TIMEOUT.as_secs());
            return SendOutcome::Failed(RequestFailure::new(UNKNOWN_RESULT, reason));
        }
        Err(error) => return not_sent(describe_request_error(&error)),
    };

    let status = response.status();
    let is_read_of_missing_key = request.method == "GET" && status == StatusCode::NOT_FOUND;
    if status.is_success() || is_read_of_missing_key {
        return SendOutcome::Succeeded;
    }

    let body = response.body_mut().read_to_string().unwrap_or_default();
    let verb = if is_effect_unknown(&body) {
        UNKNOWN_RESULT
    } else {
        "was refused"
    };
    let reason = parse_error_reason(&body).unwrap_or_else(|| format!("status {status}"));
    let failure = RequestFailure::new(verb, reason);
    if status == StatusCode::FORBIDDEN {
        SendOutcome::TryNextServer(failure)
    } else {
        SendOutcome::Failed(failure)
    }
}
