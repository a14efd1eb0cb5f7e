//! Explanations of the servers, entries, votes and messages on the screen.

use raft_consensus::types::{LogIndex, Message, NodeId};
use raft_simulator::playground::{Choice, ClusterView};

use crate::app::tests::{because_overlay, render_plain_text};
use crate::draw::{self, Hit};
use crate::input::keymap::Mode;
use crate::state::action::{Action, Place};
use crate::state::explanation::{Because, Cause, Explainable, explain_cause_of_subject};
use crate::testing::Keyboard;

/// Returns the text of the story line that `because` names as the cause.
fn cause_text(keyboard: &Keyboard, because: &Because) -> String {
    match &because.cause {
        Cause::Line(line) => keyboard.app.frame_input().story[*line].short.clone(),
        Cause::Untold(sentence) => panic!("{}: {sentence}", because.thing),
    }
}

/// Runs until a matching message is in flight. Returns the story line that caused it.
fn explain_next_message(keyboard: &mut Keyboard, is_wanted: fn(&Message) -> bool) -> String {
    let find_message = |cluster: &ClusterView| {
        let mut messages = cluster.messages.iter();
        let message = messages.find(|message| is_wanted(&message.envelope.message))?;
        Some(message.id)
    };

    for _ in 0..3_000 {
        if let Some(id) = find_message(keyboard.app.cluster()) {
            keyboard.app.update(Action::WhyOf(Explainable::Message(id)));
            let because = because_overlay(keyboard);
            keyboard.press("Esc");
            return cause_text(keyboard, &because);
        }
        keyboard.press("Space").wait(33).press("Space");
    }
    panic!("none was ever in flight");
}

#[test]
fn a_message_is_explained_by_the_line_that_sent_it() {
    let mut keyboard = Keyboard::new(3, 1);
    keyboard.type_text(":speed 1/8").press("Enter");
    let asks = explain_next_message(&mut keyboard, |message| {
        matches!(message, Message::RequestVote(_))
    });
    assert!(asks.contains("timed out: candidate"), "{asks}");
    let votes = explain_next_message(&mut keyboard, |message| {
        matches!(message, Message::RequestVoteResponse(_))
    });
    assert!(votes.contains("votes for"), "{votes}");
    let opens = explain_next_message(
        &mut keyboard,
        |message| matches!(message, Message::AppendEntries(request) if !request.entries.is_empty()),
    );
    assert!(opens.contains("appends entry 1"), "{opens}");
    let stored = explain_next_message(&mut keyboard, |message| {
        matches!(message, Message::AppendEntriesResponse(_))
    });
    assert!(stored.contains("on disk"), "{stored}");
}

#[test]
fn enter_explains_a_listed_message_and_esc_returns_to_the_list() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.press("n");
    let is_sent = |keyboard: &Keyboard| {
        let messages = &keyboard.app.cluster().messages;
        messages
            .iter()
            .any(|message| crate::describe::message::kind(&message.envelope.message) == "append")
    };
    while !is_sent(&keyboard) {
        keyboard.press("Space").wait(33).press("Space");
    }
    let count = keyboard.app.cluster().messages.len();
    keyboard.press("m Enter");
    assert_eq!(keyboard.app.mode(), Mode::Why);
    let because = because_overlay(&keyboard);
    assert!(
        because.thing.starts_with("AppendEntries from S1 to S"),
        "{}",
        because.thing
    );
    let cause = cause_text(&keyboard, &because);
    assert!(cause.contains("S1 appends"), "{cause}");
    let screen = render_plain_text(&keyboard, 80, 24);
    assert!(
        screen.contains("Why?") && screen.contains("AppendEntries from S1 to S"),
        "{screen}"
    );
    keyboard.press("Esc");
    assert_eq!(keyboard.app.mode(), Mode::Messages);
    assert_eq!(
        keyboard.app.cluster().messages.len(),
        count,
        "nothing was done to it"
    );
    keyboard.press("Enter Enter Esc");
    assert_eq!(keyboard.app.mode(), Mode::Main);
}

#[test]
fn the_why_command_explains_nodes_entries_and_votes() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    let mut ask = |command: &str| {
        keyboard.type_text(command).press("Enter");
        let because = because_overlay(&keyboard);
        let cause = cause_text(&keyboard, &because);
        keyboard.press("Esc");
        cause
    };
    assert!(ask(":why 1").contains("S1 leads term 1"));
    assert!(ask(":why S1 1").contains("S1 appends entry 1"));
    let stored = ask(":why 2 1");
    assert!(stored.starts_with("S2 has entry 1 (t1)"), "{stored}");
    let vote = ask(":why vote 2");
    assert!(vote.contains("S2 votes for S1"), "{vote}");
    keyboard.type_text(":why 2 99").press("Enter");
    assert!(keyboard.toast().contains("no entry 99"), "{}", keyboard.toast());
}

/// A second click on a selected server or entry explains it. Dragging to another server still cuts
/// the link.
#[test]
fn a_second_click_explains_the_selected_entry_or_server() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    let width = 80;
    let height = 24;
    keyboard.resize(width, height);
    let place_of = |keyboard: &Keyboard, wanted: Hit| {
        let area = ratatui::layout::Rect::new(0, 0, width, height);
        let input = keyboard.app.frame_input();
        let position = area
            .positions()
            .find(|place| draw::hit_test_screen(&input, area, *place) == wanted);
        position.map(|place| Place {
            column: place.x,
            row: place.y,
        })
    };
    let node = NodeId::new(1);
    let index = LogIndex::new(1);
    let cell = place_of(&keyboard, Hit::Entry { node, index }).expect("a cell is seen");
    keyboard.click(cell);
    assert_eq!(keyboard.app.mode(), Mode::Main, "the first selects");
    keyboard.click(cell);
    assert!(because_overlay(&keyboard).thing.starts_with("entry 1 of S1"));
    keyboard.press("Esc");
    let place = place_of(&keyboard, Hit::Node(node)).expect("it is seen");
    keyboard.click(place);
    assert!(because_overlay(&keyboard).thing.starts_with("S1: leader"));
}

#[test]
fn a_cause_without_a_story_line_is_given_as_a_sentence() {
    let keyboard = Keyboard::new(3, 1);
    let input = keyboard.app.frame_input();
    let because = explain_cause_of_subject(
        Explainable::Vote(NodeId::new(2)),
        input.cluster,
        input.story,
        input.story.len(),
        true,
    )
    .expect("there is S2");
    assert!(matches!(&because.cause, Cause::Untold(sentence) if sentence.contains("has not voted")));
    let gossip = crate::state::explanation::thing_of(input.cluster, Choice::Gossip(NodeId::new(1)));
    assert_eq!(gossip, Explainable::Node(NodeId::new(1)));
    assert!(
        explain_cause_of_subject(
            Explainable::Node(NodeId::new(9)),
            input.cluster,
            input.story,
            input.story.len(),
            true
        )
        .is_err()
    );
}
