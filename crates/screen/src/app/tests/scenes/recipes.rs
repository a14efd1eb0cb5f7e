//! Plays the guide's "Things to try" key by key, and finds each result on a screen of 80×24.

use raft_play_files::save::shipped_names;
use raft_play_files::teaching::slides::INCLUDED_MARKDOWN_LECTURES;
use raft_play_files::teaching::{homework, lecture};

use crate::app::tests::render_screen;
use crate::testing::Keyboard;

/// The topics of the guide with their steps. [`play_step`] describes the notation.
const RECIPES: &[(&str, &[&str])] = &[
    ("Election", &["1", "g", "=saving", "100ms", "=S1 wins term 2"]),
    (
        "Split vote",
        &["t", "30ms", "=S1 S2 S3 S4 ask for votes in term 2"],
    ),
    (
        "PreVote",
        &[
            "1",
            "p",
            "Enter",
            "1s",
            "h",
            "100ms",
            "=steps down",
            "Home",
            "1s",
            ":prevote on",
            "p",
            "Enter",
            "1s",
            "h",
            "1s",
            "=S5 leads term 1, and can reach all",
        ],
    ),
    (
        "CheckQuorum",
        &[":checkquorum on", "p", "Enter", "1s", "=S5 steps down"],
    ),
    (
        "Leadership transfer",
        &[":transfer 4", "200ms", "=S4 wins term 2"],
    ),
    (
        "Replication",
        &[
            "n",
            "200ms",
            "e",
            "Enter",
            "=S5 committed it at",
            "Esc Esc",
            "i",
            "=nextIndex",
        ],
    ),
    (
        "A slow disk",
        &[
            ":disk leader 400",
            "n",
            "100ms",
            "=x=1 at S5: committed",
            "=x=1 ~",
            "=not on disk yet",
        ],
    ),
    (
        "Compaction",
        &[
            ":compact 8",
            "n n n n n n n",
            "200ms",
            "=take snapshots",
            "n",
            "200ms",
            ":snapshot 2",
            "200ms",
            "=snapshot up to",
        ],
    ),
    (
        "Sending a snapshot",
        &[
            ":compact 4",
            "1 c n n n n n n n n n n",
            "300ms",
            "r",
            "55ms",
            "=S5 sends S1 its snapshot",
            "300ms",
            "=S1 catches up from a snapshot",
            "=snapshot up to 11, term 1",
        ],
    ),
    (
        "Learners",
        &[
            ":join",
            "300ms",
            "=│○ learner│",
            "=add S6",
            ":promote 6",
            "300ms",
            "=promote S6",
            "=S6 ● follower",
        ],
    ),
    (
        "One server at a time",
        &[
            ":remove 2",
            "300ms",
            "=│○ removed│",
            "=│remove S2",
            ":remove 5",
            "=★ leaving",
            "1s",
            "=wins term 2",
        ],
    ),
    (
        "Joint consensus",
        &[
            ":reconfigure 1,4,5",
            "20ms",
            "=old + new",
            "=│● leaving│",
            "=old: S1 S2 S3 S4 S5, needs 3",
            "=new: S1 S4 S5, needs 2",
            "=has 3 ✓",
            "300ms",
            "=│new voters",
            "=S3 ○ removed",
        ],
    ),
    (
        "Linearizable reads",
        &[
            "n",
            "100ms",
            ":read x by log",
            "100ms",
            "=by log: x is 1",
            ":read x by index",
            "100ms",
            "=You read x at S5: x is 1",
            ":lease on",
            "200ms",
            ":read x by lease",
            "=by lease: x is 1",
        ],
    ),
    (
        "Stale reads",
        &[
            "n",
            "100ms",
            ":isolate 2",
            "n",
            "100ms",
            ":read 2 x locally",
            "=the read at S2 has missed it",
        ],
    ),
    (
        "Requests at followers",
        &[
            "n",
            "100ms",
            ":reroute on",
            ":read 3 x",
            "100ms",
            "=You read x at S3: x is 1",
        ],
    ),
    (
        "Sessions",
        &[
            "o",
            ">duplicate-command",
            "2 c",
            "1s",
            ":retry",
            "200ms",
            "=x=aa",
            ":session",
            "100ms",
            "=number 5",
            ":in 5 append x b",
            "100ms",
            ":retry",
            "100ms",
            "=x=aab ",
            "=#1: command 1 of session 5",
        ],
    ),
    (
        "Many clients",
        &[
            "w",
            "2s",
            "=Requests of clients",
            ":tab clients",
            "=linearizable so far",
        ],
    ),
    (
        "Crashes",
        &[
            "1",
            "c",
            "=You crash S1",
            "2",
            "C",
            "=S2 ✗ down",
            "3",
            "f",
            "=S3 ‖ frozen",
            "r",
            "=S3 ● follower",
        ],
    ),
    (
        "Partitions",
        &[
            ":partition 1,2|3,4,5",
            "=majority",
            "=h heal",
            "h",
            ":cut 1>3",
            "=cut link",
        ],
    ),
    (
        "Disks",
        &[":tab disk", "=What is on the disk?", ":wipe 2", "=partly checked"],
    ),
    (
        "Timeouts",
        &[
            ":election-timeout 2 100",
            "100ms",
            ":crash leader",
            "500ms",
            "=S2 wins term 2",
        ],
    ),
    (
        "Single messages",
        &[
            "n",
            "m",
            "=Messages on their way",
            "x Esc",
            "=You drop",
            "M",
            "=MANUAL",
        ],
    ),
    (
        "A bad network",
        &["L", "=election timeout", "Esc", ":loss 1>4 30%", "=loss 30 %"],
    ),
    (
        "Broken rules",
        &[
            "b",
            "=one-vote-per-term",
            "Esc",
            ":break one-vote-per-term",
            "c t",
            "1s",
            "=Violated: Election Safety",
        ],
    ),
    (
        "Repairs",
        &[
            "p Enter",
            "h",
            "=You heal the network",
            "1 c",
            ":heal all",
            "=S1 ● follower",
        ],
    ),
];

/// Asserts that `text` has no terse internal notation, such as `{2 3}` for a configuration.
#[track_caller]
fn assert_no_terse_notation(text: &str) {
    // In the patterns, 0 stands for any digit.
    let shape = text.replace(|character: char| character.is_ascii_digit(), "0");
    for pattern in [
        "{0", "/0>0", "s0#", " s0", "(round", "/0000", "+session", "@0.", "▣ 00 t", "(notes)",
    ] {
        assert!(!shape.contains(pattern), "{pattern} in\n{text}");
    }
}

fn assert_story_has_no_terse_notation(keyboard: &Keyboard) {
    for line in keyboard.app.frame_input().story.iter() {
        for text in [&line.short, &line.long].into_iter().chain(&line.why.values) {
            assert_no_terse_notation(text);
        }
    }
}

/// Plays one step of a recipe, and checks that the screen is still readable. A step is one of:
///
/// - `=S1 wins term 2`: asserts that the screen contains the text.
/// - `:compact 8`: types the command.
/// - `>duplicate-command`: types the text into the open prompt, and presses `Enter`.
/// - `100ms` or `1s`: waits.
/// - `p Enter`: presses the keys.
fn play_step(keyboard: &mut Keyboard, step: &str) {
    let is_time = step.starts_with(|character: char| character.is_ascii_digit()) && step.ends_with('s');
    match step.split_at_checked(1).unwrap_or_default() {
        ("=", words) => {
            let picture = render_screen(keyboard, 80, 24);
            assert!(picture.contains(words), "no {words} in\n{picture}");
        }
        (":", _) => drop(keyboard.type_text(step).press("Enter")),
        (">", text) => drop(keyboard.type_text(text).press("Enter")),
        _ if is_time => drop(keyboard.type_text(&format!(":wait {step}")).press("Enter")),
        _ => drop(keyboard.press(step)),
    }

    let picture = render_screen(keyboard, 80, 24);
    assert_no_terse_notation(&picture);
    if keyboard.app.workspace.view.overlay.is_none() {
        assert!(
            picture.contains("q quit  ") && picture.contains("? help"),
            "{picture}"
        );
    }
}

fn assert_recipes_show_their_results(recipes: &[(&str, &[&str])]) {
    for (topic, steps) in recipes {
        println!("{topic}");
        let mut keyboard = Keyboard::new(5, 42);
        for step in ["1s"].iter().chain(*steps) {
            play_step(&mut keyboard, step);
        }
        assert_story_has_no_terse_notation(&keyboard);
    }
}

#[test]
fn the_first_recipe_shows_its_result() {
    assert_recipes_show_their_results(&RECIPES[..1]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_recipe_shows_its_result() {
    assert_recipes_show_their_results(RECIPES);
}

#[test]
fn the_recipes_have_each_topic_key_and_command_of_the_guide() {
    let guide = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/GUIDE.md")).unwrap();
    let section = guide
        .split("\n## ")
        .find(|section| section.starts_with("Things to try"))
        .unwrap();
    let rows = section.lines().filter_map(|line| line.strip_prefix("| "));
    let rows: Vec<&str> = rows.filter(|row| !row.starts_with("topic")).collect();
    assert_eq!(rows.len(), RECIPES.len());

    for (row, (topic, steps)) in rows.iter().zip(RECIPES) {
        assert!(row.starts_with(topic), "{row}");
        let quoted = row.split('`').skip(1).step_by(2);
        for input in quoted.filter(|text| text.len() == 1 || text.starts_with(':')) {
            assert!(steps.contains(&&*input.replace('\\', "")), "{topic}: {input}");
        }
    }
}

/// Follows the notes of an included scene, and checks the screen and the Story after each step.
fn assert_scene_has_no_terse_notation(name: &str) {
    let mut keyboard = Keyboard::open_by_name(name);
    for note in keyboard.app.workspace.view.notes.steps.clone() {
        for input in note.shown(false).split('`').skip(1).step_by(2) {
            play_step(&mut keyboard, input);
        }
        keyboard.app.workspace.view.overlay = None;
        play_step(&mut keyboard, "400ms");
        assert_story_has_no_terse_notation(&keyboard);
    }
}

#[test]
fn a_short_scene_shows_no_terse_notation() {
    assert_scene_has_no_terse_notation("one-node");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn no_scene_shows_terse_notation_while_its_notes_are_followed() {
    for name in shipped_names() {
        assert_scene_has_no_terse_notation(name);
    }
}

#[test]
fn following_the_notes_of_the_stale_read_scene_causes_a_stale_read() {
    let mut keyboard = Keyboard::open_by_name("stale-read");
    super::following_notes::follow_all_notes(&mut keyboard, "stale-read");
    play_step(&mut keyboard, "=Violated: Reads see acknowledged");
}

#[test]
fn the_newest_row_is_visible_and_a_pause_unfolds_none() {
    let mut keyboard = Keyboard::new(5, 42);
    for step in [
        "1s",
        ":speed 0.5",
        "=speed 0.5",
        ":compact 4",
        "n n n n n n n n n n n",
        "300ms",
        "=take snapshots",
        "w",
        "2s",
    ] {
        play_step(&mut keyboard, step);
        assert!(!render_screen(&mut keyboard, 120, 36).contains(" learns"));
    }
}

#[test]
fn the_legend_explains_the_short_form_of_a_command() {
    let mut keyboard = Keyboard::new(5, 42);
    for step in [
        "1s",
        ":propose append x 1",
        "100ms",
        "=x+1 appends 1 to x",
        ":propose cas x 7 2",
        "100ms",
        "=x:7>2 sets x to 2 only if it is 7",
        ":propose delete x",
        "100ms",
        "=-x deletes x",
    ] {
        play_step(&mut keyboard, step);
    }
}

#[test]
fn an_entry_that_is_being_written_is_not_older_than_the_story() {
    let mut keyboard = Keyboard::new(5, 42);
    for step in [
        "1s",
        ":disk 1 400",
        "n",
        "50ms",
        ":why 1 2",
        "=S1 has just got this entry",
    ] {
        play_step(&mut keyboard, step);
    }
}

#[test]
fn shared_texts_mention_no_mark_that_only_the_terminal_draws() {
    let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut paths: Vec<String> = shipped_names().map(|name| format!("saves/{name}.ron")).collect();
    paths.extend(homework::shipped_names().map(|name| format!("assets/tasks/{name}.ron")));
    paths.extend(lecture::shipped_names().map(|name| format!("assets/lectures/{name}.ron")));
    paths.extend(INCLUDED_MARKDOWN_LECTURES.map(|(name, _)| format!("assets/lectures/{name}.md")));
    for file in root.join("assets/course").read_dir().unwrap() {
        let name = file.unwrap().file_name().into_string().unwrap();
        if !name.starts_with('.') {
            paths.push(format!("assets/course/{name}"));
        }
    }

    for path in paths {
        let text = std::fs::read_to_string(root.join(&path)).unwrap();
        assert!(!text.contains(['✓', '┃', '≠', '▣', '▸', '◆', '●']), "{path}");
    }
}
