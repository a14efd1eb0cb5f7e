//! With own names, no text has a usual name, and users' texts stay as they are.

use raft_consensus::types::SessionId;
use raft_consensus::{ReadWay, Rule};

use super::any::any_happening;
use super::*;
use crate::explain::story::history::StoryHistory;
use crate::explain::story::sentence::{of_event, text_of};
use crate::playground::names::released_texts::{detail_with_names, error_with_names};
use crate::playground::spacetime::{add_to_diagram, new_diagram};
use crate::playground::world::request_ids;
use crate::playground::{CommandError, DiskFault, HostKind, Settings, Switch, World, WorldOptions};

const WRITE: &str = "owner=S1";

/// Returns `node0`, `node1` and so on.
fn names() -> ServerNames {
    (0..25).map(|number| Some(format!("node{number}"))).collect()
}

fn assert_is_named(text: &str) {
    let own_words = text.replace(WRITE, "");
    let is_usual = |pair: &[u8]| pair[0] == b'S' && pair[1].is_ascii_digit();
    assert!(!own_words.as_bytes().windows(2).any(is_usual), "{text}");
    assert!(!text.contains("Node"), "{text}");
    assert!(!text.contains("owner=n"), "{text}");
}

fn texts_of(line: &StoryLine) -> Vec<String> {
    let texts = [&line.short, &line.long, &line.why.rule, &line.why.otherwise];
    texts.into_iter().chain(&line.why.values).cloned().collect()
}

/// Returns commands of most kinds about two servers.
fn commands(one: NodeId, other: NodeId, session: SessionId) -> Vec<Command> {
    let write = |to| Command::Propose {
        to,
        command: WRITE.to_owned(),
    };
    let read = |at, way| Command::Read {
        at,
        query: "get x".to_owned(),
        way,
    };
    let rest = (1..=5).map(node).filter(|id| *id != one).collect();
    vec![
        write(None),
        write(Some(one)),
        Command::Crash(one),
        Command::Compact {
            entries: Some(2),
            bytes: None,
            keep: 0,
        },
        Command::OpenSession {
            to: None,
            timeout_ms: 2_000,
        },
        Command::ProposeIn {
            to: None,
            session,
            serial: None,
            command: "y=1".to_owned(),
        },
        Command::Retry { to: Some(other) },
        Command::Restart(one),
        read(None, ReadWay::Index),
        read(Some(other), ReadWay::Log),
        Command::Reroute(Switch::On),
        write(Some(other)),
        Command::Transfer(one),
        Command::Partition(vec![vec![one], rest]),
        write(Some(one)),
        Command::Freeze(other),
        Command::Thaw(other),
        Command::Heal,
        Command::Gossip(Switch::On),
        Command::Readdress(one),
        Command::LoseRoute { at: other, of: one },
        Command::JoinVia(other),
        Command::Demote(one),
        Command::Via {
            node: other,
            command: Box::new(Command::Demote(one)),
        },
        Command::Promote(one),
        Command::PreVote(Switch::On),
        Command::CutOneWay { from: one, to: other },
        Command::DiskFault {
            node: one,
            fault: DiskFault::SyncsFail,
        },
        write(None),
        Command::Reconfigure {
            voters: vec![other, node(6)],
            learners: vec![one],
        },
        Command::Remove(one),
    ]
}

/// Returns commands with which two servers win the same term.
fn double_votes() -> Vec<Command> {
    vec![
        Command::Break(Rule::OneVotePerTerm),
        Command::TieTimers(Vec::new()),
    ]
}

/// Returns every text about a run: its lines, its rows and its diagram.
fn texts_of_run(seed: u64, commands: Vec<Command>) -> Vec<String> {
    let options = WorldOptions {
        nodes: 5,
        seed,
        settings: Settings::default(),
        host: HostKind::Inline,
        data_dir: None,
    };
    let mut world = World::<KeyValue>::new(options).unwrap();
    let end = VirtualTime::from_nanos(20_000_000_000);
    let mut diagram = new_diagram::<KeyValue>(
        &world.snapshot(),
        world.now(),
        end,
        MachineVtable::key_value(),
        names(),
    );

    let mut texts = Vec::new();
    for command in commands {
        if let Err(error) = world.command(command) {
            texts.push(error_with_names(&error, &names()));
        }
        world.run_until(world.now().after(Duration::from_millis(400)));
        world.go_on();
    }
    let requests = request_ids(&world);
    let records = world.drain_records();

    let mut narrator = with_names(Narrator::new(KeyValue::describe), names());
    let told = tell_with_meanings(&mut narrator.clone(), &records, &requests);
    for line in records.iter().filter_map(|record| narrator.tell(record)) {
        texts.extend(texts_of(&line));
    }
    add_to_diagram(&mut diagram, &records, &told);
    texts.extend(diagram.svg("A run").lines().map(str::to_owned));

    let mut history = StoryHistory::default();
    for (line, meaning) in told {
        texts.extend(texts_of(&line));
        texts.extend(of_event(&line, &meaning).iter().map(|sentence| text_of(sentence)));
        history.push((line, meaning));
    }
    for row in history.rows().all() {
        for passed in [row.first + 1, usize::MAX] {
            texts.extend(row.sentences(passed).iter().map(|sentence| text_of(sentence)));
        }
    }
    texts
}

#[test]
fn lines_rows_and_diagrams_use_own_names() {
    let mut texts = texts_of_run(1, double_votes());
    for seed in 1..=4 {
        texts.extend(texts_of_run(
            seed,
            commands(node(seed), node(seed + 1), SessionId::new(seed + 1)),
        ));
    }

    for text in &texts {
        assert_is_named(text);
    }
    for expected in [
        "You write owner=S1 at node",
        "Violated: ",
        "installs a snapshot",
        "{node0 node1",
        ">node4</text>",
    ] {
        assert!(texts.iter().any(|text| text.contains(expected)), "{expected}");
    }
}

proptest! {
    #[test]
    fn the_line_of_any_record_uses_own_names(what in any_happening()) {
        // A random text of a user can contain anything.
        prop_assume!(!format!("{what:?}").split('"').skip(1).step_by(2).any(|text| text.contains(['S', 'N'])));

        let mut narrator = with_names(Narrator::new(KeyValue::describe), names());
        for text in narrator.tell(&record(0, what)).iter().flat_map(texts_of) {
            assert_is_named(&text);
        }
    }
}

#[test]
fn violations_keep_the_values_of_users() {
    let named = |property, detail| detail_with_names(property, detail, &names());

    assert_eq!(
        named(Property::VoteUnique, "S1 voted for S2, then for S3"),
        "node0 voted for node1, then for node2"
    );
    assert_eq!(
        named(Property::TermMonotonic, "S2's term decreased"),
        "node1's term decreased"
    );
    assert_eq!(
        named(Property::ClientsSeeOneLog, "S1 answered `get owner` with `S1`"),
        "node0 answered `get owner` with `S1`"
    );
    for (property, detail) in [
        (Property::RefusedHasNoEffect, "`owner=S1` was applied 2 times"),
        (
            Property::SnapshotEqualsPrefix,
            "At entry 3 (owner=S1), a server would differ",
        ),
    ] {
        assert_eq!(named(property, detail), detail);
    }
}

#[test]
fn own_names_have_no_ranges() {
    let names: ServerNames = [None, None, None, Some("Dan".to_owned())].into_iter().collect();

    assert_eq!(
        words::list_of(&names, &set(&[1, 2, 3, 4, 5, 6, 7])),
        "S1–S3 Dan S5–S7"
    );
    assert_eq!(
        error_with_names(&CommandError::NoSuchNode(node(9), 4), &names),
        "There is no S9. The servers are S1, S2, S3, Dan"
    );
}
