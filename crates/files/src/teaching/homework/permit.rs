//! Checks which commands a task allows, and explains why it refuses the others.

use raft_consensus::Rule;
use raft_simulator::playground::{Command, ServerNames};

use super::Task;
use crate::language::{RunCommandFormatter, find_verb_by_name, verbs};
use crate::lesson::CommandKind;

/// The kinds that are shortcuts to many goals. A task allows them only if `permit` names them.
const SHORTCUT_KINDS: [CommandKind; 3] = [
    CommandKind::Wipe,
    CommandKind::LocalRead,
    CommandKind::ServerTimeout,
];

/// The commands of one typed line or one key. A task allows all of them, or none.
#[derive(Clone, Copy, Debug)]
pub struct AttemptedCommands<'a> {
    /// The name of the typed command, or of the pressed key's command. `None` if it is unknown.
    pub verb: Option<&'a str>,
    /// The commands that the line or key expands to in the current cluster.
    pub commands: &'a [Command],
}

impl<'a> AttemptedCommands<'a> {
    /// Wraps a single command whose verb is unknown.
    pub const fn from_command(command: &'a Command) -> Self {
        Self {
            verb: None,
            commands: std::slice::from_ref(command),
        }
    }

    /// Explains why the task refuses these commands, or returns `None` if it allows all of them.
    ///
    /// Returns e.g. ``This task does not allow `restart`. It allows elect``.
    pub fn explain_refusal(self, task: &Task) -> Option<String> {
        let forbidden = self.commands.iter().find(|command| !task.is_allowed(command))?;
        if let Some(rule) = rule_changed_by(forbidden) {
            return Some(format_rule_refusal(forbidden, rule, &task.rules));
        }

        if changes_files(forbidden) {
            return Some("A task does not allow changed files".to_owned());
        }

        let kind = CommandKind::of(forbidden);
        if kind == CommandKind::Wipe {
            return Some("This task does not allow `wipe`. Its disks keep their data".to_owned());
        }
        // The task may well allow the other forms of this verb.
        if let Some(form) = describe_form_of_verb(kind) {
            return Some(format!(
                "This task does not allow {form}. It allows {}",
                task.permitted()
            ));
        }

        let formatter =
            RunCommandFormatter::new(ServerNames::usual(), 0).with_initial_links(&task.start.image);
        let forbidden_verb = formatter.find_verb_name(forbidden);
        let typed_verb = self.verb.unwrap_or(forbidden_verb);

        // A permitted verb can expand to a forbidden command: `heal all` can restart servers, and
        // `restart` can thaw one. Naming only the typed verb would contradict the list of actions.
        let is_typed_verb_permitted =
            find_verb_by_name(typed_verb).is_some_and(|verb| task.permit.contains(&verb.kind));
        let refused_action = if is_typed_verb_permitted {
            format!("`{forbidden_verb}`, which this `{typed_verb}` needs")
        } else {
            format!("`{typed_verb}`")
        };
        Some(format!(
            "This task does not allow {refused_action}. It allows {}",
            task.permitted()
        ))
    }

    /// Explains that only some of these commands fit into the task's limit, after `used_count`
    /// earlier commands. Returns `None` if all of them fit, or none.
    ///
    /// Returns e.g. `This line counts as 3 commands, and the task allows only 2 more`.
    pub fn explain_partial_fit_in_limit(self, task: &Task, used_count: usize) -> Option<String> {
        let count = self.commands.len();
        let remaining = task.most.saturating_sub(used_count);
        if remaining == 0 || remaining >= count {
            return None;
        }

        Some(format!(
            "This line counts as {count} commands, and the task allows only {remaining} more"
        ))
    }
}

impl Task {
    /// Checks whether the task permits a command.
    ///
    /// # Errors
    ///
    /// A sentence that says what is permitted.
    pub fn permits(&self, command: &Command) -> Result<(), String> {
        match AttemptedCommands::from_command(command).explain_refusal(self) {
            Some(refusal) => Err(refusal),
            None => Ok(()),
        }
    }

    /// True if the task allows a command. `rules` governs rule changes, and `permit` everything
    /// else.
    fn is_allowed(&self, command: &Command) -> bool {
        match rule_changed_by(command) {
            Some(rule) => self.rules.contains(&rule),
            None => !changes_files(command) && self.permit.contains(&CommandKind::of(command)),
        }
    }

    /// Lists the permitted actions, e.g. `crash, restart`, `all actions` or `only waiting`.
    pub fn permitted(&self) -> String {
        let action_names = self.list_permitted_verbs().into_iter().map(str::to_owned);
        let rule_actions = self.rules.iter().map(|rule| format!("break {rule}"));

        // Remove duplicates, because an author can name one kind by several of its commands.
        let mut actions: Vec<String> = Vec::new();
        for action in action_names.chain(rule_actions) {
            if !actions.contains(&action) {
                actions.push(action);
            }
        }

        if actions.is_empty() {
            "only waiting".to_owned()
        } else {
            actions.join(", ")
        }
    }

    /// Returns the verbs for the kinds in `permit`, or just `all actions` if no kind is missing.
    fn list_permitted_verbs(&self) -> Vec<&'static str> {
        if default_kinds().all(|kind| self.permit.contains(&kind)) {
            let shortcuts = SHORTCUT_KINDS
                .into_iter()
                .filter(|kind| self.permit.contains(kind));
            return ["all actions"]
                .into_iter()
                .chain(shortcuts.flat_map(representative_verbs))
                .collect();
        }

        let mut verb_names = Vec::new();
        for &kind in &self.permit {
            if is_permittable(kind) {
                verb_names.extend(representative_verbs(kind));
            }
        }
        verb_names
    }
}

/// Returns e.g. `This task does not allow you to break one-vote-per-term`, followed by the rules
/// that may be changed, if any.
fn format_rule_refusal(command: &Command, rule: Rule, changeable_rules: &[Rule]) -> String {
    let change = if CommandKind::of(command) == CommandKind::Keep {
        "restore"
    } else {
        "break"
    };

    if changeable_rules.is_empty() {
        format!("This task does not allow you to {change} {rule}")
    } else {
        format!(
            "This task does not allow you to {change} {rule}, only {}",
            format_rule_list(changeable_rules)
        )
    }
}

/// Returns the verbs that stand for a kind of command in the list of permitted actions.
fn representative_verbs(kind: CommandKind) -> Vec<&'static str> {
    // Settings are listed individually: `latency` does not tell a student that `loss` works, too.
    if matches!(kind, CommandKind::Link | CommandKind::Protect | CommandKind::Set) {
        verbs()
            .filter(|verb| verb.kind == kind)
            .map(|verb| verb.name)
            .collect()
    } else {
        vec![describe_form_of_verb(kind).unwrap_or(kind.typical_verb())]
    }
}

/// Names a kind that has no verb of its own, for a student.
const fn describe_form_of_verb(kind: CommandKind) -> Option<&'static str> {
    match kind {
        CommandKind::LocalRead => Some("local reads"),
        CommandKind::ServerTimeout => Some("timeouts for a single server"),
        _ => None,
    }
}

/// Returns the kinds of commands that a task without a `permit` list allows.
pub(super) fn default_kinds() -> impl Iterator<Item = CommandKind> {
    CommandKind::ALL
        .iter()
        .copied()
        .filter(|kind| is_permittable(*kind) && !SHORTCUT_KINDS.contains(kind))
}

/// True if `permit` governs this kind. Breaking and restoring rules is governed by `rules` instead.
fn is_permittable(kind: CommandKind) -> bool {
    !matches!(kind, CommandKind::Break | CommandKind::Keep)
}

/// True if a command gives a server other files. No task allows that, because they can contain any state.
fn changes_files(command: &Command) -> bool {
    matches!(command, Command::ReplaceDisk { files, .. } if !files.is_empty())
}

/// Returns the rule that a command breaks or restores.
fn rule_changed_by(command: &Command) -> Option<Rule> {
    if let Command::Break(rule) | Command::Keep(rule) = command {
        Some(*rule)
    } else if let Command::Via { command, .. } = command {
        rule_changed_by(command)
    } else {
        None
    }
}

/// Joins the names of rules with commas.
fn format_rule_list(rules: &[Rule]) -> String {
    let words: Vec<&str> = rules.iter().map(|rule| rule.word()).collect();
    words.join(", ")
}
