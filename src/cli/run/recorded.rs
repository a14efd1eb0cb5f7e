//! `raft-play run RECORDING`: prints what a real cluster has done, and runs the checks.

use std::io::Write;
use std::path::Path;
use std::process::ExitCode;

use raft_play_files::recording;
use raft_play_screen::cluster::session::Playable as _;
use raft_simulator::playground::{Rewind as _, Weight};

use super::story::StoryPrinter;
use super::{AddedRunArgs, print_line, terminal_columns};
use crate::cli::values::Expectation;
use crate::cli::{Format, RunArgs};
use crate::error::CliError;
use crate::words::shell_word;

pub(super) fn run(
    path: &Path,
    args: &RunArgs,
    added: &AddedRunArgs,
    out: &mut impl Write,
) -> Result<ExitCode, CliError> {
    if args.format == Format::Json || args.lamport.is_some() || args.save.is_some() {
        return Err(CliError::Usage(format!(
            "{} is a recording of real servers. It can only be shown as text, or on the screen: raft-play --load {}",
            path.display(),
            shell_word(path)
        )));
    }
    let wrong = |problem| CliError::Recording {
        path: path.to_owned(),
        problem,
    };
    let mut world = raft_play_screen::__private::printed_recording(recording::read(path).map_err(wrong)?);
    let columns = terminal_columns();
    let mut story = added.story.then(StoryPrinter::new);
    while world.step() || world.is_halted() {
        let told = raft_play_screen::__private::drain_told(&mut world);
        if let Some(story) = &mut story {
            story.add(&told, out)?;
        } else {
            for (line, _) in told.iter().filter(|(line, _)| line.weight > Weight::Routine) {
                print_line(out, line, columns)?;
            }
        }

        if let Some(violation) = world.violation() {
            story.iter_mut().try_for_each(|story| story.finish(out))?;
            writeln!(
                out,
                "{:>9}  {}: {}",
                violation.at, violation.property, violation.detail
            )?;
            world.go_on();
        }
    }
    story.iter_mut().try_for_each(|story| story.finish(out))?;

    let cluster = world.snapshot();
    let leader = match cluster.leaders().first() {
        Some(leader) => format!("{} leads term {}", leader.id, leader.term),
        None => "no leader".to_owned(),
    };
    let broken: Vec<_> = world.broken().collect();
    let safe = match broken.len() {
        0 => "no guarantee was violated".to_owned(),
        count => format!("{count} guarantees were violated"),
    };
    writeln!(out, "{:>9}  end: {leader}, {safe}", cluster.now)?;
    let is_expected = match args.expect {
        Expectation::None => broken.is_empty(),
        Expectation::Violation(property) => broken.contains(&property),
    };
    Ok(if is_expected {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}
