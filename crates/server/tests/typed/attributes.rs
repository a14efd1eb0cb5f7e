//! Whatever serde attributes a type has, its values come back equal or are refused, and what an earlier
//! release has stored still opens.

#![expect(clippy::disallowed_types, reason = "users have them in their states")]

use std::collections::HashMap;
use std::time::Duration;

use proptest::collection::vec;
use proptest::prelude::*;
use raft_consensus::types::LogIndex;
use raft_server::machine::{Machine, StateMachine, Typed};
use raft_server::{Begin, Cache, Server};
use serde::{Deserialize, Deserializer, Serialize};

use super::encoding::{Cell, Value, round_trip, snapshot_of};
use super::{handle_of, write_log};
use crate::common::steady;

const PATIENCE: Duration = Duration::from_secs(60);

/// The places where serde treats a struct differently.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Place<V> {
    Plain(V),
    Table(HashMap<u8, V>),
    Flat(Flat<V>),
    Internal(Internal<V>),
    Adjacent(Adjacent<V>),
    Untagged(Untagged<V>),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Flat<V> {
    #[serde(flatten)]
    inner: V,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type")]
enum Internal<V> {
    Only(V),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type", content = "content")]
enum Adjacent<V> {
    Only(V),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Untagged<V> {
    Only(V),
}

fn all_places<V: Clone>(value: &V) -> [Place<V>; 6] {
    [
        Place::Plain(value.clone()),
        Place::Table(HashMap::from([(1, value.clone())])),
        Place::Flat(Flat { inner: value.clone() }),
        Place::Internal(Internal::Only(value.clone())),
        Place::Adjacent(Adjacent::Only(value.clone())),
        Place::Untagged(Untagged::Only(value.clone())),
    ]
}

fn read_sorted<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<u8>, D::Error> {
    let mut list = Vec::deserialize(deserializer)?;
    list.sort_unstable();
    Ok(list)
}

fn one() -> Vec<u8> {
    vec![1]
}

/// Defines a struct for each combination of attributes. Their fields have the same name, so that one
/// could excuse another.
macro_rules! samples {
    ($($name:ident($($attribute:tt)*))*) => {
        $(#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
        struct $name {
            id: u8,
            #[serde($($attribute)*)]
            seats: Vec<u8>,
        })*

        #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
        enum Sample {
            $($name(Place<$name>),)*
        }

        fn all_samples(seats: &[u8]) -> Vec<Sample> {
            [$(all_places(&$name { id: 7, seats: seats.to_vec() }).map(Sample::$name),)*].concat()
        }
    };
}

samples! {
    Ordinary(default)
    Optional(default, skip_serializing_if = "Vec::is_empty")
    WithoutDefault(skip_serializing_if = "Vec::is_empty")
    OtherDefault(default = "one", skip_serializing_if = "Vec::is_empty")
    Unread(skip_deserializing)
    UnreadOptional(skip_deserializing, skip_serializing_if = "Vec::is_empty")
    UnreadOtherDefault(skip_deserializing, default = "one", skip_serializing_if = "Vec::is_empty")
    Renamed(rename = "seatsTaken")
    OneWay(rename(serialize = "seatsTaken"))
    OneWayDefault(default, rename(serialize = "seatsTaken"))
    OneWayOptional(default, rename(serialize = "seatsTaken"), skip_serializing_if = "Vec::is_empty")
    OneWayRead(default, rename(deserialize = "taken"))
    Aliased(rename(serialize = "seatsTaken"), alias = "seatsTaken")
    Sorted(deserialize_with = "read_sorted")
}

/// Answers each command with that command and its own state, as `Debug` prints them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
struct Printer<V>(Option<V>);

impl<V> Default for Printer<V> {
    fn default() -> Self {
        Self(None)
    }
}

impl<V: Value> Machine for Printer<V> {
    type Command = V;
    type Answer = [String; 2];

    fn apply(&mut self, command: V) -> [String; 2] {
        [&command, self.0.as_ref().unwrap()].map(|value| format!("{value:?}"))
    }
}

/// Returns what a server reads from `text` as a command of its log, and as a snapshot.
fn read_stored<V: Value>(text: &str) -> Result<[String; 2], String> {
    let mut machine = Typed::<Printer<V>>::default();
    let restored = machine.restore(&mut format!("Some({text})").as_bytes());
    restored.map_err(|error| error.to_string())?;

    let answer = machine.try_apply(LogIndex::new(1), text.as_bytes()).unwrap();
    Ok(Typed::<Printer<V>>::decode(&answer).unwrap())
}

/// Inside `flatten`, serde reports neither that it leaves out a field nor that it ignores one. Only 0.1.10 and
/// earlier releases have stored such a value.
fn looks_like_a_new_field(sample: &Sample) -> bool {
    matches!(
        sample,
        Sample::UnreadOptional(Place::Flat(_)) | Sample::OneWayOptional(Place::Flat(_))
    )
}

fn check_samples(samples: &Vec<Sample>) {
    let text = ron::to_string(samples).unwrap();
    let copy: Option<Vec<Sample>> = ron::from_str(&text).ok();

    match round_trip(samples) {
        Ok(_) => {
            assert_eq!(copy.as_ref(), Some(samples));
            let command = Typed::<Cell<Vec<Sample>>>::encode(samples).unwrap();
            assert_eq!(Typed::<Cell<Vec<Sample>>>::substitute_for(&command), None);
        }
        Err(refusal) => {
            assert_ne!(copy.as_ref(), Some(samples), "{refusal}");
            let names_field = refusal.contains("`seats") || copy.is_none();
            assert!(refusal.contains("Sample>`") && names_field, "{refusal}");
        }
    }

    // No release has stored a text that RON can't read.
    if let Some(copy) = copy
        && !samples.iter().any(looks_like_a_new_field)
    {
        let stored = read_stored::<Vec<Sample>>(&text).expect(&text);
        assert_eq!(stored, [&copy; 2].map(|copy| format!("{copy:?}")));
    }
}

#[test]
fn each_combination_comes_back_equal_or_is_refused() {
    for seats in [&[][..], &[1], &[1, 2], &[2, 1]] {
        for sample in all_samples(seats) {
            check_samples(&vec![sample]);
        }
    }
}

proptest! {
    #[test]
    fn combinations_in_one_value_do_not_excuse_each_other(
        choices in vec((vec(0..3_u8, 0..3), any::<prop::sample::Index>()), 2..4),
    ) {
        let samples = choices.iter().map(|(seats, index)| index.get(&all_samples(seats)).clone());
        check_samples(&samples.collect());
    }
}

#[test]
fn a_field_that_another_struct_leaves_out_is_still_unknown() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Older {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        tip: Option<u8>,
    }

    let error = read_stored::<(Older, Optional)>("((),(id:1,tip:Some(2)))").unwrap_err();
    assert!(error.contains("`tip`"), "{error}");
    read_stored::<(Older, Optional)>("((seats:[1]),(id:1))").unwrap_err();
}

/// Servers of 0.1.10 would stop at such a command.
#[test]
fn a_leader_refuses_bytes_with_a_field_that_only_stored_data_may_have() {
    let refusal = Typed::<Cell<UnreadOptional>>::substitute_for(b"(id:1,seats:[1])").unwrap();
    assert!(String::from_utf8_lossy(&refusal).contains("`seats`"));
}

#[test]
fn a_refusal_names_the_repair() {
    fn assert_advises<V: Value>(value: &V, repair: &str) {
        for place in all_places(value) {
            let refusal = round_trip(&place).unwrap_err();
            assert!(refusal.contains(repair), "{refusal}");
        }
    }

    let seats = || vec![2, 1];
    assert_advises(
        &Unread {
            id: 1,
            seats: seats(),
        },
        "`Cache`",
    );
    assert_advises(
        &UnreadOptional {
            id: 1,
            seats: seats(),
        },
        "`Cache`",
    );
    assert_advises(
        &OneWayDefault {
            id: 1,
            seats: seats(),
        },
        r#"alias = "seatsTaken""#,
    );
    assert_advises(
        &Sorted {
            id: 1,
            seats: seats(),
        },
        "another order, in the field `seats`",
    );
}

#[test]
fn a_value_that_cannot_be_decoded_is_refused_with_its_field() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Wide {
        number: u128,
    }

    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Ledger {
        name: String,
        totals: Vec<Internal<Wide>>,
        year: u16,
    }

    let refusal = round_trip(&Ledger {
        name: "ä".to_owned(),
        totals: vec![Internal::Only(Wide { number: u128::MAX })],
        year: 1,
    });
    assert!(
        refusal.as_ref().unwrap_err().contains("in the field `number`"),
        "{refusal:?}"
    );
}

#[test]
fn a_refusal_names_a_field_that_is_not_written() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Retries {
        #[serde(default = "one", skip_serializing_if = "Vec::is_empty")]
        delays: Vec<u8>,
    }

    let refusal = round_trip(&Retries { delays: vec![] }).unwrap_err();
    assert!(refusal.contains("in the field `delays`"), "{refusal}");

    let refusal = round_trip(&WithoutDefault { id: 1, seats: vec![] }).unwrap_err();
    assert!(
        refusal.contains("`seats`") && !refusal.contains("`id`"),
        "{refusal}"
    );
}

#[test]
fn an_inner_variant_is_told_from_one_that_leaves_out_a_field() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    #[serde(untagged)]
    enum Operation {
        Create {
            id: u8,
            #[serde(skip_serializing_if = "Option::is_none")]
            name: Option<String>,
        },
        Delete {
            id: u8,
        },
    }

    round_trip(&vec![Operation::Create { id: 1, name: None }]).unwrap();
    let refusal = round_trip(&vec![Operation::Delete { id: 1 }]).unwrap_err();
    assert!(refusal.contains("as another variant"), "{refusal}");
}

#[test]
fn the_advised_repair_of_an_untagged_enum_keeps_its_stored_variant() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    #[serde(untagged)]
    enum Before {
        Guest { id: u8 },
        Member { id: u8, email: Option<String> },
    }

    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    #[serde(untagged, deny_unknown_fields)]
    enum After {
        Guest { id: u8 },
        Member { id: u8, email: Option<String> },
    }

    let email = || Some("a".to_owned());
    let refusal = round_trip(&vec![Before::Member {
        id: 1,
        email: email(),
    }])
    .unwrap_err();
    assert!(refusal.contains("deny_unknown_fields"), "{refusal}");

    round_trip(&vec![After::Member {
        id: 1,
        email: email(),
    }])
    .unwrap();
    assert_eq!(
        round_trip(&After::Guest { id: 1 }),
        round_trip(&Before::Guest { id: 1 })
    );
}

#[test]
fn a_skipped_cache_is_accepted_in_all_places() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Cached {
        id: u8,
        #[serde(skip)]
        cache: Cache<u8>,
    }

    for place in all_places(&Cached {
        id: 1,
        cache: Cache(5),
    }) {
        let command = Typed::<Cell<Place<Cached>>>::encode(&place).unwrap();
        assert_eq!(Typed::<Cell<Place<Cached>>>::substitute_for(&command), None);
    }
}

/// Defines a state that has a user's name and a cache, with the given attributes.
macro_rules! profile {
    ($name:ident, name($($name_attribute:tt)*), cache($($cache_attribute:tt)*)) => {
        #[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
        #[serde(rename_all(serialize = "camelCase"))]
        struct $name {
            #[serde($($name_attribute)*)]
            user_name: Option<String>,
            #[serde($($cache_attribute)*)]
            cache: Cache<Option<usize>>,
        }

        impl Machine for $name {
            type Command = String;
            type Answer = ();

            fn apply(&mut self, name: String) {
                *self.cache = Some(name.len());
                self.user_name = Some(name);
            }
        }
    };
}

profile!(Lossy, name(default), cache(skip_deserializing));
profile!(
    Repaired,
    name(alias = "userName"),
    cache(default, skip_serializing)
);
profile!(Cleaned, name(alias = "userName"), cache(skip));

#[test]
fn a_refused_state_keeps_its_log_until_its_type_is_repaired() {
    let folder = tempfile::tempdir().unwrap();
    write_log(folder.path(), &[r#""ann""#]);

    let cluster = steady::in_directory(1, folder.path(), Typed::<Lossy>::default);
    let server = &cluster.servers()[0];
    let read_name = || handle_of::<Lossy>(server).read(|state| state.user_name.clone());
    assert_eq!(read_name().wait().unwrap().unwrap(), "ann");

    server.take_snapshot();
    let failure = || server.health().last_snapshot_failure;
    let has_ended = |status: &raft_server::Status| status.snapshot.number() > 0 || failure().is_some();
    server.watch().wait_for(has_ended, PATIENCE).unwrap();
    let failure = failure().expect("the snapshot is refused");
    for part in ["Lossy`", "`userName`", "alias"] {
        assert!(failure.contains(part), "{failure}");
    }
    cluster.shutdown();

    let cluster = steady::in_directory(1, folder.path(), Typed::<Repaired>::default);
    let name = handle_of::<Repaired>(&cluster.servers()[0]).read(|state| state.user_name.clone());
    assert_eq!(name.wait().unwrap().unwrap(), "ann");
}

#[test]
fn the_advised_repairs_open_a_snapshot_of_the_type_before_them() {
    let stored = br#"(userName:Some("ann"),cache:Some(3))"#;

    let mut repaired = Typed::<Repaired>::default();
    repaired.restore(&mut &stored[..]).unwrap();
    let snapshot = snapshot_of(&mut repaired).unwrap();
    assert_eq!(snapshot, br#"(userName:Some("ann"))"#);
    Typed::<Cleaned>::default().restore(&mut &snapshot[..]).unwrap();

    // With `skip`, serde does not reveal that the field exists.
    let error = Typed::<Cleaned>::default().restore(&mut &stored[..]).unwrap_err();
    assert!(
        error.to_string().contains("default, skip_serializing)"),
        "{error}"
    );
}

/// Otherwise the first attempt would come after as many bytes of entries as the state has.
#[test]
fn a_large_state_reports_its_refusal_soon_after_an_upgrade() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = steady::in_directory(1, folder.path(), Typed::<Repaired>::default);
    let server = &cluster.servers()[0];
    let long_name = "a".repeat(1 << 20);
    handle_of::<Repaired>(server).execute(long_name).wait().unwrap();
    server.take_snapshot();
    let has_snapshot = |status: &raft_server::Status| status.snapshot.number() > 0;
    server.watch().wait_for(has_snapshot, PATIENCE).unwrap();
    cluster.shutdown();

    let (cluster, _) = steady::start(1, |mut options, _, network| {
        options.limits.compaction.entries = Some(5);
        let folder = folder.path().join(options.address.text());
        Server::start(
            &options,
            Begin::Continue,
            &folder,
            Typed::<Lossy>::default(),
            |mailbox| network.connect(&options, mailbox),
        )
    });
    let server = &cluster.servers()[0];
    for _ in 0..6 {
        handle_of::<Lossy>(server)
            .execute("ann".to_owned())
            .wait()
            .unwrap();
    }

    let has_failed = |_: &_| server.health().last_snapshot_failure.is_some();
    assert!(server.watch().wait_for(has_failed, PATIENCE).is_some());
}
