//! The table of the included scenes. A new scene needs its file `saves/NAME.ron`, and one line here.

use super::topic::About;

macro_rules! scenes {
    ($($name:literal, $topic:literal, $shows:literal;)+) => {
        /// The name and the text of each scene.
        pub(super) const TEXTS: &[(&str, &str)] = &[$(($name, crate::included!("saves/", $name, ".ron"))),+];
        /// The name and the description of each scene.
        pub(super) const DESCRIPTIONS: &[(&str, About)] =
            &[$(($name, About { topic: $topic, shows: $shows })),+];
    };
}

// The name, the topic, and what the scene shows. Lists have this order, so keep a topic together, and put
// easier scenes first.
scenes! {
    "five-nodes", "Elections", "Five new servers elect their first leader.";
    "election", "Elections", "An election, a commit, and a crash of the leader.";
    "one-node", "Elections", "One server is a majority of one.";
    "split-vote", "Elections", "Two timeouts at the same moment split the vote.";
    "minority-leader", "Partitions", "Two leaders in a network partition. Only one can commit.";
    "disruptive-server", "Partitions", "A high term deposes the leader. PreVote prevents it.";
    "one-way-link", "Partitions", "A leader hears nothing. CheckQuorum makes it step down.";
    "three-groups", "Partitions", "A partition without a majority has no leader.";
    "slow-network", "Partitions", "Messages take as long as the election timeout.";
    "partial-connectivity", "Partitions", "Only one server reaches a quorum.";
    "figure-7", "Logs", "Replication repairs six logs that are in conflict.";
    "figure-8", "Logs", "An entry on a majority is not committed, and is lost.";
    "lost-vote", "Disks", "A power failure before fsync gives a term two leaders.";
    "lost-entry", "Disks", "A power failure before fsync loses a committed entry.";
    "lost-disk", "Disks", "A wiped server loses a confirmed write. A new ID prevents it.";
    "stale-read", "Clients", "An old leader in a partition must not answer reads. Leases.";
    "duplicate-command", "Clients", "A retry is applied twice. Sessions prevent it.";
    "naive-swap", "Membership", "A configuration change without joint consensus.";
    "single-server-bug", "Membership", "A bug of configuration changes by one voter.";
    "behind-compaction", "Snapshots", "After log compaction, a follower needs a snapshot.";
}
