//! Gives the user's commands and proposals to the cluster, and reports refusals.

use std::slice;

use raft_consensus::types::NodeId;
use raft_play_files::__private::AttemptedCommands;
use raft_play_files::__private::language::find_verb_for_command;
use raft_simulator::__private::error_with_names;
use raft_simulator::playground::{Command, CommandError, Load};

use super::App;
use crate::app::handlers::travel;
use crate::cluster::session::Playable;
use crate::input::palette;
use crate::state::action::{Action, Verb};

/// A message that tells the user which server has received a proposal.
struct ProposalNotice {
    text: String,
    /// The wording for hosts with buttons, if `text` names a key.
    for_buttons: Option<String>,
}

impl<W: Playable> App<W> {
    /// Gives a command to the cluster. If the task or the cluster refuses it, shows the reason and
    /// returns false.
    pub(super) fn execute_cluster_command(&mut self, command: Command) -> bool {
        let is_permitted = self.check_task_permits_or_show_error(slice::from_ref(&command));
        if !is_permitted {
            return false;
        }

        let result = self.workspace.session.command(command);
        let is_accepted = result.is_ok();
        match result {
            Ok(()) => travel::announce_new_branch(&mut self.workspace),
            // The error's advice to name a server would mislead after `:remove 3`.
            Err(CommandError::NoLeader) => {
                self.workspace.show_no_leader_error(
                    "There is no leader now. Let time run until one is elected".to_owned(),
                );
            }
            Err(error) => self
                .workspace
                .show_error(error_with_names(&error, self.workspace.server_names())),
        }

        self.workspace.session.resume_after_secondary_violation();
        self.workspace.view.violation = self.workspace.session.violation();
        is_accepted
    }

    /// Executes the commands of one typed line at the same moment, as a single undo step.
    /// Executes none if the task refuses any, and stops at the first that the cluster refuses.
    pub(super) fn execute_commands_as_one_undo_step(&mut self, commands: Vec<Command>) {
        // Commands in the past of an opened save count towards the task's limit.
        let is_past_recovered = self.try_finish_recovery();
        if !is_past_recovered {
            return;
        }
        let is_permitted = self.check_task_permits_or_show_error(&commands);
        if !is_permitted {
            return;
        }

        let count_before = self.workspace.session.commands().len();
        for (index, command) in commands.into_iter().enumerate() {
            self.dispatch_if_supported(Action::Do(command));

            // The session records only the commands that the cluster accepts.
            let is_accepted = self.workspace.session.commands().len() > count_before + index;
            if !is_accepted {
                break;
            }
            if index > 0 {
                self.workspace.session.join_last_command_for_undo();
            }
        }
    }

    /// Calls `execute` with `typed_verb` set to the verb of `line`, e.g. `crash` for `crash 2`.
    /// If the task refuses a command meanwhile, its error names the verb that the user typed.
    pub(super) fn with_typed_verb(&mut self, line: &str, execute: impl FnOnce(&mut Self)) {
        let canonical_line = palette::canonicalize_line_without_scope(line, "").ok();
        self.workspace.typed_verb = canonical_line.map(|line| line.name);
        execute(self);
        self.workspace.typed_verb = None;
    }

    /// Returns true if the current task permits all these commands. Otherwise shows the reason.
    fn check_task_permits_or_show_error(&mut self, commands: &[Command]) -> bool {
        let Some(first_command) = commands.first() else {
            return true;
        };
        let verb = self
            .workspace
            .typed_verb
            .unwrap_or_else(|| find_verb_for_command(first_command, self.workspace.session.snapshot()));
        let attempt = AttemptedCommands {
            verb: Some(verb),
            commands,
        };

        let earlier_command_count = self.workspace.session.commands().len();
        if let Err(refusal) = self
            .workspace
            .files
            .get()
            .check_commands_permitted(attempt, earlier_command_count)
        {
            self.workspace.show_file_error(&refusal);
            return false;
        }
        true
    }

    /// Gives the command of a key such as `c` (crash) to the selected server. `r` (restart) prefers
    /// a stopped server.
    pub(super) fn apply_server_verb(&mut self, verb: Verb) {
        let cluster = self.workspace.session.snapshot();
        let selected = self
            .workspace
            .view
            .selected(cluster)
            .and_then(|id| cluster.node(id));
        let target = match verb {
            Verb::Restart => {
                let stopped = self
                    .workspace
                    .find_server_to_restart()
                    .and_then(|id| cluster.node(id));
                stopped.or(selected)
            }
            Verb::Crash | Verb::CutPower | Verb::Freeze | Verb::FireTimer => selected,
        };
        let Some(node) = target else {
            return self.workspace.show_error("There is no server.");
        };

        self.execute_cluster_command(verb.command(node));
    }

    /// Proposes the state machine's next example command: `x=1`, then `x=2`, and so on.
    pub(super) fn propose_next_value(&mut self) {
        let value = self.workspace.next_proposal_value();
        let command = (self.workspace.machine_vtable().example)(value);

        let is_accepted = self.propose(None, &command);
        if is_accepted {
            self.workspace.last_proposed_number = value;
        }
    }

    /// Starts or stops the simulated clients.
    pub(super) fn toggle_workload(&mut self) {
        let is_running = self.workspace.session.snapshot().settings.load.is_some();
        let load = if is_running { None } else { Some(Load::default()) };
        self.execute_cluster_command(Command::Load(load));
    }

    /// Proposes a state machine command at the server `to`. The default is the selected server if
    /// it leads, else the leader with the highest term. If the proposal is refused, shows the
    /// reason and returns false.
    pub(super) fn propose(&mut self, to: Option<NodeId>, command: &str) -> bool {
        let command = command.trim();
        if command.is_empty() {
            let example = (self.workspace.machine_vtable().example)(7);
            self.workspace
                .show_error(format!("Type a value to propose, for example {example}"));
            return false;
        }
        if let Err(error) = self.workspace.machine_vtable().check_command(command) {
            self.workspace.show_error(error.to_string());
            return false;
        }

        let receiver = to
            .or(self
                .workspace
                .view
                .proposal_goal(self.workspace.session.snapshot()))
            .or_else(|| self.scene().write_target_without_leader());
        let is_default_receiver = to.is_none();
        let notice = receiver.and_then(|id| self.format_proposal_notice(command, id, is_default_receiver));

        let proposal = Command::Propose {
            to: receiver,
            command: command.to_owned(),
        };
        let is_permitted = self.check_task_permits_or_show_error(slice::from_ref(&proposal));
        if !is_permitted {
            return false;
        }
        let result = self.workspace.session.command(proposal);
        if let Err(error) = result {
            self.show_proposal_error(&error);
            return false;
        }

        if let Some(notice) = notice {
            self.workspace.show_notice(notice.text);
            if let Some(text) = notice.for_buttons {
                self.workspace.set_toast_text_for_buttons(text);
            }
        }
        travel::announce_new_branch(&mut self.workspace);
        true
    }

    /// Returns e.g. `Sent x=1 to S2, which is in term 3`, or `None` if the proposal goes to the
    /// selected server as the user expects.
    fn format_proposal_notice(
        &self,
        command: &str,
        receiver: NodeId,
        is_default_receiver: bool,
    ) -> Option<ProposalNotice> {
        let cluster = self.workspace.session.snapshot();
        let receiver_name = self.workspace.server_names().of(receiver);

        // The user may not know that there is another leader by now.
        if is_default_receiver
            && !self.workspace.toast_state.is_at_prompt
            && let Some(newest_leader) = cluster.leaders().first()
            && newest_leader.id != receiver
        {
            let leader_name = self.workspace.server_names().of(newest_leader.id);
            let leader_key = newest_leader.id.number();
            let warning = format!("{receiver_name} gets {command}, but {leader_name} leads now.");
            return Some(ProposalNotice {
                text: format!("{warning} Press {leader_key} to select {leader_name}, and write there"),
                for_buttons: Some(format!("{warning} Click {leader_name} to write there")),
            });
        }

        if self.workspace.view.selected(cluster) == Some(receiver) {
            return None;
        }
        let term = cluster.node(receiver)?.term;
        Some(ProposalNotice {
            text: format!("Sent {command} to {receiver_name}, which is in term {term}"),
            for_buttons: None,
        })
    }

    fn show_proposal_error(&mut self, error: &CommandError) {
        if !matches!(error, CommandError::NoLeader) {
            return self
                .workspace
                .show_error(error_with_names(error, self.workspace.server_names()));
        }

        // The error advises to name a server, so add an example of that.
        let example = (self.workspace.machine_vtable().example)(1);
        let colon = self.workspace.toast_state.command_prefix();
        self.workspace
            .show_no_leader_error(format!("{error}: {colon}propose 3 {example}"));

        let can_elect_leader = self.scene().explain_why_no_leader().is_none();
        if can_elect_leader {
            self.workspace
                .set_toast_text_for_buttons("There is no leader now. Press ▶ until there is one.".to_owned());
        }
    }
}
