//! Gives the commands of a block, and decides when time runs.

use raft_consensus::types::NodeId;
use raft_server::machine::{Inspect, KeyValueCommand};
use raft_simulator::playground::{Command, NODES_MAX};

use super::Compiler;
use super::block::Meaning;
use super::script::{Status, StatusForm};
use crate::language::{Cluster, Verb, Wait, decider_of};
use crate::lesson::CommandKind;
use crate::rehearsal::{Mishap, Need, Run, awaits_elections, comes_first, takes_time};
use crate::save::scalar::brief;
use crate::teaching::homework::permit::Attempt;
use crate::teaching::lessons::markdown::Line;

/// The commands since time last ran.
struct Pending {
    line: usize,
    commands: Vec<Command>,
    /// True if a server led before them.
    was_led: bool,
}

/// The state of a block between two lines.
#[derive(Default)]
struct Between {
    pending: Option<Pending>,
    /// The server whose answer the last line has waited for.
    decider: Option<NodeId>,
    /// The `status` lines since the last command. They show its effect, if time runs for that.
    statuses: Vec<StatusForm>,
}

impl<M: Inspect + Default> Compiler<'_, M> {
    /// Returns the server whose answer ends the block.
    pub(super) fn perform(&mut self, lines: Vec<(&Line, Meaning)>, is_unseen: bool) -> Option<NodeId> {
        self.stage.rehearsal.begin_block();
        let mut between = Between::default();
        for (line, meaning) in lines {
            if self.gives_up() || self.stage.is_derailed {
                return None;
            }
            if let Err(mishap) = self.perform_line(line, meaning, &mut between) {
                self.stage.is_derailed = matches!(mishap, Mishap::Unmet { .. });
                self.refuse_line(line, mishap);
            }
        }

        // The answer to a question must not happen unseen, so a fault that prepares a part lets no time run.
        let is_due = |pending: &Pending| !is_unseen || pending.commands.iter().any(takes_time);
        if let Some(Pending {
            line,
            commands,
            was_led,
        }) = between.pending.take().filter(is_due)
        {
            let may_elect = was_led && !is_unseen && awaits_elections(commands.iter());
            if let Err(mishap) = self.stage.rehearsal.settle(may_elect) {
                self.refuse(line, mishap);
            }
        }
        self.place_statuses(&mut between);
        between.decider
    }

    /// Gives the `status` lines since the last command the current moment.
    fn place_statuses(&mut self, between: &mut Between) {
        let rehearsal = &self.stage.rehearsal;
        let commands = rehearsal.commands();
        let Run { until, events, .. } = rehearsal.run_after(commands);
        let placed = between.statuses.drain(..).map(|form| Status {
            form,
            at: until,
            events,
            commands,
        });
        self.statuses.extend(placed);
    }

    fn perform_line(&mut self, line: &Line, meaning: Meaning, between: &mut Between) -> Result<(), Mishap> {
        let rehearsal = &mut self.stage.rehearsal;
        match meaning {
            Meaning::Typed(verb, arguments) => {
                self.pause_before(verb.kind, between)?;
                self.give_typed(line, verb, &arguments, between)
            }
            Meaning::Released(command) => {
                self.pause_before(CommandKind::of(&command), between)?;
                self.give(line, None, vec![command], between)
            }
            Meaning::Until(text) => {
                let wait = rehearsal.with_cluster(|cluster| Wait::until(&text, cluster));
                let wait = wait.map_err(Mishap::Unreadable)?;
                self.wait(&wait, line, between)
            }
            Meaning::Wait(wait) => self.wait(&wait, line, between),
            Meaning::View(text) => {
                let text = rehearsal.with_cluster(|cluster| with_usual_server(text, cluster));
                let checked = self.surroundings.check_view(&text, &rehearsal.snapshot());
                checked.map_err(Mishap::Unreadable)?;

                between.statuses.extend(StatusForm::of(&text));
                self.view.push(text);
                Ok(())
            }
            Meaning::Origin(_) | Meaning::Seed(_) | Meaning::Figure2(_) | Meaning::Story(_) => {
                let problem = "This begins a new cluster, so it must come first in its block";
                Err(Mishap::Unreadable(problem.to_owned()))
            }
        }
    }

    /// Lets the last command have its effect, if the next one builds on it.
    fn pause_before(&mut self, next: CommandKind, between: &mut Between) -> Result<(), Mishap> {
        let last = between
            .pending
            .as_ref()
            .and_then(|pending| pending.commands.last());
        if last.is_some_and(|last| comes_first(last, next)) {
            between.pending = None;
            self.stage.rehearsal.settle(false)?;
        }
        self.place_statuses(between);
        Ok(())
    }

    /// Gives a command. If its leader or its message is not there yet, waits for that first.
    fn give_typed(
        &mut self,
        line: &Line,
        verb: &Verb,
        arguments: &str,
        between: &mut Between,
    ) -> Result<(), Mishap> {
        let rehearsal = &mut self.stage.rehearsal;
        let need = rehearsal.with_cluster(|cluster| Need::message(verb, arguments, cluster));
        if let Some(need @ Need::Message(from, to)) = need {
            let names = rehearsal.shown_names();
            rehearsal.wait(&need.wait()).map_err(|mishap| match mishap {
                Mishap::TooLong => mishap,
                _ => Mishap::Unreadable(format!(
                    "No message is on its way from {} to {}, and none follows",
                    names.of(from),
                    names.of(to)
                )),
            })?;
        }

        let text = format!("{} {arguments}", verb.name);
        let mut attempt = |this: &mut Self| {
            let commands = this.stage.rehearsal.read(text.trim_end())?;
            this.give(line, Some(verb.name), commands, between)
        };
        match attempt(self) {
            Err(Mishap::NoLeader) => {
                self.stage
                    .rehearsal
                    .wait(&Need::Leader.wait())
                    .map_err(|mishap| match mishap {
                        Mishap::Unmet { instead } => {
                            Mishap::Unreadable(format!("This needs a leader, but {instead}"))
                        }
                        mishap => mishap,
                    })?;
                attempt(self)
            }
            given => given,
        }
    }

    fn give(
        &mut self,
        line: &Line,
        verb: Option<&str>,
        commands: Vec<Command>,
        between: &mut Between,
    ) -> Result<(), Mishap> {
        if let Some(referee) = &self.referee {
            let (given, (now, _)) = (self.stage.rehearsal.commands(), self.stage.rehearsal.moment());
            let attempt = Attempt {
                verb,
                commands: &commands,
            };
            if let Some(refusal) = referee.refusal(attempt, given, now) {
                return Err(Mishap::Refused(refusal));
            }
        }

        let was_led = !self.stage.rehearsal.snapshot().leaders().is_empty();
        between.decider = None;

        for command in commands {
            self.stage.rehearsal.give(command.clone())?;

            // A slide can be about a refusal, so it is no mistake.
            if let Some(refusal) = self.stage.rehearsal.refusal() {
                self.remark(line.number, format!("`{}`: {refusal}", brief(&line.text)));
            }
            if let Command::Propose { command, .. } = &command
                && let Some(doubt) = doubt_about(command)
                && !self
                    .stage
                    .rehearsal
                    .with_cluster(|cluster| cluster.played.is_own())
            {
                self.remark(line.number, doubt);
            }

            let pending = between.pending.get_or_insert_with(|| Pending {
                line: line.number,
                commands: Vec::new(),
                was_led,
            });
            pending.commands.push(command);
        }
        Ok(())
    }

    fn wait(&mut self, wait: &Wait, line: &Line, between: &mut Between) -> Result<(), Mishap> {
        self.place_statuses(between);
        let follows_command = between.pending.take().is_some();
        let rehearsal = &mut self.stage.rehearsal;
        let Wait::Until(condition) = wait else {
            between.decider = None;
            return rehearsal.wait(wait);
        };

        // A server that has asked to join exists only later.
        let servers = rehearsal.snapshot().nodes.len() as u64;
        let most = if rehearsal.has_given(CommandKind::Join) {
            NODES_MAX
        } else {
            servers
        };
        if let Some(problem) = condition.impossible_with(&(servers..=most)) {
            return Err(Mishap::Unreadable(rehearsal.shown_names().apply(&problem)));
        }

        let before = rehearsal.moment();
        rehearsal.wait(wait)?;
        between.decider = decider_of(condition);

        // After a partition, the old leader still leads. Authors expect a new one.
        if follows_command && rehearsal.moment() == before {
            let remark = format!(
                "`{}` is true at once, so no time runs. `wait 0ms` says that",
                brief(&line.text)
            );
            self.remark(line.number, remark);
        }
        Ok(())
    }
}

/// Returns a line about the view for a player that knows no names. Only `node` has a server.
fn with_usual_server(line: String, cluster: &Cluster<'_>) -> String {
    let server = line
        .strip_prefix("node ")
        .filter(|word| cluster.node_called(word).is_some() || cluster.node(word).is_err())
        .and_then(|word| cluster.server(word).ok());
    server.map_or(line, |id| format!("node {id}"))
}

/// Says so if the key-value store does not read a write as its author may think.
fn doubt_about(write: &str) -> Option<String> {
    match KeyValueCommand::parse(write.as_bytes()) {
        Ok(KeyValueCommand::Set(key, _)) if key.ends_with(['+', '-', '*', '/']) => Some(format!(
            "The store can't calculate, so this sets the key `{}`",
            brief(&key)
        )),
        Ok(_) => None,
        Err(error) => Some(format!("The client gets an error, because {error}")),
    }
}
