//! Actions that give a run to others: scripts, share codes and pictures.

use std::path::{Path, PathBuf};

use raft_consensus::types::VirtualTime;
use raft_play_files::__private::ExportKind;
use raft_play_files::__private::slides::SlideAddress;
use raft_play_files::save::Fingerprint;

use super::{App, AppRequest};
use crate::cluster::session::Playable;
use crate::export::animation::Shot;
use crate::export::screenshot;
use crate::state::frame::FrameInput;
use crate::state::view::{Host, View};
use crate::store::error::FileError;
use crate::store::files::{RunToReplay, Screenshot};

/// Length of a space-time diagram if the user gives no times. Enough for an election and its
/// consequences.
const RECENT_NANOS: u64 = 300_000_000;

/// Returns the file into which the screen was exported, once. A page that shows another picture exports that
/// one instead.
pub fn take_export<W: Playable>(app: &mut App<W>) -> Option<String> {
    app.host_output.exported_file.take()
}

impl<W: Playable> App<W> {
    pub(super) fn script(&mut self, name: &str) {
        let state = Fingerprint::of(self.session.snapshot());
        let written = self
            .files
            .get_mut()
            .script(name, self.session.run_so_far(), Some(state));
        if written.is_ok() && !self.files.get().saves_last() {
            self.autosave.saver.settled = Some(self.session.work_done());
        }
        // Otherwise a user who looks at the past could hand in half of a solution.
        let is_past = self.session.journey().past.is_some();
        let now = self.session.snapshot().now;
        self.report(written, ExportKind::Text, &if is_past {
            format!("This is the past, so only your commands up to {now} s are saved. End goes to the end. The file is")
        } else {
            "Your commands are saved in".to_owned()
        });
    }

    /// Creates a share code, in the clipboard or in a file. If the run is too long, the code
    /// contains only the current state.
    pub(super) fn share(&mut self, file: Option<&str>) {
        let pose = self.cx().prepare_plain_save();
        let whole = if let Some(code) = self.lesson_code() {
            match code {
                Ok(code) => Ok(code),
                Err(sentence) => return self.complain(sentence),
            }
        } else if let Some(code) = self.files.get_mut().share_run(self.session.world_mut(), pose) {
            Ok(code)
        } else if self.session.is_repeatable() {
            self.files
                .get_mut()
                .share_commands(self.session.run_so_far())
                .map_err(String::from)
        } else {
            Err(format!(
                "This run is too long for a share code. Save it with {}, and share the file",
                self.toast_state.way_to("save")
            ))
        };
        let is_whole = whole.is_ok();
        let code = match whole {
            Ok(code) => code,
            Err(sentence) => match self.files.get_mut().share_state(self.session.world_mut()) {
                Ok(code) => code,
                Err(_) => return self.complain(sentence),
            },
        };
        let past = if is_whole {
            ""
        } else {
            " The run was too long, so the code begins at this moment."
        };
        if let Some(file) = file {
            let written = self.files.get_mut().text(file, &format!("{code}\n"));
            let what = if is_whole {
                "The share code is in"
            } else {
                "The run is too long. A share code that begins at this moment is in"
            };
            return self.report(written, ExportKind::Text, what);
        }
        if self.view.host == Host::Page {
            // The web page itself tells the user whether the browser has copied the link.
            if !is_whole {
                self.tell("The run is too long for a link, so the link begins at this moment.");
            } else if self.shown_lesson().is_some_and(|lesson| lesson.reads_pictures) {
                self.tell("A link can't contain the files of pictures, so it shows their descriptions.");
            }
            self.host_output.request = Some(AppRequest::Copy(code));
            return;
        }
        let address = self
            .shared_place()
            .filter(|address| *address != SlideAddress::FIRST);
        let from = address.map(|address| format!(" --from {address}"));
        let from = from.unwrap_or_default();
        if self.toast_state.is_at_prompt {
            return self.tell(format!("raft-play --share {code}{from}\n{}", past.trim_start()));
        }

        self.tell(format!(
            "Copied {} letters. raft-play --share CODE{from} opens them.{past} \
             Not in your clipboard? :share FILE saves the code",
            code.len()
        ));
        self.host_output.request = Some(AppRequest::Copy(code.clone()));
        self.host_output.share_code = Some(code);
    }

    /// Writes a space-time diagram. Without times, it covers the most recent part of the run.
    pub(super) fn lamport(&mut self, file: &str, stretch: Option<(VirtualTime, VirtualTime)>) {
        let now = self.session.snapshot().now;
        let recent = now.nanos().saturating_sub(RECENT_NANOS);
        let (from, to) = stretch.unwrap_or((VirtualTime::from_nanos(recent), now));
        if from >= now {
            return self.complain(if from == now {
                format!("Nothing happened between {from} s and now")
            } else {
                format!("{from} s is in the future. It is {now} s now")
            });
        }
        let stretch = (from, to.min(now));
        let run = RunToReplay {
            recording: self.session.run_so_far(),
            labels: self.session.story().labels(),
            slide: None,
        };
        let drawn = self.files.get_mut().diagram(file, run, stretch);
        self.report(
            drawn,
            ExportKind::Picture,
            &format!("The diagram of {from} to {} is in", stretch.1),
        );
    }

    /// Records a part of the run, as the screen shows it now.
    pub(super) fn record(&mut self, file: &str, (from, to): (VirtualTime, VirtualTime), steps: bool) {
        let now = self.session.snapshot().now;
        if to > now {
            return self.complain(format!("{to} s is in the future. It is {now} s now"));
        }
        let view = View {
            overlay: None,
            ..self.view.clone()
        };
        let shot = Shot {
            from,
            to,
            steps,
            size: self.size,
            view,
        };

        let slide = self.shown_slide().cloned();
        let run = RunToReplay {
            recording: self.session.run_so_far(),
            labels: self.session.story().labels(),
            slide: slide.as_ref(),
        };
        let recorded = self.files.get_mut().animation(file, run, shot);
        self.report(
            recorded,
            ExportKind::Picture,
            &format!("The recording of {from} to {to} is in"),
        );
    }

    pub(super) fn export(&mut self, name: &str) {
        // The header of presenter mode would show the Enter that has ended the command.
        self.view.last_key = None;
        let svg = screenshot::svg(self.size, self.view.theme, |canvas| {
            self.draw(&self.keys(), canvas);
        });
        let is_png = Path::new(name)
            .extension()
            .is_some_and(|ending| ending.eq_ignore_ascii_case("png"));
        let screenshot = Screenshot {
            svg: &svg,
            becomes_png: is_png && self.view.host == Host::Page,
            pane_input: FrameInput::of(&self.session, &self.view).pane_input,
            size: self.size,
        };
        let written = self.files.get_mut().screenshot(name, &screenshot);

        let file = written.as_ref().ok().and_then(|path| path.file_name());
        self.host_output.exported_file = file.map(|file| file.to_string_lossy().into_owned());
        self.report(written, ExportKind::Picture, "The picture is in");
    }

    fn report(&mut self, written: Result<PathBuf, FileError>, export: ExportKind, what: &str) {
        match written {
            Ok(path) => {
                let warning = export.warning(&path).map(|warning| format!(", but {warning}"));
                self.tell(format!(
                    "{what} {}{}",
                    path.display(),
                    warning.unwrap_or_default()
                ));
            }
            Err(error) => self.complain(error),
        }
    }
}
