//! Prepares the clusters of a lecture. They use the commands of the screen, so only a build with
//! the screen can read them.

use std::sync::Arc;

use raft_play_files::save::SavedRun;
use raft_play_files::teaching::slides::{CompiledLecture, SlideClusterSetup};

#[cfg(feature = "tui")]
pub(super) use self::with_screen::{compile_lecture_of_code, load_lectures, with_compile_host};
#[cfg(not(feature = "tui"))]
pub(super) use self::without_screen::{compile_lecture_of_code, load_lectures, with_compile_host};
use super::WorldSource;
use super::cluster::PreparedCluster;
use super::script::{ScriptCommands, ScriptForm, fail_on_mistakes_or_get_remarks, segment_to_script};
use crate::error::CliError;

/// A cluster that a lecture starts, with everything that the slides play on it.
#[derive(PartialEq)]
struct LectureCluster {
    /// The title of the part that starts it.
    title: String,
    setup: SlideClusterSetup,
}

impl LectureCluster {
    /// Returns true if the slides give a command or let time pass.
    fn has_activity(&self) -> bool {
        let start_time = self.setup.start.save.image.now;
        !self.setup.run.commands.is_empty() || self.setup.run.until > start_time
    }

    fn into_prepared_cluster(self, lecture_name: &str) -> PreparedCluster {
        let has_activity = self.has_activity();
        let SlideClusterSetup { start, run, .. } = self.setup;

        let mut saved_run = SavedRun::from(start.save.clone()).with_labels(start.labels.clone());
        saved_run.save.title = Some(self.title);

        let mut cluster = PreparedCluster::from(WorldSource::from_saved_run(saved_run));
        if has_activity {
            cluster.commands = Some(ScriptCommands {
                path: lecture_name.into(),
                form: ScriptForm::Exact(segment_to_script(run)),
            });
        }
        cluster
    }
}

/// Prepares each cluster that a lecture starts, with a script of what its slides play on it.
pub(super) fn prepare_lecture_clusters(
    lecture: CompiledLecture,
    name: &str,
) -> Result<Vec<PreparedCluster>, CliError> {
    // Only mistakes matter here. The remarks are for the author, who gets them from `check`.
    fail_on_mistakes_or_get_remarks(&lecture.findings, name)?;

    let mut clusters = merge_slide_runs_by_cluster(lecture);

    // A counterexample ends with a second look at the same run.
    clusters.dedup();

    // Slides with only text, such as an introduction, show an idle cluster. Skip such clusters,
    // unless there are no others.
    if clusters.iter().any(LectureCluster::has_activity) {
        clusters.retain(LectureCluster::has_activity);
    }

    let prepared = clusters
        .into_iter()
        .map(|cluster| cluster.into_prepared_cluster(name));
    Ok(prepared.collect())
}

/// Goes through all slides, and joins the runs that play on the same cluster.
fn merge_slide_runs_by_cluster(lecture: CompiledLecture) -> Vec<LectureCluster> {
    // The commands of hidden parts run too.
    let mut parts_by_number = lecture.hidden_parts;
    for (part, position) in lecture.parts.into_iter().zip(1..) {
        parts_by_number.insert(part.number_in_links(position), part);
    }

    let mut clusters = Vec::new();
    for part in parts_by_number.into_values() {
        if let Some(setup) = part.setup {
            add_or_continue_cluster(&mut clusters, setup, &part.title);
        }

        for slide in part.slides {
            if let Some(setup) = slide.setup {
                add_or_continue_cluster(&mut clusters, setup, &part.title);
            }

            // Extend the run of the current cluster: keep its commands, and take the slide's end.
            if let Some(mut slide_run) = slide.run
                && let Some(current) = clusters.last_mut()
            {
                let mut commands = std::mem::take(&mut current.setup.run.commands);
                commands.append(&mut slide_run.commands);
                current.setup.run = slide_run;
                current.setup.run.commands = commands;
            }
        }
    }
    clusters
}

/// Appends a cluster for `setup`, unless `setup` continues the last cluster.
fn add_or_continue_cluster(clusters: &mut Vec<LectureCluster>, setup: SlideClusterSetup, title: &str) {
    match clusters.last_mut() {
        // The run of a continuation contains the earlier run, so it replaces that.
        Some(last) if Arc::ptr_eq(&setup.start, &last.setup.start) => last.setup = setup,
        _ => clusters.push(LectureCluster {
            title: title.to_owned(),
            setup,
        }),
    }
}

#[cfg(feature = "tui")]
mod with_screen {
    use raft_play_files::language::LineReading;
    use raft_play_files::save::SaveFolders;
    use raft_play_files::teaching::lecture::Lecture;
    use raft_play_files::teaching::lookup::find_ambiguous_scene_files;
    use raft_play_files::teaching::slides::{
        CompiledLecture, ExportedLecture, FirstSlideMoment, LectureCompileHost, export_run_as_lecture,
        has_exportable_bookmarks,
    };

    use crate::error::CliError;

    /// Calls `callback` with the host that resolves commands and file names for the script `name`.
    #[expect(clippy::unnecessary_wraps, reason = "a build without a screen fails")]
    pub(crate) fn with_compile_host<T>(
        save_folders: &SaveFolders,
        name: &str,
        callback: impl FnOnce(&dyn LectureCompileHost) -> T,
    ) -> Result<T, CliError> {
        Ok(raft_play_screen::store::markdown::with_compile_host(
            save_folders,
            name,
            callback,
        ))
    }

    /// Compiles the Markdown of a lecture from a share code.
    #[expect(clippy::unnecessary_wraps, reason = "a build without a screen fails")]
    pub(crate) fn compile_lecture_of_code(
        code: &str,
        text: &str,
        reading: LineReading,
    ) -> Result<CompiledLecture, CliError> {
        Ok(raft_play_screen::store::markdown::compile_lecture_of_code(
            code, text, reading,
        ))
    }

    /// Loads the lecture `name`. If it is a list of scenes, returns a lecture for each scene.
    pub(crate) fn load_lectures(
        save_folders: &SaveFolders,
        name: &str,
    ) -> Result<Vec<CompiledLecture>, CliError> {
        if let Some(text) = raft_play_screen::store::markdown::text_of(save_folders, name) {
            let text = text.map_err(|error| CliError::Usage(error.to_string()))?;
            return Ok(vec![raft_play_screen::store::markdown::read_file(
                save_folders,
                name,
                &text,
            )]);
        }

        let list = Lecture::named(name)?;
        let mut lectures = Vec::new();
        for scene in &list.scenes {
            lectures.push(load_scene_as_lecture(save_folders, &list.source_of(scene))?);
        }

        // The findings about the whole lecture are reported once, with its first scene.
        if let Some(first) = lectures.first_mut() {
            first
                .findings
                .extend(find_ambiguous_scene_files(save_folders, &list));
        }
        Ok(lectures)
    }

    /// Loads a scene or a save, writes a Markdown lecture for it, and compiles that lecture.
    fn load_scene_as_lecture(save_folders: &SaveFolders, name: &str) -> Result<CompiledLecture, CliError> {
        let run = save_folders.load_run(name)?;
        let title = run.save.title.clone().unwrap_or_else(|| name.to_owned());
        let invalid_scene = |problem: String| CliError::Usage(format!("{name}: {problem}"));

        let exported = match &run.past {
            // If the save has bookmarks, a lecture shows them in place of the notes.
            Some(past) if has_exportable_bookmarks(past) => {
                export_run_as_lecture(past, run.labels(), name, FirstSlideMoment::Start)
                    .map_err(|error| invalid_scene(error.to_string()))?
            }
            // Otherwise, the lecture only opens the scene.
            _ => ExportedLecture {
                text: "## Scene\n```raft\nopen scene.ron\n```\n".to_owned(),
                start_save: Some((String::new(), run)),
            },
        };

        let mut compiled = raft_play_screen::store::markdown::compile_exported_lecture(&exported, name)
            .map_err(invalid_scene)?;
        for part in &mut compiled.parts {
            part.title.clone_from(&title);
        }
        Ok(compiled)
    }
}

/// Stubs that fail, for a build without the screen.
#[cfg(not(feature = "tui"))]
mod without_screen {
    use raft_play_files::save::SaveFolders;
    use raft_play_files::teaching::slides::{CompiledLecture, LectureCompileHost};

    use crate::error::CliError;

    fn missing_screen_error() -> CliError {
        CliError::Usage("lectures and plain scripts need a build with the feature `tui`".to_owned())
    }

    pub(crate) fn with_compile_host<T>(
        _save_folders: &SaveFolders,
        _name: &str,
        _callback: impl FnOnce(&dyn LectureCompileHost) -> T,
    ) -> Result<T, CliError> {
        Err(missing_screen_error())
    }

    pub(crate) fn compile_lecture_of_code(
        _code: &str,
        _text: &str,
        _reading: raft_play_files::language::LineReading,
    ) -> Result<CompiledLecture, CliError> {
        Err(missing_screen_error())
    }

    pub(crate) fn load_lectures(
        _save_folders: &SaveFolders,
        _name: &str,
    ) -> Result<Vec<CompiledLecture>, CliError> {
        Err(missing_screen_error())
    }
}
