//! Short descriptions of the contents of log entries. The log panes and the Story share them.

use raft_consensus::types::{Configuration, NodeId, Payload};

use crate::playground::names::ServerNames;

/// Names a membership change: `add S6`, or `old + new` and `new voters` for the start and the end
/// of joint consensus.
///
/// If `before` is unknown, or not exactly one server changes, lists the voters: `voters S3 S4`.
pub fn format_membership_change(
    before: Option<&Configuration>,
    after: &Configuration,
    names: &ServerNames,
) -> String {
    if after.is_joint() {
        return "old + new".to_owned();
    }

    let list_voters = || format!("voters {}", names.format_list(&after.voters));
    let Some(before) = before else {
        return list_voters();
    };
    if before.is_joint() {
        return "new voters".to_owned();
    }
    if before.voters.is_empty() {
        return list_voters();
    }

    let mut changes = Vec::new();
    for &server in before.members().union(&after.members()) {
        if let Some(verb) = choose_change_verb(before, after, server) {
            changes.push((verb, server));
        }
    }

    match changes[..] {
        [(verb, server)] => format!("{verb} {}", names.of(server)),
        _ => list_voters(),
    }
}

/// Returns `add`, `remove`, `promote` or `demote` for a member of either configuration, or `None`
/// if its status stays the same.
fn choose_change_verb(before: &Configuration, after: &Configuration, server: NodeId) -> Option<&'static str> {
    if !before.is_member(server) {
        return Some("add");
    }
    if !after.is_member(server) {
        return Some("remove");
    }

    match (before.is_voter(server), after.is_voter(server)) {
        (false, true) => Some("promote"),
        (true, false) => Some("demote"),
        (true, true) | (false, false) => None,
    }
}

/// Names the content of any log entry, e.g. `x=1`, `no-op` or `end session 4`.
pub fn format_entry_content(
    payload: &Payload,
    names: &ServerNames,
    describe_command: impl Fn(&[u8]) -> String,
) -> String {
    match payload {
        Payload::Noop | Payload::Command(_) => payload.brief(describe_command),
        Payload::Configuration(after) => format_membership_change(None, after, names),
        Payload::OpenSession { .. } => "new session".to_owned(),
        Payload::CloseSession(session) => format!("end session {}", session.number()),
        Payload::SessionCommand(request) => {
            format!("{} {}", request.serial, describe_command(&request.command))
        }
        Payload::ClusterTime(_) => "time".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_a_membership_change_by_its_effect() {
        let ids = |numbers: &[u64]| numbers.iter().copied().map(NodeId::new).collect();
        let configuration = |voters: &[u64], learners: &[u64]| Configuration {
            voters: ids(voters),
            learners: ids(learners),
            ..Configuration::default()
        };
        let initial = configuration(&[1, 2, 3], &[4]);
        let joint = Configuration {
            outgoing: Some(ids(&[1, 2, 3])),
            ..configuration(&[3, 4], &[])
        };

        for (before, after, expected) in [
            (Some(&initial), configuration(&[1, 2, 3], &[4, 5]), "add S5"),
            (Some(&initial), configuration(&[1, 2, 3, 4], &[]), "promote S4"),
            (Some(&initial), configuration(&[1, 3], &[2, 4]), "demote S2"),
            (Some(&initial), configuration(&[1, 3], &[4]), "remove S2"),
            (Some(&initial), configuration(&[1, 2, 3], &[]), "remove S4"),
            (Some(&initial), joint.clone(), "old + new"),
            (Some(&joint), configuration(&[3, 4], &[]), "new voters"),
            (Some(&initial), configuration(&[3, 4], &[]), "voters S3 S4"),
            (None, configuration(&[1], &[]), "voters S1"),
        ] {
            assert_eq!(
                format_membership_change(before, &after, ServerNames::usual()),
                expected
            );
        }
    }
}
