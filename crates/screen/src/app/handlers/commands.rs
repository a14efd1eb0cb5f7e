//! Gives the user's commands and proposals to the cluster, and reports refusals.

use std::slice;

use raft_consensus::types::NodeId;
use raft_play_files::language::find_verb_for_command;
use raft_play_files::teaching::homework::permit::AttemptedCommands;
use raft_simulator::playground::{Command, CommandError, Load};

use super::travel;
use crate::state::action::Verb;
use crate::workspace::Workspace;

/// A message that tells the user which server has received a proposal.
struct ProposalNotice {
    text: String,
    /// The wording for hosts with buttons, if `text` names a key.
    for_buttons: Option<String>,
}

/// Gives a command to the cluster. If the task or the cluster refuses it, shows the reason and
/// returns false.
pub(crate) fn execute_cluster_command(cx: &mut Workspace, command: Command) -> bool {
    let is_permitted = check_task_permits_or_show_error(cx, slice::from_ref(&command));
    if !is_permitted {
        return false;
    }

    // A task and the course must be the same for every student, so they never read files.
    let reads_files = cx.view.course.is_none() && cx.files.task_end_time().is_none();
    let result = match command {
        Command::Restart(node) if reads_files => cx.run.restart_from_files(node),
        command => cx.run.command(command),
    };
    let is_accepted = result.is_ok();
    match result {
        Ok(()) => travel::announce_new_branch(cx),
        // The error's advice to name a server would mislead after `:remove 3`.
        Err(CommandError::NoLeader) => {
            cx.show_no_leader_error("There is no leader now. Let time run until one is elected".to_owned());
        }
        Err(error) => cx.show_error(cx.server_names().format_error(&error)),
    }

    cx.run.resume_after_secondary_violation();
    cx.view.violation = cx.run.violation();
    is_accepted
}

/// Returns true if the current task permits all these commands. Otherwise shows the reason.
pub(crate) fn check_task_permits_or_show_error(cx: &mut Workspace, commands: &[Command]) -> bool {
    let Some(first_command) = commands.first() else {
        return true;
    };
    let verb = cx
        .typed_verb
        .unwrap_or_else(|| find_verb_for_command(first_command, cx.run.cluster()));
    let attempt = AttemptedCommands {
        verb: Some(verb),
        commands,
    };

    let earlier_command_count = cx.run.commands().len();
    if let Err(refusal) = cx.files.check_commands_permitted(attempt, earlier_command_count) {
        cx.show_file_error(&refusal);
        return false;
    }
    true
}

/// Gives the command of a key such as `c` (crash) to the selected server. `r` (restart) prefers
/// a stopped server.
pub(crate) fn apply_server_verb(cx: &mut Workspace, verb: Verb) {
    let cluster = cx.run.cluster();
    let selected = cx.view.selected(cluster).and_then(|id| cluster.node(id));
    let target = match verb {
        Verb::Restart => {
            let stopped = cx.find_server_to_restart().and_then(|id| cluster.node(id));
            stopped.or(selected)
        }
        Verb::Crash | Verb::CutPower | Verb::Freeze | Verb::FireTimer => selected,
    };
    let Some(node) = target else {
        return cx.show_error("There is no server.");
    };

    execute_cluster_command(cx, verb.command(node));
}

/// Proposes the state machine's next example command: `x=1`, then `x=2`, and so on.
pub(crate) fn propose_next_value(cx: &mut Workspace) {
    let value = cx.next_proposal_value();
    let command = (cx.machine_vtable().example)(value);

    let is_accepted = propose(cx, None, &command);
    if is_accepted {
        cx.last_proposed_number = value;
    }
}

/// Starts or stops the simulated clients.
pub(crate) fn toggle_workload(cx: &mut Workspace) {
    let is_running = cx.run.cluster().settings.load.is_some();
    let load = if is_running { None } else { Some(Load::default()) };
    execute_cluster_command(cx, Command::Load(load));
}

/// Proposes a state machine command at the server `to`. The default is the selected server if
/// it leads, else the leader with the highest term. If the proposal is refused, shows the
/// reason and returns false.
pub(crate) fn propose(cx: &mut Workspace, to: Option<NodeId>, command: &str) -> bool {
    let command = command.trim();
    if command.is_empty() {
        let example = (cx.machine_vtable().example)(7);
        cx.show_error(format!("Type a value to propose, for example {example}"));
        return false;
    }
    if let Err(error) = cx.machine_vtable().check_command(command) {
        cx.show_error(error.to_string());
        return false;
    }

    let receiver = to
        .or(cx.view.proposal_goal(cx.run.cluster()))
        .or_else(|| cx.current_frame().write_target_without_leader());
    let is_default_receiver = to.is_none();
    let notice = receiver.and_then(|id| format_proposal_notice(cx, command, id, is_default_receiver));

    let proposal = Command::Propose {
        to: receiver,
        command: command.to_owned(),
    };
    let is_permitted = check_task_permits_or_show_error(cx, slice::from_ref(&proposal));
    if !is_permitted {
        return false;
    }
    let result = cx.run.command(proposal);
    if let Err(error) = result {
        show_proposal_error(cx, &error);
        return false;
    }

    if let Some(notice) = notice {
        cx.show_notice(notice.text);
        if let Some(text) = notice.for_buttons {
            cx.set_toast_text_for_buttons(text);
        }
    }
    travel::announce_new_branch(cx);
    true
}

/// Returns e.g. `Sent x=1 to S2, which is in term 3`, or `None` if the proposal goes to the
/// selected server as the user expects.
fn format_proposal_notice(
    cx: &Workspace,
    command: &str,
    receiver: NodeId,
    is_default_receiver: bool,
) -> Option<ProposalNotice> {
    let cluster = cx.run.cluster();
    let receiver_name = cx.server_names().of(receiver);

    // The user may not know that there is another leader by now.
    if is_default_receiver
        && !cx.toast_state.is_at_prompt
        && let Some(newest_leader) = cluster.leaders().first()
        && newest_leader.id != receiver
    {
        let leader_name = cx.server_names().of(newest_leader.id);
        let leader_key = newest_leader.id.number();
        let warning = format!("{receiver_name} gets {command}, but {leader_name} leads now.");
        return Some(ProposalNotice {
            text: format!("{warning} Press {leader_key} to select {leader_name}, and write there"),
            for_buttons: Some(format!("{warning} Click {leader_name} to write there")),
        });
    }

    if cx.view.selected(cluster) == Some(receiver) {
        return None;
    }
    let term = cluster.node(receiver)?.term;
    Some(ProposalNotice {
        text: format!("Sent {command} to {receiver_name}, which is in term {term}"),
        for_buttons: None,
    })
}

fn show_proposal_error(cx: &mut Workspace, error: &CommandError) {
    if !matches!(error, CommandError::NoLeader) {
        return cx.show_error(cx.server_names().format_error(error));
    }

    // The error advises to name a server, so add an example of that.
    let example = (cx.machine_vtable().example)(1);
    let colon = cx.toast_state.command_prefix();
    cx.show_no_leader_error(format!("{error}: {colon}propose 3 {example}"));

    let can_elect_leader = cx.current_frame().explain_why_no_leader().is_none();
    if can_elect_leader {
        cx.set_toast_text_for_buttons("There is no leader now. Press ▶ until there is one.".to_owned());
    }
}
