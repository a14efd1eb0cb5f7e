//! All conditions and commands with examples, for people who write scenes, tasks and experiments.

use std::fmt::Write as _;

use crate::language::verbs;
use crate::lesson::CommandKind;

/// An example of each condition, and when it is met.
pub const CONDITIONS: &[(&str, &str)] = &[
    ("a leader", "at least one server leads"),
    (
        "a new leader",
        "a server leads a later term than when the waiting began",
    ),
    ("no leader", "no server leads"),
    ("2 leaders", "exactly two servers lead"),
    ("no leader for 2 s", "during the whole time; also in ms"),
    (
        "no leader for 2 s while 3 of 5 are up",
        "and at least three of the five servers run",
    ),
    ("S3 leads", "S3 is a leader"),
    ("S3 leads term 4", "S3 is the leader of term 4"),
    ("a leader before term 4", "a server leads an earlier term"),
    ("a candidate", "a server campaigns, and has sent its requests"),
    (
        "2 candidates",
        "at least two running servers are candidates in one term",
    ),
    ("S2 is a follower", "also a candidate, the leader"),
    ("S1 has 2 votes", "or more, with its own"),
    ("S2 votes", "S2 grants its next vote; also: S2 votes for S1"),
    ("S2 refuses", "S2 refuses its next vote or entries"),
    ("S2 accepts", "S2 accepts its next entries or heartbeat"),
    ("S1 sends to S2", "a message is on its way"),
    ("term 4", "some server has reached term 4"),
    ("term 4 at S3", "S3 has reached term 4"),
    ("time 250 ms", "the clock of the simulation has reached this time"),
    (
        "entry x=4 committed",
        "a running server knows that this entry is committed",
    ),
    ("entry x=4 at S3", "the entry is in S3's log"),
    (
        "entry x=1 everywhere",
        "the entry is in the log of each running server",
    ),
    ("entry x=4 nowhere", "the entry is in no log"),
    (
        "index 3 committed",
        "a running server knows that; also: entry 3 committed",
    ),
    (
        "index 3 at S2",
        "S2 has stored the leader's entry; also: entry 3 at S2",
    ),
    (
        "all is committed",
        "the latest leader has committed its whole log",
    ),
    ("commit 3 at S2", "the commit index of S2 is at least 3"),
    ("logs match", "all running servers have the same log"),
    ("S2 matches S1", "both have the same log; also: S2 catches up"),
    ("x is 4 at S3", "the state machine of S3 contains this value"),
    ("all are up", "every server runs"),
    ("S3 is up", "S3 runs; also down, frozen"),
    (
        "the leader is down",
        "the leader of the highest term so far; also up, frozen",
    ),
    ("snapshot at S3", "S3 has a snapshot"),
    (
        "voters 1,2,3",
        "the configuration has exactly these voters, and is not joint",
    ),
    ("violation LeaderCompleteness", "this guarantee was violated"),
    ("no violation", "no guarantee was violated"),
    (
        "you crash",
        "this was done since the note, the block or the task began",
    ),
];

/// How conditions are combined.
pub const COMBINED: &[(&str, &str)] = &[
    ("a leader and S3 is down", "both are met at the same time"),
    ("S1 leads or S2 leads", "at least one is met"),
    ("not S3 leads", "it is not met"),
    (
        "S3 leads earlier",
        "it is met now, or was earlier in this wait or task",
    ),
    (
        "S3 leads for the first time",
        "it is met now, but not earlier in this wait or task",
    ),
    (
        "S1 leads and S2 is up or term 9",
        "`and` comes before `or`: (S1 leads and S2 is up) or term 9",
    ),
    (
        "no leader and S3 is down, for 2 s",
        "all of it is met during the whole time",
    ),
    (
        "term 4, when S3 deposes the leader",
        "it is met when the leader steps down for a term whose only candidate is S3",
    ),
];

/// An example of each command, in the spelling that the program writes.
pub const COMMANDS: &[(&str, &str)] = &[
    (
        "Propose(command: \"x=1\")",
        "a client proposes a command to the leader; `to: 3` names a server",
    ),
    (
        "Workload((per_second: 10))",
        "clients send requests all the time; `Workload(None)` stops them",
    ),
    ("Retry()", "the last client repeats its command"),
    ("OpenSession()", "a client opens a session"),
    (
        "ProposeIn(session: 4, command: \"x=1\")",
        "a command in the session that entry 4 opened",
    ),
    ("CloseSession(session: 4)", "the client closes it"),
    (
        "Read(query: \"get x\")",
        "a client reads; `way` can also be `Lease` or `Log`",
    ),
    (
        "Read(at: 3, query: \"get x\", way: Local)",
        "S3 answers from its own state",
    ),
    (
        "Crash(3)",
        "the process of S3 stops; `Crash(leader)` names the leader",
    ),
    ("CutPower(3)", "and everything that was not synced is lost"),
    ("Tear(3)", "the power fails in the middle of a write"),
    ("Restart(3)", "S3 starts again from its disk"),
    ("ReplaceDisk(node: 3)", "S3 loses its disk, as after `wipe 3`"),
    ("Freeze(3)", "S3 does nothing, and forgets nothing"),
    ("Thaw(3)", "S3 continues"),
    ("FireTimer(3)", "S3's timer expires now"),
    (
        "TieTimers([1, 2])",
        "these election timers expire now, together; `TieTimers([])` means all",
    ),
    ("SpreadTimers", "the election timers expire at different times"),
    ("FinishWrite(3)", "S3's disk completes its write now"),
    ("FinishSnapshot(3)", "S3 completes its snapshot now"),
    ("GossipNow(3)", "S3 tells its addresses to another server now"),
    (
        "Partition([[1, 2], [3, 4, 5]])",
        "servers reach only their own group",
    ),
    ("Cut(from: 1, to: 4)", "the link is cut in both directions"),
    (
        "CutOneWay(from: 1, to: 4)",
        "only messages from S1 to S4 are lost",
    ),
    ("CutOnly([(1, 4)])", "the same, and all other links are restored"),
    ("LoseRoute(at: 1, of: 4)", "S1 forgets the address of S4"),
    ("Heal", "all cut links are restored"),
    ("Restore(from: 1, to: 4)", "this link works again"),
    ("RestoreOneWay(from: 1, to: 4)", "in this direction"),
    (
        "Drop(17)",
        "message 17 is lost; `m` on the screen shows the numbers",
    ),
    ("Hold(17)", "the message waits"),
    ("Release(17)", "the message travels on"),
    ("Deliver(17)", "the message arrives now"),
    ("Duplicate(17)", "the message arrives twice"),
    ("Join", "a new server joins as a learner"),
    ("JoinVia(2)", "the same, but it knows only the address of S2"),
    ("Promote(6)", "a learner becomes a voter"),
    ("ForcePromote(6)", "even if it is down or far behind"),
    ("Demote(3)", "a voter becomes a learner"),
    ("Remove(3)", "S3 leaves the cluster"),
    (
        "Reconfigure(voters: [1, 4, 5])",
        "all changes at once, with joint consensus",
    ),
    (
        "ForceReconfigure(voters: [1, 4, 5])",
        "even if a new voter is down or far behind",
    ),
    (
        "Via(node: 2, command: Remove(3))",
        "a change of the configuration that S2 forwards",
    ),
    ("Transfer(4)", "the leader asks S4 to take over"),
    ("Snapshot(3)", "S3 takes a snapshot"),
    (
        "Compact(entries: 8)",
        "every server takes a snapshot after eight entries",
    ),
    (
        "Break(UpToDateCheck)",
        "a rule of Raft is broken; `rules` must permit it",
    ),
    ("Keep(UpToDateCheck)", "the rule is kept again"),
    (
        "Link(settings: (latency: (20000, 30000), loss_ppm: 100000))",
        "20 to 30 ms, and 10 % lost; `from` and `to` name a link",
    ),
    (
        "Disk(settings: (latency: (5000, 10000)))",
        "a write takes 5 to 10 ms; `node` names a server",
    ),
    (
        "DiskFault(node: 3, fault: SyncsFail)",
        "S3's disk fails; also `Full(100)` and `Repaired`",
    ),
    ("Drift(node: 3, ppm: 50000)", "S3's clock is 5 % fast"),
    ("PreVote(On)", "PreVote is used"),
    ("CheckQuorum(On)", "CheckQuorum is used"),
    ("Lease(On)", "leaders answer reads with a lease"),
    (
        "ServerTimeout(node: 3, min_ms: 100, max_ms: 120)",
        "the range of S3's election timeouts",
    ),
    (
        "ElectionTimeout(min_ms: 150, max_ms: 300)",
        "the range of the election timeouts",
    ),
    ("Heartbeat(every_ms: 50)", "the time between two heartbeats"),
    ("Batch(entries: 1)", "the largest number of entries in a message"),
    (
        "UncommittedLimit(bytes: 64)",
        "a leader with more refuses commands",
    ),
    ("Chunk(bytes: 8)", "the largest chunk of a snapshot in a message"),
    (
        "AutoPromote(On)",
        "learners become voters when they have caught up",
    ),
    ("Reroute(On)", "followers forward requests to the leader"),
    ("Gossip(On)", "servers tell each other their addresses"),
    ("Readdress(3)", "S3 gets a new address"),
    (
        "Manual(On)",
        "time stands still, and only commands execute events",
    ),
];

/// Returns the reference text that lists all conditions and commands, with examples.
pub fn words() -> String {
    let mut text = "Conditions, for `until` and for the goals of tasks:\n\n".to_owned();
    write_example_table(&mut text, CONDITIONS);

    text += "\nCombined:\n\n";
    write_example_table(&mut text, COMBINED);

    text += "\nCommands, for lectures and for `do` in other files. Each heading is a word for `permit` in tasks, and for\n\
             conditions such as `you crash`. Any command below it can be that word, too:\n";
    write_verbs_by_kind(&mut text);

    text += "\nThe program writes commands in this spelling, which is valid, too:\n\n";
    for (example, _) in COMMANDS {
        let _ = writeln!(text, "  {example}");
    }
    text
}

/// Appends a line for each example and its meaning, in two aligned columns.
fn write_example_table(text: &mut String, rows: &[(&str, &str)]) {
    let width = rows.iter().map(|(example, _)| example.len()).max().unwrap_or(0);
    for (example, meaning) in rows {
        let _ = writeln!(text, "  {example:<width$}  {meaning}");
    }
}

/// Appends the usage and description of each verb, grouped under the `permit` word of its kind.
fn write_verbs_by_kind(text: &mut String) {
    let usage_width = verbs().map(|verb| verb.usage.len()).max().unwrap_or(0);
    for kind in CommandKind::ALL {
        // The heading has the kind's main verb, and the kind's name if that differs.
        let main_verb = kind.typical_verb();
        if main_verb == kind.word() {
            let _ = writeln!(text, "\n  {main_verb}");
        } else {
            let _ = writeln!(text, "\n  {main_verb}, or {kind}");
        }

        if let Some(usage) = kind.usage_of_form() {
            let _ = writeln!(text, "    {usage}");
        }
        for verb in verbs().filter(|verb| verb.kind == *kind) {
            let _ = write!(text, "    {:<usage_width$}  {}", verb.usage, verb.description);
            if verb.example != verb.usage {
                let _ = write!(text, ": {}", verb.example);
            }
            text.push('\n');
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use raft_simulator::playground::Command;

    use super::*;
    use crate::lesson::Condition;

    fn parse_command_kind(example: &str) -> Option<CommandKind> {
        let command: Command = crate::save::ron_options().from_str(example).ok()?;
        Some(CommandKind::of(&command))
    }

    #[test]
    fn examples_parse_and_cover_every_command_kind() {
        for (example, _) in CONDITIONS.iter().chain(COMBINED) {
            let condition: Condition = example.parse().unwrap_or_else(|error| panic!("{error}"));
            assert_eq!(condition.to_string(), *example);
        }
        for (example, _) in COMMANDS {
            assert!(parse_command_kind(example).is_some(), "{example}");
        }
        for kind in CommandKind::ALL {
            assert!(
                COMMANDS
                    .iter()
                    .any(|(example, _)| parse_command_kind(example) == Some(*kind)),
                "{kind}"
            );
        }
    }

    #[test]
    fn every_command_has_an_example() {
        // The error for an unknown variant lists the names of all commands.
        let error = crate::save::ron_options()
            .from_str::<Command>("Nothing")
            .unwrap_err();
        let ron::Error::NoSuchEnumVariant { expected, .. } = error.code else {
            panic!("{error}")
        };

        let examples: BTreeSet<&str> = COMMANDS
            .iter()
            .filter_map(|(example, _)| example.split('(').next())
            .collect();

        // Old aliases are accepted, but not documented.
        let aliases = ["Load", "Mend", "MendOneWay"];
        let names = expected.iter().copied();
        let names: BTreeSet<&str> = names.filter(|name| !aliases.contains(name)).collect();
        assert_eq!(examples, names);
    }
}
