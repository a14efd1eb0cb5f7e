//! Texts for membership changes (§6, thesis chapter 4).

use std::time::Duration;

use raft_consensus::types::{Configuration, LogIndex};
use raft_consensus::{CatchUpVerdict, ChangeCause, ChangeRefusal, Rule};

use super::line_draft::LineDraft;
use super::{duration, nodes};
use crate::explain::narrator::Wording;
use crate::playground::names::released_texts::configuration_with_names;
use crate::playground::names::{ServerName, ServerNames};

pub(crate) fn appended(
    wording: Wording<'_>,
    own: ServerName<'_>,
    index: LogIndex,
    before: &Configuration,
    after: &Configuration,
    cause: ChangeCause,
) -> LineDraft {
    let (brief, why) = match cause {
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
            format!("{} has caught up", own.names.of(id)),
        ),
    };

    let needed = needed(own.names, after);
    let members = in_words(own.names, after);
    let change = wording.change(Some(before), after);
    let before = listed(wording, before);
    let after = listed(wording, after);
    LineDraft::turn(own, format!("{own} appends entry {index}: {change}"))
        .long(format!(
            "{own} appends entry {index}, a new configuration with {members}{brief}"
        ))
        .rule(Rule::ConfigurationAtAppend)
        .value(format!("before: {before}"))
        .value(format!("from now on: {after}"))
        .value(why)
        .value(format!("needed: {needed}"))
        .otherwise("If it is truncated before it is committed, the previous configuration is valid again.")
        .about(index)
}

fn listed(wording: Wording<'_>, configuration: &Configuration) -> String {
    if wording.has_words {
        in_words(wording.names, configuration)
    } else {
        configuration_with_names(configuration, wording.names)
    }
}

/// Names the members with their roles: `voters S1 S2, and non-voting S3`.
fn in_words(names: &ServerNames, configuration: &Configuration) -> String {
    let voters: Vec<String> = configuration
        .electorates()
        .map(|voters| nodes(names, voters))
        .collect();
    let voters = match &voters[..] {
        [new, old] => format!("old voters {old} and new voters {new}"),
        all => format!("voters {}", all.concat()),
    };

    let learners = &configuration.members() - &configuration.all_voters();
    if learners.is_empty() {
        return voters;
    }
    format!("{voters}, and non-voting {}", nodes(names, &learners))
}

/// Formats the required majorities: `2 of S1 S2 S3`, or `2 of S2 S3 S4 and 2 of S1 S2 S3`.
pub(crate) fn needed(names: &ServerNames, configuration: &Configuration) -> String {
    let shares: Vec<String> = configuration
        .electorates()
        .map(|voters| {
            format!(
                "{} of {}",
                raft_consensus::types::majority_of(voters),
                nodes(names, voters)
            )
        })
        .collect();
    shares.join(" and ")
}

pub(crate) fn changed(
    wording: Wording<'_>,
    own: ServerName<'_>,
    before: &Configuration,
    after: &Configuration,
) -> LineDraft {
    let place = if after.is_voter(own.id) {
        "a voter"
    } else if after.is_member(own.id) {
        "a learner"
    } else {
        "not a member"
    };

    let needed = needed(own.names, after);
    let members = in_words(own.names, after);
    let before = listed(wording, before);
    let short = if wording.has_words {
        format!("{own} changes its list of members")
    } else {
        format!("{own} uses {} now", listed(wording, after))
    };
    LineDraft::step(own, short)
        .long(format!("{own} now uses the configuration with {members}. It is {place}"))
        .rule(Rule::ConfigurationAtAppend)
        .value(format!("before: {before}"))
        .value(format!("needed: {needed}"))
        .otherwise("It does not wait until the entry is committed. Otherwise two majorities could decide independently.")
}

pub(crate) fn refused(own: ServerName<'_>, reason: ChangeRefusal) -> LineDraft {
    let why = own.names.replace_usual_names(&reason.to_string());
    let draft = LineDraft::step(own, format!("{own} refuses the change: {why}")).value(why.clone());
    match reason {
        ChangeRefusal::NothingCommitted { .. } => draft.rule(Rule::OwnTermCommitBeforeChange).otherwise(
            "Without this rule, a leader that was cut off could return and win with its own change.",
        ),
        ChangeRefusal::NotAnswering { .. } | ChangeRefusal::LagsBehind { .. } => draft
            .long(format!(
                "{own} refuses the change: {why}. Add `force` to do it anyway"
            ))
            .because(
                "A server becomes a voter once it has caught up. Before that it would raise the majority, but could not help to reach it",
                "thesis §4.2.1",
            )
            .otherwise("With `force`, the change is made, but the cluster may be unable to commit anything."),
        ChangeRefusal::NotLeader { .. }
        | ChangeRefusal::Transferring { .. }
        | ChangeRefusal::UnderWay { .. }
        | ChangeRefusal::NoSuchServer(_)
        | ChangeRefusal::NothingToChange
        | ChangeRefusal::NoVoters
        | ChangeRefusal::TwoPlaces(_)
        | ChangeRefusal::NoMoreIds => draft.because(
            "Only a leader changes the configuration, one change at a time",
            "§6, thesis §4.1",
        ),
    }
}

pub(crate) fn removed_itself(own: ServerName<'_>, index: LogIndex) -> LineDraft {
    LineDraft::turn(own, format!("{own} steps down: no longer a voter"))
        .long(format!(
            "{own} steps down: it is no longer a voter, now that entry {index} is committed"
        ))
        .because(
            "A leader that is not a voter in the new configuration steps down once that is committed",
            "§6",
        )
        .value(format!("the configuration without {own}'s vote: entry {index}"))
        .otherwise("Until then it was still the leader, but did not count its own copy.")
        .about(index)
}

pub(crate) fn caught_up(
    own: ServerName<'_>,
    learner: ServerName<'_>,
    round: u32,
    took_nanos: u64,
    verdict: CatchUpVerdict,
) -> LineDraft {
    let took = duration(Duration::from_millis(took_nanos / 1_000_000));
    let judged = match verdict {
        CatchUpVerdict::Quick => "fast enough to become a voter",
        CatchUpVerdict::Slow => "too slow to become a voter yet",
    };
    LineDraft::step(own, format!("{learner} catches up, round {round}: {took}"))
        .long(format!("{learner} caught up with {own}'s log in {took}. That is {judged}"))
        .because(
            "A new server receives the log in rounds. It can vote once a round takes less than an election timeout",
            "thesis §4.2.1",
        )
        .value(format!("round {round} took {took}"))
        .otherwise("A new voter with an empty log could block commits for a long time.")
}
