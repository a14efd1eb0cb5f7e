//! Creates an application, with the first cluster that it shows.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use raft_play_files::__private::{LogTableLabels, latest_plan};
use raft_play_files::possible::State;
use raft_server::machine::{Inspect, KeyValue};

use super::opening::version_of;
use super::{App, Start};
use crate::cluster::session::Playable;
use crate::cluster::simulated::NarratedWorld;
use crate::state::opening::Opening;
use crate::store::begin::ClusterDataFolder;
use crate::store::files::{OpenedCluster, Owner};
use crate::store::history::Slots;
use crate::store::lesson::change_view;
use crate::store::open::{ActivityAfterOpen, OpenError, ResolvedOpenRequest};
use crate::store::simulated::{Desk, Store};

impl App<NarratedWorld<KeyValue>> {
    /// Creates an application that shows an opening. The notes of `start` follow its own.
    ///
    /// `history` keeps the user's work. The servers' files are in `data_dir`, if it is given.
    ///
    /// # Errors
    ///
    /// Says what can't be opened.
    pub fn showing<S: Store + 'static>(
        opening: Opening,
        (desk, history): (Desk<S>, Option<Arc<dyn Slots>>),
        data_dir: Option<PathBuf>,
        start: Start,
    ) -> Result<Self, OpenError> {
        showing(
            opening,
            desk,
            history,
            data_dir.map(ClusterDataFolder::from),
            start,
        )
    }

    /// Writes the servers' files to an empty folder that is deleted later.
    ///
    /// # Errors
    ///
    /// Says why the servers must run without files.
    pub fn mirror_to_temporary(&mut self, folder: PathBuf) -> Result<(), String> {
        mirror_to_temporary(self, folder)
    }
}

impl<W: Playable> App<W> {
    /// Creates an application for a cluster that is open already.
    pub(crate) fn playing(world: W, files: Owner<W>, start: Start) -> Self {
        let mut app = Self::with(world, files, start);
        app.begin_play(None);
        app.advance_activity(Some(Duration::ZERO));
        app
    }
}

/// Like [`App::showing`], for any state machine.
pub fn showing<M: Inspect + Default, S: Store + 'static>(
    opening: Opening,
    desk: Desk<S>,
    history: Option<Arc<dyn Slots>>,
    data_dir: Option<ClusterDataFolder>,
    mut start: Start,
) -> Result<App<NarratedWorld<M>>, OpenError> {
    let continues = history.as_deref().and_then(|slots| version_of(&opening, slots));
    let is_in_data_folder = data_dir.is_some();
    let (mut files, resolved) = open_first(opening, desk, data_dir)?;
    let ResolvedOpenRequest {
        opened,
        opening,
        purpose,
    } = resolved;
    let OpenedCluster {
        world,
        title,
        mut notes,
        pose,
    } = opened;

    if !start.notes.is_empty() {
        notes.append(&mut start.notes);
        files.get_mut().replace_notes(&notes);
    }
    let runs = match &pose {
        Some(pose) => pose.is_running,
        // The notes of a scene may ask for a prediction.
        None => notes.is_empty() && !matches!(opening, Opening::Code(_) | Opening::Logs(..)),
    };
    start.is_paused |= !runs;
    start.first_steps &= matches!(opening, Opening::New(..));

    let mut app = App::with(
        world,
        files,
        Start {
            title,
            notes,
            ..start
        },
    );
    app.autosave.saver.slots = history;
    app.cx().begin_keeping(continues);
    app.begin(opening, pose, purpose);

    // The browser has an entry for the first address already.
    app.openings.navigation = None;
    app.openings.is_in_data_folder = is_in_data_folder;
    Ok(app)
}

type FirstCluster<W> = (Owner<W>, ResolvedOpenRequest<W>);

/// Opens the first cluster. Only that one can have a data folder.
fn open_first<M: Inspect + Default, S: Store + 'static>(
    opening: Opening,
    mut desk: Desk<S>,
    data_dir: Option<ClusterDataFolder>,
) -> Result<FirstCluster<NarratedWorld<M>>, OpenError> {
    // The folder may contain a cluster already, which then continues.
    if let (&Opening::New(nodes, seed), Some(folder)) = (&opening, &data_dir) {
        let seed = seed.unwrap_or_else(|| desk.store.seed());
        let opened = desk.open_folder(folder.clone(), nodes, seed)?;
        return Ok((
            Owner::new(desk),
            ResolvedOpenRequest::plain(opened, Opening::New(nodes, Some(seed))),
        ));
    }

    let opening = match opening {
        Opening::Quiz(None, count) => Opening::Quiz(Some(latest_plan(desk.store.seed())), count),
        opening => opening,
    };
    let mut files = Owner::<NarratedWorld<M>>::new(desk);
    let mut resolved = files.get_mut().find(opening)?;
    if let Some(folder) = data_dir {
        resolved.opened.world.move_to_folder(folder.path)?;
    }
    Ok((files, resolved))
}

/// Creates an application that shows a real cluster, or the recording of one.
#[cfg(feature = "terminal")]
pub fn observing<S: Store + 'static>(
    world: crate::cluster::observed::ObservedWorld,
    desk: crate::store::observed::ObservedDesk<S>,
    start: Start,
) -> App<crate::cluster::observed::ObservedWorld> {
    App::playing(world, Owner::new(desk), start)
}

/// Treats the first cluster as these typed logs, although it has another seed or other rules.
pub fn show_as_typed<W: Playable>(app: &mut App<W>, state: State) {
    app.begin(Opening::Logs(state, None), None, ActivityAfterOpen::Play);
}

/// Executes the lines of a script that are about the view. They can name servers that join in it, so the
/// script is repeated first.
pub fn arrange_view<W: Playable>(app: &mut App<W>, lines: &[String]) {
    for line in lines {
        app.catch_up();
        if let Err(sentence) = change_view(&mut app.view, line, app.session.snapshot()) {
            app.complain(sentence);
        }
    }
}

/// Returns the labels of the cluster on a screen.
pub fn labels_on<W: Playable>(app: &App<W>) -> Option<&LogTableLabels> {
    app.session.story().labels()
}

/// Makes the header say that the shown run has failed its test.
pub fn show_as_failed<W: Playable>(app: &mut App<W>) {
    app.session.has_failed = true;
}

/// Like [`App::mirror_to_temporary`], for any state machine.
pub fn mirror_to_temporary<M: Inspect + Default>(
    app: &mut App<NarratedWorld<M>>,
    folder: PathBuf,
) -> Result<(), String> {
    let world = app.session.world_mut().world_mut();
    world.mirror_to_temporary(folder).map_err(|error| {
        // Each server would report the same.
        world.drain_complaints();
        error.to_string()
    })
}
