//! Dialogs, for a web page that shows them.

use raft_simulator::playground::{ClusterView, MachineVtable, ServerNames, Settings};
use serde::Serialize;
use tui_input::Input;

use crate::draw::messages;
use crate::draw::theme::glyph;
use crate::input::keymap;
use crate::input::palette::format_highlighted_usage;
use crate::state::assignment::Assignment;
use crate::state::message_list::MessageList;
use crate::state::overlay::{ProgressRow, TaskProgress};
use crate::state::search::{SearchResult, SearchSession};
use crate::state::sliders::{Slider, instability};
use crate::state::view::{OpenDialog, OpenRow, Palette, SaveDialog};

/// A dialog with a text field, a list of choices, or both. It reacts to the same keys as in the
/// terminal.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Dialog {
    /// The question, or the title of the list.
    pub title: String,
    /// The typed text.
    pub input: String,
    /// The choices, each with its name and its effect.
    pub choices: Vec<(String, String)>,
    /// The group of each choice: a heading above it. Empty if there are no groups.
    pub groups: Vec<&'static str>,
    /// The selected choice, by index.
    pub chosen: Option<usize>,
    /// If the choices are sliders, the position of each and its last position. `←` and `→` move the
    /// selected one.
    pub tracks: Vec<(usize, usize)>,
    /// Details of the question, or of the selected choice.
    pub details: Vec<String>,
    /// Why the last input was refused.
    pub error: Option<String>,
}

/// The search in a dialog.
#[derive(Serialize)]
pub(super) struct PageSearch {
    input: String,
    /// The search results. `None` if the dialog lists commands as its choices instead.
    found: Option<Vec<SearchResult>>,
    notice: Option<String>,
    chosen: usize,
}

impl PageSearch {
    pub(super) fn new(search: &SearchSession, lists_commands: bool) -> Self {
        let results = if lists_commands {
            None
        } else {
            Some(search.results.clone())
        };
        Self {
            input: search.input.value().to_owned(),
            found: results,
            notice: search.notice.clone(),
            chosen: search.selected_index,
        }
    }
}

/// Returns the heading under which the Open dialog lists a row, e.g. `Tasks`.
fn group_heading(row: &OpenRow) -> &'static str {
    match row.origin.as_str() {
        "included" => row
            .included_scene_description()
            .map_or("Scenes", |about| about.topic),
        "exercise" => "Tasks",
        "upload" => "Files",
        _ => "Your clusters",
    }
}

/// Returns the label and the description with which the Open dialog lists a row.
fn format_row_label_and_description(row: &OpenRow) -> (String, String) {
    if row.title.is_empty() {
        return (row.name.clone(), row.origin.clone());
    }

    // The user's saves are listed by name, and all others by title.
    if row.is_user_save() {
        return (row.name.clone(), format!("{} · {}", row.title, row.origin));
    }
    let description = row.included_scene_description().map_or("", |about| about.shows);
    (row.title.clone(), description.to_owned())
}

impl Dialog {
    /// Builds a dialog that has only a title and a text field.
    pub(super) fn with_text_field(title: &str, field: &Input) -> Self {
        Self {
            title: title.to_owned(),
            input: field.value().to_owned(),
            ..Self::default()
        }
    }

    /// Asks for a value to write. The dialog covers the panel of a task, so it repeats the open goals.
    pub(super) fn for_value(field: &Input, task: Option<&Assignment>) -> Self {
        let goals = task.iter().flat_map(|task| &task.goals);
        Self {
            details: goals
                .filter(|(_, is_met)| !is_met)
                .map(|(goal, _)| format!("Goal: {goal}"))
                .collect(),
            ..Self::with_text_field("Propose a value, for example x=7", field)
        }
    }

    /// Builds the command palette, which lists the commands that match the typed text.
    pub(super) fn from_palette(palette: &Palette, vtable: &'static MachineVtable) -> Self {
        let choices = palette
            .candidates
            .iter()
            .map(|candidate| (candidate.words.clone(), candidate.explanation.clone()))
            .collect();

        Self {
            choices,
            chosen: palette.highlighted(),
            details: format_highlighted_usage(palette, vtable).into_iter().collect(),
            error: palette.error.clone(),
            ..Self::with_text_field("All commands", &palette.input)
        }
    }

    /// Builds the dialog that lists the scenes and saves that can be opened.
    pub(super) fn from_open_dialog(dialog: &OpenDialog) -> Self {
        let chosen = if dialog.rows.is_empty() {
            None
        } else {
            Some(dialog.chosen)
        };
        Self {
            choices: dialog.rows.iter().map(format_row_label_and_description).collect(),
            groups: dialog.rows.iter().map(group_heading).collect(),
            chosen,
            details: dialog.preview.clone(),
            ..Self::with_text_field("Open a scene", &dialog.filter)
        }
    }

    /// Builds the dialog that asks for the name of a save.
    pub(super) fn from_save_dialog(dialog: &SaveDialog) -> Self {
        let existing_file = dialog.overwrite.as_ref();
        Self {
            details: vec![
                "It stays in this browser. With .ron at the end of the name, you get a file.".to_owned(),
            ],
            error: existing_file.map(|file| format!("{file} exists. Press Enter again to replace it.")),
            ..Self::with_text_field("Save the cluster as", &dialog.name)
        }
    }

    /// Builds the dialog that lists all keys of the main screen.
    pub(super) fn for_key_help() -> Self {
        Self {
            title: "Keys".to_owned(),
            choices: keymap::help()
                .into_iter()
                .map(|hint| (hint.keys, hint.what))
                .collect(),
            ..Self::default()
        }
    }

    /// Builds the dialog that lists the goals and questions of a task, and checks off those done.
    pub(super) fn from_task_progress(progress: &TaskProgress) -> Self {
        let format_row = |row: &ProgressRow| {
            let symbol = if row.is_done { glyph::CHECK } else { glyph::DOWN };
            (format!("{symbol} {}", row.text), row.detail.clone())
        };

        Self {
            title: progress.title.clone(),
            choices: progress.rows.iter().map(format_row).collect(),
            ..Self::default()
        }
    }

    /// Builds the dialog with a slider for each setting of the network and the timers.
    pub(super) fn from_settings(selected_slider: Slider, settings: &Settings) -> Self {
        let mut choices = Vec::new();
        let mut tracks = Vec::new();
        for slider in Slider::ALL {
            choices.push((slider.name().to_owned(), slider.text(settings)));

            let position = slider.stop(settings);
            let last_position = slider.stops().len() - 1;
            tracks.push((position, last_position));
        }

        Self {
            title: "Network and timers of all servers".to_owned(),
            choices,
            chosen: Slider::ALL.iter().position(|slider| *slider == selected_slider),
            tracks,
            details: instability(settings).into_iter().collect(),
            ..Self::default()
        }
    }

    /// Builds the dialog that lists the messages in flight, or all events that can happen next.
    pub(super) fn from_message_list(list: &MessageList, cluster: &ClusterView, names: &ServerNames) -> Self {
        let rows = list.rows(cluster);
        let selection = list.chosen(&rows);
        let details = match selection {
            Some((_, row)) => vec![messages::describe_event(cluster, names, row)],
            None => Vec::new(),
        };

        Self {
            title: messages::format_list_title(cluster, rows.len()),
            choices: rows
                .iter()
                .map(|row| messages::summarize_event(cluster, names, *row))
                .collect(),
            chosen: selection.map(|(row_index, _)| row_index),
            details,
            ..Self::default()
        }
    }
}
