//! Plain Figure 2: the algorithm without two refinements that slides and exams leave out.
//!
//! A new leader appends no no-op (§8), and `nextIndex` falls by one instead of following the follower's
//! hint (§5.3). Neither is needed for safety, so this is no broken rule. It is a bit of the
//! [`RuleSet`], because another field in the settings would change the hashes in stored runs.

use super::RuleSet;

/// The bits of whole rules count up from 0, and those of their parts down from 63.
const PLAIN_FIGURE_2_BIT: u64 = 1 << 47;

impl RuleSet {
    /// True if servers with these rules follow plain Figure 2.
    #[doc(hidden)]
    pub const fn is_plain_figure_2(self) -> bool {
        self.broken & PLAIN_FIGURE_2_BIT != 0
    }

    /// Returns the same rules, for plain Figure 2 or for the whole algorithm.
    #[doc(hidden)]
    #[must_use]
    pub const fn with_plain_figure_2(self, is_plain: bool) -> Self {
        let other_bits = self.broken & !PLAIN_FIGURE_2_BIT;
        Self {
            broken: if is_plain {
                other_bits | PLAIN_FIGURE_2_BIT
            } else {
                other_bits
            },
        }
    }
}
