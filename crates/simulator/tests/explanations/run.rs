//! A run with several faults at once, and copies of its moments.

use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::time::Duration;

use raft_consensus::types::{Configuration, NodeId, VirtualTime};
use raft_consensus::{Event, ReadWay, Rule};
use raft_server::machine::{Inspect as _, KeyValue};
use raft_simulator::explain::story::{RequestStatus, StoryHistory, TrackedRequest};
use raft_simulator::explain::{ClusterOutlook, StoryLineId};
use raft_simulator::fuzz::Random;
use raft_simulator::playground::{
    ClusterView, Command, DiskFault, DiskSettings, HostKind, LinkSettings, Loss, Narrator, NodeView, Record,
    ServerNames, Settings, Span, Switch, TraceEvent, World, WorldImage, WorldOptions,
};

const RULES: [Rule; 7] = [
    Rule::StepDownOnHigherTerm,
    Rule::StepDownOnHigherTerm,
    Rule::OneVotePerTerm,
    Rule::UpToDateCheck,
    Rule::CommitOwnTermOnly,
    Rule::PersistVoteBeforeAnswering,
    Rule::PersistEntriesBeforeAcknowledging,
];

pub const fn ms(count: u64) -> Duration {
    Duration::from_millis(count)
}

pub struct Run {
    pub world: World<KeyValue>,
    pub narrator: Narrator,
    pub story: StoryHistory,
    pub trace: Vec<Record>,
    /// The links that work, each time with the position in the trace from which that holds.
    links: Vec<(usize, BTreeSet<(NodeId, NodeId)>)>,
    random: Random,
    /// True if each link also loses one of a million messages, and a rule for sessions is off.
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

        let nodes = random.one_of(&[3, 3, 4, 5, 5]);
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
        let rule = Rule::SessionsInSnapshot;
        run.give(if is_twin {
            Command::Break(rule)
        } else {
            Command::Keep(rule)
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

    /// Gives a few commands, often also a write, and lets some time pass.
    pub fn advance(&mut self) {
        for _ in 0..self.random.below(3) {
            let command = random_command(&mut self.random, &self.world.snapshot());
            self.give(command);
        }
        if self.random.one_in(2) {
            self.give(Command::Propose {
                to: None,
                command: format!("k{}=1", self.world.happened()),
            });
        }

        let span = self.random.one_of(&[(1, 30), (30, 300), (300, 900)]);
        let millis = self.random.between(span);
        self.wait(millis);
    }

    /// True if the twin's extra loss has hit a message.
    pub fn is_harmed(&self) -> bool {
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

#[expect(clippy::too_many_lines, reason = "one arm for each command")]
fn random_command(random: &mut Random, seen: &ClusterView) -> Command {
    let ids: Vec<NodeId> = seen.nodes.iter().map(|node| node.id).collect();
    let (any, other) = (random.one_of(&ids), random.one_of(&ids));
    let one = random.one_of(&[any, seen.leaders().first().map_or(any, |leader| leader.id)]);
    let stopped = seen
        .nodes
        .iter()
        .find(|node| !node.is_up())
        .map_or(one, |node| node.id);
    let (from, to) = random.one_of(&[
        (None, None),
        (None, None),
        (Some(one), None),
        (None, Some(one)),
        (Some(one), Some(other)),
    ]);
    let link = |settings| Command::Link { from, to, settings };
    let (usual, slow) = (seen.settings.link, random.one_of(&[20, 60, 120, 200, 400, 900]));
    let latency = Span::of_millis(random.one_of(&[slow, slow / 2]), slow);
    let message = random.any_of(&seen.messages.iter().map(|own| own.id).collect::<Vec<_>>());

    match random.below(38) {
        0 | 1 => Command::Crash(one),
        2 => Command::CutPower(one),
        3 | 4 => Command::Restart(stopped),
        5 => Command::Freeze(one),
        6 => Command::Thaw(stopped),
        7 | 8 => {
            let (small, large) = ids.iter().partition(|id| [one, any].contains(id));
            Command::Partition(vec![small, large])
        }
        9 => Command::CutOneWay { from: one, to: other },
        10 => Command::CutOnly(
            random
                .some_of(&ids)
                .into_iter()
                .map(|id| (id, one))
                .filter(|(id, _)| *id != one)
                .collect(),
        ),
        11..=13 => link(LinkSettings {
            loss_ppm: 10_000 * random.one_of(&[1, 30, 60, 100]),
            ..usual
        }),
        14 | 15 => link(LinkSettings { latency, ..usual }),
        16 => link(LinkSettings {
            duplication_ppm: 200_000,
            straggling_ppm: random.one_of(&[0, 300_000]),
            ..usual
        }),
        17 => link(LinkSettings::default()),
        18 | 19 => Command::Disk {
            node: from.or(to),
            settings: DiskSettings { latency },
        },
        20 => Command::Disk {
            node: None,
            settings: DiskSettings::default(),
        },
        21 => Command::DiskFault {
            node: one,
            fault: random.one_of(&[DiskFault::SyncsFail, DiskFault::Full(80), DiskFault::Mended]),
        },
        22 => Command::Transfer(other),
        23 => Command::Remove(one),
        24 => {
            if random.one_in(2) {
                Command::Join
            } else {
                Command::Demote(other)
            }
        }
        25 => Command::ForceReconfigure {
            voters: random.some_of(&ids),
            learners: Vec::new(),
        },
        26 => Command::Break(random.one_of(&RULES)),
        27 => Command::TieTimers(random.some_of(&ids)),
        28 => {
            let (min_ms, max_ms) = random.one_of(&[(15, 25), (40, 80), (200, 200), (150, 300), (600, 900)]);
            Command::ElectionTimeout { min_ms, max_ms }
        }
        29 if random.one_in(2) => Command::Heartbeat { every_ms: 400 },
        29 => Command::Drift {
            node: one,
            ppm: random.one_of(&[-500_000, 900_000]),
        },
        30 => message.map_or(Command::Heal, Command::Hold),
        31 => message.map_or(Command::Heal, Command::Drop),
        32 => Command::Propose {
            to: Some(any),
            command: format!("f{}=1", random.below(1_000_000)),
        },
        33 => Command::Read {
            at: Some(one),
            query: "x".to_owned(),
            way: ReadWay::Index,
        },
        34 => Command::Compact {
            entries: Some(2),
            bytes: None,
            keep: 0,
        },
        35 if random.one_in(2) => Command::LoseRoute { at: one, of: other },
        35 => Command::CheckQuorum(Switch::On),
        _ => Command::Heal,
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
        loop {
            for record in world.drain_records() {
                let is_over = is_last(&record);
                records.push(record);
                if is_over {
                    return records;
                }
            }
            world.go_on();
            if world.next_event_at().is_none_or(|at| at > end) || !world.step() {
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

    pub fn is_link_dead(&self, from: NodeId, to: NodeId) -> bool {
        is_link_dead(self.seen, from, to)
    }

    pub fn delivers(&self, from: NodeId, to: NodeId) -> bool {
        self.node(from).is_up() && self.node(to).is_up() && !self.is_link_dead(from, to)
    }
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
    link.latency.max() > ms(15) || link.straggling_ppm > 0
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

pub fn is_quorum(members: &Configuration, counts: impl Fn(NodeId) -> bool) -> bool {
    members
        .electorates()
        .all(|voters| 2 * voters.iter().filter(|id| counts(**id)).count() > voters.len())
}

fn is_link_dead(seen: &ClusterView, from: NodeId, to: NodeId) -> bool {
    let link = seen.link(from, to);
    let loses_all = (link.loss_ppm, link.duplication_ppm) == (1_000_000, 0);
    let has_address = seen.node(from).unwrap().routes.address_of(to).is_some();
    from != to && (seen.cut.contains(&(from, to)) || loses_all || !has_address)
}
