//! The one path from a key, a click or a typed line to its handler.
//!
//! 1. [`App::update`] is the entry for hosts. It clears the toast before the action, and refreshes
//!    the view after it.
//! 2. `dispatch` checks what the action needs, and calls one handler. The palette and the prompt
//!    pass it the action of their parsed line.
//! 3. A window or the mouse can return a [`FollowUp`], such as a save to open.

use raft_play_files::language::build_heal_all_commands;
use raft_play_files::save::Overwrite;
use raft_simulator::playground::Command;

use super::activity_handlers::{hand_in, lecture, recovery, refresh, sharing, slides, time};
use super::handlers::{
    commands, dialogs, exports, homework, links, log_cursor, messages, panes, quitting, refusal, travel,
};
use super::navigator::excursion;
use super::windows::input::{FollowUp, LineEdit, OverlayInput};
use super::windows::{command_palette, routing, search, why};
use super::{App, AppRequest, guards};
use crate::cluster::filter::Filter;
use crate::cluster::story::TimeDirection;
use crate::describe::faults::describe_fault_left_after_healing;
use crate::input::palette;
use crate::state::action::{Action, DialogKind, TypedLine};
use crate::state::opening::Opening;
use crate::state::overlay::Mode;
use crate::state::view::{Host, Pace};
use crate::workspace::autosave::LeaveReason;

impl App {
    /// Executes an action, and refreshes everything that depends on the cluster.
    pub fn update(&mut self, action: Action) {
        // These actions are not a response to the toast, so it stays.
        let keeps_toast = matches!(
            action,
            Action::Resize(_) | Action::Leave(_) | Action::Suspend | Action::Repaint
        );
        if keeps_toast {
            self.dispatch(action);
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
            self.dispatch(action);
        }

        refresh::refresh_after_action(&mut self.workspace, &mut self.navigator.activity);
        self.refresh_disk_records();
    }

    /// Calls the handler of an action, unless the state machine or the kind of cluster rules it out.
    /// An action that needs the past of an opened save is dropped if a short wait does not recover it.
    pub(super) fn dispatch(&mut self, action: Action) {
        let cx = &mut self.workspace;
        if let Some(refusal) = cx.view.servers.find_refusal(&action, cx.machine_vtable()) {
            return cx.show_error(refusal);
        }

        // If the user keeps working after a warning on quitting, they may have forgotten it.
        let is_deliberate_action = self.navigator.count_action_unless_passive(cx, &action);
        if is_deliberate_action && cx.autosave.refused_leave == Some(LeaveReason::Quitting) {
            cx.autosave.refused_leave = None;
        }

        let is_ready = guards::wait_for_recovery(cx, &mut self.navigator, &action);
        if !is_ready {
            return;
        }

        slides::watch_current_note(cx, &mut self.navigator.activity);
        let work_before = cx.run.user_action_count();
        if let Some(follow_up) = self.call_handler(action) {
            self.execute_follow_up(follow_up);
        }
        if self.workspace.run.user_action_count() > work_before {
            // An earlier warning about unsaved work does not cover the new work.
            self.workspace.autosave.refused_leave = None;
        }
    }

    /// Dispatches the action of a typed line. If a task refuses it, the error names the line's verb.
    pub(super) fn dispatch_typed_line(&mut self, line: TypedLine) {
        self.workspace.typed_verb = line.verb;
        self.dispatch(line.action);
        self.workspace.typed_verb = None;
    }

    /// Executes a line that comes from a key binding or from the web page, and explains its refusal.
    fn parse_and_dispatch_line(&mut self, text: &str) {
        match palette::parse_line(text, &self.workspace.command_scope()) {
            Ok(line) => self.dispatch_typed_line(line),
            Err(error) => self.workspace.show_error(error),
        }

        let cx = &mut self.workspace;
        if let Some(mut toast) = cx.view.toast.take_if(|toast| toast.is_error) {
            toast.text = refusal::explain_refused_line(cx, text, &toast.text);
            cx.view.toast = Some(toast);
        }
    }

    #[expect(clippy::too_many_lines, reason = "one line for each action")]
    fn call_handler(&mut self, action: Action) -> Option<FollowUp> {
        let cx = &mut self.workspace;
        let navigator = &mut self.navigator;

        match action {
            Action::ToggleRun => time::toggle_pause(cx, &navigator.activity),
            Action::Run => time::resume_time(cx, Pace::Running),
            Action::Pause => cx.pause(),
            Action::NextLine => time::go_to_next_line(cx, &mut navigator.activity),
            Action::PreviousLine => travel::go_to_previous_line(cx),
            Action::ToRow(direction) => self.step_by_row(direction),
            Action::Wait(wait) => {
                time::run_wait_command(cx, &mut navigator.activity, &wait, cx.view.last_leader);
            }
            Action::ToMark(direction) => travel::go_to_adjacent_mark(cx, direction),
            Action::Home => travel::go_to_beginning(cx),
            Action::End => travel::go_to_end(cx),
            Action::GoTo(time) => travel::go_to_time(cx, time),
            Action::GoToBookmark(name) => travel::go_to_bookmark(cx, &name),
            Action::Bookmark(name) => travel::add_bookmark(cx, &name),
            Action::Undo => navigator.undo_last_step(cx),
            Action::Redo if navigator.can_redo_edit(cx) => navigator.redo_edit(cx),
            Action::Redo => travel::redo_command(cx),
            Action::EndExcursion => excursion::end_excursion(navigator, cx),
            Action::Branch(name) => travel::switch_to_branch(cx, &name),
            Action::Compare(name) => travel::compare_with_branch(cx, &name, cx.run.cluster().now),
            Action::Slower => time::change_speed(cx, TimeDirection::Back),
            Action::Faster => time::change_speed(cx, TimeDirection::Forward),
            Action::SetSpeed(speed) => cx.view.speed = speed,
            Action::Pick(id) => panes::select_server(cx, id),
            Action::PickNeighbour(direction) => panes::select_adjacent_server(cx, direction),
            Action::PickLeader => panes::select_next_leader(cx),
            Action::FollowLeader => panes::follow_leader(cx),
            Action::Back => panes::handle_escape(cx),
            Action::OnSelected(verb) => commands::apply_server_verb(cx, verb),
            Action::Do(command) => {
                commands::execute_cluster_command(cx, command);
            }
            Action::DoAll(commands) => self.execute_commands_as_one_undo_step(commands),
            Action::EndFaults => self.end_all_faults(),
            Action::ProposeNext if homework::needs_chosen_value(cx) => {
                routing::open_overlay(cx, &mut self.input_histories, DialogKind::Propose);
            }
            Action::ProposeNext => commands::propose_next_value(cx),
            Action::ToggleWorkload => commands::toggle_workload(cx),
            Action::Propose { to, command } => {
                commands::propose(cx, to, &command);
            }
            Action::Words(text) => self.parse_and_dispatch_line(&text),
            Action::Ask(DialogKind::Point) => {
                self.reveal_last_entry();
                routing::open_overlay(&mut self.workspace, &mut self.input_histories, DialogKind::Point);
            }
            Action::Ask(DialogKind::Save) => {
                why::stay_at_explained_step(cx);
                routing::open_overlay(cx, &mut self.input_histories, DialogKind::Save);
            }
            Action::Ask(kind) => routing::open_overlay(cx, &mut self.input_histories, kind),
            Action::Why => why::explain_current_moment(cx),
            Action::WhyLine(line) => why::explain_story_line(cx, line),
            Action::WhyOf(subject) => why::explain_subject(cx, subject, None),
            Action::WhyChosen => why::explain_selection(cx),
            Action::Help(None) if cx.view.mode() == Mode::Course => {
                search::open_help(cx, Some(String::new()));
            }
            Action::Help(question) => search::open_help(cx, question),
            Action::TurnNotes(direction) => self.turn_notes(direction),
            Action::GoToSlide(address) => slides::go_to_slide(cx, &mut navigator.activity, address),
            Action::AddSlide(text) => lecture::add_slide(cx, &mut navigator.activity, &text),
            Action::DeleteSlide => lecture::delete_latest_slide(cx),
            Action::Learn(action) => navigator.handle_learn_action(cx, action),
            Action::EditLogs(edit) => navigator.edit_logs(cx, edit),
            Action::Possible(text) => navigator.answer_typed_question(cx, &text),
            Action::PossibleHere(outcome) => navigator.answer_possibility_at_cursor(cx, outcome),
            Action::ShowNotes(is_visible) => cx.view.notes.hidden = !is_visible,
            Action::Scroll(direction) => self.scroll_disk_or_logs(direction),
            Action::CycleZoom => panes::cycle_zoom(cx),
            Action::TogglePresenter => cx.view.presents = !cx.view.presents,
            Action::ToggleFields => cx.view.shows_fields = !cx.view.shows_fields,
            Action::Zoom(pane) => cx.view.zoom = pane,
            Action::Filter(text) => cx.run.story_mut().show_only(Filter::new(&text)),
            Action::OnMessage(verb) => messages::apply_message_verb(cx, verb),
            Action::ListOnly(id) => messages::toggle_message_server_filter(cx, id),
            Action::FoldMessages => messages::toggle_routine_messages(cx),
            Action::ToggleManual => messages::toggle_manual_mode(cx),
            Action::NextTab => self.show_next_tab(),
            Action::ShowTab(tab) => self.show_tab(tab),
            Action::MoveLink(direction) => links::move_link_selection(cx, direction),
            Action::MoveSlider(direction) => links::move_slider(cx, direction),
            Action::MoveLogCursor(reach) => {
                log_cursor::move_log_cursor(cx, reach);
                self.scroll_entry_into_view(self.workspace.view.log_cursor().flatten());
            }
            Action::OnLink(verb) => links::change_selected_link(cx, verb),
            Action::SetTheme(theme) => cx.view.theme = theme,
            Action::SetMotion(motion) => cx.view.motion = motion,
            Action::Save(name) => {
                why::stay_at_explained_step(cx);
                lecture::save_cluster_or_lecture(cx, &navigator.activity, &name, Overwrite::Ask);
            }
            Action::Open(Opening::Logs(state, None)) => navigator.open_typed_logs(cx, state),
            Action::Open(opening) => navigator.open_or_show_error(cx, opening),
            Action::Reseed(seed) => navigator.restart_with_seed(cx, seed),
            Action::Figure2(is_plain) => navigator.restart_as_figure_2_or_full_raft(cx, is_plain),
            Action::Report => cx.show_error("Only a script and the prompt of --repl print JSON"),
            Action::Script(name) => exports::export_script(cx, &name),
            Action::Share(file) => {
                why::stay_at_explained_step(cx);
                let address = navigator.find_address_of_included(cx);
                sharing::export_share_code(cx, &navigator.activity, address, file.as_deref());
            }
            Action::Lamport { file, stretch } => exports::export_lamport_diagram(cx, &file, stretch),
            Action::Record { .. } | Action::Export(_)
                if let Err(message) = navigator.activity.check_slide_exportable(&cx.view) =>
            {
                cx.show_error(message);
            }
            Action::Record { file, stretch, steps } => {
                let slide = navigator.activity.shown_slide(&cx.view);
                exports::export_animation(cx, &file, stretch, steps, slide);
            }
            Action::Grade => homework::grade_task(cx),
            Action::Answer(question, text) => navigator.answer_question(cx, question, &text),
            Action::EditAnswer(question) => command_palette::edit_answer(cx, question),
            Action::Student(name) => navigator.restart_task_for_student(cx, name),
            Action::HandIn => hand_in::hand_in_solution(cx, &mut navigator.activity),
            Action::Export(name) => self.export_screenshot(&name),
            Action::Confirm => return self.pass_input_to_window(OverlayInput::Confirm),
            Action::Choose(direction) => {
                return self.pass_input_to_window(OverlayInput::MoveSelection(direction));
            }
            Action::Complete => command_palette::complete_palette_line(cx),
            Action::Edit(request) => {
                return self.pass_input_to_window(OverlayInput::EditLine(LineEdit::Key(request)));
            }
            Action::Paste(text) => {
                return self.pass_input_to_window(OverlayInput::EditLine(LineEdit::Paste(&text)));
            }
            Action::MoveIntoGroup(id) => dialogs::move_server_into_partition_group(cx, id),
            Action::NewGroup => dialogs::add_partition_group(cx),
            Action::LinkTo(id) => dialogs::confirm_link_prompt(cx, id),
            Action::Press(place) => return self.handle_mouse_press(place),
            Action::Drag(place) => self.handle_mouse_drag(place),
            Action::Release(place) => self.handle_mouse_release(place),
            Action::Wheel(place, direction) => return self.handle_mouse_wheel(place, direction),
            Action::Unbound(key) => panes::explain_unbound_key(cx, &key),
            Action::Resize(size) => cx.size = size,
            Action::Leave(_) | Action::Suspend if cx.view.host == Host::Page => {
                cx.show_error("Close the page to leave.");
            }
            Action::Leave(exit) => quitting::save_and_quit_or_warn(cx, exit),
            Action::Suspend => quitting::save_and_suspend(cx),
            Action::Repaint => cx.host_output.request = Some(AppRequest::Repaint),
        }
        None
    }

    /// Does what a window or the mouse has asked for.
    fn execute_follow_up(&mut self, follow_up: FollowUp) {
        let cx = &mut self.workspace;
        match follow_up {
            FollowUp::Dispatch(action) => self.dispatch(action),
            FollowUp::RunLine(line, closed_palette) => {
                self.dispatch_typed_line(line);
                command_palette::report_line_result(&mut self.workspace, *closed_palette);
            }
            FollowUp::Open(opening) => self.navigator.open_or_show_error(cx, opening),
            FollowUp::VisitSearchResult(line) => self.visit_search_result(line),
            FollowUp::Save(name, overwrite) => {
                lecture::save_cluster_or_lecture(cx, &self.navigator.activity, &name, overwrite);
            }
        }
    }

    /// Opens a search result by executing its command line.
    pub(super) fn visit_search_result(&mut self, command_line: String) {
        let visit = self.navigator.begin_search_visit(&mut self.workspace);
        self.dispatch(Action::Words(command_line));
        self.navigator.finish_search_visit(&mut self.workspace, visit);
    }

    /// Moves by one row of the Story, or by one outcome if an explanation is open.
    fn step_by_row(&mut self, direction: TimeDirection) {
        let cx = &mut self.workspace;
        if cx.view.mode() == Mode::Why {
            return why::explain_adjacent_outcome(cx, direction);
        }

        let has_jumped = travel::go_to_adjacent_row(cx, direction);
        if has_jumped {
            // `Action::ToRow` is passive, because it otherwise dispatches an action that counts.
            self.navigator.action_count += 1;
            return;
        }

        // The next row is not known before it has happened, so time runs to the next event.
        let single_step = match direction {
            TimeDirection::Back => Action::PreviousLine,
            TimeDirection::Forward => Action::NextLine,
        };
        self.dispatch(single_step);
    }

    /// Executes `heal all`, and tells the user about a fault that it does not end.
    fn end_all_faults(&mut self) {
        let cx = &mut self.workspace;
        let commands = build_heal_all_commands(cx.run.cluster(), cx.run.disk_overrides());
        let colon = cx.toast_state.command_prefix();
        if let Some(notice) = describe_fault_left_after_healing(cx.run.cluster(), colon) {
            cx.show_notice(notice);
        } else if commands.is_empty() {
            cx.show_notice("No fault is on");
        }
        self.execute_commands_as_one_undo_step(commands);
    }

    /// Executes the commands of one typed line at the same moment, as a single undo step.
    /// Executes none if the task refuses any, and stops at the first that the cluster refuses.
    fn execute_commands_as_one_undo_step(&mut self, commands: Vec<Command>) {
        // Commands in the past of an opened save count towards the task's limit.
        let cx = &mut self.workspace;
        let is_past_recovered = recovery::try_finish_recovery(cx, &mut self.navigator.activity);
        if !is_past_recovered {
            return;
        }
        let is_permitted = commands::check_task_permits_or_show_error(cx, &commands);
        if !is_permitted {
            return;
        }

        let count_before = cx.run.commands().len();
        for command in commands {
            let count = self.workspace.run.commands().len();
            self.dispatch(Action::Do(command));

            // The session records only the commands that the cluster accepts.
            let is_accepted = self.workspace.run.commands().len() > count;
            if !is_accepted {
                break;
            }
        }
        self.workspace.run.join_commands_for_undo(count_before);
    }
}
