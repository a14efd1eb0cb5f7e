//! Puts the styles, scripts, fonts and the program into the page's HTML.

use std::collections::BTreeMap;
use std::error::Error;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};

/// A service worker needs its own URL, so this script is not inlined.
pub(crate) const WORKER: &str = "worker.js";
/// The picture that sites show as the preview of a link.
pub(crate) const PREVIEW: &str = "preview.png";

/// The contents of files, by name.
pub(crate) type Files = BTreeMap<String, Vec<u8>>;

pub(crate) fn files_ending_with<'f>(
    files: &'f Files,
    suffix: &'f str,
) -> impl Iterator<Item = (&'f String, &'f Vec<u8>)> {
    files.iter().filter(move |(name, _)| name.ends_with(suffix))
}

/// Returns `index.html` with the style sheets, the scripts and the recorded opening inside it.
pub(crate) fn inline_scripts_and_styles(files: &Files, opening: &Value) -> Result<String, Box<dyn Error>> {
    let mut html = str::from_utf8(&files["index.html"])?.to_owned();

    // Replace each link to a style sheet with its content.
    for (name, source) in files_ending_with(files, ".css") {
        let link = format!("<link rel=\"stylesheet\" href=\"{name}\">");
        let css = strip_comments_and_indents(str::from_utf8(source)?);
        html = html.replace(&link, &format!("<style>\n{css}</style>"));
    }

    // The scripts import each other by name. An import map resolves each name to a data URL.
    let mut imports = BTreeMap::new();
    for (name, source) in files_ending_with(files, ".js").filter(|(name, _)| *name != WORKER) {
        let script = strip_comments_and_indents(str::from_utf8(source)?);
        imports.insert(name.trim_end_matches(".js"), script_to_data_url(name, &script));
    }
    let import_map = json!({ "imports": imports });

    let html = html.replacen("{opening}", &to_script_safe_json(opening), 1);
    Ok(html.replacen("{modules}", &to_script_safe_json(&import_map), 1))
}

/// Removes indents and whole-line comments from JavaScript or CSS. Lines keep their numbers.
fn strip_comments_and_indents(source: &str) -> String {
    let mut output = String::new();
    let mut remaining = source;
    while let Some(line) = remaining.split_inclusive('\n').next() {
        // Of a block comment that has its lines to itself, keep only the line breaks.
        if line.trim_start().starts_with("/*")
            && let Some((comment, after_comment)) = remaining.split_once("*/")
            && after_comment.starts_with('\n')
        {
            output.extend(comment.matches('\n'));
            remaining = after_comment;
            continue;
        }

        if line.trim_start().starts_with("// ") {
            output.push('\n');
        } else {
            output.push_str(line.trim_start_matches(' '));
        }
        remaining = &remaining[line.len()..];
    }
    output
}

/// Returns a percent-encoded data URL of a script. That compresses much better than Base64.
fn script_to_data_url(name: &str, source: &str) -> String {
    // `sourceURL` gives the script its name in stack traces.
    let named_source = format!("{source}\n//# sourceURL={name}");
    let escaped = named_source
        .replace('%', "%25")
        .replace('#', "%23")
        .replace('\n', "%0A");
    format!("data:text/javascript;charset=utf-8,{escaped}")
}

/// Serializes JSON with `<` escaped, so that it can't close the `<script>` element around it.
fn to_script_safe_json(value: &Value) -> String {
    value.to_string().replace('<', "\\u003c")
}

/// Embeds the fonts and the program in the page, so that it opens from a disk.
pub(crate) fn build_standalone_page(html: &str, files: &Files, program: &[u8]) -> String {
    let mut html = html.replacen("{program}", "", 1);
    for (name, font) in files_ending_with(files, ".woff2") {
        let url = format!("url(\"data:font/woff2;base64,{}\")", STANDARD.encode(font));
        html = html.replace(&format!("url(\"{name}\")"), &url);
    }

    // The program comes last, so that the page can play its opening while the program loads.
    let encoded_program = STANDARD.encode(program);
    html.replace(
        "</body>",
        &format!("<script type=\"text/plain\" id=\"wasm\">{encoded_program}</script>\n</body>"),
    )
}

/// Gives the preview picture its whole address, which other sites need. `site` is the address of the
/// page, e.g. `https://example.org/raft/`.
pub(crate) fn link_preview_to_site(html: &str, site: &str) -> String {
    let attribute_text = site
        .trim_end_matches('/')
        .replace('&', "&amp;")
        .replace('"', "&quot;");
    html.replacen(
        &format!("content=\"{PREVIEW}\""),
        &format!("content=\"{attribute_text}/{PREVIEW}\""),
        1,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn preview_gets_the_address_of_the_site() {
        let page = include_str!("../../page/index.html");
        for (site, attribute) in [
            (
                "https://example.org/raft",
                "\"https://example.org/raft/preview.png\"",
            ),
            (
                "https://example.org/raft/",
                "\"https://example.org/raft/preview.png\"",
            ),
            (
                "https://example.org/q&\"a",
                "\"https://example.org/q&amp;&quot;a/preview.png\"",
            ),
        ] {
            assert!(link_preview_to_site(page, site).contains(attribute), "{site}");
        }
    }
}
