//! `raft-play serve`: runs a server of the key-value service, or several servers for a
//! demonstration.

use std::io::{self, Read as _, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use clap::Args;
use raft_consensus::types::NodeId;
use raft_play_files::notation::typed_time::{DefaultTimeUnit, parse_time};
use raft_play_service::http_client::parse_server_address;
use raft_play_service::serve::join::ClusterInfoResponse;
use raft_play_service::serve::stored::{ELECTION_TIMEOUTS_MS, StoredOptions};
use raft_play_service::serve::{
    HTTP_PORT, LISTEN_PORT, ServerRunError, check_options_and_load_secrets, demo, join, output,
    parse_link_address, read_server_token, read_token, recovery, running,
};
use raft_play_system::signals;
use raft_play_system::signals::Signal;

use crate::error::CliError;

pub(crate) const EXAMPLES: &str = "\
Examples:
  raft-play serve --demo 3                    three servers to try with curl

One of three servers, on three computers:
  raft-play serve --found --id 1 --data-dir d1 --listen 10.0.0.1:7101 --tls certificates \\
      --peer 2=10.0.0.2:7101 --peer 3=10.0.0.3:7101
  raft-play serve --data-dir d1               start it again

A class: the first computer starts the cluster, and the others join it.
  raft-play serve --found --id 1 --data-dir class --trust-network
  raft-play serve --join 192.168.1.5:7101 --temporary    with the address that the first one prints

`curl http://127.0.0.1:8101/` lists all requests.";

/// Options of a server.
#[derive(Clone, Debug, Args)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "each is an option of the command line"
)]
pub struct ServeArgs {
    /// Start this many servers on this computer, and stop them with Ctrl-C
    #[arg(long, value_name = "N", conflicts_with_all = ["found", "join", "id", "peers", "listen", "address", "http", "token_file"], value_parser = clap::value_parser!(u64).range(1..=9))]
    demo: Option<u64>,
    /// Found a new cluster with the servers given by --id and --peer
    #[arg(long, requires = "id", conflicts_with = "join")]
    found: bool,
    /// Join the cluster of the server with this address, as that server prints it
    #[arg(
        long,
        value_name = "HOST:PORT",
        conflicts_with_all = ["id", "peers"],
        value_parser = parse_server_address
    )]
    join: Option<String>,
    /// Id of this server, from 1
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    id: Option<u64>,
    /// Another founder, with the address of its --listen. Can be repeated
    #[arg(long = "peer", value_name = "ID=HOST:PORT", value_parser = parse_peer)]
    peers: Vec<(u64, String)>,
    /// Number of the new cluster. All founders need the same one, and refuse links from other
    /// clusters [default: random]
    #[arg(long, value_name = "NUMBER", requires = "found")]
    cluster: Option<u64>,
    /// Folder for the server's files. Without --found and --join, the server continues from them
    /// [default with --join: a folder for this cluster in your home directory]
    #[arg(long, value_name = "DIR", required_unless_present_any = ["demo", "join"])]
    data_dir: Option<PathBuf>,
    /// Address for links from other servers [default: 127.0.0.1, or the address of this computer in
    /// a network that the cluster trusts, port 7100 + id]
    #[arg(long, value_name = "HOST:PORT")]
    listen: Option<String>,
    /// Address under which other servers reach this one [default: that of --listen]
    #[arg(long, value_name = "HOST:PORT")]
    address: Option<String>,
    /// Address for HTTP requests [default: 127.0.0.1, port 8100 + id]
    #[arg(long, value_name = "HOST:PORT")]
    http: Option<String>,
    /// File with a secret. All requests must contain it, except /health and /ready
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
    /// With false, only requests that change something need the secret [default: true]
    #[arg(long, value_name = "BOOL", num_args = 0..=1, default_missing_value = "true", conflicts_with = "demo")]
    private_reads: Option<bool>,
    /// Refuse writes that make the store larger than this [default: 2048]
    #[arg(long, value_name = "MIB", conflicts_with = "demo")]
    store_limit: Option<u64>,
    /// Time without a leader after which a server starts an election, from 250ms to 60s. Raise it for a
    /// slow network or disk [default: 1s]
    #[arg(long, value_name = "TIME", conflicts_with = "demo", value_parser = parse_election_timeout)]
    election_timeout: Option<u64>,
    /// Found the cluster with the keys of a file from GET /backup. Other servers then join it
    #[arg(long, value_name = "FILE", requires = "found", conflicts_with_all = ["peers", "cluster"])]
    restore: Option<PathBuf>,
    /// Folder with authority.pem, server.pem and server.key. Links are then encrypted, and only
    /// servers with a certificate of this authority are accepted
    #[arg(long, value_name = "DIR")]
    tls: Option<PathBuf>,
    /// Allow links from other computers without --tls. They are neither encrypted nor
    /// authenticated, so everybody in the network can control the cluster
    #[arg(long)]
    trust_network: bool,
    /// Make the server of --data-dir the only voter, after the majority is permanently lost.
    /// Without --accept-data-loss, only shows what the server has
    #[arg(long, conflicts_with_all = ["found", "join", "demo"])]
    recover: bool,
    /// Confirm --recover. Writes that only the lost servers had are gone
    #[arg(long, requires = "recover")]
    accept_data_loss: bool,
    /// Least important messages to log on standard error: error, warn, info or debug
    #[arg(long, value_name = "LEVEL", default_value = "info")]
    log: tracing::Level,
    /// Stop when standard input ends
    #[arg(long, hide = true)]
    supervised: bool,
    /// On Ctrl-C or when the window is closed, leave the cluster and delete the files of this server
    #[arg(long, requires = "join")]
    temporary: bool,
}

/// Parses the value of `--peer`, e.g. `2=10.0.0.2:7101`, into an ID and an address.
fn parse_peer(text: &str) -> Result<(u64, String), String> {
    let (id, address) = text
        .split_once('=')
        .ok_or("write ID=HOST:PORT, such as 2=10.0.0.2:7101")?;
    let Ok(id @ 1..) = id.parse::<u64>() else {
        return Err("the ID must be a number from 1 on".to_owned());
    };

    parse_link_address(address).map_err(|error| error.to_string())?;
    Ok((id, address.to_owned()))
}

/// Parses the value of `--election-timeout`, e.g. `500ms` or `2s`, into milliseconds.
fn parse_election_timeout(text: &str) -> Result<u64, String> {
    let timeout = parse_time(text, DefaultTimeUnit::Milliseconds);
    match timeout.and_then(|timeout| u64::try_from(timeout.as_millis()).ok()) {
        Some(milliseconds) if ELECTION_TIMEOUTS_MS.contains(&milliseconds) => Ok(milliseconds),
        _ => Err("write a time from 250ms to 60s".to_owned()),
    }
}

/// Runs the server until it fails or a signal arrives. Also handles `--demo` and `--recover`.
pub(super) fn run_server(args: &ServeArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let should_stop = Arc::new(AtomicBool::new(false));
    stop_on_signals(args, Arc::clone(&should_stop))?;
    let out = &mut output::BestEffortOutput(out);
    if let Some(servers) = args.demo {
        return Ok(demo::run(servers, args.data_dir.as_deref(), &should_stop, out)?);
    }
    if args.supervised {
        stop_when_stdin_closes(Arc::clone(&should_stop))?;
    }

    // Only a new server needs an answer from the cluster, so most errors are not yet fatal here.
    let cluster = match &args.join {
        Some(member) => {
            let secret = read_secret_for_join(args, member)?;
            ClusterInfoResponse::fetch(member, secret.as_deref(), &should_stop).map(Some)
        }
        None => Ok(None),
    };
    if let Err(error @ ServerRunError::SecretMissing { .. }) = cluster {
        // Without a token, this server would give away data that its cluster protects.
        return Err(error.into());
    }
    let Some(data_dir) = choose_data_dir(args, &cluster)? else {
        // If the cluster did not answer, report that as the reason.
        cluster?;
        return Err(CliError::Usage("--data-dir is missing".to_owned()));
    };

    let _log_guard = output::StderrLog::start(args.log)?;
    if args.recover {
        // The recovery stores the file's name, and the next start would trust it.
        if let Some(path) = &args.token_file {
            read_server_token(path, &data_dir)?;
        }
        let update_options = |stored| {
            let mut stored = apply_command_line(args, stored)?;
            stored.may_be_copy = args.address.is_none();
            Ok(stored)
        };
        return Ok(recovery::run(
            &data_dir,
            args.accept_data_loss,
            update_options,
            out,
        )?);
    }

    let contact_failure = cluster.as_ref().err().map(|error| match error {
        ServerRunError::JoinRefused { reason, .. } => format!("refuses the request ({reason})"),
        _ => "does not answer".to_owned(),
    });
    let stored = load_or_create_options(args, &data_dir, cluster, &should_stop)?;
    if let (Some(member), Some(failure)) = (&args.join, contact_failure) {
        writeln!(out, "{member} {failure}, so {} continues without it", stored.id)?;
    }

    // At the first start, a default port may be replaced by a free one. The link port must stay if other
    // servers count on it: the other founders know it, or `--address` leads to it.
    let is_founder_with_peers = !stored.has_joined() && !stored.peers.is_empty();
    let is_link_port_known = is_founder_with_peers || stored.address.is_some();
    let one_time = running::OneTimeOptions {
        may_change_link_port: !stored.has_run && args.listen.is_none() && !is_link_port_known,
        may_change_http_port: !stored.has_run && args.http.is_none(),
        restore: args.restore.as_deref(),
        temporary: args.temporary,
    };
    Ok(running::run(&stored, one_time, &data_dir, &should_stop, out)?)
}

/// Returns the secret for requests to `member`. A server that has joined before remembers its token file.
fn read_secret_for_join(args: &ServeArgs, member: &str) -> Result<Option<String>, CliError> {
    let folder = args
        .data_dir
        .clone()
        .or_else(|| join::find_stopped_server_folder(member));
    let Some(folder) = folder else {
        return Ok(args.token_file.as_deref().map(read_token).transpose()?);
    };

    let token_file = match &args.token_file {
        Some(path) => Some(path.clone()),
        None => StoredOptions::read(&folder)?.and_then(|stored| stored.token_file),
    };
    Ok(token_file
        .map(|path| read_server_token(&path, &folder))
        .transpose()?)
}

/// Sets `should_stop` at the first stop signal. A temporary server also stops on a hang-up, which
/// means that its window was closed.
fn stop_on_signals(args: &ServeArgs, should_stop: Arc<AtomicBool>) -> io::Result<()> {
    let stop_signals = if args.temporary && !signals::is_hang_up_ignored() {
        &[Signal::Interrupt, Signal::Terminate, Signal::HangUp]
    } else {
        Signal::STOPPING
    };

    signals::listen(stop_signals, move |signal| {
        // A second signal ends the process at once. Hang-ups are exempt, because closing one window
        // can send two.
        let was_already_stopping = should_stop.swap(true, Ordering::AcqRel);
        if was_already_stopping && signal != Signal::HangUp {
            signal.exit();
        }
    })
}

/// Starts a thread that discards standard input, and sets `should_stop` when it ends.
fn stop_when_stdin_closes(should_stop: Arc<AtomicBool>) -> io::Result<()> {
    let wait_for_end_of_input = move || {
        drop(io::copy(&mut io::stdin().lock().take(u64::MAX), &mut io::sink()));
        should_stop.store(true, Ordering::Release);
    };
    thread::Builder::new()
        .name("supervisor".to_owned())
        .spawn(wait_for_end_of_input)?;
    Ok(())
}

/// Returns `--data-dir`, or else the default folder for the cluster that `--join` names.
fn choose_data_dir(
    args: &ServeArgs,
    cluster: &Result<Option<ClusterInfoResponse>, ServerRunError>,
) -> Result<Option<PathBuf>, CliError> {
    if let Some(data_dir) = &args.data_dir {
        return Ok(Some(data_dir.clone()));
    }
    let Some(member) = &args.join else {
        return Ok(None);
    };

    match cluster {
        Ok(Some(cluster)) => Ok(Some(cluster.choose_folder()?)),
        // Without an answer, only a server that has joined earlier can continue.
        Ok(None) | Err(_) => Ok(join::find_stopped_server_folder(member)),
    }
}

/// Returns the options of the server in `data_dir`, updated from the command line. If the folder
/// has no server yet, prepares a founder or joins the cluster.
///
/// `cluster` is the answer of the cluster that `--join` names, or the error if it gave none.
fn load_or_create_options(
    args: &ServeArgs,
    data_dir: &Path,
    cluster: Result<Option<ClusterInfoResponse>, ServerRunError>,
    should_stop: &AtomicBool,
) -> Result<StoredOptions, CliError> {
    let previous = StoredOptions::read(data_dir)?;
    if let (Some(previous), Ok(Some(cluster))) = (&previous, &cluster) {
        cluster.check_folder_is_of_this_cluster(previous, data_dir)?;
    }

    let stored = match (previous, args.id) {
        // The server restarts.
        (Some(mut previous), _) if previous.has_run => {
            check_restart_arguments(args, &previous, data_dir)?;
            // In another network, all servers have different addresses.
            if let Ok(Some(cluster)) = &cluster {
                previous.peers.extend(cluster.contact(previous.cluster));
            }
            previous
        }
        (previous, Some(id)) if args.found => create_founder_options(args, id, previous.as_ref()),
        // The server has joined, but has not run yet.
        (Some(previous), _) if args.join.is_some() && previous.has_joined() => previous,
        _ => {
            let (Some(member), Some(cluster)) = (&args.join, cluster?) else {
                return Err(CliError::Usage(format!(
                    "{} contains no server. If one has run there, and its folder was not moved, its data is \
                     lost: remove it from the cluster, and --join a new one. If none has, add --found to \
                     begin a new cluster, or --join to join one",
                    data_dir.display()
                )));
            };
            join_as_new_server(args, &cluster, member, data_dir, should_stop)?
        }
    };
    Ok(apply_command_line(args, stored)?)
}

/// Fails if the command line describes another server than the one that has run in `data_dir`.
fn check_restart_arguments(
    args: &ServeArgs,
    previous: &StoredOptions,
    data_dir: &Path,
) -> Result<(), CliError> {
    // A server that has joined may be restarted with the same `--join` command.
    let asks_for_new_server = args.found || (args.join.is_some() && !previous.has_joined());
    if asks_for_new_server {
        return Err(CliError::Usage(format!(
            "{} has run in {} before; leave out --found and --join to continue, or choose another folder",
            previous.id,
            data_dir.display()
        )));
    }

    if let Some(id) = args.id.map(NodeId::new)
        && id != previous.id
    {
        return Err(CliError::Usage(format!(
            "{} contains the data of {}, not of {id}",
            data_dir.display(),
            previous.id
        )));
    }
    Ok(())
}

/// Returns the options of a server that founds a new cluster. `previous` is what an unfinished
/// first start has left behind.
fn create_founder_options(args: &ServeArgs, id: u64, previous: Option<&StoredOptions>) -> StoredOptions {
    let default_cluster_number = if !args.peers.is_empty() {
        // With 0, founders that start separately agree on a random number.
        0
    } else if let Some(previous) = previous {
        // After a crash in the first start, the log can already have a number.
        previous.cluster
    } else {
        fastrand::u64(1..)
    };
    StoredOptions::for_founder(id, args.cluster.unwrap_or(default_cluster_number), &args.peers)
}

/// Adds a new server to the cluster through the server at `member`, and returns its options.
fn join_as_new_server(
    args: &ServeArgs,
    cluster: &ClusterInfoResponse,
    member: &str,
    data_dir: &Path,
    should_stop: &AtomicBool,
) -> Result<StoredOptions, CliError> {
    // Check the options first, so that the cluster does not get a member that can never run.
    let draft = apply_command_line(args, cluster.new_server_options())?;
    let credentials = check_options_and_load_secrets(&draft, data_dir)?;
    let token = credentials.token.as_deref();
    cluster.check_new_server(&draft, &credentials, args.listen.as_deref(), args.http.as_deref())?;

    // Only an explicit address needs a check. The default port follows from the new ID.
    if args.listen.is_some() || args.address.is_some() {
        cluster.check_no_member_has_address(member, &draft, token)?;
    }

    let joined = cluster.join(member, token, data_dir, should_stop)?;
    Ok(StoredOptions {
        trust_network: draft.trust_network,
        private_reads: draft.private_reads,
        store_limit: draft.store_limit,
        election_timeout_ms: draft.election_timeout_ms,
        ..joined
    })
}

/// Overrides the stored options of a server with those on the command line, and fills in the
/// default addresses.
fn apply_command_line(args: &ServeArgs, mut stored: StoredOptions) -> io::Result<StoredOptions> {
    stored.trust_network |= args.trust_network;
    stored.private_reads = args.private_reads.or(stored.private_reads);
    stored.store_limit = args.store_limit.or(stored.store_limit);
    stored.election_timeout_ms = args.election_timeout.or(stored.election_timeout_ms);
    apply_address_options(args, &mut stored);

    if let Some(path) = &args.token_file {
        stored.token_file = Some(std::path::absolute(path)?);
    }
    if let Some(folder) = &args.tls {
        stored.tls = Some(std::path::absolute(folder)?);
    }
    for (id, address) in &args.peers {
        stored.peers.insert(NodeId::new(*id), address.clone());
    }
    Ok(stored)
}

/// Applies `--listen`, `--http` and `--address`. An option on the command line wins over the stored
/// value, and that wins over the default.
fn apply_address_options(args: &ServeArgs, stored: &mut StoredOptions) {
    let default_address = |base_port: u16| format!("127.0.0.1:{}", u64::from(base_port) + stored.id.number());
    let default_listen = default_address(LISTEN_PORT);
    let default_http = default_address(HTTP_PORT);

    if let Some(listen) = &args.listen {
        stored.listen = Some(listen.clone());
        stored.follows_network = false;
        if stored.may_be_copy {
            // The original server may still run at the stored address.
            stored.address = None;
        }
    }

    // By default, a server that trusts an unencrypted network listens on its network address.
    let uses_default_listen = stored.listen.is_none();
    stored.listen.get_or_insert(default_listen);
    let starts_following_network = uses_default_listen && stored.trust_network && args.tls.is_none();
    if stored.follows_network || starts_following_network {
        stored.listen_on_current_network_ip();
    }

    if let Some(http) = &args.http {
        stored.http = Some(http.clone());
    }
    stored.http.get_or_insert(default_http);

    if let Some(address) = &args.address {
        stored.address = Some(address.clone());
    }
}
