//! `raft-play watch`: shows a running cluster of real servers.

use std::fs::File;
use std::io::{self, ErrorKind, Write as _};
use std::path::PathBuf;
use std::process::ExitCode;
use std::thread;
use std::time::{Duration, Instant};

use clap::Args;
use raft_play_files::recording::Recorder;
use raft_play_screen::cluster::observed::{LiveCluster as _, ObservedWorld};
use raft_play_screen::hosts::event_loop::ScreenError;
use raft_play_screen::hosts::terminal;
use raft_play_service::__private::http_client::{agent_with_secret, base_url, parse_server_address};

use super::screen::{AppearanceArgs, show_observed};
use crate::error::CliError;
use crate::watch::collector::{self, WatchedClusterConnection};
use crate::watch::covers_cluster;
use crate::words::shell_word;

pub(crate) const EXAMPLES: &str = "\
Examples:
  raft-play serve --demo 3                       three servers, in another terminal
  raft-play watch 127.0.0.1:8101                 show them
  raft-play watch 127.0.0.1:8101 --record run.ron
  raft-play --load run.ron                       the same again, without servers

The screen finds the other servers by itself. n proposes a value, and `:` lists what else you can do.
Home and the arrow keys go back while the cluster runs on. End returns to the present.";

/// Maximum time for the first answer.
const PATIENCE: Duration = Duration::from_secs(3);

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
    /// File with the secret of the cluster, for changes
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
    #[command(flatten)]
    look: AppearanceArgs,
}

pub(super) fn watch(args: &WatchArgs) -> Result<ExitCode, CliError> {
    // Check this first, because nothing has to be cleaned up yet.
    if let Some(missing) = terminal::missing() {
        let headless = format!("curl {}/status", base_url(&args.servers[0]));
        return Err(ScreenError::NoTerminal { missing, headless }.into());
    }
    let secret = args
        .token_file
        .as_deref()
        .map(raft_play_service::__private::serve::read_token)
        .transpose()?;
    let agent = agent_with_secret(PATIENCE, secret.as_deref());
    let (mut first, mut silent, mut failure) = (Vec::new(), Vec::new(), None);
    for server in &args.servers {
        let url = base_url(server);
        match collector::ask(&agent, &url, (0, 0)) {
            Ok(report) => first.push((url, report)),
            Err(reason) => {
                failure = Some(format!("{url}: {reason}"));
                silent.push(url);
            }
        }
    }
    if let (true, Some(failure)) = (first.is_empty(), failure) {
        return Err(CliError::Serve(format!(
            "can't watch {failure}. raft-play serve --demo 3 starts servers and prints their addresses"
        )));
    }
    let recorder = args.record.as_ref().map(|path| {
        let unwritable = |error: std::io::Error| {
            let reason = match error.kind() {
                ErrorKind::AlreadyExists => {
                    "it exists already. Choose another name for the recording".to_owned()
                }
                _ => error.to_string(),
            };
            CliError::Usage(format!("{}: {reason}", path.display()))
        };
        let file = File::create_new(path).map_err(unwritable)?;
        Recorder::new(file).map_err(unwritable)
    });
    let collector =
        WatchedClusterConnection::start(&first, silent, args.token_file.clone(), recorder.transpose()?)?;
    let mut collector = collector;
    let mut observations = Vec::new();
    let begun = Instant::now();
    while !covers_cluster(&observations) && begun.elapsed() < PATIENCE {
        thread::sleep(Duration::from_millis(20));
        observations.extend(collector.receive().0);
    }
    let sender = collector.sender();
    let world = ObservedWorld::live(Box::new(collector), observations);
    let farewell = match &args.record {
        Some(path) => format!(
            "The cluster runs on. To see the recording: raft-play --load {}",
            shell_word(path)
        ),
        None => format!(
            "The cluster runs on. To see it again: raft-play watch {}",
            args.servers.join(" ")
        ),
    };
    let shown = show_observed(world, true, &args.look, farewell);
    for end in sender.end() {
        // The terminal can be closed.
        let _ = writeln!(io::stdout(), "{end}");
    }
    shown
}
