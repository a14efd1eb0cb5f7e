//! The people in a gradebook, and the matching of submissions to them.
//!
//! An ID alone proves nothing, because Moodle gives the same IDs to groups and to participants. So
//! the name must match too.

use std::collections::{BTreeMap, BTreeSet};

use raft_play_files::teaching::homework::plain_name;
use unicode_normalization::UnicodeNormalization as _;

use super::students::{LearningPlatform, SubmissionOwner};
use super::to_safe_line;

/// The words of a name, without case, accents and punctuation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NormalizedName(Vec<String>);

impl NormalizedName {
    /// Normalizes a name, e.g. `Zoë O'Neil-Łuk` to the words `zoe`, `oneil` and `luk`.
    pub fn new(text: &str) -> Self {
        // NFD splits an accented letter into its base letter and a combining mark.
        let is_accent_or_apostrophe =
            |character: char| matches!(character, '\u{300}'..='\u{36f}' | '\'' | '’');
        let unaccented: String = plain_name(text)
            .nfd()
            .filter(|&character| !is_accent_or_apostrophe(character))
            .nfc()
            .collect();

        // Unicode has no decomposition for these letters.
        let simplified = unaccented
            .replace('ł', "l")
            .replace('ø', "o")
            .replace('đ', "d")
            .replace('æ', "ae");

        let words = simplified.split(|character: char| !character.is_alphanumeric());
        Self(words.filter(|word| !word.is_empty()).map(str::to_owned).collect())
    }

    /// True if `other` is the same name, with the family name first or last, and with any spacing.
    fn is_same_name(&self, other: &Self) -> bool {
        let other_joined = other.join_words();
        self.joined_rotations().any(|rotation| rotation == other_joined)
    }

    fn join_words(&self) -> String {
        self.0.concat()
    }

    /// Returns each rotation of the words without spaces, e.g. `annameier` and `meieranna`.
    fn joined_rotations(&self) -> impl Iterator<Item = String> {
        let words = &self.0;
        (0..words.len()).map(|first| words[first..].concat() + &words[..first].concat())
    }

    /// True if this name is not empty, and `other` has all its words.
    fn is_part_of(&self, other: &Self) -> bool {
        !self.0.is_empty() && self.0.iter().all(|word| other.0.contains(word))
    }
}

/// A student in a gradebook.
pub struct RosterPerson {
    /// Index of the student's row in the gradebook.
    pub row: usize,
    pub id: u64,
    /// The word before the ID, e.g. `Participant`. It replaces the name in anonymous marking.
    pub id_prefix: NormalizedName,
    /// Empty in anonymous marking.
    pub name: String,
    /// Logins, addresses and numbers that a student may type in place of the name.
    pub(crate) aliases: Vec<NormalizedName>,
    /// Empty unless groups hand in together.
    pub(crate) group: String,
}

impl RosterPerson {
    /// True if `name` is this person's full name, with the given name first.
    fn has_name_in_usual_order(&self, name: &NormalizedName) -> bool {
        // Canvas writes `Meier, Anna`.
        let (family_name, given_name) = self.name.split_once(',').unwrap_or(("", &self.name));
        NormalizedName::new(&format!("{given_name} {family_name}")) == *name
    }

    /// True if `name` is this person's full name, group or alias, with the words in any rotation.
    fn has_name_or_alias(&self, name: &NormalizedName) -> bool {
        let with_umlauts_spelled_out = plain_name(&self.name)
            .replace('ä', "ae")
            .replace('ö', "oe")
            .replace('ü', "ue");
        let names =
            [&self.name, &with_umlauts_spelled_out, &self.group].map(|text| NormalizedName::new(text));

        let mut candidates = names.iter().chain(&self.aliases);
        candidates.any(|candidate| candidate.is_same_name(name))
    }

    /// True if `name` is a part of this person's name, or the other way round.
    fn has_overlapping_name(&self, name: &NormalizedName) -> bool {
        let full_name = NormalizedName::new(&self.name);
        name.is_part_of(&full_name) || full_name.is_part_of(name)
    }

    /// Returns this person's group if `owner` handed in the file for that group, or `None` for an
    /// individual submission.
    pub(crate) fn find_submitting_group(&self, owner: &SubmissionOwner) -> Option<String> {
        // Moodle 3 puts the group before the student's name.
        let group = to_moodle_folder_name(&self.group);
        let owner_starts_with_group =
            !group.is_empty() && to_moodle_folder_name(&owner.name).starts_with(&group);
        owner_starts_with_group.then_some(group)
    }
}

/// How well the name in a solution matches the people who handed it in, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AuthorNameMatch {
    /// The name is theirs, or there is no name.
    Submitter,
    /// The name says nothing about them or their classmates, e.g. a nickname.
    Unknown,
    /// The name has several words, and matches nobody in the gradebook.
    Stranger,
    /// The name belongs to another student in the gradebook.
    Classmate,
}

/// Why a submission has no row in the gradebook.
#[derive(Debug, thiserror::Error)]
pub enum RosterMismatch {
    #[error("its name is not that of a file in a download for this gradebook")]
    UnrecognizedPath,
    #[error("the gradebook has no student with the number in this name")]
    UnknownId,
    #[error("the gradebook has no group with this name")]
    UnknownGroup,
    #[error("all students who are in no group, or in several, share this folder")]
    DefaultGroup,
    #[error("the number in this name is that of `{0}` in the gradebook, so it may be a group's file")]
    IdOfOtherStudent(String),
    #[error("several students or groups in the gradebook fit this name")]
    Ambiguous,
}

/// The students of a gradebook, with indexes for looking them up. Empty without a gradebook.
#[derive(Default)]
pub struct Roster {
    platform: Option<LearningPlatform>,
    pub(crate) people: Vec<RosterPerson>,
    /// The values of this map and the next two are indices into `people`.
    by_id: BTreeMap<u64, Vec<usize>>,
    by_group: BTreeMap<String, Vec<usize>>,
    /// The keys are the words of each name, its joined rotations, and the aliases.
    by_word: BTreeMap<String, Vec<usize>>,
    /// True if the gradebook has no names.
    is_anonymous: bool,
}

/// Normalizes a group name, and drops the characters that Moodle leaves out of folder names.
/// For example, `R&D_Team` becomes `rd team`.
fn to_moodle_folder_name(group: &str) -> String {
    let folder_name = group
        .replace("amp;", "")
        .replace('_', " ")
        .replace(|character| "&<>\"`|':\\/".contains(character), "");
    plain_name(&folder_name)
}

impl Roster {
    /// Creates a roster, and indexes the people by ID, group and name.
    pub fn new(platform: LearningPlatform, people: Vec<RosterPerson>) -> Self {
        let mut roster = Self {
            platform: Some(platform),
            is_anonymous: people.iter().all(|person| person.name.is_empty()),
            ..Self::default()
        };

        for (index, person) in people.iter().enumerate() {
            roster.by_id.entry(person.id).or_default().push(index);

            if !person.group.is_empty() {
                let group = to_moodle_folder_name(&person.group);
                roster.by_group.entry(group).or_default().push(index);
            }

            let name = NormalizedName::new(&person.name);
            let aliases = person.aliases.iter().map(NormalizedName::join_words);
            let name_words = name.0.clone();
            for word in aliases.chain(name.joined_rotations()).chain(name_words) {
                roster.by_word.entry(word).or_default().push(index);
            }
        }
        Self { people, ..roster }
    }

    /// True if the gradebook is from `platform`, and has a student with this ID.
    pub fn has_student(&self, platform: LearningPlatform, id: u64) -> bool {
        self.platform == Some(platform) && self.by_id.contains_key(&id)
    }

    /// True if the marking is anonymous for the owner with this ID and name: the gradebook has no
    /// names, or the name is only a placeholder such as `Participant`.
    pub(crate) fn is_anonymous_owner(&self, id: u64, name: &str) -> bool {
        if self.is_anonymous {
            return true;
        }

        let people = self.look_up_people(&self.by_id, &id);
        people
            .iter()
            .any(|person| person.id_prefix.is_same_name(&NormalizedName::new(name)))
    }

    /// Returns the people under `key` in `by_id`, `by_group` or `by_word`.
    fn look_up_people<K: Ord>(&self, index: &BTreeMap<K, Vec<usize>>, key: &K) -> Vec<&RosterPerson> {
        let Some(positions) = index.get(key) else {
            return Vec::new();
        };
        positions.iter().map(|&position| &self.people[position]).collect()
    }

    /// Returns the people who get the grade of a submission: one student, or all members of a
    /// group. The list is never empty.
    pub fn find_grade_recipients(
        &self,
        owner: Option<&SubmissionOwner>,
    ) -> Result<Vec<&RosterPerson>, RosterMismatch> {
        let Some(owner) = owner.filter(|owner| Some(owner.platform) == self.platform) else {
            return Err(RosterMismatch::UnrecognizedPath);
        };
        // Moodle's default group has no ID. Its members need not have worked together.
        if owner.id == 0 {
            return Err(RosterMismatch::DefaultGroup);
        }

        // Try the name as that of a group. Different groups can have the same folder name.
        let members = self.look_up_people(&self.by_group, &to_moodle_folder_name(&owner.name));
        if let Some(first_member) = members.first() {
            if members.iter().any(|member| member.group != first_member.group) {
                return Err(RosterMismatch::Ambiguous);
            }
            return Ok(members);
        }

        // Otherwise, the ID and the name must both match one student.
        let owner_name = NormalizedName::new(&owner.name);
        let has_groups = !self.by_group.is_empty();
        match self.look_up_people(&self.by_id, &owner.id)[..] {
            [person] if self.matches_name_in_path(person, &owner_name) => Ok(vec![person]),
            [_, _, ..] => Err(RosterMismatch::Ambiguous),
            _ if has_groups => Err(RosterMismatch::UnknownGroup),
            [person] => Err(RosterMismatch::IdOfOtherStudent(to_safe_line(&person.name))),
            [] => Err(RosterMismatch::UnknownId),
        }
    }

    /// Returns the owner's group, if the download has a copy of the file for each of its members.
    pub(crate) fn find_group_sharing_file(&self, owner: &SubmissionOwner) -> Option<String> {
        let recipients = self.find_grade_recipients(Some(owner)).ok()?;
        recipients.first()?.find_submitting_group(owner)
    }

    /// True if Moodle or Canvas could have put `name_in_path` into the path of this person's file.
    fn matches_name_in_path(&self, person: &RosterPerson, name_in_path: &NormalizedName) -> bool {
        // There are no names to compare, and no groups that the ID could belong to.
        if self.is_anonymous && self.by_group.is_empty() {
            return true;
        }

        // Some versions of Canvas leave out letters with accents.
        let ascii_name: String = person.name.chars().filter(char::is_ascii).collect();
        let possible_names = [
            NormalizedName::new(&person.name),
            NormalizedName::new(&ascii_name),
            person.id_prefix.clone(),
        ];

        // Moodle 3 puts the group before the name.
        let group = NormalizedName::new(&to_moodle_folder_name(&person.group));
        let prefix_with_group = |name: &NormalizedName| NormalizedName([&group.0[..], &name.0[..]].concat());

        possible_names
            .iter()
            .any(|name| name.is_same_name(name_in_path) || prefix_with_group(name).is_same_name(name_in_path))
    }

    /// Rates how well `author`, the name typed into a solution, matches the people who handed it in.
    pub fn match_author_name(&self, owner: &SubmissionOwner, author: &str) -> AuthorNameMatch {
        // Of an email address, only the part before the `@` counts.
        let author = author.split_once('@').map_or(author, |(login, _)| login);
        let author = NormalizedName::new(author);

        let mut submitters = match self.find_grade_recipients(Some(owner)) {
            Ok(people) if !owner.is_anonymous => people,
            Ok(_) | Err(_) => return compare_author_with_path(&author, owner),
        };
        if let Some(group) = submitters[0].find_submitting_group(owner) {
            submitters.extend(self.look_up_people(&self.by_group, &group));
        }

        // Look for the full name. Li Wei may sign as Wei Li, unless a classmate has that name.
        let is_exact_match = |person: &&RosterPerson| person.has_name_in_usual_order(&author);
        let is_loose_match = |person: &&RosterPerson| person.has_name_or_alias(&author);
        if submitters.iter().any(is_exact_match) {
            return AuthorNameMatch::Submitter;
        }
        let namesakes = self.find_people_sharing_word(&author);
        if submitters.iter().any(is_loose_match) && !namesakes.iter().any(is_exact_match) {
            return AuthorNameMatch::Submitter;
        }
        if namesakes.iter().any(is_loose_match) {
            return AuthorNameMatch::Classmate;
        }

        // A student can leave out a part of the name, or add a middle name or a partner.
        let is_partial_match = |person: &&RosterPerson| person.has_overlapping_name(&author);
        let has_several_words = author.0.len() > 1;
        if submitters.iter().any(is_partial_match) {
            AuthorNameMatch::Submitter
        } else if namesakes.iter().any(is_partial_match) {
            AuthorNameMatch::Classmate
        } else if has_several_words {
            AuthorNameMatch::Stranger
        } else {
            AuthorNameMatch::Unknown
        }
    }

    /// Returns the people who are indexed under a word of `name`, or under all its words joined.
    fn find_people_sharing_word(&self, name: &NormalizedName) -> Vec<&RosterPerson> {
        let mut words: BTreeSet<String> = name.0.iter().cloned().collect();
        words.insert(name.join_words());
        words
            .iter()
            .flat_map(|word| self.look_up_people(&self.by_word, word))
            .collect()
    }
}

/// Compares the name in a solution with the name in its path, for use without a gradebook entry.
fn compare_author_with_path(author: &NormalizedName, owner: &SubmissionOwner) -> AuthorNameMatch {
    // Canvas joins the words of a name, so search for substrings.
    let name_in_path = NormalizedName::new(&owner.name).join_words();
    if author.0.iter().all(|word| name_in_path.contains(word)) {
        AuthorNameMatch::Submitter
    } else {
        AuthorNameMatch::Unknown
    }
}
