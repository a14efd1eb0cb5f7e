//! Executes the typed lines of the `--repl` prompt and of `--do`, where no frames advance time.
//!
//! Time runs between the lines as it does in a script, so the same lines produce the same run. Both use
//! the rules of [`raft_play_files::rehearsal`]. But a typed line acts at once on the shown cluster, and can
//! undo or open a file, whereas a script is first rehearsed whole, to report its mistakes before it runs.

use std::time::Duration;

use raft_consensus::types::{NodeId, VirtualTime};
use raft_play_files::language::{CanonicalLine, WaitCommand, awaited_clock_time, find_verb_by_name};
use raft_play_files::rehearsal::{
    CommandPrerequisite, effect_includes_elections, must_finish_before_next, refers_to_missing_leader,
};
use raft_play_files::save::scalar::{brief, neutralised};
use raft_play_files::teaching::slides::strip_colon_and_comment;
use raft_simulator::playground::{BranchId, Command, Moment, Rewind as _};

use super::App;
use super::activity_handlers::{recovery, refresh, slides, time};
use super::handlers::{refusal, travel};
use crate::cluster::session::{TimeRunner, WaitOutcome};
use crate::input::keymap::find_command_for_key;
use crate::input::palette::{self, CommandScope};
use crate::state::action::{Action, TypedLine};
use crate::state::opening::Opening;
use crate::state::view::Toast;

const HOW_TO_ASK: &str = "`help WORDS` searches the glossary and the lectures";

/// A line that could not be executed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{}`: {problem}", brief(line))]
pub struct LineError {
    /// The line.
    pub line: String,
    /// The reason, and what to do.
    pub problem: String,
}

impl LineError {
    pub(crate) fn new(line: &str, problem: impl AsRef<str>) -> Self {
        Self {
            line: neutralised(line),
            problem: neutralised(problem.as_ref()),
        }
    }
}

/// Identifies a moment among all clusters that the application has shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct RunPosition {
    /// Identifies the cluster: the number of clusters that were shown before it.
    pub(super) cluster_number: u64,
    branch: BranchId,
    moment: Moment,
}

/// The commands that were given since time last ran, and have not had their effect yet.
#[derive(Clone, Copy)]
struct PendingCommands {
    /// The index of the first one among the session's commands.
    first_index: usize,
    /// True if the cluster had a leader before them.
    had_leader: bool,
    /// The position after the last one. They are pending only at that position.
    position: RunPosition,
}

/// The stretch of time in which the cluster settled after a command.
#[derive(Clone, Copy)]
struct SettlingPeriod {
    /// The number of story lines that the run had produced right after the command.
    start_line_count: u64,
    /// The position at which the cluster had settled.
    end: RunPosition,
}

/// Executes typed lines, and keeps the state that one line leaves for the next.
pub(super) struct LineRunner<'a> {
    pub(super) app: &'a mut App,
    /// The messages for the user. Errors among them are only warnings, and fail no line.
    pub(super) toasts: Vec<Toast>,
    /// True while the lines of `--do` are executed. They all come before time runs by itself.
    pub(super) is_running_startup_lines: bool,
    /// False for an action that the host can't execute, so that no error suggests it.
    pub(super) host_supports: fn(&Action) -> bool,
    pending: Option<PendingCommands>,
    /// The latest leader before a command.
    last_leader: Option<NodeId>,
    last_settling: Option<SettlingPeriod>,
}

/// Executes the lines of `--do` before a screen opens.
pub fn run_startup_lines(app: &mut App, lines: &[String]) -> Result<(), LineError> {
    if lines.is_empty() {
        return Ok(());
    }

    let mut runner = LineRunner::new(app);
    runner.is_running_startup_lines = true;
    runner.app.workspace.toast_state.is_in_script = true;
    for line in lines {
        if let Some(parsed) = runner.parse_line_and_await_prerequisites(line)? {
            runner.execute_line(&parsed)?;
        }
    }
    runner.app.workspace.toast_state.is_in_script = false;

    // A screen has room for one message: the last error, or else the last notice.
    let toast = runner.toasts.into_iter().max_by_key(|toast| toast.is_error);
    app.workspace.view.toast = toast;
    app.refresh_disk_records();
    Ok(())
}

impl<'a> LineRunner<'a> {
    pub(super) fn new(app: &'a mut App) -> Self {
        let mut runner = Self {
            app,
            toasts: Vec::new(),
            is_running_startup_lines: false,
            host_supports: |_| true,
            pending: None,
            last_leader: None,
            last_settling: None,
        };
        runner.finish_opening();
        runner
    }

    pub(super) fn run_position(&self) -> RunPosition {
        let (branch, moment, _) = self.app.workspace.run.position_and_branch_end();
        RunPosition {
            cluster_number: self.app.workspace.toast_state.opening_count,
            branch,
            moment,
        }
    }

    /// Takes the application's file warnings and its toast, before the next toast replaces it.
    pub(super) fn collect_toasts(&mut self) {
        let cx = &mut self.app.workspace;
        for text in cx.toast_state.file_warnings.drain(..) {
            self.toasts.push(Toast {
                text,
                for_buttons: None,
                is_error: true,
            });
        }

        let Some(mut toast) = cx.view.toast.take() else {
            return;
        };

        let navigator = &self.app.navigator;
        let is_verdict_at_prompt = cx.toast_state.is_at_prompt && cx.toast_state.verdict.is_some();

        // The usual verdict on typed logs names the key `e`, which has no equivalent at the prompt.
        if is_verdict_at_prompt && navigator.activity.is_editing_logs(&cx.run) {
            toast.text = toast.for_buttons.take().unwrap_or(toast.text);
        }
        if is_verdict_at_prompt && navigator.should_undo_return_to_previous_screen(cx) {
            toast
                .text
                .push_str("\nThis is another cluster. `undo` returns to yours");
        }
        self.toasts.push(toast);
    }

    /// Recovers the whole past of a save, which a screen does between its frames.
    fn finish_opening(&mut self) {
        recovery::clear_recovery_progress_toast(&mut self.app.workspace);
        self.collect_toasts();
        recovery::block_until_past_recovered(&mut self.app.workspace, &mut self.app.navigator.activity);
        self.collect_toasts();
        self.app.catch_up();
        let activity = &mut self.app.navigator.activity;
        refresh::update_activity_and_autosave(&mut self.app.workspace, activity, Some(Duration::ZERO));
        self.collect_toasts();
    }

    /// Returns the commands that still await their effect, unless the run has moved since.
    fn pending_commands(&self) -> Option<PendingCommands> {
        self.pending
            .filter(|pending| pending.position == self.run_position())
    }

    /// Parses a line such as `crash leader # comment`. Returns `None` if it has no command.
    ///
    /// May let time run first, because the meaning of a line depends on the cluster: `crash leader`
    /// waits until there is a leader.
    pub(super) fn parse_line_and_await_prerequisites(
        &mut self,
        raw_line: &str,
    ) -> Result<Option<TypedLine>, LineError> {
        let to_line_error = |problem: String| LineError::new(raw_line.trim(), problem);

        let mut text = validate_and_extract_command(raw_line).map_err(to_line_error)?;
        if text.is_empty() {
            return Ok(None);
        }

        let is_question = text.ends_with('?');
        let line = match palette::canonicalize_line(&text, &self.command_scope()) {
            Ok(line) => line,
            Err(problem) => {
                let problem = advise_if_key(&text).unwrap_or_else(|| self.explain_refusal(&text, &problem));
                return Err(to_line_error(problem));
            }
        };

        // In free text, such as a note, `#` begins no comment.
        if palette::has_free_text_argument(&line) {
            raw_line.trim().trim_start_matches(':').clone_into(&mut text);
        }

        let parsed = match self.await_prerequisites_and_parse_intent(&text, &line) {
            Ok(parsed) => parsed,
            // A question can begin with a command, such as `why`.
            Err(problem) if is_question => {
                let problem = format!("{}. {HOW_TO_ASK}", problem.trim_end_matches('.'));
                return Err(to_line_error(self.explain_refusal(&text, &problem)));
            }
            Err(problem) => return Err(to_line_error(self.explain_refusal(&text, &problem))),
        };
        let action = self.apply_script_defaults(parsed.action, &line);
        let action = action.map_err(to_line_error)?;
        Ok(Some(TypedLine { action, ..parsed }))
    }

    /// Returns `problem`, the error for the line `typed`, with advice on what to type instead.
    fn explain_refusal(&self, typed: &str, problem: &str) -> String {
        let cx = &self.app.workspace;
        refusal::explain_refused_line_in_scope(cx, self.command_scope(), typed, problem, self.host_supports)
    }

    /// Parses a line. For a cluster command, first lets time run until the command
    /// can be given, as a script does.
    fn await_prerequisites_and_parse_intent(
        &mut self,
        text: &str,
        line: &CanonicalLine,
    ) -> Result<TypedLine, String> {
        let Some(verb) = find_verb_by_name(line.name) else {
            return palette::parse_line(text, &self.command_scope());
        };

        // `elect S1` must take effect before `write x=1`, for example.
        if self.pending_commands().is_some()
            && let Some(previous) = self.app.workspace.run.commands().last()
            && must_finish_before_next(&previous.command, verb.kind)
        {
            self.complete_previous_command();
        }

        // A command about a message, such as `drop`, needs that message in flight.
        let prerequisite = CommandPrerequisite::for_message_in_flight(
            verb,
            &line.arguments,
            &self.command_scope().parse_context(),
        );
        if let Some(prerequisite) = prerequisite {
            self.wait_for_prerequisite(prerequisite);
        }

        let parse_result = palette::parse_line(text, &self.command_scope());
        if parse_result.is_err() && refers_to_missing_leader(text, self.app.workspace.run.cluster()) {
            self.wait_for_prerequisite(CommandPrerequisite::Leader);
            return palette::parse_line(text, &self.command_scope());
        }
        parse_result
    }

    /// Replaces the choices that the screen would make for the user with those of a script.
    fn apply_script_defaults(&self, action: Action, line: &CanonicalLine) -> Result<Action, String> {
        let is_in_task = self.app.workspace.view.assignment.is_some();
        match action {
            // The screen would prefer the selected server to the newest leader.
            Action::Propose { to, command } => {
                let proposal = Command::Propose { to, command };
                Ok(Action::Do(proposal))
            }
            // In a task, `submit` alone would spend a command on a value that the student never
            // chose.
            Action::ProposeNext if line.is_translated && is_in_task => {
                Err("`write x=1` sends a value, and `hand-in` saves your solution".to_owned())
            }
            // The screen would draw another seed.
            Action::Open(Opening::New(nodes, None)) => {
                let seed = self.app.workspace.run.cluster().seed;
                Ok(Action::Open(Opening::New(nodes, Some(seed))))
            }
            action => Ok(action),
        }
    }

    /// Returns everything that a line can refer to. As in a script, no server is selected, so a
    /// line that needs one falls back to the meaning of its key.
    pub(super) fn command_scope(&self) -> CommandScope<'_> {
        CommandScope {
            selected: None,
            ..self.app.workspace.command_scope()
        }
    }

    /// Executes a line. Returns an error if the application refuses it with an error toast.
    pub(super) fn execute_line(&mut self, parsed: &TypedLine) -> Result<(), LineError> {
        let opening_before = self.run_position().cluster_number;
        self.dispatch_line(parsed);

        // If a command was refused for lack of a leader, wait for an election and retry once.
        let is_cluster_command = parsed.verb.and_then(find_verb_by_name).is_some();
        let has_no_leader_error =
            self.app.workspace.view.toast.is_some() && self.app.workspace.toast_state.reports_missing_leader;
        if is_cluster_command && has_no_leader_error {
            let has_leader = self.wait_for_prerequisite(CommandPrerequisite::Leader);
            if has_leader {
                self.app.workspace.view.toast = None;
                self.dispatch_line(parsed);
            }
        }

        // A warning about a newly opened cluster is no refusal, so collect it before the check
        // below.
        let has_opened_cluster = self.run_position().cluster_number != opening_before;
        if has_opened_cluster {
            self.last_leader = None;
            self.finish_opening();
        }
        let refusal = self.app.workspace.view.toast.take_if(|toast| toast.is_error);

        self.refresh_and_collect_toasts();
        match refusal {
            Some(toast) => Err(LineError::new(
                &parsed.text,
                self.explain_refusal(&parsed.text, &toast.text),
            )),
            None => Ok(()),
        }
    }

    /// Refreshes the application after an action. The refresh can replace the action's toast, so
    /// toasts are collected both before and after it.
    pub(super) fn refresh_and_collect_toasts(&mut self) {
        self.collect_toasts();
        refresh::refresh_after_action(&mut self.app.workspace, &mut self.app.navigator.activity);
        self.collect_toasts();
    }

    /// Dispatches the action of a line, and records an accepted cluster command as pending.
    fn dispatch_line(&mut self, parsed: &TypedLine) {
        if let Action::Wait(wait) = &parsed.action {
            return self.run_wait_command(wait);
        }

        // Remember the state before the command.
        let cluster = self.app.workspace.run.cluster();
        let leader_before = cluster.leaders().first().map(|leader| leader.id);
        let position_before = self.run_position();
        let pending = self.pending_commands().unwrap_or(PendingCommands {
            first_index: self.app.workspace.run.commands().len(),
            had_leader: leader_before.is_some(),
            position: position_before,
        });

        // A cluster command lets time continue after a violation.
        let is_cluster_command = parsed.verb.and_then(find_verb_by_name).is_some();
        if is_cluster_command {
            self.app.workspace.run.go_on();
        }
        self.app.dispatch_typed_line(parsed.clone());

        // No frames follow that could play the step of a scene's note.
        slides::skip_to_end_of_scene_step(&mut self.app.workspace, &mut self.app.navigator.activity);

        let position = self.run_position();
        let has_advanced_same_cluster =
            position != position_before && position.cluster_number == position_before.cluster_number;
        if is_cluster_command && has_advanced_same_cluster {
            self.pending = Some(PendingCommands { position, ..pending });
            self.last_leader = leader_before.or(self.last_leader);
        }
    }

    /// Executes a line such as `wait 100ms` or `until a new leader`.
    fn run_wait_command(&mut self, wait: &WaitCommand) {
        self.pending = None;

        let end_time = self.find_wait_end_during_settling(wait);
        let cx = &mut self.app.workspace;
        match end_time {
            Some(time) => cx.show_notice(format!("This has happened already, at {time} s")),
            None => time::run_wait_command(cx, &mut self.app.navigator.activity, wait, self.last_leader),
        }
    }

    /// Returns the time at which the condition of an `until` line became true, if that happened
    /// while the cluster settled after the previous command.
    ///
    /// After `crash leader`, the election is over before the user can type `until a new leader`.
    fn find_wait_end_during_settling(&mut self, wait: &WaitCommand) -> Option<VirtualTime> {
        let WaitCommand::Until(condition) = wait else {
            return None;
        };
        let settling = self.last_settling?;

        let has_moved_since = settling.end != self.run_position();
        let waits_for_clock_time = awaited_clock_time(condition).is_some();
        if has_moved_since || waits_for_clock_time {
            return None;
        }
        let session = &mut self.app.workspace.run;
        session.find_end_of_earlier_wait(settling.start_line_count, wait, self.last_leader)
    }

    /// Lets time run until a command is possible, and returns true if it then is. No time passes if
    /// the prerequisite is known to be out of reach.
    fn wait_for_prerequisite(&mut self, prerequisite: CommandPrerequisite) -> bool {
        let wait = prerequisite.to_wait_command();
        if self.app.workspace.run.would_wait_time_out(&wait) {
            return false;
        }

        let pending = self.pending_commands();
        let cx = &mut self.app.workspace;
        let outcome = time::wait_and_autosave(cx, &mut self.app.navigator.activity, &wait, None);
        travel::announce_new_branch(cx);

        // Pending commands stay pending at the new position.
        let position = self.run_position();
        self.pending = pending.map(|pending| PendingCommands { position, ..pending });
        outcome == WaitOutcome::Met
    }

    /// Lets time run until the previous command has had its effect. At the prompt, tells the user
    /// why time has passed.
    fn complete_previous_command(&mut self) {
        let position_before = self.run_position();
        let awaits_elections = false;
        self.advance_cluster_and_report_stop(|runner| {
            runner.run_until_commands_take_effect(awaits_elections)
        });

        if self.run_position() != position_before && self.app.workspace.toast_state.is_at_prompt {
            self.app.workspace.show_notice(
                "As in a script, the earlier command was completed first. `wait 0ms` after it prevents that",
            );
            self.collect_toasts();
        }
    }

    /// Lets time run until the pending commands have had their effect, as the end of a script does.
    pub(super) fn complete_pending_commands(&mut self) {
        let Some(pending) = self.pending_commands() else {
            return;
        };

        // If the commands have removed a leader, the next election is part of their effect.
        let timed_commands = &self.app.workspace.run.commands()[pending.first_index..];
        let commands = timed_commands.iter().map(|timed| &timed.command);
        let includes_election = pending.had_leader && effect_includes_elections(commands);
        self.advance_cluster_and_report_stop(|runner| {
            runner.run_until_commands_take_effect(includes_election)
        });
    }

    /// True if commands have not had their effect yet, and no violation has stopped time.
    pub(super) fn has_unsettled_commands(&self) -> bool {
        self.pending_commands().is_some() && self.app.workspace.run.violation().is_none()
    }

    /// Lets time run until the cluster has settled.
    pub(super) fn run_until_settled(&mut self) {
        let follows_command = self.pending_commands().is_some();
        let start_line_count = self.app.workspace.run.world_mut().told();
        self.advance_cluster_and_report_stop(|runner| runner.run_until_settled(follows_command));

        // A later `until` line may wait for something that has happened in this period.
        self.last_settling = if follows_command {
            Some(SettlingPeriod {
                start_line_count,
                end: self.run_position(),
            })
        } else {
            None
        };
    }

    /// Lets `run_session` advance the cluster's time, and reports why it stopped. In manual mode,
    /// no time passes.
    fn advance_cluster_and_report_stop(
        &mut self,
        run_session: impl FnOnce(&mut TimeRunner<'_>) -> WaitOutcome,
    ) {
        self.pending = None;
        let cx = &mut self.app.workspace;
        if cx.run.is_manual() {
            return;
        }

        self.app.navigator.activity.stop_playback();
        let outcome = time::advance_session_with_guide(cx, &mut self.app.navigator.activity, run_session);
        cx.view.violation = cx.run.violation();

        travel::announce_new_branch(cx);
        if outcome == WaitOutcome::Stopped {
            cx.show_error("Time has stopped before the cluster has settled. `run` goes on");
        } else if cx.is_task_over() {
            time::announce_end_of_task(cx);
        }
        self.refresh_and_collect_toasts();
    }
}

/// Returns `crash 2` for `:crash 2 # comment`, and an empty string for a line without a command.
fn validate_and_extract_command(raw_line: &str) -> Result<String, String> {
    // Lines that end with CR alone arrive as one line, so a comment would hide all later commands.
    if raw_line.trim().contains('\r') {
        return Err("These lines end with CR alone. Save them with LF or CRLF".to_owned());
    }

    let command = strip_colon_and_comment(raw_line);
    if neutralised(&command) != command {
        return Err("This line has an invisible or control character. Delete it".to_owned());
    }
    Ok(command)
}

/// Returns the command to type, if a line is the name of a key whose command works at the prompt.
fn advise_if_key(text: &str) -> Option<String> {
    let command = find_command_for_key(text).filter(|command| !palette::needs_full_screen(command))?;
    Some(format!(
        "That is a key of the full screen. Here, type `{command}`"
    ))
}
