//! Ordinary serde types work, or are refused by name.

#![expect(clippy::disallowed_types, reason = "users have them in their states")]

use std::collections::{BTreeMap, HashMap, HashSet};
use std::fmt::Debug;
use std::time::{Duration, Instant};

use raft_consensus::types::LogIndex;
use raft_server::TypedError;
use raft_server::machine::{Machine, StateMachine, Typed};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

pub(super) trait Value:
    Clone + Debug + PartialEq + Serialize + DeserializeOwned + Send + 'static
{
}

impl<V: Clone + Debug + PartialEq + Serialize + DeserializeOwned + Send + 'static> Value for V {}

/// Has the same type as its command, its answer and its state.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub(super) struct Cell<V>(Option<V>);

impl<V> Default for Cell<V> {
    fn default() -> Self {
        Self(None)
    }
}

impl<V: Value> Machine for Cell<V> {
    type Command = V;
    type Answer = V;

    fn apply(&mut self, value: V) -> V {
        self.0.insert(value).clone()
    }
}

pub(super) fn snapshot_of(machine: &mut impl StateMachine) -> Result<Vec<u8>, String> {
    let task = machine.perform_snapshot(LogIndex::new(1));
    task.wait().map_err(|error| error.to_string())?;
    Ok(machine.snapshot().unwrap().into_bytes().unwrap().into())
}

/// Sends a value through a command, an answer and a snapshot. Returns the snapshot, or the refusal.
pub(super) fn round_trip<V: Value>(value: &V) -> Result<Vec<u8>, String> {
    let command = Typed::<Cell<V>>::encode(value).map_err(|error| error.to_string())?;
    let mut machine = Typed::<Cell<V>>::default();
    let answer = machine.try_apply(LogIndex::new(1), &command).unwrap();
    assert_eq!(Typed::<Cell<V>>::decode(&answer).unwrap(), *value);

    let snapshot = snapshot_of(&mut machine)?;
    let mut restored = Typed::<Cell<V>>::default();
    restored.restore(&mut &snapshot[..]).unwrap();
    assert_eq!(restored.query(b"state"), machine.query(b"state"));
    Ok(snapshot)
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Tree {
    Leaf,
    Newtype(Box<Tree>),
    Tuple(u8, Box<Tree>),
    Struct { children: Vec<Tree> },
    Map(BTreeMap<u8, Tree>),
    Node(Node),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Node {
    next: Option<Box<Tree>>,
}

#[test]
fn every_tree_that_the_last_release_could_write_is_read() {
    let shapes: [fn(Tree) -> Tree; 5] = [
        |tree| Tree::Newtype(tree.into()),
        |tree| Tree::Tuple(1, tree.into()),
        |tree| Tree::Struct { children: vec![tree] },
        |tree| Tree::Map([(1, tree)].into()),
        |tree| {
            Tree::Node(Node {
                next: Some(tree.into()),
            })
        },
    ];
    for grow in shapes {
        let mut tree = Tree::Leaf;
        while let Ok(released) = ron::to_string(&Some(&tree)) {
            assert_eq!(round_trip(&tree), Ok(released.into_bytes()));
            tree = grow(tree);
        }

        let refusal = round_trip(&tree).unwrap_err();
        assert!(
            refusal.contains("Tree") && refusal.contains("nested"),
            "{refusal}"
        );
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type")]
enum Tagged {
    Unit,
    Fields { key: String, value: Option<f64> },
    Wide { number: u128 },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type", content = "content")]
enum Adjacent {
    Pair(u8, char),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Untagged {
    Number(i64),
    Fields { list: Vec<Tagged> },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Flattened {
    #[serde(rename = "the-name")]
    name: String,
    #[serde(flatten)]
    rest: BTreeMap<String, u8>,
}

#[test]
fn ordinary_types_keep_their_encoding() {
    fn check(value: &impl Value) {
        let released = ron::to_string(&Some(value)).unwrap();
        assert_eq!(round_trip(value), Ok(released.into_bytes()));
    }

    let fields = Tagged::Fields {
        key: "\"ä\"\n".to_owned(),
        value: Some(0.1),
    };
    check(&(u128::MAX, i128::MIN, f32::INFINITY, '\'', (), Some(None::<u8>)));
    check(&(std::time::Duration::MAX, std::net::Ipv6Addr::LOCALHOST, 1..2));
    check(&(
        bytes::Bytes::from_static(b"\xff\0"),
        BTreeMap::from([((2, 1), [0; 2])]),
    ));
    check(&BTreeMap::from([(Some(vec![Ok::<_, u8>(true)]), 1), (None, 2)]));
    check(&(Tagged::Unit, fields.clone(), Adjacent::Pair(1, 'x')));
    check(&(Untagged::Number(-1), Untagged::Fields { list: vec![fields] }));
    check(&Flattened {
        name: "x".to_owned(),
        rest: [("y".to_owned(), 1)].into(),
    });
}

#[test]
fn a_command_that_cannot_be_read_back_is_refused_by_name() {
    let refusal = round_trip(&Tagged::Wide { number: u128::MAX }).unwrap_err();
    assert!(refusal.contains("Tagged"), "{refusal}");
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Overlapping {
    Short { first: u8 },
    Long { first: u8, second: u8 },
}

#[test]
fn a_value_that_would_be_read_as_a_shorter_one_is_refused() {
    round_trip(&Overlapping::Short { first: 1 }).unwrap();
    let refusal = round_trip(&Overlapping::Long { first: 1, second: 2 }).unwrap_err();
    assert!(
        refusal.contains("Overlapping` would come back as another variant, in the field `second`"),
        "{refusal}"
    );
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind")]
struct WriteOnly {
    #[serde(skip_deserializing)]
    derived: u8,
}

#[test]
fn a_type_may_ignore_fields_that_it_writes_itself() {
    let snapshot = round_trip(&WriteOnly { derived: 0 }).unwrap();
    assert_eq!(snapshot, br#"Some((kind:"WriteOnly",derived:0))"#);
}

/// Its snapshot lacks a field that a restore needs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Forgetful {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    list: Vec<u8>,
}

impl Machine for Forgetful {
    type Command = ();
    type Answer = ();

    fn apply(&mut self, (): ()) {}
}

#[test]
fn a_state_that_cannot_be_restored_gets_no_snapshot() {
    let refusal = snapshot_of(&mut Typed::<Forgetful>::default()).unwrap_err();
    assert!(
        refusal.contains("Forgetful") && refusal.contains("`list`"),
        "{refusal}"
    );
}

#[test]
fn equal_maps_and_sets_have_equal_bytes() {
    let bytes = || {
        let set = || (0..20).collect::<HashSet<u8>>();
        let map: HashMap<_, _> = (0..20).map(|key| (key.to_string(), vec![set()])).collect();
        round_trip(&(map, vec![2, 1])).unwrap()
    };
    assert_eq!(bytes(), bytes());
}

#[test]
fn sorts_nested_hash_tables_by_the_text_of_their_keys() {
    let inner = |keys: [u8; 3]| HashSet::from(keys);
    let map = HashMap::from([
        (10, inner([9, 10, 1])),
        (1, inner([3, 20, 2])),
        (9, HashSet::new()),
    ]);
    let snapshot = round_trip(&(map, HashSet::from(["ä", "a\"", "a"].map(String::from)))).unwrap();
    let expected = r#"Some(({1:[2,20,3],10:[1,10,9],9:[]},["a","a\"","ä"]))"#;
    assert_eq!(String::from_utf8(snapshot).unwrap(), expected);
}

#[test]
fn writes_unusual_names_and_raw_values_as_ron_does() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    enum Größe {
        None,
        Some(u8),
        #[serde(rename = "inf")]
        Infinite,
        #[serde(rename = "1.5")]
        Number {
            info: u8,
            _true: u8,
        },
    }

    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    #[serde(rename = "two words")]
    struct Invalid {}

    let number = Größe::Number { info: 1, _true: 2 };
    let raw = ron::value::RawValue::from_ron("(a:[1])").unwrap().to_owned();
    let value = ([Größe::None, Größe::Some(1), Größe::Infinite, number], raw);
    let released = ron::to_string(&Some(&value)).unwrap();
    assert_eq!(round_trip(&value), Ok(released.into_bytes()));

    let refusal = round_trip(&Invalid {}).unwrap_err();
    assert!(refusal.contains("has the name `two words`"), "{refusal}");
}

#[test]
fn accepts_the_deeper_values_that_ron_allows_after_a_closed_list() {
    let mut tree = Tree::Leaf;
    for _ in 0..140 {
        tree = Tree::Newtype(tree.into());
    }
    let value = (vec![Vec::<u8>::new(); 20], tree);
    let released = ron::to_string(&Some(&value)).unwrap();
    assert_eq!(round_trip(&value), Ok(released.into_bytes()));
}

/// In quadratic time, this takes minutes.
#[test]
fn reads_a_text_with_many_escapes_quickly() {
    let table = "12,345,67\n".repeat(400_000);
    let start = Instant::now();
    let command = Typed::<Cell<String>>::encode(&table).unwrap();
    assert_eq!(Typed::<Cell<String>>::decode(&command).unwrap(), table);
    assert!(start.elapsed() < Duration::from_secs(20));
}

#[test]
fn a_nan_comes_back_as_a_nan() {
    let command = Typed::<Cell<f64>>::encode(&-f64::NAN).unwrap();
    assert!(Typed::<Cell<f64>>::decode(&command).unwrap().is_nan());
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Twins {
    Deposit { amount: u8 },
    Withdrawal { amount: u8 },
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Withdrawing;

impl Machine for Withdrawing {
    type Command = u8;
    type Answer = Twins;

    fn apply(&mut self, amount: u8) -> Twins {
        Twins::Withdrawal { amount }
    }
}

#[test]
fn neither_a_command_nor_an_answer_becomes_another_variant() {
    round_trip(&Twins::Deposit { amount: 1 }).unwrap();
    let unsent = Typed::<Cell<Twins>>::encode(&Twins::Withdrawal { amount: 1 });
    assert!(TypedError::from(unsent.unwrap_err()).had_no_effect());

    let answer = Typed::<Withdrawing>::default().apply(b"1");
    let refusal = TypedError::from(Typed::<Withdrawing>::decode(&answer).unwrap_err());
    assert!(!refusal.had_no_effect());
    let refusal = refusal.to_string();
    assert!(
        refusal.contains("was executed") && refusal.contains("Twins"),
        "{refusal}"
    );
}
