//! Finds a student's solution, and writes a copy of it that contains our hooks.

mod hooks;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use raft_play_files::save::text::path_to_text;
use regex::{Captures, Regex};

use super::{GoLabError, compile_regex, read_file, write_file};

/// How far below the named folder the Raft package can be.
const DEPTH_MAX: usize = 3;
/// Matches the start of Raft's constructor, `func Make(peers []*labrpc.ClientEnd`.
const MAKE_PATTERN: &str = r"(?m)^func Make\((\s*\w+ +\[\]\*labrpc\.ClientEnd)";
/// The language version that Go assumes for a solution without `go.mod`.
const DEFAULT_GO_DIRECTIVE: &str = "go 1.21";
/// The labs of 2020 and earlier import these packages by their bare names.
const BARE_IMPORT_NAMES: [&str; 9] = [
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

/// The source text of each Go file in a folder, by file name.
type GoPackage = BTreeMap<String, String>;

/// The tested package and everything that it imports from its module.
///
/// A package is identified by its folder, relative to `root`.
#[derive(Default)]
pub(super) struct GoSolution {
    root: PathBuf,
    go_mod: String,
    module_name: String,
    tested_package: String,
    /// The sibling packages that are separate modules, by module name.
    sibling_modules: BTreeMap<String, String>,
    packages: BTreeMap<String, GoPackage>,
}

/// The copy of a solution that contains our hooks.
pub(super) struct InstrumentedSolution {
    /// The folder of the tested package.
    pub(super) tested_folder: PathBuf,
    pub(super) hooks_import_path: String,
    /// The paths of the student's files as they appear in stack traces, one per line.
    pub(super) student_file_list: String,
    /// False for a service on top of `labrpc`, with or without Raft.
    pub(super) is_raft: bool,
}

/// Reads the module name from the folder's `go.mod`, e.g. `6.5840` from `module 6.5840`.
fn read_module_name(folder: &Path) -> Option<String> {
    let go_mod = read_file(&folder.join("go.mod")).ok()?;
    let captures = compile_regex(r#"(?m)^\W*module\s+"?([^\s"]+)"#).captures(&go_mod)?;
    Some(captures[1].to_owned())
}

/// Lists a folder, without the names that Go ignores: those that start with `.` or `_`.
fn list_visible_entries(folder: &Path) -> Result<Vec<PathBuf>, GoLabError> {
    let entries = fs::read_dir(folder).map_err(|source| GoLabError::Read {
        path: folder.to_owned(),
        source,
    })?;
    let visible_entries = entries
        .flatten()
        .filter(|entry| !entry.file_name().to_string_lossy().starts_with(['.', '_']));
    Ok(visible_entries.map(|entry| entry.path()).collect())
}

fn read_go_package(folder: &Path) -> Result<GoPackage, GoLabError> {
    let mut package = GoPackage::new();
    for path in list_visible_entries(folder)? {
        let is_go_file = path.is_file() && path.extension().is_some_and(|extension| extension == "go");
        if is_go_file {
            let file_name = path_to_text(path.file_name().unwrap_or_default());
            package.insert(file_name, read_file(&path)?);
        }
    }
    Ok(package)
}

/// Searches breadth-first for folders with a Raft package, and returns the shallowest ones.
/// If there are none, returns `root` itself, provided that it contains tests.
fn find_solution_folders(root: &Path) -> Result<BTreeSet<PathBuf>, GoLabError> {
    // Report an unreadable root. Unreadable folders below it are skipped.
    list_visible_entries(root).map_err(|problem| GoLabError::NoFolder(Box::new(problem)))?;

    let make_regex = compile_regex(MAKE_PATTERN);
    let has_raft_package = |folder: &&PathBuf| {
        read_go_package(folder).is_ok_and(|files| files.values().any(|text| make_regex.is_match(text)))
    };
    let has_standard_name = |folder: &PathBuf| folder.ends_with("raft") || folder.ends_with("raft1");

    let mut folders_at_depth = vec![root.to_owned()];
    for _ in 0..=DEPTH_MAX {
        let mut raft_folders: BTreeSet<PathBuf> = folders_at_depth
            .iter()
            .filter(has_raft_package)
            .cloned()
            .collect();
        if raft_folders.iter().any(has_standard_name) {
            raft_folders.retain(has_standard_name);
        }
        if !raft_folders.is_empty() {
            return Ok(raft_folders);
        }

        folders_at_depth = folders_at_depth
            .iter()
            .flat_map(|folder| list_visible_entries(folder).unwrap_or_default())
            .filter(|path| path.is_dir())
            .collect();
    }

    let has_tests = read_go_package(root)?
        .keys()
        .any(|file| file.ends_with("_test.go"));
    if has_tests {
        Ok(BTreeSet::from([root.to_owned()]))
    } else {
        Ok(BTreeSet::new())
    }
}

/// Returns the canonical path of the package to test. Fails unless there is exactly one candidate.
fn find_tested_folder(root: &Path) -> Result<PathBuf, GoLabError> {
    let candidates = Vec::from_iter(find_solution_folders(root)?);
    match &candidates[..] {
        [] => Err(GoLabError::NoSolution(root.to_owned())),
        [folder] => folder.canonicalize().map_err(|source| GoLabError::Path {
            path: folder.clone(),
            source,
        }),
        folders => {
            let names = folders.iter().map(|path| path.display().to_string()).collect();
            Err(GoLabError::SeveralSolutions(names))
        }
    }
}

impl GoSolution {
    /// Finds the solution in or below a folder, and reads its packages.
    pub(super) fn find_and_read(folder: &Path) -> Result<Self, GoLabError> {
        let tested_folder = find_tested_folder(folder)?;

        // If the package has a `go.mod` itself and `labrpc` is next to it, then that module does
        // not contain the whole lab.
        let module_root = tested_folder
            .ancestors()
            .find(|folder| folder.join("go.mod").is_file());
        let is_labrpc_outside_module =
            module_root == Some(tested_folder.as_path()) && tested_folder.with_file_name("labrpc").is_dir();
        let mut solution = match module_root {
            Some(root) if !is_labrpc_outside_module => Self::from_module(root)?,
            Some(_) | None => Self::from_sibling_packages(&tested_folder)?,
        };

        let relative_folder = tested_folder
            .strip_prefix(&solution.root)
            .unwrap_or(&tested_folder);
        solution.tested_package = relative_folder.display().to_string();
        solution.load_package_with_imports(solution.tested_package.clone())?;
        Ok(solution)
    }

    /// Creates a solution for the module whose `go.mod` is in `root`. No package is loaded yet.
    fn from_module(root: &Path) -> Result<Self, GoLabError> {
        let go_mod_path = root.join("go.mod");
        Ok(Self {
            root: root.to_owned(),
            go_mod: read_file(&go_mod_path)?,
            module_name: read_module_name(root).ok_or_else(|| GoLabError::NoModule(go_mod_path.clone()))?,
            ..Self::default()
        })
    }

    /// Combines a package and its siblings into a new module `lab`. This is for solutions that have
    /// no `go.mod`, or one per package. No package is loaded yet.
    fn from_sibling_packages(package_folder: &Path) -> Result<Self, GoLabError> {
        let root = package_folder.parent().unwrap_or(package_folder);
        let package_go_mod = read_file(&package_folder.join("go.mod")).unwrap_or_default();
        let go_directive = package_go_mod
            .lines()
            .find(|line| line.starts_with("go "))
            .unwrap_or(DEFAULT_GO_DIRECTIVE);

        let mut sibling_modules = BTreeMap::new();
        for folder in list_visible_entries(root)? {
            if let Some(module_name) = read_module_name(&folder)
                && let Some(folder_name) = folder.file_name()
            {
                sibling_modules.insert(module_name, folder_name.to_string_lossy().into_owned());
            }
        }

        Ok(Self {
            root: root.to_owned(),
            go_mod: format!("module lab\n\n{go_directive}\n"),
            module_name: "lab".to_owned(),
            sibling_modules,
            ..Self::default()
        })
    }

    /// Returns the folder of the tested package.
    pub(super) fn tested_folder(&self) -> PathBuf {
        self.root.join(&self.tested_package)
    }

    /// Returns the outermost folder that a test is likely to use. The course keeps its module in
    /// `src`, one level below that folder.
    pub(super) fn lab_folder(&self) -> &Path {
        match self.root.parent() {
            Some(parent) if self.root.ends_with("src") => parent,
            Some(_) | None => &self.root,
        }
    }

    /// Returns the package that defines `Make`, preferring the tested package. The first key-value
    /// lab has none.
    fn find_raft_package(&self) -> Option<String> {
        let make_regex = compile_regex(MAKE_PATTERN);
        std::iter::once(&self.tested_package)
            .chain(self.packages.keys())
            .find(|package| {
                self.packages[*package]
                    .values()
                    .any(|text| make_regex.is_match(text))
            })
            .cloned()
    }

    /// Loads a package, and all packages of this module that it imports directly or indirectly.
    fn load_package_with_imports(&mut self, package: String) -> Result<(), GoLabError> {
        let mut pending_packages = vec![package];
        while let Some(package) = pending_packages.pop() {
            if self.packages.contains_key(&package) {
                continue;
            }

            let mut files = read_go_package(&self.root.join(&package))?;
            if package != self.tested_package {
                files.retain(|file, _| !file.ends_with("_test.go"));
            }
            for text in files.values_mut() {
                *text = self.qualify_local_imports(&package, text, &mut pending_packages);
            }
            self.packages.insert(package, files);
        }
        Ok(())
    }

    /// Rewrites a file's imports from this module to full paths, e.g. `"../labrpc"` to
    /// `"lab/labrpc"`. Appends the imported packages to `imported_packages`.
    fn qualify_local_imports(
        &self,
        package: &str,
        text: &str,
        imported_packages: &mut Vec<String>,
    ) -> String {
        // Group 1 is everything before the opening quote, and group 2 is the import path.
        static IMPORT: LazyLock<Regex> =
            LazyLock::new(|| compile_regex(r#"(?m)^(\s*(?:import\s*\(?\s*)?(?:[\w.]+\s+)?)"([^"\s]+)""#));

        // Imports come before the first declaration. Later strings must not be rewritten.
        let first_declaration = ["\nfunc ", "\ntype ", "\nvar ", "\nconst "]
            .into_iter()
            .filter_map(|keyword| text.find(keyword))
            .min();
        let (header, body) = text.split_at(first_declaration.unwrap_or(text.len()));

        let header = IMPORT.replace_all(header, |captures: &Captures<'_>| {
            let Some(imported) = self.resolve_local_import(package, &captures[2]) else {
                return captures[0].to_owned();
            };
            let line = format!(r#"{}"{}/{imported}""#, &captures[1], self.module_name);
            imported_packages.push(imported);
            line
        });
        format!("{header}{body}")
    }

    /// Returns the package that an import path refers to, or `None` if it is not below the root.
    fn resolve_local_import(&self, importing_package: &str, import_path: &str) -> Option<String> {
        let module_prefix = format!("{}/", self.module_name);
        let package = if let Some(package) = import_path.strip_prefix(&module_prefix) {
            package.to_owned()
        } else if let Some(package) = self.sibling_modules.get(import_path) {
            package.clone()
        } else if BARE_IMPORT_NAMES.contains(&import_path) {
            sibling_package_path(importing_package, import_path)
        } else {
            sibling_package_path(importing_package, import_path.strip_prefix("../")?)
        };

        let is_below_root = !package.contains("..") && self.root.join(&package).is_dir();
        is_below_root.then_some(package)
    }

    /// Returns the `go.mod` for the copy. If no loaded package imports a required module, drops the
    /// requirements. They are for other labs, and Go would try to download them.
    fn build_go_mod(&self) -> String {
        let requirement_regex = compile_regex(r"(?m)^\s*(?:require\s+)?(\S+) v\d");
        for requirement in requirement_regex.captures_iter(&self.go_mod) {
            let import_prefix = format!("\"{}", &requirement[1]);
            if self.any_file_contains(&import_prefix) {
                return self.go_mod.clone();
            }
        }

        let go_directive: String = self
            .go_mod
            .lines()
            .filter(|line| line.starts_with("go "))
            .collect();
        format!("module {}\n{go_directive}\n", self.module_name)
    }

    fn any_file_contains(&self, needle: &str) -> bool {
        let mut texts = self.packages.values().flat_map(BTreeMap::values);
        texts.any(|text| text.contains(needle))
    }

    /// Adds the hooks, and writes the resulting module to the folder `destination`.
    pub(super) fn write_instrumented_copy(
        mut self,
        destination: &Path,
    ) -> Result<InstrumentedSolution, GoLabError> {
        // Describe the solution first: the hooks add files, and rename `Make`.
        let mut student_paths = Vec::new();
        for (package, file) in self.list_student_files() {
            let path = Path::new(&self.module_name).join(package).join(file);
            student_paths.push(path.display().to_string());
        }
        let instrumented = InstrumentedSolution {
            tested_folder: destination.join(&self.tested_package),
            hooks_import_path: format!("{}/raftplay", self.module_name),
            student_file_list: student_paths.join("\n"),
            is_raft: self.find_raft_package().as_ref() == Some(&self.tested_package),
        };

        self.add_hooks()?;

        write_file(&destination.join("go.mod"), &self.build_go_mod())?;
        if let Ok(checksums) = read_file(&self.root.join("go.sum")) {
            write_file(&destination.join("go.sum"), &checksums)?;
        }
        for (package, files) in &self.packages {
            for (file, text) in files {
                write_file(&destination.join(package).join(file), text)?;
            }
        }
        Ok(instrumented)
    }
}

/// Returns the path of the package `sibling_name` that has the same parent folder as `package`.
fn sibling_package_path(package: &str, sibling_name: &str) -> String {
    Path::new(package)
        .with_file_name(sibling_name)
        .display()
        .to_string()
}
