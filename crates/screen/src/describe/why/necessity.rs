//! Finds out which commands an outcome needed, by replaying the run without them.
//!
//! The recorded causes know only the faults that the narrator was taught. A replay needs no such
//! knowledge, so it also finds the effect of a new command.
//!
//! A command that proves unneeded stays out of the later replays. So of two faults that would each
//! be enough, one is needed. And a restart is not needed if its crash is not.
//!
//! A command that the previous win needed too is only a *distant* cause. For example, the crash of
//! one leader decides which server leads next, and so whether a second crash hits a leader. Distant
//! causes count only if the outcome has needed no other fault.

use std::collections::{BTreeMap, BTreeSet};

use raft_simulator::explain::{FaultKind, RequestContent, StoryEvent, StoryLineId};

use super::RowExplanation;
use super::chain::id_of_line;
use super::outcome::{Outcome, Recurrence};
use crate::cluster::session::RewindableCluster;
use crate::cluster::story::Story;

/// Maximum number of rows whose commands are left out. Each takes up to three replays.
const CANDIDATES_MAX: usize = 12;

/// How much an outcome has depended on a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Necessity {
    /// Without the command, the outcome does not happen.
    Needed,
    /// Without the command, the outcome is the same, but only because unneeded commands have the same effect.
    /// It counts as needed.
    Duplicated,
    /// Without the command, the outcome happens at another time or server.
    Replaceable,
    /// Without the command, the outcome is the same.
    Harmless,
}

/// The results of replays for commands, by the indices of their lines.
#[derive(Default)]
pub(super) struct ReplayFindings {
    necessities: BTreeMap<usize, Necessity>,
    /// The commands without which the outcome is exactly the same, although no other command stands
    /// in for them. Such a command can seem needed in a replay whose timing has shifted.
    blameless_lines: BTreeSet<usize>,
}

/// The commands of one row, such as `crash 1,2`. They are left out together, as they are one step.
struct Candidate {
    lines: BTreeSet<usize>,
    /// True if they only end faults.
    is_repair: bool,
}

impl ReplayFindings {
    /// Judges the latest commands before the outcome that `draft` explains. Judges none if the row
    /// has no such outcome, or if the run can't be replayed.
    pub(super) fn from_replays(session: &RewindableCluster, draft: &RowExplanation) -> Self {
        let mut findings = Self::default();
        let Some(outcome) = Outcome::from_explanation(session.story(), draft) else {
            return findings;
        };
        let Some(mut replayer) = session.prepare_replays(outcome.last_line) else {
            return findings;
        };

        // Of two faults that would each be enough, the one that is judged last is needed. That
        // should be the recorded cause. Repairs come after their faults.
        let mut candidates = list_candidates(session.story(), replayer.omissible_lines());
        candidates.sort_by_key(|Candidate { lines, is_repair }| {
            let is_blamed = draft.blamed_line.is_some_and(|line| lines.contains(&line));
            let is_step = draft.steps.iter().any(|step| lines.contains(&step.line));
            (*is_repair, is_blamed, is_step)
        });

        let mut unneeded_lines = BTreeSet::new();
        let mut distant_lines = Vec::new();
        for Candidate { lines, is_repair } in candidates {
            // Leaving out only a repair would prolong a fault that may itself be unneeded.
            let omitted_lines = &unneeded_lines | &lines;
            let alone =
                outcome.find_in_replay(&mut replayer, if is_repair { &omitted_lines } else { &lines });
            let needs_second_replay = !is_repair && !unneeded_lines.is_empty();
            let together = match alone {
                Recurrence::Identical | Recurrence::Similar if needs_second_replay => {
                    outcome.find_in_replay(&mut replayer, &omitted_lines)
                }
                _ => alone,
            };

            if alone == Recurrence::Identical && !is_repair {
                let blameless_lines = &findings.blameless_lines | &lines;
                let is_recorded = draft.steps.iter().any(|step| lines.contains(&step.line));
                let is_blameless = !is_recorded
                    || matches!(together, Recurrence::Identical | Recurrence::Similar)
                    || outcome.find_in_replay(&mut replayer, &blameless_lines) == Recurrence::Identical;
                if is_blameless {
                    findings.blameless_lines = blameless_lines;
                }
            }

            let necessity = match (alone, together) {
                (Recurrence::MissingWithPreviousWin, _) if !is_repair => {
                    distant_lines.extend(lines);
                    continue;
                }
                (_, Recurrence::MissingWithPreviousWin | Recurrence::Unknown) => continue,
                (Recurrence::Identical, Recurrence::Missing) => Necessity::Duplicated,
                (_, Recurrence::Missing) => Necessity::Needed,
                (Recurrence::Identical, _) => Necessity::Harmless,
                _ => Necessity::Replaceable,
            };
            if together != Recurrence::Missing {
                unneeded_lines = omitted_lines;
            }
            findings.set_necessity(lines, necessity);
        }

        if findings
            .needed_lines()
            .all(|line| is_repair(session.story(), line))
        {
            findings.set_necessity(distant_lines, Necessity::Needed);
        }
        findings
    }

    fn set_necessity(&mut self, lines: impl IntoIterator<Item = usize>, necessity: Necessity) {
        self.necessities
            .extend(lines.into_iter().map(|line| (line, necessity)));
    }

    /// Returns the necessity of the command at a line, or `None` if no replay has judged it.
    pub(super) fn necessity_of(&self, line: usize) -> Option<Necessity> {
        self.necessities.get(&line).copied()
    }

    pub(super) fn is_needed(&self, line: usize) -> bool {
        matches!(
            self.necessity_of(line),
            Some(Necessity::Needed | Necessity::Duplicated)
        )
    }

    pub(super) fn is_blameless(&self, line: usize) -> bool {
        self.blameless_lines.contains(&line)
    }

    /// True if a replay has had the outcome without the command at this line.
    pub(super) fn is_unneeded(&self, line: usize) -> bool {
        matches!(
            self.necessity_of(line),
            Some(Necessity::Replaceable | Necessity::Harmless)
        )
    }

    /// Returns the lines of the needed commands, oldest first.
    pub(super) fn needed_lines(&self) -> impl Iterator<Item = usize> {
        self.necessities
            .keys()
            .copied()
            .filter(|line| self.is_needed(*line))
    }
}

/// Groups the commands at `lines` by their rows. Returns the latest groups, oldest first.
fn list_candidates(story: &Story, lines: impl Iterator<Item = usize>) -> Vec<Candidate> {
    let row_of_line = |line: &usize| story.history().row_of_line(*line);
    let lines: Vec<usize> = lines.filter(|line| !is_client_traffic(story, *line)).collect();
    let rows: Vec<&[usize]> = lines
        .chunk_by(|line, next| row_of_line(line) == row_of_line(next))
        .collect();

    let latest_rows = &rows[rows.len().saturating_sub(CANDIDATES_MAX)..];
    let to_candidate = |lines: &&[usize]| Candidate {
        lines: lines.iter().copied().collect(),
        is_repair: lines.iter().all(|line| is_repair(story, *line)),
    };
    latest_rows.iter().map(to_candidate).collect()
}

/// True for a write, a read, or a request about a session. Without one, later entries would get other
/// indices. And it is not a fault: a cluster exists to serve it.
fn is_client_traffic(story: &Story, line: usize) -> bool {
    let StoryEvent::Request { content, .. } = &story.line_facts(line).event else {
        return false;
    };
    match content {
        RequestContent::Write(_)
        | RequestContent::InSession(_)
        | RequestContent::Retry(_)
        | RequestContent::Read(..)
        | RequestContent::Other(_) => true,
        RequestContent::Members(_) | RequestContent::Transfer(_) => false,
    }
}

/// True if the command at a line ends a fault, and begins none.
pub(crate) fn is_repair(story: &Story, line: usize) -> bool {
    let facts = story.line_facts(line);
    let line_id = id_of_line(story, line);
    let mut ended_faults = facts.faults.faults_ended_after(StoryLineId::default());
    let ends_fault = ended_faults.any(|(_, end_id)| end_id == line_id);

    // A setting that restores the usual value is recorded like a fault, but affects no server.
    let servers = facts.lifelines.iter().map(|server| server.id).collect();
    let begins_fault = facts.faults.active_faults().any(|fault| {
        let has_effect =
            matches!(fault.kind, FaultKind::RuleOff(_)) || fault.kind.name_if_affecting(&servers).is_some();
        fault.origin == Some(line_id) && has_effect
    });
    ends_fault && !begins_fault
}
