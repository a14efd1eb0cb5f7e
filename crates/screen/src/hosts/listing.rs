//! Lists the saves on disk for the Open dialog. The user's saves come first, newest first.

use std::cmp::Reverse;
use std::fs;
use std::path::Path;
use std::time::SystemTime;

use raft_play_files::save::overview::description_of;
use raft_play_files::save::text::read_text;
use raft_play_files::save::{Listed, Origin, SaveFolders, shipped_text};
use time::{OffsetDateTime, UtcOffset};

use crate::state::view::OpenRow;

/// Maximum size of all saves that are read for their descriptions, in bytes.
const DESCRIBED_MAX: u64 = 4 << 20;

/// The sections of the list, in display order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum SaveListSection {
    /// Saves that the user has named.
    Named,
    /// Saves that the program has written by itself, such as `last`.
    Automatic,
    /// Scenes that ship with the program.
    Included,
}

/// Returns a row of the Open dialog for each save, sorted by section and then newest first.
pub(super) fn list_saves_as_open_dialog_rows(save_folders: &SaveFolders) -> Vec<OpenRow> {
    let mut saves = save_folders.list();

    // Included scenes have no date. The sort is stable, so they keep their order.
    saves.sort_by_cached_key(|save| {
        let (section, user_file) = classify_save(save);
        (section, Reverse(user_file.and_then(modification_time)))
    });

    let mut read_budget = DESCRIBED_MAX;
    saves
        .iter()
        .map(|save| build_open_dialog_row(save_folders, save, &mut read_budget))
        .collect()
}

/// Returns the section that a save is listed in, and its file unless it is an included scene.
fn classify_save(save: &Listed) -> (SaveListSection, Option<&Path>) {
    match &save.origin {
        Origin::Shipped => (SaveListSection::Included, None),
        Origin::File(path) if is_copy_of_included_scene(&save.name, path) => {
            (SaveListSection::Included, None)
        }
        Origin::File(path) | Origin::Recent(path) => (SaveListSection::Named, Some(path)),
        Origin::Last(path) | Origin::Previous(path) | Origin::Unfinished(path) => {
            (SaveListSection::Automatic, Some(path))
        }
    }
}

/// True if the file has the same text as the included scene `name`. That happens when the program
/// runs in its source tree.
fn is_copy_of_included_scene(name: &str, path: &Path) -> bool {
    let Some(scene_text) = shipped_text(name) else {
        return false;
    };
    let max_bytes = 2 * scene_text.len() as u64;
    read_text(path, max_bytes).is_ok_and(|file_text| file_text == scene_text)
}

/// Builds the row for one save. `read_budget` is the number of bytes that may still be read to
/// describe saves.
fn build_open_dialog_row(save_folders: &SaveFolders, save: &Listed, read_budget: &mut u64) -> OpenRow {
    let name = save.name.clone();
    let title = match &save.title {
        Ok(title) => title.clone().unwrap_or_default(),
        Err(error) => error.to_string(),
    };

    let (_, user_file) = classify_save(save);
    match user_file {
        None => OpenRow {
            name,
            title,
            origin: "included".to_owned(),
        },
        // For the user's saves, the date takes the place of the origin.
        Some(path) => OpenRow {
            name,
            title: describe_save_within_read_budget(save_folders, path, read_budget).unwrap_or(title),
            origin: modification_time(path).map(format_local_time).unwrap_or_default(),
        },
    }
}

/// Describes the contents of a save, or says why it can't be opened. Deducts the bytes that it
/// reads from `read_budget`.
///
/// Returns `None` if the file can't be read or the remaining budget is too small.
fn describe_save_within_read_budget(
    save_folders: &SaveFolders,
    path: &Path,
    read_budget: &mut u64,
) -> Option<String> {
    let file_size = fs::metadata(path).ok()?.len();
    if file_size > DESCRIBED_MAX {
        let mebibytes = file_size >> 20;
        return Some(format!("a large save of {mebibytes} MiB"));
    }
    *read_budget = read_budget.checked_sub(file_size)?;

    let text = read_text(path, file_size).ok()?;
    let description = description_of(&text, &path.display().to_string(), save_folders.machine_vtable());
    Some(description.unwrap_or_else(|error| error.to_string()))
}

fn modification_time(path: &Path) -> Option<SystemTime> {
    fs::metadata(path).ok()?.modified().ok()
}

/// Returns e.g. `2026-12-26 09:41`, or `2026-12-26 08:41 UTC` if the local time zone is unknown.
/// Returns an empty string if the time is out of range.
pub(super) fn format_local_time(time: SystemTime) -> String {
    let Some(utc) = to_utc(time) else {
        return String::new();
    };

    let local = UtcOffset::local_offset_at(utc)
        .ok()
        .and_then(|offset| utc.checked_to_offset(offset));
    let zone_suffix = if local.is_some() { "" } else { " UTC" };
    let time = local.unwrap_or(utc);
    format!(
        "{} {:02}:{:02}{zone_suffix}",
        time.date(),
        time.hour(),
        time.minute()
    )
}

/// Converts a time to UTC in whole seconds. Returns `None` if it is before 1970 or out of range.
fn to_utc(time: SystemTime) -> Option<OffsetDateTime> {
    let since_epoch = time.duration_since(SystemTime::UNIX_EPOCH).ok()?;
    let seconds = i64::try_from(since_epoch.as_secs()).ok()?;
    OffsetDateTime::from_unix_timestamp(seconds).ok()
}
