//! Limits the number of running programs, so that they don't run out of file descriptors.

use std::num::NonZeroUsize;

use raft_play_system::process::allow_open_files;

/// Open files that are reserved for raft-play itself.
const RESERVED_FILES: u64 = 16;
/// Open files for each server. Its process needs three, and the two pipes of the process that it
/// replaces can still be open.
const FILES_PER_SERVER: u64 = 5;
/// Additional open files that a process needs while it starts.
const FILES_DURING_SPAWN: u64 = 5;

/// Returns how many clusters of `nodes` programs can run in parallel, from 1 up to `wanted`. Tries
/// to raise the limit of open files as far as that needs.
pub fn raise_file_limit_and_fit_clusters(wanted: NonZeroUsize, nodes: u64) -> NonZeroUsize {
    let files_per_cluster = FILES_PER_SERVER * nodes + FILES_DURING_SPAWN;
    let needed_files = files_per_cluster
        .saturating_mul(wanted.get() as u64)
        .saturating_add(RESERVED_FILES);
    let allowed_files = allow_open_files(needed_files);

    let possible_clusters = allowed_files.saturating_sub(RESERVED_FILES) / files_per_cluster;
    let possible_clusters = usize::try_from(possible_clusters).unwrap_or(usize::MAX);
    NonZeroUsize::new(possible_clusters)
        .unwrap_or(NonZeroUsize::MIN)
        .min(wanted)
}
