//! Explains a case as the steps of Figure 2 that the server takes, with the values of that case.

use std::cmp::Ordering;

use raft_consensus::types::NodeId;
use serde::Serialize;

use super::case::{DrillAppendEntries, DrillCase, DrillMessage, DrillMessageBody, DrillRole};

/// A step of Figure 2.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Figure2Step {
    /// What the server asks itself.
    pub question: &'static str,
    /// The answer, with the values of the case, e.g. `2 < 3: ignore it`.
    pub finding: String,
    /// True for the one step that matters most.
    pub decides: bool,
}

/// Follows Figure 2 for a case, and collects the steps. The case itself never changes.
struct Figure2Walk<'a> {
    case: &'a DrillCase,
    steps: Vec<Figure2Step>,
}

impl DrillCase {
    /// Returns the steps of Figure 2 that the server takes to handle this case.
    pub fn explain_figure_2_steps(&self) -> Vec<Figure2Step> {
        let mut walk = Figure2Walk {
            case: self,
            steps: Vec::new(),
        };
        match &self.message {
            Some(message) => walk.explain_message(message),
            None => walk.explain_election_timeout(),
        }
        walk.steps
    }
}

/// Marks the step at `deciding_index` as the deciding one, and unmarks all others.
pub(super) fn mark_deciding_step(steps: &mut [Figure2Step], deciding_index: usize) {
    for (index, step) in steps.iter_mut().enumerate() {
        step.decides = index == deciding_index;
    }
}

impl Figure2Walk<'_> {
    /// Adds a step that doesn't decide the outcome.
    fn add_step(&mut self, question: &'static str, finding: impl Into<String>) {
        self.steps.push(Figure2Step {
            question,
            finding: finding.into(),
            decides: false,
        });
    }

    /// Adds a step, which replaces any earlier step as the deciding one.
    fn add_deciding_step(&mut self, question: &'static str, finding: impl Into<String>) {
        let new_index = self.steps.len();
        self.add_step(question, finding);
        mark_deciding_step(&mut self.steps, new_index);
    }

    fn explain_election_timeout(&mut self) {
        let term = self.case.state.term;
        self.add_deciding_step(
            "In which term do I campaign?",
            format!("a new one: {term} + 1 = {}", term + 1),
        );
        self.add_step("Who gets my vote?", format!("I do: {}", self.case.id));
        self.add_step("What do I do then?", "restart my timer, and ask all others");
    }

    /// Adds all steps for a message: the comparison of terms, then the rules for its type.
    fn explain_message(&mut self, message: &DrillMessage) {
        let state = &self.case.state;
        let sender = message.from;

        self.explain_term_comparison(message);
        if message.term < state.term {
            return;
        }
        let starts_new_term = message.term > state.term;

        match message.body {
            DrillMessageBody::RequestVote {
                last_index,
                last_term,
            } => {
                // A new term clears the vote.
                let voted_for = if starts_new_term { None } else { state.vote };
                self.explain_vote_request(sender, voted_for, last_index, last_term);
            }
            DrillMessageBody::AppendEntries(ref request) => self.explain_append_entries(request),

            // A reply from a later term makes the server a follower, and has no other effect.
            _ if starts_new_term => {}
            DrillMessageBody::VoteReply { is_granted } if state.role == DrillRole::Candidate => {
                self.explain_vote_reply(sender, is_granted);
            }
            DrillMessageBody::AppendReply {
                is_success,
                previous,
                count,
            } if state.followers.contains_key(&sender) => {
                if is_success {
                    self.explain_accepted_append(sender, previous + count);
                } else {
                    self.explain_refused_append(sender, previous);
                }
            }
            DrillMessageBody::VoteReply { .. } | DrillMessageBody::AppendReply { .. } => self
                .add_deciding_step(
                    "Do I wait for this reply?",
                    format!("no, I am a {}", state.role.name()),
                ),
        }
    }

    /// Adds the first step for any message, with a finding such as `2 < 3: ignore it`.
    fn explain_term_comparison(&mut self, message: &DrillMessage) {
        let DrillMessage { from, term, body } = message;
        let current_term = self.case.state.term;
        let is_append_request = matches!(body, DrillMessageBody::AppendEntries(_));
        let is_request = is_append_request || matches!(body, DrillMessageBody::RequestVote { .. });

        let finding = match term.cmp(&current_term) {
            Ordering::Less if is_request => format!("{term} < {current_term}: refuse, and change nothing"),
            Ordering::Less => format!("{term} < {current_term}: ignore it"),
            Ordering::Greater => format!("{term} > {current_term}: adopt it, follow, clear vote"),
            Ordering::Equal if is_append_request => {
                format!("{term} = {current_term}: follow {from}, restart my timer")
            }
            Ordering::Equal => format!("{term} = {current_term}: go on"),
        };
        self.add_deciding_step("How does its term compare with mine?", finding);
    }

    /// Adds the steps for a RequestVote whose term is not stale. `voted_for` is the server's vote
    /// in that term.
    fn explain_vote_request(
        &mut self,
        candidate: NodeId,
        voted_for: Option<NodeId>,
        candidate_last_index: u64,
        candidate_last_term: u64,
    ) {
        let question = "Has another candidate got my vote?";
        match voted_for {
            Some(id) if id == self.case.id => {
                self.add_deciding_step(question, "yes, I myself: refuse");
                return;
            }
            Some(id) if id != candidate => {
                self.add_deciding_step(question, format!("yes, {id}: refuse"));
                return;
            }
            Some(_) => self.add_step(question, format!("no, {candidate} itself has it")),
            None => self.add_step(question, "no"),
        }

        self.explain_up_to_date_check(candidate_last_index, candidate_last_term);
    }

    /// Adds the step that compares a candidate's last entry with the server's (§5.4.1), with a
    /// finding such as `last term 2 < 3: refuse`.
    fn explain_up_to_date_check(&mut self, candidate_last_index: u64, candidate_last_term: u64) {
        let state = &self.case.state;

        // The last terms decide. The indices only break a tie.
        let (label, candidate_value, voter_value) = if candidate_last_term == state.last_term() {
            ("same last term, index", candidate_last_index, state.last_index())
        } else {
            ("last term", candidate_last_term, state.last_term())
        };

        let finding = match candidate_value.cmp(&voter_value) {
            Ordering::Less => format!("{label} {candidate_value} < {voter_value}: refuse"),
            Ordering::Equal => format!("{label} {candidate_value} = {voter_value}: grant"),
            Ordering::Greater => format!("{label} {candidate_value} > {voter_value}: grant"),
        };
        self.add_deciding_step("Is its log as up-to-date as mine?", finding);
    }

    /// Adds the steps for an AppendEntries request whose term is not stale.
    fn explain_append_entries(&mut self, request: &DrillAppendEntries) {
        self.explain_consistency_check(request.previous, request.previous_term);

        let previous_entry_matches = self.case.state.term_at(request.previous) == Some(request.previous_term);
        if previous_entry_matches {
            self.explain_log_update(request);
            self.explain_follower_commit(request);
        }
    }

    /// Adds the step that looks for the entry before the new ones, with a finding such as
    /// `I have no entry 4: refuse`.
    fn explain_consistency_check(&mut self, previous_index: u64, previous_term: u64) {
        let finding = match self.case.state.term_at(previous_index) {
            None => format!("I have no entry {previous_index}: refuse"),
            Some(term) if term != previous_term => {
                format!("entry {previous_index} has term {term}, not {previous_term}: refuse")
            }
            Some(_) if previous_index == 0 => "every log matches at 0".to_owned(),
            Some(term) => format!("yes, entry {previous_index} has term {term}"),
        };
        self.add_deciding_step("Does my entry at prevLogIndex match?", finding);
    }

    /// Adds two steps: the follower deletes conflicting entries, and appends those that it lacks.
    fn explain_log_update(&mut self, request: &DrillAppendEntries) {
        let state = &self.case.state;
        let last_sent_index = request.last_index();
        let first_new_index = (request.previous + 1..)
            .zip(&request.entries)
            .find(|(index, term)| state.term_at(*index) != Some(**term))
            .map(|(index, _)| index);

        let question = "Does a new entry conflict with mine?";
        if let Some(index) = first_new_index
            && index <= state.last_index()
        {
            self.add_deciding_step(question, format!("yes: delete from entry {index} on"));
        } else if last_sent_index < state.last_index() {
            // The log continues past the request. Without a conflict, those entries must stay.
            self.add_deciding_step(question, "no: delete nothing");
        } else {
            self.add_step(question, "no");
        }

        let finding = match first_new_index {
            Some(index) if index == last_sent_index => format!("append entry {index}"),
            Some(index) => format!("append entries {index} to {last_sent_index}"),
            None => "none".to_owned(),
        };
        self.add_step("Which of its entries do I lack?", finding);
    }

    /// Adds the step in which a follower may advance its commit index, with a finding such as
    /// `yes: min(4, checked up to 3) = 3`.
    fn explain_follower_commit(&mut self, request: &DrillAppendEntries) {
        let leader_commit = request.commit;
        let follower_commit = self.case.state.commit;

        // The request only proves that the logs match up to its last entry.
        let checked_index = request.last_index();
        let new_commit = leader_commit.min(checked_index);

        let question = "Has the leader committed more?";
        if new_commit > follower_commit {
            self.add_deciding_step(
                question,
                format!("yes: min({leader_commit}, checked up to {checked_index}) = {new_commit}"),
            );
        } else if leader_commit > follower_commit {
            self.add_step(question, format!("yes, but I checked only up to {checked_index}"));
        } else {
            self.add_step(question, format!("{leader_commit} > {follower_commit}: no"));
        }
    }

    /// Adds the steps in which a candidate counts a vote, with a finding such as `3 of 5: I lead`.
    fn explain_vote_reply(&mut self, voter: NodeId, is_granted: bool) {
        let counted_voters = &self.case.state.votes;
        let question = "Is this a new vote for me?";
        if !is_granted {
            self.add_deciding_step(question, "no, a refusal");
            return;
        }
        if counted_voters.contains(&voter) {
            self.add_deciding_step(question, format!("no, I have counted {voter} already"));
            return;
        }
        self.add_step(question, "yes");

        let vote_count = counted_voters.len() as u64 + 1;
        let has_majority = vote_count >= self.case.majority_size();
        let result = if has_majority { "I lead" } else { "I wait" };
        self.add_deciding_step(
            "Do I have a majority?",
            format!("{vote_count} of {}: {result}", self.case.servers),
        );
    }

    /// Adds the step for a follower's refusal of the entries after `previous_index`.
    fn explain_refused_append(&mut self, follower: NodeId, previous_index: u64) {
        let progress = self.case.state.followers[&follower];

        // The leader already knows that the logs match up to `matchIndex`, and it has already
        // stepped back from `nextIndex` and above. Only a refusal between the two is news.
        let is_current = progress.matched < previous_index && previous_index < progress.next;

        let question = "Has it stored my entries?";
        if is_current {
            self.add_deciding_step(question, format!("no: retry, nextIndex {previous_index} or less"));
        } else {
            self.add_deciding_step(question, "no, but this refusal is outdated");
        }
    }

    /// Adds the steps for a follower's confirmation of all entries up to `match_index`.
    fn explain_accepted_append(&mut self, follower: NodeId, match_index: u64) {
        let question = "Has it stored my entries?";
        if match_index <= self.case.state.followers[&follower].matched {
            self.add_deciding_step(question, format!("up to {match_index}, which I knew already"));
            return;
        }
        self.add_deciding_step(
            question,
            format!("yes: matchIndex {match_index}, nextIndex {}", match_index + 1),
        );

        // Count the copies with the new `matchIndex`.
        let mut updated_state = self.case.state.clone();
        if let Some(progress) = updated_state.followers.get_mut(&follower) {
            progress.matched = match_index;
        }
        let majority_index = updated_state.highest_index_stored_on_at_least(self.case.majority_size());
        self.explain_leader_commit(majority_index);
    }

    /// Adds the steps in which a leader may commit up to `majority_index`, the highest index that a
    /// majority stores. A finding is e.g. `yes, term 4: commit up to 5`.
    fn explain_leader_commit(&mut self, majority_index: u64) {
        let state = &self.case.state;
        let question = "Which entries does a majority have?";
        if majority_index <= state.commit {
            self.add_step(question, "no new ones");
            return;
        }
        self.add_step(question, format!("up to {majority_index}, with my own copy"));

        // A leader must not commit entries of earlier terms by counting copies (§5.4.2).
        let entry_term = state.term_at(majority_index).unwrap_or(0);
        let finding = if entry_term == state.term {
            format!("yes, term {entry_term}: commit up to {majority_index}")
        } else {
            format!("no, term {entry_term}: commit nothing")
        };
        self.add_deciding_step("Is the last of them from my term?", finding);
    }
}
