//! A value that would come back changed is refused, however small the change is and wherever it is.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::io::Read;

use raft_consensus::types::LogIndex;
use raft_server::machine::{StateMachine, Typed};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize};

use super::encoding::{Cell, Value};

thread_local! {
    /// The text of the value that every [`Misread`] comes back as.
    static COPY: std::cell::Cell<&'static str> = const { std::cell::Cell::new("") };
}

/// Reads a `V`, but comes back as [`COPY`].
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(transparent)]
struct Misread<V>(V);

impl<'de, V: DeserializeOwned> Deserialize<'de> for Misread<V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        V::deserialize(deserializer)?;
        Ok(Self(ron::from_str(COPY.get()).unwrap()))
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Point {
    x: u8,
    y: u8,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Cached {
    #[serde(skip_deserializing)]
    cache: u8,
}

/// Serde writes this struct as a map.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct BesideUnreadField<V> {
    #[serde(flatten)]
    cached: Cached,
    value: V,
}

fn is_accepted<V: Value>(value: &V) -> bool {
    Typed::<Cell<V>>::encode(value).is_ok()
}

/// Checks that the value with the text `original` is refused if it comes back as `copy`, and only then.
#[track_caller]
fn assert_change_is_refused<V: Value>(original: &'static str, copy: &'static str) {
    let value = Misread(ron::from_str::<V>(original).unwrap());
    let verdicts = || {
        [
            is_accepted(&value),
            is_accepted(&(value.clone(), Cached { cache: 0 })),
            is_accepted(&BesideUnreadField {
                cached: Cached { cache: 0 },
                value: value.clone(),
            }),
        ]
    };

    COPY.set(original);
    assert_eq!(verdicts(), [true; 3]);

    COPY.set(copy);
    assert_eq!(verdicts(), [false; 3]);
}

#[test]
fn refuses_a_changed_number() {
    assert_change_is_refused::<u8>("12", "21");
}

#[test]
fn refuses_a_value_that_comes_back_as_its_default() {
    assert_change_is_refused::<u8>("5", "0");
    assert_change_is_refused::<Option<u8>>("Some(5)", "None");
    assert_change_is_refused::<Vec<u8>>("[5]", "[]");
    assert_change_is_refused::<String>(r#""a""#, r#""""#);
}

#[test]
fn refuses_a_changed_text() {
    assert_change_is_refused::<String>(r#""a-b""#, r#""a+b""#);

    // The bytes of these have the same sum.
    assert_change_is_refused::<String>(r#""ad""#, r#""bc""#);
    assert_change_is_refused::<String>(r#""äø""#, r#""å÷""#);
}

#[test]
fn refuses_a_changed_list() {
    assert_change_is_refused::<Vec<u8>>("[1,1,2]", "[1,2]");
    assert_change_is_refused::<Vec<u8>>("[1,1,2]", "[1,2,2]");
    assert_change_is_refused::<Vec<u8>>("[1,1]", "[2,2]");
    assert_change_is_refused::<Vec<u8>>("[1,2]", "[1]");
    assert_change_is_refused::<Vec<u8>>("[1,2]", "[2,1]");
    assert_change_is_refused::<(Vec<u8>, Vec<u8>)>("([1],[2])", "([1,2],[])");
}

#[test]
fn refuses_a_changed_map() {
    type Map = BTreeMap<String, u8>;

    assert_change_is_refused::<Map>(r#"{"A":1}"#, r#"{"a":1}"#);
    assert_change_is_refused::<Map>(r#"{"a":1,"b":2}"#, r#"{"a":1}"#);
    assert_change_is_refused::<Map>(r#"{"a":1,"b":2}"#, r#"{"a":2,"b":1}"#);

    // The key has the name of a skipped field.
    assert_change_is_refused::<Map>(r#"{"cache":1}"#, r#"{"cache":2}"#);
}

#[test]
fn refuses_another_variant_with_the_same_content() {
    assert_change_is_refused::<Result<u8, u8>>("Ok(1)", "Err(1)");
}

#[test]
fn refuses_fields_that_swap_their_values() {
    assert_change_is_refused::<Point>("(x:1,y:2)", "(x:2,y:1)");
}

#[test]
fn refuses_a_change_in_any_of_several_structs() {
    let original = "[(x:1,y:0),(x:1,y:0)]";

    assert_change_is_refused::<Vec<Point>>(original, "[(x:2,y:0),(x:1,y:0)]");
    assert_change_is_refused::<Vec<Point>>(original, "[(x:1,y:0),(x:2,y:0)]");
    assert_change_is_refused::<Vec<Point>>(original, "[(x:2,y:0),(x:2,y:0)]");
}

#[test]
fn refuses_a_field_that_only_one_side_has() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Order {
        item: u8,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        tip: Option<u8>,
    }

    assert_change_is_refused::<Order>("(item:1)", "(item:1,tip:Some(2))");
    assert_change_is_refused::<Order>("(item:1,tip:Some(2))", "(item:1)");
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Either<A, B> {
    First(A),
    Second(B),
}

#[test]
fn refuses_another_untagged_variant_with_the_same_content() {
    fn assert_only_first_is_accepted<V: Value>(content: V) {
        assert!(is_accepted(&Either::<V, V>::First(content.clone())));
        assert!(!is_accepted(&Either::<V, V>::Second(content)));
    }

    assert_only_first_is_accepted(Cow::<'static, str>::Borrowed("a"));
    assert_only_first_is_accepted(Cached { cache: 0 });
}

#[test]
#[expect(clippy::disallowed_types, reason = "users have them in their states")]
fn refuses_values_that_move_within_a_hash_table() {
    use std::collections::{HashMap, HashSet};

    assert_change_is_refused::<HashMap<u8, u8>>("{1:3,2:4}", "{1:4,2:3}");
    assert_change_is_refused::<HashSet<Vec<u8>>>("[[1,2]]", "[[2,1]]");
    assert_change_is_refused::<Vec<HashSet<u8>>>("[[1],[2]]", "[[2],[1]]");
    assert_change_is_refused::<HashMap<u8, Point>>("{1:(x:1,y:0),2:(x:2,y:0)}", "{1:(x:2,y:0),2:(x:1,y:0)}");
}

/// The server stores whatever it can read from a snapshot, and then discards the log.
#[test]
fn snapshot_of_a_changed_state_fails_at_every_read() {
    let mut machine = Typed::<Cell<Misread<u8>>>::default();
    machine.mark_as_hosted();
    COPY.set("1");
    machine.try_apply(LogIndex::new(1), b"1").unwrap();

    COPY.set("2");
    machine.perform_snapshot(LogIndex::new(1)).wait().unwrap();
    let mut reader = machine.snapshot().unwrap().reader;

    for _ in 0..2 {
        assert!(reader.read_to_end(&mut Vec::new()).is_err());
    }
}

/// Returns the reason why a server does not apply these bytes as a `V`.
fn refusal_to_apply<V: Value>(command: &[u8]) -> Option<String> {
    let result = Typed::<Cell<V>>::default().try_apply(LogIndex::new(1), command);
    result.err().map(|error| error.to_string())
}

#[test]
fn unknown_field_is_refused_inside_any_container() {
    #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    struct Item {
        id: u8,
    }

    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Newtype(Item);

    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Pair(u8, Item);

    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    enum Container {
        Plain(Item),
        Tuple(u8, Item),
        Struct { item: Item },
        Optional(Option<Item>),
        List(Vec<Item>),
        Keys(BTreeMap<Item, u8>),
        Values(BTreeMap<u8, Item>),
        Newtype(Newtype),
        Pair(Pair),
    }

    for container in [
        "Plain(_)",
        "Tuple(1,_)",
        "Struct(item:_)",
        "Optional(Some(_))",
        "List([_])",
        "Keys({_:1})",
        "Values({1:_})",
        "Newtype((_))",
        "Pair((1,_))",
    ] {
        let refusal_with = |item| refusal_to_apply::<Container>(container.replace('_', item).as_bytes());
        assert_eq!(refusal_with("(id:1)"), None);

        // A text with a space is not compact, so another reader parses it.
        for item in ["(id:1,tip:2)", "(id:1, tip:2)"] {
            let refusal = refusal_with(item).expect(container);
            assert!(refusal.contains("has no field `tip`"), "{refusal}");
        }
    }
}

#[test]
fn field_that_is_skipped_on_purpose_excuses_no_unknown_field() {
    assert_eq!(refusal_to_apply::<Cached>(b"(cache:5)"), None);

    for command in ["(cache:5,tip:2)", "(bonus:2,cache:5)", "(note:None,tip:2)"] {
        let refusal = refusal_to_apply::<Cached>(command.as_bytes()).expect(command);
        assert!(refusal.contains("has no field"), "{refusal}");
    }
}

#[test]
fn text_with_invalid_utf8_is_refused_instead_of_repaired() {
    assert!(refusal_to_apply::<String>(b"\"a\xff\"").is_some());
}

/// Otherwise one command would overflow the stack of every server.
#[test]
fn command_that_is_nested_too_deeply_is_refused() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    #[serde(transparent)]
    struct Tree(Vec<Tree>);

    let command = "[".repeat(100_000) + &"]".repeat(100_000);

    let refusal = refusal_to_apply::<Tree>(command.as_bytes()).unwrap();

    assert!(refusal.contains("nested too deeply"), "{refusal}");
}
