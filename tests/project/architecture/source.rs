//! A simple Rust scanner that finds the paths in a source file.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use crate::common::listing::list_visible;

/// A source file.
#[derive(Debug)]
pub struct Source {
    /// The path of the file, relative to `src`.
    pub path: PathBuf,
    /// The identifiers and punctuation, without comments, strings and test modules.
    words: Vec<String>,
}

/// Returns all source files in a folder and its subfolders, in order.
pub fn sources_under(folder: &Path) -> Vec<Source> {
    let mut sources = Vec::new();
    collect(folder, Path::new(""), &mut sources);
    assert!(!sources.is_empty(), "no source in {}", folder.display());
    sources.sort_by(|left, right| left.path.cmp(&right.path));
    sources
}

fn collect(root: &Path, inner: &Path, sources: &mut Vec<Source>) {
    for whole in list_visible(root.join(inner)) {
        let path = inner.join(whole.file_name().expect("an entry has a name"));
        if whole.is_dir() {
            collect(root, &path, sources);
        } else if path.extension().is_some_and(|extension| extension == "rs") && !is_test(&path) {
            let text = std::fs::read_to_string(&whole).expect("the file can be read");
            sources.push(Source::of(path, &text));
        }
    }
}

/// Returns true for test modules in their own files: `tests.rs`, and all files in a folder `tests`.
fn is_test(path: &Path) -> bool {
    path.with_extension("").iter().any(|part| part == "tests")
}

/// Returns true if this is the name of one of our crates, as Rust code writes it.
pub fn is_workspace_crate(name: &str) -> bool {
    static NAMES: LazyLock<Vec<String>> = LazyLock::new(|| {
        let manifest = include_str!("../../../Cargo.toml");
        let path_dependencies = manifest
            .lines()
            .filter_map(|line| line.split_once(" = { path = "));
        let packages = path_dependencies.map(|(package, _)| package).chain(["raft-play"]);
        packages.map(|package| package.replace('-', "_")).collect()
    });
    NAMES.iter().any(|known| known == name)
}

impl Source {
    /// Returns each name that follows these words, and that is followed by a parenthesis.
    pub fn functions_after(&self, before: &[&str]) -> Vec<&str> {
        let places = self.words.windows(before.len() + 2);
        let found = places.filter(|words| words[..before.len()] == *before && words[before.len() + 1] == "(");
        found.map(|words| &*words[before.len()]).collect()
    }

    pub fn of(path: impl Into<PathBuf>, text: &str) -> Self {
        Self {
            path: path.into(),
            words: without_tests(&words(text)),
        }
    }

    /// Returns true if the file defines a function, a type, a constant or a module of this name.
    pub fn defines(&self, name: &str) -> bool {
        const KEYWORDS: [&str; 8] = ["const", "enum", "fn", "mod", "static", "struct", "trait", "type"];
        let is_definition = |pair: &[String]| KEYWORDS.contains(&pair[0].as_str()) && pair[1] == name;
        self.words.windows(2).any(is_definition)
    }

    /// Returns true if the header of an `impl` block in the file names this type.
    pub fn implements(&self, name: &str) -> bool {
        let blocks = self.words.split(|word| word == "impl").skip(1);
        let mut headers = blocks.flat_map(|block| block.iter().take_while(|word| *word != "{"));
        headers.any(|word| word == name)
    }

    /// Returns the functions in the inherent `impl` blocks of the type with this name.
    pub fn methods_of(&self, name: &str) -> Vec<&str> {
        let mut methods = Vec::new();
        let mut depth = 0;
        // The words of the top-level item, up to its opening brace.
        let mut header = Vec::new();

        for (at, word) in self.words.iter().enumerate() {
            match (word.as_str(), depth) {
                ("{", _) => depth += 1,
                ("}", 1) | (";", 0) => {
                    depth = 0;
                    header.clear();
                }
                ("}", _) => depth -= 1,
                (word, 0) => header.push(word),
                ("fn", 1) => {
                    let has = |word| header.contains(&word);
                    if has("impl") && has(name) && !has("for") && !has("fn") {
                        methods.push(self.word(at + 1));
                    }
                }
                _ => {}
            }
        }
        methods
    }

    /// Returns the identifiers and the punctuation.
    pub fn words(&self) -> Vec<&str> {
        self.words.iter().map(String::as_str).collect()
    }

    /// Returns the top-level module that the file belongs to.
    pub fn module(&self) -> String {
        self.module_path().swap_remove(0)
    }

    pub fn module_path(&self) -> Vec<String> {
        let parts = self.path.with_extension("");
        parts
            .iter()
            .map(|part| part.to_string_lossy().into_owned())
            .collect()
    }

    /// Returns those of the names that occur in the file.
    pub fn names_among(&self, names: &[&'static str]) -> Vec<&'static str> {
        let occurs = |name: &&&str| self.words.iter().any(|word| word == **name);
        names.iter().filter(occurs).copied().collect()
    }

    /// Returns all paths into the workspace that the file uses. A path into another crate begins with
    /// that crate's name, and a path into the file's own crate begins with a top-level module. Paths in
    /// braces are returned individually.
    pub fn used_modules(&self) -> Vec<Vec<String>> {
        let mut used = Vec::new();
        let mut at = 0;
        while at < self.words.len() {
            let base = match self.words[at].as_str() {
                "crate" => Some(Vec::new()),
                "super" if at == 0 || self.words[at - 1] != "::" => Some(self.parent()),
                name if is_workspace_crate(name) && self.word(at + 1) != "(" => Some(vec![name.to_owned()]),
                _ => None,
            };
            match base {
                Some(base) => at = self.follow(at + 1, base, &mut used),
                None => at += 1,
            }
        }
        used.retain(|path| !path.is_empty());
        used
    }

    /// Returns the names that the file imports from our other crates: `b` and `d` for
    /// `use raft_server::{a::b, c as d};`.
    pub fn names_from_other_crates(&self) -> Vec<&str> {
        let mut names = Vec::new();
        for statement in self.words.split_inclusive(|word| word == ";") {
            let is_import = |pair: &[String]| pair[0] == "use" && is_workspace_crate(&pair[1]);
            let Some(start) = statement.windows(2).position(is_import) else {
                continue;
            };

            for pair in statement[start..].windows(2) {
                let is_name = pair[0].starts_with(char::is_alphabetic);
                if is_name && [",", "}", ";"].contains(&pair[1].as_str()) {
                    names.push(pair[0].as_str());
                }
            }
        }
        names
    }

    fn parent(&self) -> Vec<String> {
        let mut parent = self.module_path();
        parent.pop();
        parent
    }

    /// Follows a path from the word at `at` and adds it to `used`. Returns the position after it.
    fn follow(&self, mut at: usize, mut path: Vec<String>, used: &mut Vec<Vec<String>>) -> usize {
        while self.word(at) == "::" {
            match self.word(at + 1) {
                "super" => drop(path.pop()),
                "{" => return self.follow_each(at + 2, &path, used),
                "*" | "self" => {}
                name => path.push(name.to_owned()),
            }
            at += 2;
        }
        used.push(path);
        at
    }

    fn follow_each(&self, mut at: usize, path: &[String], used: &mut Vec<Vec<String>>) -> usize {
        while self.word(at) != "}" && at < self.words.len() {
            let mut inner = path.to_vec();
            match self.word(at) {
                "," => at += 1,
                "as" => at += 2,
                "self" | "*" => {
                    used.push(inner);
                    at += 1;
                }
                name => {
                    inner.push(name.to_owned());
                    at = self.follow(at + 1, inner, used);
                }
            }
        }
        at + 1
    }

    fn word(&self, at: usize) -> &str {
        self.words.get(at).map_or("", String::as_str)
    }
}

/// Splits a text into identifiers, `::` and single characters. Skips comments, strings and
/// character literals.
fn words(text: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut rest = text;
    while let Some(first) = rest.chars().next() {
        let length = match first {
            '/' if rest.starts_with("//") => rest.find('\n').unwrap_or(rest.len()),
            '/' if rest.starts_with("/*") => block_comment(rest),
            '"' => string(rest),
            'r' | 'b' | 'c' if is_raw_string(rest) => raw_string(rest),
            '\'' => character(rest),
            ':' if rest.starts_with("::") => {
                words.push("::".to_owned());
                2
            }
            first if first.is_alphanumeric() || first == '_' => {
                let end = rest.find(|inner: char| !inner.is_alphanumeric() && inner != '_');
                let word = &rest[..end.unwrap_or(rest.len())];
                words.push(word.to_owned());
                word.len()
            }
            first => {
                if !first.is_whitespace() {
                    words.push(first.to_string());
                }
                first.len_utf8()
            }
        };
        rest = &rest[length..];
    }
    words
}

fn block_comment(text: &str) -> usize {
    let mut depth = 0;
    let mut offset = 0;
    loop {
        let rest = &text[offset..];
        if rest.starts_with("/*") {
            depth += 1;
            offset += 2;
        } else if rest.starts_with("*/") {
            depth -= 1;
            offset += 2;
        } else {
            offset += rest.chars().next().map_or(0, char::len_utf8);
        }
        if depth == 0 || offset >= text.len() {
            return offset;
        }
    }
}

fn string(text: &str) -> usize {
    let mut is_escaped = false;
    let end = text.char_indices().skip(1).find(|(_, inner)| {
        let ends = *inner == '"' && !is_escaped;
        is_escaped = *inner == '\\' && !is_escaped;
        ends
    });
    end.map_or(text.len(), |(at, _)| at + 1)
}

fn is_raw_string(text: &str) -> bool {
    let inner = text.trim_start_matches(['b', 'c']);
    inner.len() + 1 >= text.len()
        && inner.starts_with('r')
        && inner[1..].trim_start_matches('#').starts_with('"')
        && !inner[1..].starts_with("#[")
}

fn raw_string(text: &str) -> usize {
    let start = text.find('"').expect("a raw string has a quote");
    let hashes = text[..start].matches('#').count();
    let close = format!("\"{}", "#".repeat(hashes));
    let end = text[start + 1..].find(&close);
    end.map_or(text.len(), |at| start + 1 + at + close.len())
}

/// Returns the length of a character literal or a lifetime.
fn character(text: &str) -> usize {
    let mut inner = text[1..].chars();
    let first = inner.next();
    let second = inner.next();
    match (first, second) {
        (Some('\\'), Some(escaped)) => {
            let from = 2 + escaped.len_utf8();
            text[from..].find('\'').map_or(text.len(), |at| from + at + 1)
        }
        (Some(first), Some('\'')) => first.len_utf8() + 2,
        _ => 1,
    }
}

/// Removes all modules with `#[cfg(test)]`.
fn without_tests(words: &[String]) -> Vec<String> {
    const MARK: [&str; 7] = ["#", "[", "cfg", "(", "test", ")", "]"];
    let mut kept = Vec::new();
    let mut at = 0;
    while at < words.len() {
        let rest = &words[at..];
        let is_marked = rest.len() > MARK.len() && rest.iter().zip(MARK).all(|(word, mark)| word == mark);
        if is_marked {
            at += MARK.len() + item(&rest[MARK.len()..]);
        } else {
            kept.push(words[at].clone());
            at += 1;
        }
    }
    kept
}

/// Returns the number of words of the item that starts here.
fn item(words: &[String]) -> usize {
    let mut depth = 0;
    for (at, word) in words.iter().enumerate() {
        match word.as_str() {
            "{" => depth += 1,
            "}" if depth == 1 => return at + 1,
            "}" => depth -= 1,
            ";" if depth == 0 => return at + 1,
            _ => {}
        }
    }
    words.len()
}
