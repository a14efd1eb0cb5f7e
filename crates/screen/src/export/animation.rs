//! Recordings of a part of a run: an animated SVG for slides and web pages, or a terminal recording
//! for asciinema.

use std::fmt::Write as _;
use std::path::Path;
use std::time::Duration;

use raft_consensus::types::VirtualTime;
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::buffer::{Buffer, Cell};
use ratatui::layout::Rect;
use ratatui::style::{Color, Modifier};

use super::picture;
use crate::cluster::session::{Playable, Session, Ticked};
use crate::describe::request;
use crate::draw::draw_frame;
use crate::state::action::Size;
use crate::state::frame::FrameInput;
use crate::state::slide::ShownSlide;
use crate::state::view::{Pace, Tab, ThemeName, View};

/// Description of a recording.
#[derive(Clone, Debug)]
pub struct Shot {
    /// Start of the recording.
    pub from: VirtualTime,
    /// End of the recording.
    pub to: VirtualTime,
    /// True if there is one picture for each line of the Story, so that heartbeats and waiting are
    /// left out.
    pub steps: bool,
    /// Size of the screen.
    pub size: Size,
    /// The view settings.
    pub view: View,
}

/// The format of a recording.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// An animated SVG.
    Svg,
    /// A terminal recording, version 2.
    Cast,
}

/// Time between two pictures.
const FRAME: Duration = Duration::from_millis(100);
/// Maximum duration of a recording, in frames.
const FRAMES_MOST: usize = 1_200;
/// Frames for which the last picture stays.
const END_FRAMES: usize = 20;
/// Maximum size of a file, in bytes.
const BYTES_MOST: usize = 16 << 20;
/// Frames for each line of the Story, and for each of its letters.
const LINE_FRAMES: usize = 9;
const LETTERS_PER_FRAME: usize = 4;

impl Format {
    /// Returns the format that belongs to the extension of a file. Without an extension, this is
    /// SVG.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if there is no such format.
    pub fn of(path: &Path) -> Result<Self, String> {
        let extension = path
            .extension()
            .map(|extension| extension.to_string_lossy().to_lowercase());
        match extension.as_deref() {
            None | Some("svg") => Ok(Self::Svg),
            Some("cast") => Ok(Self::Cast),
            Some(other) => Err(format!(
                "a recording can't be a .{other} file. Use .svg for slides and web pages, or .cast for asciinema"
            )),
        }
    }
}

/// Records a part of a run. `session` must be at the beginning of the run, and must know all
/// commands.
///
/// # Errors
///
/// Returns a message for the user if the part is too long, or if it is not reached.
pub fn record<W: Playable>(session: Session<W>, shot: &Shot, format: Format) -> Result<String, String> {
    record_on(None, session, shot, format)
}

/// Like [`record`], on a slide.
pub(crate) fn record_on<W: Playable>(
    slide: Option<&ShownSlide>,
    mut session: Session<W>,
    shot: &Shot,
    format: Format,
) -> Result<String, String> {
    session.replay(&[], shot.from, 0)?;
    let mut recorder = FrameRecorder::new(shot, slide, format)?;
    let mut view = View {
        pace: Pace::Running,
        overlay: None,
        toast: None,
        last_key: None,
        tab: if matches!(shot.view.tab, Tab::Clients | Tab::Disk) {
            Tab::Node
        } else {
            shot.view.tab
        },
        violation: session.violation(),
        ..shot.view.clone()
    };
    view.notes.hidden = true;
    recorder.take(&session, &mut view, LINE_FRAMES)?;
    while session.snapshot().now < shot.to {
        let before = session.snapshot().now;
        let ticked = if shot.steps {
            session.finish_line()
        } else {
            session.tick(FRAME, view.speed_now(session.snapshot()))
        };
        if ticked == Ticked::Violation {
            view.violation = session.violation();
            session.go_on();
        }
        let is_over = match ticked {
            Ticked::NoLine | Ticked::End => true,
            Ticked::RunsOn => shot.steps || session.snapshot().now == before && !session.is_alive(),
            Ticked::Line | Ticked::Violation | Ticked::Goal => false,
        };
        if is_over || shot.steps && session.snapshot().now > shot.to {
            break;
        }
        let letters = session.story().last().map_or(0, |line| line.long.chars().count());
        let frames = if shot.steps {
            LINE_FRAMES + letters / LETTERS_PER_FRAME
        } else {
            1
        };
        recorder.take(&session, &mut view, frames)?;
    }
    recorder.take(&session, &mut view, END_FRAMES)?;
    Ok(recorder.finish())
}

/// Collects the pictures.
struct FrameRecorder<'a> {
    slide: Option<&'a ShownSlide>,
    terminal: Terminal<TestBackend>,
    frames: usize,
    /// The ways to make this recording shorter.
    remedies: &'static str,
    output: AnimationOutput,
}

enum AnimationOutput {
    Svg(picture::Film),
    Cast(AsciinemaCast),
}

impl<'a> FrameRecorder<'a> {
    fn new(shot: &Shot, slide: Option<&'a ShownSlide>, format: Format) -> Result<Self, String> {
        let width = shot.size.width;
        let height = shot.size.height.max(2);
        let terminal = Terminal::new(TestBackend::new(width, height)).map_err(|error| error.to_string())?;
        let (ground, ink) = grounds(shot.view.theme);
        Ok(Self {
            slide,
            terminal,
            frames: 0,
            remedies: if shot.steps {
                "a shorter part"
            } else {
                "a shorter part, a higher speed, or only the steps"
            },
            output: match format {
                Format::Svg => AnimationOutput::Svg(picture::Film::new(ground, ink)),
                Format::Cast => AnimationOutput::Cast(AsciinemaCast::new(width, height - 1)),
            },
        })
    }

    /// Adds a picture, and shows it for a number of frames.
    fn take<W: Playable>(
        &mut self,
        session: &Session<W>,
        view: &mut View,
        frames: usize,
    ) -> Result<(), String> {
        if self.frames + frames > FRAMES_MOST {
            let most = FRAME.as_secs_f32() * f32::from(u16::try_from(FRAMES_MOST).unwrap_or(u16::MAX));
            return Err(format!(
                "the recording would be longer than {most} s. Choose {}",
                self.remedies
            ));
        }
        view.last_leader = view.followed_leader(session.snapshot());
        view.requests = session.requests(request::SHOWN);
        let frame = FrameInput {
            slide: self.slide,
            ..FrameInput::of(session, view)
        };
        let drawn = self.terminal.draw(|canvas| draw_frame(&frame, &[], &[], canvas));

        // A recording has no keys, so the key bar in the last row is left out.
        let mut picture = drawn.map_err(|error| error.to_string())?.buffer.clone();
        picture.resize(Rect {
            height: picture.area.height - 1,
            ..picture.area
        });
        let bytes = match &mut self.output {
            AnimationOutput::Svg(film) => {
                film.show(&picture, frames);
                film.bytes()
            }
            AnimationOutput::Cast(cast) => {
                cast.show(&picture, self.frames);
                cast.text.len()
            }
        };
        self.frames += frames;
        if bytes > BYTES_MOST {
            return Err(format!(
                "the recording would be larger than {} MiB. Choose a shorter part, or use a smaller window",
                BYTES_MOST >> 20
            ));
        }
        Ok(())
    }

    fn finish(self) -> String {
        match self.output {
            AnimationOutput::Svg(film) => film.svg(FRAME),
            AnimationOutput::Cast(mut cast) => {
                // The last event keeps the last picture on the screen.
                cast.event(self.frames, "");
                cast.text
            }
        }
    }
}

/// Returns the colours that replace the terminal's default colours in pictures. The background is
/// that of the theme, so that it is drawn only once.
pub(crate) fn grounds(theme: ThemeName) -> (&'static str, &'static str) {
    match theme {
        ThemeName::Dark => ("#121212", "#dadada"),
        ThemeName::Light => ("#ffffff", "#262626"),
        ThemeName::HighContrast => ("#000000", "#ffffff"),
        ThemeName::Mono => ("#000000", "#e0e0e0"),
    }
}

/// A terminal recording in asciinema's format, version 2: a header, and a line for each change.
struct AsciinemaCast {
    text: String,
    shown: Option<Buffer>,
}

impl AsciinemaCast {
    fn new(width: u16, height: u16) -> Self {
        Self {
            text: format!("{{\"version\": 2, \"width\": {width}, \"height\": {height}}}\n"),
            shown: None,
        }
    }

    /// Adds the cells that differ from the picture before.
    fn show(&mut self, frame: &Buffer, at: usize) {
        let empty = Buffer::empty(*frame.area());
        let before = self.shown.as_ref().unwrap_or(&empty);
        let mut output = String::new();
        if self.shown.is_none() {
            output.push_str("\x1b[?25l\x1b[2J");
        }
        let mut next = None;
        let mut style = None;
        for (x, y, cell) in before.diff(frame) {
            if next != Some((x, y)) {
                put(&mut output, format_args!("\x1b[{};{}H", y + 1, x + 1));
            }
            let own = (cell.fg, cell.bg, cell.modifier);
            if style != Some(own) {
                output.push_str(&style_of(cell));
                style = Some(own);
            }
            output.push_str(cell.symbol());
            let columns = u16::try_from(unicode_width::UnicodeWidthStr::width(cell.symbol())).unwrap_or(1);
            next = Some((x + columns.max(1), y));
        }
        if !output.is_empty() {
            self.event(at, &output);
        }
        self.shown = Some(frame.clone());
    }

    fn event(&mut self, at: usize, output: &str) {
        let millis = at as u128 * FRAME.as_millis();
        let time = format!("{}.{:03}", millis / 1000, millis % 1000);
        put(
            &mut self.text,
            format_args!("[{time}, \"o\", {}]\n", serde_json::Value::from(output)),
        );
    }
}

fn put(text: &mut String, arguments: std::fmt::Arguments<'_>) {
    text.write_fmt(arguments).expect("writing to a string can't fail");
}

/// Returns the escape sequence for the style of a cell.
fn style_of(cell: &Cell) -> String {
    let mut codes = vec!["0".to_owned()];
    let modifiers = [
        (Modifier::BOLD, "1"),
        (Modifier::DIM, "2"),
        (Modifier::ITALIC, "3"),
        (Modifier::UNDERLINED, "4"),
        (Modifier::REVERSED, "7"),
        (Modifier::CROSSED_OUT, "9"),
    ];
    let own = modifiers
        .iter()
        .filter(|(modifier, _)| cell.modifier.contains(*modifier));
    codes.extend(own.map(|(_, code)| (*code).to_owned()));
    codes.extend(colour_code(cell.fg, 38));
    codes.extend(colour_code(cell.bg, 48));
    format!("\x1b[{}m", codes.join(";"))
}

/// Returns the code of a colour. `kind` is 38 for text and 48 for the background.
fn colour_code(colour: Color, kind: u8) -> Option<String> {
    match colour {
        Color::Rgb(red, green, blue) => Some(format!("{kind};2;{red};{green};{blue}")),
        other => picture::palette_index(other).map(|index| format!("{kind};5;{index}")),
    }
}

#[cfg(all(test, feature = "terminal"))]
mod tests {
    use raft_consensus::types::NodeId;
    use raft_server::machine::KeyValue;
    use raft_simulator::playground::{Command, HostKind, Settings, TimedCommand, World, WorldOptions};

    use super::*;
    use crate::cluster::simulated::NarratedWorld;

    fn at(millis: u64) -> VirtualTime {
        VirtualTime::from_nanos(millis * 1_000_000)
    }

    fn session() -> Session<NarratedWorld<KeyValue>> {
        let world = World::new(WorldOptions {
            nodes: 3,
            seed: 1,
            settings: Settings::default(),
            host: HostKind::Inline,
            data_dir: None,
        });
        let crash = TimedCommand {
            at: at(500),
            after: 0,
            command: Command::Crash(NodeId::new(1)),
        };
        let world = NarratedWorld::from_the_start(world.unwrap());
        Session::new(world.repeating(&[crash]))
    }

    fn shot(from: u64, to: u64, steps: bool) -> Shot {
        Shot {
            from: at(from),
            to: at(to),
            steps,
            size: Size {
                width: 100,
                height: 30,
            },
            view: View::default(),
        }
    }

    #[test]
    fn a_recording_contains_the_commands_of_the_run() {
        let drawn = record(session(), &shot(450, 560, false), Format::Svg).unwrap();
        assert!(drawn.starts_with("<svg") && drawn.contains("<animate"));
        assert!(drawn.contains("You crash"), "the command is in the recorded part");
        let before = record(session(), &shot(300, 450, false), Format::Svg).unwrap();
        assert!(!before.contains("You crash"), "it comes later");
    }

    /// Each line is JSON, and a player that executes the output shows the last picture.
    #[test]
    fn a_terminal_recording_is_in_version_2_of_the_format() {
        let cast = record(session(), &shot(450, 560, false), Format::Cast).unwrap();
        let mut lines = cast
            .lines()
            .map(|line| serde_json::from_str::<serde_json::Value>(line).unwrap());
        let header = lines.next().unwrap();
        assert_eq!((&header["version"], &header["width"]), (&2.into(), &100.into()));
        let mut player = vt100::Parser::new(30.try_into().unwrap(), 100.try_into().unwrap(), 0);
        let mut last = 0.0;
        for event in lines {
            assert!(event[0].as_f64().unwrap() >= last && event[1] == "o");
            last = event[0].as_f64().unwrap();
            player.process(event[2].as_str().unwrap().as_bytes());
        }
        let shown = player.screen().contents();
        assert!(
            shown.contains("You crash S1") && shown.contains("no leader"),
            "{shown}"
        );
    }

    #[test]
    fn steps_leave_out_waiting() {
        let frames = |steps| {
            let drawn = record(session(), &shot(100, 700, steps), Format::Cast).unwrap();
            drawn.lines().count()
        };
        assert!(
            frames(true) < frames(false) / 2,
            "{} {}",
            frames(true),
            frames(false)
        );
    }

    #[test]
    #[ignore = "slow; ./check runs it"]
    fn long_recordings_are_refused() {
        let error = record(session(), &shot(0, 600_000, false), Format::Svg).unwrap_err();
        assert!(error.contains("longer than 120 s"), "{error}");
        assert!(Format::of(Path::new("a.gif")).unwrap_err().contains(".svg"));
    }
}
