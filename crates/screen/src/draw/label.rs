//! The symbol and the colour of a server.

use ratatui::style::{Modifier, Style};

use crate::describe::server::Standing;
use crate::draw::theme::{Theme, glyph};
use crate::types::Term;

/// Returns the symbol of a role or a condition.
pub(super) const fn symbol(standing: Standing) -> char {
    match standing {
        Standing::Leader => glyph::LEADER,
        Standing::StaleLeader => glyph::STALE_LEADER,
        Standing::Candidate => glyph::CANDIDATE,
        Standing::PreCandidate => glyph::PRE_CANDIDATE,
        Standing::Follower => glyph::FOLLOWER,
        Standing::Learner | Standing::Outsider => glyph::LEARNER,
        Standing::Down => glyph::DOWN,
        Standing::Frozen => glyph::FROZEN,
        Standing::Unreachable | Standing::Unknown => glyph::UNKNOWN,
    }
}

/// Returns the style of the symbol and the word of a role.
pub(super) fn style(standing: Standing, term: Term, theme: &Theme) -> Style {
    match standing {
        Standing::Down => theme.bad,
        Standing::Frozen | Standing::Unreachable => theme.warn,
        _ if standing.is_active() => theme.term(term).add_modifier(Modifier::BOLD),
        _ => theme.term(term),
    }
}
