//! Gives the user's commands and proposals to the cluster, and reports refusals.

use std::slice;

use raft_consensus::types::NodeId;
use raft_play_files::__private::AttemptedCommands;
use raft_play_files::__private::language::verb_of;
use raft_simulator::__private::error_with_names;
use raft_simulator::playground::{Command, CommandError, Condition, Load, NodeView};

use super::App;
use crate::cluster::session::Playable;
use crate::input::palette;
use crate::state::action::{Action, Verb};

impl<W: Playable> App<W> {
    /// Gives a command to the cluster. If the task or the cluster refuses it, shows the reason and returns
    /// false.
    pub(super) fn give_command(&mut self, command: Command) -> bool {
        if !self.is_permitted(slice::from_ref(&command)) {
            return false;
        }
        let done = self.session.command(command);
        let is_done = done.is_ok();
        match done {
            Ok(()) => self.tell_of_branch(),
            // The error's advice to name a server would mislead after `:remove 3`.
            Err(CommandError::NoLeader) => {
                self.complain_of_no_leader(
                    "There is no leader now. Let time run until one is elected".to_owned(),
                );
            }
            Err(error) => self.complain(error_with_names(&error, self.names())),
        }
        self.session.resume_after_secondary_violation();
        self.view.violation = self.session.violation();
        is_done
    }

    /// Says that there is no leader. `usual` advises to wait, so it is shown only if that can help.
    pub(super) fn complain_of_no_leader(&mut self, usual: String) {
        match self.scene().why_no_winner() {
            Some(reason) => self.complain(format!("There is no leader. {reason}")),
            None => self.complain(usual),
        }
        self.toast_state.misses_leader = true;
    }

    pub(super) fn drop_outdated_toast(&mut self) {
        if self.toast_state.misses_leader && !self.session.snapshot().leaders().is_empty() {
            (self.view.toast, self.toast_state.misses_leader) = (None, false);
        }
    }

    /// Executes the commands of one line at the same moment, unless the task refuses one.
    /// One `u` undoes them all.
    pub(super) fn give_commands(&mut self, commands: Vec<Command>) {
        // A recovered past counts towards the task's limit.
        if !self.recover_past() || !self.is_permitted(&commands) {
            return;
        }

        let before = self.session.commands().len();
        for (place, command) in commands.into_iter().enumerate() {
            self.dispatch_if_supported(Action::Do(command));
            if self.session.commands().len() <= before + place {
                break;
            }
            if place > 0 {
                self.session.join_last_command();
            }
        }
    }

    /// Does what a typed line asks for. If a task refuses that, it names the command of the line.
    pub(super) fn with_typed_verb(&mut self, line: &str, work: impl FnOnce(&mut Self)) {
        self.typed_verb = palette::line_in(line, "").ok().map(|line| line.name);
        work(self);
        self.typed_verb = None;
    }

    /// Returns true if the current task permits all these commands. Otherwise shows the reason.
    fn is_permitted(&mut self, commands: &[Command]) -> bool {
        let Some(first) = commands.first() else {
            return true;
        };
        let verb = self
            .typed_verb
            .or_else(|| Some(verb_of(first, self.session.snapshot())));

        let given = self.session.commands().len();
        let permitted = self
            .files
            .get()
            .permits(AttemptedCommands { verb, commands }, given);
        permitted.map_err(|sentence| self.complain(sentence)).is_ok()
    }

    /// Gives the command of a key such as `c`. It acts on the selected server, but `r` prefers a stopped one.
    pub(super) fn apply_server_verb(&mut self, verb: Verb) {
        let cluster = self.session.snapshot();
        let selected = self.view.selected(cluster).and_then(|id| cluster.node(id));
        let stopped = || self.find_server_to_restart().and_then(|id| cluster.node(id));
        let target = match verb {
            Verb::Restart => stopped().or(selected),
            Verb::Crash | Verb::CutPower | Verb::Freeze | Verb::FireTimer => selected,
        };
        let Some(node) = target else {
            return self.complain("There is no server.");
        };

        self.give_command(verb.command(node));
    }

    /// Returns the selected server if it is stopped, else the stopped server that the user stopped
    /// last, else any stopped server.
    pub(super) fn find_server_to_restart(&self) -> Option<NodeId> {
        let cluster = self.session.snapshot();
        let is_down_or_frozen = |id: &NodeId| {
            let node = cluster.node(*id);
            node.is_some_and(|node| node.condition != Condition::Up)
        };
        if cluster.nodes.iter().all(NodeView::is_up) {
            return None;
        }
        let by_user = self
            .session
            .commands()
            .iter()
            .rev()
            .filter_map(|timed| match timed.command {
                Command::Crash(id) | Command::CutPower(id) | Command::Tear(id) | Command::Freeze(id) => {
                    Some(id)
                }
                _ => None,
            });
        let others = cluster.nodes.iter().map(|node| node.id);
        let selected = self.view.selected(cluster).into_iter();
        selected.chain(by_user).chain(others).find(is_down_or_frozen)
    }

    pub(super) fn propose_next(&mut self) {
        let next = self.cx().next_value();
        if self.propose(None, &(self.machine_vtable().example)(next)) {
            self.proposed = next;
        }
    }

    /// Starts or stops the simulated clients.
    pub(super) fn toggle_workload(&mut self) {
        let asks = self.session.snapshot().settings.load.is_some();
        self.give_command(Command::Load((!asks).then(Load::default)));
    }

    /// Proposes a command at a server. Without a server, chooses the selected one if it leads, else
    /// the leader with the highest term, and tells the user.
    pub(super) fn propose(&mut self, to: Option<NodeId>, command: &str) -> bool {
        let command = command.trim();
        if command.is_empty() {
            self.complain(format!(
                "Type a value to propose, for example {}",
                (self.machine_vtable().example)(7)
            ));
            return false;
        }
        if let Err(error) = self.machine_vtable().check_command(command) {
            self.complain(error.to_string());
            return false;
        }

        let (cluster, names) = (self.session.snapshot(), self.names());
        let selected = self.view.selected(cluster);
        let goal = to.or(self.view.proposal_goal(cluster));
        let goal = goal.or_else(|| self.scene().receiver_without_leader());
        let told = goal
            .and_then(|id| cluster.node(id))
            .filter(|node| Some(node.id) != selected);
        let told = told.map(|node| {
            format!(
                "Sent {command} to {}, which is in term {}",
                names.of(node.id),
                node.term
            )
        });
        // The user may not know that there is another leader by now.
        let newest = cluster.leaders().first().map(|leader| leader.id);
        let (told, for_buttons) = match (goal, newest) {
            (Some(old), Some(id)) if to.is_none() && old != id && !self.toast_state.is_at_prompt => {
                let (old, new) = (names.of(old), names.of(id));
                let news = format!("{old} gets {command}, but {new} leads now.");
                (
                    Some(format!(
                        "{news} Press {} to select {new}, and write there",
                        id.number()
                    )),
                    Some(format!("{news} Click {new} to write there")),
                )
            }
            _ => (told, None),
        };
        let command = Command::Propose {
            to: goal,
            command: command.to_owned(),
        };
        if !self.is_permitted(slice::from_ref(&command)) {
            return false;
        }
        match self.session.command(command) {
            Ok(()) => {
                if let Some(told) = told {
                    self.tell(told);
                }
                if let Some(text) = for_buttons {
                    self.cx().reword_for_buttons(text);
                }
                self.tell_of_branch();
                true
            }
            Err(error @ CommandError::NoLeader) => {
                self.complain_of_no_leader(format!(
                    "{error}: :propose 3 {}",
                    (self.machine_vtable().example)(1)
                ));
                if self.scene().why_no_winner().is_none() {
                    self.cx()
                        .reword_for_buttons("There is no leader now. Press ▶ until there is one.".to_owned());
                }
                false
            }
            Err(error) => {
                self.complain(error_with_names(&error, self.names()));
                false
            }
        }
    }
}
