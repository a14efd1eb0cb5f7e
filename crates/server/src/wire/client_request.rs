//! Encoding of client requests that followers forward to the leader, and of the responses.

use raft_consensus::types::{
    ChangeRefusal, ClientRequest, JoinToken, MembershipChange, ProposalOutcome, ProposalRefusal, ReadWay,
    SessionId, Term, TransferRefusal,
};

use super::code::codes;
use super::configuration::{read_ids, write_ids};
use super::entries::{read_session_command, write_session_command};
use super::error::{EncodeError, WireError};
use super::reader::FrameReader;
use super::writer::FrameWriter;

codes! {
    /// Kind of a forwarded request.
    RequestCode, "a kind of request" {
        Propose = 0,
        OpenSession = 1,
        ProposeIn = 2,
        ReadByLog = 3,
        ReadByIndex = 4,
        ReadByLease = 5,
        Join = 6,
        Promote = 7,
        Demote = 8,
        Remove = 9,
        Replace = 10,
        Transfer = 11,
        CloseSession = 12,
        ForcePromote = 13,
        ForceReplace = 14,
    }
}

codes! {
    /// Kind of a response to a forwarded request.
    OutcomeCode, "a kind of response" {
        Appended = 0,
        Unknown = 1,
        ReadAt = 2,
        Joined = 3,
        TransferStarted = 4,
        NotLeader = 0x10,
        Transferring = 0x11,
        TooMuchUncommitted = 0x12,
        TooLong = 0x13,
        NotAMember = 0x14,
        ChangeNotLeader = 0x20,
        ChangeTransferring = 0x21,
        ChangeUnderWay = 0x22,
        ChangeNothingCommitted = 0x23,
        ChangeNoSuchServer = 0x24,
        ChangeNothingToChange = 0x25,
        ChangeNoVoters = 0x26,
        ChangeTwoPlaces = 0x27,
        ChangeNoMoreIds = 0x28,
        ChangeNotAnswering = 0x29,
        ChangeLagsBehind = 0x2a,
        TransferNotLeader = 0x30,
        TransferNoSuchTarget = 0x31,
        TransferUnderWay = 0x32,
        TransferNoVote = 0x33,
    }
}

/// Writes the [`RequestCode`] of a request, and then its fields.
pub(super) fn write(writer: &mut FrameWriter, request: &ClientRequest) -> Result<(), EncodeError> {
    match request {
        ClientRequest::Propose(command) => {
            writer.byte(RequestCode::Propose.byte());
            writer.blob(command);
        }
        ClientRequest::OpenSession { timeout } => {
            writer.byte(RequestCode::OpenSession.byte());
            writer.duration(*timeout);
        }
        ClientRequest::CloseSession(session) => {
            writer.byte(RequestCode::CloseSession.byte());
            writer.number(session.number());
        }
        ClientRequest::ProposeIn(session_command) => {
            writer.byte(RequestCode::ProposeIn.byte());
            write_session_command(writer, session_command);
        }
        ClientRequest::Read(ReadWay::Log) => writer.byte(RequestCode::ReadByLog.byte()),
        // No server forwards a local read, so it has no code.
        ClientRequest::Read(ReadWay::Index | ReadWay::Local) => writer.byte(RequestCode::ReadByIndex.byte()),
        ClientRequest::Read(ReadWay::Lease) => writer.byte(RequestCode::ReadByLease.byte()),
        ClientRequest::Reconfigure(change) => write_membership_change(writer, change)?,
        ClientRequest::Transfer(target) => {
            writer.byte(RequestCode::Transfer.byte());
            writer.node(*target);
        }
    }
    Ok(())
}

/// Writes the [`RequestCode`] of a membership change, and then its fields.
fn write_membership_change(writer: &mut FrameWriter, change: &MembershipChange) -> Result<(), EncodeError> {
    let mut write_code_and_number = |code: RequestCode, number| {
        writer.byte(code.byte());
        writer.number(number);
    };

    match change {
        MembershipChange::Join(token) => write_code_and_number(RequestCode::Join, token.number()),
        MembershipChange::Promote(node) => write_code_and_number(RequestCode::Promote, node.number()),
        MembershipChange::ForcePromote(node) => {
            write_code_and_number(RequestCode::ForcePromote, node.number());
        }
        MembershipChange::Demote(node) => write_code_and_number(RequestCode::Demote, node.number()),
        MembershipChange::Remove(node) => write_code_and_number(RequestCode::Remove, node.number()),
        MembershipChange::Replace { voters, learners } => {
            writer.byte(RequestCode::Replace.byte());
            write_ids(writer, voters)?;
            write_ids(writer, learners)?;
        }
        MembershipChange::ForceReplace { voters, learners } => {
            writer.byte(RequestCode::ForceReplace.byte());
            write_ids(writer, voters)?;
            write_ids(writer, learners)?;
        }
    }
    Ok(())
}

/// Reads what [`write()`] wrote.
pub(super) fn read(reader: &mut FrameReader<'_>) -> Result<ClientRequest, WireError> {
    use MembershipChange::{Demote, ForcePromote, ForceReplace, Join, Promote, Remove, Replace};
    Ok(match reader.read_one_byte_enum()? {
        RequestCode::Propose => ClientRequest::Propose(reader.blob()?),
        RequestCode::OpenSession => ClientRequest::OpenSession {
            timeout: reader.duration()?,
        },
        RequestCode::CloseSession => ClientRequest::CloseSession(SessionId::new(reader.read_varint()?)),
        RequestCode::ProposeIn => ClientRequest::ProposeIn(read_session_command(reader)?),
        RequestCode::ReadByLog => ClientRequest::Read(ReadWay::Log),
        RequestCode::ReadByIndex => ClientRequest::Read(ReadWay::Index),
        RequestCode::ReadByLease => ClientRequest::Read(ReadWay::Lease),
        RequestCode::Join => ClientRequest::Reconfigure(Join(JoinToken::new(reader.read_varint()?))),
        RequestCode::Promote => ClientRequest::Reconfigure(Promote(reader.node()?)),
        RequestCode::ForcePromote => ClientRequest::Reconfigure(ForcePromote(reader.node()?)),
        RequestCode::Demote => ClientRequest::Reconfigure(Demote(reader.node()?)),
        RequestCode::Remove => ClientRequest::Reconfigure(Remove(reader.node()?)),
        RequestCode::Replace => ClientRequest::Reconfigure(Replace {
            voters: read_ids(reader)?,
            learners: read_ids(reader)?,
        }),
        RequestCode::ForceReplace => ClientRequest::Reconfigure(ForceReplace {
            voters: read_ids(reader)?,
            learners: read_ids(reader)?,
        }),
        RequestCode::Transfer => ClientRequest::Transfer(reader.node()?),
    })
}

/// Writes the [`OutcomeCode`] of an outcome, and then its fields. Terms are relative to `sender_term`.
pub(super) fn write_outcome(writer: &mut FrameWriter, outcome: &ProposalOutcome, sender_term: Term) {
    match outcome {
        ProposalOutcome::Appended(position) => {
            writer.byte(OutcomeCode::Appended.byte());
            writer.position(*position, sender_term);
        }
        ProposalOutcome::Refused(refusal) => write_proposal_refusal(writer, refusal),
        ProposalOutcome::Unknown => writer.byte(OutcomeCode::Unknown.byte()),
        ProposalOutcome::ReadAt(index) => {
            writer.byte(OutcomeCode::ReadAt.byte());
            writer.number(index.number());
        }
        ProposalOutcome::ChangeRefused(refusal) => write_change_refusal(writer, refusal, sender_term),
        ProposalOutcome::Joined(node) => {
            writer.byte(OutcomeCode::Joined.byte());
            writer.node(*node);
        }
        ProposalOutcome::TransferStarted => writer.byte(OutcomeCode::TransferStarted.byte()),
        ProposalOutcome::TransferRefused(refusal) => write_transfer_refusal(writer, refusal),
    }
}

fn write_proposal_refusal(writer: &mut FrameWriter, refusal: &ProposalRefusal) {
    match refusal {
        ProposalRefusal::NotLeader { leader } => {
            writer.byte(OutcomeCode::NotLeader.byte());
            writer.optional_node(*leader);
        }
        ProposalRefusal::Transferring { target } => {
            writer.byte(OutcomeCode::Transferring.byte());
            writer.node(*target);
        }
        ProposalRefusal::TooMuchUncommitted { weight, limit } => {
            writer.byte(OutcomeCode::TooMuchUncommitted.byte());
            writer.number(*weight);
            writer.number(*limit);
        }
        ProposalRefusal::TooLong { bytes, limit } => {
            writer.byte(OutcomeCode::TooLong.byte());
            writer.number(*bytes);
            writer.number(*limit);
        }
        ProposalRefusal::NotAMember => writer.byte(OutcomeCode::NotAMember.byte()),
        // A server gives these reasons only to its own clients, so the format has no codes for them.
        ProposalRefusal::DiskFull | ProposalRefusal::Behind { .. } => {
            write_proposal_refusal(writer, &ProposalRefusal::NotLeader { leader: None });
        }
    }
}

fn write_change_refusal(writer: &mut FrameWriter, refusal: &ChangeRefusal, sender_term: Term) {
    match refusal {
        ChangeRefusal::NotLeader { leader } => {
            writer.byte(OutcomeCode::ChangeNotLeader.byte());
            writer.optional_node(*leader);
        }
        ChangeRefusal::Transferring { target } => {
            writer.byte(OutcomeCode::ChangeTransferring.byte());
            writer.node(*target);
        }
        ChangeRefusal::UnderWay { index } => {
            writer.byte(OutcomeCode::ChangeUnderWay.byte());
            writer.number(index.number());
        }
        ChangeRefusal::NothingCommitted { term } => {
            writer.byte(OutcomeCode::ChangeNothingCommitted.byte());
            writer.term(*term, sender_term);
        }
        ChangeRefusal::NoSuchServer(node) => {
            writer.byte(OutcomeCode::ChangeNoSuchServer.byte());
            writer.node(*node);
        }
        ChangeRefusal::NothingToChange => writer.byte(OutcomeCode::ChangeNothingToChange.byte()),
        ChangeRefusal::NoVoters => writer.byte(OutcomeCode::ChangeNoVoters.byte()),
        ChangeRefusal::TwoPlaces(node) => {
            writer.byte(OutcomeCode::ChangeTwoPlaces.byte());
            writer.node(*node);
        }
        ChangeRefusal::NoMoreIds => writer.byte(OutcomeCode::ChangeNoMoreIds.byte()),
        ChangeRefusal::NotAnswering { server, silent_ms } => {
            writer.byte(OutcomeCode::ChangeNotAnswering.byte());
            writer.node(*server);
            writer.number(*silent_ms);
        }
        ChangeRefusal::LagsBehind { server, entries } => {
            writer.byte(OutcomeCode::ChangeLagsBehind.byte());
            writer.node(*server);
            writer.number(*entries);
        }
    }
}

fn write_transfer_refusal(writer: &mut FrameWriter, refusal: &TransferRefusal) {
    match refusal {
        TransferRefusal::NotLeader { leader } => {
            writer.byte(OutcomeCode::TransferNotLeader.byte());
            writer.optional_node(*leader);
        }
        TransferRefusal::NoSuchTarget => writer.byte(OutcomeCode::TransferNoSuchTarget.byte()),
        TransferRefusal::UnderWay { target } => {
            writer.byte(OutcomeCode::TransferUnderWay.byte());
            writer.node(*target);
        }
        TransferRefusal::NoVote { target } => {
            writer.byte(OutcomeCode::TransferNoVote.byte());
            writer.node(*target);
        }
    }
}

/// Reads what [`write_outcome`] wrote. Terms are relative to `sender_term`.
pub(super) fn read_outcome(
    reader: &mut FrameReader<'_>,
    sender_term: Term,
) -> Result<ProposalOutcome, WireError> {
    use ProposalOutcome::{ChangeRefused, Refused, TransferRefused};
    Ok(match reader.read_one_byte_enum()? {
        OutcomeCode::Appended => ProposalOutcome::Appended(reader.position(sender_term)?),
        OutcomeCode::Unknown => ProposalOutcome::Unknown,
        OutcomeCode::ReadAt => ProposalOutcome::ReadAt(reader.index()?),
        OutcomeCode::Joined => ProposalOutcome::Joined(reader.node()?),
        OutcomeCode::TransferStarted => ProposalOutcome::TransferStarted,
        OutcomeCode::NotLeader => Refused(ProposalRefusal::NotLeader {
            leader: reader.optional_node()?,
        }),
        OutcomeCode::Transferring => Refused(ProposalRefusal::Transferring {
            target: reader.node()?,
        }),
        OutcomeCode::TooMuchUncommitted => Refused(ProposalRefusal::TooMuchUncommitted {
            weight: reader.read_varint()?,
            limit: reader.read_varint()?,
        }),
        OutcomeCode::TooLong => Refused(ProposalRefusal::TooLong {
            bytes: reader.read_varint()?,
            limit: reader.read_varint()?,
        }),
        OutcomeCode::NotAMember => Refused(ProposalRefusal::NotAMember),
        OutcomeCode::ChangeNotLeader => ChangeRefused(ChangeRefusal::NotLeader {
            leader: reader.optional_node()?,
        }),
        OutcomeCode::ChangeTransferring => ChangeRefused(ChangeRefusal::Transferring {
            target: reader.node()?,
        }),
        OutcomeCode::ChangeUnderWay => ChangeRefused(ChangeRefusal::UnderWay {
            index: reader.index()?,
        }),
        OutcomeCode::ChangeNothingCommitted => ChangeRefused(ChangeRefusal::NothingCommitted {
            term: reader.term(sender_term)?,
        }),
        OutcomeCode::ChangeNoSuchServer => ChangeRefused(ChangeRefusal::NoSuchServer(reader.node()?)),
        OutcomeCode::ChangeNothingToChange => ChangeRefused(ChangeRefusal::NothingToChange),
        OutcomeCode::ChangeNoVoters => ChangeRefused(ChangeRefusal::NoVoters),
        OutcomeCode::ChangeTwoPlaces => ChangeRefused(ChangeRefusal::TwoPlaces(reader.node()?)),
        OutcomeCode::ChangeNoMoreIds => ChangeRefused(ChangeRefusal::NoMoreIds),
        OutcomeCode::ChangeNotAnswering => ChangeRefused(ChangeRefusal::NotAnswering {
            server: reader.node()?,
            silent_ms: reader.read_varint()?,
        }),
        OutcomeCode::ChangeLagsBehind => ChangeRefused(ChangeRefusal::LagsBehind {
            server: reader.node()?,
            entries: reader.read_varint()?,
        }),
        OutcomeCode::TransferNotLeader => TransferRefused(TransferRefusal::NotLeader {
            leader: reader.optional_node()?,
        }),
        OutcomeCode::TransferNoSuchTarget => TransferRefused(TransferRefusal::NoSuchTarget),
        OutcomeCode::TransferUnderWay => TransferRefused(TransferRefusal::UnderWay {
            target: reader.node()?,
        }),
        OutcomeCode::TransferNoVote => TransferRefused(TransferRefusal::NoVote {
            target: reader.node()?,
        }),
    })
}
