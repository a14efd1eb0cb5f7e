//! The fuzzer as a library. It passes only what it has checked, and it passes what is correct.

#![expect(clippy::disallowed_types, reason = "users have them in their states")]

use std::collections::{HashMap, HashSet};

use raft_play::fuzz::{self, Workload};
use raft_play::machine::{Machine, Typed};
use serde::{Deserialize, Serialize};

fn first_failure<M: Workload>() -> Option<String> {
    let failure = (1..=3).find_map(|seed| fuzz::run::<M>(seed, &fuzz::Options::default()).failure);
    failure.map(|failure| failure.detail)
}

/// Answers with a map and a set. If `LISTS`, it also lists them, which is a mistake.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Tally<const LISTS: bool>(HashMap<u8, u64>);

impl<const LISTS: bool> Machine for Tally<LISTS> {
    type Command = u8;
    type Answer = (HashMap<u8, u64>, HashSet<u8>, Vec<u8>);

    const EXAMPLES: &[&str] = &["1", "2", "3", "4", "5", "6"];

    fn apply(&mut self, key: u8) -> Self::Answer {
        *self.0.entry(key).or_default() += 1;
        let keys = || self.0.keys().copied();
        (
            self.0.clone(),
            keys().collect(),
            keys().filter(|_| LISTS).collect(),
        )
    }
}

#[test]
fn an_answer_may_have_a_hash_map_but_not_its_order() {
    assert_eq!(first_failure::<Typed<Tally<false>>>(), None);
    assert!(first_failure::<Typed<Tally<true>>>().is_some());
}

#[test]
fn a_seed_repeats_its_run_although_the_state_has_a_hash_map() {
    let hash = || fuzz::run::<Typed<Tally<false>>>(1, &fuzz::Options::default()).trace_hash;
    assert_eq!(hash(), hash());
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Unreachable;

impl Machine for Unreachable {
    type Command = u8;
    type Answer = ();

    const EXAMPLES: &[&str] = &["add 1"];

    fn apply(&mut self, _: u8) {
        unreachable!("the example is no command");
    }
}

#[test]
fn commands_that_never_reach_apply_are_a_failure() {
    let detail = first_failure::<Typed<Unreachable>>().unwrap_or_default();
    assert!(detail.contains("`add 1`"), "{detail}");
}
