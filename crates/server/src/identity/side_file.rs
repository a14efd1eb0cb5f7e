//! Small files beside the log. Each has a checksum, a space, and one value in RON.

use std::io;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::storage::wal::LOST;
use crate::types::disk::Disk;

/// Returns `None` if the file does not exist, and [`io::ErrorKind::InvalidData`] if it is damaged.
pub(crate) fn read<T: DeserializeOwned>(disk: &impl Disk, file: &str) -> io::Result<Option<T>> {
    if !exists(disk, file)? {
        return Ok(None);
    }
    let bytes = disk.read(file)?;
    let value = std::str::from_utf8(&bytes).ok().and_then(|text| {
        let (checksum, text) = text.split_once(' ')?;
        let is_sound = checksum == checksum_of(text);
        is_sound.then(|| ron::from_str(text).ok()).flatten()
    });
    let damaged = || io::Error::new(io::ErrorKind::InvalidData, format!("{file}: damaged; {LOST}"));
    value.map(Some).ok_or_else(damaged)
}

pub(crate) fn write(disk: &mut impl Disk, file: &str, value: &impl Serialize) -> io::Result<()> {
    let text = ron::to_string(value).map_err(io::Error::other)?;
    replace(disk, file, &format!("{} {text}", checksum_of(&text)))
}

/// Replaces the content of a file, atomically and durably.
pub(crate) fn replace(disk: &mut impl Disk, file: &str, text: &str) -> io::Result<()> {
    let draft = format!("{file}.tmp");
    if exists(disk, &draft)? {
        disk.remove(&draft)?;
    }
    disk.create(&draft)?;
    disk.write_at(&draft, 0, text.as_bytes())?;
    disk.sync_now(&draft)?;
    disk.rename(&draft, file)?;
    disk.sync_directory()
}

pub(crate) fn exists(disk: &impl Disk, file: &str) -> io::Result<bool> {
    Ok(disk.list()?.iter().any(|name| name == file))
}

fn checksum_of(text: &str) -> String {
    format!("{:08x}", crc32c::crc32c(text.as_bytes()))
}
