//! Adds our hooks to the copy of a solution. Line numbers in the student's files don't change.

use std::path::Path;

use regex::Captures;

use super::{GoSolution, MAKE_PATTERN, read_go_package, sibling_package_path};
use crate::golab::{GoLabError, compile_regex};
use crate::included;

/// Includes the text of a Go file from `assets/golab`.
macro_rules! go {
    ($path:expr) => {
        included!("assets/golab/", $path, ".go")
    };
}

/// The name and the text of each file in our package `raftplay`.
const HOOK_FILES: [(&str, &str); 18] = [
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

/// Matches the paths of files that the course provides. Their goroutines are never delayed, and
/// explanations never point to their lines.
const COURSE_FILE_PATTERN: &str = r"(^|/)(labrpc|labgob|tester1?|kvtest1|models1?|porcupine|linearizability)/|(^|/)(config|persister|test|\w*_test|raft1/(server|proxy))\.go$";
/// Matches a line that contains only a loop header. Group 1 ends with the opening brace, and
/// group 2 is the rest of the line.
const LOOP_HEADER_PATTERN: &str = r"(?m)^([ \t]*for(?: [^{}\n]*)? ?\{)([ \t]*(?://.*|\})?\r?)$";
/// Matches the signature of `Start`, if it has the usual single parameter and three results.
const START_PATTERN: &str = r"(?m)^(func \(\w+ \*Raft\)) Start(\([^,.)]*\) *\([^,)]*,[^,)]*,[^,)]*\))";

impl GoSolution {
    /// Returns the first loaded package whose folder has the given name.
    fn find_package_by_name(&self, folder_name: &str) -> Option<String> {
        self.packages
            .keys()
            .find(|package| Path::new(package).ends_with(folder_name))
            .cloned()
    }

    /// Replaces the first match of a regex in the files of a package. Fails if nothing matches.
    fn replace_first_match(
        &mut self,
        package: &str,
        pattern: &str,
        replacement: &str,
    ) -> Result<(), GoLabError> {
        let regex = compile_regex(pattern);
        if let Some(files) = self.packages.get_mut(package)
            && let Some(text) = files.values_mut().find(|text| regex.is_match(text))
        {
            *text = regex.replace(text, replacement).into_owned();
            return Ok(());
        }

        Err(GoLabError::UnknownPackage {
            package: package.to_owned(),
            pattern: pattern.to_owned(),
        })
    }

    /// Adds one of our files to a package, as `raftplay_<file_stem>.go`.
    ///
    /// Our files import from a placeholder module `lab`. Those imports are redirected to the
    /// student's module.
    fn add_glue_file(&mut self, package: &str, file_stem: &str, text: &str) {
        let labrpc = self.find_package_by_name("labrpc").unwrap_or_default();
        let redirect_import = |captures: &Captures<'_>| {
            let imported_package = match &captures[1] {
                "tested" => &self.tested_package,
                "labrpc" => &labrpc,
                name => name,
            };
            // The path of a package at the module's root is empty.
            let import_path = format!("{}/{imported_package}", self.module_name);
            format!("\"{}\"", import_path.trim_end_matches('/'))
        };
        let text = compile_regex(r#""lab/(\w+)""#)
            .replace_all(text, redirect_import)
            .into_owned();

        let files = self.packages.entry(package.to_owned()).or_default();
        files.insert(format!("raftplay_{file_stem}.go"), text);
    }

    /// Replaces `package raft` in the text of one of our files with the clause that `package` uses.
    fn adapt_package_clause(&self, package: &str, text: &str) -> String {
        // Look at test files last, because their clause can have the suffix `_test`.
        let mut files: Vec<_> = self.packages[package].iter().collect();
        files.sort_by_key(|(file, _)| file.ends_with("_test.go"));

        let clause_regex = compile_regex(r"(?m)^package \w+");
        match files
            .into_iter()
            .find_map(|(_, source)| clause_regex.find(source))
        {
            Some(clause) => text.replace("package raft", clause.as_str().trim_end_matches("_test")),
            None => text.to_owned(),
        }
    }

    /// Returns the package and the name of each file that the student wrote. Must be called before
    /// any hook is added.
    pub(super) fn list_student_files(&self) -> Vec<(String, String)> {
        let course_file_regex = compile_regex(COURSE_FILE_PATTERN);
        let mut student_files = Vec::new();
        for (package, files) in &self.packages {
            for file in files.keys() {
                if !course_file_regex.is_match(&format!("{package}/{file}")) {
                    student_files.push((package.clone(), file.clone()));
                }
            }
        }
        student_files
    }

    /// Inserts a hook call at the start of each of the student's loops, except `range` loops.
    ///
    /// This lets virtual time pass in a loop that polls a variable. Go compiles an atomic load to
    /// one instruction, so no patch of its library could notice such a loop.
    fn add_loop_hooks(&mut self) {
        let loop_regex = compile_regex(LOOP_HEADER_PATTERN);
        let insert_hook = |captures: &Captures<'_>| {
            let header = &captures[1];
            let rest_of_line = &captures[2];
            let hook = if header.contains("range ") {
                ""
            } else if header.contains(';') {
                // A loop with a counter is only reported if it never ends.
                " raftPlayCount();"
            } else {
                " raftPlayLoop();"
            };
            format!("{header}{hook}{rest_of_line}")
        };

        for (package, file) in self.list_student_files() {
            if let Some(files) = self.packages.get_mut(&package)
                && let Some(text) = files.get_mut(&file)
            {
                *text = loop_regex.replace_all(text, insert_hook).into_owned();
            }
            let glue = self.adapt_package_clause(&package, go!("glue/loop"));
            self.add_glue_file(&package, "loop", &glue);
        }
    }

    /// Renames the student's `Make` and `Start`, and adds our wrappers under the original names.
    fn add_raft_hooks(&mut self, raft_package: &str) -> Result<(), GoLabError> {
        self.replace_first_match(raft_package, MAKE_PATTERN, "func raftPlayMake($1")?;
        let make_glue = self.adapt_package_clause(raft_package, go!("glue/raft"));
        self.add_glue_file(raft_package, "make", &make_glue);

        // This hook is optional. Without it, the Story only lacks the line about the client.
        let start_renaming = self.replace_first_match(raft_package, START_PATTERN, "$1 raftPlayStart$2");
        if start_renaming.is_ok() {
            let start_glue = self.adapt_package_clause(raft_package, go!("glue/start"));
            self.add_glue_file(raft_package, "start", &start_glue);
        }
        Ok(())
    }

    /// Routes the calls, the handlers and the network changes of `labrpc` through our wrappers.
    fn add_labrpc_hooks(&mut self) -> Result<(), GoLabError> {
        let labrpc = self.find_package_by_name("labrpc").ok_or(GoLabError::NoLabrpc)?;
        for method in ["Call", "DeleteServer", "Enable"] {
            self.replace_first_match(
                &labrpc,
                &format!(r"(\*ClientEnd\)|\*Network\)) {method}\("),
                &format!("$1 raftPlay{method}("),
            )?;
        }
        self.replace_first_match(&labrpc, r"\bfunction\.Call\(", "raftPlayHandle(function, ")?;
        self.add_glue_file(&labrpc, "hooks", go!("glue/labrpc"));
        Ok(())
    }

    /// Instruments the loaded packages in memory, and adds our package `raftplay`.
    pub(super) fn add_hooks(&mut self) -> Result<(), GoLabError> {
        self.add_loop_hooks();
        self.add_labrpc_hooks()?;

        // A package with only tests can't be imported, so add an empty regular file.
        let tested_package = self.tested_package.clone();
        let empty_file = self.adapt_package_clause(&tested_package, "package raft\n");
        self.add_glue_file(&tested_package, "package", &empty_file);

        // The test's startup file imports each daemon, so that it is linked into the test binary.
        let mut startup_file = self.adapt_package_clause(&tested_package, go!("glue/begin"));
        if let Some(sockrpc) = self.find_package_by_name("sockrpc") {
            for daemon in self.move_daemons_into_test_process(&sockrpc)? {
                startup_file =
                    startup_file.replace("import (\n", &format!("import (\n\t_ \"lab/{daemon}\"\n"));
            }
        }
        if let Some(raft_package) = self.find_raft_package() {
            self.add_raft_hooks(&raft_package)?;
        }
        self.add_glue_file(&tested_package, "begin_test", &startup_file);

        for (file_stem, text) in HOOK_FILES {
            self.add_glue_file("raftplay", file_stem, text);
        }
        Ok(())
    }

    /// Makes the tester of 2026 run its server programs (daemons) inside the test process, not as
    /// child processes. Returns the new package of each daemon.
    fn move_daemons_into_test_process(&mut self, sockrpc_package: &str) -> Result<Vec<String>, GoLabError> {
        // Substitute our implementations for `os/exec` and `sockrpc`.
        let tester_folder = Path::new(sockrpc_package).parent().unwrap_or(Path::new(""));
        let tester_package = tester_folder.display().to_string();
        let exec_import = format!(r#"exec "{}/raftplay""#, self.module_name);
        self.replace_first_match(&tester_package, r#""os/exec""#, &exec_import)?;
        self.packages.remove(sockrpc_package);
        self.add_glue_file(sockrpc_package, "sockets", go!("glue/sockrpc"));

        let main_folder = self.root.join(sibling_package_path(&tester_package, "main"));
        let mut daemon_packages = Vec::new();
        for (file, text) in read_go_package(&main_folder)? {
            // A daemon's name ends with `d`. It is in use if a string literal ends with that name.
            let name = file.trim_end_matches(".go");
            let is_used_daemon = name.ends_with('d') && self.any_file_contains(&format!("{name}\""));
            if !is_used_daemon {
                continue;
            }

            let mut imported_packages = Vec::new();
            let main_text = self.qualify_local_imports("main", &text, &mut imported_packages);
            for package in imported_packages {
                self.load_package_with_imports(package)?;
            }

            // Turn the program into an importable package.
            let daemon_package = format!("raftplay{name}");
            let daemon_text = main_text.replacen("package main", "package daemon", 1);
            self.add_glue_file(&daemon_package, "main", &daemon_text);
            self.add_glue_file(
                &daemon_package,
                "hooks",
                &go!("glue/daemon").replace("NAME", name),
            );
            daemon_packages.push(daemon_package);
        }
        Ok(daemon_packages)
    }
}
