//! Cumulative curves as SVG, for slides and pages.

use std::fmt::Write as _;

use html_escape::encode_text;

use super::scale::{AxisScale, short};
use crate::experiment::{CaseResult, Experiment, Results};

const LEFT: f64 = 64.0;
const TOP: f64 = 56.0;
const WIDTH: f64 = 620.0;
const HEIGHT: f64 = 300.0;
/// Width of the names to the right of the curves.
const NAMES: f64 = 150.0;
/// Colours that colour-blind people can tell apart. The dashes distinguish the curves, too.
const COLOURS: [&str; 7] = [
    "#0072b2", "#d55e00", "#009e73", "#cc79a7", "#b8860b", "#56b4e9", "#000000",
];
const DASHES: [&str; 4] = ["", "7 3", "2 2", "9 3 2 3"];

/// Draws the share of the trials with at most a value, for each case.
pub(crate) fn svg(experiment: &Experiment, results: &Results) -> String {
    let scale = AxisScale::of(results);
    let (width, height) = (LEFT + WIDTH + NAMES, TOP + HEIGHT + 56.0);
    let title = encode_text(&experiment.title);
    let mut out = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width} {height}\" width=\"{width}\" height=\"{height}\" \
         role=\"img\" font-family=\"Helvetica, Arial, 'Liberation Sans', 'DejaVu Sans', sans-serif\" font-size=\"13\">\n\
         <title>{title}</title>\n<rect width=\"100%\" height=\"100%\" fill=\"#ffffff\"/>\n\
         <text x=\"{LEFT}\" y=\"28\" font-size=\"16\" font-weight=\"bold\">{title}</text>\n"
    );
    for quarter in 0..=4 {
        let y = TOP + HEIGHT * (1.0 - f64::from(quarter) / 4.0);
        let _ = writeln!(
            out,
            "<path d=\"M{LEFT} {y}h{WIDTH}\" stroke=\"#dddddd\"/>\
             <text x=\"{:.0}\" y=\"{:.0}\" text-anchor=\"end\">{} %</text>",
            LEFT - 8.0,
            y + 4.0,
            quarter * 25
        );
    }
    let mut free_from = 0.0;
    for tick in scale.ticks() {
        let (x, label) = (LEFT + WIDTH * scale.place(tick), short(tick));
        let _ = writeln!(out, "<path d=\"M{x:.1} {TOP}v{HEIGHT}\" stroke=\"#dddddd\"/>");
        if x >= free_from {
            let y = TOP + HEIGHT + 18.0;
            let _ = writeln!(
                out,
                "<text x=\"{x:.1}\" y=\"{y}\" text-anchor=\"middle\">{label}</text>"
            );
            free_from = x + 42.0;
        }
    }
    let _ = writeln!(
        out,
        "<text x=\"{:.0}\" y=\"{:.0}\" text-anchor=\"middle\">{}</text>",
        LEFT + WIDTH / 2.0,
        TOP + HEIGHT + 42.0,
        encode_text(&meaning(experiment))
    );
    for (place, (case, result)) in experiment.cases.iter().zip(&results.cases).enumerate() {
        let style = format!(
            "fill=\"none\" stroke=\"{}\" stroke-width=\"2.5\" stroke-dasharray=\"{}\"",
            COLOURS[place % COLOURS.len()],
            DASHES[place % DASHES.len()]
        );
        let _ = writeln!(out, "<path d=\"{}\" {style}/>", curve(result, &scale));
        let row = u32::try_from(place).unwrap_or(u32::MAX);
        let (x, y) = (LEFT + WIDTH + 14.0, TOP + 10.0 + f64::from(row) * 20.0);
        let _ = writeln!(
            out,
            "<path d=\"M{x} {y}h28\" {style}/><text x=\"{}\" y=\"{}\">{}</text>",
            x + 34.0,
            y + 4.0,
            encode_text(&case.name())
        );
    }
    out + "</svg>\n"
}

/// Describes the horizontal axis.
fn meaning(experiment: &Experiment) -> String {
    format!(
        "{} · curves: {}",
        experiment.measure.unit(),
        experiment.axes.join(", ")
    )
}

/// Returns the steps of a curve. It ends below 100 % if some trials reached their time limit.
fn curve(result: &CaseResult, scale: &AxisScale) -> String {
    let mut values: Vec<f64> = result.complete().collect();
    values.sort_by(f64::total_cmp);
    let count = result.samples().len();
    let x = |value: f64| LEFT + WIDTH * scale.place(value);
    let mut path = format!("M{LEFT} {}", TOP + HEIGHT);
    let mut drawn = (LEFT, TOP + HEIGHT);
    for (place, value) in values.iter().enumerate() {
        let at = (x(*value), TOP + HEIGHT * (1.0 - share(place + 1, count)));
        let is_last = place + 1 == values.len();
        // Steps that can't be seen are left out.
        if at.0 - drawn.0 >= 1.0 || drawn.1 - at.1 >= 2.0 || is_last {
            let _ = write!(path, "H{:.1}V{:.1}", at.0, at.1);
            drawn = at;
        }
    }
    let _ = write!(path, "H{:.1}", LEFT + WIDTH);
    path
}

#[expect(clippy::cast_precision_loss, reason = "there are fewer than 2^32 trials")]
fn share(part: usize, whole: usize) -> f64 {
    part as f64 / whole as f64
}
