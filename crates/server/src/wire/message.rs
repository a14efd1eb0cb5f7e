//! Bodies of frames: the term of the sender, and then the message.
//!
//! Some values are encoded as a distance, which usually takes one byte: terms relative to the term
//! of the sender, and the commit index relative to the previous index.

use raft_consensus::types::{
    AppendEntries, AppendEntriesResponse, ElectionOrigin, Entries, Forward, ForwardResponse, Gossip,
    Incarnation, InstallSnapshot, InstallSnapshotResponse, LogIndex, LogPosition, Message, ProposalId,
    RequestPreVote, RequestPreVoteResponse, RequestVote, RequestVoteResponse, Round, Term, TimeoutNow,
};

use super::code::codes;
use super::error::{EncodeError, Fault, WireError};
use super::reader::FrameReader;
use super::writer::FrameWriter;
use super::{client_request, configuration, entries, gossip};

/// Estimated length of an `InstallSnapshot` without its data, in bytes.
const SNAPSHOT_OVERHEAD_BYTES: usize = 128;

codes! {
    /// Kind of a frame that carries a message.
    Kind, "a kind of frame" {
        Append = 0x01,
        Heartbeat = 0x02,
        Matched = 0x03,
        Diverged = 0x04,
        StaleAppend = 0x05,
        Piece = 0x08,
        Received = 0x09,
        StalePiece = 0x0a,
        RequestPreVote = 0x10,
        PreVoteGranted = 0x11,
        PreVoteRefused = 0x12,
        RequestVote = 0x14,
        VoteRequestAfterTransfer = 0x15,
        VoteGranted = 0x16,
        VoteRefused = 0x17,
        TimeoutNow = 0x18,
        Forward = 0x20,
        ForwardResponse = 0x21,
        GossipPush = 0x28,
        GossipReply = 0x29,
    }
}

impl Kind {
    /// Returns the kind for a message. The kind includes the result of a response, so that most
    /// responses have an empty body.
    pub(super) fn for_message(message: &Message) -> Self {
        match message {
            Message::AppendEntries(request) if request.entries.is_empty() => Self::Heartbeat,
            Message::AppendEntries(_) => Self::Append,
            Message::AppendEntriesResponse(AppendEntriesResponse::Matched { .. }) => Self::Matched,
            Message::AppendEntriesResponse(AppendEntriesResponse::Diverged { .. }) => Self::Diverged,
            Message::AppendEntriesResponse(AppendEntriesResponse::StaleTerm) => Self::StaleAppend,
            // A snapshot is sent in pieces, one per request.
            Message::InstallSnapshot(_) => Self::Piece,
            Message::InstallSnapshotResponse(InstallSnapshotResponse::Received { .. }) => Self::Received,
            Message::InstallSnapshotResponse(InstallSnapshotResponse::StaleTerm) => Self::StalePiece,
            Message::RequestPreVote(_) => Self::RequestPreVote,
            Message::RequestPreVoteResponse(RequestPreVoteResponse::Granted { .. }) => Self::PreVoteGranted,
            Message::RequestPreVoteResponse(RequestPreVoteResponse::Refused) => Self::PreVoteRefused,
            Message::RequestVote(request) => match request.origin {
                ElectionOrigin::Timeout => Self::RequestVote,
                ElectionOrigin::Transfer => Self::VoteRequestAfterTransfer,
            },
            Message::RequestVoteResponse(RequestVoteResponse::Granted) => Self::VoteGranted,
            Message::RequestVoteResponse(RequestVoteResponse::Refused) => Self::VoteRefused,
            Message::TimeoutNow(_) => Self::TimeoutNow,
            Message::Forward(_) => Self::Forward,
            Message::ForwardResponse(_) => Self::ForwardResponse,
            Message::Gossip(Gossip::Push(_)) => Self::GossipPush,
            Message::Gossip(Gossip::Reply(_)) => Self::GossipReply,
        }
    }
}

/// Writes the body of a frame. The frame's kind must be [`Kind::for_message`].
pub(super) fn write(writer: &mut FrameWriter, term: Term, message: &Message) -> Result<(), EncodeError> {
    writer.number(term.number());
    match message {
        Message::RequestPreVote(request) => {
            writer.later_term(request.asked, term);
            writer.position(request.last, term);
        }
        Message::RequestPreVoteResponse(RequestPreVoteResponse::Granted { asked }) => {
            writer.later_term(*asked, term);
        }
        // The frame's kind already says whether the vote was granted.
        Message::RequestPreVoteResponse(RequestPreVoteResponse::Refused)
        | Message::RequestVoteResponse(_) => {}
        Message::RequestVote(RequestVote { last, origin: _ }) | Message::TimeoutNow(TimeoutNow { last }) => {
            writer.position(*last, term);
        }
        Message::AppendEntries(request) => write_append(writer, term, request)?,
        Message::AppendEntriesResponse(response) => write_append_response(writer, term, response),
        Message::InstallSnapshot(request) => write_install_snapshot(writer, term, request)?,
        Message::InstallSnapshotResponse(response) => write_snapshot_response(writer, term, response),
        Message::Forward(forward) => {
            write_request_id(writer, forward.incarnation, forward.id);
            client_request::write(writer, &forward.request)?;
        }
        Message::ForwardResponse(response) => {
            write_request_id(writer, response.incarnation, response.id);
            client_request::write_outcome(writer, &response.outcome, term);
        }
        Message::Gossip(Gossip::Push(news) | Gossip::Reply(news)) => gossip::write(writer, news)?,
    }
    Ok(())
}

fn write_append(writer: &mut FrameWriter, term: Term, request: &AppendEntries) -> Result<(), EncodeError> {
    if !request.is_contiguous() {
        return Err(EncodeError::NotContiguous);
    }
    let AppendEntries {
        previous,
        entries,
        commit,
        round,
    } = request;
    writer.position(*previous, term);
    writer.relative_number(commit.number(), previous.index.number());
    writer.number(round.number());
    entries::write(writer, entries, term)
}

fn write_append_response(writer: &mut FrameWriter, term: Term, response: &AppendEntriesResponse) {
    match *response {
        AppendEntriesResponse::Matched { through, round } => {
            writer.number(through.number());
            writer.number(round.number());
        }
        AppendEntriesResponse::Diverged {
            rejected,
            hint,
            round,
        } => {
            writer.number(rejected.number());
            writer.position(hint, term);
            writer.number(round.number());
        }
        AppendEntriesResponse::StaleTerm => {}
    }
}

fn write_install_snapshot(
    writer: &mut FrameWriter,
    term: Term,
    request: &InstallSnapshot,
) -> Result<(), EncodeError> {
    let InstallSnapshot {
        last,
        configuration,
        offset,
        total,
        data,
        round,
    } = request;
    writer.reserve(SNAPSHOT_OVERHEAD_BYTES + data.len());
    writer.position(*last, term);
    configuration::write(writer, configuration)?;
    writer.number(*offset);
    writer.number(*total);
    writer.number(round.number());
    writer.blob(data);
    Ok(())
}

fn write_snapshot_response(writer: &mut FrameWriter, term: Term, response: &InstallSnapshotResponse) {
    match *response {
        InstallSnapshotResponse::Received { last, bytes, round } => {
            writer.position(last, term);
            writer.number(bytes);
            writer.number(round.number());
        }
        InstallSnapshotResponse::StaleTerm => {}
    }
}

/// Writes the two numbers that match a response to its forwarded request.
fn write_request_id(writer: &mut FrameWriter, incarnation: Incarnation, id: ProposalId) {
    writer.number(incarnation.number());
    writer.number(id.number());
}

/// Reads the whole body of a frame. Returns the term of the sender, and the message.
pub(super) fn read(kind: Kind, reader: &mut FrameReader<'_>) -> Result<(Term, Message), WireError> {
    let term = Term::new(reader.read_varint()?);
    let message = match kind {
        Kind::Append => Message::AppendEntries(read_append(reader, term, entries::read)?),
        Kind::Heartbeat => {
            let no_entries =
                |_: &mut FrameReader<'_>, previous: LogPosition, _| Ok(Entries::empty(previous.index.next()));
            Message::AppendEntries(read_append(reader, term, no_entries)?)
        }
        Kind::Matched => Message::AppendEntriesResponse(AppendEntriesResponse::Matched {
            through: reader.index()?,
            round: read_round(reader)?,
        }),
        Kind::Diverged => Message::AppendEntriesResponse(AppendEntriesResponse::Diverged {
            rejected: reader.index()?,
            hint: reader.position(term)?,
            round: read_round(reader)?,
        }),
        Kind::StaleAppend => Message::AppendEntriesResponse(AppendEntriesResponse::StaleTerm),
        Kind::Piece => Message::InstallSnapshot(read_install_snapshot(reader, term)?),
        Kind::Received => Message::InstallSnapshotResponse(InstallSnapshotResponse::Received {
            last: reader.position(term)?,
            bytes: reader.read_varint()?,
            round: read_round(reader)?,
        }),
        Kind::StalePiece => Message::InstallSnapshotResponse(InstallSnapshotResponse::StaleTerm),
        Kind::RequestPreVote => Message::RequestPreVote(RequestPreVote {
            asked: reader.later_term(term)?,
            last: reader.position(term)?,
        }),
        Kind::PreVoteGranted => Message::RequestPreVoteResponse(RequestPreVoteResponse::Granted {
            asked: reader.later_term(term)?,
        }),
        Kind::PreVoteRefused => Message::RequestPreVoteResponse(RequestPreVoteResponse::Refused),
        Kind::RequestVote => read_vote_request(reader, term, ElectionOrigin::Timeout)?,
        Kind::VoteRequestAfterTransfer => read_vote_request(reader, term, ElectionOrigin::Transfer)?,
        Kind::VoteGranted => Message::RequestVoteResponse(RequestVoteResponse::Granted),
        Kind::VoteRefused => Message::RequestVoteResponse(RequestVoteResponse::Refused),
        Kind::TimeoutNow => Message::TimeoutNow(TimeoutNow {
            last: reader.position(term)?,
        }),
        Kind::Forward => Message::Forward(Forward {
            incarnation: Incarnation::new(reader.read_varint()?),
            id: ProposalId::new(reader.read_varint()?),
            request: client_request::read(reader)?,
        }),
        Kind::ForwardResponse => Message::ForwardResponse(ForwardResponse {
            incarnation: Incarnation::new(reader.read_varint()?),
            id: ProposalId::new(reader.read_varint()?),
            outcome: client_request::read_outcome(reader, term)?,
        }),
        Kind::GossipPush => Message::Gossip(Gossip::Push(gossip::read(reader)?)),
        Kind::GossipReply => Message::Gossip(Gossip::Reply(gossip::read(reader)?)),
    };
    reader.finish()?;
    Ok((term, message))
}

/// Reads an append request. `read_entries` reads its entries.
fn read_append(
    reader: &mut FrameReader<'_>,
    term: Term,
    read_entries: impl FnOnce(&mut FrameReader<'_>, LogPosition, Term) -> Result<Entries, WireError>,
) -> Result<AppendEntries, WireError> {
    let start = reader.position_in_frame();
    let previous = reader.position(term)?;
    let request = AppendEntries {
        previous,
        commit: LogIndex::new(reader.relative_number(previous.index.number())?),
        round: read_round(reader)?,
        entries: read_entries(reader, previous, term)?,
    };
    // The entries follow `previous` by construction, so this fails only if they exceed the largest index.
    if request.is_contiguous() {
        Ok(request)
    } else {
        Err(reader.fault_at(start, Fault::PastTheEnd))
    }
}

fn read_install_snapshot(reader: &mut FrameReader<'_>, term: Term) -> Result<InstallSnapshot, WireError> {
    Ok(InstallSnapshot {
        last: reader.position(term)?,
        configuration: configuration::read(reader)?.into(),
        offset: reader.read_varint()?,
        total: reader.read_varint()?,
        round: read_round(reader)?,
        data: reader.blob()?,
    })
}

fn read_vote_request(
    reader: &mut FrameReader<'_>,
    term: Term,
    origin: ElectionOrigin,
) -> Result<Message, WireError> {
    let last = reader.position(term)?;
    Ok(Message::RequestVote(RequestVote { last, origin }))
}

fn read_round(reader: &mut FrameReader<'_>) -> Result<Round, WireError> {
    reader.read_varint().map(Round::new)
}
