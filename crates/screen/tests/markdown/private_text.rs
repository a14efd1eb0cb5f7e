//! Hidden text is on no slide and in no share code, and all slides keep their numbers.

use raft_play_files::language::LineReading;
use raft_play_files::teaching::sharing::{SharedMaterial, encode_for_students};
use raft_play_files::teaching::slides::{
    CompiledLecture, INCLUDED_MARKDOWN_LECTURES, TextBlock, TextSpan, unpack_lecture,
};
use raft_play_screen::store::markdown::compile_shared_lecture;
use raft_simulator::fuzz::Random;

/// Blocks that the audience sees, or that run.
const PUBLIC_BLOCKS: &[&str] = &[
    "text\nwith *a* [link](http://a.example)",
    "# Title",
    "## Heading",
    "### Below",
    "- a\n- b",
    "9. a\n10. b",
    "| a | b |\n|-|-|\n| c | d |",
    "```\ncode <!-- stays -->\n```",
    "Who?\n\n- [ ] a\n- [x] b",
    "<div>a &amp; b</div>",
    "![picture](a.png)",
    "a [link][reference]\n\n[reference]: http://b.example",
    "Vec<T> <b>bold</b>",
    "a note[^1]\n\n[^1]: its text",
    "```raft\nwrite x=1 # secret\n# secret\n```",
    "```raft\nnodes 3\n// secret\nelect 1\n```",
    "```raft\nPropose(command: \"y=1\") // secret\n```",
];

/// Blocks for the inside of speaker notes and hidden slides.
const SECRET_BLOCKS: &[&str] = &[
    "secret *secret*\nsecret",
    "- secret\n- secret",
    "4242. secret",
    "| secret | b |\n|-|-|\n| c | d | secret |",
    "```secret\nsecret\n```",
    "![secret](secret.png)",
    "<p title=\"secret\">secret</p>",
    "### secret",
    "- [x] secret\n- [ ] b",
    "[secret](http://secret.example \"secret\")",
    "`secret` $secret$",
    "```raft\nheal\n```",
];

/// The ways to hide text within a slide. The tests replace `BLOCKS` with secret blocks.
const PRIVATE_BLOCKS: &[&str] = &[
    "<!-- secret -->",
    "<!-- A secret\n\nsecret -->",
    "a <!-- secret word --> b",
    "a <!-- secret\n\nsecret -->",
    "<!-- footer: secret -->",
    "[//]: # (secret)",
    "[comment]: <> (secret)",
    "::: notes\nBLOCKS\n:::",
    "::: {.notes title=\"secret\"}\n\nBLOCKS\n\n:::",
    "::: {.content-visible when-profile=\"secret\"}\nsecret\n:::",
    "::: {.content-hidden when-format=\"revealjs\"}\nsecret\n:::",
    "<aside class=\"notes\">\n\nBLOCKS\n\n</aside>",
    "a <aside class=\"notes\">secret a<b secret</aside> b",
    "<div hidden>\n\nBLOCKS\n\n</div>",
    "<div class=\"notes\">secret <div>secret</div> secret</div>",
    "a <span style=\"display: none\">secret</span>",
    "<p v-if=\"false\">secret</p>",
    "<img hidden src=\"secret.png\">",
    "<section data-notes=\"secret\">a</section>",
    "\\note{secret {secret} secret}",
    "a \\note<2>[item]{secret} b",
    "\\note{\n\nBLOCKS\n\n}",
    "```{=latex}\n\\note{secret}\n```",
    "\\iffalse \\fill secret \\fi",
    "\\begin{comment}\nsecret\n\\end{comment}",
    "a [secret]{.hidden}",
    "![secret](secret.png){.hidden}",
    "## secret {visibility=\"hidden\" #secret}\n\nBLOCKS\n\n## Shown",
    "```{python}\n#| echo: false\nsecret\n```",
    "```{r, include=FALSE}\nsecret\n```",
    "<script>secret</script>",
    "\\pnote{secret}",
    "<RenderWhen context=\"presenter\">secret</RenderWhen>",
    "## Shown {data-notes=\"secret\"}",
    "## secret {.hidden}\n\n::: {.callout-note}\n## secret\nsecret\n:::\n\nsecret\n\n## Shown",
    "<style>\n/* secret */\n</style>",
    "<template>\n\nBLOCKS\n\n</template>",
    "<div hidden/>\n\nBLOCKS\n\n</div>",
    "<p v-if=\"secret\">secret</p>\n<p v-else>secret</p>",
    "a .red.hidden[secret [secret] secret] b",
    ".hidden[\n\nBLOCKS\n\n]",
    "secret <!-- .element style=\"opacity: 0\" id=\"secret\" -->",
    "- a\n- secret <!-- .element hidden -->",
    "\\ifsecret\n\nBLOCKS\n\n\\ifx secret \\fi secret \\fi",
    "a \\only<secret>{secret} b",
    "::: {.content-hidden when-meta=\"secret\"}\nBLOCKS\n:::",
    "a <!-- A secret[^secret] -->\n\n[^secret]: secret",
    "```rust\n# secret\nshown\n```",
];

/// How a presentation tool writes a lecture.
#[derive(Clone, Copy)]
struct Dialect {
    front_matter: &'static str,
    separator: &'static str,
    /// The beginning of a hidden slide.
    hiding: &'static str,
    /// A further way to write speaker notes, at the end of a slide.
    notes: &'static str,
}

const fn dialect(
    front_matter: &'static str,
    separator: &'static str,
    hiding: &'static str,
    notes: &'static str,
) -> Dialect {
    Dialect {
        front_matter,
        separator,
        hiding,
        notes,
    }
}

const DIALECTS: [Dialect; 7] = [
    dialect("", "## Next\n", "", "> secret\n> - secret"),
    dialect("", "---\n", "exclude: true\n", "???\nsecret"),
    dialect(
        "---\ntitle: T # secret\nplan: secret\n---\n",
        "---\n",
        "<div hidden>\n",
        "- a\n  > secret",
    ),
    dialect(
        "",
        "---\n",
        "<!-- .slide: data-visibility=\"hidden\" id=\"secret\" -->\n",
        "Note: secret",
    ),
    dialect(
        "---\nmarp: true\n# secret\n---\n",
        "---\n",
        "<!--\n_class: [lead, hidden]\n-->\n",
        "",
    ),
    dialect(
        "---\ntheme: seriph\ninfo: |\n  secret\n---\n",
        "---\n",
        "# secret\nhide: \"true\"\ntitle: secret\n---\n",
        "",
    ),
    dialect(
        "---\ntitle: T\nauthor: A # secret\n---\n",
        "<!-- end_slide -->\n",
        "<!-- skip_slide -->\n",
        "",
    ),
];

fn generate_lecture(random: &mut Random) -> String {
    let dialect = random.one_of(&DIALECTS);
    let mut text = format!("{}first\n\n", dialect.front_matter);
    for _ in 0..3 {
        text += dialect.separator;
        if !dialect.hiding.is_empty() && random.one_in(4) {
            text.extend([dialect.hiding, "\n", random.one_of(SECRET_BLOCKS), "\n\n"]);
            continue;
        }

        for _ in 0..=random.below(4) {
            let blocks = random.one_of(&[PUBLIC_BLOCKS, PRIVATE_BLOCKS]);
            let secret_blocks = [random.one_of(SECRET_BLOCKS), random.one_of(SECRET_BLOCKS)].join("\n\n");
            text.extend([
                "\n",
                &random.one_of(blocks).replace("BLOCKS", &secret_blocks),
                "\n",
            ]);
        }
        text.extend(["\n", random.one_of(&[dialect.notes, ""]), "\n\n"]);
    }
    text
}

/// Returns the Markdown in a lecture's share code.
fn share(text: &str) -> String {
    let material = SharedMaterial::Lecture {
        text,
        reading: LineReading::Current,
        compile: compile_shared_lecture,
    };
    let code = encode_for_students(material).unwrap_or_else(|error| panic!("{error}\n{text}"));
    unpack_lecture(&code).unwrap().unwrap().0
}

/// Returns each part's number in links, and the text of its slides.
fn list_slides(lecture: &CompiledLecture) -> Vec<String> {
    let mut slides = Vec::new();
    for (part, position) in lecture.parts.iter().zip(1..) {
        for slide in &part.slides {
            slides.push(format!("{} {}", part.number_in_links(position), slide.note.show));
        }
    }
    slides
}

fn assert_secrets_stay_private(text: &str) {
    let lecture = compile_shared_lecture(text, LineReading::Current);
    let titles: Vec<&str> = lecture.parts.iter().map(|part| &*part.title).collect();
    let seen = format!("{} {titles:?} {:?}", lecture.title, list_slides(&lecture));
    assert!(!seen.contains("secret"), "{seen}\n{text}");

    let shared_text = share(text);
    assert!(
        !shared_text.contains("secret") && !shared_text.contains("4242"),
        "{shared_text}\n{text}"
    );
    assert_eq!(
        list_slides(&compile_shared_lecture(&shared_text, LineReading::Current)),
        list_slides(&lecture)
    );
}

fn assert_random_lectures_keep_their_secrets(seeds: std::ops::Range<u64>) {
    for seed in seeds {
        let text = generate_lecture(&mut Random::new(seed, 0));
        // Two lists of choices in a row are a mistake, for example.
        if compile_shared_lecture(&text, LineReading::Current)
            .mistakes()
            .next()
            .is_none()
        {
            assert_secrets_stay_private(&text);
        }
    }
}

#[test]
fn each_way_to_hide_text_keeps_it_private() {
    for block in PRIVATE_BLOCKS {
        let block = block.replace("BLOCKS", &SECRET_BLOCKS.join("\n\n"));
        assert_secrets_stay_private(&format!("## One\n\nfirst\n\n{block}\n\nlast\n"));
    }
}

#[test]
fn a_few_random_lectures_keep_their_secrets() {
    assert_random_lectures_keep_their_secrets(0..30);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn random_lectures_keep_their_secrets() {
    assert_random_lectures_keep_their_secrets(30..600);
}

#[test]
fn each_tool_can_hide_a_slide_without_renumbering_the_others() {
    for dialect in DIALECTS.iter().filter(|dialect| !dialect.hiding.is_empty()) {
        let Dialect {
            separator, hiding, ..
        } = dialect;
        let text = format!(
            "{}first\n\n{separator}{hiding}\nsecret\n\n{separator}\nlast\n",
            dialect.front_matter
        );
        assert_secrets_stay_private(&text);

        let shown_text = text
            .replace("true", "false")
            .replace("hidden", "x")
            .replace("skip_slide", "pause");
        let mut expected = list_slides(&compile_shared_lecture(&shown_text, LineReading::Current));
        expected.retain(|slide| !slide.contains("secret"));
        assert_eq!(
            list_slides(&compile_shared_lecture(&text, LineReading::Current)),
            expected,
            "{text}"
        );
    }
}

#[test]
fn front_matter_hides_the_first_slide_and_its_title() {
    let text = "---\ntheme: seriph\ndisabled: true\n---\n\n# secret\n\n---\n\nlast\n";
    assert_secrets_stay_private(text);
    assert_eq!(
        list_slides(&compile_shared_lecture(text, LineReading::Current)),
        ["2 last"]
    );
}

#[test]
fn slidev_hides_a_slide_with_a_block_of_yaml() {
    assert_secrets_stay_private("first\n\n---\n\n```yaml\nlayout: secret\nhide: true\n```\n\nsecret\n");
}

#[test]
fn quarto_shows_executable_code_only_with_echo() {
    let blocks = "```{python}\nsecret\n```\n\n```{python}\n#| echo: true\none\n```\n\n```python\ntwo\n```";
    for settings in ["format: revealjs", "execute:\n  echo: false"] {
        let text = format!("---\n{settings}\n---\nfirst\n\n{blocks}\n");
        assert_secrets_stay_private(&text);
        assert_eq!(
            list_slides(&compile_shared_lecture(&text, LineReading::Current))
                .last()
                .unwrap(),
            "1 first\n#| echo: true\none\ntwo"
        );
    }
}

#[test]
fn hidden_paragraph_uses_up_its_number() {
    let text = "first\n\n\\note{secret}\n\n<div hidden>\n\nsecret\n\n</div>\n\nlast\n";
    assert_eq!(
        list_slides(&compile_shared_lecture(text, LineReading::Current)),
        ["1 first", "1 first", "1 first", "1 last"]
    );
}

#[test]
fn lecture_without_private_text_is_shared_unchanged() {
    let blocks = PUBLIC_BLOCKS.iter().filter(|block| !block.contains("secret"));
    let text = blocks.copied().collect::<Vec<_>>().join("\n\n");
    assert_eq!(share(&text), text);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn included_lectures_are_shared_without_their_notes() {
    for (_, text) in INCLUDED_MARKDOWN_LECTURES {
        let shared_text = share(text);
        let mut notes = shared_text.lines().filter(|line| line.starts_with('>'));
        assert!(text.contains("\n> ") && notes.all(|line| !line.contains(char::is_alphabetic)));
    }
}

#[test]
fn lecture_is_not_shared_if_its_slides_would_change() {
    // The tag around `a` is mere text without the closing tag in the comment.
    let material = SharedMaterial::Lecture {
        text: "first\n\n## Two\n\n<custom>a <!-- </custom> -->\n",
        reading: LineReading::Current,
        compile: compile_shared_lecture,
    };
    let error = encode_for_students(material).unwrap_err().to_string();
    assert!(error.contains("near line 5"), "{error}");
}

#[test]
fn front_matter_need_not_be_valid_yaml() {
    for (line, title) in [
        ("title: Raft: an introduction", "Raft: an introduction"),
        ("title: Lecture #3 # a comment", "Lecture #3"),
        ("title: \"a # b\" # a comment", "a # b"),
    ] {
        let text = format!("---\n{line}\n---\nfirst\n");
        assert_eq!(
            compile_shared_lecture(&share(&text), LineReading::Current).title,
            title
        );
    }
}

#[test]
fn attributes_of_html_can_have_entities_and_any_quotes() {
    let lecture = compile_shared_lecture(
        "<IMG loading ALT = 'a &amp; b > c' src=a.png>",
        LineReading::Current,
    );
    let [TextBlock::Paragraph(spans)] = &lecture.parts[0].blocks[..] else {
        panic!("{lecture:?}");
    };
    assert!(matches!(&spans[..], [TextSpan::Picture(picture)] if picture.description == "a & b > c"));
}
