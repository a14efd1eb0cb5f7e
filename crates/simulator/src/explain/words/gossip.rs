//! Texts for the addresses of servers and for gossip.

use raft_consensus::types::{Address, ClusterId, Gossip, MessageKind, NodeId, RouteNews};
use raft_server::node::{RouteEvent, RouteRefusal};

use super::format_duration;
use super::line_draft::LineDraft;
use crate::playground::names::ServerName;
use crate::playground::{Loss, Switch};

/// Returns the line `you switch gossip on` or `you switch gossip off`.
pub(crate) fn describe_gossip_switch(switch: Switch) -> LineDraft {
    let (text, reason) = match switch {
        Switch::Off => (
            "you switch gossip off",
            "Without gossip, servers don't exchange lists of addresses",
        ),
        Switch::On => (
            "you switch gossip on",
            "With gossip, servers exchange the addresses that they know",
        ),
    };

    LineDraft::new_user_action(None, text.to_owned()).with_reason(reason, "")
}

/// Returns e.g. the line `you make S1 forget S2's address`.
pub(crate) fn describe_forgotten_address(server: ServerName<'_>, peer: ServerName<'_>) -> LineDraft {
    LineDraft::new_user_action(Some(server), format!("you make {server} forget {peer}'s address"))
        .with_reason(
            "Without the address, messages are lost, but no guarantee is violated",
            "",
        )
        .with_fact(format!(
            "{server} can't send to {peer} until it learns the address again"
        ))
}

/// Returns e.g. the line `you give S2 a new address`.
pub(crate) fn describe_address_change(node: ServerName<'_>) -> LineDraft {
    LineDraft::new_user_action(Some(node), format!("you give {node} a new address"))
        .with_long_form(format!(
            "you give {node} a new address. Messages to the old one are lost"
        ))
        .with_reason(
            "Only the server itself increases the version of its address. The highest version is valid",
            "",
        )
        .with_fact(format!(
            "the others use the old address until gossip brings {node}'s new one"
        ))
}

/// Returns e.g. the line `you make S2 gossip`.
pub(crate) fn describe_forced_gossip(node: ServerName<'_>) -> LineDraft {
    LineDraft::new_user_action(Some(node), format!("you make {node} gossip")).with_reason(
        "A server that gossips sends all addresses that it knows to another server",
        "",
    )
}

/// Describes a new server that only knows the address of `seed`: `a new server asks S2 to join`.
pub(crate) fn describe_join_via_seed(seed: ServerName<'_>) -> LineDraft {
    LineDraft::new_user_action(Some(seed), format!("a new server asks {seed} to join"))
        .with_long_form(format!(
            "a new server asks {seed} to join, the only server that it knows"
        ))
        .with_reason(
            "A joining server needs one address. It gets its ID from the log and the other \
             addresses by gossip",
            "thesis §4.4",
        )
}

/// Describes that `seed` sends a joining server to the leader: `S2 names S1 to the new server`.
pub(crate) fn describe_join_redirect(seed: ServerName<'_>, leader: ServerName<'_>) -> LineDraft {
    LineDraft::new_step(seed, format!("{seed} names {leader} to the new server"))
        .with_long_form(format!(
            "{seed} is not the leader and names {leader}. The new server asks there"
        ))
        .with_reason(
            "Only the leader can append an entry with the new ID",
            "thesis §4.4",
        )
        .with_fact(format!("the leader, as far as {seed} knows: {leader}"))
        .with_counterfactual("The request has the same token, so the server gets only one ID.")
}

/// Describes how a server reacts to an address that it receives, or to a message that it rejects.
pub(crate) fn describe_route_event(server: ServerName<'_>, event: &RouteEvent) -> LineDraft {
    match event {
        RouteEvent::Learned { news, from, before } => {
            describe_learned_address(server, news, server.names.of(*from), before.as_ref())
        }
        RouteEvent::Defended {
            from,
            wrong: wrong_address,
            version,
        } => {
            let from = server.names.of(*from);
            LineDraft::new_step(server, format!("{server} renews its address"))
                .with_long_form(format!(
                    "{from} has the wrong address {wrong_address} for {server}, which answers with \
                     version {version}"
                ))
                .with_reason("A server corrects a wrong address with a higher version", "")
                .with_fact(format!("its version now: {version}"))
        }
        RouteEvent::Refused { from, reason } => {
            describe_ignored_gossip(server, server.names.of(*from), *reason)
        }
        RouteEvent::Foreign { from, cluster, kind } => {
            describe_foreign_cluster_message(server, *from, *cluster, *kind)
        }
    }
}

/// Describes that `server` learned another server's address from `sender`'s gossip.
///
/// Returns the line `S1 learns: S2 is at `, followed by the address.
fn describe_learned_address(
    server: ServerName<'_>,
    news: &RouteNews,
    sender: ServerName<'_>,
    old_address: Option<&Address>,
) -> LineDraft {
    let RouteNews { node, route, age } = news;
    let owner = server.names.of(*node);
    let address = &route.address;
    let owner_or_it = if sender.id == owner.id {
        "it".to_owned()
    } else {
        owner.to_string()
    };
    let old_address_text = old_address.map_or_else(|| "unknown".to_owned(), ToString::to_string);

    LineDraft::new_step(server, format!("{server} learns: {owner} is at {address}"))
        .with_long_form(format!(
            "{server} learns from {sender} that {owner_or_it} is at {address}; before: {old_address_text}"
        ))
        .with_reason("The address with the higher version is valid", "")
        .with_fact(format!("version {} (starts, changes)", route.version))
        .with_fact(format!("last sign of {owner}: {} ago", format_duration(*age)))
        .with_fact(format!("{server} knew: {old_address_text}"))
        .with_counterfactual(format!(
            "Otherwise {server}'s messages to {owner} would still be lost."
        ))
}

/// Returns e.g. the line `S1 ignores S2's gossip`.
fn describe_ignored_gossip(
    server: ServerName<'_>,
    sender: ServerName<'_>,
    reason: RouteRefusal,
) -> LineDraft {
    let explanation = match reason {
        RouteRefusal::TooMany => "it names too many servers",
        RouteRefusal::Version => "it contains an impossible version",
        RouteRefusal::NotForUs => "it is for another server",
    };

    LineDraft::new_step(server, format!("{server} ignores {sender}'s gossip"))
        .with_long_form(format!("{server} ignores {sender}'s gossip: {explanation}"))
        .with_reason("Invalid messages are ignored", "")
        .with_fact(explanation.to_owned())
}

/// Returns e.g. the line `S1 ignores another cluster's heartbeat`.
///
/// `sender` is a bare ID, because this cluster's server names don't apply to it.
fn describe_foreign_cluster_message(
    server: ServerName<'_>,
    sender: NodeId,
    cluster: ClusterId,
    kind: MessageKind,
) -> LineDraft {
    let message_name = kind.name();
    let short = format!("{server} ignores another cluster's {message_name}");
    LineDraft::new_milestone(server, short)
        .with_long_form(format!(
            "{server} ignores a {message_name} from {sender} of another cluster ({cluster})"
        ))
        .with_reason(
            "Servers of different clusters can have the same ID, so messages of another cluster are ignored",
            "",
        )
        .with_fact(format!("the message comes from cluster {cluster}"))
        .with_counterfactual("Otherwise it could vote or overwrite entries in the wrong cluster.")
}

/// Describes received gossip: `S1 gossips with S2: 3 addresses`.
///
/// The line is routine, because each new address gets a separate line.
pub(crate) fn describe_received_gossip(
    from: ServerName<'_>,
    to: ServerName<'_>,
    gossip: &Gossip,
) -> LineDraft {
    let count = gossip.news().len();
    let text = match gossip {
        Gossip::Push(_) => format!("{from} gossips with {to}: {count} addresses"),
        Gossip::Reply(_) => format!("{from} answers {to}: {count} addresses"),
    };

    LineDraft::new_routine(to, text)
        .with_reason(
            "Each server sends its addresses to another one, and receives those that it lacks",
            "",
        )
        .with_fact(format!("addresses: {count}"))
}

/// Adds an explanation and a hint if a message was lost because of a missing or outdated address.
pub(crate) fn add_address_problem_hint(
    draft: LineDraft,
    from: ServerName<'_>,
    to: ServerName<'_>,
    reason: Loss,
    is_gossip_on: bool,
) -> LineDraft {
    let problem = match reason {
        Loss::NoRoute => format!("{from} does not know {to}'s address"),
        Loss::NobodyThere => format!("{from} has an old address of {to}"),
        Loss::Cut | Loss::Chance | Loss::ReceiverDown | Loss::ByHand => return draft,
    };
    let hint = if is_gossip_on {
        "Gossip will bring the address, from any server that knows it."
    } else {
        "Gossip is off. With `gossip on`, servers exchange addresses."
    };

    draft.with_fact(problem).with_counterfactual(hint)
}
