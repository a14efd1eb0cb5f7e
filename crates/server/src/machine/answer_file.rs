//! The answers that a state machine on disk has given in sessions.
//!
//! After a restart, the server skips the commands that such a state contains. But a client can still repeat one,
//! so the server keeps their answers in a file.
//!
//! A record has the session, the serial number and the length of the answer in 8 bytes each, the answer,
//! and the CRC-32C of all that in 4 bytes. Numbers are big-endian. Records are not synced, because that
//! would cost a sync for each command. So a power failure can lose the last ones. A crash loses one answer if it
//! comes between the state machine's write and the record.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};

use bytes::{Buf, BufMut, Bytes};
use raft_consensus::types::{SerialNumber, SessionId};

use super::SessionTable;
use crate::storage::real::create_private_file;

pub(crate) const FILE: &str = "answers";

/// The file is rewritten when it has doubled, and has grown by at least this number of bytes.
const GROWTH_MIN: usize = 4 << 20;

type SessionAnswerKey = (SessionId, SerialNumber);

#[derive(Debug)]
pub(crate) struct SessionAnswerFile {
    path: PathBuf,
    /// The answers from before this start.
    earlier_answers: BTreeMap<SessionAnswerKey, Bytes>,
    /// `None` until the first new answer.
    file: Option<File>,
    /// The number of bytes that can be appended before the file is rewritten.
    bytes_until_rewrite: usize,
}

impl SessionAnswerFile {
    /// Reads the answers from before this start. Changes nothing on the disk.
    pub(crate) fn open(directory: &Path) -> io::Result<Self> {
        let path = directory.join(FILE);
        let bytes = match fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
            read => read?,
        };

        let mut rest = &bytes[..];
        Ok(Self {
            path,
            earlier_answers: std::iter::from_fn(|| decode_record(&mut rest)).collect(),
            file: None,
            bytes_until_rewrite: 0,
        })
    }

    /// Returns the answer that a command got before this start.
    pub(super) fn take_earlier(&mut self, key: SessionAnswerKey) -> Option<Bytes> {
        self.earlier_answers.remove(&key)
    }

    /// Stores the answer to a new command. `table` must contain it, and all earlier ones that still matter.
    pub(super) fn append(
        &mut self,
        key: SessionAnswerKey,
        answer: &[u8],
        table: &SessionTable,
    ) -> io::Result<()> {
        let record = encode_record(key, answer);
        if let Some(file) = &mut self.file
            && record.len() <= self.bytes_until_rewrite
        {
            self.bytes_until_rewrite -= record.len();
            return file.write_all(&record);
        }

        // This is the first answer since the start, or the file has grown too much.
        self.rewrite(table)
    }

    /// Replaces the file by the answers in `table`. This drops acknowledged answers and a torn last record.
    fn rewrite(&mut self, table: &SessionTable) -> io::Result<()> {
        let mut records = Vec::new();
        for (id, session) in table.iter() {
            for (serial, answer) in &session.answers {
                if let Some(answer) = answer {
                    records.extend(encode_record((id, *serial), answer));
                }
            }
        }

        // A crash can have left the temporary file. If it can't be removed, creating it reports that.
        let temporary = self.path.with_extension("tmp");
        drop(fs::remove_file(&temporary));

        // The file stays open for later appends, also after the rename.
        let file = self.file.insert(create_private_file(&temporary)?);
        file.write_all(&records)?;

        self.earlier_answers.clear();
        self.bytes_until_rewrite = records.len().max(GROWTH_MIN);
        fs::rename(temporary, &self.path)
    }
}

fn encode_record((session, serial): SessionAnswerKey, answer: &[u8]) -> Vec<u8> {
    let mut record = Vec::new();
    record.put_u64(session.number());
    record.put_u64(serial.number());
    record.put_u64(answer.len() as u64);
    record.put_slice(answer);
    record.put_u32(crc32c::crc32c(&record));
    record
}

/// Reads a record and advances `rest`. Returns `None` at the end, and at a torn record.
fn decode_record(rest: &mut &[u8]) -> Option<(SessionAnswerKey, Bytes)> {
    let record = *rest;
    let session = SessionId::new(rest.try_get_u64().ok()?);
    let serial = SerialNumber::new(rest.try_get_u64().ok()?);
    let length = usize::try_from(rest.try_get_u64().ok()?).ok()?;
    let answer = Bytes::copy_from_slice(rest.split_off(..length)?);

    let consumed_bytes = &record[..record.len() - rest.len()];
    let checksum = crc32c::crc32c(consumed_bytes);
    let stored_checksum = rest.try_get_u32().ok()?;
    (stored_checksum == checksum).then_some(((session, serial), answer))
}

#[cfg(test)]
mod tests {
    use std::io::Read;
    use std::time::Duration;

    use raft_consensus::types::{LogIndex, Payload, SessionCommand};

    use super::*;
    use crate::machine::{
        Execution, MachineSnapshot, RestoreError, SerialCheck, Sessions, SnapshotTask, StateMachine,
    };

    #[test]
    fn only_a_whole_record_is_read() {
        let key = (SessionId::new(7), SerialNumber::new(2));
        let record = encode_record(key, b"done");
        assert_eq!(decode_record(&mut &record[..]), Some((key, "done".into())));

        for offset in 0..record.len() {
            let mut damaged = record.clone();
            damaged[offset] ^= 0x80;
            assert_eq!(decode_record(&mut &damaged[..]), None);
            assert_eq!(decode_record(&mut &record[..offset]), None);
        }
    }

    /// Acts like a state machine on disk. Its answer is the command. It stores only the answer `kept`, and
    /// writes nothing for the command `look`.
    struct Echo {
        applied: LogIndex,
    }

    impl StateMachine for Echo {
        fn apply(&mut self, _: &[u8]) -> Bytes {
            unreachable!("sessions call `apply_at`")
        }

        fn apply_at(&mut self, index: LogIndex, command: &[u8]) -> Bytes {
            assert!(index > self.applied, "the state already contains {index}");
            if command != b"look" {
                self.applied = index;
            }
            Bytes::copy_from_slice(command)
        }

        fn stored_answer(&self, _: LogIndex, command: &[u8]) -> io::Result<Option<Bytes>> {
            Ok((command == b"kept").then(|| "kept".into()))
        }

        fn applied(&self) -> LogIndex {
            self.applied
        }

        fn query(&self, _: &[u8]) -> Bytes {
            unreachable!("these tests send no query")
        }

        fn snapshot(&self) -> Option<MachineSnapshot> {
            None
        }

        fn restore(&mut self, _: &mut dyn Read) -> Result<(), RestoreError> {
            unreachable!("these tests have no snapshot")
        }

        fn perform_snapshot(&mut self, _: LogIndex) -> SnapshotTask {
            unreachable!("these tests have no snapshot")
        }
    }

    /// One start of a server. Its first two entries open the sessions 1 and 2.
    struct Run {
        sessions: Sessions<Echo>,
        last: LogIndex,
    }

    impl Run {
        /// Starts with a state that contains the entries up to `applied`.
        fn start(folder: &Path, applied: u64) -> Self {
            let applied = LogIndex::new(applied);
            let mut sessions = Sessions::around(Echo { applied });
            sessions.keep_answers_in(SessionAnswerFile::open(folder).unwrap());

            let last = LogIndex::GENESIS;
            let mut run = Self { sessions, last };
            for _ in 0..2 {
                let timeout = Duration::from_secs(10);
                run.apply(&Payload::OpenSession { timeout });
            }
            run
        }

        fn apply(&mut self, payload: &Payload) -> Execution {
            self.last = self.last.next();
            self.sessions.apply(self.last, payload, SerialCheck::Kept)
        }
    }

    fn request(session: u64, serial: u64, acknowledged: u64, command: impl Into<Bytes>) -> Payload {
        Payload::SessionCommand(SessionCommand {
            session: SessionId::new(session),
            serial: SerialNumber::new(serial),
            acknowledged: SerialNumber::new(acknowledged),
            command: command.into(),
        })
    }

    #[test]
    fn all_sessions_keep_their_answers_across_restarts() {
        let folder = tempfile::tempdir().unwrap();
        let commands = [(2, 2, "a"), (1, 1, "b"), (2, 1, ""), (1, 2, "d"), (2, 3, "e")];

        // The second start ends before it has caught up with its state.
        for (applied, count) in [(0, 4), (6, 2), (6, 4), (6, 5), (7, 5)] {
            let mut run = Run::start(folder.path(), applied);
            for &(session, serial, text) in &commands[..count] {
                let execution = run.apply(&request(session, serial, 1, text));
                assert_eq!(execution, Execution::Executed(text.into()));
            }

            for &(session, serial, text) in &commands[..count] {
                let execution = run.apply(&request(session, serial, 1, text));
                assert_eq!(execution, Execution::Repeated(text.into()));
            }
        }
    }

    /// The state machine may know only the answer to its last command, and a later one replaces that.
    #[test]
    fn answer_to_the_last_skipped_command_is_recorded() {
        let folder = tempfile::tempdir().unwrap();

        // The state contains entry 3, but the server has crashed before it has recorded the answer.
        Run::start(folder.path(), 3).apply(&request(1, 1, 1, "kept"));

        let mut file = SessionAnswerFile::open(folder.path()).unwrap();
        let key = (SessionId::new(1), SerialNumber::new(1));
        assert_eq!(file.take_earlier(key), Some("kept".into()));
    }

    #[test]
    fn answer_without_a_record_stays_lost_across_restarts() {
        let folder = tempfile::tempdir().unwrap();

        // The first start rewrites the file for the second command.
        for applied in [3, 4] {
            let mut run = Run::start(folder.path(), applied);
            assert_eq!(run.apply(&request(1, 1, 1, "a")), Execution::AnswerLost);
            assert_eq!(run.apply(&request(1, 2, 1, "")), Execution::Executed("".into()));

            assert_eq!(run.apply(&request(1, 1, 1, "a")), Execution::AnswerLost);
            assert_eq!(run.apply(&request(1, 2, 1, "")), Execution::Repeated("".into()));
        }
    }

    #[test]
    fn answer_to_a_command_that_writes_nothing_is_recorded() {
        let folder = tempfile::tempdir().unwrap();

        for applied in [0, 5] {
            let mut run = Run::start(folder.path(), applied);
            for (serial, text) in (1..).zip(["a", "look", "b"]) {
                let execution = run.apply(&request(1, serial, 1, text));
                assert_eq!(execution, Execution::Executed(text.into()));
            }
        }
    }

    #[test]
    fn command_that_the_state_lacks_gets_no_answer_from_the_file() {
        let folder = tempfile::tempdir().unwrap();
        Run::start(folder.path(), 0).apply(&request(1, 1, 1, "old"));

        let execution = Run::start(folder.path(), 0).apply(&request(1, 1, 1, "new"));

        assert_eq!(execution, Execution::Executed("new".into()));
    }

    #[test]
    fn torn_record_hides_no_later_answer() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join(FILE), b"torn").unwrap();
        Run::start(folder.path(), 0).apply(&request(1, 1, 1, "a"));

        let execution = Run::start(folder.path(), 3).apply(&request(1, 1, 1, "a"));

        assert_eq!(execution, Execution::Executed("a".into()));
    }

    #[test]
    fn rewrite_drops_only_acknowledged_answers() {
        let folder = tempfile::tempdir().unwrap();
        let mut run = Run::start(folder.path(), 0);
        run.apply(&request(1, 1, 1, "a"));

        // The file has room for three of these answers, so the fourth causes a rewrite.
        let long = Bytes::from(vec![b'x'; GROWTH_MIN / 4]);
        for serial in 1..=4 {
            run.apply(&request(2, serial, serial, long.clone()));
        }

        let file = SessionAnswerFile::open(folder.path()).unwrap();
        let keys = file.earlier_answers.keys();
        let keys: Vec<_> = keys
            .map(|(session, serial)| (session.number(), serial.number()))
            .collect();
        assert_eq!(keys, [(1, 1), (2, 4)]);
    }

    #[test]
    fn answer_that_cannot_be_recorded_is_a_failure() {
        let folder = tempfile::tempdir().unwrap();
        let mut run = Run::start(folder.path(), 0);
        fs::create_dir(folder.path().join("answers.tmp")).unwrap();

        let execution = run.apply(&request(1, 1, 1, "a"));

        assert_eq!(execution, Execution::Nothing);
        assert!(run.sessions.check_not_failed().is_err());
    }

    #[test]
    fn unreadable_file_does_not_count_as_empty() {
        let folder = tempfile::tempdir().unwrap();
        fs::create_dir(folder.path().join(FILE)).unwrap();

        assert!(SessionAnswerFile::open(folder.path()).is_err());
    }

    #[cfg(unix)]
    #[test]
    fn only_the_owner_can_read_the_answers() {
        use std::os::unix::fs::PermissionsExt;

        let folder = tempfile::tempdir().unwrap();
        Run::start(folder.path(), 0).apply(&request(1, 1, 1, "secret"));

        let permissions = fs::metadata(folder.path().join(FILE)).unwrap().permissions();
        assert_eq!(permissions.mode() & 0o077, 0);
    }
}
