//! Opens and closes the overlays, and routes input to the open one.

use std::ops::ControlFlow;

use raft_consensus::types::NodeId;
use raft_play_files::lesson::CommandKind;
use raft_simulator::playground::Command;
use tui_input::Input;

use super::App;
use super::windows::input::{ClosedPalette, FollowUp, LineEdit, OverlayInput};
use crate::app::handlers::commands;
use crate::app::handlers::links;
use crate::app::handlers::log_cursor;
use crate::app::handlers::messages;
use crate::app::handlers::travel;
use crate::app::windows::why;
use crate::cluster::filter::Filter;
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
use crate::input::palette::{self, CommandFeedback, CommandScope, Entered};
use crate::state::action::{Action, Question};
use crate::state::prompt::{self, History};
use crate::state::search::SearchSession;
use crate::state::sliders::Slider;
use crate::state::view::{Overlay, Palette};

/// Returns an error if the input pastes too much text, or confirms several pasted lines in a prompt
/// that takes only one.
fn find_paste_error(
    overlay: &Overlay,
    search: Option<&SearchSession>,
    input: &OverlayInput<'_>,
) -> Option<String> {
    // In the help, the user types into its search, which begins empty.
    let typed_line = match (overlay, search) {
        (Overlay::Help(_), Some(search)) => &search.input,
        (Overlay::Help(_), None) => &Input::default(),
        _ => overlay.input()?,
    };

    if let OverlayInput::EditLine(LineEdit::Paste(text)) = input
        && !prompt::has_room_for_paste(typed_line, text)
    {
        return Some(format!(
            "Nothing is pasted, because a line has up to {} characters.",
            prompt::PASTE_LIMIT
        ));
    }

    // Some commands take several lines, and a search question can have them, too.
    let has_search_results = search.is_some_and(|search| !search.results.is_empty());
    let allows_several_lines = matches!(overlay, Overlay::Palette(_)) || has_search_results;
    let is_confirm = matches!(input, OverlayInput::Confirm);
    if is_confirm && !allows_several_lines && typed_line.value().contains(prompt::LINE_BREAK_MARK) {
        return Some(prompt::SEVERAL_LINES_ERROR.to_owned());
    }
    None
}

/// Handles `↑` or `↓` in the palette. The input history is above the list of candidates, so the
/// keys walk through it while no candidate is selected.
///
/// Returns true if the step was within the list, which leaves the typed line unchanged.
fn step_palette_history_or_selection(palette: &mut Palette, history: &mut History, step: Step) -> bool {
    if palette.selected.is_none() {
        let has_recalled_line = history.walk(step, &mut palette.input);
        if has_recalled_line {
            return false;
        }
    }
    palette::select(palette, step)
}

/// Appends a sentence to `text`, with exactly one full stop between them.
fn append_sentence(text: &mut String, sentence: &str) {
    let separator = if text.is_empty() { "" } else { ". " };
    *text = format!("{}{separator}{sentence}", text.trim_end_matches('.'));
}

impl<W: Playable> App<W> {
    /// Opens the prompt or the dialog for `question`, in place of any open overlay.
    pub(super) fn open_overlay(&mut self, question: Question) {
        let needs_links = matches!(
            question,
            Question::Partition | Question::Link { .. } | Question::Links
        );
        if needs_links && self.workspace.session.snapshot().nodes.len() < 2 {
            return self
                .workspace
                .show_error("There is only one server, so there is no link.");
        }

        let selected = self.workspace.view.selected(self.workspace.session.snapshot());
        let overlay = match question {
            Question::Palette(prefix) => Some(Overlay::Palette(palette::open_with_text(
                prefix,
                &self.workspace.command_scope(),
            ))),
            Question::Propose => Some(Overlay::Propose(Input::default())),
            Question::Filter => {
                let text = self.workspace.session.story().filter().map_or("", Filter::text);
                Some(Overlay::Filter(text.into()))
            }
            Question::Partition => selected
                .map(|id| prompt::partition_draft(self.workspace.session.snapshot(), id))
                .map(Overlay::Partition),
            Question::Link { one_way } => selected.map(|from| Overlay::Link { from, one_way }),
            Question::Messages => Some(messages::new_message_list(&self.workspace)),
            Question::Links => links::new_link_table(&self.workspace),
            Question::Sliders => Some(Overlay::Sliders(Slider::default())),
            Question::Point => {
                selected.map(|_| Overlay::Point(log_cursor::last_index_of_selected_server(&self.workspace)))
            }
            Question::Save => Some(Overlay::Save(self.windows.new_save_dialog(&self.workspace))),
            Question::Open => Some(Overlay::Open(
                self.windows.autosave_and_build_open_dialog(&mut self.workspace),
            )),
        };

        let previous = std::mem::replace(&mut self.workspace.view.overlay, overlay);
        self.windows.prepare_prompt(self.mode(), previous);
    }

    /// Proposes the text of the dialog, and closes it. After an error, it stays open.
    fn confirm_proposal(&mut self, text: String) {
        let mut proposal = Command::Propose {
            to: None,
            command: text,
        };
        if let Err(error) = self
            .workspace
            .command_scope()
            .correct_typed_request(&mut proposal)
        {
            return self.workspace.show_error(error);
        }
        let Command::Propose { to, command } = proposal else {
            unreachable!("a correction keeps the kind of a request");
        };

        let is_accepted = commands::propose(&mut self.workspace, to, &command);
        if is_accepted {
            self.workspace.view.overlay = None;
        }
    }

    /// Partitions the network as drafted, and closes the dialog. After an error, it stays open.
    fn confirm_partition(&mut self) {
        let Some(draft) = self.workspace.view.draft() else {
            return;
        };
        let command = match prompt::partition(draft) {
            Ok(command) => command,
            Err(error) => return self.workspace.show_error(error),
        };

        let is_accepted = commands::execute_cluster_command(&mut self.workspace, command);
        if is_accepted {
            self.workspace.view.overlay = None;
        }
    }

    /// Handles input for the open overlay. Overlays ignore input that they don't need.
    pub(super) fn handle_overlay_input(
        &mut self,
        input: OverlayInput<'_>,
        help_page_count: usize,
    ) -> Option<FollowUp> {
        let input = match input {
            OverlayInput::ClickRow(row) if self.is_selected_row(row) => OverlayInput::Confirm,
            input => input,
        };

        if let Some(overlay) = &self.workspace.view.overlay
            && let Some(error) =
                find_paste_error(overlay, self.windows.active_search(&self.workspace), &input)
        {
            self.workspace.show_error(error);
            return None;
        }

        // A search sees the input before the window that shows it.
        match self.windows.handle_search_input(&mut self.workspace, input) {
            ControlFlow::Continue(input) => self.route_overlay_input(input, help_page_count),
            ControlFlow::Break(follow_up) => follow_up,
        }
    }

    /// True if this row of the palette or of the list of saves is selected, so that a click on it
    /// confirms. A search has a selection of its own.
    fn is_selected_row(&self, row: usize) -> bool {
        match &self.workspace.view.overlay {
            Some(Overlay::Palette(palette)) => palette.selected == Some(row),
            Some(Overlay::Open(dialog)) => {
                self.windows.search.is_none() && row < dialog.rows.len() && row == dialog.chosen
            }
            _ => false,
        }
    }

    /// Updates the input history, and calls the open overlay's handler for the input.
    fn route_overlay_input(&mut self, input: OverlayInput<'_>, help_page_count: usize) -> Option<FollowUp> {
        let history = self
            .windows
            .input_histories
            .entry(self.workspace.view.mode())
            .or_default();
        let cluster = self.workspace.session.snapshot();
        let overlay = self.workspace.view.overlay.as_mut()?;

        match (&input, overlay.input()) {
            (OverlayInput::EditLine(_), _) => history.restart(),
            (OverlayInput::Confirm, Some(typed_line)) => history.remember(typed_line.value()),
            _ => {}
        }

        match (overlay, input) {
            (Overlay::Why(_) | Overlay::Because(_), OverlayInput::MoveSelection(step)) => {
                self.windows.explain_adjacent_step(&mut self.workspace, step)
            }
            (Overlay::Why(_) | Overlay::Because(_), OverlayInput::Confirm) => {
                why::go_to_explained_step(&mut self.workspace)
            }

            (Overlay::Help(page), OverlayInput::MoveSelection(step)) => {
                prompt::choose(page, help_page_count, step);
            }

            (Overlay::Palette(palette), OverlayInput::MoveSelection(step)) => {
                let is_within_list = step_palette_history_or_selection(palette, history, step);
                if !is_within_list {
                    self.with_palette(palette::refresh_candidates);
                }
            }
            (Overlay::Palette(palette), OverlayInput::EditLine(edit)) => {
                edit.apply_to(&mut palette.input);
                self.with_palette(palette::refresh_candidates);
            }
            (Overlay::Palette(palette), OverlayInput::ClickRow(row)) if row < palette.candidates.len() => {
                palette.selected = Some(row);
            }
            (Overlay::Palette(_), OverlayInput::Confirm) => return self.submit_palette_line(),

            (Overlay::Open(_), input) => {
                return self.windows.handle_open_dialog_input(&mut self.workspace, input);
            }

            (Overlay::Save(_), input) => {
                return self.windows.handle_save_dialog_input(&mut self.workspace, input);
            }

            (Overlay::Propose(typed_line), OverlayInput::EditLine(edit)) => edit.apply_to(typed_line),
            (
                Overlay::Propose(typed_line) | Overlay::Filter(typed_line),
                OverlayInput::MoveSelection(step),
            ) => {
                let has_recalled_line = history.walk(step, typed_line);
                if has_recalled_line {
                    self.apply_typed_filter();
                }
            }
            (Overlay::Propose(typed_line), OverlayInput::Confirm) => {
                let text = typed_line.value().to_owned();
                self.confirm_proposal(text);
            }

            (Overlay::Filter(typed_line), OverlayInput::EditLine(edit)) => {
                edit.apply_to(typed_line);
                self.apply_typed_filter();
            }
            (Overlay::Filter(_), OverlayInput::Confirm) => self.workspace.view.overlay = None,

            (Overlay::Partition(_), OverlayInput::Confirm) => self.confirm_partition(),
            (Overlay::Partition(_), OverlayInput::ClickServer(id)) => {
                self.move_server_into_partition_group(id);
            }

            (Overlay::Link { .. }, OverlayInput::ClickServer(id)) => self.confirm_link_prompt(id),

            (Overlay::Messages(list), OverlayInput::MoveSelection(step)) => list.step(cluster, step),
            (Overlay::Messages(_), OverlayInput::ClickServer(id)) => {
                messages::toggle_message_server_filter(&mut self.workspace, id)
            }
            (Overlay::Messages(_), OverlayInput::ClickRow(row)) => {
                messages::handle_message_click(&mut self.workspace, row)
            }

            (Overlay::Sliders(slider), OverlayInput::MoveSelection(step)) => {
                *slider = slider.neighbour(step);
            }

            (Overlay::Compare(_), OverlayInput::MoveSelection(step)) => {
                travel::step_comparison(&mut self.workspace, step)
            }
            (Overlay::Compare(_), OverlayInput::Confirm) => {
                travel::switch_to_compared_branch(&mut self.workspace)
            }

            (
                _,
                OverlayInput::MoveSelection(_)
                | OverlayInput::EditLine(_)
                | OverlayInput::ClickServer(_)
                | OverlayInput::ClickRow(_)
                | OverlayInput::Confirm,
            ) => {}
        }
        None
    }

    /// Filters the Story by the text in the filter prompt, if that prompt is open.
    fn apply_typed_filter(&mut self) {
        if let Some(Overlay::Filter(typed_line)) = &self.workspace.view.overlay {
            self.workspace.session.show_only(Filter::new(typed_line.value()));
            self.workspace.view.story_scroll = None;
        }
    }

    /// Completes the line in the palette with the highlighted candidate.
    pub(super) fn complete_palette_line(&mut self) {
        self.with_palette(palette::complete_typed_line);
    }

    /// Calls `change` on the open palette, and returns its result. Returns `None` if no palette is
    /// open.
    fn with_palette<T>(&mut self, change: impl FnOnce(&mut Palette, &CommandScope<'_>) -> T) -> Option<T> {
        // Take the palette out of the view meanwhile, because the scope borrows all of `self`.
        match self.workspace.view.overlay.take() {
            Some(Overlay::Palette(mut palette)) => {
                let result = change(&mut palette, &self.workspace.command_scope());
                self.add_answer_hints(&mut palette);
                self.workspace.view.overlay = Some(Overlay::Palette(palette));
                Some(result)
            }
            other_overlay => {
                self.workspace.view.overlay = other_overlay;
                None
            }
        }
    }

    /// Handles `Enter` in the palette: parses its line, closes it, and asks to execute the line.
    fn submit_palette_line(&mut self) -> Option<FollowUp> {
        let Entered::Run(action) = self.with_palette(palette::handle_enter)? else {
            return None;
        };
        let Some(Overlay::Palette(palette)) = self.workspace.view.overlay.take() else {
            return None;
        };

        let feedback = self.prepare_command_feedback(&palette);
        if matches!(action, Action::Export(_)) {
            self.restore_window_behind_palette();
        }
        Some(FollowUp::RunLine(
            action,
            Box::new(ClosedPalette { palette, feedback }),
        ))
    }

    /// Shows the feedback on the line that was executed, or opens the palette again if it was refused.
    pub(super) fn report_line_result(&mut self, closed_palette: ClosedPalette) {
        self.append_feedback_to_toast(closed_palette.feedback);
        self.reopen_palette_if_refused(closed_palette.palette);
    }

    /// Returns the sentences to show after the typed line has succeeded or was refused, e.g.
    /// `That was :crash 2` for a synonym. A candidate from the list gets none.
    fn prepare_command_feedback(&self, palette: &Palette) -> CommandFeedback {
        if palette.selected.is_some() {
            return CommandFeedback::default();
        }
        let mut feedback =
            palette::prepare_command_feedback(palette.input.value(), &self.workspace.command_scope());

        // The advice after a refusal is to crash a server and restart it, which a task may forbid.
        let can_follow_advice = self.workspace.view.permits(CommandKind::Crash)
            && self.workspace.view.permits(CommandKind::Restart);
        if !can_follow_advice {
            feedback.on_refusal = None;
        }
        feedback
    }

    /// Shows the window that the palette has replaced, so that an export includes it.
    fn restore_window_behind_palette(&mut self) {
        match self.windows.behind_palette.clone() {
            Some(Overlay::Why(line)) => why::show_explanation_step(&mut self.workspace, line),
            window => self.workspace.view.overlay = window,
        }
    }

    /// Moves an error toast into the palette and opens it again, so that the user can correct the
    /// refused command.
    fn reopen_palette_if_refused(&mut self, mut palette: Palette) {
        // Logs that Raft can't reach are not refused: they open with a verdict.
        if self.workspace.view.overlay.is_some() || self.workspace.toast_state.verdict.is_some() {
            return;
        }

        let refusal = self.workspace.view.toast.take_if(|toast| toast.is_error);
        if let Some(toast) = refusal {
            palette.error = Some(toast.text);
            self.workspace.view.overlay = Some(Overlay::Palette(palette));
        }
    }

    /// Adds the feedback on a typed line to the toast that the line has caused. If there is no
    /// toast, shows the feedback alone, unless the line has opened a window.
    fn append_feedback_to_toast(&mut self, feedback: CommandFeedback) {
        let is_refused = self
            .workspace
            .view
            .toast
            .as_ref()
            .is_some_and(|toast| toast.is_error);
        let sentence = if is_refused {
            feedback.on_refusal
        } else {
            feedback.on_success
        };
        let Some(sentence) = sentence else {
            return;
        };

        if let Some(toast) = &mut self.workspace.view.toast {
            append_sentence(&mut toast.text, &sentence);
            if let Some(text) = &mut toast.for_buttons {
                append_sentence(text, &sentence);
            }
        } else if self.workspace.view.overlay.is_none() {
            self.workspace.show_notice(sentence);
        }
    }

    /// Moves a server into the current group of the partition draft.
    pub(super) fn move_server_into_partition_group(&mut self, id: NodeId) {
        if self.workspace.session.snapshot().node(id).is_none() {
            return self.workspace.show_missing_server_error(id);
        }

        if let Some(Overlay::Partition(draft)) = &mut self.workspace.view.overlay {
            prompt::move_node(draft, id);
        }
    }

    pub(super) fn add_partition_group(&mut self) {
        if let Some(Overlay::Partition(draft)) = &mut self.workspace.view.overlay {
            prompt::new_group(draft);
        }
    }

    /// Closes the prompt for a link's other end, and cuts or restores the link to the server `to`.
    pub(super) fn confirm_link_prompt(&mut self, to: NodeId) {
        let Some(Overlay::Link { from, one_way }) = self.workspace.view.overlay else {
            return;
        };

        self.workspace.view.overlay = None;
        links::toggle_link(&mut self.workspace, from, to, one_way);
    }
}
