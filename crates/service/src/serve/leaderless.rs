//! Advice for a server that hears from no leader.

use raft_consensus::types::Address;
use raft_server::Status;

/// Repeats what the server knows about its links. Names its firewall only if that leaves the silence
/// unexplained.
pub(super) fn advise_leaderless_server(status: &Status, own_address: &Address) -> String {
    let Status {
        id,
        configuration,
        unreachable,
        last_link_error,
        ..
    } = status;

    // IDs are assigned in order, so one up to `last_id` belongs to a former member.
    if !configuration.is_member(*id) && *id <= configuration.last_id {
        return format!(
            "{id} was removed from its cluster. Stop it, and --join a new server with an empty folder"
        );
    }

    let mut lines = vec![format!("{id} hears from no leader.")];
    for (peer, reason) in unreachable {
        // After a start, a server also tries former members. One that joins knows no members yet.
        if configuration.is_member(*peer) || configuration.voters.is_empty() {
            lines.push(format!("  It can't send to {peer}: {reason}"));
        }
    }
    if let Some(link) = last_link_error {
        lines.push(format!(
            "  It has closed a link from another server: {}",
            link.error
        ));
    }

    // A firewall on this computer lets the server's own messages out, and lets no link in.
    let is_reached = |voter| voter != id && !unreachable.contains_key(voter);
    let may_send = unreachable.is_empty() || configuration.voters.iter().any(is_reached);
    if may_send && last_link_error.is_none() {
        lines.push(format!(
            "  The other servers must reach this computer at {own_address}. Its firewall must allow connections to \
             this port"
        ));
    }
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use raft_consensus::types::{Configuration, NodeId};
    use raft_server::machine::KeyValue;
    use raft_server::wire::{Fault, WireError};
    use raft_server::{Cluster, LinkError};

    use super::*;

    /// Returns the advice for S1 of three voters.
    fn advice_if(change: impl FnOnce(&mut Status)) -> String {
        let cluster = Cluster::local(3, KeyValue::default).unwrap();
        let mut status = cluster.servers()[0].status().unwrap();
        change(&mut status);
        advise_leaderless_server(&status, &Address::new("laptop:7101").unwrap())
    }

    fn fail_links(status: &mut Status, peers: &[u64]) {
        for &peer in peers {
            status
                .unreachable
                .insert(NodeId::new(peer), format!("reason {peer}"));
        }
    }

    #[test]
    fn firewall_is_named_if_a_voter_gets_messages_and_stays_silent() {
        let advice = advice_if(|_| {});
        assert!(advice.contains("laptop:7101. Its firewall"), "{advice}");

        let advice = advice_if(|status| fail_links(status, &[2, 9]));
        assert!(!advice.contains("S9"), "{advice}");
        assert!(
            advice.contains("S2: reason 2") && advice.contains("firewall"),
            "{advice}"
        );
    }

    #[test]
    fn known_reasons_replace_the_firewall() {
        let refuse_link = |status: &mut Status| {
            let fault = Fault::Insecure("an old certificate".to_owned());
            status.last_link_error = Some(LinkError {
                host: None,
                from: None,
                error: WireError { offset: 0, fault },
            });
        };
        let remove = |status: &mut Status| {
            status.configuration = Arc::new(Configuration::of_voters([2, 3].map(NodeId::new)));
        };

        for (advice, reason) in [
            (advice_if(|status| fail_links(status, &[2, 3])), "S3: reason 3"),
            (advice_if(refuse_link), "an old certificate"),
            (advice_if(remove), "S1 was removed"),
        ] {
            assert!(
                advice.contains(reason) && !advice.contains("firewall"),
                "{advice}"
            );
        }
    }
}
