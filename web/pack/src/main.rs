//! Builds the web page: `raft-play-pack COMPILED_FOLDER PAGE_FOLDER OUTPUT_FOLDER`.
//!
//! `index.html` gets all scripts and styles, so that one request shows the cluster. It names the
//! program by its checksum, so the files of two versions can't mix. `raft-play.html` also contains the
//! program and the fonts, and opens from a disk.

mod archive;
mod order;

use std::collections::BTreeMap;
use std::error::Error;
use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};
use std::{env, fs};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};
use wasm_bindgen_cli_support::Bindgen;

use self::archive::Effort;

/// A service worker needs its own URL, so this script is not inlined.
const WORKER: &str = "worker.js";

/// The contents of files, by name.
type Files = BTreeMap<String, Vec<u8>>;

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let [compiled_folder, page_folder, output_folder] = arguments.as_slice() else {
        return Err("usage: raft-play-pack COMPILED_FOLDER PAGE_FOLDER OUTPUT_FOLDER".into());
    };
    let output_folder = Path::new(output_folder);
    let compiled_folder = Path::new(compiled_folder);

    // Generate the bindings, and compress the program.
    let lab = generate_bindings(&compiled_folder.join("raft_play_web.wasm"), "lab")?;
    let unpacker = generate_bindings(&compiled_folder.join("raft_play_unpack.wasm"), "unpack")?;
    let effort = if compiled_folder.ends_with("debug") {
        Effort::Fast
    } else {
        Effort::Best
    };
    let program = archive::build_archive(&unpacker.module, &lab.module, effort)?;
    let program_name = format!("lab-{:08x}.wasm", crc32c::crc32c(&program));

    // Build the HTML.
    let mut files = read_folder(Path::new(page_folder))?;
    let opening = record_opening(&lab.script, &lab.module)?;
    files.insert("lab.js".to_owned(), lab.script.into());
    files.insert("unpack.js".to_owned(), unpacker.script.into());
    let html = inline_scripts_and_styles(&files, &opening)?;

    // Write both versions of the page, and the files that `index.html` loads.
    fs::create_dir_all(output_folder)?;
    fs::write(
        output_folder.join("index.html"),
        html.replacen("{program}", &program_name, 1),
    )?;
    fs::write(
        output_folder.join("raft-play.html"),
        build_standalone_page(&html, &files, &program),
    )?;
    fs::write(output_folder.join(program_name), program)?;
    fs::write(output_folder.join(WORKER), &files[WORKER])?;
    for (name, font) in files_ending_with(&files, ".woff2") {
        fs::write(output_folder.join(name), font)?;
    }
    Ok(())
}

/// Reads all files directly in `folder`.
fn read_folder(folder: &Path) -> std::io::Result<Files> {
    let mut files = Files::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        files.insert(name, fs::read(entry.path())?);
    }
    Ok(files)
}

/// A WebAssembly module, and the JavaScript that calls it.
struct ModuleWithBindings {
    module: Vec<u8>,
    script: String,
}

/// Runs wasm-bindgen on a compiled module, and reorders its functions for better compression.
fn generate_bindings(wasm_path: &Path, name: &str) -> Result<ModuleWithBindings, Box<dyn Error>> {
    let mut output = Bindgen::new()
        .input_path(wasm_path)
        .out_name(name)
        .web(true)?
        .typescript(false)
        .generate_output()?;
    Ok(ModuleWithBindings {
        module: order::sort_and_merge_functions(&output.wasm_mut().emit_wasm())?,
        script: output.js().to_owned(),
    })
}

/// Records the first election, which the page plays while the program loads.
///
/// Runs the page's program in Node.js, so that the screen crate is compiled only once.
fn record_opening(bindings: &str, program: &[u8]) -> Result<Value, Box<dyn Error>> {
    let to_quoted_url = |source| json!(format!("data:text/javascript;base64,{}", STANDARD.encode(source)));
    let script = format!(
        "import {{ initSync, Lab }} from {};
         import {{ record }} from {};
         initSync({{ module: Buffer.from({}, 'base64') }});
         console.log(JSON.stringify(record(Lab)));",
        to_quoted_url(bindings),
        to_quoted_url(include_str!("opening.js")),
        json!(STANDARD.encode(program)),
    );

    let mut node = Command::new("node")
        .arg("--input-type=module")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;
    node.stdin
        .take()
        .expect("it is a pipe")
        .write_all(script.as_bytes())?;

    let output = node.wait_with_output()?;
    if !output.status.success() {
        return Err("the program could not record the first election".into());
    }
    Ok(serde_json::from_slice(&output.stdout)?)
}

fn files_ending_with<'f>(
    files: &'f Files,
    suffix: &'f str,
) -> impl Iterator<Item = (&'f String, &'f Vec<u8>)> {
    files.iter().filter(move |(name, _)| name.ends_with(suffix))
}

/// Returns `index.html` with the style sheets, the scripts and the recorded opening inside it.
fn inline_scripts_and_styles(files: &Files, opening: &Value) -> Result<String, Box<dyn Error>> {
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
fn build_standalone_page(html: &str, files: &Files, program: &[u8]) -> String {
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
