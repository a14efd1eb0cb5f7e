//! A server as a card: name and term in its upper edge, and its election timer as its lower edge. It
//! says only what its server knows.

use raft_simulator::playground::NodeView;
use ratatui::buffer::Buffer;
use ratatui::layout::{Margin, Rect, Size};
use ratatui::style::{Modifier, Style};

use crate::describe::card_texts::ServerCardTexts;
use crate::describe::election::campaigns;
use crate::describe::faults::{FaultLabel, FaultSite};
use crate::describe::server::ServerStatus;
use crate::draw::label::{NameColumnWidths, ORDINARY_NAME};
use crate::draw::text::{Pen, digits, longest, width};
use crate::draw::theme::{Theme, glyph};
use crate::draw::{label, pane};
use crate::state::view::PaneInput;

/// Maximum width of a name on a card.
const LONG_NAME: u16 = 14;
/// Height from which a card has a margin inside its frame.
pub(super) const MARGIN_FROM: u16 = 6;
/// Width of the marker, and of the two corners of a frame.
const MARKER_AND_CORNERS: u16 = 3;

/// Returns the width of a card's first row without the name. A card without a frame has its symbol and
/// a space in place of the corners.
fn beside_name(input: &PaneInput<'_>) -> u16 {
    let terms = input.snapshot.nodes.iter().map(|node| node.term.number());
    MARKER_AND_CORNERS + width(" t") + digits(terms.max().unwrap_or(0))
}

/// Returns the sizes that a card needs for the names, if it is at least as large as `least`. The first
/// one shows most.
pub(super) fn sizes(input: &PaneInput<'_>, least: Size) -> Vec<Size> {
    let beside = beside_name(input);
    let ordinary = NameColumnWidths::of(input, ORDINARY_NAME);
    let mut widths = vec![
        NameColumnWidths::of(input, LONG_NAME).width() + beside,
        ordinary.width() + beside,
        ordinary.name + beside,
    ];
    // In a frame, the term can make way for a name.
    if least.height > 1 && !input.story.names().is_empty() {
        widths.push(ordinary.name + MARKER_AND_CORNERS);
    }

    let size = |width: u16| Size::new(width.max(least.width), least.height);
    let mut sizes: Vec<Size> = widths.into_iter().map(size).collect();
    sizes.dedup();
    sizes
}

/// Returns the room for the name on a card, and true if the term fits beside it. All cards get the same.
fn name_column(input: &PaneInput<'_>, card: Rect) -> (NameColumnWidths, bool) {
    let whole = NameColumnWidths::of(input, LONG_NAME);
    let beside_term = card.width.saturating_sub(beside_name(input));
    if card.height == 1 || whole.name.min(ORDINARY_NAME) <= beside_term {
        return (whole.within(beside_term), true);
    }
    (whole.within(card.width - MARKER_AND_CORNERS), false)
}

pub(super) fn draw(
    input: &PaneInput<'_>,
    node: &NodeView,
    fault: Option<&FaultLabel>,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let texts = input.face(node);
    let is_selected = input.view.selected(input.snapshot) == Some(node.id);
    let marker = if is_selected { glyph::HERE } else { ' ' };
    let symbol = label::symbol(texts.status);
    let (column, has_room_for_term) = name_column(input, area);
    let number = column.number_of(node.id);
    let name = column.name_of(node.id, input.story.names());
    let is_leader = texts.status == ServerStatus::Leader;
    let role = if is_leader {
        theme.term_tinted(node.term).add_modifier(Modifier::BOLD)
    } else {
        label::style(texts.status, node.term, theme)
    };
    let (name_style, term_style) = match texts.status {
        ServerStatus::Down => (theme.faint, theme.faint),
        _ => (theme.strong, theme.term(node.term)),
    };
    if area.height == 1 {
        let mut pen = Pen::new(buffer, area, 0);
        pen.put(marker, theme.accent)
            .write(&number, theme.faint)
            .write(&name, name_style)
            .put(' ', Style::new())
            .put(symbol, role);
        let end = vote_in_line(input, node, pen.left()).or(texts.term.map(|term| format!(" t{term}")));
        pen.write(&end.unwrap_or_default(), term_style);
        return;
    }

    let edge = if texts.status.is_active() {
        term_style
    } else {
        theme.faint
    };
    let border = if is_leader { pane::HEAVY } else { pane::ROUND };
    pane::outline(border, edge, area, buffer);
    let edges = Rect {
        x: area.x + 1,
        width: area.width - 2,
        ..area
    };
    let mut pen = Pen::new(buffer, edges, 0);
    pen.put(marker, theme.accent)
        .write(&number, theme.faint)
        .write(&name, name_style)
        .put(' ', edge);
    let mut timer = edges;
    if let Some(term) = texts.term.as_ref().filter(|_| !has_room_for_term) {
        let term = format!(" t{term}");
        timer.width = edges.width.saturating_sub(width(&term));
        Pen::new(buffer, edges, area.height - 1)
            .skip(timer.width)
            .write(&term, term_style);
    } else if let Some(term) = &texts.term {
        let forms = [
            format!(" term {term} "),
            format!(" t{term} "),
            format!("t{term} "),
            format!("t{term}"),
        ];
        // Cards with short names must not look different from the others.
        let after_column = edges.width.saturating_sub(column.width() + 2);
        let has_names = !input.story.names().is_empty();
        let term = longest(&forms, if has_names { after_column } else { pen.left() });
        pen.align_right(width(&term)).write(&term, term_style);
    }
    if let Some(left) = texts.time_left {
        let style = if left < 200 { theme.warn } else { term_style };
        Pen::new(buffer, timer, area.height - 1).bar(left, timer.width, style);
    }

    draw_inside(node, &texts, fault, role, theme, pane::inner(area), buffer);
}

/// Returns the vote of a server for a card of one line. It takes the place of the term while its candidate
/// campaigns.
fn vote_in_line(input: &PaneInput<'_>, node: &NodeView, room: u16) -> Option<String> {
    let vote = input.shown_vote(node)?;
    input
        .snapshot
        .node(vote)
        .filter(|candidate| campaigns(candidate))?;

    let forms = [
        format!("→{}", input.story.names().of(vote)),
        format!("→{}", vote.number()),
    ];
    forms.into_iter().find(|form| width(form) <= room)
}

/// Draws the role, and the details or a fault. `role` is the style of the role.
fn draw_inside(
    node: &NodeView,
    texts: &ServerCardTexts,
    fault: Option<&FaultLabel>,
    role: Style,
    theme: &Theme,
    inner: Rect,
    buffer: &mut Buffer,
) {
    let plain = match texts.status {
        ServerStatus::Leader => theme.term_tinted(node.term),
        ServerStatus::Down => theme.faint,
        _ => Style::new(),
    };
    if texts.status == ServerStatus::Leader {
        buffer.set_style(inner, plain);
    }
    let margin = u16::from(inner.height + 2 >= MARGIN_FROM);
    let inner = inner.inner(Margin::new(margin, margin));
    let mut pen = Pen::new(buffer, inner, 0);
    // On the smallest card, a word such as `leaving` needs the space before the symbol.
    let is_tight = texts.is_changing && texts.words.iter().all(|word| width(word) + 3 > inner.width);
    pen.skip((!is_tight).into())
        .put(label::symbol(texts.status), role)
        .skip(1);
    if inner.height > 1 {
        pen.write(&longest(&texts.words, pen.left()), role);
        pen = Pen::new(buffer, inner, 1);
        pen.skip(1);
    }
    let details = longest(&texts.details, pen.left());
    if let Some(fault) = fault.filter(|_| texts.status != ServerStatus::Down) {
        let shortest = fault.words.last().map_or(0, |word| width(word));
        let fit_together = width(&details) + 1 + shortest <= pen.left();

        // The values give way to a fault, unless all servers have it. The header says enough about that.
        if !details.is_empty() && (fit_together || fault.site == FaultSite::AllDisks) {
            pen.write(&details, plain).skip(1);
        }
        if shortest <= pen.left() {
            let words = longest(&fault.words, pen.left());
            pen.write(&words, theme.bad);
        }
        return;
    }

    let word = texts.words.iter().find(|word| width(word) <= pen.left());
    let word_matters = details.is_empty() || texts.is_changing || texts.status == ServerStatus::Frozen;
    match word.filter(|_| word_matters && inner.height == 1) {
        Some(word) => pen.write(word, role),
        None => pen.write(&details, plain),
    };
}
