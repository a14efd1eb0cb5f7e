//! Explains a row of the Story with a few steps that lead from a command to the outcome.
//!
//! Each step is a line of the Story, so the user can go to its moment. The steps come from the
//! recorded causes of the lines, and never from their text. [`chain`] has the invariants of the
//! search, and an example. When the user asks, [replays](necessity) check and complete the commands.

mod chain;
mod elections;
mod entries;
mod lost;
pub(crate) mod necessity;
mod outcome;
mod pending;
pub(crate) mod premises;
mod repairs;
pub(crate) mod requests;
pub(crate) mod stale;
pub(crate) mod subject;
mod violations;

use std::time::Duration;

use raft_simulator::explain::story::{
    RequestStatus, RowContent, RowEventKind, StoryRow, TrackedRequest, unstyled_sentence_text,
};
use raft_simulator::explain::{ClusterOutlook, WaitReason, WaitReasonKind, Wordings};
use raft_simulator::playground::{ServerNames, Why};

use self::chain::CauseChain;
use self::necessity::ReplayFindings;
use crate::cluster::session::RewindableCluster;
use crate::cluster::story::Story;
use crate::describe::command_prefix::CommandPrefix;

/// A healthy cluster commits a write within this time.
pub(super) const USUAL_COMMIT_TIME: Duration = Duration::from_millis(40);

/// The causes of a row of the Story.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RowExplanation {
    /// The index of the row.
    pub(crate) row: usize,
    /// The row is explained as it is after this number of lines.
    pub(crate) passed_lines: usize,
    /// The text of the row.
    pub(crate) titles: Wordings,
    /// True if the row is a command without an outcome, such as a crash. It has no cause to ask
    /// for.
    pub(crate) is_command: bool,
    /// The steps in chronological order. There is at least one.
    pub(crate) steps: Vec<CauseStep>,
    /// The line of the step that has decided the outcome. The explanation opens on it.
    pub(crate) deciding_line: usize,
    /// The line of the command without which the outcome would not have happened.
    pub(crate) blamed_line: Option<usize>,
    /// A sentence after the steps, which explains why something does not happen.
    pub(crate) verdict: Option<String>,
}

/// A step towards an outcome.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CauseStep {
    /// The index of the step's line in the Story.
    pub(crate) line: usize,
    /// A sentence without a full stop.
    pub(crate) text: String,
    /// For a command or a step-down, its wordings for a narrow pane.
    pub(crate) short_texts: Wordings,
    /// The first source of the rule behind the step, such as `§5.2`. Empty for a command.
    pub(crate) section: String,
    /// The rule behind the step, and the values that neither `text` nor the picture shows.
    pub(crate) why: Why,
    /// True if `text` says more than the step's event does, so that it also is the headline.
    pub(crate) is_headline: bool,
    /// True if the chain makes no sense without this step, so that a small pane must keep it.
    pub(crate) is_essential: bool,
}

impl RowExplanation {
    /// Explains a row as it is after `passed_lines` lines, the moment that `outlook` describes. A
    /// row that begins later is explained as it will end.
    ///
    /// This uses only the recorded causes, so it is cheap enough for each frame.
    pub(crate) fn for_row(
        story: &Story,
        row_index: usize,
        passed_lines: usize,
        outlook: &ClusterOutlook<'_>,
    ) -> Self {
        Self::from_causes_and_findings(
            story,
            row_index,
            passed_lines,
            outlook,
            &ReplayFindings::default(),
        )
    }

    /// Like [`for_row`](Self::for_row), but also replays the session's run to find the commands that
    /// the outcome needed.
    pub(crate) fn for_row_with_replays(
        session: &RewindableCluster,
        row_index: usize,
        passed_lines: usize,
        outlook: &ClusterOutlook<'_>,
    ) -> Self {
        let story = session.story();
        let draft = Self::for_row(story, row_index, passed_lines, outlook);
        let findings = ReplayFindings::from_replays(session, &draft);
        Self::from_causes_and_findings(story, row_index, passed_lines, outlook, &findings)
    }

    fn from_causes_and_findings(
        story: &Story,
        row_index: usize,
        passed_lines: usize,
        outlook: &ClusterOutlook<'_>,
        findings: &ReplayFindings,
    ) -> Self {
        let is_future_row = story.rows().all()[row_index].first_line_index >= passed_lines;
        let passed_lines = if is_future_row {
            subject::cursor_line_of_row(story, row_index) + 1
        } else {
            passed_lines
        };
        let row_index = subject::find_last_row_of_same_request(story, row_index, passed_lines);
        let row = &story.rows().all()[row_index];
        let content = row.content_after(passed_lines);
        let deciding_line = row.deciding_line_index(passed_lines);

        let mut chain = CauseChain::new(story, findings);
        let mut verdict = None;
        match content {
            RowContent::Election(election) => {
                verdict = elections::add_election_steps_and_get_verdict(
                    &mut chain,
                    row,
                    election,
                    passed_lines,
                    outlook,
                );
            }
            RowContent::Violation(violation) => {
                verdict =
                    violations::add_violation_steps_and_get_verdict(&mut chain, violation, deciding_line);
            }
            RowContent::Repair(repair) => {
                verdict =
                    repairs::add_log_repair_steps_and_get_verdict(&mut chain, row, repair, passed_lines);
            }
            RowContent::Event(RowEventKind::NewServer(_), _) => explain_new_server(&mut chain, deciding_line),
            _ => match content.requests().last() {
                Some(request) => {
                    let outlook = if is_future_row { None } else { Some(outlook) };
                    verdict = requests::add_request_steps_and_get_verdict(
                        &mut chain,
                        row,
                        request,
                        passed_lines,
                        outlook,
                    );
                }
                None => chain.add_step_with_causes(deciding_line),
            },
        }

        chain.apply_replay_findings();
        let blamed = chain.blamed_line();
        let (steps, deciding_line) = chain.into_steps_and_deciding_line(deciding_line);

        Self {
            row: row_index,
            passed_lines,
            titles: format_row_title(row, passed_lines),
            is_command: matches!(row.latest_content(), RowContent::Actions(_)),
            steps,
            deciding_line,
            blamed_line: blamed,
            verdict,
        }
    }

    /// Returns the index of the step for a line of the Story, if there is one.
    pub(crate) fn step_index_of_line(&self, line: usize) -> Option<usize> {
        self.steps.iter().position(|step| step.line == line)
    }

    /// Returns the step for a line of the Story, or `None` if the chain lacks that line.
    pub(crate) fn find_step(&self, line: usize) -> Option<&CauseStep> {
        self.steps.iter().find(|step| step.line == line)
    }

    /// Returns the line of the last step.
    pub(crate) fn last_line(&self) -> usize {
        self.steps[self.steps.len() - 1].line
    }

    /// Names the blamed command, e.g. `cause: you crash S1`, unless it is in the explained row
    /// itself.
    pub(crate) fn format_blamed_command(&self, story: &Story) -> Option<String> {
        let blamed_row = story.history().row_of_line(self.blamed_line?)?;
        if blamed_row == self.row {
            return None;
        }
        Some(format!(
            "cause: {}",
            story.rows().all()[blamed_row].describe_command()
        ))
    }
}

/// Strips a reference to the paper, such as ` (§5.2)`, from the end of a text. An explanation shows
/// the section separately.
pub(crate) fn strip_section_reference(text: &str) -> &str {
    if let Some(unclosed_text) = text.strip_suffix(')')
        && let Some((sentence, _section)) = unclosed_text.rsplit_once(" (§")
    {
        sentence
    } else {
        text
    }
}

/// Joins the sentences of a verdict. Returns `None` if all are absent.
fn join_sentences(sentences: impl IntoIterator<Item = Option<String>>) -> Option<String> {
    let sentences: Vec<String> = sentences.into_iter().flatten().collect();
    (!sentences.is_empty()).then(|| sentences.join(" "))
}

/// Says why a row is stuck or has gone wrong after `passed_lines` lines, e.g. `S2 is frozen`.
pub(crate) fn describe_row_problem(
    story: &Story,
    row_index: usize,
    passed_lines: usize,
    outlook: &ClusterOutlook<'_>,
    colon: CommandPrefix,
) -> Option<String> {
    let row = &story.rows().all()[row_index];
    if row.first_line_index >= passed_lines {
        return None;
    }

    let request = match row.content_after(passed_lines).requests().last() {
        Some(request) if request.status() == RequestStatus::Pending => request,
        _ => return row.explain_problem(passed_lines, colon.as_str()),
    };
    let with_newer_leader = |reason: Option<String>| match (reason, row.name_newer_leader()) {
        (Some(reason), Some(newer_leader)) => Some(format!("{reason}, and {newer_leader}")),
        (reason, newer_leader) => reason.or(newer_leader),
    };
    if row.is_open_after(passed_lines) {
        return with_newer_leader(describe_why_stuck(request, outlook, story.names()));
    }

    // A closed row describes its own moment, if a later row continues its request.
    let past_wait = WaitReason::find_at_past_line(request, story.line_facts(row.first_line_index));
    let past_reason = past_wait.map(|wait| wait.kind.format_reason(story.names()));
    if subject::find_last_row_of_same_request(story, row_index, passed_lines) != row_index {
        return with_newer_leader(past_reason);
    }

    // Otherwise the request still waits, and an old reason would mislead.
    let current_reason = describe_why_stuck(request, outlook, story.names())?;
    if past_reason.as_ref() == Some(&current_reason) {
        with_newer_leader(past_reason)
    } else {
        Some(format!("now: {current_reason}"))
    }
}

/// Says what a pending request waits for, e.g. `there is no leader to commit it`. Returns `None` if
/// the wait is normal so far.
fn describe_why_stuck(
    request: &TrackedRequest,
    outlook: &ClusterOutlook<'_>,
    names: &ServerNames,
) -> Option<String> {
    let wait = outlook.explain_waiting_request(request)?;
    let is_stuck = match wait.kind {
        WaitReasonKind::OnTheWay => false,
        WaitReasonKind::HeldUp(..) | WaitReasonKind::Unconfirmed(_) => {
            outlook.cluster.now.since(request.at) > USUAL_COMMIT_TIME
        }
        _ => true,
    };
    is_stuck.then(|| wait.kind.format_reason(names))
}

/// Returns the title of a row's explanation.
fn format_row_title(row: &StoryRow, passed_lines: usize) -> Wordings {
    // A closed row names the copies at its own moment, but the explanation is about the present.
    if let RowContent::Request(request) = row.content_after(passed_lines)
        && request.status() == RequestStatus::Pending
        && !row.is_open_after(passed_lines)
    {
        return Wordings::from([format!("{}: pending", row.describe_command())]);
    }

    // Skip the longest form of a failure, which begins with a file name.
    let sentences = row.sentence_variants(passed_lines);
    let titles = sentences.iter().map(|sentence| unstyled_sentence_text(sentence));
    if matches!(row.latest_content(), RowContent::Event(RowEventKind::Failure, _)) {
        titles.skip(1).collect()
    } else {
        titles.collect()
    }
}

/// Adds the latest membership change, and the line at which the new server appears.
fn explain_new_server(chain: &mut CauseChain<'_>, deciding_line: usize) {
    chain.add_last_membership_change(deciding_line + 1);
    chain.add_step_with_causes(deciding_line);
}
