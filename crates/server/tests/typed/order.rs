//! Hash tables are sorted, and every other collection keeps its order.

#![expect(
    clippy::disallowed_types,
    clippy::linkedlist,
    reason = "users have them in their states"
)]

use std::borrow::Cow;
use std::collections::{BTreeMap, HashMap, HashSet, LinkedList, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use proptest::prelude::*;
use raft_server::machine::Typed;
use raft_server::{Machine, Server};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::encoding::round_trip;
use super::handle_of;
use crate::common::steady;

const PATIENCE: Duration = Duration::from_secs(60);

type Set = HashSet<u8>;
type Map = HashMap<u8, Vec<u8>>;

/// Hash tables inside collections that have an order, and such collections inside hash tables.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Nested {
    boxed_sets: Box<[Set]>,
    shared_maps: Arc<[Map]>,
    borrowed_sets: Cow<'static, [Set]>,
    pairs: Box<[(u8, Set)]>,
    arrays: Box<[[Set; 2]]>,
    optional_sets: Box<[Option<Set>]>,
    list: Vec<Set>,
    queue: VecDeque<Map>,
    linked_list: LinkedList<Set>,
    tree: BTreeMap<u8, Box<[Set]>>,
    table_of_slices: HashMap<u8, Box<[Set]>>,
    set_of_lists: HashSet<Vec<u8>>,
}

fn few<S: Strategy>(element: S) -> impl Strategy<Value = Vec<S::Value>> {
    prop::collection::vec(element, 0..4)
}

fn set() -> impl Strategy<Value = Set> {
    few(any::<u8>()).prop_map(Set::from_iter)
}

fn map() -> impl Strategy<Value = Map> {
    few((any::<u8>(), few(any::<u8>()))).prop_map(Map::from_iter)
}

prop_compose! {
    fn nested()(
        sets in few(set()),
        maps in few(map()),
        pairs in few((any::<u8>(), set())),
        arrays in few([set(), set()]),
        optional_sets in few(prop::option::of(set())),
        slices in few((any::<u8>(), few(set()).prop_map(Box::from))),
        lists in few(few(any::<u8>())),
    ) -> Nested {
        Nested {
            boxed_sets: sets.clone().into(),
            shared_maps: maps.clone().into(),
            borrowed_sets: sets.clone().into(),
            pairs: pairs.into(),
            arrays: arrays.into(),
            optional_sets: optional_sets.into(),
            list: sets.clone(),
            queue: maps.into(),
            linked_list: sets.into_iter().collect(),
            tree: slices.iter().cloned().collect(),
            table_of_slices: slices.into_iter().collect(),
            set_of_lists: lists.into_iter().collect(),
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn nested_collections_come_back_equal_and_keep_their_bytes(value in nested()) {
        let snapshot = round_trip(&value).unwrap();
        let copy: Option<Nested> = ron::de::from_bytes(&snapshot).unwrap();
        prop_assert_eq!(copy.as_ref(), Some(&value));

        // The hash tables of the copy iterate in another order.
        prop_assert_eq!(round_trip(&copy.unwrap()).unwrap(), snapshot);
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Hotel {
    rooms: Box<[HashSet<String>]>,
}

impl Default for Hotel {
    fn default() -> Self {
        Self {
            rooms: vec![HashSet::new(); 2].into(),
        }
    }
}

impl Machine for Hotel {
    type Command = (usize, String);
    type Answer = bool;

    fn apply(&mut self, (room, guest): (usize, String)) -> bool {
        self.rooms[room].insert(guest)
    }
}

#[test]
fn a_slice_of_sets_keeps_its_order_after_a_snapshot_and_a_restart() {
    let folder = tempfile::tempdir().unwrap();
    let start = || steady::in_directory(1, folder.path(), Typed::<Hotel>::default);
    let read_rooms = |server: &Server| {
        let rooms = handle_of::<Hotel>(server).read(|hotel| hotel.rooms.clone());
        rooms.wait().unwrap()
    };

    let cluster = start();
    let server = &cluster.servers()[0];
    let hotel = handle_of::<Hotel>(server);
    for (room, guest) in [(0, "zoe"), (1, "ann")] {
        hotel.execute((room, guest.to_owned())).wait().unwrap();
    }
    let rooms = read_rooms(server);

    let applied = server.status().unwrap().applied;
    server.take_snapshot();
    let watch = server.watch();
    watch
        .wait_for(|status| status.snapshot >= applied, PATIENCE)
        .unwrap();
    cluster.shutdown();

    assert_eq!(read_rooms(&start().servers()[0]), rooms);
}

/// A user's collections, which keep the order of insertion.
mod ordered {
    use serde::{Deserialize, Serialize, Serializer};

    #[derive(Clone, Debug, PartialEq, Deserialize)]
    #[serde(transparent)]
    pub struct HashSet<T>(pub Vec<T>);

    impl<'a, T> IntoIterator for &'a HashSet<T> {
        type Item = &'a T;
        type IntoIter = std::slice::Iter<'a, T>;

        fn into_iter(self) -> Self::IntoIter {
            self.0.iter()
        }
    }

    impl<T: Serialize> Serialize for HashSet<T> {
        fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            serializer.collect_seq(self)
        }
    }

    impl<T> HashSet<T> {
        #[expect(dead_code, reason = "Clippy asks for it beside `IntoIterator`")]
        fn iter(&self) -> std::slice::Iter<'_, T> {
            self.0.iter()
        }
    }
}

#[test]
fn a_type_with_the_name_of_a_hash_table_keeps_its_order() {
    let queue = ordered::HashSet(["zoe", "ann"].map(String::from).into());
    assert_eq!(round_trip(&queue).unwrap(), br#"Some(["zoe","ann"])"#);
}

#[test]
fn a_hash_table_that_is_written_through_its_iterator_is_sorted() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Pairs(#[serde(serialize_with = "write_pairs", deserialize_with = "read_pairs")] HashMap<u8, u8>);

    fn write_pairs<S: Serializer>(map: &HashMap<u8, u8>, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(map.iter().map(|(key, value)| [*key, *value]))
    }

    fn read_pairs<'de, D: Deserializer<'de>>(deserializer: D) -> Result<HashMap<u8, u8>, D::Error> {
        Ok(Vec::deserialize(deserializer)?.into_iter().collect())
    }

    let snapshot = round_trip(&Pairs((1..7).map(|key| (key, 0)).collect())).unwrap();
    assert_eq!(snapshot, b"Some(([(1,0),(2,0),(3,0),(4,0),(5,0),(6,0)]))");
}

#[test]
fn a_map_that_would_come_back_in_another_order_is_refused() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Ranking {
        #[serde(serialize_with = "write_map", deserialize_with = "read_map")]
        places: Vec<(u8, u8)>,
    }

    fn write_map<S: Serializer>(pairs: &[(u8, u8)], serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(pairs.iter().copied())
    }

    fn read_map<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<(u8, u8)>, D::Error> {
        Ok(BTreeMap::deserialize(deserializer)?.into_iter().collect())
    }

    let ranking = Ranking {
        places: vec![(2, 0), (1, 0)],
    };
    let refusal = round_trip(&ranking).unwrap_err();
    assert!(refusal.contains("another order"), "{refusal}");
    super::equality::assert_state_is_refused(&ranking, "places");
}
