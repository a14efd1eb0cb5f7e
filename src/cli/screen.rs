//! `raft-play` without a subcommand: opens the screen.

mod first;

use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use clap::Args;
use raft_consensus::types::VirtualTime;
use raft_play_files::recording;
use raft_play_files::save::{BYTES_MAX, SaveFolders, SavedRun};
use raft_play_files::teaching::lecture::Lecture;
use raft_play_labs::programs::{NamedProgram, Programs, TimeTravel};
use raft_play_screen::app::line_runner::run_startup_lines;
use raft_play_screen::app::{App, Repeat, Start};
use raft_play_screen::cluster::observed::ObservedWorld;
use raft_play_screen::cluster::speed::{Speed, parse_speed};
use raft_play_screen::hosts::event_loop::{CLOCK, ScreenError, ScreenOptions, play};
use raft_play_screen::hosts::repl::{ReplOptions, run_repl};
use raft_play_screen::hosts::terminal::{self, Missing, Mouse};
use raft_play_screen::input::keymap;
use raft_play_screen::state::action::Exit;
use raft_play_screen::state::opening::Opening;
use raft_play_screen::state::view::{self, ThemeName};
use raft_play_screen::store::files::ScreenFiles;
use raft_play_screen::store::history::Slots;
use raft_play_screen::store::open::OpenError;
use raft_simulator::playground::{HostKind, MachineVtable, ProgramSource as _};
use tempfile::TempDir;

use self::first::ScreenStartupPlan;
use super::config::{self, ScreenConfig};
use super::replay::ReplayedCluster;
use super::report::format_run_report_json;
use super::start::{self, RunSubject};
use super::{Motion, ScreenArgs, Theme};
use crate::error::CliError;
use crate::words::{quote_for_shell, quote_logs_for_shell};

/// How the screen looks, for commands with few options.
#[derive(Clone, Debug, Args)]
pub struct AppearanceArgs {
    /// Colours. The environment variable `NO_COLOR` selects mono
    #[arg(long, value_name = "T")]
    theme: Option<Theme>,
    /// Use only ASCII characters
    #[arg(long)]
    ascii: bool,
    /// Disable mouse support
    #[arg(long)]
    no_mouse: bool,
    /// Configuration file [default: see `raft-play config`]
    #[arg(long, value_name = "FILE.ron")]
    config: Option<PathBuf>,
}

/// Shows a real cluster, live or recorded, until the user quits. Then prints `farewell`.
pub(super) fn show_real_cluster(
    world: ObservedWorld,
    is_live: bool,
    appearance: &AppearanceArgs,
    farewell: String,
) -> Result<ExitCode, CliError> {
    const REAL_TIME: Speed = Speed::Times {
        numerator: 1,
        denominator: 1,
    };

    let config = config::load_config(appearance.config.as_deref())?;
    let screen_options = ScreenOptions {
        mouse: choose_mouse_mode(appearance.no_mouse, &config),
        log: None,
        headless: String::new(),
    };
    let start_options = Start {
        speed: Some(REAL_TIME),
        theme: choose_theme(appearance.theme.or(config.theme)),
        ascii: appearance.ascii || config.ascii || !supports_unicode(read_env_var),
        motion: choose_motion(config.motion),
        ..Start::default()
    };
    keymap::install(config.keys);

    let recording_end = world.known_until();
    let files = ScreenFiles::for_real_cluster(
        start::open_save_folders(MachineVtable::key_value(), BYTES_MAX >> 20),
        farewell,
    );
    let mut app = App::from_open_cluster(world.into(), files, start_options);
    warn_about_wide_symbols(&mut app);

    // A recording is played to its end once, so that the user can go to any moment.
    if !is_live {
        schedule_fast_forward(&mut app, recording_end);
    }

    let exit = play(&mut app, &screen_options)?;
    Ok(ExitCode::from(exit.code()))
}

/// Reads a recording of a real cluster, and shows it until the user quits.
fn show_recording(path: &Path, args: &ScreenArgs) -> Result<ExitCode, CliError> {
    if let Some(missing) = terminal::missing() {
        let headless = format!("raft-play run {}", quote_for_shell(path));
        return Err(ScreenError::NoTerminal { missing, headless }.into());
    }

    let recording = recording::read(path).map_err(|problem| CliError::Recording {
        path: path.to_owned(),
        problem,
    })?;

    let appearance = AppearanceArgs {
        theme: args.theme,
        ascii: args.ascii,
        no_mouse: args.no_mouse,
        config: args.config.clone(),
    };
    let farewell = format!("To see it again: raft-play --load {}", quote_for_shell(path));
    show_real_cluster(ObservedWorld::recorded(recording), false, &appearance, farewell)
}

/// Opens `start` on the full screen or at the prompt, and runs until the user quits.
pub(super) fn run_screen_or_prompt(
    save_folders: SaveFolders,
    args: &ScreenArgs,
    start: start::RunStartSpec,
    is_prompt: bool,
) -> Result<ExitCode, CliError> {
    if let RunSubject::Recording(path) = &start.subject {
        if is_prompt || !start.do_lines.is_empty() {
            return Err(CliError::Usage(format!(
                "a recording takes no commands. This prints it: raft-play run {}",
                quote_for_shell(path)
            )));
        }
        return show_recording(path, args);
    }

    let replayed = args
        .replay
        .as_ref()
        .map(|recording| ReplayedCluster::new(recording, Vec::new()));

    let configured_nodes = config::load_config(args.config.as_deref())?.nodes;
    let file_warnings = start.file_warnings.clone();
    let mut plan = ScreenStartupPlan::new(start, &save_folders, args, configured_nodes)?;
    plan.is_prompt = is_prompt;
    if !is_prompt {
        // These warnings were printed to standard error, but the full screen covers them.
        plan.remarks.extend(file_warnings);
    }

    let mut result = run_app(save_folders, args, plan, replayed.as_ref());
    if let Err(CliError::Screen(ScreenError::NoTerminal { headless, .. })) = &mut result {
        headless.push_str("\nOr add --repl to your command, for a prompt that also works through pipes");
    }
    result
}

/// Returns the store for saves, with the size limit from `--save-limit` or the configuration.
pub(super) fn open_configured_save_folders(
    vtable: &'static MachineVtable,
    args: &ScreenArgs,
) -> Result<SaveFolders, CliError> {
    let config = config::load_config(args.config.as_deref())?;
    let limit_mib = args.save_limit.unwrap_or(config.save_limit_mib());
    Ok(start::open_save_folders(vtable, limit_mib))
}

/// Shows the log of another implementation, up to its first violation.
pub(super) fn show_replay(args: &ScreenArgs, replayed: &ReplayedCluster) -> Result<ExitCode, CliError> {
    run_key_value_app(args, Opening::New(args.nodes, args.seed), Some(replayed))
}

/// Shows a save that is not in a file, for example a trial of an experiment.
pub(super) fn show_saved_run(save: impl Into<SavedRun>) -> Result<ExitCode, CliError> {
    run_key_value_app(&ScreenArgs::default(), Opening::Run(Box::new(save.into())), None)
}

/// Opens the screen for a subcommand, for example on the course or on a quiz.
pub(super) fn open_screen_on(appearance: &AppearanceArgs, opening: Opening) -> Result<ExitCode, CliError> {
    let args = ScreenArgs {
        theme: appearance.theme,
        ascii: appearance.ascii,
        no_mouse: appearance.no_mouse,
        config: appearance.config.clone(),
        ..ScreenArgs::default()
    };
    run_key_value_app(&args, opening, None)
}

/// Shows `opening` on the full screen, with the built-in key-value store as the state machine.
fn run_key_value_app(
    args: &ScreenArgs,
    opening: Opening,
    replayed: Option<&ReplayedCluster>,
) -> Result<ExitCode, CliError> {
    let save_folders = open_configured_save_folders(MachineVtable::key_value(), args)?;
    run_app(save_folders, args, opening.into(), replayed)
}

/// Builds the app from `plan`, and runs the full screen or the prompt until the user quits.
fn run_app(
    save_folders: SaveFolders,
    args: &ScreenArgs,
    mut plan: ScreenStartupPlan,
    replayed: Option<&ReplayedCluster>,
) -> Result<ExitCode, CliError> {
    let config = config::load_config(args.config.as_deref())?;
    let screen_options = ScreenOptions {
        mouse: choose_mouse_mode(args.no_mouse, &config),
        log: args.log_file.clone(),
        headless: suggest_headless_command(args, &plan, &save_folders),
    };
    let mut start_options = build_start_options(args, &config)?;
    let is_paused_by_user = start_options.is_paused;
    plan.adjust_start_options(&mut start_options);

    if !plan.is_prompt
        && let Some(missing) = terminal::missing()
    {
        // A wrong name or file is the first thing to correct, so that error takes precedence.
        validate_opening(save_folders, args, plan.opening, start_options)?;
        return Err(no_terminal_error(missing, screen_options.headless));
    }

    // This must precede the rehearsal and the app, which start the servers' threads.
    let prompt_history = if plan.is_prompt {
        prepare_line_editor(&save_folders)
    } else {
        None
    };
    let rehearsed = plan.rehearse_script(&save_folders, args)?;
    let opens_lecture = matches!(plan.opening, Opening::Lecture(..));
    let slide = plan.slide_to_jump_to()?;
    keymap::install(config.keys);

    // Declared before `app`, so that the folder is deleted after the servers' files are closed.
    let temp_dir = args.data_dir.is_none().then(tempfile::tempdir);
    let files = build_simulated_files(args, save_folders.clone(), replayed);
    let slots: Arc<dyn Slots> = Arc::new(save_folders);
    let mut app = App::showing(plan.opening, files, Some(slots), plan.data_folder, start_options)
        .map_err(convert_open_error)?;

    // Apply the options to the opened cluster.
    if let Some(slide) = slide {
        app.show_slide(slide).map_err(CliError::Usage)?;
    }
    if let Some(folder) = &args.data_dir {
        start::labels::write_labels(folder, app.cluster_labels())?;
    }
    if let Some(state) = plan.typed_logs {
        app.treat_as_typed_logs(state);
    }
    warn_about_wide_symbols(&mut app);
    if !plan.remarks.is_empty() {
        app.warn(&plan.remarks.join(" · "));
    }
    if let Some(temp_dir) = &temp_dir {
        mirror_disks_or_warn(&mut app, temp_dir);
    }
    if args.log_file.is_some() {
        app.keep_journal();
    }

    // Queue the part of the run that is played before the user takes over.
    if let Some(rehearsed) = rehearsed {
        app.repeat_script(rehearsed.script);
        app.apply_view_commands(&rehearsed.view_commands);
    }
    if let Some(replayed) = replayed {
        schedule_fast_forward_to_failure(&mut app, replayed)?;
    }

    let result = if plan.is_prompt {
        let repl_options = ReplOptions {
            is_paused: is_paused_by_user,
            first_lines: &plan.do_lines,
            log: args.log_file.as_ref(),
            history: prompt_history,
            report: format_run_report_json,
        };
        run_repl(&mut app, &repl_options)
    } else {
        // A line can wait for a long time.
        app.save_automatically(CLOCK);
        run_startup_lines(&mut app, &plan.do_lines)
            .map_err(|mistake| CliError::Usage(format!("--do {mistake}")))?;
        play(&mut app, &screen_options).map(Exit::code)
    };

    // Tell `raft-play notes` that the lecture is over, even after an error.
    if opens_lecture || is_giving_lecture(&app) {
        raft_play_screen::hosts::speaker::withdraw();
    }

    // Losing the user's work counts as a failure.
    let exit_code = result?;
    if exit_code == 0 && app.unsaved().is_some() {
        return Ok(ExitCode::FAILURE);
    }
    Ok(ExitCode::from(exit_code))
}

/// Returns true if the app shows slides that are not part of the course.
fn is_giving_lecture(app: &App) -> bool {
    app.next_turn().is_some() && app.frame_input().view.course.is_none()
}

/// Returns the error for a missing terminal. It suggests `headless_command` instead.
fn no_terminal_error(missing: Missing, headless_command: String) -> CliError {
    let headless = match missing {
        // Only the input is redirected, so the user probably pipes in commands.
        Missing::Input => format!("{headless_command}. For commands on standard input, add: --commands -"),
        Missing::Output => headless_command,
    };
    ScreenError::NoTerminal { missing, headless }.into()
}

/// Mirrors the servers' disks to a temporary folder. Shows a warning if the folder could not be
/// created or used.
fn mirror_disks_or_warn(app: &mut App, temp_dir: &io::Result<TempDir>) {
    let result = match temp_dir {
        Ok(folder) => app.mirror_to_temporary(folder.path().to_owned()),
        Err(error) => Err(error.to_string()),
    };

    if let Err(reason) = result {
        app.warn(&format!(
            "The servers run without files. The temporary folder fails: {reason}"
        ));
    }
}

/// Makes the app play a replayed log up to its failed test, or else its first violation or its end.
fn schedule_fast_forward_to_failure(app: &mut App, replayed: &ReplayedCluster) -> Result<(), CliError> {
    let stop_time = if let Some(failure_time) = replayed.fails_at {
        app.mark_run_as_failed();
        failure_time
    } else {
        let (violation_or_end_time, _) = replayed.run_to_first_violation()?;
        violation_or_end_time
    };

    schedule_fast_forward(app, stop_time);
    Ok(())
}

/// Makes the app play all events up to and including the time `until` when it starts.
fn schedule_fast_forward(app: &mut App, until: VirtualTime) {
    app.repeat_later(Repeat {
        until,
        events: u32::MAX,
        ..Repeat::default()
    });
}

/// Reserves the terminal's resize signal for the line editor, and returns the path of its history.
///
/// Must be called before the servers start their threads, so that only the line editor's thread
/// gets the signal.
fn prepare_line_editor(save_folders: &SaveFolders) -> Option<PathBuf> {
    raft_play_system::terminal::set_resize_signal_accepted(false);

    let history_path = save_folders.automatic("prompt-history")?;
    Some(history_path.with_extension("txt"))
}

/// Returns an error if `opening` has a wrong name or file. Writes nothing, and starts no program.
fn validate_opening(
    save_folders: SaveFolders,
    args: &ScreenArgs,
    opening: Opening,
    start_options: Start,
) -> Result<(), CliError> {
    let save_folders = match opening {
        // These name no file.
        Opening::New(..) | Opening::Course(None) | Opening::Quiz(..) => return Ok(()),
        Opening::Name(_) => save_folders,
        // All others get a store without the user's data folder.
        _ => {
            let current_dir = std::env::current_dir().unwrap_or_default();
            SaveFolders::new(current_dir, None).with_machine_vtable(save_folders.machine_vtable())
        }
    };

    // Open it in an app that is dropped at once.
    let files = build_simulated_files(args, save_folders, None);
    App::showing(opening, files, None, None, start_options).map_err(convert_open_error)?;
    Ok(())
}

/// Returns the files of a screen on which nothing is open yet. Its servers follow `replayed` or `--program`.
fn build_simulated_files(
    args: &ScreenArgs,
    save_folders: SaveFolders,
    replayed: Option<&ReplayedCluster>,
) -> ScreenFiles {
    ScreenFiles {
        student: args.student.clone(),
        programs: match replayed {
            Some(replayed) => Some(Arc::clone(&replayed.source)),
            None => programs_with_time_travel(&args.programs).into_source(),
        },
        ..ScreenFiles::blank(save_folders, HostKind::Threads)
    }
}

fn convert_open_error(error: OpenError) -> CliError {
    match error {
        OpenError::World(error) => error.into(),
        OpenError::Image(error) => error.into(),
        OpenError::Invalid(reason) => CliError::Usage(reason),
    }
}

/// Returns the start options that do not depend on the cluster. `args` overrides `config`.
fn build_start_options(args: &ScreenArgs, config: &ScreenConfig) -> Result<Start, CliError> {
    let configured_speed = config.speed.as_deref().unwrap_or("auto");
    let speed_text = args.speed.as_deref().unwrap_or(configured_speed);
    let speed = parse_speed(speed_text).map_err(CliError::Usage)?;

    Ok(Start {
        is_paused: args.paused || config.paused,
        first_steps: args.replay.is_none(),
        notes: args.replay_notes.iter().map(Into::into).collect(),
        speed: Some(speed),
        host: view::Host::Terminal,
        theme: choose_theme(args.theme.or(config.theme)),
        ascii: args.ascii || config.ascii || !supports_unicode(read_env_var),
        motion: choose_motion(args.motion.or(config.motion)),
        ..Start::default()
    })
}

/// Captures the mouse, unless `--no-mouse` or the configuration leaves it to the terminal.
fn choose_mouse_mode(no_mouse: bool, config: &ScreenConfig) -> Mouse {
    if no_mouse || config.mouse == Some(false) {
        Mouse::Left
    } else {
        Mouse::Captured
    }
}

/// Returns the closest command that needs no screen, e.g. `raft-play run --seed 42 --for 10s`.
fn suggest_headless_command(
    args: &ScreenArgs,
    plan: &ScreenStartupPlan,
    save_folders: &SaveFolders,
) -> String {
    let program_options = programs_with_time_travel(&args.programs).options();
    let executable = &save_folders.machine_vtable().program;
    if let Some(run_options) = &plan.run_options {
        return format!("{executable} run {run_options}{program_options} --for 10s");
    }

    let run_options = match &plan.opening {
        // For these, another subcommand is closer than `run`.
        Opening::Task(task) => {
            return format!("raft-play grade {} SOLUTION.ron", quote_for_shell(task.name()));
        }
        Opening::Name(name) | Opening::Lecture(name, _)
            if raft_play_screen::store::markdown::text_of(save_folders, name).is_some() =>
        {
            return format!("raft-play check {}", quote_for_shell(name));
        }
        Opening::Quiz(..) => return "raft-play quiz --sheet quiz.html".to_owned(),
        Opening::Without(rule) => return format!("raft-play without {rule} --format text"),
        Opening::Logs(state, _) => {
            return format!(
                "raft-play possible --logs {}",
                quote_logs_for_shell(&format!("{state:#}"))
            );
        }

        Opening::New(Some(nodes), Some(seed)) => format!("--nodes {nodes} --seed {seed}{program_options}"),
        Opening::New(None, Some(seed)) => format!("--seed {seed}{program_options}"),
        Opening::Name(name) | Opening::Lecture(name, _) => match Lecture::named(name) {
            Ok(lecture) => quote_for_shell(&lecture.scenes[0].name),
            Err(_) => quote_for_shell(name),
        },
        Opening::Course(_) => "election".to_owned(),
        _ => "SAVE".to_owned(),
    };
    format!("{executable} run {run_options} --for 10s")
}

/// Returns the programs of `--program`, set up so that the user can go back in time.
fn programs_with_time_travel(programs: &[NamedProgram]) -> Programs {
    Programs::new(programs.to_vec(), TimeTravel::Possible, Arc::default())
}

fn choose_motion(requested: Option<Motion>) -> view::Motion {
    match requested {
        Some(Motion::Reduced) => view::Motion::Reduced,
        Some(Motion::Smooth) | None => view::Motion::Smooth,
    }
}

fn read_env_var(name: &str) -> Option<String> {
    std::env::var(name).ok()
}

/// Returns true if the terminal can show our Unicode symbols, according to the environment.
fn supports_unicode(env_var: impl Fn(&str) -> Option<String>) -> bool {
    // The font of the Linux console lacks many of the symbols.
    let is_basic_terminal = env_var("TERM").is_some_and(|term| term == "dumb" || term == "linux");
    if is_basic_terminal {
        return false;
    }

    // Without a locale, assume UTF-8.
    let Some(locale) = find_locale(env_var) else {
        return true;
    };
    locale.to_lowercase().replace('-', "").contains("utf8")
}

/// Returns true for a Japanese, Korean or Chinese locale, such as `ja_JP.UTF-8`.
fn has_east_asian_locale(env_var: impl Fn(&str) -> Option<String>) -> bool {
    let Some(locale) = find_locale(env_var) else {
        return false;
    };

    let language = locale.split('_').next();
    matches!(language, Some("ja" | "ko" | "zh"))
}

/// Returns the value of the first locale variable that is set and not empty.
fn find_locale(env_var: impl Fn(&str) -> Option<String>) -> Option<String> {
    let mut values = ["LC_ALL", "LC_CTYPE", "LANG"].into_iter().filter_map(env_var);
    values.find(|value| !value.is_empty())
}

/// Suggests `--ascii` in East Asian locales, where terminals may draw our symbols two columns wide.
fn warn_about_wide_symbols(app: &mut App) {
    if !app.frame_input().view.ascii && has_east_asian_locale(read_env_var) {
        app.warn("If the picture looks torn, start with --ascii.");
    }
}

/// Returns the requested theme. The default is mono if `NO_COLOR` is set, and otherwise dark.
pub(super) fn choose_theme(requested: Option<Theme>) -> ThemeName {
    let is_no_color_set = std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty());
    match requested {
        Some(Theme::Light) => ThemeName::Light,
        Some(Theme::HighContrast) => ThemeName::HighContrast,
        Some(Theme::Mono) => ThemeName::Mono,
        None if is_no_color_set => ThemeName::Mono,
        Some(Theme::Dark) | None => ThemeName::Dark,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn detects_unicode_support_from_terminal_and_first_set_locale() {
        let table: &[(&[(&str, &str)], bool)] = &[
            (&[], true),
            (&[("LANG", "en_US.UTF-8")], true),
            (&[("LANG", "C.utf8")], true),
            (&[("LC_CTYPE", "UTF-8"), ("LANG", "C")], true),
            (&[("LC_ALL", ""), ("LANG", "de_DE.UTF-8")], true),
            (&[("LANG", "C")], false),
            (&[("LANG", "POSIX")], false),
            (&[("LANG", "de_DE.ISO-8859-1")], false),
            (&[("LC_ALL", "C"), ("LANG", "en_US.UTF-8")], false),
            (&[("TERM", "dumb"), ("LANG", "en_US.UTF-8")], false),
            (&[("TERM", "linux"), ("LANG", "en_US.UTF-8")], false),
            (&[("TERM", "xterm"), ("LANG", "en_US.UTF-8")], true),
        ];
        for (environment, expected) in table {
            let env_var = |name: &str| {
                let (_, value) = environment.iter().find(|(key, _)| *key == name)?;
                Some((*value).to_owned())
            };
            assert_eq!(supports_unicode(env_var), *expected, "{environment:?}");
        }
    }

    #[test]
    fn recognises_east_asian_locales_by_language() {
        for (locale, expected) in [
            ("ja_JP.UTF-8", true),
            ("zh_TW.utf8", true),
            ("kok_IN.UTF-8", false),
        ] {
            assert_eq!(
                has_east_asian_locale(|_| Some(locale.to_owned())),
                expected,
                "{locale}"
            );
        }
    }
}
