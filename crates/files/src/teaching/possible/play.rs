//! Replays rounds in the simulator. A run only counts as an answer if the real algorithm repeats
//! it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_consensus::types::{NodeId, VirtualTime};
use raft_simulator::explain::phrases::choose_form;
use raft_simulator::playground::{
    ClusterView, Command, Condition, DiskFault, DiskSettings, LinkSettings, NodeView, RoleView, Settings,
    Simulation, Span, Switch, TimedCommand, node_names,
};

use super::log::{Entry, Log};
use super::present::{log_contains, log_position_to_entry};
use super::state::{State, TermTransition};
use crate::lesson::SceneNote;
use crate::player::CommandPlayer;

/// Time after which messages have arrived and disks are synced.
const SETTLE_TIME: Duration = Duration::from_millis(60);
/// Number of [`SETTLE_TIME`] periods that a leader gets to bring the learners up to date.
const LEARNER_CATCH_UP_PERIODS: usize = 4;
/// Maximum number of events and commands in a run.
const WORK_MAX: usize = 50_000;
/// Election timeout during the run, in milliseconds. It is so long that only commands start
/// elections.
const NO_TIMEOUT_MS: u64 = 3_000_000;

/// A recorded run, divided into steps.
#[derive(Clone, Debug, Default)]
pub struct Run {
    /// The commands, in order of time.
    pub commands: Vec<TimedCommand>,
    /// The description and the end time of each step.
    pub steps: Vec<(String, VirtualTime)>,
}

impl Run {
    /// Returns a note for each step, which waits for the step's end.
    pub fn notes(&self) -> impl Iterator<Item = SceneNote> {
        self.steps.iter().map(|(text, end)| {
            let end_ms = end.nanos() / 1_000_000;
            SceneNote {
                until: format!("time {end_ms} ms").parse().ok(),
                ..SceneNote::from(text)
            }
        })
    }
}

/// Executes commands in a simulated world, and records them as a [`Run`].
///
/// A method returns `None` if the world departs from the plan, or the run exceeds [`WORK_MAX`].
pub(super) struct WitnessRunRecorder<'a> {
    world: Simulation,
    /// The state that the question is about. It maps positions to server IDs.
    state: &'a State,
    /// The settings before the run, some of which are restored at the end.
    original_settings: Settings,
    run: Run,
    /// The number of events and commands so far.
    work_done: usize,
    /// The command to propose for each entry. Other entries get `x=` and their index.
    pub(super) client_commands: BTreeMap<Entry, String>,
}

/// A follower that a round's leader must reach.
struct ReplicationTarget<'a> {
    id: NodeId,
    /// The follower's log after the round.
    log: &'a Log,
}

impl ReplicationTarget<'_> {
    /// True if the follower has the planned log.
    fn is_reached(&self, cluster: &ClusterView) -> bool {
        cluster
            .node(self.id)
            .is_some_and(|node| log_position_to_entry(node.log.last_position()) == self.log.last())
    }
}

impl<'a> WitnessRunRecorder<'a> {
    /// Prepares `world` so that nothing happens by itself, and records that as the first step.
    ///
    /// The servers at the positions in `power_failures` lose their unsynced writes, and the crashed
    /// servers at the positions in `restarts` restart.
    pub(super) fn prepare_world_and_start(
        mut world: Simulation,
        state: &'a State,
        power_failures: &[usize],
        restarts: &[usize],
    ) -> Option<Self> {
        world.keep_no_records();
        let original = world.snapshot();
        let mut recorder = Self {
            world,
            state,
            original_settings: original.settings.clone(),
            run: Run::default(),
            work_done: 0,
            client_commands: BTreeMap::new(),
        };

        for command in list_setup_commands(&original) {
            recorder.execute(command)?;
        }
        recorder.isolate_all_servers()?;
        for message in &recorder.world.snapshot().messages {
            recorder.execute(Command::Drop(message.id))?;
        }

        for id in recorder.ids_at(power_failures) {
            recorder.execute(Command::CutPower(id))?;
        }
        let restart_ids = recorder.ids_at(restarts);
        recorder.revive_servers(&original, &restart_ids)?;

        // This fails if no election timer runs, and then there is nothing to do.
        let _ = recorder.execute(Command::SpreadTimers);
        recorder.let_cluster_settle();
        recorder.run_until(|cluster| cluster.nodes.iter().all(|node| node.writes.is_empty()))?;

        let mut sentences = describe_setup(&original, &restart_ids);
        if !power_failures.is_empty() {
            sentences.push(describe_power_failure(state, power_failures));
        }
        if !sentences.is_empty() {
            recorder.end_step(sentences.join(" "));
        }
        Some(recorder)
    }

    /// Repairs faulty disks and thaws frozen servers. Restarts the servers in `restart_ids`, and
    /// those that have gone down since the `original` view was taken.
    fn revive_servers(&mut self, original: &ClusterView, restart_ids: &[NodeId]) -> Option<()> {
        for node in &self.world.snapshot().nodes {
            if has_disk_fault(node) {
                self.execute(Command::DiskFault {
                    node: node.id,
                    fault: DiskFault::Mended,
                })?;
            }

            match node.condition {
                Condition::Frozen => self.execute(Command::Thaw(node.id))?,
                Condition::Down => {
                    let was_up = original.node(node.id)?.is_up();
                    if was_up || restart_ids.contains(&node.id) {
                        self.execute(Command::Restart(node.id))?;
                    }
                }
                Condition::Up => {}
            }
        }
        Some(())
    }

    /// Executes `command` in the world, and adds it to the run.
    fn execute(&mut self, command: Command) -> Option<()> {
        let timed_command = TimedCommand {
            at: self.world.now(),
            after: self.world.carried_out(),
            command: command.clone(),
        };

        self.work_done += 1;
        self.world.command(command).ok()?;
        if self.work_done >= WORK_MAX {
            return None;
        }

        self.run.commands.push(timed_command);
        Some(())
    }

    /// Executes events until `condition` holds. Gives up at a violation or at the work limit.
    fn run_until(&mut self, condition: impl Fn(&ClusterView) -> bool) -> Option<()> {
        if condition(&self.world.snapshot()) {
            return Some(());
        }

        let mut is_met = false;
        let mut player = CommandPlayer::endless().stopping_at_violations(true);
        player.play_while(&mut self.world, |world, _| {
            self.work_done += 1;
            is_met = condition(&world.snapshot());
            !is_met && self.work_done + 1 < WORK_MAX
        });
        is_met.then_some(())
    }

    /// Lets enough time pass for messages to arrive and for disks to sync.
    fn let_cluster_settle(&mut self) {
        self.world.run_until(self.world.now().after(SETTLE_TIME));
    }

    /// Ends a step of the run. The pause around the end lets a screen stop there without showing
    /// the next step.
    fn end_step(&mut self, description: String) {
        self.let_cluster_settle();
        self.run.steps.push((description, self.world.now()));
        self.let_cluster_settle();
    }

    /// Partitions the network so that the servers in `group` reach each other, and every other
    /// server is isolated.
    fn connect_only(&mut self, group: &[NodeId]) -> Option<()> {
        let nodes = self.world.snapshot().nodes;

        let mut partitions = Vec::new();
        if !group.is_empty() {
            partitions.push(group.to_vec());
        }
        for node in nodes.iter().filter(|node| !group.contains(&node.id)) {
            partitions.push(vec![node.id]);
        }

        match partitions.len() {
            // A single server has no links.
            1 if nodes.len() == 1 => Some(()),
            1 => self.execute(Command::Heal),
            _ => self.execute(Command::Partition(partitions)),
        }
    }

    fn isolate_all_servers(&mut self) -> Option<()> {
        self.connect_only(&[])
    }

    fn node_view(&mut self, id: NodeId) -> Option<NodeView> {
        self.world.snapshot().node(id).cloned()
    }

    /// Returns the last entry of a server. It identifies the whole log (§5.3).
    fn last_entry_of(&mut self, id: NodeId) -> Option<Entry> {
        let node = self.node_view(id)?;
        Some(log_position_to_entry(node.log.last_position()))
    }

    /// Returns the IDs of the servers at these positions in the state.
    fn ids_at(&self, positions: &[usize]) -> Vec<NodeId> {
        positions
            .iter()
            .map(|position| self.state.servers[*position].id)
            .collect()
    }

    /// Crashes and restarts a server, which makes it a follower.
    fn crash_and_restart(&mut self, id: NodeId) -> Option<()> {
        self.execute(Command::Crash(id))?;
        self.execute(Command::Restart(id))
    }

    /// Fires a server's election timer once for each term that it is behind `target_term`.
    fn time_out_until_term(&mut self, id: NodeId, target_term: u64) -> Option<()> {
        let current_term = self.node_view(id)?.term.number();
        for _ in current_term..target_term {
            self.execute(Command::FireTimer(id))?;
        }
        Some(())
    }

    /// Waits for a server's pending writes, then makes its disk so slow that a power failure takes
    /// all later writes.
    fn stall_disk(&mut self, id: NodeId) -> Option<()> {
        self.run_until(|cluster| cluster.node(id).is_some_and(|node| node.writes.is_empty()))?;

        let settings = DiskSettings {
            latency: Span::new(Span::LONGEST, Span::LONGEST)?,
        };
        self.execute(Command::Disk {
            node: Some(id),
            settings,
        })
    }

    /// Plays one round: the election, the leader's new entries, their replication, and, if the
    /// leader must lose entries, its power failure.
    pub(super) fn play_round(&mut self, round: &TermTransition) -> Option<()> {
        let leader = self.state.servers[round.leader].id;
        let term = round.term;
        let description = if round.has_election() {
            self.play_election(round)?
        } else {
            format!("{leader} leads term {term}.")
        };

        let first_new_index = self.last_entry_of(leader)?.index + 1;
        self.propose_entries(round, first_new_index)?;

        // The real log can be longer than planned, e.g. because of a no-op.
        let planned_len = round.leader_log.last().index;
        let extra_entries = self.last_entry_of(leader)?.index.checked_sub(planned_len)?;
        let actual_log = round
            .leader_log
            .clone()
            .with_appended_entries(term, extra_entries);
        let has_proposed = first_new_index <= planned_len;
        if round.has_election() || has_proposed {
            self.end_step(format!("{description} Its log is {actual_log}."));
        }

        self.replicate_entries(round)?;

        let final_log = &round.logs_after[round.leader];
        if actual_log != *final_log {
            self.lose_unsynced_entries(leader)?;
            self.end_step(format!(
                "The power of {leader} fails before its new entries are on its disk. It restarts with {final_log}."
            ));
        }

        let has_planned_log = self.last_entry_of(leader)? == final_log.last();
        has_planned_log.then_some(())
    }

    /// Proposes a command to the round's leader for each planned entry from `first_index` on.
    fn propose_entries(&mut self, round: &TermTransition, first_index: u64) -> Option<()> {
        let leader = self.state.servers[round.leader].id;
        let first_lost_index = round.logs_after[round.leader].last().index + 1;

        for index in first_index..=round.leader_log.last().index {
            // The entries that the leader will lose must not reach its disk.
            if index == first_lost_index {
                self.stall_disk(leader)?;
            }

            let entry = Entry {
                term: round.term,
                index,
            };
            let command = match self.client_commands.get(&entry) {
                Some(command) => command.clone(),
                None => format!("x={index}"),
            };
            self.execute(Command::Propose {
                to: Some(leader),
                command,
            })?;
        }
        Some(())
    }

    /// Cuts the power of a server whose disk is stalled, and restarts it with a normal disk.
    fn lose_unsynced_entries(&mut self, id: NodeId) -> Option<()> {
        self.execute(Command::CutPower(id))?;
        self.execute(Command::Disk {
            node: Some(id),
            settings: DiskSettings::default(),
        })?;
        self.execute(Command::Restart(id))
    }

    /// Lets the round's leader win its election. Returns a description such as
    /// `S1 times out, and wins term 2 with the votes of S1 S3.`
    fn play_election(&mut self, round: &TermTransition) -> Option<String> {
        let candidate = self.state.servers[round.leader].id;
        let term = round.term;
        let voters = self.ids_at(&round.voters);

        // Voters that still lead an earlier term first become followers.
        let old_leaders: Vec<NodeId> = self
            .world
            .leaders()
            .filter(|leader| voters.contains(leader))
            .collect();
        let mut sentences = Vec::new();
        for old_leader in old_leaders {
            self.crash_and_restart(old_leader)?;
            sentences.push(format!("{old_leader} restarts."));
        }

        let skips_terms = self.node_view(candidate)?.term.number() + 1 < term;
        self.connect_only(&voters)?;
        self.time_out_until_term(candidate, term)?;

        // A leader that keeps no entry of its term must lose its no-op.
        let keeps_entry_of_term = round.logs_after[round.leader].last().term >= term;
        if !keeps_entry_of_term && !self.original_settings.rules.is_plain_figure_2() {
            self.stall_disk(candidate)?;
        }
        self.run_until(|cluster| {
            cluster
                .node(candidate)
                .is_some_and(|node| matches!(node.role, RoleView::Leader { .. }))
        })?;
        self.isolate_all_servers()?;

        let times_out = if skips_terms {
            "times out repeatedly"
        } else {
            "times out"
        };
        let voter_names = self.state.format_names(round.voters.iter().copied());
        sentences.push(format!(
            "{candidate} {times_out}, and wins term {term} with the votes of {voter_names}."
        ));
        Some(sentences.join(" "))
    }

    /// Gives each follower the log that the round plans for it. The leader sends one entry at a
    /// time, and each link is cut as soon as its follower has enough.
    fn replicate_entries(&mut self, round: &TermTransition) -> Option<()> {
        let leader = self.state.servers[round.leader].id;
        let mut pending = self.list_replication_targets(round)?;
        if pending.is_empty() {
            return Some(());
        }

        let description = describe_replication(leader, &pending);
        let group: Vec<NodeId> = pending.iter().map(|target| target.id).chain([leader]).collect();
        self.connect_only(&group)?;

        let mut has_cut_link = false;
        while !pending.is_empty() {
            self.run_until(|cluster| pending.iter().any(|target| target.is_reached(cluster)))?;
            let cluster = self.world.snapshot();
            let reached_index = pending.iter().position(|target| target.is_reached(&cluster))?;
            let target = pending.remove(reached_index);

            let leader_has_more = self.last_entry_of(leader)? != target.log.last();
            if leader_has_more {
                self.execute(Command::CutOneWay {
                    from: leader,
                    to: target.id,
                })?;
                has_cut_link = true;
            }
        }

        // After the next heartbeat, the leader has all acknowledgements and can commit.
        self.let_cluster_settle();
        self.let_cluster_settle();

        if has_cut_link {
            self.execute(Command::Heal)?;
        }
        self.isolate_all_servers()?;
        self.end_step(description);
        Some(())
    }

    /// Returns the followers whose log changes in this round, or whose acknowledgement is needed.
    fn list_replication_targets<'round>(
        &mut self,
        round: &'round TermTransition,
    ) -> Option<Vec<ReplicationTarget<'round>>> {
        let mut targets = Vec::new();
        for (position, (server, log)) in self.state.servers.iter().zip(&round.logs_after).enumerate() {
            let is_up = self.node_view(server.id)?.is_up();
            if position == round.leader {
                continue;
            }

            // A current leader may still lack the acknowledgement of a follower that has all
            // entries.
            let must_acknowledge =
                is_up && !round.has_election() && *log == round.leader_log && server.term <= round.term;
            if must_acknowledge || self.last_entry_of(server.id)? != log.last() {
                targets.push(ReplicationTarget { id: server.id, log });
            }
        }
        Some(targets)
    }

    /// Plays a whole history that ends in the state: the rounds, the failed elections that explain
    /// the remaining votes, and finally the changes of terms and roles.
    pub(super) fn play_history(&mut self, rounds: &[TermTransition]) -> Option<()> {
        let mut failed_elections = self.find_failed_elections(rounds).into_iter().peekable();
        for round in rounds {
            // A failed election comes before the successful one of the same term.
            while let Some(((term, candidate), voters)) =
                failed_elections.next_if(|((term, _), _)| *term <= round.term)
            {
                self.play_failed_election(term, candidate, &voters)?;
            }
            self.play_round(round)?;
        }

        for ((term, candidate), voters) in failed_elections {
            self.play_failed_election(term, candidate, &voters)?;
        }
        self.reach_final_terms_and_roles()
    }

    /// Returns the servers whose votes `rounds` don't explain, grouped by term and candidate.
    fn find_failed_elections(&self, rounds: &[TermTransition]) -> BTreeMap<(u64, NodeId), Vec<NodeId>> {
        let mut elections: BTreeMap<(u64, NodeId), Vec<NodeId>> = BTreeMap::new();
        for server in &self.state.servers {
            // Without a leader in its term, a server votes for itself when it times out at the end.
            let explained_vote = match rounds.iter().find(|round| round.term == server.term) {
                Some(round) => self.state.servers[round.leader].id,
                None => server.id,
            };

            if let Some(candidate) = server.vote
                && candidate != explained_vote
            {
                elections
                    .entry((server.term, candidate))
                    .or_default()
                    .push(server.id);
            }
        }
        elections
    }

    /// Lets `voters` vote for `candidate` in `term`, without their responses ever reaching it.
    fn play_failed_election(&mut self, term: u64, candidate: NodeId, voters: &[NodeId]) -> Option<()> {
        // A leader doesn't start elections.
        if self.world.leaders().any(|leader| leader == candidate) {
            self.crash_and_restart(candidate)?;
        }

        let mut cut_links = Vec::new();
        for from in &self.state.servers {
            for to in &self.state.servers {
                let carries_vote_request = from.id == candidate && voters.contains(&to.id);
                if from.id != to.id && !carries_vote_request {
                    cut_links.push((from.id, to.id));
                }
            }
        }
        self.execute(Command::CutOnly(cut_links))?;

        self.time_out_until_term(candidate, term)?;
        self.let_cluster_settle();

        self.execute(Command::Heal)?;
        self.isolate_all_servers()?;
        self.end_step(format!(
            "{candidate} campaigns in term {term}, and gets the vote of {}. It does not win.",
            node_names(voters)
        ));
        Some(())
    }

    /// Lets the leader overwrite `entry` on the running learners that still have it. The rounds
    /// only involve voters.
    pub(super) fn replace_entry_on_learners(&mut self, entry: Entry) -> Option<()> {
        let cluster = self.world.snapshot();
        let is_learner = |node: &NodeView| self.state.position_of(node.id).is_none();
        let learners_with_entry: Vec<NodeId> = cluster
            .nodes
            .iter()
            .filter(|node| is_learner(node) && node.is_up() && log_contains(&node.log, entry))
            .map(|node| node.id)
            .collect();

        let Some(leader) = self.world.leader() else {
            return Some(());
        };
        if learners_with_entry.is_empty() {
            return Some(());
        }

        let mut group = learners_with_entry.clone();
        group.push(leader);
        self.connect_only(&group)?;
        for _ in 0..LEARNER_CATCH_UP_PERIODS {
            self.let_cluster_settle();
        }

        self.end_step(format!(
            "{leader} replaces the entry at {}, too.",
            node_names(&learners_with_entry)
        ));
        Some(())
    }

    /// Restarts, times out and crashes servers until they have the terms and roles of the state.
    fn reach_final_terms_and_roles(&mut self) -> Option<()> {
        let mut sentences = Vec::new();
        let mut raised_positions = Vec::new();
        for (position, server) in self.state.servers.iter().enumerate() {
            let node = self.node_view(server.id)?;
            let must_step_down = match node.role {
                RoleView::Leader { .. } => !server.leads,
                RoleView::Candidate { .. } => !server.campaigns,
                _ => false,
            };
            if must_step_down {
                self.crash_and_restart(server.id)?;
                sentences.push(format!("{} restarts as a follower.", server.id));
            }

            if node.term.number() < server.term {
                self.time_out_until_term(server.id, server.term)?;
                // A single server would win as soon as its vote is on its disk.
                if self.state.servers.len() > 1 {
                    self.let_cluster_settle();
                }
                if !server.campaigns {
                    self.crash_and_restart(server.id)?;
                }
                raised_positions.push(position);
            }
        }
        if !raised_positions.is_empty() {
            sentences.push(format!(
                "Elections without a winner raise the current term of {}.",
                self.state.format_names(raised_positions)
            ));
        }

        for server in self.state.servers.iter().filter(|server| server.is_down) {
            self.execute(Command::Crash(server.id))?;
            sentences.push(format!("{} crashes.", server.id));
        }

        if !sentences.is_empty() {
            self.end_step(sentences.join(" "));
        }
        Some(())
    }

    /// Restores the batch size and the election timeout. Returns the run if it has violated no
    /// guarantee, and its last state meets `condition`.
    pub(super) fn finish_run_if_successful(
        mut self,
        condition: impl FnOnce(&ClusterView) -> bool,
    ) -> Option<Run> {
        let is_success = condition(&self.world.snapshot()) && self.world.violations().is_empty();

        let Settings {
            election_timeout,
            limits,
            ..
        } = self.original_settings;
        self.execute(Command::Batch {
            entries: u32::try_from(limits.entries_per_request).unwrap_or(u32::MAX),
        })?;
        self.execute(Command::ElectionTimeout {
            min_ms: to_millis(election_timeout.min()),
            max_ms: to_millis(election_timeout.max()),
        })?;
        // This fails if no election timer runs, and then there is nothing to do.
        let _ = self.execute(Command::SpreadTimers);

        is_success.then_some(self.run)
    }
}

/// Returns the commands after which the recorder alone decides what happens in `cluster`.
fn list_setup_commands(cluster: &ClusterView) -> Vec<Command> {
    let settings = &cluster.settings;
    let defaults = Settings::default();
    let mut commands = Vec::new();

    // Switch off everything that acts by itself, or that can prevent an election.
    if settings.manual {
        commands.push(Command::Manual(Switch::Off));
    }
    if settings.load.is_some() {
        commands.push(Command::Load(None));
    }
    if settings.protections.lease {
        commands.push(Command::Lease(Switch::Off));
    }
    if settings.protections.check_quorum {
        commands.push(Command::CheckQuorum(Switch::Off));
    }
    if settings.protections.pre_vote {
        commands.push(Command::PreVote(Switch::Off));
    }

    // Use the default timing, for which `SETTLE_TIME` is enough, but without election timeouts.
    if settings.link != defaults.link || !cluster.links.is_empty() {
        commands.push(Command::Link {
            from: None,
            to: None,
            settings: LinkSettings::default(),
        });
    }
    commands.push(Command::Disk {
        node: None,
        settings: DiskSettings::default(),
    });
    commands.push(Command::ElectionTimeout {
        min_ms: NO_TIMEOUT_MS,
        max_ms: NO_TIMEOUT_MS,
    });
    if settings.heartbeat != defaults.heartbeat {
        commands.push(Command::Heartbeat {
            every_ms: to_millis(defaults.heartbeat),
        });
    }

    // With one entry per request, replication can stop after any entry.
    commands.push(Command::Batch { entries: 1 });
    if !cluster.cut.is_empty() {
        commands.push(Command::Heal);
    }
    commands
}

/// Describes what a run changes in `cluster` before its first round, in sentences such as
/// `Restart S2.` and `Switch off PreVote, leases.`
fn describe_setup(cluster: &ClusterView, restarted: &[NodeId]) -> Vec<String> {
    let ids_where = |predicate: fn(&NodeView) -> bool| -> Vec<NodeId> {
        let nodes = cluster.nodes.iter().filter(|node| predicate(node));
        nodes.map(|node| node.id).collect()
    };

    let mut sentences = Vec::new();
    for (verb, ids) in [
        ("Restart", restarted.to_vec()),
        ("Thaw", ids_where(|node| node.condition == Condition::Frozen)),
        ("Repair the disk of", ids_where(has_disk_fault)),
    ] {
        if !ids.is_empty() {
            sentences.push(format!("{verb} {}.", node_names(&ids)));
        }
    }

    let settings = &cluster.settings;
    let features = [
        ("PreVote", settings.protections.pre_vote),
        ("CheckQuorum", settings.protections.check_quorum),
        ("leases", settings.protections.lease),
        ("the workload", settings.load.is_some()),
        ("manual mode", settings.manual),
    ];
    let enabled_features: Vec<&str> = features
        .into_iter()
        .filter(|(_, is_enabled)| *is_enabled)
        .map(|(name, _)| name)
        .collect();
    if !enabled_features.is_empty() {
        sentences.push(format!("Switch off {}.", enabled_features.join(", ")));
    }

    let has_custom_links = !cluster.links.is_empty() || settings.link != LinkSettings::default();
    if has_custom_links || !cluster.cut.is_empty() {
        sentences.push("The network changes: each step has the links that it needs.".to_owned());
    }
    if !cluster.messages.is_empty() {
        sentences.push("The messages in flight are lost.".to_owned());
    }
    sentences
}

/// Returns e.g. `S1 sends entries until it is cut off: S2 gets [1], S3 S4 get [1 2].`
fn describe_replication(leader: NodeId, targets: &[ReplicationTarget<'_>]) -> String {
    let distinct_logs: BTreeSet<&Log> = targets.iter().map(|target| target.log).collect();

    let mut clauses = Vec::new();
    for log in distinct_logs {
        let receivers: Vec<NodeId> = targets
            .iter()
            .filter(|target| target.log == log)
            .map(|target| target.id)
            .collect();
        let verb = choose_form(receivers.len(), "gets", "get");
        clauses.push(format!("{} {verb} {log}", node_names(&receivers)));
    }
    format!(
        "{leader} sends entries until it is cut off: {}.",
        clauses.join(", ")
    )
}

/// Returns e.g. `A power failure at S1 S2 takes the entries that are not on disk yet.`
pub(super) fn describe_power_failure(state: &State, positions: &[usize]) -> String {
    format!(
        "A power failure at {} takes the entries that are not on disk yet.",
        state.format_names(positions.iter().copied())
    )
}

/// True if the node's disk fails to sync, or has limited space.
fn has_disk_fault(node: &NodeView) -> bool {
    node.disk.syncs_fail || node.disk.room.is_some()
}

fn to_millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
