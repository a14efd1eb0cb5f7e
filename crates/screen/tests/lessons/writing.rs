//! A run on the screen becomes a lesson that plays the same run.

use std::fs;

use raft_play_screen::state::opening::Opening;
use raft_simulator::fuzz::Random;

use super::actions::action;
use super::{Seen, presents, presents_file, read, slides};
use crate::learner::Learner;

fn note(teacher: &mut Learner, text: &str) -> Seen {
    let cluster = teacher.command(&format!("note {text}")).app.scene().snapshot;
    (text.to_owned(), cluster.now.nanos(), cluster.trace_hash)
}

#[test]
fn a_written_lesson_reads_as_if_a_person_had_written_it() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = Learner::opens(folder.path(), Opening::New(Some(3), Some(7)), None);
    teacher
        .command("until a leader")
        .command("note A leader. What if it is cut off?");
    teacher
        .command("isolate leader")
        .press("n")
        .run(3)
        .command("note x=1 waits.");
    teacher
        .command("until 2 leaders")
        .command("note A mistake")
        .command("note off");
    teacher
        .command("note # 1. *Two* leaders")
        .command("heal")
        .command("until entry x=1 nowhere");
    teacher.command("loss 1>2 30%").command("note The end.");

    let path = folder.path().join("mine.md");
    teacher.command(&format!("save {}", path.display()));
    insta::assert_snapshot!(fs::read_to_string(&path).unwrap());

    // The teacher may have edited it since.
    fs::write(&path, "Edited").unwrap();
    teacher.command(&format!("save {}", path.display()));
    assert_eq!(fs::read_to_string(&path).unwrap(), "Edited");
    teacher.press("Enter");
    assert!(fs::read_to_string(&path).unwrap().contains("The end."));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_written_lesson_plays_the_same_run() {
    const STARTS: [&[&str]; 6] = [
        &[],
        &["figure-2", "seed 9"],
        &["logs S0: 1 1 / S1: 1 2 leader / S2: 1", "seed 3"],
        &["open figure-8"],
        &["open stale-read", "seed 5"],
        &["latency 10", "disk 1"],
    ];
    const MORE: [&str; 12] = [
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
        let mut teacher = Learner::opens(folder.path(), Opening::New(Some(5), Some(seed)), None);
        for line in STARTS[usize::try_from(seed).unwrap() % STARTS.len()] {
            teacher.command(line);
        }

        let mut noted = Vec::new();
        for slide in 0..5 {
            // The first command keeps the teacher from going back beyond the last slide.
            teacher.command("heal").run(2).command("heal").run(2);
            for turn in 0..4 {
                teacher.command(&action(&mut random, 3, 4 * slide + turn));
                teacher.run(usize::try_from(random.below(9)).unwrap());

                teacher.command(random.one_of(&MORE));
                while teacher.app.runs() {
                    teacher.frame();
                }
            }
            noted.push(note(&mut teacher, &format!("Slide {slide}")));
        }

        let path = folder.path().join("mine.md");
        teacher.command(&format!("save {}", path.display()));
        assert!(
            teacher.toast().starts_with("Saved"),
            "{seed}: {}",
            teacher.toast()
        );

        let text = fs::read_to_string(&path).unwrap();
        let played = slides(&mut presents_file(&path), seed % 2 == 0);
        assert_eq!(played[..noted.len()], noted, "{seed}: {text}");
        assert_eq!(presents_file(&path).toast(), "", "{seed}: {text}");
    }
}

#[test]
fn a_save_with_bookmarks_plays_from_one_to_the_next() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = Learner::new(folder.path());
    let mut marked = Vec::new();
    for (line, name) in [("elect 2", "elected"), ("crash 2", "crashed")] {
        let cluster = teacher
            .command(line)
            .run(30)
            .command(&format!("bookmark {name}"))
            .app
            .scene()
            .snapshot;
        marked.push((name.to_owned(), cluster.now.nanos(), cluster.trace_hash));
    }

    let path = folder.path().join("run.ron");
    teacher.command(&format!("save {}", path.display()));
    drop(teacher);

    let played = slides(&mut presents_file(&path), true);
    assert_eq!((played[0].1, &played[1..]), (0, &marked[..]));
}

#[test]
fn waiting_in_vain_leaves_the_user_where_she_was() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = Learner::new(folder.path());
    teacher.command("wait 1.5s").command("until 3 leaders");
    teacher.sees(&["1.500 s", "does not happen within 60 s"]);
}

#[test]
fn the_short_forms_of_notes_keep_their_meaning() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = Learner::opens(folder.path(), Opening::Name("election".to_owned()), None);
    assert!(teacher.command("note hide").app.scene().view.notes.hidden);
    assert!(!teacher.command("not show").app.scene().view.notes.hidden);
}

/// Records a lesson whose slide is in the middle of routine messages, where no condition can stop.
fn recorded_between_heartbeats() -> String {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = Learner::opens(folder.path(), Opening::New(Some(3), Some(7)), None);
    teacher.command("until a leader").command("note First");
    teacher.command("wait 37 events").command("note Second");

    let path = folder.path().join("mine.md");
    teacher.command(&format!("save {}", path.display()));
    fs::read_to_string(path).unwrap()
}

#[test]
fn a_recorded_lesson_counts_only_the_events_of_one_instant() {
    let text = recorded_between_heartbeats();
    assert!(text.contains("ms\nwait 1 event\n# recorded "), "{text}");
}

#[test]
fn a_recorded_lesson_says_so_if_the_program_plays_it_differently() {
    let text = recorded_between_heartbeats();
    assert_eq!(read(&text).findings, []);

    // Another release would reach another state with the same commands.
    let stamp = text.lines().find(|line| line.starts_with("# recorded ")).unwrap();
    let shifted = text.replace(stamp, &format!("{}-00000000", stamp.split_once('-').unwrap().0));
    let folder = tempfile::tempdir().unwrap();
    let toast = presents(folder.path(), &shifted).toast();
    assert!(
        toast.starts_with("1 recorded run plays differently now."),
        "{toast}"
    );

    // An author who edits the commands wants another state.
    assert_eq!(
        read(
            &text
                .replace("seed 7", "seed 8")
                .replace("until S", "until a leader # ")
        )
        .findings,
        []
    );
}
