//! Request forwarding (thesis §6.2): a server that is not the leader forwards its clients' requests
//! to the leader, and returns the answers.
//!
//! The leader answers with a log position, not with a result. The forwarding server applies the
//! same log and so has the result itself. It also serves its own reads. This reduces the load on
//! the leader.
//!
//! The receiver of a forwarded request never forwards it again. The request can get lost, and so
//! can the answer. The request can also arrive twice, but must not be accepted twice. So a leader
//! remembers the requests that each server forwarded to it, and accepts none from an earlier term.
//!
//! A server repeats a forwarded request only if that is safe:
//!
//! - To the same leader in the same term, because this leader remembers the request.
//! - To the leader of a later term, if the earlier leader refused the request, or if the request
//!   takes effect at most once. This applies to reads and to commands in a session.
//!
//! A leader that stepped down still remembers what it accepted. So it can refuse a request that
//! arrives too late, which proves that the request had no effect. Any other request fails with
//! "unknown" soon after its server learns of a leader in a later term. Only the earlier leader
//! could tell whether it accepted the request, and it has had time to answer. If the connection from
//! that leader is closed, no answer can arrive, so the request fails at once.
//!
//! While the connection from the leader is closed, new requests are not sent. They wait for the next
//! leader, or for the same one if it connects again.
//!
//! If an earlier leader may have accepted a command in a session, a later refusal does not prove that it
//! had no effect. The client then gets "unknown".

use std::collections::BTreeMap;
use std::time::Duration;

use super::time_limits::NO_CONTACT_LIMIT;
use crate::batch::DurabilityRequirement;
use crate::event::{Event, IgnoreReason, Observer, emit};
use crate::io::Answer;
use crate::raft::Raft;
use crate::rule::Rule;
use crate::state::{ForwardedRequest, Role};
use crate::types::{
    Caller, ClientRequest, Forward, ForwardResponse, Incarnation, LogIndex, Message, MessageKind, NodeId,
    Payload, ProposalId, ProposalOutcome, ProposalRefusal, ReadWay, RemoteCaller, Term,
};

/// Maximum number of requests that a leader remembers for each server. Older requests are ignored
/// if they arrive again.
const MAX_REMEMBERED: usize = 1024;

/// Next step for a forwarded request without an answer.
enum NextForwardingStep {
    /// Keep the request as it is.
    Wait,
    /// Send the request to this leader.
    ForwardTo(NodeId),
    /// Handle the request here, because this server has become the leader.
    HandleLocally,
    /// There is a later leader, but the earlier one may still answer.
    WaitForEarlierLeader,
    /// Stop waiting, and answer the client.
    Fail,
}

/// Forwarding: the server that the client called.
impl Raft {
    /// Handles a request of a client of this server: accepts, refuses or forwards it.
    pub(crate) fn on_client_request(
        &mut self,
        id: ProposalId,
        request: ClientRequest,
        observer: &mut impl Observer,
    ) {
        if matches!(request, ClientRequest::Read(ReadWay::Local)) {
            return self.handle_locally(Caller::Here(id), request, observer);
        }
        if self.is_removed() {
            let outcome = Self::refuse_request(id, &request, ProposalRefusal::NotAMember, observer);
            return self.answer_client(Caller::Here(id), outcome);
        }

        // This server is the leader, or has none to forward to and so refuses the request.
        let Some(leader) = self.reachable_leader() else {
            return self.handle_locally(Caller::Here(id), request, observer);
        };

        if request.command_bytes() > self.settings.limits.command_bytes {
            let reason = self.too_long_refusal(request.command_bytes());
            let outcome = Self::refuse_proposal(id, reason, observer);
            self.answer_client(Caller::Here(id), outcome);
        } else if !self.settings.reroute {
            // Forwarding is off, so the client gets a refusal that names the leader.
            self.handle_locally(Caller::Here(id), request, observer);
        } else if self.disconnected_leader == Some(leader) {
            self.queue_for_leader(leader, id, request);
        } else {
            let request = self.new_forwarded_request(leader, id, request);
            self.forward_to_leader(&request, observer);
            self.state.volatile.passed_on.push_back(request);
        }
    }

    /// Queues a request without sending it, until `leader` or a later leader can be reached.
    pub(crate) fn queue_for_leader(&mut self, leader: NodeId, id: ProposalId, request: ClientRequest) {
        // Term 0 and a refusal mark it as without effect, so it may be sent to any leader.
        let request = ForwardedRequest {
            term: Term::default(),
            refusal: Some(ProposalRefusal::NotLeader { leader: None }),
            ..self.new_forwarded_request(leader, id, request)
        };
        self.state.volatile.passed_on.push_back(request);
    }

    fn new_forwarded_request(&self, to: NodeId, id: ProposalId, request: ClientRequest) -> ForwardedRequest {
        ForwardedRequest {
            id,
            request,
            to,
            term: self.term(),
            since: self.batch.now,
            sent: self.batch.now,
            refusal: None,
            superseded: None,
        }
    }

    /// Reports the refusal of a request as an event, and returns the outcome for its client.
    fn refuse_request(
        id: ProposalId,
        request: &ClientRequest,
        reason: ProposalRefusal,
        observer: &mut impl Observer,
    ) -> ProposalOutcome {
        if matches!(request, ClientRequest::Read(_)) {
            emit(observer, || Event::ReadRefused { reason });
            ProposalOutcome::Refused(reason)
        } else {
            Self::refuse_proposal(id, reason, observer)
        }
    }

    /// Returns the leader of the term. Returns `None` if the server has not heard from it for so
    /// long that the request would probably be lost.
    fn reachable_leader(&self) -> Option<NodeId> {
        let leader = self.state.role.leader()?;
        let limit = self.election_timeouts(NO_CONTACT_LIMIT);
        let last_heard = self.state.volatile.heard;
        let is_silent = last_heard.is_some_and(|heard| self.batch.now.since(heard) >= limit);
        if is_silent { None } else { Some(leader) }
    }

    /// Handles a request on this server. Only a leader accepts it.
    fn handle_locally(&mut self, caller: Caller, request: ClientRequest, observer: &mut impl Observer) {
        match request {
            ClientRequest::Propose(command) => self.on_propose(caller, Payload::Command(command), observer),
            ClientRequest::OpenSession { timeout } => {
                self.refresh_cluster_time(observer);
                self.on_propose(caller, Payload::OpenSession { timeout }, observer);
            }
            ClientRequest::CloseSession(session) => {
                self.on_propose(caller, Payload::CloseSession(session), observer);
            }
            ClientRequest::ProposeIn(command) => {
                self.refresh_cluster_time(observer);
                self.on_propose(caller, Payload::SessionCommand(command), observer);
            }
            ClientRequest::Read(way) => self.on_read(caller, way, observer),
            ClientRequest::Reconfigure(change) => self.on_reconfigure(caller, &change, observer),
            ClientRequest::Transfer(target) => self.on_leadership_transfer_request(caller, target, observer),
        }
    }

    fn forward_to_leader(&mut self, forwarded: &ForwardedRequest, observer: &mut impl Observer) {
        let id = forwarded.id;
        let leader = forwarded.to;
        let request = &forwarded.request;
        emit(observer, || Event::PassedOn {
            id,
            leader,
            request: request.clone(),
        });

        let forward = Forward {
            incarnation: self.settings.incarnation,
            id,
            request: request.clone(),
        };
        self.queue_message(leader, Message::Forward(forward), DurabilityRequirement::Metadata);
    }

    /// Repeats forwarded requests if that is safe and useful, and fails those that are known to be
    /// lost.
    pub(crate) fn advance_forwarded_requests(&mut self, observer: &mut impl Observer) {
        let transit_time = self.forwarding_transit_time();
        let requests = std::mem::take(&mut self.state.volatile.passed_on);
        self.state.volatile.passed_on = requests
            .into_iter()
            .filter_map(|request| self.advance_forwarded_request(request, transit_time, observer))
            .collect();
    }

    /// Takes the next step for a forwarded request. Returns the request if it must wait longer.
    fn advance_forwarded_request(
        &mut self,
        request: ForwardedRequest,
        transit_time: Duration,
        observer: &mut impl Observer,
    ) -> Option<ForwardedRequest> {
        match self.next_forwarding_step(&request, transit_time) {
            NextForwardingStep::Wait => Some(request),
            NextForwardingStep::WaitForEarlierLeader => {
                // The grace period begins when the later leader is first noticed.
                let superseded = request.superseded.or(Some(self.batch.now));
                Some(ForwardedRequest {
                    superseded,
                    ..request
                })
            }
            NextForwardingStep::ForwardTo(leader) => {
                self.report_possible_duplicate(&request);
                let request = ForwardedRequest {
                    to: leader,
                    term: self.term(),
                    sent: self.batch.now,
                    refusal: None,
                    superseded: None,
                    ..request
                };
                self.forward_to_leader(&request, observer);
                Some(request)
            }
            NextForwardingStep::HandleLocally => {
                self.report_possible_duplicate(&request);
                self.handle_locally(Caller::Here(request.id), request.request, observer);
                None
            }
            NextForwardingStep::Fail => {
                self.fail_forwarded(&request, observer);
                None
            }
        }
    }

    /// Decides what to do with a forwarded request. `transit_time` extends its time limits.
    fn next_forwarding_step(&self, request: &ForwardedRequest, transit_time: Duration) -> NextForwardingStep {
        let now = self.batch.now;
        let was_refused = request.refusal.is_some();

        // A refused request waits for the next leader, but only up to `NO_CONTACT_LIMIT`.
        let is_refused_for_long =
            was_refused && now.since(request.since) >= self.election_timeouts(NO_CONTACT_LIMIT);
        if now >= self.extended_wait_deadline(request.since, transit_time) || is_refused_for_long {
            return NextForwardingStep::Fail;
        }

        let known_leader = self.state.role.leader();
        let connected_leader = known_leader.filter(|&leader| self.disconnected_leader != Some(leader));

        let has_later_leader = request.term < self.term() && (connected_leader.is_some() || self.is_leader());
        if has_later_leader {
            return self.forwarding_step_for_later_leader(request, connected_leader);
        }

        // The same leader remembers the request, so it can safely get another copy if no answer comes.
        let awaits_current_leader = !was_refused && connected_leader == Some(request.to);
        if awaits_current_leader && now.since(request.sent) >= self.settings.election_timeout + transit_time {
            NextForwardingStep::ForwardTo(request.to)
        } else {
            NextForwardingStep::Wait
        }
    }

    /// Decides what to do with a request that was forwarded before the current leader's term. `other_leader`
    /// is that leader, or `None` if it is this server.
    fn forwarding_step_for_later_leader(
        &self,
        request: &ForwardedRequest,
        other_leader: Option<NodeId>,
    ) -> NextForwardingStep {
        // The later leader does not remember the request, so it gets a copy only if that is harmless.
        let may_repeat = request.refusal.is_some() || is_idempotent(&request.request);
        if may_repeat {
            match other_leader {
                None => return NextForwardingStep::HandleLocally,
                Some(leader) if self.settings.reroute => return NextForwardingStep::ForwardTo(leader),
                Some(_) => {}
            }
        }

        // Otherwise only the earlier leader can tell the outcome. It gets a short time to answer.
        let now = self.batch.now;
        let grace_period = self.settings.election_timeout / 4;
        let is_grace_period_over = request.superseded.is_some_and(|at| now.since(at) >= grace_period);
        if is_grace_period_over {
            NextForwardingStep::Fail
        } else {
            NextForwardingStep::WaitForEarlierLeader
        }
    }

    /// Fails the requests that only the disconnected server could answer. Those that can safely be
    /// repeated wait for the next leader.
    pub(crate) fn on_disconnected(&mut self, from: NodeId, observer: &mut impl Observer) {
        if self.state.role.leader() == Some(from) {
            self.disconnected_leader = Some(from);
        }

        let is_lost = |request: &ForwardedRequest| {
            request.to == from && request.refusal.is_none() && !is_idempotent(&request.request)
        };
        let requests = std::mem::take(&mut self.state.volatile.passed_on);
        let (lost, waiting): (Vec<_>, Vec<_>) = requests.into_iter().partition(is_lost);
        self.state.volatile.passed_on = waiting.into();

        for request in &lost {
            self.fail_forwarded(request, observer);
        }
    }

    /// Records that an earlier leader may have accepted a request that another leader receives now.
    /// A later refusal then does not prove that the request had no effect.
    fn report_possible_duplicate(&mut self, request: &ForwardedRequest) {
        let may_be_accepted = request.term < self.term() && request.refusal.is_none();
        if may_be_accepted && !matches!(request.request, ClientRequest::Read(_)) {
            self.batch.repeated.push(request.id);
        }
    }

    /// Answers the client of a forwarded request for which this server stops waiting.
    fn fail_forwarded(&mut self, request: &ForwardedRequest, observer: &mut impl Observer) {
        let id = request.id;
        let leader = request.to;
        let outcome = match request.refusal {
            Some(reason) => ProposalOutcome::Refused(reason),
            // A read has no effect, so it can always be refused.
            None if matches!(request.request, ClientRequest::Read(_)) => {
                ProposalOutcome::Refused(self.reason_not_to_serve())
            }
            None => ProposalOutcome::Unknown,
        };
        emit(observer, || Event::AnswerLost { id, leader });
        self.batch.answers.push(Answer { id, outcome });
    }

    /// Handles a leader's answer to a forwarded request. `term` is the leader's term when it
    /// answered.
    pub(crate) fn on_forward_response(
        &mut self,
        from: NodeId,
        term: Term,
        response: ForwardResponse,
        observer: &mut impl Observer,
    ) {
        let ForwardResponse { id, outcome, .. } = response;
        let Some(index) = self.position_of_answered_request(from, term, &response) else {
            let reason = IgnoreReason::OutOfDate;
            return Self::report_ignored_message(from, MessageKind::ForwardResponse, reason, observer);
        };
        emit(observer, || Event::AnswerCame {
            id,
            leader: from,
            outcome,
        });

        if let ProposalOutcome::Refused(
            reason @ (ProposalRefusal::NotLeader { .. } | ProposalRefusal::Transferring { .. }),
        ) = outcome
        {
            // Another server is or will soon be the leader, so the request can get another try.
            let forwarded = &mut self.state.volatile.passed_on;
            let request = forwarded.remove(index).expect("the index was found above");
            let refusal = Some(reason);
            let request = ForwardedRequest { refusal, ..request };
            if let Some(request) = self.advance_forwarded_request(request, Duration::ZERO, observer) {
                self.state.volatile.passed_on.insert(index, request);
            }
            return;
        }

        self.state.volatile.passed_on.remove(index);
        self.batch.answers.push(Answer { id, outcome });
    }

    /// Returns the position in `passed_on` of the request that `from` has answered in `term`. Returns `None`
    /// if no request waits for this response.
    fn position_of_answered_request(
        &self,
        from: NodeId,
        term: Term,
        response: &ForwardResponse,
    ) -> Option<usize> {
        let is_from_before_restart = response.incarnation != self.settings.incarnation;
        if is_from_before_restart {
            return None;
        }

        // A refusal from an earlier term than the last forwarding refers only to an earlier copy of the
        // request.
        let is_refusal = matches!(response.outcome, ProposalOutcome::Refused(_));
        self.state.volatile.passed_on.iter().position(|request| {
            let refuses_earlier_copy = is_refusal && term < request.term;
            request.id == response.id && request.to == from && !refuses_earlier_copy
        })
    }

    /// True if this server waits for `leader` to answer a forwarded request.
    pub(crate) fn awaits_forward_response(&self, leader: NodeId) -> bool {
        let mut forwarded = self.state.volatile.passed_on.iter();
        forwarded.any(|request| request.to == leader)
    }
}

/// True if the request has the same effect whether one or two leaders accept it.
fn is_idempotent(request: &ClientRequest) -> bool {
    match request {
        ClientRequest::Read(_) | ClientRequest::ProposeIn(_) => true,
        ClientRequest::Propose(_)
        | ClientRequest::OpenSession { .. }
        | ClientRequest::CloseSession(_)
        | ClientRequest::Reconfigure(_)
        | ClientRequest::Transfer(_) => false,
    }
}

/// Forwarding: the server that receives the forwarded request.
impl Raft {
    /// Handles a request that another server forwarded in `term`. Each request is accepted at most once.
    pub(crate) fn on_forward(
        &mut self,
        from: NodeId,
        term: Term,
        forward: Forward,
        observer: &mut impl Observer,
    ) {
        let Forward {
            incarnation,
            id,
            request,
        } = forward;
        let remote = RemoteCaller {
            node: from,
            incarnation,
            id,
        };

        let own_term = self.term();
        let leads_that_term = term == own_term && self.is_leader();
        let is_for_ended_leadership = term == self.state.volatile.led && !leads_that_term;
        if is_for_ended_leadership {
            return self.on_forward_to_former_leader(remote, &request, observer);
        }

        let mut ignore = |reason| Self::report_ignored_message(from, MessageKind::Forward, reason, observer);
        if term < own_term {
            return ignore(IgnoreReason::StaleTerm {
                theirs: term,
                own: own_term,
            });
        }

        let refusal = self.reason_to_refuse_forwarded(from);
        let Role::Leader(leader) = &mut self.state.role else {
            return self.on_forward_to_non_leader(remote, observer);
        };
        match leader.served.record_arrival(remote) {
            RequestDedupStatus::New => match refusal {
                Some(reason) => {
                    let outcome = Self::refuse_request(id, &request, reason, observer);
                    self.answer_client(Caller::At(remote), outcome);
                }
                None => self.handle_locally(Caller::At(remote), request, observer),
            },
            // The first response may have been lost.
            RequestDedupStatus::Answered(outcome) => {
                ignore(IgnoreReason::OutOfDate);
                self.send_forward_response(remote, outcome);
            }
            RequestDedupStatus::Open | RequestDedupStatus::Forgotten => ignore(IgnoreReason::OutOfDate),
        }
    }

    /// Refuses a forwarded request because this server is not the leader. Stays silent if it may have
    /// accepted a copy.
    fn on_forward_to_non_leader(&mut self, remote: RemoteCaller, observer: &mut impl Observer) {
        // A server that voted for itself may have led this term before a restart, and appended a copy of
        // the request. A refusal would wrongly claim that the request had no effect.
        let may_have_appended = self.state.persistent.metadata.vote == Some(self.id())
            && self.rules().keeps(Rule::RefuseOnlyWithoutEffect);
        if may_have_appended {
            let role = self.state.role.name();
            let reason = IgnoreReason::WrongRole { role };
            return Self::report_ignored_message(remote.node, MessageKind::Forward, reason, observer);
        }

        let leader = self.state.role.leader();
        let reason = ProposalRefusal::NotLeader { leader };
        emit(observer, || Event::ProposalRefused {
            proposal: remote.id,
            reason,
        });
        self.send_forward_response(remote, ProposalOutcome::Refused(reason));
    }

    /// Handles a request that was sent to this server's last leadership, which has ended. If no
    /// copy of it arrived before the end, no copy was accepted or will be.
    fn on_forward_to_former_leader(
        &mut self,
        remote: RemoteCaller,
        request: &ClientRequest,
        observer: &mut impl Observer,
    ) {
        let status = self.state.volatile.served.record_arrival(remote);
        let may_have_arrived_before = status != RequestDedupStatus::New;
        if may_have_arrived_before && self.rules().keeps(Rule::RefuseOnlyWithoutEffect) {
            let reason = IgnoreReason::OutOfDate;
            return Self::report_ignored_message(remote.node, MessageKind::Forward, reason, observer);
        }

        let leader = self.state.role.leader();
        let reason = ProposalRefusal::NotLeader { leader };
        let outcome = Self::refuse_request(remote.id, request, reason, observer);
        self.state.volatile.served.record_outcome(remote, outcome);
        self.send_forward_response(remote, outcome);
    }

    /// Answers a client of this server or of another one.
    pub(crate) fn answer_client(&mut self, caller: Caller, outcome: ProposalOutcome) {
        match caller {
            Caller::Here(id) => self.batch.answers.push(Answer { id, outcome }),
            Caller::At(remote) => {
                if let Role::Leader(leader) = &mut self.state.role {
                    leader.served.record_outcome(remote, outcome);
                }
                self.send_forward_response(remote, outcome);
            }
        }
    }

    fn send_forward_response(&mut self, caller: RemoteCaller, outcome: ProposalOutcome) {
        let RemoteCaller {
            node,
            incarnation,
            id,
        } = caller;
        let response = ForwardResponse {
            incarnation,
            id,
            outcome,
        };
        self.queue_message(
            node,
            Message::ForwardResponse(response),
            DurabilityRequirement::Metadata,
        );
    }
}

/// Requests that other servers forwarded to a leader. The leader remembers them, so that it accepts
/// each request only once.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct SeenRequests {
    forwarders: BTreeMap<NodeId, SeenForwardedRequests>,
}

/// Requests that one incarnation of a server forwarded.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct SeenForwardedRequests {
    incarnation: Incarnation,
    /// Outcome of each request, or `None` if it is not known yet. Only the last [`MAX_REMEMBERED`]
    /// requests are kept.
    outcomes: BTreeMap<ProposalId, Option<ProposalOutcome>>,
}

impl SeenForwardedRequests {
    /// True if this request may have arrived before and is no longer remembered.
    fn may_have_forgotten(&self, id: ProposalId) -> bool {
        let is_full = self.outcomes.len() >= MAX_REMEMBERED;
        let oldest = self.outcomes.first_key_value();
        is_full && oldest.is_some_and(|(oldest, _)| id < *oldest)
    }
}

/// Whether a forwarded request is new.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RequestDedupStatus {
    /// It is new, and is remembered from now on.
    New,
    /// It arrived before and had this outcome.
    Answered(ProposalOutcome),
    /// It arrived before and has no outcome yet.
    Open,
    /// It may have arrived before, but is no longer remembered.
    Forgotten,
}

impl SeenRequests {
    /// Iterates over the remembered requests, ordered by server and request ID. The outcome is `None` if
    /// the request has none yet.
    pub fn iter(&self) -> impl Iterator<Item = (RemoteCaller, Option<ProposalOutcome>)> + '_ {
        self.forwarders.iter().flat_map(|(&node, forwarder)| {
            let incarnation = forwarder.incarnation;
            forwarder.outcomes.iter().map(move |(&id, &outcome)| {
                let caller = RemoteCaller {
                    node,
                    incarnation,
                    id,
                };
                (caller, outcome)
            })
        })
    }

    /// Returns the servers with a client that waits for an entry after `before`, up to and
    /// including `commit`.
    pub(crate) fn forwarders_awaiting_commit(
        &self,
        before: LogIndex,
        commit: LogIndex,
    ) -> impl Iterator<Item = NodeId> + '_ {
        let is_awaited = move |outcome: &Option<ProposalOutcome>| {
            matches!(outcome, Some(ProposalOutcome::Appended(entry))
                if before < entry.index && entry.index <= commit)
        };
        self.forwarders
            .iter()
            .filter(move |(_, forwarder)| forwarder.outcomes.values().rev().any(is_awaited))
            .map(|(&node, _)| node)
    }

    /// Restores the remembered requests from the items that [`iter`](Self::iter) returned.
    pub fn of(requests: impl IntoIterator<Item = (RemoteCaller, Option<ProposalOutcome>)>) -> Self {
        let mut seen_requests = Self::default();
        for (caller, outcome) in requests {
            let status = seen_requests.record_arrival(caller);
            if status == RequestDedupStatus::New
                && let Some(outcome) = outcome
            {
                seen_requests.record_outcome(caller, outcome);
            }
        }
        seen_requests
    }

    /// Remembers a request if it is new. Returns what was known about it before.
    fn record_arrival(&mut self, caller: RemoteCaller) -> RequestDedupStatus {
        let RemoteCaller {
            node,
            incarnation,
            id,
        } = caller;
        let forwarder = self.forwarders.entry(node).or_default();

        // Only the requests of the forwarder's latest incarnation are remembered.
        if incarnation > forwarder.incarnation {
            *forwarder = SeenForwardedRequests {
                incarnation,
                ..SeenForwardedRequests::default()
            };
        }
        if incarnation < forwarder.incarnation {
            return RequestDedupStatus::Forgotten;
        }

        match forwarder.outcomes.get(&id) {
            Some(Some(outcome)) => return RequestDedupStatus::Answered(*outcome),
            Some(None) => return RequestDedupStatus::Open,
            None if forwarder.may_have_forgotten(id) => return RequestDedupStatus::Forgotten,
            None => {}
        }

        forwarder.outcomes.insert(id, None);
        if forwarder.outcomes.len() > MAX_REMEMBERED {
            forwarder.outcomes.pop_first();
        }
        RequestDedupStatus::New
    }

    /// Stores the outcome of a request, if the request is still remembered.
    fn record_outcome(&mut self, caller: RemoteCaller, outcome: ProposalOutcome) {
        if let Some(forwarder) = self.forwarders.get_mut(&caller.node)
            && forwarder.incarnation == caller.incarnation
            && let Some(stored_outcome) = forwarder.outcomes.get_mut(&caller.id)
        {
            *stored_outcome = Some(outcome);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn caller(incarnation: u64, id: u64) -> RemoteCaller {
        RemoteCaller {
            node: NodeId::new(2),
            incarnation: Incarnation::new(incarnation),
            id: ProposalId::new(id),
        }
    }

    #[test]
    fn a_request_that_arrives_twice_is_accepted_once() {
        let mut served = SeenRequests::default();
        assert_eq!(served.record_arrival(caller(1, 7)), RequestDedupStatus::New);
        assert_eq!(served.record_arrival(caller(1, 7)), RequestDedupStatus::Open);
        served.record_outcome(caller(1, 7), ProposalOutcome::TransferStarted);
        assert_eq!(
            served.record_arrival(caller(1, 7)),
            RequestDedupStatus::Answered(ProposalOutcome::TransferStarted)
        );
        assert_eq!(
            served.record_arrival(caller(1, 5)),
            RequestDedupStatus::New,
            "a request that was overtaken by a later one is still new"
        );
        assert_eq!(SeenRequests::of(served.iter()), served);
    }

    #[test]
    fn requests_of_an_earlier_incarnation_are_ignored() {
        let mut served = SeenRequests::default();
        assert_eq!(served.record_arrival(caller(1, 7)), RequestDedupStatus::New);
        assert_eq!(served.record_arrival(caller(2, 1)), RequestDedupStatus::New);
        assert_eq!(served.record_arrival(caller(1, 7)), RequestDedupStatus::Forgotten);
        assert_eq!(served.record_arrival(caller(1, 8)), RequestDedupStatus::Forgotten);
    }

    #[test]
    fn a_forgotten_request_is_never_new() {
        let mut served = SeenRequests::default();
        for id in 1..=MAX_REMEMBERED as u64 + 10 {
            assert_eq!(served.record_arrival(caller(1, id)), RequestDedupStatus::New);
        }
        assert_eq!(served.forwarders[&NodeId::new(2)].outcomes.len(), MAX_REMEMBERED);
        for id in 1..=10 {
            assert_eq!(
                served.record_arrival(caller(1, id)),
                RequestDedupStatus::Forgotten
            );
        }
        assert_eq!(served.record_arrival(caller(1, 11)), RequestDedupStatus::Open);
    }
}
