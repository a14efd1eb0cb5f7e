//! A run with several faults at once, and copies of its moments.

use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::time::Duration;

use raft_consensus::types::{Configuration, NodeId, VirtualTime};
use raft_consensus::{Event, Rule, RuleSet};
use raft_server::machine::{Inspect as _, KeyValue};
use raft_simulator::explain::story::{RequestStatus, StoryHistory, TrackedRequest};
use raft_simulator::explain::{ClusterOutlook, StoryLineId};
use raft_simulator::fuzz::Random;
use raft_simulator::playground::{
    Choice, ClusterView, Command, HostKind, LinkSettings, Loss, Narrator, NodeView, Record, ServerNames,
    Settings, TraceEvent, World, WorldImage, WorldOptions,
};

use crate::common::every_command::random_command;

/// A copy in manual mode ends after this number of heartbeats, because its time stands still.
const MANUAL_HEARTBEATS: u32 = 6;

/// The rule that is off in the control run. It is harmless until a client opens a session.
pub const TWIN_RULE: Rule = Rule::SessionsInSnapshot;

pub const fn ms(count: u64) -> Duration {
    Duration::from_millis(count)
}

pub struct Run {
    pub world: World<KeyValue>,
    pub narrator: Narrator,
    pub story: StoryHistory,
    pub trace: Vec<Record>,
    pub initial_rules: RuleSet,
    /// The links that work, each time with the position in the trace from which that holds.
    links: Vec<(usize, BTreeSet<(NodeId, NodeId)>)>,
    random: Random,
    /// True if each link also loses one of a million messages, and [`TWIN_RULE`] is off.
    is_twin: bool,
}

impl Run {
    pub fn new(seed: u64, is_twin: bool) -> Self {
        let mut random = Random::new(seed, 110);
        let mut settings = Settings::default();
        settings.rules = settings.rules.with_plain_figure_2(random.one_in(5));
        settings.protections.pre_vote = random.one_in(6);
        settings.protections.check_quorum = random.one_in(6);
        settings.reroute = random.one_in(3);

        // No command can break a part of a rule.
        if random.one_in(6) {
            let parts: Vec<Rule> = Rule::ALL
                .iter()
                .copied()
                .filter(|rule| rule.part_of().is_some())
                .collect();
            settings.rules = settings.rules.without(random.one_of(&parts));
        }

        let nodes = random.one_of(&[2, 3, 3, 3, 4, 4, 5, 5]);
        Self::start(nodes, seed, settings, random, is_twin)
    }

    /// Starts a run for commands that a test chooses. It has a leader, which has committed its no-op.
    pub fn with_leader(nodes: u64, settings: Settings) -> (Self, NodeId) {
        let mut run = Self::start(nodes, 42, settings, Random::new(42, 0), false);
        run.wait(1000);
        let leader = run.world.leader().unwrap();
        (run, leader)
    }

    fn start(nodes: u64, seed: u64, settings: Settings, random: Random, is_twin: bool) -> Self {
        let initial_rules = settings.rules;
        let world = World::new(WorldOptions {
            nodes,
            seed,
            settings,
            host: HostKind::Inline,
            data_dir: None,
        })
        .unwrap();
        let narrator = world.configure_narrator(Narrator::new(KeyValue::describe));
        let mut run = Self {
            world,
            narrator,
            story: StoryHistory::default(),
            trace: Vec::new(),
            initial_rules,
            links: Vec::new(),
            random,
            is_twin,
        };

        run.wait(400);
        run.give(Command::Link {
            from: None,
            to: None,
            settings: LinkSettings::default(),
        });
        run.give(if is_twin {
            Command::Break(TWIN_RULE)
        } else {
            Command::Keep(TWIN_RULE)
        });
        run
    }

    pub fn give(&mut self, mut command: Command) {
        if let Command::Link { settings, .. } = &mut command {
            settings.loss_ppm = settings.loss_ppm.max(self.is_twin.into());
        }
        self.world.go_on();

        // A random command can be impossible.
        let _ = self.world.command(command);
        self.read();
    }

    pub fn wait(&mut self, millis: u64) {
        let end = self.world.now().after(ms(millis));
        self.world.go_on();
        while self.world.next_event_at().is_some_and(|at| at <= end) {
            self.world.step();
            self.world.go_on();
            self.read();
        }
        self.world.run_until(end);
    }

    fn read(&mut self) {
        let (requests, records) = (self.world.request_ids(), self.world.drain_records());
        for told in self.narrator.narrate_records(&records, &requests) {
            self.story.push(told);
        }

        let changes_links = |own: &Record| {
            matches!(
                own.what,
                TraceEvent::Commanded(_)
                    | TraceEvent::Started { .. }
                    | TraceEvent::Stopped { .. }
                    | TraceEvent::Routes { .. }
            )
        };
        if !self.is_twin && records.iter().any(changes_links) {
            let seen = self.world.snapshot();
            let running = || seen.nodes.iter().filter(|node| node.is_up()).map(|node| node.id);
            let all = running().flat_map(|from| running().map(move |to| (from, to)));
            self.links.push((
                self.trace.len(),
                all.filter(|(from, to)| !is_link_dead(&seen, *from, *to))
                    .collect(),
            ));
        }
        self.trace.extend(records);
    }

    pub fn working_links(&self, position: usize) -> &BTreeSet<(NodeId, NodeId)> {
        &self.links.iter().rfind(|(from, _)| *from <= position).unwrap().1
    }

    /// Gives a few commands, often also a write, and lets some time pass. The control run gets the same.
    pub fn advance(&mut self, twin: &mut Self) {
        for _ in 0..self.random.below(4) {
            let command = random_command(&mut self.random, &self.world.snapshot());
            twin.give(command.clone());
            self.give(command);
        }
        if self.random.one_in(2) {
            let write = Command::Propose {
                to: None,
                command: format!("x={}", self.random.below(1_000_000)),
            };
            twin.give(write.clone());
            self.give(write);
        }

        let span = self.random.one_of(&[(1, 30), (30, 300), (300, 900)]);
        let millis = self.random.between(span);
        twin.wait(millis);
        self.wait(millis);
    }

    /// True if the control run's extra loss has hit a message, or if its rule can matter.
    pub fn is_harmed(&self) -> bool {
        if self.can_twin_rule_matter() {
            return true;
        }

        let is_lossy = |record: &&Record| match &record.what {
            TraceEvent::Commanded(Command::Link { settings, .. }) => settings.loss_ppm > 1,
            _ => false,
        };
        let mut before = self.trace.iter().take_while(|record| !is_lossy(record));
        before.any(|record| {
            matches!(
                record.what,
                TraceEvent::Lost {
                    reason: Loss::Chance,
                    ..
                }
            )
        })
    }

    /// True if the run has had a broken rule or a lost disk. Then even a committed write can be lost.
    pub fn has_broken_assumption(&self) -> bool {
        self.initial_rules.broken().next().is_some()
            || self.has_given(|command| matches!(command, Command::Break(_) | Command::ReplaceDisk { .. }))
    }

    pub fn can_twin_rule_matter(&self) -> bool {
        self.has_given(|command| matches!(command, Command::OpenSession { .. }))
    }

    /// Returns the latest state of each request.
    pub fn requests(&self) -> Vec<&TrackedRequest> {
        let mut requests: Vec<_> = self.story.recent_requests(self.story.lines().len()).collect();
        requests.sort_by_key(|request| request.id);
        requests.dedup_by_key(|request| request.id);
        requests
    }

    /// Returns the reasons of the waiting requests and of the latest timeouts, with the blamed lines.
    pub fn reasons(&mut self) -> Vec<String> {
        let (cluster, trace_facts) = (self.world.snapshot(), self.narrator.trace_facts());
        let outlook = ClusterOutlook::new(&cluster, trace_facts.as_ref());
        let waiting = self
            .requests()
            .into_iter()
            .filter(|own| own.status() == RequestStatus::Pending);
        let waits = waiting.filter_map(|own| outlook.explain_waiting_request(own));
        let waits = waits.map(|own| {
            format!(
                "{} {:?}",
                own.kind.format_reason(ServerNames::usual()),
                own.causes
            )
        });

        let timeouts = self
            .story
            .line_facts()
            .iter()
            .rev()
            .filter_map(|own| own.cause.timeout_reasons());
        waits
            .chain(timeouts.take(5).map(|own| format!("{own:?}")))
            .collect()
    }

    /// A violation has no position of its own in the trace.
    pub fn place_of(&self, ordinal: u64) -> usize {
        self.trace.partition_point(|own| own.ordinal <= ordinal) - 1
    }

    /// Returns the command of a line. A message that was held or dropped has the line after its command.
    pub fn command(&self, StoryLineId(line): StoryLineId) -> Option<&Command> {
        let line = self.place_of(line);
        self.trace[line - 1..=line]
            .iter()
            .rev()
            .find_map(|record| match &record.what {
                TraceEvent::Commanded(command) => Some(command),
                _ => None,
            })
    }

    pub fn has_given(&self, fits: impl Fn(&Command) -> bool) -> bool {
        self.trace
            .iter()
            .any(|record| matches!(&record.what, TraceEvent::Commanded(own) if fits(own)))
    }
}

/// One moment: the claims about it, and the truth.
pub struct Frame<'a> {
    pub run: &'a Run,
    pub outlook: &'a ClusterOutlook<'a>,
    pub seen: &'a ClusterView,
    image: WorldImage,
    future: OnceCell<Vec<Record>>,
}

impl<'a> Frame<'a> {
    pub fn new(run: &'a Run, outlook: &'a ClusterOutlook<'a>, image: WorldImage) -> Self {
        Self {
            run,
            outlook,
            seen: outlook.cluster,
            image,
            future: OnceCell::new(),
        }
    }

    pub fn node(&self, id: NodeId) -> &'a NodeView {
        self.seen.node(id).unwrap()
    }

    /// Plays a copy with its own timers and delays, for a time or up to a record.
    pub fn play(
        &self,
        draw: u64,
        command: Option<Command>,
        millis: u64,
        mut is_last: impl FnMut(&Record) -> bool,
    ) -> Vec<Record> {
        let mut image = self.image.clone();
        image.seed += draw;
        let mut world = World::<KeyValue>::restore(image, HostKind::Inline, None).unwrap();
        world.drain_records();
        if let Some(command) = command {
            world.command(command).unwrap();
        }

        let (mut records, end) = (Vec::new(), self.seen.now.after(ms(millis)));
        let mut heartbeats_left = MANUAL_HEARTBEATS;
        loop {
            for record in world.drain_records() {
                let is_over = is_last(&record);
                records.push(record);
                if is_over {
                    return records;
                }
            }
            world.go_on();
            let has_stepped = if world.is_manual() {
                step_by_hand(&mut world, draw, &mut heartbeats_left)
            } else {
                world.next_event_at().is_some_and(|at| at <= end) && world.step()
            };
            if !has_stepped {
                return records;
            }
        }
    }

    /// Returns what happens if the user only waits, as long as the members and the addresses stay.
    pub fn future(&self) -> &[Record] {
        self.future.get_or_init(|| {
            self.play(0, None, 1000, |record| {
                matches!(
                    record.what,
                    TraceEvent::Routes { .. }
                        | TraceEvent::Node {
                            event: Event::ConfigurationChanged { .. } | Event::ConfigurationAppended { .. },
                            ..
                        }
                )
            })
        })
    }

    /// Returns the configuration that a server takes from its log.
    pub fn configuration_of<'n>(&self, node: &'n NodeView) -> &'n Configuration {
        if self.seen.settings.rules.keeps(Rule::ConfigurationAtAppend) {
            node.log.configuration()
        } else {
            node.log.configuration_at(node.commit)
        }
    }

    /// Returns the configuration by which a server counts, given the rules that are off.
    pub fn members_of(&self, node: &NodeView) -> Configuration {
        let rules = self.seen.settings.rules;
        let mut members = self.configuration_of(node).clone();
        if !rules.keeps(Rule::JointNeedsBothMajorities) {
            members.outgoing = None;
        }
        if !rules.keeps(Rule::LearnersDoNotCount) {
            members.voters.append(&mut members.learners);
        }
        members
    }

    /// True if the voters that count are enough for a server.
    pub fn is_quorum(&self, node: &NodeView, counts: impl Fn(NodeId) -> bool) -> bool {
        self.is_quorum_of(&self.members_of(node), counts)
    }

    pub fn is_quorum_of(&self, members: &Configuration, counts: impl Fn(NodeId) -> bool) -> bool {
        let is_half_enough = !self.seen.settings.rules.keeps(Rule::Majority);
        members.electorates().all(|voters| {
            let twice = 2 * voters.iter().filter(|id| counts(**id)).count();
            twice > voters.len() || (is_half_enough && twice == voters.len())
        })
    }

    pub fn is_link_dead(&self, from: NodeId, to: NodeId) -> bool {
        is_link_dead(self.seen, from, to)
    }

    pub fn delivers(&self, from: NodeId, to: NodeId) -> bool {
        // A server is a member before it exists, until its entry is committed.
        let is_up = |id| self.seen.node(id).is_some_and(NodeView::is_up);
        is_up(from) && is_up(to) && !self.is_link_dead(from, to)
    }
}

/// Executes the next message or write of a world in manual mode, or else a heartbeat. No server times out.
fn step_by_hand(world: &mut World<KeyValue>, draw: u64, heartbeats_left: &mut u32) -> bool {
    let seen = world.snapshot();
    let mut choices = seen.choices();

    // The user chooses the order, so half of the copies take the latest events first.
    if draw % 2 == 1 {
        choices.reverse();
    }
    let mut events = choices.into_iter().map(|(_, event)| event);
    if let Some(event) = events.find(|event| !matches!(event, Choice::Timer(_) | Choice::Gossip(_))) {
        return world.command(event.command()).is_ok();
    }

    let leaders = seen.leaders();
    if leaders.is_empty() || *heartbeats_left == 0 {
        return false;
    }
    *heartbeats_left -= 1;
    for leader in leaders.into_iter().filter(|leader| leader.is_up()) {
        world.command(Command::FireTimer(leader.id)).unwrap();
    }
    true
}

/// Returns the events of one server.
pub fn events_of(records: &[Record], id: NodeId) -> impl DoubleEndedIterator<Item = &Event> {
    records.iter().filter_map(move |record| match &record.what {
        TraceEvent::Node { node, event } if *node == id => Some(event),
        _ => None,
    })
}

/// True if a command can have made messages between two servers slow or lossy.
pub fn sets_link(command: &Command, ends: (NodeId, NodeId), fits: impl Fn(&LinkSettings) -> bool) -> bool {
    matches!(command, Command::Link { from, to, settings }
        if from.is_none_or(|id| id == ends.0) && to.is_none_or(|id| id == ends.1) && fits(settings))
}

pub fn is_slow_link(link: &LinkSettings) -> bool {
    link.latency.max() > ms(15) || link.reordering_ppm > 0 || link.straggling_ppm > 0
}

/// True if a record begins a sync that a command has made slow, and that ends after a time.
pub fn is_slow_sync(record: &Record, command: &Command, after: VirtualTime) -> bool {
    match (&record.what, command) {
        (TraceEvent::WriteBegun { node, due, .. }, Command::Disk { node: disk, settings }) => {
            *due > after
                && due.since(record.at) > ms(3)
                && disk.is_none_or(|id| id == *node)
                && settings.latency.max() > ms(3)
        }
        _ => false,
    }
}

fn is_link_dead(seen: &ClusterView, from: NodeId, to: NodeId) -> bool {
    let link = seen.link(from, to);
    let loses_all = (link.loss_ppm, link.duplication_ppm) == (1_000_000, 0);
    let address = &seen.node(to).unwrap().routes.own().address;
    let has_address = seen.node(from).unwrap().routes.address_of(to) == Some(address);
    from != to && (seen.cut.contains(&(from, to)) || loses_all || !has_address)
}
