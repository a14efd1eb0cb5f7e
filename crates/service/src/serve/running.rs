//! Runs a server: opens its ports, starts Raft and the HTTP service, and shuts both down.

use std::io::Write;
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::Path;
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use raft_consensus::types::{Address, Configuration, LogIndex};
use raft_play_syntax::shell::{format_command, quote_for_shell};
use raft_server::{
    AskError, Begin, BeginError, PlainTcp, Server, ServerError, ServerOptions, StreamLayer, TcpLinks,
    TrustedNetwork,
};
use tokio::sync::{mpsc, watch};

use super::leaderless::advise_leaderless_server;
use super::stored::{MemberOrigin, StoredOptions};
use super::{
    Credentials, DATA_FOLDER, HTTP_PORT, ServeError, ServerRunError, bind_port_or_another,
    check_options_and_load_secrets, folder, is_loopback, join, listen_error, recovery, replace_port,
};
use crate::http_server;
use crate::service::{Metrics, Service, ServiceOptions, ServicePolicy, Store};

/// Time without a leader after which the user gets advice.
const NO_LEADER_ADVICE_DELAY: Duration = Duration::from_secs(15);

/// Maximum time for open requests after the server was asked to stop.
const STOP_TIMEOUT: Duration = Duration::from_secs(2);

/// The options that apply to this start only, and so are not stored.
#[derive(Clone, Copy)]
pub struct OneTimeOptions<'a> {
    /// Backup from which the server founds a new cluster.
    pub restore: Option<&'a Path>,
    /// True if the server leaves the cluster and deletes its files when it stops.
    pub temporary: bool,
    /// True if the server takes another port for its links when it can't use the stored one.
    pub may_change_link_port: bool,
    /// The same for HTTP.
    pub may_change_http_port: bool,
}

/// Runs a server until `must_stop` is set or the server fails. Prints advice for the user to `out`.
pub fn run(
    stored: &StoredOptions,
    one_time: OneTimeOptions<'_>,
    directory: &Path,
    must_stop: &AtomicBool,
    out: &mut impl Write,
) -> Result<ExitCode, ServeError> {
    let Credentials { token, tls } = check_options_and_load_secrets(stored, directory)?;
    let listen = stored.listen.clone().unwrap_or_default();
    let cannot_listen = |error| listen_error("--listen", &listen, error);
    let (http_requests, passed_on) = mpsc::unbounded_channel();
    let http = stored.http.as_deref().unwrap_or_default();
    let listener = bind_port_or_another(http, one_time.may_change_http_port, |address| {
        http_server::bind(address)
    })
    .map_err(|error| listen_error("--http", http, error));
    let inputs = ServerStartInputs {
        stored: stored.clone(),
        token,
        passed_on,
        listener,
    };

    let may_change_port = one_time.may_change_link_port;
    match tls {
        None if stored.trust_network => {
            let bind = |address: &str| listen_with_http(address, TrustedNetwork, http_requests.clone());
            let links = bind_port_or_another(&listen, may_change_port, bind).map_err(cannot_listen)?;
            run_with_links(links, inputs, one_time, directory, must_stop, out)
        }
        None => {
            let bind = |address: &str| listen_with_http(address, PlainTcp, http_requests.clone());
            let links = bind_port_or_another(&listen, may_change_port, bind).map_err(cannot_listen)?;
            run_with_links(links, inputs, one_time, directory, must_stop, out)
        }
        Some(tls) => {
            let bind = |address: &str| TcpLinks::with_layer(address, tls.clone());
            let links = bind_port_or_another(&listen, may_change_port, bind).map_err(cannot_listen)?;
            run_with_links(links, inputs, one_time, directory, must_stop, out)
        }
    }
}

/// Opens a port for unencrypted links. It also takes HTTP requests, because observers and new servers know
/// only this port.
fn listen_with_http<L: StreamLayer<Stream = TcpStream>>(
    address: &str,
    layer: L,
    http_requests: mpsc::UnboundedSender<TcpStream>,
) -> std::io::Result<TcpLinks<L>> {
    let mut links = TcpLinks::with_layer(address, layer)?;
    links.pass_on_http(move |connection| drop(http_requests.send(connection)));
    Ok(links)
}

/// What [`run_with_links`] needs besides the links.
struct ServerStartInputs {
    stored: StoredOptions,
    token: Option<String>,
    /// HTTP connections that arrive on the port for links.
    passed_on: mpsc::UnboundedReceiver<TcpStream>,
    /// The port for HTTP. Its error is kept here, so that an error of the port for links is reported first.
    listener: Result<TcpListener, ServerRunError>,
}

/// Runs a server whose options were checked.
fn run_with_links<L: StreamLayer>(
    links: TcpLinks<L>,
    ServerStartInputs {
        mut stored,
        token,
        passed_on,
        listener,
    }: ServerStartInputs,
    one_time: OneTimeOptions<'_>,
    directory: &Path,
    must_stop: &AtomicBool,
    out: &mut impl Write,
) -> Result<ExitCode, ServeError> {
    let listener = listener?;
    if token.is_some() {
        // Store the default, too. After a rollback, release 0.1.10 would otherwise open the reads.
        stored.private_reads.get_or_insert(true);
    }

    // Store the actual ports, so that the server uses them again.
    let link_port = links.local_address().port();
    stored.listen = stored.listen.map(|listen| replace_port(&listen, link_port));
    if one_time.may_change_http_port {
        let http_port = listener.local_addr()?.port();
        stored.http = stored.http.map(|http| replace_port(&http, http_port));
    }
    let options = stored.server_options()?;
    let own_address = &options.address;
    if let Some(backup) = one_time.restore {
        recovery::restore(backup, &stored, directory)?;
    }

    // A first start must be repeatable after a crash. Any other start writes nothing until it has
    // succeeded.
    if !stored.has_run && !directory.join(DATA_FOLDER).exists() {
        stored.write(directory)?;
    }
    let (applied, applied_receiver) = watch::channel(LogIndex::default());
    let metrics = Metrics::install().map_err(|error| ServerRunError::Metrics(error.into()))?;
    let server = start_server(&stored, &options, directory, links, applied)?;

    stored.has_run = true;
    stored.may_be_copy = false;
    stored.write(directory)?;
    // With the ticket, a server that has lost its data would get the same ID again.
    folder::delete_file(directory, join::TICKET_FILE)?;
    folder::make_private(directory);

    // Start the HTTP service.
    let id = server.id();
    let service_options = ServiceOptions {
        address: stored.http.clone().unwrap_or_default(),
        is_open_to_join: stored.trust_network && token.is_none(),
        token,
        server_address: own_address.clone(),
        is_encrypted: stored.tls.is_some(),
        metrics: Some(metrics),
    };
    let policy = ServicePolicy {
        are_reads_open: stored.private_reads == Some(false),
        is_loopback_only: stored.is_loopback_only(),
        store_mib: stored.store_limit,
        election_timeout_ms: stored.election_timeout_ms,
    };
    let service = Service::start(
        listener,
        server.client(),
        applied_receiver,
        passed_on,
        service_options,
        policy,
    )?;
    writeln!(out, "{id} is running: http://{}", service.address())?;
    let restart_directory = (!one_time.temporary).then_some(directory);
    write!(
        out,
        "{}",
        next_steps_advice(&stored, own_address, service.address(), restart_directory)
    )?;
    out.flush()?;

    // Without its files, the server can't know what it has acknowledged.
    let data = directory.join(DATA_FOLDER);
    let has_files = || !matches!(data.try_exists(), Ok(false));
    let should_keep_running = || !must_stop.load(Ordering::Acquire) && server.is_running() && has_files();
    wait_and_warn_if_leaderless(should_keep_running, &server, own_address, out)?;

    // Shut everything down first, and report the errors afterwards.
    let must_leave = one_time.temporary && server.is_running() && has_files();
    let leave_result = must_leave.then(|| leave_cluster(&server));
    service.stop(STOP_TIMEOUT);
    // A leader transfers its leadership before it stops.
    let shutdown_result = server.shutdown();
    if !has_files() {
        return Err(ServerRunError::FilesLost {
            id,
            directory: directory.to_owned(),
        }
        .into());
    }
    shutdown_result.map_err(|error| ServerRunError::Failed {
        id,
        source: error.into(),
    })?;
    match leave_result {
        Some(Ok(())) => folder::delete(directory)?,
        Some(Err(reason)) => {
            return Err(ServerRunError::StillMember { id, reason }.into());
        }
        None => {}
    }
    writeln!(out, "{id} has stopped")?;
    Ok(ExitCode::SUCCESS)
}

/// Blocks as long as `should_keep_running` is true. Prints advice once if the server knows no leader after
/// [`NO_LEADER_ADVICE_DELAY`].
fn wait_and_warn_if_leaderless(
    should_keep_running: impl Fn() -> bool,
    server: &Server,
    own_address: &Address,
    out: &mut impl Write,
) -> std::io::Result<()> {
    const POLL_INTERVAL: Duration = Duration::from_millis(50);

    let started = Instant::now();
    let mut has_checked_leader = false;
    while should_keep_running() {
        thread::sleep(POLL_INTERVAL);
        if started.elapsed() < NO_LEADER_ADVICE_DELAY || has_checked_leader {
            continue;
        }
        has_checked_leader = true;
        if let Ok(status) = server.status()
            && status.leader.is_none()
        {
            writeln!(out, "{}", advise_leaderless_server(&status, own_address))?;
            out.flush()?;
        }
    }
    Ok(())
}

/// Removes a running server from its cluster, so that the others do not need it any more.
fn leave_cluster(server: &Server) -> Result<(), String> {
    match server.remove(server.id()).wait() {
        Ok(_) | Err(AskError::NotAMember) => Ok(()),
        Err(error) => Err(error.to_string()),
    }
}

/// Says what the user can do next. A temporary server has no `directory` to start from again.
fn next_steps_advice(
    stored: &StoredOptions,
    own_address: &Address,
    http: SocketAddr,
    directory: Option<&Path>,
) -> String {
    let mut text = match directory {
        Some(directory) => format!(
            "Ctrl-C stops it. To start it again:\n  raft-play serve --data-dir {}\n",
            quote_for_shell(&directory.to_string_lossy())
        ),
        None => "Ctrl-C removes it from the cluster, and deletes its files.\n".to_owned(),
    };

    let is_local = is_loopback(own_address.text()).unwrap_or(false);
    // The brackets of an IPv6 address are a pattern for a shell.
    let own_address = quote_for_shell(own_address.text());
    if stored.tls.is_none() && stored.token_file.is_none() {
        let who = match (stored.trust_network, is_local) {
            (true, false) => "Everybody in this network can join the cluster",
            (true, true) => "This computer is in no network. Another server on it joins",
            (false, _) => "Another server on this computer joins",
        };
        text = format!("{text}{who} with:\n  raft-play serve --join {own_address}\n");
        text += "With --temporary, that server leaves the cluster on Ctrl-C.\n";
    }
    let token_option = match &stored.token_file {
        Some(path) => format!(" --token-file {}", quote_for_shell(&path.to_string_lossy())),
        None => String::new(),
    };
    if stored.tls.is_none() {
        let place = if is_local {
            ""
        } else {
            ", also from other computers"
        };
        return text
            + &format!("To see the cluster{place}:\n  raft-play watch {own_address}{token_option}\n");
    }

    // The screen can't find the others through encrypted links. These are their usual addresses.
    let peer_urls = stored.peers.iter().filter_map(|(id, address)| {
        let (host, _) = address.rsplit_once(':')?;
        Some(format!("http://{host}:{}", u64::from(HTTP_PORT) + id.number()))
    });
    let mut urls = vec![format!("http://{http}")];
    urls.extend(peer_urls);

    let mut arguments = vec!["watch"];
    arguments.extend(urls.iter().map(String::as_str));
    let command = format_command("raft-play", &arguments);
    format!(
        "{text}To see the cluster, name the HTTP address of each server. With the usual ports:\n  \
         {command}{token_option}\n"
    )
}

/// Starts the Raft server. It continues from its data if it has run before, and otherwise founds or joins.
fn start_server<L: StreamLayer>(
    stored: &StoredOptions,
    options: &ServerOptions,
    directory: &Path,
    links: TcpLinks<L>,
    applied: watch::Sender<LogIndex>,
) -> Result<Server, ServerRunError> {
    let begin = match &stored.origin {
        _ if stored.has_run => Begin::Continue,
        MemberOrigin::Founded(founders) => Begin::Found(Configuration::of_voters(founders.iter().copied())),
        MemberOrigin::Joined => Begin::Join,
    };
    let directory = directory.join(DATA_FOLDER);
    let store = Store::new(applied.clone());
    // `connect` is lent to both attempts below, but only one of them calls it.
    let mut links = Some(links);
    let mut connect = |mailbox| links.take().expect("a server connects once").open(mailbox);

    let started = Server::start(options, begin, &directory, store, &mut connect);
    let started = match started {
        // The server had started before, but the process ended before this was recorded.
        Err(ServerError::Begin {
            source: BeginError::Exists(_),
            ..
        }) => {
            let store = Store::new(applied);
            Server::start(options, Begin::Continue, &directory, store, &mut connect)
        }
        started => started,
    };
    started.map_err(|error| ServerRunError::NotStarted(Box::new(error)))
}
