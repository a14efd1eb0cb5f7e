//! Revisions of the included scenes and tasks.
//!
//! Links and solutions refer to a scene or a task by name, and do not contain it. So an edit makes
//! a new revision, and the earlier text moves to `assets/revisions`. A name such as `figure-8@1`
//! refers to one revision.
//!
//! `digests.txt` in that folder protects each revision against edits. A new scene has no digest and
//! can change freely, because no link refers to it yet. `tools/long-tests` requires its digest
//! before a release.

/// The revision that files of the first release imply. They do not state one.
pub(crate) const FIRST: u32 = 1;
/// The revision that files of the second release imply. New scenes also begin with it.
pub const SECOND: u32 = 2;

/// The included files of one kind.
pub struct Included {
    /// The name and the latest text of each file.
    pub(crate) current: &'static [(&'static str, &'static str)],
    /// The name, revision and text of each earlier revision. Built with [`earlier`].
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
    /// Splits a name such as `figure-8@1` into `figure-8` and 1. A name without a revision means
    /// the latest one.
    pub fn split<'a>(&self, name: &'a str) -> (&'a str, u32) {
        if let Some((base_name, suffix)) = name.split_once('@')
            && let Ok(revision) = suffix.parse()
        {
            return (base_name, revision);
        }
        (name, self.latest_revision(name))
    }

    /// Returns the name with an explicit revision, e.g. `figure-8@1`, which later builds resolve to
    /// the same text.
    pub(crate) fn name_with_revision(&self, name: &str) -> String {
        let (base_name, revision) = self.split(name);
        format!("{base_name}@{revision}")
    }

    /// Returns the shortest name of a revision: e.g. `figure-8` for the latest one, and
    /// `figure-8@1` for an earlier one.
    pub fn name_of(&self, name: &str, revision: u32) -> String {
        if revision == self.latest_revision(name) {
            name.to_owned()
        } else {
            format!("{name}@{revision}")
        }
    }

    /// Returns the text for a name such as `figure-8` or `figure-8@1`.
    pub(crate) fn find_text_by_name_and_revision(&self, name: &str) -> Option<&'static str> {
        let (base_name, revision) = self.split(name);
        if revision != self.latest_revision(base_name) {
            return self.find_earlier_text(base_name, revision);
        }
        let (_, text) = self
            .current
            .iter()
            .find(|(file_name, _)| *file_name == base_name)?;
        Some(text)
    }

    /// Returns the revision under which the text of `revision` is stored.
    ///
    /// Many files were equal in the first two revisions. Those are stored only as the second.
    pub(crate) fn resolve_stored_revision(&self, name: &str, revision: u32) -> u32 {
        if revision == FIRST && self.find_earlier_text(name, FIRST).is_none() {
            SECOND
        } else {
            revision
        }
    }

    fn find_earlier_text(&self, name: &str, revision: u32) -> Option<&'static str> {
        let (_, _, text) = self
            .earlier
            .iter()
            .find(|&&(file_name, file_revision, _)| file_name == name && file_revision == revision)?;
        Some(text)
    }

    /// Returns the revision of the current text: one above the newest earlier revision, and at
    /// least [`SECOND`].
    fn latest_revision(&self, name: &str) -> u32 {
        let mut latest = SECOND;
        for &(file_name, earlier_revision, _) in self.earlier {
            if file_name == name {
                latest = latest.max(earlier_revision + 1);
            }
        }
        latest
    }

    /// Returns the expected lines of `digests.txt`: the name and the digest of each revision.
    #[cfg(test)]
    fn compute_digest_lines(&self) -> Vec<String> {
        let current_names = self.current.iter().map(|(name, _)| self.name_with_revision(name));
        let earlier_names = self
            .earlier
            .iter()
            .map(|&(name, revision, _)| self.name_of(name, revision));
        current_names
            .chain(earlier_names)
            .map(|name| {
                format!(
                    "{name} {:032x}",
                    crate::digest::digest(self.find_text_by_name_and_revision(&name).unwrap())
                )
            })
            .collect()
    }
}

/// The name and the digest of each revision that must not change, one on each line.
#[cfg(test)]
const DIGESTS: &str = crate::included!("assets/revisions/digests.txt");

/// True if a revision of this scene has a digest, so that links can rely on the scene.
#[cfg(test)]
pub(crate) fn has_stored_digest(scene: &str) -> bool {
    DIGESTS.lines().any(|line| name_in_digest_line(line) == scene)
}

/// Returns e.g. `figure-8` for a line that begins with `figure-8@1`.
#[cfg(test)]
fn name_in_digest_line(line: &str) -> &str {
    line.split_once('@').map_or(line, |(name, _)| name)
}

#[cfg(test)]
mod tests {
    use super::{DIGESTS, has_stored_digest, name_in_digest_line};
    use crate::save::SCENES;
    use crate::teaching::homework::TASKS;

    #[track_caller]
    fn assert_digests_are_stored(mut lines: Vec<String>) {
        lines.retain(|line| DIGESTS.lines().all(|stored_line| stored_line != line));
        assert!(
            lines.is_empty(),
            "add to assets/revisions/digests.txt:\n{}",
            lines.join("\n")
        );
    }

    #[test]
    fn revisions_never_change() {
        let mut scene_lines = SCENES.compute_digest_lines();
        scene_lines.retain(|line| has_stored_digest(name_in_digest_line(line)));
        let actual_lines = [scene_lines, TASKS.compute_digest_lines()].concat();

        let is_changed = |stored_line: &&str| actual_lines.iter().all(|line| line != stored_line);
        let changed: Vec<_> = DIGESTS.lines().filter(is_changed).collect();
        assert!(
            changed.is_empty(),
            "make a new revision, see CONTRIBUTING.md: {changed:?}"
        );

        assert_digests_are_stored(actual_lines);
    }

    #[test]
    #[ignore = "only a release must protect its new scenes"]
    fn a_release_protects_every_scene() {
        assert_digests_are_stored(SCENES.compute_digest_lines());
    }
}
