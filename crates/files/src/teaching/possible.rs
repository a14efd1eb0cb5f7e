//! "Can this happen?": answers questions about logs with a run, or with a proof that there is none.
//!
//! The search does not try single messages, because interesting runs have dozens. It tries *rounds*, one
//! for each term: a server wins, appends entries, and gives some followers a prefix of its log.
//!
//! | question | yes | never |
//! |---|---|---|
//! | Can this state occur? | `past` | `obstacle` |
//! | What can happen next? | `future` | `proof` |
//!
//! `play` repeats each "yes" in the simulator.

mod future;
mod log;
mod obstacle;
mod past;
mod play;
mod present;
mod proof;
mod repair;
mod state;
mod words;

use serde::Serialize;

use self::future::Goal;
pub use self::log::{Entry, Log};
pub use self::obstacle::wrong_alone;
use self::play::Player;
pub use self::play::Run;
use self::present::Present;
use self::repair::Syntax;
use self::state::Round;
pub(crate) use self::state::supporters;
pub use self::state::{Server, State, TITLE};
pub use self::words::{ENTRIES_MAX, Question, TERM_MAX};
use crate::machine::KeyValue;
use crate::playground::{Command, HostKind, Snapshot, World};
use crate::save::Save;
use crate::types::LogIndex;

/// Goes with a violation in a run whose start has an [`obstacle()`].
pub const CAUSE: &str = "The cause is the impossible start, not Raft.";
/// Work after which a search gives up. It takes a few seconds, and is the same on every machine.
const STEPS_MAX: usize = 4_000_000;
/// Work between two questions whether to go on.
const STEPS_AT_ONCE: usize = 20_000;

/// The kind of an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Verdict {
    /// The simulator has played a run that shows it.
    Yes,
    /// It is proved that no run does.
    Never,
    /// Neither was found.
    Unknown,
}

/// The answer to a question.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Answer {
    /// The verdict.
    pub answer: Verdict,
    /// For a yes, the number of elections in the run.
    pub elections: Option<usize>,
    /// The reason, in sentences.
    pub reason: String,
    /// For a yes, the cluster from which the run starts, and the run.
    #[serde(skip)]
    pub run: Option<(Box<Save>, Run)>,
}

impl Answer {
    fn without_run(answer: Verdict, reason: impl Into<String>) -> Self {
        Self {
            answer,
            elections: None,
            reason: reason.into(),
            run: None,
        }
    }

    /// Returns the verdict with its reason.
    pub fn sentence(&self) -> String {
        format!("{:?}. {}", self.answer, self.reason)
    }

    /// Returns the run as a scene with a note for each step.
    pub fn save(&self, question: Question) -> Option<Save> {
        let (start, run) = self.run.as_ref()?;
        let end = format!("That is the end of the run. {} Yes.", question.sentence());
        Some(Save {
            title: Some(question.sentence()),
            notes: run.notes().chain([end.into()]).collect(),
            image: start.image.clone(),
            then: run.commands.clone(),
            solution: None,
        })
    }
}

/// The work that a search may still do.
struct Effort<'a> {
    steps: usize,
    goes_on: &'a mut dyn FnMut() -> bool,
}

impl<'a> Effort<'a> {
    fn new(steps: usize, goes_on: &'a mut dyn FnMut() -> bool) -> Self {
        Self { steps, goes_on }
    }

    /// Returns false if the search must end, and from then on always.
    fn spend(&mut self, steps: usize) -> bool {
        let left = self.steps.saturating_sub(steps);
        let asks = left > 0 && left.div_ceil(STEPS_AT_ONCE) != self.steps.div_ceil(STEPS_AT_ONCE);
        self.steps = if asks && !(self.goes_on)() { 0 } else { left };
        self.steps > 0
    }
}

/// Returns why Raft can't reach this moment, or `None` if there is no known reason. It is cheap.
pub fn obstacle(snapshot: &Snapshot) -> Option<String> {
    obstacle::obstacle(&plain_state(snapshot).ok()?)
}

/// Returns why Raft can't reach this moment and what would repair it, or `None` if there is no known reason.
pub fn warning(snapshot: &Snapshot) -> Option<String> {
    objection(snapshot).map(|reason| format!("Raft can't reach this state. {reason}"))
}

/// Returns the reason in the [`warning`].
pub fn objection(snapshot: &Snapshot) -> Option<String> {
    refutation(&plain_state(snapshot).ok()?, Syntax::Save)
}

/// Returns the state of a cluster that has had no snapshot and no change of its members.
///
/// # Errors
///
/// Says what the search does not cover.
pub fn plain_state(snapshot: &Snapshot) -> Result<State, String> {
    if snapshot.is_observed || !present::has_plain_past(snapshot) {
        return Err("The search for a past does not cover snapshots and changes of the members.".to_owned());
    }
    present::state_of(snapshot)
}

fn refutation(state: &State, syntax: Syntax) -> Option<String> {
    let reason = obstacle::obstacle(state)?;
    Some(repair::repair(state, syntax).map_or_else(|| reason.clone(), |repair| format!("{reason} {repair}")))
}

/// Answers a question about typed logs. `goes_on` can stop a long search.
///
/// # Errors
///
/// If the question is about a server or an entry that does not exist.
pub fn ask_of_logs(
    state: &State,
    question: Question,
    goes_on: &mut dyn FnMut() -> bool,
) -> Result<Answer, String> {
    match (question, obstacle::malformed(state)) {
        (Question::Occurs, _) => Ok(occurs(state, Syntax::Typed, &mut Effort::new(STEPS_MAX, goes_on))),
        (_, Some(reason)) => {
            // Exams often make such logs up, and mean only the rule for votes.
            let candidate = state
                .servers
                .iter()
                .find(|server| question == Question::LeadsNext(server.id));
            let votes = candidate.map(|server| {
                let voters = state.names(supporters(&server.log, &state.logs()));
                format!(
                    " By the last entries alone, {voters} would vote for {} (§5.4.1).",
                    server.id
                )
            });
            Ok(unreachable_state(&(reason + &votes.unwrap_or_default())))
        }
        (_, None) => ask(
            &state.save().map_err(|error| error.to_string())?,
            question,
            goes_on,
        ),
    }
}

/// Answers a question about a cluster. `goes_on` can stop a long search.
///
/// # Errors
///
/// If the question is about a server or an entry that does not exist.
pub fn ask(save: &Save, question: Question, goes_on: &mut dyn FnMut() -> bool) -> Result<Answer, String> {
    let effort = &mut Effort::new(STEPS_MAX, goes_on);
    let mut world = world_of(save)?;
    let seen = world.snapshot();
    let unknown = |reason| Ok(Answer::without_run(Verdict::Unknown, reason));
    if question == Question::Occurs {
        return plain_state(&seen).map_or_else(unknown, |state| Ok(occurs(&state, Syntax::Save, effort)));
    }
    for node in seen
        .nodes
        .iter()
        .filter(|node| !node.writes.is_empty() || node.disk.unsynced > 0)
    {
        world
            .command(Command::CutPower(node.id))
            .map_err(|error| error.to_string())?;
    }
    let present = match Present::of(&seen, &world.snapshot()) {
        Ok(present) => present,
        Err(reason) => return unknown(reason),
    };
    let has_snapshots = present::floor(&seen).index > 0;
    let violation = save
        .image
        .violations
        .first()
        .map(|violation| violation.detail.clone());
    if let Some(reason) = obstacle::malformed(&present.state)
        .filter(|_| !has_snapshots)
        .or(violation)
    {
        return Ok(unreachable_state(&reason));
    }
    let obstacle = obstacle(&seen);
    match question {
        Question::Committed(entry) if obstacle.is_none() && is_committed(&seen, entry) => {
            let steps = vec![(format!("Nothing has to happen: {entry} is committed."), seen.now)];
            let run = Run {
                commands: Vec::new(),
                steps,
            };
            return Ok(shown(
                &[],
                "It is committed already.".to_owned(),
                Some((Box::new(save.clone()), run)),
            ));
        }
        Question::Lost(entry) if has_snapshots && is_committed(&seen, entry) => {
            let reason = format!("All later leaders have {entry}, because it is committed (§5.4.3).");
            return Ok(Answer::without_run(Verdict::Never, reason));
        }
        _ => {}
    }
    let goal = goal_of(&present.state, question)?;
    let mut answer = happens(save, &present, goal, effort);
    if let Some(reason) = obstacle {
        answer.reason = format!("{} But Raft can't reach this state. {reason}", answer.reason);
    }
    Ok(answer)
}

/// True if an entry is committed, whether its servers know that or not.
fn is_committed(seen: &Snapshot, entry: Entry) -> bool {
    let floor = present::floor(seen);
    let mut holders = seen.nodes.iter().filter(|node| present::has(&node.log, entry));
    holders.any(|node| {
        let is_covered = entry.index <= node.log.base().index.number()
            || entry.index <= floor.index && present::has(&node.log, floor);
        is_covered || seen.is_committed(node, LogIndex::new(entry.index))
    })
}

fn unreachable_state(reason: &str) -> Answer {
    Answer::without_run(
        Verdict::Unknown,
        format!("Raft can't reach this state, so it has no future. {reason}"),
    )
}

fn world_of(save: &Save) -> Result<World<KeyValue>, String> {
    World::restore(save.image.clone(), HostKind::Inline, None).map_err(|error| error.to_string())
}

fn goal_of(state: &State, question: Question) -> Result<Goal, String> {
    match question {
        Question::LeadsNext(id) => {
            let place = state.servers.iter().position(|server| server.id == id);
            place.map(Goal::Leads).ok_or_else(|| {
                format!(
                    "{id} is not a voter. The voters are {}",
                    state.names(0..state.servers.len())
                )
            })
        }
        Question::Lost(entry) | Question::Committed(entry) if state.copies(entry) == 0 => {
            let there: std::collections::BTreeSet<Entry> = state
                .servers
                .iter()
                .filter_map(|server| server.log.at(entry.index))
                .collect();
            let there: Vec<String> = there.iter().map(|entry| format!(" There is {entry}.")).collect();
            Err(format!("No voter has {entry}.{}", there.concat()))
        }
        Question::Lost(entry) => Ok(Goal::Lost(entry)),
        Question::Committed(entry) => Ok(Goal::Committed(entry)),
        Question::Occurs => unreachable!("it is a question about the past"),
    }
}

fn occurs(state: &State, syntax: Syntax, effort: &mut Effort<'_>) -> Answer {
    if let Some(reason) = refutation(state, syntax) {
        return Answer::without_run(Verdict::Never, reason);
    }
    let Some(rounds) = past::history(state, effort) else {
        let how_far = if effort.steps == 0 {
            "The search stopped before its end."
        } else {
            "No run with only the entries that still exist leads here. Other runs were not searched."
        };
        return Answer::without_run(
            Verdict::Unknown,
            format!("The state breaks no known condition. {how_far}"),
        );
    };
    let start = State::of_logs(vec![Log::default(); state.servers.len()])
        .save()
        .ok();
    let run = start.and_then(|start| {
        let mut player = Player::new(world_of(&start).ok()?, state, &[])?;
        rounds.iter().try_for_each(|round| player.round(round))?;
        player.reach_terms()?;
        let run = player.finish(|seen| {
            let mut pairs = state.servers.iter().zip(&seen.nodes);
            pairs.all(|(server, node)| {
                let is_committed =
                    server.commit == 0 || seen.is_committed(node, LogIndex::new(server.commit));
                server
                    .log
                    .terms()
                    .eq(node.log.iter().map(|(_, entry)| entry.term.number()))
                    && server.term == node.term.number()
                    && is_committed
            })
        })?;
        Some((Box::new(start), run))
    });
    let loses = rounds
        .iter()
        .any(|round| round.log.last().term == round.term && round.after[round.leader] != round.log);
    let mut reason = if rounds.is_empty() {
        "No election is needed.".to_owned()
    } else {
        leaders(state, &rounds)
    };
    let last = state.leaders_logs().into_keys().next_back().unwrap_or(0);
    let mut earlier = state.clone();
    earlier
        .servers
        .iter_mut()
        .for_each(|server| server.term = server.term.min(last));
    if obstacle::obstacle(&earlier).is_some() {
        reason = format!("{reason} If no server is in a term after {last}, the state can't occur.");
    }
    if loses {
        reason += " A leader loses entries that it has sent before its own disk had them (thesis §10.2.1).";
    }
    shown(&rounds, reason, run)
}

fn happens(save: &Save, present: &Present, goal: Goal, effort: &mut Effort<'_>) -> Answer {
    let state = &present.state;
    if let Some(reason) = proof::never(present, goal, effort) {
        return Answer::without_run(Verdict::Never, reason);
    }
    let (failing, rounds) = match shortest(present, goal, effort) {
        Ok(found) => found,
        Err(elections) => {
            let elections = if elections == 1 {
                "1 election".to_owned()
            } else {
                format!("up to {elections} elections")
            };
            let left_out = if present.senders.iter().any(|sender| sender.to.is_some()) {
                " The search leaves out the messages in flight."
            } else {
                ""
            };
            return Answer::without_run(
                Verdict::Unknown,
                format!("No run with {elections} was found, but no proof against one either.{left_out}"),
            );
        }
    };
    let run = world_of(save).ok().and_then(|world| {
        let mut player = Player::new(world, state, &failing)?;
        rounds.iter().try_for_each(|round| player.round(round))?;
        player.finish(|seen| match goal {
            Goal::Leads(place) => seen
                .leaders()
                .first()
                .is_some_and(|leader| leader.id == state.servers[place].id),
            Goal::Lost(entry) => state
                .servers
                .iter()
                .filter_map(|server| seen.node(server.id))
                .all(|node| !present::has(&node.log, entry)),
            Goal::Committed(entry) => is_committed(seen, entry),
        })
    });
    let failure = if failing.is_empty() {
        String::new()
    } else {
        play::power_failure(state, &failing) + " "
    };
    let needs_help = matches!(goal, Goal::Leads(_)) && (rounds.len() > 1 || !failing.is_empty());
    let failure = if needs_help {
        format!("But only after the logs have changed. {failure}")
    } else {
        failure
    };
    let end = match goal {
        _ if rounds.is_empty() => "",
        Goal::Leads(_) => "",
        Goal::Lost(_) => " That leader lacks the entry, and replaces it.",
        Goal::Committed(_) => " That leader has the entry, and gets its log to a majority.",
    };
    shown(
        &rounds,
        (failure + &leaders(state, &rounds) + end).trim_end().to_owned(),
        run.map(|run| (Box::new(save.clone()), run)),
    )
}

/// Returns the servers whose power fails at first, and the rounds after that.
fn shortest(
    present: &Present,
    goal: Goal,
    effort: &mut Effort<'_>,
) -> Result<(Vec<usize>, Vec<Round>), usize> {
    let (failing, weakened) = present.after_power_failure();
    let briefly = |state: &State| match goal {
        Goal::Lost(entry) if state.copies(entry) == 0 => Some(Vec::new()),
        _ => future::search(state, goal, &mut Effort::new(STEPS_AT_ONCE, &mut || true)).ok(),
    };
    let with_failure = (!failing.is_empty()).then(|| briefly(&weakened)).flatten();
    let Some(with_failure) = with_failure else {
        return Ok((Vec::new(), future::search(&present.state, goal, effort)?));
    };
    let without = briefly(&present.state).filter(|rounds| elections(rounds) <= elections(&with_failure));
    Ok(without.map_or((failing, with_failure), |rounds| (Vec::new(), rounds)))
}

fn elections(rounds: &[Round]) -> usize {
    rounds.iter().filter(|round| !round.voters.is_empty()).count()
}

/// Names the leaders of a run.
fn leaders(state: &State, rounds: &[Round]) -> String {
    let name = |round: &Round| format!("{} in term {}", state.servers[round.leader].id, round.term);
    let sentence = |round: &Round| match (state.servers[round.leader].id, round.term, &round.voters[..]) {
        (id, term, []) => format!("{id} leads term {term} and sends entries."),
        (id, term, voters) => format!(
            "{id} wins term {term} with the votes of {}.",
            state.names(voters.iter().copied())
        ),
    };
    match rounds.len() {
        ..=2 => rounds.iter().map(sentence).collect::<Vec<_>>().join(" "),
        3..=9 => format!(
            "The leaders are {}.",
            rounds.iter().map(name).collect::<Vec<_>>().join(", ")
        ),
        count => format!("The run has {count} leaders."),
    }
}

/// Returns a yes if the simulator has played the rounds.
fn shown(rounds: &[Round], reason: String, run: Option<(Box<Save>, Run)>) -> Answer {
    if run.is_none() {
        return Answer::without_run(
            Verdict::Unknown,
            format!(
                "The search found a run, but the simulator could not play it within its limits. {reason}"
            ),
        );
    }
    Answer {
        answer: Verdict::Yes,
        elections: Some(elections(rounds)),
        reason,
        run,
    }
}
