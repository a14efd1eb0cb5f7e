//! Draws the pictures of the manual, and checks that those in `assets` are current.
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

const GROUND: &str = "#000000";
const INK: &str = "#e0e0e0";
const SMALL: (u16, u16) = (80, 24);
const WIDE: (u16, u16) = (100, 30);

#[track_caller]
fn assert_current(name: &str, drawn: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../../assets/{name}.svg"));
    if std::env::var_os("RAFT_PLAY_MANUAL").is_some() {
        std::fs::write(&path, drawn).unwrap();
    }

    let shown = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(
        drawn == shown,
        "assets/{name}.svg is not what the program draws. Run tools/manual, and look at it."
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
        let mut user = Learner::opens(folder.path(), opening, None);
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
        for key in keys.split(' ') {
            self.user.press(key);
        }
        self
    }

    fn command(&mut self, words: &str) -> &mut Self {
        self.user.command(words);
        self
    }

    /// Draws frames. `ticks` of the learner pass before each one.
    fn film(&mut self, frames: usize, ticks: usize) -> &mut Self {
        for _ in 0..frames {
            self.wait(ticks);
            self.frames.push(self.user.draw(self.size.0, self.size.1));
        }
        self
    }

    fn wait(&mut self, ticks: usize) -> &mut Self {
        for _ in 0..ticks {
            self.user.frame();
        }
        self
    }

    /// Checks a picture of the screen. `texts` are what the manual says about it.
    #[track_caller]
    fn assert_shows(&self, name: &str, texts: &[&str]) {
        let frame = self.user.draw(self.size.0, self.size.1);
        let screen = picture::text(&frame);
        for text in texts {
            assert!(screen.contains(text), "no `{text}` in\n{screen}");
        }
        assert_current(name, &picture::svg(&frame, GROUND, INK));
    }
}

fn tour() -> Camera {
    let mut camera = Camera::new(Opening::New(Some(5), Some(42)), WIDE);
    camera.command("run");
    camera
}

#[test]
fn the_film_of_the_readme() {
    let mut camera = tour();
    camera.film(8, 2).film(12, 1);
    camera.press("n").film(10, 1);
    camera.command("partition 2,5|1,3,4").film(4, 1);
    camera.press("n").film(6, 1).film(14, 2);
    camera.press("n").film(12, 1);
    camera.press("h").film(12, 1).film(12, 0);

    let each = Duration::from_millis(240);
    assert_current("screen", &picture::film(&camera.frames, each, GROUND, INK));
}

#[test]
fn the_partition_of_the_tour() {
    let mut camera = tour();
    camera.wait(40).press("n").wait(40);
    camera.press("c").wait(40).press("r").wait(40);
    camera.press("p Enter n").wait(80);
    camera.assert_shows("partition", &["is stale", "x=2", "4 of 5"]);
}

#[test]
fn a_step_of_the_course() {
    let mut camera = Camera::new(Opening::Course(Some("who-may-win".to_owned())), SMALL);
    camera.wait(100).assert_shows("course", &["S3", "Goal"]);
}

#[test]
fn a_question_of_the_drill() {
    let mut camera = Camera::new(Opening::Quiz("g3-7-server".parse().ok(), 12), SMALL);
    camera.press("1 Enter 1 Enter 1 Enter 1 Enter 1");
    camera.assert_shows("drill", &["Question 5 of 12", "delete nothing"]);
}

#[test]
fn a_refusal_on_the_blackboard() {
    let page = include_str!("../../../docs/TEACHING.md");
    let (_, page) = page.split_once("$ raft-play --figure-2").unwrap();
    let logs = page.split('"').nth(1).unwrap();

    let state = format!("figure-2 {logs}").parse().unwrap();
    let mut camera = Camera::new(Opening::Logs(state, None), SMALL);
    camera.press("F5 n Down").wait(20).press("Down").wait(20);
    camera.assert_shows("board", &["S2 refuses: its entry 12", "[4]", "[5]"]);
}

#[test]
fn a_task() {
    let mut camera = Camera::new(Opening::Name("task two-down".to_owned()), WIDE);
    camera.user.app.open(Opening::Student("anna".to_owned())).unwrap();
    camera.command("run").wait(40).command("crash 3,4").wait(80);
    camera.command("propose x=9").wait(80).command("pause");
    camera.assert_shows("task", &["anna", "✓ x=9 is committed"]);
}

#[test]
fn a_lecture() {
    let mut camera = Camera::new(Opening::Lecture("raft-basics".to_owned(), (17, 2)), SMALL);
    camera
        .wait(100)
        .assert_shows("lecture", &["Two leaders", "C) x=9"]);
}

#[test]
fn the_lesson_of_the_manual() {
    let lesson = include_str!("../../../docs/SCENES.md")
        .split("~~~")
        .nth(1)
        .unwrap();
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("thursday.md");
    std::fs::write(&file, lesson.trim_start_matches("markdown")).unwrap();

    let mut camera = Camera::new(Opening::Lecture(file.display().to_string(), (1, 1)), SMALL);
    camera
        .wait(100)
        .assert_shows("lesson", &["A) Yes   B) No", "A leader in the minority"]);
}

#[test]
fn the_first_scene_of_the_manual() {
    let page = include_str!("../../../docs/SCENES.md");
    let (_, rest) = page.split_once("first.ron -->\n```ron\n").unwrap();
    let (scene, _) = rest.split_once("```").unwrap();
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("first.ron");
    std::fs::write(&file, scene).unwrap();

    let mut camera = Camera::new(Opening::Name(file.display().to_string()), SMALL);
    camera.command("pause").press("PgDn").wait(100);
    camera.assert_shows("scene", &["Which server can win?"]);
}
