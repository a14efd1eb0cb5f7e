//! The Raft consensus algorithm.
//!
//! A Raft cluster keeps the same log of commands on several servers. Each server applies the log to
//! its state machine, so all state machines go through the same states. The cluster works as long
//! as a majority of its servers works.
//!
//! The code follows Figure 2 of the [paper]. Section numbers (§) refer to the paper,
//! and "thesis" refers to Ongaro's [dissertation].
//!
//! [`Raft`] is one server, as a state machine without side effects. It uses no clock, no random
//! numbers, no threads, no network and no files. The program around it, the *host*, provides them.
//! So the same inputs always give the same outputs, and a test or simulation can control everything
//! that happens.
//!
//! # One step
//!
//! 1. The host passes an [`Input`] to [`Raft::absorb`]: a message, an elapsed timer, a client request, or
//!    proof that a write is durable.
//! 2. The server changes its [`State`] and reports what happened, and why, as [`Event`]s.
//! 3. [`Raft::flush`] fills an [`Output`]: at most one write to disk, messages, timer changes, the new
//!    commit index, and answers to clients. One flush can follow several inputs.
//! 4. The host starts the write. It sends each message when the data that the message depends on is
//!    durable. The types in [`durable`] make it impossible to send it earlier.
//! 5. The host applies the committed entries to the state machine.
//!
//! This program is the host of a cluster with a single server. The server elects itself and commits a
//! command. [`Raft::step`] combines `absorb` and `flush`, and `settings` is a [`Settings`] value:
//!
//! ```
//! use std::collections::VecDeque;
//!
//! use raft_consensus::durable::{Driver, Metadata};
//! use raft_consensus::{Input, Log, Output, Raft, State, NoopObserver};
//! # use raft_consensus::{Limits, Protections, RuleSet, Settings};
//! use raft_consensus::memory::MemoryStore;
//! use raft_consensus::types::{
//!     ClientRequest, Configuration, Entries, Incarnation, LocalTime, LogIndex, NodeId, ProposalId,
//! };
//!
//! let (id, incarnation) = (NodeId::new(1), Incarnation::new(1));
//! # let settings = Settings {
//! #     id,
//! #     incarnation,
//! #     started: LocalTime::default(),
//! #     election_timeout: std::time::Duration::from_millis(150),
//! #     protections: Protections::default(),
//! #     auto_promote: false,
//! #     reroute: false,
//! #     drift_ppm: 0,
//! #     limits: Limits::default(),
//! #     rules: RuleSet::default(),
//! # };
//! let log = Log::of(Configuration::of_voters([id]), Entries::empty(LogIndex::new(1)));
//! let mut raft = Raft::start(settings, State::recovered(Metadata::default(), log, None))?;
//! let (mut driver, _) = Driver::new(MemoryStore, id, incarnation);
//!
//! let proposal = Input::Request {
//!     id: ProposalId::new(1),
//!     request: ClientRequest::Propose("x=1".into()),
//! };
//! let mut inputs = VecDeque::from([Input::ElectionTimeout, proposal]);
//! let mut output = Output::default();
//! while let Some(input) = inputs.pop_front() {
//!     raft.step(LocalTime::default(), input, &mut NoopObserver, &mut output);
//!     if let Some(write) = &output.write {
//!         let finished = driver.begin(write)?.sync();
//!         if let Some(proof) = driver.complete(finished)? {
//!             inputs.push_front(Input::Durable(proof));
//!         }
//!     }
//!     assert!(output.messages.is_empty(), "there is no other server");
//! }
//! assert_eq!(raft.state().volatile.commit, LogIndex::new(2), "a no-op entry and the command");
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # Terminology
//!
//! - The *core* is [`Raft`], as opposed to its host.
//! - The *weight* of an entry is its approximate size in bytes. Limits use it.
//! - The *base* of a log is the position before its first entry.
//! - A *run* is a sequence of consecutive entries in shared memory: [`types::Entries`].
//! - A *round* is one heartbeat to each follower. Responses repeat its number.
//! - An *incarnation* is the time from one start of a server to the next.
//! - A *save* is a stored state of a simulated cluster.
//!
//! # Figure 2, rule by rule
//!
//! The private module `figure2` has the rules of Figure 2 in the paper's order, each with its reason. It
//! begins with a map from the paper's words to the code. Read it in `src/figure2.rs`.
//!
//! # Beyond Figure 2
//!
//! - **PreVote** (thesis §9.6): a server first asks whether it could win, so that it does not
//!   disturb a working leader. [`Raft::become_pre_candidate`], [`Raft::on_pre_vote_request`].
//! - **CheckQuorum**: a leader without a majority steps down (thesis §6.2), and servers that
//!   recently heard from a leader ignore other candidates (thesis §4.2.3). This also stops removed
//!   servers from disrupting the cluster. [`Raft::check_quorum`],
//!   [`Raft::reason_to_ignore_candidate`].
//! - **Leadership transfer** (thesis §3.10): the leader brings the target's log up to date and then
//!   asks it to start an election. [`Raft::on_leadership_transfer_request`], [`Raft::on_timeout_now`].
//! - **Membership changes** (§6, thesis chapter 4): servers join as learners. A change of several
//!   voters uses a joint configuration. [`Raft::on_reconfigure`],
//!   [`Raft::act_on_committed_configuration`].
//! - **Snapshots** (§7): a server replaces old log entries with a snapshot of its state machine, and
//!   sends it to followers that need these entries. [`Raft::snapshot_due`], [`Raft::on_snapshot_taken`],
//!   [`Raft::take_next_snapshot_chunk`], [`Raft::on_install_snapshot`].
//! - **Reads** (§8, thesis §6.4): through the log, with one round of heartbeats, or with a lease.
//!   [`Raft::on_read`].
//! - **Sessions** (§8, thesis §6.3): a command takes effect once, even if the client sends it
//!   again. The state machine stores the answers. This crate only appends the cluster time, by
//!   which sessions expire. [`Raft::append_cluster_time`].
//! - **Request forwarding** (thesis §6.2): followers forward client requests to the leader.
//!   [`Raft::on_client_request`], [`Raft::on_forward`].
//! - **Rules that can be disabled**: [`Rule`] names the rules that guarantee safety and progress.
//!   The playground can disable each of them, to show what goes wrong without it.
//!
//! [paper]: https://raft.github.io/raft.pdf
//! [dissertation]: https://github.com/ongardie/dissertation

#![expect(
    rustdoc::private_intra_doc_links,
    reason = "the links to the implementation work in `cargo doc --document-private-items`"
)]

mod batch;
pub mod durable;
mod event;
mod extensions;
mod figure2;
mod io;
mod log;
pub mod memory;
mod progress;
pub mod quorum;
mod raft;
mod rule;
mod settings;
mod state;
pub mod types;

pub use event::{
    CatchUpVerdict, ChangeCause, Event, IgnoreReason, IgnoredInput, NoopObserver, Observer, Quiet, RoleName,
    Tally, Verdict, VoteRefusal,
};
pub use extensions::forwarding::SeenRequests;
pub use extensions::snapshots::Compaction;
#[doc(hidden)]
pub use extensions::throttle::LogRoom;
pub use io::{Answer, Input, Output, TimerChange};
pub use log::Log;
pub use progress::{InFlight, InFlightLimit, LostData, Piece, Probe, Progress, ReplicationState, Sending};
pub use raft::Raft;
pub use rule::{Rule, RuleLabel, RuleSet};
pub use settings::{Limits, Protections, Settings};
pub use state::{
    Candidate, CatchUp, Confirmed, Durability, Follower, ForwardedRequest, Incoming, Leader, Lease,
    Persistent, PreCandidate, Reading, Role, State, StateError, Transfer, TransferStage, Volatile,
    WaitingRead,
};
pub use types::{ChangeRefusal, ProposalOutcome, ProposalRefusal, ReadWay, TransferRefusal};
