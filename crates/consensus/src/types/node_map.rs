//! A map from server IDs to values, for clusters of a few servers.

use super::NodeId;

/// A map from server IDs to values, ordered by ID.
///
/// The pairs are in one sorted vector. IDs are usually consecutive, so a lookup usually finds its
/// pair without a search.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct NodeMap<V> {
    /// Sorted by ID.
    pairs: Vec<(NodeId, V)>,
}

impl<V> NodeMap<V> {
    /// Creates an empty map.
    pub const fn new() -> Self {
        Self { pairs: Vec::new() }
    }

    /// Returns the number of servers.
    pub fn len(&self) -> usize {
        self.pairs.len()
    }

    /// True if the map is empty.
    pub fn is_empty(&self) -> bool {
        self.pairs.is_empty()
    }

    /// True if the map has a value for the server.
    pub fn contains_key(&self, node: &NodeId) -> bool {
        self.position_of(*node).is_ok()
    }

    /// Returns the value of a server.
    #[inline]
    pub fn get(&self, node: &NodeId) -> Option<&V> {
        let position = self.position_of(*node).ok()?;
        Some(&self.pairs[position].1)
    }

    /// Returns the value of a server for modification.
    #[inline]
    pub fn get_mut(&mut self, node: &NodeId) -> Option<&mut V> {
        let position = self.position_of(*node).ok()?;
        Some(&mut self.pairs[position].1)
    }

    /// Returns the value of a server. Inserts one first if there is none.
    #[inline]
    pub fn get_or_insert_with(&mut self, node: NodeId, make: impl FnOnce() -> V) -> &mut V {
        let position = match self.position_of(node) {
            Ok(position) => position,
            Err(position) => {
                self.pairs.insert(position, (node, make()));
                position
            }
        };
        &mut self.pairs[position].1
    }

    /// Sets the value of a server. Returns the previous value.
    pub fn insert(&mut self, node: NodeId, value: V) -> Option<V> {
        match self.position_of(node) {
            Ok(position) => Some(std::mem::replace(&mut self.pairs[position].1, value)),
            Err(position) => {
                self.pairs.insert(position, (node, value));
                None
            }
        }
    }

    /// Removes a server. Returns its value.
    pub fn remove(&mut self, node: &NodeId) -> Option<V> {
        let position = self.position_of(*node).ok()?;
        Some(self.pairs.remove(position).1)
    }

    /// Keeps only the servers for which `keeps` returns true.
    pub fn retain(&mut self, mut keeps: impl FnMut(&NodeId, &mut V) -> bool) {
        self.pairs.retain_mut(|(node, value)| keeps(node, value));
    }

    /// Removes all servers.
    pub fn clear(&mut self) {
        self.pairs.clear();
    }

    /// Iterates over the pairs, ordered by ID.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (&NodeId, &V)> + ExactSizeIterator + Clone {
        self.pairs.iter().map(|(node, value)| (node, value))
    }

    /// Iterates over the pairs for modification.
    pub fn iter_mut(&mut self) -> impl DoubleEndedIterator<Item = (&NodeId, &mut V)> + ExactSizeIterator {
        self.pairs.iter_mut().map(|(node, value)| (&*node, value))
    }

    /// Iterates over the server IDs in ascending order.
    pub fn keys(&self) -> impl DoubleEndedIterator<Item = &NodeId> + ExactSizeIterator + Clone {
        self.pairs.iter().map(|(node, _)| node)
    }

    /// Iterates over the values, ordered by ID.
    pub fn values(&self) -> impl DoubleEndedIterator<Item = &V> + ExactSizeIterator + Clone {
        self.pairs.iter().map(|(_, value)| value)
    }

    /// Iterates over the values for modification.
    pub fn values_mut(&mut self) -> impl DoubleEndedIterator<Item = &mut V> + ExactSizeIterator {
        self.pairs.iter_mut().map(|(_, value)| value)
    }

    /// Returns the position of a server in the vector, or `Err` with the position for an insertion.
    #[inline]
    fn position_of(&self, node: NodeId) -> Result<usize, usize> {
        let Some((first, _)) = self.pairs.first() else {
            return Err(0);
        };

        // If the IDs are consecutive, the distance from the first ID is the position.
        let guess = node.number().wrapping_sub(first.number());
        match usize::try_from(guess) {
            Ok(guess) if self.pairs.get(guess).is_some_and(|(id, _)| *id == node) => Ok(guess),
            Ok(_) | Err(_) => self.pairs.binary_search_by_key(&node, |(id, _)| *id),
        }
    }
}

impl<V> Default for NodeMap<V> {
    fn default() -> Self {
        Self::new()
    }
}

impl<V> std::ops::Index<&NodeId> for NodeMap<V> {
    type Output = V;

    fn index(&self, node: &NodeId) -> &V {
        self.get(node)
            .expect("the caller must have checked that the map has this server")
    }
}

/// If a server occurs several times, its last value is used.
impl<V> FromIterator<(NodeId, V)> for NodeMap<V> {
    fn from_iter<I: IntoIterator<Item = (NodeId, V)>>(pairs: I) -> Self {
        let mut map = Self::new();
        for (node, value) in pairs {
            map.insert(node, value);
        }
        map
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        /// Compares the map with a `BTreeMap`.
        #[test]
        fn node_map_behaves_like_a_btree_map(steps in prop::collection::vec((1_u64..9, 0_u8..3, any::<u8>()), 0..40)) {
            let (mut map, mut oracle) = (NodeMap::new(), BTreeMap::new());
            for (number, step, value) in steps {
                let node = NodeId::new(number);
                match step {
                    0 => prop_assert_eq!(map.insert(node, value), oracle.insert(node, value)),
                    1 => prop_assert_eq!(map.remove(&node), oracle.remove(&node)),
                    _ => {
                        let stored = *map.get_or_insert_with(node, || value);
                        prop_assert_eq!(stored, *oracle.entry(node).or_insert(value));
                    }
                }
                prop_assert!(map.iter().eq(oracle.iter()));
                for number in 0..10 {
                    let node = NodeId::new(number);
                    prop_assert_eq!(map.get(&node), oracle.get(&node));
                }
                let pairs = oracle.iter().rev().map(|(node, value)| (*node, *value));
                prop_assert_eq!(&map, &pairs.collect());
            }
        }
    }
}
