//! Opens the overlays, and routes input to the open one.

use std::ops::ControlFlow;

use tui_input::Input;

use super::input::{FollowUp, LineEdit, OverlayInput};
use super::{InputHistories, command_palette, open_dialog, save_dialog, search, why};
use crate::app::handlers::{dialogs, links, log_cursor, messages, travel};
use crate::cluster::filter::Filter;
use crate::cluster::story::TimeDirection;
use crate::input::palette;
use crate::state::action::DialogKind;
use crate::state::message_list::MessageList;
use crate::state::prompt::{self, History};
use crate::state::sliders::Slider;
use crate::state::view::{Overlay, Palette};
use crate::workspace::Workspace;

/// Returns an error if the input pastes too much text, or confirms several pasted lines in a prompt
/// that takes only one.
fn find_paste_error(overlay: &Overlay, input: &OverlayInput<'_>) -> Option<String> {
    let search = overlay.search();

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

/// Opens the prompt or the dialog of this kind, in place of any open overlay.
pub(crate) fn open_overlay(cx: &mut Workspace, histories: &mut InputHistories, kind: DialogKind) {
    let needs_links = matches!(
        kind,
        DialogKind::Partition | DialogKind::Groups | DialogKind::Link { .. } | DialogKind::Links
    );
    if needs_links && cx.run.cluster().nodes.len() < 2 {
        return cx.show_error("There is only one server, so there is no link.");
    }

    let scope = cx.command_scope();
    let selected = scope.selected;
    let overlay = match kind {
        DialogKind::Palette(text) => Some(Overlay::Palette(palette::open_with_text(text, &scope))),
        DialogKind::Propose => Some(Overlay::Propose(Input::default())),
        DialogKind::Filter => {
            let text = cx.run.story().filter().map_or("", Filter::text);
            Some(Overlay::Filter(text.into()))
        }
        DialogKind::Partition => selected
            .map(|id| prompt::partition_draft(scope.cluster, id))
            .map(Overlay::Partition),
        DialogKind::Groups => selected
            .map(|id| prompt::draft_current_partition(scope.cluster, id))
            .map(Overlay::Partition),
        DialogKind::Link { one_way } => selected.map(|from| Overlay::Link { from, one_way }),
        DialogKind::Messages => Some(Overlay::Messages(MessageList::new(scope.cluster))),
        DialogKind::Links => links::new_link_table(cx),
        DialogKind::Sliders => Some(Overlay::Sliders(Slider::default())),
        DialogKind::Point => selected.map(|_| Overlay::Point(log_cursor::last_index_of_selected_server(cx))),
        DialogKind::Save => Some(Overlay::Save(save_dialog::new_save_dialog(cx))),
        DialogKind::Open => Some(Overlay::Open(open_dialog::autosave_and_build_open_dialog(cx))),
    };

    let previous = std::mem::replace(&mut cx.view.overlay, overlay);

    // `:export` restores the window behind the palette, but a text prompt isn't worth exporting.
    if let Some(Overlay::Palette(palette)) = &mut cx.view.overlay {
        palette.replaced_window = previous.filter(|overlay| overlay.input().is_none()).map(Box::new);
    }
    if let Some(history) = histories.get_mut(&cx.view.mode()) {
        history.restart();
    }
}

/// Handles input for the open overlay. Overlays ignore input that they don't need.
pub(crate) fn handle_overlay_input(
    cx: &mut Workspace,
    histories: &mut InputHistories,
    input: OverlayInput<'_>,
    help_page_count: usize,
) -> Option<FollowUp> {
    let input = match input {
        OverlayInput::ClickRow(row) if is_selected_row(cx, row) => OverlayInput::Confirm,
        input => input,
    };

    if let Some(overlay) = &cx.view.overlay
        && let Some(error) = find_paste_error(overlay, &input)
    {
        cx.show_error(error);
        return None;
    }

    // A search sees the input before the window that shows it.
    match search::handle_search_input(cx, input) {
        ControlFlow::Continue(input) => route_overlay_input(cx, histories, input, help_page_count),
        ControlFlow::Break(follow_up) => follow_up,
    }
}

/// True if this row of the palette or of the list of saves is selected, so that a click on it
/// confirms. A search has a selection of its own.
fn is_selected_row(cx: &Workspace, row: usize) -> bool {
    match &cx.view.overlay {
        Some(Overlay::Palette(palette)) => palette.selected == Some(row),
        Some(Overlay::Open(dialog)) => {
            dialog.search.is_none() && row < dialog.rows.len() && row == dialog.chosen
        }
        _ => false,
    }
}

/// Updates the input history, and calls the open overlay's handler for the input.
fn route_overlay_input(
    cx: &mut Workspace,
    histories: &mut InputHistories,
    input: OverlayInput<'_>,
    help_page_count: usize,
) -> Option<FollowUp> {
    let history = histories.entry(cx.view.mode()).or_default();
    let cluster = cx.run.cluster();
    let overlay = cx.view.overlay.as_mut()?;

    match (&input, overlay.input()) {
        (OverlayInput::EditLine(_), _) => history.restart(),
        (OverlayInput::Confirm, Some(typed_line)) => history.remember(typed_line.value()),
        _ => {}
    }

    match (overlay, input) {
        (Overlay::Why(_) | Overlay::Because(_), OverlayInput::MoveSelection(direction)) => {
            why::explain_adjacent_step(cx, direction);
        }
        (Overlay::Why(_) | Overlay::Because(_), OverlayInput::Confirm) => why::go_to_explained_step(cx),

        (Overlay::Help(help), OverlayInput::MoveSelection(direction)) => {
            prompt::choose(&mut help.page, help_page_count, direction);
        }

        (Overlay::Palette(palette), OverlayInput::MoveSelection(direction)) => {
            let is_within_list = step_palette_history_or_selection(palette, history, direction);
            if !is_within_list {
                command_palette::with_palette(cx, palette::refresh_candidates);
            }
        }
        (Overlay::Palette(palette), OverlayInput::EditLine(edit)) => {
            edit.apply_to(&mut palette.input);
            command_palette::with_palette(cx, palette::refresh_candidates);
        }
        (Overlay::Palette(palette), OverlayInput::ClickRow(row)) if row < palette.candidates.len() => {
            palette.selected = Some(row);
        }
        (Overlay::Palette(_), OverlayInput::Confirm) => return command_palette::submit_palette_line(cx),

        (Overlay::Open(_), input) => return open_dialog::handle_open_dialog_input(cx, input),

        (Overlay::Save(_), input) => return save_dialog::handle_save_dialog_input(cx, history, input),

        (Overlay::Propose(typed_line), OverlayInput::EditLine(edit)) => edit.apply_to(typed_line),
        (
            Overlay::Propose(typed_line) | Overlay::Filter(typed_line),
            OverlayInput::MoveSelection(direction),
        ) => {
            let has_recalled_line = history.walk(direction, typed_line);
            if has_recalled_line {
                dialogs::apply_typed_filter(cx);
            }
        }
        (Overlay::Propose(typed_line), OverlayInput::Confirm) => {
            let text = typed_line.value().to_owned();
            dialogs::confirm_proposal(cx, text);
        }

        (Overlay::Filter(typed_line), OverlayInput::EditLine(edit)) => {
            edit.apply_to(typed_line);
            dialogs::apply_typed_filter(cx);
        }
        (Overlay::Filter(_), OverlayInput::Confirm) => cx.view.overlay = None,

        (Overlay::Partition(_), OverlayInput::Confirm) => dialogs::confirm_partition(cx),
        (Overlay::Partition(_), OverlayInput::ClickServer(id)) => {
            dialogs::move_server_into_partition_group(cx, id);
        }

        (Overlay::Link { .. }, OverlayInput::ClickServer(id)) => dialogs::confirm_link_prompt(cx, id),

        (Overlay::Messages(list), OverlayInput::MoveSelection(direction)) => list.step(cluster, direction),
        (Overlay::Messages(_), OverlayInput::ClickServer(id)) => {
            messages::toggle_message_server_filter(cx, id);
        }
        (Overlay::Messages(_), OverlayInput::ClickRow(row)) => messages::handle_message_click(cx, row),

        (Overlay::Sliders(slider), OverlayInput::MoveSelection(direction)) => {
            *slider = slider.neighbour(direction);
        }

        (Overlay::Compare(_), OverlayInput::MoveSelection(direction)) => {
            travel::step_comparison(cx, direction);
        }
        (Overlay::Compare(_), OverlayInput::Confirm) => travel::switch_to_compared_branch(cx),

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

/// Handles `↑` or `↓` in the palette. The input history is above the list of candidates, so the
/// keys walk through it while no candidate is selected.
///
/// Returns true if the step was within the list, which leaves the typed line unchanged.
fn step_palette_history_or_selection(
    palette: &mut Palette,
    history: &mut History,
    direction: TimeDirection,
) -> bool {
    if palette.selected.is_none() {
        let has_recalled_line = history.walk(direction, &mut palette.input);
        if has_recalled_line {
            return false;
        }
    }
    palette::select(palette, direction)
}
