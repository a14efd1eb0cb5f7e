//! Texts for membership changes (§6, thesis chapter 4).

use raft_consensus::quorum::Threshold;
use raft_consensus::types::{Configuration, LogIndex};
use raft_consensus::{CatchUpVerdict, ChangeCause, ChangeRefusal, Rule};

use super::line_draft::LineDraft;
use super::{format_nanos, format_servers_or_count};
use crate::explain::narrator::Wording;
use crate::playground::names::{ServerName, ServerNames};

/// Describes that a leader appended a configuration entry: `S1 appends entry 5: add S6`.
pub(crate) fn describe_configuration_appended(
    wording: Wording<'_>,
    leader: ServerName<'_>,
    index: LogIndex,
    before: &Configuration,
    after: &Configuration,
    cause: ChangeCause,
    threshold: Threshold,
) -> LineDraft {
    let (long_form_suffix, justification) = match cause {
        ChangeCause::Proposal(_) if after.is_joint() => (
            ": joint consensus",
            "every decision needs both majorities for now".to_owned(),
        ),
        ChangeCause::Proposal(_) => ("", "every old majority overlaps every new one".to_owned()),
        ChangeCause::LeaveJoint => (
            ": end of joint consensus",
            "the joint configuration is committed".to_owned(),
        ),
        ChangeCause::CaughtUp(id) => (
            ": the learner has caught up",
            format!("{} has caught up", leader.names.of(id)),
        ),
    };

    let required_majorities = format_required_majorities(leader.names, after, threshold);
    let members = format_members_with_roles(leader.names, after);
    let change = wording.describe_membership_change(Some(before), after);
    let before = format_members_with_roles(leader.names, before);

    LineDraft::new_milestone(leader, format!("{leader} appends entry {index}: {change}"))
        .with_long_form(format!(
            "{leader} appends entry {index}, a new configuration with {members}{long_form_suffix}"
        ))
        .with_breakable_rule(Rule::ConfigurationAtAppend)
        .with_fact(format!("before: {before}"))
        .with_fact(format!("from now on: {members}"))
        .with_fact(justification)
        .with_fact(format!("needed: {required_majorities}"))
        .with_counterfactual(
            "If it is truncated before it is committed, the previous configuration is valid again.",
        )
        .with_entry_index(index)
}

/// Returns e.g. `voters S1 S2, and non-voting S3`, or `old voters S1 S2 and new voters S2 S3`.
fn format_members_with_roles(names: &ServerNames, configuration: &Configuration) -> String {
    let current_voters = format_servers_or_count(names, &configuration.voters);
    let voters = match &configuration.outgoing {
        Some(old_voters) => format!(
            "old voters {} and new voters {current_voters}",
            format_servers_or_count(names, old_voters)
        ),
        None => format!("voters {current_voters}"),
    };

    let learners = &configuration.members() - &configuration.all_voters();
    if learners.is_empty() {
        return voters;
    }
    format!(
        "{voters}, and non-voting {}",
        format_servers_or_count(names, &learners)
    )
}

/// Returns e.g. `2 of S1 S2 S3`, or `2 of S2 S3 S4 and 2 of S1 S2 S3` during joint consensus.
pub(crate) fn format_required_majorities(
    names: &ServerNames,
    configuration: &Configuration,
    threshold: Threshold,
) -> String {
    let majorities: Vec<String> = configuration
        .electorates()
        .map(|voters| {
            format!(
                "{} of {}",
                threshold.count_needed(voters.len()),
                format_servers_or_count(names, voters)
            )
        })
        .collect();
    majorities.join(" and ")
}

/// Describes that a follower switched to another configuration: `S2 changes its list of members`.
pub(crate) fn describe_configuration_changed(
    server: ServerName<'_>,
    before: &Configuration,
    after: &Configuration,
    threshold: Threshold,
) -> LineDraft {
    let new_status = if after.is_voter(server.id) {
        "a voter"
    } else if after.is_member(server.id) {
        "a learner"
    } else {
        "not a member"
    };

    let required_majorities = format_required_majorities(server.names, after, threshold);
    let members = format_members_with_roles(server.names, after);
    let before = format_members_with_roles(server.names, before);

    LineDraft::new_step(server, format!("{server} changes its list of members"))
        .with_long_form(format!(
            "{server} now uses the configuration with {members}. It is {new_status}"
        ))
        .with_breakable_rule(Rule::ConfigurationAtAppend)
        .with_fact(format!("before: {before}"))
        .with_fact(format!("needed: {required_majorities}"))
        .with_counterfactual(
            "It does not wait until the entry is committed. Otherwise two majorities could \
             decide independently.",
        )
}

/// Describes a refused membership change: `S1 refuses the change: `, followed by the reason.
pub(crate) fn describe_change_refused(server: ServerName<'_>, reason: ChangeRefusal) -> LineDraft {
    let explanation = server.names.replace_usual_names(&reason.to_string());
    let draft = LineDraft::new_step(server, format!("{server} refuses the change: {explanation}"))
        .with_fact(explanation.clone());

    match reason {
        ChangeRefusal::NothingCommitted { .. } => draft
            .with_breakable_rule(Rule::OwnTermCommitBeforeChange)
            .with_counterfactual(
                "Without this rule, a leader that was cut off could return and win with its own change.",
            ),
        ChangeRefusal::NotAnswering { .. } | ChangeRefusal::LagsBehind { .. } => draft
            .with_long_form(format!(
                "{server} refuses the change: {explanation}. Add `force` to do it anyway"
            ))
            .with_reason(
                "A server becomes a voter once it has caught up. Before that it would raise the \
                 majority, but could not help to reach it",
                "thesis §4.2.1",
            )
            .with_counterfactual(
                "With `force`, the change is made, but the cluster may be unable to commit anything.",
            ),
        ChangeRefusal::NotLeader { .. }
        | ChangeRefusal::Transferring { .. }
        | ChangeRefusal::UnderWay { .. }
        | ChangeRefusal::NoSuchServer(_)
        | ChangeRefusal::NothingToChange
        | ChangeRefusal::NoVoters
        | ChangeRefusal::TwoPlaces(_)
        | ChangeRefusal::NoMoreIds => draft.with_reason(
            "Only a leader changes the configuration, one change at a time",
            "§6, thesis §4.1",
        ),
    }
}

/// Describes that a leader committed a configuration, at `index`, in which it has no vote:
/// `S1 steps down: no longer a voter`.
pub(crate) fn describe_step_down_as_non_voter(leader: ServerName<'_>, index: LogIndex) -> LineDraft {
    LineDraft::new_milestone(leader, format!("{leader} steps down: no longer a voter"))
        .with_long_form(format!(
            "{leader} steps down: it is no longer a voter, now that entry {index} is committed"
        ))
        .with_reason(
            "A leader that is not a voter in the new configuration steps down once that is committed",
            "§6",
        )
        .with_fact(format!(
            "the configuration without {leader}'s vote: entry {index}"
        ))
        .with_counterfactual("Until then it was still the leader, but did not count its own copy.")
        .with_entry_index(index)
}

/// Describes that a learner finished a round of catching up: `S6 catches up, round 1: 20 ms`.
pub(crate) fn describe_catch_up_round(
    leader: ServerName<'_>,
    learner: ServerName<'_>,
    round: u32,
    elapsed_nanos: u64,
    verdict: CatchUpVerdict,
) -> LineDraft {
    let elapsed = format_nanos(elapsed_nanos);
    let assessment = match verdict {
        CatchUpVerdict::Quick => "fast enough to become a voter",
        CatchUpVerdict::Slow => "too slow to become a voter yet",
    };

    LineDraft::new_step(leader, format!("{learner} catches up, round {round}: {elapsed}"))
        .with_long_form(format!(
            "{learner} caught up with {leader}'s log in {elapsed}. That is {assessment}"
        ))
        .with_reason(
            "A new server receives the log in rounds. It can vote once a round takes less than \
             an election timeout",
            "thesis §4.2.1",
        )
        .with_fact(format!("round {round} took {elapsed}"))
        .with_counterfactual("A new voter with an empty log could block commits for a long time.")
}
