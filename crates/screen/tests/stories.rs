//! The stories of `without`, and a rule that the user breaks by hand.

use raft_consensus::Rule;
use raft_play_files::__private::{all_stories, rule_of};
use raft_play_files::without::{Harm, Story};
use raft_play_screen::state::course::ParagraphKind;
use raft_play_screen::state::opening::Opening;
use raft_simulator::playground::{BarEnd, NodeView};

use crate::learner::Learner;

/// Answers the question of a story from the logs and from what the client has got.
fn observed(harm: Harm, learner: &Learner) -> String {
    let input = learner.app.scene();
    let nodes = &input.snapshot.nodes;
    let leaders = input.snapshot.leaders();
    let last = |is_read| {
        input
            .view
            .requests
            .iter()
            .rfind(|bar| bar.way.is_some() == is_read)
    };
    let answer = |is_read| match &last(is_read)?.end {
        BarEnd::Answered { answer, .. } => Some(answer.as_str()),
        _ => None,
    };
    let x = |node: &NodeView| format!("x={}", node.contents[0].1);
    let has_write = |node: &NodeView| {
        let mut commands = node.log.iter().filter_map(|(_, entry)| entry.payload.command());
        commands.any(|own| last(false).is_some_and(|bar| *own == bar.words))
    };
    let is_confirmed = answer(false).is_some();
    let is_refused = last(false).is_some_and(|bar| matches!(bar.end, BarEnd::Refused(_)));

    let words = match harm {
        Harm::TwoLeaders => ["None", "One", "Two"][leaders.len()],
        Harm::LostWrite if !is_confirmed => "It gets no “ok”",
        Harm::LostWrite if leaders.iter().all(|leader| has_write(leader)) => "It gets “ok”, and survives",
        Harm::LostWrite => "It gets “ok”, but is lost",
        Harm::FalseRefusal if is_confirmed => "It gets “ok”",
        Harm::FalseRefusal if is_refused && x(&nodes[0]) == "x=2" => "It is refused, but executed",
        Harm::DifferentCommands => return x(&nodes[0]),
        Harm::AppliedTwice => return x(leaders[0]),
        Harm::StaleRead if answer(true).is_none() => "No value",
        Harm::StaleRead if is_confirmed && answer(true) == Some("1") => "An outdated value",
        Harm::StaleRead => "The current value",
        Harm::NoProgress if leaders.iter().any(|own| own.commit == own.log.last_index()) => "Yes",
        Harm::NoProgress => "No",
        _ => "none of the choices",
    };
    words.to_owned()
}

#[test]
fn each_story_shows_one_harm_and_the_rule_changes_its_answer() {
    let folder = tempfile::tempdir().unwrap();
    let mut screens = Vec::new();
    for story in all_stories() {
        let mut learner = Learner::new(folder.path());
        learner.command(&format!("without {}", rule_of(&story)));
        let mut answers = Vec::new();
        let mut harms = 0;

        while let Some(panel) = learner.app.scene().view.course.clone() {
            for paragraph in &panel.paragraphs {
                learner.sees(&[&paragraph.text]);
                harms += usize::from(paragraph.kind == ParagraphKind::Harm);
            }
            if story.rule == Rule::CommitOwnTermOnly && panel.step.0 > story.actions() {
                screens.push(learner.screen());
            }
            if panel.choices.is_empty() {
                learner.press("Enter").watch();
                continue;
            }

            let answer = observed(story.harm, learner.press("1").watch());
            learner.sees(&[&format!(": {answer}.")]);
            let is_safe = !answers.is_empty() || story.harm == Harm::NoProgress;
            let is_reported = !learner.app.scene().snapshot.broken.is_empty();
            // A leader that counts learners is reported, although it only makes no progress.
            let may_differ = story.rule == Rule::LearnersDoNotCount && answers.is_empty();
            assert!(is_safe != is_reported || may_differ, "{}", learner.screen());
            if matches!(story.rule, Rule::SessionSerialCheck | Rule::SessionsInSnapshot) {
                assert!(!learner.words().contains("no answer"), "{}", learner.screen());
            }
            answers.push(answer);
        }
        assert!(
            harms == 1 && answers.len() == 2 && answers[0] != answers[1],
            "{}",
            story.rule
        );
    }
    assert!(!folder.path().join("state/course.ron").exists());
    insta::assert_snapshot!(screens.join("\n\n"));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_scene_of_a_story_stops_once_and_its_second_branch_is_safe() {
    let folder = tempfile::tempdir().unwrap();
    for story in all_stories() {
        let rule = rule_of(&story);
        let mut learner = Learner::opens(
            folder.path(),
            Opening::Run(Box::new(story.scene().unwrap())),
            None,
        );
        assert!(!learner.words().contains("You "), "{}", learner.screen());

        let mut stops = Vec::new();
        for (shown, note) in story.notes().iter().enumerate() {
            learner.sees(&[note]);
            while learner.app.scene().view.notes.current == shown {
                learner.command("run").frame();
                stops.extend(learner.app.scene().view.violation.clone());
            }
            // A later moment would give the answer to the next question away.
            let input = learner.app.scene();
            let now = format!("time {} ms", input.snapshot.now.nanos() / 1_000_000);
            assert_eq!(now.parse().ok(), input.view.notes.steps[shown].until, "{rule}");
        }
        assert_eq!(
            stops.len(),
            usize::from(story.harm != Harm::NoProgress),
            "{rule}: {stops:?}"
        );
        let mut lines = learner.app.scene().story.iter();
        assert!(lines.all(|line| !line.long.contains("is yours")), "{rule}");

        learner
            .sees(&[":compare b1"])
            .command("compare b1")
            .sees(&["equal until", "You restore"]);
        let seen = learner
            .press("Esc")
            .command("branch b1")
            .command("end")
            .app
            .scene()
            .snapshot;
        assert!(
            seen.settings.rules.broken().next().is_none() && seen.broken.is_empty(),
            "{rule}"
        );
    }
}

#[test]
fn a_rule_that_is_broken_by_hand_stops_time_only_at_its_harm() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner.command("break one-vote-per-term").press("t");
    let mut stops = 0;
    for _ in 0..100 {
        learner.command("run").frame();
        if !learner.app.runs() {
            learner.sees(&["One term has two leaders"]);
            stops += 1;
        }
    }
    assert_eq!(stops, 1);
    assert!(learner.app.scene().snapshot.broken.len() > 1);
}

#[test]
fn figure_2_is_listed_first_and_leases_last() {
    let stories = all_stories();
    let has_lease = |story: &Story| story.notes()[1].contains("lease");
    assert!(stories.iter().rev().take(7).all(has_lease));
    assert!(
        stories[..10]
            .iter()
            .all(|story| !story.rule.section().contains("thesis"))
    );
}
