//! Changes the seed, or switches between plain Figure 2 and the whole algorithm. A run can do neither, so it
//! begins again.

use raft_consensus::__private::{is_plain_figure_2, with_plain_figure_2};
use raft_play_files::__private::slides::reseeded;
use raft_play_files::__private::typed::with_labels;
use raft_play_files::possible;
use raft_play_files::save::share::Begun;
use raft_play_files::save::{Save, SavedRun};

use super::App;
use crate::cluster::session::Playable;
use crate::state::opening::Opening;
use crate::store::files::{ClusterSource, ScreenFiles};
use crate::store::open::ResolvedOpenRequest;

impl<W: Playable> App<W> {
    pub(super) fn begin_again(&mut self, is_plain: bool) {
        let name = if is_plain {
            "plain Figure 2"
        } else {
            "the whole algorithm"
        };
        if is_plain_figure_2(self.session.snapshot().settings.rules) == is_plain {
            return self.tell(format!("This run follows {name} already"));
        }

        let leaves_data_folder = self.openings.is_in_data_folder;
        let opened = self.start_of_run().and_then(|mut start| {
            let rules = &mut start.image.settings.rules;
            *rules = with_plain_figure_2(*rules, is_plain);
            self.open_start(start, self.has_typed_logs())
        });
        self.tell_of_start(opened, &format!("as {name}"), leaves_data_folder);
    }

    pub(super) fn reseed(&mut self, seed: u64) {
        let leaves_data_folder = self.openings.is_in_data_folder;
        let begun = self.cx().current_run().and_then(|run| run.past?.start);
        let opened = match begun {
            Some(Begun::Fresh { nodes, .. }) => self.open(Opening::New(Some(nodes), Some(seed))),
            Some(Begun::Shipped(scene)) => self.open_with_seed(Some(scene), seed),
            Some(Begun::Save(_)) | None => self.open_with_seed(None, seed),
        };
        self.tell_of_start(opened, &format!("with seed {seed}"), leaves_data_folder);
    }

    fn open_with_seed(&mut self, scene: Option<String>, seed: u64) -> Result<(), String> {
        let start = self.start_of_run()?;
        let start = reseeded(start, self.session.story().labels(), scene, seed)?;

        // The address of typed logs has no seed.
        self.open_start(start, false)
    }

    fn tell_of_start(&mut self, opened: Result<(), String>, how: &str, has_left_data_folder: bool) {
        match opened {
            // The opening has said that the run is without files now, which matters more.
            Ok(()) if has_left_data_folder => {}
            Ok(()) => self.tell_keys(
                format!(
                    "The run begins again, {how}. {} returns",
                    self.toast_state.way_to("undo")
                ),
                format!("The run begins again, {how}."),
            ),
            Err(sentence) => self.complain(sentence),
        }
    }

    fn start_of_run(&mut self) -> Result<Save, String> {
        const NO_SAVE: &str = "Your own programs follow their own algorithm";

        let SavedRun { save, past, .. } = self.cx().current_run().ok_or(NO_SAVE)?;
        if save.solution.is_some() {
            return Err("A task keeps its settings".to_owned());
        }
        let Some(past) = past else { return Ok(save) };

        let files = self.files.get_mut();
        let mut start = files.begin_past(&past)?;
        Ok(files.current_run(&mut start).ok_or(NO_SAVE)?.save)
    }

    fn open_start(&mut self, start: Save, has_typed_logs: bool) -> Result<(), String> {
        let labels = self.session.story().labels().cloned();

        let find = |files: &mut dyn ScreenFiles<W>| {
            let mut opened = files.open(ClusterSource::state(start.clone(), labels.clone()))?;

            // Typed logs stay typed logs, with a link that has the setting.
            let state = possible::plain_state(&opened.world.snapshot()).ok();
            let opening = match state.zip(labels).filter(|_| has_typed_logs) {
                Some((state, labels)) => Opening::Logs(with_labels(state, labels), None),
                None => Opening::Run(Box::new(start.into())),
            };
            Ok(ResolvedOpenRequest::plain(opened, opening))
        };
        self.replace(find, None)
    }
}
