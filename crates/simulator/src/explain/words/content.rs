//! The names of entries without a user's command. The logs and the Story share them.

use raft_consensus::types::{Configuration, NodeId, Payload};

use super::list_of;
use crate::playground::names::ServerNames;

/// Names a change of the members: `add S6`, `old + new`. Without the configuration before it, or if several
/// servers change, it names the voters.
pub fn change_of_members(
    before: Option<&Configuration>,
    after: &Configuration,
    names: &ServerNames,
) -> String {
    let voters = || format!("voters {}", list_of(names, &after.voters));
    let before = match before {
        _ if after.is_joint() => return "old + new".to_owned(),
        Some(before) if before.is_joint() => return "new voters".to_owned(),
        Some(before) if !before.voters.is_empty() => before,
        Some(_) | None => return voters(),
    };

    let verb = |id: NodeId| match (before.is_voter(id), after.is_voter(id)) {
        _ if !before.is_member(id) => Some("add"),
        _ if !after.is_member(id) => Some("remove"),
        (false, true) => Some("promote"),
        (true, false) => Some("demote"),
        (true, true) | (false, false) => None,
    };
    let servers = &before.members() | &after.members();
    let changes: Vec<_> = servers
        .into_iter()
        .filter_map(|id| Some((verb(id)?, id)))
        .collect();
    match changes[..] {
        [(verb, id)] => format!("{verb} {}", names.of(id)),
        _ => voters(),
    }
}

/// Names the content of any entry. `describe` words a command.
pub fn content_of(payload: &Payload, names: &ServerNames, describe: impl Fn(&[u8]) -> String) -> String {
    match payload {
        Payload::Noop | Payload::Command(_) => payload.brief(describe),
        Payload::Configuration(after) => change_of_members(None, after, names),
        Payload::OpenSession { .. } => "new session".to_owned(),
        Payload::CloseSession(session) => format!("end session {}", session.number()),
        Payload::SessionCommand(own) => format!("{} {}", own.serial, describe(&own.command)),
        Payload::ClusterTime(_) => "time".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_is_named_by_its_effect() {
        let ids = |numbers: &[u64]| numbers.iter().copied().map(NodeId::new).collect();
        let of = |voters: &[u64], learners: &[u64]| Configuration {
            voters: ids(voters),
            learners: ids(learners),
            ..Configuration::default()
        };
        let usual = of(&[1, 2, 3], &[4]);
        let joint = Configuration {
            outgoing: Some(ids(&[1, 2, 3])),
            ..of(&[3, 4], &[])
        };

        for (before, after, name) in [
            (Some(&usual), of(&[1, 2, 3], &[4, 5]), "add S5"),
            (Some(&usual), of(&[1, 2, 3, 4], &[]), "promote S4"),
            (Some(&usual), of(&[1, 3], &[2, 4]), "demote S2"),
            (Some(&usual), of(&[1, 3], &[4]), "remove S2"),
            (Some(&usual), of(&[1, 2, 3], &[]), "remove S4"),
            (Some(&usual), joint.clone(), "old + new"),
            (Some(&joint), of(&[3, 4], &[]), "new voters"),
            (Some(&usual), of(&[3, 4], &[]), "voters S3 S4"),
            (None, of(&[1], &[]), "voters S1"),
        ] {
            assert_eq!(change_of_members(before, &after, ServerNames::usual()), name);
        }
    }
}
