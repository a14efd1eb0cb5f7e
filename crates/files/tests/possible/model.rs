//! A step-by-step model of Figure 2, as an independent reference for the search. It shares no code
//! with the search, and has no concept of rounds.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::{ask_about_logs, summarize_answer};

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Server {
    log: Vec<u8>,
    term: u8,
    has_voted: bool,
    /// Number of votes received as a candidate. 0 for other roles.
    votes: u8,
    is_leader: bool,
}

type Cluster = Vec<Server>;

#[derive(Clone, Copy)]
struct Bounds {
    max_term: u8,
    max_log_length: usize,
    /// True if leaders behave as in raft-play: a new leader appends a no-op and never loses it.
    is_strict: bool,
}

/// Returns the last entry's term and index. A more up-to-date log has a greater pair.
fn last_term_and_index(log: &[u8]) -> (u8, usize) {
    (log.last().copied().unwrap_or(0), log.len())
}

/// Returns the server's state after it receives a message from `term`.
fn with_observed_term(server: &Server, term: u8) -> Server {
    if term > server.term {
        Server {
            log: server.log.clone(),
            term,
            ..Server::default()
        }
    } else {
        server.clone()
    }
}

/// Returns all states that are one step away, each with 1 if the step wins an election, or else 0.
#[expect(clippy::too_many_lines, reason = "all of Figure 2 in one place")]
fn next_states(cluster: &Cluster, bounds: Bounds) -> Vec<(Cluster, usize)> {
    let mut next = Vec::new();
    for (server_index, server) in cluster.iter().enumerate() {
        let mut push_state = |changes: &[(usize, Server)], elections| {
            let mut cluster = cluster.clone();
            for (server_index, server) in changes {
                cluster[*server_index] = server.clone();
            }
            cluster.sort();
            next.push((cluster, elections));
        };
        let restarted = Server {
            votes: 0,
            is_leader: false,
            ..server.clone()
        };
        let longer = [&server.log[..], &[server.term]].concat();

        // The server restarts.
        push_state(&[(server_index, restarted.clone())], 0);

        // The server starts an election.
        if server.term < bounds.max_term {
            push_state(
                &[(
                    server_index,
                    Server {
                        term: server.term + 1,
                        has_voted: true,
                        votes: 1,
                        ..restarted.clone()
                    },
                )],
                0,
            );
        }

        // A candidate with a majority becomes leader.
        if usize::from(server.votes) > cluster.len() / 2 {
            let log = if bounds.is_strict {
                longer.clone()
            } else {
                server.log.clone()
            };
            push_state(
                &[(
                    server_index,
                    Server {
                        log,
                        is_leader: true,
                        ..restarted.clone()
                    },
                )],
                1,
            );
        }

        if server.is_leader && !bounds.is_strict {
            // The leader appends an entry.
            if server.log.len() < bounds.max_log_length {
                push_state(
                    &[(
                        server_index,
                        Server {
                            log: longer,
                            ..server.clone()
                        },
                    )],
                    0,
                );
            }

            // In a power failure, the leader loses entries that it has sent but not yet synced.
            for length in (0..server.log.len()).filter(|length| server.log[*length] == server.term) {
                push_state(
                    &[(
                        server_index,
                        Server {
                            log: server.log[..length].to_vec(),
                            ..restarted.clone()
                        },
                    )],
                    0,
                );
            }
        }

        for (to, other) in cluster
            .iter()
            .enumerate()
            .filter(|(to, other)| *to != server_index && other.term <= server.term)
        {
            let other = with_observed_term(other, server.term);

            // The other server grants its vote.
            if server.votes > 0
                && !other.has_voted
                && last_term_and_index(&other.log) <= last_term_and_index(&server.log)
            {
                let candidate = Server {
                    votes: server.votes + 1,
                    ..server.clone()
                };
                push_state(
                    &[
                        (server_index, candidate),
                        (
                            to,
                            Server {
                                has_voted: true,
                                ..other.clone()
                            },
                        ),
                    ],
                    0,
                );
            }

            // The other server accepts one entry from the leader.
            for (previous, term) in server.log.iter().enumerate().filter(|_| server.is_leader) {
                let matches = previous == 0 || other.log.get(previous - 1) == server.log.get(previous - 1);
                if matches && other.log.get(previous) != Some(term) {
                    let log = [&other.log[..previous], &[*term]].concat();
                    push_state(
                        &[(
                            to,
                            Server {
                                log,
                                votes: 0,
                                ..other.clone()
                            },
                        )],
                        0,
                    );
                }
            }
        }
    }
    next
}

/// Returns all states reachable from `start`, each with the minimum number of elections.
fn find_reachable_states(start: Cluster, bounds: Bounds) -> BTreeMap<Cluster, usize> {
    let mut visited = BTreeMap::new();
    let mut queue = VecDeque::from([(start, 0)]);
    while let Some((cluster, elections)) = queue.pop_front() {
        if visited.contains_key(&cluster) {
            continue;
        }
        for (next, new_elections) in next_states(&cluster, bounds)
            .into_iter()
            .filter(|(next, _)| !visited.contains_key(next))
        {
            // Steps without an election go first, so the first visit has the fewest elections.
            if new_elections == 0 {
                queue.push_front((next, elections));
            } else {
                queue.push_back((next, elections + 1));
            }
        }
        visited.insert(cluster, elections);
    }
    visited
}

/// Formats each server's log and term, e.g. `[1, 2] t2 / [1] t1`.
fn format_logs(cluster: &[(Vec<u8>, u8)]) -> String {
    let logs: Vec<String> = cluster
        .iter()
        .map(|(log, term)| format!("{log:?} t{term}"))
        .collect();
    logs.join(" / ")
}

/// Returns the logs and terms that three servers can reach, each with the fewest elections.
fn find_reachable_logs(term: u8, length: usize) -> BTreeMap<Vec<(Vec<u8>, u8)>, usize> {
    let mut pasts = BTreeMap::new();
    for (cluster, elections) in find_reachable_states(
        vec![Server::default(); 3],
        Bounds {
            max_term: term,
            max_log_length: length,
            is_strict: false,
        },
    ) {
        let fewest = pasts
            .entry(
                cluster
                    .into_iter()
                    .map(|server| (server.log, server.term))
                    .collect(),
            )
            .or_insert(elections);
        *fewest = elections.min(*fewest);
    }
    pasts
}

/// Asks whether each state within the bounds can occur, and asserts that the answer matches the
/// model. Returns the number of `unknown` answers.
fn compare_reachability_with_model(term: u8, length: usize) -> usize {
    let pasts = find_reachable_logs(term, length);
    let mut logs = BTreeSet::from([Vec::new()]);
    for _ in 0..length {
        let longer = logs.iter().flat_map(|log| {
            (last_term_and_index(log).0.max(1)..=term).map(|term| [&log[..], &[term]].concat())
        });
        logs.extend(longer.collect::<Vec<_>>());
    }
    let servers: Vec<_> = logs
        .iter()
        .flat_map(|log| (last_term_and_index(log).0..=term).map(|term| (log.clone(), term)))
        .collect();
    let mut unknown = 0;
    for first in 0..servers.len() {
        for second in first..servers.len() {
            for third in second..servers.len() {
                let cluster = [first, second, third]
                    .map(|server_index| servers[server_index].clone())
                    .to_vec();
                let answer = ask_about_logs(&format_logs(&cluster), "");
                let expected = pasts.get(&cluster).map_or("never".to_owned(), usize::to_string);
                if summarize_answer(&answer) == "unknown" {
                    println!("{} is {expected}: {}", format_logs(&cluster), answer.reason);
                    unknown += 1;
                } else {
                    assert_eq!(
                        summarize_answer(&answer),
                        expected,
                        "{}: {}",
                        format_logs(&cluster),
                        answer.reason
                    );
                }
            }
        }
    }
    unknown
}

#[test]
#[ignore = "slow; ./check runs it"]
fn reachability_answers_match_the_model() {
    assert_eq!(compare_reachability_with_model(3, 2), 0);
}

#[test]
#[ignore = "a wider search; tools/long-tests runs it"]
fn reachability_answers_match_a_larger_model() {
    assert_eq!(compare_reachability_with_model(4, 3), 0);
}

fn contains_entry(log: &[u8], (index, term): (usize, u8)) -> bool {
    log.get(index - 1) == Some(&term)
}

/// Asserts that the search and the model agree on which entries can be lost or committed, and on
/// which servers can lead next.
fn compare_predictions_with_model(logs: &[Vec<u8>], term: u8) {
    let start: Cluster = logs
        .iter()
        .map(|log| Server {
            log: log.clone(),
            term,
            has_voted: true,
            ..Server::default()
        })
        .collect();
    let typed = format_logs(&logs.iter().map(|log| (log.clone(), term)).collect::<Vec<_>>());
    let futures = find_reachable_states(
        start,
        Bounds {
            max_term: term + 2,
            max_log_length: 0,
            is_strict: true,
        },
    );
    let entries: BTreeSet<(usize, u8)> = logs
        .iter()
        .flat_map(|log| (1..).zip(log.iter().copied()))
        .collect();
    for entry in entries {
        let is_lost = |cluster: &Cluster| !cluster.iter().any(|server| contains_entry(&server.log, entry));
        let is_committed = |cluster: &Cluster| {
            let commits = |leader: &Server| {
                cluster.iter().filter(|server| server.log == leader.log).count() > cluster.len() / 2
            };
            cluster
                .iter()
                .any(|server| server.is_leader && contains_entry(&server.log, entry) && commits(server))
        };
        for (word, happens) in [
            ("lost", &is_lost as &dyn Fn(&Cluster) -> bool),
            ("committed", &is_committed),
        ] {
            let fewest = futures
                .iter()
                .filter(|(cluster, _)| happens(cluster))
                .map(|(_, elections)| *elections)
                .min();
            let answer = ask_about_logs(&typed, &format!("entry {} of term {} {word}", entry.0, entry.1));
            assert_eq!(
                summarize_answer(&answer),
                fewest.map_or("never".to_owned(), |fewest| fewest.to_string()),
                "{typed}: {entry:?} {word}: {}",
                answer.reason
            );
        }
    }
    for (log, number) in logs.iter().zip(1..) {
        let leader = [&log[..], &[term + 1]].concat();
        let wins = futures
            .keys()
            .any(|cluster| cluster.iter().any(|server| server.log == leader));
        assert_eq!(
            summarize_answer(&ask_about_logs(&typed, &format!("S{number} leads next"))),
            if wins { "1" } else { "never" },
            "{typed}: S{number}"
        );
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn predictions_match_the_model() {
    let all: BTreeSet<Vec<Vec<u8>>> = find_reachable_logs(3, 2)
        .into_keys()
        .map(|cluster| cluster.into_iter().map(|(log, _)| log).collect())
        .collect();
    assert!(all.len() > 50);
    for logs in &all {
        compare_predictions_with_model(logs, 3);
    }
}

#[test]
#[ignore = "a wider search; tools/long-tests runs it"]
fn search_finds_an_entry_that_takes_two_elections_to_erase() {
    compare_predictions_with_model(&[vec![], vec![2], vec![1, 1, 3], vec![1, 4], vec![1, 4]], 4);
}
