//! Full-text search in the teaching material: finds the passages that best answer a question.
//!
//! | module | its job |
//! |---|---|
//! | `material` | turns the `glossary`, rules, scenes, course and lectures into [`SearchArticle`]s |
//! | `terms` | splits a text into stemmed search terms |
//! | `spelling` | matches an unfinished or mistyped word to known terms |
//! | `question` | turns a question into weighted terms |
//! | `ranking` | finds the best [`ArticlePassage`] of each article, and sorts the results |
//!
//! There are fewer than a thousand passages, so a search scans the terms of all of them, without an
//! index. That lets the screen add articles for its current keys and commands.

pub mod glossary;
mod material;
mod question;
mod ranking;
mod spelling;
mod terms;

pub use self::glossary::{GlossaryEntry, glossary};
pub use self::material::{SearchTarget, teaching_articles};
pub use self::ranking::{SearchHit, search_articles};
pub use self::spelling::format_spelling_notice;
use self::terms::{SearchTermCounts, to_search_term};

/// The passages about one subject. A search returns at most one hit per article.
#[derive(Debug)]
pub struct SearchArticle {
    /// The heading.
    pub title: String,
    /// The passages, in the order of the text.
    pub passages: Vec<ArticlePassage>,
    kind: ArticleKind,
    /// A command or an entry of the glossary can have several names.
    names: Vec<ArticleName>,
    /// The terms of texts that help to find the article, but are never shown.
    hidden_terms: SearchTermCounts,
    /// True for the description of a key. Only some searches include those.
    is_key: bool,
}

/// One name of an article.
#[derive(Debug)]
struct ArticleName {
    terms: SearchTermCounts,
    /// The term for the name written as one word, e.g. `matchindex` for `match index`.
    joined_term: String,
}

impl ArticleName {
    fn new(text: &str) -> Self {
        Self {
            terms: SearchTermCounts::from_text(text),
            joined_term: to_search_term(text),
        }
    }
}

/// The kinds of articles that rank differently.
#[derive(Clone, Copy, Debug)]
enum ArticleKind {
    /// The meaning of a word or a guarantee.
    Definition,
    /// A scene, a rule, a part of a lecture, or a chapter of the course.
    Explanation,
    /// A key or a command.
    Control,
}

/// The text of a slide, a step or a definition.
#[derive(Debug)]
pub struct ArticlePassage {
    /// The sentences. A question and its answer count as one.
    pub sentences: Vec<String>,
    /// The slide, step or scene that opens if the user selects this passage.
    pub target: Option<SearchTarget>,
    terms: SearchTermCounts,
    /// The total length of the sentences that name no server, in bytes. A sentence about a specific
    /// server says little without its picture.
    general_bytes: usize,
}

impl SearchArticle {
    /// Creates the article for a key or a command, with `effect` as its only passage.
    pub fn for_key_or_command(name: &str, effect: &str) -> Self {
        Self::with_single_passage(ArticleKind::Control, name, effect, None)
    }

    /// Creates the article of a key. It has no name, because a letter is not a word to search for.
    pub fn for_key(effect: &str) -> Self {
        Self {
            is_key: true,
            ..Self::for_key_or_command("", effect)
        }
    }

    /// Creates an article with one passage. It counts as one sentence, so it is never shortened.
    fn with_single_passage(kind: ArticleKind, title: &str, text: &str, target: Option<SearchTarget>) -> Self {
        let mut article = Self::new(kind, title);
        article.add_passage(vec![text.to_owned()], target);
        article
    }

    /// Creates an article without passages. `title` may list several names, as in `majority, quorum`.
    fn new(kind: ArticleKind, title: &str) -> Self {
        Self {
            title: title.to_owned(),
            passages: Vec::new(),
            kind,
            names: title.split(", ").map(ArticleName::new).collect(),
            hidden_terms: SearchTermCounts::default(),
            is_key: false,
        }
    }

    fn add_passage(&mut self, sentences: Vec<String>, target: Option<SearchTarget>) {
        let general_sentences = sentences
            .iter()
            .filter(|sentence| !mentions_server_name(sentence));
        self.passages.push(ArticlePassage {
            terms: SearchTermCounts::from_text(&sentences.join(" ")),
            general_bytes: general_sentences.map(String::len).sum(),
            sentences,
            target,
        });
    }

    /// Adds a name that finds the article, but is not part of its title.
    pub fn add_name(&mut self, name: &str) {
        self.names.push(ArticleName::new(name));
    }

    /// Adds a text that helps to find the article, but is never shown.
    pub fn add_hidden_text(&mut self, text: &str) {
        self.hidden_terms.add_text(text);
    }

    /// Returns true if the article defines a word or a guarantee.
    pub const fn is_definition(&self) -> bool {
        matches!(self.kind, ArticleKind::Definition)
    }

    /// Returns the term counts of each passage, of each name, and of the hidden texts.
    fn all_term_counts(&self) -> impl Iterator<Item = &SearchTermCounts> {
        let passage_terms = self.passages.iter().map(|passage| &passage.terms);
        let name_terms = self.names.iter().map(|name| &name.terms);
        passage_terms.chain(name_terms).chain([&self.hidden_terms])
    }
}

/// Returns true if `sentence` contains a server name such as `S1`.
fn mentions_server_name(sentence: &str) -> bool {
    let mut byte_pairs = sentence.as_bytes().windows(2);
    byte_pairs.any(|pair| pair[0] == b'S' && pair[1].is_ascii_digit())
}

/// Converts a count for use in a score. Saturates at `u32::MAX`.
fn count_to_f64(count: usize) -> f64 {
    u32::try_from(count).unwrap_or(u32::MAX).into()
}
