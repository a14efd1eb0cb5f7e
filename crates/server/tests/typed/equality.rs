//! A value is stored only if its copy equals it, also where serde can't see the difference.

#![expect(clippy::disallowed_types, reason = "users have them in their states")]

use std::collections::HashMap;
use std::sync::Arc;

use raft_server::machine::{Machine, StateMachine, Typed};
use serde::{Deserialize, Serialize};

use super::encoding::{Cell, Value, snapshot_of};

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Money {
    Euros(u32),
    Cents(u32),
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Extras {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    note: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Shop {
    average: f64,
    prices: HashMap<String, Option<Money>>,
    #[serde(flatten)]
    extras: Option<Extras>,
    #[serde(skip)]
    next_id: u64,
}

/// Returns a shop that comes back equal.
fn shop() -> Shop {
    let prices = (0..20).map(|item| (format!("item{item}"), Some(Money::Euros(item))));
    Shop {
        average: 0.5,
        prices: prices.collect(),
        extras: Some(Extras::default()),
        next_id: 0,
    }
}

/// Returns shops whose change serde does not show, each with the field that changes.
fn changing_shops() -> [(Shop, &'static str); 3] {
    let mut with_cents = shop();
    with_cents
        .prices
        .insert("tea".to_owned(), Some(Money::Cents(500)));
    [
        (with_cents, "prices"),
        (
            Shop {
                extras: None,
                ..shop()
            },
            "extras",
        ),
        (Shop { next_id: 7, ..shop() }, "next_id"),
    ]
}

thread_local! {
    static NEXT_VALUE: std::cell::Cell<Option<Box<dyn std::any::Any>>> = const { std::cell::Cell::new(None) };
}

/// Takes [`NEXT_VALUE`] as its state and its answer, so that the value need not pass as a command.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Keeper<V>(Option<V>);

impl<V> Default for Keeper<V> {
    fn default() -> Self {
        Self(None)
    }
}

impl<V: Value> Machine for Keeper<V> {
    type Command = ();
    type Answer = V;

    fn apply(&mut self, (): ()) -> V {
        let value = NEXT_VALUE.take().unwrap().downcast().unwrap();
        self.0.insert(*value).clone()
    }
}

/// Returns why `value` is refused as a command, as an answer and as a state.
pub(super) fn refusals_of<V: Value>(value: &V) -> [Option<String>; 3] {
    NEXT_VALUE.set(Some(Box::new(value.clone())));
    let mut machine = Typed::<Keeper<V>>::default();
    let answer = Typed::<Keeper<V>>::decode(&machine.apply(b"()"));
    [
        Typed::<Cell<V>>::encode(value)
            .err()
            .map(|error| error.to_string()),
        answer.err().map(|error| error.to_string()),
        snapshot_of(&mut machine).err(),
    ]
}

#[track_caller]
pub(super) fn assert_accepted(value: &impl Value) {
    assert_eq!(refusals_of(value), [None, None, None]);
}

#[track_caller]
fn assert_refused(value: &impl Value) {
    let refusals = refusals_of(value);
    assert!(refusals.iter().all(Option::is_some), "{refusals:?}");
}

#[track_caller]
pub(super) fn assert_state_is_refused(value: &impl Value, field: &str) {
    let [_, _, refusal] = refusals_of(value);
    let refusal = refusal.expect("the state is refused");
    assert!(refusal.contains(&format!("field `{field}`")), "{refusal}");
}

#[test]
fn refuses_an_inner_variant_that_looks_like_another() {
    assert_accepted(&Some(Money::Euros(500)));
    assert_refused(&Some(Money::Cents(500)));
}

#[test]
fn refuses_a_change_that_serde_does_not_show_and_names_the_field_of_a_state() {
    assert_accepted(&shop());
    for (shop, field) in changing_shops() {
        assert_refused(&shop);
        assert_state_is_refused(&shop, field);
    }
}

#[test]
fn accepts_a_nan() {
    assert_accepted(&Shop {
        average: f64::NAN,
        ..shop()
    });
    assert_accepted(&HashMap::from([(1, vec![f32::NAN]), (2, vec![0.0])]));
}

#[test]
fn a_nan_hides_no_change_of_a_state() {
    for (shop, field) in changing_shops() {
        assert_state_is_refused(
            &Shop {
                average: f64::NAN,
                ..shop
            },
            field,
        );
    }
}

#[test]
fn accepts_a_nan_in_a_collection_that_skips_shared_nodes() {
    #[derive(Clone, Debug, Serialize, Deserialize)]
    struct Persistent(Arc<f64>);

    impl PartialEq for Persistent {
        fn eq(&self, other: &Self) -> bool {
            Arc::ptr_eq(&self.0, &other.0) || self.0 == other.0
        }
    }

    assert_accepted(&Persistent(Arc::new(f64::NAN)));
}

#[test]
fn neither_a_nan_nor_a_comparison_of_ids_hides_a_lost_field() {
    #[derive(Clone, Debug, Serialize, Deserialize)]
    struct User {
        id: f64,
        #[serde(skip_deserializing)]
        age: u8,
    }

    impl PartialEq for User {
        fn eq(&self, other: &Self) -> bool {
            self.id.partial_cmp(&other.id) == Some(std::cmp::Ordering::Equal)
        }
    }

    for id in [1.0, f64::NAN] {
        assert_accepted(&User { id, age: 0 });
        assert_refused(&User { id, age: 30 });
    }
}

#[test]
fn accepts_a_map_of_another_crate_in_any_order() {
    #[derive(Clone, Debug, PartialEq, Deserialize)]
    #[serde(transparent)]
    struct ForeignMap(HashMap<u8, u8>);

    impl Serialize for ForeignMap {
        fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            serializer.collect_map(self.0.iter().collect::<Vec<_>>())
        }
    }

    assert_accepted(&ForeignMap((0..20).map(|key| (key, key)).collect()));
}
