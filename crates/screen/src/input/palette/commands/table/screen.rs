//! View commands.

use raft_play_files::language::reject_arguments;

use super::super::complete::{
    suggest_inspector_tabs, suggest_lectures, suggest_motion_settings, suggest_panes_to_zoom, suggest_themes,
};
use super::super::screen::{
    parse_inspector_tab, parse_lecture, parse_motion_setting, parse_notes_navigation, parse_scroll_direction,
    parse_status_format, parse_story_filter, parse_subject_to_explain, parse_theme, parse_zoom_target,
};
use super::super::{PaletteCommand, STATUS, action_command};
use crate::state::action::{Action, DialogKind};

pub(super) fn commands() -> Vec<PaletteCommand> {
    let mut commands = inspection_commands();
    commands.extend(presentation_commands());
    commands
}

/// Returns the commands that explain or filter the state of the cluster and its events.
fn inspection_commands() -> Vec<PaletteCommand> {
    vec![
        action_command(
            "why",
            "why",
            "explain the last event, a server or its entry",
            parse_subject_to_explain,
        )
        .with_syntax("why [N [INDEX]]")
        .with_example("why 3"),
        action_command(
            STATUS,
            STATUS,
            "show the role, term and log of each server",
            parse_status_format,
        ),
        action_command(
            "point",
            "point",
            "select an entry or server with arrows, to explain it",
            |text, _| reject_arguments(text, Action::Ask(DialogKind::Point)),
        ),
        action_command(
            "filter",
            "filter",
            "show only the events that have these words",
            parse_story_filter,
        )
        .with_syntax("filter [WORDS|off]")
        .with_example("filter S3 commit"),
    ]
}

/// Returns the commands for lectures, the layout and the appearance.
fn presentation_commands() -> Vec<PaletteCommand> {
    vec![
        action_command(
            "presenter",
            "presenter",
            "enlarge everything for a lecture hall",
            |text, _| reject_arguments(text, Action::TogglePresenter),
        ),
        action_command(
            "lecture",
            "lecture NAME",
            "begin a lecture, or a list of scenes",
            parse_lecture,
        )
        .with_syntax("lecture NAME [--from SLIDE]")
        .with_example("lecture raft-basics")
        .with_completions(suggest_lectures),
        action_command(
            "fields",
            "fields",
            "show the state with the names of Figure 2",
            |text, _| reject_arguments(text, Action::ToggleFields),
        ),
        action_command("zoom", "zoom VIEW", "enlarge a view", parse_zoom_target)
            .with_syntax("zoom cluster|story|logs|inspector|off")
            .with_example("zoom story")
            .with_completions(suggest_panes_to_zoom),
        action_command(
            "tab",
            "tab",
            "show the inspector's next tab, or a named one",
            parse_inspector_tab,
        )
        .with_syntax("tab [NAME]")
        .with_example("tab branches")
        .with_completions(suggest_inspector_tabs),
        action_command(
            "scroll",
            "scroll WAY",
            "scroll the logs or the disk",
            parse_scroll_direction,
        )
        .with_syntax("scroll back|on")
        .with_example("scroll back"),
        action_command(
            "notes",
            "notes WAY",
            "turn or hide the notes, or go to a slide",
            parse_notes_navigation,
        )
        .with_syntax("notes on|back|hide|show|SLIDE")
        .with_example("notes hide"),
        action_command(
            "motion",
            "motion HOW",
            "choose how messages move",
            parse_motion_setting,
        )
        .with_syntax("motion smooth|reduced")
        .with_example("motion reduced")
        .with_completions(suggest_motion_settings),
        action_command("theme", "theme NAME", "change the colours", parse_theme)
            .with_syntax("theme dark|light|high-contrast|mono")
            .with_example("theme light")
            .with_completions(suggest_themes),
    ]
}
