//! The commands that a task allows, and its answer to the others.

use raft_consensus::Rule;
use raft_simulator::__private::ServerNames;
use raft_simulator::playground::Command;

use super::Task;
use crate::language::{RunCommandFormatter, verb_called, verbs};
use crate::lesson::CommandKind;

/// The commands of one typed line or one key. A task allows all of them, or none.
#[derive(Clone, Copy, Debug)]
pub struct AttemptedCommands<'a> {
    /// The name of the typed command, or of the pressed key's command. `None` if it is unknown.
    pub verb: Option<&'a str>,
    /// The commands that it means now.
    pub commands: &'a [Command],
}

impl<'a> AttemptedCommands<'a> {
    /// Returns a single command of unknown origin.
    pub const fn of(command: &'a Command) -> Self {
        Self {
            verb: None,
            commands: std::slice::from_ref(command),
        }
    }

    /// Returns the sentence with which a task refuses it, or `None` if the task allows it.
    pub fn refusal(self, task: &Task) -> Option<String> {
        let forbidden = self.commands.iter().find(|command| !task.allows(command))?;
        if let Some(rule) = rule_of(forbidden) {
            let change = if CommandKind::of(forbidden) == CommandKind::Keep {
                "restore"
            } else {
                "break"
            };
            return Some(match task.rules.as_slice() {
                [] => format!("This task does not allow you to {change} {rule}"),
                rules => format!(
                    "This task does not allow you to {change} {rule}, only {}",
                    list(rules)
                ),
            });
        }

        let unparser = RunCommandFormatter::new(ServerNames::usual(), 0).with_links_of(&task.start.image);
        let needed = unparser.verb(forbidden);
        let typed = self.verb.unwrap_or(needed);
        // `heal all` can restart servers, and `restart` can thaw one. The list would contradict their names.
        let what = if verb_called(typed).is_some_and(|verb| task.permit.contains(&verb.kind)) {
            format!("`{needed}`, which this `{typed}` needs")
        } else {
            format!("`{typed}`")
        };
        Some(format!(
            "This task does not allow {what}. It allows {}",
            task.permitted()
        ))
    }

    /// Returns why it is too long for a task in which the user has given some commands, if only a part fits.
    pub fn excess(self, task: &Task, given: usize) -> Option<String> {
        let (count, left) = (self.commands.len(), task.most.saturating_sub(given));
        (1..count)
            .contains(&left)
            .then(|| format!("This line counts as {count} commands, and the task allows only {left} more"))
    }
}

impl Task {
    /// Checks if the task permits a command.
    ///
    /// # Errors
    ///
    /// A sentence that says what is permitted.
    pub fn permits(&self, command: &Command) -> Result<(), String> {
        AttemptedCommands::of(command).refusal(self).map_or(Ok(()), Err)
    }

    fn allows(&self, command: &Command) -> bool {
        match rule_of(command) {
            Some(rule) => self.rules.contains(&rule),
            None => self.permit.contains(&CommandKind::of(command)),
        }
    }

    /// Lists the permitted actions as text.
    pub fn permitted(&self) -> String {
        let actions: Vec<&str> = if every_action().all(|kind| self.permit.contains(&kind)) {
            vec!["all actions"]
        } else {
            let kinds = self
                .permit
                .iter()
                .filter(|kind| every_action().any(|action| action == **kind));
            kinds.flat_map(|kind| names_of(*kind)).collect()
        };
        let rules = self.rules.iter().map(|rule| format!("break {rule}"));

        // An author can name one kind by several of its commands.
        let mut all: Vec<String> = Vec::new();
        for action in actions.into_iter().map(str::to_owned).chain(rules) {
            if !all.contains(&action) {
                all.push(action);
            }
        }
        if all.is_empty() {
            "only waiting".to_owned()
        } else {
            all.join(", ")
        }
    }
}

/// Returns the commands that represent a kind in a list.
fn names_of(kind: CommandKind) -> Vec<&'static str> {
    // No setting implies the others: `latency` does not tell a student that `loss` works.
    if matches!(kind, CommandKind::Link | CommandKind::Protect | CommandKind::Set) {
        verbs()
            .filter(|verb| verb.kind == kind)
            .map(|verb| verb.name)
            .collect()
    } else {
        vec![kind.verb()]
    }
}

/// All actions that `permit` can list. Breaking a rule is not among them, because `rules` permits it.
pub(super) fn every_action() -> impl Iterator<Item = CommandKind> {
    let all = CommandKind::ALL.iter().copied();
    all.filter(|kind| !matches!(kind, CommandKind::Break | CommandKind::Keep))
}

/// Returns the rule that a command breaks or restores.
fn rule_of(command: &Command) -> Option<Rule> {
    if let Command::Break(rule) | Command::Keep(rule) = command {
        Some(*rule)
    } else if let Command::Via { command, .. } = command {
        rule_of(command)
    } else {
        None
    }
}

fn list(rules: &[Rule]) -> String {
    let words: Vec<&str> = rules.iter().map(|rule| rule.word()).collect();
    words.join(", ")
}
