//! Plays rounds in the simulator. Only a run that the real algorithm has repeated counts as an answer.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_consensus::__private::is_plain_figure_2;
use raft_consensus::types::{NodeId, VirtualTime};
use raft_server::machine::KeyValue;
use raft_simulator::playground::{
    ClusterView, Command, Condition, DiskFault, DiskSettings, LinkSettings, NodeView, RoleView, Settings,
    Span, Switch, TimedCommand, World, node_names,
};

use super::log::{Entry, Log};
use super::present::{entry_of, has};
use super::state::{State, TermTransition};
use crate::lesson::Step;
use crate::player::CommandPlayer;

/// Time after which messages have arrived and disks are synced.
const CALM: Duration = Duration::from_millis(60);
/// Maximum number of events and commands in a run.
const WORK_MAX: usize = 50_000;
/// Election timeout during the run, in milliseconds. Only commands begin elections.
const NO_TIMEOUT_MS: u64 = 3_000_000;

/// A run, in steps.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Run {
    /// The commands, in order of time.
    pub commands: Vec<TimedCommand>,
    /// The description and the end of each step.
    pub steps: Vec<(String, VirtualTime)>,
}

impl Run {
    /// Returns a note for each step, which waits for the step's end.
    pub fn notes(&self) -> impl Iterator<Item = Step> {
        self.steps.iter().map(|(text, end)| Step {
            until: format!("time {} ms", end.nanos() / 1_000_000).parse().ok(),
            ..Step::from(text)
        })
    }
}

/// Gives commands to a world and records them. A method returns `None` if the world does something else
/// than planned.
pub(super) struct WitnessRunRecorder<'a> {
    world: World<KeyValue>,
    state: &'a State,
    /// The settings to restore at the end.
    settings: Settings,
    run: Run,
    work: usize,
    /// The commands to propose. Other entries get `x=` and their index.
    pub(super) commands: BTreeMap<Entry, String>,
}

impl<'a> WitnessRunRecorder<'a> {
    /// Prepares a world in which nothing happens by itself, and describes that as the first step. The power
    /// of the servers at the positions `failing` fails, and the crashed ones in `needed` restart.
    pub(super) fn new(
        mut world: World<KeyValue>,
        state: &'a State,
        failing: &[usize],
        needed: &[usize],
    ) -> Option<Self> {
        world.keep_no_records();
        let seen = world.snapshot();
        let Settings {
            protections,
            manual,
            load,
            ..
        } = &seen.settings;
        let mut recorder = Self {
            world,
            state,
            settings: seen.settings.clone(),
            run: Run::default(),
            work: 0,
            commands: BTreeMap::new(),
        };
        let usual = Settings::default();
        let changes = [
            (*manual, Command::Manual(Switch::Off)),
            (load.is_some(), Command::Load(None)),
            (protections.lease, Command::Lease(Switch::Off)),
            (protections.check_quorum, Command::CheckQuorum(Switch::Off)),
            (protections.pre_vote, Command::PreVote(Switch::Off)),
            (
                seen.settings.link != usual.link || !seen.links.is_empty(),
                Command::Link {
                    from: None,
                    to: None,
                    settings: LinkSettings::default(),
                },
            ),
            (
                true,
                Command::Disk {
                    node: None,
                    settings: DiskSettings::default(),
                },
            ),
            (
                true,
                Command::ElectionTimeout {
                    min_ms: NO_TIMEOUT_MS,
                    max_ms: NO_TIMEOUT_MS,
                },
            ),
            (
                seen.settings.heartbeat != usual.heartbeat,
                Command::Heartbeat {
                    every_ms: millis(usual.heartbeat),
                },
            ),
            (true, Command::Batch { entries: 1 }),
            (!seen.cut.is_empty(), Command::Heal),
        ];
        changes
            .into_iter()
            .filter(|(is_needed, _)| *is_needed)
            .try_for_each(|(_, command)| recorder.give(command))?;
        recorder.connect(&[])?;
        recorder
            .world
            .snapshot()
            .messages
            .iter()
            .try_for_each(|message| recorder.give(Command::Drop(message.id)))?;
        recorder
            .ids(failing)
            .into_iter()
            .try_for_each(|id| recorder.give(Command::CutPower(id)))?;
        for node in &recorder.world.snapshot().nodes {
            if node.disk.syncs_fail || node.disk.room.is_some() {
                recorder.give(Command::DiskFault {
                    node: node.id,
                    fault: DiskFault::Mended,
                })?;
            }
            match node.condition {
                Condition::Frozen => recorder.give(Command::Thaw(node.id))?,
                Condition::Down if seen.node(node.id)?.is_up() || recorder.ids(needed).contains(&node.id) => {
                    recorder.give(Command::Restart(node.id))?;
                }
                Condition::Up | Condition::Down => {}
            }
        }
        // This fails if no election timer runs, and then there is nothing to do.
        let _ = recorder.give(Command::SpreadTimers);
        recorder.rest();
        recorder.until(|seen| seen.nodes.iter().all(|node| node.writes.is_empty()))?;
        let mut changes = preparations(&seen, &recorder.ids(needed));
        changes.extend((!failing.is_empty()).then(|| power_failure(state, failing)));
        if !changes.is_empty() {
            recorder.note(changes.join(" "));
        }
        Some(recorder)
    }

    fn give(&mut self, command: Command) -> Option<()> {
        self.work += 1;
        let (at, after) = (self.world.now(), self.world.carried_out());
        self.world
            .command(command.clone())
            .ok()
            .filter(|()| self.work < WORK_MAX)?;
        self.run.commands.push(TimedCommand { at, after, command });
        Some(())
    }

    /// Executes events until a condition is met.
    fn until(&mut self, is_met: impl Fn(&ClusterView) -> bool) -> Option<()> {
        let mut is_over = is_met(&self.world.snapshot());
        if !is_over {
            let mut player = CommandPlayer::endless().stopping_at_violations(true);
            player.play_while(&mut self.world, |world, _| {
                self.work += 1;
                is_over = is_met(&world.snapshot());
                !is_over && self.work + 1 < WORK_MAX
            });
        }
        is_over.then_some(())
    }

    fn rest(&mut self) {
        self.world.run_until(self.world.now().after(CALM));
    }

    /// Ends a step. The pause around its end lets a screen stop there without showing the next one.
    fn note(&mut self, text: String) {
        self.rest();
        self.run.steps.push((text, self.world.now()));
        self.rest();
    }

    /// Lets only these servers reach each other.
    fn connect(&mut self, group: &[NodeId]) -> Option<()> {
        let all: Vec<NodeId> = self.world.snapshot().nodes.iter().map(|node| node.id).collect();
        let alone = all.iter().filter(|id| !group.contains(id)).map(|id| vec![*id]);
        let groups: Vec<Vec<NodeId>> = [group.to_vec()]
            .into_iter()
            .filter(|group| !group.is_empty())
            .chain(alone)
            .collect();
        match groups.len() {
            1 if all.len() == 1 => Some(()),
            1 => self.give(Command::Heal),
            _ => self.give(Command::Partition(groups)),
        }
    }

    fn node(&mut self, id: NodeId) -> Option<NodeView> {
        self.world.snapshot().node(id).cloned()
    }

    /// Returns the last entry of a server. It identifies the whole log (§5.3).
    fn last(&mut self, id: NodeId) -> Option<Entry> {
        Some(entry_of(self.node(id)?.log.last_position()))
    }

    fn ids(&self, places: &[usize]) -> Vec<NodeId> {
        places.iter().map(|place| self.state.servers[*place].id).collect()
    }

    fn restart(&mut self, id: NodeId) -> Option<()> {
        self.give(Command::Crash(id))?;
        self.give(Command::Restart(id))
    }

    fn time_out_until(&mut self, id: NodeId, term: u64) -> Option<()> {
        (self.node(id)?.term.number()..term).try_for_each(|_| self.give(Command::FireTimer(id)))
    }

    fn slow_disk(&mut self, id: NodeId) -> Option<()> {
        self.until(|seen| seen.node(id).is_some_and(|node| node.writes.is_empty()))?;
        let settings = DiskSettings {
            latency: Span::new(Span::LONGEST, Span::LONGEST)?,
        };
        self.give(Command::Disk {
            node: Some(id),
            settings,
        })
    }

    /// Plays a round.
    pub(super) fn round(&mut self, round: &TermTransition) -> Option<()> {
        let (id, term) = (self.state.servers[round.leader].id, round.term);
        let kept = &round.after[round.leader];
        let text = if round.voters.is_empty() {
            format!("{id} leads term {term}.")
        } else {
            self.elect(round)?
        };
        let first = self.last(id)?.index + 1;
        for index in first..=round.log.last().index {
            if index == kept.last().index + 1 {
                self.slow_disk(id)?;
            }
            self.give(Command::Propose {
                to: Some(id),
                command: self
                    .commands
                    .get(&Entry { term, index })
                    .cloned()
                    .unwrap_or_else(|| format!("x={index}")),
            })?;
        }
        let had = round
            .log
            .clone()
            .with(term, self.last(id)?.index.checked_sub(round.log.last().index)?);
        if !round.voters.is_empty() || first <= round.log.last().index {
            self.note(format!("{text} Its log is {had}."));
        }
        self.replicate(round)?;
        if had != *kept {
            self.give(Command::CutPower(id))?;
            self.give(Command::Disk {
                node: Some(id),
                settings: DiskSettings::default(),
            })?;
            self.give(Command::Restart(id))?;
            self.note(format!(
                "The power of {id} fails before its new entries are on its disk. It restarts with {kept}."
            ));
        }
        (self.last(id)? == kept.last()).then_some(())
    }

    fn elect(&mut self, round: &TermTransition) -> Option<String> {
        let (id, term, voters) = (
            self.state.servers[round.leader].id,
            round.term,
            self.ids(&round.voters),
        );
        let leaders: Vec<NodeId> = self
            .world
            .leaders()
            .filter(|leader| voters.contains(leader))
            .collect();
        leaders.iter().try_for_each(|leader| self.restart(*leader))?;
        let skips = self.node(id)?.term.number() + 1 < term;
        self.connect(&voters)?;
        self.time_out_until(id, term)?;

        // A leader that keeps no entry of its term must lose its no-op.
        if round.after[round.leader].last().term < term && !is_plain_figure_2(self.settings.rules) {
            self.slow_disk(id)?;
        }
        self.until(|seen| {
            seen.node(id)
                .is_some_and(|node| matches!(node.role, RoleView::Leader { .. }))
        })?;
        self.connect(&[])?;
        let restarts = leaders
            .iter()
            .map(|leader| format!("{leader} restarts. "))
            .collect::<Vec<_>>()
            .concat();
        let times = if skips {
            "times out repeatedly"
        } else {
            "times out"
        };
        let names = self.state.names(round.voters.iter().copied());
        Some(format!(
            "{restarts}{id} {times}, and wins term {term} with the votes of {names}."
        ))
    }

    /// Sends one entry after the other, and cuts each link when its follower has enough.
    fn replicate(&mut self, round: &TermTransition) -> Option<()> {
        let id = self.state.servers[round.leader].id;
        let mut waiting = Vec::new();
        for (place, (server, log)) in self.state.servers.iter().zip(&round.after).enumerate() {
            // A leader in office can still miss the acknowledgement of a follower that has all entries.
            let acknowledges = self.node(server.id)?.is_up()
                && round.voters.is_empty()
                && *log == round.log
                && server.term <= round.term;
            if place != round.leader && (acknowledges || self.last(server.id)? != log.last()) {
                waiting.push((server.id, log));
            }
        }
        if waiting.is_empty() {
            return Some(());
        }
        let mut logs: Vec<&Log> = waiting.iter().map(|(_, log)| *log).collect();
        logs.sort();
        logs.dedup();
        let gets = |log: &&Log| {
            let ids: Vec<NodeId> = waiting
                .iter()
                .filter(|(_, got)| got == log)
                .map(|(id, _)| *id)
                .collect();
            format!(
                "{} {} {log}",
                node_names(&ids),
                if ids.len() == 1 { "gets" } else { "get" }
            )
        };
        let text = format!(
            "{id} sends entries until it is cut off: {}.",
            logs.iter().map(gets).collect::<Vec<_>>().join(", ")
        );
        self.connect(&waiting.iter().map(|(id, _)| *id).chain([id]).collect::<Vec<_>>())?;
        let has = |seen: &ClusterView, (id, log): &(NodeId, &Log)| {
            seen.node(*id)
                .is_some_and(|node| entry_of(node.log.last_position()) == log.last())
        };
        let mut cut = Vec::new();
        while !waiting.is_empty() {
            self.until(|seen| waiting.iter().any(|follower| has(seen, follower)))?;
            let seen = self.world.snapshot();
            let (follower, log) = waiting.remove(waiting.iter().position(|follower| has(&seen, follower))?);
            if self.last(id)? != log.last() {
                self.give(Command::CutOneWay {
                    from: id,
                    to: follower,
                })?;
                cut.push(follower);
            }
        }
        // After the next heartbeat, the leader has all acknowledgements and can commit.
        self.rest();
        self.rest();
        if !cut.is_empty() {
            self.give(Command::Heal)?;
        }
        self.connect(&[])?;
        self.note(text);
        Some(())
    }

    /// Plays the rounds, and the elections without a winner that the votes of the state need.
    pub(super) fn history(&mut self, rounds: &[TermTransition]) -> Option<()> {
        let mut lost: BTreeMap<(u64, NodeId), Vec<NodeId>> = BTreeMap::new();
        for server in &self.state.servers {
            let round = rounds.iter().find(|round| round.term == server.term);
            // Without a leader in that term, a server's own timeout comes at the end.
            let usual = round.map_or(server.id, |round| self.state.servers[round.leader].id);
            if let Some(candidate) = server.vote.filter(|vote| *vote != usual) {
                lost.entry((server.term, candidate)).or_default().push(server.id);
            }
        }
        let mut lost = lost.into_iter().peekable();
        for round in rounds {
            while let Some((election, voters)) = lost.next_if(|((term, _), _)| *term <= round.term) {
                self.lose(election, &voters)?;
            }
            self.round(round)?;
        }
        lost.try_for_each(|(election, voters)| self.lose(election, &voters))?;
        self.reach_terms()
    }

    /// Lets a candidate get votes of which it never hears.
    fn lose(&mut self, (term, id): (u64, NodeId), voters: &[NodeId]) -> Option<()> {
        if self.world.leaders().any(|leader| leader == id) {
            self.restart(id)?;
        }
        let all = self.state.servers.iter().map(|server| server.id);
        let links = all.clone().flat_map(|from| all.clone().map(move |to| (from, to)));
        let is_cut = |(from, to): &(NodeId, NodeId)| from != to && !(*from == id && voters.contains(to));
        self.give(Command::CutOnly(links.filter(is_cut).collect()))?;
        self.time_out_until(id, term)?;
        self.rest();
        self.give(Command::Heal)?;
        self.connect(&[])?;
        self.note(format!(
            "{id} campaigns in term {term}, and gets the vote of {}. It does not win.",
            node_names(voters)
        ));
        Some(())
    }

    /// Lets a leader bring the learners up to date, if one of them has this entry.
    pub(super) fn reach_learners(&mut self, entry: Entry) -> Option<()> {
        let is_learner = |node: &&NodeView| self.state.servers.iter().all(|server| server.id != node.id);
        let seen = self.world.snapshot();
        let holders: Vec<&NodeView> = seen
            .nodes
            .iter()
            .filter(is_learner)
            .filter(|node| node.is_up() && has(&node.log, entry))
            .collect();
        if let (Some(leader), false) = (self.world.leader(), holders.is_empty()) {
            let ids: Vec<NodeId> = holders.iter().map(|node| node.id).collect();
            self.connect(&[&ids[..], &[leader]].concat())?;
            (0..4).for_each(|_| self.rest());
            self.note(format!(
                "{leader} replaces the entry at {}, too.",
                node_names(&ids)
            ));
        }
        Some(())
    }

    /// Lets the servers reach the terms and the roles of the state.
    fn reach_terms(&mut self) -> Option<()> {
        let mut sentences = Vec::new();
        let mut behind = Vec::new();
        for (place, server) in self.state.servers.iter().enumerate() {
            let node = self.node(server.id)?;
            let is_in_role = match node.role {
                RoleView::Leader { .. } => server.leads,
                RoleView::Candidate { .. } => server.campaigns,
                _ => true,
            };
            if !is_in_role {
                self.restart(server.id)?;
                sentences.push(format!("{} restarts as a follower.", server.id));
            }
            if node.term.number() < server.term {
                self.time_out_until(server.id, server.term)?;
                // A single server would win as soon as its vote is on its disk.
                if self.state.servers.len() > 1 {
                    self.rest();
                }
                if !server.campaigns {
                    self.restart(server.id)?;
                }
                behind.push(place);
            }
        }
        if !behind.is_empty() {
            sentences.push(format!(
                "Elections without a winner raise the current term of {}.",
                self.state.names(behind)
            ));
        }
        for server in self.state.servers.iter().filter(|server| server.is_down) {
            self.give(Command::Crash(server.id))?;
            sentences.push(format!("{} crashes.", server.id));
        }
        if !sentences.is_empty() {
            self.note(sentences.join(" "));
        }
        Some(())
    }

    /// Returns the run if it is safe and its end meets the condition.
    pub(super) fn finish(mut self, is_met: impl FnOnce(&ClusterView) -> bool) -> Option<Run> {
        let is_met = is_met(&self.world.snapshot()) && self.world.violations().is_empty();
        let Settings {
            election_timeout,
            limits,
            ..
        } = self.settings;
        self.give(Command::Batch {
            entries: u32::try_from(limits.entries_per_request).unwrap_or(u32::MAX),
        })?;
        self.give(Command::ElectionTimeout {
            min_ms: millis(election_timeout.min()),
            max_ms: millis(election_timeout.max()),
        })?;
        let _ = self.give(Command::SpreadTimers);
        is_met.then_some(self.run)
    }
}

/// Describes what a run changes before its first election.
fn preparations(seen: &ClusterView, restarted: &[NodeId]) -> Vec<String> {
    let those = |is_it: fn(&NodeView) -> bool| -> Vec<NodeId> {
        seen.nodes
            .iter()
            .filter(|node| is_it(node))
            .map(|node| node.id)
            .collect()
    };
    let servers = [
        (restarted.to_vec(), "Restart"),
        (those(|node| node.condition == Condition::Frozen), "Thaw"),
        (
            those(|node| node.disk.syncs_fail || node.disk.room.is_some()),
            "Repair the disk of",
        ),
    ];
    let servers = servers.into_iter().filter(|(ids, _)| !ids.is_empty());
    let mut sentences: Vec<String> = servers
        .map(|(ids, verb)| format!("{verb} {}.", node_names(&ids)))
        .collect();
    let Settings {
        protections,
        manual,
        load,
        ..
    } = &seen.settings;
    let switches = [
        (protections.pre_vote, "PreVote"),
        (protections.check_quorum, "CheckQuorum"),
        (protections.lease, "leases"),
        (load.is_some(), "the workload"),
        (*manual, "manual mode"),
    ];
    let on: Vec<&str> = switches
        .iter()
        .filter(|(is_on, _)| *is_on)
        .map(|(_, name)| *name)
        .collect();
    sentences.extend((!on.is_empty()).then(|| format!("Switch off {}.", on.join(", "))));
    let is_broken =
        !seen.cut.is_empty() || !seen.links.is_empty() || seen.settings.link != LinkSettings::default();
    sentences
        .extend(is_broken.then(|| "The network changes: each step has the links that it needs.".to_owned()));
    sentences.extend((!seen.messages.is_empty()).then(|| "The messages in flight are lost.".to_owned()));
    sentences
}

/// Describes the power failure at the beginning of a run.
pub(super) fn power_failure(state: &State, failing: &[usize]) -> String {
    format!(
        "A power failure at {} takes the entries that are not on disk yet.",
        state.names(failing.iter().copied())
    )
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
