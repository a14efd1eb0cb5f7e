//! Recovery after the permanent loss of a majority, and from a backup.

use std::io::{self, Write};
use std::path::Path;
use std::process::ExitCode;

use raft_consensus::types::{Configuration, LogIndex, NodeId};
use raft_server::storage::Syncing;
use raft_server::storage::real::RealDisk;
use raft_server::storage::wal::Identity;
use raft_server::{Begin, Recovery};
use tokio::sync::watch;

use super::stored::{MemberOrigin, StoredOptions};
use super::{DATA_FOLDER, ServeError, ServerRunError, SetupError, file_error, folder};
use crate::service::{Store, read_backup};

fn recovery_error(error: impl std::error::Error + Send + Sync + 'static) -> ServerRunError {
    ServerRunError::Recovery(Box::new(error))
}

/// Folder for the data during a restore. It is renamed to [`DATA_FOLDER`] only when it is complete.
const DRAFT_FOLDER: &str = "raft.restoring";

/// True if the data in `directory` belongs to a single founder that has never run. Such a server has answered
/// no client, and no other server counts on it.
fn has_sole_founder_that_never_ran(directory: &Path) -> Result<bool, ServerRunError> {
    if StoredOptions::is_in_use(directory) {
        return Ok(false);
    }
    let Some(existing) = StoredOptions::read(directory)? else {
        return Ok(false);
    };
    let is_single_founder =
        matches!(&existing.origin, MemberOrigin::Founded(founders) if founders.len() == 1);
    Ok(is_single_founder && !existing.has_run)
}

/// Creates the data of a new cluster's only founder from a backup. Replaces what an interrupted restore has
/// left behind.
pub fn restore(backup: &Path, stored: &StoredOptions, directory: &Path) -> Result<(), ServeError> {
    let draft_folder = directory.join(DRAFT_FOLDER);
    let data_folder = directory.join(DATA_FOLDER);

    if data_folder.exists() && !has_sole_founder_that_never_ran(directory)? {
        return Err(SetupError::FolderInUse(directory.to_owned()).into());
    }
    // The draft takes the place of the whole data folder.
    if let Some(file) = folder::find_user_file(&data_folder) {
        return Err(SetupError::UserFileInData(file).into());
    }

    let (store, backup_index) = read_backup(backup).map_err(|error| file_error(backup, error))?;
    stored.write(directory)?;
    for leftover in [&draft_folder, &data_folder]
        .into_iter()
        .filter(|leftover| leftover.exists())
    {
        // This fails while another process restores.
        drop(RealDisk::open(leftover).map_err(recovery_error)?);
        folder::delete_data(leftover)?;
    }

    // Found the cluster in the draft folder. Its log begins beyond the indices and ETags of the old one.
    let options = &stored.server_options()?;
    let identity = Identity {
        cluster: options.cluster,
        node: options.id,
    };
    Begin::Found(Configuration::of_voters([options.id]))
        .prepare(
            RealDisk::open(&draft_folder).map_err(recovery_error)?,
            identity,
            options.wal,
        )
        .map_err(recovery_error)?;
    Recovery::open(options, &draft_folder)
        .and_then(|recovery| {
            recovery.found_cluster_beyond(store, |store| backup_index.max(store.end_of_tags()))
        })
        .map_err(recovery_error)?;

    std::fs::rename(draft_folder, data_folder)?;
    Syncing::Required.folder(directory)?;
    Ok(())
}

/// Prints the server's configuration, last entry and alarm. If `accepts_loss` is true, also makes it the only voter.
///
/// `update_options` can change the stored options before they are written back.
pub fn run(
    directory: &Path,
    accepts_loss: bool,
    update_options: impl FnOnce(StoredOptions) -> io::Result<StoredOptions>,
    out: &mut impl Write,
) -> Result<ExitCode, ServeError> {
    let stored = StoredOptions::read(directory)?.filter(|stored| stored.has_run);
    let mut stored = stored.ok_or_else(|| SetupError::NothingToRecover(directory.to_owned()))?;
    let options = stored.server_options()?;
    let recovery = Recovery::open(&options, &directory.join(DATA_FOLDER))
        .map_err(|error| ServerRunError::NotStarted(Box::new(error)))?;

    let id = stored.id;
    describe_folder(&recovery, id, out)?;
    if !accepts_loss {
        writeln!(out, "\nNothing was changed. {}", advise_on_recovery(&recovery))?;
        return Ok(ExitCode::SUCCESS);
    }
    if is_log_empty(&recovery) {
        writeln!(
            out,
            "Warning: the new cluster has no keys. Servers with data must not join it."
        )?;
    }

    // Found a new cluster from the data of this server. Its log begins beyond the old ETags.
    recovery
        .found_cluster_beyond(Store::new(watch::Sender::default()), Store::end_of_tags)
        .map_err(recovery_error)?;
    stored.origin = MemberOrigin::Founded(vec![id]);
    stored.may_be_copy = true;
    let mut stored = update_options(stored)?;
    stored.peers.clear();
    stored.write(directory)?;
    writeln!(
        out,
        "{id} is now the only voter. Start it without --recover, and let new servers --join it."
    )?;
    Ok(ExitCode::SUCCESS)
}

fn is_log_empty(recovery: &Recovery) -> bool {
    recovery.last().index == LogIndex::GENESIS
}

fn describe_folder(recovery: &Recovery, id: NodeId, out: &mut impl Write) -> io::Result<()> {
    let last = recovery.last();
    write!(out, "{id} is a member of {}. ", recovery.configuration())?;
    if is_log_empty(recovery) {
        writeln!(out, "Its log is empty.")?;
    } else {
        writeln!(
            out,
            "Its last entry has term {} and index {}.",
            last.term, last.index
        )?;
    }

    if let Some(alarm) = recovery.alarm() {
        writeln!(out, "\n{id} has an alarm: {alarm}.")?;
    }
    Ok(())
}

/// Returns the steps that the operator should take next.
fn advise_on_recovery(recovery: &Recovery) -> &'static str {
    if is_log_empty(recovery) {
        "This folder has no data to recover. Use --recover on a server that still has its log."
    } else if recovery.alarm().is_some() {
        // The contradicting servers have the higher term, so the usual rule would choose one of them.
        "To keep the data of this server:\n\
         1. Stop all other servers, and copy their folders. Writes that only they have will be lost.\n\
         2. Make sure that they never start again from those folders. They would form a second cluster.\n\
         3. Add --accept-data-loss here.\n\
         4. Start this server, and let all others join again with empty folders."
    } else {
        "Recover only if the majority of the voters is permanently lost:\n\
         1. Do this on all servers that are left. If one has an alarm, follow its advice. Otherwise choose\n   \
         the one whose last entry has the highest term, and of these the highest index.\n\
         2. Make sure that the lost servers never start again. They would form a second cluster.\n\
         3. On the chosen server, add --accept-data-loss. Writes that it does not have are lost.\n\
         4. Start it, and let all others join again with empty folders."
    }
}
