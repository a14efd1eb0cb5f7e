//! Remembers what the user has read, so that the prompt prints only what is new.

use crate::cluster::session::Banner;
use crate::draw::plain::{Printout, help, panes, status, story};
use crate::state::frame::Frame;
use crate::state::view::Scene;

#[derive(Default)]
pub(super) struct Printed {
    /// The number of the cluster that the other fields are about.
    opening: Option<u64>,
    /// The number of lines of its run.
    lines: u64,
    violation: Option<Banner>,
    note: Printout,
    /// The progress in a task. `None` until its goals have been listed.
    summary: Option<String>,
}

impl Printed {
    /// Treats the Story up to now as read, after a jump in time.
    pub(super) fn skip_rows(&mut self, scene: &Scene<'_>) {
        self.lines = story::lines_passed(scene);
    }

    /// Prints the new rows of the Story, or the state of a cluster that has just been opened.
    pub(super) fn print_run(&mut self, frame: &Frame<'_>, opening: u64, out: &mut Printout) {
        let scene = &frame.scene;
        if self.opening == Some(opening) {
            story::news(scene, self.lines, out);
        } else {
            help::greet(scene, self.opening.is_none(), out);
            if scene.snapshot.nodes.iter().any(|node| node.term.number() > 0) {
                status::print(frame, out);
            }
            *self = Self {
                opening: Some(opening),
                ..Self::default()
            };
        }
        self.skip_rows(scene);
    }

    /// Prints a violation, the note and the goals of a task, if they have changed.
    pub(super) fn print_guidance(&mut self, frame: &Frame<'_>, out: &mut Printout) {
        let view = frame.scene.view;
        if view.violation.is_some() && view.violation != self.violation {
            out.say("A violation has stopped time. `why` explains it, and `run` goes on");
        }
        self.violation.clone_from(&view.violation);

        if panes::note(frame) != self.note {
            self.print_note(frame, out);
        }

        let Some(task) = &view.assignment else { return };
        let progress = task.progress();
        match self.summary.replace(progress.summary.clone()) {
            None => {
                panes::task(&progress, out);
                out.say(help::FOR_TASKS);
            }
            Some(before) if before != progress.summary => out.say(&progress.summary),
            Some(_) => {}
        }
    }

    pub(super) fn print_note(&mut self, frame: &Frame<'_>, out: &mut Printout) {
        self.note = panes::note(frame);
        out.append(self.note.clone());
    }
}
