//! Items for the other crates of raft-play. This module is no API: it can change in any release.

pub use crate::consensus::__private::AnyRule;
pub use crate::course::level::{Check, Level};
pub use crate::homework::answer::is_exact;
pub use crate::homework::question::asks_for_number;
pub use crate::homework::score::{Scale, Score, ScoreError};
pub use crate::quiz::plan::{drill_plan, latest_plan, usual_count};
pub use crate::save::edit::{EditedServer, edited};
pub use crate::without::any::{all_stories, any_rule_named, rule_of, story_of};
pub use crate::without::steps::story_as_course;

/// One server and one message: the questions of the drill, and Figure 2 for a case.
pub mod drill {
    pub use crate::quiz::item::{of_item, of_step};
    pub use crate::teaching::drill::card::{Card, Field, Shown};
    pub use crate::teaching::drill::case::{Case, Outcome};
    pub use crate::teaching::drill::exercise::{Exercise, Offer};
    pub use crate::teaching::drill::figure::Step;
    pub use crate::teaching::drill::kind::Kind;
    pub use crate::teaching::drill::words::CaseError;
}
