//! The start of a run, and the past that `--save` writes.

use raft_play_files::__private::labels_in;

use super::super::RunArgs;
use super::super::start::{NODES, Source};
use crate::error::CliError;
use crate::save::script::Script;
use crate::save::share::Begun;
use crate::save::{Past, SCENES, Save, SavedRun, Shelf};

/// Returns the source of the run, and the past up to there. A cluster from a data directory has none.
pub(super) fn source(
    args: &RunArgs,
    shelf: &Shelf,
    script: Option<&Script>,
) -> Result<(Source, Option<Past>), CliError> {
    let Some(name) = args.save_to_load.as_deref() else {
        let (nodes, seed) = (args.nodes, args.seed);
        let start = Begun::Fresh {
            nodes: nodes.unwrap_or(NODES),
            seed,
        };
        return Ok((
            Source::Fresh { nodes, seed },
            args.data_dir.is_none().then(|| Past::new(Some(start))),
        ));
    };

    let run = shelf.load_run(name)?;
    let labels = labels_in(&run).cloned();
    let SavedRun { mut save, past, .. } = run;
    let mut start = Begun::of(name, &save);
    // A script belongs to the revision of the scene with which it was recorded.
    if let (Begun::Shipped(name), Some(revision)) = (&mut start, script.and_then(Script::recorded_revision))
        && let Some(recorded) = crate::save::shipped(&SCENES.name_of(name, revision))
    {
        (save, *name) = (recorded?, SCENES.name_of(name, revision));
    }
    if !save.then.is_empty() {
        // The scheduled commands that the run executes become commands of the past.
        let end = save.image.now.after(args.duration);
        let then = save.then.iter().filter(|timed| timed.at > end).cloned().collect();
        start = Begun::Save(Box::new(Save { then, ..save.clone() }));
    }
    let past = past.filter(|past| past.start.is_some() && save.then.is_empty());
    Ok((
        Source::Save(Box::new(save), labels),
        past.or_else(|| Some(Past::new(Some(start)))),
    ))
}
