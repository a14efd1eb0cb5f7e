//! Checks that each text of each built-in scene is true of the cluster beside it, however the user
//! gets there.

use raft_play_files::lesson::{Condition as NoteCondition, Watch};
use raft_play_files::save::shipped_names;

use crate::app::tests::*;

/// The claim of each text of each scene, in their order. An answer counts as a text.
#[rustfmt::skip]
const CLAIMS: &[(&str, &[&str])] = &[
    ("behind-compaction", &[
        "S3 is down and not snapshot at S1",
        "snapshot at S1 and not snapshot at S3", "snapshot at S1 and S3 is down",
        "S3 is down",
        "snapshot at S3",
    ]),
    ("disruptive-server", &[
        "S1 leads and not term 5",
        "S1 leads and term 5 at S3 and not entry x=1 at S3", "S1 leads and term 5 at S3",
        "S1 leads and not term 5 at S1",
        "no leader and term 5 at S1",
        "a leader and not S3 leads", "S1 leads and time 1 s and not term 3",
        "S1 leads and not entry x=1 at S3", "S1 leads and entry x=1 at S3 and not term 3",
    ]),
    ("duplicate-command", &[
        "S2 leads and not commit 2 at S2", "S2 is down and a leader and index 2 at S1",
        "S2 is down and a leader", "x is aa at S1",
        "x is aa at S1 and not commit 5 at S1",
        "commit 5 at S1 and x is aa at S1", "x is aab at S1 and commit 7 at S1",
    ]),
    ("election", &[
        "not term 1",
        "term 1 at S3 and no leader",
        "S3 leads and entry x=1 nowhere", "entry x=1 committed",
        "S3 leads and entry x=1 committed",
        "S3 is down and a leader", "S3 is up and not S3 leads and term 2 at S3 and entry x=1 everywhere",
    ]),
    ("figure-7", &[
        "not term 8", "not term 8",
        "not term 8",
        "S1 leads term 8",
        "S1 leads and not S7 matches S1", "logs match",
        "logs match",
    ]),
    ("figure-8", &[
        "S1 leads term 4 and entry x=2 at S2 and entry x=2 at S3 and not entry x=2 committed",
        "entry x=2 at S3 and not index 3 at S2 and not index 3 at S3",
        "not term 5",
        "S5 leads term 5 and entry x=2 at S2 and entry x=2 at S3",
        "not entry x=2 at S2 and not entry x=2 at S3", "S5 leads term 5 and not entry x=2 at S5",
        "S5 leads term 5",
        "S1 leads term 4 and commit 3 at S1", "term 5 and a leader and not S5 leads",
    ]),
    ("five-nodes", &[
        "not term 1",
        "a leader and entry x=1 nowhere", "entry x=1 committed",
        "S1 leads", "S1 is down and a leader",
        "S1 is down",
        "all are up and a leader", "term 3 at S4 and S2 leads term 2 and 1 leaders",
    ]),
    ("lost-disk", &[
        "S3 is down and S2 leads",
        "entry x=1 at S1 and entry x=1 at S2", "S3 leads and not entry x=1 at S3 and violation LeaderCompleteness",
        "S3 leads and not entry x=1 at S3",
        "entry x=1 at S1 and S2 leads", "S2 leads and S1 is down and no violation",
        "S2 leads and voters 1,2,3",
        "voters 2,3",
        "entry x=1 at S4 and voters 2,3", "voters 2,3,4 and entry x=1 everywhere and no violation",
    ]),
    ("lost-entry", &[
        "S1 leads and entry x=1 nowhere",
        "entry x=1 committed", "entry x=1 committed and not time 40 ms",
        "all are up and entry x=1 committed and not time 40 ms",
        "entry x=1 nowhere and a leader",
    ]),
    ("lost-vote", &[
        "no leader",
        "S1 leads term 1 and term 1 at S3", "S3 is up and not term 1 at S3",
        "not term 1 at S2 and not term 1 at S3",
        "S1 leads term 1 and S2 leads term 1",
    ]),
    ("minority-leader", &[
        "S1 leads and S3 leads", "entry x=9 committed and entry x=8 at S1 and not commit 5 at S1",
        "S1 leads and S3 leads", "S3 leads and not S1 leads",
        "entry x=8 at S1 and not S1 leads", "entry x=3 nowhere and entry x=8 nowhere",
    ]),
    ("naive-swap", &[
        "S3 leads and not voters 3,4,5",
        "voters 3,4,5 and not S2 matches S3", "not S1 matches S3 and not S2 matches S3",
        "1 leaders",
        "2 leaders",
    ]),
    ("one-node", &[
        "no leader", "S1 leads term 1",
        "S1 leads and entry x=1 nowhere", "entry x=1 committed",
        "S1 leads term 1", "S1 leads term 2 and commit 3 at S1",
    ]),
    ("one-way-link", &[
        "S1 leads and entry x=1 nowhere",
        "entry x=1 at S1", "S1 leads and time 1 s and not entry x=1 committed",
        "S1 leads",
        "no leader",
        "a leader and not S1 leads",
    ]),
    ("partial-connectivity", &[
        "S1 leads", "S1 leads",
        "S1 leads",
        "no leader and time 1500 ms",
        "S3 leads",
    ]),
    ("single-server-bug", &[
        "S2 leads and S5 matches S1", "S2 leads and not S2 matches S1",
        "S2 leads and not commit 3 at S2",
        "commit 3 at S2", "commit 3 at S2 and not S4 matches S2",
        "not term 3",
        "S1 leads term 3 and not no violation",
    ]),
    ("slow-network", &[
        "no leader", "no leader",
        "not term 6",
        "term 6",
        "a leader",
    ]),
    ("split-vote", &[
        "not term 1", "not term 1",
        "not term 1",
        "S1 has 2 votes and S2 has 2 votes and not term 2", "no leader",
        "no leader",
        "a leader",
    ]),
    ("stale-read", &[
        "S1 leads term 2 and 1 leaders",
        "S1 leads and S2 leads and entry x=2 nowhere",
        "entry x=2 committed and x is 1 at S1", "S1 leads and x is 1 at S1 and no violation",
        "S1 leads and S2 leads", "S1 leads and 1 leaders and time 1 s",
        "S1 leads and 1 leaders",
        "S1 leads and S2 leads and entry x=2 nowhere",
        "S1 leads and entry x=2 committed and no violation", "x is 1 at S1 and not no violation",
    ]),
    ("three-groups", &[
        "no leader", "no leader",
        "no leader and not time 2 s",
        "no leader and time 2 s", "no leader",
        "no leader",
        "a leader and not term 20",
        "a leader and term 20", "a leader and term 20 at S1",
    ]),
];

/// The scene and the number of each note whose result is shown before a question, and what its sentence claims.
const RESULT_CLAIMS: [(&str, usize, &str); 20] = [
    ("behind-compaction", 1, "snapshot at S1"),
    ("disruptive-server", 1, "term 5 at S3 and S1 leads"),
    ("disruptive-server", 4, "a leader"),
    ("duplicate-command", 3, "commit 5 at S1"),
    ("election", 1, "S3 is a candidate"),
    ("election", 2, "S3 leads term 1"),
    ("election", 4, "S5 leads term 2 and entry x=1 at S5"),
    ("figure-8", 2, "S5 leads term 5"),
    ("figure-8", 3, "entry x=3 at S2 and not entry x=2 at S2"),
    ("figure-8", 5, "entry x=2 committed and commit 3 at S1"),
    ("lost-disk", 1, "entry x=1 at S1 and entry x=1 committed"),
    ("lost-disk", 3, "entry x=1 at S1 and entry x=1 at S2"),
    ("lost-disk", 6, "S4 matches S2 and voters 2,3"),
    ("lost-entry", 1, "entry x=1 committed"),
    ("lost-vote", 1, "S1 leads"),
    ("naive-swap", 1, "voters 3,4,5"),
    ("single-server-bug", 2, "commit 3 at S2 and voters 2,3,4"),
    ("stale-read", 2, "entry x=2 committed and x is 1 at S1"),
    ("three-groups", 2, "no leader and term 3"),
    ("three-groups", 5, "a leader and term 20"),
];

/// A text of a scene, and what it claims.
struct ClaimedText {
    note_index: usize,
    is_answer: bool,
    claim: &'static str,
}

fn list_claimed_texts(scene: &str) -> Vec<ClaimedText> {
    let (_, claims) = CLAIMS.iter().find(|(name, _)| *name == scene).expect(scene);
    let notes = raft_play_files::save::shipped(scene).unwrap().unwrap().notes;

    let mut positions = Vec::new();
    for (note_index, note) in notes.iter().enumerate() {
        positions.push((note_index, false));
        if note.asks() {
            positions.push((note_index, true));
        }
    }
    assert_eq!(positions.len(), claims.len(), "{scene}: one claim for each text");

    let texts = positions.into_iter().zip(*claims);
    let results = RESULT_CLAIMS.iter().filter(|(name, ..)| *name == scene);
    let mut claimed_texts: Vec<ClaimedText> = texts
        .chain(results.map(|(_, number, claim)| ((number - 1, true), claim)))
        .map(|((note_index, is_answer), claim)| ClaimedText {
            note_index,
            is_answer,
            claim,
        })
        .collect();
    claimed_texts.sort_by_key(|text| (text.note_index, text.is_answer));
    claimed_texts
}

/// Asserts that `text` is on the screen, and that its claim holds. Returns the hash of the run.
#[track_caller]
fn assert_text_is_shown_and_true(keyboard: &Keyboard, scene: &str, text: &ClaimedText) -> u128 {
    let input = keyboard.app.frame_input();
    let notes = &input.view.notes;
    let shown_text = notes.steps[notes.current].shown(notes.is_answered);
    assert_no_error_toast(keyboard, scene);
    assert_eq!(
        (notes.current, notes.is_answered),
        (text.note_index, text.is_answer),
        "{scene}: {shown_text}"
    );

    let condition: NoteCondition = text.claim.parse().unwrap();
    assert!(
        Watch::new(condition).is_met(input.cluster, &[]),
        "{scene}: `{}` is false beside: {shown_text}\n{}",
        text.claim,
        render_plain_text(keyboard, 100, 30)
    );
    trace_hash(keyboard)
}

/// Presses `PgDn`, and lets the step play to its end.
fn watch_next_step(keyboard: &mut Keyboard) {
    /// Longer than this, a student would think that the program hangs.
    const PATIENCE_MS: u64 = 20_000;

    keyboard.press("PgDn");
    for _ in 0..PATIENCE_MS / 100 {
        if !keyboard.app.is_playing_note() {
            return;
        }
        keyboard.wait(100);
    }
    panic!(
        "this step takes too long:\n{}",
        render_plain_text(keyboard, 100, 30)
    );
}

fn assert_claims_hold_in_every_order(scene: &str) {
    let texts = list_claimed_texts(scene);
    let mut keyboard = Keyboard::open_by_name(scene);

    // Forwards, watching each step.
    let mut hashes = vec![assert_text_is_shown_and_true(&keyboard, scene, &texts[0])];
    for text in &texts[1..] {
        watch_next_step(&mut keyboard);
        hashes.push(assert_text_is_shown_and_true(&keyboard, scene, text));
    }
    let branch_count = keyboard.app.workspace.run.history_position().branches.len();

    // Backwards. `PgUp` passes over the answers of earlier notes.
    let texts_and_hashes = || texts.iter().zip(hashes.iter().copied());
    for (text, hash) in texts_and_hashes()
        .rev()
        .skip(1)
        .filter(|(text, _)| !text.is_answer)
    {
        keyboard.press("PgUp");
        assert_eq!(
            assert_text_is_shown_and_true(&keyboard, scene, text),
            hash,
            "{scene}"
        );
    }

    // Forwards again, without watching. That needs no further branch.
    for (text, hash) in texts_and_hashes().skip(1) {
        keyboard.skip_next_step();
        assert_eq!(
            assert_text_is_shown_and_true(&keyboard, scene, text),
            hash,
            "{scene}"
        );
    }
    assert_eq!(
        keyboard.app.workspace.run.history_position().branches.len(),
        branch_count,
        "{scene}"
    );

    // Directly, as a link does.
    for (text, hash) in texts_and_hashes().filter(|(text, _)| !text.is_answer) {
        let mut linked = Keyboard::open_by_name(scene);
        linked.run_command(&format!("notes {}", text.note_index + 1));
        assert_eq!(
            assert_text_is_shown_and_true(&linked, scene, text),
            hash,
            "{scene}"
        );
    }
}

#[test]
fn each_text_of_figure_8_is_true_beside_its_cluster() {
    assert_claims_hold_in_every_order("figure-8");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_text_of_each_scene_is_true_beside_its_cluster() {
    shipped_names().for_each(assert_claims_hold_in_every_order);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_text_is_true_although_the_user_has_disturbed_the_cluster_before_it() {
    for scene in shipped_names() {
        let mut keyboard = Keyboard::open_by_name(scene);
        for text in &list_claimed_texts(scene)[1..] {
            keyboard.run_command("crash all");
            keyboard.skip_next_step();
            assert_text_is_shown_and_true(&keyboard, scene, text);
        }
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_text_is_true_if_the_notes_before_it_were_followed_by_hand() {
    for scene in shipped_names() {
        let mut keyboard = Keyboard::open_by_name(scene);
        for text in &list_claimed_texts(scene)[1..] {
            super::following_notes::follow_current_note(&mut keyboard, scene);
            assert_text_is_shown_and_true(&keyboard, scene, text);
        }
    }
}

#[test]
fn healing_all_three_groups_does_not_lead_to_the_note_about_a_minority() {
    for script in ["heal; wait 2s", "partition 1,2,3,4,5,6|7,8,9; heal; wait 2s"] {
        let mut keyboard = Keyboard::open_by_name("three-groups");
        keyboard.run_command("notes 4");
        run_script(&mut keyboard, script);
        assert_eq!(keyboard.app.frame_input().view.notes.current, 3, "{script}");
    }

    let mut keyboard = Keyboard::open_by_name("three-groups");
    run_script(
        &mut keyboard,
        "notes 4; partition 1,2,3,4,5,6|7,8,9; until a leader",
    );
    assert_eq!(keyboard.app.frame_input().view.notes.current, 4);
}
