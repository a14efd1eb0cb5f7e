//! Screen layout: which panes are visible, and where.
//!
//! The logs get their rows first, because they alone show every server. The cluster and the story
//! share the rest. Below 40×12 nothing is drawn.
//!
//! Room follows the subject. Typed logs get at least half of the screen, and a large screen gets larger
//! logs. Their size depends on the screen, and not on the notes or the time, so that they stay still. An
//! empty story leaves its room to the cluster, until the user begins.

use ratatui::layout::{Rect, Size};

use super::logs::table;
use super::{cluster, notes};
use crate::state::view::{Pane, Scene, Tab};

/// The smallest usable screen.
pub const SMALLEST: Size = Size::new(40, 12);

/// The smallest screen with an inspector.
const INSPECTOR_FROM: Size = Size::new(100, 28);
/// Height from which the cluster and the story are placed above the logs.
const STACKED_FROM: u16 = 20;
/// Width from which two panes fit next to each other.
const BESIDE_FROM: u16 = 72;
/// Height from which the notes are visible.
const NOTES_FROM: u16 = 15;
/// Height from which a violation and the notes have their full height at the same time.
const BOTH_FROM: u16 = 22;
/// Height that the logs leave to the cluster and the story if they can.
const TOP_ROWS: u16 = 7;
/// Height that larger logs leave to the rest of the screen, if they are not the subject.
const BESIDE_LARGE_LOGS: u16 = 31;
/// The same if they are the subject: for gaps between their rows, and for higher cells.
const BESIDE_TYPED_LOGS: u16 = 13;
const BESIDE_LARGE_TYPED_LOGS: u16 = 16;
/// The largest pitch of logs that are not the subject.
const USUAL_PITCH: u16 = 3;
/// Height from which the row of the headline is kept free below a note, and the same above typed logs.
const STILL_FROM: u16 = 34;
const TYPED_STILL_FROM: u16 = 28;
/// Height of islands with two rows of large cards.
const PRESENTED_ROWS: u16 = 11;
/// Minimum height of the story.
const STORY_ROWS: u16 = 3;
/// Width of a story with the short form of each line.
const SHORT_STORY: u16 = 38;
/// Maximum width of the story.
const STORY_COLUMNS: u16 = 80;
/// Maximum height of a server's pane.
const SERVER_ROWS: u16 = 16;

/// The areas of the screen. Panes without an area are not drawn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Layout {
    /// The header: time, leaders and settings.
    pub header: Rect,
    /// The banner with a violated property.
    pub banner: Option<Rect>,
    /// The goals of the task.
    pub(crate) task: Option<Rect>,
    /// The notes strip.
    pub notes: Option<Rect>,
    /// The headline. A note takes its place, unless the user goes from event to event.
    pub caption: Option<Rect>,
    /// The picture of the cluster.
    pub cluster: Option<Rect>,
    /// The story.
    pub story: Option<Rect>,
    /// The logs.
    pub logs: Option<Rect>,
    /// The inspector.
    pub inspector: Option<Rect>,
    /// The timeline.
    pub timeline: Rect,
    /// The key bar.
    pub keys: Rect,
    /// True in a presentation. It has no story, and its panes have no frames.
    pub is_large: bool,
}

impl Layout {
    /// Returns the layout for a scene, or `None` if the screen is too small.
    pub fn of(area: Rect, scene: &Scene<'_>) -> Option<Self> {
        if area.width < SMALLEST.width || area.height < SMALLEST.height {
            return None;
        }
        let mut rest = area;
        let header = take_top(&mut rest, 1);
        let keys = take_bottom(&mut rest, 1);
        let timeline = take_bottom(&mut rest, 1);
        let notes = &scene.view.notes;
        let has_notes = !notes.hidden && !notes.steps.is_empty() && area.height >= NOTES_FROM;
        let has_banner = scene.view.violation.is_some();
        let is_large = scene.view.presents && scene.view.zoom.is_none();
        // On a low screen, the banner and the notes have one row each.
        let is_crowded = has_banner && has_notes && area.height < BOTH_FROM;
        let banner_rows = if is_crowded {
            1
        } else {
            super::banner::rows(scene, area.width)
        };
        let banner = has_banner.then(|| take_top(&mut rest, banner_rows));
        let rows = if is_crowded { 1 } else { notes::rows(scene, area) };
        let notes = has_notes.then(|| take_top(&mut rest, rows));
        let has_caption = (!has_notes || scene.is_stepping()) && !has_banner && area.height >= STACKED_FROM;
        let caption = has_caption.then(|| take_top(&mut rest, 1));
        // Otherwise the picture would move by a row at the first step.
        let still_from = if scene.is_about_logs() {
            TYPED_STILL_FROM
        } else {
            STILL_FROM
        };
        if caption.is_none() && !has_banner && !is_large && area.height >= still_from {
            take_top(&mut rest, 1);
        }
        let mut layout = Self {
            header,
            banner,
            task: None,
            notes,
            caption,
            cluster: None,
            story: None,
            logs: None,
            inspector: None,
            timeline,
            keys,
            is_large,
        };
        match scene.view.zoom {
            Some(Pane::Cluster) if cluster::fits(scene, rest) => layout.cluster = Some(rest),
            Some(Pane::Story) => layout.story = Some(rest),
            Some(Pane::Logs | Pane::Cluster) => layout.logs = Some(rest),
            Some(Pane::Inspector) => layout.inspector = Some(rest),
            None if is_large => layout.place_presented(scene, area, rest),
            None if area.height < STACKED_FROM && area.width >= BESIDE_FROM => {
                let columns = (area.width * 2 / 5).min(STORY_COLUMNS);
                layout.story = needs_story(scene).then(|| take_left(&mut rest, columns));
                layout.logs = Some(rest);
            }
            None => layout.place_stacked(scene, area, rest),
        }
        Some(layout)
    }

    /// The layout for a projector: the cluster above the logs, which have room between their rows if possible.
    fn place_presented(&mut self, scene: &Scene<'_>, screen: Rect, mut rest: Rect) {
        let has_gaps = table::rows_at(scene, 2) + PRESENTED_ROWS <= rest.height;
        let pitch = pitch(scene, screen).max(1 + u16::from(has_gaps));
        // The notes of a presentation can be high, and the cards must still fit.
        let leaves_cards = |pitch: &u16| table::rows_at(scene, *pitch) + PRESENTED_ROWS <= rest.height;
        let logs = table::rows_at(scene, (2..=pitch).rfind(leaves_cards).unwrap_or(1));

        let above = Rect {
            height: rest.height.saturating_sub(logs),
            ..rest
        };
        if !scene.view.shows_fields && cluster::fits(scene, above) {
            self.cluster = Some(take_top(&mut rest, above.height));
        }
        self.logs = Some(rest);
    }

    /// The usual layout: the cluster and the story above the logs.
    fn place_stacked(&mut self, scene: &Scene<'_>, screen: Rect, mut rest: Rect) {
        let logs = rows_of_logs(scene, screen, rest);
        let has_inspector = screen.width >= INSPECTOR_FROM.width && screen.height >= INSPECTOR_FROM.height;
        // The tabs with tables need the whole width.
        let rows = if screen.height < 40 { 6 } else { 8 };
        if has_inspector && scene.view.tab != Tab::Node && rest.height >= rows + logs + TOP_ROWS {
            self.inspector = Some(take_bottom(&mut rest, rows));
        }
        if rest.height < logs + STORY_ROWS {
            self.logs = Some(rest);
            return;
        }
        self.logs = Some(take_bottom(&mut rest, logs));

        let has_server = has_inspector && scene.view.tab == Tab::Node && scene.inspected().is_some();
        if !needs_story(scene) && !has_server {
            if cluster::fits(scene, rest) {
                self.cluster = Some(rest);
            } else {
                self.logs = self.logs.map(|logs| logs.union(rest));
            }
            return;
        }

        let columns = (rest.width * 11 / 20)
            .min(rest.width.saturating_sub(SHORT_STORY))
            .max(rest.width.saturating_sub(STORY_COLUMNS));
        if rest.width >= BESIDE_FROM
            && cluster::fits(
                scene,
                Rect {
                    width: columns,
                    ..rest
                },
            )
        {
            self.cluster = Some(take_left(&mut rest, columns));
        }
        if !needs_story(scene) {
            self.inspector = Some(rest);
            return;
        }

        if let Some(assignment) = &scene.view.assignment {
            self.task = super::task::pane_rows(assignment, rest).map(|rows| take_top(&mut rest, rows));
        }
        let rows = (rest.height / 2).min(SERVER_ROWS);
        if has_server && rows >= 6 {
            self.inspector = Some(take_bottom(&mut rest, rows));
        }
        self.story = Some(rest);
    }
}

/// False if the story would be an empty frame. Its column also has the welcome, a task and a filter.
fn needs_story(scene: &Scene<'_>) -> bool {
    let view = scene.view;
    !scene.is_untouched() || view.welcomes || view.assignment.is_some() || scene.story.filter().is_some()
}

/// Returns the number of rows from one log to the next. A partition does not change it.
fn pitch(scene: &Scene<'_>, screen: Rect) -> u16 {
    let beside = |pitch: u16| match pitch {
        2 if scene.is_about_logs() => BESIDE_TYPED_LOGS,
        _ if scene.is_about_logs() => BESIDE_LARGE_TYPED_LOGS,
        _ => BESIDE_LARGE_LOGS,
    };
    let fits = |pitch: &u16| table::rows_of_one_group(scene, *pitch) + 2 + beside(*pitch) <= screen.height;

    let most = if scene.is_about_logs() {
        table::PITCH_MAX
    } else {
        USUAL_PITCH
    };
    (2..=most).rfind(fits).unwrap_or(1)
}

/// Returns the height of the logs below the cluster, with their frame.
fn rows_of_logs(scene: &Scene<'_>, screen: Rect, rest: Rect) -> u16 {
    let most = (rest.width.saturating_sub(2) / table::BLOCK_MIN).max(1);
    let spread = (2..=pitch(scene, screen)).rev();
    let spread = spread.map(|pitch| table::rows_at(scene, pitch));
    let tight = (1..=most).map(|blocks| table::rows(scene, blocks));
    let rows = spread
        .chain(tight)
        .find(|rows| rows + 2 + TOP_ROWS <= rest.height)
        .unwrap_or_else(|| table::rows(scene, most));

    // Half of the rows between the header and the timeline.
    let half = (screen.height - 3).div_ceil(2);
    let least = if scene.is_about_logs() { half } else { 0 };
    (rows + 2).max(least.min(rest.height.saturating_sub(TOP_ROWS)))
}

pub(super) fn take_top(rest: &mut Rect, rows: u16) -> Rect {
    let rows = rows.min(rest.height);
    let taken = Rect {
        height: rows,
        ..*rest
    };
    rest.y += rows;
    rest.height -= rows;
    taken
}

pub(super) fn take_bottom(rest: &mut Rect, rows: u16) -> Rect {
    let rows = rows.min(rest.height);
    rest.height -= rows;
    Rect {
        y: rest.bottom(),
        height: rows,
        ..*rest
    }
}

pub(super) fn take_left(rest: &mut Rect, columns: u16) -> Rect {
    let columns = columns.min(rest.width);
    let taken = Rect {
        width: columns,
        ..*rest
    };
    rest.x += columns;
    rest.width -= columns;
    taken
}
