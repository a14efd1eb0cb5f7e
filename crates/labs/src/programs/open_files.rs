//! The limit that open files set for the number of programs.

use std::num::NonZeroUsize;

use raft_play_system::process::allow_open_files;

/// Returns how many clusters of programs can run at once within the limit of open files, up to
/// `wanted`.
pub fn clusters_at_once(wanted: NonZeroUsize, nodes: u64) -> NonZeroUsize {
    const OWN_FILES: u64 = 16;
    // A process needs three files, and five more while it starts. The two pipes of the process that
    // it replaces can still be open.
    let per_cluster = 5 * nodes + 5;
    let needed = per_cluster
        .saturating_mul(wanted.get() as u64)
        .saturating_add(OWN_FILES);
    let possible = allow_open_files(needed).saturating_sub(OWN_FILES) / per_cluster;
    let possible = NonZeroUsize::new(usize::try_from(possible).unwrap_or(usize::MAX));
    possible.unwrap_or(NonZeroUsize::MIN).min(wanted)
}
