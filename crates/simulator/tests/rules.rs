//! Tests of all rules that users can break. If a rule is broken, a certain property is violated or
//! the cluster stops making progress. If it is kept, neither happens in the same run.
//!
//! The `match` in [`proof`] lists all rules, so a rule without a test doesn't compile. Safety rules
//! name the violated properties. Liveness rules name what no longer happens.
//! `crates/server/tests/model.rs` checks some rules in all possible orders of events.
//! [`core_properties`](crate::core_properties) checks others until there is actual harm, not only
//! the first sign.

mod late;

use cluster::Cluster;
use lab::{Lab, act, cast, lab_with, linked, lossy, propose, read, run, told};
use raft_consensus::types::{NodeId, SerialNumber};
use raft_consensus::{ReadWay, Rule, RuleLabel, RuleSet};
use raft_server::machine::KeyValue;
use raft_server::node::ClientAnswer;
use raft_simulator::check::Property;
use raft_simulator::playground::{Command, HostKind, Settings, Switch, World, WorldOptions};
use server::{granted, messages, of, vote_request};

use crate::common::{cluster, lab, server};

/// How a rule is tested.
enum Proof {
    /// In some random run of a whole cluster, one of these properties is violated first.
    Falls(&'static [Property]),
    /// In this scene, this property is violated.
    FallsIn(fn(Option<Rule>) -> Option<Property>, Property),
    /// In this scene, something no longer happens.
    Stops(fn(RuleSet) -> bool),
}

fn proof(rule: Rule) -> Proof {
    use Property as P;
    match rule {
        // If membership changes are possible, the consequences of a wrong commitment are detected
        // first.
        Rule::CommitOwnTermOnly => Proof::Falls(&[
            P::LeaderCompleteness,
            P::StateMachineSafety,
            P::ConfigurationSafety,
            P::ReadsSeeAcknowledged,
        ]),
        Rule::PersistVoteBeforeAnswering => Proof::Falls(&[P::DurableBeforeSent]),
        Rule::PersistEntriesBeforeAcknowledging => Proof::Falls(&[P::AcknowledgedDurable]),
        Rule::LeaderCountsFlushedOnly => Proof::Falls(&[P::CommitOnDurableQuorum]),
        // A server that counts learners accepts their votes and copies, or waits for them.
        Rule::LearnersDoNotCount => Proof::Falls(&[
            P::CommitOnDurableQuorum,
            P::ElectedByMajority,
            P::CommitsWhatItCan,
        ]),
        Rule::Majority => Proof::Falls(&[P::ElectedByMajority, P::CommitOnDurableQuorum]),
        Rule::UpToDateCheck => Proof::Falls(&[P::LeaderCompleteness]),
        Rule::OneVotePerTerm => Proof::Falls(&[P::VoteUnique, P::ElectionSafety]),
        Rule::StepDownOnHigherTerm => Proof::Stops(who_is_asked_in_a_higher_term_votes),
        Rule::CheckPreviousEntry => Proof::Falls(&[
            P::LogMatching,
            P::StateMachineSafety,
            P::AcknowledgedDurable,
            P::MatchIsTrue,
            P::CommitOnDurableQuorum,
        ]),
        Rule::TruncateOnlyOnConflict => Proof::Falls(&[
            P::AcknowledgedDurable,
            P::MatchIsTrue,
            P::CommitOnDurableQuorum,
            P::LeaderCompleteness,
        ]),
        Rule::PromiseRunOut => Proof::FallsIn(a_follower_stands_at_once, P::ReadsSeeAcknowledged),
        Rule::RestartedVoterQuiet => {
            Proof::FallsIn(a_follower_stands_after_a_restart, P::ReadsSeeAcknowledged)
        }
        Rule::NoopBeforeReads => Proof::Falls(&[P::ReadsSeeAcknowledged]),
        Rule::ReadIndexQuorum => Proof::FallsIn(a_deposed_leader_is_asked, P::ReadsSeeAcknowledged),
        Rule::LeaseNeedsCheckQuorum => Proof::FallsIn(nobody_has_promised, P::ReadsSeeAcknowledged),
        Rule::ConfigurationAtAppend => Proof::Falls(&[
            P::CommitOnDurableQuorum,
            P::ElectedByMajority,
            P::CommitsWhatItCan,
            P::LeaderCompleteness,
        ]),
        Rule::OwnTermCommitBeforeChange => Proof::Falls(&[P::ConfigurationSafety]),
        Rule::JointNeedsBothMajorities => {
            Proof::Falls(&[P::CommitOnDurableQuorum, P::ElectedByMajority, P::ElectionSafety])
        }
        Rule::SnapshotCarriesConfiguration => {
            Proof::FallsIn(a_follower_gets_a_snapshot, P::SnapshotEqualsPrefix)
        }
        Rule::SessionSerialCheck => Proof::FallsIn(a_client_asks_again, P::ExactlyOnce),
        Rule::SessionsInSnapshot => Proof::FallsIn(a_snapshot_comes_between, P::SnapshotEqualsPrefix),
        Rule::CommitWithinRequest => {
            Proof::Falls(&[P::StateMachineSafety, P::CommitOnDurableQuorum, P::IndexOrder])
        }
        Rule::TransferEndsLease => Proof::FallsIn(late::after_a_transfer, P::ReadsSeeAcknowledged),
        Rule::LeaseStartsAtSending => Proof::FallsIn(late::after_slow_responses, P::ReadsSeeAcknowledged),
        Rule::LeaseAllowsForDrift => Proof::FallsIn(late::with_a_slow_clock, P::ReadsSeeAcknowledged),
        Rule::CheckQuorumRenewsLease => Proof::FallsIn(late::after_a_switch, P::ReadsSeeAcknowledged),
        Rule::ReadStartsRound => Proof::FallsIn(late::before_a_late_response, P::ReadsSeeAcknowledged),
        Rule::IgnoreOldResponses => Proof::FallsIn(late::with_an_old_response, P::MatchIsTrue),
        Rule::RefuseOnlyWithoutEffect => {
            Proof::FallsIn(late::with_a_request_that_arrives_twice, P::RefusedHasNoEffect)
        }
        Rule::LastTermFirst | Rule::RefusalKeepsTimer | Rule::RefuseOldTerms | Rule::KeepVoteInTerm => {
            unreachable!("the counterexamples in `assets/without.ron` test the parts of rules")
        }
    }
}

/// Returns the first violated property in a random run of a whole cluster.
fn falls(seed: u64, rules: RuleSet) -> Option<Property> {
    let mut cluster = Cluster::of(seed, rules);
    (0..3_000).find_map(|_| Some(cluster.step().err()?.property))
}

fn assert_rules_are_needed(rules: &[Rule]) {
    for &rule in rules {
        let broken = RuleSet::sound().without(rule);
        match proof(rule) {
            Proof::Falls(expected) => {
                let found = (0..500).find_map(|seed| Some(seed).zip(falls(seed, broken)));
                let (seed, found) = found.unwrap_or_else(|| panic!("{rule} is never missed"));
                println!("{rule}: {found} falls with seed {seed}");
                assert!(expected.contains(&found), "{rule}, seed {seed}: {found}");
                assert_eq!(falls(seed, RuleSet::sound()), None, "{rule}, seed {seed}");
            }
            Proof::FallsIn(scene, expected) => {
                assert_eq!(scene(Some(rule)), Some(expected), "{rule} broken");
                assert_eq!(scene(None), None, "{rule} kept");
            }
            Proof::Stops(scene) => {
                assert!(!scene(broken), "{rule} broken");
                assert!(scene(RuleSet::sound()), "{rule} kept");
            }
        }
    }
}

#[test]
fn one_rule_for_each_kind_of_proof_is_needed() {
    assert_rules_are_needed(&[
        Rule::OneVotePerTerm,
        Rule::SessionSerialCheck,
        Rule::StepDownOnHigherTerm,
    ]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn every_rule_is_missed_when_it_is_broken_and_only_then() {
    assert_rules_are_needed(&Rule::whole_rules().collect::<Vec<_>>());
}

/// Stored runs contain no command that names a part.
#[test]
fn a_part_of_a_rule_is_off_only_from_the_start_and_returns_with_its_whole_rule() {
    let parts: Vec<(Rule, Rule)> = Rule::ALL
        .iter()
        .filter_map(|part| Some((*part, part.part_of()?)))
        .collect();
    assert_eq!(parts.len(), 4);

    for (part, whole) in parts {
        let rules = RuleSet::sound().without(part);
        assert!(rules.broken().eq([part]) && rules.keeps(whole), "{part}");
        let options = WorldOptions {
            nodes: 3,
            seed: 1,
            settings: Settings {
                rules,
                ..Settings::default()
            },
            host: HostKind::Inline,
            data_dir: None,
        };
        let mut world = World::<KeyValue>::new(options).unwrap();

        assert!(world.command(Command::Keep(part)).is_err(), "{part}");
        world.command(Command::Keep(whole)).unwrap();
        assert!(world.command(Command::Break(part)).is_err(), "{part}");
        assert_eq!(world.settings().rules, RuleSet::sound(), "{part}");
    }
}

/// The label of a rule says if breaking it endangers safety or only liveness. The tests must
/// confirm this.
#[test]
fn every_label_is_what_the_proof_shows() {
    for rule in Rule::whole_rules() {
        let shown = match proof(rule) {
            Proof::Falls(_) | Proof::FallsIn(..) => RuleLabel::Safety,
            Proof::Stops(_) => RuleLabel::Liveness,
        };
        assert_eq!(rule.label(), shown, "{rule}");
    }
}

/// All candidates have a higher term than their voters, so without this rule no server is ever
/// elected.
fn who_is_asked_in_a_higher_term_votes(rules: RuleSet) -> bool {
    let mut voter = of(1, 3).with_rules(rules).start();
    messages(&voter.receive(2, 1, vote_request(0, 0))) == [granted()]
}

/// Returns a cluster of three with a leader.
fn settled(set_up: &[Command], broken: Option<Rule>) -> Lab {
    let mut world = lab_with(3, 1, linked(lossy(1, 0)));
    for command in set_up.iter().cloned().chain(broken.map(Command::Break)) {
        act(&mut world, command);
    }
    run(&mut world, 1_000);
    world
}

/// A server is made a learner while it is down. After its restart it gets a snapshot that contains
/// this change.
fn a_follower_gets_a_snapshot(broken: Option<Rule>) -> Option<Property> {
    let mut world = settled(&[], broken);
    let (leader, others) = cast(&world, 3);
    for command in [
        Command::Crash(others[0]),
        Command::Demote(others[0]),
        Command::Snapshot(leader),
        Command::Restart(others[0]),
    ] {
        act(&mut world, command);
        run(&mut world, 100);
    }
    run(&mut world, 300);
    world.violation().map(|violation| violation.property)
}

/// A client gets no answer and repeats the command in its session.
fn a_client_asks_again(broken: Option<Rule>) -> Option<Property> {
    asked_twice(broken, &[])
}

fn a_snapshot_comes_between(broken: Option<Rule>) -> Option<Property> {
    let snapshots = [1, 2, 3].map(|id| Command::Snapshot(NodeId::new(id)));
    asked_twice(broken, &snapshots)
}

/// A client sends the same command twice in its session. The commands `between` are executed after
/// the first time.
fn asked_twice(broken: Option<Rule>, between: &[Command]) -> Option<Property> {
    let mut world = settled(&[], broken);
    let (to, timeout_ms) = (None, 60_000);
    act(&mut world, Command::OpenSession { to, timeout_ms });
    run(&mut world, 200);
    let mut opened = told(&mut world)
        .into_iter()
        .filter_map(|(_, answer)| match answer {
            ClientAnswer::SessionOpened(session) => Some(session),
            _ => None,
        });
    let ask = Command::ProposeIn {
        to: None,
        session: opened.next().expect("it was opened"),
        serial: Some(SerialNumber::new(1)),
        command: "append x a".to_owned(),
    };
    let deeds = std::iter::once(&ask).chain(between).chain([&ask]);
    for deed in deeds {
        act(&mut world, deed.clone());
        run(&mut world, 200);
    }
    world.violation().map(|violation| violation.property)
}

/// A scene in which a deposed leader is asked: the settings, whether the followers restart, and the
/// kind of read.
struct Scene {
    set_up: &'static [Command],
    restarts: bool,
    way: ReadWay,
}

const LEASES: &[Command] = &[Command::Lease(Switch::On)];
const LEASES_ALONE: &[Command] = &[Command::Lease(Switch::On), Command::CheckQuorum(Switch::Off)];
const SCENE: Scene = Scene {
    set_up: LEASES,
    restarts: false,
    way: ReadWay::Lease,
};

fn a_follower_stands_at_once(broken: Option<Rule>) -> Option<Property> {
    SCENE.play(broken)
}

fn a_follower_stands_after_a_restart(broken: Option<Rule>) -> Option<Property> {
    let restarts = true;
    Scene { restarts, ..SCENE }.play(broken)
}

fn nobody_has_promised(broken: Option<Rule>) -> Option<Property> {
    let set_up = LEASES_ALONE;
    Scene { set_up, ..SCENE }.play(broken)
}

fn a_deposed_leader_is_asked(broken: Option<Rule>) -> Option<Property> {
    let (set_up, way) = (&[], ReadWay::Index);
    Scene { set_up, way, ..SCENE }.play(broken)
}

impl Scene {
    /// Cuts off a leader. Another server starts an election and accepts a write as soon as
    /// possible. Then a client asks the old leader.
    fn play(&self, broken: Option<Rule>) -> Option<Property> {
        let mut world = settled(self.set_up, broken);
        let (leader, others) = cast(&world, 3);
        act(&mut world, Command::Partition(vec![vec![leader], others.clone()]));
        for &id in others.iter().filter(|_| self.restarts) {
            act(&mut world, Command::Crash(id));
            act(&mut world, Command::Restart(id));
        }
        act(&mut world, Command::FireTimer(others[0]));
        run(&mut world, 25);
        act(&mut world, propose(others[0], "x=1"));
        run(&mut world, 10);
        act(&mut world, read(leader, self.way));
        run(&mut world, 300);
        world.violation().map(|violation| violation.property)
    }
}
