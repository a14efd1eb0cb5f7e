//! The branches tab: a tree in which each branch is below the one that it started from.

use raft_simulator::playground::BranchId;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::super::text::{Pen, wrap};
use crate::cluster::position::BranchRow;
use crate::draw::theme::{Theme, glyph};
use crate::state::frame::FrameInput;

/// Draws the tree of branches, scrolled so that the current branch is visible.
pub fn draw(input: &FrameInput<'_>, theme: &Theme, inner: Rect, buffer: &mut Buffer) {
    let history_position = input.history_position;
    if history_position.branches.is_empty() {
        draw_single_branch_hint(theme, inner, buffer);
        return;
    }

    let tree = flatten_branch_tree(&history_position.branches);
    let current_index = tree
        .iter()
        .position(|(_, branch)| branch.id == history_position.branch)
        .unwrap_or(0);
    let first_visible = current_index.saturating_sub(usize::from(inner.height.saturating_sub(1)));

    for (row, &(depth, branch)) in (0..inner.height).zip(&tree[first_visible..]) {
        let is_current = branch.id == history_position.branch;
        draw_branch(
            branch,
            depth,
            is_current,
            theme,
            &mut Pen::new(buffer, inner, row),
        );
    }
}

/// Draws the hint that explains how to begin a second branch.
fn draw_single_branch_hint(theme: &Theme, inner: Rect, buffer: &mut Buffer) {
    let hint = "There is one branch. Go back (\u{2191}, < or u) and do something else to begin another one.";
    let lines = wrap(&theme.spelled(hint), inner.width.saturating_sub(2));
    for (row, line) in (0..inner.height).zip(lines) {
        Pen::new(buffer, inner, row)
            .skip(1)
            .prose(&line, theme.base, theme);
    }
}

/// Draws one row of the tree, indented by `depth`.
fn draw_branch(branch: &BranchRow, depth: usize, is_current: bool, theme: &Theme, pen: &mut Pen<'_>) {
    let marker = if is_current { glyph::HERE } else { ' ' };
    let id_style = if is_current { theme.strong } else { theme.base };
    let indent = if depth > 0 {
        format!("{}└ ", "  ".repeat(depth - 1))
    } else {
        String::new()
    };
    let command_hint = if is_current {
        String::new()
    } else {
        format!("   :branch {0} · :compare {0}", branch.id)
    };

    pen.put(marker, theme.accent)
        .write(&indent, theme.faint)
        .write(&branch.id.to_string(), id_style)
        .write(&format!("  {}", branch.words()), theme.base)
        .write(&command_hint, theme.faint);
}

/// Returns all branches in depth-first order, each with its depth in the tree.
fn flatten_branch_tree(branches: &[BranchRow]) -> Vec<(usize, &BranchRow)> {
    let mut rows = Vec::new();
    for branch in branches {
        let is_root = find_parent(branch, branches).is_none();
        if is_root {
            append_subtree(branch, 0, branches, &mut rows);
        }
    }
    rows
}

/// Appends `root` and all its descendants to `rows`, each with its depth in the tree.
fn append_subtree<'a>(
    root: &'a BranchRow,
    depth: usize,
    branches: &'a [BranchRow],
    rows: &mut Vec<(usize, &'a BranchRow)>,
) {
    rows.push((depth, root));
    for branch in branches {
        if find_parent(branch, branches) == Some(root.id) {
            append_subtree(branch, depth + 1, branches, rows);
        }
    }
}

/// Returns the branch that `branch` started from, if it is still stored.
fn find_parent(branch: &BranchRow, branches: &[BranchRow]) -> Option<BranchId> {
    let (parent_id, _) = branch.from?;
    let is_stored = branches
        .iter()
        .any(|other| other.id == parent_id && other.id != branch.id);
    is_stored.then_some(parent_id)
}
