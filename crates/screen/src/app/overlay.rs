//! Reactions of the overlays to input.

use raft_consensus::types::NodeId;
use raft_play_files::lesson::CommandKind;
use raft_simulator::playground::Command;
use tui_input::{Input, InputRequest};

use super::App;
use crate::cluster::filter::Filter;
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
use crate::input::palette::{self, Entered};
use crate::state::action::{Action, Question};
use crate::state::explanation::AskedIn;
use crate::state::overlay::Mode;
use crate::state::prompt;
use crate::state::search::SearchSession;
use crate::state::sliders::Slider;
use crate::state::view::Overlay;

/// Input for an overlay.
pub(super) enum OverlayInput<'a> {
    /// Moves the selection.
    Choose(Step),
    /// Changes the typed line.
    Type(LineEdit<'a>),
    /// A click on a server.
    Node(NodeId),
    /// A click on a row.
    Row(usize),
    /// Confirms the overlay.
    Confirm,
}

/// A change of the typed line.
pub(super) enum LineEdit<'a> {
    /// A key press.
    Key(InputRequest),
    /// Pasted text.
    Text(&'a str),
}

impl LineEdit<'_> {
    pub(super) fn into_line(self, line: &mut Input) {
        match self {
            Self::Key(request) => {
                line.handle(request);
            }
            Self::Text(text) => prompt::paste(line, text),
        }
    }
}

/// Says why pasted text can't be inserted or used.
fn refusal(
    overlay: &Overlay,
    search: Option<&SearchSession>,
    overlay_input: &OverlayInput<'_>,
) -> Option<String> {
    let input = match (overlay, search) {
        (Overlay::Help(_), Some(search)) => &search.input,
        (Overlay::Help(_), None) => &Input::default(),
        _ => overlay.input()?,
    };
    match (overlay_input, overlay) {
        (OverlayInput::Type(LineEdit::Text(text)), _) if !prompt::has_room(input, text) => Some(format!(
            "Nothing is pasted, because a line has up to {} characters.",
            prompt::PASTE_LIMIT
        )),
        // Some commands take several lines, and a question can have them, too.
        (_, Overlay::Palette(_)) => None,
        _ if search.is_some_and(|search| !search.results.is_empty()) => None,
        (OverlayInput::Confirm, _) if input.value().contains(prompt::LINE_END) => {
            Some(prompt::SEVERAL_LINES.to_owned())
        }
        _ => None,
    }
}

impl<W: Playable> App<W> {
    pub(super) fn ask(&mut self, question: Question) {
        let needs_links = matches!(
            question,
            Question::Partition | Question::Link { .. } | Question::Links
        );
        if needs_links && self.session.snapshot().nodes.len() < 2 {
            return self.complain("There is only one server, so there is no link.");
        }
        let selected = self.view.selected(self.session.snapshot());
        let overlay = match question {
            Question::Palette(prefix) => Some(Overlay::Palette(palette::begun_with(prefix, &self.scope()))),
            Question::Propose => Some(Overlay::Propose(Input::default())),
            Question::Filter => {
                let text = self.session.story().filter().map_or("", Filter::text);
                Some(Overlay::Filter(text.into()))
            }
            Question::Partition => selected
                .map(|id| prompt::partition_draft(self.session.snapshot(), id))
                .map(Overlay::Partition),
            Question::Link { one_way } => selected.map(|from| Overlay::Link { from, one_way }),
            Question::Messages => Some(self.message_list()),
            Question::Links => self.link_table(),
            Question::Sliders => Some(Overlay::Sliders(Slider::default())),
            Question::Point => self.finger(),
            Question::Save => Some(Overlay::Save(self.new_save_dialog())),
            Question::Open => Some(Overlay::Open(self.new_open_dialog())),
        };

        let previous = std::mem::replace(&mut self.view.overlay, overlay);
        self.windows.prepare_prompt(self.mode(), previous);
    }

    /// Closes the overlay. Returns to the view in which the user asked for an explanation, if there
    /// is one. Returns false if no overlay was open.
    pub(super) fn leave_overlay(&mut self) -> bool {
        match self.view.overlay.take() {
            Some(Overlay::Filter(_)) => {
                self.session.show_only(None);
                true
            }
            Some(Overlay::Because(because)) => {
                self.view.overlay = because.asked_in.map(|asked_in| match asked_in {
                    AskedIn::Messages(hand) => Overlay::Messages(hand),
                    AskedIn::Logs(entry) => Overlay::Point(entry),
                });
                true
            }
            left => left.is_some(),
        }
    }

    /// Executes the command of the partition prompt, or explains what is wrong.
    fn enter_partition(&mut self, command: Result<Command, String>) {
        match command {
            Ok(command) => {
                if self.give_command(command) {
                    self.view.overlay = None;
                }
            }
            Err(sentence) => self.complain(sentence),
        }
    }

    /// Handles input for the open overlay. Overlays ignore input that they don't need.
    pub(super) fn handle_overlay_input(&mut self, input: OverlayInput<'_>) {
        match (self.mode(), &input) {
            (Mode::Why, OverlayInput::Choose(step)) => return self.explain_next(*step),
            (Mode::Why, OverlayInput::Confirm) => return self.go_to_explained(),
            _ => {}
        }

        let overlay = self.view.overlay.as_ref();
        if let Some(refusal) = overlay.and_then(|overlay| refusal(overlay, self.search(), &input)) {
            self.complain(refusal);
        } else if let Some(input) = self.handle_search_input(input) {
            self.pass_to_overlay(input);
        }
    }

    fn pass_to_overlay(&mut self, overlay_input: OverlayInput<'_>) {
        let pages = self.help_pages();
        let input_history = self.windows.input_histories.entry(self.view.mode()).or_default();
        let cluster = self.session.snapshot();
        let Some(overlay) = &mut self.view.overlay else {
            return;
        };
        match (&overlay_input, overlay.input()) {
            (OverlayInput::Type(_), _) => input_history.restart(),
            (OverlayInput::Confirm, Some(input)) => input_history.remember(input.value()),
            (
                OverlayInput::Choose(_)
                | OverlayInput::Node(_)
                | OverlayInput::Row(_)
                | OverlayInput::Confirm,
                _,
            ) => {}
        }
        match (overlay, overlay_input) {
            (Overlay::Help(page), OverlayInput::Choose(step)) => prompt::choose(page, pages, step),

            (Overlay::Palette(palette), OverlayInput::Choose(step)) => {
                // The input history is above the list. While it is shown, the arrow keys walk
                // through it.
                let is_selecting = palette.selected.is_some();
                if (is_selecting || !input_history.walk(step, &mut palette.input))
                    && palette::select(palette, step)
                {
                    return;
                }
                self.with_palette(palette::list_candidates);
            }
            (Overlay::Palette(palette), OverlayInput::Type(edit)) => {
                edit.into_line(&mut palette.input);
                self.with_palette(palette::list_candidates);
            }
            (Overlay::Palette(palette), OverlayInput::Row(row)) if row < palette.candidates.len() => {
                let before = palette.selected.replace(row);
                self.confirm_second(before == Some(row));
            }
            (Overlay::Palette(_), OverlayInput::Confirm) => self.enter_palette(),

            (Overlay::Open(_), input) => self.handle_open_dialog_input(input),

            (Overlay::Save(_), input) => self.handle_save_dialog_input(input),

            (Overlay::Propose(input), OverlayInput::Type(edit)) => edit.into_line(input),
            (Overlay::Propose(input) | Overlay::Filter(input), OverlayInput::Choose(step)) => {
                if input_history.walk(step, input) {
                    self.filter_as_typed();
                }
            }
            (Overlay::Propose(input), OverlayInput::Confirm) => {
                let command = input.value().to_owned();
                if self.propose(None, &command) {
                    self.view.overlay = None;
                }
            }

            (Overlay::Filter(input), OverlayInput::Type(edit)) => {
                edit.into_line(input);
                self.filter_as_typed();
            }
            (Overlay::Filter(_), OverlayInput::Confirm) => self.view.overlay = None,

            (Overlay::Partition(draft), OverlayInput::Confirm) => {
                let command = prompt::partition(draft);
                self.enter_partition(command);
            }
            (Overlay::Partition(_), OverlayInput::Node(id)) => self.move_into_group(id),

            (Overlay::Link { .. }, OverlayInput::Node(id)) => self.link_to(id),

            (Overlay::Messages(hand), OverlayInput::Choose(step)) => hand.step(cluster, step),
            (Overlay::Messages(_), OverlayInput::Node(id)) => self.list_only(id),
            (Overlay::Messages(_), OverlayInput::Row(row)) => self.press_message(row),

            (Overlay::Sliders(slider), OverlayInput::Choose(step)) => {
                *slider = slider.neighbour(step);
            }

            (Overlay::Compare(_), OverlayInput::Choose(step)) => self.compare_at(step),
            (Overlay::Compare(_), OverlayInput::Confirm) => self.show_compared(),

            (
                _,
                OverlayInput::Choose(_)
                | OverlayInput::Type(_)
                | OverlayInput::Node(_)
                | OverlayInput::Row(_)
                | OverlayInput::Confirm,
            ) => {}
        }
    }

    /// Applies the typed story filter.
    fn filter_as_typed(&mut self) {
        if let Some(Overlay::Filter(input)) = &self.view.overlay {
            self.session.show_only(Filter::new(input.value()));
            self.view.story_scroll = None;
        }
    }

    /// Confirms the overlay if the clicked row was selected already.
    pub(super) fn confirm_second(&mut self, was_chosen: bool) {
        if was_chosen {
            self.handle_overlay_input(OverlayInput::Confirm);
        }
    }

    pub(super) fn complete(&mut self) {
        self.with_palette(palette::fill_in);
    }

    /// Changes the palette. It is taken out of the view meanwhile, because `work` needs the scope
    /// of the view.
    fn with_palette<T>(
        &mut self,
        work: impl FnOnce(&mut crate::state::view::Palette, &palette::CommandScope<'_>) -> T,
    ) -> Option<T> {
        match self.view.overlay.take() {
            Some(Overlay::Palette(mut palette)) => {
                let done = work(&mut palette, &self.scope());
                self.remark_in(&mut palette);
                self.view.overlay = Some(Overlay::Palette(palette));
                Some(done)
            }
            other => {
                self.view.overlay = other;
                None
            }
        }
    }

    /// Parses the line in the palette, and dispatches its action. If that is refused, the palette stays open.
    fn enter_palette(&mut self) {
        let Some(Entered::Run(action)) = self.with_palette(palette::confirm) else {
            return;
        };
        let palette = self.view.overlay.take();
        let mut feedback = match &palette {
            Some(Overlay::Palette(palette)) if palette.selected.is_none() => {
                palette::answer_to(palette.input.value(), &self.scope())
            }
            _ => palette::CommandFeedback::default(),
        };
        // That advice is to crash a server and restart it.
        if !(self.view.permits(CommandKind::Crash) && self.view.permits(CommandKind::Restart)) {
            feedback.refused = None;
        }
        if matches!(action, Action::Export(_)) {
            match self.windows.behind_palette.clone() {
                Some(Overlay::Why(line)) => self.show_step(line),
                covered => self.view.overlay = covered,
            }
        }
        let line = match &palette {
            Some(Overlay::Palette(palette)) => {
                let selected = palette.selected.and_then(|row| palette.candidates.get(row));
                selected.map_or(palette.input.value(), |row| &row.words)
            }
            Some(_) | None => "",
        };
        self.with_typed_verb(line, |app| app.dispatch_if_supported(action));
        self.add_answer(feedback);

        // If a command was refused, the palette stays open and shows the reason, so that the user
        // can correct the command. Logs that Raft can't reach are not refused: they open with a verdict.
        if self.view.overlay.is_none()
            && self.toast_state.verdict.is_none()
            && let Some(Overlay::Palette(mut palette)) = palette
            && let Some(refusal) = self.view.toast.take_if(|toast| toast.is_error)
        {
            palette.error = Some(refusal.text);
            self.view.overlay = Some(Overlay::Palette(palette));
        }
    }

    /// Adds our own words for a typed line to the message that it has caused.
    fn add_answer(&mut self, feedback: palette::CommandFeedback) {
        let toast = self.view.toast.as_ref();
        let is_refused = toast.is_some_and(|toast| toast.is_error);
        let Some(sentence) = (if is_refused {
            feedback.refused
        } else {
            feedback.done
        }) else {
            return;
        };

        match &mut self.view.toast {
            Some(toast) => {
                for text in [Some(&mut toast.text), toast.for_buttons.as_mut()]
                    .into_iter()
                    .flatten()
                {
                    let gap = if text.is_empty() { "" } else { ". " };
                    *text = format!("{}{gap}{sentence}", text.trim_end_matches('.'));
                }
            }
            None if self.view.overlay.is_none() => self.tell(sentence),
            None => {}
        }
    }

    pub(super) fn move_into_group(&mut self, id: NodeId) {
        if self.session.snapshot().node(id).is_none() {
            self.complain(prompt::missing_server(
                self.session.snapshot(),
                self.session.story().names(),
                id,
            ));
        } else if let Some(Overlay::Partition(draft)) = &mut self.view.overlay {
            prompt::move_node(draft, id);
        }
    }

    pub(super) fn new_group(&mut self) {
        if let Some(Overlay::Partition(draft)) = &mut self.view.overlay {
            prompt::new_group(draft);
        }
    }

    pub(super) fn link_to(&mut self, to: NodeId) {
        let Some(Overlay::Link { from, one_way }) = self.view.overlay else {
            return;
        };
        match prompt::toggle_link(
            self.session.snapshot(),
            self.session.story().names(),
            from,
            to,
            one_way,
        ) {
            Ok(command) => {
                self.view.overlay = None;
                self.give_command(command);
            }
            Err(sentence) => {
                self.view.overlay = None;
                self.complain(sentence);
            }
        }
    }
}
