//! Runs Cargo to compile the page's two WebAssembly modules.

use std::env;
use std::error::Error;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde_json::Value;

const TARGET: &str = "wasm32-unknown-unknown";

/// Compiles the modules with a Cargo profile, and returns their folder.
pub(crate) fn compile_modules(root: &Path, profile: &str) -> Result<PathBuf, Box<dyn Error>> {
    // The compiler of web/toolchain has only the source of the standard library. This option builds it.
    let build_std_option = env::var_os("BUILD_STD");
    if build_std_option.is_none() && !is_target_installed(root)? {
        return Err(format!(
            "the Rust target for web pages is not installed. Install it with\n    rustup target add {TARGET}\n\
             Then run `cargo page` again. On Debian without rustup, run web/toolchain and web/build instead."
        )
        .into());
    }

    let output = command_for_tool("CARGO", "cargo")
        .current_dir(root)
        .args(["build", "--locked", "--profile", profile, "--target", TARGET])
        // The `cargo run` of this program has checked the version, unless web/build has told it not to.
        .arg("--ignore-rust-version")
        .args(["--package", "raft-play-web", "--package", "raft-play-unpack"])
        .arg("--message-format=json-render-diagnostics")
        .args(build_std_option)
        .stderr(Stdio::inherit())
        .output()
        .map_err(|error| format!("can't start Cargo: {error}"))?;
    if !output.status.success() {
        return Err("the page's program did not compile. Cargo has printed the reason above".into());
    }

    // Only Cargo knows the folder, because the user's configuration can change it.
    let messages = String::from_utf8_lossy(&output.stdout);
    let module_path = messages.lines().find_map(parse_module_path);
    let folder = module_path.as_deref().and_then(Path::parent);
    Ok(folder
        .ok_or("Cargo has not reported a compiled module")?
        .to_owned())
}

/// Returns the tool that an environment variable names, or else the one on `PATH`.
fn command_for_tool(variable: &str, default_name: &str) -> Command {
    Command::new(env::var_os(variable).unwrap_or_else(|| default_name.into()))
}

fn is_target_installed(root: &Path) -> Result<bool, String> {
    let output = command_for_tool("RUSTC", "rustc")
        .current_dir(root)
        .args(["--print", "target-libdir", "--target", TARGET])
        .output()
        .map_err(|error| format!("can't start rustc: {error}"))?;

    let library_folder = String::from_utf8_lossy(&output.stdout);
    Ok(Path::new(library_folder.trim_end()).is_dir())
}

/// Returns the module in a message such as `{"filenames": ["/a/web/raft_play_web.wasm"], …}`.
fn parse_module_path(line: &str) -> Option<PathBuf> {
    let message: Value = serde_json::from_str(line).ok()?;
    let file_names = message["filenames"].as_array()?.iter().filter_map(Value::as_str);
    file_names
        .map(PathBuf::from)
        .find(|path| path.ends_with("raft_play_web.wasm"))
}
