//! Dispatches actions and typed commands.
//!
//! An action passes through three functions:
//!
//! 1. [`App::update`] is the entry for hosts. It clears the toast before the action, and refreshes the view
//!    after it.
//! 2. `dispatch_if_supported` refuses what this cluster can't do. An action that causes another one, such as
//!    a typed line, calls it directly.
//! 3. `dispatch_action` calls the handler of the action.
//!
//! A typed line is parsed into a [`PaletteIntent`], because `Action` is released and can't grow.
//! The prompt passes that to `dispatch_intent`. The palette must return an action instead. For
//! `:crash 2` that is `Action::Do`. A line without an action, such as `:crash 2,3`, becomes
//! `Action::Words`, which `run_typed_line` parses again for `dispatch_intent`.

use raft_play_files::__private::language::build_heal_all_commands;
use raft_simulator::playground::Command;

use super::windows::input::{FollowUp, LineEdit, OverlayInput};
use super::{App, AppRequest};
use crate::activity::UserActivity;
use crate::app::activity_handlers::lecture;
use crate::app::activity_handlers::recovery;
use crate::app::activity_handlers::refresh;
use crate::app::activity_handlers::sharing;
use crate::app::activity_handlers::slides;
use crate::app::activity_handlers::time;
use crate::app::handlers::commands;
use crate::app::handlers::exports;
use crate::app::handlers::homework;
use crate::app::handlers::links;
use crate::app::handlers::log_cursor;
use crate::app::handlers::messages;
use crate::app::handlers::panes;
use crate::app::handlers::prompts;
use crate::app::handlers::quitting;
use crate::app::handlers::travel;
use crate::app::windows::command_palette;
use crate::app::windows::why;
use crate::cluster::filter::Filter;
use crate::cluster::session::Playable;
use crate::cluster::speed;
use crate::cluster::story::Step;
use crate::describe::faults::describe_fault_left_after_healing;
use crate::input::palette;
use crate::state::action::{Action, Question};
use crate::state::intent::PaletteIntent;
use crate::state::opening::Opening;
use crate::state::overlay::Mode;
use crate::state::servers::{ONLY_KEY_VALUE, Servers, needs_key_value_store};
use crate::state::view::{Host, Pace};
use crate::store::host::Overwrite;
use crate::workspace::autosave::LeaveReason;

impl<W: Playable> App<W> {
    /// Executes an action, and refreshes everything that depends on the cluster.
    pub fn update(&mut self, action: Action) {
        // These actions are not a response to the toast, so it stays.
        let keeps_toast = matches!(
            action,
            Action::Resize(_) | Action::Leave(_) | Action::Suspend | Action::Repaint
        );
        if keeps_toast {
            self.dispatch_if_supported(action);
            self.refresh_disk_records();
            return;
        }

        let toast = self.workspace.view.toast.take();
        let is_escape = action == Action::Back;
        if is_escape {
            // `Esc` dismisses a warning about unsaved work, so the next attempt to leave warns
            // again.
            self.workspace.autosave.refused_leave = None;
        }

        // If an error is shown, `Esc` only closes it.
        let had_error = toast.is_some_and(|toast| toast.is_error);
        let only_closes_error = is_escape && had_error && self.workspace.view.overlay.is_none();
        if !only_closes_error {
            self.dispatch_if_supported(action);
        }

        refresh::refresh_after_action(&mut self.workspace, &mut self.navigator.activity);
        self.refresh_disk_records();
    }

    /// Dispatches an action, unless the state machine or the kind of cluster rules it out. Most
    /// actions also need the past of an opened save, and are dropped while that is still being
    /// recovered.
    pub(super) fn dispatch_if_supported(&mut self, action: Action) {
        if self.workspace.machine_vtable().is_custom_machine() && needs_key_value_store(&action) {
            return self.workspace.show_error(ONLY_KEY_VALUE);
        }
        if !self.workspace.view.servers.allow(&action) {
            return self.workspace.show_error(self.workspace.view.servers.refusal());
        }

        // If the user keeps working after a warning on quitting, they may have forgotten it.
        let is_deliberate_action = self
            .navigator
            .count_action_unless_passive(&self.workspace, &action);
        if is_deliberate_action && self.workspace.autosave.refused_leave == Some(LeaveReason::Quitting) {
            self.workspace.autosave.refused_leave = None;
        }

        let is_ready = self.wait_for_recovery_before_action(&action);
        if !is_ready {
            return;
        }

        slides::watch_current_note(&mut self.workspace, &mut self.navigator.activity);
        let work_before = self.workspace.session.user_action_count();
        if let Some(follow_up) = self.dispatch_action(action) {
            self.execute_follow_up(follow_up);
        }
        if self.workspace.session.user_action_count() > work_before {
            // An earlier warning about unsaved work does not cover the new work.
            self.workspace.autosave.refused_leave = None;
        }
    }

    /// Calls the handler of an action.
    #[expect(clippy::too_many_lines, reason = "one line for each action")]
    fn dispatch_action(&mut self, action: Action) -> Option<FollowUp> {
        match action {
            Action::ToggleRun => time::toggle_pause(&mut self.workspace, &self.navigator.activity),
            Action::Run => time::resume_time(&mut self.workspace, Pace::Running),
            Action::Pause => self.workspace.pause(),
            Action::NextLine => time::go_to_next_line(&mut self.workspace, &mut self.navigator.activity),
            Action::PreviousLine => travel::go_to_previous_line(&mut self.workspace),
            Action::ToMark(step) => travel::go_to_adjacent_mark(&mut self.workspace, step),
            Action::Home => travel::go_to_beginning(&mut self.workspace),
            Action::End => travel::go_to_end(&mut self.workspace),
            Action::GoTo(time) => travel::go_to_time(&mut self.workspace, time),
            Action::GoToBookmark(name) => travel::go_to_bookmark(&mut self.workspace, &name),
            Action::Bookmark(name) => travel::add_bookmark(&mut self.workspace, &name),
            Action::Undo if slides::can_return_to_left_run(&self.workspace, &self.navigator.activity) => {
                slides::return_to_left_run(&mut self.workspace, &mut self.navigator.activity)
            }
            Action::Undo
                if self
                    .navigator
                    .should_undo_return_to_previous_screen(&self.workspace) =>
            {
                self.navigator.return_to_previous_screen(&mut self.workspace)
            }
            Action::Undo if self.navigator.can_undo_answer(&self.workspace) => {
                self.navigator.undo_answer(&mut self.workspace)
            }
            Action::Undo => travel::undo_command(&mut self.workspace),
            Action::Redo if self.navigator.can_redo_edit(&self.workspace) => {
                self.navigator.redo_edit(&mut self.workspace)
            }
            Action::Redo => travel::redo_command(&mut self.workspace),
            Action::Branch(name) => travel::switch_to_branch(&mut self.workspace, &name),
            Action::Compare(name) => {
                let now = self.workspace.session.snapshot().now;
                travel::compare_with_branch(&mut self.workspace, &name, now);
            }
            Action::Slower => {
                let slower = speed::slower(
                    time::current_speed(&self.workspace),
                    self.workspace.session.snapshot(),
                );
                time::change_speed(&mut self.workspace, slower, "This is the slowest speed.");
            }
            Action::Faster => {
                let faster = speed::faster(
                    time::current_speed(&self.workspace),
                    self.workspace.session.snapshot(),
                );
                time::change_speed(&mut self.workspace, faster, "This is the fastest speed.");
            }
            Action::SetSpeed(speed) => time::set_speed(&mut self.workspace, speed),
            Action::Pick(id) => panes::select_server(&mut self.workspace, id),
            Action::PickNeighbour(step) => panes::select_adjacent_server(&mut self.workspace, step),
            Action::PickLeader => panes::select_next_leader(&mut self.workspace),
            Action::FollowLeader => panes::follow_leader(&mut self.workspace),
            Action::Back => panes::handle_escape(&mut self.workspace),
            Action::OnSelected(verb) => commands::apply_server_verb(&mut self.workspace, verb),
            Action::Do(command) => {
                commands::execute_cluster_command(&mut self.workspace, command);
            }
            Action::ProposeNext => commands::propose_next_value(&mut self.workspace),
            Action::ToggleWorkload => commands::toggle_workload(&mut self.workspace),
            Action::Propose { to, command } => {
                commands::propose(&mut self.workspace, to, &command);
            }
            Action::Words(line) => self.with_typed_verb(&line, |app| app.run_typed_line(&line)),
            Action::Ask(question) => {
                if question == Question::Point {
                    self.reveal_last_entry();
                }
                self.windows.open_overlay(&mut self.workspace, question);
            }
            Action::Why => self.windows.explain_current_moment(&mut self.workspace),
            Action::WhyLine(line) => self.windows.explain_story_line(&mut self.workspace, line),
            Action::WhyOf(subject) => why::explain_subject(&mut self.workspace, subject, None),
            Action::WhyChosen => why::explain_selection(&mut self.workspace),
            Action::Help if self.mode() == Mode::Course => {
                self.windows.open_help(&mut self.workspace, Some(String::new()))
            }
            Action::Help => self.windows.open_help(&mut self.workspace, None),
            Action::TurnNotes(step) => self.turn_notes(step),
            Action::Lecture(name) => self
                .navigator
                .open_or_show_error(&mut self.workspace, Opening::Lecture(name, (1, 1))),
            Action::Learn(action) => self.navigator.handle_learn_action(&mut self.workspace, action),
            Action::Logs(state) => self.navigator.open_typed_logs(&mut self.workspace, state),
            Action::EditLogs(edit) => self.navigator.edit_logs(&mut self.workspace, edit),
            Action::Possible(question) => self
                .navigator
                .answer_possibility_question(&mut self.workspace, question),
            Action::PossibleHere(outcome) => self
                .navigator
                .answer_possibility_at_cursor(&mut self.workspace, outcome),
            Action::ShowNotes(is_visible) => self.workspace.view.notes.hidden = !is_visible,
            Action::Scroll(step) => self.scroll_disk_or_logs(step),
            Action::CycleZoom => panes::cycle_zoom(&mut self.workspace),
            Action::TogglePresenter => self.workspace.view.presents = !self.workspace.view.presents,
            Action::ToggleFields => self.workspace.view.shows_fields = !self.workspace.view.shows_fields,
            Action::Zoom(pane) => self.workspace.view.zoom = pane,
            Action::Filter(text) => self.workspace.session.show_only(Filter::new(&text)),
            Action::OnMessage(verb) => messages::apply_message_verb(&mut self.workspace, verb),
            Action::ListOnly(id) => messages::toggle_message_server_filter(&mut self.workspace, id),
            Action::FoldMessages => messages::toggle_routine_messages(&mut self.workspace),
            Action::ToggleManual => messages::toggle_manual_mode(&mut self.workspace),
            Action::NextTab if !self.is_inspector_visible() => self.show_tab(self.workspace.view.tab),
            Action::NextTab => self.show_tab(self.workspace.view.tab.next(self.workspace.view.servers)),
            Action::ShowTab(tab) => self.show_tab(tab),
            Action::MoveLink(direction) => links::move_link_selection(&mut self.workspace, direction),
            Action::MoveSlider(step) => links::move_slider(&mut self.workspace, step),
            Action::MoveFinger(reach) => {
                log_cursor::move_log_cursor(&mut self.workspace, reach);
                self.scroll_entry_into_view(self.workspace.view.finger().flatten());
            }
            Action::OnLink(verb) => links::change_selected_link(&mut self.workspace, verb),
            Action::SetTheme(theme) => self.workspace.view.theme = theme,
            Action::SetMotion(motion) => self.workspace.view.motion = motion,
            Action::Save(name) => lecture::save_cluster_or_lecture(
                &mut self.workspace,
                &self.navigator.activity,
                &name,
                Overwrite::No,
            ),
            Action::Open(name) => self
                .navigator
                .open_or_show_error(&mut self.workspace, Opening::Name(name)),
            Action::NewCluster(nodes) => self
                .navigator
                .open_or_show_error(&mut self.workspace, Opening::New(Some(nodes), None)),
            Action::Script(name) => exports::export_script(&mut self.workspace, &name),
            Action::Share(file) => {
                sharing::export_share_code(&mut self.workspace, &self.navigator.activity, file.as_deref())
            }
            Action::Lamport { file, stretch } => {
                exports::export_lamport_diagram(&mut self.workspace, &file, stretch)
            }
            Action::Record { file, stretch, steps } => {
                let slide = self.navigator.activity.shown_slide(&self.workspace.view);
                exports::export_animation(&mut self.workspace, &file, stretch, steps, slide);
            }
            Action::Grade => homework::grade_task(&mut self.workspace),
            Action::Answer(question, text) => {
                self.windows.return_to_task_panel(&mut self.workspace);
                self.navigator
                    .answer_question(&mut self.workspace, question, &text);
            }
            Action::EditAnswer(question) => self.windows.edit_answer(&mut self.workspace, question),
            Action::Student(name) => self.navigator.restart_task_for_student(&mut self.workspace, name),
            Action::HandIn => homework::export_solution(&mut self.workspace),
            Action::Export(name) => self.export_screenshot(&name),
            Action::Confirm => return self.pass_input_to_window(OverlayInput::Confirm),
            Action::Choose(step) => return self.pass_input_to_window(OverlayInput::MoveSelection(step)),
            Action::Complete => command_palette::complete_palette_line(&mut self.workspace),
            Action::Edit(request) => {
                return self.pass_input_to_window(OverlayInput::EditLine(LineEdit::Key(request)));
            }
            Action::Paste(text) => {
                return self.pass_input_to_window(OverlayInput::EditLine(LineEdit::Paste(&text)));
            }
            Action::MoveIntoGroup(id) => prompts::move_server_into_partition_group(&mut self.workspace, id),
            Action::NewGroup => prompts::add_partition_group(&mut self.workspace),
            Action::LinkTo(id) => prompts::confirm_link_prompt(&mut self.workspace, id),
            Action::Press(place) => return self.handle_mouse_press(place),
            Action::Drag(place) => self.handle_mouse_drag(place),
            Action::Release(place) => self.handle_mouse_release(place),
            Action::Wheel(place, step) => return self.handle_mouse_wheel(place, step),
            Action::Unbound(key) => self.explain_unbound_key(&key),
            Action::Resize(size) => self.workspace.size = size,
            Action::Leave(_) | Action::Suspend if self.workspace.view.host == Host::Page => {
                self.workspace.show_error("Close the page to leave.");
            }
            Action::Leave(exit) => quitting::save_and_quit_or_warn(&mut self.workspace, exit),
            Action::Suspend => quitting::save_and_suspend(&mut self.workspace),
            Action::Repaint => self.workspace.host_output.request = Some(AppRequest::Repaint),
        }
        None
    }

    /// Does what a window or the mouse has asked for.
    fn execute_follow_up(&mut self, follow_up: FollowUp) {
        match follow_up {
            FollowUp::Dispatch(action) => self.dispatch_if_supported(action),
            FollowUp::RunLine(action, closed_palette) => {
                let palette = &closed_palette.palette;
                let selected_candidate = palette.selected.and_then(|row| palette.candidates.get(row));
                let line = selected_candidate.map_or(palette.input.value(), |candidate| &candidate.words);
                self.with_typed_verb(line, |app| app.dispatch_if_supported(action));
                command_palette::report_line_result(&mut self.workspace, *closed_palette);
            }
            FollowUp::Open(opening) => self.navigator.open_or_show_error(&mut self.workspace, opening),
            FollowUp::VisitSearchResult(line) => self.visit_search_result(line),
            FollowUp::Save(name, overwrite) => {
                lecture::save_cluster_or_lecture(
                    &mut self.workspace,
                    &self.navigator.activity,
                    &name,
                    overwrite,
                );
            }
        }
    }

    /// Parses the line of an [`Action::Words`], and dispatches its intent.
    fn run_typed_line(&mut self, line: &str) {
        match palette::parse_intent(line, &self.workspace.command_scope()) {
            Ok(intent) => self.dispatch_intent(intent),
            Err(error) => self.workspace.show_error(error),
        }
    }

    /// Calls the handler of a typed line, unless the kind of cluster rules it out.
    pub(super) fn dispatch_intent(&mut self, intent: PaletteIntent) {
        let needs_simulated_cluster = matches!(
            intent,
            PaletteIntent::Open(_)
                | PaletteIntent::Figure2(_)
                | PaletteIntent::Possible(_)
                | PaletteIntent::Wait(_)
                | PaletteIntent::Seed(_)
                | PaletteIntent::Note(_)
        );
        if needs_simulated_cluster && self.workspace.view.servers != Servers::Simulated {
            return self.workspace.show_error(self.workspace.view.servers.refusal());
        }

        // These are about the whole run, so the past of an opened save must be recovered first.
        if matches!(
            intent,
            PaletteIntent::Wait(_) | PaletteIntent::Note(_) | PaletteIntent::Row(_) | PaletteIntent::Slide(_)
        ) {
            let is_past_recovered =
                recovery::try_finish_recovery(&mut self.workspace, &mut self.navigator.activity);
            if !is_past_recovered {
                return;
            }
        }

        slides::watch_current_note(&mut self.workspace, &mut self.navigator.activity);
        match intent {
            PaletteIntent::Action(action) => self.dispatch_if_supported(action),
            PaletteIntent::Help(question) => self.windows.open_help(&mut self.workspace, Some(question)),
            PaletteIntent::Each(commands) => self.execute_commands_as_one_undo_step(commands),
            PaletteIntent::EndFaults => self.end_all_faults(),
            PaletteIntent::Open(opening) => self.navigator.open_or_show_error(&mut self.workspace, opening),
            PaletteIntent::Figure2(is_plain) => self
                .navigator
                .restart_as_figure_2_or_full_raft(&mut self.workspace, is_plain),
            PaletteIntent::Wait(wait) => {
                let last_leader = self.workspace.view.last_leader;
                time::run_wait_command(
                    &mut self.workspace,
                    &mut self.navigator.activity,
                    &wait,
                    last_leader,
                );
            }
            PaletteIntent::Slide(address) => {
                slides::go_to_slide(&mut self.workspace, &mut self.navigator.activity, address)
            }
            PaletteIntent::Row(step) => self.step_by_row(step),
            PaletteIntent::Seed(seed) => self.navigator.restart_with_seed(&mut self.workspace, seed),
            PaletteIntent::Note(text) => lecture::add_or_delete_slide(
                &mut self.workspace,
                &mut self.navigator.activity,
                text.as_deref(),
            ),
            PaletteIntent::Possible(text) => self.navigator.answer_typed_question(&mut self.workspace, &text),
            PaletteIntent::Report => self
                .workspace
                .show_error("Only a script and the prompt of --repl print JSON"),
        }
    }

    /// Executes `heal all`, and tells the user about a fault that it does not end.
    fn end_all_faults(&mut self) {
        let commands = build_heal_all_commands(
            self.workspace.session.snapshot(),
            self.workspace.session.disk_overrides(),
        );
        let colon = self.workspace.toast_state.command_prefix();
        if let Some(notice) = describe_fault_left_after_healing(self.workspace.session.snapshot(), colon) {
            self.workspace.show_notice(notice);
        } else if commands.is_empty() {
            self.workspace.show_notice("No fault is on");
        }
        self.execute_commands_as_one_undo_step(commands);
    }

    /// Tells the user that a key has no function, and which key helps.
    fn explain_unbound_key(&mut self, key: &str) {
        if self.mode() == Mode::Course {
            self.workspace
                .show_notice(format!("{key} has no function here. ? gives a hint."));
        } else if self.workspace.view.overlay.is_some() {
            self.workspace
                .show_error(format!("{key} has no function here. Esc closes this."));
        } else {
            self.workspace.show_error(format!(
                "{key} has no function. ? lists all keys, : all commands."
            ));
        }
    }

    /// Moves by one row of the Story, or by one outcome if an explanation is open.
    fn step_by_row(&mut self, step: Step) {
        if self.mode() == Mode::Why {
            return self.windows.explain_adjacent_outcome(&mut self.workspace, step);
        }

        let has_jumped = travel::go_to_adjacent_row(&mut self.workspace, step);
        if has_jumped {
            // This jump is no `Action`, so `count_action_unless_passive` has not counted it.
            self.navigator.action_count += 1;
            return;
        }

        // The next row is not known before it has happened, so time runs to the next event.
        self.dispatch_if_supported(match step {
            Step::Back => Action::PreviousLine,
            Step::Forward => Action::NextLine,
        });
    }

    /// Executes the commands of one typed line at the same moment, as a single undo step.
    /// Executes none if the task refuses any, and stops at the first that the cluster refuses.
    pub(super) fn execute_commands_as_one_undo_step(&mut self, commands: Vec<Command>) {
        // Commands in the past of an opened save count towards the task's limit.
        let is_past_recovered =
            recovery::try_finish_recovery(&mut self.workspace, &mut self.navigator.activity);
        if !is_past_recovered {
            return;
        }
        let is_permitted = commands::check_task_permits_or_show_error(&mut self.workspace, &commands);
        if !is_permitted {
            return;
        }

        let count_before = self.workspace.session.commands().len();
        for (index, command) in commands.into_iter().enumerate() {
            self.dispatch_if_supported(Action::Do(command));

            // The session records only the commands that the cluster accepts.
            let is_accepted = self.workspace.session.commands().len() > count_before + index;
            if !is_accepted {
                break;
            }
            if index > 0 {
                self.workspace.session.join_last_command_for_undo();
            }
        }
    }

    /// Calls `execute` with `typed_verb` set to the verb of `line`, e.g. `crash` for `crash 2`.
    /// If the task refuses a command meanwhile, its error names the verb that the user typed.
    pub(super) fn with_typed_verb(&mut self, line: &str, execute: impl FnOnce(&mut Self)) {
        let canonical_line = palette::canonicalize_line_without_scope(line, "").ok();
        self.workspace.typed_verb = canonical_line.map(|line| line.name);
        execute(self);
        self.workspace.typed_verb = None;
    }

    /// Waits briefly for the recovery if `action` needs the past. Returns true if the action can be
    /// executed now. `Esc` cancels the recovery instead.
    fn wait_for_recovery_before_action(&mut self, action: &Action) -> bool {
        if self.workspace.recovery.is_none() {
            return true;
        }

        match action {
            // These actions don't need the past.
            Action::Resize(_)
            | Action::Leave(_)
            | Action::Suspend
            | Action::Repaint
            | Action::Pause
            | Action::Words(_)
            | Action::ShowNotes(_)
            | Action::Pick(_)
            | Action::NextTab => true,
            Action::TurnNotes(_) if matches!(self.navigator.activity, UserActivity::Task(_)) => true,
            Action::Undo
                if self
                    .navigator
                    .should_undo_return_to_previous_screen(&self.workspace) =>
            {
                true
            }

            Action::Back => {
                recovery::skip_recovery(&mut self.workspace, &mut self.navigator.activity);
                false
            }
            _ => recovery::try_finish_recovery(&mut self.workspace, &mut self.navigator.activity),
        }
    }

    /// Opens a search result by executing its command line.
    pub(super) fn visit_search_result(&mut self, command_line: String) {
        let visit = self.navigator.begin_search_visit(&mut self.workspace);
        self.dispatch_if_supported(Action::Words(command_line));
        self.navigator.finish_search_visit(&mut self.workspace, visit);
    }
}
