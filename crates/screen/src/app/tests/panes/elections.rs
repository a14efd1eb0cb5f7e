//! The picture of an election shows its candidates and their voters.

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;
use raft_simulator::playground::{ClusterView, RoleView};

use super::knowledge::{card_text, render_buffer};
use crate::app::tests::{render_screen, run_without_toasts};
use crate::describe::election::{is_election_message, undirected_link_of};
use crate::export::picture::text;
use crate::testing::Keyboard;

/// Starts a cluster, runs the `setup` commands, and makes the `candidates` time out together.
fn start_tied_election(nodes: u64, setup: &[&str], candidates: &[u64]) -> Keyboard {
    let mut keyboard = Keyboard::new(nodes, 3);
    run_without_toasts(&mut keyboard, &["notes hide"]);
    run_without_toasts(&mut keyboard, setup);
    for id in candidates {
        run_without_toasts(&mut keyboard, &[&format!("elect {id}")]);
    }
    keyboard
}

/// A tied election: the number of servers, the commands before it, and its candidates.
type Tie = (u64, &'static [&'static str], &'static [u64]);

const TIES: [Tie; 8] = [
    (4, &[], &[1, 2]),
    (4, &[], &[1, 2, 3]),
    (5, &[], &[1, 3]),
    (5, &["prevote on"], &[1, 3, 4]),
    (7, &[], &[1, 3, 6]),
    (7, &["partition 1,2,3"], &[1, 2, 6]),
    (9, &[], &[1, 5]),
    (9, &["loss 10%"], &[1, 4, 7]),
];

/// Plays the tied elections, and calls `check` after every 3 ms.
fn for_each_frame(ties: &[Tie], mut check: impl FnMut(&mut Keyboard)) {
    for &(nodes, setup, candidates) in ties {
        let mut keyboard = start_tied_election(nodes, setup, candidates);
        for _ in 0..12 {
            run_without_toasts(&mut keyboard, &["wait 3ms"]);
            check(&mut keyboard);
        }
    }
}

/// Returns the numbers of the servers that a text lists, e.g. `S1 S3` or `S1,3`.
fn parse_server_numbers(text: &str) -> BTreeSet<u64> {
    let (_, list) = text.split_once('S').unwrap_or_default();
    list.split([' ', ',', 'S'])
        .filter_map(|word| word.parse().ok())
        .collect()
}

/// Asserts that each card shows its server's vote or voters. Returns how often a candidate had
/// several votes, and how often a follower had voted for another server.
fn assert_cards_show_votes(ties: &[Tie]) -> (usize, usize) {
    let mut lists = 0;
    let mut votes = 0;
    for_each_frame(ties, |keyboard| {
        let buffer = render_buffer(keyboard, (200, 50));
        for node in &keyboard.app.cluster().nodes {
            let expected: BTreeSet<u64> = match &node.role {
                RoleView::Candidate { granted, .. } | RoleView::PreCandidate { granted, .. } => {
                    lists += usize::from(granted.len() > 1);
                    granted.iter().map(|id| id.number()).collect()
                }
                RoleView::Follower { leader: None } => {
                    let vote = node.vote.filter(|vote| *vote != node.id);
                    votes += usize::from(vote.is_some());
                    vote.iter().map(|id| id.number()).collect()
                }
                RoleView::Follower { .. } | RoleView::Leader { .. } => continue,
            };
            let inside = card_text(&buffer, &node.id.to_string());
            assert_eq!(
                parse_server_numbers(&inside),
                expected,
                "{}\n{}",
                node.id,
                text(&buffer)
            );
        }
    });
    (lists, votes)
}

#[test]
fn the_cards_of_one_election_show_its_votes() {
    let (lists, votes) = assert_cards_show_votes(&TIES[2..3]);
    assert!(lists + votes > 0);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn candidates_list_their_voters_and_voters_name_their_candidate() {
    let (lists, votes) = assert_cards_show_votes(&TIES);
    assert!(lists > 20 && votes > 20, "{lists} {votes}");
}

/// Returns the links that carry a vote request or its response.
fn links_with_vote_messages(cluster: &ClusterView) -> BTreeSet<(NodeId, NodeId)> {
    let messages = cluster
        .messages
        .iter()
        .filter(|message| is_election_message(message));
    messages.map(undirected_link_of).collect()
}

#[test]
fn a_link_of_an_election_has_at_most_one_label() {
    let mut shared_links = 0;
    for_each_frame(&TIES, |keyboard| {
        let input = keyboard.app.frame_input();
        let groups = input.visible_or_drafted_partition_groups();
        let yielding: BTreeSet<_> = groups
            .iter()
            .flat_map(|group| input.unlabelled_messages_in_election(&group.servers))
            .collect();
        for link in links_with_vote_messages(input.cluster) {
            let mut messages = input.visible_messages();
            messages.retain(|message| undirected_link_of(message) == link && !input.is_drawn_as_dot(message));
            shared_links += usize::from(messages.len() > 1);

            messages.retain(|message| !yielding.contains(&message.id));
            assert!(messages.len() <= 1, "{messages:?}");
        }
    });
    assert!(shared_links > 20, "{shared_links}");
}

#[test]
fn a_crowded_election_shows_one_request_of_each_candidate_and_no_refusal() {
    let mut keyboard = start_tied_election(7, &[], &[1, 3, 6]);
    run_without_toasts(&mut keyboard, &["wait 5ms", "zoom cluster"]);
    let asking = render_screen(&mut keyboard, 200, 50);
    for label in ["S1: vote?", "S3: vote?", "S6: vote?"] {
        assert_eq!(asking.matches(label).count(), 1, "{asking}");
    }
    assert_eq!(asking.matches("vote?").count(), 3, "{asking}");

    run_without_toasts(&mut keyboard, &["wait 13ms"]);
    let answering = render_screen(&mut keyboard, 200, 50);
    let results = keyboard.app.cluster().messages.iter();
    let results: Vec<_> = results
        .filter_map(|message| message.envelope.message.result())
        .collect();
    assert!(
        results.contains(&false) && !answering.contains('✗'),
        "{answering}"
    );

    // Each of the four followers' votes is drawn. The header has one more check mark.
    let shown = keyboard.app.frame_input().visible_messages();
    let votes = shown
        .iter()
        .filter(|message| message.envelope.message.result() == Some(true))
        .count();
    assert_eq!((votes, answering.matches('✓').count()), (4, 5), "{answering}");
}

#[test]
fn a_card_of_one_line_names_its_candidate() {
    let mut keyboard = start_tied_election(9, &[], &[1, 4, 7]);
    run_without_toasts(&mut keyboard, &["wait 18ms"]);
    let screen = render_screen(&mut keyboard, 80, 24);

    let nodes = keyboard.app.cluster().nodes.iter();
    let votes: Vec<String> = nodes
        .filter(|node| node.vote != Some(node.id))
        .map(|node| format!("{} ●→{}", node.id, node.vote.unwrap()))
        .collect();
    assert_eq!(votes.len(), 6);
    assert!(votes.iter().all(|vote| screen.contains(vote)), "{screen}");
}

#[test]
fn a_tie_of_nine_servers_has_three_labels() {
    let mut keyboard = start_tied_election(9, &[], &[1, 2, 3, 4, 5, 6, 7, 8, 9]);
    run_without_toasts(&mut keyboard, &["wait 8ms", "zoom cluster"]);
    let asking = render_screen(&mut keyboard, 200, 50);
    assert_eq!(asking.matches("vote?").count(), 3, "{asking}");
}
