//! Encoding of entries.
//!
//! Consecutive entries of the same term and kind form a run. A run begins with a number: its three
//! low bits are the form, the others are the number of entries. The term and the contents follow.
//! So most commands need only one additional byte for their length, and none if all commands of a
//! run have the same length.

use bytes::Bytes;
use raft_consensus::types::{
    ClusterTime, Entries, Entry, LogPosition, Payload, SerialNumber, SessionCommand, SessionId, Term,
};

use super::code::{OneByteWireEnum, codes};
use super::configuration;
use super::error::{EncodeError, Fault, WireError};
use super::reader::FrameReader;
use super::writer::FrameWriter;

/// Number of low bits in a run's header that hold its [`Form`].
const FORM_BITS: u32 = 3;

/// Estimated length of the encoding without the commands, in bytes: for a run, and for each of its
/// entries.
const OVERHEAD_BYTES: usize = 16;

codes! {
    /// Encoding of the entries in a run.
    Form, "a form of entries" {
        // A single no-op. No-ops take no bytes, so the length of the frame would not limit their
        // number.
        Noop = 0,
        // Commands, each preceded by its length.
        Commands = 1,
        // Commands of the same length. The length comes once, before them, and is not 0.
        SameLength = 2,
        Configurations = 3,
        OpenSessions = 4,
        // Commands within sessions.
        SessionCommands = 5,
        ClusterTimes = 6,
        CloseSessions = 7,
    }
}

impl Form {
    /// Returns the form of a run that begins with `first`.
    pub(super) fn for_run(first: &Payload, lengths: CommandLengths) -> Self {
        match first {
            Payload::Noop => Self::Noop,
            Payload::Command(command) if lengths.are_equal && !command.is_empty() => Self::SameLength,
            Payload::Command(_) => Self::Commands,
            Payload::Configuration(_) => Self::Configurations,
            Payload::OpenSession { .. } => Self::OpenSessions,
            Payload::CloseSession(_) => Self::CloseSessions,
            Payload::SessionCommand(_) => Self::SessionCommands,
            Payload::ClusterTime(_) => Self::ClusterTimes,
        }
    }
}

/// Lengths of the commands in a run.
#[derive(Clone, Copy, Debug)]
pub(super) struct CommandLengths {
    /// True if all lengths are equal.
    are_equal: bool,
    /// Total length in bytes.
    total: usize,
}

impl CommandLengths {
    pub(super) fn measure(run: &[Entry]) -> Self {
        let mut lengths = run
            .iter()
            .filter_map(|entry| entry.payload.command())
            .map(Bytes::len);
        let first = lengths.next().unwrap_or_default();
        let start = Self {
            are_equal: true,
            total: first,
        };
        lengths.fold(start, |so_far, length| Self {
            are_equal: so_far.are_equal && length == first,
            total: so_far.total + length,
        })
    }
}

/// True if two consecutive entries belong to the same run.
pub(super) fn belong_to_same_run(entry: &Entry, next: &Entry) -> bool {
    let is_noop = matches!(entry.payload, Payload::Noop);
    let is_same_kind = std::mem::discriminant(&entry.payload) == std::mem::discriminant(&next.payload);
    entry.term == next.term && is_same_kind && !is_noop
}

/// Writes the entries. The receiver knows the index of the first one from the previous position.
pub(super) fn write(
    writer: &mut FrameWriter,
    entries: &Entries,
    sender_term: Term,
) -> Result<(), EncodeError> {
    writer.check_count(entries.len())?;
    for run in entries.as_slice().chunk_by(belong_to_same_run) {
        write_run(writer, run, sender_term)?;
    }
    Ok(())
}

/// Writes a run of entries with the same term and kind: count and form, term, and then the payloads.
fn write_run(writer: &mut FrameWriter, run: &[Entry], sender_term: Term) -> Result<(), EncodeError> {
    let Some(first) = run.first() else {
        return Ok(());
    };
    let lengths = CommandLengths::measure(run);
    let form = Form::for_run(&first.payload, lengths);

    writer.reserve(lengths.total + OVERHEAD_BYTES * (run.len() + 1));
    let count_and_form = (run.len() as u64) << FORM_BITS | u64::from(form.byte());
    writer.number(count_and_form);
    writer.term(first.term, sender_term);

    if form == Form::SameLength {
        // The common length comes once, so the commands need none of their own.
        writer.number(first.payload_bytes());
        for command in run.iter().filter_map(|entry| entry.payload.command()) {
            writer.bytes(command);
        }
        return Ok(());
    }
    run.iter()
        .try_for_each(|entry| write_payload(writer, &entry.payload))
}

/// Writes the content of one entry, without its kind: the header of its run holds that.
fn write_payload(writer: &mut FrameWriter, payload: &Payload) -> Result<(), EncodeError> {
    match payload {
        // A no-op has no content.
        Payload::Noop => {}
        Payload::Command(command) => writer.blob(command),
        Payload::Configuration(configuration) => configuration::write(writer, configuration)?,
        Payload::OpenSession { timeout } => writer.duration(*timeout),
        Payload::CloseSession(session) => writer.number(session.number()),
        Payload::SessionCommand(session_command) => write_session_command(writer, session_command),
        Payload::ClusterTime(time) => writer.number(time.nanos()),
    }
    Ok(())
}

/// Reads all entries up to the end of the frame. The first one follows `previous`.
pub(super) fn read(
    reader: &mut FrameReader<'_>,
    previous: LogPosition,
    sender_term: Term,
) -> Result<Entries, WireError> {
    let mut entries = Vec::new();
    while reader.remaining_bytes() > 0 {
        read_run(reader, sender_term, &mut entries)?;
    }
    if entries.is_empty() {
        return Err(reader.fault(Fault::NoEntries));
    }
    Ok(Entries::new(previous.index.next(), entries))
}

/// Reads one run, and appends its entries to `entries`.
fn read_run(
    reader: &mut FrameReader<'_>,
    sender_term: Term,
    entries: &mut Vec<Entry>,
) -> Result<(), WireError> {
    let start = reader.position_in_frame();
    let (form, count) = read_run_header(reader)?;
    let term = reader.term(sender_term)?;
    match form {
        Form::Noop => {
            // A run holds only one no-op: no-ops take no bytes, so the frame's length would not limit them.
            let most = reader.remaining_items(entries.len()).min(1);
            if count > most {
                return Err(reader.fault_at(start, Fault::Count { found: count, most }));
            }
            entries.push(Entry::noop(term));
            Ok(())
        }
        Form::SameLength => read_same_length_commands(reader, term, count, entries),
        Form::Commands
        | Form::Configurations
        | Form::OpenSessions
        | Form::CloseSessions
        | Form::SessionCommands
        | Form::ClusterTimes => {
            let count = reader.check_count(count, entries.len())?;
            entries.reserve(count);
            for _ in 0..count {
                let payload = read_payload(reader, form)?;
                entries.push(Entry { term, payload });
            }
            Ok(())
        }
    }
}

/// Reads the form of a run and its number of entries.
fn read_run_header(reader: &mut FrameReader<'_>) -> Result<(Form, u64), WireError> {
    let start = reader.position_in_frame();
    let header = reader.read_varint()?;
    let form_bits = header & ((1 << FORM_BITS) - 1);
    let form = u8::try_from(form_bits).ok().and_then(Form::from_byte);
    let form = form.ok_or_else(|| {
        reader.fault_at(
            start,
            Fault::Code {
                what: Form::DESCRIPTION,
                found: form_bits,
            },
        )
    })?;

    match header >> FORM_BITS {
        0 => Err(reader.fault_at(start, Fault::NoEntries)),
        count => Ok((form, count)),
    }
}

/// Reads commands of the same length. They share the memory of the frame.
fn read_same_length_commands(
    reader: &mut FrameReader<'_>,
    term: Term,
    count: u64,
    entries: &mut Vec<Entry>,
) -> Result<(), WireError> {
    let start = reader.position_in_frame();
    let length = reader.read_varint()?;
    if length == 0 {
        return Err(reader.fault_at(
            start,
            Fault::Code {
                what: "a length above 0",
                found: 0,
            },
        ));
    }

    let count = reader.check_count(count, entries.len())?;
    let commands = reader.bytes(length.saturating_mul(count as u64))?;
    // The same length, as a `usize`. The header of a run never has a count of 0.
    let length = commands.len() / count;
    let command = |nth: usize| commands.slice(nth * length..(nth + 1) * length);
    entries.extend((0..count).map(|nth| Entry::command(term, command(nth))));
    Ok(())
}

/// Reads the content of one entry. `form` comes from the header of its run, and gives its kind.
fn read_payload(reader: &mut FrameReader<'_>, form: Form) -> Result<Payload, WireError> {
    Ok(match form {
        Form::Noop => Payload::Noop,
        Form::Commands | Form::SameLength => Payload::Command(reader.blob()?),
        Form::Configurations => Payload::Configuration(configuration::read(reader)?.into()),
        Form::OpenSessions => Payload::OpenSession {
            timeout: reader.duration()?,
        },
        Form::CloseSessions => Payload::CloseSession(SessionId::new(reader.read_varint()?)),
        Form::SessionCommands => Payload::SessionCommand(read_session_command(reader)?),
        Form::ClusterTimes => Payload::ClusterTime(ClusterTime::from_nanos(reader.read_varint()?)),
    })
}

pub(super) fn write_session_command(writer: &mut FrameWriter, session_command: &SessionCommand) {
    let SessionCommand {
        session,
        serial,
        acknowledged,
        command,
    } = session_command;
    writer.number(session.number());
    writer.number(serial.number());
    writer.number(acknowledged.number());
    writer.blob(command);
}

pub(super) fn read_session_command(reader: &mut FrameReader<'_>) -> Result<SessionCommand, WireError> {
    Ok(SessionCommand {
        session: SessionId::new(reader.read_varint()?),
        serial: SerialNumber::new(reader.read_varint()?),
        acknowledged: SerialNumber::new(reader.read_varint()?),
        command: reader.blob()?,
    })
}
