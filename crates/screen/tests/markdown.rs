//! A teacher writes, presents, edits and shares Markdown lectures, at 80×24.

#[path = "common/actions.rs"]
mod actions;
mod decks;
mod included;
mod mistakes;
mod private_text;
mod showing;
mod steering;
mod writing;

use std::fs;
use std::path::Path;

use raft_consensus::Rule;
use raft_play_files::save::{Overwrite, SaveFolders, SavedRun};
use raft_play_files::teaching::slides::CompiledLecture;
use raft_play_files::teaching::without::Counterexample;
use raft_play_screen::app::{AppRequest, NextTurn};
use raft_play_screen::state::opening::Opening;
use raft_play_screen::store::markdown::{find_overflowing_slides, read_file};

use crate::learner::Learner;
use crate::lecture::presentable_scenes;

const THURSDAY: &str = include_str!("../../../tests/released/lesson-1/thursday.md");

/// The text of a slide, and the state of its cluster.
#[derive(Debug, PartialEq)]
struct SlideState {
    text: String,
    /// Simulated time in nanoseconds.
    nanos: u64,
    trace_hash: u128,
}

impl SlideState {
    /// Combines `text` with the current state of the teacher's cluster.
    fn capture(text: &str, teacher: &Learner) -> Self {
        let cluster = teacher.app.cluster();
        Self {
            text: text.to_owned(),
            nanos: cluster.now.nanos(),
            trace_hash: cluster.trace_hash,
        }
    }
}

/// Compiles the Markdown `text` as if it were a file in an empty folder.
fn compile_markdown(text: &str) -> CompiledLecture {
    let folder = tempfile::tempdir().unwrap();
    let name = folder.path().join("test.md");
    read_file(
        &SaveFolders::new(folder.path(), None),
        name.to_str().unwrap(),
        text,
    )
}

/// Writes `text` to `test.md` in `folder`, and presents that file from its first slide.
fn present_markdown(folder: &Path, text: impl AsRef<[u8]>) -> Learner {
    let path = folder.join("test.md");
    fs::write(&path, text).unwrap();
    present_file(&path)
}

fn present_file(path: &Path) -> Learner {
    present_lecture(path.parent().unwrap(), path.to_str().unwrap())
}

/// Presents a lecture from its first slide. `name` is a path, or an included lecture or scene.
fn present_lecture(folder: &Path, name: &str) -> Learner {
    Learner::from_opening(folder, Opening::Lecture(name.to_owned(), (1, 1)), None)
}

fn current_slide(teacher: &Learner) -> SlideState {
    let notes = &teacher.app.frame_input().view.notes;
    let text = notes.steps[notes.current].shown(notes.is_answered);
    SlideState::capture(text, teacher)
}

/// Goes to the next slide, and returns it. Its run plays frame by frame if `should_watch`, and is
/// skipped otherwise.
fn go_to_next_slide(teacher: &mut Learner, should_watch: bool) -> SlideState {
    teacher.press("PgDn");
    while teacher.app.is_playing_note() {
        if should_watch {
            teacher.advance_frame();
        } else {
            teacher.press("PgDn");
        }
    }
    current_slide(teacher)
}

/// Goes to the end of the lecture, and returns the current slide and all later ones.
fn collect_slides(teacher: &mut Learner, should_watch: bool) -> Vec<SlideState> {
    let mut slides = vec![current_slide(teacher)];
    while teacher.app.next_turn() != Some(NextTurn::End) {
        slides.push(go_to_next_slide(teacher, should_watch));
    }
    slides
}

#[test]
fn the_released_example_lecture_plays_unchanged() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = present_markdown(folder.path(), THURSDAY);
    teacher.assert_shows(&["S1 ★ leader 1", "A) Yes, S1 is the leader B) No"]);
    assert!(!teacher.screen_words().contains("vote first"));

    go_to_next_slide(&mut teacher, true);
    teacher.assert_shows(&["B) No. Two of five", "S1 ★ leader", "x=1 pending"]);
    go_to_next_slide(&mut teacher, true);
    teacher.assert_shows(&["It was never committed", "(x=1 is lost)"]);
    go_to_next_slide(&mut teacher, true);
    go_to_next_slide(&mut teacher, true);
    teacher.assert_shows(&["The last term counts first", "1 of 3: S"]);

    // The story shows its choices and its harm, but no message from the invariant checker.
    let mut screens = String::new();
    while teacher.app.next_turn() != Some(NextTurn::End) {
        go_to_next_slide(&mut teacher, true);
        screens += &teacher.screen_words();
    }
    assert!(screens.contains("B) It gets no “ok”") && screens.contains("A write that got “ok” is lost."));
    assert!(!screens.contains("Violated"));
}

#[test]
fn a_slide_has_the_same_cluster_however_it_is_reached() {
    let folder = tempfile::tempdir().unwrap();
    let watched = collect_slides(&mut present_markdown(folder.path(), THURSDAY), true);
    let mut teacher = present_markdown(folder.path(), THURSDAY);
    assert_eq!(collect_slides(&mut teacher, false), watched);

    for slide in watched.iter().rev().skip(1) {
        assert_eq!(current_slide(teacher.press("PgUp")), *slide);
    }

    // The teacher tries something before the first run, and during the second.
    teacher.press("c").run_frames(5);
    assert_eq!(go_to_next_slide(&mut teacher, true), watched[1]);
    teacher.press("PgDn").send_command("crash 5").press("PgDn");
    assert_eq!(current_slide(teacher.press("PgUp")), watched[2]);
}

#[test]
fn encoding_and_markdown_variants_give_the_same_slides() {
    let folder = tempfile::tempdir().unwrap();
    let clean = collect_slides(&mut present_markdown(folder.path(), THURSDAY), false);

    let utf16 = format!("\u{feff}{THURSDAY}")
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect();
    let texts = [
        format!("\u{feff}{}", THURSDAY.replace('\n', "\r\n")),
        THURSDAY.replace('\n', "  \n"),
        THURSDAY
            .replace("- [", "*   [")
            .replace("[x]", "[X]")
            .replace("leader\n*", "leader\n\n*"),
        THURSDAY.replace("```raft", "~~~ Raft").replace("```", "~~~"),
        THURSDAY
            .replace(", and write", ",\nand **write**")
            .replace("\"ok\"", "&quot;ok&quot;"),
        THURSDAY
            .replace("x=1 when", "`x=1`&nbsp;when")
            .replace("elect S1", "\t:elect\u{a0}1  # first"),
        THURSDAY.replace("## Who may win?", "<br />\n\nWho may win?\n---"),
        format!("---\nauthor: x\n---\n\n<!-- draft -->\n\n{}", THURSDAY.trim_end()),
    ];
    for bytes in texts.map(String::into_bytes).into_iter().chain([utf16]) {
        let text = String::from_utf8_lossy(&bytes).into_owned();
        assert_eq!(
            collect_slides(&mut present_markdown(folder.path(), bytes), false),
            clean,
            "{text}"
        );
    }
}

#[test]
fn a_block_runs_until_its_commands_have_had_their_effect() {
    const WITH_LEADER: &str = "nodes 5\nelect 1\nuntil 1 leads\nwait 100ms";
    for (start, block, effect) in [
        ("nodes 5", "elect 2", "S2 leads and commit 1 at S5"),
        (WITH_LEADER, "write x=1", "x is 1 at S1 and x is 1 at S5"),
        (WITH_LEADER, "crash leader", "a leader and term 2"),
        (WITH_LEADER, "crash leader\nwait 0ms", "no leader"),
        (WITH_LEADER, "partition 1,2", "2 leaders"),
        (WITH_LEADER, "transfer 3", "S3 leads"),
        (WITH_LEADER, "workload 50", "S1 leads and commit 5 at S1"),
        (
            "nodes 3",
            "elect 2\nwrite x=1\ncrash 2\nwrite x=2",
            "entry x=1 everywhere and x=2 is committed",
        ),
        (
            "nodes 3",
            "elect 1\njoin\njoin\nreconfigure 1-5",
            "voters 1,2,3,4,5",
        ),
        (
            "nodes 5",
            "elect 1\ndrop 1>2\ndrop 1>3\ndrop 1>4",
            "S1 is a candidate and S1 has 2 votes",
        ),
        ("nodes 4", "elect 1\nelect 2\nwait 0ms", "2 candidates"),
        (
            "logs 1 2 leader / 1 / 1\ncrash 3",
            "wait 0ms",
            "not entry x=1 at S2 and S1 is the leader and not commit 1 at S1",
        ),
        // These two blocks must stop before the next election, which would give its result away.
        (
            "logs 1 1 1 1 / 1 2 / 1 2",
            "elect 1",
            "term 3 at S2 and not term 4",
        ),
        ("logs 1 1 / 1 / 1", "crash 1", "not term 2"),
    ] {
        // If the effect has already happened, `until` takes no time.
        let text =
            format!("```raft\n{start}\n```\nA\n```raft\n{block}\n```\nB\n```raft\nuntil {effect}\n```");
        let lecture = compile_markdown(&text);
        assert_eq!(lecture.findings, [], "{block}");
        assert_eq!(lecture.parts[0].slides[1].run, None, "{block}");
    }
}

#[test]
fn until_stops_at_the_described_event() {
    const REPAIR: &str = "logs figure-2 / index: 10 11 12 / 3 / 3 3 4 / 3 3 5 leader term 6";
    const VOTES: &str = "logs 1 1 1 1 / 1 2 / 1 2 / 1 / 1";

    let folder = tempfile::tempdir().unwrap();
    for (start, block, shown) in [
        (REPAIR, "write x=1\nuntil S2 rejects", "S2 refuses: its entry 12"),
        (
            REPAIR,
            "write x=1\nuntil entry 12 at S2",
            "S2 ● follower 6 0 3 3 5",
        ),
        (REPAIR, "write x=1\nuntil logs match", "S1 ● follower 6"),
        (VOTES, "elect 1\nuntil a candidate", "1 of 5: S1"),
        (VOTES, "elect 1\nuntil S2 refuses", "S2 denies"),
        (VOTES, "elect 1\nuntil S4 votes for S1", "voted for S1"),
        (VOTES, "elect 1\nuntil S1 has 2 votes", "2 of 5: S1 S"),
        (VOTES, "elect 2\nisolate 2\nuntil a new leader", "(S2 is stale)"),
        (
            VOTES,
            "elect 2\nisolate 2\nuntil a new leader\nheal\nuntil S2 steps down",
            "S2 ● follower",
        ),
    ] {
        let mut teacher = present_markdown(
            folder.path(),
            format!("```raft\n{start}\n```\nA\n```raft\n{block}\n```\nB"),
        );
        go_to_next_slide(&mut teacher, true);
        teacher.assert_shows(&[shown]);
    }
}

#[test]
fn a_slide_about_a_copied_entry_shows_it_on_the_disk() {
    let folder = tempfile::tempdir().unwrap();
    for goal in ["entry 2 at S2", "logs match", "S2 catches up", "x=1 everywhere"] {
        let lecture = format!("```raft\nnodes 2\nelect 1\n```\nA\n```raft\nwrite x=1\nuntil {goal}\n```\nB");
        let mut teacher = present_markdown(folder.path(), lecture);
        go_to_next_slide(&mut teacher, true);

        let cluster = teacher.app.cluster();
        assert_eq!(cluster.nodes[1].durable.to_string(), "2", "{goal}");
    }
}

#[test]
fn the_manuals_split_vote_ties_and_each_slide_shows_its_number() {
    let folder = tempfile::tempdir().unwrap();
    let split = "nodes 4\nelect S1\nelect S2\ndrop 1>4\ndrop 2>3";
    let mut teacher = present_markdown(
        folder.path(),
        format!("## A\n```raft\n{split}\n```\nTie\n## B\nEnd"),
    );
    assert_eq!(teacher.screen().matches("2 of 4: S").count(), 2);

    teacher.assert_shows(&["A 1.1 · part 1 of 2", "Tie", "PgDn next"]);
    go_to_next_slide(&mut teacher, true);
    assert!(
        !teacher
            .assert_shows(&["B 2.1 · part 2 of 2", "End"])
            .screen_words()
            .contains("PgDn next")
    );
}

/// Compiles a lecture whose only command is `line`, e.g. `open election`.
fn assert_line_plays_and_fits(line: &str) {
    let lecture = compile_markdown(&format!("```raft\n{line}\n```"));
    assert_eq!(
        (&lecture.findings, find_overflowing_slides(&lecture)),
        (&Vec::new(), Vec::new()),
        "{line}"
    );
}

#[test]
fn a_scene_and_a_story_play_and_fit() {
    assert_line_plays_and_fits("open election");
    assert_line_plays_and_fits("without up-to-date-check");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn all_scenes_and_stories_play_and_fit() {
    let stories = Counterexample::all()
        .into_iter()
        .map(|story| format!("without {}", story.rule));
    for line in stories.chain(presentable_scenes().map(|name| format!("open {name}"))) {
        assert_line_plays_and_fits(&line);
    }
}

/// The rehearsal must stop at the same events as the player. Otherwise the commands typed in a
/// scene would have a different meaning.
fn assert_same_slides_in_markdown_and_scene_list(name: &str) {
    let folder = tempfile::tempdir().unwrap();
    let mut lecturer = present_lecture(folder.path(), name);
    let mut teacher = present_markdown(folder.path(), format!("```raft\nopen {name}\n```"));
    assert_eq!(
        collect_slides(&mut teacher, false),
        collect_slides(&mut lecturer, false),
        "{name}"
    );
}

#[test]
fn the_election_scene_has_the_same_slides_in_markdown() {
    assert_same_slides_in_markdown_and_scene_list("election");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_scene_has_the_same_slides_in_markdown_and_in_a_scene_list() {
    for name in presentable_scenes() {
        assert_same_slides_in_markdown_and_scene_list(name);
    }
}

#[test]
fn a_saved_counterexample_has_the_slides_of_its_rule_until_it_is_edited() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("vote.ron");
    let save = |scene: &SavedRun| {
        let save_folders = SaveFolders::new(folder.path(), None);
        save_folders.write_run(&path, scene, Overwrite::Replace).unwrap();
    };

    let mut scene = Counterexample::of(Rule::OneVotePerTerm).scene().unwrap();
    save(&scene);
    let rule_slides = collect_slides(
        &mut present_markdown(folder.path(), "```raft\nwithout one-vote-per-term\n```"),
        false,
    );
    assert_eq!(collect_slides(&mut present_file(&path), false), rule_slides);
    assert_eq!(
        collect_slides(
            &mut present_markdown(folder.path(), "```raft\nopen vote.ron\n```"),
            false
        ),
        rule_slides
    );

    scene.save.then.pop();
    save(&scene);
    assert_eq!(current_slide(&present_file(&path)).text, scene.save.notes[0].text);
}

#[test]
fn the_view_follows_the_lecture_in_both_directions() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = present_markdown(folder.path(), "A\n```raft\nfields\n```\nB");
    teacher.press("PgDn").assert_shows(&["currentTerm"]);
    assert!(!teacher.press("PgUp").screen_words().contains("currentTerm"));
}

#[test]
fn a_lecture_accepts_the_server_names_from_its_logs() {
    let text = "```raft\nlogs Al: 1 / Bo: 1 / Cy: 1\nelect Bo\nuntil Bo leads\nwrite Bo x=Al\n```\nA";
    let folder = tempfile::tempdir().unwrap();
    present_markdown(folder.path(), text).assert_shows(&["Bo ★ leader 2"]);

    let run = compile_markdown(text).parts.remove(0).setup.unwrap().run;
    assert!(format!("{:?}", run.commands[1]).contains("x=Al"));
}

#[test]
fn saving_in_an_editor_shows_the_changed_slide_within_a_second() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = present_markdown(folder.path(), THURSDAY);
    let save_and_wait = |teacher: &mut Learner, text: &str| {
        fs::write(folder.path().join("test.md"), text).unwrap();
        assert!(teacher.app.rests_for().is_some());
        teacher.advance_frames(20);
    };

    save_and_wait(&mut teacher, &THURSDAY.replace("the longest log", "four entries"));
    teacher.assert_shows(&["S1 has four entries"]);

    save_and_wait(&mut teacher, &THURSDAY.replace("heal\n", "heel\n"));
    teacher.assert_shows(&["S1 has four entries", "line 27: `heel`"]);

    // After a change of a block, the screen shows its result.
    let edited = THURSDAY
        .replace("the longest log", "four entries")
        .replace("wait 100ms", "wait 40ms");
    save_and_wait(&mut teacher, &edited);
    teacher.assert_shows(&["The last term counts first"]);
    assert_eq!(current_slide(&teacher).nanos, 40_000_000);
    assert_eq!(teacher.toast(), "");

    save_and_wait(&mut teacher, "Only this is left.");
    teacher.assert_shows(&["Only this is left."]);
}

#[test]
fn a_student_gets_the_whole_lecture_from_a_code_or_a_file() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = present_markdown(folder.path(), THURSDAY);
    let presented = collect_slides(&mut teacher, false);
    let Some(AppRequest::Copy(code)) = teacher.press("y").app.take_request() else {
        panic!("{}", teacher.toast());
    };

    let file = folder.path().join("test.md").to_str().unwrap().to_owned();
    let stored = include_str!("../../../tests/released/lesson-1/thursday.txt").to_owned();
    for opening in [Opening::Code(code), Opening::Code(stored), Opening::Name(file)] {
        let mut student = Learner::from_opening(folder.path(), opening, None);
        assert!(!student.app.frame_input().view.presents);
        assert_eq!(collect_slides(&mut student, false), presented);
    }
}

#[test]
fn the_included_lecture_can_be_copied() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = present_lecture(folder.path(), "log-repair");
    let path = folder.path().join("mine.md");
    teacher.send_command(&format!("save {}", path.display()));

    let lecture = compile_markdown(&fs::read_to_string(&path).unwrap());
    assert_eq!(
        (&lecture.findings, find_overflowing_slides(&lecture)),
        (&Vec::new(), Vec::new())
    );
    assert_eq!(
        collect_slides(&mut present_file(&path), false),
        collect_slides(&mut teacher, false)
    );
}

#[test]
fn a_story_during_a_lecture_has_its_choices_and_returns_to_the_slide() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = present_markdown(folder.path(), THURSDAY);
    let slide = go_to_next_slide(&mut teacher, false);

    teacher.send_command("without one-vote-per-term");
    let mut screens = String::new();
    for _ in 0..30 {
        if teacher.app.frame_input().view.course.is_some() {
            screens += &teacher.screen_words();
            teacher.press("PgDn");
        }
    }
    assert!(screens.contains("How many servers lead?") && screens.contains("One term has two leaders."));
    assert!(!screens.contains("Violated"));
    assert_eq!(current_slide(&teacher), slide);
    assert!(teacher.app.frame_input().view.presents);
}
