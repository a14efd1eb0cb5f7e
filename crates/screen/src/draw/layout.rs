//! Screen layout: which panes are visible, and where.
//!
//! The logs get their rows first, because only they show every server. The cluster and the story
//! share the rest. Below 40×12 nothing is drawn.
//!
//! The subject of the picture gets the most room. Logs that the user has typed get at least half of
//! the screen, and a large screen gets larger logs. Their size depends on the screen, and not on
//! the notes or the time, so that they stay still. An empty story leaves its room to the cluster
//! until the user acts.
//!
//! The *pitch* of the logs is the number of rows from one server's log to the next.

mod explained;

use raft_play_files::teaching::slides::ClusterVisibility;
use raft_simulator::playground::StateComparisonSide;
use ratatui::layout::{Rect, Size};

use super::logs::table;
use super::slide::SlideLayout;
use super::{banner, cluster, notes, state, task, why};
use crate::state::frame::FrameInput;
use crate::state::overlay::Mode;
use crate::state::slide::ShownSlide;
use crate::state::view::{Overlay, Pane, Tab, View};

/// The smallest usable screen.
pub const SMALLEST: Size = Size::new(40, 12);

const MIN_SCREEN_FOR_INSPECTOR: Size = Size::new(100, 28);
/// Minimum screen height for the cluster and the story above the logs.
const MIN_HEIGHT_FOR_STACKING: u16 = 20;
const MIN_WIDTH_FOR_TWO_PANES: u16 = 72;
const MIN_HEIGHT_FOR_NOTES: u16 = 15;
/// Minimum screen height for both a banner and the notes at their full height.
const MIN_HEIGHT_FOR_BANNER_AND_NOTES: u16 = 22;
/// Minimum screen height for keeping the headline's row free below a note.
const MIN_HEIGHT_FOR_RESERVED_HEADLINE: u16 = 34;
/// Replaces `MIN_HEIGHT_FOR_RESERVED_HEADLINE` if the logs are the subject.
const MIN_HEIGHT_FOR_RESERVED_HEADLINE_ABOVE_LOGS: u16 = 28;
/// Minimum screen height for a taller inspector below the logs.
const MIN_HEIGHT_FOR_TALL_INSPECTOR: u16 = 40;

/// Rows that the logs leave to the cluster and the story if they can.
const ROWS_ABOVE_LOGS: u16 = 7;
/// Rows that logs with a pitch above 1 leave to the rest of the screen, if they aren't the subject.
const ROWS_BESIDE_LARGE_LOGS: u16 = 31;
/// Rows that logs leave to the rest of the screen if they are the subject, with a pitch of 2.
const ROWS_BESIDE_SPACED_SUBJECT_LOGS: u16 = 13;
/// Rows that logs leave to the rest of the screen if they are the subject, with a larger pitch.
const ROWS_BESIDE_LARGE_SUBJECT_LOGS: u16 = 16;
/// The largest pitch of logs that aren't the subject.
const USUAL_MAX_PITCH: u16 = 3;

/// Height of partition groups with two rows of large cards.
const LARGE_CARDS_ROWS: u16 = 11;
/// Height of partition groups with two rows of small cards.
const SMALL_CARDS_ROWS: u16 = 8;
/// Height of the fields of a leader, with their heading and their frame. They replace the logs.
const FIELDS_ROWS: u16 = 8;
const MIN_STORY_ROWS: u16 = 3;
/// Width of a story with the short form of each line.
const SHORT_STORY_WIDTH: u16 = 38;
const MAX_STORY_WIDTH: u16 = 80;
/// Height of the inspector's server pane below the story.
const MIN_SERVER_PANE_ROWS: u16 = 6;
const MAX_SERVER_PANE_ROWS: u16 = 16;
/// Height of the server pane above the state of a custom state machine, if both fill the screen.
const ZOOMED_SERVER_PANE_ROWS: u16 = 11;
/// Minimum height of a custom state machine's pane: its frame and two values.
const MIN_STATE_ROWS: u16 = 4;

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
    /// The open explanation. It takes the place of the story.
    pub(crate) why: Option<why::ExplanationPosition>,
    /// The logs.
    pub logs: Option<Rect>,
    /// The state of a custom state machine.
    pub(crate) state: Option<Rect>,
    /// The inspector.
    pub inspector: Option<Rect>,
    /// The timeline.
    pub timeline: Rect,
    /// The key bar.
    pub keys: Rect,
    /// True in a presentation. It has no story, and its panes have no frames.
    pub is_large: bool,
    /// True on a slide that the user has not touched. It has no header, no timeline and no key bar.
    pub(crate) is_bare: bool,
}

/// Returns the layout of the frame's slide, or `None` if it has no slide.
pub(crate) fn lay_out_slide(frame: &FrameInput<'_>, screen: Rect) -> Option<SlideLayout> {
    let slide = frame.slide?;
    let visibility = effective_cluster_visibility(slide, frame.view);
    Some(SlideLayout::new(slide, visibility, screen))
}

/// Returns whether a slide shows the cluster. Every slide shows it while the user works with it.
pub(crate) fn effective_cluster_visibility(slide: &ShownSlide, view: &View) -> ClusterVisibility {
    let overlay_needs_cluster = !matches!(
        view.overlay,
        None | Some(Overlay::Palette(_) | Overlay::Help(_) | Overlay::Open(_) | Overlay::Save(_))
    );
    if slide.is_touched || overlay_needs_cluster {
        ClusterVisibility::Shown
    } else {
        slide.visibility
    }
}

impl Layout {
    /// Returns the layout for a frame, or `None` if the screen is too small.
    pub(crate) fn from_frame(screen: Rect, frame: &FrameInput<'_>) -> Option<Self> {
        Self::from_slide_layout(screen, frame, lay_out_slide(frame, screen).as_ref())
    }

    /// Like [`from_frame`](Self::from_frame), for a caller that has already laid out the slide.
    pub(super) fn from_slide_layout(
        screen: Rect,
        frame: &FrameInput<'_>,
        slide_layout: Option<&SlideLayout>,
    ) -> Option<Self> {
        match (frame.slide, slide_layout) {
            (Some(slide), Some(slide_layout)) => Self::new_with_slide(screen, frame, slide, slide_layout),
            _ => Self::new_without_slide(screen, frame),
        }
    }

    fn new_without_slide(screen: Rect, frame: &FrameInput<'_>) -> Option<Self> {
        let (empty_layout, body) = Self::new_without_panes(screen, frame)?;

        let mut layout = empty_layout;
        let mut rest = body;
        layout.place_top_strips(frame, screen, &mut rest);

        // An explanation hides the strips. It keeps their height, so that the picture stays still.
        if frame.view.mode() == Mode::Why {
            let strip_rows = rest.y - body.y;
            return Some(empty_layout.with_explanation(frame, screen, body, strip_rows));
        }

        if frame.story.machine_vtable().is_custom_machine() {
            layout.place_state_pane(frame, frame.diverging_machine_states(), screen, &mut rest);
        }
        if !rest.is_empty() {
            layout.place_panes(frame, screen, rest);
        }
        Some(layout)
    }

    /// Places the banner, the notes and the headline, and takes their rows from the top of `rest`.
    fn place_top_strips(&mut self, input: &FrameInput<'_>, screen: Rect, rest: &mut Rect) {
        let notes = &input.view.notes;
        let has_notes = !notes.hidden && !notes.steps.is_empty() && screen.height >= MIN_HEIGHT_FOR_NOTES;
        let has_banner = input.view.violation.is_some();

        // On a low screen, the banner and the notes have one row each.
        let is_crowded = has_banner && has_notes && screen.height < MIN_HEIGHT_FOR_BANNER_AND_NOTES;
        if has_banner {
            let rows = if is_crowded {
                1
            } else {
                banner::measure_height(input, screen.width)
            };
            self.banner = Some(take_top(rest, rows));
        }
        if has_notes {
            let rows = if is_crowded {
                1
            } else {
                notes::measure_height(input, screen)
            };
            self.notes = Some(take_top(rest, rows));
        }

        // A banner replaces the headline. So does a note, unless the user steps through events.
        if has_banner {
            return;
        }
        let is_stepping = input.is_stepping() && input.view.mode() != Mode::Why;
        if (!has_notes || is_stepping) && screen.height >= MIN_HEIGHT_FOR_STACKING {
            self.caption = Some(take_top(rest, 1));
            return;
        }

        // Keep the headline's row free, or the picture would move by a row at the first step.
        let min_height = if input.is_about_logs() {
            MIN_HEIGHT_FOR_RESERVED_HEADLINE_ABOVE_LOGS
        } else {
            MIN_HEIGHT_FOR_RESERVED_HEADLINE
        };
        if !self.is_large && screen.height >= min_height {
            take_top(rest, 1);
        }
    }

    /// Places the panes in the area that a slide leaves to the cluster.
    fn new_with_slide(
        screen: Rect,
        frame: &FrameInput<'_>,
        slide: &ShownSlide,
        slide_layout: &SlideLayout,
    ) -> Option<Self> {
        let (mut layout, _) = Self::new_without_panes(screen, frame)?;
        layout.is_bare = slide_layout.is_text_only() || slide.is_presented_without_controls(frame.view);
        layout.header = slide_layout.header;
        let Some(mut rest) = slide_layout.cluster else {
            return Some(layout);
        };

        // On a low screen, the cards take the timeline's row, even though they move when it returns.
        if layout.is_bare && !slide_layout.is_roomy {
            rest.height += 1;
        }
        if frame.view.mode() == Mode::Why {
            return Some(layout.with_explanation(frame, screen, rest, 1));
        }

        if frame.view.violation.is_some() {
            let rows = if screen.height < MIN_HEIGHT_FOR_BANNER_AND_NOTES {
                1
            } else {
                banner::measure_height(frame, rest.width)
            };
            layout.banner = Some(take_top(&mut rest, rows));
        } else if frame.is_stepping() && screen.height >= MIN_HEIGHT_FOR_STACKING {
            layout.caption = Some(take_top(&mut rest, 1));
        }

        // Beside a text, the logs aren't enlarged, because the client needs separate rows there.
        let is_beside_text = slide_layout.is_text_beside_cluster;
        let hides_story = is_beside_text || slide.hides_story(frame);
        if layout.is_large && !is_beside_text && slide.is_about_logs(frame) {
            layout.place_logs_as_subject(frame, screen, rest);
        } else if hides_story && !layout.is_large && frame.view.zoom.is_none() {
            layout.place_cluster_and_logs(frame, screen, rest);
        } else {
            layout.place_panes(frame, screen, rest);
        }
        Some(layout)
    }

    /// Returns a layout with only the header, the timeline and the key bar, and the area that is
    /// left for panes. Returns `None` if the screen is too small.
    fn new_without_panes(screen: Rect, input: &FrameInput<'_>) -> Option<(Self, Rect)> {
        if screen.width < SMALLEST.width || screen.height < SMALLEST.height {
            return None;
        }

        let mut rest = screen;
        let layout = Self {
            header: take_top(&mut rest, 1),
            keys: take_bottom(&mut rest, 1),
            timeline: take_bottom(&mut rest, 1),
            banner: None,
            task: None,
            notes: None,
            caption: None,
            cluster: None,
            story: None,
            why: None,
            logs: None,
            state: None,
            inspector: None,
            is_large: input.view.presents && input.view.zoom.is_none(),
            is_bare: false,
        };
        Some((layout, rest))
    }

    /// Places the pane with a custom state machine's state, and takes its rows from `rest`.
    ///
    /// The pane is normally below the logs, from which the state follows. Its height depends only
    /// on the screen, so that the picture stays still. After a mistake of the state machine, the
    /// two `compared_states` are the subject, so the pane goes on top and gets more rows.
    fn place_state_pane(
        &mut self,
        input: &FrameInput<'_>,
        compared_states: Option<&[StateComparisonSide; 2]>,
        screen: Rect,
        rest: &mut Rect,
    ) {
        let rows_beside_logs = rest
            .height
            .saturating_sub(choose_logs_height(input, screen, *rest));
        let is_server_tab = input.view.tab == Tab::Node;
        let rows = match (input.view.zoom, compared_states) {
            // A zoomed server pane gives way to compared states, and shares the screen otherwise.
            (Some(Pane::Inspector), Some(_)) if is_server_tab => rest.height,
            (Some(Pane::Inspector), None) if is_server_tab => {
                rest.height - ZOOMED_SERVER_PANE_ROWS.min(rest.height / 2)
            }
            (None, Some(states)) => {
                let max_rows = rows_beside_logs.max(rest.height / 2);
                state::comparison_pane_height(states, rest.width).min(max_rows)
            }
            (None, None) if is_server_tab => {
                let cluster_rows = if self.is_large {
                    LARGE_CARDS_ROWS
                } else {
                    ROWS_ABOVE_LOGS
                };
                let max_rows = rows_beside_logs.saturating_sub(cluster_rows);
                (screen.height / 4 - 1).min(max_rows)
            }
            _ => return,
        };
        if rows < MIN_STATE_ROWS {
            return;
        }

        self.state = Some(if compared_states.is_some() {
            take_top(rest, rows)
        } else {
            take_bottom(rest, rows)
        });
    }

    /// Gives `rest` to the zoomed pane, or else divides it to suit the screen.
    fn place_panes(&mut self, input: &FrameInput<'_>, screen: Rect, mut rest: Rect) {
        let is_low_and_wide =
            screen.height < MIN_HEIGHT_FOR_STACKING && screen.width >= MIN_WIDTH_FOR_TWO_PANES;
        match input.view.zoom {
            Some(Pane::Cluster) if cluster::has_room_for_servers(input, rest) => self.cluster = Some(rest),
            Some(Pane::Story) => self.story = Some(rest),
            Some(Pane::Logs | Pane::Cluster) => self.logs = Some(rest),
            Some(Pane::Inspector) => self.inspector = Some(rest),
            None if self.is_large => self.place_presentation_panes(input, screen, rest),
            None if is_low_and_wide => {
                if needs_story_pane(input) {
                    let story_width = (screen.width * 2 / 5).min(MAX_STORY_WIDTH);
                    self.story = Some(take_left(&mut rest, story_width));
                }
                self.logs = Some(rest);
            }
            None => self.place_stacked_panes(input, screen, rest),
        }
    }

    /// Places the cluster above the logs, without a story. If the cluster doesn't fit, the logs get
    /// all of `area`.
    fn place_cluster_and_logs(&mut self, input: &FrameInput<'_>, screen: Rect, area: Rect) {
        let mut cluster_area = area;
        let logs_area = take_bottom(&mut cluster_area, choose_logs_height(input, screen, area));
        if cluster::has_room_for_servers(input, cluster_area) {
            self.cluster = Some(cluster_area);
            self.logs = Some(logs_area);
        } else {
            self.cluster = None;
            self.logs = Some(area);
        }
    }

    /// Places the panes for a projector: large cards above the logs, whose rows are spread out if
    /// possible.
    fn place_presentation_panes(&mut self, input: &FrameInput<'_>, screen: Rect, area: Rect) {
        // The notes of a presentation can be tall, and the cards must still fit.
        let max_pitch = choose_rows_per_log_lane(input, screen).max(2);
        let log_rows = fit_log_rows_below_cards(input, max_pitch, LARGE_CARDS_ROWS, area);
        self.place_cards_above_logs(input, log_rows, area);
    }

    /// Places the panes for a slide about the logs. They get all rows that small cards can spare.
    fn place_logs_as_subject(&mut self, input: &FrameInput<'_>, screen: Rect, area: Rect) {
        let max_pitch = choose_rows_per_log_lane(input, screen).max(USUAL_MAX_PITCH);
        let log_rows = fit_log_rows_below_cards(input, max_pitch, SMALL_CARDS_ROWS, area);
        self.place_cards_above_logs(input, log_rows, area);
    }

    /// Gives the logs `log_rows` rows, and the cards the others. If the cards don't fit, the logs
    /// get all rows.
    fn place_cards_above_logs(&mut self, input: &FrameInput<'_>, log_rows: u16, mut rest: Rect) {
        let cards_area = Rect {
            height: rest.height.saturating_sub(log_rows),
            ..rest
        };
        if !input.view.shows_fields && cluster::has_room_for_servers(input, cards_area) {
            self.cluster = Some(take_top(&mut rest, cards_area.height));
        }
        self.logs = Some(rest);
    }

    /// Places the panes in the usual way: the cluster and the story side by side, above the logs.
    fn place_stacked_panes(&mut self, input: &FrameInput<'_>, screen: Rect, mut rest: Rect) {
        let log_rows = choose_logs_height(input, screen, rest);
        let has_inspector = screen.width >= MIN_SCREEN_FOR_INSPECTOR.width
            && screen.height >= MIN_SCREEN_FOR_INSPECTOR.height;
        let is_server_tab = input.view.tab == Tab::Node;

        // The inspector's other tabs have tables that need the whole width, so they go at the bottom.
        let inspector_rows = if screen.height < MIN_HEIGHT_FOR_TALL_INSPECTOR {
            6
        } else {
            8
        };
        if has_inspector && !is_server_tab && rest.height >= inspector_rows + log_rows + ROWS_ABOVE_LOGS {
            self.inspector = Some(take_bottom(&mut rest, inspector_rows));
        }

        if rest.height < log_rows + MIN_STORY_ROWS {
            self.logs = Some(rest);
            return;
        }
        let logs_area = take_bottom(&mut rest, log_rows);
        self.logs = Some(logs_area);

        // The remaining rows go to the cluster and its neighbours, or else back to the logs.
        let has_server_pane = has_inspector && is_server_tab && input.explicitly_selected_server().is_some();
        if needs_story_pane(input) || has_server_pane {
            self.place_cluster_on_left(input, &mut rest);
            self.place_story_column(input, has_server_pane, rest);
        } else if cluster::has_room_for_servers(input, rest) {
            self.cluster = Some(rest);
        } else {
            self.logs = Some(logs_area.union(rest));
        }
    }

    /// Takes the cluster's columns from the left of `rest`, if both it and a story fit.
    fn place_cluster_on_left(&mut self, input: &FrameInput<'_>, rest: &mut Rect) {
        // The cluster gets 55 % of the width, unless the story would be too narrow or too wide.
        let width = (rest.width * 11 / 20)
            .min(rest.width.saturating_sub(SHORT_STORY_WIDTH))
            .max(rest.width.saturating_sub(MAX_STORY_WIDTH));
        if rest.width >= MIN_WIDTH_FOR_TWO_PANES
            && cluster::has_room_for_servers(input, Rect { width, ..*rest })
        {
            self.cluster = Some(take_left(rest, width));
        }
    }

    /// Places the task, the story and the server pane below each other. If there is no story, the
    /// server pane gets the whole column.
    fn place_story_column(&mut self, input: &FrameInput<'_>, has_server_pane: bool, mut column: Rect) {
        if !needs_story_pane(input) {
            self.inspector = Some(column);
            return;
        }

        if let Some(assignment) = &input.view.assignment
            && let Some(task_rows) = task::measure_pane_height(assignment, column)
        {
            self.task = Some(take_top(&mut column, task_rows));
        }

        let server_rows = (column.height / 2).min(MAX_SERVER_PANE_ROWS);
        if has_server_pane && server_rows >= MIN_SERVER_PANE_ROWS {
            self.inspector = Some(take_bottom(&mut column, server_rows));
        }
        self.story = Some(column);
    }
}

/// Returns false if the story would be an empty frame. Its column also shows the welcome, a task
/// and a filter.
fn needs_story_pane(input: &FrameInput<'_>) -> bool {
    let view = input.view;
    !input.is_run_untouched() || view.welcomes || view.assignment.is_some() || input.story.filter().is_some()
}

/// Returns the largest pitch of the logs that leaves enough of the screen to the other panes.
/// A partition does not change it.
fn choose_rows_per_log_lane(input: &FrameInput<'_>, screen: Rect) -> u16 {
    let is_subject = input.is_about_logs();
    let max_pitch = if is_subject {
        table::MAX_PITCH
    } else {
        USUAL_MAX_PITCH
    };

    for pitch in (2..=max_pitch).rev() {
        let rows_for_other_panes = if !is_subject {
            ROWS_BESIDE_LARGE_LOGS
        } else if pitch == 2 {
            ROWS_BESIDE_SPACED_SUBJECT_LOGS
        } else {
            ROWS_BESIDE_LARGE_SUBJECT_LOGS
        };
        let framed_log_rows = table::height_without_separators(input, pitch) + 2;
        if framed_log_rows + rows_for_other_panes <= screen.height {
            return pitch;
        }
    }
    1
}

/// Returns the height of frameless logs with the largest pitch that leaves `card_rows` of `area` to
/// the cards. The pitch is 1 if none does.
fn fit_log_rows_below_cards(input: &FrameInput<'_>, max_pitch: u16, card_rows: u16, area: Rect) -> u16 {
    let pitch = (2..=max_pitch)
        .rfind(|pitch| table::height_at_pitch(input, *pitch) + card_rows <= area.height)
        .unwrap_or(1);
    table::height_at_pitch(input, pitch)
}

/// Returns the height of the logs below the cluster, with their frame.
fn choose_logs_height(input: &FrameInput<'_>, screen: Rect, area: Rect) -> u16 {
    // Take the most generous table that leaves room above it: first with spread-out rows, then
    // with more and more blocks of servers side by side.
    let max_blocks = (area.width.saturating_sub(2) / table::MIN_BLOCK_WIDTH).max(1);
    let spread_heights = (2..=choose_rows_per_log_lane(input, screen))
        .rev()
        .map(|pitch| table::height_at_pitch(input, pitch));
    let compact_heights = (1..=max_blocks).map(|blocks| table::table_height_for_block_count(input, blocks));
    let table_rows = spread_heights
        .chain(compact_heights)
        .find(|rows| rows + 2 + ROWS_ABOVE_LOGS <= area.height)
        .unwrap_or_else(|| table::table_height_for_block_count(input, max_blocks));
    let mut framed_rows = table_rows + 2;
    if input.view.shows_fields {
        framed_rows = framed_rows.max(FIELDS_ROWS);
    }
    if !input.is_about_logs() {
        return framed_rows;
    }

    // As the subject, the logs get at least half of the rows between the header and the timeline.
    let half_screen = (screen.height - 3).div_ceil(2);
    let min_rows = half_screen.min(area.height.saturating_sub(ROWS_ABOVE_LOGS));
    framed_rows.max(min_rows)
}

/// Removes up to `rows` rows from the top of `rest`, and returns them.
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

/// Removes up to `rows` rows from the bottom of `rest`, and returns them.
pub(super) fn take_bottom(rest: &mut Rect, rows: u16) -> Rect {
    let rows = rows.min(rest.height);
    rest.height -= rows;
    Rect {
        y: rest.bottom(),
        height: rows,
        ..*rest
    }
}

/// Removes up to `columns` columns from the left of `rest`, and returns them.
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
