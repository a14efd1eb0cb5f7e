//! Exercises and their answers as pages for printing.

use html_escape::{encode_double_quoted_attribute, encode_text};
use raft_play_files::possible::{Question, Server, State};
use raft_play_files::quiz::Exercise;

const STYLE: &str =
    "body { font: 11pt/1.4 system-ui, sans-serif; max-width: 44em; margin: 2em auto; padding: 0 1em }
section { break-inside: avoid; margin: 1.5em 0 } h2 { font-size: 1em }
table { border-collapse: collapse } th { font-weight: normal; padding: 0 .6em }
td { width: 2em; border: 1px solid; text-align: center; font-weight: bold; print-color-adjust: exact }
.space { height: 3em } code { display: inline-block } @page { margin: 2cm }";

/// Returns the exam. It does not name the seed, which would give the answers away.
pub(super) fn questions(exercises: &[Exercise]) -> String {
    let introduction = "<p>Name: ______________________________</p>\n<p>Each box is an entry and shows its term. All servers \
        are followers and voters, and no message is in flight. Later, servers can crash and messages can be lost.</p>";
    let blank =
        |_: &Exercise| "<p>☐ Yes &emsp; ☐ No, never &emsp; Why?</p><div class=\"space\"></div>".to_owned();
    page("Raft: can this happen?", introduction, exercises, blank)
}

/// Returns the answers. `address` is that of the web page.
pub(super) fn key(exercises: &[Exercise], seed: u64, address: &str) -> String {
    let seed = raft_play_files::quiz::seed_text(seed);
    let introduction = format!(
        "<p><code>raft-play quiz --seed {seed} --questions {}</code> asks the same questions. The links need the web page at <code>{}</code>.</p>",
        exercises.len(),
        encode_text(address)
    );
    let answer = |Exercise {
                      state,
                      question,
                      answer,
                      ..
                  }: &Exercise| {
        let steps = answer.run.iter().flat_map(|(_, run)| &run.steps);
        let steps: Vec<String> = steps
            .map(|(text, _)| format!("<li>{}</li>", encode_text(text)))
            .collect();
        let link = format!("{address}#logs={state}&possible={question}")
            .replace(" / ", "/")
            .replace(' ', "+");
        format!(
            "<p>{}</p><ol>{}</ol><p><a href=\"{}\">{}</a>, or <code>raft-play possible --logs \"{state}\" {question}</code></p>",
            encode_text(&answer.sentence().replace('`', "")),
            steps.concat(),
            encode_double_quoted_attribute(&link),
            if answer.run.is_some() {
                "Open the run"
            } else {
                "Open the logs"
            },
        )
    };
    page("Answers: can this happen?", &introduction, exercises, answer)
}

fn page(
    title: &str,
    introduction: &str,
    exercises: &[Exercise],
    below: impl Fn(&Exercise) -> String,
) -> String {
    let section = |(exercise, number): (&Exercise, usize)| {
        let question = Question::sentence(exercise.question);
        format!(
            "<section><h2>{number}. {question}</h2>\n{}\n{}</section>\n",
            table(&exercise.state),
            below(exercise)
        )
    };
    let sections: Vec<String> = exercises.iter().zip(1..).map(section).collect();
    format!(
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n<title>{title}</title>\n<style>\n{STYLE}\n</style>\n<h1>{title}</h1>\n{introduction}\n{}</html>\n",
        sections.concat()
    )
}

/// Draws the logs. Each term has a pale colour, and its number for printers without colours.
fn table(state: &State) -> String {
    let longest = state
        .servers
        .iter()
        .map(|server| server.log.last().index)
        .max()
        .unwrap_or(0);
    let indices: Vec<String> = (1..=longest)
        .map(|index| format!("<th scope=\"col\">{index}</th>"))
        .collect();
    let row = |Server { id, log, term, .. }: &Server| {
        let cell = |term| {
            format!(
                "<td style=\"background: hsl({} 70% 88%)\">{term}</td>",
                term * 67 % 360
            )
        };
        format!(
            "<tr><th scope=\"row\">{id}, in term {term}</th>{}</tr>\n",
            log.terms().map(cell).collect::<Vec<_>>().concat()
        )
    };
    let rows: Vec<String> = state.servers.iter().map(row).collect();
    format!(
        "<table><tr><th>index</th>{}</tr>\n{}</table>",
        indices.concat(),
        rows.concat()
    )
}
