//! "Can this happen?": answers a question about logs with a run, or with a proof that none exists.
//!
//! # Invariants
//!
//! - A run counts only after the simulator has replayed it with the real algorithm. If the replay
//!   fails, the answer is "unknown".
//! - A "never" needs a proof. The searches leave out some runs, so a failed search means "unknown".
//! - A proof may allow for more than Raft can do, but never for less.
//! - The work is limited by a count of steps, not by time. So every machine gives the same answer.
//!
//! # The search
//!
//! The search does not try single messages, because interesting runs have dozens. It tries
//! *rounds*, one per term: a server wins, appends entries, and gives some followers a prefix of its
//! log. A server is identified by its *position* in [`State::servers`].
//!
//! | question | module that finds a run | module that proves "never" |
//! |---|---|---|
//! | Can this state occur? | `past` | `obstacle` |
//! | What can happen next? | `future` | `proof` |
//!
//! `play` replays each run that was found in the simulator.
//!
//! # Example
//!
//! S1, S2 and S3 are followers in term 3. Their logs are `1 2 / 1 / 1 3`, where each number is the
//! term of an entry.
//!
//! **Can this state occur?** `obstacle` finds no contradiction, so `past` chooses leaders, the
//! latest first. S3 led term 3, and needed the log `1` to win. S1 led term 2, and sent it that log.
//! S1 also led term 1. `play` replays these three rounds from empty logs, so the answer is yes.
//!
//! **Can entry 2 of term 2 be lost?** `proof` gives up, because S3 can win without that entry.
//! `future` then tries runs with no election, with one, and so on. One is enough: S3 wins term 4,
//! and sends `1 3 4` to both followers. `play` replays this round, so the answer is yes.
//!
//! **Can S2 lead next?** `proof` collects the logs that each server can have before the next
//! election. There is no leader that could change them, and S1 and S3 are more up-to-date than S2.
//! So the answer is never, and no search runs.
//!
//! # Tests
//!
//! Tests compare the search with a separate model of single steps, for all states of three servers
//! with up to three terms and two entries. An ignored test does that for four terms and three
//! entries. Another test asks questions during random runs of the simulator, which have snapshots,
//! learners, crashes and extensions. It fails if a reached state is called impossible, or if a
//! "never" happens later. It also replays each "yes".

mod future;
mod happens;
mod log;
mod notation;
pub mod obstacle;
mod occurs;
mod past;
mod play;
mod present;
mod proof;
pub mod question;
mod repair;
mod state;
mod survey;
pub mod typed;
mod unknown;
pub mod votes;

use raft_simulator::playground::{ClusterView, Command, HostKind, MachineVtable, Simulation};
use serde::Serialize;

use self::happens::QueriedClusterMoment;
pub use self::log::{Entry, Log};
pub(crate) use self::obstacle::find_malformed_log;
pub use self::obstacle::wrong_alone;
pub use self::play::Run;
use self::present::SearchStartState;
pub use self::question::{Outlook, Question};
use self::repair::StateSyntax;
use self::state::TermTransition;
pub(crate) use self::state::find_supporters;
pub use self::state::{Server, State, TITLE};
pub(crate) use self::survey::EntryCommitFate;
use self::survey::LogOutcomeReport;
pub use crate::language::typed_logs::{ENTRIES_MAX, TERM_MAX};
use crate::save::Save;

/// The sentence shown with a violation in a run whose start has an [`obstacle()`].
pub const CAUSE: &str = "The cause is the impossible start, not Raft.";
const UNREACHABLE: &str = "Raft can't reach this state.";
/// Work after which a search gives up. It takes a few seconds, and is the same on every machine.
const STEPS_MAX: usize = 4_000_000;
/// Steps of a brief search. The `should_continue` callback is first called after that many, so a
/// caller that always returns false gets a brief search. Released quizzes depend on this number.
const BRIEF_SEARCH_STEPS: usize = 20_000;
/// Number of search steps between two later calls of `should_continue`.
const STEPS_PER_POLL: usize = 1_000;

/// The kind of an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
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
    /// The prefix of `reason` that is shown before the verdict, e.g. that the start is impossible.
    #[serde(skip)]
    preface: String,
    /// True for a yes that holds only after other things have happened.
    #[serde(skip)]
    is_later: bool,
    /// The answers to [`Question::All`] as data.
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

    /// Returns a yes if the simulator has replayed `rounds` as `run`, and otherwise an unknown.
    fn yes_if_replayed(rounds: &[TermTransition], reason: String, run: Option<(Box<Save>, Run)>) -> Self {
        if run.is_none() {
            return Self::without_run(
                Verdict::Unknown,
                format!(
                    "The search found a run, but the simulator could not play it within its limits. {reason}"
                ),
            );
        }

        Self {
            elections: Some(count_elections(rounds)),
            run,
            ..Self::without_run(Verdict::Yes, reason)
        }
    }

    /// Returns the answer to a question about the future of a state that Raft can't reach.
    /// `addition` is appended to the reason, so it is empty or starts with a space.
    fn for_unreachable_state(obstacle: &str, addition: &str) -> Self {
        Self::without_run(
            Verdict::Unknown,
            format!("Raft guarantees nothing about what follows such a state.{addition}"),
        )
        .with_preface(&format!("{UNREACHABLE} {obstacle}"))
    }

    /// Prepends `text` to the reason, as a part that is shown before the verdict.
    fn with_preface(mut self, text: &str) -> Self {
        let separator = if self.is_survey() { '\n' } else { ' ' };
        self.preface = format!("{text}{separator}{}", self.preface);
        self.reason = format!("{text}{separator}{}", self.reason);
        self
    }

    /// Returns e.g. `Yes.` or `Never.`, or `Not now.` for a yes that only holds later.
    fn format_verdict(&self) -> String {
        match self.answer {
            Verdict::Yes if self.is_later => "Not now.".to_owned(),
            verdict => format!("{verdict:?}."),
        }
    }

    /// True for the answer to [`Question::All`], whose reason has several lines.
    pub fn is_survey(&self) -> bool {
        self.survey.is_some()
    }

    /// Returns the verdict in a word or two, e.g. `Never.`, and the rest of the
    /// [`sentence`](Self::sentence). If the start is impossible, the headline says so.
    pub fn headline(&self) -> (String, String) {
        if !self.preface.is_empty() {
            return ("Mind the start.".to_owned(), self.sentence());
        }
        if self.is_survey() {
            return (String::new(), self.reason.clone());
        }
        (self.format_verdict(), self.reason.clone())
    }

    /// Returns the verdict with its reason, e.g. `Yes. No election is needed.`
    pub fn sentence(&self) -> String {
        // A survey has a verdict in each line, and needs no overall one.
        if self.is_survey() {
            return self.reason.clone();
        }

        // The verdict goes between the preface and the rest of the reason.
        match self.reason.strip_prefix(&self.preface) {
            Some(rest) => format!("{}{} {rest}", self.preface, self.format_verdict()),
            None => self.reason.clone(),
        }
    }

    /// Returns the run as a scene with a note for each step, or `None` if the answer has no run.
    pub fn save(&self, question: Question) -> Option<Save> {
        let (start, run) = self.run.as_ref()?;
        let last_note = format!(
            "That is the end of the run. {} {:?}{}.",
            question.sentence(),
            self.answer,
            if self.is_later { ", by now" } else { "" }
        );
        Some(Save {
            title: Some(question.sentence()),
            notes: run.notes().chain([last_note.into()]).collect(),
            image: start.image.clone(),
            then: run.commands.clone(),
            solution: None,
        })
    }
}

/// Limits the work of a search, and lets the caller cancel it.
struct SearchBudget<'a> {
    steps_left: usize,
    /// The value of `steps_left` at which `should_continue` is called next.
    next_poll_at: usize,
    /// Returns false to cancel the search.
    should_continue: &'a mut dyn FnMut() -> bool,
}

impl<'a> SearchBudget<'a> {
    fn new(steps: usize, should_continue: &'a mut dyn FnMut() -> bool) -> Self {
        Self {
            steps_left: steps,
            next_poll_at: steps.saturating_sub(BRIEF_SEARCH_STEPS),
            should_continue,
        }
    }

    /// Deducts `steps`. Returns false if the budget is used up or the search was cancelled. All
    /// later calls then return false, too.
    fn try_spend(&mut self, steps: usize) -> bool {
        self.steps_left = self.steps_left.saturating_sub(steps);

        if self.steps_left > 0 && self.steps_left <= self.next_poll_at {
            self.next_poll_at = self.steps_left.saturating_sub(STEPS_PER_POLL);
            let is_cancelled = !(self.should_continue)();
            if is_cancelled {
                self.steps_left = 0;
            }
        }
        self.steps_left > 0
    }
}

/// Returns why Raft can't reach the cluster's state, or `None` if no reason is known.
/// This is cheap, because it does not search.
pub fn obstacle(cluster: &ClusterView) -> Option<String> {
    let state = plain_state(cluster).ok()?;
    obstacle::find_obstacle(&state).or_else(|| present::find_log_contradiction(cluster))
}

/// Returns `Raft can't reach this state.`, followed by the [`objection`], or `None` if there is no
/// objection.
pub fn warning(cluster: &ClusterView) -> Option<String> {
    objection(cluster).map(|reason| format!("{UNREACHABLE} {reason}"))
}

/// Returns why Raft can't reach the cluster's state and what would repair it, or `None` if no
/// reason is known.
pub fn objection(cluster: &ClusterView) -> Option<String> {
    let state = plain_state(cluster).ok()?;
    describe_obstacle_and_repair(&state, StateSyntax::Save)
        .or_else(|| present::find_log_contradiction(cluster))
}

/// Returns the state of a cluster that has had no snapshot and no membership change.
///
/// # Errors
///
/// Says what the search does not cover.
pub fn plain_state(cluster: &ClusterView) -> Result<State, String> {
    if cluster.is_observed || !present::has_no_snapshot_or_membership_change(cluster) {
        return Err("The search for a past does not cover snapshots and changes of the members.".to_owned());
    }
    present::extract_voter_state(cluster)
}

/// Returns why Raft can't reach `state`, or `None` if no reason is known. If a small change makes
/// the state reachable, the text ends with it, e.g. ``Set `t3` for S1.``
fn describe_obstacle_and_repair(state: &State, syntax: StateSyntax) -> Option<String> {
    let reason = obstacle::find_obstacle(state)?;
    match repair::suggest_repair(state, syntax) {
        Some(repair) => Some(format!("{reason} {repair}")),
        None => Some(reason),
    }
}

/// Answers a question about typed logs. A long search stops if `should_continue` returns false.
///
/// # Errors
///
/// If the question is about a server or an entry that does not exist.
pub fn ask_of_logs(
    state: &State,
    question: Question,
    should_continue: &mut dyn FnMut() -> bool,
) -> Result<Answer, String> {
    let malformation = obstacle::find_malformed_log(state);
    if malformation.is_none() && state.has_unknown_log() {
        return unknown::answer_with_guessed_logs(state, question, should_continue);
    }

    let answer = if question == Question::Occurs {
        occurs::answer_for_typed_logs(state, &mut SearchBudget::new(STEPS_MAX, should_continue))
    } else if let Some(reason) = malformation {
        // Exams often make such logs up, and only ask about the voting rule.
        Answer::for_unreachable_state(&reason, &describe_votes_by_last_entry(state, question))
    } else {
        ask_about_future_of_logs(state, question, should_continue)?
    };
    Ok(answer.with_custom_names(state))
}

/// Says who would vote for each server that `question` asks about, with a space before each
/// sentence: ` By the last entries alone, S1 S2 would vote for S1 (§5.4.1).`
///
/// The text is empty if a log is unknown, or if the question is not about the next leader.
fn describe_votes_by_last_entry(state: &State, question: Question) -> String {
    if state.has_unknown_log() {
        return String::new();
    }

    let question = question.without_assumption();
    let mut sentences = Vec::new();
    for server in &state.servers {
        if question == Question::All || question == Question::LeadsNext(server.id) {
            let voters = state.format_names(find_supporters(&server.log, &state.logs()));
            sentences.push(format!(
                " By the last entries alone, {voters} would vote for {} (§5.4.1).",
                server.id
            ));
        }
    }
    sentences.concat()
}

/// Builds a cluster from well-formed typed logs, and asks about its future.
fn ask_about_future_of_logs(
    state: &State,
    question: Question,
    should_continue: &mut dyn FnMut() -> bool,
) -> Result<Answer, String> {
    // The user can open the answer's run, and continue it in any other way.
    let state_with_votes = state.clone().with_implied_votes();
    let save = state_with_votes.save().map_err(|error| error.to_string())?;
    let answer = ask(&save, question, should_continue).map_err(|error| state.named(&error))?;

    // Warn the user if the parser had to choose later terms to make the logs possible.
    let Some(objection) = occurs::describe_obstacle_without_later_terms(state) else {
        return Ok(answer);
    };
    let preface = format!("{objection} The answer is for term {}.", state.highest_term());
    Ok(answer.with_preface(&preface))
}

/// Answers a question about a cluster. A long search stops if `should_continue` returns false.
///
/// # Errors
///
/// If the question is about a server or an entry that does not exist.
pub fn ask(
    save: &Save,
    question: Question,
    should_continue: &mut dyn FnMut() -> bool,
) -> Result<Answer, String> {
    let budget = &mut SearchBudget::new(STEPS_MAX, should_continue);
    let mut world = restore_world(save)?;
    let cluster = world.snapshot();
    if question == Question::Occurs {
        return Ok(occurs::answer_for_cluster(&cluster, budget));
    }

    // Cut the power to find out what each disk holds: a future can start with a power failure.
    for node in &cluster.nodes {
        let has_unsynced_data = !node.writes.is_empty() || node.disk.unsynced > 0;
        if has_unsynced_data {
            world
                .command(Command::CutPower(node.id))
                .map_err(|error| error.to_string())?;
        }
    }
    let after_power_failure = world.snapshot();

    let stays_down = matches!(question, Question::WhileDown(_));
    let start = match SearchStartState::from_cluster(&cluster, &after_power_failure, stays_down) {
        Ok(start) => start,
        Err(reason) => return Ok(Answer::without_run(Verdict::Unknown, reason)),
    };
    if let Some(reason) = find_corruption(save, &cluster, &start.state) {
        return Ok(Answer::for_unreachable_state(&reason, ""));
    }

    let moment = QueriedClusterMoment {
        save,
        cluster: &cluster,
        start: &start,
    };
    let answer = match question.resolve_entry_term(&start.state)?.without_assumption() {
        Question::All => survey::answer_all_questions(&moment, budget),
        question => moment.answer_question(question, budget)?,
    };

    let Some(reason) = obstacle(&cluster) else {
        return Ok(answer);
    };
    if answer.answer == Verdict::Unknown && !answer.is_survey() {
        // The simulator stops at the violation to which such a start leads.
        return Ok(Answer::for_unreachable_state(&reason, ""));
    }
    Ok(answer.with_preface(&format!(
        "{UNREACHABLE} {reason} If it were reached all the same:"
    )))
}

/// Returns why the cluster is too broken for a search: its logs are inconsistent, or a guarantee is
/// already violated.
fn find_corruption(save: &Save, cluster: &ClusterView, state: &State) -> Option<String> {
    // With a snapshot, the logs in `state` have placeholder terms, which can't be compared.
    let has_snapshot = present::last_compacted_entry(cluster).index > 0;
    if !has_snapshot && let Some(reason) = obstacle::find_malformed_log(state) {
        return Some(reason);
    }
    if let Some(reason) = present::find_log_contradiction(cluster) {
        return Some(reason);
    }

    let violation = save.image.violations.first()?;
    Some(violation.detail.clone())
}

fn restore_world(save: &Save) -> Result<Simulation, String> {
    Simulation::restore(
        MachineVtable::key_value(),
        save.image.clone(),
        HostKind::Inline,
        None,
    )
    .map_err(|error| error.to_string())
}

/// Counts the rounds that start with an election, as opposed to those of a current leader.
fn count_elections(rounds: &[TermTransition]) -> usize {
    rounds.iter().filter(|round| round.has_election()).count()
}

/// Describes the leaders of a run. The more rounds it has, the less is said about each:
///
/// - `S1 wins term 2 with the votes of S1 S3.`
/// - `The leaders are S1 in term 2, S3 in term 3, S1 in term 4.`
/// - `The run has 12 leaders.`
fn describe_leaders(state: &State, rounds: &[TermTransition]) -> String {
    match rounds.len() {
        ..=2 => {
            let sentences: Vec<String> = rounds.iter().map(|round| describe_round(state, round)).collect();
            sentences.join(" ")
        }
        3..=9 => {
            let leaders: Vec<String> = rounds
                .iter()
                .map(|round| format!("{} in term {}", state.servers[round.leader].id, round.term))
                .collect();
            format!("The leaders are {}.", leaders.join(", "))
        }
        count => format!("The run has {count} leaders."),
    }
}

/// Returns e.g. `S1 wins term 2 with the votes of S1 S3.` or `S1 leads term 2 and sends entries.`
fn describe_round(state: &State, round: &TermTransition) -> String {
    let leader = state.servers[round.leader].id;
    let term = round.term;
    if round.has_election() {
        let voters = state.format_names(round.voters.iter().copied());
        format!("{leader} wins term {term} with the votes of {voters}.")
    } else {
        format!("{leader} leads term {term} and sends entries.")
    }
}
