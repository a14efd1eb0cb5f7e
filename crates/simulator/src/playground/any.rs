//! Test strategies for any command that a person or a script can give.

use proptest::prelude::*;
use raft_consensus::types::{NodeId, SerialNumber, SessionId};
use raft_consensus::{ReadWay, Rule};

// `strategies/src/lib.rs` includes this file too, and provides the same names.
use super::{Command, DiskFault, DiskSettings, FileContent, LinkSettings, Load, MessageId, Switch};

/// Returns a strategy for the IDs of 25 nodes.
pub fn any_node() -> impl Strategy<Value = NodeId> {
    (1..=25u64).prop_map(NodeId::new)
}

fn any_message_id() -> impl Strategy<Value = MessageId> {
    any::<u64>().prop_map(MessageId)
}

fn any_link_settings() -> impl Strategy<Value = LinkSettings> {
    let share = || 0..=1_000_000u32;
    (share(), share(), share(), share()).prop_map(
        |(loss_ppm, duplication_ppm, reordering_ppm, straggling_ppm)| LinkSettings {
            loss_ppm,
            duplication_ppm,
            reordering_ppm,
            straggling_ppm,
            ..LinkSettings::default()
        },
    )
}

fn any_disk_fault() -> impl Strategy<Value = DiskFault> {
    prop_oneof![
        Just(DiskFault::SyncsFail),
        any::<u64>().prop_map(DiskFault::Full),
        Just(DiskFault::Mended),
    ]
}

fn any_read_way() -> impl Strategy<Value = ReadWay> {
    proptest::sample::select(vec![ReadWay::Log, ReadWay::Index, ReadWay::Lease, ReadWay::Local])
}

fn any_switch() -> impl Strategy<Value = Switch> {
    proptest::sample::select(vec![Switch::Off, Switch::On])
}

fn any_reconfiguration() -> impl Strategy<Value = Command> {
    let nodes = || proptest::collection::vec(any_node(), 0..9);
    (nodes(), nodes(), any::<bool>()).prop_map(|(voters, learners, is_forced)| {
        if is_forced {
            Command::ForceReconfigure { voters, learners }
        } else {
            Command::Reconfigure { voters, learners }
        }
    })
}

/// Returns a strategy for any command, valid or not.
pub fn any_command() -> impl Strategy<Value = Command> {
    let via_node = (any_node(), any_direct_command().boxed()).prop_map(|(node, command)| {
        let command = Box::new(command);
        Command::Via { node, command }
    });
    prop_oneof![9 => any_direct_command().boxed(), 1 => via_node.boxed()]
}

/// Returns a strategy for any command except [`Command::Via`].
fn any_direct_command() -> impl Strategy<Value = Command> {
    let optional_node = || proptest::option::of(any_node());
    prop_oneof![
        (optional_node(), ".{0,40}").prop_map(|(to, command)| Command::Propose { to, command }),
        (optional_node(), 0..99_999u64).prop_map(|(to, timeout_ms)| Command::OpenSession { to, timeout_ms }),
        (optional_node(), 0..9u64).prop_map(|(to, session)| Command::CloseSession {
            to,
            session: SessionId::new(session),
        }),
        (optional_node(), 0..9u64, proptest::option::of(0..9u64), ".{0,40}").prop_map(
            |(to, session, serial, command)| Command::ProposeIn {
                to,
                session: SessionId::new(session),
                serial: serial.map(SerialNumber::new),
                command,
            }
        ),
        optional_node().prop_map(|to| Command::Retry { to }),
        any_node().prop_map(Command::Crash),
        any_node().prop_map(Command::CutPower),
        any_node().prop_map(Command::Tear),
        (any_node(), any_disk_fault()).prop_map(|(node, fault)| Command::DiskFault { node, fault }),
        any_node().prop_map(Command::Restart),
        any_node().prop_map(Command::wipe),
        (any_node(), any::<Vec<u8>>()).prop_map(|(node, bytes)| Command::ReplaceDisk {
            node,
            files: [("wal-0000000001.log".to_owned(), FileContent(bytes.into()))].into(),
        }),
        (any_node(), 0..99_999u64, 0..99_999u64).prop_map(|(node, min_ms, max_ms)| Command::ServerTimeout {
            node,
            min_ms,
            max_ms
        }),
        any_node().prop_map(Command::Freeze),
        any_node().prop_map(Command::Thaw),
        any_node().prop_map(Command::FireTimer),
        proptest::collection::vec(any_node(), 0..25).prop_map(Command::TieTimers),
        Just(Command::SpreadTimers),
        proptest::collection::vec(proptest::collection::vec(any_node(), 0..9), 0..9)
            .prop_map(Command::Partition),
        proptest::collection::vec((any_node(), any_node()), 0..9).prop_map(Command::CutOnly),
        (any_node(), any_node()).prop_map(|(from, to)| Command::Cut { from, to }),
        (any_node(), any_node()).prop_map(|(from, to)| Command::Mend { from, to }),
        (any_node(), any_node()).prop_map(|(from, to)| Command::CutOneWay { from, to }),
        (any_node(), any_node()).prop_map(|(from, to)| Command::MendOneWay { from, to }),
        Just(Command::Heal),
        (optional_node(), optional_node(), any_link_settings())
            .prop_map(|(from, to, settings)| Command::Link { from, to, settings }),
        optional_node().prop_map(|node| Command::Disk {
            node,
            settings: DiskSettings::default(),
        }),
        (any_node(), -999_999..999_999i32).prop_map(|(node, ppm)| Command::Drift { node, ppm }),
        (0..99_999u64, 0..99_999u64).prop_map(|(min_ms, max_ms)| Command::ElectionTimeout { min_ms, max_ms }),
        any::<u64>().prop_map(|every_ms| Command::Heartbeat { every_ms }),
        any::<u32>().prop_map(|entries| Command::Batch { entries }),
        any::<u64>().prop_map(|bytes| Command::UncommittedLimit { bytes }),
        any_node().prop_map(Command::Snapshot),
        (
            proptest::option::of(any::<u64>()),
            proptest::option::of(any::<u64>()),
            any::<u64>()
        )
            .prop_map(|(entries, bytes, keep)| Command::Compact { entries, bytes, keep }),
        any::<u64>().prop_map(|bytes| Command::Chunk { bytes }),
        any_node().prop_map(Command::Transfer),
        (optional_node(), ".{0,40}", any_read_way()).prop_map(|(at, query, way)| Command::Read {
            at,
            query,
            way
        }),
        any_switch().prop_map(Command::Lease),
        Just(Command::Join),
        any_node().prop_map(Command::JoinVia),
        any_switch().prop_map(Command::Gossip),
        (any_node(), any_node()).prop_map(|(at, of)| Command::LoseRoute { at, of }),
        any_node().prop_map(Command::Readdress),
        any_node().prop_map(Command::Promote),
        any_node().prop_map(Command::ForcePromote),
        any_node().prop_map(Command::Demote),
        any_node().prop_map(Command::Remove),
        any_reconfiguration(),
        any_switch().prop_map(Command::AutoPromote),
        any_switch().prop_map(Command::Reroute),
        any_switch().prop_map(Command::PreVote),
        any_switch().prop_map(Command::CheckQuorum),
        proptest::sample::select(Rule::whole_rules().collect::<Vec<_>>()).prop_map(Command::Break),
        proptest::sample::select(Rule::whole_rules().collect::<Vec<_>>()).prop_map(Command::Keep),
        any_message_id().prop_map(Command::Drop),
        any_message_id().prop_map(Command::Hold),
        any_message_id().prop_map(Command::Release),
        any_message_id().prop_map(Command::Deliver),
        any_message_id().prop_map(Command::Duplicate),
        any_switch().prop_map(Command::Manual),
        any_node().prop_map(Command::FinishWrite),
        any_node().prop_map(Command::FinishSnapshot),
        any_node().prop_map(Command::GossipNow),
        any_load().prop_map(Command::Load),
    ]
}

/// Returns a strategy for the workload setting. `None` stops the workload.
fn any_load() -> impl Strategy<Value = Option<Load>> {
    let load = (
        1..=20_u32,
        1..=5_u32,
        0..=100_u32,
        0..=100_u32,
        proptest::option::of(any_node()),
    );
    let load = load.prop_map(|(per_second, keys, skew, reads, at)| Load {
        per_second,
        keys,
        skew,
        reads,
        at,
    });
    proptest::option::of(load)
}
