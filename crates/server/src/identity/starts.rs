//! Counts the starts of a server, in a file next to its log. Each start gets a new number, its
//! incarnation.

use std::io;

use raft_consensus::types::Incarnation;
use raft_consensus::types::disk::Disk;

use crate::identity::side_file;

/// File with the number of the last start.
pub(crate) const FILE: &str = "starts";

/// Returns the number of the next start. It must be [recorded](record) before the server runs.
pub(crate) fn next_incarnation(disk: &impl Disk) -> io::Result<Incarnation> {
    let previous = if side_file::exists(disk, FILE)? {
        read_last_incarnation(disk)?
    } else {
        Incarnation::default()
    };
    Ok(previous.next())
}

pub(crate) fn record(disk: &mut impl Disk, incarnation: Incarnation) -> io::Result<()> {
    side_file::replace_atomically(disk, FILE, &incarnation.number().to_string())
}

/// True if a server has been started from this disk. A disk that can't be read counts as used.
pub(crate) fn has_run(disk: &impl Disk) -> bool {
    side_file::exists(disk, FILE).unwrap_or(true)
}

fn read_last_incarnation<D: Disk>(disk: &D) -> io::Result<Incarnation> {
    let bytes = disk.read(FILE)?;
    let number = std::str::from_utf8(&bytes)
        .ok()
        .and_then(|text| text.parse().ok());
    // The next start needs a higher number.
    let number = number.filter(|number| *number < u64::MAX);
    number.map(Incarnation::new).ok_or_else(|| {
        let advice =
            format!("the file `{FILE}` must contain the number of starts of this server; write a number that is larger than ever before");
        io::Error::new(io::ErrorKind::InvalidData, advice)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::simulated::SimulatedDisk;

    #[test]
    fn no_two_starts_have_the_same_number() {
        let mut disk = SimulatedDisk::default();
        for number in 1..=3 {
            assert_eq!(next_incarnation(&disk).unwrap(), Incarnation::new(number));
            record(&mut disk, Incarnation::new(number)).unwrap();
            disk.power_cut_losing_everything();
        }
        disk.write_at(FILE, 0, b"x").unwrap();
        assert_eq!(
            next_incarnation(&disk).unwrap_err().kind(),
            io::ErrorKind::InvalidData
        );
    }

    #[test]
    #[cfg(unix)]
    fn a_disk_that_can_not_be_listed_counts_as_used() {
        let folder = tempfile::tempdir().unwrap();
        let disk = crate::storage::real::RealDisk::open(folder.path()).unwrap();
        assert!(!has_run(&disk));
        folder.close().unwrap();
        assert!(has_run(&disk));
    }
}
