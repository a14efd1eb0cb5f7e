//! The header: time, speed, leaders, settings, and whether all safety properties hold.

use raft_consensus::Rule;
use raft_simulator::explain::phrases::format_count;
use raft_simulator::explain::{UnobservedLeader, Wordings};
use raft_simulator::playground::{ClusterView, Condition, NodeView, ServerNames};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::label;
use super::text::{Pen, fit, width};
use crate::cluster::speed::Speed;
use crate::describe::faults::FaultLabel;
use crate::describe::server::is_stale;
use crate::draw::theme::{Theme, glyph};
use crate::input::key::KeyCode;
use crate::state::frame::FrameInput;
use crate::state::view::Pace;

/// Shown at the right end of the header while saving fails.
pub(super) const UNSAVED_WARNING: &str = " ! NOT SAVED ";

/// Columns after each part.
const GAP: u16 = 2;

// The ranks of the parts. A lower rank gets room first.
const RANK_ESSENTIAL: u8 = 0;
const RANK_TROUBLE: u8 = 2;
const RANK_LEADER: u8 = 3;
const RANK_RULES: u8 = 4;
const RANK_DETAIL: u8 = 5;
const RANK_REMARK: u8 = 6;
/// From this rank on, a part only gets the room that the others leave.
const RANK_SPARE: u8 = 7;
const RANK_SEED: u8 = 9;

/// A part of the header, with wordings of several lengths.
struct HeaderPart {
    forms: Wordings,
    /// The index of the form that is drawn.
    form_index: usize,
    style: Style,
    /// Parts with a lower rank get room first.
    rank: u8,
}

impl HeaderPart {
    /// Returns a part that is always shown, at least in its shortest form.
    fn new_required(rank: u8, style: Style, forms: impl Into<Wordings>) -> Self {
        Self {
            forms: forms.into(),
            form_index: 0,
            style,
            rank,
        }
    }

    /// Returns a part that is hidden if none of its forms fits.
    fn new_optional(rank: u8, style: Style, forms: impl Into<Wordings>) -> Self {
        let mut part = Self::new_required(rank, style, forms);
        part.forms.push(String::new());
        part
    }

    /// Returns the width of the current form with its gap, or 0 if the part is hidden.
    fn width(&self) -> u16 {
        width_with_gap(&self.forms[self.form_index])
    }
}

/// Returns the columns that a form takes in the header. An empty form has no gap after it.
fn width_with_gap(form: &str) -> u16 {
    match width(form) {
        0 => 0,
        columns => columns + GAP,
    }
}

/// Draws the header. It only names stale leaders if the screen has no cards, which would show them.
pub fn draw(
    frame: &FrameInput<'_>,
    faults: &[FaultLabel],
    has_cards: bool,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    buffer.set_style(area, theme.bar);

    let mut parts = build_time_parts(frame, theme);
    parts.extend(build_leader_parts(frame, theme));
    if !has_cards {
        parts.extend(build_stale_leader_parts(frame, theme));
    }
    parts.extend(build_fault_parts(faults, frame.story.names(), theme));
    parts.extend(build_settings_parts(frame, theme));
    if let Some(pressed_key) = build_pressed_key_part(frame, theme) {
        parts.push(pressed_key);
    }

    // The safety status is always shown, at the right end. The parts share the remaining width.
    let (safety, safety_style) = format_safety_status(frame, frame.is_failed_lab_test, theme);
    let parts_area = Rect {
        width: area.width.saturating_sub(width(&safety)),
        ..area
    };
    draw_parts(parts, parts_area, buffer);
    Pen::new(buffer, area, 0)
        .align_right(width(&safety) + 1)
        .write(&safety, safety_style);
}

/// Draws what an audience can't see in the picture: the faults, and the settings that differ from
/// the paper. The title of the lecture gets the rest of the row.
pub(super) fn draw_title_and_status_in_footer(
    frame: &FrameInput<'_>,
    lecture_title: Option<&str>,
    has_cluster: bool,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let mut parts = Vec::new();
    if let Some(title) = lecture_title {
        let title_widths = [area.width.saturating_sub(GAP), 40, 20];
        let forms = title_widths.map(|max_width| fit(title, max_width).into_owned());
        parts.push(HeaderPart::new_optional(RANK_SPARE, theme.faint, forms));
    }
    if has_cluster {
        // The second fault part is a hint for the lecturer, not for the audience.
        let mut fault_parts = build_fault_parts(&frame.active_fault_labels(), frame.story.names(), theme);
        fault_parts.truncate(1);
        parts.extend(fault_parts);
        parts.extend(build_settings_parts(frame, theme));
    }

    draw_parts(parts, area, buffer);
}

/// Draws the parts from left to right, each in the longest form that fits.
fn draw_parts(mut parts: Vec<HeaderPart>, mut area: Rect, buffer: &mut Buffer) {
    choose_part_wordings_to_fit(&mut parts, area.width);
    area.width = area.width.saturating_sub(GAP);

    let mut pen = Pen::new(buffer, area, 0);
    for part in parts.iter().filter(|part| part.width() > 0) {
        pen.write(&part.forms[part.form_index], part.style).skip(GAP);
    }
}

/// Draws the warning that saving fails, at the right end of the header.
pub(super) fn draw_unsaved_warning(theme: &Theme, area: Rect, buffer: &mut Buffer) {
    Pen::new(buffer, area, 0)
        .align_right(width(UNSAVED_WARNING))
        .write(UNSAVED_WARNING, theme.alarm);
}

/// Chooses a form for each part, so that as many parts as possible fit into `max_width` columns.
fn choose_part_wordings_to_fit(parts: &mut [HeaderPart], max_width: u16) {
    let mut indices_by_rank: Vec<usize> = (0..parts.len()).collect();
    indices_by_rank.sort_by_key(|index| parts[*index].rank);

    // Start with the shortest forms, which hide the optional parts.
    for part in parts.iter_mut() {
        part.form_index = part.forms.len() - 1;
    }

    // Show the hidden parts in their shortest wording, before any part gets a longer one.
    for &index in &indices_by_rank {
        if parts[index].rank >= RANK_SPARE {
            continue;
        }
        while parts[index].width() == 0 && next_longer_form_fits(parts, index, max_width) {
            parts[index].form_index -= 1;
        }
    }

    // Use the remaining room for longer wordings, and for the spare parts.
    for &index in &indices_by_rank {
        while next_longer_form_fits(parts, index, max_width) {
            parts[index].form_index -= 1;
        }
    }
}

/// Returns true if `parts[index]` has a longer form, and all parts still fit with it.
fn next_longer_form_fits(parts: &[HeaderPart], index: usize, max_width: u16) -> bool {
    let part = &parts[index];
    if part.form_index == 0 {
        return false;
    }

    let total_width: u16 = parts.iter().map(HeaderPart::width).sum();
    let longer_form = &part.forms[part.form_index - 1];
    total_width - part.width() + width_with_gap(longer_form) <= max_width
}

/// Returns e.g. `safe ✓` or `✗ 2 violations`, and its style.
fn format_safety_status(input: &FrameInput<'_>, has_test_failed: bool, theme: &Theme) -> (String, Style) {
    let cluster = input.cluster;
    if input.visible_violation().is_some() {
        return (format!("{} VIOLATION", glyph::DOWN), theme.alarm);
    }
    if has_test_failed {
        return (format!("{} test failed", glyph::DOWN), theme.bad);
    }

    let has_unknown_log = cluster
        .nodes
        .iter()
        .any(|node| node.unknown.log && !node.has_unreadable_disk());
    let is_partly_checked = (has_unknown_log && !cluster.is_observed) || !cluster.replaced_disks.is_empty();
    match cluster.broken.len() {
        0 if is_partly_checked => ("partly checked".to_owned(), theme.faint),
        0 => (format!("safe {}", glyph::CHECK), theme.good),
        count => {
            let violations = format_count(count, "violation", "violations");
            (format!("{} {violations}", glyph::DOWN), theme.bad)
        }
    }
}

/// Returns the parts for the pace, the time, the branch and the speed.
fn build_time_parts(input: &FrameInput<'_>, theme: &Theme) -> Vec<HeaderPart> {
    let (pace, pace_style) = choose_pace_label(input, theme);
    let now = format!("{} s", input.cluster.now);
    let time_forms = match input.history_position.past {
        Some(past) => Wordings::from([format!("{now} of {}", past.end), now]),
        None => Wordings::from([now]),
    };
    let mut parts = vec![
        HeaderPart::new_required(RANK_ESSENTIAL, pace_style, [pace.to_owned()]),
        HeaderPart::new_required(RANK_DETAIL, theme.strong, time_forms),
    ];

    if !input.history_position.branches.is_empty() {
        let branch = input.history_position.branch.to_string();
        parts.push(HeaderPart::new_optional(RANK_ESSENTIAL, theme.accent, [branch]));
    }
    if let Some(speed) = format_speed(input) {
        parts.push(HeaderPart::new_optional(RANK_SPARE, Style::new(), [speed]));
    }
    parts
}

/// Returns the label that says how time moves, e.g. `PAUSED` between spaces, and its style.
fn choose_pace_label(input: &FrameInput<'_>, theme: &Theme) -> (&'static str, Style) {
    if input.cluster.settings.manual {
        return (" MANUAL ", theme.chosen);
    }

    let is_past = input.history_position.past.is_some();
    let is_held = input.view.is_held();
    if is_past && (input.view.pace == Pace::Paused || is_held) {
        return (" PAST ", theme.chosen);
    }

    match input.view.pace {
        Pace::Paused => (" PAUSED ", theme.chosen),
        Pace::Running if is_held => (" PAUSED ", theme.chosen),
        Pace::Running if is_past => (" REPLAY ", theme.good),
        Pace::Running if input.cluster.is_observed => (" LIVE ", theme.good),
        Pace::Running => (" RUNNING ", theme.good),
        Pace::ToNextLine => (" TO NEXT ", theme.good),
    }
}

/// Returns e.g. `speed 1/4`. The automatic speed is only shown during the welcome, because a
/// newcomer could think that nothing moves.
fn format_speed(input: &FrameInput<'_>) -> Option<String> {
    match input.view.speed {
        Speed::Auto if input.view.welcomes => Some("slow motion".to_owned()),
        Speed::Auto => None,
        Speed::Max => Some("speed max".to_owned()),
        Speed::Times {
            numerator: 1,
            denominator: denominator @ 2..,
        } => Some(format!("speed 1/{denominator}")),
        Speed::Times {
            numerator,
            denominator,
        } => Some(format!("speed {}", f64::from(numerator) / f64::from(denominator))),
    }
}

/// Returns a part that lists the faults of links, disks and clocks, and a part with the command
/// that ends them. Returns nothing if there are no faults.
fn build_fault_parts(faults: &[FaultLabel], names: &ServerNames, theme: &Theme) -> Vec<HeaderPart> {
    let Some(first_fault) = faults.first() else {
        return Vec::new();
    };
    let labels: Vec<String> = faults.iter().map(|fault| fault.format_with_site(names)).collect();

    // Each form lists one fault fewer than the one before, and counts the others: `a, b +2`.
    let mut forms = Wordings::from([format!(" {} ", labels.join(", "))]);
    for listed_count in (1..labels.len()).rev() {
        let omitted_count = labels.len() - listed_count;
        forms.push(format!(
            " {} +{omitted_count} ",
            labels[..listed_count].join(", ")
        ));
    }
    forms.push(match faults.len() {
        1 => format!(" {} ", first_fault.words.longest()),
        count => format!(" {count} faults "),
    });

    let heal_forms = [":heal all ends faults", ":heal all"].map(str::to_owned);
    vec![
        HeaderPart::new_optional(RANK_TROUBLE, theme.alarm, forms),
        HeaderPart::new_optional(RANK_REMARK, theme.accent, heal_forms),
    ]
}

/// Returns a part that shows the audience the lecturer's last key, unless a clicker can send it.
fn build_pressed_key_part(input: &FrameInput<'_>, theme: &Theme) -> Option<HeaderPart> {
    use KeyCode::{Down, Left, PageDown, PageUp, Right, Up};

    if !input.view.presents {
        return None;
    }
    let key = input.view.last_key.as_ref()?;
    let clicker_keys = [PageDown, PageUp, Left, Right, Up, Down];
    if clicker_keys
        .iter()
        .any(|clicker_key| clicker_key.to_string() == *key)
    {
        return None;
    }

    let label = format!(" {} ", theme.spelled(key));
    Some(HeaderPart::new_optional(RANK_REMARK, theme.chosen, [label]))
}

/// Returns the parts for cut links, broken rules, extensions and the seed.
fn build_settings_parts(input: &FrameInput<'_>, theme: &Theme) -> Vec<HeaderPart> {
    let cluster = input.cluster;
    // The settings of real servers are unknown.
    if cluster.is_observed {
        return Vec::new();
    }

    let cut_link_style = with_screen_background(theme.wall, theme);
    let mut parts = vec![
        HeaderPart::new_optional(RANK_REMARK, cut_link_style, format_cut_links(input)),
        HeaderPart::new_optional(RANK_RULES, theme.bad, format_broken_rules(cluster)),
    ];
    if cluster.settings.rules.is_plain_figure_2() {
        let forms = ["plain Figure 2", "Figure 2"].map(str::to_owned);
        parts.push(HeaderPart::new_optional(RANK_RULES, Style::new(), forms));
    }
    parts.push(HeaderPart::new_optional(
        RANK_DETAIL,
        Style::new(),
        format_extensions(cluster),
    ));

    // The seed reproduces a new cluster. A user who wants to write it down pauses first.
    let shows_seed = input.view.pace == Pace::Paused && input.view.title.is_none() && !input.view.presents;
    if shows_seed {
        let seed = format!("seed {}", cluster.seed);
        parts.push(HeaderPart::new_optional(RANK_SEED, Style::new(), [seed]));
    }
    parts
}

/// Returns a long and a short form, e.g. `cut: S1–S2 S3→S4` and `cut links: 2`, or nothing if no
/// link is cut.
fn format_cut_links(input: &FrameInput<'_>) -> Wordings {
    let names = input.story.names();
    let mut links = Vec::new();
    for link in input.cut_links() {
        let connector = if link.is_both_ways { '–' } else { '→' };
        links.push(format!("{}{connector}{}", names.of(link.from), names.of(link.to)));
    }

    if links.is_empty() {
        return Wordings::default();
    }
    Wordings::from([
        format!("cut: {}", links.join(" ")),
        format!("cut links: {}", links.len()),
    ])
}

/// Returns a long and a short form, e.g. `rule broken: up-to-date-check` and `rule broken`, or
/// nothing if all rules are kept.
fn format_broken_rules(cluster: &ClusterView) -> Wordings {
    let rules: Vec<&str> = cluster.settings.rules.broken().map(Rule::word).collect();
    match rules[..] {
        [] => Wordings::default(),
        [rule] => Wordings::from([format!("rule broken: {rule}"), "rule broken".to_owned()]),
        [..] => Wordings::from([
            format!("rules broken: {}", rules.join(", ")),
            format!("{} rules broken", rules.len()),
        ]),
    }
}

/// Returns a long and a short form, e.g. `PreVote + CheckQuorum + leases` and `PreVote + leases`.
fn format_extensions(cluster: &ClusterView) -> [String; 2] {
    let protections = cluster.settings.protections;
    let list_extensions = |lists_check_quorum: bool| {
        let mut names = Vec::new();
        if protections.pre_vote {
            names.push("PreVote");
        }
        if lists_check_quorum {
            names.push("CheckQuorum");
        }
        if protections.lease {
            names.push("leases");
        }
        names.join(" + ")
    };

    // Leases normally come with CheckQuorum, so the short form can leave that out.
    let long_form = list_extensions(protections.check_quorum);
    let short_form = list_extensions(protections.check_quorum && !protections.lease);
    [long_form, short_form]
}

/// Returns a part such as `★ S1 leads term 3` for each leader that is not stale, or a warning if
/// there is none.
fn build_leader_parts(input: &FrameInput<'_>, theme: &Theme) -> Vec<HeaderPart> {
    let (stale_leaders, working_leaders): (Vec<_>, Vec<_>) = input
        .cluster
        .leaders()
        .into_iter()
        .partition(|leader| input.view.shown().conclusions && is_stale(leader, input.cluster));

    if working_leaders.is_empty() {
        let warning = match UnobservedLeader::find(input.cluster) {
            // The question mark is the one on the card of an unreachable server.
            Some(UnobservedLeader::Reported { leader, term, .. }) => {
                format!(" {}? leads term {term} ", input.story.names().of(leader))
            }
            Some(UnobservedLeader::Unknown) => " leader unknown ".to_owned(),
            None if stale_leaders.is_empty() => " no leader ".to_owned(),
            None => " no working leader ".to_owned(),
        };
        let style = with_screen_background(theme.warn, theme);
        return vec![HeaderPart::new_optional(RANK_TROUBLE, style, [warning])];
    }

    let mut parts = Vec::new();
    for leader in working_leaders {
        let symbol = glyph::LEADER;
        let term = leader.term;
        let name = input.story.names().of(leader.id).to_string();
        let short_name = fit(&name, label::ORDINARY_NAME_WIDTH);
        let frozen = if leader.condition == Condition::Frozen {
            " frozen"
        } else {
            ""
        };

        let forms = [
            format!(" {symbol} {name} leads term {term}{frozen} "),
            format!(" {symbol} {short_name} t{term}{frozen} "),
        ];
        parts.push(HeaderPart::new_required(
            RANK_LEADER,
            theme.term_block(term),
            forms,
        ));
    }
    parts
}

/// Returns a part such as `(S1 is a stale leader)` for each stale leader.
fn build_stale_leader_parts(input: &FrameInput<'_>, theme: &Theme) -> Vec<HeaderPart> {
    let style = with_screen_background(theme.hidden_fact_style(), theme);

    let mut parts = Vec::new();
    let is_shown_as_stale =
        |leader: &&NodeView| input.view.shown().conclusions && is_stale(leader, input.cluster);
    for leader in input.cluster.leaders().into_iter().filter(is_shown_as_stale) {
        let name = input.story.names().of(leader.id).to_string();
        let short_name = fit(&name, label::ORDINARY_NAME_WIDTH);
        let forms = [
            format!(" ({name} is a stale leader) "),
            format!(" ({short_name}: stale) "),
        ];
        parts.push(HeaderPart::new_optional(RANK_REMARK, style, forms));
    }
    parts
}

/// Gives `style` the background of the screen. On the header's background, amber is too pale.
fn with_screen_background(style: Style, theme: &Theme) -> Style {
    Style {
        bg: theme.base.bg,
        ..style
    }
}
