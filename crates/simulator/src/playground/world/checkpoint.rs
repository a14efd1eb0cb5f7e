//! Checkpoints: copies of a world to which time travel can return exactly.
//!
//! A checkpoint contains a [`WorldImage`], as a save does. In addition it
//! contains the memory of the checks, the counts of requests, and the number of events executed at
//! its time.

use super::calls::Calls;
use super::checks::SafetyChecks;
use super::programs::ProgramsCheckpoint;
use super::{ImageError, Requests, Simulation, WorldImage};

/// A copy of a world. It contains no state machines. They are restored from snapshots and logs.
#[derive(Clone)]
pub struct Checkpoint {
    image: WorldImage,
    carried_out: u32,
    requests: Requests,
    checks: SafetyChecks,
    calls: Option<Calls>,
    programs: Option<ProgramsCheckpoint>,
}

/// Estimated size of the checkpoint of an empty world, in bytes.
const EMPTY_WORLD_BYTES: u64 = 8 * 1024;
/// Estimated size of a committed entry in the memory of the checks, in bytes. Entries that are
/// shared with other checkpoints do not count.
const CHECKED_ENTRY_BYTES: u64 = 128;
/// Estimated size of a file, in bytes. Checkpoints share unchanged pages, so only one or two pages
/// are usually new.
const FILE_BYTES: u64 = 12 * 1024;
/// Estimated size of an unsynced change to a file, or of a message, in bytes.
const CHANGE_BYTES: u64 = 256;
/// Estimated size of a recorded client request, in bytes. Requests that are shared with other
/// checkpoints do not count.
const CALL_BYTES: u64 = 256;

impl Checkpoint {
    /// Returns the estimated size in memory, in bytes.
    pub fn weight(&self) -> u64 {
        let files = self.image.nodes.iter().flat_map(|node| &node.disk.files);
        let files = files.map(|file| FILE_BYTES + file.unsynced.len() as u64 * CHANGE_BYTES);
        let messages = self.image.messages.len() as u64 * CHANGE_BYTES;
        let checked_entries = self.checks.entries_copied() as u64 * CHECKED_ENTRY_BYTES;
        let calls = self.calls.as_ref().map_or(0, |calls| calls.calls.copied() as u64) * CALL_BYTES;
        EMPTY_WORLD_BYTES + files.sum::<u64>() + messages + checked_entries + calls
    }
}

impl Simulation {
    /// Returns a copy of the current state. This does not change the run.
    ///
    /// # Errors
    ///
    /// If a node's disk has failed, and the node was not stopped yet.
    pub fn checkpoint(&mut self) -> Result<Checkpoint, ImageError> {
        Ok(Checkpoint {
            image: self.image_without_programs()?,
            carried_out: self.carried_out,
            requests: self.requests,
            checks: self.checks.clone(),
            calls: self.calls.clone(),
            programs: self.programs_checkpoint(),
        })
    }

    /// Restores a checkpoint of this world, from any of its branches. The files that mirror the
    /// nodes' disks follow. Uncollected records and problems are lost.
    ///
    /// # Errors
    ///
    /// If the checkpoint is invalid. The world is then unchanged.
    pub fn return_to(&mut self, checkpoint: &Checkpoint) -> Result<(), ImageError> {
        let image = checkpoint.image.clone();
        // Programs appear in the image as stopped nodes, even if they run, so such an image is not validated.
        let mut restored = match checkpoint.programs {
            Some(_) => Self::from_trusted_image(self.machine_vtable, image, self.host_kind)?,
            None => Self::from_image(self.machine_vtable, image, self.host_kind)?,
        };

        restored.carried_out = checkpoint.carried_out;
        restored.requests = checkpoint.requests;
        restored.checks = checkpoint.checks.clone();
        restored.calls.clone_from(&checkpoint.calls);
        restored.is_halted = checkpoint.image.is_halted;

        let mut previous = std::mem::replace(self, restored);
        if let Some(programs) = &checkpoint.programs {
            self.restore_programs(programs, std::mem::take(&mut previous.host.programs));
        }
        self.take_files_from(previous);
        Ok(())
    }

    /// Returns the number of records in the trace.
    pub fn happened(&self) -> u64 {
        self.trace.next_ordinal()
    }

    /// True if a violation has stopped time.
    pub fn is_halted(&self) -> bool {
        self.is_halted
    }
}
