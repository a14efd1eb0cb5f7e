//! `raft-play watch`: shows a running cluster of real servers.

use std::fs::File;
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::thread;
use std::time::{Duration, Instant};

use clap::Args;
use raft_play_files::recording::{Observation, Recorder};
use raft_play_screen::cluster::observed::{LiveCluster as _, ObservedWorld};
use raft_play_screen::hosts::event_loop::ScreenError;
use raft_play_screen::hosts::terminal;
use raft_play_service::http_client::{agent_with_secret, base_url, parse_server_address};
use raft_play_service::serve::read_token;
use raft_play_syntax::shell::format_command;

use super::screen::{AppearanceArgs, show_real_cluster};
use crate::error::CliError;
use crate::watch::collector::{self, WatchedClusterConnection};
use crate::watch::is_each_member_accounted_for;

pub(crate) const EXAMPLES: &str = "\
Examples:
  raft-play serve --demo 3                       three servers, in another terminal
  raft-play watch 127.0.0.1:8101                 show them
  raft-play watch 127.0.0.1:8101 --record run.ron
  raft-play --load run.ron                       the same again, without servers

The screen finds the other servers by itself. n proposes a value, and `:` lists what else you can do.
Home and the arrow keys go back while the cluster runs on. End returns to the present.";

/// Maximum time to wait for the first answer of a server, and then for those of all members.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(3);

/// Time between two checks whether all members have answered.
const STARTUP_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Options for watching a cluster.
#[derive(Clone, Debug, Args)]
pub struct WatchArgs {
    /// Address of a server. The others are found through it. With --tls they are not, so name the
    /// HTTP address of each of them
    #[arg(value_name = "HOST:PORT", required = true, value_parser = parse_server_address)]
    servers: Vec<String>,
    /// Record everything in this file. raft-play --load shows it again
    #[arg(long, value_name = "FILE.ron")]
    record: Option<PathBuf>,
    /// File with the secret of the cluster, if its servers have one
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
    #[command(flatten)]
    look: AppearanceArgs,
}

/// Connects to a running cluster, and shows it on the screen until the user quits.
pub(super) fn watch_cluster(args: &WatchArgs) -> Result<ExitCode, CliError> {
    // Check this first, because nothing has to be cleaned up yet.
    if let Some(missing) = terminal::missing() {
        let status_url = base_url(&args.servers[0]) + "/status";
        let mut arguments = vec![status_url.as_str()];
        if args.token_file.is_some() {
            arguments.extend(["-H", "Authorization: Bearer SECRET"]);
        }
        let headless = format_command("curl", &arguments);
        return Err(ScreenError::NoTerminal { missing, headless }.into());
    }

    let mut connection = connect_to_cluster(args)?;
    let observations = wait_for_all_members(&mut connection);
    let request_sender = connection.request_sender();
    let world = ObservedWorld::live(Box::new(connection), observations);
    let screen_result = show_real_cluster(world, true, &args.look, format_exit_message(args));

    for message in request_sender.stop_added_servers() {
        // Ignore write errors, because the terminal may already be closed.
        let _ = writeln!(io::stdout(), "{message}");
    }
    screen_result
}

/// Contacts the servers on the command line, and starts to watch their cluster. Fails if none of
/// them answers.
fn connect_to_cluster(args: &WatchArgs) -> Result<WatchedClusterConnection, CliError> {
    let secret = args.token_file.as_deref().map(read_token).transpose()?;
    let agent = agent_with_secret(STARTUP_TIMEOUT, secret.as_deref());

    let mut first_reports = Vec::new();
    let mut unreachable_urls = Vec::new();
    let mut last_failure = None;
    for server in &args.servers {
        let url = base_url(server);
        match collector::fetch_full_report(&agent, &url) {
            Ok(report) => first_reports.push((url, report)),
            Err(reason) => {
                last_failure = Some(format!("{url}: {reason}"));
                unreachable_urls.push(url);
            }
        }
    }
    if first_reports.is_empty()
        && let Some(failure) = last_failure
    {
        return Err(CliError::Serve(format!(
            "can't watch {failure}. raft-play serve --demo 3 starts servers and prints their addresses"
        )));
    }

    let recorder = args.record.as_deref().map(create_recorder).transpose()?;
    WatchedClusterConnection::start(
        &first_reports,
        unreachable_urls,
        args.token_file.clone(),
        recorder,
    )
}

/// Creates the file for `--record`. Never overwrites an existing file.
fn create_recorder(path: &Path) -> Result<Recorder<File>, CliError> {
    let to_usage_error = |error: io::Error| {
        let reason = match error.kind() {
            ErrorKind::AlreadyExists => "it exists already. Choose another name for the recording".to_owned(),
            _ => error.to_string(),
        };
        CliError::Usage(format!("{}: {reason}", path.display()))
    };

    // A recording has the values that clients have written, which the cluster's token protects.
    let mut options = File::options();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let file = options
        .write(true)
        .create_new(true)
        .open(path)
        .map_err(to_usage_error)?;
    Recorder::new(file).map_err(to_usage_error)
}

/// Collects observations until each member has answered or is known to be unreachable, but at most
/// for [`STARTUP_TIMEOUT`].
fn wait_for_all_members(connection: &mut WatchedClusterConnection) -> Vec<Observation> {
    let mut observations = Vec::new();
    let started_at = Instant::now();
    while !is_each_member_accounted_for(&observations) && started_at.elapsed() < STARTUP_TIMEOUT {
        thread::sleep(STARTUP_POLL_INTERVAL);
        let (new_observations, _) = connection.receive();
        observations.extend(new_observations);
    }
    observations
}

/// Returns e.g. `The cluster runs on. To see it again: raft-play watch 127.0.0.1:8101`.
fn format_exit_message(args: &WatchArgs) -> String {
    if let Some(path) = &args.record {
        let command = format_command("raft-play", &["--load", &path.to_string_lossy()]);
        return format!("The cluster runs on. To see the recording: {command}");
    }

    let token_file = args.token_file.as_deref().map(Path::to_string_lossy);
    let mut arguments = vec!["watch"];
    arguments.extend(args.servers.iter().map(String::as_str));
    if let Some(token_file) = &token_file {
        arguments.extend(["--token-file", token_file]);
    }
    let command = format_command("raft-play", &arguments);
    format!("The cluster runs on. To see it again: {command}")
}
