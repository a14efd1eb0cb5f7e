//! Questions about the future of a moment.

use std::collections::BTreeSet;

use raft_simulator::playground::ClusterView;

use super::future::{self, ElectionSearchGoal};
use super::log::Entry;
use super::obstacle::committed_by;
use super::play::{self, Run, WitnessRunRecorder};
use super::present::{self, CommitStatus, SearchStartState};
use super::state::{State, TermTransition};
use super::{
    Answer, Question, STEPS_AT_ONCE, SearchBudget, Verdict, elections, leaders, obstacle, proof, shown,
    world_of,
};
use crate::save::Save;

/// The moment that a question is about.
pub(super) struct QueriedClusterMoment<'a> {
    pub(super) save: &'a Save,
    pub(super) seen: &'a ClusterView,
    pub(super) present: &'a SearchStartState,
}

/// A way to a goal.
struct ElectionSequencePlan {
    /// The servers whose power fails at first.
    failing: Vec<usize>,
    /// The crashed servers that restart.
    needed: Vec<usize>,
    rounds: Vec<TermTransition>,
}

impl QueriedClusterMoment<'_> {
    /// Answers a question about one server or one entry.
    pub(super) fn answer(&self, question: Question, budget: &mut SearchBudget<'_>) -> Result<Answer, String> {
        let state = &self.present.state;
        let (entry, goal) = match question {
            Question::LeadsNext(id) => {
                let place = state.servers.iter().position(|server| server.id == id);
                let voters = state.names(0..state.servers.len());
                let place = place.ok_or_else(|| format!("{id} is not a voter. The voters are {voters}"))?;
                return Ok(self.reach(ElectionSearchGoal::Leads(place), budget));
            }
            Question::IsCommitted(entry) => return self.is_committed(entry, budget),
            Question::Lost(entry) => (entry, ElectionSearchGoal::Lost(entry)),
            Question::Committed(entry) => (entry, ElectionSearchGoal::Committed(entry)),
            Question::Occurs | Question::All | Question::WhileDown(_) => unreachable!("`ask` answers these"),
        };
        let never = |reason| Ok(Answer::without_run(Verdict::Never, reason));
        match (present::commit_status(self.seen, entry), goal) {
            (CommitStatus::Committed, ElectionSearchGoal::Committed(_)) if obstacle(self.seen).is_none() => {
                let steps = vec![(
                    format!("Nothing has to happen: {entry} is committed."),
                    self.seen.now,
                )];
                let run = (
                    Box::new(self.save.clone()),
                    Run {
                        commands: Vec::new(),
                        steps,
                    },
                );
                Ok(shown(&[], "It is committed already.".to_owned(), Some(run)))
            }
            (CommitStatus::Committed, ElectionSearchGoal::Lost(_)) if present::floor(self.seen).index > 0 => {
                never(format!(
                    "All later leaders have {entry}, because it is committed (§5.4.3)."
                ))
            }
            (CommitStatus::Replaced, ElectionSearchGoal::Committed(_)) => never(format!(
                "A snapshot has another entry at index {}, and that one is committed (§5.4.3).",
                entry.index
            )),
            (CommitStatus::Forgotten, _) => Ok(Answer::without_run(
                Verdict::Unknown,
                format!(
                    "A snapshot covers index {}, so an entry is committed there. But the snapshot does not say of which term.",
                    entry.index
                ),
            )),
            _ if state.copies(entry) == 0 => {
                let there = state
                    .servers
                    .iter()
                    .filter_map(|server| server.log.at(entry.index));
                let there: BTreeSet<Entry> = there.filter(|entry| entry.term > 0).collect();
                let there: Vec<String> = there.iter().map(|entry| format!(" There is {entry}.")).collect();
                Err(format!("No voter has {entry}.{}", there.concat()))
            }
            _ => Ok(self.reach(goal, budget)),
        }
    }

    fn is_committed(&self, entry: Entry, budget: &mut SearchBudget<'_>) -> Result<Answer, String> {
        let mut answer = self.answer(Question::Lost(entry), budget)?;
        let (verdict, first) = match answer.answer {
            Verdict::Never => (Verdict::Yes, "It can't be lost any more."),
            Verdict::Yes => (Verdict::No, "It can still be lost."),
            Verdict::Unknown | Verdict::No => (Verdict::Unknown, "It is committed if it can't be lost."),
        };
        (answer.answer, answer.reason) = (verdict, format!("{first} {}", answer.reason));
        Ok(answer)
    }

    fn reach(&self, goal: ElectionSearchGoal, budget: &mut SearchBudget<'_>) -> Answer {
        let state = &self.present.state;
        let is_gone = matches!(goal, ElectionSearchGoal::Lost(entry) if is_gone(state, entry));
        if let Some(reason) = proof::never(self.present, goal, budget).filter(|_| !is_gone) {
            let may_be_committed =
                |entry| committed_by(state, &state.leaders_logs(), entry, u64::MAX).is_some();
            if state.stays_down
                && matches!(goal, ElectionSearchGoal::Committed(entry) if may_be_committed(entry))
            {
                let reason = format!("It may be committed already. If not, it never will be. {reason}");
                return Answer::without_run(Verdict::Unknown, reason);
            }
            return Answer::without_run(Verdict::Never, reason);
        }
        let plan = match self.plan(goal, budget) {
            Ok(plan) => plan,
            Err(elections) => return self.not_found(elections),
        };
        let ElectionSequencePlan {
            failing,
            needed,
            rounds,
        } = &plan;
        let needs_help =
            matches!(goal, ElectionSearchGoal::Leads(_)) && (rounds.len() > 1 || !failing.is_empty());
        let lack = match goal {
            ElectionSearchGoal::Leads(place) if needs_help => lack_of_votes(state, place),
            ElectionSearchGoal::Leads(_) | ElectionSearchGoal::Lost(_) | ElectionSearchGoal::Committed(_) => {
                None
            }
        };
        let is_later = lack.is_some();
        let sentences = [
            lack.or_else(|| needs_help.then(|| "But only after the logs have changed.".to_owned())),
            (!needed.is_empty())
                .then(|| format!("{} must restart first.", state.names(needed.iter().copied()))),
            (!failing.is_empty()).then(|| play::power_failure(state, failing)),
            is_gone.then(|| "No running server has it.".to_owned()),
            (!rounds.is_empty()).then(|| leaders(state, rounds)),
            match goal {
                _ if rounds.is_empty() => None,
                ElectionSearchGoal::Leads(_) => None,
                ElectionSearchGoal::Lost(_) => {
                    Some("That leader lacks the entry, and replaces it.".to_owned())
                }
                ElectionSearchGoal::Committed(_) => {
                    Some("That leader has the entry, and gets its log to a majority.".to_owned())
                }
            },
        ];
        let reason = sentences.into_iter().flatten().collect::<Vec<_>>().join(" ");
        let run = self
            .play(&plan, goal)
            .map(|run| (Box::new(self.save.clone()), run));
        Answer {
            is_later,
            ..shown(rounds, reason, run)
        }
    }

    fn not_found(&self, elections: usize) -> Answer {
        let elections = match elections {
            1 => "1 election".to_owned(),
            count => format!("up to {count} elections"),
        };
        let left_out = if self.present.can_change_voters {
            " The voters can still change, and the search leaves that out."
        } else if self.present.senders.iter().any(|sender| sender.to.is_some()) {
            " The search leaves out the messages in flight."
        } else {
            ""
        };
        Answer::without_run(
            Verdict::Unknown,
            format!("No run with {elections} was found, but no proof against one either.{left_out}"),
        )
    }

    /// Returns the run if the simulator reaches the goal.
    fn play(
        &self,
        ElectionSequencePlan {
            failing,
            needed,
            rounds,
        }: &ElectionSequencePlan,
        goal: ElectionSearchGoal,
    ) -> Option<Run> {
        let state = &self.present.state;
        let mut recorder = WitnessRunRecorder::new(world_of(self.save).ok()?, state, failing, needed)?;
        rounds.iter().try_for_each(|round| recorder.round(round))?;
        if let ElectionSearchGoal::Lost(entry) = goal {
            recorder.reach_learners(entry)?;
        }
        recorder.finish(|seen| match goal {
            ElectionSearchGoal::Leads(place) => seen
                .leaders()
                .first()
                .is_some_and(|leader| leader.id == state.servers[place].id),
            ElectionSearchGoal::Lost(entry) => {
                let mut nodes = seen.nodes.iter().filter(|node| node.is_up() || !state.stays_down);
                nodes.all(|node| !present::has(&node.log, entry))
                    && matches!(
                        present::commit_status(seen, entry),
                        CommitStatus::Open | CommitStatus::Replaced
                    )
            }
            ElectionSearchGoal::Committed(entry) => {
                present::commit_status(seen, entry) == CommitStatus::Committed
            }
        })
    }

    /// Returns the plan with the fewest elections. Of equal ones, it prefers one without failures and restarts.
    fn plan(
        &self,
        goal: ElectionSearchGoal,
        budget: &mut SearchBudget<'_>,
    ) -> Result<ElectionSequencePlan, usize> {
        let state = &self.present.state;
        let briefly = |state: &State| match goal {
            ElectionSearchGoal::Lost(entry) if is_gone(state, entry) => Some(Vec::new()),
            _ => future::search(state, goal, &mut SearchBudget::new(STEPS_AT_ONCE, &mut || true)).ok(),
        };
        let (failing, weakened) = self.present.after_power_failure();
        let with_failure = (!failing.is_empty()).then(|| briefly(&weakened)).flatten();
        let (failing, from, rounds) = match (briefly(state), with_failure) {
            (Some(rounds), Some(other)) if elections(&other) < elections(&rounds) => {
                (failing, weakened, other)
            }
            (Some(rounds), _) => (Vec::new(), state.clone(), rounds),
            (None, Some(other)) => (failing, weakened, other),
            (None, None) => (Vec::new(), state.clone(), future::search(state, goal, budget)?),
        };
        let takes_part = |place: &usize| {
            rounds.iter().any(|round| {
                let has_all =
                    round.after[*place] == round.log && !matches!(goal, ElectionSearchGoal::Leads(_));
                round.voters.contains(place) || round.after[*place] != from.servers[*place].log || has_all
            })
        };
        let mut needed = from.those(|server| server.is_down && !from.stays_down);
        needed.retain(takes_part);
        let keeps_entry = matches!(goal, ElectionSearchGoal::Lost(entry) if needed.iter().any(|place| from.servers[*place].log.has(entry)));
        let running = (!needed.is_empty() && !keeps_entry).then(|| {
            briefly(&State {
                stays_down: true,
                ..from
            })
        });
        Ok(
            match running
                .flatten()
                .filter(|other| elections(other) <= elections(&rounds))
            {
                Some(rounds) => ElectionSequencePlan {
                    failing,
                    needed: Vec::new(),
                    rounds,
                },
                None => ElectionSequencePlan {
                    failing,
                    needed,
                    rounds,
                },
            },
        )
    }
}

/// Says why a server can't win with the logs as they are, or returns `None` if it can.
fn lack_of_votes(state: &State, place: usize) -> Option<String> {
    let mut voters = state.voters_for(&state.servers[place].log, &state.logs());
    voters.sort_unstable();

    let needed = state.majority();
    (voters.len() < needed).then(|| {
        format!(
            "It needs {needed} votes, and only {} would vote for it. It can win after the logs have changed.",
            state.names(voters)
        )
    })
}

/// True if no server that counts has the entry.
fn is_gone(state: &State, entry: Entry) -> bool {
    state
        .those(|server| server.log.has(entry))
        .into_iter()
        .all(|place| state.is_absent(place))
}
