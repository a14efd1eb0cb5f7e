//! Fits a chain of causes into a pane.
//!
//! The user's commands, the selected step and the verdict are always shown. If space is short, the
//! values of the selected step are dropped first, then its rule, then the other steps. Finally,
//! each essential step is cut to one line. The selected step is never cut.
//!
//! In this module, a `step` is an index into the steps of the explanation.

use std::cmp::Reverse;
use std::ops::Range;

use raft_simulator::explain::phrases::choose_form;
use raft_simulator::explain::story::RowContent;
use raft_simulator::playground::Weight;

use super::sheet::{ExplanationLine, ExplanationTextRole, lay_out_rule_and_values, wrap_paragraph};
use crate::describe::why::{CauseStep, RowExplanation};
use crate::draw::text::{choose_longest_fitting, width};
use crate::draw::theme::glyph;
use crate::state::frame::FrameInput;

/// Width from which each step begins with its time.
const MIN_WIDTH_FOR_TIME: u16 = 46;

/// How much of a step is shown.
#[derive(Clone, Copy, PartialEq, Eq)]
enum StepDetail {
    FullSentence,
    /// Its sentence, and the section of the paper in place of its rule.
    WithSection,
    /// Its sentence, shortened to one row.
    OneRow,
}

/// Lays out a chain of causes for a given width.
pub(in crate::draw) struct ChainLayout<'a> {
    input: &'a FrameInput<'a>,
    explanation: &'a RowExplanation,
    columns: u16,
}

impl<'a> ChainLayout<'a> {
    pub(in crate::draw) const fn new(
        input: &'a FrameInput<'a>,
        explanation: &'a RowExplanation,
        columns: u16,
    ) -> Self {
        Self {
            input,
            explanation,
            columns,
        }
    }

    /// Returns the index of the step that the user has selected, or else of the first step.
    pub(in crate::draw) fn selected_step(&self) -> usize {
        let explained_line = self.input.view.explained();
        explained_line
            .and_then(|line| self.explanation.step_index_of_line(line))
            .unwrap_or(0)
    }

    /// Returns the number of rows that the most compact layout needs, whichever step is selected.
    /// So the pane keeps its size while the user moves through the steps.
    pub(in crate::draw) fn min_height(&self) -> usize {
        // Each essential step takes one row, and the selected step takes some more.
        let mut essential_rows = 0;
        let mut max_extra_rows = 0;
        for step in self.step_indices() {
            let mut extra_rows_if_selected = self.lay_out_step(step, step, StepDetail::FullSentence).len();
            if self.is_essential_step(step) {
                essential_rows += 1;
                extra_rows_if_selected -= 1;
            }
            max_extra_rows = max_extra_rows.max(extra_rows_if_selected);
        }

        essential_rows + max_extra_rows + self.lay_out_verdict().len()
    }

    /// Returns the most detailed layout of the chain that has up to `max_rows` lines.
    pub(in crate::draw) fn fit_into_rows(&self, max_rows: usize) -> Vec<ExplanationLine> {
        let selected = self.selected_step();
        self.try_layout_with_rule(selected, max_rows)
            .or_else(|| self.try_layout_with_fewest_folds(selected, max_rows, StepDetail::FullSentence))
            .or_else(|| self.try_layout_with_fewest_folds(selected, max_rows, StepDetail::OneRow))
            .unwrap_or_else(|| self.lay_out_essential_steps(selected, max_rows))
    }

    /// Lays out all steps, with the rule of the selected step and as many of its values as fit.
    /// Returns `None` if the steps and the rule need more than `max_rows`.
    fn try_layout_with_rule(&self, selected: usize, max_rows: usize) -> Option<Vec<ExplanationLine>> {
        // The details go between the selected step and the next one.
        let mut lines = Vec::new();
        let mut lines_below_details = Vec::new();
        for step in self.step_indices() {
            let step_lines = self.lay_out_step(step, selected, StepDetail::FullSentence);
            if step <= selected {
                lines.extend(step_lines);
            } else {
                lines_below_details.extend(step_lines);
            }
        }
        lines_below_details.extend(self.lay_out_verdict());

        // The rule must fit.
        let why = &self.explanation.steps[selected].why;
        let mut details = lay_out_rule_and_values(why, &self.blank_margin(), self.columns).into_iter();
        let rule = details.next()?;
        lines.extend(rule);
        let mut spare_rows = max_rows.checked_sub(lines.len() + lines_below_details.len())?;

        // The other details are optional.
        for paragraph in details {
            if paragraph.len() > spare_rows {
                break;
            }
            spare_rows -= paragraph.len();
            lines.extend(paragraph);
        }

        lines.extend(lines_below_details);
        Some(lines)
    }

    /// Lays out the steps without a rule, and folds as few of them as possible. `essential_detail`
    /// applies to the steps that can't be folded. Returns `None` if `max_rows` is still too little.
    fn try_layout_with_fewest_folds(
        &self,
        selected: usize,
        max_rows: usize,
        essential_detail: StepDetail,
    ) -> Option<Vec<ExplanationLine>> {
        // Fold the least important steps first. Among equals, begin far from the selected step.
        let mut foldable_steps: Vec<usize> = self
            .step_indices()
            .filter(|step| *step != selected && !self.is_essential_step(*step))
            .collect();
        foldable_steps.sort_by_key(|step| (self.step_weight(*step), Reverse(step.abs_diff(selected))));

        for fold_count in 0..=foldable_steps.len() {
            let lines = self.lay_out_with_folds(&foldable_steps[..fold_count], selected, essential_detail);
            if lines.len() <= max_rows {
                return Some(lines);
            }
        }
        None
    }

    /// Lays out the steps and the verdict. Each run of adjacent `folded_steps` becomes one mark.
    fn lay_out_with_folds(
        &self,
        folded_steps: &[usize],
        selected: usize,
        essential_detail: StepDetail,
    ) -> Vec<ExplanationLine> {
        // A group is either a run of folded steps, or one step that is not folded.
        let steps: Vec<usize> = self.step_indices().collect();
        let groups = steps.chunk_by(|step, next| folded_steps.contains(step) && folded_steps.contains(next));

        let mut lines = Vec::new();
        for group in groups {
            let step = group[0];
            let detail = if step == selected {
                StepDetail::WithSection
            } else if self.is_essential_step(step) {
                essential_detail
            } else {
                StepDetail::FullSentence
            };
            let step_lines = self.lay_out_step(step, selected, detail);

            // A mark would save nothing in place of a single line.
            let is_single_line = group.len() == 1 && step_lines.len() == 1;
            if folded_steps.contains(&step) && !is_single_line {
                lines.extend(self.with_click_target(step, self.lay_out_fold_mark(group.len())));
            } else {
                lines.extend(step_lines);
            }
        }

        lines.extend(self.lay_out_verdict());
        lines
    }

    /// Lays out the mark that replaces folded steps, e.g. `… 3 more steps`.
    fn lay_out_fold_mark(&self, step_count: usize) -> Vec<ExplanationLine> {
        let noun = choose_form(step_count, "step", "steps");
        let mark = format!("{} {step_count} more {noun}", glyph::ELLIPSIS);
        wrap_paragraph(
            &self.blank_margin(),
            &mark,
            ExplanationTextRole::Aside,
            self.columns,
        )
    }

    /// Lays out only the essential steps, the selected step and the verdict. If even those need
    /// more than `max_rows`, scrolls so that the selected step stays in view.
    fn lay_out_essential_steps(&self, selected: usize, max_rows: usize) -> Vec<ExplanationLine> {
        let mut lines = Vec::new();
        let mut selected_step_end = 0;
        let mut fold_positions = Vec::new();
        for step in self.step_indices() {
            if step == selected {
                lines.extend(self.lay_out_step(step, selected, StepDetail::FullSentence));
                selected_step_end = lines.len();
            } else if self.is_essential_step(step) {
                lines.extend(self.lay_out_step(step, selected, StepDetail::OneRow));
            } else {
                fold_positions.push(lines.len());
            }
        }
        lines.extend(self.lay_out_verdict());

        // If a row is left, one mark stands for all folded steps.
        if let Some(&position) = fold_positions.first()
            && lines.len() < max_rows
        {
            lines.splice(position..position, self.lay_out_fold_mark(fold_positions.len()));
        }

        let first_visible = selected_step_end.saturating_sub(max_rows);
        lines.into_iter().skip(first_visible).take(max_rows).collect()
    }

    fn step_indices(&self) -> Range<usize> {
        0..self.explanation.steps.len()
    }

    /// Returns the importance of a step's Story line.
    fn step_weight(&self, step: usize) -> Weight {
        self.input.story[self.explanation.steps[step].line].weight
    }

    /// True if a step must never be folded: a command of the user that the title doesn't name, or a
    /// step that the outcome hinges on.
    fn is_essential_step(&self, step: usize) -> bool {
        let row = &self.input.story.rows().all()[self.explanation.row];
        let CauseStep {
            line, is_essential, ..
        } = self.explanation.steps[step];

        // The title already names the command that began a request's row.
        let is_in_title =
            matches!(row.latest_content(), RowContent::Request(_)) && line == row.first_line_index;
        let is_command = self.step_weight(step) == Weight::Act;
        is_essential || (is_command && !is_in_title)
    }

    /// Returns the text before a step: `marker` and, if there is room, the time, e.g. ` ▸1.250 s `.
    fn format_step_margin(&self, step: usize, marker: char) -> String {
        if self.columns < MIN_WIDTH_FOR_TIME {
            return format!(" {marker}");
        }

        // The last step has the latest time, and so the widest one.
        let story = self.input.story;
        let time_width = story[self.explanation.last_line()].at.to_string().len();
        let time = story[self.explanation.steps[step].line].at.to_string();
        format!(" {marker}{time:>time_width$} s ")
    }

    /// Returns as many spaces as the margin of a step is wide.
    fn blank_margin(&self) -> String {
        let margin_width = width(&self.format_step_margin(0, ' '));
        " ".repeat(margin_width.into())
    }

    /// Returns the lines of one step. The step is highlighted if it is the `selected` one.
    fn lay_out_step(&self, step: usize, selected: usize, detail: StepDetail) -> Vec<ExplanationLine> {
        let (marker, role) = if step == selected {
            (glyph::HERE, ExplanationTextRole::Main)
        } else if self.step_weight(step) == Weight::Act {
            (' ', ExplanationTextRole::User)
        } else {
            (' ', ExplanationTextRole::Plain)
        };

        let margin = self.format_step_margin(step, marker);
        let text_width = self.columns.saturating_sub(width(&margin));
        let text = format_step_text(&self.explanation.steps[step], detail, text_width);

        let lines = wrap_paragraph(&margin, text.trim_end(), role, self.columns);
        self.with_click_target(step, lines)
    }

    /// Returns `lines`, changed so that a click on any of them selects `step`.
    fn with_click_target(&self, step: usize, mut lines: Vec<ExplanationLine>) -> Vec<ExplanationLine> {
        for line in &mut lines {
            line.click_target = Some(self.explanation.steps[step].line);
        }
        lines
    }

    /// Returns the lines of the sentence after the steps. They are empty if there is no verdict.
    fn lay_out_verdict(&self) -> Vec<ExplanationLine> {
        let verdict = self.explanation.verdict.as_deref().unwrap_or_default();
        wrap_paragraph("  ", verdict, ExplanationTextRole::Main, self.columns)
    }
}

/// Returns a step's sentence, extended or shortened as `detail` says. The caller wraps it to
/// `text_width`.
fn format_step_text(cause: &CauseStep, detail: StepDetail, text_width: u16) -> String {
    let with_full_stop = |text: &str| {
        let is_cut_off = text.ends_with(glyph::ELLIPSIS);
        if is_cut_off {
            text.to_owned()
        } else {
            format!("{}.", text.trim_end_matches('.'))
        }
    };
    let sentence = with_full_stop(&cause.text);

    match detail {
        StepDetail::FullSentence => sentence,
        StepDetail::WithSection => format!("{sentence} {}", cause.section),
        // A shorter wording is better than a truncated sentence.
        StepDetail::OneRow => {
            let mut wordings = vec![sentence];
            wordings.extend(cause.short_texts.iter().map(|text| with_full_stop(text)));
            choose_longest_fitting(&wordings, text_width)
        }
    }
}
