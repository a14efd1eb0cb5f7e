//! `raft-play serve --demo`: runs several servers on this computer, each in its own process.

use std::io::{self, Write};
use std::net::TcpListener;
use std::path::Path;
use std::process::{Child, Command, ExitCode, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use raft_play_syntax::shell::format_command;
use raft_server::storage::real::{DirectoryError, RealDisk};
use tempfile::TempDir;

use super::{DATA_FOLDER, HTTP_PORT, LISTEN_PORT, ServeError, ServerRunError, retry_until_timeout};

/// Maximum time until the servers have elected a leader.
const READY_TIMEOUT: Duration = Duration::from_secs(30);

const KILL: &str = if cfg!(windows) {
    "taskkill /F /PID"
} else {
    "kill -9"
};

/// A server and its process.
struct DemoServer {
    id: u64,
    http: String,
    process: Child,
    has_ended: bool,
}

/// Runs a cluster of `servers` processes until `must_stop` is set.
///
/// Without a `directory`, their files are in a temporary folder, which is deleted at the end.
pub fn run(
    servers: u64,
    directory: Option<&Path>,
    must_stop: &AtomicBool,
    out: &mut impl Write,
) -> Result<ExitCode, ServeError> {
    if let Some(directory) = directory {
        return run_demo_cluster_in(directory, servers, must_stop, out);
    }
    let temporary = tempfile::Builder::new().prefix("raft-play-").tempdir()?;

    let result = run_demo_cluster_in(temporary.path(), servers, must_stop, out);
    delete_folder_unless_in_use(temporary, servers, out)?;
    result
}

/// Deletes the files of all servers, unless the user has started one of them again.
fn delete_folder_unless_in_use(
    folder: TempDir,
    servers: u64,
    out: &mut impl Write,
) -> Result<(), ServeError> {
    // No server can start while its directory is locked here.
    let mut locks = Vec::new();
    let mut running = Vec::new();
    for id in 1..=servers {
        match RealDisk::open(&folder.path().join(format!("s{id}")).join(DATA_FOLDER)) {
            Err(DirectoryError::InUse { .. }) => running.push(format!("S{id}")),
            lock => locks.push(lock),
        }
    }

    if running.is_empty() {
        if cfg!(windows) {
            // An open file can keep its folder from being deleted.
            locks.clear();
        }
        folder.close()?;
        writeln!(
            out,
            "The servers have stopped, and their files are deleted. --data-dir keeps them."
        )?;
    } else {
        let folder = folder.keep();
        writeln!(
            out,
            "You have started {} again, so the files of all servers stay in {}",
            running.join(" and "),
            folder.display()
        )?;
    }
    Ok(())
}

/// Starts the servers with their files in `directory`, watches them, and stops them at the end.
fn run_demo_cluster_in(
    directory: &Path,
    servers: u64,
    must_stop: &AtomicBool,
    out: &mut impl Write,
) -> Result<ExitCode, ServeError> {
    let ids = 1..=servers;
    let usual_ports = |base: u64| ids.clone().map(move |id| base + id);

    // Only one demo at a time may use the usual ports, including those of its crashed servers. The base
    // port serves as the lock, and stays bound until the demo ends.
    let port_lock = TcpListener::bind(("127.0.0.1", LISTEN_PORT));
    let usual_addresses = if port_lock.is_ok() {
        choose_addresses(usual_ports(LISTEN_PORT.into()), usual_ports(HTTP_PORT.into())).ok()
    } else {
        None
    };
    let (link_addresses, http_addresses) = match usual_addresses {
        Some(usual_addresses) => usual_addresses,
        // Port 0 means any free port.
        None => choose_addresses(ids.clone().map(|_| 0), ids.clone().map(|_| 0))?,
    };

    let cluster = fastrand::u64(1..).to_string();
    let mut members = Vec::new();
    for ((id, listen), http) in ids.zip(&link_addresses).zip(http_addresses) {
        let process = spawn_server(directory, id, &cluster, listen, &http, &link_addresses)?;
        members.push(DemoServer {
            id,
            http,
            process,
            has_ended: false,
        });
    }

    let ready = wait_until_ready_and_print_tips(&mut members, directory, must_stop, out);
    let result = ready.and_then(|()| report_server_exits_until_stop(&mut members, directory, must_stop, out));
    stop_servers(&mut members);
    result.map(|()| ExitCode::SUCCESS)
}

/// Starts the process of the server `id`. It founds `cluster`, unless its folder already has a server.
/// `link_addresses` has the addresses of all servers, that of S1 first.
fn spawn_server(
    directory: &Path,
    id: u64,
    cluster: &str,
    listen: &str,
    http: &str,
    link_addresses: &[String],
) -> io::Result<Child> {
    let folder = directory.join(format!("s{id}"));
    let mut command = Command::new(std::env::current_exe()?);
    command.args([
        "serve",
        "--supervised",
        "--log",
        "error",
        "--listen",
        listen,
        "--http",
        http,
    ]);
    command.arg("--data-dir").arg(&folder);

    let is_first_start = !folder.join("service.ron").exists();
    if is_first_start {
        command.args(["--found", "--id", &id.to_string(), "--cluster", cluster]);
    }
    for (peer, address) in (1..).zip(link_addresses).filter(|(peer, _)| *peer != id) {
        command.arg("--peer").arg(format!("{peer}={address}"));
    }

    // The server exits when this pipe is closed.
    command.stdin(Stdio::piped()).stdout(Stdio::null()).spawn()
}

/// Returns loopback addresses for links and for HTTP. Port 0 means any free port.
///
/// # Errors
///
/// If one of the ports is not free.
fn choose_addresses(
    links: impl Iterator<Item = u64>,
    http: impl Iterator<Item = u64>,
) -> io::Result<(Vec<String>, Vec<String>)> {
    let bind_port = |port| TcpListener::bind(("127.0.0.1", u16::try_from(port).unwrap_or_default()));
    // All ports stay open until the last one is chosen, so that all are different.
    let links: Vec<_> = links.map(bind_port).collect::<io::Result<_>>()?;
    let http: Vec<_> = http.map(bind_port).collect::<io::Result<_>>()?;
    let address_of = |listener: &TcpListener| listener.local_addr().map(|address| address.to_string());
    let addresses_of =
        |listeners: &[TcpListener]| listeners.iter().map(address_of).collect::<io::Result<_>>();
    Ok((addresses_of(&links)?, addresses_of(&http)?))
}

/// Waits until each server is ready, and prints its address. Then suggests some commands.
fn wait_until_ready_and_print_tips(
    members: &mut [DemoServer],
    directory: &Path,
    must_stop: &AtomicBool,
    out: &mut impl Write,
) -> Result<(), ServeError> {
    writeln!(
        out,
        "Starting {} servers; their files are in {}",
        members.len(),
        directory.display()
    )?;
    for member in members.iter_mut() {
        let url = format!("http://{}/ready", member.http);
        let ready = retry_until_timeout(READY_TIMEOUT, must_stop, || {
            if let Ok(Some(status)) = member.process.try_wait() {
                // This also ends the retries.
                must_stop.store(true, Ordering::Release);
                return Err(format!("its process ended: {status}"));
            }
            match crate::http_client::agent(READY_TIMEOUT).get(&url).call() {
                Ok(response) if response.status().is_success() => Ok(()),
                Ok(response) => Err(format!("it answers {}", response.status())),
                Err(error) => Err(error.to_string()),
            }
        });
        ready.map_err(|reason| ServerRunError::NotReady {
            id: member.id,
            reason,
        })?;
        writeln!(
            out,
            "  S{}  http://{}  process {}",
            member.id,
            member.http,
            member.process.id()
        )?;
    }

    print_suggested_commands(members, out)
}

/// Prints some commands that the user can try on the cluster. `members` must not be empty.
fn print_suggested_commands(members: &[DemoServer], out: &mut impl Write) -> Result<(), ServeError> {
    let first = &members[0];
    let last = &members[members.len() - 1];
    let curl = format_command("curl", &[]);
    writeln!(out, "\nTry this in another terminal:")?;
    for (command, effect) in [
        (
            format!("{curl} -X PUT http://{}/kv/x -d hello", first.http),
            "write a value; prints nothing if it worked",
        ),
        (
            format!("{curl} http://{}/kv/x", last.http),
            "read it from another server",
        ),
        (
            format!("{curl} http://{}/status", first.http),
            "show term, leader and log",
        ),
        (format!("{KILL} {}", last.process.id()), "crash the last server"),
        (format!("{curl} http://{}/", first.http), "list all requests"),
        (
            format!("raft-play watch http://{}", first.http),
            "show the cluster on a screen",
        ),
    ] {
        writeln!(out, "  {command:<50}{effect}")?;
    }
    writeln!(out, "\nCtrl-C stops the servers.")?;
    out.flush()?;
    Ok(())
}

/// Reports servers that have ended. Returns when the program has to stop or no server is left.
fn report_server_exits_until_stop(
    members: &mut [DemoServer],
    directory: &Path,
    must_stop: &AtomicBool,
    out: &mut impl Write,
) -> Result<(), ServeError> {
    while !must_stop.load(Ordering::Acquire) {
        for member in members.iter_mut().filter(|member| !member.has_ended) {
            if let Some(status) = member.process.try_wait()? {
                member.has_ended = true;
                let folder = directory.join(format!("s{}", member.id));
                writeln!(out, "S{} has ended ({status}). Start it again:", member.id)?;
                let program = std::env::args().next().unwrap_or_else(|| "raft-play".to_owned());
                let command = format_command(&program, &["serve", "--data-dir", &folder.to_string_lossy()]);
                writeln!(out, "  {command}")?;
                out.flush()?;
            }
        }
        if members.iter().all(|member| member.has_ended) {
            return Err(ServerRunError::NoServerLeft.into());
        }
        thread::sleep(Duration::from_millis(100));
    }
    Ok(())
}

/// Stops the servers. They exit when their standard input is closed.
fn stop_servers(members: &mut [DemoServer]) {
    for member in members.iter_mut() {
        drop(member.process.stdin.take());
    }
    for member in members {
        drop(member.process.wait());
    }
}
