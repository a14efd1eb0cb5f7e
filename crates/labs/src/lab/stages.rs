//! The stages of the lab: what a program must do in which situation.

mod elections;
mod logs;
mod safety;

use raft_simulator::playground::StepRule;

/// The latest revision. A new situation needs a new one, so that a class can keep its scale.
pub const REVISION: u8 = 4;

/// A part of Raft, which can be tested without the later ones.
pub struct LabStage {
    pub title: &'static str,
    /// Abilities that the program needs.
    pub task: &'static str,
    pub situations: &'static [LabTestSituation],
    /// Number of additional runs with random faults.
    pub random_runs: u64,
}

/// Commands, and what must be true afterwards.
pub struct LabTestSituation {
    /// Behaviour of a correct program.
    pub expected: &'static str,
    /// The first revision of the lab that has this situation.
    pub since: u8,
    /// The rule of the paper that decides here.
    pub rule: &'static str,
    /// Number of servers.
    pub nodes: u64,
    /// The server that runs the program, among ours. `None` means that all servers run it.
    pub server: Option<u64>,
    /// The commands of a [`Script`](raft_play_files::save::script::Script).
    pub commands: &'static str,
    /// Facts that must be true at a time in milliseconds, in order of time. The last one ends the
    /// run.
    pub(crate) facts: &'static [(u64, &'static str)],
}

/// The stages.
///
/// The situations leave all freedom that the paper leaves. For example, a server may ignore candidates
/// while it has a leader (§6). So before `FireTimer`, the voters that have heard from a leader restart:
/// they forget it.
pub const STAGES: &[LabStage] = &[
    elections::VOTE,
    elections::ELECT,
    elections::KEEP,
    logs::REPLICATE,
    logs::REPAIR,
    logs::SURVIVE,
    safety::COMMIT,
    safety::SNAPSHOTS,
];

/// Returns the first stage that fails if a step breaks a rule.
pub fn stage_of(rule: StepRule) -> usize {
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
