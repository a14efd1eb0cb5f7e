//! The stages of the lab: what a program must do in which situation.

mod elections;
mod logs;
mod safety;

use raft_simulator::playground::StepRule;

/// The latest revision of the lab. Adding a situation requires a new revision, so that a course can
/// keep its scoring fixed.
pub const LATEST_REVISION: u8 = 4;

/// A part of Raft that can be tested before the later parts are implemented.
pub struct LabStage {
    pub title: &'static str,
    /// What the student must implement in this stage.
    pub task: &'static str,
    pub situations: &'static [LabTestSituation],
    /// Number of additional runs with random faults.
    pub random_runs: u64,
}

/// A scripted test case: commands for a cluster, and the facts that must hold as a result.
pub struct LabTestSituation {
    /// Behaviour of a correct program.
    pub expected: &'static str,
    /// The first revision of the lab that has this situation.
    pub since_revision: u8,
    /// The rule of the paper that this situation tests.
    pub rule: &'static str,
    /// Number of servers.
    pub nodes: u64,
    /// The only server that runs the student's program. The others run the built-in Raft.
    /// `None` means that all servers run the program.
    pub server: Option<u64>,
    /// The commands of a [`Script`](raft_play_files::save::script::Script).
    pub commands: &'static str,
    /// Pairs of a time in milliseconds and a condition that must hold at that time, sorted by time.
    /// The run ends after the last one.
    pub(crate) facts: &'static [(u64, &'static str)],
}

/// All stages, in order. Stage numbers start at 1.
///
/// The situations allow every behaviour that the paper allows. For example, a server may ignore
/// candidates while it has a leader (§6). So before a `FireTimer`, the situations restart the
/// voters that have heard from a leader, which makes them forget that leader.
pub const STAGES: &[LabStage] = &[
    elections::VOTE_STAGE,
    elections::ELECT_STAGE,
    elections::KEEP_LEADER_STAGE,
    logs::REPLICATE_STAGE,
    logs::REPAIR_STAGE,
    logs::PERSISTENCE_STAGE,
    safety::COMMIT_STAGE,
    safety::SNAPSHOT_STAGE,
];

/// Returns the number of the first stage that a program fails if it breaks `rule`.
pub fn first_stage_enforcing(rule: StepRule) -> usize {
    use StepRule as Rule;
    match rule {
        Rule::TermIncreases | Rule::VoteOnce | Rule::RecordVote | Rule::ResetVote | Rule::GrantVote => 1,
        Rule::IncrementTerm | Rule::VoteForSelf | Rule::MajorityOfVotes | Rule::RunElectionTimer => 2,
        Rule::AdoptHigherTerm
        | Rule::RefuseOldTerm
        | Rule::FollowLeader
        | Rule::RestartTimer
        | Rule::RunHeartbeatTimer => 3,
        Rule::OnlyLeadersAppend | Rule::EntriesOfOwnTerm | Rule::LeaderAppendOnly | Rule::CommitMajority => 4,
        Rule::ConsistencyCheck
        | Rule::AcceptMatching
        | Rule::DeleteOnlyConflicts
        | Rule::StoreEntries
        | Rule::DecreaseNextIndex
        | Rule::RequestMatchesLog => 5,
        Rule::SaveBeforeSending => 6,
        Rule::UpToDateCheck | Rule::CommitWithinRequest | Rule::CommitIncreases | Rule::CommitOwnTerm => 7,
    }
}
