//! Tells our files apart by their content.

use linearizability::syntax::skip_blank;
use raft_play_files::__private::slides::{ParsedCommandScript, is_lesson};
use raft_play_files::__private::typed::{has_clashing_names, has_numbered_rows, is_logs};
use raft_play_files::save::{Shelf, place_of};

use super::slides::around;

/// The kind of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FileKind {
    /// A save or a scene.
    Save,
    Task,
    Lesson,
    Lecture,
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

/// Fields that identify a file in RON. The first one that it has decides.
const FIELDS: [(&str, FileKind); 16] = [
    // Large files are mostly saves, and each search reads the whole text.
    ("now", FileKind::Save),
    ("goals", FileKind::Task),
    ("measure", FileKind::Experiment),
    ("scenes", FileKind::Lecture),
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
    pub(super) fn of(shelf: &Shelf, name: &str, text: &str) -> Self {
        if is_lesson(name, text) {
            return Self::Lesson;
        }

        if is_ron(text) {
            let known = FIELDS.iter().find(|(field, _)| !place_of(text, field).is_empty());
            return known.map_or(Self::Save, |(_, kind)| *kind);
        }

        // A script can have a link in a comment.
        let is_script = || {
            around(shelf, name, |around| {
                ParsedCommandScript::has_command(text, around)
            })
            .unwrap_or(false)
        };
        let has_bare_code = text.lines().map(without_comment).any(is_code);

        // `crash 2` is also the log of a server called `crash`, so commands come before logs.
        if has_bare_code || (is_code(text) && !is_script()) {
            Self::Code
        } else if linearizability::read(text, None).is_ok() {
            Self::History
        } else if text.trim_start().starts_with('{') {
            Self::Trace
        } else if is_script() {
            Self::Script
        } else if is_logs(text) || has_numbered_rows(text) || has_clashing_names(text) {
            Self::Logs
        } else {
            Self::Unknown
        }
    }
}

/// A link has `#` and `//` too, but no space after them.
fn without_comment(line: &str) -> &str {
    let start = ["# ", "// "].into_iter().filter_map(|mark| line.find(mark)).min();
    &line[..start.unwrap_or(line.len())]
}

/// True if a text begins as a file in RON does. A plain line such as `Crash(3)` has no field.
pub(super) fn is_ron(text: &str) -> bool {
    let text = skip_blank(text);
    let after_name = text.trim_start_matches(|sign: char| sign.is_ascii_alphabetic());
    let name = &text[..text.len() - after_name.len()];
    let is_struct = ["", "Save", "Script", "Task", "Lecture", "Experiment", "Config"].contains(&name);
    let Some(fields) = skip_blank(after_name).strip_prefix('(').filter(|_| is_struct) else {
        return text.starts_with("#![");
    };

    // The rows of Figure 7 begin with a bracket, too: `(a) 1 1 1 4`.
    let after_word = fields.trim_start_matches(char::is_alphanumeric);
    after_word == fields || !after_word.starts_with(')')
}

/// True if a text has a share code of any version, alone or in a link.
pub(super) fn is_code(text: &str) -> bool {
    // Its packed text begins with the header of zlib, so a file such as `rp1.ron` is no code.
    let mut words = text.split(|sign: char| sign.is_whitespace() || "='\"".contains(sign));
    words.any(|word| {
        let parts = word.strip_prefix("rp").and_then(|rest| rest.split_once('.'));
        parts.is_some_and(|(version, packed)| version.parse::<u32>().is_ok() && packed.starts_with("eN"))
    })
}
