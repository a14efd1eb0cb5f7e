//! The comparison of two branches: the picture of each one, and the outcomes in which they differ.

use raft_simulator::__private::ServerNames;
use raft_simulator::playground::{ClusterView, NodeView};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Modifier;

use super::cluster::{self, ServerLayout};
use super::layout::{take_left, take_top};
use super::logs::table::{self, LogTableLayout};
use super::story::{LifelineColumns, StoryPaneItem, draw_item};
use super::text::Pen;
use super::{label, logs, pane, status};
use crate::cluster::compare::{ComparedBranch, Comparison};
use crate::cluster::position::PRESENT;
use crate::describe::server::ServerStatus;
use crate::describe::verdict::HiddenFactRemark;
use crate::draw::theme::{Theme, glyph};
use crate::state::view::{Pace, PaneInput, View};

/// Width of the gap between the branches.
const GUTTER: u16 = 3;
/// Minimum height of the stories.
const STORY_ROWS: u16 = 4;
/// Width of a branch from which its Story has lifelines.
const LIFELINES_FROM: u16 = 46;
/// Maximum height of the cards.
const CARD_ROWS: u16 = 13;

pub fn draw(
    input: &PaneInput<'_>,
    comparison: &Comparison,
    compared: &[ComparedBranch; 2],
    theme: &Theme,
    screen: Rect,
    buffer: &mut Buffer,
) {
    let area = Rect {
        height: screen.height.saturating_sub(1),
        ..screen
    };
    let name = match comparison.parted_at() {
        Some(at) => format!("Comparison · equal until {at} s · {} differs", glyph::CONFLICT),
        None => "Comparison · no difference so far".to_owned(),
    };
    let mut rest = pane::draw_box(&name, "Esc closes", theme, area, buffer);

    let views = compared.each_ref().map(|side| View {
        // Neither Story has a cursor.
        pace: Pace::Running,
        host: input.view.host,
        requests: side.requests.clone(),
        ..View::default()
    });
    let scenes = [0, 1].map(|side| PaneInput {
        snapshot: &comparison.sides[side].snapshot,
        story: &compared[side].story,
        journey: &PRESENT,
        view: &views[side],
        clients: None,
        disk: None,
    });

    // The logs get their rows first. The last row of a table counts copies, which is left out.
    let most = |rows: &dyn Fn(&PaneInput<'_>) -> u16| scenes.iter().map(rows).max().unwrap_or(0);
    let client_rows = most(&|input| {
        if input.view.requests.is_empty() {
            0
        } else {
            status::ROWS
        }
    });
    let room = rest.height.saturating_sub(1 + client_rows + STORY_ROWS);
    let log_rows = most(&|input| table::rows(input, 1) - 1).min(room);

    let names = label::cut(input.story.names(), label::ORDINARY_NAME);
    titles(
        comparison,
        &names,
        theme,
        &BranchColumns::of(take_top(&mut rest, 1)),
        buffer,
    );
    draw_cards(
        &scenes,
        (room - log_rows).min(CARD_ROWS),
        &mut rest,
        theme,
        buffer,
    );
    draw_logs(
        &scenes,
        &BranchColumns::of(take_top(&mut rest, log_rows)),
        theme,
        buffer,
    );

    let clients = BranchColumns::of(take_top(&mut rest, client_rows));
    for (input, area) in scenes.iter().zip(clients.sides) {
        status::draw_requests(input, theme, area, buffer);
    }
    clients.divide(theme, buffer);
    stories(
        &scenes,
        comparison,
        compared,
        theme,
        &BranchColumns::of(rest),
        buffer,
    );
}

/// Draws the cards of both branches in rows that it takes from `rest`, if they fit.
fn draw_cards(scenes: &[PaneInput<'_>; 2], height: u16, rest: &mut Rect, theme: &Theme, buffer: &mut Buffer) {
    let columns = BranchColumns::of(Rect { height, ..*rest });
    let layouts = [0, 1]
        .map(|side| ServerLayout::of(&scenes[side], columns.sides[side]).filter(ServerLayout::has_frames));
    let [Some(one), Some(other)] = layouts else {
        return;
    };

    take_top(rest, height);
    for (input, layout) in scenes.iter().zip([one, other]) {
        cluster::draw_seating(input, &layout, &[], theme, buffer);
    }
    columns.divide(theme, buffer);
}

fn draw_logs(scenes: &[PaneInput<'_>; 2], columns: &BranchColumns, theme: &Theme, buffer: &mut Buffer) {
    let tables = [0, 1].map(|side| LogTableLayout::of(&scenes[side], columns.sides[side], false));
    for (input, table) in scenes.iter().zip(&tables) {
        logs::draw(input, table, theme, buffer);
    }

    // The mark is in the row that the server has on the left.
    let [own, other] = scenes.each_ref().map(|input| input.snapshot);
    let state = |node: &NodeView, cluster: &ClusterView| {
        (
            ServerStatus::of(node, cluster),
            node.term,
            node.commit,
            node.log.last_position(),
        )
    };
    for row in 0..columns.gutter.height {
        let mut lanes = tables[0]
            .lanes
            .iter()
            .filter(|lane| lane.area.y == columns.gutter.y + row);
        let differs = lanes.any(|lane| {
            other.node(lane.node.id).map(|node| state(node, other)) != Some(state(lane.node, own))
        });
        columns.mark(differs, theme, row, buffer);
    }
}

/// The columns of the two branches, and the gap between them.
struct BranchColumns {
    sides: [Rect; 2],
    gutter: Rect,
}

impl BranchColumns {
    fn of(inner: Rect) -> Self {
        let column = inner.width.saturating_sub(GUTTER) / 2;
        let at = |x: u16, width: u16| Rect { x, width, ..inner };
        Self {
            sides: [
                at(inner.x, column),
                at(
                    inner.x + column + GUTTER,
                    inner.width.saturating_sub(column + GUTTER),
                ),
            ],
            gutter: at(inner.x + column, GUTTER.min(inner.width.saturating_sub(column))),
        }
    }

    fn divide(&self, theme: &Theme, buffer: &mut Buffer) {
        for row in 0..self.gutter.height {
            self.mark(false, theme, row, buffer);
        }
    }

    fn mark(&self, differs: bool, theme: &Theme, row: u16, buffer: &mut Buffer) {
        let (sign, style) = if differs {
            (glyph::CONFLICT, theme.warn)
        } else {
            ('│', theme.faint)
        };
        Pen::new(buffer, self.gutter, row).skip(1).put(sign, style);
    }
}

fn titles(
    comparison: &Comparison,
    names: &ServerNames,
    theme: &Theme,
    columns: &BranchColumns,
    buffer: &mut Buffer,
) {
    for (side, area) in comparison.sides.iter().zip(columns.sides) {
        let leaders = side.snapshot.leaders();
        let leads: Vec<String> = leaders
            .iter()
            .map(|leader| {
                let name = names.of(leader.id);
                let title = format!("{} {name} t{}", glyph::LEADER, leader.term);
                match HiddenFactRemark::of_leader(leader, &side.snapshot, name) {
                    Some(verdict) => format!("{title} {}", verdict.brief()),
                    None => title,
                }
            })
            .collect();
        let leads = if leads.is_empty() {
            "no leader".to_owned()
        } else {
            leads.join(" ")
        };
        Pen::new(buffer, area, 0)
            .write(
                &side.branch.to_string(),
                theme.accent.add_modifier(Modifier::BOLD),
            )
            .write(&format!("  {} s  {leads}", side.snapshot.now), theme.strong);
    }
    columns.mark(false, theme, 0, buffer);
}

fn stories(
    scenes: &[PaneInput<'_>; 2],
    comparison: &Comparison,
    compared: &[ComparedBranch; 2],
    theme: &Theme,
    columns: &BranchColumns,
    buffer: &mut Buffer,
) {
    for (side, input) in scenes.iter().enumerate() {
        let mut area = columns.sides[side];
        let marks = take_left(&mut area, 1);
        let lifelines =
            LifelineColumns::of(input.snapshot, area).filter(|_| columns.sides[0].width >= LIFELINES_FROM);
        let mut title = Pen::new(buffer, area, 0);
        if let Some(lifelines) = &lifelines {
            lifelines.draw_numbers(theme, &mut title);
        }
        title.skip(1).write("Story", theme.faint);

        let room = usize::from(area.height.saturating_sub(1));
        for (y, row) in (1..).zip(compared[side].shown(comparison.parted_at(), room)) {
            if !compared[side].shares(row, &compared[1 - side]) {
                Pen::new(buffer, marks, y).put(glyph::CONFLICT, theme.warn);
            }
            draw_item(
                input,
                &StoryPaneItem::Row(row),
                lifelines.as_ref(),
                theme,
                &mut Pen::new(buffer, area, y),
            );
        }
    }
    columns.divide(theme, buffer);
}
