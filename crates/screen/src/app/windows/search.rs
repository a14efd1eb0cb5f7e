//! The search in the help and in the open dialog. The open dialog lists matching saves first.

use std::ops::ControlFlow;
use std::path::Path;

use tui_input::Input;

use super::input::{FollowUp, LineEdit, OverlayInput};
use super::open_dialog;
use crate::draw;
use crate::input::keymap::{self, KeyHint};
use crate::input::palette;
use crate::state::overlay::{HelpWindow, Mode};
use crate::state::prompt;
use crate::state::search::{SearchResult, SearchResultAction, SearchSession};
use crate::state::view::{OpenDialog, OpenRow, Overlay};
use crate::workspace::Workspace;

/// True if a text begins with a folder or ends with a file extension, e.g. `runs/vote` or
/// `vote.md`.
fn looks_like_path(text: &str) -> bool {
    let first_word = text.split(' ').next().unwrap_or_default();
    let has_folder = first_word.contains(['/', '\\']);

    // A section number such as `5.4.2` has no extension.
    let extension = Path::new(text).extension().unwrap_or_default().to_string_lossy();
    let has_extension = !extension.is_empty() && extension.chars().all(char::is_alphabetic);

    has_folder || has_extension
}

/// Returns a search result that opens the save in this row of the open dialog.
fn save_to_search_result(row: &OpenRow) -> SearchResult {
    let (source, text) = match row.included_scene_description() {
        Some(included_scene) => ("scene", included_scene.shows),
        None => (row.origin_label(), row.title.as_str()),
    };
    SearchResult {
        title: row.name.clone(),
        source: source.to_owned(),
        text: text.to_owned(),
        details: Vec::new(),
        is_only_text: false,
        link: Some(SearchResultAction::Opens(format!("open {}", row.name))),
    }
}

/// Opens the first page of the help, or the search results for `question`.
pub(crate) fn open_help(cx: &mut Workspace, question: Option<String>) {
    let search = question.map(|question| search_help_and_legend(cx, question.into()));
    cx.view.overlay = Some(Overlay::Help(HelpWindow { page: 0, search }));
}

/// True if the help shows all commands instead of results.
pub(crate) fn is_help_listing_commands(cx: &Workspace) -> bool {
    let Some(search) = cx.view.search() else {
        return false;
    };
    cx.view.mode() == Mode::Help && palette::is_command_list_query(search.input.value())
}

/// Returns the rows that the help lists: all commands if the user asks for them, else `keys`.
pub(crate) fn help_rows(cx: &Workspace, keys: &[KeyHint]) -> Vec<KeyHint> {
    if is_help_listing_commands(cx) {
        palette::list_commands_by_topic(&cx.command_scope())
    } else {
        keys.to_vec()
    }
}

/// Handles input for the search. Continues with the input that the search's window must handle
/// instead.
pub(super) fn handle_search_input<'t>(
    cx: &mut Workspace,
    input: OverlayInput<'t>,
) -> ControlFlow<Option<FollowUp>, OverlayInput<'t>> {
    if cx.view.mode() == Mode::Help
        && let OverlayInput::EditLine(edit) = input
    {
        edit_help_search(cx, edit);
        return ControlFlow::Break(None);
    }

    // The list of all commands has pages like the help, and no results to select.
    if is_help_listing_commands(cx) {
        if matches!(input, OverlayInput::Confirm) {
            cx.view.overlay = None;
            return ControlFlow::Break(None);
        }
        return ControlFlow::Continue(input);
    }

    let Some(search) = cx.view.search() else {
        return ControlFlow::Continue(input);
    };
    let mut selected_row = search.selected_index;
    match input {
        OverlayInput::MoveSelection(step) => {
            prompt::choose(&mut selected_row, search.results.len(), step);
            select_search_result(cx, selected_row);
        }
        OverlayInput::ClickRow(row) if row != selected_row => select_search_result(cx, row),
        // A click on the selected row confirms it. The open dialog opens saves itself.
        OverlayInput::Confirm | OverlayInput::ClickRow(_) => {
            if should_open_save_on_confirm(cx, selected_row) {
                return ControlFlow::Continue(OverlayInput::Confirm);
            }
            return ControlFlow::Break(open_selected_result(cx));
        }
        OverlayInput::EditLine(_) | OverlayInput::ClickServer(_) => return ControlFlow::Continue(input),
    }
    ControlFlow::Break(None)
}

/// Edits the text of the help's search, and searches again. The first edit begins the search.
fn edit_help_search(cx: &mut Workspace, edit: LineEdit<'_>) {
    let mut previous_search = cx.view.search().cloned().unwrap_or_default();
    edit.apply_to(&mut previous_search.input);

    let search = Some(SearchSession {
        returns_to_keys: previous_search.returns_to_keys,
        ..search_help_and_legend(cx, previous_search.input)
    });
    cx.view.overlay = Some(Overlay::Help(HelpWindow { page: 0, search }));
}

/// Searches for the filter text of the open dialog, and lists the results after the matching
/// saves. Returns `None` if the text is empty or a path.
pub(super) fn search_for_filter(cx: &Workspace, dialog: &OpenDialog) -> Option<SearchSession> {
    let filter_text = dialog.filter.value().trim();
    if filter_text.is_empty() || looks_like_path(filter_text) {
        return None;
    }

    let mut search = search_help_and_legend(cx, dialog.filter.clone());
    let saves: Vec<SearchResult> = dialog.rows.iter().map(save_to_search_result).collect();

    // The search does not know the names of the user's saves, so its notice could be wrong.
    if !saves.is_empty() {
        search.notice = None;
    }

    // Put the saves first, and list none of them twice.
    let is_listed_save = |result: &SearchResult| saves.iter().any(|save| save.link == result.link);
    search.results.retain(|result| !is_listed_save(result));
    search.results.splice(..0, saves);
    Some(search)
}

/// Selects a result. If it is a save, also selects it in the open dialog and shows its preview.
fn select_search_result(cx: &mut Workspace, row: usize) {
    match &mut cx.view.overlay {
        Some(Overlay::Help(HelpWindow {
            search: Some(search), ..
        })) => search.selected_index = row,
        Some(Overlay::Open(dialog)) => open_dialog::select_row(dialog, row, &cx.files),
        _ => {}
    }
}

/// True if the user has selected a save in the open dialog, or has typed the name of one that
/// the list lacks.
fn should_open_save_on_confirm(cx: &mut Workspace, selected_row: usize) -> bool {
    let Some(Overlay::Open(dialog)) = &cx.view.overlay else {
        return false;
    };
    let Some(search) = &dialog.search else {
        return false;
    };

    let is_save_selected = selected_row < dialog.rows.len();
    if is_save_selected || search.results.is_empty() {
        return true;
    }

    // A typed name wins over the first result, but not over one that the user has moved to.
    if selected_row > 0 {
        return false;
    }
    let name = dialog.filter.value().trim();
    cx.files.load_lecture(name).is_some()
        || cx.files.load_markdown_text(name).is_some()
        || cx.files.peek_save(name).is_ok()
}

/// Follows the link of the selected result. A link to a command only types it into the palette.
fn open_selected_result(cx: &mut Workspace) -> Option<FollowUp> {
    let search = cx.view.search()?;
    let result = search.results.get(search.selected_index)?;

    match result.link.clone()? {
        SearchResultAction::Opens(line) => {
            cx.view.overlay = None;
            Some(FollowUp::VisitSearchResult(line))
        }
        SearchResultAction::Types(prefix) => {
            let palette = palette::open_with_text(&prefix, &cx.command_scope());
            cx.view.overlay = Some(Overlay::Palette(palette));
            None
        }
    }
}

/// Searches for the typed text, and returns a session with the first result selected.
fn search_help_and_legend(cx: &Workspace, input: Input) -> SearchSession {
    let is_course = cx.view.course.is_some();
    let keys = if is_course {
        keymap::list_course_keys()
    } else {
        keymap::list_main_screen_keys(cx.view.servers, cx.machine_vtable())
    };
    let mut results = palette::search_help(input.value(), &keys, &cx.command_scope());

    // The course has no palette, so drop the results that would type into it.
    if is_course {
        results.retain(|result| !matches!(result.link, Some(SearchResultAction::Types(_))));
    }

    // Matching items of the legend come last.
    for sign in draw::find_legend_items(input.value().trim()) {
        results.push(SearchResult {
            title: sign.to_owned(),
            source: "sign".to_owned(),
            ..SearchResult::default()
        });
    }

    SearchSession {
        notice: palette::describe_misspelled_query_words(input.value(), &keys),
        input,
        results,
        ..SearchSession::default()
    }
}
