//! Turns the records of a run into its output: the events or the Story, and the diagram.

use std::io::{self, Write};

#[cfg(feature = "tui")]
use raft_play_screen::app::repl::{ScriptView, ScriptViewReply};
use raft_simulator::explain::attribute_commands_to_script;
use raft_simulator::playground::{Narrator, Record, Simulation, Spacetime, TraceEvent, Weight};

use super::line::{print_story_line, terminal_columns};
use super::story::StoryPrinter;
use crate::cli::start::SceneTexts;
use crate::cli::{Format, RunArgs};

/// Prints the events of a run, and adds them to its diagram.
pub(super) struct RunOutputWriter<'a, O> {
    out: &'a mut O,
    printer: EventPrinter,
    /// Describes the events for the Story and the diagram.
    narrator: Narrator,
    pub(super) diagram: Option<Spacetime>,
    /// The width of the terminal. `None` if standard output is a file or a pipe.
    columns: Option<u16>,
    #[cfg(feature = "tui")]
    script_view: ScriptView,
}

enum EventPrinter {
    Silent,
    /// Prints a line for each event that is at least as important as `min_weight`.
    Lines {
        narrator: Box<Narrator>,
        min_weight: Weight,
    },
    Story(StoryPrinter),
}

impl<'a, O: Write> RunOutputWriter<'a, O> {
    /// Creates a writer for the output that `--format`, `--story` and `--all` select.
    pub(super) fn new(
        args: &RunArgs,
        narrator: Narrator,
        diagram: Option<Spacetime>,
        out: &'a mut O,
    ) -> Self {
        let printer = match args.format {
            Format::Text if args.story => EventPrinter::Story(StoryPrinter::new()),
            Format::Text => EventPrinter::Lines {
                narrator: Box::new(narrator.clone()),
                min_weight: if args.all { Weight::Routine } else { Weight::Step },
            },
            Format::Json => EventPrinter::Silent,
        };

        Self {
            out,
            printer,
            narrator,
            diagram,
            columns: terminal_columns(),
            #[cfg(feature = "tui")]
            script_view: ScriptView::default(),
        }
    }

    /// Prints the violations from before the run, which its events do not mention.
    pub(super) fn print_earlier_violations(&mut self, world: &Simulation) -> io::Result<()> {
        if matches!(self.printer, EventPrinter::Silent) {
            return Ok(());
        }

        // The narrator describes only records, so each violation is wrapped in one.
        for (ordinal, violation) in (0..).zip(world.violations()) {
            let record = Record {
                at: world.now(),
                ordinal,
                what: TraceEvent::Violated(violation.clone()),
            };
            if let Some(line) = self.narrator.tell(&record) {
                print_story_line(self.out, &line, self.columns)?;
            }
        }
        Ok(())
    }

    /// Prints the events since the last call, and adds them to the diagram.
    ///
    /// `is_scripted` is true after a command of a scene, which must not be credited to the user.
    pub(super) fn print_new_events(&mut self, world: &mut Simulation, is_scripted: bool) -> io::Result<()> {
        let requests = world.request_ids();
        let records = world.drain_records();

        // Only the diagram and the Story need the meaning of each line.
        let mut narrated_lines = Vec::new();
        if self.diagram.is_some() || matches!(self.printer, EventPrinter::Story(_)) {
            narrated_lines = self.narrator.narrate_records(&records, &requests);
        }
        if is_scripted {
            attribute_commands_to_script(&mut narrated_lines);
        }

        if let Some(diagram) = &mut self.diagram {
            diagram.add_records(&records, &narrated_lines);
        }

        match &mut self.printer {
            EventPrinter::Silent => {}
            EventPrinter::Story(story) => story.add_lines(&narrated_lines, self.out)?,
            EventPrinter::Lines { narrator, min_weight } => {
                // The narrator needs all records, including those of hidden lines.
                for line in records.iter().filter_map(|record| narrator.tell(record)) {
                    if line.weight >= *min_weight {
                        print_story_line(self.out, &line, self.columns)?;
                    }
                }
            }
        }
        Ok(())
    }

    /// Prints the buffered rows of the Story, and then the answer to a line such as `status`. A line
    /// without an answer gets a warning.
    #[cfg_attr(
        not(feature = "tui"),
        expect(unused_variables, reason = "this build reads no plain scripts")
    )]
    pub(super) fn print_view_command(
        &mut self,
        line: &str,
        world: &mut Simulation,
        scene: &SceneTexts,
        stderr: &mut impl Write,
    ) -> io::Result<()> {
        self.flush_story()?;

        #[cfg(not(feature = "tui"))]
        unreachable!("this build reads no plain scripts");
        #[cfg(feature = "tui")]
        match self.script_view.execute_line(line, world, scene.labels.as_ref()) {
            Ok(ScriptViewReply::Text(printout)) => write!(self.out, "{}", printout.text(self.columns, false)),
            Ok(ScriptViewReply::Json) => {
                let report = crate::cli::report::format_run_report_json(world, &scene.server_names());
                writeln!(self.out, "{report}")
            }
            Ok(ScriptViewReply::NeedsScreen) => {
                writeln!(stderr, "warning: `{line}` needs the screen, so `run` skips it")
            }
            Err(problem) => writeln!(stderr, "warning: `{line}`: {problem}"),
        }
    }

    /// Prints the buffered rows of the Story. The other printers buffer nothing.
    pub(super) fn flush_story(&mut self) -> io::Result<()> {
        match &mut self.printer {
            EventPrinter::Story(story) => story.flush(self.out),
            EventPrinter::Silent | EventPrinter::Lines { .. } => Ok(()),
        }
    }
}
