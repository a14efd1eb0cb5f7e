//! Figure 2 for one case: each step that it takes, with its values.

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
    /// The answer, with the values.
    pub finding: String,
    /// True for the one step that matters most.
    pub decides: bool,
}

/// The steps so far.
struct Figure2Walk<'a> {
    case: &'a DrillCase,
    steps: Vec<Figure2Step>,
}

impl DrillCase {
    /// Returns the steps up to the one that ends the handling.
    pub fn steps(&self) -> Vec<Figure2Step> {
        let mut walk = Figure2Walk {
            case: self,
            steps: Vec::new(),
        };
        match &self.message {
            Some(message) => walk.message(message),
            None => walk.timeout(),
        }
        walk.steps
    }
}

/// Marks one step as the deciding one.
pub(super) fn mark(steps: &mut [Figure2Step], deciding: usize) {
    for (place, step) in steps.iter_mut().enumerate() {
        step.decides = place == deciding;
    }
}

impl Figure2Walk<'_> {
    /// Adds a step that changes nothing.
    fn pass(&mut self, question: &'static str, finding: impl Into<String>) {
        self.steps.push(Figure2Step {
            question,
            finding: finding.into(),
            decides: false,
        });
    }

    /// Adds a step that decides, unless a later one does.
    fn decide(&mut self, question: &'static str, finding: impl Into<String>) {
        let place = self.steps.len();
        self.pass(question, finding);
        mark(&mut self.steps, place);
    }

    fn timeout(&mut self) {
        let term = self.case.state.term;
        self.decide(
            "In which term do I campaign?",
            format!("a new one: {term} + 1 = {}", term + 1),
        );
        self.pass("Who gets my vote?", format!("I do: {}", self.case.id));
        self.pass("What do I do then?", "restart my timer, and ask all others");
    }

    fn message(&mut self, DrillMessage { from, term, body }: &DrillMessage) {
        let state = &self.case.state;
        let own = state.term;
        let is_request = matches!(
            body,
            DrillMessageBody::RequestVote { .. } | DrillMessageBody::AppendEntries(_)
        );
        let question = "How does its term compare with mine?";
        match term.cmp(&own) {
            Ordering::Less if is_request => {
                return self.decide(question, format!("{term} < {own}: refuse, and change nothing"));
            }
            Ordering::Less => return self.decide(question, format!("{term} < {own}: ignore it")),
            Ordering::Greater => {
                self.decide(question, format!("{term} > {own}: adopt it, follow, clear vote"));
            }
            Ordering::Equal if matches!(body, DrillMessageBody::AppendEntries(_)) => self.decide(
                question,
                format!("{term} = {own}: follow {from}, restart my timer"),
            ),
            Ordering::Equal => self.decide(question, format!("{term} = {own}: go on")),
        }

        match *body {
            DrillMessageBody::RequestVote {
                last_index,
                last_term,
            } => self.request_vote(
                *from,
                state.vote.filter(|_| *term == own),
                (last_term, last_index),
            ),
            DrillMessageBody::AppendEntries(ref request) => self.append_entries(request),
            _ if *term > own => {}
            DrillMessageBody::VoteReply { is_granted } if state.role == DrillRole::Candidate => {
                self.vote_reply(*from, is_granted);
            }
            DrillMessageBody::AppendReply {
                is_success,
                previous,
                count,
            } if state.followers.contains_key(from) => {
                if is_success {
                    self.success(*from, previous + count);
                } else {
                    self.failure(*from, previous);
                }
            }
            DrillMessageBody::VoteReply { .. } | DrillMessageBody::AppendReply { .. } => self.decide(
                "Do I wait for this reply?",
                format!("no, I am a {}", state.role.word()),
            ),
        }
    }

    fn request_vote(&mut self, from: NodeId, vote: Option<NodeId>, (term, index): (u64, u64)) {
        let question = "Has another candidate got my vote?";
        match vote {
            Some(vote) if vote == self.case.id => return self.decide(question, "yes, I myself: refuse"),
            Some(vote) if vote != from => return self.decide(question, format!("yes, {vote}: refuse")),
            Some(_) => self.pass(question, format!("no, {from} itself has it")),
            None => self.pass(question, "no"),
        }

        let state = &self.case.state;
        let (name, theirs, own) = if term == state.last_term() {
            ("same last term, index", index, state.last())
        } else {
            ("last term", term, state.last_term())
        };
        let finding = match theirs.cmp(&own) {
            Ordering::Less => format!("{name} {theirs} < {own}: refuse"),
            Ordering::Equal => format!("{name} {theirs} = {own}: grant"),
            Ordering::Greater => format!("{name} {theirs} > {own}: grant"),
        };
        self.decide("Is its log as up-to-date as mine?", finding);
    }

    fn append_entries(&mut self, request: &DrillAppendEntries) {
        let state = &self.case.state;
        let DrillAppendEntries {
            previous,
            previous_term,
            ..
        } = *request;
        let question = "Does my entry at prevLogIndex match?";
        match state.term_at(previous) {
            None => return self.decide(question, format!("I have no entry {previous}: refuse")),
            Some(own) if own != previous_term => {
                return self.decide(
                    question,
                    format!("entry {previous} has term {own}, not {previous_term}: refuse"),
                );
            }
            Some(_) if previous == 0 => self.decide(question, "every log matches at 0"),
            Some(own) => self.decide(question, format!("yes, entry {previous} has term {own}")),
        }

        let last = request.last();
        let first_new = (previous + 1..)
            .zip(&request.entries)
            .find(|(index, term)| state.term_at(*index) != Some(**term));
        let first_new = first_new.map(|(index, _)| index);
        let question = "Does a new entry conflict with mine?";
        match first_new {
            Some(index) if index <= state.last() => {
                self.decide(question, format!("yes: delete from entry {index} on"));
            }
            _ if last < state.last() => self.decide(question, "no: delete nothing"),
            _ => self.pass(question, "no"),
        }

        let appended = match first_new {
            Some(index) if index == last => format!("append entry {index}"),
            Some(index) => format!("append entries {index} to {last}"),
            None => "none".to_owned(),
        };
        self.pass("Which of its entries do I lack?", appended);

        let (theirs, own) = (request.commit, state.commit);
        let question = "Has the leader committed more?";
        match theirs.min(last) {
            new if new > own => self.decide(
                question,
                format!("yes: min({theirs}, checked up to {last}) = {new}"),
            ),
            _ if theirs > own => self.pass(question, format!("yes, but I checked only up to {last}")),
            _ => self.pass(question, format!("{theirs} > {own}: no")),
        }
    }

    fn vote_reply(&mut self, from: NodeId, is_granted: bool) {
        let votes = &self.case.state.votes;
        let question = "Is this a new vote for me?";
        if !is_granted {
            return self.decide(question, "no, a refusal");
        }
        if votes.contains(&from) {
            return self.decide(question, format!("no, I have counted {from} already"));
        }
        self.pass(question, "yes");

        let count = votes.len() as u64 + 1;
        let result = if count >= self.case.majority() {
            "I lead"
        } else {
            "I wait"
        };
        self.decide(
            "Do I have a majority?",
            format!("{count} of {}: {result}", self.case.servers),
        );
    }

    fn failure(&mut self, from: NodeId, previous: u64) {
        let follower = self.case.state.followers[&from];
        let question = "Has it stored my entries?";
        if (follower.matched + 1..follower.next).contains(&previous) {
            self.decide(question, format!("no: retry, nextIndex {previous} or less"));
        } else {
            self.decide(question, "no, but this refusal is outdated");
        }
    }

    fn success(&mut self, from: NodeId, through: u64) {
        let mut state = self.case.state.clone();
        let question = "Has it stored my entries?";
        match state
            .followers
            .get_mut(&from)
            .filter(|follower| follower.matched < through)
        {
            Some(follower) => follower.matched = through,
            None => return self.decide(question, format!("up to {through}, which I knew already")),
        }
        self.decide(
            question,
            format!("yes: matchIndex {through}, nextIndex {}", through + 1),
        );

        let index = state.copied_to(self.case.majority());
        let question = "Which entries does a majority have?";
        if index <= state.commit {
            return self.pass(question, "no new ones");
        }
        self.pass(question, format!("up to {index}, with my own copy"));

        let finding = match state.term_at(index).unwrap_or(0) {
            term if term == state.term => format!("yes, term {term}: commit up to {index}"),
            term => format!("no, term {term}: commit nothing"),
        };
        self.decide("Is the last of them from my term?", finding);
    }
}
