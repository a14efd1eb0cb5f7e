//! Turns the records of a run into its output: the events or the Story, and the diagram.

use std::io::{self, Write};

use raft_play_files::__private::slides::StatusOutputFormat;
use raft_server::machine::Inspect;
use raft_simulator::__private::explain::{credit_to_script, tell_with_meanings};
use raft_simulator::__private::request_ids;
use raft_simulator::__private::story::add_to_diagram;
use raft_simulator::playground::{Narrator, Record, Spacetime, TraceEvent, Weight, World};

use super::AddedRunArgs;
use super::line::{print_line, terminal_columns};
use super::story::StoryPrinter;
use crate::cli::report::json_of;
use crate::cli::start::SceneTexts;
use crate::cli::{Format, RunArgs};

pub(super) struct RunOutputWriter<'a, O> {
    out: &'a mut O,
    printer: EventPrinter,
    /// Tells the Story and the diagram.
    narrator: Narrator,
    pub(super) diagram: Option<Spacetime>,
    /// The width of the terminal. `None` if standard output is a file or a pipe.
    columns: Option<u16>,
}

enum EventPrinter {
    Nothing,
    /// Prints the events of at least this importance.
    Lines(Box<Narrator>, Weight),
    Story(StoryPrinter),
}

impl<'a, O: Write> RunOutputWriter<'a, O> {
    pub(super) fn new(
        args: &RunArgs,
        added: &AddedRunArgs,
        narrator: Narrator,
        diagram: Option<Spacetime>,
        out: &'a mut O,
    ) -> Self {
        let least = if args.all { Weight::Routine } else { Weight::Step };
        let printer = match args.format {
            Format::Text if added.story => EventPrinter::Story(StoryPrinter::new()),
            Format::Text => EventPrinter::Lines(Box::new(narrator.clone()), least),
            Format::Json => EventPrinter::Nothing,
        };
        Self {
            out,
            printer,
            narrator,
            diagram,
            columns: terminal_columns(),
        }
    }

    /// Prints the violations from before the run. Its events do not mention them.
    pub(super) fn tell_earlier_violations<M: Inspect + Default>(
        &mut self,
        world: &World<M>,
    ) -> io::Result<()> {
        if matches!(self.printer, EventPrinter::Nothing) {
            return Ok(());
        }
        for (ordinal, violation) in (0..).zip(world.violations()) {
            let record = Record {
                at: world.now(),
                ordinal,
                what: TraceEvent::Violated {
                    property: violation.property.name().to_owned(),
                    detail: violation.to_string(),
                },
            };
            if let Some(line) = self.narrator.tell(&record) {
                print_line(self.out, &line, self.columns)?;
            }
        }
        Ok(())
    }

    /// Tells what has happened since the last call. `is_scripted` is true after a command of a scene.
    pub(super) fn tell<M: Inspect + Default>(
        &mut self,
        world: &mut World<M>,
        is_scripted: bool,
    ) -> io::Result<()> {
        let requests = request_ids(world);
        let records = world.drain_records();

        let mut told = Vec::new();
        if self.diagram.is_some() || matches!(self.printer, EventPrinter::Story(_)) {
            told = tell_with_meanings(&mut self.narrator, &records, &requests);
        }
        if is_scripted {
            credit_to_script(&mut told);
        }
        if let Some(diagram) = &mut self.diagram {
            add_to_diagram(diagram, &records, &told);
        }

        match &mut self.printer {
            EventPrinter::Nothing => Ok(()),
            EventPrinter::Story(story) => story.add(&told, self.out),
            EventPrinter::Lines(narrator, least) => {
                // The narrator needs all records, including those of hidden lines.
                let lines = records.iter().filter_map(|record| narrator.tell(record));
                let mut shown = lines.filter(|line| line.weight >= *least);
                shown.try_for_each(|line| print_line(self.out, &line, self.columns))
            }
        }
    }

    /// Prints the cluster, after all that has happened so far.
    pub(super) fn print_status<M: Inspect + Default>(
        &mut self,
        world: &mut World<M>,
        form: StatusOutputFormat,
        scene: &SceneTexts,
    ) -> io::Result<()> {
        self.finish()?;
        match form {
            StatusOutputFormat::Json => writeln!(self.out, "{}", json_of(world, &scene.names())),
            #[cfg(feature = "tui")]
            StatusOutputFormat::Table => {
                let status = raft_play_screen::__private::status_of(world, scene.labels.as_ref());
                write!(self.out, "{}", status.text(self.columns, false))
            }
            #[cfg(not(feature = "tui"))]
            StatusOutputFormat::Table => unreachable!("this build reads no plain scripts"),
        }
    }

    /// Prints what is left.
    pub(super) fn finish(&mut self) -> io::Result<()> {
        match &mut self.printer {
            EventPrinter::Story(story) => story.finish(self.out),
            EventPrinter::Nothing | EventPrinter::Lines(..) => Ok(()),
        }
    }
}
