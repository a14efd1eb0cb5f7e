//! The replicated state machine. Most applications implement [`Machine`]. A large state, or one on disk,
//! needs [`StateMachine`].

pub(crate) mod answer_file;
pub(crate) mod applying;
mod key_value;
#[cfg(feature = "simulation")]
pub(crate) mod progress;
mod sessions;
mod snapshot;
pub(crate) mod typed;

pub(crate) use self::answer_file::SessionAnswerFile;
#[doc(hidden)]
pub use self::applying::{advance_time, apply_command};
pub use self::key_value::{KeyValue, KeyValueCommand, KeyValueError};
#[cfg(feature = "simulation")]
#[doc(hidden)]
pub use self::progress::{MachineCallMonitor, RunningMachineCall};
pub(crate) use self::sessions::ApplyError;
pub use self::sessions::SessionRefusal;
#[doc(hidden)]
pub use self::sessions::{Execution, SerialCheck, Session, SessionTable, Sessions, WINDOW};
pub use self::snapshot::{MachineSnapshot, RestoreError, SnapshotError, SnapshotTask, Snapshots, read_all};
#[doc(hidden)]
pub use self::typed::parts::{CompoundValuePart, CompoundValueText, without_field_names};
pub use self::typed::{Cache, Context, EncodingError, Machine, Typed};

use std::any::Any;
use std::error::Error;
use std::io::{self, Read};
use std::path::Path;

use bytes::Bytes;
use raft_consensus::types::{ClusterTime, LogIndex};

/// A state machine. Every server applies the committed commands to it in log order (§2).
///
/// It must be deterministic: the same commands in the same order must give the same state and the
/// same answers on every server. An invalid command must get an error as its answer and must not
/// panic, because it is in the log of every server.
pub trait StateMachine: Send + 'static {
    /// Applies a committed command and returns the answer for the client.
    fn apply(&mut self, command: &[u8]) -> Bytes;

    /// Applies the committed command of the entry at `index`. A state machine that keeps its state
    /// on disk overrides this method. It must write the index together with the state.
    ///
    /// The server calls it only for entries after [`applied`](Self::applied).
    fn apply_at(&mut self, _index: LogIndex, command: &[u8]) -> Bytes {
        self.apply(command)
    }

    /// Like [`apply_at`](Self::apply_at), for a state machine that can fail. The server calls this method.
    ///
    /// # Errors
    ///
    /// Fails if this server can't apply the command although others may, for example with a full disk or
    /// with an older program. The server then stops, and applies the command again at its next start.
    fn try_apply(&mut self, index: LogIndex, command: &[u8]) -> io::Result<Bytes> {
        Ok(self.apply_at(index, command))
    }

    /// Returns a command to append in place of a client's command, or `None` to append the original.
    ///
    /// Override it if [`try_apply`](Self::try_apply) fails for commands that it does not understand.
    /// Otherwise one bad client could stop all servers. The substitute must be a command that changes
    /// nothing, and whose answer tells the client why. The server that receives the request and
    /// the leader both call this.
    fn substitute_for(_command: &[u8]) -> Option<Bytes>
    where
        Self: Sized,
    {
        None
    }

    /// Returns the index of the last entry that the state contains.
    ///
    /// A state machine that keeps its state on disk overrides this method. The server then skips the commands
    /// up to this index. It does not restore the state from a snapshot that ends at this index or earlier, and
    /// asks for no snapshot below it.
    fn applied(&self) -> LogIndex {
        LogIndex::GENESIS
    }

    /// Returns the answer that the command at `index` got, or `None` if the state machine has not stored it.
    ///
    /// After a restart, the server skips the commands up to [`applied`](Self::applied), but a session can still
    /// repeat one. A [`Server`](crate::Server) records their answers, and asks only for those that a crash has
    /// lost. After `None`, it answers a repetition with [`AnswerLost`](crate::AskError::AnswerLost).
    ///
    /// # Errors
    ///
    /// Fails if the answer can't be read. The server then stops.
    fn stored_answer(&self, _index: LogIndex, _command: &[u8]) -> io::Result<Option<Bytes>> {
        Ok(None)
    }

    /// Answers a query about the current state, without changing it.
    fn query(&self, query: &[u8]) -> Bytes;

    /// Returns the latest finished snapshot, if there is one. Never blocks.
    fn snapshot(&self) -> Option<MachineSnapshot>;

    /// Replaces the state by that of a snapshot. The same bytes must give the same state on every
    /// server.
    ///
    /// # Errors
    ///
    /// Fails if the state could not be replaced. The bytes can come from another server, so invalid
    /// ones must not cause a panic.
    fn restore(&mut self, reader: &mut dyn Read) -> Result<(), RestoreError>;

    /// Starts a snapshot of the current state, which contains all entries up to `index`. Entries
    /// that are applied later must not change it. When the task is complete,
    /// [`snapshot`](Self::snapshot) returns the result.
    ///
    /// [`Snapshots`] implements this for a state machine that can serialize its state quickly. With
    /// a large state this would need twice the memory. It is better to share the values with the
    /// snapshot and to serialize them when the snapshot is read.
    ///
    /// Equal states should have equal bytes, so write maps in the order of their keys. Then the
    /// simulator finds every difference between snapshots. Otherwise it finds only those that
    /// [`Inspect::contents`] shows.
    fn perform_snapshot(&mut self, index: LogIndex) -> SnapshotTask;

    /// Called when the server has the reader of the latest snapshot and needs no other one. The
    /// state machine can free the memory of the snapshot.
    fn release_snapshot(&mut self) {}

    /// True if leaders must write the time even without sessions. This and the next two methods connect a
    /// [`Typed`] to the cluster's time.
    #[doc(hidden)]
    fn uses_cluster_time(&self) -> bool {
        false
    }

    #[doc(hidden)]
    fn apply_at_time(&mut self, index: LogIndex, _time: ClusterTime, command: &[u8]) -> io::Result<Bytes> {
        self.try_apply(index, command)
    }

    #[doc(hidden)]
    fn advance_cluster_time(&mut self, _index: LogIndex, _time: ClusterTime) {}

    /// Tells a [`Typed`] that a real server runs it.
    #[doc(hidden)]
    fn mark_as_hosted(&mut self) {}

    /// Like [`substitute_for`](Self::substitute_for). The simulator overrides it, because it knows the type
    /// of its state machine only at run time.
    #[doc(hidden)]
    fn find_substitute(&self, command: &[u8]) -> Option<Bytes>
    where
        Self: Sized,
    {
        Self::substitute_for(command)
    }
}

/// A state machine that the playground can display.
pub trait Inspect: StateMachine {
    /// Returns a description of a command with a few characters, for a log cell: `x=3`.
    fn describe(command: &[u8]) -> String;

    /// Returns the state as pairs of names and values, in a fixed order.
    fn contents(&self) -> Vec<(String, String)>;

    /// Returns a command for a simulated client, or `None` if there are no sample commands. `key`
    /// selects a part of the state, from 0. Different numbers give different commands. The fuzzer
    /// simplifies commands to the one for 0 and 1.
    fn sample_command(_key: u64, _number: u64) -> Option<String> {
        None
    }

    /// Returns a query for a simulated client. `key` selects a part of the state, from 0.
    fn sample_query(_key: u64) -> Option<String> {
        None
    }

    /// Returns the name that identifies this state machine in saves. `raft_play::play` needs one.
    ///
    /// With a name, the simulator also compares the [`contents`](Self::contents) of several copies after each
    /// command.
    fn machine_name() -> Option<&'static str> {
        None
    }

    /// Turns a line that a user has typed into a command. The default takes its bytes. Sample commands are
    /// such lines, too.
    fn parse_command(line: &str) -> Result<Bytes, Box<dyn Error>> {
        Ok(Bytes::copy_from_slice(line.as_bytes()))
    }

    /// Describes the answer to a command or a query. The default is [`readable`].
    fn describe_answer(answer: &[u8]) -> String {
        readable(answer)
    }

    /// Returns an error if the state is one that must never occur.
    fn check_invariant(&self) -> Result<(), Box<dyn Error>> {
        Ok(())
    }

    /// Opens the state in a folder, which is empty at first. A state machine that keeps its state on disk
    /// overrides this method. The simulator then crashes and restarts it as a real server would.
    fn open_in(_folder: &Path) -> Option<io::Result<Self>>
    where
        Self: Sized,
    {
        None
    }
}

/// Returns bytes as one line of text, with control characters escaped. Bytes that are not UTF-8 are
/// shown in hexadecimal.
pub fn readable(bytes: &[u8]) -> String {
    match std::str::from_utf8(bytes) {
        Ok(text) => text.chars().flat_map(escape_unless_printable).collect(),
        Err(_) => bytes
            .iter()
            .flat_map(|byte| [byte >> 4, byte & 0xf])
            .filter_map(hex_digit)
            .collect(),
    }
}

/// Returns a text as one line. Control characters, invisible characters and those that change the
/// text direction are escaped, for example as `\u{1b}`.
#[doc(hidden)]
pub fn plain(text: &str) -> String {
    if !text.contains(is_hidden) {
        return text.to_owned();
    }

    text.chars()
        .flat_map(|character| escape_if(is_hidden(character), character))
        .collect()
}

/// True for control characters, for characters that change the text direction, and for invisible
/// ones that are not part of a letter.
#[doc(hidden)]
pub fn is_hidden(character: char) -> bool {
    character.is_control()
        || matches!(character,
            '\u{ad}' | '\u{61c}' | '\u{180e}' | '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}'
            | '\u{2060}'..='\u{206f}' | '\u{feff}' | '\u{fff9}'..='\u{fffb}'
            | '\u{e0000}'..='\u{e00ff}' | '\u{e01f0}'..='\u{e0fff}')
}

/// Returns the message in the payload of a panic.
pub(crate) fn message_of_panic(payload: &(dyn Any + Send)) -> &str {
    let text = payload.downcast_ref::<String>().map(String::as_str);
    let text = text.or_else(|| payload.downcast_ref::<&str>().copied());
    text.unwrap_or("without a message")
}

fn hex_digit(nibble: u8) -> Option<char> {
    char::from_digit(u32::from(nibble), 16)
}

/// Escapes a character unless it is a space, a letter, a digit or printable ASCII.
fn escape_unless_printable(character: char) -> impl Iterator<Item = char> {
    let is_printable = character == ' ' || character.is_alphanumeric() || character.is_ascii_graphic();
    escape_if(!is_printable, character)
}

/// Yields an escape such as `\u{1b}` if `needs_escape`, and otherwise the character itself.
fn escape_if(needs_escape: bool, character: char) -> impl Iterator<Item = char> {
    let unchanged = (!needs_escape).then_some(character);
    let escape = needs_escape.then(|| character.escape_unicode());
    unchanged.into_iter().chain(escape.into_iter().flatten())
}
