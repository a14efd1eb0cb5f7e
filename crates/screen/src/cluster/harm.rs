//! If the user has switched a rule off, time stops only at the first violation that a client can notice.

use raft_simulator::check::{Property, Violation};
use raft_simulator::explain::describe_harm;

/// Describes the harm of violating a property, e.g. `A client has got a wrong answer`. Returns
/// `None` if the title is unknown, or if no client can notice the violation.
pub(crate) fn describe_harm_by_title(property_title: &str) -> Option<&'static str> {
    let property = Property::ALL
        .iter()
        .find(|property| property.title() == property_title)?;
    describe_harm(*property)
}

/// Returns the run's first violation that a client can notice, if it is among the `latest` ones.
pub(super) fn find_first_harm<'v>(earlier: &[Violation], latest: &'v [Violation]) -> Option<&'v Violation> {
    let is_harmful = |violation: &Violation| describe_harm(violation.property).is_some();
    if earlier.iter().any(is_harmful) {
        return None;
    }
    latest.iter().find(|violation| is_harmful(violation))
}
