//! The vocabulary of the screen: its commands, and the synonyms that only it has.

use raft_play_files::__private::language::{
    CanonicalLine, CommandLookupError, CommandSynonym, CommandVocabulary, means, unclear,
};
use raft_play_files::save::scalar::brief;
use raft_play_files::save::shipped_names;
use raft_play_syntax::__private::plain;
use raft_simulator::__private::MachineVtable;
use raft_simulator::playground::NodeView;

use super::commands::PaletteCommand;
use super::scope::{CommandScope, words_for};

/// The end of the error for an unknown command.
const ADVICE: &str = "↓ selects one from the list.";

/// The synonyms of commands for the screen. Those for the cluster are in the language.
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
    unclear(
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
    unclear(
        "clear",
        "`heal all` ends all faults, and `nodes 5` begins a new cluster",
    ),
];

pub(super) fn vocabulary(vtable: &'static MachineVtable) -> CommandVocabulary {
    CommandVocabulary {
        lookup_entries: words_for(vtable).map(PaletteCommand::lookup_entry).collect(),
        synonyms: SYNONYMS,
        reserved: &[],
        machine_vtable: vtable,
    }
}

/// Returns the command with this name or alias. Scripts write `CutPower` for `cut-power`, which is
/// accepted too.
pub(super) fn word(name: &str, vtable: &'static MachineVtable) -> Option<&'static PaletteCommand> {
    let name = vocabulary(vtable).called(name)?.name;
    words_for(vtable).find(|command| command.name == name)
}

/// Returns the command with this name, alias or unique prefix.
pub(super) fn find(name: &str, vtable: &'static MachineVtable) -> Result<&'static PaletteCommand, String> {
    let found = vocabulary(vtable)
        .find(name)
        .map(|lookup_entry| lookup_entry.name);
    let name = found.map_err(|error| sentence(error, ADVICE))?;
    Ok(word(name, vtable).expect("the vocabulary consists of these words"))
}

/// Returns the command of a line, and the line in our own words.
pub(super) fn understand(
    typed: &str,
    scope: &CommandScope<'_>,
) -> Result<(&'static PaletteCommand, CanonicalLine), String> {
    let line = our_line(typed, scope, ADVICE)?;
    let command = word(line.name, scope.machine_vtable).expect("the vocabulary consists of these words");
    Ok((command, line))
}

/// Returns a typed line in our own words. `advice` ends the error for an unknown command.
pub(crate) fn our_line(typed: &str, scope: &CommandScope<'_>, advice: &str) -> Result<CanonicalLine, String> {
    let ours = |name, arguments: &str| CanonicalLine {
        name,
        arguments: arguments.to_owned(),
        is_translated: true,
    };

    let line = match vocabulary(scope.machine_vtable).read(typed) {
        // There is no server to start, so only time can be meant.
        Ok(_) if plain(typed.trim()) == "start" && scope.cluster.nodes.iter().all(NodeView::is_up) => {
            ours("run", "")
        }
        Ok(line) => line,
        Err(_) if shipped_names().any(|name| name == typed.trim()) => ours("open", typed.trim()),
        Err(error) => return Err(sentence(error, advice)),
    };
    Ok(line)
}

/// Returns a line of a lesson in our own words. `advice` ends the error.
pub(crate) fn line_in(typed: &str, advice: &str) -> Result<CanonicalLine, String> {
    let line = vocabulary(MachineVtable::key_value()).read(typed);
    line.map_err(|error| sentence(error, advice))
}

fn sentence(error: CommandLookupError, advice: &str) -> String {
    match error {
        CommandLookupError::Unknown { word, .. } if word.is_empty() => {
            "Type a command, or select one with ↓.".to_owned()
        }
        CommandLookupError::Unknown { word, near: None } => {
            format!("Unknown command `{}`. {advice}", brief(&word))
        }
        CommandLookupError::Unknown {
            word,
            near: Some(near),
        } => {
            format!("Unknown command `{}`. Did you mean `{near}`?", brief(&word))
        }
        CommandLookupError::Ambiguous { .. }
        | CommandLookupError::Unclear(_)
        | CommandLookupError::OtherMachine(_) => error.to_string(),
    }
}
