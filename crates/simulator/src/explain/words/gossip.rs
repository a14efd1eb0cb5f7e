//! Texts for the addresses of servers and for gossip.

use raft_consensus::types::{Address, ClusterId, Gossip, MessageKind, NodeId, RouteNews};
use raft_server::node::{RouteEvent, RouteRefusal};

use super::duration;
use super::line_draft::LineDraft;
use crate::playground::names::ServerName;
use crate::playground::{Loss, Switch};

pub(crate) fn switched(switch: Switch) -> LineDraft {
    let text = match switch {
        Switch::Off => "you switch gossip off",
        Switch::On => "you switch gossip on",
    };
    LineDraft::act(None, text.to_owned())
        .because("With gossip, servers exchange the addresses that they know", "")
}

pub(crate) fn route_lost(at: ServerName<'_>, of: ServerName<'_>) -> LineDraft {
    LineDraft::act(Some(at), format!("you make {at} forget {of}'s address"))
        .because(
            "Without the address, messages are lost, but no guarantee is violated",
            "",
        )
        .value(format!(
            "{at} can't send to {of} until it learns the address again"
        ))
}

pub(crate) fn moved(node: ServerName<'_>) -> LineDraft {
    LineDraft::act(Some(node), format!("you give {node} a new address"))
        .long(format!(
            "you give {node} a new address. Messages to the old one are lost"
        ))
        .because(
            "Only the server itself increases the version of its address. The highest version is valid",
            "",
        )
        .value(format!(
            "the others use the old address until gossip brings {node}'s new one"
        ))
}

pub(crate) fn now(node: ServerName<'_>) -> LineDraft {
    LineDraft::act(Some(node), format!("you make {node} gossip")).because(
        "A server that gossips sends all addresses that it knows to another server",
        "",
    )
}

pub(crate) fn join_via(seed: ServerName<'_>) -> LineDraft {
    LineDraft::act(Some(seed), format!("a new server asks {seed} to join"))
        .long(format!(
            "a new server asks {seed} to join, the only server that it knows"
        ))
        .because(
            "A joining server needs one address. It gets its ID from the log and the other addresses by gossip",
            "thesis §4.4",
        )
}

pub(crate) fn join_sent_on(seed: ServerName<'_>, leader: ServerName<'_>) -> LineDraft {
    LineDraft::step(seed, format!("{seed} names {leader} to the new server"))
        .long(format!(
            "{seed} is not the leader and names {leader}. The new server asks there"
        ))
        .because(
            "Only the leader can append an entry with the new ID",
            "thesis §4.4",
        )
        .value(format!("the leader, as far as {seed} knows: {leader}"))
        .otherwise("The request has the same token, so the server gets only one ID.")
}

pub(crate) fn event(own: ServerName<'_>, event: &RouteEvent) -> LineDraft {
    match event {
        RouteEvent::Learned { news, from, before } => {
            learned(own, news, own.names.of(*from), before.as_ref())
        }
        RouteEvent::Defended { from, wrong, version } => {
            let from = own.names.of(*from);
            LineDraft::step(own, format!("{own} renews its address"))
                .long(format!(
                    "{from} has the wrong address {wrong} for {own}, which answers with version {version}"
                ))
                .because("A server corrects a wrong address with a higher version", "")
                .value(format!("its version now: {version}"))
        }
        RouteEvent::Refused { from, reason } => refused(own, own.names.of(*from), *reason),
        RouteEvent::Foreign { from, cluster, kind } => foreign(own, *from, *cluster, *kind),
    }
}

fn learned(
    own: ServerName<'_>,
    news: &RouteNews,
    from: ServerName<'_>,
    before: Option<&Address>,
) -> LineDraft {
    let RouteNews { node, route, age } = news;
    let node = own.names.of(*node);
    let address = &route.address;
    let whose = if from.id == node.id {
        "it".to_owned()
    } else {
        node.to_string()
    };
    let known = before.map_or_else(|| "unknown".to_owned(), |before| format!("{before}"));
    LineDraft::step(own, format!("{own} learns: {node} is at {address}"))
        .long(format!(
            "{own} learns from {from} that {whose} is at {address}; before: {known}"
        ))
        .because("The address with the higher version is valid", "")
        .value(format!("version {} (starts, changes)", route.version))
        .value(format!("last sign of {node}: {} ago", duration(*age)))
        .value(format!("{own} knew: {known}"))
        .otherwise(format!(
            "Otherwise {own}'s messages to {node} would still be lost."
        ))
}

fn refused(own: ServerName<'_>, from: ServerName<'_>, reason: RouteRefusal) -> LineDraft {
    let why = match reason {
        RouteRefusal::TooMany => "it names too many servers",
        RouteRefusal::Version => "it contains an impossible version",
        RouteRefusal::NotForUs => "it is for another server",
    };
    LineDraft::step(own, format!("{own} ignores {from}'s gossip"))
        .long(format!("{own} ignores {from}'s gossip: {why}"))
        .because("Invalid messages are ignored", "")
        .value(why.to_owned())
}

/// The sender has no name in this cluster, whatever its ID.
fn foreign(own: ServerName<'_>, from: NodeId, cluster: ClusterId, kind: MessageKind) -> LineDraft {
    let what = kind.name();
    LineDraft::turn(own, format!("{own} ignores another cluster's {what}"))
        .long(format!(
            "{own} ignores a {what} from {from} of another cluster ({cluster})"
        ))
        .because(
            "Servers of different clusters can have the same ID, so messages of another cluster are ignored",
            "",
        )
        .value(format!("the message comes from cluster {cluster}"))
        .otherwise("Otherwise it could vote or overwrite entries in the wrong cluster.")
}

/// Describes received gossip. New addresses have their own lines.
pub(crate) fn came(from: ServerName<'_>, to: ServerName<'_>, gossip: &Gossip) -> LineDraft {
    let count = gossip.news().len();
    let text = match gossip {
        Gossip::Push(_) => format!("{from} gossips with {to}: {count} addresses"),
        Gossip::Reply(_) => format!("{to} answers {from}: {count} addresses"),
    };
    LineDraft::routine(to, text)
        .because(
            "Each server sends its addresses to another one, and receives those that it lacks",
            "",
        )
        .value(format!("addresses: {count}"))
}

/// Adds an explanation and a hint if a message was lost because of a missing or outdated address.
pub(crate) fn want_of_route(
    draft: LineDraft,
    from: ServerName<'_>,
    to: ServerName<'_>,
    reason: Loss,
    is_gossip_on: bool,
) -> LineDraft {
    let what = match reason {
        Loss::NoRoute => format!("{from} does not know {to}'s address"),
        Loss::NobodyThere => format!("{from} has an old address of {to}"),
        Loss::Cut | Loss::Chance | Loss::ReceiverDown | Loss::ByHand => return draft,
    };
    let help = if is_gossip_on {
        "Gossip will bring the address, from any server that knows it."
    } else {
        "Gossip is off. With :gossip on, servers exchange addresses."
    };
    draft.value(what).otherwise(help)
}
