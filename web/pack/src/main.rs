//! Builds the web page into `web/dist`. `cargo page` runs this program.
//!
//! `index.html` gets all scripts and styles, so that one request shows the cluster. It names the
//! program by its checksum, so the files of two versions can't mix. `raft-play.html` also contains the
//! program and the fonts, and opens from a disk.
//!
//! Two environment variables change the result. `PROFILE=dev` builds faster, for a page that is larger
//! and slower. `SITE` is the address at which the page will be published.
//!
//! With the arguments `COMPILED_FOLDER PAGE_FOLDER OUTPUT_FOLDER`, it packs modules that are already
//! compiled.

mod archive;
mod compile;
mod html;
mod opening;
mod order;

use std::error::Error;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::{env, fs};

use wasm_bindgen_cli_support::Bindgen;

use self::archive::Effort;
use self::html::{Files, PREVIEW, WORKER};

/// The page that works without a server.
const STANDALONE_PAGE: &str = "raft-play.html";

fn main() -> ExitCode {
    let arguments: Vec<PathBuf> = env::args_os().skip(1).map(PathBuf::from).collect();
    let result = match arguments.as_slice() {
        [] => build_page(),
        [compiled_folder, page_folder, output_folder] => {
            pack_page(compiled_folder, page_folder).and_then(|files| write_files(output_folder, &files))
        }
        _ => Err("`cargo page` takes no options. It writes the web page to web/dist".into()),
    };

    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}

/// Compiles and packs the page, and replaces `web/dist` with the result.
fn build_page() -> Result<(), Box<dyn Error>> {
    let root = find_workspace_root();
    let web_folder = root.join("web");

    let profile = read_setting("PROFILE").unwrap_or_else(|| "web".to_owned());
    let compiled_folder = compile::compile_modules(&root, &profile)?;

    eprintln!("     Packing the page");
    let mut files = pack_page(&compiled_folder, &web_folder.join("page"))?;
    files.insert(PREVIEW.to_owned(), fs::read(root.join("assets/manual/page.png"))?);

    // The program of an earlier build has another name, and would stay.
    let output_folder = web_folder.join("dist");
    match fs::remove_dir_all(&output_folder) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            return Err(format!("can't replace {}: {error}", output_folder.display()).into());
        }
        _ => write_files(&output_folder, &files)?,
    }

    println!("The page is {}", output_folder.join(STANDALONE_PAGE).display());
    println!("Open that file in a browser, or hand it out. For a web server, copy the whole folder.");
    Ok(())
}

fn find_workspace_root() -> PathBuf {
    // Cargo sets the variable again when it runs the program, which matters if the checkout has moved.
    let mut folder =
        env::var_os("CARGO_MANIFEST_DIR").map_or(env!("CARGO_MANIFEST_DIR").into(), PathBuf::from);
    folder.pop();
    folder.pop();
    folder
}

/// Returns the value of an environment variable, unless it is empty.
fn read_setting(name: &str) -> Option<String> {
    env::var(name).ok().filter(|value| !value.is_empty())
}

/// Returns both versions of the page, and the files that `index.html` loads.
fn pack_page(compiled_folder: &Path, page_folder: &Path) -> Result<Files, Box<dyn Error>> {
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
    let mut sources = read_visible_files(page_folder)?;
    sources.insert("lab.js".to_owned(), lab.script.into());
    sources.insert("unpack.js".to_owned(), unpacker.script.into());
    let template = html::inline_scripts_and_styles(&sources, &opening::record_opening()?)?;
    let standalone_page = html::build_standalone_page(&template, &sources, &program);
    let mut index_page = template.replacen("{program}", &program_name, 1);
    if let Some(site) = read_setting("SITE") {
        index_page = html::link_preview_to_site(&index_page, &site);
    }

    let mut files = Files::from([
        ("index.html".to_owned(), index_page.into()),
        (STANDALONE_PAGE.to_owned(), standalone_page.into()),
        (program_name, program),
        (WORKER.to_owned(), sources[WORKER].clone()),
    ]);
    for (name, font) in html::files_ending_with(&sources, ".woff2") {
        files.insert(name.clone(), font.clone());
    }
    Ok(files)
}

/// Reads the files directly in `folder`. Skips hidden ones, such as the `._host.js` of macOS.
fn read_visible_files(folder: &Path) -> io::Result<Files> {
    let mut files = Files::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if !name.starts_with('.') {
            files.insert(name, fs::read(entry.path())?);
        }
    }
    Ok(files)
}

fn write_files(folder: &Path, files: &Files) -> Result<(), Box<dyn Error>> {
    let describe_failure = |path: &Path, error| format!("can't write {}: {error}", path.display());

    fs::create_dir_all(folder).map_err(|error| describe_failure(folder, error))?;
    for (name, content) in files {
        let path = folder.join(name);
        fs::write(&path, content).map_err(|error| describe_failure(&path, error))?;
    }
    Ok(())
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
