//! The vocabulary of the screen: its commands, and the synonyms that only it has.

use raft_play_files::language::{
    CanonicalLine, CommandLookupError, CommandSynonym, CommandVocabulary, LineReading, means, unclear_phrase,
};
use raft_play_files::save::scalar::brief;
use raft_play_files::save::shipped_names;
use raft_play_syntax::spelling::normalize_name;
use raft_simulator::playground::{MachineVtable, NodeView};

use super::commands::PaletteCommand;
use super::scope::{CommandScope, commands_for_machine};

/// The synonyms of the screen's commands. The `language` module has those of cluster commands.
static SYNONYMS: &[CommandSynonym] = &[
    means("play|resume|continue|unpause|start-time|start-simulation", "run"),
    means("run|play|resume|continue [the] time|simulation", "run"),
    means("pause|stop|freeze [the] time|simulation", "pause"),
    means("step|tick|forward|next-event|next-step|step-forward", "next"),
    means("step|tick NUMBER", "wait NUMBER events"),
    means("step-back|previous-event|prev", "previous"),
    means("next mark", "next-mark"),
    means("previous mark", "previous-mark"),
    means("rewind|start-over|beginning", "home"),
    means("rewind|back|go-back|step-back [by] TIME", "go back TIME"),
    means("goto|jump|seek [to] X", "go X"),
    means("rewind|back to X", "go X"),
    unclear_phrase(
        "rewind X",
        "`go back 2s` goes back by two seconds, and `go 2` goes to that time",
    ),
    means("speed-up|fast-forward", "faster"),
    means("speed fast|faster", "faster"),
    means("slow-down", "slower"),
    means("speed slow|slower", "slower"),
    means("revert", "undo"),
    means(
        "state|info|members|member-list|endpoint-status|endpoint-health|health",
        "status",
    ),
    means("cluster|show status|state|info", "status"),
    means("list|show [the|all] nodes|servers|members|log|logs", "status"),
    means("list|show [the|all] messages", "messages"),
    means("list|show [the|all] links|network", "links"),
    means("list|show [the|all] saves|scenes", "open"),
    means("scenes|saves|scenarios", "open"),
    means("scene|scenario X", "open X"),
    means("rules", "break"),
    means(
        "show|get|find|who [is] [the] leader|leader?|leads|leads?",
        "leader",
    ),
    means("show|inspect|status|info|focus SERVER", "node SERVER"),
    means("ID", "node ID"),
    means("follow [the] leader", "follow"),
    means("next node|server", "next-node"),
    means("previous node|server", "previous-node"),
    means("explain|why? …", "why …"),
    means(
        "new|create [a] [new] cluster [of|with] NUMBER [nodes|servers]",
        "nodes NUMBER",
    ),
    means("cluster [size] NUMBER", "nodes NUMBER"),
    means("NUMBER nodes|servers", "nodes NUMBER"),
    means("new cluster", "nodes"),
    means("screenshot …", "export …"),
    means("dark|dark-mode", "theme dark"),
    means("light|light-mode", "theme light"),
    means("hand in", "hand-in"),
    means("[check] goals", "grade"),
    means("figure 2 …", "figure-2 …"),
    means("?|keys …", "help …"),
    means("commands", "help commands"),
    means("bye|wq|logout", "quit"),
    unclear_phrase(
        "show X",
        "`status` shows all servers, `node 3` one server with its log, and `messages` those in flight",
    ),
    unclear_phrase(
        "clear",
        "`heal all` ends all faults, and `nodes 5` begins a new cluster",
    ),
];

/// Returns the commands and synonyms that the screen accepts with this state machine.
pub(super) fn build_vocabulary(vtable: &'static MachineVtable) -> CommandVocabulary {
    CommandVocabulary {
        lookup_entries: commands_for_machine(vtable)
            .map(PaletteCommand::to_lookup_entry)
            .collect(),
        synonyms: SYNONYMS,
        reserved_names: &[],
        machine_vtable: vtable,
        reading: LineReading::Current,
    }
}

/// Returns the command with this name or alias. Scripts write `CutPower` for `cut-power`, which is
/// accepted too.
pub(super) fn find_command_by_name(
    name: &str,
    vtable: &'static MachineVtable,
) -> Option<&'static PaletteCommand> {
    let main_name = build_vocabulary(vtable).find_by_name(name)?.name;
    commands_for_machine(vtable).find(|command| command.name == main_name)
}

/// Returns the command with this name, alias or unique prefix, or else an error for the user.
pub(super) fn find_command_by_prefix(
    prefix: &str,
    vtable: &'static MachineVtable,
) -> Result<&'static PaletteCommand, String> {
    let vocabulary = build_vocabulary(vtable);
    let lookup_entry = vocabulary
        .find_by_name_or_prefix(prefix)
        .map_err(|error| format_lookup_error(&error))?;

    let command = find_command_by_name(lookup_entry.name, vtable);
    Ok(command.expect("the vocabulary consists of these words"))
}

/// Returns the command that a typed line names, and the line in its canonical form.
pub(super) fn identify_command(
    typed: &str,
    scope: &CommandScope<'_>,
) -> Result<(&'static PaletteCommand, CanonicalLine), String> {
    let line = canonicalize_line(typed, scope)?;
    let command = find_command_by_name(line.name, scope.machine_vtable)
        .expect("the vocabulary consists of these words");
    Ok((command, line))
}

/// Resolves the alias, abbreviation or synonym in a typed line, e.g. `kill 2` to `crash 2`.
pub(crate) fn canonicalize_line(typed: &str, scope: &CommandScope<'_>) -> Result<CanonicalLine, String> {
    let translate_to = |name, arguments: &str| CanonicalLine {
        name,
        arguments: arguments.to_owned(),
        is_translated: true,
    };
    let trimmed = typed.trim();

    match build_vocabulary(scope.machine_vtable).resolve_line(typed) {
        // `start` is an alias of `restart`. But if all servers are up, it can only mean time.
        Ok(_) if normalize_name(trimmed) == "start" && scope.cluster.nodes.iter().all(NodeView::is_up) => {
            Ok(translate_to("run", ""))
        }
        Ok(line) => Ok(line),
        // The name of an included scene opens that scene.
        Err(_) if shipped_names().any(|name| name == trimmed) => Ok(translate_to("open", trimmed)),
        Err(error) => Err(format_lookup_error(&error)),
    }
}

/// Resolves the alias, abbreviation or synonym in a line without a cluster, e.g. in a lecture file.
pub(crate) fn canonicalize_line_without_scope(
    typed: &str,
    reading: LineReading,
) -> Result<CanonicalLine, String> {
    let vocabulary = CommandVocabulary {
        reading,
        ..build_vocabulary(MachineVtable::key_value())
    };
    let line = vocabulary.resolve_line(typed);
    line.map_err(|error| format_lookup_error(&error))
}

/// Returns e.g. ``Unknown command `crsh` ``. The search for advice is too slow for each keystroke,
/// so [`explain_refusal`](super::explain_refusal) adds it only when the error is shown.
fn format_lookup_error(error: &CommandLookupError) -> String {
    match error {
        CommandLookupError::Unknown { word, .. } if word.is_empty() => {
            "Type a command, or select one with ↓.".to_owned()
        }
        CommandLookupError::Unknown { word, .. } => format!("Unknown command `{}`", brief(word)),
        CommandLookupError::WrongArguments { word, .. } => {
            format!("`{}` has missing or wrong arguments", brief(word))
        }
        CommandLookupError::Ambiguous { .. }
        | CommandLookupError::Unclear(_)
        | CommandLookupError::Doubtful(_)
        | CommandLookupError::OtherMachine(_) => error.to_string(),
    }
}
