use raft_simulator::playground::Command;

use super::*;
use crate::language::{LineReading, ParseContext, WaitCommand, parse_cluster_commands};
use crate::rehearsal::{Rehearsal, RehearsalError};
use crate::save;

const PEOPLE: [&str; 3] = ["Tom", "Bob", "Olivia"];
const NUMBERS: [&str; 3] = ["0", "1", "2"];
const LETTERS: [&str; 3] = ["(a)", "(b)", "(c)"];
const DASHED: [&str; 3] = ["node-0", "node-1", "node_2"];

fn to_server_names(names: [&str; 3]) -> ServerNames {
    ServerNames::try_from(names.map(str::to_owned).to_vec()).unwrap()
}

/// Creates a cluster of three servers. It parses lines as commands from a file.
fn new_cluster(names: ServerNames) -> Rehearsal {
    let save = save::parse("(nodes: 3)", "new").unwrap();
    Rehearsal::of(&save).unwrap().with_server_names(names)
}

fn parse_with_default_names(line: &str) -> Vec<Command> {
    new_cluster(ServerNames::default())
        .parse_command_line(line)
        .unwrap()
}

fn parse_on_screen(custom_names: [&str; 3], line: &str) -> Result<Vec<Command>, String> {
    let custom_names = to_server_names(custom_names);
    let names = ServerNameResolver::new(&custom_names);
    new_cluster(ServerNames::default())
        .with_parse_context(|context| parse_cluster_commands(line, &ParseContext { names, ..*context }))
}

#[test]
fn resolves_each_form_of_a_custom_name_but_leaves_free_text_unchanged() {
    for (custom_names, line, equivalent_line) in [
        (PEOPLE, "elect Bob", "elect 2"),
        (PEOPLE, "elect bOB", "elect 2"),
        (PEOPLE, "elect Bo", "elect 2"),
        (PEOPLE, "elect To", "elect 1"),
        (PEOPLE, "elect S2", "elect 2"),
        (PEOPLE, "crash Tom-Bob", "crash 1,2"),
        (PEOPLE, "partition Tom,Olivia|Bob", "partition 1,3|2"),
        (PEOPLE, "promote Olivia force", "promote 3 force"),
        (PEOPLE, "remove Olivia via Bob", "remove 3 via 2"),
        (PEOPLE, "write owner=Bob", "write owner=Bob"),
        (PEOPLE, "write Bob=1", "write Bob=1"),
        (PEOPLE, "write x=S1", "write x=S1"),
        (PEOPLE, "propose Bob owner=Bob", "propose 2 owner=Bob"),
        (
            PEOPLE,
            "propose-in 4 Bob set Tom Bob",
            "propose-in 4 2 set Tom Bob",
        ),
        (PEOPLE, "read Bob", "read Bob"),
        (PEOPLE, "read Tom Bob by log", "read 1 Bob by log"),
        (["Set", "All", "Leader"], "write set x 1", "write set x 1"),
        (["Set", "All", "Leader"], "crash all", "crash all"),
        (["Set", "All", "Leader"], "crash All,Leader", "crash 2,3"),
        (LETTERS, "cut (a)>Sb", "cut 1>2"),
        (LETTERS, "isolate c", "isolate 3"),
        (DASHED, "cut node-0-node-1", "cut 1-2"),
        (DASHED, "cut node-1 node_2", "cut 2-3"),
        (DASHED, "crash node-1", "crash 2"),
        (NUMBERS, "elect S0", "elect 1"),
        (NUMBERS, "loss 1%", "loss 1%"),
    ] {
        let expected = parse_with_default_names(equivalent_line);
        let mut cluster = new_cluster(to_server_names(custom_names));
        assert_eq!(cluster.parse_command_line(line), Ok(expected.clone()), "{line}");
        assert_eq!(parse_on_screen(custom_names, line), Ok(expected), "{line}");
    }
}

#[test]
fn numeric_names_have_another_meaning_only_in_the_former_reading() {
    for (line, former_meaning, meaning) in [
        ("elect 1", "elect 2", "elect 1"),
        ("elect S1", "elect 1", "elect 2"),
    ] {
        let mut cluster = new_cluster(to_server_names(NUMBERS));
        assert_eq!(
            cluster.parse_command_line(line),
            parse_on_screen(NUMBERS, line).map_err(RehearsalError::Unreadable)
        );
        assert_eq!(
            cluster.with_reading(LineReading::Former).parse_command_line(line),
            Ok(parse_with_default_names(former_meaning))
        );
        assert_eq!(
            parse_on_screen(NUMBERS, line),
            Ok(parse_with_default_names(meaning))
        );
    }
}

#[test]
fn error_messages_use_custom_names() {
    for (line, error) in [
        (
            "elect to",
            "`to` is not a server. Name one as Tom, Bob, Olivia or leader.",
        ),
        ("elect S4", "There is no S4. The servers are Tom, Bob, Olivia"),
        (
            "elect 0",
            "There is no server 0. Counted from 1, the servers are Tom, Bob, Olivia",
        ),
        ("cut 2-Bob", "Bob has no link to itself"),
        ("heal 2", "No link of Bob is cut"),
    ] {
        assert_eq!(parse_on_screen(PEOPLE, line), Err(error.to_owned()));
    }
}

#[test]
fn conditions_resolve_custom_names_only_where_a_server_is_expected() {
    // Also checks that the condition can be formatted as a line again.
    let parse_until = |names: ServerNames, text: &str| {
        new_cluster(names).with_parse_context(|context| {
            let wait = WaitCommand::parse_until(text, context).expect(text);
            assert!(wait.to_command_line(context).is_some(), "{text}");
            wait
        })
    };

    for (custom_names, text, equivalent_text) in [
        (
            PEOPLE,
            "Bob leads and not Tom is down",
            "S2 leads and not S1 is down",
        ),
        (PEOPLE, "Bob is Tom at Olivia", "Bob is Tom at S3"),
        (
            PEOPLE,
            "entry owner=Bob at Bob, for 2 s",
            "entry owner=Bob at S2, for 2 s",
        ),
        (PEOPLE, "voters Tom,Bob", "voters 1,2"),
        (PEOPLE, "Bob votes for Tom", "S2 votes for S1"),
        (LETTERS, "a leader and a leads", "a leader and S1 leads"),
        (NUMBERS, "2 leaders and term 1 at 1", "2 leaders and term 1 at S1"),
    ] {
        assert_eq!(
            parse_until(to_server_names(custom_names), text),
            parse_until(ServerNames::default(), equivalent_text),
            "{text}"
        );
    }
}

#[test]
fn formatted_commands_use_custom_names_and_parse_back() {
    let lines = [
        "elect 1",
        "cut 1-2",
        "reconfigure 1,2 + 3",
        "remove 2 via 3",
        "write 2 x=S1",
        "disk 2 5..9",
    ];
    for custom_names in [PEOPLE, NUMBERS, LETTERS, DASHED, ["S0", "S1", "S2"]] {
        let mut cluster = new_cluster(to_server_names(custom_names));
        for line in lines {
            let commands = parse_with_default_names(line);
            let formatted_line = cluster.format_command_line(&commands[0]);
            assert_eq!(
                cluster.parse_command_line(&formatted_line),
                Ok(commands),
                "{formatted_line}"
            );
        }
    }

    // The receiver is renamed, but the `S1` in the value is not.
    let commands = parse_with_default_names("write 2 x=S1");
    let mut cluster = new_cluster(to_server_names(PEOPLE));
    assert_eq!(cluster.format_command_line(&commands[0]), "write Bob x=S1");
}
