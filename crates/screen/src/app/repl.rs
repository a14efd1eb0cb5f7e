//! The playground at a prompt: each typed line gets a printed answer.
//!
//! Time stands still between lines. After a command, it runs until the cluster has settled, unless
//! the user has paused it.

mod printed;
mod script_view;
mod topic;

use std::time::Duration;

use raft_play_files::language::format_redirected_request;
use raft_play_files::save::Overwrite;
use raft_simulator::playground::{Command, ServerNames, Simulation};

use self::printed::PrintedSoFar;
pub use self::script_view::{ScriptView, ScriptViewReply};
use self::topic::{PrintedPane, ReplReplyKind, works_at_prompt};
use super::App;
use super::activity_handlers::{lecture, time};
use super::handlers::{saving, travel};
use super::line_runner::{LineError, LineRunner};
use crate::activity::UserActivity;
use crate::cluster::story::TimeDirection;
use crate::draw::plain::{PlainPrintout, help, panes, status, story};
use crate::input::palette;
use crate::state::action::{Action, TypedLine};
use crate::state::view::{Overlay, Pace, Tab};

/// A function that formats a cluster as one line of JSON.
pub type JsonReportFn = fn(&mut Simulation, &ServerNames) -> String;

/// The answer to a line.
#[derive(Debug, Default)]
pub struct ReplReply {
    /// The text for standard output.
    pub printout: PlainPrintout,
    /// Problems that are not the fault of the line.
    pub warnings: Vec<String>,
    /// The reason why the line was not executed.
    pub mistake: Option<LineError>,
}

/// A read-eval-print loop that drives an [`App`] with typed lines.
pub struct Repl<'a> {
    runner: LineRunner<'a>,
    format_json_report: JsonReportFn,
    /// True if time does not run by itself after a command.
    is_paused: bool,
    /// The output that has been collected for the next reply.
    reply: ReplReply,
    printed: PrintedSoFar,
    /// The existing save that the last line refused to overwrite. Repeating the line overwrites it.
    refused_save_name: Option<String>,
}

impl<'a> Repl<'a> {
    /// Creates the prompt. Nothing is printed before [`begin`](Self::begin).
    pub fn new(app: &'a mut App, is_paused: bool, format_json_report: JsonReportFn) -> Self {
        app.workspace.toast_state.is_at_prompt = true;
        app.workspace.is_laid_out_by_host = true;
        app.workspace.view.pace = Pace::Paused;

        let mut runner = LineRunner::new(app);
        runner.host_supports = works_at_prompt;
        Self {
            runner,
            format_json_report,
            is_paused,
            reply: ReplReply::default(),
            printed: PrintedSoFar::default(),
            refused_save_name: None,
        }
    }

    /// Returns the application.
    pub fn app(&mut self) -> &mut App {
        self.runner.app
    }

    /// Greets the user, and executes the lines of `--do` up to the first one that fails.
    pub fn begin(&mut self, startup_lines: &[String]) -> ReplReply {
        self.print_updates();

        let is_piped = std::mem::replace(&mut self.runner.app.workspace.toast_state.is_in_script, true);
        self.runner.is_running_startup_lines = true;
        let result = startup_lines.iter().try_for_each(|line| self.execute_line(line));
        self.runner.is_running_startup_lines = false;
        self.runner.app.workspace.toast_state.is_in_script = is_piped;

        if result.is_ok() {
            self.run_until_settled_if_needed(true);
        }
        self.finish_reply(result)
    }

    /// Executes a typed line, and returns the output to print.
    pub fn answer(&mut self, line: &str) -> ReplReply {
        let result = self.execute_line(line);
        self.finish_reply(result)
    }

    /// Sets whether the lines come from a pipe, and not from a person.
    #[cfg_attr(
        not(feature = "terminal"),
        expect(dead_code, reason = "only the terminal calls it")
    )]
    pub(crate) const fn set_piped(&mut self, is_piped: bool) {
        self.runner.app.workspace.toast_state.is_in_script = is_piped;
    }

    /// Sets the width of the terminal, for the next answer.
    #[cfg_attr(
        not(feature = "terminal"),
        expect(dead_code, reason = "only the terminal calls it")
    )]
    pub(crate) const fn set_columns(&mut self, columns: Option<u16>) {
        self.reply.printout.columns = columns;
    }

    /// Postpones the next automatic save, because more lines probably follow at once. Otherwise, a
    /// long piped script would spend its time on saves.
    #[cfg_attr(
        not(feature = "terminal"),
        expect(dead_code, reason = "only the terminal calls it")
    )]
    pub(crate) fn postpone_autosave(&mut self) {
        self.runner.app.workspace.autosave.saver.postpone_save();
    }

    /// Describes what a line would do, or returns `None` if that is obvious from the line itself.
    #[cfg_attr(
        not(feature = "terminal"),
        expect(dead_code, reason = "only the terminal calls it")
    )]
    pub(crate) fn preview_line(&self, line: &str) -> Option<String> {
        palette::preview_surprising_line(line, &self.runner.app.workspace.command_scope())
    }

    /// Ends a piped script: lets its last command take effect, and returns the remaining output.
    pub fn end(&mut self) -> ReplReply {
        self.runner.complete_pending_commands();
        self.finish_reply(Ok(()))
    }

    /// Advances the wall clock, so that automatic saves happen. Warnings come with the next reply.
    pub fn tick(&mut self, elapsed: Duration) {
        // Collect the toast before the tick, which could replace it, and any new one afterwards.
        self.runner.collect_toasts();
        self.runner.app.tick(elapsed);
        self.runner.collect_toasts();
    }

    /// Returns the completions of a partly typed line, e.g. `open last` for `open la`.
    pub fn complete_line(&self, partial_line: &str) -> Vec<String> {
        let app = &*self.runner.app;
        let Some((verb @ ("open" | "load"), name_prefix)) = partial_line.split_once(' ') else {
            return palette::list_prompt_completions(partial_line, &app.workspace.command_scope());
        };

        let matching_saves = app
            .saves()
            .into_iter()
            .filter(|save| save.name.starts_with(name_prefix));
        matching_saves
            .map(|save| format!("{verb} {}", save.name))
            .collect()
    }

    /// Pauses time, and takes all the output since the last reply, together with any error.
    fn finish_reply(&mut self, result: Result<(), LineError>) -> ReplReply {
        self.runner.app.workspace.pause();
        self.print_updates();

        ReplReply {
            mistake: result.err(),
            ..std::mem::take(&mut self.reply)
        }
    }

    /// Parses and executes a line, and adds its output to the reply.
    fn execute_line(&mut self, line: &str) -> Result<(), LineError> {
        let refused_save_name = self.refused_save_name.take();
        let Some(parsed) = self.runner.parse_line_and_await_prerequisites(line)? else {
            return Ok(());
        };

        // Listing the contents of the state machines is slow, so skip it if the reply needs none.
        let omits_contents = !self.may_need_machine_contents(&parsed.action);
        let session = &mut self.runner.app.workspace.run;
        session.set_omits_machine_contents(omits_contents);

        // During `--do`, let the earlier lines take effect before the cluster is printed or saved.
        let reply_kind = ReplReplyKind::from_action(&parsed.action);
        let reads_cluster = matches!(reply_kind, ReplReplyKind::Pane(_) | ReplReplyKind::Save(_));
        if self.runner.is_running_startup_lines && reads_cluster {
            self.run_until_settled_if_needed(true);
            self.print_updates();
        }

        match reply_kind {
            ReplReplyKind::Change => self.execute_change(&parsed)?,
            ReplReplyKind::TimeTravel => self.execute_time_travel(&parsed)?,
            ReplReplyKind::Pane(pane) => self.open_and_print_pane(&parsed, &pane)?,
            ReplReplyKind::Save(name) => {
                let is_repeated = refused_save_name.as_ref() == Some(&name);
                self.execute_save(&parsed, &name, is_repeated)?;
            }
            ReplReplyKind::Run => self.unpause_and_run_until_settled(),
            ReplReplyKind::Pause => {
                self.is_paused = true;
                self.print_text(
                    "Paused. `wait 100ms`, `until a leader` and `next` let time pass. `run` ends the pause",
                );
            }
            ReplReplyKind::NeedsScreen => {
                self.print_text(&format!(
                    "`{}` needs the full screen. For that, start without --repl",
                    parsed.text
                ));
            }
            ReplReplyKind::Incomplete => {
                let verb = parsed.verb.unwrap_or(&parsed.text);
                let problem = palette::format_missing_argument_error(verb, &self.runner.command_scope());
                return Err(LineError::new(&parsed.text, problem));
            }
        }
        Ok(())
    }

    /// True if the reply to a line can depend on the contents of the state machines.
    ///
    /// Only a plain cluster command in free play never does. Notes and goals can read the contents.
    fn may_need_machine_contents(&self, action: &Action) -> bool {
        let app = &*self.runner.app;
        let is_plain_free_play = matches!(app.navigator.activity, UserActivity::Free(_))
            && app.workspace.view.notes.steps.is_empty()
            && !app.workspace.machine_vtable().is_custom_machine();
        let is_cluster_command = matches!(action, Action::Do(_));
        !(is_plain_free_play && is_cluster_command)
    }

    fn print_text(&mut self, text: &str) {
        self.reply.printout.push_text(text);
    }

    /// Executes a line that changes the run or a file, and prints its effects.
    fn execute_change(&mut self, parsed: &TypedLine) -> Result<(), LineError> {
        // The closing remark describes the cluster as it is before the command.
        let feedback = palette::prepare_command_feedback(&parsed.text, &self.runner.command_scope());
        let closing_remark = feedback
            .on_success
            .or_else(|| self.format_old_leader_hint(parsed));
        let cluster_number_before = self.runner.run_position().cluster_number;
        let command_count_before = self.runner.app.workspace.run.commands().len();

        // A task may forbid the command that the advice names.
        let is_in_task = self.runner.app.workspace.view.assignment.is_some();
        self.runner
            .execute_line(parsed)
            .map_err(|error| match feedback.on_refusal {
                Some(advice) if !is_in_task => {
                    LineError::new(&parsed.text, format!("{}. {advice}", error.problem))
                }
                Some(_) | None => self.add_server_suggestion_to_error(parsed, error),
            })?;

        // A note would play over many frames. Turning a second time skips to its end.
        let turns_notes = matches!(parsed.action, Action::TurnNotes(_));
        if turns_notes && self.runner.app.workspace.view.pace == Pace::Running {
            self.runner.app.turn_notes(TimeDirection::Forward);
            self.runner.refresh_and_collect_toasts();
        }
        self.runner.app.workspace.view.pace = Pace::Paused;

        let has_opened_cluster = self.runner.run_position().cluster_number != cluster_number_before;
        if has_opened_cluster {
            self.print_updates();
        }

        // Time does not run by itself until all lines of `--do` are executed.
        if self.runner.is_running_startup_lines {
            return Ok(());
        }

        // The outcome alone would say too little about a single step, so print each of its events.
        if !has_opened_cluster && self.has_single_stepped(command_count_before) {
            self.printed.print_step(
                &self.runner.app.workspace.current_frame(),
                &mut self.reply.printout,
            );
        }

        self.run_until_settled_if_needed(has_opened_cluster);
        if matches!(parsed.action, Action::Wait(_)) {
            self.print_current_situation();
        }
        self.print_updates();
        self.print_and_close_pane(&PrintedPane::Window);

        // Always print something, unless the host will respond to the line, e.g. by exiting.
        if self.reply.printout.is_empty() && !self.runner.app.has_request() {
            self.print_current_situation();
        }
        if let Some(remark) = closing_remark {
            self.print_text(&remark);
        }
        Ok(())
    }

    /// True if the latest line gave a command that counts as a single step: any command in manual
    /// mode, or a command that triggers one event while time is paused.
    fn has_single_stepped(&self, command_count_before: usize) -> bool {
        let session = &self.runner.app.workspace.run;
        let mut new_commands = session.commands().iter().skip(command_count_before);
        let Some(last_command) = new_commands.next_back() else {
            return false;
        };

        let triggers_one_event = matches!(
            last_command.command,
            Command::Deliver(_)
                | Command::FireTimer(_)
                | Command::FinishWrite(_)
                | Command::FinishSnapshot(_)
                | Command::GossipNow(_)
        );
        session.is_manual() || (self.is_paused && triggers_one_event)
    }

    /// If a client request has failed for lack of a leader, adds a line to the error that sends the
    /// request to a running server. Other errors are returned unchanged.
    ///
    /// A request that finds no leader ends a piped script. A request that names a server does not,
    /// because only that server refuses it.
    fn add_server_suggestion_to_error(&self, parsed: &TypedLine, error: LineError) -> LineError {
        let scope = self.runner.command_scope();
        if self.runner.app.workspace.toast_state.reports_missing_leader
            && let Action::Do(request) = &parsed.action
            && let Some(server) = scope.cluster.nodes.iter().find(|node| node.is_up())
            && let Some(suggested_line) =
                format_redirected_request(request, server.id, &scope.parse_context())
        {
            let problem = error.problem.trim_end_matches('.');
            let server_name = scope.names.of(server.id);
            return LineError::new(
                &parsed.text,
                format!("{problem}. `{suggested_line}` asks {server_name} anyway"),
            );
        }
        error
    }

    /// Says how to send a write to the old leader, if two servers think that they lead. A write
    /// goes to the newest leader by default, but the user may want to see it fail at the old one.
    ///
    /// Returns e.g. ``That went to the newest leader. `write 1 x=1` asks S1``.
    fn format_old_leader_hint(&self, parsed: &TypedLine) -> Option<String> {
        let Action::Do(request @ Command::Propose { to: None, command }) = &parsed.action else {
            return None;
        };

        // The leaders are sorted newest first.
        let scope = self.runner.command_scope();
        let old_leader = scope.cluster.leaders().get(1)?.id;
        let mut line = format!(
            "write {} {command}",
            scope.parse_context().format_node_argument(old_leader)
        );
        // The text may need the quotes in which it was typed.
        if palette::parse_line(&line, &scope).is_err() {
            line = format_redirected_request(request, old_leader, &scope.parse_context())?;
        }
        Some(format!(
            "That went to the newest leader. `{line}` asks {}",
            scope.names.of(old_leader)
        ))
    }

    /// Lets time run after a command, or so that a new cluster elects a leader, unless the user has
    /// paused it. A scene, a save or typed logs that were just opened stay as they are.
    fn run_until_settled_if_needed(&mut self, has_opened_cluster: bool) {
        if self.is_paused {
            return;
        }

        let cx = &self.runner.app.workspace;
        let (_, _, branch_end) = cx.run.position_and_branch_end();
        let is_new_cluster = branch_end.at.nanos() == 0
            && cx.view.notes.steps.is_empty()
            && !cx.current_frame().is_about_logs();
        let needs_first_election = has_opened_cluster && is_new_cluster;

        if self.runner.has_unsettled_commands() || needs_first_election {
            self.runner.run_until_settled();
        }
    }

    /// Ends the pause, and lets time run until the cluster has settled.
    fn unpause_and_run_until_settled(&mut self) {
        self.is_paused = false;

        // If time can't run, the action shows the reason and leaves the view paused.
        self.runner.app.dispatch(Action::Run);
        if self.runner.app.workspace.view.pace == Pace::Paused {
            return;
        }

        // The prompt has no frames, so the runner advances the time instead of the view.
        self.runner.app.workspace.view.pace = Pace::Paused;
        self.runner.run_until_settled();
        self.print_current_situation();
    }

    /// Executes a line that goes to another moment, and prints the event or the situation there.
    fn execute_time_travel(&mut self, parsed: &TypedLine) -> Result<(), LineError> {
        self.print_updates();
        let story_line_before = self.runner.app.workspace.run.here();
        let was_mirrored = self.runner.app.workspace.run.is_mirrored_to_data_folder();

        self.runner.execute_line(parsed)?;
        self.finish_running_to_next_event();

        let app = &mut *self.runner.app;
        let has_stopped_mirroring = was_mirrored && !app.workspace.run.is_mirrored_to_data_folder();
        if app.navigator.is_in_data_folder && has_stopped_mirroring {
            app.workspace
                .show_notice("Your data folder keeps the later state, until you give a command here");
        }

        // Don't print the rows of the Story that were jumped over.
        let input = self.runner.app.workspace.current_frame();
        self.printed.mark_story_as_printed(&input);

        let steps_to_event = matches!(
            parsed.action,
            Action::ToRow(_) | Action::NextLine | Action::PreviousLine | Action::ToMark(_)
        );
        if steps_to_event
            && let Some(story_line) = self.runner.app.workspace.run.here()
            && Some(story_line) != story_line_before
        {
            story::print_event(&input, story_line, &mut self.reply.printout);
        } else {
            self.print_updates();
            self.print_current_situation();
        }
        Ok(())
    }

    /// Finishes any search for the next event, which the full screen would spread over many frames,
    /// and pauses. Gives up if the search takes too long, or if the user cancels it.
    fn finish_running_to_next_event(&mut self) {
        let cx = &mut self.runner.app.workspace;
        let activity = &mut self.runner.app.navigator.activity;
        let mut has_time_left = cx.run.start_wait_timer();
        while cx.view.pace == Pace::ToNextLine && has_time_left() {
            let tick_outcome = time::finish_line_with_guide(cx, activity);
            time::handle_tick_result(cx, activity, tick_outcome);
            travel::announce_new_branch(cx);
        }

        cx.view.pace = Pace::Paused;
        self.runner.refresh_and_collect_toasts();
    }

    /// Saves the cluster, and waits until the file is written.
    ///
    /// An existing file is only overwritten if it is this cluster's save, or if `is_repeated` says
    /// that the user has repeated a refused line.
    fn execute_save(&mut self, parsed: &TypedLine, name: &str, is_repeated: bool) -> Result<(), LineError> {
        let cx = &mut self.runner.app.workspace;
        let may_overwrite = is_repeated || saving::is_unmodified_named_save(cx, name);
        let overwrite = if may_overwrite {
            Overwrite::Replace
        } else {
            Overwrite::Ask
        };
        lecture::save_cluster_or_lecture(cx, &self.runner.app.navigator.activity, name, overwrite);
        saving::wait_for_background_save(cx, Duration::MAX);

        // The prompt can't show the dialog that asks whether to overwrite, so report an error.
        if let Some(Overlay::Save(dialog)) = cx.view.overlay.take()
            && let Some(path) = dialog.overwrite
        {
            self.refused_save_name = Some(name.to_owned());
            cx.show_error(format!(
                "{path} exists. Choose another name, or delete it. At a terminal, you can repeat the line"
            ));
        }

        let error_toast = cx.view.toast.take_if(|toast| toast.is_error);
        self.runner.collect_toasts();
        match error_toast {
            Some(toast) => Err(LineError::new(&parsed.text, toast.text)),
            None => Ok(()),
        }
    }

    /// Executes a line that opens a pane or a window, and prints it.
    fn open_and_print_pane(&mut self, parsed: &TypedLine, pane: &PrintedPane) -> Result<(), LineError> {
        let position_before = self.runner.run_position();

        // The JSON report has no pane on the full screen, so there is nothing to open.
        if *pane != PrintedPane::Json {
            self.runner.execute_line(parsed)?;
        }

        // The answer to `possible` begins a branch, whose first rows belong to its notes.
        if self.runner.run_position() != position_before {
            self.printed
                .mark_story_as_printed(&self.runner.app.workspace.current_frame());
        }

        self.print_and_close_pane(pane);
        Ok(())
    }

    /// Prints a pane, and closes it again.
    fn print_and_close_pane(&mut self, pane: &PrintedPane) {
        let app = &mut *self.runner.app;
        let out = &mut self.reply.printout;
        match pane {
            PrintedPane::Json => {
                let names = app.workspace.server_names().clone();
                if let Some(world) = app.workspace.run.world_mut().as_simulated() {
                    out.push_verbatim((self.format_json_report)(world.world_mut(), &names));
                }
            }
            PrintedPane::Status => {
                story::print_current_situation(&app.workspace.current_frame(), out);
                status::print_cluster_status(&app.frame_input(), out);
            }
            PrintedPane::Story => story::print_whole_story(&app.workspace.current_frame(), out),
            PrintedPane::Tab(tab) => {
                if *tab == Tab::Disk {
                    let cx = &mut app.workspace;
                    cx.run.read_disk(cx.view.selected(cx.run.cluster()));
                }
                panes::print_inspector_tab(*tab, &app.frame_input(), out);
            }
            PrintedPane::Note if panes::format_current_note(&app.frame_input()).is_empty() => {
                out.push_text("No note is shown");
            }
            PrintedPane::Note => self.printed.print_note(&app.frame_input(), out),
            PrintedPane::Help(search) => {
                help::print_help(search.as_deref(), &app.workspace.command_scope(), out);
                if search.is_none() && app.workspace.view.assignment.is_some() {
                    out.push_text(help::TASK_HELP);
                }
            }
            PrintedPane::Window => panes::print_open_overlay(&app.frame_input(), out),
        }

        // Reset the view, so that the pane does not affect the output of later lines.
        app.workspace.view.overlay = None;
        app.workspace.view.zoom = None;
        app.workspace.view.tab = Tab::Node;
        app.workspace.view.shows_fields = false;
        app.workspace.close_outdated_explanation();
        if *pane == PrintedPane::Story {
            app.workspace.run.story_mut().show_only(None);
        }
    }

    /// Prints everything that is new since the last call: Story rows, messages, notes and goals.
    fn print_updates(&mut self) {
        self.runner.collect_toasts();
        let frame = self.runner.app.frame_input();
        let out = &mut self.reply.printout;

        self.printed
            .print_story_updates(&frame, self.runner.run_position().cluster_number, out);
        for toast in self.runner.toasts.drain(..) {
            if toast.is_error {
                self.reply.warnings.push(toast.text);
            } else {
                out.push_text(&toast.text);
            }
        }
        self.printed.print_new_violation_note_and_task(&frame, out);
    }

    /// Prints the time and the situation, after the rows that have led to it.
    fn print_current_situation(&mut self) {
        let frame = self.runner.app.frame_input();
        self.printed.print_story_updates(
            &frame,
            self.runner.run_position().cluster_number,
            &mut self.reply.printout,
        );
        story::print_current_situation(&frame, &mut self.reply.printout);
    }
}
