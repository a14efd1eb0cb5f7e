//! The rows of the Story.

use raft_simulator::explain::story::unstyled_sentence_text;

use crate::app::tests::{current_line_index, play_spaced_commands, render_screen};
use crate::state::action::Action;
use crate::testing::Keyboard;

/// Width of the frame and the lifelines of five servers.
const LIFELINES_WIDTH: usize = 12;

/// Returns the rows of the Story beside the cluster, without their lifelines and times.
pub(crate) fn render_story_rows(keyboard: &mut Keyboard) -> Vec<String> {
    let screen = render_screen(keyboard, 120, 36);
    let lines: Vec<Vec<char>> = screen.lines().map(|line| line.chars().collect()).collect();
    let is_title = |signs: &[char]| signs.iter().copied().eq("╭ Story".chars());
    let (top, left) = (0..lines.len())
        .find_map(|y| Some((y, lines[y].windows(7).position(is_title)?)))
        .unwrap();

    // Skip the title and the row below it, and stop at the bottom border.
    let inside = lines[top + 2..].iter().take_while(|line| line[left] == '│');
    let rows = inside.map(|line| line[left + LIFELINES_WIDTH..].iter().collect::<String>());
    let rows = rows.map(|row| row.trim_matches([' ', '│', '"']).to_owned());
    rows.filter(|row| !row.is_empty()).collect()
}

#[test]
fn the_story_of_a_lost_write_has_one_row_per_outcome() {
    let mut keyboard = play_spaced_commands(&["x=1", "isolate 5", "propose 5 x=2", "heal"]);
    assert_eq!(
        render_story_rows(&mut keyboard),
        [
            "S5 wins term 1",
            "You write x=1 at S5: committed, 5 copies",
            "You cut S5 off",
            "S4 wins term 2",
            "You write x=2 at S5: can't be committed",
            "S4 is the newer leader",
            "You heal the network",
            "S5 sees term 2, and steps down",
            "S5 deletes x=2, and catches up",
            "x=2 is lost"
        ]
    );
}

#[test]
fn a_row_quotes_a_write_as_it_was_typed() {
    let rows = render_story_rows(&mut play_spaced_commands(&["x=itself"]));
    assert!(
        rows.last()
            .unwrap()
            .starts_with("You write x=itself at S5: committed"),
        "{rows:?}"
    );
}

#[test]
fn the_comma_reaches_each_event_of_a_row() {
    let mut keyboard = play_spaced_commands(&["x=1"]);
    for _ in 0..12 {
        let line_index = current_line_index(keyboard.press(",")).unwrap();
        let line = keyboard.app.frame_input().story[line_index].clone();
        let rows = render_story_rows(&mut keyboard);
        let here = rows.iter().find(|row| row.starts_with('▸')).unwrap();
        assert!(
            here.contains(&line.node.unwrap().to_string()),
            "{here}: {}",
            line.long
        );
    }
}

#[test]
fn a_full_story_hides_rows_that_decided_nothing() {
    let rounds = [["isolate leader", "heal"]; 5].concat();
    let rows = render_story_rows(&mut play_spaced_commands(&rounds));

    assert!(rows[0].starts_with("S5 wins term 1"), "{rows:#?}");
    let deposed = rows.iter().filter(|row| row.contains("steps down")).count();
    assert!((1..5).contains(&deposed), "{rows:#?}");
}

#[test]
fn a_write_at_a_stale_leader_is_doomed_at_once() {
    let rows = render_story_rows(&mut play_spaced_commands(&["isolate 5", "propose 5 x=2"]));
    assert_eq!(
        rows[3..],
        ["You write x=2 at S5: will be lost", "S4 is the newer leader"]
    );
}

#[test]
fn a_full_story_hides_snapshots_and_repairs_before_actions_and_writes() {
    let round = ["crash 1,2", "x=1", "x=2", "restart all"];
    let rows = render_story_rows(
        play_spaced_commands(&[&["compact 1"][..], &[round; 4].concat()].concat()).press("Space"),
    );

    assert_eq!(rows[0], "S5 wins term 1", "{rows:#?}");
    assert_eq!(rows.iter().filter(|row| row.starts_with("You ")).count(), 17);
}

#[test]
fn writes_that_are_decided_together_share_a_row() {
    let rows = render_story_rows(&mut play_spaced_commands(&[
        "crash 1,2,3",
        "x=1",
        "x=2",
        "restart 1",
    ]));
    assert_eq!(rows.last().unwrap(), "x=1 and x=2 are committed, 3 copies");
}

#[test]
fn headline_card_and_story_give_a_write_the_same_status() {
    let mut keyboard = play_spaced_commands(&["notes hide", "isolate 5", "propose 5 x=2"]);
    let screen = render_screen(&mut keyboard, 120, 36);
    assert_eq!(screen.matches("will be lost").count(), 3, "{screen}");
    assert!(!screen.contains("pending"), "{screen}");
}

#[test]
fn ending_all_faults_is_one_row() {
    let rows = render_story_rows(&mut play_spaced_commands(&[
        "crash 1,2",
        "disk 2 full",
        "loss 1%",
        "heal all",
    ]));
    assert_eq!(rows[4..], ["You make 4 repairs"]);
}

#[test]
fn a_read_is_refused_when_its_stale_leader_gives_up() {
    let rows = render_story_rows(&mut play_spaced_commands(&["isolate 5", "read 5 x"]));
    let read = rows
        .iter()
        .position(|row| row == "You read x at S5: refused")
        .unwrap();
    assert_eq!(
        rows[read + 1..].join(" "),
        "S5 can't confirm in time that it still leads"
    );
}

#[test]
fn after_a_retry_only_the_first_try_is_lost() {
    for write in ["propose 5 x=2", "propose-in 2 5 x=2"] {
        let rows = render_story_rows(&mut play_spaced_commands(&[
            "open-session",
            "isolate 5",
            write,
            "retry",
            "heal",
        ]));
        assert_eq!(rows.last().unwrap(), "The first try of x=2 is lost");
    }
}

#[test]
fn a_full_story_shows_that_its_last_leader_has_stepped_down() {
    let lines = [&["check-quorum on"][..], &["x=1"; 25], &["loss 100%", "speed 1"]].concat();
    let rows = render_story_rows(&mut play_spaced_commands(&lines));
    assert_eq!(
        rows[rows.len() - 3..],
        [
            "S5 steps down: it hears 1 of 5",
            "No winner yet in terms 2–8",
            "S5 can't reach any other voter"
        ]
    );
}

#[test]
fn the_row_of_a_failed_disk_gives_the_cause() {
    let rows = render_story_rows(&mut play_spaced_commands(&["disk 1 fails", "x=1"]));
    assert!(
        rows.contains(&"S1 fails: the device failed to sync".to_owned()),
        "{rows:#?}"
    );
}

#[test]
fn a_win_mentions_the_failed_terms_of_earlier_rows() {
    let mut keyboard = play_spaced_commands(&["crash 3,4,5", "restart 3,4,5"]);
    let leader = keyboard.app.cluster().leaders()[0].clone();

    let rows = render_story_rows(&mut keyboard);
    let win = format!("{} wins term {}, after failed", leader.id, leader.term);
    assert!(rows.iter().any(|row| row.starts_with(&win)), "{rows:#?}");
}

#[test]
fn a_violation_is_one_row_that_names_the_second_vote() {
    let mut keyboard = Keyboard::with_leader(5, 42);
    keyboard.type_text(":break one-vote-per-term").press("Enter c t");
    keyboard.app.update(Action::Run);

    assert_eq!(
        render_story_rows(keyboard.wait(20_000))[3..],
        [
            "You make all servers time out",
            "S3 wins term 2, but a server voted twice",
            "S4 wins term 2",
            "Term 2 has two leaders, S3 and S4",
            "S3 voted for both itself and S4 in",
            "term 2"
        ]
    );
    let screen = render_screen(&mut keyboard, 120, 36);
    assert!(
        screen.contains("by S1 S4") && screen.contains("by S2 S3"),
        "{screen}"
    );
}

#[test]
fn a_wiped_server_catches_up_after_its_leader_has_noticed_the_loss() {
    let mut keyboard = play_spaced_commands(&["x=1", "wipe 1"]);
    let rows = render_story_rows(&mut keyboard);
    assert_eq!(
        rows[rows.len() - 3..],
        [
            "S1 is behind the leader",
            "S1 lost acknowledged entries",
            "S1 catches up"
        ]
    );
}

#[test]
fn halves_are_enough_but_no_majority_while_that_rule_is_off() {
    let mut keyboard = Keyboard::with_leader(4, 42);
    keyboard.run_commands(&["break majority", "partition 1,2|3,4"]);
    let screen = render_screen(&mut keyboard, 120, 36);
    assert_eq!(screen.matches("2 of 4: enough").count(), 2, "{screen}");
    assert!(!screen.contains("a majority"), "{screen}");
}

#[test]
fn the_headline_names_the_followers_that_have_committed_other_entries() {
    let mut keyboard = Keyboard::with_leader(4, 42);
    keyboard.run_commands(&[
        "break majority",
        "elect 1",
        "wait 300ms",
        "partition 1,2|3,4",
        "elect 3",
    ]);
    keyboard.run_commands(&["wait 300ms", "write 1 x=1", "wait 300ms", "heal"]);
    for _ in 0..5 {
        keyboard.run_command("wait 300ms");
    }

    let headline = unstyled_sentence_text(&keyboard.app.frame_input().describe_situation());
    assert!(
        headline.ends_with("but S1 has committed other entries."),
        "{headline}"
    );
}
