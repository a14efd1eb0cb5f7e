//! The list of the saves on a disk: the user's own come first, newest first, with their dates.

use std::cmp::Reverse;
use std::fs;
use std::path::Path;
use std::time::SystemTime;

use raft_play_files::__private::{description_of, played_by};
use raft_play_files::save::text::read_text;
use raft_play_files::save::{Listed, Origin, Shelf, shipped_text};
use time::{OffsetDateTime, UtcOffset};

use crate::state::view::OpenRow;

/// Maximum size of all saves that are read for their descriptions, in bytes.
const DESCRIBED_MAX: u64 = 4 << 20;

/// The parts of the list, in their order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum SaveListSection {
    Named,
    Automatic,
    Included,
}

/// Returns the rows of all saves.
pub(super) fn rows(shelf: &Shelf) -> Vec<OpenRow> {
    let mut all = shelf.list();
    // The sort is stable, so the included scenes keep their order.
    all.sort_by_cached_key(|listed| match part_of(listed) {
        (section, Some(path)) => (section, Reverse(modified(path))),
        (section, None) => (section, Reverse(None)),
    });

    let mut room = DESCRIBED_MAX;
    all.iter().map(|listed| row(shelf, listed, &mut room)).collect()
}

/// Returns the part that a save is in, and the file of one that the user has made.
fn part_of(listed: &Listed) -> (SaveListSection, Option<&Path>) {
    match &listed.origin {
        Origin::Shipped => (SaveListSection::Included, None),
        Origin::File(path) if is_included(&listed.name, path) => (SaveListSection::Included, None),
        Origin::File(path) | Origin::Recent(path) => (SaveListSection::Named, Some(path)),
        Origin::Last(path) | Origin::Previous(path) | Origin::Unfinished(path) => {
            (SaveListSection::Automatic, Some(path))
        }
    }
}

/// True if a file is only a copy of the included scene with its name, as in the program's sources.
fn is_included(name: &str, path: &Path) -> bool {
    shipped_text(name)
        .is_some_and(|scene| read_text(path, 2 * scene.len() as u64).is_ok_and(|text| text == scene))
}

/// `room` is the number of bytes that may still be read.
fn row(shelf: &Shelf, listed: &Listed, room: &mut u64) -> OpenRow {
    let title = match &listed.title {
        Ok(title) => title.clone().unwrap_or_default(),
        Err(error) => error.to_string(),
    };
    let (title, origin) = match part_of(listed).1 {
        None => (title, "included".to_owned()),
        Some(path) => (
            description(shelf, path, room).unwrap_or(title),
            modified(path).map(date_of).unwrap_or_default(),
        ),
    };
    OpenRow {
        name: listed.name.clone(),
        title,
        origin,
    }
}

/// Describes a save, or says why it can't be opened. Returns `None` if it is not read.
fn description(shelf: &Shelf, path: &Path, room: &mut u64) -> Option<String> {
    let length = fs::metadata(path).ok()?.len();
    if length > DESCRIBED_MAX {
        return Some(format!("a large save of {} MiB", length >> 20));
    }
    *room = room.checked_sub(length)?;

    let text = read_text(path, length).ok()?;
    let description = description_of(&text, &path.display().to_string(), played_by(shelf));
    Some(description.unwrap_or_else(|error| error.to_string()))
}

fn modified(path: &Path) -> Option<SystemTime> {
    fs::metadata(path).ok()?.modified().ok()
}

/// Returns the local date and time, as in `2026-12-26 09:41`. Returns an empty text if it is out of range.
pub(super) fn date_of(time: SystemTime) -> String {
    let seconds = time.duration_since(SystemTime::UNIX_EPOCH).ok();
    let seconds = seconds.and_then(|since| i64::try_from(since.as_secs()).ok());
    let Some(utc) = seconds.and_then(|seconds| OffsetDateTime::from_unix_timestamp(seconds).ok()) else {
        return String::new();
    };

    let local = UtcOffset::local_offset_at(utc)
        .ok()
        .and_then(|offset| utc.checked_to_offset(offset));
    let (time, zone) = local.map_or((utc, " UTC"), |local| (local, ""));
    format!("{} {:02}:{:02}{zone}", time.date(), time.hour(), time.minute())
}
