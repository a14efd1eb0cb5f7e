//! Lists the saves that a user can open, with their titles.

use std::fs;
use std::path::{Path, PathBuf};

use raft_play_syntax::nearest::nearest;

use super::automatic::{LAST, PREVIOUS, SPARE, is_automatic, is_history_name, is_unfinished_task_name};
use super::{
    SAVES_FOLDER, SaveFolders, is_valid_save_name, list_ron_files, read_save_text, save_name_from_path,
    shipped_names,
};
use crate::save::{BYTES_MAX, SaveError, neutralised, parse_save_header, scenes};

/// Maximum number of files that are listed per folder.
const LISTED_MAX: usize = 200;
/// Maximum number of the user's saves that an error names.
const NAMED_MAX: usize = 20;
/// Maximum size of a file that is read for its title, in bytes.
const TITLED_MAX: u64 = 256 << 10;
/// Maximum size of all files that are read for the titles in a list, in bytes.
const TITLES_MAX: u64 = 8 << 20;

/// Location of a listed save.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Origin {
    /// A built-in scene.
    Shipped,
    /// A file in the folder for saves.
    File(PathBuf),
    /// A file in another folder that was used recently.
    Recent(PathBuf),
    /// The automatic save `last`.
    Last(PathBuf),
    /// The automatic save `previous`.
    Previous(PathBuf),
    /// The automatic save of an unfinished task.
    Unfinished(PathBuf),
}

/// A save in a list.
#[derive(Debug)]
pub struct Listed {
    /// Name for loading it.
    pub name: String,
    /// Title, if it has one. Contains an error if the save can't be read.
    pub title: Result<Option<String>, SaveError>,
    /// Location of the save.
    pub origin: Origin,
}

impl SaveFolders {
    /// Lists all saves, in this order: automatic saves, recent files in other folders, built-in
    /// scenes, local files, and older files in other folders. A local file replaces the scene with
    /// the same name.
    pub fn list(&self) -> Vec<Listed> {
        let local_saves = self.find_local_saves();
        let recent_paths = self.recent();
        let (recent_files, older_files): (Vec<_>, Vec<_>) = self
            .find_saves_in_other_folders(&local_saves)
            .into_iter()
            .partition(|path| recent_paths.contains(path));

        let mut builder = SaveListBuilder::new();
        self.add_automatic_saves(&mut builder);
        builder.add_files_from_other_folders(&recent_files);
        self.add_scenes_and_local_saves(&mut builder, local_saves);
        // Older files come last, so that they don't push the scenes out of view.
        builder.add_files_from_other_folders(&older_files);
        builder.entries
    }

    /// Returns the names and paths of the saves in `saves`, then of those in the folder itself.
    fn find_local_saves(&self) -> Vec<(String, PathBuf)> {
        let mut saves = list_saves_in_folder(&self.folder.join(SAVES_FOLDER));
        saves.extend(list_saves_in_folder(&self.folder));
        saves
    }

    /// Returns the remembered files that still exist, except for `local_saves` and `last`.
    fn find_saves_in_other_folders(&self, local_saves: &[(String, PathBuf)]) -> Vec<PathBuf> {
        let last_path = self.last_autosave_path();
        let is_listed_already = |path: &PathBuf| {
            let is_local = local_saves.iter().any(|(_, local_path)| {
                std::path::absolute(local_path).is_ok_and(|absolute_path| absolute_path == *path)
            });
            is_local || last_path.as_ref() == Some(path)
        };

        self.read_remembered_paths()
            .into_iter()
            .filter(|path| path.is_file() && !is_listed_already(path))
            .take(LISTED_MAX)
            .collect()
    }

    fn add_automatic_saves(&self, builder: &mut SaveListBuilder) {
        if let Some(path) = self.last_autosave_path()
            && path.is_file()
        {
            builder.add_file_if_save(LAST, &path, Origin::Last);
        }

        for name in [SPARE].into_iter().chain(PREVIOUS) {
            if let Some(path) = self.automatic(name)
                && path.is_file()
            {
                builder.add_file_if_save(name, &path, Origin::Previous);
            }
        }

        for (name, path) in self.find_unfinished_tasks() {
            builder.add_file_if_save(&name, &path, Origin::Unfinished);
        }
    }

    fn add_scenes_and_local_saves(
        &self,
        builder: &mut SaveListBuilder,
        mut local_saves: Vec<(String, PathBuf)>,
    ) {
        // The built-in scenes only work with the key-value store.
        if !self.machine_vtable.is_custom_machine() {
            for (scene_name, scene_text) in scenes::TEXTS {
                // A local file with the name of a scene takes its place in the list.
                match local_saves.iter().position(|(name, _)| name == scene_name) {
                    Some(index) => {
                        let (name, path) = local_saves.remove(index);
                        builder.add_file_if_save(&name, &path, Origin::File);
                    }
                    None => builder.add_scene(scene_name, scene_text),
                }
            }
        }

        for (name, path) in local_saves {
            // An earlier release let users save under names such as `previous-12`. Those names
            // refer to the history, so such a file is listed by its path.
            let name = if is_history_name(&name) {
                path.display().to_string()
            } else {
                name
            };
            if !builder.has_entry_named(&name) {
                builder.add_file_if_save(&name, &path, Origin::File);
            }
        }
    }

    /// Returns the names and paths of the automatic saves of unfinished tasks, ordered by name.
    fn find_unfinished_tasks(&self) -> Vec<(String, PathBuf)> {
        let last_path = self.last_autosave_path();
        let Some(folder) = last_path.as_deref().and_then(Path::parent) else {
            return Vec::new();
        };
        list_ron_files(folder)
            .into_iter()
            .filter(|(name, _)| is_unfinished_task_name(name))
            .take(LISTED_MAX)
            .collect()
    }

    /// Returns the names of the user's saves, without duplicates.
    fn list_user_save_names(&self) -> Vec<String> {
        let mut names = Vec::new();
        for Listed { name, origin, .. } in self.list() {
            let name = match &origin {
                Origin::Shipped | Origin::Previous(_) => continue,
                // A recent file is listed by its path, but its plain name loads it too.
                Origin::Recent(path) => save_name_from_path(path).map_or(name, str::to_owned),
                Origin::File(_) | Origin::Last(_) | Origin::Unfinished(_) => name,
            };
            if !names.contains(&name) {
                names.push(name);
            }
        }
        names
    }

    /// Returns the error for a name that matches no save. It lists the saves, and suggests the most
    /// similar name among them and `extra_suggestions`.
    pub(super) fn build_unknown_save_error(&self, name: &str, extra_suggestions: &[&str]) -> SaveError {
        let scene_names: Vec<&str> = shipped_names().collect();

        // The source folder has a file for each scene, and the error names the scenes anyway.
        let mut user_save_names = self.list_user_save_names();
        user_save_names.retain(|name| !scene_names.contains(&name.as_str()));

        // `list` omits scripts and tasks, but users can open those by name too.
        let local_files = self.find_local_saves();
        let candidates = local_files
            .iter()
            .map(|(file_stem, _)| file_stem.as_str())
            .chain(user_save_names.iter().map(String::as_str))
            .chain(scene_names.iter().copied())
            .chain(extra_suggestions.iter().copied());
        let mut hint = match nearest(name, candidates) {
            Some(suggestion) => format!(" Did you mean `{suggestion}`?"),
            None => String::new(),
        };

        if user_save_names.len() > NAMED_MAX {
            user_save_names.truncate(NAMED_MAX);
            user_save_names.push("and more".to_owned());
        }
        if !user_save_names.is_empty() {
            hint = format!("{hint} Your saves: {}.", user_save_names.join(", "));
        }

        SaveError::Unknown {
            name: neutralised(name),
            hint: neutralised(&hint),
            shipped: scene_names.join(", "),
        }
    }
}

/// Collects the entries of [`SaveFolders::list`], and limits the bytes that are read for their titles.
struct SaveListBuilder {
    entries: Vec<Listed>,
    /// Total size of the files that may still be read for their titles, in bytes.
    title_budget: u64,
}

impl SaveListBuilder {
    const fn new() -> Self {
        Self {
            entries: Vec::new(),
            title_budget: TITLES_MAX,
        }
    }

    fn has_entry_named(&self, name: &str) -> bool {
        self.entries.iter().any(|entry| entry.name == name)
    }

    fn add_scene(&mut self, name: &str, text: &str) {
        self.entries.push(Listed {
            name: name.to_owned(),
            title: parse_save_header(text, name).map(|header| header.title),
            origin: Origin::Shipped,
        });
    }

    /// Adds a file with its title, unless it turns out to be another kind of RON, such as a script.
    ///
    /// A file that is large or exceeds the budget is not read, and is listed without a title.
    fn add_file_if_save(&mut self, name: &str, path: &Path, make_origin: fn(PathBuf) -> Origin) {
        let file_size = fs::metadata(path).map_or(0, |metadata| metadata.len());
        let title = if file_size > self.title_budget.min(TITLED_MAX) {
            Ok(None)
        } else {
            self.title_budget -= file_size;
            let header = read_save_text(path, BYTES_MAX)
                .and_then(|text| parse_save_header(&text, &path.display().to_string()));
            match header {
                // Only saves have `nodes`.
                Ok(header) if header.nodes.is_none() => return,
                Ok(header) => Ok(header.title.as_deref().map(neutralised)),
                Err(error) => Err(error),
            }
        };

        self.entries.push(Listed {
            name: name.to_owned(),
            title,
            origin: make_origin(path.to_owned()),
        });
    }

    /// Adds files with their paths as their names.
    fn add_files_from_other_folders(&mut self, paths: &[PathBuf]) {
        for path in paths {
            if let Some(name) = path.to_str() {
                self.add_file_if_save(name, path, Origin::Recent);
            }
        }
    }
}

/// Returns the names and paths of the saves in a folder, ordered by name. Omits files whose names
/// `load` does not accept.
fn list_saves_in_folder(folder: &Path) -> Vec<(String, PathBuf)> {
    list_ron_files(folder)
        .into_iter()
        .filter(|(name, path)| is_valid_save_name(name) && !is_automatic(name) && path.is_file())
        .take(LISTED_MAX)
        .collect()
}
