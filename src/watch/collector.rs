//! Reads the journals of all servers, and puts their steps in order.
//!
//! Each server has a thread that asks it for news. Another thread waits until all reachable servers
//! have reported up to a moment, and then passes on everything up to this moment.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::net::IpAddr;
use std::path::PathBuf;
use std::thread;
use std::time::Duration;

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender, unbounded};
use raft_consensus::types::{Incarnation, NodeId, Payload, VirtualTime};
use raft_play_files::recording::{ClientCall, Observation, Observed, Recorder, Report};
use raft_play_screen::cluster::observed::LiveCluster;
use raft_play_service::__private::http_client::{
    agent_with_secret, describe_request_error, parse_error_reason,
};
use raft_play_service::__private::network::own_address_for;
use raft_play_service::__private::serve::read_token;
use raft_server::{JournalPage, unix_time};
use raft_simulator::playground::Command;

use super::requests::RequestSender;
use crate::error::CliError;

/// Time between two questions to a server.
const INTERVAL: Duration = Duration::from_millis(80);

/// A server that does not answer for this long counts as unreachable.
const PATIENCE: Duration = Duration::from_millis(800);

/// Time between two attempts to reach a server again.
const PAUSE: Duration = Duration::from_millis(400);

/// Maximum number of servers that are watched.
const SERVERS_MAX: usize = 64;

/// Maximum number of addresses at which a server is looked for.
const ADDRESSES_MAX: usize = 4;

/// The largest report that is read, in bytes.
const REPORT_MAX: u64 = 64 << 20;

/// Time after which a member that no server can reach counts as unreachable.
const UNKNOWN_TIMEOUT: Duration = Duration::from_secs(2);

/// News for the thread that puts them in order.
pub(crate) enum ObservationMergerInput {
    /// A server has answered, or could not be reached.
    Report(NodeId, Box<Result<PollResponse, String>>),
    /// The user has given a command, or the cluster did not carry it out, at this time.
    Command(u64, Observed),
    /// A server that the user has named did not answer at first, but does now.
    Found(String, Box<Report>),
}

/// The answer of a server, with the times of question and answer by the clock of this computer.
pub(crate) struct PollResponse {
    /// The address at which the server answered.
    url: String,
    report: Report,
    asked: u64,
    answered: u64,
}

/// The screen's connection with a running cluster.
pub(crate) struct WatchedClusterConnection {
    observations: Receiver<(Vec<Observation>, VirtualTime)>,
    sender: RequestSender,
    messages: Receiver<String>,
}

impl WatchedClusterConnection {
    /// Starts to watch the cluster of the servers that have just answered. `silent` are the
    /// addresses of those that have not.
    pub(crate) fn start(
        first: &[(String, Report)],
        silent: Vec<String>,
        token: Option<PathBuf>,
        recorder: Option<Recorder<File>>,
    ) -> Result<Self, CliError> {
        let (input, received) = unbounded();
        let (observations, observed) = unbounded();
        let (messages, told) = unbounded();
        let addresses = first.iter().map(|(url, report)| (report.journal.id, url.clone()));
        let addresses: BTreeMap<NodeId, String> = addresses.collect();
        let secret = token.as_deref().map(read_token).transpose()?;
        let sender = RequestSender::start(token, input.clone(), messages.clone())?;
        for url in silent {
            let (input, secret) = (input.clone(), secret.clone());
            thread::Builder::new()
                .name("watch-silent".to_owned())
                .spawn(move || find(&url, secret.as_deref(), &input))?;
        }
        let mut merger = ObservationMerger {
            begun: unix_time(),
            given: addresses,
            secret,
            servers: BTreeMap::new(),
            members: BTreeSet::new(),
            unknown: BTreeMap::new(),
            others: Vec::new(),
            passed_on: VirtualTime::default(),
            input: input.clone(),
            observations,
            recorder,
            messages,
            sender: sender.clone(),
            have_clocks_differed: false,
        };
        for (_, report) in first {
            merger.meet(&report.journal);
        }
        thread::Builder::new()
            .name("watch".to_owned())
            .spawn(move || merger.run(&received))?;
        Ok(Self {
            observations: observed,
            sender,
            messages: told,
        })
    }

    /// Returns what carries out the user's commands.
    pub(crate) fn sender(&self) -> RequestSender {
        self.sender.clone()
    }
}

impl LiveCluster for WatchedClusterConnection {
    fn receive(&mut self) -> (Vec<Observation>, VirtualTime) {
        let (mut all, mut until) = (Vec::new(), VirtualTime::default());
        for (observations, complete) in self.observations.try_iter() {
            all.extend(observations);
            until = complete;
        }
        (all, until)
    }

    fn request(&mut self, command: &Command) -> Result<(), String> {
        self.sender.send(command)
    }

    fn drain_answers(&mut self) -> Vec<String> {
        self.messages.try_iter().collect()
    }
}

/// Asks a server for its report since an earlier one.
pub(crate) fn ask(agent: &ureq::Agent, url: &str, (after, calls): (u64, u64)) -> Result<Report, String> {
    let request = agent.get(format!("{url}/journal?after={after}&calls={calls}"));
    let mut answer = request.call().map_err(|error| describe_request_error(&error))?;
    let text = answer.body_mut().with_config().limit(REPORT_MAX).read_to_string();
    let text = text.map_err(|error| describe_request_error(&error))?;
    ron::from_str(&text).map_err(|_| {
        parse_error_reason(&text).unwrap_or_else(|| "it runs another version of raft-play".to_owned())
    })
}

/// Waits until a server answers for the first time.
fn find(url: &str, secret: Option<&str>, input: &Sender<ObservationMergerInput>) {
    let agent = agent_with_secret(PATIENCE, secret);
    loop {
        thread::sleep(PAUSE);
        if let Ok(report) = ask(&agent, url, (0, 0)) {
            drop(input.send(ObservationMergerInput::Found(url.to_owned(), Box::new(report))));
            return;
        }
    }
}

/// Asks one server again and again, until the screen is closed. If it does not answer, its next known
/// address is tried.
fn poll(
    id: NodeId,
    secret: Option<&str>,
    mut urls: Vec<String>,
    addresses: &Receiver<Vec<String>>,
    input: &Sender<ObservationMergerInput>,
) {
    let agent = agent_with_secret(PATIENCE, secret);
    let (mut url, mut after) = (urls[0].clone(), (0, 0));
    loop {
        urls = addresses.try_iter().last().unwrap_or(urls);
        let asked = unix_time();
        let report = ask(&agent, &url, after);
        let report = report.and_then(|report| {
            let is_same = report.journal.id == id;
            let other = || format!("{} answers there", report.journal.id);
            if is_same { Ok(report) } else { Err(other()) }
        });
        after = report
            .as_ref()
            .map_or((0, 0), |report| (report.journal.next, report.next_call));
        let pause = if report.is_ok() { INTERVAL } else { PAUSE };
        let answered = unix_time();
        if report.is_err() {
            let place = urls.iter().position(|known| *known == url);
            let next = place.map_or(0, |place| (place + 1) % urls.len());
            url.clone_from(&urls[next]);
        }
        let response = report.map(|report| PollResponse {
            url: url.clone(),
            report,
            asked,
            answered,
        });
        if input
            .send(ObservationMergerInput::Report(id, Box::new(response)))
            .is_err()
        {
            return;
        }
        thread::sleep(pause);
    }
}

/// Known state of a server.
struct WatchedServer {
    /// Tells its thread where the server can be.
    addresses: Sender<Vec<String>>,
    /// Its possible addresses: that of the user comes first, then those that servers have reported,
    /// oldest first.
    urls: Vec<String>,
    /// The address at which it answered last.
    url: String,
    incarnation: Incarnation,
    /// Its observations that were not passed on yet, in the order of time.
    waiting: Vec<Observation>,
    /// Everything that it did up to this time is known. `None` while it is unreachable.
    complete: Option<VirtualTime>,
    /// True if the story says that it can't be reached.
    is_lost: bool,
    /// When it was reachable the last time.
    last: VirtualTime,
    /// Difference between its clock and that of this computer in nanoseconds, and the largest error
    /// of this value.
    clock: (i64, u64),
}

/// Puts the observations of all servers in order.
struct ObservationMerger {
    /// Beginning of the recording, in nanoseconds since 1970.
    begun: u64,
    /// Addresses that the user gave. They are tried first.
    given: BTreeMap<NodeId, String>,
    secret: Option<String>,
    servers: BTreeMap<NodeId, WatchedServer>,
    /// Members of the latest known configuration.
    members: BTreeSet<NodeId>,
    /// Members whose address no server knows, with the time since when. `None` if the story says so.
    unknown: BTreeMap<NodeId, Option<VirtualTime>>,
    /// Observations that no server has reported.
    others: Vec<Observation>,
    /// Everything up to this time was passed on.
    passed_on: VirtualTime,
    input: Sender<ObservationMergerInput>,
    observations: Sender<(Vec<Observation>, VirtualTime)>,
    recorder: Option<Recorder<File>>,
    messages: Sender<String>,
    sender: RequestSender,
    have_clocks_differed: bool,
}

impl ObservationMerger {
    fn run(mut self, received: &Receiver<ObservationMergerInput>) {
        loop {
            match received.recv_timeout(INTERVAL) {
                Ok(ObservationMergerInput::Report(id, response)) => match *response {
                    Ok(response) => self.on_answer(id, response),
                    Err(reason) => self.on_failure(id, &reason),
                },
                Ok(ObservationMergerInput::Command(at, what)) => {
                    let at = self.time(at, (0, 0));
                    self.others.push(Observation { at, what });
                }
                Ok(ObservationMergerInput::Found(url, report)) => {
                    self.given.insert(report.journal.id, url);
                    self.meet(&report.journal);
                }
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return,
            }
            if !self.pass_on() {
                return;
            }
        }
    }

    /// Starts to watch all members that this server knows. It also knows those that were removed.
    fn meet(&mut self, page: &JournalPage) {
        self.learn_members(page);
        for (id, address) in &page.addresses {
            if !self.members.contains(id) && *id != page.id {
                continue;
            }
            let url = format!("http://{address}");
            let given = self.given.get(id);
            if let Some(known) = self.servers.get_mut(id) {
                if !known.urls.contains(&url) {
                    if known.urls.len() == ADDRESSES_MAX {
                        known.urls.remove(usize::from(given.is_some()));
                    }
                    known.urls.push(url);
                    drop(known.addresses.send(known.urls.clone()));
                }
                continue;
            }
            if self.servers.len() >= SERVERS_MAX {
                continue;
            }
            let mut urls: Vec<String> = given.cloned().into_iter().chain([url]).collect();
            urls.dedup();
            if !is_on_this_computer(&urls[0]) {
                self.note_other_clock();
            }
            let (addresses, read) = unbounded();
            let (id, input, first) = (*id, self.input.clone(), urls.clone());
            let secret = self.secret.clone();
            let polling = thread::Builder::new()
                .name(format!("watch-{}", id.number()))
                .spawn(move || poll(id, secret.as_deref(), first, &read, &input));
            if polling.is_ok() {
                let watched = WatchedServer {
                    addresses,
                    urls,
                    url: String::new(),
                    incarnation: Incarnation::default(),
                    waiting: Vec::new(),
                    complete: None,
                    is_lost: false,
                    last: self.passed_on,
                    clock: (0, u64::MAX),
                };
                self.servers.insert(id, watched);
            }
        }
    }

    /// Takes over the members of the latest configuration that a server has reported.
    fn learn_members(&mut self, page: &JournalPage) {
        let state = page.state.as_ref();
        let log = state.into_iter().flat_map(|state| &state.log);
        let writes = page.steps.iter().filter_map(|step| step.write.as_ref());
        let entries = log.chain(writes.flat_map(|write| &write.append));
        let changes = entries.filter_map(|entry| match &entry.payload {
            Payload::Configuration(configuration) => Some(configuration),
            _ => None,
        });
        let first = state.map(|state| &state.configuration);
        if let Some(latest) = changes.last().or(first) {
            self.members = latest.members();
        }
    }

    /// Reports members that have never connected with the others, so that the user can remove them.
    fn look_for_members(&mut self) {
        let now = self.passed_on;
        let is_unknown = |id: &NodeId| self.members.contains(id) && !self.servers.contains_key(id);
        self.unknown.retain(|id, _| is_unknown(id));
        for id in self.members.iter().copied().filter(is_unknown) {
            let since = self.unknown.entry(id).or_insert(Some(now));
            if since.is_some_and(|since| now.since(since) > UNKNOWN_TIMEOUT) {
                *since = None;
                let reason = "it has never connected, so no server knows its address";
                let what = Observed::Unreachable(id, reason.to_owned());
                self.others.push(Observation { at: now, what });
            }
        }
    }

    fn note_other_clock(&mut self) {
        if !std::mem::replace(&mut self.have_clocks_differed, true) {
            let (at, what) = (self.passed_on, Observed::ClocksDiffer);
            self.others.push(Observation { at, what });
        }
    }

    /// Converts a time of a server into a time of the recording. It is never before what was passed
    /// on.
    fn time(&self, unix: u64, (difference, _): (i64, u64)) -> VirtualTime {
        let here = unix.saturating_add_signed(difference.saturating_neg());
        VirtualTime::from_nanos(here.saturating_sub(self.begun)).max(self.passed_on)
    }

    fn on_answer(&mut self, id: NodeId, response: PollResponse) {
        let PollResponse {
            url,
            report: Report { journal, calls, .. },
            asked,
            answered,
        } = response;
        self.meet(&journal);
        self.look_for_members();
        let Some(server) = self.servers.get(&id) else {
            return;
        };
        let clock = closer(server.clock, difference(journal.now, asked, answered));
        let before = server.last;
        let until = self.time(journal.now, clock).max(before);
        let mut news = Vec::new();
        if let Some(state) = journal.state {
            // Its steps since the last report are unknown.
            let at = before.max(self.passed_on);
            news.push(Observation {
                at,
                what: Observed::Gap(id),
            });
            let what = Observed::State(id, journal.incarnation, state);
            news.push(Observation { at: until, what });
        }
        let mut last = before;
        for step in journal.steps {
            last = self.time(step.at, clock).clamp(last, until);
            let what = Observed::Step(id, Box::new(step));
            news.push(Observation { at: last, what });
        }
        for call in calls {
            let (called, ended) = (
                self.time_of_call(call.called, clock),
                self.time_of_call(call.ended, clock),
            );
            let call = ClientCall {
                called,
                ended: ended.max(called),
                ..call
            };
            news.push(Observation {
                at: until,
                what: Observed::Called(id, call),
            });
        }
        if let Some(server) = self.servers.get_mut(&id) {
            // Without a secret, a server refuses changes from other computers.
            if server.url != url && (self.given.contains_key(&id) || is_on_this_computer(&url)) {
                self.sender.may_ask(id, url.clone());
            }
            server.url = url;
            server.waiting.extend(news);
            server.incarnation = journal.incarnation;
            (server.complete, server.last, server.clock) = (Some(until), until, clock);
            server.is_lost = false;
        }
    }

    fn time_of_call(&self, unix: u64, (difference, _): (i64, u64)) -> u64 {
        let here = unix.saturating_add_signed(difference.saturating_neg());
        here.saturating_sub(self.begun)
    }

    /// The state of the server is unknown since its last answer.
    fn on_failure(&mut self, id: NodeId, reason: &str) {
        let passed_on = self.passed_on;
        let Some(server) = self.servers.get_mut(&id) else {
            return;
        };
        if !std::mem::replace(&mut server.is_lost, true) {
            server.complete = None;
            let at = server.last.max(passed_on);
            let what = Observed::Unreachable(id, reason.to_owned());
            server.waiting.push(Observation { at, what });
        }
    }

    /// Passes on everything up to the moment that all reachable servers have reported. Returns false
    /// if the screen is closed.
    fn pass_on(&mut self) -> bool {
        let complete = self.servers.values().filter_map(|server| server.complete).min();
        let until = complete.unwrap_or_else(|| self.time(unix_time(), (0, 0)));
        if until <= self.passed_on && self.passed_on > VirtualTime::default() {
            return true;
        }
        let is_due = |observation: &mut Observation| observation.at <= until;
        let mut due: Vec<Observation> = self.others.extract_if(.., is_due).collect();
        for server in self.servers.values_mut() {
            due.extend(server.waiting.extract_if(.., is_due));
        }
        due.sort_by_key(|observation| observation.at);
        self.passed_on = until;
        if let Some(recorder) = &mut self.recorder
            && let Err(error) = recorder.write(&due)
        {
            drop(self.messages.send(format!("The recording ends here: {error}")));
            self.recorder = None;
        }
        self.observations.send((due, until)).is_ok()
    }
}

/// Returns the difference between the clock of a server and that of this computer, and its largest
/// error. It is 0 if both clocks can be the same.
fn difference(theirs: u64, asked: u64, answered: u64) -> (i64, u64) {
    let error = answered.saturating_sub(asked) / 2;
    let middle = asked + error;
    let difference = i64::try_from(i128::from(theirs) - i128::from(middle)).unwrap_or(i64::MAX);
    if difference.unsigned_abs() <= error + 1 {
        (0, error)
    } else {
        (difference, error)
    }
}

fn closer(one: (i64, u64), other: (i64, u64)) -> (i64, u64) {
    if other.1 < one.1 { other } else { one }
}

/// Returns true if the address belongs to this computer. Its servers then have the same clock.
pub(crate) fn is_on_this_computer(url: &str) -> bool {
    let address = url.trim_start_matches("http://").trim_end_matches('/');
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
    let host = host.trim_matches(['[', ']']);
    let is_own = |host: IpAddr| host.is_loopback() || own_address_for((host, 9).into()) == Some(host);
    host == "localhost" || host.parse().is_ok_and(is_own)
}
