//! The names of servers in a log. While a log is read, each server is a number.

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::types::NodeId;
use raft_play_files::save::scalar::neutralised;
use raft_simulator::playground::NODES_MAX;

/// The number of the first name that is no small number itself. JSON can still represent it.
const FIRST: u64 = 1 << 52;

#[derive(Default)]
pub(super) struct LoggedServerNames {
    numbers: BTreeMap<String, u64>,
    names: Vec<String>,
}

impl LoggedServerNames {
    pub(super) fn number(&mut self, name: &str) -> u64 {
        let known = name
            .parse()
            .ok()
            .filter(|number| *number < FIRST)
            .or_else(|| self.numbers.get(name).copied());
        known.unwrap_or_else(|| {
            let number = FIRST + self.names.len() as u64;
            self.numbers.insert(name.to_owned(), number);
            self.names.push(neutralised(name));
            number
        })
    }

    pub(super) fn name(&self, number: u64) -> String {
        let place = number
            .checked_sub(FIRST)
            .and_then(|place| usize::try_from(place).ok());
        place
            .and_then(|place| self.names.get(place))
            .cloned()
            .unwrap_or_else(|| number.to_string())
    }

    /// Returns the IDs on the screen, and the names in their order, if those are not the IDs. Small
    /// numbers keep their gaps, because a server can be silent.
    pub(super) fn ids(
        &self,
        numbers: &BTreeSet<u64>,
    ) -> Result<(BTreeMap<u64, NodeId>, Vec<String>), String> {
        let first = u64::from(!numbers.contains(&0));
        let last = numbers.last().copied().unwrap_or_default();
        let is_small = last < NODES_MAX + first;
        let mut all: Vec<u64> = if is_small {
            (first..=last).collect()
        } else {
            numbers.iter().copied().collect()
        };
        if all.len() as u64 > NODES_MAX {
            return Err(format!(
                "the log has {} servers, but the limit is {NODES_MAX}",
                all.len()
            ));
        }
        // `n2` comes before `n10`.
        all.sort_by_cached_key(|number| (self.name(*number).len(), self.name(*number)));
        let names = all
            .iter()
            .filter(|_| !is_small || first == 0)
            .map(|number| self.name(*number))
            .collect();
        Ok((all.into_iter().zip((1..).map(NodeId::new)).collect(), names))
    }
}
