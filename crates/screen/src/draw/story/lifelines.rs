//! The lifelines beside the Story. Each server has a line in the colour of its term. It is heavy while
//! the server leads, and absent while it is down. Signs mark the servers that took part in a row.

use raft_consensus::types::{NodeId, Term};
use raft_simulator::__private::explain::{LifelineRole, LifelineServerState};
use raft_simulator::playground::ClusterView;
use ratatui::layout::Rect;
use ratatui::style::Style;

use crate::describe::signs::{LifelineSign, RowLifelineSigns};
use crate::draw::text::Pen;
use crate::draw::theme::{Theme, glyph};

/// The least width of the sentences beside lifelines with gaps, and beside lifelines without.
const TEXT_BESIDE_WIDE: u16 = 38;
const TEXT_BESIDE_NARROW: u16 = 29;

/// Returns the glyph of a sign, and its style unless it has that of its lifeline.
fn glyph_of(sign: LifelineSign, joined_by: Option<Term>, theme: &Theme) -> (char, Option<Style>) {
    let joining = joined_by.map(|term| theme.term(term));
    match sign {
        LifelineSign::Vote => (glyph::VOTE, joining),
        LifelineSign::Copy => (glyph::COPY, joining),
        LifelineSign::OpenCopy => (glyph::OPEN_COPY, joining),
        LifelineSign::Win => (glyph::LEADER, joining),
        LifelineSign::Stop => (glyph::DOWN, Some(theme.bad)),
        LifelineSign::Commit => (glyph::CHECK, Some(theme.good)),
        LifelineSign::User => (glyph::HERE, Some(theme.accent)),
        LifelineSign::Campaign => (glyph::CANDIDATE, None),
        LifelineSign::Snapshot => (glyph::SNAPSHOT, None),
        LifelineSign::Event => (glyph::FOLLOWER, None),
    }
}

/// The columns of the lifelines.
pub(in crate::draw) struct LifelineColumns {
    servers: Vec<NodeId>,
    has_gaps: bool,
}

impl LifelineColumns {
    /// Returns `None` if an area of the Story has no room for them.
    pub(in crate::draw) fn of(cluster: &ClusterView, area: Rect) -> Option<Self> {
        let servers: Vec<NodeId> = cluster.nodes.iter().map(|node| node.id).collect();
        let count = u16::try_from(servers.len()).ok()?;
        let has_gaps = 1 + 2 * count + TEXT_BESIDE_WIDE <= area.width;
        let fits = 2 + count + TEXT_BESIDE_NARROW <= area.width;
        fits.then_some(Self { servers, has_gaps })
    }

    /// Returns the number of columns that a row of them takes.
    pub(in crate::draw) fn width(&self) -> u16 {
        let count = u16::try_from(self.servers.len()).unwrap_or(u16::MAX);
        1 + count * (1 + u16::from(self.has_gaps))
    }

    pub(in crate::draw) fn draw_numbers(&self, theme: &Theme, pen: &mut Pen<'_>) {
        pen.skip(1);
        for id in &self.servers {
            pen.write(&(id.number() % 10).to_string(), theme.faint)
                .skip(self.has_gaps.into());
        }
    }

    /// Draws one row. With `only`, everything has that style.
    pub(in crate::draw) fn draw(
        &self,
        lines: &[LifelineServerState],
        signs: &RowLifelineSigns,
        only: Option<Style>,
        theme: &Theme,
        pen: &mut Pen<'_>,
    ) {
        // Without Unicode, a heavy line would look like a thin one.
        let heavy = if theme.is_ascii { '#' } else { '┃' };

        pen.skip(1);
        for &id in &self.servers {
            let line = lines.iter().find(|line| line.id == id);
            let own = line.map_or(theme.faint, |line| theme.term(line.term));
            let joining = signs.line_after(id).map(|term| theme.term(term));
            let (sign, style) = match (signs.of_server.get(&id), line.map(|line| line.role), joining) {
                (Some(&sign), ..) => {
                    let (glyph, style) = glyph_of(sign, signs.joined_by, theme);
                    (glyph, style.unwrap_or(own))
                }
                (None, Some(LifelineRole::Leader), _) => (heavy, own),
                (None, Some(LifelineRole::Follower | LifelineRole::Candidate), _) => ('│', own),
                (None, Some(LifelineRole::Down) | None, Some(joining)) => ('─', joining),
                (None, Some(LifelineRole::Down) | None, None) => (' ', own),
            };
            pen.put(sign, only.unwrap_or(style));

            if self.has_gaps {
                pen.put(
                    if joining.is_some() { '─' } else { ' ' },
                    only.or(joining).unwrap_or(own),
                );
            }
        }
    }
}
