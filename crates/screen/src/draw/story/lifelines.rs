//! The lifelines beside the Story. Each server has a line in the colour of its term. It is heavy while
//! the server leads, and absent while it is down. Signs mark the servers that took part in a row.

use std::collections::BTreeMap;

use ratatui::layout::Rect;
use ratatui::style::Style;

use crate::cluster::story::outcome::{Fate, Outcome};
use crate::describe::outcome::participants;
use crate::draw::text::Pen;
use crate::draw::theme::{Theme, glyph};
use crate::meaning::{Action, Lifeline, Standing};
use crate::playground::Snapshot;
use crate::types::{NodeId, Term};

/// The least width of the sentences beside lifelines with gaps, and beside lifelines without.
const TEXT_BESIDE_WIDE: u16 = 38;
const TEXT_BESIDE_NARROW: u16 = 29;
/// Height from which the Story can spare a row for the numbers of the servers.
const HEIGHT_MIN: u16 = 12;

/// The signs of one row.
#[derive(Default)]
pub(super) struct Signs {
    of_server: BTreeMap<NodeId, (char, Option<Style>)>,
    /// The term of the line that joins them, if they belong together.
    joined_by: Option<Term>,
}

impl Signs {
    /// `node` is the server of the row's first line.
    pub(super) fn of(outcome: &Outcome, node: Option<NodeId>, theme: &Theme) -> Self {
        let mut signs = Self::default();
        if let Some((servers, term)) = participants(outcome) {
            let is_election = matches!(outcome, Outcome::Election(_));
            let sign = if is_election { glyph::VOTE } else { glyph::COPY };
            signs.mark(servers.iter().copied(), sign, Some(theme.term(term)));
            signs.joined_by = Some(term);
        }

        match outcome {
            Outcome::Action(Action::Stop) => signs.mark(node, glyph::DOWN, Some(theme.bad)),
            Outcome::Request(request) if request.fate == Fate::Committed => {
                signs.mark(node, glyph::CHECK, Some(theme.good));
            }
            Outcome::Action(Action::Other) | Outcome::Request(_) => {
                signs.mark(node, glyph::HERE, Some(theme.accent));
            }
            Outcome::Election(election) => match &election.winner {
                Some(winner) => signs.mark([winner.id], glyph::LEADER, Some(theme.term(winner.term))),
                None => signs.mark(election.candidates.keys().copied(), glyph::CANDIDATE, None),
            },
            Outcome::Repair(repair) => signs.mark([repair.follower], glyph::COPY, None),
            Outcome::Snapshots(nodes) => signs.mark(nodes.iter().copied(), glyph::SNAPSHOT, None),
            Outcome::Event(_) | Outcome::Entries(_) => signs.mark(node, glyph::FOLLOWER, None),
            Outcome::Workload(_) => {}
        }
        signs
    }

    /// Returns the sign for an event of one server.
    pub(super) fn of_event(node: Option<NodeId>) -> Self {
        let mut signs = Self::default();
        signs.mark(node, glyph::FOLLOWER, None);
        signs
    }

    fn mark(&mut self, servers: impl IntoIterator<Item = NodeId>, sign: char, style: Option<Style>) {
        self.of_server
            .extend(servers.into_iter().map(|id| (id, (sign, style))));
    }

    /// Returns the term of the joining line, if it runs on from this server.
    fn line_after(&self, id: NodeId) -> Option<Term> {
        let (first, _) = self.of_server.first_key_value()?;
        let (last, _) = self.of_server.last_key_value()?;
        self.joined_by.filter(|_| (*first..*last).contains(&id))
    }
}

/// The columns of the lifelines.
pub(super) struct Lifelines {
    servers: Vec<NodeId>,
    has_gaps: bool,
}

impl Lifelines {
    /// Returns `None` if an area of the Story has no room for them.
    pub(super) fn of(snapshot: &Snapshot, area: Rect) -> Option<Self> {
        let servers: Vec<NodeId> = snapshot.nodes.iter().map(|node| node.id).collect();
        let count = u16::try_from(servers.len()).ok()?;
        let has_gaps = 1 + 2 * count + TEXT_BESIDE_WIDE <= area.width;
        let fits = area.height >= HEIGHT_MIN && 2 + count + TEXT_BESIDE_NARROW <= area.width;
        fits.then_some(Self { servers, has_gaps })
    }

    pub(super) fn draw_numbers(&self, theme: &Theme, pen: &mut Pen<'_>) {
        pen.skip(1);
        for id in &self.servers {
            pen.write(&(id.number() % 10).to_string(), theme.faint)
                .skip(self.has_gaps.into());
        }
    }

    /// Draws one row. With `only`, everything has that style.
    pub(super) fn draw(
        &self,
        lines: &[Lifeline],
        signs: &Signs,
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
            let (sign, style) = match (signs.of_server.get(&id), line.map(|line| line.standing), joining) {
                (Some(&(sign, style)), ..) => (sign, style.unwrap_or(own)),
                (None, Some(Standing::Leader), _) => (heavy, own),
                (None, Some(Standing::Follower | Standing::Candidate), _) => ('│', own),
                (None, Some(Standing::Down) | None, Some(joining)) => ('─', joining),
                (None, Some(Standing::Down) | None, None) => (' ', own),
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
