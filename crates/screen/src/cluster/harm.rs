//! If the user has switched a rule off, time stops only at the first violation that a client can notice.

use raft_simulator::__private::explain::harm_of;
use raft_simulator::check::{Property, Violation};

/// Returns the harm of violating the property with this title, without a full stop.
pub(crate) fn words(title: &str) -> Option<&'static str> {
    let property = Property::ALL.iter().find(|property| property.title() == title)?;
    harm_of(*property)
}

/// Returns the first harm of a run, if it is among the latest violations.
pub(super) fn first<'v>(earlier: &[Violation], latest: &'v [Violation]) -> Option<&'v Violation> {
    let is_harm = |violation: &Violation| harm_of(violation.property).is_some();
    if earlier.iter().any(is_harm) {
        return None;
    }
    latest.iter().find(|violation| is_harm(violation))
}
