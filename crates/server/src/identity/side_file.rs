//! Small files beside the log. Each has a checksum, a space, and one value in RON.

use std::io;

use raft_consensus::types::disk::Disk;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::storage::wal::LOST;

/// Reads the value in a file. Returns `None` if the file does not exist, and
/// [`io::ErrorKind::InvalidData`] if it is damaged or of a later format.
pub(crate) fn read<T: DeserializeOwned>(disk: &impl Disk, file: &str) -> io::Result<Option<T>> {
    if !exists(disk, file)? {
        return Ok(None);
    }

    let bytes = disk.read(file)?;
    let invalid = |problem: String| io::Error::new(io::ErrorKind::InvalidData, format!("{file}: {problem}"));
    let checksum_and_text = std::str::from_utf8(&bytes)
        .ok()
        .and_then(|content| content.split_once(' '));
    let text = match checksum_and_text {
        Some((checksum, text)) if checksum == checksum_of(text) => text,
        Some(_) | None => return Err(invalid(format!("damaged; {LOST}"))),
    };

    // The checksum matches, so a program has written exactly this. If it can't be parsed, it is too new.
    let too_new = |version: &str| {
        invalid(format!(
            "intact, but of {version}. This program reads version 1. Use a newer raft-play"
        ))
    };
    match ron::from_str(text) {
        Ok(SideFileVersionHeader { version }) if version > 1 => Err(too_new(&format!("version {version}"))),
        Ok(_) | Err(_) => ron::from_str(text)
            .map(Some)
            .map_err(|_| too_new("a later format")),
    }
}

/// The `version` field of a file. Files of version 1 have none.
#[derive(serde::Deserialize)]
#[serde(rename = "Head")]
struct SideFileVersionHeader {
    version: u64,
}

/// Stores a value with its checksum, atomically and durably.
pub(crate) fn write(disk: &mut impl Disk, file: &str, value: &impl Serialize) -> io::Result<()> {
    let text = ron::to_string(value).map_err(io::Error::other)?;
    replace_atomically(disk, file, &format!("{} {text}", checksum_of(&text)))
}

/// Replaces the content of a file, atomically and durably.
pub(crate) fn replace_atomically(disk: &mut impl Disk, file: &str, text: &str) -> io::Result<()> {
    let temporary = format!("{file}.tmp");
    if exists(disk, &temporary)? {
        disk.remove(&temporary)?;
    }

    disk.create(&temporary)?;
    disk.write_at(&temporary, 0, text.as_bytes())?;
    disk.sync_now(&temporary)?;
    disk.rename(&temporary, file)?;
    disk.sync_directory()
}

pub(crate) fn exists(disk: &impl Disk, file: &str) -> io::Result<bool> {
    Ok(disk.list()?.iter().any(|name| name == file))
}

fn checksum_of(text: &str) -> String {
    format!("{:08x}", crc32c::crc32c(text.as_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::simulated::SimulatedDisk;

    #[test]
    fn a_later_format_is_not_called_damaged() {
        let mut disk = SimulatedDisk::new();
        for (text, expected) in [
            ("(version:2,more:1)", "of version 2"),
            ("Other", "a later format"),
        ] {
            replace_atomically(&mut disk, "file", &format!("{} {text}", checksum_of(text))).unwrap();
            let error = read::<u64>(&disk, "file").unwrap_err().to_string();
            assert!(error.contains(expected) && !error.contains(LOST), "{error}");
        }
    }
}
