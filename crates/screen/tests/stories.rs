//! The stories of `without`, and a rule that the user breaks by hand.

use std::path::Path;

use raft_consensus::Rule;
use raft_play_files::teaching::without::{Counterexample, Harm};
use raft_play_screen::state::course::ParagraphKind;
use raft_play_screen::state::opening::Opening;
use raft_simulator::playground::{BarEnd, NodeView};

use crate::learner::Learner;

/// Returns the correct choice for the question of a story, e.g. `It gets “ok”, but is lost`.
///
/// The choice is derived from the logs and the client's responses, independently of the story.
fn derive_answer(harm: Harm, learner: &Learner) -> String {
    let input = learner.app.frame_input();
    let nodes = &input.cluster.nodes;
    let leaders = input.cluster.leaders();

    // Only reads have a `way`.
    let requests = &input.view.requests;
    let last_read = requests.iter().rfind(|request| request.way.is_some());
    let last_write = requests.iter().rfind(|request| request.way.is_none());
    let read_value = last_read.and_then(|read| match &read.end {
        BarEnd::Answered { answer, .. } => Some(answer.as_str()),
        _ => None,
    });
    let is_confirmed = last_write.is_some_and(|write| matches!(write.end, BarEnd::Answered { .. }));
    let is_refused = last_write.is_some_and(|write| matches!(write.end, BarEnd::Refused(_)));

    let format_x = |node: &NodeView| format!("x={}", node.contents[0].1);
    let has_write = |node: &NodeView| {
        let mut commands = node.log.iter().filter_map(|(_, entry)| entry.payload.command());
        commands.any(|command| last_write.is_some_and(|write| *command == write.words))
    };
    let has_committed_all = |node: &NodeView| node.commit == node.log.last_index();

    let choice = match harm {
        Harm::TwoLeaders => ["None", "One", "Two"][leaders.len()],
        Harm::LostWrite if !is_confirmed => "It gets no “ok”",
        Harm::LostWrite if leaders.iter().all(|leader| has_write(leader)) => "It gets “ok”, and survives",
        Harm::LostWrite => "It gets “ok”, but is lost",
        Harm::FalseRefusal if is_confirmed => "It gets “ok”",
        Harm::FalseRefusal if is_refused && format_x(&nodes[0]) == "x=2" => "It is refused, but executed",
        Harm::DifferentCommands => return format_x(&nodes[0]),
        Harm::AppliedTwice => return format_x(leaders[0]),
        Harm::StaleRead if read_value.is_none() => "No value",
        Harm::StaleRead if is_confirmed && read_value == Some("1") => "An outdated value",
        Harm::StaleRead => "The current value",
        Harm::NoProgress if leaders.iter().any(|leader| has_committed_all(leader)) => "Yes",
        Harm::NoProgress => "No",
        Harm::FalseRefusal => "none of the choices",
    };
    choice.to_owned()
}

/// Plays a story, and asserts that it shows one harm, and that the rule changes its answer. Returns
/// the last screens if the story is about `CommitOwnTermOnly`, and no screens otherwise.
fn assert_story_shows_one_harm(folder: &Path, story: &Counterexample) -> Vec<String> {
    let mut screens = Vec::new();
    let mut learner = Learner::new(folder);
    learner.send_command(&format!("without {}", story.rule));
    let mut answers = Vec::new();
    let mut harms = 0;

    while let Some(panel) = learner.app.frame_input().view.course.clone() {
        for paragraph in &panel.paragraphs {
            learner.assert_shows(&[&paragraph.text]);
            harms += usize::from(paragraph.kind == ParagraphKind::Harm);
        }
        if story.rule == Rule::CommitOwnTermOnly && panel.step.0 > story.actions() {
            screens.push(learner.screen());
        }
        if panel.choices.is_empty() {
            learner.press("Enter").watch_step();
            continue;
        }

        let answer = derive_answer(story.harm, learner.press("1").watch_step());
        learner.assert_shows(&[&format!(": {answer}.")]);
        let is_safe = !answers.is_empty() || story.harm == Harm::NoProgress;
        let is_reported = !learner.app.cluster().broken.is_empty();
        // The checker reports a leader that counts learners, although its harm is only a stall.
        let may_differ = story.rule == Rule::LearnersDoNotCount && answers.is_empty();
        assert!(is_safe != is_reported || may_differ, "{}", learner.screen());
        if matches!(story.rule, Rule::SessionSerialCheck | Rule::SessionsInSnapshot) {
            assert!(
                !learner.screen_words().contains("no answer"),
                "{}",
                learner.screen()
            );
        }
        answers.push(answer);
    }
    assert!(
        harms == 1 && answers.len() == 2 && answers[0] != answers[1],
        "{}",
        story.rule
    );
    screens
}

#[test]
fn the_first_story_shows_one_harm_and_the_rule_changes_its_answer() {
    let folder = tempfile::tempdir().unwrap();
    assert_story_shows_one_harm(folder.path(), &Counterexample::all()[0]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_story_shows_one_harm_and_the_rule_changes_its_answer() {
    let folder = tempfile::tempdir().unwrap();
    let mut screens = Vec::new();
    for story in Counterexample::all() {
        screens.extend(assert_story_shows_one_harm(folder.path(), &story));
    }
    assert!(!folder.path().join("state/course.ron").exists());
    insta::assert_snapshot!(screens.join("\n\n"));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_scene_of_a_story_stops_once_and_its_second_branch_is_safe() {
    let folder = tempfile::tempdir().unwrap();
    for story in Counterexample::all() {
        let rule = story.rule;
        let mut learner = Learner::from_opening(
            folder.path(),
            Opening::Run(Box::new(story.scene().unwrap())),
            None,
        );
        assert!(!learner.screen_words().contains("You "), "{}", learner.screen());

        let mut stops = Vec::new();
        for (note_index, note) in story.notes().iter().enumerate() {
            learner.assert_shows(&[note]);
            while learner.app.frame_input().view.notes.current == note_index {
                learner.send_command("run").advance_frame();
                stops.extend(learner.app.frame_input().view.violation.clone());
            }
            // A later moment would give the answer to the next question away.
            let input = learner.app.frame_input();
            let now = format!("time {} ms", input.cluster.now.nanos() / 1_000_000);
            assert_eq!(
                now.parse().ok(),
                input.view.notes.steps[note_index].until,
                "{rule}"
            );
        }
        assert_eq!(
            stops.len(),
            usize::from(story.harm != Harm::NoProgress),
            "{rule}: {stops:?}"
        );
        let mut lines = learner.app.frame_input().story.iter();
        assert!(lines.all(|line| !line.long.contains("is yours")), "{rule}");

        learner
            .assert_shows(&[":compare b1"])
            .send_command("compare b1")
            .assert_shows(&["equal until", "You restore"]);
        let cluster = learner
            .press("Esc")
            .send_command("branch b1")
            .send_command("end")
            .app
            .cluster();
        assert!(
            cluster.settings.rules.broken().next().is_none() && cluster.broken.is_empty(),
            "{rule}"
        );
    }
}

#[test]
fn a_rule_that_is_broken_by_hand_stops_time_only_at_its_harm() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner.send_command("break one-vote-per-term").press("t");
    let mut stops = 0;
    for _ in 0..100 {
        learner.send_command("run").advance_frame();
        if !learner.app.runs() {
            learner.assert_shows(&["Term 1 has two leaders"]);
            stops += 1;
        }
    }
    assert_eq!(stops, 1);
    assert!(learner.app.cluster().broken.len() > 1);
}

#[test]
fn figure_2_is_listed_first_and_leases_last() {
    let stories = Counterexample::all();
    let has_lease = |story: &Counterexample| story.notes()[1].contains("lease");
    assert!(stories.iter().rev().take(7).all(has_lease));
    assert!(
        stories[..10]
            .iter()
            .all(|story| !story.rule.section().contains("thesis"))
    );
}
