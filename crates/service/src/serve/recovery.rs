//! Recovery after the permanent loss of a majority, and from a backup.

use std::io::{self, Write};
use std::path::Path;
use std::process::ExitCode;

use raft_consensus::types::Configuration;
use raft_server::__private::found_beyond;
use raft_server::storage::Syncing;
use raft_server::storage::real::RealDisk;
use raft_server::storage::wal::Identity;
use raft_server::{Begin, Recovery};
use tokio::sync::watch;

use super::stored::{MemberOrigin, StoredOptions};
use super::{DATA, ServeError, ServerRunError, SetupError, unreadable};
use crate::service::{Store, read_backup};

fn failed(error: impl std::error::Error + Send + Sync + 'static) -> ServerRunError {
    ServerRunError::Recovery(Box::new(error))
}

/// The data gets its name only when it is complete.
const DRAFT: &str = "raft.restoring";

/// Writes the data of the only founder of a new cluster. It replaces what an interrupted call has left.
pub fn restore(backup: &Path, stored: &StoredOptions, directory: &Path) -> Result<(), ServeError> {
    let (data, done) = (directory.join(DRAFT), directory.join(DATA));
    // Such a server has answered no client, and no other server counts on it.
    let is_unused = |before: StoredOptions| {
        !before.has_run && matches!(&before.origin, MemberOrigin::Founded(founders) if founders.len() == 1)
    };
    if done.exists()
        && (StoredOptions::is_in_use(directory) || !StoredOptions::read(directory)?.is_some_and(is_unused))
    {
        return Err(SetupError::FolderInUse(directory.to_owned()).into());
    }
    let (store, index) = read_backup(backup).map_err(|error| unreadable(backup, error))?;
    stored.write(directory)?;
    for left in [&data, &done].into_iter().filter(|left| left.exists()) {
        // This fails while another process restores.
        drop(RealDisk::open(left).map_err(failed)?);
        std::fs::remove_dir_all(left)?;
    }
    let options = &stored.server_options()?;
    let identity = Identity {
        cluster: options.cluster,
        node: options.id,
    };
    Begin::Found(Configuration::of_voters([options.id]))
        .prepare(RealDisk::open(&data).map_err(failed)?, identity, options.wal)
        .map_err(failed)?;
    Recovery::open(options, &data)
        .and_then(|recovery| found_beyond(recovery, store, |store| index.max(store.end_of_tags())))
        .map_err(failed)?;
    std::fs::rename(data, done)?;
    Syncing::Required.folder(directory)?;
    Ok(())
}

/// Shows what the server has. If the user accepts the loss of data, makes it the only voter.
pub fn run(
    directory: &Path,
    accepts_loss: bool,
    updated: impl FnOnce(StoredOptions) -> io::Result<StoredOptions>,
    out: &mut impl Write,
) -> Result<ExitCode, ServeError> {
    let stored = StoredOptions::read(directory)?.filter(|stored| stored.has_run);
    let mut stored = stored.ok_or_else(|| SetupError::NothingToRecover(directory.to_owned()))?;
    let options = stored.server_options()?;
    let recovery = Recovery::open(&options, &directory.join(DATA))
        .map_err(|error| ServerRunError::NotStarted(Box::new(error)))?;
    let (id, last) = (stored.id, recovery.last());
    writeln!(
        out,
        "{id} is a member of {}. Its last entry has term {} and index {}.",
        recovery.configuration(),
        last.term,
        last.index
    )?;
    if !accepts_loss {
        writeln!(
            out,
            "\nNothing was changed. Recover only if the majority of the voters is permanently lost:\n\
             1. Do this on all servers that are left. Choose the one whose last entry has the highest\n   \
             term, and of these the highest index.\n\
             2. Make sure that the lost servers never start again. They would form a second cluster.\n\
             3. On the chosen server, add --accept-data-loss. Writes that it does not have are lost.\n\
             4. Start it, and let all others join again with empty folders."
        )?;
        return Ok(ExitCode::SUCCESS);
    }
    found_beyond(recovery, Store::new(watch::Sender::default()), Store::end_of_tags).map_err(failed)?;
    stored.origin = MemberOrigin::Founded(vec![id]);
    stored.may_be_copy = true;
    let mut stored = updated(stored)?;
    stored.peers.clear();
    stored.write(directory)?;
    writeln!(
        out,
        "{id} is now the only voter. Start it without --recover, and let new servers --join it."
    )?;
    Ok(ExitCode::SUCCESS)
}
