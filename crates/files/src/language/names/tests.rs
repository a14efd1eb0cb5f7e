use raft_simulator::playground::Command;

use super::*;
use crate::language::{ParseContext, WaitCommand, commands_of};
use crate::rehearsal::Rehearsal;
use crate::save;

const PEOPLE: [&str; 3] = ["Tom", "Bob", "Olivia"];
const NUMBERS: [&str; 3] = ["0", "1", "2"];
const LETTERS: [&str; 3] = ["(a)", "(b)", "(c)"];
const DASHED: [&str; 3] = ["node-0", "node-1", "node_2"];

fn names(names: [&str; 3]) -> ServerNames {
    ServerNames::try_from(names.map(str::to_owned).to_vec()).unwrap()
}

fn cluster(names: ServerNames) -> Rehearsal {
    let save = save::parse("(nodes: 3)", "new").unwrap();
    Rehearsal::of(&save).unwrap().named(names)
}

fn usual(line: &str) -> Vec<Command> {
    cluster(ServerNames::default()).read(line).unwrap()
}

fn typed_on_screen(own: [&str; 3], line: &str) -> Result<Vec<Command>, String> {
    let own = names(own);
    let names = ServerNameResolver::on_screen(&own);
    cluster(ServerNames::default())
        .with_cluster(|context| commands_of(line, &ParseContext { names, ..*context }))
}

#[test]
fn each_form_of_a_name_means_its_server_and_users_text_stays() {
    for (own, line, meaning) in [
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
        assert_eq!(cluster(names(own)).read(line), Ok(usual(meaning)), "{line}");
        assert_eq!(typed_on_screen(own, line), Ok(usual(meaning)), "{line}");
    }
}

#[test]
fn numbered_rows_keep_their_released_meaning_in_files_and_on_the_screen() {
    for (line, in_file, on_screen) in [
        ("elect 1", "elect 2", "elect 1"),
        ("elect S1", "elect 1", "elect 2"),
    ] {
        assert_eq!(cluster(names(NUMBERS)).read(line), Ok(usual(in_file)));
        assert_eq!(typed_on_screen(NUMBERS, line), Ok(usual(on_screen)));
    }
}

#[test]
fn errors_use_the_names() {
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
        assert_eq!(typed_on_screen(PEOPLE, line), Err(error.to_owned()));
    }
}

#[test]
fn a_condition_has_names_only_where_it_has_servers() {
    let watched = |names: ServerNames, text: &str| {
        cluster(names).with_cluster(|context| {
            let wait = WaitCommand::until(text, context).expect(text);
            assert!(wait.spelled(context).is_some(), "{text}");
            wait
        })
    };

    for (own, text, meaning) in [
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
        (NUMBERS, "2 leaders and term 1 at 1", "2 leaders and term 1 at S2"),
    ] {
        assert_eq!(
            watched(names(own), text),
            watched(ServerNames::default(), meaning),
            "{text}"
        );
    }
}

#[test]
fn a_spelled_command_has_the_names_and_reads_back() {
    let lines = [
        "elect 1",
        "cut 1-2",
        "reconfigure 1,2 + 3",
        "remove 2 via 3",
        "write 2 x=S1",
        "disk 2 5..9",
    ];
    for own in [PEOPLE, NUMBERS, LETTERS, DASHED, ["S0", "S1", "S2"]] {
        let mut cluster = cluster(names(own));
        for line in lines {
            let spelled = cluster.spell(&usual(line)[0]);
            assert_eq!(cluster.read(&spelled), Ok(usual(line)), "{spelled}");
        }
    }
    assert_eq!(
        cluster(names(PEOPLE)).spell(&usual("write 2 x=S1")[0]),
        "write Bob x=S1"
    );
}
