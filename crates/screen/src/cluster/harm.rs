//! If the user has switched a rule off, time stops only at the first violation that a client can notice.

use raft_simulator::check::Violation;

/// Returns the run's first violation that a client can notice, if it is among the `latest` ones.
pub(super) fn find_first_harm<'v>(earlier: &[Violation], latest: &'v [Violation]) -> Option<&'v Violation> {
    let is_harmful = |violation: &Violation| violation.property.protects_clients();
    if earlier.iter().any(is_harmful) {
        return None;
    }
    latest.iter().find(|violation| is_harmful(violation))
}
