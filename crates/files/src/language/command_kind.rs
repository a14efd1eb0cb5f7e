//! Kinds of the user's actions, as in the condition `you crash`.

use std::fmt;
use std::str::FromStr;

use raft_consensus::ReadWay;
use raft_play_syntax::nearest::nearest;
use raft_simulator::playground::Command;

use crate::language::{ClusterCommandSpec, find_verb_by_name, verbs};

/// Defines [`CommandKind`] together with the list of its variants and their names.
macro_rules! command_kinds {
    ($($(#[$doc:meta])* $name:ident = $word:literal,)*) => {
        /// A kind of command that conditions and tasks can name.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
        pub enum CommandKind {
            $($(#[$doc])* $name,)*
        }

        impl CommandKind {
            /// All kinds.
            pub const ALL: &[Self] = &[$(Self::$name,)*];

            /// Returns the name that conditions and tasks use for this kind, e.g. `crash`.
            pub fn word(self) -> &'static str {
                match self {
                    $(Self::$name => $word,)*
                }
            }
        }
    };
}

command_kinds! {
    /// Propose a command, or start a workload.
    Propose = "propose",
    /// Repeat the last command.
    Retry = "retry",
    /// Open or close a session.
    Session = "session",
    /// Read.
    Read = "read",
    /// Crash a node or cut its power.
    Crash = "crash",
    /// Restart a node.
    Restart = "restart",
    /// Freeze a node.
    Freeze = "freeze",
    /// Thaw a node.
    Thaw = "thaw",
    /// Change a timer, or execute a scheduled event now.
    Time = "time",
    /// Partition the network.
    Partition = "partition",
    /// Cut a link, or remove a route.
    Cut = "cut",
    /// Restore one link or all of them.
    Heal = "heal",
    /// Drop a message.
    Drop = "drop",
    /// Hold a message.
    Hold = "hold",
    /// Release a held message, or deliver a message now.
    Deliver = "deliver",
    /// Duplicate a message.
    Duplicate = "duplicate",
    /// Let a server join.
    Join = "join",
    /// Change the configuration in another way.
    Reconfigure = "reconfigure",
    /// Transfer the leadership.
    Transfer = "transfer",
    /// Take a snapshot, or change when snapshots are taken.
    Compact = "compact",
    /// Break a rule.
    Break = "break",
    /// Restore a rule.
    Keep = "keep",
    /// Change the settings of links.
    Link = "link",
    /// Change the speed of a disk, or make it fail.
    Disk = "disk",
    /// Make a clock run fast or slow.
    Drift = "drift",
    /// Turn PreVote, CheckQuorum or leases on or off.
    Protect = "protect",
    /// Change another setting.
    Set = "set",
    /// Wipe a node's disk.
    Wipe = "wipe",
    /// Read a node's own state, without any check that it is current.
    LocalRead = "local-read",
    /// Give one node its own election timeouts.
    ServerTimeout = "server-timeout",
}

impl CommandKind {
    /// Returns the kind of the verb that gives a command of this kind. A local read has no verb of
    /// its own, but is a form of `read`.
    #[must_use]
    pub const fn to_verb_kind(self) -> Self {
        match self {
            Self::LocalRead => Self::Read,
            Self::ServerTimeout => Self::Set,
            kind => kind,
        }
    }

    /// True if a condition that names this kind also means `other`. `you read` includes local reads.
    pub(crate) fn includes(self, other: Self) -> bool {
        self == other || self == other.to_verb_kind()
    }

    /// Returns the usage of a kind that is only a form of a verb, e.g. `read KEY locally`.
    pub const fn usage_of_form(self) -> Option<&'static str> {
        match self {
            Self::LocalRead => Some("read KEY locally"),
            Self::ServerTimeout => Some("election-timeout N SPAN"),
            _ => None,
        }
    }

    /// Returns the most familiar verb of this kind, e.g. `latency` for [`Self::Link`].
    pub(crate) fn typical_verb(self) -> &'static str {
        match self {
            Self::Time => "elect",
            Self::Link => "latency",
            Self::Protect => "prevote",
            Self::Set => "election-timeout",
            kind => kind.word(),
        }
    }

    /// Returns the kind of a command.
    pub fn of(command: &Command) -> Self {
        match command {
            Command::Propose { .. } | Command::ProposeIn { .. } | Command::Load(_) => Self::Propose,
            Command::Retry { .. } => Self::Retry,
            Command::OpenSession { .. } | Command::CloseSession { .. } => Self::Session,
            Command::Read {
                way: ReadWay::Local, ..
            } => Self::LocalRead,
            Command::Read { .. } => Self::Read,
            Command::Crash(_) | Command::CutPower(_) | Command::Tear(_) => Self::Crash,
            Command::Restart(_) => Self::Restart,
            Command::ReplaceDisk { .. } => Self::Wipe,
            Command::Freeze(_) => Self::Freeze,
            Command::Thaw(_) => Self::Thaw,
            Command::FireTimer(_)
            | Command::TieTimers(_)
            | Command::SpreadTimers
            | Command::FinishWrite(_)
            | Command::FinishSnapshot(_)
            | Command::GossipNow(_) => Self::Time,
            Command::Partition(_) => Self::Partition,
            Command::CutOnly(_)
            | Command::Cut { .. }
            | Command::CutOneWay { .. }
            | Command::LoseRoute { .. } => Self::Cut,
            Command::Mend { .. } | Command::MendOneWay { .. } | Command::Heal => Self::Heal,
            Command::Drop(_) => Self::Drop,
            Command::Hold(_) => Self::Hold,
            Command::Release(_) | Command::Deliver(_) => Self::Deliver,
            Command::Duplicate(_) => Self::Duplicate,
            Command::Join | Command::JoinVia(_) => Self::Join,
            Command::Promote(_)
            | Command::ForcePromote(_)
            | Command::Demote(_)
            | Command::Remove(_)
            | Command::Reconfigure { .. }
            | Command::ForceReconfigure { .. } => Self::Reconfigure,
            Command::Transfer(_) => Self::Transfer,
            Command::Via { command, .. } => Self::of(command),
            Command::Snapshot(_) | Command::Compact { .. } => Self::Compact,
            Command::Break(_) => Self::Break,
            Command::Keep(_) => Self::Keep,
            Command::Link { .. } => Self::Link,
            Command::Disk { .. } | Command::DiskFault { .. } => Self::Disk,
            Command::Drift { .. } => Self::Drift,
            Command::PreVote(_) | Command::CheckQuorum(_) | Command::Lease(_) => Self::Protect,
            Command::ServerTimeout { .. } => Self::ServerTimeout,
            Command::ElectionTimeout { .. }
            | Command::Heartbeat { .. }
            | Command::Batch { .. }
            | Command::UncommittedLimit { .. }
            | Command::Chunk { .. }
            | Command::AutoPromote(_)
            | Command::Reroute(_)
            | Command::Gossip(_)
            | Command::Readdress(_)
            | Command::Manual(_) => Self::Set,
        }
    }
}

impl FromStr for CommandKind {
    type Err = String;

    /// Parses the name of a kind, e.g. `crash`, or any verb of that kind, e.g. `cut-power`.
    fn from_str(text: &str) -> Result<Self, String> {
        if let Some(kind) = Self::ALL.iter().find(|kind| kind.word() == text) {
            return Ok(*kind);
        }
        if let Some(verb) = find_verb_by_name(text) {
            return Ok(verb.kind);
        }
        Err(format_unknown_kind_error(text))
    }
}

/// Returns e.g. ``Unknown action `crsh`. Did you mean `crash`? Actions: propose, retry, …``.
fn format_unknown_kind_error(text: &str) -> String {
    const QUOTED_CHARACTERS: usize = 24;

    let excerpt: String = text
        .chars()
        .take(QUOTED_CHARACTERS)
        .filter(|character| !character.is_control())
        .collect();

    let typical_verbs: Vec<&str> = CommandKind::ALL.iter().map(|kind| kind.typical_verb()).collect();
    let all_verb_names = verbs().flat_map(ClusterCommandSpec::names);
    let candidates = typical_verbs.iter().copied().chain(all_verb_names);
    let hint = match nearest(&excerpt, candidates) {
        Some(suggestion) => format!(" Did you mean `{suggestion}`?"),
        None => String::new(),
    };

    format!(
        "Unknown action `{excerpt}`.{hint} Actions: {}",
        typical_verbs.join(", ")
    )
}

impl fmt::Display for CommandKind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.word())
    }
}
