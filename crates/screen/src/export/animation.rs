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
use crate::cluster::session::{RewindableCluster, Ticked};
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
    /// True to record one picture for each line of the Story, which skips heartbeats and waiting.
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

/// Wall time for which one frame is shown.
const FRAME_DURATION: Duration = Duration::from_millis(100);
/// Maximum duration of a recording, in frames.
const FRAMES_MOST: usize = 1_200;
/// The number of frames for which the last picture is shown.
const END_FRAMES: usize = 20;
/// Maximum size of a file, in bytes.
const BYTES_MOST: usize = 16 << 20;
/// The minimum number of frames for which a line of the Story is shown.
const LINE_FRAMES: usize = 9;
/// Reading speed: a line of the Story gets one extra frame for every this many characters.
const CHARS_PER_FRAME: usize = 4;

/// The ANSI escape sequences that hide the cursor and clear the screen.
const HIDE_CURSOR_AND_CLEAR: &str = "\x1b[?25l\x1b[2J";
/// The ANSI style code that introduces a text colour.
const SET_FOREGROUND: u8 = 38;
/// The ANSI style code that introduces a background colour.
const SET_BACKGROUND: u8 = 48;

impl Format {
    /// Chooses the format by the file's extension, e.g. `Cast` for `demo.cast`. A path without an
    /// extension means SVG.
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

/// Records a part of a run, and returns the text of the file. `session` must be at the beginning of
/// the run, and must know all commands.
///
/// # Errors
///
/// Returns a message for the user if the part is too long, or if it is not reached.
pub fn record(session: RewindableCluster, shot: &Shot, format: Format) -> Result<String, String> {
    record_animation_with_slide(None, session, shot, format)
}

/// Like [`record`], but also draws `slide` in every picture.
pub(crate) fn record_animation_with_slide(
    slide: Option<&ShownSlide>,
    mut session: RewindableCluster,
    shot: &Shot,
    format: Format,
) -> Result<String, String> {
    session.replay(&[], shot.from, 0)?;
    let mut recorder = FrameRecorder::new(shot, slide, format);
    let mut view = view_for_recording(&shot.view);
    view.violation = session.violation();
    recorder.draw_and_append_picture(&session, &mut view, LINE_FRAMES)?;

    while session.cluster().now < shot.to {
        // Advance by one line of the Story, or by one frame.
        let time_before = session.cluster().now;
        let outcome = if shot.steps {
            session.runner().finish_line()
        } else {
            let speed = view.speed_now(session.cluster());
            session.runner().tick(FRAME_DURATION, speed)
        };

        // A violation shows its banner, but does not end the recording.
        if outcome == Ticked::Violation {
            view.violation = session.violation();
            session.go_on();
        }

        let now = session.cluster().now;
        let has_run_ended = match outcome {
            Ticked::NoLine | Ticked::End => true,
            Ticked::RunsOn => shot.steps || (now == time_before && !session.is_alive()),
            Ticked::Line | Ticked::Violation | Ticked::Goal => false,
        };
        let is_line_past_end = shot.steps && now > shot.to;
        if has_run_ended || is_line_past_end {
            break;
        }

        let frame_count = if shot.steps {
            frames_to_read_last_line(&session)
        } else {
            1
        };
        recorder.draw_and_append_picture(&session, &mut view, frame_count)?;
    }

    recorder.draw_and_append_picture(&session, &mut view, END_FRAMES)?;
    Ok(recorder.finish())
}

/// Returns a copy of the user's view in which time runs, without overlays, toasts and notes.
fn view_for_recording(user_view: &View) -> View {
    let tab = match user_view.tab {
        Tab::Clients | Tab::Disk => Tab::Node,
        Tab::Node | Tab::Branches => user_view.tab,
    };
    let mut view = View {
        pace: Pace::Running,
        overlay: None,
        toast: None,
        last_key: None,
        tab,
        ..user_view.clone()
    };
    view.notes.hidden = true;
    view
}

/// Returns the number of frames that a viewer needs to read the newest line of the Story.
fn frames_to_read_last_line(session: &RewindableCluster) -> usize {
    let char_count = session.story().last().map_or(0, |line| line.long.chars().count());
    LINE_FRAMES + char_count / CHARS_PER_FRAME
}

/// Draws pictures on an off-screen terminal, and appends them to a recording.
struct FrameRecorder<'a> {
    slide: Option<&'a ShownSlide>,
    terminal: Terminal<TestBackend>,
    /// The length of the recording so far, in frames.
    recorded_frames: usize,
    /// How to shorten this recording. It completes the error message if it is too long.
    shortening_advice: &'static str,
    output: AnimationOutput,
}

enum AnimationOutput {
    Svg(picture::Film),
    Cast(AsciinemaCast),
}

impl<'a> FrameRecorder<'a> {
    fn new(shot: &Shot, slide: Option<&'a ShownSlide>, format: Format) -> Self {
        let width = shot.size.width;
        // The key bar is cut off later, and at least one row must remain.
        let height = shot.size.height.max(2);
        let Ok(terminal) = Terminal::new(TestBackend::new(width, height));

        let (background, foreground) = default_colours_for_theme(shot.view.theme);
        let output = match format {
            Format::Svg => AnimationOutput::Svg(picture::Film::new(background, foreground)),
            Format::Cast => AnimationOutput::Cast(AsciinemaCast::new(width, height - 1)),
        };
        let shortening_advice = if shot.steps {
            "a shorter part"
        } else {
            "a shorter part, a higher speed, or only the steps"
        };

        Self {
            slide,
            terminal,
            recorded_frames: 0,
            shortening_advice,
            output,
        }
    }

    /// Draws the session's current moment, and appends the picture for `frame_count` frames.
    ///
    /// Returns a message for the user if the recording becomes too long or too large.
    fn draw_and_append_picture(
        &mut self,
        session: &RewindableCluster,
        view: &mut View,
        frame_count: usize,
    ) -> Result<(), String> {
        if self.recorded_frames + frame_count > FRAMES_MOST {
            let max_frames = u16::try_from(FRAMES_MOST).unwrap_or(u16::MAX);
            let max_seconds = FRAME_DURATION.as_secs_f32() * f32::from(max_frames);
            return Err(format!(
                "the recording would be longer than {max_seconds} s. Choose {}",
                self.shortening_advice
            ));
        }

        view.last_leader = view.followed_leader(session.cluster());
        view.requests = session.latest_client_requests(request::SHOWN_REQUEST_COUNT);
        let frame = FrameInput {
            slide: self.slide,
            ..FrameInput::from_session(session, view)
        };
        let Ok(drawn) = self.terminal.draw(|canvas| draw_frame(&frame, &[], &[], canvas));

        // A recording has no keys, so the key bar in the last row is left out.
        let mut picture = drawn.buffer.clone();
        picture.resize(Rect {
            height: picture.area.height - 1,
            ..picture.area
        });

        let total_bytes = match &mut self.output {
            AnimationOutput::Svg(film) => {
                film.show(&picture, frame_count);
                film.bytes()
            }
            AnimationOutput::Cast(cast) => {
                cast.append_picture(&picture, self.recorded_frames);
                cast.text.len()
            }
        };
        self.recorded_frames += frame_count;

        if total_bytes > BYTES_MOST {
            return Err(format!(
                "the recording would be larger than {} MiB. Choose a shorter part, or use a smaller window",
                BYTES_MOST >> 20
            ));
        }
        Ok(())
    }

    /// Ends the recording, and returns the text of its file.
    fn finish(self) -> String {
        match self.output {
            AnimationOutput::Svg(film) => film.svg(FRAME_DURATION),
            AnimationOutput::Cast(mut cast) => {
                // An empty last event keeps the last picture on the screen until the end.
                cast.append_event(self.recorded_frames, "");
                cast.text
            }
        }
    }
}

/// Returns the `(background, foreground)` colours that replace the terminal's defaults in exported
/// pictures. The background is the theme's, so that it is drawn only once.
pub(crate) fn default_colours_for_theme(theme: ThemeName) -> (&'static str, &'static str) {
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
    previous_picture: Option<Buffer>,
}

impl AsciinemaCast {
    fn new(width: u16, height: u16) -> Self {
        Self {
            text: format!("{{\"version\": 2, \"width\": {width}, \"height\": {height}}}\n"),
            previous_picture: None,
        }
    }

    /// Appends an event that redraws the cells in which `picture` differs from the previous one.
    fn append_picture(&mut self, picture: &Buffer, frame_index: usize) {
        let mut output = String::new();
        if let Some(previous_picture) = &self.previous_picture {
            write_changed_cells(&mut output, previous_picture, picture);
        } else {
            output.push_str(HIDE_CURSOR_AND_CLEAR);
            write_changed_cells(&mut output, &Buffer::empty(*picture.area()), picture);
        }

        if !output.is_empty() {
            self.append_event(frame_index, &output);
        }
        self.previous_picture = Some(picture.clone());
    }

    /// Appends a line with the time in seconds and terminal output, e.g. `[1.500, "o", "S1"]`.
    fn append_event(&mut self, frame_index: usize, output: &str) {
        let millis = frame_index as u128 * FRAME_DURATION.as_millis();
        let seconds = format!("{}.{:03}", millis / 1000, millis % 1000);
        let json_output = serde_json::Value::from(output);
        push_formatted(
            &mut self.text,
            format_args!("[{seconds}, \"o\", {json_output}]\n"),
        );
    }
}

/// Writes the terminal output that turns the picture `before` into the picture `after`.
fn write_changed_cells(output: &mut String, before: &Buffer, after: &Buffer) {
    // Track the terminal's cursor and style, so that escape sequences are only sent for changes.
    let mut cursor = None;
    let mut current_style = None;

    for (x, y, cell) in before.diff(after) {
        if cursor != Some((x, y)) {
            // Move the cursor. Terminals count rows and columns from 1.
            push_formatted(output, format_args!("\x1b[{};{}H", y + 1, x + 1));
        }

        let cell_style = (cell.fg, cell.bg, cell.modifier);
        if current_style != Some(cell_style) {
            output.push_str(&ansi_style_sequence(cell));
            current_style = Some(cell_style);
        }

        output.push_str(cell.symbol());
        let width = u16::try_from(unicode_width::UnicodeWidthStr::width(cell.symbol())).unwrap_or(1);
        cursor = Some((x + width.max(1), y));
    }
}

fn push_formatted(text: &mut String, arguments: std::fmt::Arguments<'_>) {
    text.write_fmt(arguments).expect("writing to a string can't fail");
}

/// Returns the escape sequence that selects a cell's style, e.g. `\x1b[0;1;38;5;1m` for bold red.
fn ansi_style_sequence(cell: &Cell) -> String {
    // Code 0 resets the previous style.
    let mut codes = vec!["0".to_owned()];

    let modifier_codes = [
        (Modifier::BOLD, "1"),
        (Modifier::DIM, "2"),
        (Modifier::ITALIC, "3"),
        (Modifier::UNDERLINED, "4"),
        (Modifier::REVERSED, "7"),
        (Modifier::CROSSED_OUT, "9"),
    ];
    for (modifier, code) in modifier_codes {
        if cell.modifier.contains(modifier) {
            codes.push(code.to_owned());
        }
    }

    if let Some(code) = ansi_colour_code(cell.fg, SET_FOREGROUND) {
        codes.push(code);
    }
    if let Some(code) = ansi_colour_code(cell.bg, SET_BACKGROUND) {
        codes.push(code);
    }
    format!("\x1b[{}m", codes.join(";"))
}

/// Returns the style code of a colour, e.g. `38;5;1` for red text, or `None` for the terminal's
/// default colour. `layer` is [`SET_FOREGROUND`] or [`SET_BACKGROUND`].
fn ansi_colour_code(colour: Color, layer: u8) -> Option<String> {
    match colour {
        Color::Rgb(red, green, blue) => Some(format!("{layer};2;{red};{green};{blue}")),
        other => picture::palette_index(other).map(|index| format!("{layer};5;{index}")),
    }
}

#[cfg(all(test, feature = "terminal"))]
mod tests {
    use raft_consensus::types::NodeId;
    use raft_server::machine::KeyValue;
    use raft_simulator::playground::{
        Command, HostKind, Settings, Simulation, TimedCommand, World, WorldOptions,
    };

    use super::*;
    use crate::cluster::simulated::NarratedWorld;

    fn time_from_millis(millis: u64) -> VirtualTime {
        VirtualTime::from_nanos(millis * 1_000_000)
    }

    /// Returns a run of three servers in which S1 crashes at 500 ms.
    fn session_with_crash() -> RewindableCluster {
        let world = World::<KeyValue>::new(WorldOptions {
            nodes: 3,
            seed: 1,
            settings: Settings::default(),
            host: HostKind::Inline,
            data_dir: None,
        })
        .map(Simulation::from);
        let crash = TimedCommand {
            at: time_from_millis(500),
            after: 0,
            command: Command::Crash(NodeId::new(1)),
        };
        let world = NarratedWorld::from_the_start(world.unwrap());
        RewindableCluster::new(world.with_scheduled_user_commands(&[crash]).into())
    }

    fn shot_between(from_millis: u64, to_millis: u64, steps: bool) -> Shot {
        Shot {
            from: time_from_millis(from_millis),
            to: time_from_millis(to_millis),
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
        let svg = record(session_with_crash(), &shot_between(450, 560, false), Format::Svg).unwrap();
        assert!(svg.starts_with("<svg") && svg.contains("<animate"));
        assert!(svg.contains("You crash"), "the command is in the recorded part");

        let earlier_svg = record(session_with_crash(), &shot_between(300, 450, false), Format::Svg).unwrap();
        assert!(!earlier_svg.contains("You crash"), "it comes later");
    }

    /// Each line is JSON, and a player that executes the output shows the last picture.
    #[test]
    fn a_terminal_recording_is_in_version_2_of_the_format() {
        let cast = record(session_with_crash(), &shot_between(450, 560, false), Format::Cast).unwrap();
        let mut lines = cast
            .lines()
            .map(|line| serde_json::from_str::<serde_json::Value>(line).unwrap());
        let header = lines.next().unwrap();
        assert_eq!((&header["version"], &header["width"]), (&2.into(), &100.into()));

        let mut player = vt100::Parser::new(30.try_into().unwrap(), 100.try_into().unwrap(), 0);
        let mut previous_time = 0.0;
        for event in lines {
            let time = event[0].as_f64().unwrap();
            assert!(time >= previous_time && event[1] == "o");
            previous_time = time;
            player.process(event[2].as_str().unwrap().as_bytes());
        }

        let screen = player.screen().contents();
        assert!(
            screen.contains("You crash S1") && screen.contains("no leader"),
            "{screen}"
        );
    }

    #[test]
    fn recording_only_steps_halves_the_number_of_events() {
        let count_events = |steps| {
            let cast = record(session_with_crash(), &shot_between(100, 700, steps), Format::Cast).unwrap();
            cast.lines().count()
        };

        let step_events = count_events(true);
        let all_events = count_events(false);
        assert!(step_events < all_events / 2, "{step_events} {all_events}");
    }

    #[test]
    #[ignore = "slow; ./check runs it"]
    fn long_recordings_are_refused() {
        let error = record(
            session_with_crash(),
            &shot_between(0, 600_000, false),
            Format::Svg,
        )
        .unwrap_err();
        assert!(error.contains("longer than 120 s"), "{error}");
        assert!(Format::of(Path::new("a.gif")).unwrap_err().contains(".svg"));
    }
}
