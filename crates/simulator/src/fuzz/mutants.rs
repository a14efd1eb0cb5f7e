//! Mutation tests: the fuzzer must detect each broken whole rule within a limited number of seeds.

use raft_consensus::{Rule, RuleLabel, RuleSet};

use super::Workload;
use super::run::{Broken, Options, Run, run};

/// Returns the maximum number of seeds for detecting a broken rule. The numbers were measured from
/// five first seeds, and include a margin. The fuzzer can miss a broken [part](Rule::part_of) of a rule.
pub fn budget(rule: Rule) -> u64 {
    match rule {
        Rule::PersistVoteBeforeAnswering
        | Rule::PersistEntriesBeforeAcknowledging
        | Rule::LeaderCountsFlushedOnly
        | Rule::OneVotePerTerm
        | Rule::StepDownOnHigherTerm
        | Rule::SessionSerialCheck
        | Rule::SessionsInSnapshot => 100,
        Rule::UpToDateCheck
        | Rule::CheckPreviousEntry
        | Rule::TruncateOnlyOnConflict
        | Rule::NoopBeforeReads
        | Rule::ReadIndexQuorum
        | Rule::ConfigurationAtAppend
        | Rule::OwnTermCommitBeforeChange
        | Rule::JointNeedsBothMajorities
        | Rule::LearnersDoNotCount
        | Rule::SnapshotCarriesConfiguration
        | Rule::CommitWithinRequest
        | Rule::Majority => 400,
        Rule::CommitOwnTermOnly
        | Rule::PromiseRunOut
        | Rule::RestartedVoterQuiet
        | Rule::LeaseNeedsCheckQuorum
        | Rule::TransferEndsLease
        | Rule::LeaseStartsAtSending
        | Rule::LeaseAllowsForDrift
        | Rule::CheckQuorumRenewsLease
        | Rule::ReadStartsRound
        | Rule::IgnoreOldResponses
        | Rule::RefuseOnlyWithoutEffect
        | Rule::LastTermFirst
        | Rule::RefusalKeepsTimer
        | Rule::RefuseOldTerms
        | Rule::KeepVoteInTerm => 2_000,
    }
}

/// Breaks a rule, and returns the first run from `first_seed` on that fails. Returns `None` if no run
/// within the [`budget`] fails.
pub fn notice<M: Workload>(rule: Rule, first_seed: u64, options: &Options) -> Option<Run> {
    let options = Options {
        rules: RuleSet::sound().without(rule),
        ..options.clone()
    };
    let mut runs = (first_seed..first_seed + budget(rule)).map(|seed| run::<M>(seed, &options));
    runs.find(|run| run.failure.is_some())
}

/// True if the failure is of the kind that the rule prevents: a wrong result, or missing progress.
pub fn is_of_its_kind(rule: Rule, failure: Broken) -> bool {
    match rule.label() {
        RuleLabel::Safety => matches!(failure, Broken::Property(_) | Broken::Clients),
        RuleLabel::Liveness => matches!(failure, Broken::Liveness(_)),
    }
}
