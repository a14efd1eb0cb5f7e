//! The actions that depend on what fits on the screen. Only [`App`] can build a frame.

use raft_consensus::types::LogIndex;

use super::App;
use super::handlers::log_cursor;
use super::navigator::excursion;
use super::windows::input::{FollowUp, OverlayInput};
use super::windows::{routing, search};
use crate::activity::UserActivity;
use crate::cluster::story::TimeDirection;
use crate::draw;
use crate::draw::layout::{Layout, lay_out_slide};
use crate::input::keymap;
use crate::state::view::{Pane, Selection, Tab};

impl App {
    /// Returns true if the inspector is visible.
    pub(super) fn is_inspector_visible(&self) -> bool {
        let layout = Layout::from_frame(self.workspace.screen_area(), &self.frame_input());
        layout.is_some_and(|layout| layout.inspector.is_some())
    }

    /// Shows the next tab of the inspector. If the inspector is hidden, shows its current tab first.
    pub(super) fn show_next_tab(&mut self) {
        let view = &self.workspace.view;
        if self.is_inspector_visible() {
            self.show_tab(view.tab.next(view.servers));
        } else {
            self.show_tab(view.tab);
        }
    }

    /// Shows a tab of the inspector. If the screen has no room for the inspector, zooms it.
    pub(super) fn show_tab(&mut self, tab: Tab) {
        self.workspace.view.tab = tab;
        self.workspace.view.disk_scroll = None;

        // The node tab is shown only for an explicitly selected server, not for a followed leader.
        let previous_selection = self.workspace.view.selection;
        if tab == Tab::Node
            && let Some(id) = self.workspace.view.selected(self.workspace.run.cluster())
        {
            self.workspace.view.selection = Selection::Node(id);
        }

        // A zoomed inspector needs no explicit selection.
        if !self.is_inspector_visible() {
            self.workspace.view.selection = previous_selection;
            self.workspace.view.zoom = Some(Pane::Inspector);
        }
    }

    /// Reads the disk of the selected server if the inspector shows it.
    pub(super) fn refresh_disk_records(&mut self) {
        let is_disk_visible = self.workspace.view.tab == Tab::Disk && self.is_inspector_visible();
        let server = if is_disk_visible {
            self.workspace.view.selected(self.workspace.run.cluster())
        } else {
            None
        };
        self.workspace.run.read_disk(server);
    }

    /// Scrolls the Story. `story_scroll` is the last visible line, or `None` to follow the newest.
    pub(super) fn scroll_story(&mut self, direction: TimeDirection) {
        const ROWS_PER_STEP: usize = 3;
        let area = self.workspace.screen_area();
        let Some(visible_lines) = draw::visible_story_lines(&self.frame_input(), area) else {
            return;
        };
        let story = self.workspace.run.story();
        let last_visible_row = story.row_of_line(visible_lines.end - 1);

        match direction {
            TimeDirection::Back => {
                let is_at_top = story.row_of_line(visible_lines.start) == 0;
                if !is_at_top {
                    self.workspace.view.story_scroll =
                        story.first_line_of_row(last_visible_row.saturating_sub(ROWS_PER_STEP));
                }
            }
            TimeDirection::Forward => {
                // One line can begin several rows, so skip rows whose first line is visible
                // already.
                let newest_row = story.row_count().saturating_sub(1);
                self.workspace.view.story_scroll = (last_visible_row + ROWS_PER_STEP..newest_row)
                    .filter_map(|row| story.first_line_of_row(row))
                    .find(|line| *line >= visible_lines.end);
            }
        }
    }

    /// Scrolls the disk records if they are visible, else the logs.
    pub(super) fn scroll_disk_or_logs(&mut self, direction: TimeDirection) {
        if self.workspace.run.disk().is_some() {
            self.scroll_disk(direction);
        } else {
            self.scroll_logs(direction);
        }
    }

    /// Scrolls the disk records. `disk_scroll` is the last visible record, or `None` to follow the
    /// newest.
    pub(super) fn scroll_disk(&mut self, direction: TimeDirection) {
        const RECORDS_PER_STEP: u64 = 3;
        let area = self.workspace.screen_area();
        let Some((first_visible, last_visible)) = draw::visible_disk_records(&self.frame_input(), area)
        else {
            return;
        };
        let Some(records) = self.workspace.run.disk() else {
            return;
        };

        // Records are numbered from the start of the disk's log, but only the latest are available.
        let first_available = records.earlier;
        let record_count = first_available + records.writes.len() as u64;

        match direction {
            TimeDirection::Back => {
                if first_visible > first_available {
                    let new_last = last_visible.saturating_sub(RECORDS_PER_STEP);
                    self.workspace.view.disk_scroll = Some(new_last.max(first_available));
                }
            }
            TimeDirection::Forward => {
                let new_last = last_visible + RECORDS_PER_STEP;
                let reaches_newest = new_last + 1 >= record_count;
                self.workspace.view.disk_scroll = if reaches_newest { None } else { Some(new_last) };
            }
        }
    }

    /// Scrolls the logs. `log_scroll` is the first visible index, or `None` to follow their end.
    pub(super) fn scroll_logs(&mut self, direction: TimeDirection) {
        const ENTRIES_PER_STEP: u64 = 3;
        let Some(visible) = draw::visible_log_indices(&self.frame_input(), self.workspace.screen_area())
        else {
            return;
        };
        let nodes = self.workspace.run.cluster().nodes.iter();
        let last_index = nodes
            .map(|node| node.log.last_index().number())
            .max()
            .unwrap_or(0);

        self.workspace.view.log_scroll = match direction {
            TimeDirection::Back => Some(visible.start().saturating_sub(ENTRIES_PER_STEP).max(1)),
            TimeDirection::Forward if visible.end() + ENTRIES_PER_STEP >= last_index => None,
            TimeDirection::Forward => Some(visible.start() + ENTRIES_PER_STEP),
        };
    }

    /// Makes room for the cursor in the logs, which opens at the selected server's last entry. If
    /// the logs are not visible, zooms them.
    pub(super) fn reveal_last_entry(&mut self) {
        let cx = &self.workspace;
        let has_server = cx.view.selected(cx.run.cluster()).is_some();
        if !has_server {
            return;
        }

        let layout = Layout::from_frame(cx.screen_area(), &self.frame_input());
        let are_logs_hidden = layout.is_some_and(|layout| layout.logs.is_none());
        if are_logs_hidden {
            self.workspace.view.zoom = Some(Pane::Logs);
        }
        self.scroll_entry_into_view(log_cursor::last_index_of_selected_server(&self.workspace));
    }

    /// Scrolls the logs until the entry is visible. This can take several attempts, because the
    /// width of the cells depends on the visible entries.
    pub(super) fn scroll_entry_into_view(&mut self, entry: Option<LogIndex>) {
        const MAX_ATTEMPTS: usize = 8;
        let Some(index) = entry.map(LogIndex::number) else {
            return;
        };

        for _ in 0..MAX_ATTEMPTS {
            let Some(visible) = draw::visible_log_indices(&self.frame_input(), self.workspace.screen_area())
            else {
                return;
            };
            if visible.contains(&index) {
                return;
            }

            let first_visible = if index < *visible.start() {
                index
            } else {
                let overshoot = index - visible.end();
                visible.start() + overshoot
            };
            self.workspace.view.log_scroll = Some(first_visible);
        }
    }

    /// Goes to the next or the previous note, or to another part of a long slide.
    pub(super) fn turn_notes(&mut self, direction: TimeDirection) {
        let screenful = self.adjacent_screenful(direction);
        let cx = &mut self.workspace;
        let activity = &mut self.navigator.activity;

        if activity.resumes_lecture(&cx.view, direction) {
            excursion::resume_interrupted_lecture(&mut self.navigator, cx);
        } else if let UserActivity::Lecture(lecture) = activity
            && let Some(screenful) = screenful
        {
            lecture.scroll_to_screenful(screenful);
        } else {
            activity.go_to_adjacent_note_or_slide(cx, direction);
        }
    }

    /// Returns the index of the next or previous screenful of a long slide, or `None` if the step
    /// should not scroll the slide.
    fn adjacent_screenful(&self, direction: TimeDirection) -> Option<usize> {
        let slide = self.navigator.activity.shown_slide(&self.workspace.view)?;
        if self.workspace.is_laid_out_by_host || self.navigator.activity.is_playing_note() {
            return None;
        }

        let layout = lay_out_slide(&self.frame_input(), self.workspace.screen_area())?;
        let last_index = layout.screenful_count() - 1;
        let current_index = slide.screenful.min(last_index);

        match direction {
            TimeDirection::Forward if current_index < last_index => Some(current_index + 1),
            TimeDirection::Forward => None,
            // Going back first undoes what the slide or the user has done to the cluster.
            TimeDirection::Back if slide.position.is_played || slide.is_touched => None,
            TimeDirection::Back => current_index.checked_sub(1),
        }
    }

    /// Passes input to the open window. The number of the help's pages depends on the layout.
    pub(super) fn pass_input_to_window(&mut self, input: OverlayInput<'_>) -> Option<FollowUp> {
        let help_page_count = self.count_help_pages();
        let cx = &mut self.workspace;
        routing::handle_overlay_input(cx, &mut self.input_histories, input, help_page_count)
    }

    fn count_help_pages(&self) -> usize {
        let help = draw::HelpContent {
            rows: &search::help_rows(&self.workspace, &self.keys()),
            lecture_keys: &keymap::list_lecture_keys(&self.frame_input()),
            lists_commands: search::is_help_listing_commands(&self.workspace),
        };
        help.count_pages(self.workspace.screen_area())
    }
}
