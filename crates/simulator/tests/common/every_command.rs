//! Draws random commands of every kind, for the tests that judge explanations.
//!
//! The tests of the screen include this file too. The fuzzer has its own generator, because its seeds
//! must keep their runs.

use raft_consensus::types::{NodeId, SerialNumber, SessionId};
use raft_consensus::{ReadWay, Rule};
use raft_simulator::fuzz::Random;
use raft_simulator::playground::{
    Choice, ClusterView, Command, Condition, DiskFault, DiskSettings, FileContent, LinkSettings, Load,
    MessageId, NodeView, Place, Span, Switch, Whereabouts,
};

/// No further server joins a cluster of this size.
const SERVERS_MAX: usize = 7;

/// The rules whose absence shows within a few commands. Two of three broken rules are among them.
const CONSPICUOUS_RULES: [Rule; 8] = [
    Rule::Majority,
    Rule::Majority,
    Rule::StepDownOnHigherTerm,
    Rule::OneVotePerTerm,
    Rule::UpToDateCheck,
    Rule::CommitOwnTermOnly,
    Rule::PersistVoteBeforeAnswering,
    Rule::PersistEntriesBeforeAcknowledging,
];

/// The generator of one variant of [`Command`].
pub struct VariantGenerator {
    pub name: &'static str,
    weight: u64,
    /// Returns `None` if the command makes no sense in the cluster, e.g. a restart while all servers run.
    draw: fn(&mut Arguments<'_>) -> Option<Command>,
}

/// Defines the generators, and a `match` on the same variants. So a new variant of [`Command`] does not
/// compile until it has a generator.
macro_rules! generators {
    ($($variant:ident, $weight:literal, $draw:expr;)*) => {
        pub const GENERATORS: &[VariantGenerator] = &[
            $(VariantGenerator { name: stringify!($variant), weight: $weight, draw: $draw },)*
        ];

        /// Returns the name of a command's variant, e.g. `Crash`.
        pub const fn variant_name(command: &Command) -> &'static str {
            match command {
                $(Command::$variant { .. } => stringify!($variant),)*
            }
        }
    };
}

// A repair is drawn only if there is something to repair. Its high weight keeps the cluster lively.
generators! {
    Propose, 20, |any| Some(Command::Propose { to: any.receiver()?, command: any.write() });
    OpenSession, 4, |any| {
        Some(Command::OpenSession { to: any.receiver()?, timeout_ms: any.one_of(&[300, 60_000, 60_000]) })
    };
    CloseSession, 4, |any| Some(Command::CloseSession { to: any.receiver()?, session: any.session()? });
    ProposeIn, 20, |any| {
        let serial = any.one_of(&[None, None, Some(1), Some(2)]).map(SerialNumber::new);
        let (to, session) = (any.receiver()?, any.session()?);
        Some(Command::ProposeIn { to, session, serial, command: any.write() })
    };
    Retry, 4, |any| Some(Command::Retry { to: any.receiver()? });
    Read, 36, |any| any.read();

    Crash, 10, |any| Some(Command::Crash(any.server_in(Condition::Up)?));
    CutPower, 3, |any| Some(Command::CutPower(any.server()));
    Tear, 2, |any| Some(Command::Tear(any.server()));
    Restart, 40, |any| Some(Command::Restart(any.server_in(Condition::Down)?));
    ReplaceDisk, 18, |any| Some(any.disk_replacement());
    Freeze, 4, |any| Some(Command::Freeze(any.server_in(Condition::Up)?));
    Thaw, 40, |any| Some(Command::Thaw(any.server_in(Condition::Frozen)?));

    FireTimer, 3, |any| Some(Command::FireTimer(any.server_in(Condition::Up)?));
    TieTimers, 3, |any| Some(Command::TieTimers(any.servers()));
    SpreadTimers, 1, |_| Some(Command::SpreadTimers);
    Drift, 2, |any| Some(Command::Drift { node: any.server(), ppm: any.one_of(&[-500_000, 0, 900_000]) });
    ElectionTimeout, 3, |any| {
        let (min_ms, max_ms) = any.timeout_range();
        Some(Command::ElectionTimeout { min_ms, max_ms })
    };
    ServerTimeout, 8, |any| {
        let (min_ms, max_ms) = any.timeout_range();
        Some(Command::ServerTimeout { node: any.server(), min_ms, max_ms })
    };
    Heartbeat, 2, |any| Some(Command::Heartbeat { every_ms: any.one_of(&[25, 50, 400]) });

    Partition, 14, |any| Some(Command::Partition(any.two_groups()));
    CutOnly, 2, |any| Some(Command::CutOnly(any.links_to_one_server()));
    Cut, 2, |any| any.link().map(|(from, to)| Command::Cut { from, to });
    Mend, 4, |any| any.cut_link().map(|(from, to)| Command::Mend { from, to });
    CutOneWay, 3, |any| any.link().map(|(from, to)| Command::CutOneWay { from, to });
    MendOneWay, 4, |any| any.cut_link().map(|(from, to)| Command::MendOneWay { from, to });
    Heal, 36, |any| any.cut_link().map(|_| Command::Heal);
    Link, 14, |any| any.link_change();
    Gossip, 2, |any| Some(Command::Gossip(any.switch()));
    LoseRoute, 1, |any| any.link().map(|(at, of)| Command::LoseRoute { at, of });
    Readdress, 1, |any| Some(Command::Readdress(any.server()));

    Disk, 6, |any| Some(any.disk_speed_change());
    DiskFault, 3, |any| {
        let fault = any.one_of(&[DiskFault::SyncsFail, DiskFault::Full(80), DiskFault::Mended]);
        Some(Command::DiskFault { node: any.server(), fault })
    };
    Batch, 1, |any| Some(Command::Batch { entries: any.one_of(&[1, 2, 64]) });
    UncommittedLimit, 1, |any| Some(Command::UncommittedLimit { bytes: any.one_of(&[16, 1 << 20]) });
    Snapshot, 4, |any| Some(Command::Snapshot(any.server_in(Condition::Up)?));
    Compact, 3, |any| {
        let (entries, bytes) = (any.one_of(&[Some(2), Some(2), None]), any.one_of(&[Some(64), None]));
        Some(Command::Compact { entries, bytes, keep: any.one_of(&[0, 0, 2]) })
    };
    Chunk, 1, |any| Some(Command::Chunk { bytes: any.one_of(&[16, 1024]) });

    Transfer, 3, |any| Some(Command::Transfer(any.server()));
    Join, 4, |any| any.has_room().then_some(Command::Join);
    JoinVia, 2, |any| any.has_room().then_some(Command::JoinVia(any.server()));
    Promote, 12, |any| Some(Command::Promote(any.learner()?));
    ForcePromote, 6, |any| Some(Command::ForcePromote(any.learner()?));
    Demote, 2, |any| Some(Command::Demote(any.server()));
    Remove, 3, |any| Some(Command::Remove(any.server()));
    Reconfigure, 2, |any| {
        let (voters, learners) = any.voters_and_learners();
        Some(Command::Reconfigure { voters, learners })
    };
    ForceReconfigure, 2, |any| {
        let (voters, learners) = any.voters_and_learners();
        Some(Command::ForceReconfigure { voters, learners })
    };
    Via, 2, |any| {
        let changes = [Command::Transfer, Command::Promote, Command::Demote, Command::Remove];
        let command = Box::new(any.one_of(&changes)(any.server()));
        Some(Command::Via { node: any.server_in(Condition::Up)?, command })
    };

    AutoPromote, 1, |any| Some(Command::AutoPromote(any.switch()));
    Reroute, 2, |any| Some(Command::Reroute(any.switch()));
    PreVote, 3, |any| Some(Command::PreVote(any.switch()));
    CheckQuorum, 2, |any| Some(Command::CheckQuorum(any.switch()));
    Lease, 2, |any| Some(Command::Lease(any.switch()));
    Break, 22, |any| Some(Command::Break(any.breakable_rule()));
    Keep, 4, |any| Some(Command::Keep(any.broken_rule()?));
    Load, 2, |any| Some(Command::Load(any.load_change()));

    Drop, 3, |any| Some(Command::Drop(any.message()?));
    Hold, 4, |any| Some(Command::Hold(any.message()?));
    Release, 20, |any| Some(Command::Release(any.held_message()?));
    Deliver, 2, |any| Some(Command::Deliver(any.message()?));
    Duplicate, 2, |any| Some(Command::Duplicate(any.message()?));
    Manual, 2, |any| Some(Command::Manual((!any.cluster.settings.manual).into()));
    FinishWrite, 8, |any| any.scheduled_event(|event| matches!(event, Choice::Write(_)));
    FinishSnapshot, 60, |any| any.scheduled_event(|event| matches!(event, Choice::Snapshot(_)));
    GossipNow, 4, |any| any.scheduled_event(|event| matches!(event, Choice::Gossip(_)));
}

/// Returns a random command. It fits the cluster, but a world can still refuse it.
pub fn random_command(random: &mut Random, cluster: &ClusterView) -> Command {
    let mut arguments = Arguments { random, cluster };

    // Time stands still in manual mode, so most commands must execute an event or end that mode.
    if cluster.settings.manual {
        if arguments.random.one_in(3) {
            return Command::Manual(Switch::Off);
        }
        if arguments.random.one_in(2)
            && let Some(command) = arguments.scheduled_event(|_| true)
        {
            return command;
        }
    }

    // Some generators always succeed, so this loop ends.
    loop {
        let generator = choose_generator(arguments.random);
        if let Some(command) = (generator.draw)(&mut arguments) {
            assert_eq!(variant_name(&command), generator.name);
            return command;
        }
    }
}

fn choose_generator(random: &mut Random) -> &'static VariantGenerator {
    let total_weight = GENERATORS.iter().map(|generator| generator.weight).sum();
    let mut remaining_weight = random.below(total_weight);
    for generator in GENERATORS {
        if remaining_weight < generator.weight {
            return generator;
        }
        remaining_weight -= generator.weight;
    }
    unreachable!("the draw is below the total weight")
}

/// Draws the arguments of commands for one cluster.
struct Arguments<'a> {
    random: &'a mut Random,
    cluster: &'a ClusterView,
}

impl Arguments<'_> {
    fn one_of<T: Copy>(&mut self, values: &[T]) -> T {
        self.random.one_of(values)
    }

    fn any_of<T: Copy>(&mut self, values: impl Iterator<Item = T>) -> Option<T> {
        self.random.any_of(&values.collect::<Vec<_>>())
    }

    fn switch(&mut self) -> Switch {
        self.one_of(&[Switch::On, Switch::On, Switch::Off])
    }

    fn all_servers(&self) -> Vec<NodeId> {
        self.cluster.nodes.iter().map(|node| node.id).collect()
    }

    fn has_room(&self) -> bool {
        self.cluster.nodes.len() < SERVERS_MAX
    }

    /// Draws a server that fits. It prefers a leader, because a leader's faults have the most effects.
    fn server_where(&mut self, fits: impl Fn(&NodeView) -> bool) -> Option<NodeId> {
        let leaders = self.cluster.leaders().into_iter().filter(|node| fits(node));
        if self.random.one_in(3)
            && let Some(leader) = self.any_of(leaders)
        {
            return Some(leader.id);
        }

        let servers = self.cluster.nodes.iter().filter(|node| fits(node));
        Some(self.any_of(servers)?.id)
    }

    fn server(&mut self) -> NodeId {
        self.server_where(|_| true).expect("a cluster has a server")
    }

    fn server_in(&mut self, condition: Condition) -> Option<NodeId> {
        self.server_where(|node| node.condition == condition)
    }

    fn learner(&mut self) -> Option<NodeId> {
        let cluster = self.cluster;
        self.server_where(|node| cluster.place(node.id) == Place::Learner)
    }

    fn servers(&mut self) -> Vec<NodeId> {
        self.random.some_of(&self.all_servers())
    }

    fn voters_and_learners(&mut self) -> (Vec<NodeId>, Vec<NodeId>) {
        let all_servers = self.all_servers().into_iter();
        let (others, voters): (Vec<_>, Vec<_>) = all_servers.partition(|_| self.random.one_in(3));
        (voters, self.random.some_of(&others))
    }

    /// Draws the `to` of a client's request, in which `None` means the leader.
    #[expect(clippy::option_option, reason = "the inner one is a field of `Command`")]
    fn receiver(&mut self) -> Option<Option<NodeId>> {
        if self.random.one_in(3) && !self.cluster.leaders().is_empty() {
            return Some(None);
        }
        self.server_where(|node| node.condition != Condition::Down)
            .map(Some)
    }

    /// Draws a write such as `x=4711`. There are few keys, so that a read can be stale.
    fn write(&mut self) -> String {
        let key = self.one_of(&["x", "x", "y"]);
        format!("{key}={}", self.random.below(1_000_000))
    }

    /// Draws a read of a key that any server has.
    fn read(&mut self) -> Option<Command> {
        let contents = self.cluster.nodes.iter().flat_map(|node| &node.contents);
        let query = self.any_of(contents).map_or("x", |(key, _)| key).to_owned();

        let way = if self.random.one_in(2) {
            ReadWay::Local
        } else {
            self.one_of(&[ReadWay::Log, ReadWay::Index, ReadWay::Lease])
        };
        let at = match way {
            // The server that has applied the least is the most likely to give a stale answer.
            ReadWay::Local if self.random.one_in(2) => {
                let running = self.cluster.nodes.iter().filter(|node| node.is_up());
                Some(running.min_by_key(|node| node.applied)?.id)
            }
            ReadWay::Log | ReadWay::Index | ReadWay::Lease | ReadWay::Local => self.receiver()?,
        };
        Some(Command::Read { at, query, way })
    }

    fn session(&mut self) -> Option<SessionId> {
        let sessions = self.cluster.nodes.iter().flat_map(|node| node.sessions.iter());
        self.any_of(sessions.map(|(id, _)| id))
    }

    /// Ends the workload, or else draws one.
    fn load_change(&mut self) -> Option<Load> {
        if self.cluster.settings.load.is_some() {
            return None;
        }
        Some(Load {
            per_second: self.one_of(&[2, 10]),
            ..Load::default()
        })
    }

    /// Draws a wipe, or rarely a disk with a damaged log.
    fn disk_replacement(&mut self) -> Command {
        let node = self.server();
        if !self.random.one_in(10) {
            return Command::wipe(node);
        }

        let damaged_log = FileContent(b"These bytes are not the header of a log.".to_vec().into());
        let files = [("wal-0000000001.log".to_owned(), damaged_log)].into();
        Command::ReplaceDisk { node, files }
    }

    /// Draws a range in milliseconds. Fixed timeouts are common, so that two servers get the same.
    fn timeout_range(&mut self) -> (u64, u64) {
        self.one_of(&[
            (15, 25),
            (20, 20),
            (40, 80),
            (140, 140),
            (200, 200),
            (200, 200),
            (150, 300),
            (600, 900),
        ])
    }

    fn slow_latency(&mut self) -> Span {
        let max_ms = self.one_of(&[20, 60, 120, 200, 400, 900]);
        Span::of_millis(self.one_of(&[max_ms, max_ms / 2]), max_ms)
    }

    fn disk_speed_change(&mut self) -> Command {
        if self.random.one_in(3) {
            let settings = DiskSettings::default();
            return Command::Disk { node: None, settings };
        }

        let server = self.server();
        let latency = self.slow_latency();
        Command::Disk {
            node: self.one_of(&[None, Some(server), Some(server)]),
            settings: DiskSettings { latency },
        }
    }

    /// Splits the servers at any size. Halves matter without the rule `majority`.
    fn two_groups(&mut self) -> Vec<Vec<NodeId>> {
        let member = self.server();
        let mut others = self.random.shuffled(self.all_servers());
        others.retain(|id| *id != member);

        let companion_count = self.one_of(&[0, others.len() / 2]);
        let mut group = others.split_off(others.len() - companion_count);
        group.push(member);

        let mut groups = vec![group, others];
        groups.retain(|group| !group.is_empty());
        for group in &mut groups {
            group.sort_unstable();
        }
        groups
    }

    fn link(&mut self) -> Option<(NodeId, NodeId)> {
        let from = self.server();
        Some((from, self.server_where(|node| node.id != from)?))
    }

    fn cut_link(&mut self) -> Option<(NodeId, NodeId)> {
        self.any_of(self.cluster.cut.iter().copied())
    }

    fn links_to_one_server(&mut self) -> Vec<(NodeId, NodeId)> {
        let to = self.server();
        let senders = self.servers().into_iter().filter(|from| *from != to);
        senders.map(|from| (from, to)).collect()
    }

    fn link_change(&mut self) -> Option<Command> {
        let current = self.cluster.settings.link;
        let has_faulty_link = current != LinkSettings::default() || !self.cluster.links.is_empty();
        if has_faulty_link && self.random.one_in(2) {
            return Some(Command::Link {
                from: None,
                to: None,
                settings: LinkSettings::default(),
            });
        }

        let settings = match self.random.below(6) {
            0..3 => LinkSettings {
                loss_ppm: 10_000 * self.one_of(&[1, 30, 60, 100]),
                ..current
            },
            3..5 => LinkSettings {
                latency: self.slow_latency(),
                ..current
            },
            5.. => LinkSettings {
                duplication_ppm: 200_000,
                reordering_ppm: self.one_of(&[0, 0, 300_000]),
                straggling_ppm: self.one_of(&[0, 300_000]),
                ..current
            },
        };
        let (sender, receiver) = self.link()?;
        let (from, to) = self.one_of(&[
            (None, None),
            (None, None),
            (Some(sender), None),
            (None, Some(receiver)),
            (Some(sender), Some(receiver)),
        ]);
        Some(Command::Link { from, to, settings })
    }

    fn message(&mut self) -> Option<MessageId> {
        self.any_of(self.cluster.messages.iter().map(|message| message.id))
    }

    fn held_message(&mut self) -> Option<MessageId> {
        let messages = self.cluster.messages.iter();
        let held = messages.filter(|message| matches!(message.whereabouts, Whereabouts::Held { .. }));
        self.any_of(held.map(|message| message.id))
    }

    /// Draws a command that executes a scheduled event now.
    fn scheduled_event(&mut self, fits: fn(&Choice) -> bool) -> Option<Command> {
        let events = self.cluster.choices().into_iter().map(|(_, event)| event);
        self.any_of(events.filter(fits)).map(Choice::command)
    }

    fn breakable_rule(&mut self) -> Rule {
        if self.random.one_in(3) {
            return self.any_of(Rule::whole_rules()).expect("Raft has rules");
        }
        self.one_of(&CONSPICUOUS_RULES)
    }

    fn broken_rule(&mut self) -> Option<Rule> {
        self.any_of(self.cluster.settings.rules.incomplete())
    }
}
