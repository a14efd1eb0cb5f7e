//! `raft-play drill`: a quiz in which the student acts as a server. It can also explain how a
//! given server handles a given message.

use std::io::Write;
use std::process::ExitCode;

use raft_play_files::teaching::drill::case::DrillCase;
use raft_play_files::teaching::quiz::Plan;
use serde_json::json;

use super::Format;
use crate::error::CliError;

pub(super) const EXAMPLES: &str = "\
Examples:
  raft-play drill                                   twelve messages, on the screen
  raft-play quiz --forms server --sheet exam.html   the same on paper, with the answers
  raft-play drill \"S3 follower currentTerm=3 log=1,1,3\" timeout

Servers. A log lists terms. votedFor, commitIndex, votes, nextIndex and matchIndex are optional:
  S3 follower currentTerm=3 log=1,1,3 votedFor=S1 commitIndex=1
  S3 candidate currentTerm=4 log=none servers=5 votes=S2,S3
  S1 leader currentTerm=3 log=1,1,3 servers=3 nextIndex=4,3 matchIndex=2,0
  P2 follower currentTerm=6 log=10 11 12 / 3 3 4       its log begins at index 10

Messages. In a reply, prevLogIndex and sent are the start and the number of the entries in the request:
  RequestVote from=S2 term=4 lastLogIndex=3 lastLogTerm=2
  AppendEntries from=S1 term=3 prevLogIndex=2 prevLogTerm=1 entries=3,3 leaderCommit=1
  RequestVoteReply from=S1 term=4 voteGranted=true
  AppendEntriesReply from=S3 term=3 success=true prevLogIndex=2 sent=1
  timeout";

#[derive(Clone, Debug, clap::Args)]
pub(crate) struct DrillArgs {
    /// Instead of the drill, print what this server does
    #[arg(requires = "message")]
    server: Option<String>,
    /// The message that it gets
    message: Option<String>,
    /// Format of that answer
    #[arg(long, value_enum, default_value = "text", requires = "server")]
    format: Format,
    /// The same seed gives the same twelve messages: g4-7. A plain number has only traps [default: random]
    #[arg(long, value_name = "N", conflicts_with = "server")]
    seed: Option<Plan>,
    #[cfg(feature = "tui")]
    #[command(flatten)]
    look: super::screen::AppearanceArgs,
}

/// Prints what the server in `args` does with the message. Without them, opens the drill.
pub(super) fn run_drill_command(args: &DrillArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let (Some(server), Some(message)) = (&args.server, &args.message) else {
        return open_drill_screen(args);
    };
    let (case, names) =
        DrillCase::parse(server, message).map_err(|error| CliError::Usage(error.to_string()))?;
    let outcome = case.compute_correct_outcome();

    if args.format == Format::Json {
        let mut answer = json!(outcome);
        answer["steps"] = json!(case.explain_figure_2_steps());
        answer["requests"] = json!(case.compute_outgoing_requests());
        if !names.is_empty() {
            answer["names"] = json!(names);
        }
        writeln!(out, "{answer}")?;
        return Ok(ExitCode::SUCCESS);
    }

    // List the steps of Figure 2, and mark the one that decides the outcome.
    for (number, step) in (1..).zip(case.explain_figure_2_steps()) {
        let marker = if step.decides { '>' } else { ' ' };
        let finding = names.replace_usual_names(&step.finding);
        writeln!(out, "{marker} {number}  {:38}{finding}", step.question)?;
    }

    let mut paragraphs = vec![format!("Afterwards: {}", case.build_outcome_card(&outcome))];
    for request in case.compute_outgoing_requests() {
        paragraphs.push(format!("It sends: {}", request.to_card()));
    }
    for paragraph in paragraphs {
        writeln!(out, "\n{}", names.replace_usual_names(&paragraph))?;
    }
    Ok(ExitCode::SUCCESS)
}

#[cfg(feature = "tui")]
fn open_drill_screen(args: &DrillArgs) -> Result<ExitCode, CliError> {
    use raft_play_screen::state::opening::Opening;

    let seed = args
        .seed
        .unwrap_or_else(|| Plan::with_latest_generator(super::quiz::random_seed()));
    let plan = seed.to_drill(&[]);
    let question_count = plan.usual_count();
    super::screen::open_screen_on(&args.look, Opening::Quiz(Some(plan), question_count))
}

#[cfg(not(feature = "tui"))]
fn open_drill_screen(_: &DrillArgs) -> Result<ExitCode, CliError> {
    Err(CliError::NoScreen)
}
