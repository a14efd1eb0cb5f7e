//! `raft-play run RECORDING`: prints what a real cluster has done, and runs the checks.

use std::io::{self, Write};
use std::path::Path;
use std::process::ExitCode;

use raft_play_files::recording;
use raft_play_screen::cluster::observed::ObservedWorld;
use raft_simulator::explain::UnobservedLeader;
use raft_simulator::playground::{StepTime as _, Weight};

use super::story::StoryPrinter;
use super::{print_story_line, terminal_columns};
use crate::cli::values::Expectation;
use crate::cli::{Format, RunArgs};
use crate::error::CliError;
use crate::words::quote_for_shell;

/// Prints the events of a recording, and a summary. The exit code is 0 if the violations match
/// `--expect`.
pub(super) fn print_recording(
    path: &Path,
    args: &RunArgs,
    out: &mut impl Write,
) -> Result<ExitCode, CliError> {
    if args.format == Format::Json || args.lamport.is_some() || args.save.is_some() {
        return Err(CliError::Usage(format!(
            "{} is a recording of real servers. It can only be shown as text, or on the screen: raft-play --load {}",
            path.display(),
            quote_for_shell(path)
        )));
    }

    let recording = recording::read(path).map_err(|problem| CliError::Recording {
        path: path.to_owned(),
        problem,
    })?;
    let mut world = raft_play_screen::cluster::observed::ObservedWorld::recorded(recording);
    print_all_events(&mut world, args.story, out)?;

    let cluster = world.snapshot();
    let leadership = match cluster.leaders().first() {
        Some(leader) => format!("{} leads term {}", leader.id, leader.term),
        None => match UnobservedLeader::find(&cluster) {
            Some(UnobservedLeader::Reported {
                follower,
                leader,
                term,
            }) => format!("{follower} reports that {leader} leads term {term}"),
            Some(UnobservedLeader::Unknown) => "the leader is unknown".to_owned(),
            None => "no leader".to_owned(),
        },
    };
    let violated: Vec<_> = world.broken().collect();
    let verdict = match violated.len() {
        0 => "no guarantee was violated".to_owned(),
        count => format!("{count} guarantees were violated"),
    };
    writeln!(out, "{:>9}  end: {leadership}, {verdict}", cluster.now)?;

    let is_expected = match args.expect {
        Expectation::None => violated.is_empty(),
        Expectation::Violation(property) => violated.contains(&property),
    };
    Ok(if is_expected {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

/// Steps through the whole recording, and prints its violations and its events or its Story.
fn print_all_events(world: &mut ObservedWorld, prints_story: bool, out: &mut impl Write) -> io::Result<()> {
    let columns = terminal_columns();
    let mut story = prints_story.then(StoryPrinter::new);

    while world.step() || world.is_halted() {
        let lines = world.drain_narrated_lines();
        if let Some(story) = &mut story {
            story.add_lines(&lines, out)?;
        } else {
            for (line, _) in lines.iter().filter(|(line, _)| line.weight > Weight::Routine) {
                print_story_line(out, line, columns)?;
            }
        }

        // A violation halts the world. Print it after the rows that led to it, and resume.
        if let Some(violation) = world.violation() {
            if let Some(story) = &mut story {
                story.flush(out)?;
            }
            writeln!(
                out,
                "{:>9}  {}: {}",
                violation.at, violation.property, violation.detail
            )?;
            world.go_on();
        }
    }

    if let Some(story) = &mut story {
        story.flush(out)?;
    }
    Ok(())
}
