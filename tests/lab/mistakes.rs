//! Typical mistakes of students, each as a small change of `tests/lab/raft.py`. The stage of the lab
//! that teaches the rule must find it.

use std::path::Path;
use std::process::Command as Process;

use crate::common::program::{folder_with, run};
use crate::common::tools::{lacks_python, python};
use raft_play::playground::Command;
use raft_play::save::script::Script;

/// Maximum number of commands that show a mistake, without those that change settings.
const STEPS: usize = 24;
const FIGURE_8: &str = "an entry of an earlier term is committed by counting";

struct Mistake {
    name: &'static str,
    /// The stage that must find it.
    stage: &'static str,
    /// Parts of the solution, and what replaces them.
    changes: &'static [(&'static str, &'static str)],
}

/// Students often replicate without an entry at the beginning of a term. Some mistakes show only then.
const NO_FIRST_ENTRY: (&str, &str) = ("        self.append(None)\n", "        self.replicate()\n");

const MISTAKES: &[Mistake] = &[
    Mistake {
        name: "votedFor is not reset in a new term",
        stage: "1",
        changes: &[("            self.votedFor = None\n", "")],
    },
    Mistake {
        name: "votedFor is not restored after a crash",
        stage: "1",
        changes: &[("self.votedFor = saved[\"votedFor\"]", "self.votedFor = None")],
    },
    Mistake {
        name: "the majority is that of the other servers",
        stage: "2",
        changes: &[("2 * count > len(self.others) + 1", "2 * count > len(self.others)")],
    },
    Mistake {
        name: "a higher term in a response is ignored",
        stage: "3",
        changes: &[(
            "if message[\"term\"] > self.currentTerm:",
            "if message[\"term\"] > self.currentTerm and \"request_id\" in event:",
        )],
    },
    Mistake {
        name: "a refused vote restarts the election timer",
        stage: "3",
        changes: &[(
            "        is_free = self.votedFor in (None, candidate)\n",
            "        is_free = self.votedFor in (None, candidate)\n        self.timers[\"election\"] = \"restart\"\n",
        )],
    },
    Mistake {
        name: "nextIndex never decreases",
        stage: "5",
        changes: &[(
            "self.nextIndex[follower] = max(self.matchIndex[follower] + 1, min(conflict, previous), 1)",
            "pass",
        )],
    },
    Mistake {
        name: "entries with a conflicting term are kept",
        stage: "5",
        changes: &[(
            "                del self.log[self.place(index):]\n",
            "                pass\n",
        )],
    },
    Mistake {
        name: "every AppendEntries truncates the log",
        stage: "5",
        changes: &[(
            "        # Only a conflict deletes entries, because requests can be old.\n",
            "        del self.log[self.place(previous + 1):]\n",
        )],
    },
    Mistake {
        name: "the server responds before it has saved",
        stage: "6",
        // It saves only when it has nothing to send.
        changes: &[
            (
                "        if self.must_save:\n",
                "        if self.must_save and not self.send:\n",
            ),
            (
                "        self.must_save = False\n",
                "        self.must_save = getattr(self, \"must_save\", False)\n",
            ),
        ],
    },
    Mistake {
        name: "a vote does not depend on the candidate's log",
        stage: "7",
        changes: &[(" and is_up_to_date\n", "\n")],
    },
    Mistake {
        name: "commitIndex goes beyond the last new entry",
        stage: "7",
        changes: &[(
            "min(request[\"leaderCommit\"], last_new)",
            "min(request[\"leaderCommit\"], self.last_index())",
        )],
    },
    Mistake {
        name: FIGURE_8,
        stage: "7",
        changes: &[
            ("self.term_at(index) == self.currentTerm and ", ""),
            NO_FIRST_ENTRY,
        ],
    },
    Mistake {
        name: "a snapshot does not replace a conflicting log",
        stage: "8",
        changes: &[(
            "                    self.log = []\n",
            "                    return\n",
        )],
    },
    Mistake {
        name: "a vote of an earlier term counts",
        stage: "2",
        changes: &[(
            "self.role == \"candidate\" and request[\"term\"] == self.currentTerm and",
            "self.role == \"candidate\" and",
        )],
    },
    Mistake {
        name: "a vote counts twice",
        stage: "2",
        changes: &[(
            "self.votes.add(voter)",
            "self.votes.add((voter, len(self.votes)))",
        )],
    },
    Mistake {
        name: "a granted vote does not restart the election timer",
        stage: "3",
        changes: &[(
            "            self.must_save = True\n            self.timers[\"election\"] = \"restart\"\n        self.respond(candidate",
            "            self.must_save = True\n        self.respond(candidate",
        )],
    },
    Mistake {
        name: "a candidate ignores the leader of its term",
        stage: "3",
        changes: &[(
            "        self.step_down(request[\"term\"])\n        self.timers[\"election\"] = \"restart\"\n        previous",
            "        self.timers[\"election\"] = \"restart\"\n        previous",
        )],
    },
    Mistake {
        name: "a candidate of an earlier term gets a vote",
        stage: "3",
        changes: &[(
            "granted = request[\"term\"] == self.currentTerm and ",
            "granted = ",
        )],
    },
    Mistake {
        name: "two of four copies commit",
        stage: "4",
        changes: &[("self.is_majority(copies)", "2 * copies >= len(self.others) + 1")],
    },
    Mistake {
        name: "a follower accepts commands",
        stage: "4",
        changes: &[(
            "        if self.role == \"leader\":\n            self.accepted",
            "        if self.role != \"leader\":\n            self.log.append({\"term\": self.currentTerm, \"command\": command})\n            self.must_save = True\n        else:\n            self.accepted",
        )],
    },
    Mistake {
        name: "matchIndex survives an election",
        stage: "5",
        changes: &[(
            "{server: 0 for server in self.others}",
            "{server: self.matchIndex.get(server, 0) for server in self.others}",
        )],
    },
    Mistake {
        name: "a response of an earlier term counts",
        stage: "5",
        changes: &[(
            "        if self.role != \"leader\" or request[\"term\"] != self.currentTerm:\n",
            "        if self.role != \"leader\":\n",
        )],
    },
    Mistake {
        name: "a leader does not save its own entry",
        stage: "6",
        changes: &[(
            "\"command\": command})\n        self.must_save = True\n",
            "\"command\": command})\n",
        )],
    },
    Mistake {
        name: "a candidate does not save its vote",
        stage: "6",
        changes: &[(
            "        self.votes = {self.id}\n        self.must_save = True\n",
            "        self.votes = {self.id}\n",
        )],
    },
    Mistake {
        name: "the longer log wins",
        stage: "7",
        changes: &[(
            "(request[\"lastLogTerm\"], request[\"lastLogIndex\"]) >= own",
            "request[\"lastLogIndex\"] >= own[1]",
        )],
    },
    Mistake {
        name: "a snapshot discards the entries after it",
        stage: "8",
        changes: &[(
            "                if index > self.last_index() or self.term_at(index) != term:\n",
            "                if True:\n",
        )],
    },
    Mistake {
        name: "a snapshot keeps conflicting entries",
        stage: "8",
        changes: &[(
            "if index > self.last_index() or self.term_at(index) != term:",
            "if index > self.last_index():",
        )],
    },
    Mistake {
        name: "a snapshot of an earlier term is installed",
        stage: "8",
        changes: &[(
            "    def on_InstallSnapshot(self, leader, request_id, request):\n        if request[\"term\"] == self.currentTerm:",
            "    def on_InstallSnapshot(self, leader, request_id, request):\n        if True:",
        )],
    },
    Mistake {
        name: "an old snapshot is installed",
        stage: "8",
        changes: &[(
            "            if index > self.commitIndex:\n",
            "            if True:\n",
        )],
    },
];

fn solution() -> String {
    let text = std::fs::read_to_string(format!("{}/tests/lab/raft.py", env!("CARGO_MANIFEST_DIR")));
    text.expect("the solution")
}

fn changed(changes: &[(&str, &str)]) -> String {
    changes.iter().fold(solution(), |text, (right, wrong)| {
        assert_eq!(text.matches(right).count(), 1, "{right}");
        text.replace(right, wrong)
    })
}

/// Tests a program in a stage. Returns the report.
fn report(folder: &Path, program: &str, (stage, seed): (&str, u64)) -> serde_json::Value {
    std::fs::write(folder.join("raft.py"), program).expect("the folder can be written");
    let mut lab = Process::new(env!("CARGO_BIN_EXE_raft-play"));
    lab.args([
        "lab",
        stage,
        "--seed",
        &seed.to_string(),
        "--format",
        "json",
        "--",
        python(),
        "raft.py",
    ]);
    let output = lab
        .current_dir(folder)
        .output()
        .expect("the program can be started");
    let text = String::from_utf8_lossy(&output.stdout);
    serde_json::from_str(&text)
        .unwrap_or_else(|_| panic!("{text}{}", String::from_utf8_lossy(&output.stderr)))
}

/// True for commands that only set how long something takes.
fn is_setting(command: &Command) -> bool {
    matches!(
        command,
        Command::ElectionTimeout { .. }
            | Command::Heartbeat { .. }
            | Command::Link { .. }
            | Command::Disk { .. }
    )
}

fn assert_found(stages: &[&str], seed: u64) {
    if lacks_python() {
        return;
    }
    for mistake in MISTAKES.iter().filter(|mistake| stages.contains(&mistake.stage)) {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let report = report(folder.path(), &changed(mistake.changes), (mistake.stage, seed));
        assert_eq!(report["passed"], false, "{}, seed {seed}", mistake.name);
        let commands = folder.path().join(report["commands"].as_str().expect("a path"));
        let script = Script::read(&commands).expect("a valid script");
        let steps = script
            .commands
            .iter()
            .filter(|timed| !is_setting(&timed.command))
            .count();
        assert!(steps <= STEPS, "{}: {steps}", mistake.name);
        println!("{}: {}: {}", mistake.name, report["failed"], report["mistake"]);
    }
}

#[test]
fn the_lab_finds_mistakes_in_elections() {
    assert_found(&["1", "2", "3"], 7204);
}

#[test]
fn the_lab_finds_mistakes_in_logs() {
    assert_found(&["4", "5", "6"], 7204);
}

#[test]
fn the_lab_finds_mistakes_in_commitment_and_snapshots() {
    assert_found(&["7", "8"], 7204);
}

#[test]
#[ignore = "minutes; tools/long-tests ten_seeds"]
fn the_lab_finds_each_mistake_with_ten_seeds() {
    for seed in 1..=10 {
        assert_found(&["1", "2", "3", "4", "5", "6", "7", "8"], seed * 1_000);
    }
}

#[test]
fn explanations_are_true() {
    if lacks_python() {
        return;
    }
    let crash = "            self.votedFor = candidate\n";
    for (change, stage, field, words) in [
        (
            ("self.votedFor = saved[\"votedFor\"]", "self.votedFor = None"),
            "1",
            "mistake",
            "Either `save` lacks it, or `start`",
        ),
        (
            ("\"data\": data}", "\"data\": data + \"!\"}"),
            "8",
            "rule",
            "A snapshot contains",
        ),
        (
            (crash, "            1 / 0\n"),
            "1",
            "printed",
            "in on_RequestVote",
        ),
    ] {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let report = report(folder.path(), &changed(&[change]), (stage, 1));
        assert!(report[field].to_string().contains(words), "{report}");
    }
}

#[test]
fn all_stages_give_points_and_no_stage_is_an_error() {
    if lacks_python() {
        return;
    }
    let folder = folder_with(&[("raft.py", "raise SystemExit(1)")]);
    assert_eq!(run(&folder, "lab -- ./program").code, 2);
    let ran = run(&folder, &format!("lab all --format json -- {} raft.py", python()));
    let stages = ran.json();
    assert_eq!((ran.code, stages.len()), (1, 8));
    assert!(
        stages
            .iter()
            .all(|stage| stage["points"] == 0 && stage["points_possible"].as_u64() > Some(3))
    );
}

/// Freedom that the paper leaves must not fail.
#[test]
#[ignore = "minutes; cargo test --test suite -- --ignored other_styles"]
fn correct_programs_in_other_styles_pass_all_stages() {
    if lacks_python() {
        return;
    }
    let slow = [
        // It sends entries only with heartbeats, and finds the last common entry step by step.
        (
            "        self.must_save = True\n        self.replicate()\n",
            "        self.must_save = True\n",
        ),
        (
            "conflict = response.get(\"conflictIndex\") or previous",
            "conflict = previous",
        ),
        ("            self.send_entries(follower)\n", ""),
    ];
    let restarting = [
        // Like etcd, it also restarts its election timer in a new term.
        (
            "            self.currentTerm = term\n",
            "            self.currentTerm = term\n            self.timers[\"election\"] = \"restart\"\n",
        ),
        NO_FIRST_ENTRY,
    ];
    for changes in [&slow[..], &restarting[..]] {
        let program = changed(changes);
        let folder = tempfile::tempdir().expect("a temporary folder");
        for stage in ["1", "2", "3", "4", "5", "6", "7", "8"] {
            let report = report(folder.path(), &program, (stage, 1));
            assert_eq!(report["passed"], true, "stage {stage}: {report}");
        }
    }
}
