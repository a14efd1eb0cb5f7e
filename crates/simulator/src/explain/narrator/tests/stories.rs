//! Stories without faults: elections and proposals.

use super::*;

#[test]
fn narrates_partition_and_election_in_long_and_short_form() {
    // Skip the starts of the five servers.
    let partition = partitioned_cluster_events().split_off(5);
    let (long, short) = narrate_long_and_short_texts([partition, s3_wins_election_events()].concat());

    assert_eq!(
        long,
        [
            "you partition S1 S2 | S3 S4 S5",
            "S3 timed out after 187 ms of silence, and is now a candidate in term 4",
            "S3 asks S1 S2 S4 S5 for votes, but can't reach S1 S2",
            "S4 votes for S3: both logs end with entry 4 (term 3)",
            "S3 leads term 4, elected by S3 S4 S5 (3 of 5)",
            "S3 appends entry 5 (no-op, term 4)",
        ]
    );
    assert_eq!(
        short,
        [
            "you partition S1 S2 | S3 S4 S5",
            "S3 timed out: candidate, term 4",
            "S3 asks S1 S2 S4 S5 for votes",
            "S4 votes for S3: equal logs",
            "S3 leads term 4, elected by S3 S4 S5",
            "S3 appends entry 5 (no-op, term 4)",
        ]
    );
}

#[test]
fn narrates_proposal_from_command_to_answer() {
    let propose = Command::Propose {
        to: Some(node(3)),
        command: "set x 4".to_owned(),
    };
    let entry = Entry::command(Term::new(4), Bytes::from_static(b"set x 4"));
    let matched = |from| Event::MatchAdvanced {
        follower: node(from),
        matched: index(6),
    };
    let proposal = vec![
        TraceEvent::Commanded(propose),
        node_event(
            3,
            Event::Proposed {
                index: index(6),
                proposal: Some(ProposalId::new(1)),
            },
        ),
        flushed_event(3, 6),
        delivered_event(append_entries_envelope(3, 4, 4, position(5, 4), vec![entry])),
        node_event(
            4,
            Event::Stored {
                leader: node(3),
                first: index(6),
                last: index(6),
            },
        ),
        flushed_event(4, 6),
        node_event(3, matched(4)),
        node_event(
            3,
            Event::CommittedByCounting {
                through: index(6),
                copies: 3,
                voters: 5,
                outgoing: None,
            },
        ),
        TraceEvent::Answered {
            node: node(3),
            proposal: ProposalId::new(1),
            answer: ClientAnswer::Done {
                index: index(6),
                answer: Bytes::from_static(b"ok"),
            },
            verdict: AnswerVerdict::Right,
        },
    ];

    let earlier_events = [partitioned_cluster_events(), s3_wins_election_events()].concat();
    let commit = node_event(
        3,
        Event::CommittedByCounting {
            through: index(5),
            copies: 3,
            voters: 5,
            outgoing: None,
        },
    );
    let earlier_line_count = narrate_long_and_short_texts(earlier_events.clone()).0.len();

    let (long, _) =
        narrate_long_and_short_texts([earlier_events, vec![flushed_event(3, 5), commit], proposal].concat());
    assert_eq!(
        long[earlier_line_count..],
        [
            "S3's own disk has entry 5 (term 4): its copy counts now toward a majority",
            "S3 commits entries 1–5: 3 of 5 voters acknowledged them (§5.4.2)",
            "you propose x=4 at S3",
            "S3 appends entry 6 (x=4) and sends it. It is not on disk yet",
            "S3's own disk has entry 6 (x=4): its copy counts now toward a majority",
            "S4 has entries 5–6 on disk",
            "S3 commits entry 6 (x=4): 3 of 5 voters acknowledged it (§5.4.2)",
            "S3 has applied entry 6 (x=4), and answers its client: ok",
        ]
    );
}
