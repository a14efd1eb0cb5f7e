//! Exercises and their answers as pages for printing.

use html_escape::{encode_double_quoted_attribute, encode_text};
use raft_consensus::Rule;
use raft_play_files::__private::drill::{self, DrillCard, DrillCardField, DrillExercise};
use raft_play_files::possible::{Server, State};
use raft_play_files::quiz::{Item, Plan};

const STYLE: &str =
    "body { font: 11pt/1.4 system-ui, sans-serif; max-width: 44em; margin: 2em auto; padding: 0 1em }
section { break-inside: avoid; margin: 1.5em 0 } h2 { font-size: 1em }
table { border-collapse: collapse } th { font-weight: normal; padding: 0 .6em }
td { width: 2em; border: 1px solid; text-align: center; font-weight: bold; print-color-adjust: exact }
.card { display: inline-table; vertical-align: top; margin-right: 2em; border: 1px solid; min-width: 17em }
.card th { text-align: left } .card td { width: auto; border: 0; text-align: left; padding-right: .6em }
.space { height: 3em } code { display: inline-block } @page { margin: 2cm }";

/// Returns the exam. It does not name the seed, which would give the answers away.
pub(super) fn questions(exercises: &[Item]) -> String {
    const NAME: &str = "<p>Name: ______________________________</p>";
    let about_logs = "<p>Each box is an entry and shows its term. All servers \
        are followers and voters, and no message is in flight. Later, servers can crash and messages can be lost. \
        A new leader need not append a no-op. An entry is committed for sure if it can never be lost.</p>";
    let servers = "<p>If you are a server, follow Figure 2 of the paper. There, a log lists the terms of its entries, from index 1.</p>";
    let introduction = match exercises.iter().filter_map(drill::of_item).count() {
        0 => format!("{NAME}\n{about_logs}"),
        all if all == exercises.len() => format!("{NAME}\n{servers}"),
        _ => format!("{NAME}\n{about_logs}\n{servers}"),
    };
    let blank = |item: &Item| {
        let boxes = item
            .choices
            .iter()
            .map(|choice| format!("☐ {} &emsp; ", encode_text(choice)));
        format!(
            "<p>{}Why?</p><div class=\"space\"></div>",
            boxes.collect::<Vec<_>>().concat()
        )
    };
    page("Raft", &introduction, exercises, blank)
}

/// Returns the answers. `address` is that of the web page.
pub(super) fn key(exercises: &[Item], seed: Plan, address: &str) -> String {
    let introduction = format!(
        "<p><code>raft-play quiz --seed {seed} --questions {}</code> asks the same questions. The links need the web page at <code>{}</code>.</p>",
        exercises.len(),
        encode_text(address)
    );
    let answer = |item: &Item| {
        if let Some(exercise) = drill::of_item(item) {
            return explained(exercise, &item.choices[item.right], address);
        }
        let run = item.answer.as_ref().and_then(|answer| answer.run.as_ref());
        let steps = run.iter().flat_map(|(_, run)| &run.steps);
        let steps: Vec<String> = steps
            .map(|(text, _)| format!("<li>{}</li>", encode_text(text)))
            .collect();
        let (part, label, command) = match (&item.logs, item.rule) {
            (Some((state, question)), _) => (
                format!("logs={state}&possible={question}"),
                if run.is_some() {
                    "Open the run"
                } else {
                    "Open the logs"
                },
                format!("possible --logs \"{state}\" {question}"),
            ),
            (None, rule) => {
                let rule = rule.map_or("", Rule::word);
                (
                    format!("without={rule}"),
                    "Open the counterexample",
                    format!("without {rule}"),
                )
            }
        };
        let link = format!("{address}#{}", part.replace(" / ", "/").replace(' ', "+"));
        format!(
            "<p>{}. {}</p><ol>{}</ol><p><a href=\"{}\">{label}</a>, or <code>raft-play {command}</code></p>",
            encode_text(&item.choices[item.right]),
            encode_text(&item.reason),
            steps.concat(),
            encode_double_quoted_attribute(&link),
        )
    };
    page("Answers", &introduction, exercises, answer)
}

fn page(title: &str, introduction: &str, exercises: &[Item], below: impl Fn(&Item) -> String) -> String {
    let is_drill = exercises.iter().all(|item| drill::of_item(item).is_some());
    let title = format!(
        "{title}: {}",
        if is_drill {
            "you are the server"
        } else {
            "can this happen?"
        }
    );
    let section = |(exercise, number): (&Item, usize)| {
        let question = encode_text(&exercise.text);
        format!(
            "<section><h2>{number}. {question}</h2>\n{}\n{}</section>\n",
            exercise
                .logs
                .as_ref()
                .map(|(state, _)| table(state))
                .or_else(|| Some(
                    drill::of_item(exercise)?
                        .case
                        .cards()
                        .each_ref()
                        .map(card)
                        .concat()
                ))
                .unwrap_or_default(),
            below(exercise)
        )
    };
    let sections: Vec<String> = exercises.iter().zip(1..).map(section).collect();
    format!(
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n<title>{title}</title>\n<style>\n{STYLE}\n</style>\n<h1>{title}</h1>\n{introduction}\n{}</html>\n",
        sections.concat()
    )
}

fn card(DrillCard { title, fields }: &DrillCard) -> String {
    let row = |DrillCardField { name, value }: &DrillCardField| {
        format!("<tr><th scope=\"row\">{name}</th><td>{value}</td></tr>")
    };
    let rows: Vec<String> = fields.iter().map(row).collect();
    format!(
        "<table class=\"card\"><caption>{title}</caption>{}</table>",
        rows.concat()
    )
}

/// Returns the answer to a question about one message, with the steps of Figure 2.
fn explained(exercise: &DrillExercise, right: &str, address: &str) -> String {
    let step = |step: &drill::Figure2Step| {
        let tag = if step.decides { "b" } else { "span" };
        format!(
            "<li><{tag}>{} {}</{tag}></li>",
            step.question,
            encode_text(&step.finding)
        )
    };
    let steps: Vec<String> = exercise.steps.iter().map(step).collect();
    let address = encode_double_quoted_attribute(address);
    let link = exercise.story.map(|rule| format!("<p><a href=\"{address}#without={rule}\">Open the counterexample</a>, or <code>raft-play without {rule}</code></p>"));
    format!(
        "<p>{right}. {}</p><ol>{}</ol>{}",
        exercise.lesson,
        steps.concat(),
        link.unwrap_or_default()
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
    let row = |server @ Server { id, log, term, .. }: &Server| {
        let down = if server.is_down { ", down" } else { "" };
        let cell = |term| {
            format!(
                "<td style=\"background: hsl({} 70% 88%)\">{term}</td>",
                term * 67 % 360
            )
        };
        format!(
            "<tr><th scope=\"row\">{id}, in term {term}{down}</th>{}</tr>\n",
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
