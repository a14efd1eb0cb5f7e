//! A table of ordinary types, each as a command, an answer and a state.

#![expect(clippy::disallowed_types, reason = "users have them in their states")]

use std::borrow::Cow;
use std::collections::{HashMap, HashSet, VecDeque};
use std::path::Path;
use std::sync::Arc;

use raft_consensus::types::LogIndex;
use raft_server::machine::{StateMachine, Typed};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::json;

use super::encoding::{Cell, Value, snapshot_of};

/// Sends `value` through a command, an answer and a snapshot. Returns what comes back from the last two.
fn send<V: Value>(value: &V) -> Result<[V; 2], String> {
    let command = Typed::<Cell<V>>::encode(value).map_err(|error| error.to_string())?;
    let mut machine = Typed::<Cell<V>>::default();
    let answer = machine.try_apply(LogIndex::new(1), &command).unwrap();
    let answer = Typed::<Cell<V>>::decode(&answer).map_err(|error| error.to_string())?;

    let snapshot = snapshot_of(&mut machine)?;
    Typed::<Cell<V>>::default().restore(&mut &snapshot[..]).unwrap();
    let state: Option<V> = ron::de::from_bytes(&snapshot).unwrap();
    Ok([answer, state.unwrap()])
}

#[track_caller]
fn assert_returns(value: &impl Value) {
    assert_eq!(send(value), Ok([value.clone(), value.clone()]));
}

#[track_caller]
fn assert_refused(value: &impl Value, reason: &str) {
    let refusal = send(value).unwrap_err();
    assert!(refusal.contains(reason), "{refusal}");
}

#[test]
fn accepts_collections_and_pointers() {
    assert_returns(&(Box::<str>::from("a"), Arc::new(1), VecDeque::from([2, 1])));
    assert_returns(
        &(0..20)
            .map(|key| (key, HashSet::from([key, 99])))
            .collect::<HashMap<_, _>>(),
    );
    assert_returns(&json!({"a": [1, -1, 0.1, null], "b": {}}));
    assert_returns(&(Ok::<u8, String>(1), std::ops::Bound::Excluded(1e300)));
}

#[test]
fn accepts_a_borrowed_cow() {
    assert_returns(&Cow::<'static, str>::Borrowed("booked"));
    assert_returns(&Cow::<'static, [u8]>::Borrowed(&[1, 2]));
    assert_returns(&Cow::<'static, Path>::Borrowed(Path::new("a")));
    assert_returns(&Cow::<'static, serde_json::Value>::Borrowed(
        &serde_json::Value::Null,
    ));
    assert_returns(&Some(Cow::<'static, str>::Borrowed("booked")));
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
enum Label {
    Known,
    Custom(String),
}

impl From<String> for Label {
    fn from(text: String) -> Self {
        Self::Custom(text)
    }
}

impl From<Label> for String {
    fn from(label: Label) -> Self {
        match label {
            Label::Known => "known".to_owned(),
            Label::Custom(text) => text,
        }
    }
}

#[test]
fn refuses_an_enum_that_converts_itself_to_another_variant() {
    assert_returns(&Label::Custom("known".to_owned()));
    assert_refused(&Label::Known, "as another variant");
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Flat<V> {
    name: String,
    #[serde(flatten)]
    inner: V,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type")]
enum Internal<V> {
    Wrapped(V),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Untagged {
    Narrow(u8),
    Wide(i64),
}

fn flat<V>(inner: V) -> Flat<V> {
    let name = "a: \"b\"".to_owned();
    Flat { name, inner }
}

#[test]
fn accepts_a_hash_map_inside_flatten_and_tag() {
    let map: HashMap<String, u8> = (0..20).map(|key| (format!("k{key}"), key)).collect();
    assert_returns(&flat(map.clone()));
    assert_returns(&Internal::Wrapped(map));
}

#[test]
fn refuses_a_text_that_comes_back_in_another_order() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Note {
        #[serde(deserialize_with = "reverse_words")]
        text: String,
    }

    fn reverse_words<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
        let text = String::deserialize(deserializer)?;
        Ok(text.rsplit(' ').collect::<Vec<_>>().join(" "))
    }

    let text = "ann pays bob".to_owned();
    assert_refused(&Note { text }, "another order, in the field `text`");
}

#[test]
fn refuses_a_raw_value_whose_spaces_would_be_trimmed() {
    let raw = ron::value::RawValue::from_ron(" 1").unwrap().to_owned();
    assert_refused(&(raw, 2), "would come back");
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Email {
    #[serde(deserialize_with = "lowercase")]
    address: String,
}

fn lowercase<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    Ok(String::deserialize(deserializer)?.to_lowercase())
}

#[test]
fn refuses_a_value_that_its_type_reads_and_changes() {
    let address = "Ann@example.org".to_owned();
    let email = Email { address };
    assert_refused(&email, "changed, in the field `address`");
    assert_refused(
        &Internal::Wrapped(email.clone()),
        "changed, in the field `address`",
    );
    assert_refused(&flat(email), "changed, in the field `address`");
}

#[test]
fn refuses_another_variant_with_the_same_text_and_names_its_field() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Payment {
        id: u8,
        amount: Untagged,
    }

    let amount = Untagged::Wide(5);
    let payment = Payment { id: 1, amount };
    assert_refused(&payment, "another variant");
    super::equality::assert_state_is_refused(&payment, "amount");
}
