//! Small changes that make a state possible.

use super::SearchBudget;
use super::log::Log;
use super::obstacle::obstacle;
use super::past::history;
use super::state::State;

/// Work for each changed state. There are many, and the user waits.
const STEPS: usize = 20_000;
/// Work for all of them.
const STEPS_MAX: usize = 400_000;
/// Number of terms after the last one that are tried. Their leaders spread entries of earlier terms.
const LATER_TERMS: u64 = 4;

/// How the user has written the state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StateSyntax {
    /// As a save: `term: 3`.
    Save,
    /// As typed logs: `t3`.
    Typed,
}

/// Searches with limited work.
struct BoundedReachabilityChecker {
    steps: usize,
}

impl BoundedReachabilityChecker {
    fn is_possible(&mut self, state: &State) -> bool {
        self.steps = self
            .steps
            .saturating_sub(state.servers.len() * state.leaders_logs().len());
        if self.steps == 0 || obstacle(state).is_some() {
            return false;
        }
        let mut goes_on = || true;
        let mut budget = SearchBudget::new(STEPS, &mut goes_on);
        let is_possible = history(state, &mut budget).is_some();
        self.steps = self.steps.saturating_sub(STEPS - budget.steps);
        is_possible
    }

    /// Raises the open terms until the state is possible.
    fn raised(&mut self, state: &State, is_open: &[bool]) -> Option<State> {
        let mut raised = (0..=LATER_TERMS).map(|later| raised_by(state, is_open, later));
        raised.find(|raised| self.is_possible(raised))
    }

    /// Raises as few terms as it can.
    fn with_least_terms(&mut self, state: &State) -> Option<State> {
        let mut best = self.raised(state, &vec![true; state.servers.len()])?;
        for (place, server) in state.servers.iter().enumerate().rev() {
            let mut lowered = best.clone();
            lowered.servers[place] = server.clone();
            if self.is_possible(&lowered) {
                best = lowered;
            }
        }
        Some(best)
    }
}

/// Sets the open terms to the last one that had a leader, plus `later`.
pub(super) fn raised_by(state: &State, is_open: &[bool], later: u64) -> State {
    let term = state.leaders_logs().into_keys().next_back().unwrap_or(0) + later;
    let mut raised = state.clone();
    for (server, _) in raised
        .servers
        .iter_mut()
        .zip(is_open)
        .filter(|(server, is_open)| **is_open && server.term < term)
    {
        (server.term, server.vote, server.leads) = (term, None, false);
        server.campaigns = false;
    }
    raised
}

/// Chooses the open terms so that the state is possible. If no terms do, it chooses the lowest.
pub(super) fn with_fitting_terms(state: &State, is_open: &[bool]) -> State {
    let with_usual = |mut fitting: State| {
        let usual = raised_by(state, is_open, 0);
        for (server, usual) in fitting.servers.iter_mut().zip(usual.servers) {
            server.usual_term = Some(usual.term).filter(|term| *term != server.term);
        }
        fitting
    };
    let fitting = BoundedReachabilityChecker { steps: STEPS_MAX }
        .raised(state, is_open)
        .map(with_usual);
    fitting.unwrap_or_else(|| {
        let [lowest, high] = [0, LATER_TERMS].map(|later| raised_by(state, is_open, later));
        if obstacle(&high).is_some() { lowest } else { high }
    })
}

/// Describes a small change that makes the state possible, or returns `None` if it finds none.
pub(super) fn repair(state: &State, syntax: StateSyntax) -> Option<String> {
    let mut searches = BoundedReachabilityChecker { steps: STEPS_MAX };
    let highest = state
        .servers
        .iter()
        .map(|server| server.commit)
        .max()
        .unwrap_or(0);
    let longest = state
        .servers
        .iter()
        .map(|server| server.log.last().index)
        .max()
        .unwrap_or(0);
    let with_commit = (0..highest)
        .rev()
        .take(8)
        .chain((highest > 8).then_some(0))
        .map(|commit| shortened(state, None, commit));
    let cuts = (1..=longest.min(16))
        .flat_map(|count| (0..state.servers.len()).rev().map(move |place| (place, count)));
    let with_cut = cuts.map(|cut| shortened(state, Some(cut), u64::MAX));
    // Terms and commit indices are what people guess. The logs are what they mean.
    let groups: [Vec<State>; 3] = [vec![state.clone()], with_commit.collect(), with_cut.collect()];
    let repaired = groups.into_iter().find_map(|mut changed| {
        changed.retain(|changed| {
            obstacle(&raised_by(
                changed,
                &vec![true; changed.servers.len()],
                LATER_TERMS,
            ))
            .is_none()
        });
        let unraised = changed
            .iter()
            .find(|changed| searches.is_possible(changed))
            .cloned();
        unraised.or_else(|| {
            changed
                .iter()
                .find_map(|changed| searches.with_least_terms(changed))
        })
    })?;
    Some(changes(state, &repaired, syntax))
}

/// Deletes the last entries of one server, and lowers the commit indices to `commit`.
fn shortened(state: &State, cut: Option<(usize, u64)>, commit: u64) -> State {
    let mut shortened = state.clone();
    if let Some((place, count)) = cut {
        let log: &mut Log = &mut shortened.servers[place].log;
        *log = log.up_to(log.last().index.saturating_sub(count));
    }
    for server in &mut shortened.servers {
        server.commit = server.commit.min(commit).min(server.log.last().index);
    }
    shortened
}

fn changes(state: &State, repaired: &State, syntax: StateSyntax) -> String {
    let [term, commit] = match syntax {
        StateSyntax::Save => ["term: ", "commit: "],
        StateSyntax::Typed => ["t", "c"],
    };
    let mut changes: Vec<(String, Vec<usize>)> = Vec::new();
    for (place, (old, new)) in state.servers.iter().zip(&repaired.servers).enumerate() {
        let fields = [
            (old.log != new.log).then(|| match new.log.last().index {
                0 => "Use an empty log".to_owned(),
                _ => format!("Use the log {}", new.log),
            }),
            (old.term != new.term).then(|| format!("Set `{term}{}`", new.term)),
            (old.commit != new.commit).then(|| format!("Set `{commit}{}`", new.commit)),
            (old.leads != new.leads).then(|| "Remove the role".to_owned()),
        ];
        for change in fields.into_iter().flatten() {
            match changes.iter_mut().find(|(known, _)| *known == change) {
                Some((_, servers)) => servers.push(place),
                None => changes.push((change, vec![place])),
            }
        }
    }
    let sentences = changes
        .into_iter()
        .map(|(change, servers)| format!("{change} for {}.", state.names(servers)));
    sentences.collect::<Vec<_>>().join(" ")
}
