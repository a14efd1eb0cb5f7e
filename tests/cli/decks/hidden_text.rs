//! In doubt, text is hidden: on the slides, in share codes and in exports.
//!
//! In each deck, `secret` must stay private, and `public` must be shown.

use std::fs;
use std::path::Path;

use raft_play_files::language::LineReading;
use raft_play_files::teaching::slides::{pack_lecture, unpack_lecture};

use super::{assert_remarks, check, list_numbers};
use crate::common::program::{Ran, folder_with, piped, run};

/// Pages through the lecture that `arguments` open. Returns what a student sees, and the share code.
fn read_and_share(folder: &Path, arguments: &[&str]) -> (Ran, Option<String>) {
    let lines = format!("share code.txt\n{}", "notes on\n".repeat(12));
    let ran = piped(folder, &[&["--repl"], arguments].concat(), lines);
    let code = fs::read_to_string(folder.join("code.txt")).ok();
    (ran, code)
}

/// Fails with all decks that reveal `secret`, lose a `public`, or can't be shared.
fn assert_private(decks: impl IntoIterator<Item = String>) {
    let mut failures = Vec::new();
    for deck in decks {
        let folder = folder_with(&[("deck.md", &deck)]);
        let (ran, code) = read_and_share(folder.path(), &["deck.md"]);
        let shared = code.map(|code| unpack_lecture(&code).unwrap().unwrap().0);

        let mut public_words = deck
            .split(|c: char| !c.is_alphanumeric())
            .filter(|word| word.starts_with("public"));
        let is_right =
            |text: &str| !text.contains("secret") && public_words.clone().all(|word| text.contains(word));
        if !is_right(&ran.out) || !shared.as_deref().is_some_and(is_right) || public_words.next().is_none() {
            failures.push(format!("=== {deck:?}\n{}{}{shared:?}", ran.out, ran.error));
        }
    }
    assert!(
        failures.is_empty(),
        "{} failed:\n{}",
        failures.len(),
        failures.join("\n")
    );
}

/// Returns a deck with `text` on the second of three slides.
fn on_second_slide(text: &str) -> String {
    format!("public1\n\n---\n{text}\n\n---\n\npublic3\n")
}

/// Returns a lecture for Quarto with these settings, and `text` on the first of two slides.
fn for_quarto((settings, text): (&str, &str)) -> String {
    format!("---\n{settings}\n---\n\n## A\n\npublic1\n\n{text}\n\n## B\n\npublic3\n")
}

/// Returns a div with these attributes.
fn div(attributes: &str, word: &str) -> String {
    format!("::: {{{attributes}}}\n{word}\n:::")
}

#[test]
fn footnote_is_shown_only_if_shown_text_cites_it() {
    assert_private(
        [
            "\npublic\n\n> Say[^1]\n\n[^1]: secret",
            "\npublic[^a] <!-- Say[^b] -->\n\n[^a]: publicA[^c]\n\n[^b]: secret[^d]\n\n[^c]: publicC\n\n[^d]: secret",
            "\npublic `[^1]`\n\n[^1]: secret\n\n    secret",
            "\npublic[^1]\n\n[^1]: publicA\n\n---\n\n[^1]: secret\n\nNote: Say[^1]",
            "\npublic[^1]\n\n::: notes\nSay[^2]\n:::\n\n---\n\n[^1]: publicA\n\n[^2]: secret",
        ]
        .map(on_second_slide),
    );
}

#[test]
fn hiding_comment_covers_its_slide_whatever_separates_the_slides() {
    let mark = "<!-- .slide: data-visibility=\"hidden\" -->";
    let separated = |slide: &str| {
        format!(
            "---\nseparator: <!--s-->\n---\n\n# Q\n\npublic1\n\nNote: secret\n\n<!--s-->\n\n{slide}\n\n\
             <!--s-->\n\n# B\n\npublic3\n"
        )
    };
    assert_private([
        separated(&format!("{mark}\n\n# A\n\nsecret")),
        separated(&format!("# A\n\nsecret\n\n{mark}")),
        format!("{mark}\n\n# A\n\nsecret\n\n# B\n\npublic\n"),
        format!("# Q\n\nsecret\n\n+++\n\n{mark}\n# A\n\nsecret\n\n# B\n\npublic\n"),
        format!("# A\n\n{mark}\n\nsecret\n\n# B\n\npublic\n"),
    ]);
}

#[test]
fn template_and_self_closed_div_hide_their_text() {
    assert_private(
        [
            "\npublic <template>secret</template>",
            "\npublic\n\n<div hidden/>\n\nsecret",
            "\n<div hidden/>secret</div>public",
            "\n<template v-slot:right>public</template>",
        ]
        .map(on_second_slide),
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn html_hides_text_by_its_name_its_style_or_its_condition() {
    assert_private(
        [
            "\n<noscript>secret</noscript><dialog>secret</dialog>public",
            "\n<template>\n\nsecret",
            "\n<template #right>\n\npublic\n\n</template>",
            "\npublic <input type=\"hidden\" value=\"secret\">",
            "\n<p style=\"opacity:0\">secret</p><p style=\"opacity: .5; width: 50%\">public</p>",
            "\n<p style=\"display: /* a */ none !important\">secret</p><p style=\"display:flex\">public</p>",
            "\n<p style=\"display: var(--a)\">secret</p><p style=\"visibility: collapse\">secret</p>",
            "\n<p style=\"font-size: 0\">secret</p><p style=\"left: -9999px\">secret</p>",
            "\n<p style=\"color: #0000\">secret</p><p style=\"color: rgb(9, 0, 0)\">public</p>",
            "\n<p class=\"md:!hidden\">secret</p><p op-0>secret</p><p class=\"overflow-hidden\">public</p>",
            "\n<p v-if=\"isTeacher\">secret</p>\n<p v-else>secret</p>",
            "\n<p v-if=\"false\">secret</p>\n<p v-else>public</p>",
            "\n<p v-show=\"true\">public</p><p :hidden=\"a\">secret</p><p :class=\"{hidden: a}\">secret</p>",
            "\n<div v-if=\"false\" @click=\"next\">secret</div>public",
            "\n<RenderWhen context=\"overview\">secret</RenderWhen>",
            "\n<div hidden>\n\nsecret\n\n---\n\nsecret\n\n---\n\nsecret\n\n</div>\n\npublic",
            "\n<template>\n\nsecret\n\n---\n\nsecret\n\n</template>\n\npublic",
            "\nIt is secret {.hidden}.\n\npublic {log, notes}",
            "\npublic **secret**{.hidden}",
            "\n::: notes secret :::",
            "\n- public\n- ::: {.notes}\n  secret\n  :::",
        ]
        .map(on_second_slide),
    );
}

#[test]
fn quarto_hides_code_without_echo() {
    assert_private(
        [
            ("format: beamer", "```{python}\nsecret\n```"),
            ("format: html", "```{python}\n# | echo: false\nsecret\n```"),
            (
                "format: revealjs",
                "```{python}\n#| label: echo-server\nsecret\n```",
            ),
            ("format: beamer", "```{python}\n# | echo: true\npublic\n```"),
        ]
        .map(for_quarto),
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn code_is_shown_only_if_its_options_surely_show_it() {
    let [secret, public] = ["secret", "public"].map(|word| format!("```{{r}}\n{word}\n```"));
    assert_private(
        [
            ("format: pptx", &*secret),
            ("format: clean-revealjs", &secret),
            ("format: unknown", &secret),
            ("format:\n  html:\n    echo: true\n  revealjs: default", &secret),
            ("format: html\nexecute: {echo: no}", &secret),
            ("execute:\n  include: false", &secret),
            ("title: A: b\nknitr:\n  opts_chunk:\n    echo: false", &secret),
            ("format: html", &public),
            ("format: revealjs\nexecute:\n  echo: true", &public),
            ("format: revealjs\nknitr:\n  opts_chunk:\n    echo: true", &public),
            ("format: revealjs", "```{r echo-server, echo = TRUE}\npublic\n```"),
            ("format: revealjs", "```{r, fig.cap=\"echo=TRUE\"}\nsecret\n```"),
            (
                "format: revealjs",
                "```{r}\n#| fig-cap: \"echo: true\"\nsecret\n```",
            ),
            ("format: html", "```{sql}\n--| echo: false\nsecret\n```"),
            ("format: html", "```{r}\n#| echo: !expr params$key\nsecret\n```"),
            ("format: html", "```{r, echo=show_key}\nsecret\n```"),
            (
                "format: html",
                "- a\n\n  ```{r}\n  #| include: false\n  secret\n  ```",
            ),
            (
                "title: T",
                "```{r}\nknitr::opts_chunk$set(echo = FALSE)\n```\n\n```{r}\nsecret\n```",
            ),
            ("format: revealjs", "```{=latex}\nsecret\n```\n\n`secret`{=latex}"),
            ("format: revealjs", "```{=html}\n<p hidden>secret</p>\n```"),
            (
                "title: T",
                "```bash +exec\n/// secret\npublic\n```\n\n```sh +exec_replace\nsecret\n```",
            ),
        ]
        .map(for_quarto),
    );
}

#[test]
fn quarto_conditions_follow_the_front_matter() {
    let for_students = ".content-hidden when-meta=\"student\"";
    let for_beamer = ".content-visible when-format=\"beamer\"";
    assert_private(
        [
            ("student: true", &*div(for_students, "secret")),
            ("student: false", &div(for_students, "public")),
            ("format: revealjs", &div(for_beamer, "secret")),
            ("format: beamer", &div(for_beamer, "public")),
        ]
        .map(for_quarto),
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn quarto_conditions_hide_in_doubt() {
    let cases = [
        ("title: T", ".content-hidden when-meta=\"student\"", "secret"),
        ("title: T", ".content-hidden when-profile=\"student\"", "secret"),
        (
            "title: T",
            ".content-visible unless-profile=\"student\"",
            "secret",
        ),
        ("title: T", ".content-visible when-format=\"html\"", "secret"),
        ("a: \"true\"", ".content-visible when-meta=\"a\"", "secret"),
        (
            "params:\n  a: true\n  b: secret",
            ".content-visible when-meta=\"params.a\"",
            "public",
        ),
        (
            "a: &x true\nb: *x",
            ".content-visible unless-meta=\"b\"",
            "secret",
        ),
        (
            "{format: revealjs, a: secret}",
            ".content-visible when-format=\"html\"",
            "public",
        ),
        (
            "format: [revealjs, beamer]",
            ".content-visible when-format=\"beamer\"",
            "secret",
        ),
        ("format: beamer", ".content-hidden when-format=\"pdf\"", "secret"),
        (
            "format: beamer",
            ".content-hidden when-format=\"html\" when-format=\"beamer\"",
            "secret",
        ),
        ("format: revealjs", ".notes when-format=\"pdf\"", "secret"),
        (
            "format: revealjs",
            ".content-visible\n  when-format=\"pdf\"",
            "secret",
        ),
    ];
    assert_private(cases.map(|(settings, attributes, word)| for_quarto((settings, &div(attributes, word)))));
    assert_private(
        [
            (
                "format: revealjs",
                "[secret]{.content-visible when-format=\"beamer\"}",
            ),
            (
                "format: revealjs",
                "<div class=\"content-visible\" when-format=\"pdf\">secret</div>",
            ),
            (
                "format: revealjs",
                "## secret {.content-hidden when-profile=\"a\"}\n\nsecret",
            ),
        ]
        .map(for_quarto),
    );
}

#[test]
fn slidev_settings_are_read_as_yaml() {
    assert_private(
        [
            "hide: yes\n---\n\nsecret",
            "hide: 1\n---\n\nsecret",
            "{hide: true, title: secret}\n---\n\nsecret",
            "\n```yml\nhide: true\n```\n\nsecret",
            "\n```yaml\n# secret\nhide: true\n```\n\nsecret",
            "# secret\n\nhide: true\n---\n\nsecret",
        ]
        .map(on_second_slide),
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn only_a_false_value_of_a_hiding_key_shows_its_slide() {
    let slides = [
        "\"hide\": true\n---\n\nsecret",
        "hide:\n  true\n---\n\nsecret",
        "  disabled: on\n---\n\nsecret",
        "a: &a true\nhide: *a\n---\n\nsecret",
        "a: &a {hide: true}\n<<: *a\n---\n\nsecret",
        "title: A: secret\nhide: [a]\n---\n\nsecret",
        "hide: no\n---\n\nsecret",
        "class: hidden\n---\n\nsecret",
        "hide: true\n---\n\nsecret\n\n***\n\nsecret",
        "hide: false\n---\n\npublic",
        "hide: 0\nlayout: hidden\nhideInToc: true\n---\n\npublic",
        "layout: a\nfonts:\n  hide: true\n---\n\npublic",
        "\nHidden: public costs",
    ];
    assert_private(slides.map(on_second_slide));
    assert_private(
        [
            "---\nhide: yes\n---\n\nsecret\n\n---\n\npublic\n",
            "---\n{hide: true}\n---\n\n# secret\n\n## A\n\npublic\n",
            "---\nmarp: true\n---\npublic1\n\n---\n# secret\nhide: yes\n---\n\nsecret\n\n---\n\npublic3\n",
            "---\nmarp: true\n---\npublic1\n\n---\nhide: true\n---\n\n# secret\n\n---\n\npublic3\n",
            "## **secret**{.hidden}\n\nsecret\n\n## A\n\npublic\n",
            "public\n---\nhide: true\n---\nsecret\n",
        ]
        .map(str::to_owned),
    );
}

#[test]
fn remark_js_hides_by_a_class_or_a_comment() {
    assert_private(
        [
            "\npublic .hidden[secret] .red[publicRed]",
            "\nsecret\n\n<!-- exclude: true -->",
            "name: a\n\nexclude: true\n\nsecret\n\n--\n\nsecret",
            "class: center, hidden\n# secret",
        ]
        .map(on_second_slide),
    );
}

#[test]
fn reveal_js_hides_the_element_of_a_comment() {
    assert_private(
        [
            "\nsecret <!-- .element: style=\"display:none\" -->\n\npublic",
            "\nsecret <!-- .element style=\"display:none\" -->\n\npublic",
            "\npublic\n\n```\nsecret\n```\n<!-- a -->\n<!-- .element: class=\"hidden\" -->",
            "\n- public **secret** <!-- .element: hidden -->\n- secret <!-- .element: hidden -->",
            "\npublic <!-- .element: class=\"fragment\" -->",
        ]
        .map(on_second_slide),
    );
}

#[test]
fn note_line_hides_the_rest_of_its_slide_in_every_deck() {
    assert_private(
        [
            "---\nrevealOptions:\n  transition: fade\n---\n\npublic\n\nNote: secret\n\n## secret\n",
            "---\nformat: revealjs\n---\n\n## A\n\npublic1\n\nNote: secret\n\n## B\n\npublic2\n",
            "---\nmarp: true\n---\n\npublic1\n\n???\nsecret\n\n---\n\npublic2\n",
            "---\nnotesSeparator: '^[Ss]ay:'\n---\n\npublic1\n\nSay: secret\n\n---\n\npublic2\n",
        ]
        .map(str::to_owned),
    );
}

#[test]
fn presenterm_skips_a_slide_behind_a_command_prefix() {
    let settings = "---\noptions:\n  command_prefix: \"cmd:\"\n---\n";
    assert_private(["cmd:end_slide", "end_slide"].map(|end| {
        let skipped = "secret\n===\n\n<!-- cmd:skip_slide -->\n\n## secret\n\nsecret";
        format!("{settings}\npublic1\n\n<!-- {end} -->\n\n{skipped}\n\n<!-- {end} -->\n\npublic3\n")
    }));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn marp_and_beamer_hide_several_slides() {
    assert_private(
        [
            "\n<!-- class: hidden -->\nsecret\n\n---\n\nsecret\n\n---\n\n<!-- class: lead -->\npublic",
            "\n<!--\n_class:\n  - hidden\n-->\nsecret",
            "\n\\iffalse\n\nsecret\n\n---\n\nsecret\n\n\\fi\n\npublic",
            "\n\\ifsolution secret \\ifx secret \\fi secret \\fi public C:\\iface",
            "\n\\only<0>{secret} \\only<2->{public} \\iftoggle{a}{secret}{secret}",
            "\n\\begin{frame}<0>\nsecret\n\\end{frame}\n\npublic",
        ]
        .map(on_second_slide),
    );
}

#[test]
fn ordinary_text_stays() {
    assert_private(
        [
            "## A\n\n% public1\n\nNote: public2\n",
            "---\ntitle: T\n---\n\n## A\n\nNote: public\n",
            "---\nformat: revealjs\n---\n\n# secret {visibility=\"hidden\"}\n\n## A\n\npublic\n",
        ]
        .map(str::to_owned),
    );
}

#[test]
fn check_lists_what_is_hidden_in_doubt() {
    assert_remarks(&[
        (on_second_slide("layout: a\nhide: maybe\n---\n\nsecret"), 5),
        (on_second_slide("\n<p v-if=\"a\">secret</p>"), 5),
        (
            on_second_slide(&format!(
                "\n{}",
                div(".content-hidden when-profile=\"a\"", "secret")
            )),
            5,
        ),
        (on_second_slide("\n```{r echo=a}\nsecret\n```"), 5),
        (
            "---\ntitle: T\nhide: maybe\n---\n\nsecret\n\n---\n\npublic\n".to_owned(),
            3,
        ),
    ]);
}

#[test]
fn newly_hidden_text_keeps_the_numbers_that_it_had_when_shown() {
    assert_eq!(
        list_numbers(&on_second_slide("{hide: true}\n---\n\nsecret")),
        ["1.1", "3.1", "4.1"]
    );

    let notes = "---\nformat: revealjs\n---\n\n## A\n\na\n\n[^1]: b\n\nc\n\nNote: d\n\n### e\n\n## F\n\ng\n";
    assert_eq!(list_numbers(notes), ["1.1", "1.2", "1.3", "1.4", "2.1", "3.1"]);
    assert!(
        check("<template>secret</template>\n")
            .out
            .contains("2.1   All slides")
    );
}

const STYLED_DECK: &str = "A\n\n<style>\n.answer, footer {\n  display: none;\n}\n</style>\n\n<p class=\"answer\">42</p>\n\n```raft\nheal\n```\n";

#[test]
fn lecture_with_a_hiding_stylesheet_is_neither_shared_nor_exported() {
    let folder = folder_with(&[("deck.md", STYLED_DECK)]);
    let ran = piped(&folder, &["--repl", "deck.md"], "share code.txt\n");
    assert!(
        ran.error.contains("line 3") && ran.error.contains("line 5"),
        "{}{}",
        ran.out,
        ran.error
    );

    for ran in [
        run(&folder, "check deck.md --slides slides"),
        piped(&folder, &["check", "-", "--slides", "slides"], STYLED_DECK),
    ] {
        assert!(
            ran.code != 0 && ran.error.contains("line 5"),
            "{}{}",
            ran.out,
            ran.error
        );
    }
    assert!(!folder.path().join("code.txt").exists() && !folder.path().join("slides").exists());
}

#[test]
fn slide_with_a_hiding_stylesheet_is_not_exported_as_a_picture() {
    let folder = folder_with(&[("deck.md", STYLED_DECK)]);
    let mut screen = crate::common::learner::Learner::with_seed(folder.path(), 1);
    screen.does(&format!("lecture {}", folder.path().join("deck.md").display()));
    screen.does(&format!("export {}", folder.path().join("slide.svg").display()));
    assert!(screen.error().contains("line 5"));
}

#[test]
fn stylesheet_can_be_in_settings_or_in_a_file() {
    for (deck, line) in [
        ("---\nmarp: true\nstyle: |\n  .a { opacity: 0 }\n---\nA\n", 4),
        ("A\n\n```{css, echo=FALSE}\n.a { visibility: hidden }\n```\n", 4),
        ("---\nformat:\n  revealjs:\n    css: a.css\n---\nA\n", 4),
        ("A\n\n<link rel=\"stylesheet\" href=\"a.css\">\n", 3),
        ("---\ncss: parts/b.css\n---\nA\n", 2),
        ("---\ninclude-in-header: head.html\n---\nA\n", 2),
        ("A\n\n<style>@import url(a.css);</style>\n", 3),
        ("---\ntheme: seriph\n---\nA\n", 1),
    ] {
        let folder = folder_with(&[
            ("deck.md", deck),
            ("a.css", "@media print { .a { display: none } }"),
            ("head.html", "<style>.a { display: none }</style>"),
            ("style.css", "@import './a.css';"),
        ]);
        fs::create_dir(folder.path().join("parts")).unwrap();
        fs::write(
            folder.path().join("parts/b.css"),
            "@import 'b.css'; @import '../a.css';",
        )
        .unwrap();
        let (ran, code) = read_and_share(folder.path(), &["deck.md"]);
        assert!(
            code.is_none() && ran.error.contains(&format!("line {line}")),
            "{deck}\n{}",
            ran.error
        );
    }
}

#[test]
fn code_that_opens_can_be_shared_again() {
    for (text, reading) in [
        (&*format!("{STYLED_DECK}\npublic\n"), LineReading::Former),
        // The next one can't lose its comment. In the last two, 0.2.0 has masked a `false`.
        ("<custom>public <!-- </custom> -->\n", LineReading::Former),
        ("a\n\n---\nhide: ⋯\n---\n\npublic\n", LineReading::Current),
        (
            "---\na: ⋯\n---\n[public]{.content-hidden when-meta=\"a\"}\n",
            LineReading::Current,
        ),
    ] {
        let mut code = pack_lecture(text, reading).unwrap();
        for _ in 0..2 {
            let folder = tempfile::tempdir().unwrap();
            let (ran, new_code) = read_and_share(folder.path(), &["--share", code.trim()]);
            assert!(ran.out.contains("public"), "{text}\n{}", ran.out);
            code = new_code.unwrap_or_else(|| panic!("{text}\n{}", ran.error));
        }
    }
}

#[test]
fn yaml_aliases_and_deep_nesting_are_not_expanded() {
    let double = |level: usize| format!("a{next}: &a{next} [*a{level}, *a{level}]\n", next = level + 1);
    let settings = "a0: &a0 [x, x]\n".to_owned() + &(0..60).map(double).collect::<String>();
    let nested = format!("b: {}\n", "[".repeat(5_000));
    assert_private(
        [&settings, &nested].map(|text| on_second_slide(&format!("{text}hide: true\n---\n\nsecret"))),
    );
}
