//! The names of servers in a log. While a log is parsed, each server is identified by a number.

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::types::NodeId;
use raft_play_files::save::scalar::neutralised;
use raft_simulator::playground::NODES_MAX;

/// Names are numbered from this value. JSON can still represent such numbers exactly.
const FIRST_ASSIGNED_NUMBER: u64 = 1 << 52;

#[derive(Default)]
pub(super) struct LoggedServerNames {
    numbers_by_name: BTreeMap<String, u64>,
    /// Indexed by the server's number minus `FIRST_ASSIGNED_NUMBER`.
    display_names: Vec<String>,
}

impl LoggedServerNames {
    /// Returns the number for a server name, and assigns one if the name is new. A numeric name,
    /// e.g. `3`, is its own number.
    pub(super) fn get_or_assign_number(&mut self, name: &str) -> u64 {
        if let Ok(number) = name.parse::<u64>()
            && number < FIRST_ASSIGNED_NUMBER
        {
            return number;
        }
        if let Some(&number) = self.numbers_by_name.get(name) {
            return number;
        }

        let number = FIRST_ASSIGNED_NUMBER + self.display_names.len() as u64;
        self.numbers_by_name.insert(name.to_owned(), number);
        self.display_names.push(neutralised(name));
        number
    }

    /// Returns the name that the log uses for a server.
    pub(super) fn display_name(&self, server_number: u64) -> String {
        if let Some(offset) = server_number.checked_sub(FIRST_ASSIGNED_NUMBER)
            && let Ok(index) = usize::try_from(offset)
            && let Some(name) = self.display_names.get(index)
        {
            return name.clone();
        }
        server_number.to_string()
    }

    /// Assigns the IDs S1, S2, … to the servers of a run. Returns the ID for each server number,
    /// and the names in the order of the IDs. There are no names if the numbers equal the IDs.
    pub(super) fn assign_node_ids(
        &self,
        server_numbers: &BTreeSet<u64>,
    ) -> Result<(BTreeMap<u64, NodeId>, Vec<String>), String> {
        let is_zero_based = server_numbers.contains(&0);
        let highest_number = server_numbers.last().copied().unwrap_or_default();

        // Fill the gaps between small numbers, because a server may have logged nothing.
        let has_small_numbers = if is_zero_based {
            highest_number < NODES_MAX
        } else {
            highest_number <= NODES_MAX
        };
        let mut servers: Vec<u64> = if !has_small_numbers {
            server_numbers.iter().copied().collect()
        } else if is_zero_based {
            (0..=highest_number).collect()
        } else {
            (1..=highest_number).collect()
        };
        if servers.len() as u64 > NODES_MAX {
            return Err(format!(
                "the log has {} servers, but the limit is {NODES_MAX}",
                servers.len()
            ));
        }

        // Sort by length first, so that `n2` comes before `n10`.
        servers.sort_by_cached_key(|number| {
            let name = self.display_name(*number);
            (name.len(), name)
        });

        let numbers_equal_ids = has_small_numbers && !is_zero_based;
        let names = if numbers_equal_ids {
            Vec::new()
        } else {
            servers.iter().map(|number| self.display_name(*number)).collect()
        };
        let ids = servers.into_iter().zip((1..).map(NodeId::new)).collect();
        Ok((ids, names))
    }
}
