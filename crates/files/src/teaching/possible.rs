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
//!
//! Tests compare the search with a separate model of single steps, for all states of three servers with up
//! to three terms and two entries. An ignored test does that for four terms and three entries. Random runs
//! of the simulator have snapshots, learners, crashes and extensions. A test asks questions during these
//! runs. It fails if a reached state is called impossible, or if a "never" happens later. It also plays
//! each "yes" again.

mod future;
mod happens;
mod log;
mod notation;
mod obstacle;
mod occurs;
mod past;
mod play;
mod present;
mod proof;
pub(crate) mod question;
mod repair;
mod state;
mod survey;
pub(crate) mod typed;
mod unknown;

use raft_server::machine::KeyValue;
use raft_simulator::playground::{ClusterView, Command, HostKind, World};
use serde::Serialize;

use self::happens::QueriedClusterMoment;
pub use self::log::{Entry, Log};
pub(crate) use self::obstacle::malformed;
pub use self::obstacle::wrong_alone;
pub use self::play::Run;
use self::present::SearchStartState;
pub use self::question::{Outlook, Question};
use self::repair::StateSyntax;
use self::state::TermTransition;
pub(crate) use self::state::supporters;
pub use self::state::{Server, State, TITLE};
pub(crate) use self::survey::EntryCommitFate;
use self::survey::LogOutcomeReport;
pub use crate::language::typed_logs::{ENTRIES_MAX, TERM_MAX};
use crate::save::Save;

/// Goes with a violation in a run whose start has an [`obstacle()`].
pub const CAUSE: &str = "The cause is the impossible start, not Raft.";
const UNREACHABLE: &str = "Raft can't reach this state.";
/// Work after which a search gives up. It takes a few seconds, and is the same on every machine.
const STEPS_MAX: usize = 4_000_000;
/// Work between two questions whether to go on.
const STEPS_AT_ONCE: usize = 20_000;

/// The kind of an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Verdict {
    /// The simulator has played a run that shows it. For [`Question::IsCommitted`], it is proved.
    Yes,
    /// It is proved that no run does.
    Never,
    /// Neither was found.
    Unknown,
    /// For [`Question::IsCommitted`]: the simulator has played a run that loses the entry.
    No,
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
    /// The beginning of the reason, which the user must read before the verdict.
    #[serde(skip)]
    preface: String,
    /// True for a yes that holds only after other things have happened.
    #[serde(skip)]
    is_later: bool,
    #[serde(flatten)]
    survey: Option<LogOutcomeReport>,
}

impl Answer {
    fn without_run(answer: Verdict, reason: impl Into<String>) -> Self {
        Self {
            answer,
            elections: None,
            reason: reason.into(),
            run: None,
            preface: String::new(),
            is_later: false,
            survey: None,
        }
    }

    /// Puts a text before the verdict.
    fn after(mut self, text: &str) -> Self {
        let space = if self.survey.is_some() { '\n' } else { ' ' };
        self.preface = format!("{text}{space}{}", self.preface);
        self.reason = format!("{text}{space}{}", self.reason);
        self
    }

    /// Returns the verdict as it holds now.
    fn verdict(&self) -> String {
        match self.answer {
            Verdict::Yes if self.is_later => "Not now.".to_owned(),
            verdict => format!("{verdict:?}."),
        }
    }

    /// True for the answer to [`Question::All`], whose reason has several lines.
    pub fn is_survey(&self) -> bool {
        self.survey.is_some()
    }

    /// Returns the verdict in a word or two, and the rest of the [`sentence`](Self::sentence). If the start
    /// is impossible, the headline says so.
    pub fn headline(&self) -> (String, String) {
        match (self.preface.is_empty(), &self.survey) {
            (true, None) => (self.verdict(), self.reason.clone()),
            (true, Some(_)) => (String::new(), self.reason.clone()),
            (false, _) => ("Mind the start.".to_owned(), self.sentence()),
        }
    }

    /// Returns the verdict with its reason.
    pub fn sentence(&self) -> String {
        match (&self.survey, self.reason.strip_prefix(&self.preface)) {
            (None, Some(rest)) => format!("{}{} {rest}", self.preface, self.verdict()),
            _ => self.reason.clone(),
        }
    }

    /// Returns the run as a scene with a note for each step.
    pub fn save(&self, question: Question) -> Option<Save> {
        let (start, run) = self.run.as_ref()?;
        let end = format!(
            "That is the end of the run. {} {:?}{}.",
            question.sentence(),
            self.answer,
            if self.is_later { ", by now" } else { "" }
        );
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
struct SearchBudget<'a> {
    steps: usize,
    goes_on: &'a mut dyn FnMut() -> bool,
}

impl<'a> SearchBudget<'a> {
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
pub fn obstacle(cluster: &ClusterView) -> Option<String> {
    obstacle::obstacle(&plain_state(cluster).ok()?).or_else(|| present::differing(cluster))
}

/// Returns why Raft can't reach this moment and what would repair it, or `None` if there is no known reason.
pub fn warning(cluster: &ClusterView) -> Option<String> {
    objection(cluster).map(|reason| format!("{UNREACHABLE} {reason}"))
}

/// Returns the reason in the [`warning`].
pub fn objection(cluster: &ClusterView) -> Option<String> {
    refutation(&plain_state(cluster).ok()?, StateSyntax::Save).or_else(|| present::differing(cluster))
}

/// Returns the state of a cluster that has had no snapshot and no change of its members.
///
/// # Errors
///
/// Says what the search does not cover.
pub fn plain_state(cluster: &ClusterView) -> Result<State, String> {
    if cluster.is_observed || !present::has_plain_past(cluster) {
        return Err("The search for a past does not cover snapshots and changes of the members.".to_owned());
    }
    present::state_of(cluster)
}

fn refutation(state: &State, syntax: StateSyntax) -> Option<String> {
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
    let answer = match (question, obstacle::malformed(state)) {
        (_, None) if state.has_unknown_log() => return unknown::answer(state, question, goes_on),
        (Question::Occurs, _) => occurs::typed(state, &mut SearchBudget::new(STEPS_MAX, goes_on)),
        (_, Some(reason)) => {
            // Exams often make such logs up, and mean only the rule for votes.
            let is_asked = |server: &&Server| {
                [Question::LeadsNext(server.id), Question::All].contains(&question.plain())
            };
            let votes = state
                .servers
                .iter()
                .filter(is_asked)
                .filter(|_| !state.has_unknown_log())
                .map(|server| {
                    let voters = state.names(supporters(&server.log, &state.logs()));
                    format!(
                        " By the last entries alone, {voters} would vote for {} (§5.4.1).",
                        server.id
                    )
                });
            unreachable_state(&reason, &votes.collect::<String>())
        }
        (_, None) => {
            let save = state.save().map_err(|error| error.to_string())?;
            let answer = ask(&save, question, goes_on).map_err(|error| state.named(&error))?;
            match occurs::usual_objection(state) {
                Some(objection) => {
                    answer.after(&format!("{objection} The answer is for term {}.", state.term()))
                }
                None => answer,
            }
        }
    };
    Ok(typed::with_names(answer, state))
}

/// Answers a question about a cluster. `goes_on` can stop a long search.
///
/// # Errors
///
/// If the question is about a server or an entry that does not exist.
pub fn ask(save: &Save, question: Question, goes_on: &mut dyn FnMut() -> bool) -> Result<Answer, String> {
    let budget = &mut SearchBudget::new(STEPS_MAX, goes_on);
    let mut world = world_of(save)?;
    let seen = world.snapshot();
    if question == Question::Occurs {
        return Ok(occurs::saved(&seen, budget));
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
    let present = match SearchStartState::of(&seen, &world.snapshot(), question != question.plain()) {
        Ok(present) => present,
        Err(reason) => return Ok(Answer::without_run(Verdict::Unknown, reason)),
    };
    let violation = save
        .image
        .violations
        .first()
        .map(|violation| violation.detail.clone());
    let malformed = obstacle::malformed(&present.state).filter(|_| present::floor(&seen).index == 0);
    if let Some(reason) = malformed.or_else(|| present::differing(&seen)).or(violation) {
        return Ok(unreachable_state(&reason, ""));
    }
    let moment = QueriedClusterMoment {
        save,
        seen: &seen,
        present: &present,
    };
    let answer = match question.completed(&present.state)?.plain() {
        Question::All => survey::of(&moment, budget),
        question => moment.answer(question, budget)?,
    };
    Ok(match obstacle(&seen) {
        // The simulator stops at the violation to which such a start leads.
        Some(reason) if answer.answer == Verdict::Unknown && !answer.is_survey() => {
            unreachable_state(&reason, "")
        }
        Some(reason) => answer.after(&format!(
            "{UNREACHABLE} {reason} If it were reached all the same:"
        )),
        None => answer,
    })
}

fn unreachable_state(reason: &str, more: &str) -> Answer {
    Answer::without_run(Verdict::Unknown, format!("It has no future.{more}"))
        .after(&format!("{UNREACHABLE} {reason}"))
}

fn world_of(save: &Save) -> Result<World<KeyValue>, String> {
    World::restore(save.image.clone(), HostKind::Inline, None).map_err(|error| error.to_string())
}

fn elections(rounds: &[TermTransition]) -> usize {
    rounds.iter().filter(|round| !round.voters.is_empty()).count()
}

/// Names the leaders of a run.
fn leaders(state: &State, rounds: &[TermTransition]) -> String {
    let name = |round: &TermTransition| format!("{} in term {}", state.servers[round.leader].id, round.term);
    let sentence =
        |round: &TermTransition| match (state.servers[round.leader].id, round.term, &round.voters[..]) {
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
fn shown(rounds: &[TermTransition], reason: String, run: Option<(Box<Save>, Run)>) -> Answer {
    if run.is_none() {
        return Answer::without_run(
            Verdict::Unknown,
            format!(
                "The search found a run, but the simulator could not play it within its limits. {reason}"
            ),
        );
    }
    Answer {
        elections: Some(elections(rounds)),
        run,
        ..Answer::without_run(Verdict::Yes, reason)
    }
}
