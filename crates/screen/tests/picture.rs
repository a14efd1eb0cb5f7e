//! Checks that the animation in the README shows what the program draws.
use std::path::Path;
use std::time::Duration;

use raft_consensus::types::NodeId;
use raft_play_screen::cluster::story::Story;
use raft_play_screen::draw;
use raft_play_screen::export::picture;
use raft_play_screen::input::keymap;
use raft_play_screen::state::view::{Notes, Pace, Scene, View};
use raft_server::machine::{Inspect, KeyValue};
use raft_simulator::playground::{Command, HostKind, Narrator, Settings, Weight, World, WorldOptions};
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::buffer::Buffer;

const WIDTH: u16 = 100;
const HEIGHT: u16 = 30;

/// A cluster with its story.
struct Told {
    world: World<KeyValue>,
    narrator: Narrator,
    story: Story,
}

impl Told {
    fn new() -> Self {
        let options = WorldOptions {
            nodes: 5,
            seed: 42,
            settings: Settings::default(),
            host: HostKind::Inline,
            data_dir: None,
        };
        let world = World::new(options).expect("five nodes begin");
        let narrator = Narrator::new(KeyValue::describe);
        Self {
            world,
            narrator,
            story: Story::new(),
        }
    }

    fn run(&mut self, time: Duration) {
        self.world.run_until(self.world.now().after(time));
        self.listen();
    }

    fn command(&mut self, command: Command) {
        self.world
            .command(command)
            .expect("the scene is written for this seed");
        self.listen();
    }

    fn propose(&mut self, command: &str) {
        self.command(Command::Propose {
            to: None,
            command: command.to_owned(),
        });
    }

    fn listen(&mut self) {
        for record in self.world.drain_records() {
            let line = self.narrator.tell(&record);
            self.story
                .extend(line.filter(|line| line.weight != Weight::Routine));
        }
    }
}

/// The animation of the README: a cluster elects a leader, commits a value, and is partitioned.
struct Film {
    told: Told,
    frames: Vec<Buffer>,
}

impl Film {
    /// Runs the cluster, and draws a frame after each step.
    fn run(&mut self, caption: &str, frames: usize, step: Duration) {
        for _ in 0..frames {
            self.told.run(step);
            self.frames.push(draw_frame(&mut self.told, caption));
        }
    }

    /// Runs the cluster until it has a leader, and draws a frame after each step.
    fn run_to_leader(&mut self, caption: &str, step: Duration) {
        while self.told.world.leader().is_none() {
            assert!(self.frames.len() < 200, "no leader");
            self.run(caption, 1, step);
        }
    }

    /// Repeats the last frame, so that viewers have time to read it.
    fn hold(&mut self, frames: usize) {
        let last = self.frames.last().cloned().expect("there is a frame");
        self.frames.extend(vec![last; frames]);
    }
}

fn draw_frame(told: &mut Told, caption: &str) -> Buffer {
    let snapshot = told.world.snapshot();
    let view = View {
        pace: Pace::Running,
        notes: Notes {
            steps: vec![caption.into()],
            ..Notes::default()
        },
        ..View::default()
    };
    let scene = Scene {
        snapshot: &snapshot,
        story: &told.story,
        view: &view,
        journey: &raft_play_screen::cluster::position::PRESENT,
        clients: None,
        disk: None,
    };
    let bar = keymap::bar(&scene, WIDTH);
    let mut terminal = Terminal::new(TestBackend::new(WIDTH, HEIGHT)).expect("a test backend");
    let frame = terminal
        .draw(|frame| draw::draw(&scene, &keymap::help(), &bar, frame))
        .expect("a test backend");
    frame.buffer.clone()
}

#[test]
fn the_film_in_the_readme_is_what_the_program_draws() {
    let mut film = Film {
        told: Told::new(),
        frames: Vec::new(),
    };
    let ms = Duration::from_millis;
    film.run(
        "Five servers, no leader yet. The lower edge of each is its timer.",
        9,
        ms(20),
    );
    film.run_to_leader(
        "The first server to time out asks the others for their votes.",
        ms(4),
    );
    film.hold(6);
    film.run(
        "The leader sends heartbeats, so no other server starts an election.",
        5,
        ms(4),
    );
    film.told.propose("x=1");
    film.run(
        "A client writes x=1. The leader copies it to the others.",
        12,
        ms(3),
    );
    film.hold(6);
    let leader = film.told.world.leader().expect("there is a leader");
    let others = |id: &NodeId| *id != leader && id.number() != 2;
    let (most, few) = (1..=5).map(NodeId::new).partition(others);
    film.told.command(Command::Partition(vec![few, most]));
    film.told.propose("x=2");
    film.run(
        "A partition. The leader gets x=2, but only two servers have it.",
        8,
        ms(8),
    );
    film.hold(6);
    while film.told.world.leader() == Some(leader) {
        film.run(
            "The other side is a majority, and elects a leader of its own.",
            1,
            ms(16),
        );
    }
    film.told.propose("x=3");
    film.run("Only the majority can commit: x=3.", 8, ms(12));
    film.hold(10);
    film.told.command(Command::Heal);
    film.run(
        "The network heals. The stale leader steps down, and x=2 is replaced.",
        10,
        ms(16),
    );
    film.hold(12);
    let drawn = picture::film(&film.frames, ms(160), "#000000", "#e0e0e0");
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../assets/screen.svg");
    if std::env::var_os("RAFT_PLAY_PICTURE").is_some() {
        std::fs::write(&path, &drawn).expect("assets can be written");
    }
    let shown = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(
        drawn == shown,
        "assets/screen.svg is not what the program draws. Run RAFT_PLAY_PICTURE=1 cargo test --test suite picture::, and look at it."
    );
}
