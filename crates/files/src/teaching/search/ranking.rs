//! Ranks passages by the rare words that they share with a question.
//!
//! The formula is BM25 with weighted fields. It is multiplied by a factor for how much a passage explains,
//! because a short sentence about S1 can have all words of a question, and still not answer it.

use super::question::{QueryTerm, SearchQuery};
use super::terms::SearchTermCounts;
use super::{ArticleKind, ArticlePassage, SearchArticle, SearchTarget, real};

/// The number of occurrences that give a term half of its weight: k1 in BM25.
const SATURATION: f64 = 1.5;
/// How much the length of a passage dilutes its terms: b in BM25.
const DILUTION: f64 = 0.25;
/// The number of different words in an ordinary passage.
const USUAL_WORDS: f64 = 14.0;
/// The occurrences that a term counts as if it is in the title, or in a text that is not shown.
const IN_TITLE: f64 = 5.0;
const MENTIONED: f64 = 0.2;

/// The factor of a passage without general sentences. It rises to 1 as they reach `EXPLAINING_BYTES`.
const EXAMPLE: f64 = 0.68;
const EXPLAINING_BYTES: usize = 260;
/// The factor of a definition. It is written to be read on its own.
const DEFINITION: f64 = 1.25;
/// The factor of a key or a command that has all words of the question. It makes up for its short text.
const CONTROL: f64 = 1.9;
/// It falls towards this as words are missing. A question about Raft often has a command's name by chance.
const STRAY_CONTROL: f64 = 0.5;
/// The factor of an article whose name has exactly the words of the question.
const SAME_NAME: f64 = 2.0;

/// The share of the best score that a passage needs to be listed.
const CUTOFF: f64 = 0.1;
/// The length to which an answer is shortened, in bytes.
const ANSWER_BYTES: usize = 360;

/// The part of an article that fits a question.
pub struct SearchHit<'a> {
    /// The article, by index.
    pub article: usize,
    /// Its best passage, or a part of that.
    pub text: String,
    /// The place of that passage.
    pub target: Option<&'a SearchTarget>,
}

/// Returns an answer from each article that fits a question, the best first.
pub fn best<'a>(
    question: &str,
    articles: &[&'a SearchArticle],
) -> impl Iterator<Item = SearchHit<'a>> + use<'a> {
    let query = SearchQuery::new(question, articles);

    let mut found = Vec::new();
    for (index, article) in articles.iter().enumerate() {
        // Of equal passages, `max_by` takes the last.
        let passages = article.passages.iter().rev();
        let scored = passages.map(|passage| (score(passage, article, &query), passage));
        if let Some((score, passage)) = scored.max_by(|one, other| one.0.total_cmp(&other.0)) {
            found.push((score * factor(article, &query), index, passage));
        }
    }
    found.sort_by(|one, other| other.0.total_cmp(&one.0));

    let least = found.first().map_or(0.0, |(score, ..)| CUTOFF * score);
    found.retain(|(score, ..)| *score > least);
    found.into_iter().map(move |(_, article, passage)| SearchHit {
        article,
        text: excerpt(&passage.sentences, &query),
        target: passage.target.as_ref(),
    })
}

fn score(passage: &ArticlePassage, article: &SearchArticle, query: &SearchQuery) -> f64 {
    let length = 1.0 - DILUTION + DILUTION * real(passage.terms.words().len()) / USUAL_WORDS;
    let gain = |query_term: &QueryTerm| {
        let mut occurrences = real(query_term.count_in(&passage.terms)) / length;
        occurrences += IN_TITLE * fit_of_title(query_term, article, query);
        if query_term.is_in(&article.mentioned) {
            occurrences += MENTIONED;
        }
        query_term.weight * occurrences / (occurrences + SATURATION)
    };

    let explains = real(passage.general_bytes.min(EXPLAINING_BYTES)) / real(EXPLAINING_BYTES);
    query.wanted().map(gain).sum::<f64>() * (EXAMPLE + (1.0 - EXAMPLE) * explains)
}

/// Returns 1 if a term is in a name that the question has whole, and much less for a part of one.
/// A question about consensus is hardly about joint consensus.
fn fit_of_title(query_term: &QueryTerm, article: &SearchArticle, query: &SearchQuery) -> f64 {
    let names = article.names.iter().filter(|name| query_term.is_in(&name.terms));
    names.map(|name| query.share_of(name).powi(2)).fold(0.0, f64::max)
}

fn factor(article: &SearchArticle, query: &SearchQuery) -> f64 {
    let of_name = if query.names(article) { SAME_NAME } else { 1.0 };
    match article.kind {
        ArticleKind::Definition => DEFINITION * of_name,
        ArticleKind::Explanation => of_name,
        ArticleKind::Control => STRAY_CONTROL + (CONTROL - STRAY_CONTROL) * query.share_in(article).powi(2),
    }
}

/// Returns the consecutive sentences that have most of the question. A gap could change what one refers to.
fn excerpt(sentences: &[String], query: &SearchQuery) -> String {
    let mut best = String::new();
    let mut best_weight = f64::NEG_INFINITY;

    for (index, first) in sentences.iter().enumerate() {
        let mut text = first.clone();
        for next in &sentences[index + 1..] {
            if text.len() + next.len() >= ANSWER_BYTES {
                break;
            }
            text = format!("{text} {next}");
        }

        let terms = SearchTermCounts::of(&text);
        let present = query.wanted().filter(|query_term| query_term.is_in(&terms));
        let weight = present.map(|query_term| query_term.weight).sum();
        if weight > best_weight {
            best = text;
            best_weight = weight;
        }
    }
    best
}
