//! An answer, an explanation and a homework task lead the user into no trap.

use std::path::Path;

use raft_play_screen::state::opening::Opening;

use crate::learner::Learner;

fn start_user(folder: &Path) -> Learner {
    let mut user = Learner::from_opening(folder, Opening::New(Some(5), Some(42)), None);
    user.send_command("pause");
    user
}

impl Learner {
    /// Sends each command of `a; b; c`, and asserts that it is accepted.
    fn send_commands(&mut self, commands: &str) -> &mut Self {
        for command in commands.split("; ") {
            assert_eq!(self.send_command(command).error(), "", "{command}");
            self.app.catch_up();
        }
        self
    }
}

#[test]
fn undo_returns_from_the_run_of_an_answer_and_leaves_no_branch() {
    let folder = tempfile::tempdir().unwrap();
    let mut user = start_user(folder.path());
    user.send_commands("wait 1s; write x=1; wait 500ms");
    let hash = user.trace_hash();

    user.send_commands("possible S2 leads next")
        .press("PgDn")
        .watch_note();
    assert_ne!(user.trace_hash(), hash);

    assert_eq!(user.press("u").trace_hash(), hash);
    assert_eq!(user.app.frame_input().history_position.branches, []);
}

#[test]
fn an_answer_about_an_unknown_log_is_not_about_an_empty_one() {
    let folder = tempfile::tempdir().unwrap();
    let mut user = Learner::new(folder.path());
    user.send_command("logs 1 2 c2 / 1 2 / ?")
        .send_command("possible S3 leads next");
    assert!(user.toast().contains("? Yes."), "{}", user.toast());

    // Once the cluster has run, it has a log in place of the unknown one.
    user.press("u").send_commands("wait 1ms; possible S3 leads next");
    assert!(
        user.toast().starts_with("With the logs shown"),
        "{}",
        user.toast()
    );
}

#[test]
fn undo_in_the_editor_keeps_the_cursor() {
    let folder = tempfile::tempdir().unwrap();
    let mut user = Learner::new(folder.path());
    user.send_command("logs 1 1 / 1 / 1").press_keys("1 e a a u");

    let frame = user.app.frame_input();
    let last_index = frame.cluster.nodes[0].log.last_index();
    assert_eq!(last_index.number(), 3);
    assert_eq!(frame.view.log_cursor(), Some(Some(last_index)));
}

#[test]
fn a_save_from_an_explanation_has_the_moment_of_its_step() {
    let folder = tempfile::tempdir().unwrap();
    let mut user = start_user(folder.path());
    user.send_commands("wait 1s; write x=1; wait 500ms")
        .press_keys("Enter ↑ ↑");
    let shown_time = user.app.frame_input().cluster.now;
    assert!(shown_time < user.app.cluster().now);

    user.press_keys("s a Enter")
        .send_commands("open election; open a");
    assert_eq!(user.app.cluster().now, shown_time);
}

#[test]
fn cutting_a_server_off_keeps_the_other_groups() {
    let folder = tempfile::tempdir().unwrap();
    let mut user = start_user(folder.path());
    user.send_commands("partition 1,2|3,4,5").press_keys("3 p Enter");
    assert_eq!(user.app.cluster().partition.len(), 3);
}

#[test]
fn a_solution_opens_as_its_task() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("mine.ron");
    let mut user = Learner::new(folder.path());
    user.send_commands("open task two-down; wait 1s; crash 1; wait 1s; answer 1 4");
    let hash = user.trace_hash();

    user.send_commands(&format!("script {0}; open election; open {0}", file.display()));
    let assignment = user.app.frame_input().view.assignment.clone().unwrap();
    assert_eq!(
        (user.trace_hash(), assignment.questions[0].answer.as_str()),
        (hash, "4")
    );
}
