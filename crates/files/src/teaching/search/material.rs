//! Turns the teaching material into articles for the search.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use raft_consensus::Rule;
use raft_simulator::check::Property;

use super::terms::to_search_term;
use super::{ArticleKind, SearchArticle, glossary};
use crate::save::{folders, topic};
use crate::teaching::course::level::CourseLevel;
use crate::teaching::course::{Chapter, Course, CourseStep, runs};
use crate::teaching::slides::{INCLUDED_MARKDOWN_LECTURES, extract_slide_transcripts};
use crate::teaching::without::Counterexample;

/// The first words of instructions to a speaker or a learner. Such sentences answer no question.
const INSTRUCTION_WORDS: [&str; 16] = [
    "Ask",
    "Compare",
    "Count",
    "Distinguish",
    "Give",
    "Go",
    "Leave",
    "Let",
    "Minute",
    "Optional",
    "Point",
    "Press",
    "Remind",
    "See",
    "Take",
    "Watch",
];
/// The minimum number of words in consecutive statements. Fewer words make no sense without the
/// instruction before them.
const STATEMENT_WORDS_MIN: usize = 5;

/// The place that a passage comes from, which a search result can open.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SearchTarget {
    /// A slide of an included lecture.
    Slide {
        /// The name of the lecture.
        lecture: &'static str,
        /// The numbers of the part and of its slide.
        numbers: (usize, usize),
        /// False if the slide has only text.
        has_run: bool,
    },
    /// A step or a level of the course, as a link names it.
    Course(String),
    /// An included scene.
    Scene(&'static str),
    /// The counterexample of a rule.
    Without(Rule),
}

/// The slides that have a run, by their heading and their number below it.
type SlidesWithRuns = BTreeMap<(String, usize), SearchTarget>;

/// Returns the articles for all teaching material. They are built on the first call, so that they
/// don't delay the start of the program.
pub fn teaching_articles() -> &'static [SearchArticle] {
    static ARTICLES: LazyLock<Vec<SearchArticle>> = LazyLock::new(build_all_articles);
    &ARTICLES
}

fn build_all_articles() -> Vec<SearchArticle> {
    let course = Course::included();
    let mut articles = Vec::new();

    // The lectures come first, because definitions link to their slides.
    let mut slides_with_runs = SlidesWithRuns::new();
    for (name, markdown) in INCLUDED_MARKDOWN_LECTURES {
        articles.extend(build_lecture_articles(name, markdown, &mut slides_with_runs));
    }
    let definitions = build_definition_articles(&course, &articles, &slides_with_runs);
    articles.extend(definitions);

    for chapter in &course.chapters {
        match CourseLevel::from_chapter(chapter) {
            Some(_) => articles.push(build_course_level_article(chapter)),
            None => articles.push(build_lesson_article(chapter)),
        }
    }

    articles.extend(Counterexample::all_in_file_order().iter().map(build_rule_article));
    articles.extend(folders::shipped_names().filter_map(build_scene_article));
    articles
}

/// Builds an article for each part of a lecture. Also records each slide that has a run in
/// `slides_with_runs`.
fn build_lecture_articles(
    lecture_name: &'static str,
    markdown: &str,
    slides_with_runs: &mut SlidesWithRuns,
) -> Vec<SearchArticle> {
    let mut articles = Vec::new();
    for ((title, slides), part_number) in extract_slide_transcripts(markdown).into_iter().zip(1..) {
        let mut article = SearchArticle::new(ArticleKind::Explanation, &title);
        for (slide_index, slide) in slides.iter().enumerate() {
            let slide_number = slide_index + 1;
            let target = SearchTarget::Slide {
                lecture: lecture_name,
                numbers: (part_number, slide_number),
                has_run: slide.has_run,
            };
            if slide.has_run {
                slides_with_runs.insert((title.clone(), slide_number), target.clone());
            }

            // A question only helps with its answer, and with the reason from the next slide.
            let mut paragraphs = slide.paragraphs.clone();
            if let Some(solution) = &slide.solution
                && let Some(next_slide) = slides.get(slide_index + 1)
                && let Some(reason) = next_slide.paragraphs.first()
                && let Some(question) = paragraphs.first_mut()
            {
                *question = format!("{question} {solution}. {reason}");
            }

            // The prose is one passage, and each row of a table is another.
            add_statements_as_passage(&mut article, &paragraphs.join("\n"), &target);
            for row in &slide.rows {
                article.add_passage(vec![row.clone()], Some(target.clone()));
            }
        }
        articles.push(article);
    }
    articles
}

/// Builds an article for each glossary entry, each other word of the course, and each guarantee.
fn build_definition_articles(
    course: &Course,
    lecture_articles: &[SearchArticle],
    slides_with_runs: &SlidesWithRuns,
) -> Vec<SearchArticle> {
    let build_definition = |title: &str, meaning: &str, target| {
        SearchArticle::with_single_passage(ArticleKind::Definition, title, meaning, target)
    };
    let mut articles = Vec::new();

    let mut glossary_terms = Vec::new();
    for entry in glossary() {
        let target = entry
            .shown_in
            .as_ref()
            .and_then(|slide| slides_with_runs.get(slide));
        articles.push(build_definition(
            &entry.names.join(", "),
            &entry.means,
            target.cloned(),
        ));
        glossary_terms.extend(entry.names.iter().map(|name| to_search_term(name)));
    }

    for word in &course.words {
        let is_in_glossary = glossary_terms.contains(&to_search_term(&word.name));
        if !is_in_glossary {
            let target = find_step_introducing(&word.name, course);
            articles.push(build_definition(&word.name, &word.means, target));
        }
    }

    for guarantee in Property::ALL {
        let meaning = format!("{} ({}).", guarantee.sentence(), guarantee.section());
        let target = find_slide_mentioning(guarantee.title(), lecture_articles);
        articles.push(build_definition(guarantee.title(), &meaning, target));
    }
    articles
}

/// Returns the first slide that has a run, and whose text contains `name`.
fn find_slide_mentioning(name: &str, lecture_articles: &[SearchArticle]) -> Option<SearchTarget> {
    for passage in lecture_articles.iter().flat_map(|article| &article.passages) {
        let has_run = matches!(passage.target, Some(SearchTarget::Slide { has_run: true, .. }));
        if has_run && passage.sentences.iter().any(|sentence| sentence.contains(name)) {
            return passage.target.clone();
        }
    }
    None
}

/// Returns the first step of the course that marks `word` as new, as in `*leader*`.
fn find_step_introducing(word: &str, course: &Course) -> Option<SearchTarget> {
    let term = to_search_term(word);
    for chapter in &course.chapters {
        for step in &chapter.steps {
            let text = collect_step_text(step);
            let introduces_word =
                runs(&text).any(|(phrase, is_new)| is_new && to_search_term(phrase) == term);
            if introduces_word {
                return Some(build_step_target(chapter, step));
            }
        }
    }
    None
}

/// Returns the link to a step of the course, in the form `chapter.step`.
fn build_step_target(chapter: &Chapter, step: &CourseStep) -> SearchTarget {
    SearchTarget::Course(format!("{}.{}", chapter.name, step.name))
}

/// Joins the text of a step, its right choice if it asks a question, and its closing text.
fn collect_step_text(step: &CourseStep) -> String {
    let closing_text = step.then.as_deref().unwrap_or_default();
    let right_choice = step.choices.iter().find(|choice| choice.mistake().is_none());
    match right_choice {
        Some(choice) => format!("{} {}. {closing_text}", step.text, choice.text()),
        None => format!("{}\n{closing_text}", step.text),
    }
}

/// Builds the article for a lesson of the course, with up to one passage per step.
fn build_lesson_article(chapter: &Chapter) -> SearchArticle {
    let mut article = SearchArticle::new(ArticleKind::Explanation, &chapter.title);
    for step in &chapter.steps {
        // Remove the markup of new words.
        let plain_text = collect_step_text(step).replace('*', "");
        add_statements_as_passage(&mut article, &plain_text, &build_step_target(chapter, step));
    }
    article
}

/// Builds the article for a level of the course, which shows only the level's rule.
fn build_course_level_article(chapter: &Chapter) -> SearchArticle {
    let text = format!(
        "{}. In this level, you attack servers that lack this rule.",
        chapter.rule
    );
    let target = SearchTarget::Course(chapter.name.clone());
    let mut article =
        SearchArticle::with_single_passage(ArticleKind::Explanation, &chapter.title, &text, Some(target));

    // The servers of a level break its rule, so its steps are not true of Raft, and stay hidden.
    for step in &chapter.steps {
        article.add_hidden_text(&collect_step_text(step));
    }
    article
}

/// Builds the article that states the rule of `story`, and the harm of breaking it.
fn build_rule_article(story: &Counterexample) -> SearchArticle {
    let rule = story.rule;
    let harm = story.harm.words();
    let text = format!(
        "{} ({}). Without this rule: {harm}.",
        rule.sentence(),
        rule.section()
    );
    let target = SearchTarget::Without(rule);

    let mut article =
        SearchArticle::with_single_passage(ArticleKind::Explanation, rule.word(), &text, Some(target));
    article.add_hidden_text(&story.notes().join(" "));
    article
}

/// Builds the article for an included scene. Returns `None` if the scene can't be loaded, or has no
/// description.
fn build_scene_article(name: &'static str) -> Option<SearchArticle> {
    let save = folders::shipped(name)?.ok()?;
    let description = topic::about(name)?;
    let target = SearchTarget::Scene(name);

    let mut summary = description.shows.to_owned();
    let breaks_rule = save.image.settings.rules.broken().next().is_some();
    if breaks_rule {
        summary += " This scene breaks a rule of Raft.";
    }

    let title = save.title.as_deref().unwrap_or(name);
    let mut article =
        SearchArticle::with_single_passage(ArticleKind::Explanation, title, &summary, Some(target.clone()));
    article.add_name(name);
    article.add_hidden_text(description.topic);

    // The scene's notes only help to find it. The speaker's notes become further passages.
    for note in &save.notes {
        article.add_hidden_text(&note.text);
        article.add_hidden_text(note.answer.as_deref().unwrap_or_default());
        if let Some(slide) = &note.lecture {
            add_statements_as_passage(&mut article, &slide.say.join(" "), &target);
        }
    }
    Some(article)
}

/// Adds the statements in `text` to `article` as one passage. Open questions, instructions and very
/// short statements become hidden text, which only helps to find the article.
fn add_statements_as_passage(article: &mut SearchArticle, text: &str, target: &SearchTarget) {
    let mut statements = Vec::new();
    let mut follows_omission = false;

    for paragraph in text.lines() {
        // Each group is either consecutive statements, or a single other sentence.
        let sentences: Vec<&str> = paragraph.split_inclusive(". ").map(str::trim).collect();
        let groups = sentences.chunk_by(|sentence, next| is_statement(sentence) && is_statement(next));

        for group in groups {
            let group_text = group.join(" ");
            let is_long = group_text.split(' ').count() >= STATEMENT_WORDS_MIN;
            if !is_long || !is_statement(group[0]) {
                article.add_hidden_text(&group_text);
                follows_omission |= is_long;
                continue;
            }

            // An ellipsis marks where a long sentence was left out between two statements.
            for sentence in group {
                let needs_ellipsis = follows_omission && !statements.is_empty();
                let prefix = if needs_ellipsis { "… " } else { "" };
                statements.push(format!("{prefix}{sentence}"));
                follows_omission = false;
            }
        }
    }

    if !statements.is_empty() {
        article.add_passage(statements, Some(target.clone()));
    }
}

/// Returns false for an instruction, an open question, or the introduction of a table.
fn is_statement(sentence: &str) -> bool {
    let first_word = sentence.split([' ', '.', ',']).next().unwrap_or_default();
    !sentence.ends_with(['?', ':']) && !INSTRUCTION_WORDS.contains(&first_word)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_slide_in_the_glossary_exists_and_has_a_run() {
        let definitions = teaching_articles()
            .iter()
            .filter(|article| matches!(article.kind, ArticleKind::Definition));
        for (entry, article) in glossary().iter().zip(definitions) {
            assert_eq!(
                article.passages[0].target.is_some(),
                entry.shown_in.is_some(),
                "{}",
                article.title
            );
        }
    }
}
