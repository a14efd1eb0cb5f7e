//! Ranks passages by the rare words that they share with a question.
//!
//! The formula is BM25 with weighted fields. It is multiplied by a factor for how much a passage explains,
//! because a short sentence about S1 can have all words of a question, and still not answer it.

use super::question::{QueryTerm, SearchQuery};
use super::terms::SearchTermCounts;
use super::{ArticleKind, ArticlePassage, SearchArticle, SearchTarget, count_to_f64};

/// The number of occurrences that give a term half of its weight: k1 in BM25.
const SATURATION: f64 = 1.5;
/// How much the length of a passage dilutes its terms: b in BM25.
const DILUTION: f64 = 0.25;
/// The number of different words in an ordinary passage.
const USUAL_WORD_COUNT: f64 = 14.0;
/// The number of occurrences that a term in the article's name counts as.
const NAME_OCCURRENCES: f64 = 5.0;
/// The number of occurrences that a term in the article's hidden texts counts as.
const HIDDEN_OCCURRENCES: f64 = 0.2;

/// The factor for a passage in which each sentence names a server. The factor rises to 1 as the
/// other sentences reach `FULL_EXPLANATION_BYTES`.
const EXAMPLE_FACTOR: f64 = 0.68;
const FULL_EXPLANATION_BYTES: usize = 260;
/// The factor for a definition, which is written to be read on its own.
const DEFINITION_FACTOR: f64 = 1.25;
/// The factor for a key or a command that has all words of the question. It makes up for the short
/// text of such an article.
const CONTROL_FACTOR: f64 = 1.9;
/// The factor for a key or a command falls towards this value as more words are missing. A question
/// about Raft often contains a command's name by chance.
const STRAY_CONTROL_FACTOR: f64 = 0.5;
/// The factor for an article whose name has exactly the words of the question.
const EXACT_NAME_FACTOR: f64 = 2.0;

/// The share of the best score that a passage must exceed to be listed.
const CUTOFF_SHARE: f64 = 0.1;
/// The length to which an answer is shortened, in bytes.
const EXCERPT_BYTES: usize = 360;

/// The part of an article that fits a question.
pub struct SearchHit<'a> {
    /// The index of the article among those that were searched.
    pub article_index: usize,
    /// The article's best passage, or an excerpt of it.
    pub text: String,
    /// The place that the passage comes from.
    pub target: Option<&'a SearchTarget>,
    /// The score by which the hits are sorted. It is comparable only within one search.
    pub score: f64,
    /// True if the passage and the article's names contain every word of the question, without any
    /// completion or correction.
    pub has_all_words: bool,
    /// True if the question contains a whole name of the article.
    pub is_named: bool,
}

/// The best passage of an article, with the score by which the article is ranked.
struct ScoredPassage<'a> {
    score: f64,
    article_index: usize,
    article: &'a SearchArticle,
    passage: &'a ArticlePassage,
}

/// Searches `articles`, and returns one hit for each article that fits `question`, the best first.
pub fn search_articles<'a>(
    question: &str,
    articles: &[&'a SearchArticle],
) -> impl Iterator<Item = SearchHit<'a>> + use<'a> {
    let query = SearchQuery::new(question, articles);

    let mut ranking = Vec::new();
    for (article_index, &article) in articles.iter().enumerate() {
        if let Some((passage, passage_score)) = find_best_passage(article, &query) {
            ranking.push(ScoredPassage {
                score: passage_score * compute_article_score_multiplier(article, &query),
                article_index,
                article,
                passage,
            });
        }
    }
    ranking.sort_by(|left, right| right.score.total_cmp(&left.score));

    // Drop the articles that fit much worse than the best one.
    let cutoff = ranking.first().map_or(0.0, |top| CUTOFF_SHARE * top.score);
    ranking.retain(|scored| scored.score > cutoff);

    ranking.into_iter().map(move |scored| SearchHit {
        score: scored.score,
        is_named: query.list_contained_names(scored.article).next().is_some(),
        has_all_words: query.has_all_words_in(scored.article, scored.passage),
        article_index: scored.article_index,
        text: select_best_excerpt(&scored.passage.sentences, &query),
        target: scored.passage.target.as_ref(),
    })
}

/// Returns the passage of `article` with the highest score, and that score. The first wins a tie.
fn find_best_passage<'a>(
    article: &'a SearchArticle,
    query: &SearchQuery,
) -> Option<(&'a ArticlePassage, f64)> {
    // `max_by` returns the last of equal elements, so iterate backwards.
    article
        .passages
        .iter()
        .rev()
        .map(|passage| (passage, score_passage(passage, article, query)))
        .max_by(|(_, left), (_, right)| left.total_cmp(right))
}

/// Returns the BM25 score of `passage`, reduced if the passage is mostly about specific servers.
fn score_passage(passage: &ArticlePassage, article: &SearchArticle, query: &SearchQuery) -> f64 {
    // An occurrence counts for less in a longer passage.
    let word_count = count_to_f64(passage.terms.words().len());
    let length_divisor = 1.0 - DILUTION + DILUTION * word_count / USUAL_WORD_COUNT;

    let score_term = |query_term: &QueryTerm| {
        // A match in the article's names or hidden texts counts as further occurrences.
        let mut occurrences = count_to_f64(query_term.count_occurrences(&passage.terms)) / length_divisor;
        occurrences += NAME_OCCURRENCES * score_name_match(query_term, article, query);
        if query_term.occurs_in(&article.hidden_terms) {
            occurrences += HIDDEN_OCCURRENCES;
        }

        // Each further occurrence adds less, so the result stays below the term's weight.
        query_term.weight * occurrences / (occurrences + SATURATION)
    };
    let bm25_score: f64 = query.words_and_pairs().map(score_term).sum();

    // Prefer general explanations to examples about specific servers.
    let general_bytes = passage.general_bytes.min(FULL_EXPLANATION_BYTES);
    let generality = count_to_f64(general_bytes) / count_to_f64(FULL_EXPLANATION_BYTES);
    bm25_score * (EXAMPLE_FACTOR + (1.0 - EXAMPLE_FACTOR) * generality)
}

/// Scores how well `query_term` matches a name of `article`, from 0 to 1.
///
/// The score is 1 if the term is in a name that the query contains completely. It is much lower for
/// part of a name, because a question about "consensus" is hardly about "joint consensus".
fn score_name_match(query_term: &QueryTerm, article: &SearchArticle, query: &SearchQuery) -> f64 {
    article
        .names
        .iter()
        .filter(|name| query_term.occurs_in(&name.terms))
        .map(|name| query.share_of_name_matched(name).powi(2))
        .fold(0.0, f64::max)
}

/// Returns the multiplier for an article's score, which depends on its kind and on how well the
/// article as a whole fits the query.
fn compute_article_score_multiplier(article: &SearchArticle, query: &SearchQuery) -> f64 {
    let name_factor = if query.is_exact_name_of(article) {
        EXACT_NAME_FACTOR
    } else {
        1.0
    };
    match article.kind {
        ArticleKind::Definition => DEFINITION_FACTOR * name_factor,
        ArticleKind::Explanation => name_factor,
        ArticleKind::Control => {
            let matched_share = query.share_of_words_in_article(article);
            STRAY_CONTROL_FACTOR + (CONTROL_FACTOR - STRAY_CONTROL_FACTOR) * matched_share.powi(2)
        }
    }
}

/// Returns the consecutive sentences that contain most of the query, by weight, within about
/// `EXCERPT_BYTES`. Skipping a sentence could change what the next one refers to.
fn select_best_excerpt(sentences: &[String], query: &SearchQuery) -> String {
    let mut best_excerpt = String::new();
    let mut best_weight = f64::NEG_INFINITY;

    for (start_index, first_sentence) in sentences.iter().enumerate() {
        // Start at this sentence, and add as many of the following ones as fit.
        let mut excerpt = first_sentence.clone();
        for next_sentence in &sentences[start_index + 1..] {
            if excerpt.len() + next_sentence.len() >= EXCERPT_BYTES {
                break;
            }
            excerpt.push(' ');
            excerpt.push_str(next_sentence);
        }

        let excerpt_terms = SearchTermCounts::from_text(&excerpt);
        let matched_terms = query
            .words_and_pairs()
            .filter(|query_term| query_term.occurs_in(&excerpt_terms));
        let weight = matched_terms.map(|query_term| query_term.weight).sum();
        if weight > best_weight {
            best_excerpt = excerpt;
            best_weight = weight;
        }
    }
    best_excerpt
}
