//! Typical mistakes of students, each as a small change of `tests/lab/raft.py`. The stage of the lab
//! that teaches the rule must find it.

use std::path::Path;
use std::process::Command as Process;
use std::time::Instant;

use crate::common::tools::{lacks_python, python};
use raft_play::playground::Command;
use raft_play::save::script::Script;

/// Maximum number of commands that show a mistake, without those that change settings.
const STEPS: usize = 15;
/// The same for Figure 8 of the paper, which needs four crashes and three elections.
const STEPS_OF_FIGURE_8: usize = 17;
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
fn report(folder: &Path, program: &str, stage: &str) -> serde_json::Value {
    std::fs::write(folder.join("raft.py"), program).expect("the folder can be written");
    let mut lab = Process::new(env!("CARGO_BIN_EXE_raft-play"));
    lab.args(["lab", stage, "--format", "json", "--", python(), "raft.py"]);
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

#[test]
fn the_lab_finds_typical_mistakes() {
    if lacks_python() {
        return;
    }
    let mut times = Vec::new();
    for mistake in MISTAKES {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let begun = Instant::now();
        let report = report(folder.path(), &changed(mistake.changes), mistake.stage);
        let time = begun.elapsed();
        assert_eq!(report["passed"], false, "{}", mistake.name);
        let commands = folder.path().join(report["commands"].as_str().expect("a path"));
        let script = Script::read(&commands).expect("a valid script");
        let steps = script.commands.iter().filter(|timed| !is_setting(&timed.command));
        let steps = steps.count();
        let most = if mistake.name == FIGURE_8 {
            STEPS_OF_FIGURE_8
        } else {
            STEPS
        };
        assert!(steps <= most, "{}: {steps}", mistake.name);
        println!(
            "{:>5.1} s  {}: {}",
            time.as_secs_f64(),
            mistake.name,
            report["mistake"]
        );
        times.push(time);
    }
    times.sort();
    println!("median {:.1} s", times[times.len() / 2].as_secs_f64());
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
            let report = report(folder.path(), &program, stage);
            assert_eq!(report["passed"], true, "stage {stage}: {report}");
        }
    }
}
