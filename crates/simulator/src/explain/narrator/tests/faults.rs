//! Stories about faults: conflicts, refusals, lost messages, power failures and violations.

use super::*;

#[test]
fn conflicts_refusals_and_withheld_commits_name_both_sides() {
    let (long, short) = narrate_long_and_short_texts(vec![
        node_event(
            5,
            Event::Truncated {
                leader: node(1),
                from: index(3),
                through: index(4),
                own: Term::new(2),
                theirs: Term::new(3),
            },
        ),
        node_event(
            4,
            Event::VoteRefused {
                candidate: node(1),
                reason: VoteRefusal::LogBehind {
                    theirs: position(3, 2),
                    own: position(4, 3),
                },
            },
        ),
        node_event(
            2,
            Event::ProposalRefused {
                proposal: ProposalId::new(1),
                reason: ProposalRefusal::NotLeader {
                    leader: Some(node(3)),
                },
            },
        ),
        node_event(
            4,
            Event::CheckFailed {
                leader: node(3),
                previous: position(6, 4),
                own: None,
                hint: position(4, 3),
            },
        ),
    ]);
    assert_eq!(
        long,
        [
            "S5 deletes entries 3–4: its entry 3 has term 2, but S1's has term 3",
            "S4 denies S1 its vote: S1's last entry 3 (term 2) is older than S4's entry 4 (term 3)",
            "S2 refuses a proposal, because it is not the leader: S3 leads",
            "S4 rejects S3's entries: it lacks entry 6, which comes before them",
        ]
    );
    assert_eq!(
        short,
        [
            "S5 deletes 2 entries",
            "S4 denies S1: old log",
            "S2 refuses: the leader is S3",
            "S4 rejects: it has no entry 6",
        ]
    );
}

#[test]
fn reports_withheld_commit_only_once() {
    let withheld = || {
        node_event(
            3,
            Event::CommitWithheld {
                position: position(4, 3),
            },
        )
    };
    let matched = Event::MatchAdvanced {
        follower: node(4),
        matched: index(4),
    };
    let earlier_events = [partitioned_cluster_events(), s3_wins_election_events()].concat();
    let earlier_line_count = narrate_long_and_short_texts(earlier_events.clone()).0.len();
    let (long, _) = narrate_long_and_short_texts(
        [
            earlier_events,
            vec![node_event(3, matched), withheld(), withheld()],
        ]
        .concat(),
    );
    assert_eq!(
        long[earlier_line_count..],
        ["S3 can't commit entry 4 yet: it is from term 3, not 4 (§5.4.2)"]
    );
}

#[test]
fn power_cut_reports_lost_entries_and_torn_bytes() {
    let cut = |lost| {
        vec![
            TraceEvent::Commanded(Command::CutPower(node(4))),
            TraceEvent::Stopped {
                node: node(4),
                how: Stop::PowerCut { lost },
            },
        ]
    };
    assert_eq!(narrate_long_and_short_texts(cut(None)).0, ["you cut S4's power"]);

    let lines = narrate_events(cut(Some((index(6), index(6)))));
    assert_eq!(lines[0].mark, Some(Mark::Crash));
    assert_eq!(lines[1].long, "S4 loses entry 6: it was not synced");

    let restart = TraceEvent::Started {
        node: node(4),
        term: Term::new(3),
        last: position(5, 3),
        snapshot: LogIndex::GENESIS,
        torn_bytes: 12,
    };
    assert_eq!(
        narrate_long_and_short_texts(vec![restart]).0,
        ["S4 restarts: term 3, last entry 5. It removes 12 bytes of an incomplete write"]
    );
}

#[test]
fn hides_heartbeats_and_their_losses() {
    let heartbeat = || append_entries_envelope(3, 1, 4, position(4, 3), Vec::new());
    let reply = || {
        envelope(
            1,
            3,
            4,
            Message::AppendEntriesResponse(AppendEntriesResponse::Matched {
                through: index(4),
                round: Round::default(),
            }),
        )
    };
    let matched = Event::MatchAdvanced {
        follower: node(1),
        matched: index(4),
    };
    let earlier_events = [
        partitioned_cluster_events(),
        s3_wins_election_events(),
        vec![node_event(3, matched)],
    ]
    .concat();
    let story_without_heartbeats = narrate_long_and_short_texts(earlier_events.clone());

    let idle = vec![
        TraceEvent::TimerFired {
            node: node(3),
            timer: Timer::Heartbeat,
            after: Duration::from_millis(50),
        },
        sent_event(heartbeat()),
        delivered_event(heartbeat()),
        delivered_event(reply()),
        lost_event(heartbeat(), Loss::Chance),
        lost_event(reply(), Loss::Cut),
    ];
    assert_eq!(
        narrate_long_and_short_texts([earlier_events, idle].concat()),
        story_without_heartbeats
    );
}

#[test]
fn reports_cut_link_only_once_until_healed() {
    let heartbeat = || {
        lost_event(
            append_entries_envelope(3, 1, 4, position(4, 3), Vec::new()),
            Loss::Cut,
        )
    };
    let entry = || {
        let entries = vec![Entry::noop(Term::new(4))];
        lost_event(
            append_entries_envelope(3, 1, 4, position(4, 3), entries),
            Loss::Cut,
        )
    };
    let (long, _) = narrate_long_and_short_texts(vec![
        heartbeat(),
        entry(),
        entry(),
        TraceEvent::Commanded(Command::Heal),
        entry(),
    ]);
    let loss_line = "S3's entry 5 (term 4) does not reach S1: the link is cut";
    assert_eq!(long, [loss_line, "you heal the network", loss_line]);
}

#[test]
fn violation_line_names_property_and_section() {
    let lines = narrate_events(vec![TraceEvent::Violated(Violation {
        property: Property::LeaderCompleteness,
        detail: "S5 leads term 5 without entry 2".to_owned(),
        nodes: vec![NodeId::new(5)],
        terms: vec![Term::new(5)],
        indices: vec![LogIndex::new(2)],
    })]);
    assert_eq!(lines[0].mark, Some(Mark::Violation));
    assert_eq!(lines[0].short, "Violated: Leader Completeness");
    assert_eq!(
        lines[0].long,
        "Entry 2 was committed, and the new leader S5 lacks it. Violated: Leader Completeness. S5 leads \
         term 5 without entry 2"
    );
    assert_eq!(lines[0].why.section, "§5.4, Figure 3");
    assert!(lines[0].why.rule.contains("all later terms"));
}
