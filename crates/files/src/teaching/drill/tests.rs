use std::collections::BTreeMap;

use raft_simulator::fuzz::Random;

use super::card::DrillCardValue;
use super::case::{
    DrillAppendEntries, DrillCase, DrillFollowerProgress, DrillMessage, DrillMessageBody, DrillOutcome,
    DrillRole, DrillServerState,
};
use super::exercise::DrillExercise;
use super::kind::ExerciseKind;

/// Returns the outcome of `case` in a reference model of Figure 2. The model was written from the
/// paper, and uses neither the core nor the steps of the drill.
fn predict_outcome_by_model(case: &DrillCase) -> DrillOutcome {
    let mut state = case.state.clone();
    let (reply, restarts_timer) = if let Some(message) = &case.message {
        apply_message_by_model(case, &mut state, message)
    } else {
        // An election timeout starts a campaign.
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
        restarts_timer: Some(restarts_timer),
        state,
    }
}

/// Applies `message` to `state`. Returns the reply's `voteGranted` or `success`, if there is a
/// reply, and whether the election timer restarts.
fn apply_message_by_model(
    case: &DrillCase,
    state: &mut DrillServerState,
    message: &DrillMessage,
) -> (Option<bool>, bool) {
    if message.term > state.term {
        state.term = message.term;
        state.vote = None;
        state.role = DrillRole::Follower;
    }

    let is_stale = message.term < state.term;
    match message.body {
        DrillMessageBody::RequestVote { .. } | DrillMessageBody::AppendEntries(_) if is_stale => {
            return (Some(false), false);
        }
        _ if is_stale => {}
        DrillMessageBody::RequestVote {
            last_index,
            last_term,
        } => {
            let is_vote_free = state.vote.is_none_or(|vote| vote == message.from);
            let is_up_to_date = (last_term, last_index) >= (state.last_term(), state.last_index());
            let grants_vote = is_vote_free && is_up_to_date;
            if grants_vote {
                state.vote = Some(message.from);
            }
            return (Some(grants_vote), grants_vote);
        }
        DrillMessageBody::AppendEntries(ref request) => {
            state.role = DrillRole::Follower;
            let is_success = state.term_at(request.previous) == Some(request.previous_term);
            if is_success {
                store_entries_by_model(state, request);
            }
            return (Some(is_success), true);
        }
        DrillMessageBody::VoteReply { is_granted: true } if state.role == DrillRole::Candidate => {
            state.votes.insert(message.from);
            if is_majority(state.votes.len(), case.servers) {
                let initial_progress = DrillFollowerProgress {
                    next: state.last_index() + 1,
                    matched: 0,
                };
                state.role = DrillRole::Leader;
                state.followers = case.peer_ids().map(|id| (id, initial_progress)).collect();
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
            advance_leader_commit_by_model(state, case.servers);
        }
        _ => {}
    }
    (None, false)
}

/// Applies a request that has passed the consistency check to a follower's log and commit index.
fn store_entries_by_model(state: &mut DrillServerState, request: &DrillAppendEntries) {
    let first_offset = usize::try_from(request.previous).unwrap();
    for (offset, term) in (first_offset..).zip(&request.entries) {
        if state.log.get(offset) != Some(term) {
            state.log.truncate(offset);
            state.log.push(*term);
        }
    }

    let checked_commit = request.commit.min(request.last_index());
    state.commit = state.commit.max(checked_commit);
}

/// Commits up to the last entry of the leader's current term that a majority stores.
fn advance_leader_commit_by_model(state: &mut DrillServerState, server_count: u64) {
    for index in 1..=state.last_index() {
        let followers_with_entry = state
            .followers
            .values()
            .filter(|progress| progress.matched >= index);
        let is_on_majority = is_majority(1 + followers_with_entry.count(), server_count);
        if index > state.commit && is_on_majority && state.term_at(index) == Some(state.term) {
            state.commit = index;
        }
    }
}

fn is_majority(count: usize, server_count: u64) -> bool {
    2 * count as u64 > server_count
}

#[test]
fn a_model_of_figure_2_agrees_with_the_keys_of_a_few_drills() {
    for generate in [
        ExerciseKind::generate_trap_exercise,
        ExerciseKind::generate_mixed_exercise,
    ] {
        assert!(!check_exercises(generate, 60).is_empty());
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_model_of_figure_2_agrees_with_ten_thousand_keys() {
    // If these change, printed keys no longer fit their questions.
    insta::assert_snapshot!(check_and_digest_exercises(ExerciseKind::generate_trap_exercise));
    insta::assert_snapshot!(
        "generator_4",
        check_and_digest_exercises(ExerciseKind::generate_mixed_exercise)
    );
}

/// Generates one exercise of each kind for a seed.
fn generate_drill(
    generate: fn(ExerciseKind, &mut Random) -> DrillExercise,
    seed: u64,
) -> impl Iterator<Item = DrillExercise> {
    ExerciseKind::all().map(move |kind| generate(kind, &mut Random::new(seed, kind.0 as u64)))
}

/// Checks the exercises of 840 drills against the model, and returns a digest of their choices and
/// cards.
fn check_and_digest_exercises(generate: fn(ExerciseKind, &mut Random) -> DrillExercise) -> u128 {
    crate::digest::digest(&check_exercises(generate, 840).concat())
}

/// Checks the exercises of `drill_count` drills against the model, and returns their choices and cards.
fn check_exercises(
    generate: fn(ExerciseKind, &mut Random) -> DrillExercise,
    drill_count: u64,
) -> Vec<String> {
    let mut printed_texts = Vec::new();
    for exercise in (0..drill_count).flat_map(|seed| generate_drill(generate, seed)) {
        let case = &exercise.case;
        let expected = exercise
            .aspect
            .extract_answer(case, &predict_outcome_by_model(case))
            .unwrap();
        for choice in &exercise.choices {
            assert_eq!(
                choice.value == expected,
                choice.mistake.is_none(),
                "{exercise:#?}"
            );
            printed_texts.push(choice.value.to_string());
        }

        assert_eq!(case.find_violated_invariant(), None, "{case:?}");
        assert_eq!(
            exercise.steps.iter().filter(|step| step.decides).count(),
            1,
            "{exercise:#?}"
        );
        printed_texts.extend(case.build_server_and_message_cards().map(|card| card.to_string()));
    }
    printed_texts
}

/// The average points per drill of two students who never read the case.
#[derive(Default)]
struct DrillPoints {
    /// For a student who has learnt which choices are usually right.
    learnt: f64,
    /// For a student who picks a random choice.
    guessed: f64,
}

/// How often the choices with some label were right.
#[derive(Default)]
struct ChoiceTally {
    right: u32,
    total: u32,
}

/// Scores a student who sees only the kind of each exercise, and a label for each of its choices.
///
/// The student learns from 300 drills which labels are usually right, and then takes 300 others.
fn score_student_who_ignores_case(
    generate: fn(ExerciseKind, &mut Random) -> DrillExercise,
    label_choices: fn(&DrillExercise) -> Vec<String>,
) -> DrillPoints {
    // Learn how often each label is right in each kind of exercise.
    let mut tallies: BTreeMap<(usize, String), ChoiceTally> = BTreeMap::new();
    for exercise in (0..300).flat_map(|seed| generate_drill(generate, seed)) {
        for (label, choice) in label_choices(&exercise).into_iter().zip(&exercise.choices) {
            let tally = tallies.entry((exercise.kind.0, label)).or_default();
            tally.total += 1;
            if choice.mistake.is_none() {
                tally.right += 1;
            }
        }
    }

    // Pick the choice whose label was right most often. A new label counts as 50 %.
    let mut points = DrillPoints::default();
    for exercise in (300..600).flat_map(|seed| generate_drill(generate, seed)) {
        let right_per_mille = |label: &str| match tallies.get(&(exercise.kind.0, label.to_owned())) {
            Some(tally) => 1000 * tally.right / tally.total,
            None => 500,
        };
        let labeled_choices = label_choices(&exercise).into_iter().zip(&exercise.choices);
        let (_, picked_choice) = labeled_choices
            .max_by_key(|(label, _)| right_per_mille(label))
            .unwrap();

        if picked_choice.mistake.is_none() {
            points.learnt += 1.0 / 300.0;
        }
        let choice_count = u8::try_from(exercise.choices.len()).unwrap();
        points.guessed += 1.0 / 300.0 / f64::from(choice_count);
    }
    points
}

fn collect_choice_texts(exercise: &DrillExercise) -> Vec<String> {
    exercise
        .choices
        .iter()
        .map(|choice| choice.value.to_string())
        .collect()
}

fn label_choices_by_position(exercise: &DrillExercise) -> Vec<String> {
    (0..exercise.choices.len())
        .map(|position| position.to_string())
        .collect()
}

/// Labels each choice with its text, without the digits.
fn label_choices_by_wording(exercise: &DrillExercise) -> Vec<String> {
    let texts = collect_choice_texts(exercise);
    texts
        .iter()
        .map(|text| text.replace(char::is_numeric, ""))
        .collect()
}

/// Labels each choice with its rank, when sorted by length and then alphabetically.
fn label_choices_by_rank(exercise: &DrillExercise) -> Vec<String> {
    let texts = collect_choice_texts(exercise);
    let count_smaller_texts = |text: &String| {
        texts
            .iter()
            .filter(|other| (other.len(), *other) < (text.len(), text))
            .count()
    };
    texts
        .iter()
        .map(|text| count_smaller_texts(text).to_string())
        .collect()
}

#[test]
#[ignore = "slow; ./check runs it"]
fn no_rule_that_ignores_the_case_earns_much_more_than_guessing() {
    for label_choices in [
        label_choices_by_position,
        label_choices_by_wording,
        label_choices_by_rank,
    ] {
        let DrillPoints { learnt, guessed } =
            score_student_who_ignores_case(ExerciseKind::generate_mixed_exercise, label_choices);
        println!("{learnt:.1} points, and {guessed:.1} by guessing");
        assert!(learnt < guessed + 1.5);
    }

    let DrillPoints { learnt, guessed } =
        score_student_who_ignores_case(ExerciseKind::generate_trap_exercise, label_choices_by_rank);
    assert!(
        learnt > guessed + 3.0,
        "the rules must be good enough to beat generator 3"
    );
}

#[test]
fn generator_4_includes_growing_logs_and_successful_requests() {
    let mut growing_logs = 0;
    let mut successful_requests = 0;

    for seed in 0..20 {
        for kind in ExerciseKind::all() {
            let DrillExercise { case, choices, .. } = kind.generate_mixed_exercise(&mut Random::new(seed, 0));
            let right_choice = choices.iter().find(|choice| choice.mistake.is_none()).unwrap();

            if let DrillCardValue::Entries { terms, .. } = &right_choice.value
                && terms.len() > case.state.log.len()
            {
                growing_logs += 1;
            }
            if right_choice.value.to_string().ends_with("success true") {
                successful_requests += 1;
            }
        }
    }
    assert!(
        growing_logs >= 10 && successful_requests >= 5,
        "{growing_logs}, {successful_requests}"
    );
}

/// Replaces each `#` in `template` with a random digit from 0 to 4.
fn fill_with_random_digits(template: &str, random: &mut Random) -> String {
    let mut text = String::new();
    for character in template.chars() {
        if character == '#' {
            text.push(random.one_of(&['0', '1', '1', '2', '2', '3', '3', '4']));
        } else {
            text.push(character);
        }
    }
    text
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
    let mut valid_cases = 0;
    for _ in 0..60_000 {
        let templates = [random.one_of(&servers), random.one_of(&messages)];
        let texts = templates.map(|template| fill_with_random_digits(template, &mut random));
        let Ok((case, _)) = DrillCase::parse(&texts[0], &texts[1]) else {
            continue;
        };
        valid_cases += 1;

        // The outcome must match the model. The timer only counts if the paper specifies it.
        let actual = case.compute_correct_outcome();
        let mut expected = predict_outcome_by_model(&case);
        if actual.restarts_timer.is_none() {
            expected.restarts_timer = None;
        }
        assert_eq!(actual, expected, "{texts:?}");

        // The steps must agree with the outcome.
        let steps_mention = |phrase: &str| {
            case.explain_figure_2_steps()
                .iter()
                .any(|step| step.finding.contains(phrase))
        };
        let commit = actual.state.commit;
        assert_eq!(steps_mention("refuse"), actual.reply == Some(false), "{texts:?}");
        assert_eq!(
            steps_mention("delete from"),
            !actual.state.log.starts_with(&case.state.log),
            "{texts:?}"
        );
        assert_eq!(
            steps_mention(&format!(") = {commit}")) || steps_mention(&format!("commit up to {commit}")),
            commit > case.state.commit,
            "{texts:?}"
        );
    }
    assert!(valid_cases > 5_000, "{valid_cases}");
}
