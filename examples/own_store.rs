//! A log store of your own, which appends each write to a file.
//!
//! The program tests the store with `check_store`, and then starts itself three times as a server.

use std::error::Error;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Write as _};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use bytes::Bytes;
use raft_server::consensus::durable::{GroupSync, Metadata, Store, Write};
use raft_server::consensus::{Log, Persistent};
use raft_server::machine::KeyValue;
use raft_server::types::{
    Address, Configuration, Entries, Entry, LogPosition, NodeId, Snapshot, WriteSequence,
};
use raft_server::{Server, ServerOptions, SessionClient, TcpLinks};

/// The store: a file with one line for each write.
pub struct Lines(File);

/// One sync of the file covers all earlier writes.
impl GroupSync for Lines {}

impl Store for Lines {
    type Sync = File;
    type Synced = ();
    type Error = io::Error;

    fn begin(&mut self, write: &Write) -> io::Result<File> {
        let metadata = write.metadata.map(|metadata| (metadata.term, metadata.vote));
        let snapshot = match &write.snapshot {
            Some(new) => Some((new.last, &new.configuration, new.data.read_all()?)),
            None => None,
        };
        let append = (write.append.first_index(), write.append.as_slice());
        let line = ron::to_string(&(metadata, snapshot, write.compact, write.truncate, append));
        self.0
            .write_all((line.map_err(io::Error::other)? + "\n").as_bytes())?;
        self.0.try_clone()
    }

    fn sync(file: File) -> io::Result<()> {
        file.sync_data()
    }

    fn settle(&mut self, (): ()) {}
}

/// Opens or creates the store. A real one also has checksums, and frees what a snapshot has replaced.
pub fn open(folder: &Path, founders: &Configuration) -> io::Result<(Lines, Persistent)> {
    let path = folder.join("log");
    let file = File::options().create(true).append(true).open(&path)?;

    // A power failure can tear the last line. No server has acknowledged that write.
    let mut bytes = fs::read(&path)?;
    bytes.truncate(
        bytes
            .iter()
            .rposition(|byte| *byte == b'\n')
            .map_or(0, |end| end + 1),
    );
    File::options()
        .write(true)
        .open(&path)?
        .set_len(bytes.len() as u64)?;

    // The server will count on all that it finds here, and on the name of the file.
    file.sync_all()?;
    if cfg!(unix) {
        File::open(folder)?.sync_all()?;
    }

    let log = Log::after(LogPosition::GENESIS, founders.clone().into());
    let mut content = Persistent {
        log,
        ..Persistent::default()
    };
    for line in String::from_utf8(bytes).map_err(io::Error::other)?.lines() {
        let (metadata, snapshot, compact, truncate, (first, entries)): (
            Option<_>,
            Option<(_, _, Bytes)>,
            _,
            _,
            (_, Vec<Entry>),
        ) = ron::from_str(line).map_err(io::Error::other)?;
        let metadata = metadata.map(|(term, vote)| Metadata { term, vote });
        let snapshot = snapshot.map(|(last, configuration, data)| Snapshot {
            last,
            configuration,
            data: data.into(),
        });
        let append = Entries::new(first, entries);
        content.apply(&Write {
            sequence: WriteSequence::default(),
            metadata,
            snapshot,
            compact,
            truncate,
            append,
        });
    }
    Ok((Lines(file), content))
}

/// Prints the server's address, and reads those of all three. Then it executes a command for each line.
fn serve(id: NodeId, folder: &Path, is_new: bool) -> Result<(), Box<dyn Error>> {
    // A server that has lost its store must not start with an empty one. It could erase committed entries.
    if is_new {
        fs::create_dir(folder)?;
    } else if !folder.join("log").exists() {
        return Err("the log is missing. Replace this server, or add --found if the cluster is new".into());
    }

    let links = TcpLinks::bind("127.0.0.1:0")?;
    let address = links.local_address().to_string();
    println!("{address}");

    let ids = [1, 2, 3].map(NodeId::new);
    let mut options = ServerOptions::new(id, Address::new(&address).ok_or("no address")?);
    for (peer, line) in ids.into_iter().zip(io::stdin().lines()) {
        options
            .peers
            .push((peer, Address::new(&line?).ok_or("no address")?));
    }

    let (store, content) = open(folder, &Configuration::of_voters(ids))?;
    let connect = |mailbox| links.open(mailbox);
    let server = Server::start_with_store(&options, store, content, folder, KeyValue::default(), connect)?;

    let mut client = SessionClient::new(vec![server.client()], Duration::from_secs(30));
    for line in io::stdin().lines() {
        client.propose(line?)?;
        println!("{}", String::from_utf8_lossy(&client.read("x")?.answer));
    }
    Ok(())
}

fn main() -> Result<(), Box<dyn Error>> {
    if let [_, id, folder, options @ ..] = &std::env::args().collect::<Vec<_>>()[..] {
        return serve(
            NodeId::new(id.parse()?),
            Path::new(folder),
            options == ["--found"],
        );
    }
    raft_server::check_store(tempfile::tempdir()?.path(), open)?;

    let home = tempfile::tempdir()?;
    let mut processes = Vec::new();
    let mut addresses = String::new();
    for id in ["1", "2", "3"] {
        let mut command = Command::new(std::env::current_exe()?);
        let mut process = command
            .arg(id)
            .arg(home.path().join(id))
            .arg("--found")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let input = process.stdin.take().ok_or("no input")?;
        let mut output = BufReader::new(process.stdout.take().ok_or("no output")?);
        output.read_line(&mut addresses)?;
        processes.push((process, input, output.lines()));
    }
    for (_, input, _) in &mut processes {
        write!(input, "{addresses}")?;
    }

    // Each server sees what the others have written.
    for ((_, input, output), expected) in processes.iter_mut().zip(["a", "aa", "aaa"]) {
        writeln!(input, "append x a")?;
        assert_eq!(output.next().ok_or("the server has ended")??, expected);
    }
    for (mut process, ..) in processes {
        process.kill()?;
        process.wait()?;
    }
    Ok(())
}
