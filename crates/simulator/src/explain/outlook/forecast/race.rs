//! Predicts each vote of an election: its way over disks and links, in a race with timers and
//! rivals.

use std::time::Duration;

use raft_consensus::Rule;
use raft_consensus::types::{
    ElectionOrigin, Message, NodeId, Payload, RequestVoteResponse, Term, VirtualTime,
};

use super::{ClusterOutlook, Feasibility, UncertaintyFactor, VoteProspect};
use crate::explain::memory::is_sent_by_leader;
use crate::playground::{MessageView, NodeView, RoleView, Span, Whereabouts};

const DEPENDS_ON_TIMING: Feasibility = Feasibility::Depends(UncertaintyFactor::Timing);

/// The time from now until a step of a vote is done, and the chance that it happens at all.
#[derive(Clone, Copy)]
struct StepEstimate {
    earliest: Duration,
    latest: Duration,
    chance: Feasibility,
}

impl StepEstimate {
    const NOW: Self = Self::certain_between(Duration::ZERO, Duration::ZERO);

    /// Creates an estimate for a step that is sure to be done between these two times.
    const fn certain_between(earliest: Duration, latest: Duration) -> Self {
        Self {
            earliest,
            latest,
            chance: Feasibility::Yes,
        }
    }

    /// Adds a step that takes `latency`. It can have to wait for earlier work, up to `queue_end`.
    fn add_step(self, latency: Span, queue_end: Option<Duration>) -> Self {
        let latest_without_queue = self.latest + latency.max();
        Self {
            earliest: self.earliest + latency.min(),
            latest: latest_without_queue.max(queue_end.unwrap_or_default()),
            ..self
        }
    }

    /// Makes the chance depend on `factor` if `is_uncertain`, unless the chance is worse already.
    fn mark_uncertain_if(mut self, is_uncertain: bool, factor: UncertaintyFactor) -> Self {
        if is_uncertain {
            self.chance = self.chance.max(Feasibility::Depends(factor));
        }
        self
    }
}

/// Predicts the votes for one candidate in one term.
pub(super) struct VoteForecaster<'a> {
    outlook: &'a ClusterOutlook<'a>,
    candidate: &'a NodeView,
    pub(super) term: Term,
    /// True if the election is under way. False if it would start with a timeout now.
    has_started: bool,
    /// True if the candidate must win a pre-vote first.
    needs_pre_vote: bool,
}

impl<'a> VoteForecaster<'a> {
    pub(super) fn new(outlook: &'a ClusterOutlook<'a>, candidate: &'a NodeView) -> Self {
        let has_started = matches!(candidate.role, RoleView::Candidate { .. });
        let term = if has_started {
            candidate.term
        } else {
            candidate.term.next()
        };
        Self {
            outlook,
            candidate,
            term,
            has_started,
            needs_pre_vote: outlook.cluster.settings.protections.pre_vote && !has_started,
        }
    }

    /// Returns the chance that the candidate starts its election at all, and can store its first
    /// entry.
    pub(super) fn forecast_election_start(&self) -> Feasibility {
        let candidate = self.candidate;
        if self.has_started {
            let can_disk_fill_up = candidate.disk.room.is_some();
            return if can_disk_fill_up {
                Feasibility::Depends(UncertaintyFactor::Disk)
            } else {
                Feasibility::Yes
            };
        }

        let chance = self.forecast_stickiness_expiry(candidate, StepEstimate::NOW);
        if chance != Feasibility::Yes {
            return chance;
        }

        let may_be_installing_snapshot = candidate.snapshot.is_some() && !candidate.writes.is_empty();
        if may_be_installing_snapshot || (self.needs_pre_vote && self.can_hear_leader(candidate)) {
            return DEPENDS_ON_TIMING;
        }
        Feasibility::Yes
    }

    /// Returns the chance that any further answer reaches the candidate, given the best chance of a vote.
    pub(super) fn forecast_recount(&self, vote_chance: Feasibility) -> Feasibility {
        // A refusal would do as well, and can come from any exchange that is still under way.
        let cluster = self.outlook.cluster;
        let is_part_of_exchange = |view: &MessageView| match view.envelope.message {
            Message::RequestVote(_) => view.envelope.from == self.candidate.id,
            Message::RequestVoteResponse(_) => view.envelope.to == self.candidate.id,
            _ => false,
        };
        let is_any_server_saving = cluster.nodes.iter().any(|node| !node.writes.is_empty());
        if is_any_server_saving || cluster.messages.iter().any(is_part_of_exchange) {
            return vote_chance.min(DEPENDS_ON_TIMING);
        }
        vote_chance
    }

    /// True if leader stickiness holds up only the pre-vote, and not the election after it.
    pub(super) fn is_only_pre_vote_sticky(&self) -> bool {
        self.needs_pre_vote && !self.outlook.cluster.settings.protections.check_quorum
    }

    /// True if a voter's pre-vote from an earlier round is on its way. The next round would count it.
    pub(super) fn is_pre_vote_travelling(&self, voter: NodeId) -> bool {
        let requests = self.outlook.messages_on_link(self.candidate.id, voter);
        let answers = self.outlook.messages_on_link(voter, self.candidate.id);
        requests.chain(answers).any(|view| {
            matches!(
                view.envelope.message,
                Message::RequestPreVote(_) | Message::RequestPreVoteResponse(_)
            )
        })
    }

    /// Returns the state of one vote, and the chance that the candidate counts it before it times
    /// out.
    pub(super) fn forecast_vote(&self, voter: &NodeView) -> (VoteProspect, Feasibility) {
        if let RoleView::Candidate { granted, .. } = &self.candidate.role
            && granted.contains(&voter.id)
        {
            return (VoteProspect::Counted, Feasibility::Yes);
        }

        let (prospect, arrival) = match self.estimate_vote_arrival(voter) {
            Ok(estimate) => estimate,
            // A voter enters the term by its own timeout. If it votes twice, its vote is still free.
            Err(VoteProspect::IgnoresTerm) if !self.outlook.is_rule_on(Rule::OneVotePerTerm) => {
                return (VoteProspect::IgnoresTerm, DEPENDS_ON_TIMING);
            }
            Err(prospect) => return (prospect, Feasibility::No),
        };

        // Without one of these rules, a rival's request restarts the candidate's timer.
        let is_timer_final =
            self.outlook.is_rule_on(Rule::OneVotePerTerm) && self.outlook.is_rule_on(Rule::RefusalKeepsTimer);
        let (likely_timeout, latest_timeout) = self.estimate_candidate_timeout();
        if arrival.earliest > latest_timeout && is_timer_final {
            return (VoteProspect::Late, Feasibility::No);
        }

        let is_close_race = arrival.latest >= likely_timeout
            || self.can_rival_arrive_first(self.candidate, self.term.next(), arrival)
            || self.can_act_on_old_term();
        let arrival = arrival.mark_uncertain_if(is_close_race, UncertaintyFactor::Timing);
        (prospect, arrival.chance)
    }

    /// Returns the likely and the longest time from now until the candidate's election timer
    /// expires.
    fn estimate_candidate_timeout(&self) -> (Duration, Duration) {
        let settings = &self.outlook.cluster.settings;

        // In manual mode, timers expire only when the user says so.
        if settings.manual {
            return (Duration::MAX, Duration::MAX);
        }

        if self.has_started
            && let Some(timer) = self.candidate.timer
        {
            let time_left = self.outlook.time_until(timer.deadline);
            return (time_left, time_left);
        }

        // The timer is not drawn yet. Half of all new timers are longer than the mean.
        let timeouts = self.outlook.cluster.election_timeout(self.candidate.id);
        let mean_timeout = (timeouts.min() + timeouts.max()) / 2;
        let clock = self.candidate.clock;
        (clock.lasting(mean_timeout), clock.lasting(timeouts.max()))
    }

    /// Returns the state of a vote and its arrival at the candidate, or else why it never arrives.
    fn estimate_vote_arrival(&self, voter: &NodeView) -> Result<(VoteProspect, StepEstimate), VoteProspect> {
        let candidate = self.candidate;
        if voter.id == candidate.id {
            return self.estimate_own_vote_on_disk();
        }

        // The vote can be on the network already.
        let is_request = |message: &Message| matches!(message, Message::RequestVote(_));
        let is_granted_vote =
            |message: &Message| *message == Message::RequestVoteResponse(RequestVoteResponse::Granted);
        let travelling_request = self.estimate_message_in_flight(candidate, voter, is_request);
        if let Some(mut arrival) = self.estimate_message_in_flight(voter, candidate, is_granted_vote) {
            // The answer to a duplicate of the request can overtake it.
            if let Some(duplicate) = travelling_request {
                arrival.earliest = arrival.earliest.min(duplicate.earliest);
            }
            return Ok((VoteProspect::Travelling, arrival));
        }

        // Any other vote needs the link back to the candidate.
        let faults = self.outlook.faults();
        let can_reach_voter = faults.can_deliver(candidate.id, voter.id);
        if !faults.can_deliver(voter.id, candidate.id) {
            return Err(if can_reach_voter {
                VoteProspect::Unheard
            } else {
                VoteProspect::Unreached
            });
        }

        // The voter can be saving its vote.
        let has_granted = self.has_started && voter.term == self.term && voter.vote == Some(candidate.id);
        if has_granted && !voter.writes.is_empty() {
            let vote_saved = self.estimate_running_write(voter);
            return Ok((
                VoteProspect::Saving,
                self.add_network_delay(voter, candidate, vote_saved),
            ));
        }

        // Otherwise, the request has yet to arrive.
        let request_arrival = if travelling_request.is_some() {
            travelling_request
        } else if can_reach_voter {
            let departure = self.estimate_request_departure();
            departure.map(|departure| self.add_network_delay(candidate, voter, departure))
        } else {
            return Err(VoteProspect::Unreached);
        };
        self.estimate_answer_to_request(voter, request_arrival)
    }

    /// Returns when the candidate's vote for itself is on disk, or else why it does not campaign.
    fn estimate_own_vote_on_disk(&self) -> Result<(VoteProspect, StepEstimate), VoteProspect> {
        if self.has_started {
            return Ok((VoteProspect::Saving, self.estimate_running_write(self.candidate)));
        }
        if self.forecast_election_start() == Feasibility::No {
            return Err(VoteProspect::Loyal);
        }
        Ok((
            VoteProspect::Willing,
            self.add_vote_saving_delay(self.candidate, StepEstimate::NOW),
        ))
    }

    /// Returns when the vote of an undecided voter reaches the candidate, or else why it never
    /// does.
    ///
    /// `request_arrival` is `None` if the request was sent earlier, and is not travelling any more.
    fn estimate_answer_to_request(
        &self,
        voter: &NodeView,
        request_arrival: Option<StepEstimate>,
    ) -> Result<(VoteProspect, StepEstimate), VoteProspect> {
        let stickiness_expiry = match request_arrival {
            Some(arrival) => self.forecast_stickiness_expiry(voter, arrival),
            None => Feasibility::Yes,
        };
        if let Some(refusal) = self.predict_refusal(voter, stickiness_expiry) {
            return Err(refusal);
        }

        let Some(request_arrival) = request_arrival else {
            // A server that votes twice remembers only the last vote, but still sends the first
            // one when its disk is done.
            if !self.outlook.is_rule_on(Rule::OneVotePerTerm)
                && let Some(disk_time_left) = self.outlook.time_until_disk_idle(voter)
            {
                let arrival = StepEstimate {
                    earliest: Duration::ZERO,
                    latest: disk_time_left,
                    chance: DEPENDS_ON_TIMING,
                };
                return Ok((VoteProspect::Willing, arrival));
            }
            return Err(VoteProspect::Missed);
        };

        // The voter is willing now, but that can change before the request arrives.
        let can_change_mind = stickiness_expiry != Feasibility::Yes
            || self.can_rival_arrive_first(voter, self.term, request_arrival)
            || self.can_get_newer_log(voter);
        let vote_granted = request_arrival.mark_uncertain_if(can_change_mind, UncertaintyFactor::Timing);
        let vote_saved = self.add_vote_saving_delay(voter, vote_granted);
        Ok((
            VoteProspect::Willing,
            self.add_network_delay(voter, self.candidate, vote_saved),
        ))
    }

    /// Returns why a voter would refuse or ignore the request, or `None` if it would grant its
    /// vote.
    fn predict_refusal(&self, voter: &NodeView, stickiness_expiry: Feasibility) -> Option<VoteProspect> {
        let outlook = self.outlook;
        let has_voted_for_rival = voter.vote.is_some_and(|vote| vote != self.candidate.id);
        let is_vote_spent = has_voted_for_rival && outlook.is_rule_on(Rule::OneVotePerTerm);
        let refuses_in_same_term = is_vote_spent || self.needs_pre_vote;
        let is_term_taken = voter.term > self.term || (voter.term == self.term && refuses_in_same_term);

        if outlook.would_ignore_term(voter, self.term) {
            Some(VoteProspect::IgnoresTerm)
        } else if stickiness_expiry == Feasibility::No {
            Some(VoteProspect::Loyal)
        } else if is_term_taken {
            Some(VoteProspect::Taken)
        } else if outlook.would_refuse_log(voter, self.candidate) {
            Some(VoteProspect::NewerLog)
        } else {
            None
        }
    }

    /// Returns when the candidate sends its requests, or `None` if it has sent them already.
    ///
    /// It sends them once its vote for itself is on disk.
    fn estimate_request_departure(&self) -> Option<StepEstimate> {
        match &self.candidate.role {
            RoleView::Candidate { granted, .. } if granted.contains(&self.candidate.id) => None,
            RoleView::Candidate { .. } => Some(self.estimate_running_write(self.candidate)),
            _ => Some(self.add_vote_saving_delay(self.candidate, StepEstimate::NOW)),
        }
    }

    /// Returns when the first matching message of this term arrives, or `None` if none is
    /// travelling.
    fn estimate_message_in_flight(
        &self,
        from: &NodeView,
        to: &NodeView,
        is_match: impl Fn(&Message) -> bool,
    ) -> Option<StepEstimate> {
        let counts_old_terms = !self.outlook.is_rule_on(Rule::RefuseOldTerms);
        let is_travelling_match = |view: &&MessageView| {
            (view.envelope.term == self.term || (counts_old_terms && view.envelope.term < self.term))
                && view.whereabouts == Whereabouts::OnTheWire
                && is_match(&view.envelope.message)
        };

        let time_left = self
            .outlook
            .messages_on_link(from.id, to.id)
            .filter(is_travelling_match)
            .map(|view| self.outlook.time_until(view.due))
            .min()?;
        Some(StepEstimate::certain_between(time_left, time_left))
    }

    /// Returns when a message arrives if it is sent at `departure`.
    fn add_network_delay(&self, from: &NodeView, to: &NodeView, departure: StepEstimate) -> StepEstimate {
        let link = self.outlook.cluster.link(from.id, to.id);
        let has_stragglers = link.reordering_ppm > 0 || link.straggling_ppm > 0;

        // A link keeps its order, so the message can have to wait for those that are in flight.
        let queue_end = self
            .outlook
            .messages_on_link(from.id, to.id)
            .map(|message| self.outlook.time_until(message.due))
            .max();

        departure
            .add_step(link.latency, queue_end)
            .mark_uncertain_if(link.loss_ppm > 0, UncertaintyFactor::Loss)
            .mark_uncertain_if(has_stragglers, UncertaintyFactor::Timing)
    }

    /// Returns when a server may act on a vote that it begins to save at `write_start`.
    fn add_vote_saving_delay(&self, node: &NodeView, write_start: StepEstimate) -> StepEstimate {
        let write_end = if self.outlook.is_rule_on(Rule::PersistVoteBeforeAnswering) {
            let latency = self.outlook.faults().disk_latency(node.id);
            write_start.add_step(latency, self.outlook.time_until_disk_idle(node))
        } else {
            write_start
        };

        let can_write_fail = node.disk.syncs_fail || node.disk.room.is_some();
        write_end.mark_uncertain_if(can_write_fail, UncertaintyFactor::Disk)
    }

    /// Returns when a server may act on the vote that it is saving now.
    fn estimate_running_write(&self, node: &NodeView) -> StepEstimate {
        // After its vote, a server writes only snapshots in the same term. So without a snapshot, the vote
        // is its last write.
        let time_left = self.outlook.time_until_disk_idle(node).unwrap_or_default();
        let earliest = match node.writes.first() {
            _ if !self.outlook.is_rule_on(Rule::PersistVoteBeforeAnswering) => Duration::ZERO,
            Some((_, done_at)) if node.snapshot.is_some() => self.outlook.time_until(*done_at),
            _ => time_left,
        };

        StepEstimate::certain_between(earliest, time_left)
            .mark_uncertain_if(node.disk.syncs_fail, UncertaintyFactor::Disk)
    }

    /// Returns the chance that a server's leader stickiness has expired when a request arrives.
    ///
    /// With CheckQuorum or PreVote, a server ignores candidates for the minimum election timeout
    /// after it has heard a leader (thesis §4.2.3).
    fn forecast_stickiness_expiry(&self, node: &NodeView, request_arrival: StepEstimate) -> Feasibility {
        let is_candidate = node.id == self.candidate.id;
        let has_check_quorum = self.outlook.cluster.settings.protections.check_quorum;
        let is_asked_for_pre_vote = self.needs_pre_vote && !is_candidate;
        if !has_check_quorum && !is_asked_for_pre_vote {
            return Feasibility::Yes;
        }

        // Voters ignore only a candidate that has timed out, never the target of a transfer.
        let is_request_after_timeout = |message: &Message| matches!(message, Message::RequestVote(request) if request.origin == ElectionOrigin::Timeout);
        let can_ignore_request = !self.has_started
            || self
                .estimate_message_in_flight(self.candidate, node, is_request_after_timeout)
                .is_some();

        let time_left = self.time_until_stickiness_expires(node);
        if time_left > request_arrival.latest && can_ignore_request {
            Feasibility::No
        } else if !time_left.is_zero() || (!is_candidate && self.can_hear_leader(node)) {
            DEPENDS_ON_TIMING
        } else {
            Feasibility::Yes
        }
    }

    /// Returns how long a server still ignores candidates, after its last heartbeat or its restart.
    fn time_until_stickiness_expires(&self, node: &NodeView) -> Duration {
        let outlook = self.outlook;
        let settings = &outlook.cluster.settings;

        let mut sticky_since = None;
        if outlook.is_rule_on(Rule::PromiseRunOut) {
            sticky_since = self.find_last_contact_time(node);
        }
        if settings.protections.check_quorum && outlook.is_rule_on(Rule::RestartedVoterQuiet) {
            let restart_time = outlook.trace_facts().restart_times.get(&node.id).copied();
            sticky_since = sticky_since.max(restart_time);
        }

        let sticky_period = node.clock.lasting(settings.election_timeout.min());
        match sticky_since {
            Some(start) => outlook.time_until(start.after(sticky_period)),
            None => Duration::ZERO,
        }
    }

    /// Returns when a server last heard a leader or, if it leads, a majority.
    fn find_last_contact_time(&self, node: &NodeView) -> Option<VirtualTime> {
        if let Some(time) = self.outlook.trace_facts().contact_times.get(&node.id) {
            return Some(*time);
        }

        match node.role {
            // Without a trace, assume that a leader is in contact with a majority.
            RoleView::Leader { .. } if self.outlook.recorded_facts.is_none() => {
                Some(self.outlook.cluster.now)
            }
            // A follower restarted its election timer when it last heard its leader.
            RoleView::Follower { leader: Some(_) } => {
                let timer = node.timer?;
                let run_start = VirtualTime::default();
                let timer_start = timer.deadline.since(run_start).saturating_sub(timer.duration);
                Some(run_start.after(timer_start))
            }
            _ => None,
        }
    }

    fn messages_to(&self, node: &NodeView) -> impl Iterator<Item = &MessageView> {
        let messages = self.outlook.cluster.messages.iter();
        messages.filter(move |message| message.envelope.to == node.id)
    }

    /// Returns the leaders whose messages reach a server, and have a term that it would accept.
    fn leaders_reaching(&self, node: &NodeView) -> impl Iterator<Item = &NodeView> {
        let leaders = self.outlook.cluster.leaders().into_iter();
        leaders.filter(|leader| {
            leader.term >= node.term && self.outlook.faults().can_deliver(leader.id, node.id)
        })
    }

    /// True if a leader reaches a server, or a leader's message to it is still in flight.
    fn can_hear_leader(&self, node: &NodeView) -> bool {
        let is_reached_by_leader = self.leaders_reaching(node).next().is_some();
        is_reached_by_leader
            || self
                .messages_to(node)
                .any(|message| is_sent_by_leader(&message.envelope))
    }

    /// True if the candidate can obey an old leader or count an old answer, because that rule is off.
    fn can_act_on_old_term(&self) -> bool {
        if self.outlook.is_rule_on(Rule::RefuseOldTerms) {
            return false;
        }

        let cluster = self.outlook.cluster;
        let id = self.candidate.id;
        let is_old_exchange = |view: &MessageView| {
            view.envelope.term < self.term && (view.envelope.from == id || view.envelope.to == id)
        };
        let reaches_candidate = |leader: &&NodeView| self.outlook.faults().can_deliver(leader.id, id);
        cluster.messages.iter().any(is_old_exchange) || cluster.leaders().iter().any(reaches_candidate)
    }

    /// True if a leader can append an entry without a command.
    fn can_append_by_itself(&self, leader: &NodeView) -> bool {
        let settings = &self.outlook.cluster.settings;
        let members = leader.log.configuration();
        let changes_members = members.is_joint() || (settings.auto_promote && !members.learners.is_empty());

        // While a session is open, the leader appends time stamps.
        let mut unapplied_entries = leader.log.iter().filter(|(index, _)| *index > leader.applied);
        let has_session = !leader.sessions.is_empty()
            || unapplied_entries.any(|(_, entry)| matches!(entry.payload, Payload::OpenSession { .. }));

        settings.load.is_some() || changes_members || has_session
    }

    /// True if a voter can get an entry that the candidate lacks.
    fn can_get_newer_log(&self, voter: &NodeView) -> bool {
        let candidate_last = self.candidate.log.last_position();

        let can_send_newer_entry = |leader: &NodeView| {
            self.can_append_by_itself(leader) || leader.log.last_position() > candidate_last
        };
        let can_bring_newer_entry = |view: &MessageView| match &view.envelope.message {
            Message::AppendEntries(request) => request
                .entries
                .iter()
                .any(|(index, entry)| (entry.term, index) > (candidate_last.term, candidate_last.index)),
            Message::InstallSnapshot(_) | Message::Forward(_) => true,
            _ => false,
        };

        self.leaders_reaching(voter).any(can_send_newer_entry)
            || self.messages_to(voter).any(can_bring_newer_entry)
    }

    /// True if a server other than the candidate can move `node` to `term` or a later one before
    /// `arrival`.
    fn can_rival_arrive_first(&self, node: &NodeView, term: Term, arrival: StepEstimate) -> bool {
        let cluster = self.outlook.cluster;

        // A pre-vote adds a round trip before the request, which makes three messages in a row.
        let horizon = if self.needs_pre_vote {
            3 * arrival.latest
        } else {
            arrival.latest
        };
        let is_rival_reaching_node = |other: &NodeView| {
            other.id != self.candidate.id
                && self.can_become_rival(other, term, horizon)
                && self.outlook.faults().can_deliver(other.id, node.id)
        };
        let is_from_rival =
            |view: &MessageView| view.envelope.from != self.candidate.id && view.envelope.term >= term;
        let starts_election = |view: &MessageView| matches!(view.envelope.message, Message::TimeoutNow(_));

        cluster.nodes.iter().any(is_rival_reaching_node)
            || self.messages_to(node).any(is_from_rival)
            || cluster.messages.iter().any(starts_election)
    }

    /// True if `other` competes with the candidate, or can start an election for `term` or a later
    /// one within the time `horizon`.
    fn can_become_rival(&self, other: &NodeView, term: Term, horizon: Duration) -> bool {
        if other.term > self.term {
            return true;
        }

        match other.role {
            RoleView::Leader { transfer, .. } => {
                // A leader hands over during a transfer, and also after it has removed itself.
                let will_hand_over =
                    transfer.is_some() || !other.log.configuration().voters.contains(&other.id);
                other.term == self.term || will_hand_over
            }
            RoleView::Candidate { .. } => other.term.next() >= self.term,
            RoleView::PreCandidate { .. } => other.term.next() >= term,
            RoleView::Follower { .. } => {
                // The next heartbeat restarts the timer, which can be shorter after a command.
                let next_timeout = other
                    .clock
                    .lasting(self.outlook.cluster.election_timeout(other.id).max());
                let times_out = other.timer.is_some_and(|timer| {
                    self.outlook.time_until(timer.deadline).min(next_timeout) <= horizon
                });
                let outlasts_heartbeat = horizon > self.outlook.cluster.settings.heartbeat;
                times_out && (other.term.next() >= term || outlasts_heartbeat)
            }
        }
    }
}
