//! Detects the kind of a file from its content.

use raft_play_files::language::typed_logs::{has_clashing_names, has_numbered_rows};
use raft_play_files::save::{SaveFolders, place_of};
use raft_play_files::teaching::possible::typed::is_text_of_typed_logs;
use raft_play_files::teaching::slides::{ParsedCommandScript, is_markdown_lecture};
use raft_play_syntax::skip_blank;

use super::slides::with_compile_host;

/// The kind of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FileKind {
    /// A save or a scene.
    Save,
    Task,
    /// A lecture in Markdown.
    Markdown,
    /// A lecture that is a list of scenes.
    SceneList,
    /// Timed commands, or plain lines.
    Script,
    /// A script that names its task.
    Solution,
    /// A share code, or a link with one.
    Code,
    /// Typed logs.
    Logs,
    Experiment,
    /// A history of clients.
    History,
    /// The events of another implementation, in JSON.
    Trace,
    /// Regular expressions for `replay`.
    Mapping,
    Configuration,
    Unknown,
}

/// Fields that identify a RON file. The first one in this list that the file has decides its kind.
const IDENTIFYING_FIELDS: [(&str, FileKind); 16] = [
    // Saves come first, because large files are mostly saves, and each search reads the whole text.
    ("now", FileKind::Save),
    ("goals", FileKind::Task),
    ("measure", FileKind::Experiment),
    ("scenes", FileKind::SceneList),
    ("task", FileKind::Solution),
    ("commands", FileKind::Script),
    ("history", FileKind::History),
    ("lines", FileKind::Mapping),
    ("theme", FileKind::Configuration),
    ("ascii", FileKind::Configuration),
    ("motion", FileKind::Configuration),
    ("mouse", FileKind::Configuration),
    ("speed", FileKind::Configuration),
    ("paused", FileKind::Configuration),
    ("save_limit", FileKind::Configuration),
    ("keys", FileKind::Configuration),
];

impl FileKind {
    /// Detects the kind of the file `name` from its `text`.
    pub(super) fn detect(save_folders: &SaveFolders, name: &str, text: &str) -> Self {
        if is_markdown_lecture(name, text) {
            return Self::Markdown;
        }
        // `(1,x=3) (2,y=1) / (1,x=3)` begins like RON, but no field has a number as its name.
        let starts_with_pair = text
            .trim_start()
            .strip_prefix('(')
            .is_some_and(|pair| pair.starts_with(char::is_numeric));
        if starts_with_pair && is_ron(text) && is_text_of_typed_logs(text) {
            return Self::Logs;
        }
        if is_ron(text) {
            return Self::from_ron_fields(text);
        }

        // A script can have a link in a comment, which does not make it a share code.
        let is_script = || has_plain_command(save_folders, name, text);
        let has_code_outside_comments = text.lines().map(strip_comment).any(contains_share_code);

        if has_code_outside_comments || (contains_share_code(text) && !is_script()) {
            Self::Code
        } else if linearizability::read(text, None).is_ok() {
            Self::History
        } else if text.trim_start().starts_with('{') {
            Self::Trace
        } else if is_script() {
            // This must precede the test for logs: `crash 2` is also the log of a server called
            // `crash`.
            Self::Script
        } else if is_text_of_typed_logs(text) || has_numbered_rows(text) || has_clashing_names(text) {
            Self::Logs
        } else {
            Self::Unknown
        }
    }

    /// Detects the kind of a RON file. Without an identifying field, it counts as a save.
    fn from_ron_fields(text: &str) -> Self {
        for (field, kind) in IDENTIFYING_FIELDS {
            let has_field = !place_of(text, field).is_empty();
            if has_field {
                return kind;
            }
        }
        Self::Save
    }
}

/// Returns true if a line of `text` is a command, such as `crash 2`. Always false in a build
/// without the screen, which can't parse commands.
pub(super) fn has_plain_command(save_folders: &SaveFolders, name: &str, text: &str) -> bool {
    with_compile_host(save_folders, name, |host| {
        ParsedCommandScript::has_non_view_command(text, host)
    })
    .unwrap_or(false)
}

/// Returns true if a script is more likely typed logs with commands, such as `1:x=3 2:y=1 / 1:x=3`.
/// It counts as a script only because a line with `=` in its first word is a write.
pub(super) fn is_logs_with_commands(save_folders: &SaveFolders, name: &str, text: &str) -> bool {
    let (writes, other_lines): (Vec<&str>, Vec<&str>) = text
        .lines()
        .map(|line| strip_comment(line).trim())
        .partition(|line| {
            line.split_whitespace()
                .next()
                .is_some_and(|word| word.contains('='))
        });

    // The script `a=1`, `b=2` is also the logs of two servers called `a` and `b`.
    let is_ordinary_write = |line: &&str| line.starts_with(char::is_alphabetic) && !line.contains([' ', '/']);
    !writes.iter().all(is_ordinary_write)
        && !has_plain_command(save_folders, name, &other_lines.join("\n"))
        && is_text_of_typed_logs(text)
}

/// Returns true if each line of `text` is blank or a comment.
pub(super) fn has_only_comments(text: &str) -> bool {
    let mut lines = text.lines().map(str::trim);
    lines.all(|line| line.is_empty() || line.starts_with('#') || line.starts_with("//"))
}

/// Removes the comment from a line such as `crash 2 # the leader`.
fn strip_comment(line: &str) -> &str {
    // A link has `#` and `//` too, but no space after them.
    let comment_start = ["# ", "// "]
        .into_iter()
        .filter_map(|marker| line.find(marker))
        .min();
    &line[..comment_start.unwrap_or(line.len())]
}

/// Returns true if `text` begins like a RON file, e.g. with `(nodes: 3`, `Script(` or `#![enable(`.
pub(super) fn is_ron(text: &str) -> bool {
    const STRUCT_NAMES: [&str; 6] = ["Save", "Script", "Task", "Lecture", "Experiment", "Config"];

    let text = skip_blank(text);
    if text.starts_with("#![") {
        return true;
    }

    // The struct's name is optional. An unknown name indicates a plain line, such as `Crash(3)`.
    let after_name = text.trim_start_matches(|character: char| character.is_ascii_alphabetic());
    let name = &text[..text.len() - after_name.len()];
    if !name.is_empty() && !STRUCT_NAMES.contains(&name) {
        return false;
    }
    let Some(fields) = skip_blank(after_name).strip_prefix('(') else {
        return false;
    };

    // The rows of Figure 7 begin with a bracket, too: `(a) 1 1 1 4`.
    let after_first_word = fields.trim_start_matches(char::is_alphanumeric);
    let is_row_label = after_first_word != fields && after_first_word.starts_with(')');
    !is_row_label
}

/// Returns true if `text` has a share code of any version, such as `rp1.eN…`, alone or in a link.
pub(super) fn contains_share_code(text: &str) -> bool {
    let is_separator = |character: char| character.is_whitespace() || "='\"".contains(character);
    text.split(is_separator).any(is_share_code)
}

/// Returns true if `word` is `rp`, a version number, a dot and compressed data, as in `rp1.eN…`.
fn is_share_code(word: &str) -> bool {
    // Requiring the encoded zlib header excludes file names such as `rp1.ron`.
    const ZLIB_HEADER: &str = "eN";

    let Some(after_prefix) = word.strip_prefix("rp") else {
        return false;
    };
    let Some((version, data)) = after_prefix.split_once('.') else {
        return false;
    };
    version.parse::<u32>().is_ok() && data.starts_with(ZLIB_HEADER)
}
