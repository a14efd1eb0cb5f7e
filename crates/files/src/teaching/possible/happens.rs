//! Answers a question about a cluster's future: tries a proof, then searches and replays a run.

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;
use raft_simulator::playground::ClusterView;

use super::future::{self, ElectionSearchGoal};
use super::log::Entry;
use super::obstacle::find_committing_entry;
use super::play::{self, Run, WitnessRunRecorder};
use super::present::{self, CommitStatus, SearchStartState};
use super::state::{State, TermTransition};
use super::{
    Answer, BRIEF_SEARCH_STEPS, Question, SearchBudget, Verdict, count_elections, describe_leaders, obstacle,
    proof, restore_world,
};
use crate::save::Save;

/// The moment that a question is about, in the three forms that an answer needs.
pub(super) struct QueriedClusterMoment<'a> {
    pub(super) save: &'a Save,
    pub(super) cluster: &'a ClusterView,
    pub(super) start: &'a SearchStartState,
}

/// The steps that lead to a goal.
struct ElectionSequencePlan {
    /// The positions of the servers whose power fails first.
    power_failures: Vec<usize>,
    /// The positions of the crashed servers that restart.
    restarts: Vec<usize>,
    rounds: Vec<TermTransition>,
}

impl QueriedClusterMoment<'_> {
    /// Answers a question about one server or one entry. Fails if that does not exist.
    pub(super) fn answer_question(
        &self,
        question: Question,
        budget: &mut SearchBudget<'_>,
    ) -> Result<Answer, String> {
        let state = &self.start.state;
        let (entry, goal) = match question {
            Question::LeadsNext(id) => {
                let position = find_voter_position(state, id)?;
                return Ok(self.prove_unreachable_or_find_run(ElectionSearchGoal::Leads(position), budget));
            }
            Question::IsCommitted(entry) => return self.answer_whether_committed(entry, budget),
            Question::Lost(entry) => (entry, ElectionSearchGoal::Lost(entry)),
            Question::Committed(entry) => (entry, ElectionSearchGoal::Committed(entry)),
            Question::Occurs | Question::All | Question::WhileDown(_) => unreachable!("`ask` answers these"),
        };

        if let Some(answer) = self.answer_from_commit_status(entry, goal) {
            return Ok(answer);
        }
        if state.copies(entry) == 0 {
            return Err(describe_missing_entry(state, entry));
        }
        Ok(self.prove_unreachable_or_find_run(goal, budget))
    }

    /// Answers without a search if `entry` is already committed, or a snapshot covers its index.
    fn answer_from_commit_status(&self, entry: Entry, goal: ElectionSearchGoal) -> Option<Answer> {
        let has_snapshot = present::last_compacted_entry(self.cluster).index > 0;
        match (present::commit_status(self.cluster, entry), goal) {
            (CommitStatus::Committed, ElectionSearchGoal::Committed(_))
                if obstacle(self.cluster).is_none() =>
            {
                let note = format!("Nothing has to happen: {entry} is committed.");
                let empty_run = Run {
                    commands: Vec::new(),
                    steps: vec![(note, self.cluster.now)],
                };
                let run = Some((Box::new(self.save.clone()), empty_run));
                Some(Answer::yes_if_replayed(
                    &[],
                    "It is committed already.".to_owned(),
                    run,
                ))
            }
            (CommitStatus::Committed, ElectionSearchGoal::Lost(_)) if has_snapshot => {
                let reason = format!("All later leaders have {entry}, because it is committed (§5.4.3).");
                Some(Answer::without_run(Verdict::Never, reason))
            }
            (CommitStatus::Replaced, ElectionSearchGoal::Committed(_)) => {
                let reason = format!(
                    "A snapshot has another entry at index {}, and that one is committed (§5.4.3).",
                    entry.index
                );
                Some(Answer::without_run(Verdict::Never, reason))
            }
            (CommitStatus::Forgotten, _) => {
                let reason = format!(
                    "A snapshot covers index {}, so an entry is committed there. But the snapshot does not say of which term.",
                    entry.index
                );
                Some(Answer::without_run(Verdict::Unknown, reason))
            }
            _ => None,
        }
    }

    /// Answers "Is this entry committed for sure?" by negating the answer to "Can it be lost?".
    fn answer_whether_committed(
        &self,
        entry: Entry,
        budget: &mut SearchBudget<'_>,
    ) -> Result<Answer, String> {
        let mut answer = self.answer_question(Question::Lost(entry), budget)?;
        let (verdict, first_sentence) = match answer.answer {
            Verdict::Never => (Verdict::Yes, "It can't be lost any more."),
            Verdict::Yes => (Verdict::No, "It can still be lost."),
            Verdict::Unknown | Verdict::No => (Verdict::Unknown, "It is committed if it can't be lost."),
        };

        answer.answer = verdict;
        answer.reason = format!("{first_sentence} {}", answer.reason);
        Ok(answer)
    }

    /// Proves that `goal` is never reached, or else searches for a run that reaches it.
    fn prove_unreachable_or_find_run(
        &self,
        goal: ElectionSearchGoal,
        budget: &mut SearchBudget<'_>,
    ) -> Answer {
        let state = &self.start.state;

        // The proof is about future leaders. An entry that is already lost needs none.
        let proof = proof::prove_unreachable(self.start, goal, budget);
        if let Some(reason) = proof
            && !is_already_lost(state, goal)
        {
            return answer_from_proof(state, goal, reason);
        }

        let plan = match self.find_plan(goal, budget) {
            Ok(plan) => plan,
            Err(searched_elections) => return self.answer_after_failed_search(searched_elections),
        };

        let mut sentences = Vec::new();
        let mut is_later = false;
        let changes_logs_first = plan.rounds.len() > 1 || !plan.power_failures.is_empty();
        if let ElectionSearchGoal::Leads(candidate) = goal
            && changes_logs_first
        {
            let missing_votes = describe_missing_votes(state, candidate);
            is_later = missing_votes.is_some();
            sentences
                .push(missing_votes.unwrap_or_else(|| "But only after the logs have changed.".to_owned()));
        }
        sentences.extend(plan.describe_steps(state, goal));

        let run = self
            .replay_plan(&plan, goal)
            .map(|run| (Box::new(self.save.clone()), run));
        Answer {
            is_later,
            ..Answer::yes_if_replayed(&plan.rounds, sentences.join(" "), run)
        }
    }

    /// Returns an unknown with a reason such as
    /// `No run with up to 4 elections was found, but no proof against one either.`
    fn answer_after_failed_search(&self, searched_elections: usize) -> Answer {
        let elections = match searched_elections {
            1 => "1 election".to_owned(),
            count => format!("up to {count} elections"),
        };

        let has_entries_in_flight = self.start.senders.iter().any(|sender| sender.receiver.is_some());
        let limitation = if self.start.can_change_voters {
            " The voters can still change, and the search leaves that out."
        } else if has_entries_in_flight {
            " The search leaves out the messages in flight."
        } else {
            ""
        };

        Answer::without_run(
            Verdict::Unknown,
            format!("No run with {elections} was found, but no proof against one either.{limitation}"),
        )
    }

    /// Plays `plan` in the simulator. Returns the recorded run if it reaches the goal.
    fn replay_plan(&self, plan: &ElectionSequencePlan, goal: ElectionSearchGoal) -> Option<Run> {
        let state = &self.start.state;
        let world = restore_world(self.save).ok()?;
        let mut recorder =
            WitnessRunRecorder::prepare_world_and_start(world, state, &plan.power_failures, &plan.restarts)?;

        for round in &plan.rounds {
            recorder.play_round(round)?;
        }
        if let ElectionSearchGoal::Lost(entry) = goal {
            recorder.replace_entry_on_learners(entry)?;
        }
        recorder.finish_run_if_successful(|cluster| has_reached_goal(cluster, state, goal))
    }

    /// Returns the plan with the fewest elections. In a tie, it prefers a plan without power
    /// failures and restarts. The error is the number of elections that were searched completely.
    fn find_plan(
        &self,
        goal: ElectionSearchGoal,
        budget: &mut SearchBudget<'_>,
    ) -> Result<ElectionSequencePlan, usize> {
        let state = &self.start.state;
        let (unsynced_servers, state_after_failure) = self.start.after_power_failure();
        let rounds_after_failure = if unsynced_servers.is_empty() {
            None
        } else {
            search_briefly(&state_after_failure, goal)
        };
        let rounds_without_failure = search_briefly(state, goal);

        // Start with a power failure only if that saves an election.
        if let Some(rounds) = rounds_after_failure
            && rounds_without_failure
                .as_ref()
                .is_none_or(|without_failure| count_elections(&rounds) < count_elections(without_failure))
        {
            let plan = ElectionSequencePlan::new(&state_after_failure, goal, unsynced_servers, rounds);
            return Ok(plan.avoid_restarts(&state_after_failure, goal));
        }

        let rounds = match rounds_without_failure {
            Some(rounds) => rounds,
            None => future::find_rounds_to_goal(state, goal, budget)?,
        };
        let plan = ElectionSequencePlan::new(state, goal, Vec::new(), rounds);
        Ok(plan.avoid_restarts(state, goal))
    }
}

impl ElectionSequencePlan {
    /// Creates a plan that restarts each crashed server that takes part in one of the `rounds`.
    /// `state` is the state after the `power_failures`.
    fn new(
        state: &State,
        goal: ElectionSearchGoal,
        power_failures: Vec<usize>,
        rounds: Vec<TermTransition>,
    ) -> Self {
        let takes_part = |position: usize, round: &TermTransition| {
            let log = &round.logs_after[position];
            let votes = round.voters.contains(&position);
            let receives_entries = *log != state.servers[position].log;
            let acknowledges = *log == round.leader_log && !goal.is_about_next_leader();
            votes || receives_entries || acknowledges
        };

        let mut restarts = state.positions_where(|server| server.is_down && !state.stays_down);
        restarts.retain(|position| rounds.iter().any(|round| takes_part(*position, round)));
        Self {
            power_failures,
            restarts,
            rounds,
        }
    }

    /// Returns a plan without restarts if a brief search finds one that needs no more elections.
    /// Otherwise, returns this plan. `state` is the state after the power failures.
    fn avoid_restarts(mut self, state: &State, goal: ElectionSearchGoal) -> Self {
        if self.restarts.is_empty() {
            return self;
        }

        // A crashed server that has the entry must restart in order to lose it.
        if let ElectionSearchGoal::Lost(entry) = goal
            && self
                .restarts
                .iter()
                .any(|position| state.servers[*position].log.has(entry))
        {
            return self;
        }

        let state_without_restarts = State {
            stays_down: true,
            ..state.clone()
        };
        if let Some(rounds) = search_briefly(&state_without_restarts, goal)
            && count_elections(&rounds) <= count_elections(&self.rounds)
        {
            self.restarts.clear();
            self.rounds = rounds;
        }
        self
    }

    /// Returns sentences such as `S3 must restart first.` and
    /// `S1 wins term 2 with the votes of S1 S3.`
    fn describe_steps(&self, state: &State, goal: ElectionSearchGoal) -> Vec<String> {
        let mut sentences = Vec::new();
        if !self.restarts.is_empty() {
            let names = state.format_names(self.restarts.iter().copied());
            sentences.push(format!("{names} must restart first."));
        }
        if !self.power_failures.is_empty() {
            sentences.push(play::describe_power_failure(state, &self.power_failures));
        }
        if is_already_lost(state, goal) {
            sentences.push("No running server has it.".to_owned());
        }
        if self.rounds.is_empty() {
            return sentences;
        }

        sentences.push(describe_leaders(state, &self.rounds));
        match goal {
            ElectionSearchGoal::Leads(_) => {}
            ElectionSearchGoal::Lost(_) => {
                sentences.push("That leader lacks the entry, and replaces it.".to_owned());
            }
            ElectionSearchGoal::Committed(_) => {
                sentences.push("That leader has the entry, and gets its log to a majority.".to_owned());
            }
        }
        sentences
    }
}

/// Searches for rounds that reach `goal`, with a budget so small that it needs no cancellation.
fn search_briefly(state: &State, goal: ElectionSearchGoal) -> Option<Vec<TermTransition>> {
    if is_already_lost(state, goal) {
        return Some(Vec::new());
    }

    let mut always_continue = || true;
    let mut budget = SearchBudget::new(BRIEF_SEARCH_STEPS, &mut always_continue);
    future::find_rounds_to_goal(state, goal, &mut budget).ok()
}

/// Returns the answer for a goal that is proved to be unreachable, usually a "never".
fn answer_from_proof(state: &State, goal: ElectionSearchGoal, reason: String) -> Answer {
    // The proof only covers the future. A server that stays down may have committed the entry.
    if state.stays_down
        && let ElectionSearchGoal::Committed(entry) = goal
        && find_committing_entry(state, &state.leader_logs_by_term(), entry, u64::MAX).is_some()
    {
        let reason = format!("It may be committed already. If not, it never will be. {reason}");
        return Answer::without_run(Verdict::Unknown, reason);
    }
    Answer::without_run(Verdict::Never, reason)
}

/// True if `goal` holds in the simulated `cluster`, whose run began in `start`.
fn has_reached_goal(cluster: &ClusterView, start: &State, goal: ElectionSearchGoal) -> bool {
    match goal {
        ElectionSearchGoal::Leads(position) => cluster
            .leaders()
            .first()
            .is_some_and(|leader| leader.id == start.servers[position].id),
        ElectionSearchGoal::Lost(entry) => {
            let is_in_some_log = cluster
                .nodes
                .iter()
                .filter(|node| node.is_up() || !start.stays_down)
                .any(|node| present::log_contains(&node.log, entry));
            if is_in_some_log {
                return false;
            }

            // The entry could also live on in a snapshot.
            let status = present::commit_status(cluster, entry);
            matches!(status, CommitStatus::Open | CommitStatus::Replaced)
        }
        ElectionSearchGoal::Committed(entry) => {
            present::commit_status(cluster, entry) == CommitStatus::Committed
        }
    }
}

fn find_voter_position(state: &State, id: NodeId) -> Result<usize, String> {
    state.position_of(id).ok_or_else(|| {
        let voters = state.format_names(0..state.servers.len());
        format!("{id} is not a voter. The voters are {voters}")
    })
}

/// Returns e.g. `No voter has entry 2 of term 4. There is entry 2 of term 3.`
fn describe_missing_entry(state: &State, entry: Entry) -> String {
    // Term 0 is a placeholder for the entries in a snapshot.
    let alternatives: BTreeSet<Entry> = state
        .servers
        .iter()
        .filter_map(|server| server.log.at(entry.index))
        .filter(|alternative| alternative.term > 0)
        .collect();

    let hints: Vec<String> = alternatives
        .iter()
        .map(|alternative| format!(" There is {alternative}."))
        .collect();
    format!("No voter has {entry}.{}", hints.concat())
}

/// Says why `candidate` can't win with the current logs, or returns `None` if it can. The text
/// starts with e.g. `It needs 2 votes, and only S3 would vote for it.`
fn describe_missing_votes(state: &State, candidate: usize) -> Option<String> {
    let mut voters = state.find_willing_voters(&state.servers[candidate].log, &state.logs());
    let majority = state.majority();
    if voters.len() >= majority {
        return None;
    }

    voters.sort_unstable();
    Some(format!(
        "It needs {majority} votes, and only {} would vote for it. It can win after the logs have changed.",
        state.format_names(voters)
    ))
}

/// True if the goal is to lose an entry, and no server has it, apart from servers that stay down.
fn is_already_lost(state: &State, goal: ElectionSearchGoal) -> bool {
    let ElectionSearchGoal::Lost(entry) = goal else {
        return false;
    };
    state
        .available_positions()
        .all(|position| !state.servers[position].log.has(entry))
}
