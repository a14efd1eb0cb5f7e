//! With custom server names, no text has a default name such as `S1`, and user input is unchanged.

use std::ops::RangeInclusive;

use crate::playground::Spacetime;
use raft_consensus::types::SessionId;
use raft_consensus::{ReadWay, Rule};

use super::any::any_trace_event;
use super::*;
use crate::check::Property;
use crate::explain::story::history::StoryHistory;
use crate::explain::story::sentence::{line_sentence_variants, unstyled_sentence_text};
use crate::playground::{CommandError, DiskFault, HostKind, Settings, Switch, World, WorldOptions};

/// A user's value that looks like a default server name. It must never be renamed.
const WRITE_WITH_SERVER_NAME: &str = "owner=S1";

/// Returns `node0`, `node1` and so on.
fn custom_names() -> ServerNames {
    (0..25).map(|number| Some(format!("node{number}"))).collect()
}

/// Asserts that `text` has no default server name, and that the user's value was not renamed.
fn assert_uses_custom_names(text: &str) {
    let without_user_value = text.replace(WRITE_WITH_SERVER_NAME, "");
    let is_default_name = |pair: &[u8]| pair[0] == b'S' && pair[1].is_ascii_digit();
    let has_default_name = without_user_value.as_bytes().windows(2).any(is_default_name);

    assert!(!has_default_name, "{text}");
    assert!(!text.contains("Node"), "{text}");
    assert!(!text.contains("owner=n"), "{text}");
}

fn all_texts_of_line(line: &StoryLine) -> Vec<String> {
    let texts = [&line.short, &line.long, &line.why.rule, &line.why.otherwise];
    texts.into_iter().chain(&line.why.values).cloned().collect()
}

/// Returns commands of most kinds about two servers.
fn commands_about_two_servers(first: NodeId, second: NodeId, session: SessionId) -> Vec<Command> {
    let write = |to| Command::Propose {
        to,
        command: WRITE_WITH_SERVER_NAME.to_owned(),
    };
    let read = |at, way| Command::Read {
        at,
        query: "get x".to_owned(),
        way,
    };
    let other_servers = (1..=5).map(node).filter(|id| *id != first).collect();
    vec![
        write(None),
        write(Some(first)),
        Command::Crash(first),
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
        Command::Retry { to: Some(second) },
        Command::Restart(first),
        read(None, ReadWay::Index),
        read(Some(second), ReadWay::Log),
        Command::Reroute(Switch::On),
        write(Some(second)),
        Command::Transfer(first),
        Command::Partition(vec![vec![first], other_servers]),
        write(Some(first)),
        Command::Freeze(second),
        Command::Thaw(second),
        Command::Heal,
        Command::Gossip(Switch::On),
        Command::Readdress(first),
        Command::LoseRoute {
            at: second,
            of: first,
        },
        Command::JoinVia(second),
        Command::Demote(first),
        Command::Via {
            node: second,
            command: Box::new(Command::Demote(first)),
        },
        Command::Promote(first),
        Command::PreVote(Switch::On),
        Command::CutOneWay {
            from: first,
            to: second,
        },
        Command::DiskFault {
            node: first,
            fault: DiskFault::SyncsFail,
        },
        write(None),
        Command::Reconfigure {
            voters: vec![second, node(6)],
            learners: vec![first],
        },
        Command::Remove(first),
    ]
}

/// Returns commands with which two servers win the same term.
fn double_vote_commands() -> Vec<Command> {
    vec![
        Command::Break(Rule::OneVotePerTerm),
        Command::TieTimers(Vec::new()),
    ]
}

/// Returns every text about a run: its lines, its rows and its diagram.
fn collect_all_texts_of_run(seed: u64, commands: Vec<Command>) -> Vec<String> {
    let options = WorldOptions {
        nodes: 5,
        seed,
        settings: Settings::default(),
        host: HostKind::Inline,
        data_dir: None,
    };
    let mut world = World::<KeyValue>::new(options).unwrap();
    let end = VirtualTime::from_nanos(20_000_000_000);
    let mut diagram = Spacetime::with_vtable_and_names(
        &world.snapshot(),
        world.now(),
        end,
        MachineVtable::key_value(),
        custom_names(),
    );

    // Run the commands, and collect their errors.
    let mut texts = Vec::new();
    for command in commands {
        if let Err(error) = world.command(command) {
            texts.push(custom_names().format_error(&error));
        }
        world.run_until(world.now().after(Duration::from_millis(400)));
        world.go_on();
    }
    let requests = world.request_ids();
    let records = world.drain_records();

    // Collect the lines of `Narrator::tell`, and the diagram.
    let mut narrator = Narrator::new(KeyValue::describe).with_server_names(custom_names());
    let narrated_lines = narrator.clone().narrate_records(&records, &requests);
    for line in records.iter().filter_map(|record| narrator.tell(record)) {
        texts.extend(all_texts_of_line(&line));
    }
    diagram.add_records(&records, &narrated_lines);
    texts.extend(diagram.svg("A run").lines().map(str::to_owned));

    // Collect the lines of the Story.
    let mut history = StoryHistory::default();
    for (line, facts) in narrated_lines {
        texts.extend(all_texts_of_line(&line));
        texts.extend(
            line_sentence_variants(&line, &facts)
                .iter()
                .map(|sentence| unstyled_sentence_text(sentence)),
        );
        history.push((line, facts));
    }

    // Collect each row as it begins and as it ends.
    for row in history.rows().all() {
        for line_count in [row.first_line_index + 1, usize::MAX] {
            texts.extend(
                row.sentence_variants(line_count)
                    .iter()
                    .map(|sentence| unstyled_sentence_text(sentence)),
            );
        }
    }
    texts
}

/// Checks a run with a double vote, and one run for each seed. Returns all their texts.
fn assert_runs_use_custom_names(seeds: RangeInclusive<u64>) -> Vec<String> {
    let mut texts = collect_all_texts_of_run(1, double_vote_commands());
    for seed in seeds {
        texts.extend(collect_all_texts_of_run(
            seed,
            commands_about_two_servers(node(seed), node(seed + 1), SessionId::new(seed + 1)),
        ));
    }

    for text in &texts {
        assert_uses_custom_names(text);
    }
    texts
}

#[test]
fn two_runs_use_custom_names() {
    let texts = assert_runs_use_custom_names(1..=1);
    assert!(texts.iter().any(|text| text.contains(">node4</text>")));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn lines_rows_and_diagrams_use_custom_names() {
    let texts = assert_runs_use_custom_names(1..=4);
    for expected in [
        "You write owner=S1 at node",
        "Violated: ",
        "installs a snapshot",
        ">node4</text>",
    ] {
        assert!(texts.iter().any(|text| text.contains(expected)), "{expected}");
    }
}

proptest! {
    #[test]
    fn line_of_any_record_uses_custom_names(event in any_trace_event()) {
        // Random user input can look like a server name. In `Debug` output, it is between quotes.
        let debug_text = format!("{event:?}");
        let mut user_inputs = debug_text.split('"').skip(1).step_by(2);
        let may_look_like_name = user_inputs.any(|text| text.contains(['S', 'N']));
        prop_assume!(!may_look_like_name);

        let mut narrator = Narrator::new(KeyValue::describe).with_server_names(custom_names());
        for text in narrator.tell(&trace_record(0, event)).iter().flat_map(all_texts_of_line) {
            assert_uses_custom_names(&text);
        }
    }
}

#[test]
fn violation_details_rename_servers_but_not_user_values() {
    let rename_servers = |property, detail| custom_names().format_violation_detail(property, detail);

    assert_eq!(
        rename_servers(Property::VoteUnique, "S1 voted for S2, then for S3"),
        "node0 voted for node1, then for node2"
    );
    assert_eq!(
        rename_servers(Property::TermMonotonic, "S2's term decreased"),
        "node1's term decreased"
    );
    assert_eq!(
        rename_servers(Property::ClientsSeeOneLog, "S1 answered `get owner` with `S1`"),
        "node0 answered `get owner` with `S1`"
    );
    for (property, detail) in [
        (Property::RefusedHasNoEffect, "`owner=S1` was applied 2 times"),
        (
            Property::SnapshotEqualsPrefix,
            "At entry 3 (owner=S1), a server would differ",
        ),
    ] {
        assert_eq!(rename_servers(property, detail), detail);
    }
}

#[test]
fn custom_names_are_not_merged_into_ranges() {
    let names: ServerNames = [None, None, None, Some("Dan".to_owned())].into_iter().collect();

    assert_eq!(
        names.format_list(&node_set(&[1, 2, 3, 4, 5, 6, 7])),
        "S1–S3 Dan S5–S7"
    );
    assert_eq!(
        names.format_error(&CommandError::NoSuchNode(node(9), 4)),
        "There is no S9. The servers are S1, S2, S3, Dan"
    );
}
