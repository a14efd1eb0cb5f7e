//! Typical mistakes of students, each as a small change of `tests/lab/raft.py`.

const FIGURE_8: &str = "an entry of an earlier term is committed by counting";

pub struct Mistake {
    pub name: &'static str,
    /// The stage that must find it.
    pub stage: &'static str,
    /// A run that finds it: the number of the stage's test from 0, and the seed.
    pub run: (usize, u64),
    /// Parts of the solution, and what replaces them.
    pub changes: &'static [(&'static str, &'static str)],
}

/// Students often replicate without an entry at the beginning of a term. Some mistakes show only then.
pub const NO_FIRST_ENTRY: (&str, &str) = ("        self.append(None)\n", "        self.replicate()\n");

pub const MISTAKES: &[Mistake] = &[
    Mistake {
        name: "votedFor is not reset in a new term",
        stage: "1",
        run: (2, 1),
        changes: &[("            self.votedFor = None\n", "")],
    },
    Mistake {
        name: "votedFor is not restored after a crash",
        stage: "1",
        run: (3, 1),
        changes: &[("self.votedFor = saved[\"votedFor\"]", "self.votedFor = None")],
    },
    Mistake {
        name: "the majority is that of the other servers",
        stage: "2",
        run: (3, 1),
        changes: &[("2 * count > len(self.others) + 1", "2 * count > len(self.others)")],
    },
    Mistake {
        name: "a higher term in a response is ignored",
        stage: "3",
        run: (2, 1),
        changes: &[(
            "if message[\"term\"] > self.currentTerm:",
            "if message[\"term\"] > self.currentTerm and \"request_id\" in event:",
        )],
    },
    Mistake {
        name: "a refused vote restarts the election timer",
        stage: "3",
        run: (4, 1),
        changes: &[(
            "        is_free = self.votedFor in (None, candidate)\n",
            "        is_free = self.votedFor in (None, candidate)\n        self.timers[\"election\"] = \"restart\"\n",
        )],
    },
    Mistake {
        name: "nextIndex never decreases",
        stage: "5",
        run: (0, 1),
        changes: &[(
            "self.nextIndex[follower] = max(self.matchIndex[follower] + 1, min(conflict, previous), 1)",
            "pass",
        )],
    },
    Mistake {
        name: "entries with a conflicting term are kept",
        stage: "5",
        run: (1, 1),
        changes: &[(
            "                del self.log[self.place(index):]\n",
            "                pass\n",
        )],
    },
    Mistake {
        name: "every AppendEntries truncates the log",
        stage: "5",
        run: (1, 1),
        changes: &[(
            "        # Only a conflict deletes entries, because requests can be old.\n",
            "        del self.log[self.place(previous + 1):]\n",
        )],
    },
    Mistake {
        name: "the server responds before it has saved",
        stage: "6",
        run: (0, 1),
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
        run: (0, 1),
        changes: &[(" and is_up_to_date\n", "\n")],
    },
    Mistake {
        name: "commitIndex goes beyond the last new entry",
        stage: "7",
        run: (1, 1),
        changes: &[(
            "min(request[\"leaderCommit\"], last_new)",
            "min(request[\"leaderCommit\"], self.last_index())",
        )],
    },
    Mistake {
        name: FIGURE_8,
        stage: "7",
        run: (2, 1),
        changes: &[
            ("self.term_at(index) == self.currentTerm and ", ""),
            NO_FIRST_ENTRY,
        ],
    },
    Mistake {
        name: "a snapshot does not replace a conflicting log",
        stage: "8",
        run: (1, 1),
        changes: &[(
            "                    self.log = []\n",
            "                    return\n",
        )],
    },
    Mistake {
        name: "a vote of an earlier term counts",
        stage: "2",
        run: (4, 1),
        changes: &[(
            "self.role == \"candidate\" and request[\"term\"] == self.currentTerm and",
            "self.role == \"candidate\" and",
        )],
    },
    Mistake {
        name: "a vote counts twice",
        stage: "2",
        run: (5, 1),
        changes: &[(
            "self.votes.add(voter)",
            "self.votes.add((voter, len(self.votes)))",
        )],
    },
    Mistake {
        name: "a granted vote does not restart the election timer",
        stage: "3",
        run: (5, 1),
        changes: &[(
            "            self.must_save = True\n            self.timers[\"election\"] = \"restart\"\n        self.respond(candidate",
            "            self.must_save = True\n        self.respond(candidate",
        )],
    },
    Mistake {
        name: "a candidate ignores the leader of its term",
        stage: "3",
        run: (6, 1),
        changes: &[(
            "        self.step_down(request[\"term\"])\n        self.timers[\"election\"] = \"restart\"\n        previous",
            "        self.timers[\"election\"] = \"restart\"\n        previous",
        )],
    },
    Mistake {
        name: "a candidate of an earlier term gets a vote",
        stage: "3",
        run: (7, 1),
        changes: &[(
            "granted = request[\"term\"] == self.currentTerm and ",
            "granted = ",
        )],
    },
    Mistake {
        name: "two of four copies commit",
        stage: "4",
        run: (2, 1),
        changes: &[("self.is_majority(copies)", "2 * copies >= len(self.others) + 1")],
    },
    Mistake {
        name: "a follower accepts commands",
        stage: "4",
        run: (4, 1),
        changes: &[(
            "        if self.role == \"leader\":\n            self.accepted",
            "        if self.role != \"leader\":\n            self.log.append({\"term\": self.currentTerm, \"command\": command})\n            self.must_save = True\n        else:\n            self.accepted",
        )],
    },
    Mistake {
        name: "matchIndex survives an election",
        stage: "5",
        run: (3, 1),
        changes: &[(
            "{server: 0 for server in self.others}",
            "{server: self.matchIndex.get(server, 0) for server in self.others}",
        )],
    },
    Mistake {
        name: "a response of an earlier term counts",
        stage: "5",
        run: (4, 1),
        changes: &[(
            "        if self.role != \"leader\" or request[\"term\"] != self.currentTerm:\n",
            "        if self.role != \"leader\":\n",
        )],
    },
    Mistake {
        name: "a leader does not save its own entry",
        stage: "6",
        run: (0, 1),
        changes: &[(
            "\"command\": command})\n        self.must_save = True\n",
            "\"command\": command})\n",
        )],
    },
    Mistake {
        name: "a candidate does not save its vote",
        stage: "6",
        run: (0, 1),
        changes: &[(
            "        self.votes = {self.id}\n        self.must_save = True\n",
            "        self.votes = {self.id}\n",
        )],
    },
    Mistake {
        name: "the longer log wins",
        stage: "7",
        run: (2, 1),
        changes: &[(
            "(request[\"lastLogTerm\"], request[\"lastLogIndex\"]) >= own",
            "request[\"lastLogIndex\"] >= own[1]",
        )],
    },
    Mistake {
        name: "a snapshot discards the entries after it",
        stage: "8",
        run: (4, 1),
        changes: &[(
            "                if index > self.last_index() or self.term_at(index) != term:\n",
            "                if True:\n",
        )],
    },
    Mistake {
        name: "a snapshot keeps conflicting entries",
        stage: "8",
        run: (3, 1),
        changes: &[(
            "if index > self.last_index() or self.term_at(index) != term:",
            "if index > self.last_index():",
        )],
    },
    Mistake {
        name: "a snapshot of an earlier term is installed",
        stage: "8",
        run: (6, 1),
        changes: &[(
            "    def on_InstallSnapshot(self, leader, request_id, request):\n        if request[\"term\"] == self.currentTerm:",
            "    def on_InstallSnapshot(self, leader, request_id, request):\n        if True:",
        )],
    },
    Mistake {
        name: "an old snapshot is installed",
        stage: "8",
        run: (5, 1),
        changes: &[(
            "            if index > self.commitIndex:\n",
            "            if True:\n",
        )],
    },
    Mistake {
        name: "the repeated request of the chosen candidate is refused",
        stage: "1",
        run: (0, 1),
        changes: &[("self.votedFor in (None, candidate)", "self.votedFor is None")],
    },
    Mistake {
        name: "entries of an earlier term restart the election timer",
        stage: "3",
        run: (3, 1),
        changes: &[(
            ON_ENTRIES,
            "    def on_AppendEntries(self, leader, request_id, request):\n        self.timers[\"election\"] = \"restart\"\n",
        )],
    },
    Mistake {
        name: "only accepted entries restart the election timer",
        stage: "5",
        run: (5, 1),
        changes: &[
            (
                "        self.timers[\"election\"] = \"restart\"\n        previous, entries",
                "        previous, entries",
            ),
            (
                "        last_new = ",
                "        self.timers[\"election\"] = \"restart\"\n        last_new = ",
            ),
        ],
    },
    Mistake {
        name: "a refusal counts as a vote",
        stage: "2",
        run: (6, 1),
        changes: &[(" and response[\"voteGranted\"]:", ":")],
    },
    Mistake {
        name: "the votes of the last election are kept",
        stage: "2",
        run: (7, 1),
        changes: &[("self.votes = {self.id}", "self.votes.add(self.id)")],
    },
    Mistake {
        name: "a response restarts the election timer",
        stage: "3",
        run: (7, 1),
        changes: &[(
            "        handle = getattr",
            "        if \"request_id\" not in event and self.role != \"leader\": self.timers[\"election\"] = \"restart\"\n        handle = getattr",
        )],
    },
    Mistake {
        name: "a candidate follows a leader of an earlier term",
        stage: "3",
        run: (8, 1),
        changes: &[(
            "        if request[\"term\"] < self.currentTerm:\n",
            "        if self.role == \"candidate\": self.role = \"follower\"\n        if request[\"term\"] < self.currentTerm:\n",
        )],
    },
    Mistake {
        name: "the election timer does not run after a crash",
        stage: "3",
        run: (9, 1),
        changes: &[(
            "            server.timers[\"election\"] = \"restart\"\n",
            "            if not event[\"saved\"]: server.timers[\"election\"] = \"restart\"\n",
        )],
    },
    Mistake {
        name: "a command restarts the election timer",
        stage: "4",
        run: (4, 1),
        changes: &[(
            "    def on_propose(self, command):\n",
            "    def on_propose(self, command):\n        if self.role != \"leader\": self.timers[\"election\"] = \"restart\"\n",
        )],
    },
    Mistake {
        name: "a candidate accepts commands",
        stage: "4",
        run: (5, 1),
        changes: &[(
            "        if self.role == \"leader\":\n            self.accepted",
            "        if self.role == \"candidate\":\n            self.log.append({\"term\": self.currentTerm, \"command\": command})\n            self.must_save = True\n        if self.role == \"leader\":\n            self.accepted",
        )],
    },
    Mistake {
        name: "the leader does not count its own log",
        stage: "4",
        run: (6, 1),
        changes: &[("copies = 1 + sum", "copies = sum")],
    },
    Mistake {
        name: "only an equal matchIndex counts",
        stage: "4",
        run: (6, 1),
        changes: &[("matched >= index", "matched == index")],
    },
    Mistake {
        name: "only heartbeats restart the election timer",
        stage: "4",
        run: (7, 1),
        changes: &[(
            "        self.timers[\"election\"] = \"restart\"\n        previous, entries",
            "        if not request[\"entries\"]: self.timers[\"election\"] = \"restart\"\n        previous, entries",
        )],
    },
    Mistake {
        name: "prevLogTerm is not compared",
        stage: "5",
        run: (6, 1),
        changes: &[(
            "elif self.term_at(previous) != request[\"prevLogTerm\"]:",
            "elif False:",
        )],
    },
    Mistake {
        name: "a heartbeat is not compared with the log",
        stage: "5",
        run: (6, 1),
        changes: &[
            (
                "elif self.term_at(previous) != request[\"prevLogTerm\"]:",
                "elif entries and self.term_at(previous) != request[\"prevLogTerm\"]:",
            ),
            NO_FIRST_ENTRY,
        ],
    },
    Mistake {
        name: "the log is saved only if its length changes",
        stage: "6",
        run: (6, 1),
        changes: &[
            (
                "        self.must_save = False\n",
                "        self.must_save = False\n        self.length = len(self.log)\n",
            ),
            (
                "        if self.must_save:\n",
                "        if self.must_save or self.length != len(self.log):\n",
            ),
            (
                "entry[\"command\"]})\n                self.must_save = True\n",
                "entry[\"command\"]})\n",
            ),
        ],
    },
    Mistake {
        name: "a new term is not saved",
        stage: "6",
        run: (4, 1),
        changes: &[(
            "            self.votedFor = None\n            self.must_save = True\n",
            "            self.votedFor = None\n",
        )],
    },
    Mistake {
        name: "a vote is saved only with a new term",
        stage: "6",
        run: (5, 1),
        changes: &[(
            "            self.votedFor = candidate\n            self.must_save = True\n",
            "            self.votedFor = candidate\n",
        )],
    },
];

const ON_ENTRIES: &str = "    def on_AppendEntries(self, leader, request_id, request):\n";

const SOLUTION: &str = include_str!("raft.py");

pub fn changed(changes: &[(&str, &str)]) -> String {
    changes.iter().fold(SOLUTION.to_owned(), |text, (right, wrong)| {
        assert_eq!(text.matches(right).count(), 1, "{right}");
        text.replace(right, wrong)
    })
}
