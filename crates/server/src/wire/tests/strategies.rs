//! Random messages. Exhaustive matches over the codes make sure that no kind of message is missing
//! here.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use proptest::collection::{btree_map, btree_set, vec};
use proptest::option;
use proptest::prelude::*;
use proptest::sample::select;
use raft_consensus::types::{
    Address, AppendEntries, AppendEntriesResponse, ChangeRefusal, ClientRequest, ClusterTime, Configuration,
    ElectionOrigin, Entries, Entry, Envelope, Forward, ForwardResponse, Gossip, Incarnation, InstallSnapshot,
    InstallSnapshotResponse, JoinToken, LogIndex, LogPosition, MembershipChange, Message, NodeId, Payload,
    ProposalId, ProposalOutcome, ProposalRefusal, ReadWay, RequestPreVote, RequestPreVoteResponse,
    RequestVote, RequestVoteResponse, Round, Route, RouteNews, RouteVersion, SerialNumber, SessionCommand,
    SessionId, Term, TimeoutNow, TransferRefusal,
};

use super::{RECEIVER, SENDER};
use crate::wire::client_request::{OutcomeCode, RequestCode};
use crate::wire::entries::Form;
use crate::wire::message::Kind;

pub fn envelopes() -> impl Strategy<Value = Envelope> {
    let message = select(Kind::ALL).prop_flat_map(message);
    (numbers(), message).prop_map(|(term, message)| Envelope {
        from: SENDER,
        to: RECEIVER,
        term: Term::new(term),
        message,
    })
}

/// Generates a message for this kind of frame.
pub fn message(kind: Kind) -> BoxedStrategy<Message> {
    match kind {
        Kind::Append => append(entries().boxed()),
        Kind::Heartbeat => append(Just(Vec::new()).boxed()),
        Kind::Matched => (indices(), rounds())
            .prop_map(|(through, round)| AppendEntriesResponse::Matched { through, round })
            .prop_map(Message::AppendEntriesResponse)
            .boxed(),
        Kind::Diverged => (indices(), positions(), rounds())
            .prop_map(|(rejected, hint, round)| AppendEntriesResponse::Diverged {
                rejected,
                hint,
                round,
            })
            .prop_map(Message::AppendEntriesResponse)
            .boxed(),
        Kind::StaleAppend => Just(Message::AppendEntriesResponse(AppendEntriesResponse::StaleTerm)).boxed(),
        Kind::Piece => (
            positions(),
            configurations(),
            numbers(),
            numbers(),
            commands(),
            rounds(),
        )
            .prop_map(
                |(last, configuration, offset, total, data, round)| InstallSnapshot {
                    last,
                    configuration: configuration.into(),
                    offset,
                    total,
                    data,
                    round,
                },
            )
            .prop_map(Message::InstallSnapshot)
            .boxed(),
        Kind::Received => (positions(), numbers(), rounds())
            .prop_map(|(last, bytes, round)| InstallSnapshotResponse::Received { last, bytes, round })
            .prop_map(Message::InstallSnapshotResponse)
            .boxed(),
        Kind::StalePiece => Just(Message::InstallSnapshotResponse(
            InstallSnapshotResponse::StaleTerm,
        ))
        .boxed(),
        Kind::RequestPreVote => (terms(), positions())
            .prop_map(|(asked, last)| Message::RequestPreVote(RequestPreVote { asked, last }))
            .boxed(),
        Kind::PreVoteGranted => terms()
            .prop_map(|asked| Message::RequestPreVoteResponse(RequestPreVoteResponse::Granted { asked }))
            .boxed(),
        Kind::PreVoteRefused => {
            Just(Message::RequestPreVoteResponse(RequestPreVoteResponse::Refused)).boxed()
        }
        Kind::RequestVote => vote_request(ElectionOrigin::Timeout),
        Kind::VoteRequestAfterTransfer => vote_request(ElectionOrigin::Transfer),
        Kind::VoteGranted => Just(Message::RequestVoteResponse(RequestVoteResponse::Granted)).boxed(),
        Kind::VoteRefused => Just(Message::RequestVoteResponse(RequestVoteResponse::Refused)).boxed(),
        Kind::TimeoutNow => positions()
            .prop_map(|last| Message::TimeoutNow(TimeoutNow { last }))
            .boxed(),
        Kind::Forward => (
            numbers(),
            numbers(),
            select(RequestCode::ALL).prop_flat_map(client_request),
        )
            .prop_map(|(incarnation, id, request)| Forward {
                incarnation: Incarnation::new(incarnation),
                id: ProposalId::new(id),
                request,
            })
            .prop_map(Message::Forward)
            .boxed(),
        Kind::ForwardResponse => (
            numbers(),
            numbers(),
            select(OutcomeCode::ALL).prop_flat_map(outcome),
        )
            .prop_map(|(incarnation, id, outcome)| ForwardResponse {
                incarnation: Incarnation::new(incarnation),
                id: ProposalId::new(id),
                outcome,
            })
            .prop_map(Message::ForwardResponse)
            .boxed(),
        Kind::GossipPush => news()
            .prop_map(|news| Message::Gossip(Gossip::Push(news)))
            .boxed(),
        Kind::GossipReply => news()
            .prop_map(|news| Message::Gossip(Gossip::Reply(news)))
            .boxed(),
    }
}

fn append(entries: BoxedStrategy<Vec<Entry>>) -> BoxedStrategy<Message> {
    let last_previous = u64::MAX - 1_000;
    (positions(), entries, indices(), rounds())
        .prop_map(move |(previous, entries, commit, round)| {
            let previous = LogPosition::new(previous.index.min(LogIndex::new(last_previous)), previous.term);
            Message::AppendEntries(AppendEntries {
                previous,
                entries: Entries::new(previous.index.next(), entries),
                commit,
                round,
            })
        })
        .boxed()
}

fn vote_request(origin: ElectionOrigin) -> BoxedStrategy<Message> {
    positions()
        .prop_map(move |last| Message::RequestVote(RequestVote { last, origin }))
        .boxed()
}

/// Generates few terms, kinds and lengths, and several entries at once, so that runs of every form
/// occur.
pub fn entries() -> impl Strategy<Value = Vec<Entry>> {
    let term = prop_oneof![4 => 0..3_u64, 1 => numbers()].prop_map(Term::new);
    let run = (term, select(Form::ALL)).prop_flat_map(|(term, form)| {
        vec(payload(form), 1..5).prop_map(move |payloads| {
            let entry = |payload| Entry { term, payload };
            payloads.into_iter().map(entry).collect::<Vec<_>>()
        })
    });
    vec(run, 1..6).prop_map(|runs| runs.concat())
}

fn payload(form: Form) -> BoxedStrategy<Payload> {
    match form {
        Form::Noop => Just(Payload::Noop).boxed(),
        Form::Commands => commands().prop_map(Payload::Command).boxed(),
        Form::SameLength => vec(any::<u8>(), 16)
            .prop_map(|bytes| Payload::Command(bytes.into()))
            .boxed(),
        Form::Configurations => configurations()
            .prop_map(|configuration| Payload::Configuration(configuration.into()))
            .boxed(),
        Form::OpenSessions => durations()
            .prop_map(|timeout| Payload::OpenSession { timeout })
            .boxed(),
        Form::CloseSessions => numbers()
            .prop_map(|number| Payload::CloseSession(SessionId::new(number)))
            .boxed(),
        Form::SessionCommands => guarded().prop_map(Payload::SessionCommand).boxed(),
        Form::ClusterTimes => numbers()
            .prop_map(|nanos| Payload::ClusterTime(ClusterTime::from_nanos(nanos)))
            .boxed(),
    }
}

fn client_request(code: RequestCode) -> BoxedStrategy<ClientRequest> {
    let change = |change| ClientRequest::Reconfigure(change);
    match code {
        RequestCode::Propose => commands().prop_map(ClientRequest::Propose).boxed(),
        RequestCode::OpenSession => durations()
            .prop_map(|timeout| ClientRequest::OpenSession { timeout })
            .boxed(),
        RequestCode::CloseSession => numbers()
            .prop_map(|number| ClientRequest::CloseSession(SessionId::new(number)))
            .boxed(),
        RequestCode::ProposeIn => guarded().prop_map(ClientRequest::ProposeIn).boxed(),
        RequestCode::ReadByLog => Just(ClientRequest::Read(ReadWay::Log)).boxed(),
        RequestCode::ReadByIndex => Just(ClientRequest::Read(ReadWay::Index)).boxed(),
        RequestCode::ReadByLease => Just(ClientRequest::Read(ReadWay::Lease)).boxed(),
        RequestCode::Join => numbers()
            .prop_map(move |token| change(MembershipChange::Join(JoinToken::new(token))))
            .boxed(),
        RequestCode::Promote => nodes()
            .prop_map(move |node| change(MembershipChange::Promote(node)))
            .boxed(),
        RequestCode::ForcePromote => nodes()
            .prop_map(move |node| change(MembershipChange::ForcePromote(node)))
            .boxed(),
        RequestCode::Demote => nodes()
            .prop_map(move |node| change(MembershipChange::Demote(node)))
            .boxed(),
        RequestCode::Remove => nodes()
            .prop_map(move |node| change(MembershipChange::Remove(node)))
            .boxed(),
        RequestCode::Replace => (ids(), ids())
            .prop_map(move |(voters, learners)| change(MembershipChange::Replace { voters, learners }))
            .boxed(),
        RequestCode::ForceReplace => (ids(), ids())
            .prop_map(move |(voters, learners)| change(MembershipChange::ForceReplace { voters, learners }))
            .boxed(),
        RequestCode::Transfer => nodes().prop_map(ClientRequest::Transfer).boxed(),
    }
}

fn outcome(code: OutcomeCode) -> BoxedStrategy<ProposalOutcome> {
    use ProposalOutcome::{ChangeRefused, Refused, TransferRefused};
    match code {
        OutcomeCode::Appended => positions().prop_map(ProposalOutcome::Appended).boxed(),
        OutcomeCode::Unknown => Just(ProposalOutcome::Unknown).boxed(),
        OutcomeCode::ReadAt => indices().prop_map(ProposalOutcome::ReadAt).boxed(),
        OutcomeCode::Joined => nodes().prop_map(ProposalOutcome::Joined).boxed(),
        OutcomeCode::TransferStarted => Just(ProposalOutcome::TransferStarted).boxed(),
        OutcomeCode::NotLeader => option::of(nodes())
            .prop_map(|leader| Refused(ProposalRefusal::NotLeader { leader }))
            .boxed(),
        OutcomeCode::Transferring => nodes()
            .prop_map(|target| Refused(ProposalRefusal::Transferring { target }))
            .boxed(),
        OutcomeCode::TooMuchUncommitted => (numbers(), numbers())
            .prop_map(|(weight, limit)| Refused(ProposalRefusal::TooMuchUncommitted { weight, limit }))
            .boxed(),
        OutcomeCode::TooLong => (numbers(), numbers())
            .prop_map(|(bytes, limit)| Refused(ProposalRefusal::TooLong { bytes, limit }))
            .boxed(),
        OutcomeCode::NotAMember => Just(Refused(ProposalRefusal::NotAMember)).boxed(),
        OutcomeCode::ChangeNotLeader => option::of(nodes())
            .prop_map(|leader| ChangeRefused(ChangeRefusal::NotLeader { leader }))
            .boxed(),
        OutcomeCode::ChangeTransferring => nodes()
            .prop_map(|target| ChangeRefused(ChangeRefusal::Transferring { target }))
            .boxed(),
        OutcomeCode::ChangeUnderWay => indices()
            .prop_map(|index| ChangeRefused(ChangeRefusal::UnderWay { index }))
            .boxed(),
        OutcomeCode::ChangeNothingCommitted => terms()
            .prop_map(|term| ChangeRefused(ChangeRefusal::NothingCommitted { term }))
            .boxed(),
        OutcomeCode::ChangeNoSuchServer => nodes()
            .prop_map(|node| ChangeRefused(ChangeRefusal::NoSuchServer(node)))
            .boxed(),
        OutcomeCode::ChangeNothingToChange => Just(ChangeRefused(ChangeRefusal::NothingToChange)).boxed(),
        OutcomeCode::ChangeNoVoters => Just(ChangeRefused(ChangeRefusal::NoVoters)).boxed(),
        OutcomeCode::ChangeTwoPlaces => nodes()
            .prop_map(|node| ChangeRefused(ChangeRefusal::TwoPlaces(node)))
            .boxed(),
        OutcomeCode::ChangeNoMoreIds => Just(ChangeRefused(ChangeRefusal::NoMoreIds)).boxed(),
        OutcomeCode::ChangeNotAnswering => (nodes(), numbers())
            .prop_map(|(server, silent_ms)| ChangeRefused(ChangeRefusal::NotAnswering { server, silent_ms }))
            .boxed(),
        OutcomeCode::ChangeLagsBehind => (nodes(), numbers())
            .prop_map(|(server, entries)| ChangeRefused(ChangeRefusal::LagsBehind { server, entries }))
            .boxed(),
        OutcomeCode::TransferNotLeader => option::of(nodes())
            .prop_map(|leader| TransferRefused(TransferRefusal::NotLeader { leader }))
            .boxed(),
        OutcomeCode::TransferNoSuchTarget => Just(TransferRefused(TransferRefusal::NoSuchTarget)).boxed(),
        OutcomeCode::TransferUnderWay => nodes()
            .prop_map(|target| TransferRefused(TransferRefusal::UnderWay { target }))
            .boxed(),
        OutcomeCode::TransferNoVote => nodes()
            .prop_map(|target| TransferRefused(TransferRefusal::NoVote { target }))
            .boxed(),
    }
}

/// Generates numbers of every encoded length, including the smallest and the largest of each.
pub fn numbers() -> impl Strategy<Value = u64> {
    let edge =
        (0..64_u32, 0..3_u64).prop_map(|(bits, off)| (1_u64 << bits).wrapping_add(off).wrapping_sub(1));
    prop_oneof![3 => 0..300_u64, 1 => any::<u64>(), 1 => edge, 1 => Just(u64::MAX)]
}

fn indices() -> impl Strategy<Value = LogIndex> {
    numbers().prop_map(LogIndex::new)
}

fn terms() -> impl Strategy<Value = Term> {
    numbers().prop_map(Term::new)
}

fn rounds() -> impl Strategy<Value = Round> {
    numbers().prop_map(Round::new)
}

fn nodes() -> impl Strategy<Value = NodeId> {
    numbers().prop_map(NodeId::new)
}

fn positions() -> impl Strategy<Value = LogPosition> {
    (indices(), terms()).prop_map(|(index, term)| LogPosition::new(index, term))
}

fn durations() -> impl Strategy<Value = Duration> {
    (numbers(), 0..1_000_000_000_u32).prop_map(|(seconds, nanos)| Duration::new(seconds, nanos))
}

fn commands() -> impl Strategy<Value = Bytes> {
    vec(any::<u8>(), 0..300).prop_map(Bytes::from)
}

fn guarded() -> impl Strategy<Value = SessionCommand> {
    (numbers(), numbers(), numbers(), commands()).prop_map(|(session, serial, acknowledged, command)| {
        SessionCommand {
            session: SessionId::new(session),
            serial: SerialNumber::new(serial),
            acknowledged: SerialNumber::new(acknowledged),
            command,
        }
    })
}

fn ids() -> impl Strategy<Value = BTreeSet<NodeId>> {
    btree_set(nodes(), 0..5)
}

fn configurations() -> impl Strategy<Value = Configuration> {
    let joined = btree_map(numbers().prop_map(JoinToken::new), nodes(), 0..3);
    (ids(), option::of(ids()), ids(), nodes(), joined).prop_map(
        |(voters, outgoing, learners, last_id, joined)| Configuration {
            voters,
            outgoing,
            learners,
            last_id,
            joined,
        },
    )
}

fn news() -> impl Strategy<Value = Vec<RouteNews>> {
    let address = "[!-~]{0,64}".prop_map(|text| Address::new(&text).unwrap_or_default());
    let version = (numbers(), numbers()).prop_map(|(incarnation, change)| RouteVersion {
        incarnation: Incarnation::new(incarnation),
        change,
    });
    let route = (address, version).prop_map(|(address, version)| Route { address, version });
    let news = (nodes(), route, durations()).prop_map(|(node, route, age)| RouteNews { node, route, age });
    vec(news, 0..4)
}
