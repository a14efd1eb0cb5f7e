//! A field of a newer program stops an older one, also inside `tag`, `untagged` and `flatten`.

use std::collections::BTreeMap;
use std::fmt::Write;

use raft_consensus::types::LogIndex;
use raft_server::machine::{StateMachine, Typed};
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};

use super::encoding::{Cell, Value};

/// Returns why a server does not read `text` as a `V`. It must be the same for new bytes, the log and a snapshot.
#[track_caller]
fn refusal_of<V: Value>(text: &str) -> Option<String> {
    let mut machine = Typed::<Cell<V>>::default();
    let refusal = machine.try_apply(LogIndex::new(1), text.as_bytes()).err();
    let restored = machine.restore(&mut format!("Some({text})").as_bytes());
    let substitute = Typed::<Cell<V>>::substitute_for(text.as_bytes());
    assert_eq!(
        [restored.is_err(), substitute.is_some()],
        [refusal.is_some(); 2],
        "{text}"
    );
    refusal.map(|error| error.to_string())
}

/// Checks that `text` is read, and that a field `tip` in place of its `@` is refused unless it is `None`.
#[track_caller]
fn assert_stops_at_tip<V: Value>(text: &str) {
    let with_field = |field: &str| {
        let quoted = field.replace("tip", "\"tip\"");
        refusal_of::<V>(&text.replace("@}", &format!("{quoted}}}")).replace('@', field))
    };
    assert_eq!(with_field(""), None, "{text}");
    assert_eq!(with_field(",tip:None"), None, "{text}");
    for field in [",tip:2", ",tip:Some(None)", ",tip:[]", ", /* \" */ tip : (a: 1),"] {
        let refusal = with_field(field).expect(text);
        assert!(refusal.contains("has no field `tip`"), "{refusal}");
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Price {
    cents: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(tag = "kind")]
enum Order {
    Pay { cents: u32 },
    Reward { cents: u32, tip: u32 },
    Buy { prices: Vec<Price> },
    Quote(Price),
    Close,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Flat<V> {
    id: u8,
    #[serde(flatten)]
    inner: V,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Untagged<V> {
    Number(u8),
    Other(V),
}

#[test]
fn a_new_field_inside_tag_stops_the_server() {
    assert_stops_at_tip::<Order>(r#"(kind:"Pay",cents:5@)"#);
    assert_stops_at_tip::<Order>(r#"(kind:"Quote",cents:5@)"#);
    assert_stops_at_tip::<Order>(r#"(kind:"Close"@)"#);
    assert_stops_at_tip::<Order>(r#"(kind:"Buy",prices:[(cents:1),(cents:5@)])"#);
}

#[test]
fn a_new_field_inside_flatten_or_untagged_stops_the_server() {
    assert_stops_at_tip::<Flat<Price>>(r#"{"id":1,"cents":5@}"#);
    assert_stops_at_tip::<Flat<Option<Order>>>(r#"{"id":1,"kind":"Pay","cents":5@}"#);
    assert_stops_at_tip::<Flat<BTreeMap<String, Price>>>(r#"{"id":1,"tea":(cents:5@)}"#);
    assert_stops_at_tip::<Untagged<Price>>("(cents:5@)");
}

#[test]
fn a_new_field_stops_the_server_inside_any_container() {
    let order = r#"(kind:"Pay",cents:5@)"#;
    assert_stops_at_tip::<Result<Option<Order>, ()>>(&format!("Ok(Some({order}))"));
    assert_stops_at_tip::<BTreeMap<(u8, u8), Order>>(&format!(r#"{{(2,1):{order},(1,2):(kind:"Close")}}"#));
    assert_stops_at_tip::<BTreeMap<String, Order>>(&format!(r#"{{"a\"b":{order}}}"#));
    assert_stops_at_tip::<BTreeMap<Order, u8>>(&format!("{{{order}:1}}"));
}

#[test]
fn a_field_of_another_variant_excuses_no_new_field() {
    assert_stops_at_tip::<Vec<Order>>(r#"[(kind:"Reward",cents:1,tip:1),(kind:"Pay",cents:5@)]"#);
}

#[test]
fn a_new_variant_inside_flatten_stops_the_server() {
    assert!(refusal_of::<Flat<Option<Order>>>(r#"{"id":1,"kind":"Refund"}"#).is_some());
}

/// Has each kind of field that is stored, but is not written again as it was.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(tag = "kind")]
enum Evolved {
    Pay {
        #[serde(alias = "amount")]
        cents: u32,
        #[serde(default, skip_serializing, rename = "fee")]
        _fee: u32,
        #[serde(default, skip_serializing, rename = "details")]
        _details: IgnoredAny,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        tags: Vec<u8>,
        #[serde(skip_deserializing)]
        shown: BTreeMap<String, Price>,
    },
    Refund {
        cents: u32,
    },
    #[serde(skip_serializing)]
    Retired {},
}

impl PartialEq for Evolved {
    fn eq(&self, other: &Self) -> bool {
        format!("{self:?}") == format!("{other:?}")
    }
}

#[test]
fn retired_fields_and_aliases_replay_and_excuse_no_new_field() {
    assert_stops_at_tip::<Evolved>(
        r#"(kind:"Pay",amount:5,fee:1,details:(a:[1]),tags:[],shown:{"a":(cents:1)}@)"#,
    );
    assert_stops_at_tip::<Flat<Evolved>>(r#"{"id":1,"kind":"Pay","amount":5,"fee":1,"tags":[]@}"#);
    assert_eq!(refusal_of::<Evolved>(r#"(kind:"Retired")"#), None);

    let refusal = refusal_of::<Vec<Evolved>>(r#"[(kind:"Pay",cents:5,fee:1),(kind:"Refund",cents:5,fee:1)]"#);
    assert!(refusal.unwrap().contains("has no field `fee`"));
}

#[test]
fn a_retired_flattened_map_replays() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Open {
        id: u8,
        #[serde(flatten, skip_serializing)]
        rest: BTreeMap<String, serde_json::Value>,
    }

    assert_eq!(refusal_of::<Open>(r#"{"id":1,"a":2,"b":[]}"#), None);
}

/// With a probe for each field, this takes minutes.
#[test]
fn a_snapshot_with_many_retired_fields_opens_quickly() {
    let mut text = "Some({".to_owned();
    for key in 0..3_000 {
        write!(
            text,
            r#""k{key}":(kind:"Pay",cents:1,fee:1,shown:{{"k{key}":(cents:1)}}),"#
        )
        .unwrap();
    }
    let restore = |last: &str| {
        let mut machine = Typed::<Cell<BTreeMap<String, Evolved>>>::default();
        machine.restore(&mut format!("{text}{last}}})").as_bytes())
    };

    restore("").unwrap();
    restore(r#""last":(kind:"Pay",cents:1,fee:1,tip:2)"#).unwrap_err();
}
