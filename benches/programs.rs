//! Measures programs of users as servers: `cargo bench --bench programs`.
//!
//! Five copies of `tests/lab/raft.py` run for five minutes of simulated time. Then the benchmark goes
//! back by five seconds and proposes another command. It measures how long the programs need to get
//! there, with and without `dump`. It takes about a minute and needs Python 3.

use std::fs;
use std::sync::Arc;
use std::time::{Duration, Instant};

use raft_play::machine::KeyValue;
use raft_play::playground::{Command, HostKind, Load, ProgramSource, Settings, World, WorldOptions};
use raft_play_labs::programs::{NamedProgram, Programs, TimeTravel};

const SERVERS: u64 = 5;
/// Simulated time before and after the moment to which the benchmark returns.
const RUN: [Duration; 2] = [Duration::from_secs(295), Duration::from_secs(5)];
/// Time in which all servers get a new event.
const ROUND: Duration = Duration::from_millis(100);

type Lab = World<KeyValue>;

fn main() {
    let solution = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/lab/raft.py");
    let text = fs::read_to_string(solution).expect("the solution");
    let folder = tempfile::tempdir().expect("a temporary folder");
    for (name, supports) in [
        ("dump", "[\"snapshots\", \"dump\"]"),
        ("no dump", "[\"snapshots\"]"),
    ] {
        let program = folder.path().join(format!("{name}.py"));
        let text = text.replace("[\"snapshots\", \"dump\"]", supports);
        fs::write(&program, text).expect("a file in a temporary folder");
        let words = vec!["python3".to_owned(), program.display().to_string()];
        for per_second in [0, 5] {
            println!("\n{name}, {per_second} requests per second");
            measure(words.clone(), per_second);
        }
    }
}

fn measure(words: Vec<String>, per_second: u32) {
    let named = NamedProgram { server: None, words };
    let programs = Programs::new(vec![named], TimeTravel::Possible, Arc::default());
    let options = WorldOptions {
        nodes: SERVERS,
        seed: 1,
        settings: Settings::default(),
        host: HostKind::Inline,
        data_dir: None,
    };
    let programs = programs.start(SERVERS).expect("Python 3 is installed");
    let mut world = Lab::with_programs(options, programs).expect("five servers");
    if per_second > 0 {
        let load = Load {
            per_second,
            reads: 0,
            ..Load::default()
        };
        world
            .command(Command::Load(Some(load)))
            .expect("a valid workload");
    }
    let begun = Instant::now();
    run(&mut world, RUN[0]);
    let moment = world.checkpoint().expect("every disk works");
    run(&mut world, RUN[1]);
    println!("the run:                       {:.2?}", begun.elapsed());

    let begun = Instant::now();
    world.return_to(&moment).expect("its own checkpoint");
    println!("back by five seconds:          {:.2?}", begun.elapsed());
    let command = "x=another".to_owned();
    let proposal = Command::Propose { to: None, command };
    world.command(proposal).expect("there is a leader");
    println!("the leader has a new event:    {:.2?}", begun.elapsed());
    run(&mut world, ROUND);
    println!("all servers have a new event:  {:.2?}", begun.elapsed());
    assert_eq!(world.violations(), []);
}

fn run(world: &mut Lab, time: Duration) {
    world.run_until(world.now().after(time));
}
