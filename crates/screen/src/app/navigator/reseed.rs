//! Changes the seed, or switches between plain Figure 2 and the whole algorithm. Neither can change
//! during a run, so the run restarts.

use raft_play_files::save::share::Begun;
use raft_play_files::save::{Save, SavedRun};
use raft_play_files::teaching::possible;
use raft_play_files::teaching::slides::reseed_initial_cluster;

use super::Navigator;
use crate::state::opening::Opening;
use crate::store::files::{ClusterSource, ScreenFiles};
use crate::store::open::ResolvedOpenRequest;
use crate::workspace::Workspace;

impl Navigator {
    /// Restarts the run with plain Figure 2 if `is_plain` is true, or with the whole algorithm.
    pub(crate) fn restart_as_figure_2_or_full_raft(&mut self, cx: &mut Workspace, is_plain: bool) {
        let algorithm_name = if is_plain {
            "plain Figure 2"
        } else {
            "the whole algorithm"
        };
        if cx.run.cluster().settings.rules.is_plain_figure_2() == is_plain {
            return cx.show_notice(format!("This run follows {algorithm_name} already"));
        }

        let was_in_data_folder = self.is_in_data_folder;
        let open_result = initial_state_of_run(cx).and_then(|mut initial_state| {
            let settings = &mut initial_state.image.settings;
            settings.rules = settings.rules.with_plain_figure_2(is_plain);
            self.open_initial_state(cx, initial_state, self.activity.has_typed_logs())
        });
        let change = format!("as {algorithm_name}");
        report_restart(cx, open_result, &change, was_in_data_folder);
    }

    /// Restarts the run from its initial state, with another seed.
    pub(crate) fn restart_with_seed(&mut self, cx: &mut Workspace, seed: u64) {
        let was_in_data_folder = self.is_in_data_folder;
        let run_origin = cx.capture_run_for_save().and_then(|run| run.past?.start);

        let open_result = match run_origin {
            Some(Begun::Fresh { nodes, .. }) => self.open(cx, Opening::New(Some(nodes), Some(seed))),
            Some(Begun::Shipped(scene)) => self.reopen_with_seed(cx, Some(scene), seed),
            Some(Begun::Save(_)) | None => self.reopen_with_seed(cx, None, seed),
        };
        report_restart(cx, open_result, &format!("with seed {seed}"), was_in_data_folder);
    }

    /// Opens the initial state of the run again, with another seed. If the run began with an
    /// included scene, `scene` is its name.
    fn reopen_with_seed(
        &mut self,
        cx: &mut Workspace,
        scene: Option<String>,
        seed: u64,
    ) -> Result<(), String> {
        let initial_state = initial_state_of_run(cx)?;
        let reseeded_state = reseed_initial_cluster(initial_state, cx.run.story().labels(), scene, seed)?;

        // Don't open it as typed logs, because their address has no seed.
        self.open_initial_state(cx, reseeded_state, false)
    }

    /// Replaces the cluster with `initial_state`, and keeps the labels of the current run.
    fn open_initial_state(
        &mut self,
        cx: &mut Workspace,
        initial_state: Save,
        has_typed_logs: bool,
    ) -> Result<(), String> {
        let labels = cx.run.story().labels().cloned();

        let resolve = |files: &mut ScreenFiles| {
            let mut opened =
                files.open_cluster(ClusterSource::from_state(initial_state.clone(), labels.clone()))?;

            // Typed logs stay typed logs, so that their link includes the changed setting.
            let logs = possible::plain_state(&opened.world.snapshot());
            let opening = match (logs, labels) {
                (Ok(logs), Some(labels)) if has_typed_logs => Opening::Logs(logs.with_labels(labels), None),
                _ => Opening::Run(Box::new(initial_state.into())),
            };
            Ok(ResolvedOpenRequest::for_play(opened, opening))
        };
        self.replace_cluster(cx, resolve, None)
    }
}

/// Shows e.g. `The run begins again, with seed 7. u returns`, or why the restart has failed.
fn report_restart(
    cx: &mut Workspace,
    open_result: Result<(), String>,
    change: &str,
    was_in_data_folder: bool,
) {
    let undo_key = cx.toast_state.key_or_command_for("undo");
    match open_result {
        // Keep the toast that says that the new run has no files, which matters more.
        Ok(()) if was_in_data_folder => {}
        Ok(()) => cx.show_notice_with_keys(
            format!("The run begins again, {change}. {undo_key} returns"),
            format!("The run begins again, {change}."),
        ),
        Err(message) => cx.show_error(message),
    }
}

/// Returns the state in which the current run began. Fails for a homework task, and for a
/// cluster of the user's programs.
fn initial_state_of_run(cx: &mut Workspace) -> Result<Save, String> {
    const NO_SAVE_ERROR: &str = "Your own programs follow their own algorithm";

    let SavedRun { save, past, .. } = cx.capture_run_for_save().ok_or(NO_SAVE_ERROR)?;
    if save.solution.is_some() {
        return Err("A task keeps its settings".to_owned());
    }

    // A run without a past is still in its initial state.
    let Some(past) = past else { return Ok(save) };

    let mut initial_world = cx.files.create_cluster_at_start_of_past(&past)?.into();
    let initial_run = cx.files.capture_run(&mut initial_world).ok_or(NO_SAVE_ERROR)?;
    Ok(initial_run.save)
}
