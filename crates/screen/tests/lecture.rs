//! Plays the included lectures from the first note to the last, using only `PgDn`.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use raft_play_files::lesson::{Condition, Watch};
use raft_play_files::save::folders::outputs::WrittenOutput;
use raft_play_files::save::{self, Overwrite, SavedRun};
use raft_play_files::teaching::lecture::{SpeakerNotes, shipped_names};
use raft_play_files::teaching::slides::rehearse_scene_for_findings;
use raft_play_screen::app::{App, NextTurn, Start};
use raft_play_screen::cluster::progress::Watcher;
use raft_play_screen::cluster::speed::Speed;
use raft_play_screen::state::opening::Opening;
use raft_play_screen::state::view::OpenRow;
use raft_play_screen::store::files::ScreenFiles;
use raft_play_screen::store::host::{Store, StoreError};
use raft_play_syntax::shell::quote_for_shell;
use raft_simulator::playground::HostKind;

use crate::learner::Learner;

/// The title of a scene, and the condition that must hold at its end. A scene that is not listed
/// must end without a violation, unless it breaks a rule.
const END_CONDITIONS: &[(&str, &str)] = &[
    (
        "Elections and commits",
        "S5 leads term 2 and commit 3 at S3 and x is 1 at S3 and no violation",
    ),
    ("Split vote", "a leader and no violation"),
    (
        "Minority leader",
        "S3 leads term 4 and entry x=8 nowhere and x is 9 at S1 and no violation",
    ),
    ("Figure 7", "S1 leads term 8 and commit 11 at S7 and no violation"),
    (
        "Figure 8",
        "a leader and x is 2 at S1 and commit 3 at S1 and no violation",
    ),
    ("A vote is forgotten", "2 leaders and violation ElectionSafety"),
    (
        "Stale read",
        "2 leaders and x is 1 at S1 and x is 2 at S2 and no violation",
    ),
    ("Sent twice, applied twice?", "x is aab at S1 and no violation"),
    ("Disruptive server", "S1 leads term 1 and no violation"),
    ("Five servers", "no leader"),
    (
        "Behind compaction",
        "S3 is up and snapshot at S3 and no violation",
    ),
    ("An acknowledged write is lost", "entry x=1 nowhere and a leader"),
    (
        "Two majorities",
        "S3 leads term 2 and commit 2 at S3 and no violation",
    ),
    ("One server", "S1 leads term 2 and x is 1 at S1"),
    ("One-way link", "a leader and no violation"),
    ("Partial connectivity", "S3 leads and no violation"),
    ("The single-server bug", "S1 leads term 3 and commit 3 at S1"),
    ("Slow network", "a leader and no violation"),
    ("3 + 3 + 3", "a leader and term 20 and no violation"),
];

/// A store that loads the included scenes, and collects the speaker notes.
#[derive(Clone, Default)]
struct SceneStore(Rc<RefCell<Vec<SpeakerNotes>>>);

impl Store for SceneStore {
    fn list(&self) -> Vec<OpenRow> {
        Vec::new()
    }

    fn load_run(&self, name: &str, _: &Watcher) -> Result<SavedRun, StoreError> {
        let scene =
            save::shipped(name).ok_or_else(|| StoreError::Host(format!("there is no scene `{name}`")))?;
        Ok(scene?.into())
    }

    fn save_run(&mut self, _: &str, _: &SavedRun, _: Overwrite) -> Result<WrittenOutput, StoreError> {
        Err(StoreError::Host("not in this test".to_owned()))
    }

    fn save_automatic(&mut self, name: &str, _: &SavedRun) -> Result<PathBuf, StoreError> {
        Ok(name.into())
    }

    fn load_automatic(&self, _: &str) -> Option<Result<SavedRun, StoreError>> {
        None
    }

    fn inform_speaker(&mut self, notes: &SpeakerNotes) -> Result<(), StoreError> {
        self.0.borrow_mut().push(notes.clone());
        Ok(())
    }

    fn path(&self, name: &str, _: &str) -> PathBuf {
        name.into()
    }

    fn write(&mut self, _: &Path, _: &str, _: Overwrite) -> Result<PathBuf, StoreError> {
        Err(StoreError::Host("not in this test".to_owned()))
    }

    fn seed(&self) -> u64 {
        1
    }
}

impl SceneStore {
    fn latest_speaker_notes(&self) -> SpeakerNotes {
        self.0.borrow().last().cloned().expect("the lecture has begun")
    }
}

/// The position in a lecture, and the state of its cluster.
#[derive(Debug, PartialEq)]
struct LectureState {
    scene_number: usize,
    note_number: usize,
    /// The text for the audience.
    text: String,
    time: String,
    trace_hash: u128,
}

fn start_lecture(lecture: &str) -> (Learner, SceneStore) {
    start_lecture_at(lecture, (1, 1)).unwrap_or_else(|error| panic!("{error}"))
}

/// Starts the lecture at `from`: the number of a scene and the number of a note, both from 1.
fn start_lecture_at(lecture: &str, from: (usize, usize)) -> Result<(Learner, SceneStore), String> {
    let store = SceneStore::default();
    let files = ScreenFiles::blank(store.clone(), HostKind::Inline);
    let start = Start {
        // Faster than in a real lecture. The run must not depend on the speed.
        speed: Some(Speed::Times {
            numerator: 2,
            denominator: 1,
        }),
        ..Start::default()
    };
    let opening = Opening::Lecture(lecture.to_owned(), from);
    let app = App::showing(opening, files, None, None, start).map_err(|error| error.to_string())?;
    Ok((Learner { app }, store))
}

fn lecture_state(lecturer: &Learner, store: &SceneStore) -> LectureState {
    let notes = store.latest_speaker_notes();
    LectureState {
        scene_number: notes.place.0,
        note_number: notes.note.0,
        text: notes.shown,
        time: lecturer.app.cluster().now.to_string(),
        trace_hash: lecturer.trace_hash(),
    }
}

/// Asserts that the cluster meets the current scene's condition in `END_CONDITIONS`.
fn assert_scene_end_condition(lecturer: &Learner, store: &SceneStore) {
    let scene = store.latest_speaker_notes().scene;
    let cluster = lecturer.app.cluster();
    let end = match END_CONDITIONS.iter().find(|(title, _)| *title == scene) {
        Some((_, end)) => *end,
        None if cluster.settings.rules.broken().next().is_some() => return,
        None => "no violation",
    };

    let condition: Condition = end.parse().unwrap_or_else(|error| panic!("{error}"));
    let leaders: Vec<_> = cluster
        .leaders()
        .iter()
        .map(|node| (node.id, node.term))
        .collect();
    assert!(
        Watch::new(condition).is_met(cluster, &[]),
        "{scene} does not end with `{end}`: leaders {leaders:?}, broken {:?}, at {}",
        cluster.broken,
        cluster.now
    );
}

/// Plays a lecture using only `PgDn`, and returns its state at each note. Asserts that each press
/// does what `next_turn` announced, and that each scene ends as expected.
///
/// An impatient lecturer doesn't wait for a note to finish playing, but presses the key again.
fn play_lecture(lecture: &str, is_patient: bool) -> Vec<LectureState> {
    let (mut lecturer, store) = start_lecture(lecture);
    let mut states = vec![lecture_state(&lecturer, &store)];
    for _ in 0..500 {
        let before = store.latest_speaker_notes();
        let announced_turn = lecturer.app.next_turn();

        lecturer.press_without_error("PgDn");
        if lecturer.app.is_playing_note() {
            assert_eq!(lecturer.app.next_turn(), Some(NextTurn::Skip));
            let notes = &lecturer.app.frame_input().view.notes;
            let shown = (notes.current + 1, notes.steps.len());
            assert_eq!(shown, before.note, "the note stays while it is played");
            if is_patient {
                lecturer.watch_note();
            } else {
                lecturer.press_without_error("PgDn");
            }
        }

        let after = store.latest_speaker_notes();
        let actual_turn = if after.place != before.place {
            NextTurn::Scene
        } else if after.note != before.note {
            NextTurn::Note
        } else if after.shown != before.shown {
            NextTurn::Answer
        } else {
            NextTurn::End
        };
        let state = lecture_state(&lecturer, &store);
        let is_unchanged = states.last() == Some(&state);
        // The last note can let time run without changing its text.
        let has_only_played = actual_turn == NextTurn::End && !is_unchanged;
        assert!(
            announced_turn == Some(actual_turn) || has_only_played,
            "{announced_turn:?} at {before:?}"
        );

        if state.scene_number != before.place.0 {
            // The previous scene is over. An earlier iteration has checked its end, see below.
            assert_eq!(before.note.0, before.note.1, "the scene ends early");
        }
        if is_unchanged {
            assert_eq!(before.place.0, before.place.1, "the lecture ends early");
            return states;
        }

        states.push(state);
        if store.latest_speaker_notes().next.starts_with("next scene")
            || store.latest_speaker_notes().next == "the lecture ends here"
        {
            assert_scene_end_condition(&lecturer, &store);
        }
    }
    panic!("the lecture has no end");
}

#[test]
fn the_speaker_sees_that_the_next_slide_is_optional() {
    let (_, store) = start_lecture_at("raft-basics", (13, 2)).unwrap();

    let next = store.latest_speaker_notes().next;
    assert!(next.contains("Choosing the timeout"), "{next}");
    assert!(next.lines().last().unwrap().contains("Optional"), "{next}");
}

fn assert_lecture_needs_only_a_clicker(lecture: &str) {
    let patient = play_lecture(lecture, true);
    let impatient = play_lecture(lecture, false);
    assert_eq!(
        patient, impatient,
        "{lecture}: the run must not depend on the lecturer"
    );
}

#[test]
fn the_shortest_lecture_needs_only_a_clicker() {
    assert_lecture_needs_only_a_clicker("15-minutes");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn every_lecture_needs_only_a_clicker() {
    for lecture in shipped_names() {
        assert_lecture_needs_only_a_clicker(lecture);
    }
}

/// Without this test, renaming a scene would silently disable the check of its end.
#[test]
fn each_end_condition_belongs_to_a_scene() {
    let title_of = |name| save::shipped(name).unwrap().unwrap().title;
    let titles: BTreeSet<String> = save::shipped_names().filter_map(title_of).collect();
    for (title, _) in END_CONDITIONS {
        assert!(titles.contains(*title), "no scene has the title `{title}`");
    }
}

/// Returns the names of the included scenes that a lecture can show. The other scenes have a note
/// that waits for the user.
pub fn presentable_scenes() -> impl Iterator<Item = &'static str> {
    save::shipped_names().filter(|name| {
        let scene = save::shipped(name).unwrap().unwrap();
        let findings = rehearse_scene_for_findings(&scene, save::shipped_text(name).unwrap(), true);
        findings.unwrap().is_empty()
    })
}

fn assert_scene_needs_only_a_clicker(scene: &str) {
    let notes = save::shipped(scene).unwrap().unwrap().notes;
    let has_slides = notes.iter().any(|note| note.lecture.is_some());

    // An audience reads 50 characters at a glance. The right choice's letter adds 3 more.
    for LectureState { text, .. } in play_lecture(scene, false) {
        let length = text.lines().next().unwrap().chars().count();
        assert!(
            !has_slides || length <= 53,
            "{scene}: shorten the first line of `{text}`"
        );
    }
}

#[test]
fn the_election_scene_needs_only_a_clicker() {
    assert_scene_needs_only_a_clicker("election");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn every_presentable_scene_needs_only_a_clicker() {
    for scene in presentable_scenes() {
        assert_scene_needs_only_a_clicker(scene);
    }
}

/// After the lecturer has improvised, `PgDn` and `PgUp` continue as planned.
#[test]
fn questions_from_the_audience_do_not_disturb_the_lecture() {
    let (mut lecturer, store) = start_lecture("election");
    let plan = play_lecture("election", true);
    lecturer.press_without_error("PgDn").watch_note();
    assert_eq!(lecture_state(&lecturer, &store), plan[1]);
    lecturer.press_without_error("c").press_without_error("Space");
    lecturer.advance_frame();
    lecturer.press_without_error("PgDn").watch_note();
    assert_eq!(
        lecture_state(&lecturer, &store),
        plan[2],
        "the state is as planned"
    );
    lecturer.press_without_error("PgDn").watch_note();
    assert_eq!(lecture_state(&lecturer, &store), plan[3]);
    lecturer.press_without_error("PgUp");
    assert_eq!(lecture_state(&lecturer, &store), plan[2]);
    lecturer.press_without_error("PgUp").press_without_error("PgUp");
    assert_eq!(lecture_state(&lecturer, &store), plan[0]);
    lecturer.press_without_error("PgUp");
    assert_eq!(lecture_state(&lecturer, &store), plan[0]);
}

#[test]
fn hidden_commit_indices_return_when_the_lecturer_improvises() {
    let (mut lecturer, _) = start_lecture("minority-leader");
    assert!(lecturer.app.frame_input().view.notes.hide_answer());

    lecturer.press_without_error("c").advance_frame();
    assert!(!lecturer.app.frame_input().view.notes.hide_answer());
}

/// Clickers have a key that sends `b`, and none that closes a window.
#[test]
fn a_clicker_continues_from_any_window() {
    let plan = play_lecture("election", true);
    for key in ["b", "?", ":", "o", "p", "N", "m", "L"] {
        let (mut lecturer, store) = start_lecture("election");
        lecturer.press_without_error(key);
        assert!(
            lecturer.app.frame_input().view.overlay.is_some(),
            "{key} opens nothing"
        );
        lecturer.press_without_error("PgDn").watch_note();
        assert_eq!(lecture_state(&lecturer, &store), plan[1], "after {key}");
    }
}

#[test]
fn the_lecture_command_starts_another_lecture() {
    let (mut lecturer, store) = start_lecture("election");
    lecturer.send_command("lecture figure-8,split-vote");
    let notes = store.latest_speaker_notes();
    assert_eq!((notes.scene.as_str(), notes.place), ("Figure 8", (1, 2)));
    lecturer.send_command("lecture figure-9");
    let toast = lecturer.app.frame_input().view.toast.as_ref();
    assert!(toast.is_some_and(|toast| toast.is_error), "{toast:?}");
    lecturer.press_without_error("PgDn");
    assert_eq!(
        store.latest_speaker_notes().scene,
        "Figure 8",
        "the old lecture goes on"
    );
}

/// A lecturer who has left by mistake finds the same cluster at the same note.
#[test]
fn a_lecture_can_be_continued_at_any_note() {
    const LECTURE: &str = "election,figure-8";
    let (mut lecturer, store) = start_lecture(LECTURE);
    assert!(
        lecturer.app.farewell().contains("--load last"),
        "it is still at its beginning"
    );
    let mut notes = BTreeSet::from([(1, 1)]);
    for _ in 0..40 {
        lecturer.press_without_error("PgDn").watch_note();
        let speaker = store.latest_speaker_notes();
        let from = (speaker.place.0, speaker.note.0);
        if !notes.insert(from) {
            continue;
        }
        let command = format!(
            "raft-play --lecture {} --from {}.{}",
            quote_for_shell(LECTURE),
            from.0,
            from.1
        );
        assert!(
            lecturer.app.farewell().ends_with(&command),
            "{}",
            lecturer.app.farewell()
        );
        let (mut resumed, resumed_store) = start_lecture_at(LECTURE, from).unwrap();
        let resumed_state = lecture_state(&resumed, &resumed_store);
        // If the note had already been played, the resumed lecture plays it again.
        resumed.press_without_error("PgDn").watch_note();
        let states = [resumed_state, lecture_state(&resumed, &resumed_store)];
        assert!(
            states.contains(&lecture_state(&lecturer, &store)),
            "{:?} {states:?}",
            lecture_state(&lecturer, &store)
        );
    }
    assert!(notes.len() > 8, "{notes:?}");
    let errors = [(3, 1), (1, 9)].map(|from| start_lecture_at(LECTURE, from).err());
    assert!(
        errors[0]
            .as_ref()
            .is_some_and(|error| error.contains("ends with part 2")),
        "{errors:?}"
    );
    assert!(
        errors[1]
            .as_ref()
            .is_some_and(|error| error.contains("has 5 slides")),
        "{errors:?}"
    );
}

#[test]
fn each_question_has_two_to_four_choices_and_its_answer_names_one() {
    use raft_play_files::save;

    for name in save::shipped_names() {
        let scene = save::parse(save::shipped_text(name).unwrap(), name).unwrap();
        for note in scene
            .notes
            .iter()
            .filter_map(|step| step.lecture.as_ref())
            .filter(|note| note.show.contains('?'))
        {
            let choices = note.show.lines().nth(1).unwrap_or_default();
            assert!(
                (2..=4).contains(&choices.matches(") ").count()) && choices.len() <= 76,
                "{}",
                note.show
            );
            assert!(
                note.then.iter().all(|then| choices.contains(&then[..3])),
                "{}",
                note.show
            );
        }
    }
}
