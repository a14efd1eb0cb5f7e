//! Cumulative curves as SVG, for slides and pages.

use std::fmt::Write as _;

use html_escape::encode_text;

use super::scale::{AxisScale, format_short_number};
use crate::experiment::{CaseResult, Experiment, Results};

// The rectangle that contains the curves, in pixels.
const PLOT_LEFT: f64 = 64.0;
const PLOT_TOP: f64 = 56.0;
const PLOT_WIDTH: f64 = 620.0;
const PLOT_HEIGHT: f64 = 300.0;
const PLOT_RIGHT: f64 = PLOT_LEFT + PLOT_WIDTH;
const PLOT_BOTTOM: f64 = PLOT_TOP + PLOT_HEIGHT;

/// Height of the labels below the curves.
const BOTTOM_MARGIN: f64 = 56.0;
/// Width of the legend to the right of the curves.
const LEGEND_WIDTH: f64 = 150.0;
const LEGEND_ROW_HEIGHT: f64 = 20.0;
/// Minimum distance between two labels of the horizontal axis.
const LABEL_DISTANCE_MIN: f64 = 42.0;
/// Moving a text's baseline down by this much centres the text on a horizontal line.
const BASELINE_OFFSET: f64 = 4.0;

/// Colours that colour-blind people can tell apart. The dashes distinguish the curves, too.
const COLOURS: [&str; 7] = [
    "#0072b2", "#d55e00", "#009e73", "#cc79a7", "#b8860b", "#56b4e9", "#000000",
];
const DASHES: [&str; 4] = ["", "7 3", "2 2", "9 3 2 3"];

/// Draws a cumulative curve for each case. Its height is the share of the trials whose value is at
/// most the one on the horizontal axis.
pub(crate) fn render_svg(experiment: &Experiment, results: &Results) -> String {
    let width = PLOT_RIGHT + LEGEND_WIDTH;
    let height = PLOT_BOTTOM + BOTTOM_MARGIN;
    let title = encode_text(&experiment.title);
    let mut svg = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width} {height}\" width=\"{width}\" height=\"{height}\" \
         role=\"img\" font-family=\"Helvetica, Arial, 'Liberation Sans', 'DejaVu Sans', sans-serif\" font-size=\"13\">\n\
         <title>{title}</title>\n<rect width=\"100%\" height=\"100%\" fill=\"#ffffff\"/>\n\
         <text x=\"{PLOT_LEFT}\" y=\"28\" font-size=\"16\" font-weight=\"bold\">{title}</text>\n"
    );

    let scale = AxisScale::from_results(results);
    draw_y_axis(&mut svg);
    draw_x_axis(&mut svg, &scale);
    draw_caption(&mut svg, experiment);

    for (case_index, (case, result)) in experiment.cases.iter().zip(&results.cases).enumerate() {
        let style = format!(
            "fill=\"none\" stroke=\"{}\" stroke-width=\"2.5\" stroke-dasharray=\"{}\"",
            COLOURS[case_index % COLOURS.len()],
            DASHES[case_index % DASHES.len()]
        );
        let _ = writeln!(svg, "<path d=\"{}\" {style}/>", format_curve_path(result, &scale));
        draw_legend_entry(&mut svg, case_index, &case.name(), &style);
    }
    svg + "</svg>\n"
}

/// Draws a labelled horizontal grid line at every 25 %.
fn draw_y_axis(svg: &mut String) {
    for quarter in 0..=4 {
        let y = share_to_y(f64::from(quarter) / 4.0);
        let label_x = PLOT_LEFT - 8.0;
        let label_y = y + BASELINE_OFFSET;
        let percent = quarter * 25;
        let _ = writeln!(
            svg,
            "<path d=\"M{PLOT_LEFT} {y}h{PLOT_WIDTH}\" stroke=\"#dddddd\"/>\
             <text x=\"{label_x:.0}\" y=\"{label_y:.0}\" text-anchor=\"end\">{percent} %</text>"
        );
    }
}

/// Draws a vertical grid line at each tick, and labels those that are far enough apart.
fn draw_x_axis(svg: &mut String, scale: &AxisScale) {
    let label_y = PLOT_BOTTOM + 18.0;
    let mut next_free_x = 0.0;
    for tick in scale.ticks() {
        let x = value_to_x(tick, scale);
        let _ = writeln!(
            svg,
            "<path d=\"M{x:.1} {PLOT_TOP}v{PLOT_HEIGHT}\" stroke=\"#dddddd\"/>"
        );

        if x >= next_free_x {
            let label = format_short_number(tick);
            let _ = writeln!(
                svg,
                "<text x=\"{x:.1}\" y=\"{label_y}\" text-anchor=\"middle\">{label}</text>"
            );
            next_free_x = x + LABEL_DISTANCE_MIN;
        }
    }
}

/// Draws the text below the horizontal axis, e.g. `ms · curves: timeout_ms`.
fn draw_caption(svg: &mut String, experiment: &Experiment) {
    let caption = format!(
        "{} · curves: {}",
        experiment.measure.unit(),
        experiment.axes.join(", ")
    );
    let x = PLOT_LEFT + PLOT_WIDTH / 2.0;
    let y = PLOT_BOTTOM + 42.0;
    let _ = writeln!(
        svg,
        "<text x=\"{x:.0}\" y=\"{y:.0}\" text-anchor=\"middle\">{}</text>",
        encode_text(&caption)
    );
}

/// Draws one row of the legend: a short line in the style of the curve, and the name of the case.
fn draw_legend_entry(svg: &mut String, case_index: usize, case_name: &str, style: &str) {
    let row = u32::try_from(case_index).unwrap_or(u32::MAX);
    let line_x = PLOT_RIGHT + 14.0;
    let line_y = PLOT_TOP + 10.0 + f64::from(row) * LEGEND_ROW_HEIGHT;
    let text_x = line_x + 34.0;
    let text_y = line_y + BASELINE_OFFSET;
    let _ = writeln!(
        svg,
        "<path d=\"M{line_x} {line_y}h28\" {style}/><text x=\"{text_x}\" y=\"{text_y}\">{}</text>",
        encode_text(case_name)
    );
}

/// Returns the SVG path of a staircase curve, e.g. `M64 356H374.0V56.0H684.0`. The curve ends below
/// 100 % if some trials reached their time limit.
fn format_curve_path(result: &CaseResult, scale: &AxisScale) -> String {
    let mut values: Vec<f64> = result.complete().collect();
    values.sort_by(f64::total_cmp);
    let trial_count = result.samples().len();

    let mut path = format!("M{PLOT_LEFT} {PLOT_BOTTOM}");
    let mut pen_x = PLOT_LEFT;
    let mut pen_y = PLOT_BOTTOM;
    for (index, value) in values.iter().enumerate() {
        let x = value_to_x(*value, scale);
        let y = share_to_y(to_fraction(index + 1, trial_count));

        // Skip steps that are too small to see, except for the last one.
        let is_visible = x - pen_x >= 1.0 || pen_y - y >= 2.0;
        let is_last = index + 1 == values.len();
        if is_visible || is_last {
            let _ = write!(path, "H{x:.1}V{y:.1}");
            pen_x = x;
            pen_y = y;
        }
    }

    let _ = write!(path, "H{PLOT_RIGHT:.1}");
    path
}

fn value_to_x(value: f64, scale: &AxisScale) -> f64 {
    PLOT_LEFT + PLOT_WIDTH * scale.relative_position(value)
}

/// Converts a share from 0 to 1 to a y coordinate. In SVG, y grows downwards.
fn share_to_y(share: f64) -> f64 {
    PLOT_TOP + PLOT_HEIGHT * (1.0 - share)
}

#[expect(clippy::cast_precision_loss, reason = "there are fewer than 2^32 trials")]
fn to_fraction(part: usize, total: usize) -> f64 {
    part as f64 / total as f64
}
