//! The student's Go installation, with an overlay that patches its standard library.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde::Deserialize;
use serde_json::json;

use super::{GoLabError, read_file, write_file};
use crate::environment::command_without_secrets;
use crate::included;

/// The path and the text of each file that the overlay adds to Go's standard library.
const ADDED_FILES: [(&str, &str); 6] = [
    ("runtime/sim_waits.go", included!("assets/golab/runtime/waits.go")),
    ("runtime/sim_sleep.go", included!("assets/golab/runtime/sleep.go")),
    ("encoding/gob/sim.go", included!("assets/golab/runtime/gob.go")),
    ("runtime/sim.go", included!("assets/golab/runtime/runtime.go")),
    ("sync/sim.go", included!("assets/golab/runtime/sync.go")),
    ("time/sim.go", included!("assets/golab/runtime/time.go")),
];

#[derive(Deserialize)]
#[serde(rename = "Table")]
struct GoRuntimePatchTable {
    oldest: u32,
    newest: u32,
    patches: Vec<GoRuntimePatch>,
}

#[derive(Deserialize)]
#[serde(rename = "Patch")]
struct GoRuntimePatch {
    reason: String,
    /// The first minor version of Go that needs this patch.
    #[serde(default)]
    since: u32,
    file: String,
    /// The text to replace. It must occur exactly once in the file.
    find: String,
    /// The replacement, in which `@` stands for the text of `find`.
    put: String,
}

pub(super) struct GoToolchain {
    goroot: PathBuf,
    overlay_file: PathBuf,
    /// Set if this Go is newer than our patches.
    pub(super) unsupported_version: Option<UnsupportedGoVersion>,
}

/// A Go version that is newer than all patches. It is used only if it passes a self-test.
pub(super) struct UnsupportedGoVersion {
    version: String,
    /// Says which versions work, and how to get one.
    advice: String,
}

/// The settings of a Go installation, as reported by `go env`.
struct GoEnvironment {
    /// For example, `go1.22.5`.
    version: String,
    goroot: String,
    module_cache: PathBuf,
}

impl UnsupportedGoVersion {
    /// Returns the error to report if this version fails the self-test.
    pub(super) fn to_error(&self) -> GoLabError {
        add_version_advice(GoLabError::NewGo(self.version.clone()), &self.advice)
    }
}

/// Wraps a problem with the student's Go in an error that also names the supported versions.
fn add_version_advice(problem: GoLabError, advice: &str) -> GoLabError {
    GoLabError::UnusableGo {
        problem: Box::new(problem),
        supported: advice.to_owned(),
    }
}

impl GoToolchain {
    /// Finds the Go installation that the student gets in `lab_folder`, and writes an overlay with
    /// our patches for it to `build_folder`.
    pub(super) fn with_patched_library(build_folder: &Path, lab_folder: &Path) -> Result<Self, GoLabError> {
        let GoRuntimePatchTable {
            oldest,
            newest,
            patches,
        } = ron::from_str(included!("assets/golab/patches.ron")).expect("a test builds with them");
        let advice = format!(
            "raft-play needs Go 1.{oldest} to 1.{newest}. Any Go from 1.21 on gets one with:\n  \
             export GOTOOLCHAIN=go1.{newest}.0 && go version"
        );
        let with_advice = |problem| add_version_advice(problem, &advice);

        // The lab can ask for a toolchain that is not downloaded. The default one may still work.
        let go = query_go_environment(lab_folder)
            .or_else(|_| query_go_environment(build_folder))
            .map_err(with_advice)?;
        let minor_version = match parse_minor_version(&go.version) {
            Some(minor_version) if minor_version >= oldest => minor_version,
            Some(_) | None => return Err(with_advice(GoLabError::OldGo(go.version))),
        };
        let unsupported_version = (minor_version > newest).then(|| UnsupportedGoVersion {
            version: go.version.clone(),
            advice: advice.clone(),
        });

        let goroot = link_goroot_outside_cache(Path::new(&go.goroot), &go.module_cache, build_folder)
            .map_err(|source| GoLabError::Link {
                root: go.goroot.clone(),
                source,
            })?;
        let library_folder = goroot.join("src");

        let needed_patches = patches.iter().filter(|patch| patch.since <= minor_version);
        let files = patch_library_files(needed_patches, &library_folder, &go.version).map_err(with_advice)?;
        let overlay_file = write_patched_files_and_overlay(files, &library_folder, build_folder)?;
        Ok(Self {
            goroot,
            overlay_file,
            unsupported_version,
        })
    }

    /// Compiles the tests of a package to an executable at `output_path`.
    pub(super) fn compile_tests(
        &self,
        package_folder: &Path,
        output_path: &Path,
        linker_flags: &str,
    ) -> Result<(), GoLabError> {
        let mut command = self.command_with_overlay(package_folder, "test");
        command
            .args(["-c", "-vet=off", &format!("-ldflags=-w {linker_flags}"), "-o"])
            .arg(output_path);

        match run_go_command(&mut command) {
            // Go quotes this setting if a module is missing.
            Err(GoLabError::Go(output)) if output.contains("GOPROXY=off") => {
                Err(GoLabError::MissingModule(output))
            }
            result => result.map(drop),
        }
    }

    /// Compiles only the patched library, so that its errors are not mistaken for the student's.
    pub(super) fn compile_library(&self, working_folder: &Path) -> Result<(), GoLabError> {
        let mut command = self.command_with_overlay(working_folder, "build");
        run_go_command(command.args(["testing", "encoding/gob"]))?;
        Ok(())
    }

    /// Runs `go vet` on all packages of a module.
    pub(super) fn run_vet(&self, module_folder: &Path) -> Result<(), GoLabError> {
        let mut command = self.command_with_overlay(module_folder, "vet");
        run_go_command(command.arg("./..."))?;
        Ok(())
    }

    /// Prepares `go <subcommand>` with the patched library and virtual time.
    fn command_with_overlay(&self, working_folder: &Path, subcommand: &str) -> Command {
        let mut command = offline_go_command(&self.goroot, working_folder);
        // `-trimpath` removes the temporary paths, so that the next build can use Go's cache.
        command
            .args([subcommand, "-trimpath", "-tags=faketime", "-overlay"])
            .arg(&self.overlay_file);
        command
    }
}

/// Parses the minor version, e.g. 22 from `go1.22.5` or `go1.22rc1`.
fn parse_minor_version(version: &str) -> Option<u32> {
    let after_major = version.strip_prefix("go1.")?;
    let digits = after_major.split(|c: char| !c.is_ascii_digit()).next()?;
    digits.parse().ok()
}

/// Returns the text of all added and patched files, by their path within `library_folder`.
fn patch_library_files<'a>(
    patches: impl Iterator<Item = &'a GoRuntimePatch>,
    library_folder: &Path,
    go_version: &str,
) -> Result<BTreeMap<&'a str, String>, GoLabError> {
    let mut files: BTreeMap<&str, String> = ADDED_FILES
        .iter()
        .map(|(path, text)| (*path, (*text).to_owned()))
        .collect();

    for patch in patches {
        // Several patches can change the same file.
        let text = match files.remove(patch.file.as_str()) {
            Some(text) => text,
            None => read_file(&library_folder.join(&patch.file))?,
        };
        if text.matches(&patch.find).count() != 1 {
            return Err(GoLabError::Patch {
                file: patch.file.clone(),
                version: go_version.to_owned(),
                reason: patch.reason.clone(),
            });
        }

        let replacement = patch.put.replace('@', &patch.find);
        files.insert(&patch.file, text.replace(&patch.find, &replacement));
    }
    Ok(files)
}

/// Writes the patched files to `build_folder`, along with a JSON file that tells Go to use them
/// instead of those in `library_folder`. Returns the path of the JSON file.
fn write_patched_files_and_overlay(
    files: BTreeMap<&str, String>,
    library_folder: &Path,
    build_folder: &Path,
) -> Result<PathBuf, GoLabError> {
    let mut replacements = BTreeMap::new();
    for (relative_path, text) in files {
        let original_path = library_folder.join(relative_path);
        let patched_path = build_folder.join("overlay").join(relative_path);
        write_file(&patched_path, &text)?;
        replacements.insert(
            original_path.display().to_string(),
            patched_path.display().to_string(),
        );
    }

    let overlay_file = build_folder.join("overlay.json");
    write_file(&overlay_file, &json!({"Replace": replacements}).to_string())?;
    Ok(overlay_file)
}

/// Asks `go env` about the installation that `GOTOOLCHAIN` and `go.mod` select in a folder.
fn query_go_environment(folder: &Path) -> Result<GoEnvironment, GoLabError> {
    let mut command = command_without_secrets("go");
    command
        .args(["env", "GOVERSION", "GOROOT", "GOMODCACHE"])
        .current_dir(folder);
    let output = run_go_command(command.env("GOPROXY", "off").stdin(Stdio::null()))?;

    let mut lines = output.lines();
    Ok(GoEnvironment {
        version: lines.next().unwrap_or_default().to_owned(),
        goroot: lines.next().unwrap_or_default().to_owned(),
        module_cache: lines.next().unwrap_or_default().into(),
    })
}

/// Returns a path to `goroot` that is outside the module cache, creating a symlink if necessary.
///
/// Go refuses an overlay for a toolchain that it has downloaded, but accepts one for a link to it.
#[cfg(unix)]
fn link_goroot_outside_cache(
    goroot: &Path,
    module_cache: &Path,
    link_folder: &Path,
) -> std::io::Result<PathBuf> {
    if !goroot.starts_with(module_cache) {
        return Ok(goroot.to_owned());
    }

    let link = link_folder.join("goroot");
    std::os::unix::fs::symlink(goroot, &link)?;
    Ok(link)
}

#[cfg(not(unix))]
fn link_goroot_outside_cache(_: &Path, _: &Path, _: &Path) -> std::io::Result<PathBuf> {
    Err(std::io::ErrorKind::Unsupported.into())
}

/// Prepares a `go` command that never uses the network.
fn offline_go_command(goroot: &Path, working_folder: &Path) -> Command {
    let mut command = command_without_secrets(goroot.join("bin/go"));
    command.env("GOROOT", goroot);
    command.current_dir(working_folder).stdin(Stdio::null()).envs([
        ("CGO_ENABLED", "0"),
        ("GO111MODULE", "on"),
        ("GOFLAGS", "-mod=mod -buildvcs=false"),
        ("GONOPROXY", "none"),
        ("GOPROXY", "off"),
        ("GOSUMDB", "off"),
        ("GOTOOLCHAIN", "local"),
        ("GOWORK", "off"),
    ]);
    command
}

/// Runs Go, and returns its standard output. If Go fails, the error contains all that it printed.
fn run_go_command(command: &mut Command) -> Result<String, GoLabError> {
    let output = command.output().map_err(GoLabError::NoGo)?;
    let to_text = |bytes| String::from_utf8_lossy(bytes).into_owned();
    if output.status.success() {
        Ok(to_text(&output.stdout))
    } else {
        let printed = to_text(&output.stderr) + &to_text(&output.stdout);
        Err(GoLabError::Go(printed.trim_end().to_owned()))
    }
}
