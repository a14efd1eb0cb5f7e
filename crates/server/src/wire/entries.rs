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
        Guarded = 5,
        ClusterTimes = 6,
        CloseSessions = 7,
    }
}

impl Form {
    /// Returns the form of a run that begins with `first`.
    pub(super) fn of(first: &Payload, lengths: CommandLengths) -> Self {
        match first {
            Payload::Noop => Self::Noop,
            Payload::Command(command) if lengths.are_equal && !command.is_empty() => Self::SameLength,
            Payload::Command(_) => Self::Commands,
            Payload::Configuration(_) => Self::Configurations,
            Payload::OpenSession { .. } => Self::OpenSessions,
            Payload::CloseSession(_) => Self::CloseSessions,
            Payload::SessionCommand(_) => Self::Guarded,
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
    pub(super) fn of(run: &[Entry]) -> Self {
        let mut lengths = run
            .iter()
            .filter_map(|entry| entry.payload.command())
            .map(Bytes::len);
        let first = lengths.next().unwrap_or_default();
        let start = Self {
            are_equal: true,
            total: first,
        };
        lengths.fold(start, |known, length| Self {
            are_equal: known.are_equal && length == first,
            total: known.total + length,
        })
    }
}

/// True if two consecutive entries belong to the same run.
pub(super) fn belong_together(one: &Entry, next: &Entry) -> bool {
    let is_noop = matches!(one.payload, Payload::Noop);
    let is_same_kind = std::mem::discriminant(&one.payload) == std::mem::discriminant(&next.payload);
    one.term == next.term && is_same_kind && !is_noop
}

/// Writes the entries. The receiver knows the index of the first one from the previous position.
pub(super) fn write(writer: &mut FrameWriter, entries: &Entries, senders: Term) -> Result<(), EncodeError> {
    writer.check_count(entries.len())?;
    for run in entries.as_slice().chunk_by(belong_together) {
        write_run(writer, run, senders)?;
    }
    Ok(())
}

fn write_run(writer: &mut FrameWriter, run: &[Entry], senders: Term) -> Result<(), EncodeError> {
    let Some(first) = run.first() else {
        return Ok(());
    };
    let lengths = CommandLengths::of(run);
    let form = Form::of(&first.payload, lengths);
    writer.reserve(lengths.total + OVERHEAD_BYTES * (run.len() + 1));
    writer.number((run.len() as u64) << FORM_BITS | u64::from(form.byte()));
    writer.term(first.term, senders);
    if form == Form::SameLength {
        writer.number(first.payload_bytes());
        for command in run.iter().filter_map(|entry| entry.payload.command()) {
            writer.bytes(command);
        }
        return Ok(());
    }
    run.iter()
        .try_for_each(|entry| write_payload(writer, &entry.payload))
}

fn write_payload(writer: &mut FrameWriter, payload: &Payload) -> Result<(), EncodeError> {
    match payload {
        Payload::Noop => {}
        Payload::Command(command) => writer.blob(command),
        Payload::Configuration(configuration) => configuration::write(writer, configuration)?,
        Payload::OpenSession { timeout } => writer.duration(*timeout),
        Payload::CloseSession(session) => writer.number(session.number()),
        Payload::SessionCommand(guarded) => write_guarded(writer, guarded),
        Payload::ClusterTime(time) => writer.number(time.nanos()),
    }
    Ok(())
}

/// Reads all entries up to the end of the frame. The first one follows `previous`.
pub(super) fn read(
    reader: &mut FrameReader<'_>,
    previous: LogPosition,
    senders: Term,
) -> Result<Entries, WireError> {
    let mut entries = Vec::new();
    while reader.left() > 0 {
        read_run(reader, senders, &mut entries)?;
    }
    if entries.is_empty() {
        return Err(reader.fault(Fault::NoEntries));
    }
    Ok(Entries::new(previous.index.next(), entries))
}

fn read_run(reader: &mut FrameReader<'_>, senders: Term, entries: &mut Vec<Entry>) -> Result<(), WireError> {
    let place = reader.place();
    let (form, found) = read_head(reader)?;
    let term = reader.term(senders)?;
    match form {
        Form::Noop => {
            let most = reader.most_items(entries.len()).min(1);
            if found > most {
                return Err(reader.fault_at(place, Fault::Count { found, most }));
            }
            entries.push(Entry::noop(term));
            Ok(())
        }
        Form::SameLength => read_same_length(reader, term, found, entries),
        Form::Commands
        | Form::Configurations
        | Form::OpenSessions
        | Form::CloseSessions
        | Form::Guarded
        | Form::ClusterTimes => {
            let count = reader.check_count(found, entries.len())?;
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
fn read_head(reader: &mut FrameReader<'_>) -> Result<(Form, u64), WireError> {
    let place = reader.place();
    let head = reader.number()?;
    let found = head & ((1 << FORM_BITS) - 1);
    let form = u8::try_from(found).ok().and_then(Form::of_byte);
    let what = Form::WHAT;
    let form = form.ok_or_else(|| reader.fault_at(place, Fault::Code { what, found }))?;
    match head >> FORM_BITS {
        0 => Err(reader.fault_at(place, Fault::NoEntries)),
        count => Ok((form, count)),
    }
}

/// Reads commands of the same length. They share the memory of the frame.
fn read_same_length(
    reader: &mut FrameReader<'_>,
    term: Term,
    count: u64,
    entries: &mut Vec<Entry>,
) -> Result<(), WireError> {
    let place = reader.place();
    let length = reader.number()?;
    if length == 0 {
        return Err(reader.fault_at(
            place,
            Fault::Code {
                what: "a length above 0",
                found: 0,
            },
        ));
    }
    let count = reader.check_count(count, entries.len())?;
    let commands = reader.bytes(length.saturating_mul(count as u64))?;
    let length = commands.len() / count;
    let command = |place: usize| commands.slice(place * length..(place + 1) * length);
    entries.extend((0..count).map(|place| Entry::command(term, command(place))));
    Ok(())
}

fn read_payload(reader: &mut FrameReader<'_>, form: Form) -> Result<Payload, WireError> {
    Ok(match form {
        Form::Noop => Payload::Noop,
        Form::Commands | Form::SameLength => Payload::Command(reader.blob()?),
        Form::Configurations => Payload::Configuration(configuration::read(reader)?.into()),
        Form::OpenSessions => Payload::OpenSession {
            timeout: reader.duration()?,
        },
        Form::CloseSessions => Payload::CloseSession(SessionId::new(reader.number()?)),
        Form::Guarded => Payload::SessionCommand(read_guarded(reader)?),
        Form::ClusterTimes => Payload::ClusterTime(ClusterTime::from_nanos(reader.number()?)),
    })
}

pub(super) fn write_guarded(writer: &mut FrameWriter, guarded: &SessionCommand) {
    let SessionCommand {
        session,
        serial,
        acknowledged,
        command,
    } = guarded;
    writer.number(session.number());
    writer.number(serial.number());
    writer.number(acknowledged.number());
    writer.blob(command);
}

pub(super) fn read_guarded(reader: &mut FrameReader<'_>) -> Result<SessionCommand, WireError> {
    Ok(SessionCommand {
        session: SessionId::new(reader.number()?),
        serial: SerialNumber::new(reader.number()?),
        acknowledged: SerialNumber::new(reader.number()?),
        command: reader.blob()?,
    })
}
