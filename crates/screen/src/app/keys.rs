//! Turns a key press into an action.
//!
//! The key table in `input::keymap` defines most keys, and knows only the mode. A key whose meaning
//! depends on more, such as the letter of an answer on a slide, has a handler that sees it first.

use std::time::Duration;

use raft_consensus::types::NodeId;
use raft_play_files::language::translate_stored_line;

use super::App;
use super::activity_handlers::refresh;
use super::handlers::panes;
use crate::activity::UserActivity;
use crate::cluster::story::TimeDirection;
use crate::input::key::{KeyCode, KeyPress, Modifiers};
use crate::input::{keymap, palette};
use crate::state::action::Action;
use crate::state::overlay::{HelpWindow, Mode};
use crate::state::search::SearchSession;
use crate::state::view::{Overlay, PartitionDraft};

/// The longest time between the two digits of a server number.
const SECOND_DIGIT_TIMEOUT: Duration = Duration::from_secs(1);

/// Whether a handler has used a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
enum KeyOutcome {
    /// The key has had its effect, and no later handler sees it.
    Consumed,
    /// The key goes on to the next handler, and finally to the key table.
    Ignored,
}

type KeyHandler = fn(&mut App, KeyPress) -> KeyOutcome;

/// The unfinished input of earlier key presses.
#[derive(Default)]
pub(super) struct PendingKeys {
    /// The first digit of a selected server.
    server_digit: Option<PendingDigit>,
    /// The first digit of a link's other end. A cut cannot be corrected like a selection, so it
    /// waits.
    link_digit: Option<u64>,
}

/// The first digit of a server number, while a second digit can still follow.
struct PendingDigit {
    number: u64,
    time_left: Duration,
    /// The partition draft before the digit moved a server. `None` outside the partition dialog.
    draft: Option<PartitionDraft>,
}

impl PendingKeys {
    /// Counts down the time left for a second digit, and forgets the first digit when it runs out.
    pub(super) fn advance_digit_timeout(&mut self, elapsed: Duration) {
        let Some(digit) = &mut self.server_digit else {
            return;
        };

        digit.time_left = digit.time_left.saturating_sub(elapsed);
        if digit.time_left.is_zero() {
            self.server_digit = None;
        }
    }
}

/// Returns 7 for the key `7`. Returns `None` for other keys, or if a modifier is held.
fn key_to_digit(key: KeyPress) -> Option<u64> {
    match (key.code, key.modifiers) {
        (KeyCode::Char(character), Modifiers::NONE) => character.to_digit(10).map(u64::from),
        _ => None,
    }
}

/// Maps a letter of the Russian layout to the same physical key on a US keyboard, e.g. `й` to `q`.
/// Returns `None` for any other key.
fn russian_key_to_latin(key: KeyPress) -> Option<KeyPress> {
    const RUSSIAN: &str = "йцукенгшщзхъфывапролджэячсмитьбюЙЦУКЕНГШЩЗХЪФЫВАПРОЛДЖЭЯЧСМИТЬБЮ";
    const LATIN: &str = "qwertyuiop[]asdfghjkl;'zxcvbnm,.QWERTYUIOP{}ASDFGHJKL:\"ZXCVBNM<>";

    let mut key_pairs = RUSSIAN.chars().zip(LATIN.chars());
    let (_, latin) = key_pairs.find(|(russian, _)| key.code == KeyCode::Char(*russian))?;
    Some(KeyPress {
        code: KeyCode::Char(latin),
        ..key
    })
}

impl App {
    /// The handlers that see a key before the key table does, in this order. The first one that
    /// consumes the key ends the search. A handler that changes the cluster or the activity must
    /// refresh the view, which [`update`](Self::update) does for it if the change is an action.
    const KEY_HANDLERS: [KeyHandler; 6] = [
        Self::handle_search_key,
        Self::handle_rule_counterexample_key,
        Self::handle_clicker_key,
        Self::handle_link_digit_key,
        Self::handle_answer_key,
        Self::handle_undo_key_in_search_result,
    ];

    /// Executes the action of a key, or tells the user that the key has no function.
    pub fn press_key(&mut self, key: KeyPress) {
        self.workspace.view.last_key = Some(key.to_string());

        // A clicker has no `Esc`, so it can turn to the next note from any window.
        let is_page_key = matches!(key.code, KeyCode::PageDown | KeyCode::PageUp);
        let is_in_lecture = self.next_turn().is_some();
        if is_page_key && is_in_lecture {
            self.workspace.view.overlay = None;
        }

        // Only the very next key can be the second digit of a server.
        let first_digit = self.pending_keys.server_digit.take();

        for handler in Self::KEY_HANDLERS {
            let outcome = handler(self, key);
            if outcome == KeyOutcome::Consumed {
                return;
            }
        }

        let action = self
            .resolve_two_digit_server_number(first_digit, key)
            .unwrap_or_else(|| self.look_up_key_and_remember_digit(key));
        self.update(action);
    }

    /// Returns the action that the key table has for a key in the current mode.
    fn look_up_key_and_remember_digit(&mut self, key: KeyPress) -> Action {
        let action = keymap::action(self.mode(), key)
            .or_else(|| keymap::action(self.mode(), russian_key_to_latin(key)?))
            .unwrap_or_else(|| Action::Unbound(key.to_string()));

        // A key in the user's configuration can have a line such as `join 3`, which is refused if it
        // is typed. Its translation depends on the cluster, so it is made only now.
        if let Action::Words(line) = &action
            && let Some(explicit_line) =
                translate_stored_line(line, &self.workspace.command_scope().parse_context())
        {
            return Action::Words(explicit_line);
        }

        // `1` selects S1 at once, but a second digit can still turn that into S12.
        if let Action::Pick(id) | Action::MoveIntoGroup(id) = action {
            self.pending_keys.server_digit = Some(PendingDigit {
                number: id.number(),
                time_left: SECOND_DIGIT_TIMEOUT,
                draft: self.workspace.view.draft().cloned(),
            });
        }
        action
    }

    /// Returns the action for S12 if `key` is a `2` that follows a `1`, and if that server exists.
    fn resolve_two_digit_server_number(
        &mut self,
        first_digit: Option<PendingDigit>,
        key: KeyPress,
    ) -> Option<Action> {
        let first_digit = first_digit?;
        let second_digit = key_to_digit(key)?;
        let id = NodeId::new(10 * first_digit.number + second_digit);
        let server_exists = self.workspace.run.cluster().node(id).is_some();
        if !server_exists {
            return None;
        }

        let Some(draft) = first_digit.draft else {
            return Some(Action::Pick(id));
        };
        // In the partition dialog, the first digit has moved the wrong server. Undo that.
        self.workspace.view.overlay = Some(Overlay::Partition(draft));
        Some(Action::MoveIntoGroup(id))
    }

    /// Handles `?` on a rule in the palette, which shows the harm of breaking that rule.
    fn handle_rule_counterexample_key(&mut self, key: KeyPress) -> KeyOutcome {
        if key.code != KeyCode::Char('?') {
            return KeyOutcome::Ignored;
        }
        let Some(Overlay::Palette(palette)) = &mut self.workspace.view.overlay else {
            return KeyOutcome::Ignored;
        };

        let has_selected_rule = palette::type_story_command_for_selected_rule(palette);
        if !has_selected_rule {
            return KeyOutcome::Ignored;
        }
        self.update(Action::Confirm);
        KeyOutcome::Consumed
    }

    /// Handles the buttons of a clicker in a presented lecture.
    fn handle_clicker_key(&mut self, key: KeyPress) -> KeyOutcome {
        let cx = &mut self.workspace;
        let is_presenting_lecture = self.navigator.activity.ongoing_lecture().is_some() && cx.view.presents;
        if !is_presenting_lecture || cx.view.overlay.is_some() {
            return KeyOutcome::Ignored;
        }

        let is_plain_view = cx.view.zoom.is_none() && cx.run.story().filter().is_none();
        match key.code {
            KeyCode::Right | KeyCode::Down => self.update(Action::TurnNotes(TimeDirection::Forward)),
            KeyCode::Left | KeyCode::Up => self.update(Action::TurnNotes(TimeDirection::Back)),
            // The start button sends `F5` and `Esc` alternately.
            KeyCode::F(5) => cx.show_notice_with_keys(":presenter leaves presenter mode", ""),
            KeyCode::Esc if is_plain_view => {
                let closed_toast = cx.view.toast.take();
                if closed_toast.is_none() {
                    panes::follow_leader(cx);
                }
            }
            _ => return KeyOutcome::Ignored,
        }
        KeyOutcome::Consumed
    }

    /// Reads a two-digit server number in the prompt for a link's other end. If S12 exists, `1`
    /// waits for either `Enter` (S1) or a second digit.
    fn handle_link_digit_key(&mut self, key: KeyPress) -> KeyOutcome {
        let first_digit = self.pending_keys.link_digit.take();
        if !matches!(self.workspace.view.overlay, Some(Overlay::Link { .. })) {
            return KeyOutcome::Ignored;
        }

        let nodes = &self.workspace.run.cluster().nodes;
        let begins_longer_number =
            |digit| digit > 0 && nodes.iter().any(|node| node.id.number() / 10 == digit);
        match (first_digit, key_to_digit(key)) {
            (None, Some(digit)) if begins_longer_number(digit) => {
                self.pending_keys.link_digit = Some(digit);
                self.workspace
                    .show_notice(format!("Press Enter for S{digit}, or a second digit"));
            }
            (Some(first), Some(second)) => self.update(Action::LinkTo(NodeId::new(10 * first + second))),
            (Some(first), None) if key.code == KeyCode::Enter => {
                self.update(Action::LinkTo(NodeId::new(first)));
            }
            _ => return KeyOutcome::Ignored,
        }
        KeyOutcome::Consumed
    }

    /// Answers the slide's multiple-choice question if `key` is the letter of a choice.
    fn handle_answer_key(&mut self, key: KeyPress) -> KeyOutcome {
        let Some(slide) = self.navigator.activity.shown_slide(&self.workspace.view) else {
            return KeyOutcome::Ignored;
        };
        if self.workspace.view.overlay.is_some() {
            return KeyOutcome::Ignored;
        }
        let (KeyCode::Char(character), Modifiers::NONE) = (key.code, key.modifiers) else {
            return KeyOutcome::Ignored;
        };

        let mut choice_letters = ('a'..='z').take(slide.open_choice_count);
        let Some(choice) = choice_letters.position(|letter| letter.eq_ignore_ascii_case(&character)) else {
            return KeyOutcome::Ignored;
        };

        self.workspace.view.toast = None;
        if let UserActivity::Lecture(lecture) = &mut self.navigator.activity {
            lecture.choose_answer(&mut self.workspace, choice);
        }
        refresh::refresh_view_and_notes(&mut self.workspace, &mut self.navigator.activity);
        refresh::update_activity_and_autosave(&mut self.workspace, &mut self.navigator.activity, None);
        KeyOutcome::Consumed
    }

    /// Handles a key while the help is open. `/` begins a search, which then gets all further keys.
    fn handle_search_key(&mut self, key: KeyPress) -> KeyOutcome {
        let Some(Overlay::Help(help)) = &mut self.workspace.view.overlay else {
            return KeyOutcome::Ignored;
        };

        let Some(search) = &help.search else {
            if key.code != KeyCode::Char('/') {
                return KeyOutcome::Ignored;
            }
            help.search = Some(SearchSession {
                returns_to_keys: true,
                ..SearchSession::default()
            });
            return KeyOutcome::Consumed;
        };

        // If the search began in the list of keys, `Esc` returns there instead of closing the help.
        if key.code == KeyCode::Esc && search.returns_to_keys {
            *help = HelpWindow::default();
            return KeyOutcome::Consumed;
        }

        // The search has the same key bindings as the open dialog.
        let Some(action) = keymap::action(Mode::Open, key) else {
            return KeyOutcome::Ignored;
        };
        self.update(action);
        KeyOutcome::Consumed
    }

    /// Handles `u` in a course step or a counterexample that a search has opened. The key returns
    /// to the previous screen, as it does in any other result.
    fn handle_undo_key_in_search_result(&mut self, key: KeyPress) -> KeyOutcome {
        let key = russian_key_to_latin(key).unwrap_or(key);
        let is_undo = self.workspace.view.overlay.is_none() && key == KeyPress::plain(KeyCode::Char('u'));
        if !is_undo || !self.navigator.is_unchanged_course_result() {
            return KeyOutcome::Ignored;
        }

        self.navigator.return_to_previous_screen(&mut self.workspace);
        refresh::refresh_after_action(&mut self.workspace, &mut self.navigator.activity);
        KeyOutcome::Consumed
    }
}
