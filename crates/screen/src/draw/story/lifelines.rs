//! The lifelines beside the Story. Each server has a line in the colour of its term. It is heavy
//! while the server leads, and absent while it is down. Signs mark the servers involved in a row.

use raft_consensus::types::{NodeId, Term};
use raft_simulator::explain::{LifelineRole, LifelineServerState};
use raft_simulator::playground::ClusterView;
use ratatui::layout::Rect;
use ratatui::style::Style;

use crate::describe::signs::{LifelineSign, RowLifelineSigns};
use crate::draw::text::Pen;
use crate::draw::theme::{Theme, glyph};

/// The width that must remain for the sentences if the lifelines have gaps between them.
const MIN_TEXT_WIDTH_WITH_GAPS: u16 = 38;
/// The width that must remain for the sentences if the lifelines have no gaps.
const MIN_TEXT_WIDTH_WITHOUT_GAPS: u16 = 29;

/// Returns the glyph and the style of a sign. A style of `None` means that of the sign's lifeline.
/// `connector_term` is the term of the horizontal line that joins the signs of the row, if any.
fn sign_glyph_and_style(
    sign: LifelineSign,
    connector_term: Option<Term>,
    theme: &Theme,
) -> (char, Option<Style>) {
    let connector_style = connector_term.map(|term| theme.term(term));
    match sign {
        LifelineSign::Vote => (glyph::VOTE, connector_style),
        LifelineSign::Copy => (glyph::COPY, connector_style),
        LifelineSign::OpenCopy => (glyph::UNCOMMITTED_COPY, connector_style),
        LifelineSign::Win => (glyph::LEADER, connector_style),
        LifelineSign::Stop => (glyph::DOWN, Some(theme.bad)),
        LifelineSign::Commit => (glyph::CHECK, Some(theme.good)),
        LifelineSign::User => (glyph::HERE, Some(theme.accent)),
        LifelineSign::Campaign => (glyph::CANDIDATE, None),
        LifelineSign::Snapshot => (glyph::SNAPSHOT, None),
        LifelineSign::Event => (glyph::FOLLOWER, None),
    }
}

/// Returns the vertical line for a server in this role, or `None` if the server is down.
const fn lifeline_glyph(role: LifelineRole, theme: &Theme) -> Option<char> {
    match role {
        // Without Unicode, a heavy line would look like a thin one.
        LifelineRole::Leader if theme.is_ascii => Some('#'),
        LifelineRole::Leader => Some('┃'),
        LifelineRole::Follower | LifelineRole::Candidate => Some('│'),
        LifelineRole::Down => None,
    }
}

/// The columns of the lifelines, one for each server.
pub(in crate::draw) struct LifelineColumns {
    servers: Vec<NodeId>,
    /// True if an empty column follows each lifeline.
    has_gaps: bool,
}

impl LifelineColumns {
    /// Fits the lifelines into an area of the Story, with gaps if there is room for them. Returns
    /// `None` if they would leave too little width for the sentences.
    pub(in crate::draw) fn fit_into_area(cluster: &ClusterView, area: Rect) -> Option<Self> {
        let servers: Vec<NodeId> = cluster.nodes.iter().map(|node| node.id).collect();
        let server_count = u16::try_from(servers.len()).ok()?;
        let min_width_with_gaps = 1 + 2 * server_count + MIN_TEXT_WIDTH_WITH_GAPS;
        let min_width_without_gaps = 2 + server_count + MIN_TEXT_WIDTH_WITHOUT_GAPS;
        if area.width < min_width_without_gaps {
            return None;
        }

        let has_gaps = area.width >= min_width_with_gaps;
        Some(Self { servers, has_gaps })
    }

    /// Returns the width of all lifelines, including the empty column before them.
    pub(in crate::draw) fn width(&self) -> u16 {
        let server_count = u16::try_from(self.servers.len()).unwrap_or(u16::MAX);
        let width_per_server = if self.has_gaps { 2 } else { 1 };
        1 + server_count * width_per_server
    }

    /// Draws the heading of each lifeline: the last digit of its server's number.
    pub(in crate::draw) fn draw_server_numbers(&self, theme: &Theme, pen: &mut Pen<'_>) {
        pen.skip(1);
        for id in &self.servers {
            let last_digit = id.number() % 10;
            pen.write(&last_digit.to_string(), theme.faint);
            if self.has_gaps {
                pen.skip(1);
            }
        }
    }

    /// Draws one screen row of all lifelines. `style_override` replaces all their colours.
    pub(in crate::draw) fn draw_row(
        &self,
        server_states: &[LifelineServerState],
        signs: &RowLifelineSigns,
        style_override: Option<Style>,
        theme: &Theme,
        pen: &mut Pen<'_>,
    ) {
        pen.skip(1);
        for &id in &self.servers {
            let state = server_states.iter().find(|state| state.id == id);
            let lifeline_style = state.map_or(theme.faint, |state| theme.term(state.term));
            let vertical_line = state.and_then(|state| lifeline_glyph(state.role, theme));

            // The background is the horizontal line that joins the signs, if it passes here.
            let (background, background_style) = match signs.connecting_line_term_after(id) {
                Some(term) => ('─', theme.term(term)),
                None => (' ', lifeline_style),
            };

            // A sign covers the lifeline, and the lifeline covers the background.
            let (character, style) = if let Some(&sign) = signs.of_server.get(&id) {
                let (sign_glyph, sign_style) = sign_glyph_and_style(sign, signs.joined_by, theme);
                (sign_glyph, sign_style.unwrap_or(lifeline_style))
            } else if let Some(line_glyph) = vertical_line {
                (line_glyph, lifeline_style)
            } else {
                (background, background_style)
            };
            pen.put(character, style_override.unwrap_or(style));

            if self.has_gaps {
                pen.put(background, style_override.unwrap_or(background_style));
            }
        }
    }
}
