//! Draws the pictures of the manual, and checks that those in `assets/manual` are current.
//!
//! `tools/manual` writes them.

use std::path::Path;
use std::time::Duration;

use raft_play_screen::export::picture;
use raft_play_screen::state::action::{Action, Size};
use raft_play_screen::state::opening::Opening;
use ratatui::buffer::Buffer;
use tempfile::TempDir;

use crate::learner::Learner;

const BACKGROUND: &str = "#000000";
const FOREGROUND: &str = "#e0e0e0";
const SMALL: (u16, u16) = (80, 24);
const WIDE: (u16, u16) = (100, 30);

/// Asserts that `assets/manual/{name}.svg` equals `drawn`. If `RAFT_PLAY_MANUAL` is set, writes the file
/// first.
#[track_caller]
fn assert_asset_is_current(name: &str, drawn: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../../assets/manual/{name}.svg"));
    if std::env::var_os("RAFT_PLAY_MANUAL").is_some() {
        std::fs::write(&path, drawn).unwrap();
    }

    let stored = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(
        drawn == stored,
        "assets/manual/{name}.svg is not what the program draws. Run tools/manual, and look at it."
    );
}

/// The program, and the frames that it has drawn.
struct Camera {
    user: Learner,
    size: (u16, u16),
    frames: Vec<Buffer>,
    _folder: TempDir,
}

impl Camera {
    fn new(opening: Opening, size: (u16, u16)) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let mut user = Learner::from_opening(folder.path(), opening, None);
        let (width, height) = size;
        user.app.update(Action::Resize(Size { width, height }));
        Self {
            user,
            size,
            frames: Vec::new(),
            _folder: folder,
        }
    }

    fn press(&mut self, keys: &str) -> &mut Self {
        self.user.press_keys(keys);
        self
    }

    fn send_command(&mut self, command: &str) -> &mut Self {
        self.user.send_command(command);
        self
    }

    /// Adds `frames` frames to the film, and lets `ticks` ticks pass before each one.
    fn record_frames(&mut self, frames: usize, ticks: usize) -> &mut Self {
        for _ in 0..frames {
            self.wait_ticks(ticks);
            self.frames.push(self.user.draw(self.size.0, self.size.1));
        }
        self
    }

    fn wait_ticks(&mut self, ticks: usize) -> &mut Self {
        self.user.advance_frames(ticks);
        self
    }

    /// Asserts that the screen matches the picture `name`, and that it contains `texts`, to which
    /// the manual refers.
    #[track_caller]
    fn assert_matches_picture(&self, name: &str, texts: &[&str]) {
        let frame = self.user.draw(self.size.0, self.size.1);
        let screen = picture::text(&frame);
        for text in texts {
            assert!(screen.contains(text), "no `{text}` in\n{screen}");
        }
        assert_asset_is_current(name, &picture::svg(&frame, BACKGROUND, FOREGROUND));
    }
}

/// Starts the running cluster that the README's film and the tour show.
fn start_tour() -> Camera {
    let mut camera = Camera::new(Opening::New(Some(5), Some(42)), WIDE);
    camera.send_command("run");
    camera
}

#[test]
fn readme_film_is_current() {
    let mut camera = start_tour();
    camera.record_frames(8, 2).record_frames(12, 1);
    camera.press("n").record_frames(10, 1);
    camera.send_command("partition 2,5|1,3,4").record_frames(4, 1);
    camera.press("n").record_frames(6, 1).record_frames(14, 2);
    camera.press("n").record_frames(12, 1);
    camera.press("h").record_frames(12, 1).record_frames(12, 0);

    let frame_duration = Duration::from_millis(240);
    assert_asset_is_current(
        "screen",
        &picture::film(&camera.frames, frame_duration, BACKGROUND, FOREGROUND),
    );
}

#[test]
fn partition_picture_is_current() {
    let mut camera = start_tour();
    camera.wait_ticks(40).press("n").wait_ticks(40);
    camera.press("c").wait_ticks(40).press("r").wait_ticks(40);
    camera.press("p Enter n").wait_ticks(80);
    camera.assert_matches_picture("partition", &["is stale", "x=2", "4 of 5"]);
}

#[test]
fn course_picture_is_current() {
    let mut camera = Camera::new(Opening::Course(Some("who-may-win".to_owned())), SMALL);
    camera
        .wait_ticks(100)
        .assert_matches_picture("course", &["S3", "Goal"]);
}

#[test]
fn drill_picture_is_current() {
    let mut camera = Camera::new(Opening::Quiz("g3-7-server".parse().ok(), 12), SMALL);
    camera.press("1 Enter 1 Enter 1 Enter 1 Enter 1");
    camera.assert_matches_picture("drill", &["Question 5 of 12", "delete nothing"]);
}

#[test]
fn blackboard_picture_is_current() {
    let page = include_str!("../../../docs/TEACHING.md");
    let (_, page) = page.split_once("$ raft-play --figure-2").unwrap();
    let logs = page.split('"').nth(1).unwrap();

    let state = format!("figure-2 {logs}").parse().unwrap();
    let mut camera = Camera::new(Opening::Logs(state, None), SMALL);
    camera
        .press("F5 n Down")
        .wait_ticks(20)
        .press("Down")
        .wait_ticks(20);
    camera.assert_matches_picture("board", &["S2 refuses: its entry 12", "[4]", "[5]"]);
}

#[test]
fn task_picture_is_current() {
    let mut camera = Camera::new(Opening::Name("task two-down".to_owned()), WIDE);
    camera.user.app.open(Opening::Student("anna".to_owned())).unwrap();
    camera
        .send_command("run")
        .wait_ticks(40)
        .send_command("crash 3,4")
        .wait_ticks(80);
    camera
        .send_command("propose x=9")
        .wait_ticks(80)
        .send_command("pause");
    camera.assert_matches_picture("task", &["anna", "✓ x=9 is committed"]);
}

#[test]
fn lecture_picture_is_current() {
    let mut camera = Camera::new(Opening::Lecture("raft-basics".to_owned(), (17, 2)), SMALL);
    camera
        .wait_ticks(100)
        .assert_matches_picture("lecture", &["Two leaders", "C) x=9"]);
}

#[test]
fn slide_picture_is_current() {
    let lecture = include_str!("../../../docs/SCENES.md")
        .split("~~~")
        .nth(1)
        .unwrap();
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("thursday.md");
    std::fs::write(&file, lecture.trim_start_matches("markdown")).unwrap();

    let mut camera = Camera::new(Opening::Lecture(file.display().to_string(), (1, 1)), SMALL);
    camera
        .wait_ticks(100)
        .assert_matches_picture("slide", &["A) Yes   B) No", "A leader in the minority"]);
}

#[test]
fn scene_picture_is_current() {
    let page = include_str!("../../../docs/reference/ron.md");
    let (_, rest) = page.split_once("first.ron -->\n```ron\n").unwrap();
    let (scene, _) = rest.split_once("```").unwrap();
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("first.ron");
    std::fs::write(&file, scene).unwrap();

    let mut camera = Camera::new(Opening::Name(file.display().to_string()), SMALL);
    camera.send_command("pause").press("PgDn").wait_ticks(100);
    camera.assert_matches_picture("scene", &["Which server can win?"]);
}
