//! Turns a question into search terms, each weighted by its rarity.

use super::spelling::UnstemmedQueryWords;
use super::terms::{SearchTermCounts, expand_with_synonyms};
use super::{ArticleName, ArticlePassage, SearchArticle, count_to_f64};

/// The base weight of a single word.
const WORD_WEIGHT: f64 = 1.0;
/// The base weight of two neighbouring words, in addition to their weights as single words.
const PAIR_WEIGHT: f64 = 0.2;

/// A question, with the weights that its terms have among the searched articles.
pub(super) struct SearchQuery {
    /// The terms as typed, without corrections or synonyms.
    typed_terms: SearchTermCounts,
    words: Vec<QueryTerm>,
    pairs: Vec<QueryTerm>,
}

/// A word of the question, or a pair of neighbouring words.
pub(super) struct QueryTerm {
    /// The terms that count as a match: its synonyms, completions or corrections.
    matching_terms: Vec<String>,
    pub(super) weight: f64,
}

impl SearchQuery {
    /// Splits `question` into terms, and weights them by their rarity among `articles`.
    pub(super) fn new(question: &str, articles: &[&SearchArticle]) -> Self {
        let typed_terms = SearchTermCounts::from_text(question);
        let typed_words = UnstemmedQueryWords::from_question(question);

        // Only single words are completed or corrected.
        let mut words = Vec::new();
        for term in typed_terms.words() {
            let matching_terms = typed_words.match_term(term, articles).into_terms();
            words.push(QueryTerm::new(matching_terms, WORD_WEIGHT, articles));
        }
        let pairs = typed_terms
            .pairs()
            .map(|term| QueryTerm::new(expand_with_synonyms(term), PAIR_WEIGHT, articles))
            .collect();

        Self {
            typed_terms,
            words,
            pairs,
        }
    }

    pub(super) fn words_and_pairs(&self) -> impl Iterator<Item = &QueryTerm> {
        self.words.iter().chain(&self.pairs)
    }

    /// Returns true if `term` matches one of the query's words or pairs.
    fn matches_term(&self, term: &str) -> bool {
        self.words_and_pairs()
            .flat_map(|query_term| &query_term.matching_terms)
            .any(|matching_term| matching_term == term)
    }

    /// Returns the share of the words in `name` that the query contains, from 0 to 1. The query
    /// `matchindex` contains all of `match index`.
    pub(super) fn share_of_name_matched(&self, name: &ArticleName) -> f64 {
        if self.matches_term(&name.joined_term) {
            return 1.0;
        }

        let word_count = name.terms.words().len();
        let matched_count = name.terms.words().filter(|word| self.matches_term(word)).count();
        count_to_f64(matched_count) / count_to_f64(word_count.max(1))
    }

    /// Returns the share of the query's words that occur in `article`, by weight, from 0 to 1.
    pub(super) fn share_of_words_in_article(&self, article: &SearchArticle) -> f64 {
        if self.words.is_empty() {
            return 0.0;
        }

        let total_weight: f64 = self.words.iter().map(|word| word.weight).sum();
        let matched_words = self.words.iter().filter(|word| word.occurs_in_article(article));
        let matched_weight: f64 = matched_words.map(|word| word.weight).sum();
        matched_weight / total_weight
    }

    /// Returns the names of `article` whose words are all in the query.
    pub(super) fn list_contained_names<'a>(
        &self,
        article: &'a SearchArticle,
    ) -> impl Iterator<Item = &'a ArticleName> {
        let names = article.names.iter();
        names.filter(|name| self.share_of_name_matched(name) >= 1.0)
    }

    /// Returns true if each typed word, or a synonym of it, is in `passage` or in a name of `article`.
    /// A part of a name does not count: `random` alone says nothing about `partition-random-node`.
    pub(super) fn has_all_words_in(&self, article: &SearchArticle, passage: &ArticlePassage) -> bool {
        let has_term = |term: &String| {
            passage.terms.count(term) > 0
                || self
                    .list_contained_names(article)
                    .any(|name| name.terms.count(term) > 0)
        };
        let mut words = self.typed_terms.words();
        words.all(|word| expand_with_synonyms(word).iter().any(has_term))
    }

    /// Returns true if the query has exactly the terms of one of the article's names.
    pub(super) fn is_exact_name_of(&self, article: &SearchArticle) -> bool {
        article.names.iter().any(|name| name.terms == self.typed_terms)
    }
}

impl QueryTerm {
    /// Creates a term whose weight is `base_weight`, scaled by its rarity among `articles`.
    fn new(matching_terms: Vec<String>, base_weight: f64, articles: &[&SearchArticle]) -> Self {
        let mut query_term = Self {
            matching_terms,
            weight: base_weight,
        };

        // The rarity is the inverse document frequency of BM25. Keys don't count, so that a search
        // without them ranks all other articles in the same way.
        let counted_articles = articles.iter().filter(|article| !article.is_key);
        let article_count = counted_articles.clone().count();
        let matching_article_count = counted_articles
            .filter(|article| query_term.occurs_in_article(article))
            .count();
        let rarity = (count_to_f64(article_count + 1) / (count_to_f64(matching_article_count) + 0.5)).ln();

        // In so few texts, many words are rare only by chance. The square root keeps such a word
        // from deciding the ranking alone.
        query_term.weight *= rarity.sqrt();
        query_term
    }

    /// Returns how often any of the matching terms occurs in a text with these term counts.
    pub(super) fn count_occurrences(&self, text_terms: &SearchTermCounts) -> usize {
        self.matching_terms
            .iter()
            .map(|term| text_terms.count(term))
            .sum()
    }

    pub(super) fn occurs_in(&self, text_terms: &SearchTermCounts) -> bool {
        self.count_occurrences(text_terms) > 0
    }

    fn occurs_in_article(&self, article: &SearchArticle) -> bool {
        article
            .all_term_counts()
            .any(|text_terms| self.occurs_in(text_terms))
    }
}
