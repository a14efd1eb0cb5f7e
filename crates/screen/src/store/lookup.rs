//! Finds out what `open NAME` means if the name is no save, as the command line does.

use raft_play_files::__private::lookup;
use raft_play_files::__private::slides::{ParsedCommandScript, included_text};
use raft_play_files::__private::typed::is_logs;
use raft_play_files::save::text::read_text;

use super::host::Store;
use super::lesson::around_file;
use crate::state::opening::{Opening, TASK};

/// Maximum size of a file with typed logs, in bytes.
const LOGS_BYTES_MAX: u64 = 1 << 20;

/// True if a name opens an included lecture or task, even if a save in another folder has that name.
pub(super) fn means_included(store: &impl Store, name: &str) -> bool {
    let shelf = store.__private_shelf();
    shelf.is_some_and(|shelf| lookup::means_included(shelf, name))
}

/// Returns the text that opens an existing save. With its ending, it can't mean an included task.
pub(super) fn unambiguous_save_name(store: &impl Store, name: String) -> String {
    if means_included(store, &name) {
        format!("{name}.ron")
    } else {
        name
    }
}

/// Returns the opening for an included task, an included list of scenes, or a file with typed logs.
pub(super) fn resolve_name(store: &impl Store, name: &str) -> Option<Opening> {
    if !means_included(store, name) {
        return read_logs(store, name);
    }

    match lookup::find_included_task(name) {
        Some(_) if name.starts_with(TASK) => None,
        Some(_) => Some(Opening::Name(format!("{TASK}{name}"))),
        // A lesson opens by its name, for a student.
        None if included_text(name).is_some() => None,
        None => Some(Opening::Lecture(name.to_owned(), (1, 1))),
    }
}

fn read_logs(store: &impl Store, name: &str) -> Option<Opening> {
    let typed_path = store.path(name, "");
    let path = store.__private_shelf()?.file_of(typed_path.to_str()?)?;
    let text = read_text(&path, LOGS_BYTES_MAX).ok()?;

    // `crash 2` is also the log of a server called `crash`.
    let is_script = || {
        around_file(store, name, |around| {
            ParsedCommandScript::has_command(&text, around)
        })
    };
    if !is_logs(&text) || is_script() || store.load(name).is_ok() {
        return None;
    }
    Some(Opening::Logs(text.parse().ok()?, None))
}
