//! A run as data: the number of nodes, the seed, and the commands with their moments.

use std::collections::BTreeMap;

use raft_consensus::RuleSet;
use raft_consensus::types::{NodeId, VirtualTime};
use raft_server::machine::Inspect;

use crate::playground::{HostKind, Program, Settings, TimedCommand, World, WorldOptions};

/// A run that can be repeated and changed.
///
/// Every run begins with the default settings, and changes them with commands at the first moment.
/// So `raft-play run --nodes --seed --commands` repeats it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// Number of nodes at the beginning.
    pub nodes: u64,
    /// Seed of the world's random values.
    pub seed: u64,
    /// The commands in order.
    pub commands: Vec<TimedCommand>,
}

/// A moment between two events.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Moment {
    /// Virtual time.
    pub at: VirtualTime,
    /// Number of events executed at this time.
    pub after: u32,
}

impl Moment {
    /// Returns the current moment of a world.
    pub fn of<M: Inspect + Default>(world: &World<M>) -> Self {
        Self {
            at: world.now(),
            after: world.carried_out(),
        }
    }

    /// Returns the moment after all events at a time.
    pub(super) fn after(time: VirtualTime) -> Self {
        Self {
            at: VirtualTime::from_nanos(time.nanos().saturating_add(1)),
            after: 0,
        }
    }
}

impl Plan {
    /// Creates the world at the beginning of the run.
    ///
    /// # Panics
    ///
    /// If a world can't have this number of nodes.
    pub fn begin<M: Inspect + Default>(&self, host: HostKind) -> World<M> {
        self.begin_under(RuleSet::sound(), host)
    }

    /// Like [`begin`](Self::begin), but with the broken rules that a command can't break already broken.
    pub(super) fn begin_under<M: Inspect + Default>(&self, rules: RuleSet, host: HostKind) -> World<M> {
        self.create_world_with_programs(rules, host, BTreeMap::new())
    }

    /// Like [`begin_under`](Self::begin_under), with programs in the place of some nodes.
    pub(super) fn create_world_with_programs<M: Inspect + Default>(
        &self,
        rules: RuleSet,
        host: HostKind,
        programs: BTreeMap<NodeId, Box<dyn Program>>,
    ) -> World<M> {
        let options = WorldOptions {
            nodes: self.nodes,
            seed: self.seed,
            settings: Settings {
                rules: initial_rules(rules),
                ..Settings::default()
            },
            host,
            data_dir: None,
        };
        World::with_programs(options, programs)
            .expect("a plan has a valid number of nodes, and no files are used")
    }

    /// Returns the world at the beginning of a plan, if the nodes and the seed do not describe it.
    #[doc(hidden)]
    pub fn unusual_start<M: Inspect + Default>(&self, rules: RuleSet) -> Option<World<M>> {
        (initial_rules(rules) != RuleSet::sound()).then(|| self.begin_under(rules, HostKind::Inline))
    }
}

/// Returns the rules with which a run begins. Broken parts of rules and plain Figure 2 apply from the
/// start. Whole rules are broken by the run's first commands.
fn initial_rules(rules: RuleSet) -> RuleSet {
    let broken_parts = rules.broken().filter(|rule| rule.part_of().is_some());
    let intact = RuleSet::sound().with_plain_figure_2(rules.is_plain_figure_2());
    broken_parts.fold(intact, RuleSet::without)
}

impl From<&TimedCommand> for Moment {
    fn from(timed: &TimedCommand) -> Self {
        let TimedCommand { at, after, .. } = timed;
        Self {
            at: *at,
            after: *after,
        }
    }
}

/// Executes commands at their moments, and skips impossible ones. The world stores no records from
/// now on.
pub(super) fn execute_timed_commands<M: Inspect + Default>(world: &mut World<M>, commands: &[TimedCommand]) {
    world.keep_no_records();
    for timed in commands {
        world.run_into(timed.at, timed.after);
        if world.violation().is_some() {
            return;
        }
        drop(world.command(timed.command.clone()));
    }
}
