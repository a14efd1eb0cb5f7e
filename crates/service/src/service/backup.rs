//! Backups of a running cluster.
//!
//! A file has the line `raft-play backup 1`, the log index of its state in 8 bytes, a snapshot of the
//! [`Store`], and the CRC-32C of all that in 4 bytes. Numbers are big-endian.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;
use std::sync::Arc;

use axum::body::Body;
use axum::extract::State;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use futures_util::{StreamExt, stream};
use raft_consensus::types::LogIndex;
use raft_server::machine::StateMachine;
use raft_server::{AskError, Client};
use tokio::sync::{OwnedSemaphorePermit, watch};

use super::failure::RequestError;
use super::http::HandlerState;
use super::keys::ReadConsistencyLevel;
use super::store::{InternalStoreQuery, Store};

const MAGIC: &str = "raft-play backup ";
const VERSION: u32 = 1;
/// Maximum number of bytes that are read as the line with [`MAGIC`] and the version.
const FIRST_LINE_LIMIT: u64 = 32;

/// A backup on its way to a client. The store keeps its state until this is dropped.
struct BackupDownload {
    server: Client,
    /// The checksum so far, or `None` when it was sent.
    checksum: Option<u32>,
    /// Held because a server sends only one backup at a time.
    _permit: OwnedSemaphorePermit,
}

impl BackupDownload {
    /// Returns the next part of the snapshot, then the checksum, then `None`.
    async fn next_part(mut self) -> Result<Option<(Bytes, Self)>, AskError> {
        let Some(checksum) = self.checksum.take() else {
            return Ok(None);
        };
        let part = self
            .server
            .read_local(InternalStoreQuery::BackupPart.encode())
            .await?
            .answer;
        if part.is_empty() {
            // The snapshot is complete. `self.checksum` stays `None`, so the next call ends the stream.
            return Ok(Some((Bytes::copy_from_slice(&checksum.to_be_bytes()), self)));
        }
        self.checksum = Some(crc32c::crc32c_append(checksum, &part));
        Ok(Some((part, self)))
    }
}

impl Drop for BackupDownload {
    fn drop(&mut self) {
        drop(self.server.read_local(InternalStoreQuery::EndBackup.encode()));
    }
}

/// Handles `GET /backup`.
pub(super) async fn handle_backup_download(
    State(state): State<Arc<HandlerState>>,
) -> Result<Response, RequestError> {
    // Only this read asks the leader. The queries of the backup are local reads, because those keep their
    // order even if a client gives up. A server with an alarm can't follow the leader, and may have the only
    // copy of its data.
    if state.server.health().contradicting_leader.is_none() {
        state.server.read("").await?;
    }

    let busy = |_| RequestError::unavailable("this server is sending another backup; try again later");
    // Create the download first: dropping it ends the backup, also if the next query fails.
    let mut download = BackupDownload {
        server: state.server.clone(),
        checksum: None,
        _permit: Arc::clone(&state.backups).try_acquire_owned().map_err(busy)?,
    };
    let (index, ()) = state
        .run_internal_query(InternalStoreQuery::BeginBackup, ReadConsistencyLevel::Local)
        .await?;

    let header = [
        format!("{MAGIC}{VERSION}\n").as_bytes(),
        &index.number().to_be_bytes(),
    ]
    .concat();
    download.checksum = Some(crc32c::crc32c(&header));
    let parts =
        stream::iter([Ok(header.into())]).chain(stream::try_unfold(download, BackupDownload::next_part));
    Ok((
        [(CONTENT_TYPE, "application/octet-stream")],
        Body::from_stream(parts),
    )
        .into_response())
}

/// Returns the store in a backup, and its log index.
pub(crate) fn read_backup(path: &Path) -> io::Result<(Store, LogIndex)> {
    let mut file = File::open(path)?;
    // The checksum covers everything except its own 4 bytes at the end.
    let mut checksum_reader =
        crc32c::Crc32cReader::new((&file).take(file.metadata()?.len().saturating_sub(4)));
    let mut content = BufReader::new(&mut checksum_reader);

    let mut first_line = Vec::new();
    content
        .by_ref()
        .take(FIRST_LINE_LIMIT)
        .read_until(b'\n', &mut first_line)?;
    let version = String::from_utf8_lossy(&first_line)
        .trim_end()
        .strip_prefix(MAGIC)
        .map(str::parse);
    match version {
        Some(Ok(VERSION)) => {}
        Some(Ok(found)) => {
            return Err(io::Error::other(format!(
                "backup version {found}, but this program reads up to {VERSION}. Use a newer raft-play"
            )));
        }
        Some(Err(_)) | None => {
            return Err(io::Error::other(
                "this is not a backup. Download one from http://SERVER/backup",
            ));
        }
    }

    let mut store = Store::new(watch::Sender::default());
    let mut index = [0; 8];
    let is_parsed = content.read_exact(&mut index).is_ok() && store.restore(&mut content).is_ok();
    let checksum = checksum_reader.crc32c();
    let mut stored_checksum = [0; 4];
    file.read_exact(&mut stored_checksum)?;
    if !is_parsed || checksum != u32::from_be_bytes(stored_checksum) {
        return Err(io::Error::other(
            "this backup is damaged or incomplete. Use another one",
        ));
    }
    Ok((store, LogIndex::new(u64::from_be_bytes(index))))
}
