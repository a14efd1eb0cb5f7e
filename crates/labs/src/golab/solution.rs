//! Finds a solution, and makes a copy with our hooks.

mod hooks;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use regex::{Captures, Regex};

use super::{GoLabError, read, write};

/// How far below the named folder the Raft package can be.
const DEPTH_MAX: usize = 3;
const MAKE: &str = r"(?m)^func Make\((\s*\w+ +\[\]\*labrpc\.ClientEnd)";
/// The language of a solution without `go.mod`, as Go chooses it there.
const OLD_LANGUAGE: &str = "go 1.21";
/// Labs of 2020 and before import these without a path.
const OLD_PACKAGES: [&str; 9] = [
    "labrpc",
    "labgob",
    "raft",
    "kvraft",
    "shardmaster",
    "shardctrler",
    "linearizability",
    "porcupine",
    "models",
];

/// The names and texts of the Go files in a folder.
type GoPackage = BTreeMap<String, String>;

/// The tested package and all that it imports from its module.
#[derive(Default)]
pub(super) struct GoSolution {
    root: PathBuf,
    go_mod: String,
    module: String,
    /// The folder of the tested package, from the root.
    tested: String,
    /// The folders of packages that are modules of their own, by the names of these modules.
    modules: BTreeMap<String, String>,
    packages: BTreeMap<String, GoPackage>,
}

/// The copy of a solution.
pub(super) struct InstrumentedSolution {
    /// The folder of the tested package.
    pub(super) package: PathBuf,
    /// The import path of our own package.
    pub(super) hooks: String,
    /// A line for each file of the student, as stacks name it.
    pub(super) own_files: String,
    /// False for a service on top of `labrpc`, with or without Raft.
    pub(super) is_raft: bool,
}

fn module_in(folder: &Path) -> Option<String> {
    let go_mod = read(&folder.join("go.mod")).ok()?;
    Some(pattern(r#"(?m)^\W*module\s+"?([^\s"]+)"#).captures(&go_mod)?[1].to_owned())
}

fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("the patterns are constants")
}

fn entries(folder: &Path) -> Result<Vec<PathBuf>, GoLabError> {
    let entries = fs::read_dir(folder).map_err(|source| GoLabError::Read {
        path: folder.to_owned(),
        source,
    })?;
    let entries = entries
        .flatten()
        .filter(|entry| !entry.file_name().to_string_lossy().starts_with(['.', '_']));
    Ok(entries.map(|entry| entry.path()).collect())
}

fn package(folder: &Path) -> Result<GoPackage, GoLabError> {
    let files = entries(folder)?
        .into_iter()
        .filter(|path| path.is_file() && path.extension().is_some_and(|ending| ending == "go"));
    files
        .map(|path| {
            Ok((
                path.file_name()
                    .unwrap_or_default()
                    .to_string_lossy()
                    .into_owned(),
                read(&path)?,
            ))
        })
        .collect()
}

/// Returns the nearest folders with a Raft package, or else the folder itself if it has tests.
fn candidates(folder: &Path) -> Result<BTreeSet<PathBuf>, GoLabError> {
    let (make, mut level) = (pattern(MAKE), vec![folder.to_owned()]);
    entries(folder).map_err(|problem| GoLabError::NoFolder(Box::new(problem)))?;
    for _ in 0..=DEPTH_MAX {
        let is_raft = |folder: &&PathBuf| {
            package(folder).is_ok_and(|files| files.values().any(|text| make.is_match(text)))
        };
        let mut found: BTreeSet<PathBuf> = level.iter().filter(is_raft).cloned().collect();
        let is_usual = |folder: &PathBuf| folder.ends_with("raft") || folder.ends_with("raft1");
        if found.iter().any(is_usual) {
            found.retain(is_usual);
        }
        if !found.is_empty() {
            return Ok(found);
        }
        level = level
            .iter()
            .flat_map(|folder| entries(folder).unwrap_or_default())
            .filter(|path| path.is_dir())
            .collect();
    }

    let has_tests = package(folder)?.keys().any(|file| file.ends_with("_test.go"));
    Ok(has_tests.then(|| folder.to_owned()).into_iter().collect())
}

impl GoSolution {
    /// Reads the solution in or below a folder.
    pub(super) fn find(folder: &Path) -> Result<Self, GoLabError> {
        let found = match &Vec::from_iter(candidates(folder)?)[..] {
            [] => {
                return Err(GoLabError::NoSolution(folder.to_owned()));
            }
            [only] => only.canonicalize().map_err(|source| GoLabError::Path {
                path: only.clone(),
                source,
            })?,
            several => {
                let names: Vec<_> = several.iter().map(|path| path.display().to_string()).collect();
                return Err(GoLabError::SeveralSolutions(names));
            }
        };

        let root = found.ancestors().find(|folder| folder.join("go.mod").is_file());
        let mut solution = match root {
            Some(root) if root != found || !found.with_file_name("labrpc").is_dir() => Self::of_module(root)?,
            Some(_) | None => Self::of_siblings(&found)?,
        };
        solution.tested = found
            .strip_prefix(&solution.root)
            .unwrap_or(&found)
            .display()
            .to_string();
        solution.add(solution.tested.clone())?;
        Ok(solution)
    }

    fn of_module(root: &Path) -> Result<Self, GoLabError> {
        let path = root.join("go.mod");
        Ok(Self {
            root: root.to_owned(),
            go_mod: read(&path)?,
            module: module_in(root).ok_or_else(|| GoLabError::NoModule(path.clone()))?,
            ..Self::default()
        })
    }

    /// Makes one module of a package and those beside it, which have no `go.mod`, or one each.
    fn of_siblings(package: &Path) -> Result<Self, GoLabError> {
        let root = package.parent().unwrap_or(package);
        let own = read(&package.join("go.mod")).unwrap_or_default();
        let language = own
            .lines()
            .find(|line| line.starts_with("go "))
            .unwrap_or(OLD_LANGUAGE);
        let named = |folder: PathBuf| {
            Some((
                module_in(&folder)?,
                folder.file_name()?.to_string_lossy().into_owned(),
            ))
        };
        Ok(Self {
            root: root.to_owned(),
            go_mod: format!("module lab\n\n{language}\n"),
            module: "lab".to_owned(),
            modules: entries(root)?.into_iter().filter_map(named).collect(),
            ..Self::default()
        })
    }

    /// Returns the folder of the tested package.
    pub(super) fn folder(&self) -> PathBuf {
        self.root.join(&self.tested)
    }

    /// Returns the outermost folder that a test is likely to use. The module of the labs is in `src`.
    pub(super) fn home(&self) -> &Path {
        let above = self.root.parent().filter(|_| self.root.ends_with("src"));
        above.unwrap_or(&self.root)
    }

    /// Returns the package with `Make`. The first key-value lab has none.
    fn raft(&self) -> Option<String> {
        let make = pattern(MAKE);
        let mut names = [&self.tested].into_iter().chain(self.packages.keys());
        names
            .find(|name| self.packages[*name].values().any(|text| make.is_match(text)))
            .cloned()
    }

    /// Adds a package and those that it imports.
    fn add(&mut self, name: String) -> Result<(), GoLabError> {
        let mut wanted = vec![name];
        while let Some(name) = wanted.pop() {
            if self.packages.contains_key(&name) {
                continue;
            }
            let mut files = package(&self.root.join(&name))?;
            files.retain(|file, _| name == self.tested || !file.ends_with("_test.go"));
            for text in files.values_mut() {
                *text = self.with_full_imports(&name, text, &mut wanted);
            }
            self.packages.insert(name, files);
        }
        Ok(())
    }

    /// Gives the imports from the module their full path, and lists them.
    fn with_full_imports(&self, package: &str, text: &str, imported: &mut Vec<String>) -> String {
        static IMPORT: std::sync::LazyLock<Regex> = std::sync::LazyLock::new(|| {
            pattern(r#"(?m)^(\s*(?:import\s*\(?\s*)?(?:[\w.]+\s+)?)"([^"\s]+)""#)
        });
        let ends =
            ["\nfunc ", "\ntype ", "\nvar ", "\nconst "].map(|word| text.find(word).unwrap_or(text.len()));
        let (head, rest) = text.split_at(ends.into_iter().min().unwrap_or_default());
        let head = IMPORT.replace_all(head, |found: &Captures<'_>| {
            let own = match found[2].strip_prefix(&format!("{}/", self.module)) {
                Some(own) => Some(own.to_owned()),
                None if self.modules.contains_key(&found[2]) => self.modules.get(&found[2]).cloned(),
                None if OLD_PACKAGES.contains(&&found[2]) => Some(beside(package, &found[2])),
                None => found[2].strip_prefix("../").map(|name| beside(package, name)),
            };
            let Some(own) = own.filter(|own| !own.contains("..") && self.root.join(own).is_dir()) else {
                return found[0].to_owned();
            };
            let line = format!(r#"{}"{}/{own}""#, &found[1], self.module);
            imported.push(own);
            line
        });
        format!("{head}{rest}")
    }

    /// Leaves out the requirements if only other labs have a use for them. Go would want to download them.
    fn needed_go_mod(&self) -> String {
        let required = pattern(r"(?m)^\s*(?:require\s+)?(\S+) v\d");
        let texts = || self.packages.values().flat_map(BTreeMap::values);
        let is_used = |found: Captures<'_>| texts().any(|text| text.contains(&format!("\"{}", &found[1])));
        if required.captures_iter(&self.go_mod).any(is_used) {
            return self.go_mod.clone();
        }
        let kept = self.go_mod.lines().filter(|line| line.starts_with("go "));
        format!("module {}\n{}\n", self.module, kept.collect::<String>())
    }

    /// Writes the copy.
    pub(super) fn copy_to(mut self, root: &Path) -> Result<InstrumentedSolution, GoLabError> {
        let in_stacks = |(package, file): (String, String)| {
            Path::new(&self.module)
                .join(package)
                .join(file)
                .display()
                .to_string()
        };
        let copied = InstrumentedSolution {
            package: root.join(&self.tested),
            hooks: format!("{}/raftplay", self.module),
            own_files: self
                .own_files()
                .into_iter()
                .map(in_stacks)
                .collect::<Vec<_>>()
                .join("\n"),
            is_raft: self.raft().as_ref() == Some(&self.tested),
        };

        self.add_hooks()?;
        write(&root.join("go.mod"), &self.needed_go_mod())?;
        if let Ok(sums) = read(&self.root.join("go.sum")) {
            write(&root.join("go.sum"), &sums)?;
        }
        for (package, files) in &self.packages {
            for (file, text) in files {
                write(&root.join(package).join(file), text)?;
            }
        }
        Ok(copied)
    }
}

/// Returns the path of a package in the same folder as another.
fn beside(package: &str, name: &str) -> String {
    Path::new(package).with_file_name(name).display().to_string()
}
