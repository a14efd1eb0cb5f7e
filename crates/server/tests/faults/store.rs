//! A log store of an application: a file with a line for each write.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::Path;
use std::sync::Arc;

use raft_consensus::durable::{GroupSync, Metadata, Store, Write};
use raft_consensus::types::{Configuration, Entries, Entry, LogPosition, Snapshot, WriteSequence};
use raft_consensus::{Log, Persistent};
use raft_server::Begin;

use super::machine::{Switches, Trouble};

pub struct Journal(File);

impl Journal {
    pub fn open(folder: &Path, begin: Begin) -> (Self, Persistent) {
        let path = folder.join("journal");
        if !path.exists() {
            let founders = match begin {
                Begin::Found(founders) => founders,
                Begin::Join | Begin::Continue => Configuration::default(),
            };
            fs::create_dir_all(folder).unwrap();
            fs::write(&path, ron::to_string(&founders).unwrap() + "\n").unwrap();
        }
        let text = fs::read_to_string(&path).unwrap();
        let mut lines = text.lines();
        let founders: Configuration = ron::from_str(lines.next().unwrap()).unwrap();
        let mut content = Persistent {
            log: Log::after(LogPosition::GENESIS, founders.into()),
            ..Persistent::default()
        };
        for line in lines {
            let (metadata, snapshot, compact, truncate, first, entries): (
                Option<_>,
                Option<_>,
                _,
                _,
                _,
                Vec<Entry>,
            ) = ron::from_str(line).unwrap();
            content.apply(&Write {
                sequence: WriteSequence::default(),
                metadata: metadata.map(|(term, vote)| Metadata { term, vote }),
                snapshot: snapshot.map(|(last, configuration, data): (_, _, bytes::Bytes)| Snapshot {
                    last,
                    configuration,
                    data: data.into(),
                }),
                compact,
                truncate,
                append: Entries::new(first, entries),
            });
        }
        (Self(File::options().append(true).open(path).unwrap()), content)
    }
}

impl GroupSync for Journal {}

impl Store for Journal {
    type Sync = ();
    type Synced = ();
    type Error = io::Error;

    fn begin(&mut self, write: &Write) -> io::Result<()> {
        let snapshot = write.snapshot.as_ref();
        let line = (
            write.metadata.map(|metadata| (metadata.term, metadata.vote)),
            snapshot.map(|snapshot| {
                (
                    snapshot.last,
                    &snapshot.configuration,
                    snapshot.data.read_all().unwrap(),
                )
            }),
            write.compact,
            write.truncate,
            write.append.first_index(),
            write.append.as_slice(),
        );
        writeln!(self.0, "{}", ron::to_string(&line).unwrap())
    }

    fn sync((): ()) -> io::Result<()> {
        Ok(())
    }

    fn settle(&mut self, (): ()) {}
}

/// A journal on the disk of this server. A write stays in memory until its sync.
pub struct Troubled(pub Journal, pub u64, pub Arc<Switches>);

impl GroupSync for Troubled {}

impl Store for Troubled {
    type Sync = (u64, Arc<Switches>, Write);
    type Synced = ();
    type Error = io::Error;

    fn begin(&mut self, write: &Write) -> io::Result<Self::Sync> {
        self.0.begin(write)?;
        Ok((self.1, Arc::clone(&self.2), write.clone()))
    }

    fn sync((id, switches, _write): Self::Sync) -> io::Result<()> {
        switches.delay(Trouble::SlowDisk, id, 200);
        switches.hang(Trouble::HangingDisk, id);
        switches.fail(Trouble::FailingDisk, id)
    }

    fn settle(&mut self, (): ()) {}
}
