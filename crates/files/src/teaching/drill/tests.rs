use std::collections::BTreeMap;

use raft_simulator::fuzz::Random;

use super::card::DrillCardValue;
use super::case::{
    DrillCase, DrillFollowerProgress, DrillMessage, DrillMessageBody, DrillOutcome, DrillRole,
    DrillServerState,
};
use super::exercise::DrillExercise;
use super::kind::ExerciseKind;

/// Figure 2, written from the paper. It uses neither the core nor the steps of the drill.
fn model(case: &DrillCase) -> DrillOutcome {
    let mut state = case.state.clone();
    let (reply, restarts) = if let Some(message) = &case.message {
        receive(case, &mut state, message)
    } else {
        state.term += 1;
        state.role = DrillRole::Candidate;
        state.vote = Some(case.id);
        state.votes = [case.id].into();
        (None, true)
    };

    if state.role != DrillRole::Candidate {
        state.votes.clear();
    }
    if state.role != DrillRole::Leader {
        state.followers.clear();
    }
    DrillOutcome {
        reply,
        restarts_timer: Some(restarts),
        state,
    }
}

fn receive(case: &DrillCase, state: &mut DrillServerState, message: &DrillMessage) -> (Option<bool>, bool) {
    if message.term > state.term {
        state.term = message.term;
        state.vote = None;
        state.role = DrillRole::Follower;
    }
    let is_majority = |count: usize| 2 * count as u64 > case.servers;
    match message.body {
        DrillMessageBody::RequestVote { .. } | DrillMessageBody::AppendEntries(_)
            if message.term < state.term =>
        {
            return (Some(false), false);
        }
        _ if message.term < state.term => {}
        DrillMessageBody::RequestVote {
            last_index,
            last_term,
        } => {
            let grants = state.vote.is_none_or(|vote| vote == message.from)
                && (last_term, last_index) >= (state.last_term(), state.last());
            state.vote = state.vote.or(grants.then_some(message.from));
            return (Some(grants), grants);
        }
        DrillMessageBody::AppendEntries(ref request) => {
            state.role = DrillRole::Follower;
            if state.term_at(request.previous) != Some(request.previous_term) {
                return (Some(false), true);
            }
            for (place, term) in (usize::try_from(request.previous).unwrap()..).zip(&request.entries) {
                if state.log.get(place) != Some(term) {
                    state.log.truncate(place);
                    state.log.push(*term);
                }
            }
            state.commit = state.commit.max(request.commit.min(request.last()));
            return (Some(true), true);
        }
        DrillMessageBody::VoteReply { is_granted: true } if state.role == DrillRole::Candidate => {
            state.votes.insert(message.from);
            if is_majority(state.votes.len()) {
                let initial = DrillFollowerProgress {
                    next: state.last() + 1,
                    matched: 0,
                };
                state.role = DrillRole::Leader;
                state.followers = case.others().map(|id| (id, initial)).collect();
            }
        }
        DrillMessageBody::AppendReply {
            is_success,
            previous,
            count,
        } if state.role == DrillRole::Leader => {
            let follower = state.followers.get_mut(&message.from).unwrap();
            if is_success && previous + count >= follower.matched {
                follower.matched = previous + count;
                follower.next = follower.matched + 1;
            } else if !is_success && previous + 1 == follower.next && previous > follower.matched {
                follower.next -= 1;
            }
            for index in 1..=state.last() {
                let copies = 1 + state.followers.values().filter(|it| it.matched >= index).count();
                if index > state.commit && is_majority(copies) && state.term_at(index) == Some(state.term) {
                    state.commit = index;
                }
            }
        }
        _ => {}
    }
    (None, false)
}

#[test]
fn a_model_of_figure_2_agrees_with_ten_thousand_keys() {
    // If these change, printed keys no longer fit their questions.
    insta::assert_snapshot!(checked_digest(ExerciseKind::trap));
    insta::assert_snapshot!("generator_4", checked_digest(ExerciseKind::exercise));
}

fn checked_digest(draw: fn(ExerciseKind, &mut Random) -> DrillExercise) -> u128 {
    let mut asked = Vec::new();
    for (seed, kind) in (0..840).flat_map(|seed| ExerciseKind::all().map(move |kind| (seed, kind))) {
        let exercise = draw(kind, &mut Random::new(seed, kind.0 as u64));
        let case = &exercise.case;
        let expected = exercise.aspect.of(case, &model(case)).unwrap();
        for choice in &exercise.choices {
            assert_eq!(
                choice.value == expected,
                choice.mistake.is_none(),
                "{exercise:#?}"
            );
            asked.push(choice.value.to_string());
        }
        assert_eq!(case.obstacle(), None, "{case:?}");
        assert_eq!(
            exercise.steps.iter().filter(|step| step.decides).count(),
            1,
            "{exercise:#?}"
        );
        asked.extend(case.cards().map(|card| card.to_string()));
    }
    crate::digest::digest(&asked.concat())
}

/// Returns the points of the best rule that knows the number of the question and its choices, but not its case.
/// It learns from 300 drills, and takes 300 others. The second number is for guessing.
fn points_without_the_case(
    draw: fn(ExerciseKind, &mut Random) -> DrillExercise,
    sees: fn(&DrillExercise) -> Vec<String>,
) -> [f64; 2] {
    let mut tallies: BTreeMap<(usize, String), [u32; 2]> = BTreeMap::new();
    let mut points = [0.0; 2];
    for (seed, kind) in (0..600).flat_map(|seed| ExerciseKind::all().map(move |kind| (seed, kind))) {
        let exercise = draw(kind, &mut Random::new(seed, kind.0 as u64));
        let choices = sees(&exercise).into_iter().zip(&exercise.choices);
        let offers: Vec<_> = choices
            .map(|(look, choice)| ((kind.0, look), choice.mistake.is_none()))
            .collect();
        if seed < 300 {
            for (look, is_right) in offers {
                tallies.entry(look).or_default()[usize::from(is_right)] += 1;
            }
            continue;
        }

        let odds = |look| {
            tallies
                .get(look)
                .map_or(500, |[wrong, right]| 1000 * right / (wrong + right))
        };
        let (_, is_right) = offers.iter().max_by_key(|(look, _)| odds(look)).unwrap();
        points[0] += f64::from(*is_right) / 300.0;
        points[1] += 1.0 / 300.0 / f64::from(u8::try_from(offers.len()).unwrap());
    }
    points
}

#[test]
fn no_rule_that_ignores_the_case_earns_much_more_than_guessing() {
    fn texts(exercise: &DrillExercise) -> Vec<String> {
        exercise
            .choices
            .iter()
            .map(|choice| choice.value.to_string())
            .collect()
    }
    fn ranks(exercise: &DrillExercise) -> Vec<String> {
        let all = texts(exercise);
        let rank = |own: &String| {
            all.iter()
                .filter(|other| (other.len(), *other) < (own.len(), own))
                .count()
        };
        all.iter().map(|own| rank(own).to_string()).collect()
    }
    let rules: [fn(&DrillExercise) -> Vec<String>; 3] = [
        |exercise| {
            (0..exercise.choices.len())
                .map(|place| place.to_string())
                .collect()
        },
        |exercise| {
            texts(exercise)
                .iter()
                .map(|text| text.replace(char::is_numeric, ""))
                .collect()
        },
        ranks,
    ];

    for sees in rules {
        let [learnt, guessed] = points_without_the_case(ExerciseKind::exercise, sees);
        println!("{learnt:.1} points, and {guessed:.1} by guessing");
        assert!(learnt < guessed + 1.5);
    }
    let [learnt, guessed] = points_without_the_case(ExerciseKind::trap, ranks);
    assert!(
        learnt > guessed + 3.0,
        "the rules must be good enough to beat generator 3"
    );
}

#[test]
fn logs_grow_and_requests_succeed_in_the_drill() {
    let drawn = (0..20)
        .flat_map(|seed| ExerciseKind::all().map(move |kind| kind.exercise(&mut Random::new(seed, 0))));
    let (mut grows, mut succeeds) = (0, 0);
    for DrillExercise { case, choices, .. } in drawn {
        let right = choices.iter().find(|choice| choice.mistake.is_none()).unwrap();
        grows += usize::from(
            matches!(&right.value, DrillCardValue::Entries { terms, .. } if terms.len() > case.state.log.len()),
        );
        succeeds += usize::from(right.value.to_string().ends_with("success true"));
    }
    assert!(grows >= 10 && succeeds >= 5, "{grows}, {succeeds}");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn any_typed_case_is_refused_or_gets_the_answer_of_the_model() {
    let servers = [
        "S1 follower currentTerm=# votedFor=S# log=1,#,# commitIndex=#",
        "S1 follower currentTerm=# log=#",
        "S1 follower currentTerm=# log=none",
        "S1 candidate currentTerm=# log=1,# servers=# votes=S#",
        "S1 leader currentTerm=3 log=1,#,# servers=3 commitIndex=# matchIndex=#,0 nextIndex=#,4",
        "S1 leader currentTerm=# log=1,# servers=#",
    ];
    let messages = [
        "timeout",
        "RequestVote from=S# term=# lastLogIndex=# lastLogTerm=#",
        "AppendEntries from=S2 term=# prevLogIndex=# prevLogTerm=# entries=#,# leaderCommit=#",
        "AppendEntries from=S2 term=# prevLogIndex=# prevLogTerm=# entries=[] leaderCommit=#",
        "RequestVoteReply from=S# term=# voteGranted=true",
        "AppendEntriesReply from=S2 term=# success=true prevLogIndex=# sent=#",
        "AppendEntriesReply from=S2 term=3 success=false prevLogIndex=# sent=0",
    ];
    let mut random = Random::new(1, 0);
    let mut answered = 0;
    for _ in 0..60_000 {
        let texts = [random.one_of(&servers), random.one_of(&messages)].map(|text| {
            let digit = |sign| {
                if sign == '#' {
                    random.one_of(&['0', '1', '1', '2', '2', '3', '3', '4'])
                } else {
                    sign
                }
            };
            text.chars().map(digit).collect::<String>()
        });
        let Ok((case, _)) = DrillCase::parse(&texts[0], &texts[1]) else {
            continue;
        };
        answered += 1;

        let found = case.outcome();
        let mut expected = model(&case);
        expected.restarts_timer = found.restarts_timer.and(expected.restarts_timer);
        assert_eq!(found, expected, "{texts:?}");

        let says = |words: &str| case.steps().iter().any(|step| step.finding.contains(words));
        let commit = found.state.commit;
        assert_eq!(says("refuse"), found.reply == Some(false), "{texts:?}");
        assert_eq!(
            says("delete from"),
            !found.state.log.starts_with(&case.state.log),
            "{texts:?}"
        );
        assert_eq!(
            says(&format!(") = {commit}")) || says(&format!("commit up to {commit}")),
            commit > case.state.commit,
            "{texts:?}"
        );
    }
    assert!(answered > 5_000, "{answered}");
}
