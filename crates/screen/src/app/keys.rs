//! Keys whose meaning depends on more than the mode: the second digit of a server, and the buttons
//! of a clicker.

use std::time::Duration;

use raft_consensus::types::NodeId;

use super::App;
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
use crate::draw::slide::letters_of;
use crate::input::key::{KeyCode, KeyPress, Modifiers};
use crate::input::keymap::{self, KeyGroup, KeyHint};
use crate::input::palette;
use crate::state::action::Action;
use crate::state::view::{Overlay, PartitionDraft};

/// The longest time between the two digits of a server.
const SECOND_DIGIT: Duration = Duration::from_secs(1);

/// The input that earlier keys have begun.
#[derive(Default)]
pub(super) struct PendingKeys {
    digit: Option<PendingDigit>,
    /// The first digit of a link's other end. A cut cannot be corrected like a selection, so it waits.
    far_end: Option<u64>,
}

/// A digit that a second one can follow.
struct PendingDigit {
    number: u64,
    time_left: Duration,
    /// The draft before the digit moved a server.
    draft: Option<PartitionDraft>,
}

impl PendingKeys {
    pub(super) fn pass_time(&mut self, wall: Duration) {
        self.digit.take_if(|digit| {
            digit.time_left = digit.time_left.saturating_sub(wall);
            digit.time_left.is_zero()
        });
    }
}

fn digit_of(key: KeyPress) -> Option<u64> {
    match (key.code, key.modifiers) {
        (KeyCode::Char(letter), Modifiers::NONE) => letter.to_digit(10).map(u64::from),
        _ => None,
    }
}

/// Returns what the same key types on a US keyboard, if it has typed a letter of the Russian layout.
fn on_latin_layout(key: KeyPress) -> Option<KeyPress> {
    const RUSSIAN: &str = "йцукенгшщзхъфывапролджэячсмитьбюЙЦУКЕНГШЩЗХЪФЫВАПРОЛДЖЭЯЧСМИТЬБЮ";
    const LATIN: &str = "qwertyuiop[]asdfghjkl;'zxcvbnm,.QWERTYUIOP{}ASDFGHJKL:\"ZXCVBNM<>";

    let mut letters = RUSSIAN
        .chars()
        .map(KeyCode::Char)
        .zip(LATIN.chars().map(KeyCode::Char));
    let (_, code) = letters.find(|(russian, _)| *russian == key.code)?;
    Some(KeyPress { code, ..key })
}

impl<W: Playable> App<W> {
    /// Executes the action of a key, or tells the user that the key has no function.
    pub fn press_key(&mut self, key: KeyPress) {
        self.view.last_key = Some(key.to_string());
        // A clicker has no `Esc`, so it can turn to the next note from any window.
        if matches!(key.code, KeyCode::PageDown | KeyCode::PageUp) && self.activity.next_turn().is_some() {
            self.view.overlay = None;
        }
        let first = self.keys.digit.take();
        if self.searches(key) || self.asks_for_harm(key) || self.is_clicked(key) || self.names_far_end(key) {
            return;
        }
        if self.answers(key) || self.returns_from_step(on_latin_layout(key).unwrap_or(key)) {
            return;
        }

        let action = keymap::action(self.mode(), key);
        let action = action.or_else(|| keymap::action(self.mode(), on_latin_layout(key)?));
        let action = self.with_digits(first, key, action);
        self.update(action.unwrap_or_else(|| Action::Unbound(key.to_string())));
    }

    /// Lets `1` `2` name S12, if there is such a server.
    fn with_digits(
        &mut self,
        first: Option<PendingDigit>,
        key: KeyPress,
        action: Option<Action>,
    ) -> Option<Action> {
        let both = first
            .as_ref()
            .zip(digit_of(key))
            .map(|(first, digit)| NodeId::new(10 * first.number + digit));
        if let Some(id) = both.filter(|id| self.session.snapshot().node(*id).is_some()) {
            let Some(draft) = first.and_then(|first| first.draft) else {
                return Some(Action::Pick(id));
            };
            self.view.overlay = Some(Overlay::Partition(draft));
            return Some(Action::MoveIntoGroup(id));
        }
        if let Some(Action::Pick(id) | Action::MoveIntoGroup(id)) = action {
            self.keys.digit = Some(PendingDigit {
                number: id.number(),
                time_left: SECOND_DIGIT,
                draft: self.view.draft().cloned(),
            });
        }
        action
    }

    /// Handles a key that names the other end of a link in two steps. Returns false for other keys.
    fn names_far_end(&mut self, key: KeyPress) -> bool {
        let first = self.keys.far_end.take();
        if !matches!(self.view.overlay, Some(Overlay::Link { .. })) {
            return false;
        }
        let nodes = &self.session.snapshot().nodes;
        let begins_another = |digit| digit > 0 && nodes.iter().any(|node| node.id.number() / 10 == digit);
        match (first, digit_of(key)) {
            (None, Some(digit)) if begins_another(digit) => {
                self.keys.far_end = Some(digit);
                self.tell(format!("Press Enter for S{digit}, or a second digit"));
            }
            (Some(first), Some(digit)) => self.update(Action::LinkTo(NodeId::new(10 * first + digit))),
            (Some(first), None) if key.code == KeyCode::Enter => {
                self.update(Action::LinkTo(NodeId::new(first)));
            }
            _ => return false,
        }
        true
    }

    /// Handles `?` on a selected rule, which shows the harm of breaking it. Returns false for other keys.
    fn asks_for_harm(&mut self, key: KeyPress) -> bool {
        let Some(Overlay::Palette(rules)) = &mut self.view.overlay else {
            return false;
        };
        let is_asked = key.code == KeyCode::Char('?') && palette::ask_for_harm(rules);
        if is_asked {
            self.update(Action::Confirm);
        }
        is_asked
    }

    /// Returns the hints of the key bar.
    pub(super) fn bar(&self, width: u16) -> Vec<KeyHint> {
        // The window of a search names its own keys.
        if self.search().is_some() {
            return Vec::new();
        }

        let mut bar = keymap::bar(&self.scene(), width);
        // In a lecture, this key is the start button of a clicker.
        bar.retain(|hint| self.activity.lecture().is_none() || hint.keys != KeyCode::F(5).to_string());

        // A slide has no hints of its own.
        if let Some(slide) = self
            .shown_slide()
            .filter(|_| !self.view.presents && self.view.overlay.is_none())
        {
            let hint = |keys: String, what: &str| KeyHint {
                keys,
                what: what.to_owned(),
                group: KeyGroup::Time,
            };
            let answer = (slide.choices > 0).then(|| hint(letters_of(slide), "answer"));
            let taken: Vec<String> = ('a'..='z').take(slide.choices).map(String::from).collect();
            bar.retain(|hint| !taken.contains(&hint.keys));
            bar.splice(
                ..0,
                answer
                    .into_iter()
                    .chain([hint(KeyCode::PageDown.to_string(), "next")]),
            );
        }
        bar
    }

    /// Handles a button of a clicker in a presented lecture. Returns false for other keys.
    fn is_clicked(&mut self, key: KeyPress) -> bool {
        if self.activity.lecture().is_none() || !self.view.presents || self.view.overlay.is_some() {
            return false;
        }
        let is_plain = self.view.zoom.is_none() && self.session.story().filter().is_none();
        match key.code {
            KeyCode::Right | KeyCode::Down => self.update(Action::TurnNotes(Step::Forward)),
            KeyCode::Left | KeyCode::Up => self.update(Action::TurnNotes(Step::Back)),
            // The start button sends these two by turns.
            KeyCode::F(5) => self.tell_keys(":presenter leaves presenter mode", ""),
            KeyCode::Esc if is_plain && self.view.toast.take().is_none() => self.select_leader(),
            KeyCode::Esc if is_plain => {}
            _ => return false,
        }
        true
    }
}
