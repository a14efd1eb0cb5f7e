//! The people in a gradebook, and whose a submission is.
//!
//! A number alone proves nothing, because Moodle numbers groups and participants alike. So the name
//! must agree, too.

use std::collections::{BTreeMap, BTreeSet};

use raft_play_files::homework::plain_name;
use unicode_normalization::UnicodeNormalization as _;

use super::line_of;
use super::students::{LearningPlatform, SubmissionOwner};

/// The words of a name, without case, accents and punctuation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NormalizedName(Vec<String>);

impl NormalizedName {
    pub fn of(text: &str) -> Self {
        let is_kept = |letter: &char| !matches!(letter, '\u{300}'..='\u{36f}' | '\'' | '’');
        let text: String = plain_name(text).nfd().filter(is_kept).nfc().collect();
        // Unicode does not separate the strokes of these letters.
        let text = text
            .replace('ł', "l")
            .replace('ø', "o")
            .replace('đ', "d")
            .replace('æ', "ae");
        let words = text.split(|letter: char| !letter.is_alphanumeric());
        Self(words.filter(|word| !word.is_empty()).map(str::to_owned).collect())
    }

    /// True if the other name has these words, with the family name first or last, and with any gaps.
    fn is(&self, other: &Self) -> bool {
        let letters = other.0.concat();
        self.spellings().any(|spelling| spelling == letters)
    }

    /// Returns the joined words, with each of them first in turn.
    fn spellings(&self) -> impl Iterator<Item = String> {
        (0..self.0.len()).map(|first| self.0[first..].concat() + &self.0[..first].concat())
    }

    fn is_part_of(&self, other: &Self) -> bool {
        !self.0.is_empty() && self.0.iter().all(|word| other.0.contains(word))
    }
}

pub struct RosterPerson {
    /// Position in the gradebook.
    pub row: usize,
    pub id: u64,
    /// The word before the number, which stands for the name in anonymous marking.
    pub title: NormalizedName,
    /// Empty in anonymous marking.
    pub name: String,
    /// Logins, addresses and numbers that a student may type in place of the name.
    pub(crate) aliases: Vec<NormalizedName>,
    /// Empty unless groups hand in together.
    pub(crate) group: String,
}

impl RosterPerson {
    /// True if this is the name in its usual order. Canvas puts the family name before a comma.
    fn is_called(&self, name: &NormalizedName) -> bool {
        let (family, given) = self.name.split_once(',').unwrap_or(("", &self.name));
        NormalizedName::of(&format!("{given} {family}")) == *name
    }

    /// Returns the group for which this person has handed in a file, or `None` if it is their own.
    pub(crate) fn group_of(&self, owner: &SubmissionOwner) -> Option<String> {
        let group = folder_name(&self.group);
        (!group.is_empty() && folder_name(&owner.name).starts_with(&group)).then_some(group)
    }
}

/// How the name in a solution fits the people who have handed it in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AuthorNameMatch {
    /// It is theirs, or there is no name.
    Own,
    /// It says nothing about them or their classmates, such as a nickname.
    Unknown,
    Stranger,
    Classmate,
}

/// Why a submission has no row in the gradebook.
#[derive(Debug, thiserror::Error)]
pub enum RosterMismatch {
    #[error("its name is not that of a file in a download for this gradebook")]
    Form,
    #[error("the gradebook has no student with the number in this name")]
    Number,
    #[error("the gradebook has no group with this name")]
    Group,
    #[error("all students who are in no group, or in several, share this folder")]
    NoGroup,
    #[error("the number in this name is that of `{0}` in the gradebook, so it may be a group's file")]
    Name(String),
    #[error("several students or groups in the gradebook fit this name")]
    Several,
}

/// Without a gradebook, the roster is empty.
#[derive(Default)]
pub struct Roster {
    platform: Option<LearningPlatform>,
    pub(crate) people: Vec<RosterPerson>,
    /// Positions in `people`.
    by_id: BTreeMap<u64, Vec<usize>>,
    by_group: BTreeMap<String, Vec<usize>>,
    by_word: BTreeMap<String, Vec<usize>>,
    is_anonymous: bool,
}

/// Returns the name of a group as Moodle writes it in the name of a folder.
fn folder_name(group: &str) -> String {
    plain_name(
        &group
            .replace("amp;", "")
            .replace('_', " ")
            .replace(|sign| "&<>\"`|':\\/".contains(sign), ""),
    )
}

impl Roster {
    pub fn new(platform: LearningPlatform, people: Vec<RosterPerson>) -> Self {
        let mut roster = Self {
            platform: Some(platform),
            is_anonymous: people.iter().all(|person| person.name.is_empty()),
            ..Self::default()
        };
        for (place, person) in people.iter().enumerate() {
            roster.by_id.entry(person.id).or_default().push(place);
            if !person.group.is_empty() {
                roster
                    .by_group
                    .entry(folder_name(&person.group))
                    .or_default()
                    .push(place);
            }

            let name = NormalizedName::of(&person.name);
            let joined = person.aliases.iter().map(|alias| alias.0.concat());
            for word in joined.chain(name.spellings()).chain(name.0.clone()) {
                roster.by_word.entry(word).or_default().push(place);
            }
        }
        Self { people, ..roster }
    }

    pub fn has(&self, platform: LearningPlatform, id: u64) -> bool {
        self.platform == Some(platform) && self.by_id.contains_key(&id)
    }

    /// True if the marking is anonymous for the owner with this number and name.
    pub(crate) fn hides(&self, id: u64, name: &str) -> bool {
        let people = self.at(self.by_id.get(&id));
        self.is_anonymous
            || people
                .iter()
                .any(|person| person.title.is(&NormalizedName::of(name)))
    }

    fn at(&self, places: Option<&Vec<usize>>) -> Vec<&RosterPerson> {
        places
            .into_iter()
            .flatten()
            .map(|place| &self.people[*place])
            .collect()
    }

    /// Returns the people who get the grade of a submission: one student, or all members of a group.
    pub fn find(&self, owner: Option<&SubmissionOwner>) -> Result<Vec<&RosterPerson>, RosterMismatch> {
        let owner = owner
            .filter(|owner| Some(owner.platform) == self.platform)
            .ok_or(RosterMismatch::Form)?;

        let members = self.at(self.by_group.get(&folder_name(&owner.name)));
        // Moodle's default group has no number. Its members need not have worked together.
        if owner.id == 0 {
            return Err(RosterMismatch::NoGroup);
        }
        if let Some(first) = members.first() {
            let is_one_group = members.iter().all(|member| member.group == first.group);
            return is_one_group.then_some(members).ok_or(RosterMismatch::Several);
        }

        match self.at(self.by_id.get(&owner.id))[..] {
            [person] if self.has_name(person, &NormalizedName::of(&owner.name)) => Ok(vec![person]),
            [_, _, ..] => Err(RosterMismatch::Several),
            _ if !self.by_group.is_empty() => Err(RosterMismatch::Group),
            [person] => Err(RosterMismatch::Name(line_of(&person.name))),
            [] => Err(RosterMismatch::Number),
        }
    }

    /// Returns the group whose file this is, if each of its members has a copy in the download.
    pub(crate) fn sharing_group(&self, owner: &SubmissionOwner) -> Option<String> {
        self.find(Some(owner)).ok()?.first()?.group_of(owner)
    }

    /// True if a platform can write this name into the name of a person's file.
    fn has_name(&self, person: &RosterPerson, written: &NormalizedName) -> bool {
        if self.is_anonymous && self.by_group.is_empty() {
            return true;
        }

        // Some versions of Canvas leave out letters with accents. Moodle 3 puts the group first.
        let ascii: String = person.name.chars().filter(char::is_ascii).collect();
        let names = [
            NormalizedName::of(&person.name),
            NormalizedName::of(&ascii),
            person.title.clone(),
        ];
        let in_group = |name: &NormalizedName| {
            NormalizedName([NormalizedName::of(&folder_name(&person.group)).0, name.0.clone()].concat())
        };
        names
            .iter()
            .any(|name| name.is(written) || in_group(name).is(written))
    }

    /// Compares the name in a solution with the people who have handed it in.
    pub fn signature(&self, owner: &SubmissionOwner, signed: &str) -> AuthorNameMatch {
        let signed = NormalizedName::of(signed.split_once('@').map_or(signed, |(login, _)| login));
        let known = self.find(Some(owner)).ok().filter(|_| !owner.is_anonymous);
        let Some(mut people) = known else {
            // Canvas joins the words of a name.
            let letters = NormalizedName::of(&owner.name).0.concat();
            let is_own = signed.0.iter().all(|word| letters.contains(word));
            return if is_own {
                AuthorNameMatch::Own
            } else {
                AuthorNameMatch::Unknown
            };
        };
        if let Some(group) = people[0].group_of(owner) {
            people.extend(self.at(self.by_group.get(&group)));
        }

        let is_exactly = |person: &&RosterPerson| {
            let german = plain_name(&person.name)
                .replace('ä', "ae")
                .replace('ö', "oe")
                .replace('ü', "ue");
            let names = [&person.name, &german, &person.group].map(|name| NormalizedName::of(name));
            names.iter().chain(&person.aliases).any(|name| name.is(&signed))
        };
        let is_called = |person: &&RosterPerson| person.is_called(&signed);
        if people.iter().any(is_called) {
            return AuthorNameMatch::Own;
        }

        let words: BTreeSet<String> = signed.0.iter().cloned().chain([signed.0.concat()]).collect();
        let namesakes: Vec<&RosterPerson> = words
            .iter()
            .flat_map(|word| self.at(self.by_word.get(word)))
            .collect();
        // Li Wei may sign as Wei Li, unless that is a classmate.
        if people.iter().any(is_exactly) && !namesakes.iter().any(is_called) {
            return AuthorNameMatch::Own;
        }
        if namesakes.iter().any(is_exactly) {
            return AuthorNameMatch::Classmate;
        }

        // A student can leave out a part of the name, or add a middle name or a partner.
        let overlaps = |person: &&RosterPerson| {
            let name = NormalizedName::of(&person.name);
            signed.is_part_of(&name) || name.is_part_of(&signed)
        };
        if people.iter().any(overlaps) {
            AuthorNameMatch::Own
        } else if namesakes.iter().any(overlaps) {
            AuthorNameMatch::Classmate
        } else if signed.0.len() > 1 {
            AuthorNameMatch::Stranger
        } else {
            AuthorNameMatch::Unknown
        }
    }
}
