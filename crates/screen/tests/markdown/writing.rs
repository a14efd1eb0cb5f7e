//! A run on the screen becomes a lecture that plays the same run.

use std::fs;

use raft_play_screen::state::opening::Opening;
use raft_simulator::fuzz::Random;

use super::actions::action;
use super::{SlideState, collect_slides, compile_markdown, present_file, present_markdown};
use crate::learner::Learner;

/// Adds a note with `text` to the run, and returns the slide that it should become.
fn add_note(teacher: &mut Learner, text: &str) -> SlideState {
    teacher.send_command(&format!("note {text}"));
    SlideState::capture(text, teacher)
}

#[test]
fn a_written_lecture_reads_as_if_a_person_had_written_it() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = Learner::from_opening(folder.path(), Opening::New(Some(3), Some(7)), None);
    teacher
        .send_command("until a leader")
        .send_command("note A leader. What if it is cut off?");
    teacher
        .send_command("isolate leader")
        .press("n")
        .run_frames(3)
        .send_command("note x=1 waits.");
    teacher
        .send_command("until 2 leaders")
        .send_command("note A mistake")
        .send_command("note off");
    teacher
        .send_command("note # 1. *Two* leaders")
        .send_command("heal")
        .send_command("until entry x=1 nowhere");
    teacher.send_command("loss 1>2 30%").send_command("note The end.");

    let path = folder.path().join("mine.md");
    teacher.send_command(&format!("save {}", path.display()));
    insta::assert_snapshot!(fs::read_to_string(&path).unwrap());

    // The teacher may have edited it since.
    fs::write(&path, "Edited").unwrap();
    teacher.send_command(&format!("save {}", path.display()));
    assert_eq!(fs::read_to_string(&path).unwrap(), "Edited");
    teacher.press("Enter");
    assert!(fs::read_to_string(&path).unwrap().contains("The end."));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_written_lecture_plays_the_same_run() {
    const STARTS: [&[&str]; 6] = [
        &[],
        &["figure-2", "seed 9"],
        &["logs S0: 1 1 / S1: 1 2 leader / S2: 1", "seed 3"],
        &["open figure-8"],
        &["open stale-read", "seed 5"],
        &["latency 10", "disk 1ms"],
    ];
    const EXTRA_COMMANDS: [&str; 12] = [
        "next",
        "next",
        "wait 70ms",
        "wait 2 events",
        "until a leader",
        "undo",
        "previous",
        "drop 1>2",
        "hold 2>1",
        "tie-timers",
        "shape star 1",
        "write k=a # b",
    ];

    for seed in 0..24 {
        let folder = tempfile::tempdir().unwrap();
        let mut random = Random::new(seed, 0);
        let mut teacher = Learner::from_opening(folder.path(), Opening::New(Some(5), Some(seed)), None);
        for line in STARTS[usize::try_from(seed).unwrap() % STARTS.len()] {
            teacher.send_command(line);
        }

        let mut noted = Vec::new();
        for slide in 0..5 {
            // The first command keeps the teacher from going back beyond the last slide.
            teacher
                .send_command("heal")
                .run_frames(2)
                .send_command("heal")
                .run_frames(2);
            for turn in 0..4 {
                teacher.send_command(&action(&mut random, 3, 4 * slide + turn));
                teacher.run_frames(usize::try_from(random.below(9)).unwrap());

                teacher.send_command(random.one_of(&EXTRA_COMMANDS));
                teacher.wait_until_paused();
            }
            noted.push(add_note(&mut teacher, &format!("Slide {slide}")));
        }

        let path = folder.path().join("mine.md");
        teacher.send_command(&format!("save {}", path.display()));
        assert!(
            teacher.toast().starts_with("Saved"),
            "{seed}: {}",
            teacher.toast()
        );

        let text = fs::read_to_string(&path).unwrap();
        let played = collect_slides(&mut present_file(&path), seed % 2 == 0);
        assert_eq!(played[..noted.len()], noted, "{seed}: {text}");
        assert_eq!(present_file(&path).toast(), "", "{seed}: {text}");
    }
}

#[test]
fn a_save_with_bookmarks_plays_from_one_to_the_next() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = Learner::new(folder.path());
    let mut marked = Vec::new();
    for (line, name) in [("elect 2", "elected"), ("crash 2", "crashed")] {
        teacher
            .send_command(line)
            .run_frames(30)
            .send_command(&format!("bookmark {name}"));
        marked.push(SlideState::capture(name, &teacher));
    }

    let path = folder.path().join("run.ron");
    teacher.send_command(&format!("save {}", path.display()));
    drop(teacher);

    let played = collect_slides(&mut present_file(&path), true);
    assert_eq!((played[0].nanos, &played[1..]), (0, &marked[..]));
}

#[test]
fn an_until_that_times_out_leaves_the_time_unchanged() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = Learner::new(folder.path());
    teacher.send_command("wait 1.5s").send_command("until 3 leaders");
    teacher.assert_shows(&["1.500 s", "does not happen within 60 s"]);
}

#[test]
fn the_short_forms_of_notes_keep_their_meaning() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = Learner::from_opening(folder.path(), Opening::Name("election".to_owned()), None);
    assert!(
        teacher
            .send_command("note hide")
            .app
            .frame_input()
            .view
            .notes
            .hidden
    );
    assert!(
        !teacher
            .send_command("not show")
            .app
            .frame_input()
            .view
            .notes
            .hidden
    );
}

/// Records a lecture, and returns its Markdown. Its second slide is in the middle of routine
/// messages, at a moment that no `until` condition can describe.
fn record_lecture_between_heartbeats() -> String {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = Learner::from_opening(folder.path(), Opening::New(Some(3), Some(7)), None);
    teacher.send_command("until a leader").send_command("note First");
    teacher.send_command("wait 37 events").send_command("note Second");

    let path = folder.path().join("mine.md");
    teacher.send_command(&format!("save {}", path.display()));
    fs::read_to_string(path).unwrap()
}

#[test]
fn a_recorded_lecture_counts_only_the_events_of_one_instant() {
    let text = record_lecture_between_heartbeats();
    assert!(text.contains("ms\nwait 1 event\n# recorded "), "{text}");
}

#[test]
fn a_recorded_lecture_says_so_if_the_program_plays_it_differently() {
    let text = record_lecture_between_heartbeats();
    assert_eq!(compile_markdown(&text).findings, []);

    // Another release would reach another state with the same commands.
    let stamp = text.lines().find(|line| line.starts_with("# recorded ")).unwrap();
    let shifted = text.replace(stamp, &format!("{}-00000000", stamp.split_once('-').unwrap().0));
    let folder = tempfile::tempdir().unwrap();
    let toast = present_markdown(folder.path(), &shifted).toast();
    assert!(
        toast.starts_with("1 recorded run plays differently now."),
        "{toast}"
    );

    // If the author edits the commands, a different state is intended.
    assert_eq!(
        compile_markdown(
            &text
                .replace("seed 7", "seed 8")
                .replace("until S", "until a leader # ")
        )
        .findings,
        []
    );
}
