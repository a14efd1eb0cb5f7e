//! Adds our hooks to the copy of a solution. Each line keeps its number.

use std::collections::BTreeMap;
use std::path::Path;

use regex::Captures;

use super::{GoSolution, MAKE, beside, package, pattern};
use crate::golab::GoLabError;
use crate::included;

macro_rules! go {
    ($path:expr) => {
        included!("assets/golab/", $path, ".go")
    };
}

/// Our own package.
const HOOKS: [(&str, &str); 18] = [
    ("applied", go!("raftplay/applied")),
    ("delays", go!("raftplay/delays")),
    ("elections", go!("raftplay/elections")),
    ("hangs", go!("raftplay/hangs")),
    ("harms", go!("raftplay/harms")),
    ("hooks", go!("raftplay/hooks")),
    ("loops", go!("raftplay/loops")),
    ("messages", go!("raftplay/messages")),
    ("names", go!("raftplay/names")),
    ("probe", go!("raftplay/probe")),
    ("process", go!("raftplay/process")),
    ("program", go!("raftplay/program")),
    ("recognise", go!("raftplay/recognise")),
    ("rules", go!("raftplay/rules")),
    ("selftest", go!("raftplay/selftest")),
    ("stalls", go!("raftplay/stalls")),
    ("state", go!("raftplay/state")),
    ("watch", go!("raftplay/watch")),
];

/// The paths of the course's own files. Their goroutines are never delayed, and their lines explain nothing.
const OF_THE_COURSE: &str = r"(^|/)(labrpc|labgob|tester1?|kvtest1|models1?|porcupine|linearizability)/|(^|/)(config|persister|test|\w*_test|raft1/(server|proxy))\.go$";
/// The head of a loop, on a line of its own.
const LOOP: &str = r"(?m)^([ \t]*for(?: [^{}\n]*)? ?\{)([ \t]*(?://.*|\})?\r?)$";
/// The head of `Start`, if it still has one parameter and three results.
const USUAL_START: &str = r"(?m)^(func \(\w+ \*Raft\)) Start(\([^,.)]*\) *\([^,)]*,[^,)]*,[^,)]*\))";

impl GoSolution {
    fn named(&self, last: &str) -> Option<String> {
        self.packages
            .keys()
            .find(|name| Path::new(name).ends_with(last))
            .cloned()
    }

    /// Replaces the first match in a package.
    fn replace(&mut self, package: &str, find: &str, put: &str) -> Result<(), GoLabError> {
        let regex = pattern(find);
        let mut texts = self
            .packages
            .get_mut(package)
            .into_iter()
            .flat_map(BTreeMap::values_mut);
        let text = texts
            .find(|text| regex.is_match(text))
            .ok_or_else(|| GoLabError::UnknownPackage {
                package: package.to_owned(),
                pattern: find.to_owned(),
            })?;
        *text = regex.replace(text, put).into_owned();
        Ok(())
    }

    /// Adds one of our files to a package. They import from the module `lab`.
    fn glue(&mut self, package: &str, file: &str, text: &str) {
        let labrpc = self.named("labrpc").unwrap_or_default();
        let text = pattern(r#""lab/(\w+)""#).replace_all(text, |found: &Captures<'_>| {
            let name = match &found[1] {
                "tested" => &self.tested,
                "labrpc" => &labrpc,
                other => other,
            };
            format!("\"{}\"", format!("{}/{name}", self.module).trim_end_matches('/'))
        });
        let text = text.into_owned();
        self.packages
            .entry(package.to_owned())
            .or_default()
            .insert(format!("raftplay_{file}.go"), text);
    }

    /// Gives one of our files the name of a package.
    fn in_package(&self, package: &str, text: &str) -> String {
        let clause = pattern(r"(?m)^package \w+");
        let mut files: Vec<_> = self.packages[package].iter().collect();
        files.sort_by_key(|(file, _)| file.ends_with("_test.go"));

        let own = files.into_iter().find_map(|(_, text)| clause.find(text));
        let own = own.map_or("package raft", |found| found.as_str().trim_end_matches("_test"));
        text.replace("package raft", own)
    }

    /// Returns the package and the name of each file of the student. Must be called before any hook is added.
    pub(super) fn own_files(&self) -> Vec<(String, String)> {
        let of_the_course = pattern(OF_THE_COURSE);
        let all = self
            .packages
            .iter()
            .flat_map(|(package, files)| files.keys().map(|file| (package.clone(), file.clone())));
        all.filter(|(package, file)| !of_the_course.is_match(&format!("{package}/{file}")))
            .collect()
    }

    /// Lets time pass in loops that poll a variable. Go compiles an atomic load to one instruction, so no
    /// patch of its library would notice them. A loop with a counter is only named if it never ends.
    fn hook_loops(&mut self) {
        let head = pattern(LOOP);
        let hooked = |found: &Captures<'_>| {
            let hook = if found[1].contains("range ") {
                ""
            } else if found[1].contains(';') {
                " raftPlayCount();"
            } else {
                " raftPlayLoop();"
            };
            format!("{}{hook}{}", &found[1], &found[2])
        };

        for (package, file) in self.own_files() {
            if let Some(text) = self
                .packages
                .get_mut(&package)
                .and_then(|files| files.get_mut(&file))
            {
                *text = head.replace_all(text, hooked).into_owned();
            }
            self.glue(&package, "loop", &self.in_package(&package, go!("glue/loop")));
        }
    }

    fn hook_raft(&mut self, raft: &str) -> Result<(), GoLabError> {
        self.replace(raft, MAKE, "func raftPlayMake($1")?;
        self.glue(raft, "make", &self.in_package(raft, go!("glue/raft")));

        // Without this hook, the Story only lacks the line about the client.
        let start = self.replace(raft, USUAL_START, "$1 raftPlayStart$2");
        if start.is_ok() {
            self.glue(raft, "start", &self.in_package(raft, go!("glue/start")));
        }
        Ok(())
    }

    pub(super) fn add_hooks(&mut self) -> Result<(), GoLabError> {
        self.hook_loops();

        let labrpc = self.named("labrpc").ok_or(GoLabError::NoLabrpc)?;
        for method in ["Call", "DeleteServer", "Enable"] {
            self.replace(
                &labrpc,
                &format!(r"(\*ClientEnd\)|\*Network\)) {method}\("),
                &format!("$1 raftPlay{method}("),
            )?;
        }
        self.replace(&labrpc, r"\bfunction\.Call\(", "raftPlayHandle(function, ")?;
        self.glue(&labrpc, "hooks", go!("glue/labrpc"));

        let tested = self.tested.clone();
        // A package with only tests can't be imported.
        self.glue(&tested, "package", &self.in_package(&tested, "package raft\n"));
        let mut begin = self.in_package(&tested, go!("glue/begin"));
        if let Some(sockets) = self.named("sockrpc") {
            for daemon in self.join_processes(&sockets)? {
                begin = begin.replace("import (\n", &format!("import (\n\t_ \"lab/{daemon}\"\n"));
            }
        }
        if let Some(raft) = self.raft() {
            self.hook_raft(&raft)?;
        }
        self.glue(&tested, "begin_test", &begin);
        for (file, text) in HOOKS {
            self.glue("raftplay", file, text);
        }
        Ok(())
    }

    /// Makes the tester of 2026 start its servers in its own process. Returns the packages of their programs.
    fn join_processes(&mut self, sockets: &str) -> Result<Vec<String>, GoLabError> {
        let tester = Path::new(sockets)
            .parent()
            .unwrap_or(Path::new(""))
            .display()
            .to_string();
        self.replace(
            &tester,
            r#""os/exec""#,
            &format!(r#"exec "{}/raftplay""#, self.module),
        )?;
        self.packages.remove(sockets);
        self.glue(sockets, "sockets", go!("glue/sockrpc"));

        let mut daemons = Vec::new();
        for (file, text) in package(&self.root.join(beside(&tester, "main")))? {
            let name = file.trim_end_matches(".go");
            let mut texts = self.packages.values().flat_map(BTreeMap::values);
            if !name.ends_with('d') || !texts.any(|text| text.contains(&format!("{name}\""))) {
                continue;
            }

            let mut imported = Vec::new();
            let main = self.with_full_imports("main", &text, &mut imported);
            imported.into_iter().try_for_each(|name| self.add(name))?;

            let daemon = format!("raftplay{name}");
            self.glue(
                &daemon,
                "main",
                &main.replacen("package main", "package daemon", 1),
            );
            self.glue(&daemon, "hooks", &go!("glue/daemon").replace("NAME", name));
            daemons.push(daemon);
        }
        Ok(daemons)
    }
}
