//! Revisions of the included scenes and tasks.
//!
//! Links and solutions name a scene or a task, and do not contain it. So an edit makes a new revision,
//! and the earlier text moves to `assets/revisions`. The name `figure-8@1` means one revision.
//!
//! `digests.txt` there protects each revision against edits. A new scene is not in it, and can change freely,
//! because no link names it yet. `tools/long-tests` asks for its line before a release.

/// The revision of the first release, whose files name none.
pub(crate) const FIRST: u32 = 1;
/// The revision of the second release, whose files name none either. New scenes begin with it.
pub const SECOND: u32 = 2;

/// The included files of one kind.
pub struct Included {
    /// Names and today's texts.
    pub(crate) current: &'static [(&'static str, &'static str)],
    /// Names, revisions and texts, see [`earlier`].
    pub(crate) earlier: &'static [(&'static str, u32, &'static str)],
}

/// Includes files of a folder in `assets/revisions`.
macro_rules! earlier {
    ($folder:literal: $($revision:literal => [$($name:literal),+]),+) => {
        &[$($((
            $name,
            $revision,
            crate::included!("assets/revisions/", $folder, "/", $name, "@", $revision, ".ron"),
        )),+),+]
    };
}
pub(crate) use earlier;

impl Included {
    /// Returns the name without a revision, and the revision that it means.
    pub fn split<'a>(&self, name: &'a str) -> (&'a str, u32) {
        let pinned = name.split_once('@');
        let pinned = pinned.and_then(|(name, revision)| Some((name, revision.parse().ok()?)));
        pinned.unwrap_or_else(|| (name, self.latest(name)))
    }

    /// Returns the name that means the same revision in all later versions.
    pub(crate) fn pinned(&self, name: &str) -> String {
        let (name, revision) = self.split(name);
        format!("{name}@{revision}")
    }

    /// Returns the shortest name of a revision.
    pub fn name_of(&self, name: &str, revision: u32) -> String {
        if revision == self.latest(name) {
            name.to_owned()
        } else {
            format!("{name}@{revision}")
        }
    }

    /// Returns the text for a name with or without a revision.
    pub(crate) fn text(&self, name: &str) -> Option<&'static str> {
        let (name, revision) = self.split(name);
        let current = self
            .current
            .iter()
            .map(|&(name, text)| (name, self.latest(name), text));
        let mut all = current.chain(self.earlier.iter().copied());
        all.find(|file| (file.0, file.1) == (name, revision))
            .map(|file| file.2)
    }

    /// Returns the revision that has the text of this one. Many files were equal in the first two.
    pub(crate) fn stored(&self, name: &str, revision: u32) -> u32 {
        let is_stored = self
            .earlier
            .iter()
            .any(|file| (file.0, file.1) == (name, revision));
        if revision == FIRST && !is_stored {
            SECOND
        } else {
            revision
        }
    }

    fn latest(&self, name: &str) -> u32 {
        let earlier = self.earlier.iter().filter(|file| file.0 == name);
        earlier.map(|file| file.1 + 1).fold(SECOND, u32::max)
    }

    /// Returns a line with the digest of each revision.
    #[cfg(test)]
    fn digests(&self) -> Vec<String> {
        let current = self.current.iter().map(|file| self.pinned(file.0));
        let names = current.chain(self.earlier.iter().map(|file| self.name_of(file.0, file.1)));
        names
            .map(|name| format!("{name} {:032x}", crate::digest::digest(self.text(&name).unwrap())))
            .collect()
    }
}

/// The name and the digest of each revision that must not change, one on each line.
#[cfg(test)]
const DIGESTS: &str = crate::included!("assets/revisions/digests.txt");

/// True if a revision of this scene has a digest, so that links can rely on the scene.
#[cfg(test)]
pub(crate) fn is_protected(scene: &str) -> bool {
    DIGESTS.lines().any(|line| name_in(line) == scene)
}

#[cfg(test)]
fn name_in(line: &str) -> &str {
    line.split_once('@').map_or(line, |(name, _)| name)
}

#[cfg(test)]
mod tests {
    use super::{DIGESTS, is_protected, name_in};
    use crate::save::SCENES;
    use crate::teaching::homework::TASKS;

    #[track_caller]
    fn assert_stored(mut lines: Vec<String>) {
        lines.retain(|line| DIGESTS.lines().all(|stored| stored != line));
        assert!(
            lines.is_empty(),
            "add to assets/revisions/digests.txt:\n{}",
            lines.join("\n")
        );
    }

    #[test]
    fn revisions_never_change() {
        let mut scenes = SCENES.digests();
        scenes.retain(|line| is_protected(name_in(line)));
        let found = [scenes, TASKS.digests()].concat();

        let is_changed = |stored: &&str| found.iter().all(|line| line != stored);
        let changed: Vec<_> = DIGESTS.lines().filter(is_changed).collect();
        assert!(
            changed.is_empty(),
            "make a new revision, see CONTRIBUTING.md: {changed:?}"
        );

        assert_stored(found);
    }

    #[test]
    #[ignore = "only a release must protect its new scenes"]
    fn a_release_protects_every_scene() {
        assert_stored(SCENES.digests());
    }
}
