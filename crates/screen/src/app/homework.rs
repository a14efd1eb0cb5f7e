//! The actions in a task: grading, answering and handing in.

use super::App;
use crate::cluster::session::Playable;
use crate::input::palette;
use crate::state::view::Overlay;

impl<W: Playable> App<W> {
    pub(super) fn grade(&mut self) {
        match self.library.grade(self.session.run_so_far()) {
            Ok(progress) => {
                self.tell(progress.summary.clone());
                self.view.overlay = Some(Overlay::Task(Box::new(progress)));
            }
            Err(sentence) => self.complain(sentence),
        }
    }

    pub(super) fn answer(&mut self, question: usize, text: &str) {
        match self.library.answer(question, text) {
            Ok(sentence) => {
                self.session.note_work();
                self.tell(sentence);
            }
            Err(sentence) => self.complain(sentence),
        }
    }

    /// Opens the palette with the current answer to a question.
    pub(super) fn edit_answer(&mut self, number: usize) {
        let mut questions = self.view.assignment.iter().flat_map(|task| &task.questions);
        match number.checked_sub(1).and_then(|place| questions.nth(place)) {
            Some(asked) => {
                let (line, question) = (format!("answer {number} {}", asked.answer), asked.text.clone());
                self.view.overlay = Some(Overlay::Palette(palette::open(&line, &self.context())));
                self.tell(question);
            }
            None => self.complain(format!("There is no question {number}")),
        }
    }

    pub(super) fn hand_in(&mut self) {
        match self.view.assignment.as_ref().map(|task| task.file.clone()) {
            Some(file) => {
                self.script(&file);
                if let Some(toast) = self.view.toast.as_mut().filter(|toast| !toast.is_error) {
                    toast.text += ". It has your answers, too. Hand this file in";
                }
            }
            None => self.complain("This is not a task. o lists the tasks."),
        }
    }
}
