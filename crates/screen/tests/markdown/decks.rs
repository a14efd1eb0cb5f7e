//! Decks written for other tools keep their slides, and lectures can't leak files or inject markup.

use std::fs;

use raft_play_files::language::LineReading;
use raft_play_files::save::SaveFolders;
use raft_play_files::teaching::slides::{ClusterVisibility, SlideContentProblem, TextBlock};
use raft_play_screen::app::handout::handout;
use raft_play_screen::state::opening::Opening;
use raft_play_screen::store::files::ScreenFiles;
use raft_play_screen::store::markdown::{compile_shared_lecture, read_file};
use raft_simulator::playground::HostKind;

use super::{compile_markdown, present_markdown};
use crate::learner::Learner;

const PNG: &[u8] = b"\x89PNG\r\n\x1a\n";

/// Compiles a lecture without mistakes, and summarizes each part as `title: text (speaker notes)`.
///
/// ` / ` separates lines and ` // ` separates slides, e.g. `One: a / b // d (Say this.)`.
fn summarize_parts(text: &str) -> Vec<String> {
    let lecture = compile_markdown(text);
    assert_eq!(lecture.mistakes().next(), None, "{text}");

    let mut summaries = Vec::new();
    for part in lecture.parts {
        let title = part.heading.map(|heading| heading.text).unwrap_or_default();

        let mut texts = Vec::new();
        if !part.blocks.is_empty() {
            texts.extend(
                part.slides
                    .iter()
                    .map(|slide| slide.note.show.replace('\n', " / ")),
            );
        }

        let notes = part.slides.iter().flat_map(|slide| &slide.note.say);
        let notes: Vec<_> = notes.map(|note| format!(" ({note})")).collect();
        summaries.push(format!("{title}: {}{}", texts.join(" // "), notes.concat()));
    }
    summaries
}

#[test]
fn a_deck_for_marp_keeps_its_slides() {
    let deck = "---\nmarp: true\n---\n<!-- _class: lead -->\n# One\n\na\n\nb\n\n<!-- Say this. -->\n\n***\n\
                Two\n---\n> quoted\n\n<style scoped>\np { color: red }\n</style>\n\n```\n---\n```\n";
    assert_eq!(
        summarize_parts(deck),
        ["One: a / b (Say this.)", "Two: quoted / ---"]
    );

    let divided = "---\nmarp: true\nheadingDivider: 2\n---\n# One\na\n## Two\nb\n### Below\nc\n";
    assert_eq!(summarize_parts(divided), ["One: a", "Two: b / Below / c"]);
}

#[test]
fn slidev_settings_are_not_shown_and_slide_numbers_stay() {
    let deck = "---\ntheme: seriph\n---\n# One\n\n---\nlayout: center\nclass: big\n---\n\n# Two\nC<sub>old</sub>\n\n\
                ---\n\n# Three\nlayout: a word\n";
    assert_eq!(
        summarize_parts(deck),
        ["One: ", "Two: C_old", "Three: layout: a word"]
    );

    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("deck.md");
    fs::write(&file, deck).unwrap();
    for (number, title) in [(2, "Two"), (3, "Two"), (4, "Three")] {
        let opening = Opening::Lecture(file.display().to_string(), (number, 1));
        Learner::from_opening(folder.path(), opening, None).assert_shows(&[title]);
    }
}

#[test]
fn a_deck_for_reveal_keeps_its_slides() {
    let deck = "# One\n<!-- .slide: data-state=\"x\" -->\n\n---\n\n## Two\n<div>a</div>\n----\n## Three\nb\n\n\
                Note: Say this.\n\n```raft\nelect 1\n```\n\nAnd this.\n\n--\n\nc <aside class=\"notes\">Aside.</aside>\n";
    assert_eq!(
        summarize_parts(deck),
        [
            "One: ",
            "Two: a",
            "Three: b (Say this.) (And this.)",
            ": c (Aside.)"
        ]
    );
    assert!(
        compile_markdown(deck).parts[2].slides[0].changes_cluster(),
        "a block among the notes plays"
    );
}

#[test]
fn a_deck_for_presenterm_keeps_its_slides() {
    let deck = "---\ntitle: \"A _talk_\"\nauthor: Me\n---\n\nOne\n===\na\n\n<!-- pause -->\n\n---\n\nb\n\
                <!-- speaker_note: Say this. -->\n<!-- end_slide -->\nTwo\n---\n```md\n<!-- end_slide -->\n```\n";
    assert_eq!(
        summarize_parts(deck),
        ["A talk: Me", "One: a / b (Say this.)", "Two: <!-- end_slide -->"]
    );
}

#[test]
fn in_lecture_notes_a_paragraph_begins_a_slide_and_a_quotation_is_for_the_speaker() {
    let notes = "# Title\n\n## One\n\na\n\n- b\n  - c\n\n> Say this.\n\nd\n\n### Two\n\n| e | f |\n|-|-|\n| g | h |\n";
    assert_eq!(
        summarize_parts(notes),
        ["One: a / b / c // d (Say this.)", "Two: e | f / g | h"]
    );
}

/// Compiles a lecture, and returns the line number of each finding.
fn finding_lines(text: &str) -> Vec<usize> {
    compile_markdown(text)
        .findings
        .iter()
        .map(|finding| finding.line)
        .collect()
}

#[test]
fn a_quotation_is_a_speaker_note_unless_the_file_names_another_tool() {
    const SLIDES: &str = "Why?\n\n> Answer\n\n---\n\nNext\n\n";

    for (before, after, remarks) in [
        ("", "", &[][..]),
        ("---\ntitle: T\n---\n", "", &[6]),
        ("---\nauthor: Me\nmarp: false\nlayout: post\n---\n", "", &[8]),
        ("", "Note: terms only grow.", &[3]),
        ("---\ntheme: dark\n---\n", "", &[6]),
        ("", "???", &[3]),
        ("", "`<!-- .slide: x -->`", &[3]),
    ] {
        let text = [before, SLIDES, after].concat();
        assert_eq!(summarize_parts(&text)[0], ": Why? (Answer)", "{text}");
        assert_eq!(finding_lines(&text), remarks, "{text}");
        assert_eq!(
            compile_shared_lecture(&text, LineReading::Current).parts[0].slides[0]
                .note
                .show,
            "Why?"
        );
    }

    for (before, after) in [
        ("---\nmarp: true\n---\n", ""),
        ("---\ntheme: seriph\n---\n", ""),
        ("---\nrevealOptions:\n  transition: fade\n---\n", ""),
        ("---\nformat:\n  revealjs: default\n---\n", ""),
        ("", "<!-- .slide: data-state=\"x\" -->"),
    ] {
        let text = [before, SLIDES, after].concat();
        assert_eq!(
            (&*summarize_parts(&text)[0], finding_lines(&text)),
            (": Why? / Answer", vec![]),
            "{text}"
        );
    }
}

#[test]
fn a_speaker_note_can_be_indented_below_an_item() {
    let text = "Why?\n\n- [ ] Yes\n- [x] No\n  > Answer\n";
    assert_eq!(summarize_parts(text), [": Why? / A) Yes   B) No (Answer)"]);
    assert_eq!(finding_lines(text), [3]);
}

#[test]
fn slides_keep_their_numbers_when_a_quotation_becomes_a_note() {
    let slides =
        "> a\n\n---\n\n> b\n\n```raft\nelect 1\n```\n\n> c\n\n---\n\nd\n```raft\nheal\n```\n> e\n\nf\n";
    let steps = |setting: &str| {
        let lecture = compile_markdown(&format!("---\n{setting}\n---\n{slides}"));
        lecture
            .parts
            .iter()
            .map(|part| part.slides.len())
            .collect::<Vec<_>>()
    };
    assert_eq!([steps("marp: true"), steps("title: T")], [[1, 2, 2]; 2]);
}

#[test]
fn a_heading_of_any_level_keeps_the_cluster() {
    for heading in ["##", "###", "####"] {
        let lecture = compile_markdown(&format!(
            "## One\n```raft\nelect 1\n```\nA\n\n{heading} Question\nWho leads?\n"
        ));
        assert_eq!(
            lecture.parts[1].slides[0].visibility,
            ClusterVisibility::IfRoom,
            "{heading}"
        );
    }
}

#[test]
fn html_tags_are_stripped_and_text_that_resembles_them_stays() {
    let html = "<table><tr><td>a &amp; b</td><td><b>c</b></td></tr></table>\n\n<ul>\n<li>d</li>\n</ul>\n\n\
                <script>\n\nalert(1)\n</script>\n\n- Vec<T> and <leader> and 1<2\n\n<pre><code>a *b* [c]\n  d</code></pre>\n";
    assert_eq!(
        summarize_parts(html),
        [": a & b | c / • d / Vec<T> and <leader> and 1<2 / a *b* [c] / d"]
    );

    let code = ["a *b* [c]", "  d"].map(str::to_owned).to_vec();
    assert_eq!(
        compile_markdown(html).parts[0].blocks.last(),
        Some(&TextBlock::Code(code))
    );
}

#[test]
fn deep_nesting_keeps_its_words() {
    let folder = tempfile::tempdir().unwrap();
    for marker in ["- ", "> ", "1. ", "**", "<b>", "!["] {
        let deck = format!("---\nmarp: true\n---\n{}needle", marker.repeat(3_000));
        let html = present_markdown(folder.path(), deck).app.render_slide_as_html();
        assert!(
            html.contains("needle") && html.matches("<ul>").count() <= 8,
            "{marker}"
        );
    }
}

#[test]
fn a_lecture_on_disk_opens_any_save_but_only_the_pictures_in_its_folder() {
    let outer = tempfile::tempdir().unwrap();
    let folder = outer.path().join("week 9");
    fs::create_dir_all(folder.join("img")).unwrap();
    for place in [outer.path(), &folder] {
        fs::write(place.join("a.png"), PNG).unwrap();
        fs::write(place.join("a.ron"), "(nodes: 2)").unwrap();
    }
    fs::write(folder.join("img/b c.png"), PNG).unwrap();
    fs::write(folder.join("secret.png"), "password").unwrap();

    let name = folder.join("test.md");
    let finding = |text: String| {
        let lecture = read_file(&SaveFolders::new(&folder, None), name.to_str().unwrap(), &text);
        lecture
            .findings
            .first()
            .map(|finding| (finding.content_problem, finding.text.clone()))
    };
    let picture = |source: &str| finding(format!("![]({source})")).unwrap().0;
    let save = |name: &str| finding(format!("```raft\nopen {name}\n```\nA")).map(|(_, text)| text);

    for source in [
        "a.png",
        "./img/b%20c.png",
        "<img/b c.png>",
        "data:image/png;base64,iVBORw0KGgo=",
    ] {
        assert_eq!(picture(source), Some(SlideContentProblem::Picture), "{source}");
    }
    assert_eq!(save("a"), None);

    #[cfg(unix)]
    std::os::unix::fs::symlink(outer.path(), folder.join("up")).unwrap();
    let outside = [
        "../a".to_owned(),
        "img/../../a".to_owned(),
        outer.path().join("a").display().to_string(),
        #[cfg(unix)]
        "up/a".to_owned(),
    ];
    for path in outside {
        assert_eq!(
            picture(&format!("<{path}.png>")),
            Some(SlideContentProblem::Unshown),
            "{path}"
        );
        assert_eq!(save(&format!("{path}.ron")), None, "{path}");

        let from_link =
            compile_shared_lecture(&format!("```raft\nopen {path}.ron\n```\nA"), LineReading::Current);
        assert!(
            from_link.findings[0].text.contains("only included scenes"),
            "{path}"
        );
    }
    for source in [
        "secret.png",
        "%2e%2e/a.png",
        "//example.org/a.png",
        "file:///a.png",
        "img",
    ] {
        assert_eq!(picture(source), Some(SlideContentProblem::Unshown), "{source}");
    }
}

#[test]
fn a_lecture_puts_no_markup_and_no_address_into_a_page() {
    const EVIL: &str = "\\\"'\\>\\<script\\>alert(1)\\</script\\>";
    const TAGS: &str = "!doctype html head meta title style body h1 section header h2 small a div p ul ol li table tr \
                        th td pre code b u br span img svg rect g text path button";

    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("a.png"), PNG).unwrap();
    let deck = format!(
        "---\ntitle: </title><script>\n---\n# {EVIL}\n\n{EVIL} [{EVIL}](javascript:alert({EVIL})) ![{EVIL}](a.png)\n\
         ![](https://example.org/b.png) <img src=x onerror=alert(1)> <a href=x onclick=alert(1)>a</a>\n\n\
         <link rel=stylesheet href=https://example.org/a.css><style>@import 'https://example.org';</style>\n\n---\n\
         |{EVIL}|\n|-|\n\n```\n</pre><script>\n```\n\n- [x] {EVIL}\n\n```raft\nelect 1\nwrite x=<script>\n```\n"
    );
    let on_screen = present_markdown(folder.path(), &deck).app.render_slide_as_html();
    let opening = Opening::Name(folder.path().join("test.md").display().to_string());
    let files = ScreenFiles::blank(
        SaveFolders::new(folder.path(), None).with_own_speaker_notes_file(),
        HostKind::Inline,
    );
    let printed = handout(opening, files, "page.html").unwrap();

    for html in [on_screen, printed.page()].iter().chain(printed.pictures()) {
        for tag in html
            .split('<')
            .skip(1)
            .map(|rest| rest.split_once('>').unwrap().0)
        {
            let name = tag.trim_start_matches('/').split(' ').next().unwrap();
            assert!(TAGS.split_whitespace().any(|allowed| allowed == name), "{tag}");

            // Splitting at quotes gives pairs: text that ends in an attribute name, and its value.
            let parts: Vec<&str> = tag.split('"').collect();
            for pair in parts.as_chunks::<2>().0 {
                let attribute = pair[0].rsplit(' ').next().unwrap();
                assert!(!attribute.starts_with("on"), "{tag}");
                assert!(
                    attribute != "src=" || pair[1].starts_with("data:image/png;base64,"),
                    "{tag}"
                );
                assert!(
                    attribute != "href=" || pair[1].starts_with("page.html#share=rp3."),
                    "{tag}"
                );
            }
        }
    }
    assert!(printed.page().contains("&lt;script&gt;alert(1)") && printed.page().contains("<img src=\"data:"));
}

#[test]
fn accents_are_normalized_and_joined_emoji_stay_joined() {
    assert_eq!(
        summarize_parts("## Zoe\u{308}\n👩\u{200d}💻 a\u{202e}b"),
        ["Zoë: 👩\u{200d}💻 a\u{fffd}b"]
    );
}
