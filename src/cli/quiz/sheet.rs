//! Exercises and their answers as pages for printing.

use html_escape::{encode_double_quoted_attribute, encode_text};
use raft_consensus::Rule;
use raft_play_files::teaching::drill::card::{DrillCard, DrillCardField};
use raft_play_files::teaching::drill::exercise::DrillExercise;
use raft_play_files::teaching::possible::{Server, State};
use raft_play_files::teaching::quiz::{Item, Plan};

const STYLE: &str =
    "body { font: 11pt/1.4 system-ui, sans-serif; max-width: 44em; margin: 2em auto; padding: 0 1em }
section { break-inside: avoid; margin: 1.5em 0 } h2 { font-size: 1em }
table { border-collapse: collapse } th { font-weight: normal; padding: 0 .6em }
td { width: 2em; border: 1px solid; text-align: center; font-weight: bold; print-color-adjust: exact }
.card { display: inline-table; vertical-align: top; margin-right: 2em; border: 1px solid; min-width: 17em }
.card th { text-align: left } .card td { width: auto; border: 0; text-align: left; padding-right: .6em }
.space { height: 3em } code { display: inline-block } @page { margin: 2cm }";

/// Returns the exam as an HTML page. It does not name the seed, which would give the answers away.
pub(super) fn render_exam(exercises: &[Item]) -> String {
    const NAME_FIELD: &str = "<p>Name: ______________________________</p>";
    const LOG_INSTRUCTIONS: &str = "<p>Each box is an entry and shows its term. All servers \
        are followers and voters, and no message is in flight. Later, servers can crash and messages can be lost. \
        A new leader need not append a no-op. An entry is committed for sure if it can never be lost.</p>";
    const DRILL_INSTRUCTIONS: &str = "<p>If you are a server, follow Figure 2 of the paper. There, a log lists the terms of its entries, from index 1.</p>";

    // Give only the instructions that these exercises need.
    let drill_count = exercises.iter().filter_map(Item::drill_exercise).count();
    let introduction = if drill_count == 0 {
        format!("{NAME_FIELD}\n{LOG_INSTRUCTIONS}")
    } else if drill_count == exercises.len() {
        format!("{NAME_FIELD}\n{DRILL_INSTRUCTIONS}")
    } else {
        format!("{NAME_FIELD}\n{LOG_INSTRUCTIONS}\n{DRILL_INSTRUCTIONS}")
    };
    render_page("Raft", &introduction, exercises, render_blank_answer)
}

/// Returns a checkbox for each choice, and space for the student's reason.
fn render_blank_answer(exercise: &Item) -> String {
    let checkboxes: Vec<String> = exercise
        .choices
        .iter()
        .map(|choice| format!("☐ {} &emsp; ", encode_text(choice)))
        .collect();
    format!("<p>{}Why?</p><div class=\"space\"></div>", checkboxes.concat())
}

/// Returns the answers as an HTML page. Its links lead to the web playground at `page_url`.
pub(super) fn render_answer_key(exercises: &[Item], seed: Plan, page_url: &str) -> String {
    let introduction = format!(
        "<p><code>raft-play quiz --seed {seed} --questions {}</code> asks the same questions. The links need the web page at <code>{}</code>.</p>",
        exercises.len(),
        encode_text(page_url)
    );
    let render_answer = |exercise: &Item| match exercise.drill_exercise() {
        Some(drill) => render_drill_answer(drill, &exercise.choices[exercise.right], page_url),
        None => render_answer_with_proof(exercise, page_url),
    };
    render_page("Answers", &introduction, exercises, render_answer)
}

/// How the reader can open the proof of an answer.
struct ProofLink {
    /// The part of the URL after `#`, before it is encoded.
    fragment: String,
    label: &'static str,
    /// The arguments of `raft-play` that show the same in a terminal.
    command: String,
}

/// Returns the answer to a question about logs or a rule: the right choice, the reason, the steps
/// of the run that proves it, and a link.
fn render_answer_with_proof(exercise: &Item, page_url: &str) -> String {
    let proof = exercise.answer.as_ref().and_then(|answer| answer.run.as_ref());
    let mut steps = Vec::new();
    if let Some((_, run)) = proof {
        for (step_text, _) in &run.steps {
            steps.push(format!("<li>{}</li>", encode_text(step_text)));
        }
    }

    let ProofLink {
        fragment,
        label,
        command,
    } = build_proof_link(exercise, proof.is_some());
    let encoded_fragment = fragment.replace(" / ", "/").replace(' ', "+");
    let url = format!("{page_url}#{encoded_fragment}");

    format!(
        "<p>{}. {}</p><ol>{}</ol><p><a href=\"{}\">{label}</a>, or <code>raft-play {command}</code></p>",
        encode_text(&exercise.choices[exercise.right]),
        encode_text(&exercise.reason),
        steps.concat(),
        encode_double_quoted_attribute(&url),
    )
}

/// Links a question about logs to `possible`, and a question about a rule to `without`.
fn build_proof_link(exercise: &Item, has_run: bool) -> ProofLink {
    if let Some((state, question)) = &exercise.logs {
        return ProofLink {
            fragment: format!("logs={state}&possible={question}"),
            label: if has_run { "Open the run" } else { "Open the logs" },
            command: format!("possible --logs \"{state}\" {question}"),
        };
    }

    let rule = exercise.rule.map_or("", Rule::word);
    ProofLink {
        fragment: format!("without={rule}"),
        label: "Open the counterexample",
        command: format!("without {rule}"),
    }
}

/// Returns an HTML page with a numbered section for each exercise. A section has the question, its
/// figure, and the result of `render_answer`.
fn render_page(
    title_prefix: &str,
    introduction: &str,
    exercises: &[Item],
    render_answer: impl Fn(&Item) -> String,
) -> String {
    let has_only_drills = exercises
        .iter()
        .all(|exercise| exercise.drill_exercise().is_some());
    let topic = if has_only_drills {
        "you are the server"
    } else {
        "can this happen?"
    };
    let title = format!("{title_prefix}: {topic}");

    let mut sections = Vec::new();
    for (exercise, number) in exercises.iter().zip(1_usize..) {
        let question = encode_text(&exercise.text);
        let figure = render_figure(exercise);
        let answer = render_answer(exercise);
        sections.push(format!(
            "<section><h2>{number}. {question}</h2>\n{figure}\n{answer}</section>\n"
        ));
    }

    format!(
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n<title>{title}</title>\n<style>\n{STYLE}\n</style>\n<h1>{title}</h1>\n{introduction}\n{}</html>\n",
        sections.concat()
    )
}

/// Returns the logs of an exercise, or the server and the message of a drill. A question about a
/// rule has no figure.
fn render_figure(exercise: &Item) -> String {
    if let Some((state, _)) = &exercise.logs {
        return render_log_table(state);
    }
    let Some(drill) = exercise.drill_exercise() else {
        return String::new();
    };

    let [server_card, message_card] = drill.case.build_server_and_message_cards();
    [render_card(&server_card), render_card(&message_card)].concat()
}

/// Returns the fields of a server or a message as an HTML table.
fn render_card(card: &DrillCard) -> String {
    let mut rows = Vec::new();
    for DrillCardField { name, value } in &card.fields {
        rows.push(format!("<tr><th scope=\"row\">{name}</th><td>{value}</td></tr>"));
    }
    format!(
        "<table class=\"card\"><caption>{}</caption>{}</table>",
        card.title,
        rows.concat()
    )
}

/// Returns the answer to a drill, with the steps of Figure 2. The deciding step is bold.
fn render_drill_answer(exercise: &DrillExercise, right_choice: &str, page_url: &str) -> String {
    let mut steps = Vec::new();
    for step in &exercise.steps {
        let tag = if step.decides { "b" } else { "span" };
        let finding = encode_text(&step.finding);
        steps.push(format!("<li><{tag}>{} {finding}</{tag}></li>", step.question));
    }

    let page_url = encode_double_quoted_attribute(page_url);
    let counterexample_link = match exercise.story {
        Some(rule) => format!(
            "<p><a href=\"{page_url}#without={rule}\">Open the counterexample</a>, or <code>raft-play without {rule}</code></p>"
        ),
        None => String::new(),
    };

    format!(
        "<p>{right_choice}. {}</p><ol>{}</ol>{counterexample_link}",
        exercise.lesson,
        steps.concat()
    )
}

/// Returns the logs as an HTML table, with a row for each server and a column for each index.
fn render_log_table(state: &State) -> String {
    let last_indices = state.servers.iter().map(|server| server.log.last().index);
    let highest_index = last_indices.max().unwrap_or(0);
    let header_cells: Vec<String> = (1..=highest_index)
        .map(|index| format!("<th scope=\"col\">{index}</th>"))
        .collect();

    let rows: Vec<String> = state.servers.iter().map(render_log_row).collect();
    format!(
        "<table><tr><th>index</th>{}</tr>\n{}</table>",
        header_cells.concat(),
        rows.concat()
    )
}

/// Returns the table row of one server. Each entry has a pale colour for its term, and the term's
/// number for printers without colours.
fn render_log_row(server: &Server) -> String {
    const HUE_DEGREES_PER_TERM: u64 = 67;

    let mut cells = Vec::new();
    for term in server.log.terms() {
        let hue = term * HUE_DEGREES_PER_TERM % 360;
        cells.push(format!(
            "<td style=\"background: hsl({hue} 70% 88%)\">{term}</td>"
        ));
    }

    let down_suffix = if server.is_down { ", down" } else { "" };
    format!(
        "<tr><th scope=\"row\">{}, in term {}{down_suffix}</th>{}</tr>\n",
        server.id,
        server.term,
        cells.concat()
    )
}
