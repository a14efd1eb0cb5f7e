//! A model of Figure 2 in single steps. It shares no code with the search, and knows nothing of rounds.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::{ask, brief};

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Server {
    log: Vec<u8>,
    term: u8,
    has_voted: bool,
    /// The votes that it has got as a candidate. 0 for other roles.
    votes: u8,
    leads: bool,
}

type Cluster = Vec<Server>;

#[derive(Clone, Copy)]
struct Bounds {
    term: u8,
    length: usize,
    /// True for our leaders, which append a no-op and keep it.
    is_strict: bool,
}

fn last(log: &[u8]) -> (u8, usize) {
    (log.last().copied().unwrap_or(0), log.len())
}

fn hearing(server: &Server, term: u8) -> Server {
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

/// Returns the next states, each with the number of elections that the step ends.
#[expect(clippy::too_many_lines, reason = "all of Figure 2 in one place")]
fn steps(cluster: &Cluster, bounds: Bounds) -> Vec<(Cluster, usize)> {
    let mut next = Vec::new();
    for (place, server) in cluster.iter().enumerate() {
        let mut change = |changes: &[(usize, Server)], elections| {
            let mut cluster = cluster.clone();
            for (place, server) in changes {
                cluster[*place] = server.clone();
            }
            cluster.sort();
            next.push((cluster, elections));
        };
        let restarted = Server {
            votes: 0,
            leads: false,
            ..server.clone()
        };
        let longer = [&server.log[..], &[server.term]].concat();
        change(&[(place, restarted.clone())], 0);
        if server.term < bounds.term {
            change(
                &[(
                    place,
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
        if usize::from(server.votes) > cluster.len() / 2 {
            let log = if bounds.is_strict {
                longer.clone()
            } else {
                server.log.clone()
            };
            change(
                &[(
                    place,
                    Server {
                        log,
                        leads: true,
                        ..restarted.clone()
                    },
                )],
                1,
            );
        }
        if server.leads && !bounds.is_strict {
            if server.log.len() < bounds.length {
                change(
                    &[(
                        place,
                        Server {
                            log: longer,
                            ..server.clone()
                        },
                    )],
                    0,
                );
            }
            // A power failure takes entries that the leader has sent, but not saved.
            for length in (0..server.log.len()).filter(|length| server.log[*length] == server.term) {
                change(
                    &[(
                        place,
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
            .filter(|(to, other)| *to != place && other.term <= server.term)
        {
            let other = hearing(other, server.term);
            if server.votes > 0 && !other.has_voted && last(&other.log) <= last(&server.log) {
                let candidate = Server {
                    votes: server.votes + 1,
                    ..server.clone()
                };
                change(
                    &[
                        (place, candidate),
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
            for (previous, term) in server.log.iter().enumerate().filter(|_| server.leads) {
                let matches = previous == 0 || other.log.get(previous - 1) == server.log.get(previous - 1);
                if matches && other.log.get(previous) != Some(term) {
                    let log = [&other.log[..previous], &[*term]].concat();
                    change(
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

/// Returns all states that follow, each with the fewest elections.
fn reachable(start: Cluster, bounds: Bounds) -> BTreeMap<Cluster, usize> {
    let (mut known, mut open) = (BTreeMap::new(), VecDeque::from([(start, 0)]));
    while let Some((cluster, elections)) = open.pop_front() {
        if known.contains_key(&cluster) {
            continue;
        }
        for (next, more) in steps(&cluster, bounds)
            .into_iter()
            .filter(|(next, _)| !known.contains_key(next))
        {
            if more == 0 {
                open.push_front((next, elections));
            } else {
                open.push_back((next, elections + 1));
            }
        }
        known.insert(cluster, elections);
    }
    known
}

fn text(cluster: &[(Vec<u8>, u8)]) -> String {
    let logs: Vec<String> = cluster
        .iter()
        .map(|(log, term)| format!("{log:?} t{term}"))
        .collect();
    logs.join(" / ")
}

/// Returns the logs and terms that three servers can reach, each with the fewest elections.
fn pasts(term: u8, length: usize) -> BTreeMap<Vec<(Vec<u8>, u8)>, usize> {
    let mut pasts = BTreeMap::new();
    for (cluster, elections) in reachable(
        vec![Server::default(); 3],
        Bounds {
            term,
            length,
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

/// Asks about all states within the bounds. Returns the number of unknown answers.
fn compare_pasts(term: u8, length: usize) -> usize {
    let pasts = pasts(term, length);
    let mut logs = BTreeSet::from([Vec::new()]);
    for _ in 0..length {
        let longer = logs
            .iter()
            .flat_map(|log| (last(log).0.max(1)..=term).map(|term| [&log[..], &[term]].concat()));
        logs.extend(longer.collect::<Vec<_>>());
    }
    let servers: Vec<_> = logs
        .iter()
        .flat_map(|log| (last(log).0..=term).map(|term| (log.clone(), term)))
        .collect();
    let mut unknown = 0;
    for one in 0..servers.len() {
        for two in one..servers.len() {
            for three in two..servers.len() {
                let cluster = [one, two, three].map(|place| servers[place].clone()).to_vec();
                let answer = ask(&text(&cluster), "");
                let expected = pasts.get(&cluster).map_or("never".to_owned(), usize::to_string);
                if brief(&answer) == "unknown" {
                    println!("{} is {expected}: {}", text(&cluster), answer.reason);
                    unknown += 1;
                } else {
                    assert_eq!(brief(&answer), expected, "{}: {}", text(&cluster), answer.reason);
                }
            }
        }
    }
    unknown
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_past_equals_that_of_the_model() {
    assert_eq!(compare_pasts(3, 2), 0);
}

#[test]
#[ignore = "a wider search; tools/long-tests runs it"]
fn the_past_equals_that_of_a_larger_model() {
    assert_eq!(compare_pasts(4, 3), 0);
}

fn has(log: &[u8], (index, term): (usize, u8)) -> bool {
    log.get(index - 1) == Some(&term)
}

fn compare_futures(logs: &[Vec<u8>], term: u8) {
    let start: Cluster = logs
        .iter()
        .map(|log| Server {
            log: log.clone(),
            term,
            has_voted: true,
            ..Server::default()
        })
        .collect();
    let typed = text(&logs.iter().map(|log| (log.clone(), term)).collect::<Vec<_>>());
    let futures = reachable(
        start,
        Bounds {
            term: term + 2,
            length: 0,
            is_strict: true,
        },
    );
    let entries: BTreeSet<(usize, u8)> = logs
        .iter()
        .flat_map(|log| (1..).zip(log.iter().copied()))
        .collect();
    for entry in entries {
        let is_lost = |cluster: &Cluster| !cluster.iter().any(|server| has(&server.log, entry));
        let is_committed = |cluster: &Cluster| {
            let commits = |leader: &Server| {
                cluster.iter().filter(|server| server.log == leader.log).count() > cluster.len() / 2
            };
            cluster
                .iter()
                .any(|server| server.leads && has(&server.log, entry) && commits(server))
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
            let answer = ask(&typed, &format!("entry {} of term {} {word}", entry.0, entry.1));
            assert_eq!(
                brief(&answer),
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
            brief(&ask(&typed, &format!("S{number} leads next"))),
            if wins { "1" } else { "never" },
            "{typed}: S{number}"
        );
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_future_equals_that_of_the_model() {
    let all: BTreeSet<Vec<Vec<u8>>> = pasts(3, 2)
        .into_keys()
        .map(|cluster| cluster.into_iter().map(|(log, _)| log).collect())
        .collect();
    assert!(all.len() > 50);
    for logs in &all {
        compare_futures(logs, 3);
    }
}

#[test]
#[ignore = "a wider search; tools/long-tests runs it"]
fn an_entry_that_only_two_elections_erase_is_found_by_the_model() {
    compare_futures(&[vec![], vec![2], vec![1, 1, 3], vec![1, 4], vec![1, 4]], 4);
}
