//! A `Cache` may be lost, and keeps the stored bytes of its field.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use raft_server::machine::StateMachine;
use raft_server::{Begin, Cache, Machine, Server, Typed};
use serde::{Deserialize, Serialize};

use super::encoding::{Cell, snapshot_of};
use super::equality::{assert_accepted, assert_state_is_refused};
use super::handle_of;
use crate::common::steady;

const PATIENCE: Duration = Duration::from_secs(60);

/// Has a field of the type `F` for each attribute that a cache or a retired field can have.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Fields<F: Default> {
    number: f64,
    plain: F,
    #[serde(skip)]
    skipped: F,
    #[serde(default, skip_serializing)]
    retired: F,
    #[serde(skip_deserializing)]
    unread: F,
}

type Counts = BTreeMap<String, u8>;

fn filled_fields<F: Default + From<Counts>>(number: f64) -> Fields<F> {
    let counts = || Counts::from([("a".to_owned(), 1)]).into();
    Fields {
        number,
        plain: counts(),
        skipped: counts(),
        retired: counts(),
        unread: counts(),
    }
}

#[test]
fn a_cache_is_written_and_printed_like_its_contents() {
    let bare = filled_fields::<Counts>(1.0);
    let cached = filled_fields::<Cache<Counts>>(1.0);

    let command = Typed::<Cell<_>>::encode(&cached).unwrap();

    assert_eq!(command, ron::to_string(&bare).unwrap());
    assert_eq!(format!("{cached:?}"), format!("{bare:?}"));
}

#[test]
fn accepts_filled_caches_also_beside_a_nan_and_inside_tag() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "kind")]
    enum Tagged {
        Only(Fields<Cache<Counts>>),
    }

    for number in [1.0, f64::NAN] {
        assert_accepted(&filled_fields::<Cache<Counts>>(number));
        assert_accepted(&Tagged::Only(filled_fields(number)));
    }
}

#[test]
fn names_a_forgotten_cache_beside_a_marked_one() {
    let forgotten = Fields {
        skipped: 1,
        ..Fields::default()
    };
    assert_state_is_refused(
        &(filled_fields::<Cache<Counts>>(1.0).retired, forgotten),
        "skipped",
    );
}

/// A program before its upgrade. It writes the field `last`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct OldTill {
    total: u64,
    #[serde(default)]
    last: u64,
}

impl Machine for OldTill {
    type Command = u64;
    type Answer = u64;

    fn apply(&mut self, amount: u64) -> u64 {
        self.last = amount;
        self.total += amount;
        self.total
    }
}

/// The upgraded program has retired `last`, and has a cache. Both have the type `F`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct NewTill<F: Default> {
    total: u64,
    #[serde(default, skip_serializing)]
    last: F,
    #[serde(skip)]
    doubled: F,
}

impl<F: super::encoding::Value + Default + From<u64>> Machine for NewTill<F> {
    type Command = u64;
    type Answer = u64;

    fn apply(&mut self, amount: u64) -> u64 {
        self.total += amount;
        self.doubled = (2 * self.total).into();
        self.total
    }
}

#[test]
fn a_retired_field_blocks_snapshots_until_it_is_a_cache() {
    fn snapshot_after_restore<T: Machine>() -> Result<Vec<u8>, String> {
        let mut machine = Typed::<T>::default();
        machine.restore(&mut &b"(total:5,last:2)"[..]).unwrap();
        snapshot_of(&mut machine)
    }

    let refusal = snapshot_after_restore::<NewTill<u64>>().unwrap_err();
    assert!(
        refusal.contains("`last`") && refusal.contains("`Cache`"),
        "{refusal}"
    );
    assert_eq!(
        snapshot_after_restore::<NewTill<Cache<u64>>>().unwrap(),
        b"(total:5)"
    );
}

/// Starts the three servers in `folder`, of which the first `upgraded` have the new program. Each adds 1 and
/// takes a snapshot. Returns the last total.
fn add_on_each_server(folder: &Path, upgraded: u64) -> u64 {
    type Upgraded = NewTill<Cache<u64>>;

    let (cluster, _) = steady::start(3, |options, founding, network| {
        let folder = folder.join(options.address.text());
        let begin = if folder.exists() {
            Begin::Continue
        } else {
            founding
        };
        let connect = |mailbox| network.connect(&options, mailbox);
        if options.id.number() <= upgraded {
            Server::start(&options, begin, &folder, Typed::<Upgraded>::default(), connect)
        } else {
            Server::start(&options, begin, &folder, Typed::<OldTill>::default(), connect)
        }
    });

    let mut total = 0;
    for server in cluster.servers() {
        total = if server.id().number() <= upgraded {
            handle_of::<Upgraded>(server).execute(1).wait().unwrap()
        } else {
            handle_of::<OldTill>(server).execute(1).wait().unwrap()
        };
        server.take_snapshot().wait().unwrap();
    }
    cluster.shutdown();
    total
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_rolling_upgrade_with_a_filled_cache_and_a_retired_field_keeps_its_snapshots() {
    let folder = tempfile::tempdir().unwrap();

    // The last step rolls the upgrade back.
    let totals = [0, 1, 2, 3, 0].map(|upgraded| add_on_each_server(folder.path(), upgraded));

    assert_eq!(totals, [3, 6, 9, 12, 15]);
}

/// The manual recommends 256 MiB for the log.
#[test]
#[ignore = "slow; ./check runs it"]
fn a_server_with_default_options_reports_a_forgotten_cache_within_a_third_of_its_log_space() {
    #[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
    struct Lengths {
        #[serde(skip)]
        latest: usize,
    }

    impl Machine for Lengths {
        type Command = String;
        type Answer = ();

        fn apply(&mut self, text: String) {
            self.latest = text.len();
        }
    }

    let folder = tempfile::tempdir().unwrap();
    let cluster = steady::in_directory(1, folder.path(), Typed::<Lengths>::default);
    let server = &cluster.servers()[0];
    let lengths = handle_of::<Lengths>(server);
    for _ in 0..80 {
        lengths.execute("a".repeat(1 << 20)).wait().unwrap();
    }

    let failure = || server.health().last_snapshot_failure;
    server
        .watch()
        .wait_for(|_| failure().is_some(), PATIENCE)
        .unwrap();
    assert!(failure().unwrap().contains("field `latest`"));
}
