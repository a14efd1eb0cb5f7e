//! Resolves `open NAME` for names that are not saves.
//!
//! [`lookup`] decides what a built-in name means, here and on the command line. The command line
//! also accepts scripts, lists such as `election,figure-8`, and logs that begin like a save.

use raft_play_files::save::text::read_text;
use raft_play_files::teaching::lookup;
use raft_play_files::teaching::lookup::{Included, TASK_NAME_PREFIX};
use raft_play_files::teaching::possible::typed::is_text_of_typed_logs;
use raft_play_files::teaching::slides::ParsedCommandScript;

use super::host::{Store, can_load};
use super::markdown::with_compile_host;
use crate::state::opening::Opening;

/// Maximum size of a file with typed logs, in bytes.
const LOGS_BYTES_MAX: u64 = 1 << 20;

/// True if a name opens an included lecture or task, even if a save in another folder has that name.
pub(super) fn is_included_name(store: &dyn Store, name: &str) -> bool {
    let save_folders = store.save_folders();
    save_folders.is_some_and(|save_folders| lookup::is_included_lecture_or_task(save_folders, name))
}

/// Returns a name that opens the existing save `name`. Appends `.ron` if the bare name would open an
/// included task or lecture instead.
pub(super) fn unambiguous_save_name(store: &dyn Store, name: String) -> String {
    if is_included_name(store, &name) {
        format!("{name}.ron")
    } else {
        name
    }
}

/// Returns the opening for an included task, an included list of scenes, or a file with typed logs.
pub(super) fn resolve_included_name_or_logs_file(store: &dyn Store, name: &str) -> Option<Opening> {
    if !is_included_name(store, name) {
        return opening_from_typed_logs_file(store, name);
    }

    match lookup::find_included(name)? {
        // A name with the task prefix is already resolved.
        Included::Task(_) if name.starts_with(TASK_NAME_PREFIX) => None,
        Included::Task(_) => Some(Opening::Name(format!("{TASK_NAME_PREFIX}{name}"))),
        // A Markdown lecture is opened by its plain name, for a student.
        Included::Markdown => None,
        Included::SceneList => Some(Opening::Lecture(name.to_owned(), (1, 1))),
    }
}

/// Returns the opening for the file `name` if it contains typed logs, and is neither a script nor a
/// save.
fn opening_from_typed_logs_file(store: &dyn Store, name: &str) -> Option<Opening> {
    let typed_path = store.path(name, "");
    let path = store.save_folders()?.file_of(typed_path.to_str()?)?;
    let text = read_text(&path, LOGS_BYTES_MAX).ok()?;
    if !is_text_of_typed_logs(&text) {
        return None;
    }

    // A script can look like logs: `crash 2` is also the log of a server called `crash`.
    let is_script = with_compile_host(store, name, |host| {
        ParsedCommandScript::has_non_view_command(&text, host)
    });
    if is_script || can_load(store, name) {
        return None;
    }

    let logs = text.parse().ok()?;
    Some(Opening::Logs(logs, None))
}
