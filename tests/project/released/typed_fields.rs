//! A log and a snapshot with values that `Typed` no longer accepts. They must be read as before.
//!
//! `d5ecd635/programs/typed_fields.rs` wrote the sample. Its items are private, so this file repeats them,
//! with the upgrade steps of the changelog.

#![expect(clippy::disallowed_types, reason = "the sample has hash tables")]

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use raft_server::{Cache, Cluster, Machine, Typed};
use serde::{Deserialize, Serialize};

use crate::common::stored::{stored, unpacked};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Shop {
    shelves: HashMap<String, Shelf>,
    buyers: HashSet<String>,
    queue: Vec<String>,
    #[serde(default)]
    bills: Vec<String>,
    #[serde(skip)]
    cached_commands: Cache<u64>,
    #[serde(skip_deserializing)]
    commands_since_start: Cache<u64>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Shelf {
    counts: HashMap<u32, u64>,
    labels: HashSet<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    limit: Option<u64>,
    #[serde(skip)]
    cache: u64,
    #[serde(skip_deserializing)]
    shown: u64,
}

#[derive(PartialEq, Serialize, Deserialize)]
enum Command {
    Stock(String, Shelf),
    Buyers(HashSet<String>),
    /// The program has a type of its own here, which is read as a list.
    Queue(Vec<String>),
    Bill(Bill),
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind")]
enum Bill {
    Cash {
        cents: u64,
        #[serde(skip_deserializing)]
        shown: u64,
    },
    Card {
        #[serde(default, rename(serialize = "amount"))]
        cents: u64,
    },
}

impl Machine for Shop {
    type Command = Command;
    type Answer = ();

    fn apply(&mut self, command: Command) {
        *self.cached_commands += 1;
        *self.commands_since_start += 1;
        match command {
            Command::Stock(name, stock) => drop(self.shelves.insert(name, stock)),
            Command::Buyers(names) => self.buyers.extend(names),
            Command::Queue(names) => self.queue.extend(names),
            Command::Bill(Bill::Cash { cents, shown }) => self.bills.push(format!("cash {cents}/{shown}")),
            Command::Bill(Bill::Card { cents }) => self.bills.push(format!("card {cents}")),
        }
    }
}

fn sorted(items: impl Iterator<Item = String>) -> String {
    let mut items: Vec<String> = items.collect();
    items.sort();
    items.join(" ")
}

fn summary(shop: &Shop) -> String {
    let describe = |(name, shelf): (&String, &Shelf)| {
        let counts = sorted(shelf.counts.iter().map(|(item, count)| format!("{item}={count}")));
        let labels = sorted(shelf.labels.iter().cloned());
        format!(
            "{name}({counts}, {labels}, {:?}, {}, {})",
            shelf.limit, shelf.cache, shelf.shown
        )
    };
    format!(
        "{}; buyers {}; queue {}; bills {}; replayed {} {}",
        sorted(shop.shelves.iter().map(describe)),
        sorted(shop.buyers.iter().cloned()),
        shop.queue.join(" "),
        shop.bills.join(", "),
        *shop.cached_commands,
        *shop.commands_since_start,
    )
}

#[test]
fn fields_that_a_type_does_not_read_keep_their_defaults() {
    let (file, expected) = stored("library-dirs", "tar.gz")
        .find(|(file, _)| file.ends_with("typed-fields.tar.gz"))
        .unwrap();
    let folder = unpacked(file);
    let cluster = Cluster::in_directory(1, &folder.path().join("cluster"), Typed::<Shop>::default).unwrap();

    let shop = cluster.wait_for_leader().handle::<Shop>().unwrap();
    let found = shop.with_timeout(Duration::from_secs(60)).read(summary).wait();
    assert_eq!(found.unwrap(), expected["prints"]);
}
