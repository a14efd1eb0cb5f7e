//! The simulator: nodes in a world with virtual time and a simulated network, disks and faults.
//!
//! The same seed and the same commands produce exactly the same run, message for message:
//!
//! - A random value is a pure function of the seed and of its event. No generator has a state.
//! - An election timeout depends on the server, the term, and how many timeouts it had in that term. A
//!   follower restarts its timer with the same length during a term.
//! - Events are ordered by time, then by the order in which they were scheduled. Saves keep both.
//! - The trace is hashed record by record. Two runs are equal if their hashes are. `TRACE_VERSION` is the
//!   version of the records.
//! - The checks are not part of the hash. Neither they nor the recording of the trace change a run. Both
//!   can be switched off, for example for benchmarks.
//! - Links keep the order of messages, like TCP, except for messages that are delayed on purpose. Cutting a
//!   link loses the messages on it.
//! - A disk performs one sync after the other.
//!
//! A message has a number that a replay assigns again. So dropping or holding it is a command like any
//! other. A held message keeps its remaining travel time until it is released.

#[cfg(any(test, feature = "proptest"))]
pub mod any;
mod any_machine;
mod choice;
pub(crate) mod clients;
mod clock;
mod cluster_view;
mod command;
pub(crate) mod data_dir;
mod disk_writes;
pub(crate) mod history;
mod host;
pub(crate) mod label;
mod load;
pub(crate) mod machine_vtable;
mod mirror;
pub(crate) mod names;
mod network;
pub(crate) mod panics;
mod program;
mod random;
mod record;
pub(crate) mod recording;
mod settings;
pub(crate) mod spacetime;
mod step_time;
pub(crate) mod timeline;
mod trace;
mod typed_world;
pub(crate) mod world;

pub use self::choice::Choice;
pub use self::clients::{BarEnd, ClientBar, ClientLane, ClientsVerdict, ClientsView};
pub use self::clock::Clock;
pub use self::cluster_view::{
    ClusterView, Condition, DiskView, MessageId, MessageView, NodeView, PeerView, Place, RoleView,
    SnapshotView, TimerView, Whereabouts,
};
pub use self::command::{Command, CommandError, TimedCommand};
pub use self::data_dir::{DataDirError, stored_nodes};
#[doc(hidden)]
pub use self::data_dir::{has_figure_2, is_data_dir, stored_nodes_of};
pub use self::disk_writes::{DiskRecords, Fate, WrittenBatch};
pub use self::host::HostKind;
#[doc(hidden)]
pub use self::label::begins_with_store_verb;
pub use self::load::Load;
#[doc(hidden)]
pub use self::machine_vtable::{InvalidCommandError, MachineVtable, WrongMachineError};
#[doc(hidden)]
pub use self::names::{ServerName, ServerNames, is_name};
pub use self::network::CLUSTER;
#[doc(hidden)]
pub use self::panics::{CaughtPanic, catch_panic, record_panic_if_caught};
pub use self::program::{
    Difference, EventId, MessageBody, Program, ProgramAnswer, ProgramClock, ProgramEvent, ProgramFailure,
    ProgramMessage, ProgramSource, ReportedState, Rpc, StepRule, TimedAnswer, WrongStep,
};
pub use self::record::{Handling, Loss, Record, Stop, TRACE_VERSION, Timer, TraceEvent};
#[doc(hidden)]
pub use self::recording::RecordedRaftMistake;
pub use self::recording::{
    Cause, RecordedMessage, RecordedPrint, RecordedServers, RecordedStep, Recording, Unknown,
};
pub use self::settings::{DiskFault, DiskSettings, LinkSettings, Settings, Span, Switch};
pub use self::spacetime::Spacetime;
pub use self::step_time::StepTime;
pub use self::timeline::{Branch, BranchId, Moment, PORTION, ReturnPoint, Rewind, Timeline};
pub use self::typed_world::World;
#[doc(hidden)]
pub use self::world::{
    AnswerVerdict, AppliedStateChange, StateComparisonSide, StateContents, StateMachineCheckCounts,
    StateMachineFinding,
};
pub use self::world::{
    Asked, AskingImage, BacklogImage, COUNT_MAX, Call, Calls, Checkpoint, ClientSession, Clients, ImageError,
    LastProposal, LinkImage, MessageImage, NODES_MAX, NodeImage, ProcessImage, RequestOutcome, Requests,
    Simulation, TimerImage, WorldError, WorldImage, WorldOptions, WriteImage,
};

pub use raft_server::node::ClientAnswer;
pub use raft_server::storage::simulated::FileContent;

pub use crate::explain::narrator::Narrator;
pub use crate::explain::story::{Made, Mark, StoryLine, Weight, Why};
pub use crate::explain::words::node_names;
