//! The playground at a prompt: each typed line gets a printed answer.
//!
//! Time waits between the lines. After a command it runs until the cluster has settled, unless the user has
//! paused it.

mod printed;
mod topic;

use std::time::Duration;

use raft_simulator::__private::Names;
use raft_simulator::playground::Command;

use self::printed::Printed;
use self::topic::{Sheet, Topic};
use super::App;
use super::pacing::{Mistake, Pacing, Typed};
use crate::cluster::session::{Playable, Session};
use crate::cluster::story::Step;
use crate::draw::plain::{Printout, help, panes, status, story};
use crate::input::palette;
use crate::state::action::Action;
use crate::state::intent::Intent;
use crate::state::view::{Overlay, Pace, SaveDialog, Tab};
use crate::store::host::Overwrite;

/// Returns a cluster as one line of JSON.
pub type Report<W> = fn(&mut W, &Names) -> String;

/// The answer to a line.
#[derive(Debug, Default)]
pub struct Reply {
    /// The text for standard output.
    pub printout: Printout,
    /// Problems that are not the fault of the line.
    pub warnings: Vec<String>,
    /// The reason why the line was not executed.
    pub mistake: Option<Mistake>,
}

/// An application that answers lines.
pub struct Dialogue<'a, W: Playable> {
    pacing: Pacing<'a, W>,
    report: Report<W>,
    is_paused: bool,
    /// True during the lines of `--do`. They all come before time runs by itself.
    is_starting: bool,
    reply: Reply,
    printed: Printed,
    /// The save that the last line did not replace. The same line again does.
    refused_save: Option<String>,
}

impl<'a, W: Playable> Dialogue<'a, W> {
    /// Creates a dialogue. Nothing is printed before [`begin`](Self::begin).
    pub fn new(app: &'a mut App<W>, is_paused: bool, report: Report<W>) -> Self {
        app.messages.is_at_prompt = true;
        app.is_laid_out_by_host = true;
        app.view.pace = Pace::Paused;

        Self {
            pacing: Pacing::new(app),
            report,
            is_paused,
            is_starting: false,
            reply: Reply::default(),
            printed: Printed::default(),
            refused_save: None,
        }
    }

    /// Returns the application.
    pub fn app(&mut self) -> &mut App<W> {
        self.pacing.app
    }

    /// Greets the user, and executes the lines of `--do`.
    pub fn begin(&mut self, lines: &[String]) -> Reply {
        self.print_news();

        self.is_starting = true;
        let done = lines.iter().try_for_each(|line| self.obey(line));
        self.is_starting = false;

        if done.is_ok() {
            self.run_if_due(true);
        }
        self.finish(done)
    }

    /// Executes a line.
    pub fn answer(&mut self, line: &str) -> Reply {
        let done = self.obey(line);
        self.finish(done)
    }

    /// Lets the last command of a piped script have its effect.
    pub fn end(&mut self) -> Reply {
        self.pacing.end_script();
        self.finish(Ok(()))
    }

    /// Advances the wall clock, so that work is saved. The warnings come with the next reply.
    pub fn tick(&mut self, wall: Duration) {
        self.pacing.collect();
        self.pacing.app.tick(wall);
        self.pacing.collect();
    }

    /// Returns the lines that begin with a typed one.
    pub fn continuations(&self, typed: &str) -> Vec<String> {
        let app = &*self.pacing.app;
        let Some((verb @ ("open" | "load"), name)) = typed.split_once(' ') else {
            return palette::continuations(typed, &app.scope());
        };

        let saves = app.saves().into_iter().filter(|save| save.name.starts_with(name));
        saves.map(|save| format!("{verb} {}", save.name)).collect()
    }

    fn finish(&mut self, done: Result<(), Mistake>) -> Reply {
        self.pacing.app.pause();
        self.print_news();
        Reply {
            mistake: done.err(),
            ..std::mem::take(&mut self.reply)
        }
    }

    fn obey(&mut self, line: &str) -> Result<(), Mistake> {
        let refused_save = self.refused_save.take();
        let Some(typed) = self.pacing.read(line)? else {
            return Ok(());
        };

        let topic = Topic::of(&typed.intent);
        if self.is_starting && matches!(topic, Topic::Sheet(_) | Topic::Save(_)) {
            self.run_if_due(true);
            self.print_news();
        }

        match topic {
            Topic::Change => self.change(&typed)?,
            Topic::Moment => self.travel(&typed)?,
            Topic::Sheet(sheet) => self.show(&typed, &sheet)?,
            Topic::Save(name) => self.save(&typed, &name, refused_save.as_ref() == Some(&name))?,
            Topic::Run => self.run(),
            Topic::Pause => {
                self.is_paused = true;
                self.say(
                    "Paused. `wait 100ms`, `until a leader` and `next` let time pass. `run` ends the pause",
                );
            }
            Topic::NeedsScreen => {
                self.say(&format!(
                    "`{}` needs the full screen. For that, start without --repl",
                    typed.text
                ));
            }
            Topic::Incomplete => {
                let problem = palette::missing_argument(typed.line.name, &self.pacing.scope());
                return Err(Mistake::new(&typed.text, problem));
            }
        }
        Ok(())
    }

    fn say(&mut self, text: &str) {
        self.reply.printout.say(text);
    }

    fn change(&mut self, typed: &Typed) -> Result<(), Mistake> {
        let answer = palette::answer_to(&typed.text, &self.pacing.scope());
        let remark = answer.done.or_else(|| self.way_to_old_leader(typed));
        let opening = self.pacing.place().opening;
        let is_wait = matches!(typed.intent, Intent::Wait(_));
        let is_turn = matches!(typed.intent, Intent::Released(Action::TurnNotes(_)));
        self.pacing.execute(typed)?;

        // A note would play over many frames. A second turn goes to its end at once.
        if is_turn && self.pacing.app.view.pace == Pace::Running {
            self.pacing.app.turn_notes(Step::Forward);
            self.pacing.follow();
        }
        self.pacing.app.view.pace = Pace::Paused;

        let is_opened = self.pacing.place().opening != opening;
        if is_opened {
            self.print_news();
        }
        if self.is_starting {
            return Ok(());
        }

        self.run_if_due(is_opened);
        if is_wait {
            self.print_now();
        }

        self.print_news();
        self.print(&Sheet::Window);
        if self.reply.printout.is_empty() && !self.pacing.app.has_request() {
            self.print_now();
        }
        if let Some(remark) = remark {
            self.say(&remark);
        }
        Ok(())
    }

    /// A write goes to the newest leader, but the user may want to see it fail at the old one.
    fn way_to_old_leader(&self, typed: &Typed) -> Option<String> {
        let Intent::Released(Action::Do(Command::Propose { to: None, command })) = &typed.intent else {
            return None;
        };
        let scope = self.pacing.scope();
        let old = scope.snapshot.leaders().get(1)?.id;
        Some(format!(
            "That went to the newest leader. `write {} {command}` asks {}",
            scope.cluster().argument(old),
            scope.names.of(old)
        ))
    }

    /// Lets time run after a command, and lets new servers elect a leader. Scenes, saves and typed logs stay
    /// as they are.
    fn run_if_due(&mut self, is_opened: bool) {
        let app = &*self.pacing.app;
        let is_new = app.session.extent().2.at.nanos() == 0
            && app.view.notes.steps.is_empty()
            && !app.scene().is_about_logs();

        if !self.is_paused && (self.pacing.is_unsettled() || (is_opened && is_new)) {
            self.pacing.run();
        }
    }

    fn run(&mut self) {
        self.is_paused = false;

        // This says why if time can't run.
        self.pacing.app.carry_out(Action::Run);
        if std::mem::replace(&mut self.pacing.app.view.pace, Pace::Paused) == Pace::Paused {
            return;
        }

        self.pacing.run();
        self.print_now();
    }

    fn travel(&mut self, typed: &Typed) -> Result<(), Mistake> {
        let is_step = matches!(
            typed.intent,
            Intent::Row(_) | Intent::Released(Action::NextLine | Action::PreviousLine | Action::ToMark(_))
        );
        self.print_news();
        let before = self.pacing.app.session.here();
        let was_mirrored = self.pacing.app.session.is_mirrored();
        self.pacing.execute(typed)?;

        // The screen would search for the next event over many frames.
        let app = &mut *self.pacing.app;
        let mut has_time = app.session.patience();
        while app.view.pace == Pace::ToNextLine && has_time() {
            let ticked = app.let_time_run(Session::finish_line);
            app.after(ticked);
            app.tell_of_branch();
        }
        app.view.pace = Pace::Paused;
        self.pacing.follow();

        let app = &mut *self.pacing.app;
        if was_mirrored && app.trail.is_in_data_folder && !app.session.is_mirrored() {
            app.tell("Your data folder keeps the later state, until you give a command here");
        }

        let scene = self.pacing.app.scene();
        self.printed.skip_rows(&scene);
        match self.pacing.app.session.here() {
            Some(line) if is_step && Some(line) != before => {
                story::event(&scene, line, &mut self.reply.printout);
            }
            Some(_) | None => {
                self.print_news();
                self.print_now();
            }
        }
        Ok(())
    }

    fn save(&mut self, typed: &Typed, name: &str, is_repeated: bool) -> Result<(), Mistake> {
        let app = &mut *self.pacing.app;
        let is_agreed = is_repeated || app.is_own_save(name);
        app.save(name, if is_agreed { Overwrite::Yes } else { Overwrite::No });
        app.await_save(Duration::MAX);

        if let Some(Overlay::Save(SaveDialog {
            overwrite: Some(path),
            ..
        })) = app.view.overlay.take()
        {
            self.refused_save = Some(name.to_owned());
            app.complain(format!(
                "{path} exists. Choose another name, or delete it. At a terminal, you can repeat the line"
            ));
        }
        let refusal = app.view.toast.take_if(|toast| toast.is_error);
        self.pacing.collect();
        refusal.map_or(Ok(()), |toast| Err(Mistake::new(&typed.text, toast.text)))
    }

    fn show(&mut self, typed: &Typed, sheet: &Sheet) -> Result<(), Mistake> {
        let before = self.pacing.place();
        if *sheet != Sheet::Json {
            self.pacing.execute(typed)?;
        }
        // The answer to `possible` begins a branch, whose first rows belong to its notes.
        if self.pacing.place() != before {
            self.printed.skip_rows(&self.pacing.app.scene());
        }

        self.print(sheet);
        Ok(())
    }

    /// Prints a pane, and closes it again.
    fn print(&mut self, sheet: &Sheet) {
        let app = &mut *self.pacing.app;
        let out = &mut self.reply.printout;
        match sheet {
            Sheet::Json => {
                let names = app.names().clone();
                out.verbatim((self.report)(app.session.world_mut(), &names));
            }
            Sheet::Status => {
                story::now(&app.scene(), out);
                status::print(&app.frame(), out);
            }
            Sheet::Story => story::whole(&app.scene(), out),
            Sheet::Tab(tab) => panes::tab(*tab, &app.frame(), out),
            Sheet::Note if panes::note(&app.frame()).is_empty() => out.say("No note is shown"),
            Sheet::Note => self.printed.print_note(&app.frame(), out),
            Sheet::Help(search) => {
                help::print(search.as_deref(), &app.scope(), out);
                if search.is_none() && app.view.assignment.is_some() {
                    out.say(help::FOR_TASKS);
                }
            }
            Sheet::Window => panes::window(&app.frame(), out),
        }

        app.view.overlay = None;
        app.view.zoom = None;
        app.view.tab = Tab::Node;
        app.view.shows_fields = false;
        app.follow_explanation();
        if *sheet == Sheet::Story {
            app.session.show_only(None);
        }
    }

    /// Prints all that has changed since the last call.
    fn print_news(&mut self) {
        self.pacing.collect();
        let frame = self.pacing.app.frame();
        let out = &mut self.reply.printout;

        self.printed.print_run(&frame, self.pacing.place().opening, out);
        for toast in self.pacing.said.drain(..) {
            if toast.is_error {
                self.reply.warnings.push(toast.text);
            } else {
                out.say(&toast.text);
            }
        }
        self.printed.print_guidance(&frame, out);
    }

    /// Prints the time and the situation, after the rows that have led to it.
    fn print_now(&mut self) {
        let frame = self.pacing.app.frame();
        self.printed
            .print_run(&frame, self.pacing.place().opening, &mut self.reply.printout);
        story::now(&frame.scene, &mut self.reply.printout);
    }
}
