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
use raft_play_service::__private::http_client::parse_server_address;
use raft_play_service::__private::serve::join::ClusterInfoResponse;
use raft_play_service::__private::serve::stored::{ELECTION_TIMEOUTS_MS, StoredOptions};
use raft_play_service::__private::serve::{
    HTTP_PORT, LISTEN_PORT, ServerRunError, check_options, demo, join, output, parse_link_address,
    read_token, recovery, running, with_free_port,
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
    #[arg(long = "peer", value_name = "ID=HOST:PORT", value_parser = peer)]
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
    /// File with a secret. Requests that change something must contain it
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
    /// Demand the secret for reads, too. Only /health and /ready stay open
    #[arg(long, value_name = "BOOL", num_args = 0..=1, default_missing_value = "true", conflicts_with = "demo")]
    private_reads: Option<bool>,
    /// Refuse writes that make the store larger than this [default: 2048]
    #[arg(long, value_name = "MIB", conflicts_with = "demo")]
    store_limit: Option<u64>,
    /// Time without a leader after which a server starts an election, from 250ms to 60s. Raise it for a
    /// slow network or disk [default: 1s]
    #[arg(long, value_name = "TIME", conflicts_with = "demo", value_parser = election_timeout)]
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

fn peer(text: &str) -> Result<(u64, String), String> {
    let (id, address) = text
        .split_once('=')
        .ok_or("write ID=HOST:PORT, such as 2=10.0.0.2:7101")?;
    let id = id.parse().ok().filter(|id| *id > 0);
    let id = id.ok_or_else(|| "the ID must be a number from 1 on".to_owned())?;
    parse_link_address(address).map_err(|error| error.to_string())?;
    Ok((id, address.to_owned()))
}

/// Returns milliseconds.
fn election_timeout(text: &str) -> Result<u64, String> {
    let milliseconds = u64::try_from(super::values::duration(text)?.as_millis()).ok();
    milliseconds
        .filter(|milliseconds| ELECTION_TIMEOUTS_MS.contains(milliseconds))
        .ok_or_else(|| "write a time from 250ms to 60s".to_owned())
}

/// Runs the server until it fails or a signal arrives.
pub(super) fn serve(args: &ServeArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let is_over = Arc::new(AtomicBool::new(false));
    let flag = Arc::clone(&is_over);
    let stopping = if args.temporary && !signals::is_hang_up_ignored() {
        &[Signal::Interrupt, Signal::Terminate, Signal::HangUp]
    } else {
        Signal::STOPPING
    };
    signals::listen(stopping, move |signal| {
        // The second signal ends the process at once. But closing one window can hang up twice.
        if flag.swap(true, Ordering::AcqRel) && signal != Signal::HangUp {
            signal.exit();
        }
    })?;
    let out = &mut output::BestEffortOutput(out);
    if let Some(servers) = args.demo {
        return Ok(demo::run(servers, args.data_dir.as_deref(), &is_over, out)?);
    }
    if args.supervised {
        let is_over = Arc::clone(&is_over);
        let watch = move || {
            drop(io::copy(&mut io::stdin().lock().take(u64::MAX), &mut io::sink()));
            is_over.store(true, Ordering::Release);
        };
        thread::Builder::new()
            .name("supervisor".to_owned())
            .spawn(watch)?;
    }
    let secret = args.token_file.as_deref().map(read_token).transpose()?;
    let cluster = args
        .join
        .as_deref()
        .map(|member| ClusterInfoResponse::fetch(member, secret.as_deref(), &is_over));
    let cluster = cluster.transpose();
    let folder = match (&args.data_dir, &args.join, &cluster) {
        (Some(directory), ..) => Some(directory.clone()),
        (None, Some(_), Ok(Some(cluster))) => Some(cluster.choose_folder()?),
        (None, Some(member), _) => join::find_stopped_server_folder(member),
        (None, None, _) => None,
    };
    let Some(folder) = folder else {
        cluster?;
        return Err(CliError::Usage("--data-dir is missing".to_owned()));
    };
    let directory = &folder;
    let _log = output::StderrLog::start(args.log)?;
    if args.recover {
        let updated = |stored| {
            let mut stored = with_options(args, stored)?;
            stored.may_be_copy = args.address.is_none();
            Ok(stored)
        };
        return Ok(recovery::run(directory, args.accept_data_loss, updated, out)?);
    }
    let is_alone = cluster.is_err();
    let stored = options(args, directory, cluster, &is_over)?;
    if let Some(member) = args.join.as_ref().filter(|_| is_alone) {
        writeln!(
            out,
            "{member} does not answer, so {} continues without it",
            stored.id
        )?;
    }

    let one_time = running::OneTimeOptions {
        restore: args.restore.as_deref(),
        temporary: args.temporary,
    };
    Ok(running::run(&stored, one_time, directory, &is_over, out)?)
}

/// Returns the stored options of the server, updated with those of the command line. `cluster` is the one
/// to join, or the error if it does not answer. Only a new server needs it.
fn options(
    args: &ServeArgs,
    directory: &Path,
    cluster: Result<Option<ClusterInfoResponse>, ServerRunError>,
    is_over: &AtomicBool,
) -> Result<StoredOptions, CliError> {
    let before = StoredOptions::read(directory)?;
    if let (Some(before), Ok(Some(cluster))) = (&before, &cluster) {
        cluster.check_folder(before, directory)?;
    }
    let stored = match (before, args.id) {
        // A server that has joined can use the same command again.
        (Some(before), _)
            if before.has_run && (args.found || args.join.is_some() && !before.has_joined()) =>
        {
            return Err(CliError::Usage(format!(
                "{} has run in {} before; leave out --found and --join to continue, or choose another folder",
                before.id,
                directory.display()
            )));
        }
        (Some(mut before), id) if before.has_run => {
            if let Some(id) = id.filter(|id| NodeId::new(*id) != before.id) {
                return Err(CliError::Usage(format!(
                    "{} contains the data of {}, not of {}",
                    directory.display(),
                    before.id,
                    NodeId::new(id)
                )));
            }
            // In another network, all servers have other addresses.
            if let Ok(Some(cluster)) = &cluster {
                before.peers.extend(cluster.contact(before.cluster));
            }
            before
        }
        (before, Some(id)) if args.found => {
            // With 0, founders that start separately agree on a random number.
            let random = if args.peers.is_empty() {
                // After a crash in the first start, the log can already have a number.
                before.map_or_else(|| fastrand::u64(1..), |before| before.cluster)
            } else {
                0
            };
            StoredOptions::for_founder(id, args.cluster.unwrap_or(random), &args.peers)
        }
        (Some(before), _) if args.join.is_some() && before.has_joined() => before,
        (_, _) => {
            let (Some(member), Some(cluster)) = (&args.join, cluster?) else {
                return Err(CliError::Usage(format!(
                    "{} contains no server. If one has run there, and its folder was not moved, its data is \
                     lost: remove it from the cluster, and --join a new one. If none has, add --found to \
                     begin a new cluster, or --join to join one",
                    directory.display()
                )));
            };
            let draft = with_options(args, cluster.new_server_options())?;
            let credentials = check_options(&draft)?;
            cluster.check_new_server(&draft, &credentials)?;
            // Otherwise the port follows from the new ID.
            if args.listen.is_some() || args.address.is_some() {
                cluster.check_address(member, &draft, credentials.token.as_deref())?;
            }
            StoredOptions {
                trust_network: draft.trust_network,
                private_reads: draft.private_reads,
                store_limit: draft.store_limit,
                election_timeout_ms: draft.election_timeout_ms,
                ..cluster.join(member, credentials.token.as_deref(), directory, is_over)?
            }
        }
    };
    Ok(with_options(args, stored)?)
}

/// Updates the options of a server with those of the command line, and fills in the default
/// addresses.
fn with_options(args: &ServeArgs, mut stored: StoredOptions) -> io::Result<StoredOptions> {
    let own = |port: u16| format!("127.0.0.1:{}", u64::from(port) + stored.id.number());
    let (listen, http) = (own(LISTEN_PORT), own(HTTP_PORT));
    let chosen = |given: &Option<String>, before: Option<String>| given.clone().or(before);
    stored.trust_network |= args.trust_network;
    stored.private_reads = args.private_reads.unwrap_or(stored.private_reads);
    stored.store_limit = args.store_limit.or(stored.store_limit);
    stored.election_timeout_ms = args.election_timeout.or(stored.election_timeout_ms);
    if stored.may_be_copy && args.listen.is_some() {
        // The original may still run at this address.
        stored.address = None;
    }
    stored.follows_network &= args.listen.is_none();
    let is_first = args.listen.is_none() && stored.listen.is_none();
    stored.listen = Some(chosen(&args.listen, stored.listen).unwrap_or(listen));
    if stored.follows_network || is_first && stored.trust_network && args.tls.is_none() {
        stored.follow_network();
    }
    stored.http = Some(chosen(&args.http, stored.http).unwrap_or(http));
    stored.address = chosen(&args.address, stored.address);
    if let Some(path) = &args.token_file {
        stored.token_file = Some(std::path::absolute(path)?);
    }
    if let Some(folder) = &args.tls {
        stored.tls = Some(std::path::absolute(folder)?);
    }
    for (id, address) in &args.peers {
        stored.peers.insert(NodeId::new(*id), address.clone());
    }
    // The other servers do not know the address of a new server yet, except for founders.
    if !stored.has_run && args.listen.is_none() && (stored.has_joined() || stored.peers.is_empty()) {
        stored.listen = stored.listen.map(with_free_port);
    }
    if !stored.has_run && args.http.is_none() {
        stored.http = stored.http.map(with_free_port);
    }
    Ok(stored)
}
