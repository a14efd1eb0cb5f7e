//! Exports a run as a script or a picture.

use std::path::{Path, PathBuf};

use raft_consensus::types::VirtualTime;
use raft_play_files::notation::typed_time::{RunStretch, RunStretchError};
use raft_play_files::save::Fingerprint;
use raft_play_files::save::export::ExportKind;

use super::saving;
use crate::export::animation::Shot;
use crate::state::slide::ShownSlide;
use crate::state::view::{Host, View};
use crate::store::error::FileError;
use crate::store::files::{RunToReplay, Screenshot};
use crate::workspace::Workspace;

/// Length of a space-time diagram if the user gives no times. Enough for an election and its
/// consequences.
const DEFAULT_DIAGRAM_NANOS: u64 = 300_000_000;

/// Writes the user's commands up to the shown moment to a script file.
pub(crate) fn export_script(cx: &mut Workspace, file: &str) {
    let final_state = Fingerprint::of(cx.run.cluster());
    let recording = cx.run.run_so_far();
    let write_result = cx.files.write_script(file, recording, Some(final_state));

    // If the cluster can't be saved automatically, the script counts as the save of the work.
    if write_result.is_ok() && !cx.files.can_save_last() {
        cx.autosave.saver.settled_work = Some(cx.run.user_action_count());
    }

    // Warn a user who is viewing the past, who could otherwise hand in half of a solution.
    let is_viewing_past = cx.run.history_position().past.is_some();
    let message_prefix = if is_viewing_past {
        let now = cx.run.cluster().now;
        format!(
            "This is the past, so only your commands up to {now} s are saved. End goes to the end. The file is"
        )
    } else {
        "Your commands are saved in".to_owned()
    };
    match write_result {
        Ok(written) => {
            report_export(cx, Ok(written.path), ExportKind::Text, &message_prefix);
            saving::mention_kept_copies(cx, &written.kept_copies);
        }
        Err(error) => cx.show_error(error),
    }
}

/// Writes a space-time diagram. Without a time range, it covers the latest part of the run.
pub(crate) fn export_lamport_diagram(
    cx: &mut Workspace,
    file: &str,
    time_range: Option<(VirtualTime, VirtualTime)>,
) {
    let now = cx.run.cluster().now;
    let default_from = VirtualTime::from_nanos(now.nanos().saturating_sub(DEFAULT_DIAGRAM_NANOS));
    let (from, to) = time_range.unwrap_or((default_from, now));
    if from == now {
        return cx.show_error(format!("Nothing happened between {from} s and now"));
    }
    let (from, to) = match RunStretch::new((from, to)).and_then(|stretch| stretch.clip_to_run(now)) {
        Ok(bounds) => bounds,
        Err(error) => return cx.show_error(error.to_string()),
    };

    let run = RunToReplay {
        recording: cx.run.run_so_far(),
        labels: cx.run.story().labels(),
        slide: None,
    };
    let write_result = cx.files.write_diagram(file, run, (from, to));

    let message_prefix = format!("The diagram of {from} to {to} is in");
    report_export(cx, write_result, ExportKind::Picture, &message_prefix);
}

/// Writes an animation of a time range of the run, with the current size and display settings.
pub(crate) fn export_animation(
    cx: &mut Workspace,
    file: &str,
    (from, to): (VirtualTime, VirtualTime),
    steps: bool,
    slide: Option<&ShownSlide>,
) {
    let now = cx.run.cluster().now;
    if to > now {
        return cx.show_error(RunStretchError::Future(to, now).to_string());
    }

    let view = View {
        overlay: None,
        ..cx.view.clone()
    };
    let shot = Shot {
        from,
        to,
        steps,
        size: cx.size,
        view,
    };

    let run = RunToReplay {
        recording: cx.run.run_so_far(),
        labels: cx.run.story().labels(),
        slide,
    };
    let write_result = cx.files.write_animation(file, run, &shot);

    let message_prefix = format!("The recording of {from} to {to} is in");
    report_export(cx, write_result, ExportKind::Picture, &message_prefix);
}

/// Writes `svg`, a picture of the current screen, to a file.
pub(crate) fn write_screenshot(cx: &mut Workspace, file: &str, svg: &str) {
    let is_png = Path::new(file)
        .extension()
        .is_some_and(|extension| extension.eq_ignore_ascii_case("png"));
    let screenshot = Screenshot {
        svg,
        becomes_png: is_png && cx.view.host == Host::Page,
    };
    let write_result = cx.files.write_screenshot(file, &screenshot);

    cx.host_output.exported_file = match &write_result {
        Ok(path) => path.file_name().map(|name| name.to_string_lossy().into_owned()),
        Err(_) => None,
    };
    report_export(cx, write_result, ExportKind::Picture, "The picture is in");
}

/// Shows where an export was written, e.g. `The picture is in run.svg`, or why it has failed.
pub(crate) fn report_export(
    cx: &mut Workspace,
    write_result: Result<PathBuf, FileError>,
    kind: ExportKind,
    message_prefix: &str,
) {
    let path = match write_result {
        Ok(path) => path,
        Err(error) => return cx.show_error(error),
    };

    let warning_suffix = match kind.warning(&path) {
        Some(warning) => format!(", but {warning}"),
        None => String::new(),
    };
    cx.show_notice(format!("{message_prefix} {}{warning_suffix}", path.display()));
}
