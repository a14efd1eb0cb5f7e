//! Executes the commands of a block, and decides when time runs.
//!
//! To *settle* is to let time run until the commands so far have had their effect.

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Command, NODES_MAX};

use super::LectureCompiler;
use super::block::{ScriptStatement, ScriptStatements};
use super::script::ScriptViewRequest;
use crate::language::{
    ClusterCommandSpec, ParseContext, WaitCommand, find_awaited_responder, translate_stored_line,
};
use crate::lesson::{CommandKind, Condition};
use crate::player::PlayableCluster as _;
use crate::rehearsal::{
    CommandPrerequisite, RehearsalError, RunSegment, effect_includes_elections, has_delayed_effect,
    must_finish_before_next,
};
use crate::save::scalar::brief;
use crate::teaching::homework::permit::AttemptedCommands;
use crate::teaching::slides::markdown::CommandBlockLine;

/// The commands that were executed since time last ran.
struct UnsettledCommands {
    first_line: usize,
    commands: Vec<Command>,
    /// True if the cluster had a leader before these commands.
    had_leader: bool,
}

/// The state of a block between two lines.
#[derive(Default)]
struct CommandBlockState {
    unsettled: Option<UnsettledCommands>,
    /// The server whose answer the last line has waited for.
    decider: Option<NodeId>,
    /// The view commands since the last cluster command. They get their moment only after that
    /// command has settled, so that they show its effect.
    pending_view_commands: Vec<String>,
}

impl LectureCompiler<'_> {
    /// Executes the body of a block, and reports its mistakes.
    ///
    /// Returns the server whose answer the last line has waited for, if any.
    pub(super) fn execute_statements(
        &mut self,
        statements: ScriptStatements<'_>,
        is_offscreen: bool,
    ) -> Option<NodeId> {
        self.cluster.rehearsal.begin_command_block();
        let mut state = CommandBlockState::default();
        let mut has_skipped_lines = false;

        for (line, statement) in statements {
            if self.has_too_many_mistakes() {
                return None;
            }
            // A line that does not parse is wrong whatever has happened before it.
            if self.cluster.has_failed_wait && statement.is_valid() {
                has_skipped_lines = true;
                continue;
            }
            if let Err(error) = self.execute_statement(line, statement, &mut state) {
                self.cluster.has_failed_wait |= matches!(error, RehearsalError::Unmet { .. });
                self.report_refused_line(line, &error.to_string());
            }
        }
        if has_skipped_lines {
            return None;
        }

        if let Some(unsettled) = &state.unsettled {
            self.settle_at_end_of_block(unsettled, is_offscreen);
        }
        self.schedule_pending_view_commands(&mut state);
        state.decider
    }

    /// Reports a mistake in `line`, with the host's advice on what to write instead.
    pub(super) fn report_refused_line(&mut self, line: &CommandBlockLine, problem: &str) {
        let rehearsal = &mut self.cluster.rehearsal;
        let used_count = rehearsal.executed_command_count();
        let (now, _) = rehearsal.current_moment();
        let permits = |commands: &[Command]| {
            let attempt = AttemptedCommands { verb: None, commands };
            let enforcer = self.limit_enforcer.as_ref();
            enforcer.is_none_or(|enforcer| enforcer.explain_refusal(attempt, used_count, now).is_none())
        };

        let explanation = rehearsal
            .with_parse_context(|context| self.host.explain_refusal(&line.text, problem, context, &permits));
        self.report_command_mistake(line, explanation);
    }

    /// Lets time run until the last commands of a block have had their effect.
    fn settle_at_end_of_block(&mut self, unsettled: &UnsettledCommands, is_offscreen: bool) {
        // The answer to a question must not happen offscreen, so a fault that prepares a part lets
        // no time run.
        if is_offscreen && !unsettled.commands.iter().any(has_delayed_effect) {
            return;
        }

        let may_elect =
            unsettled.had_leader && !is_offscreen && effect_includes_elections(unsettled.commands.iter());
        if let Err(error) = self.cluster.rehearsal.run_until_settled(may_elect) {
            self.report_mistake(unsettled.first_line, error);
        }
    }

    /// Turns the pending view commands into requests for the current moment.
    fn schedule_pending_view_commands(&mut self, state: &mut CommandBlockState) {
        let rehearsal = &self.cluster.rehearsal;
        let command_count = rehearsal.executed_command_count();
        let RunSegment {
            until: now, events, ..
        } = rehearsal.run_segment_after(command_count);

        for command in state.pending_view_commands.drain(..) {
            self.view_requests.push(ScriptViewRequest {
                command,
                time: now,
                events,
                command_count,
            });
        }
    }

    fn execute_statement(
        &mut self,
        line: &CommandBlockLine,
        statement: ScriptStatement,
        state: &mut CommandBlockState,
    ) -> Result<(), RehearsalError> {
        let rehearsal = &mut self.cluster.rehearsal;
        match statement {
            ScriptStatement::Typed(verb, arguments) => {
                self.settle_if_next_command_depends(verb.kind, state)?;
                self.await_prerequisites_and_execute(line, verb, &arguments, state)
            }
            ScriptStatement::Ron(command) => {
                self.settle_if_next_command_depends(CommandKind::of(&command), state)?;
                self.execute_commands(line, None, vec![command], state)
            }
            ScriptStatement::Until(condition_text) => {
                let wait = rehearsal
                    .with_parse_context(|context| WaitCommand::parse_until(&condition_text, context))
                    .map_err(RehearsalError::Unreadable)?;
                self.execute_wait(&wait, line, state)
            }
            ScriptStatement::Wait(wait) => self.execute_wait(&wait, line, state),
            ScriptStatement::View(view_command) => {
                let view_command = rehearsal
                    .with_parse_context(|context| replace_server_name_with_id(view_command, context));
                self.host
                    .validate_view_command(&view_command, &rehearsal.snapshot())
                    .map_err(RehearsalError::Unreadable)?;

                state.pending_view_commands.push(view_command.clone());
                self.view_commands.push(view_command);
                Ok(())
            }
            ScriptStatement::Invalid(problem) => Err(RehearsalError::Unreadable(problem)),
            ScriptStatement::Origin(_)
            | ScriptStatement::Seed(_)
            | ScriptStatement::Figure2(_)
            | ScriptStatement::Story(_) => {
                let problem = "This begins a new cluster, so it must come first in its block";
                Err(RehearsalError::Unreadable(problem.to_owned()))
            }
        }
    }

    /// Lets the previous command have its effect, if a command of `next_kind` builds on it.
    fn settle_if_next_command_depends(
        &mut self,
        next_kind: CommandKind,
        state: &mut CommandBlockState,
    ) -> Result<(), RehearsalError> {
        if let Some(unsettled) = &state.unsettled
            && let Some(previous) = unsettled.commands.last()
            && must_finish_before_next(previous, next_kind)
        {
            state.unsettled = None;
            self.cluster.rehearsal.run_until_settled(false)?;
        }

        self.schedule_pending_view_commands(state);
        Ok(())
    }

    /// Executes a command such as `write x=1`. If it needs a leader or a message that doesn't exist
    /// yet, waits for that first.
    fn await_prerequisites_and_execute(
        &mut self,
        line: &CommandBlockLine,
        verb: &ClusterCommandSpec,
        arguments: &str,
        state: &mut CommandBlockState,
    ) -> Result<(), RehearsalError> {
        self.wait_for_required_message(verb, arguments)?;

        let command_text = format!("{} {arguments}", verb.name);
        let command_text = command_text.trim_end();
        let mut parse_and_execute = |compiler: &mut Self| {
            let text = compiler.translate_if_stored(line, command_text, |rehearsal| {
                rehearsal.with_parse_context(|context| translate_stored_line(command_text, context))
            });
            let commands = compiler.cluster.rehearsal.parse_command_line(&text)?;
            compiler.execute_commands(line, Some(verb.name), commands, state)
        };

        match parse_and_execute(self) {
            Err(RehearsalError::NoLeader) => {
                self.wait_for_leader()?;
                parse_and_execute(self)
            }
            result => result,
        }
    }

    /// If a command such as `drop` is about a link without a message, waits until one is sent.
    fn wait_for_required_message(
        &mut self,
        verb: &ClusterCommandSpec,
        arguments: &str,
    ) -> Result<(), RehearsalError> {
        let rehearsal = &mut self.cluster.rehearsal;
        let prerequisite = rehearsal.with_parse_context(|context| {
            CommandPrerequisite::for_message_in_flight(verb, arguments, context)
        });
        let Some(prerequisite @ CommandPrerequisite::Message(sender, receiver)) = prerequisite else {
            return Ok(());
        };

        let names = rehearsal.server_display_names();
        match rehearsal.play_wait_command(&prerequisite.to_wait_command()) {
            Ok(()) => Ok(()),
            Err(RehearsalError::TooLong) => Err(RehearsalError::TooLong),
            Err(_) => Err(RehearsalError::Unreadable(format!(
                "No message is on its way from {} to {}, and none follows",
                names.of(sender),
                names.of(receiver)
            ))),
        }
    }

    /// Lets time run until the cluster has a leader.
    fn wait_for_leader(&mut self) -> Result<(), RehearsalError> {
        match self
            .cluster
            .rehearsal
            .play_wait_command(&CommandPrerequisite::Leader.to_wait_command())
        {
            Err(RehearsalError::Unmet { instead }) => Err(RehearsalError::Unreadable(format!(
                "This needs a leader, but {instead}"
            ))),
            result => result,
        }
    }

    /// Executes the cluster commands that one line stands for, without letting time run.
    /// `verb` is `None` for a line in RON syntax.
    fn execute_commands(
        &mut self,
        line: &CommandBlockLine,
        verb: Option<&str>,
        commands: Vec<Command>,
        state: &mut CommandBlockState,
    ) -> Result<(), RehearsalError> {
        self.require_permitted_by_task(verb, &commands)?;

        let had_leader = !self
            .cluster
            .rehearsal
            .view_without_contents()
            .leaders()
            .is_empty();
        state.decider = None;

        for command in commands {
            self.cluster.rehearsal.resume_and_execute(command.clone())?;
            self.report_refusal(line);

            let unsettled = state.unsettled.get_or_insert_with(|| UnsettledCommands {
                first_line: line.number,
                commands: Vec::new(),
                had_leader,
            });
            unsettled.commands.push(command);
        }
        Ok(())
    }

    /// Returns an error if the script belongs to a task that forbids these commands at this moment.
    fn require_permitted_by_task(
        &self,
        verb: Option<&str>,
        commands: &[Command],
    ) -> Result<(), RehearsalError> {
        let Some(enforcer) = &self.limit_enforcer else {
            return Ok(());
        };

        let earlier_command_count = self.cluster.rehearsal.executed_command_count();
        let (now, _) = self.cluster.rehearsal.current_moment();
        match enforcer.explain_refusal(AttemptedCommands { verb, commands }, earlier_command_count, now) {
            Some(refusal) => Err(RehearsalError::Refused(refusal)),
            None => Ok(()),
        }
    }

    /// Adds a remark if a server has refused the command that was just executed.
    fn report_refusal(&mut self, line: &CommandBlockLine) {
        // A slide can be about a refusal, so it is no mistake.
        if let Some(refusal) = self.cluster.rehearsal.describe_latest_refusal() {
            self.report_remark(line.number, format!("`{}`: {refusal}", brief(&line.text)));
        }
    }

    /// Executes a `wait` or an `until` line. It takes the place of settling the earlier commands.
    fn execute_wait(
        &mut self,
        wait: &WaitCommand,
        line: &CommandBlockLine,
        state: &mut CommandBlockState,
    ) -> Result<(), RehearsalError> {
        self.schedule_pending_view_commands(state);
        let follows_command = state.unsettled.is_some();
        state.unsettled = None;

        let WaitCommand::Until(condition) = wait else {
            state.decider = None;
            return self.cluster.rehearsal.play_wait_command(wait);
        };
        self.require_possible_condition(condition)?;

        let moment_before = self.cluster.rehearsal.current_moment();
        self.cluster.rehearsal.play_wait_command(wait)?;
        state.decider = find_awaited_responder(condition);

        // Warn if the condition was already true. For example, the old leader still leads after a
        // partition, but authors expect a new one.
        if follows_command && self.cluster.rehearsal.current_moment() == moment_before {
            let remark = format!(
                "`{}` is true at once, so no time runs. `wait 0ms` says that",
                brief(&line.text)
            );
            self.report_remark(line.number, remark);
        }
        Ok(())
    }

    /// Returns an error if `condition` can never be met with this number of servers.
    fn require_possible_condition(&mut self, condition: &Condition) -> Result<(), RehearsalError> {
        let rehearsal = &mut self.cluster.rehearsal;
        let server_count = rehearsal.snapshot().nodes.len() as u64;
        // A server that has asked to join exists only later.
        let max_server_count = if rehearsal.has_executed(CommandKind::Join) {
            NODES_MAX
        } else {
            server_count
        };

        match condition.impossible_with(&(server_count..=max_server_count)) {
            Some(problem) => Err(RehearsalError::Unreadable(
                rehearsal.server_display_names().replace_usual_names(&problem),
            )),
            None => Ok(()),
        }
    }
}

/// Rewrites `node <name>` as e.g. `node S2`, because the lecture player knows no custom names.
/// No other view command names a server, so those are returned unchanged.
fn replace_server_name_with_id(view_command: String, context: &ParseContext<'_>) -> String {
    let Some(argument) = view_command.strip_prefix("node ") else {
        return view_command;
    };

    let needs_lookup =
        context.find_node_by_custom_name(argument).is_some() || context.parse_node(argument).is_err();
    if needs_lookup && let Ok(id) = context.parse_node_leniently(argument) {
        return format!("node {id}");
    }
    view_command
}
