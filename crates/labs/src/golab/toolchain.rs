//! The student's Go, with an overlay that patches its standard library.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde::Deserialize;
use serde_json::json;

use super::{GoLabError, read, write};
use crate::included;

/// Files that the overlay adds.
const ADDED: [(&str, &str); 6] = [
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
    /// The first version that needs it.
    #[serde(default)]
    since: u32,
    file: String,
    find: String,
    put: String,
}

pub(super) struct GoToolchain {
    root: PathBuf,
    overlay: PathBuf,
    /// For a Go that is newer than our patches: the message if it turns out not to work.
    pub(super) unsupported: Option<UnsupportedGoVersion>,
}

/// A Go that is newer than all patches. It is used only if it passes a self-test.
pub(super) struct UnsupportedGoVersion {
    version: String,
    supported: String,
}

impl UnsupportedGoVersion {
    /// Returns the error for a Go that has failed the self-test.
    pub(super) fn error(&self) -> GoLabError {
        unusable(GoLabError::NewGo(self.version.clone()), &self.supported)
    }
}

/// Adds the advice about supported versions to a problem with the student's Go.
fn unusable(problem: GoLabError, supported: &str) -> GoLabError {
    GoLabError::UnusableGo {
        problem: Box::new(problem),
        supported: supported.to_owned(),
    }
}

impl GoToolchain {
    /// Writes the overlay to a folder, for the Go that the student gets in the folder of the lab.
    pub(super) fn patched(folder: &Path, lab: &Path) -> Result<Self, GoLabError> {
        let GoRuntimePatchTable {
            oldest,
            newest,
            patches,
        } = ron::from_str(included!("assets/golab/patches.ron")).expect("a test builds with them");
        let supported = format!(
            "raft-play needs Go 1.{oldest} to 1.{newest}. Any Go from 1.21 on gets one with:\n  \
             export GOTOOLCHAIN=go1.{newest}.0 && go version"
        );

        let unusable = |problem| unusable(problem, &supported);

        // The lab can name a toolchain that is not downloaded. Another one may do.
        let found = selected(lab).or_else(|_| selected(folder));
        let found = found.map_err(unusable)?;
        let mut lines = found.lines();
        let [version, root, cache] = std::array::from_fn(|_| lines.next().unwrap_or_default());
        let minor = version
            .strip_prefix("go1.")
            .and_then(|rest| rest.split(|c: char| !c.is_ascii_digit()).next());
        let minor = minor
            .and_then(|minor| minor.parse().ok())
            .filter(|minor| *minor >= oldest);
        let minor = minor.ok_or_else(|| unusable(GoLabError::OldGo(version.to_owned())))?;
        let unsupported = (minor > newest).then(|| UnsupportedGoVersion {
            version: version.to_owned(),
            supported: supported.clone(),
        });

        let root = outside_of_cache(Path::new(root), Path::new(cache), folder).map_err(|source| {
            GoLabError::Link {
                root: root.to_owned(),
                source,
            }
        })?;
        let library = root.join("src");
        let mut files: BTreeMap<&str, String> = ADDED
            .iter()
            .map(|(name, text)| (*name, (*text).to_owned()))
            .collect();
        for patch in patches.iter().filter(|patch| patch.since <= minor) {
            let text = files
                .remove(&*patch.file)
                .map_or_else(|| read(&library.join(&patch.file)), Ok)
                .map_err(unusable)?;
            if text.matches(&patch.find).count() != 1 {
                return Err(unusable(GoLabError::Patch {
                    file: patch.file.clone(),
                    version: version.to_owned(),
                    reason: patch.reason.clone(),
                }));
            }
            files.insert(
                &patch.file,
                text.replace(&patch.find, &patch.put.replace('@', &patch.find)),
            );
        }
        let mut replaced = BTreeMap::new();
        for (name, text) in files {
            let copy = folder.join("overlay").join(name);
            write(&copy, &text)?;
            replaced.insert(
                library.join(name).display().to_string(),
                copy.display().to_string(),
            );
        }
        let overlay = folder.join("overlay.json");
        write(&overlay, &json!({"Replace": replaced}).to_string())?;
        Ok(Self {
            root,
            overlay,
            unsupported,
        })
    }

    /// Builds the tests of a package as a program.
    pub(super) fn compile(
        &self,
        package: &Path,
        program: &Path,
        linker_flags: &str,
    ) -> Result<(), GoLabError> {
        let mut command = self.command(package, "test");
        command
            .args(["-c", "-vet=off", &format!("-ldflags=-w {linker_flags}"), "-o"])
            .arg(program);
        match execute(&mut command) {
            // Go quotes this setting if it lacks a module.
            Err(GoLabError::Go(output)) if output.contains("GOPROXY=off") => {
                Err(GoLabError::MissingModule(output))
            }
            result => result.map(drop),
        }
    }

    /// Builds only the patched library, so that its errors are not taken for the student's.
    pub(super) fn compile_library(&self, folder: &Path) -> Result<(), GoLabError> {
        execute(self.command(folder, "build").args(["testing", "encoding/gob"])).map(drop)
    }

    pub(super) fn vet(&self, module: &Path) -> Result<(), GoLabError> {
        execute(self.command(module, "vet").arg("./...")).map(drop)
    }

    fn command(&self, folder: &Path, task: &str) -> Command {
        let mut command = go(&self.root, folder);
        // Without the temporary paths, Go's cache serves the next build.
        command
            .args([task, "-trimpath", "-tags=faketime", "-overlay"])
            .arg(&self.overlay);
        command
    }
}

/// Returns the version, the root and the module cache of the Go that `GOTOOLCHAIN` and `go.mod` select.
fn selected(folder: &Path) -> Result<String, GoLabError> {
    let mut command = Command::new("go");
    command
        .args(["env", "GOVERSION", "GOROOT", "GOMODCACHE"])
        .current_dir(folder);
    execute(command.env("GOPROXY", "off").stdin(Stdio::null()))
}

/// Go refuses an overlay for a toolchain that it has downloaded, but not for a link to it.
#[cfg(unix)]
fn outside_of_cache(root: &Path, cache: &Path, folder: &Path) -> std::io::Result<PathBuf> {
    if !root.starts_with(cache) {
        return Ok(root.to_owned());
    }
    let link = folder.join("goroot");
    std::os::unix::fs::symlink(root, &link)?;
    Ok(link)
}

#[cfg(not(unix))]
fn outside_of_cache(_: &Path, _: &Path, _: &Path) -> std::io::Result<PathBuf> {
    Err(std::io::ErrorKind::Unsupported.into())
}

/// Returns a Go that never uses the network.
fn go(root: &Path, folder: &Path) -> Command {
    let mut command = Command::new(root.join("bin/go"));
    command.env("GOROOT", root);
    command.current_dir(folder).stdin(Stdio::null()).envs([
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

fn execute(command: &mut Command) -> Result<String, GoLabError> {
    let output = command.output().map_err(GoLabError::NoGo)?;
    let text = |bytes| String::from_utf8_lossy(bytes).into_owned();
    if output.status.success() {
        Ok(text(&output.stdout))
    } else {
        let printed = text(&output.stderr) + &text(&output.stdout);
        Err(GoLabError::Go(printed.trim_end().to_owned()))
    }
}
