//! The header: time, speed, leaders, settings, and whether all safety properties hold.

use raft_consensus::__private::{AnyRule, is_plain_figure_2};
use raft_simulator::__private::ServerNames;
use raft_simulator::playground::{Condition, NodeView};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::label;
use super::text::{Pen, fit, width};
use crate::cluster::speed::Speed;
use crate::describe::faults::FaultLabel;
use crate::describe::groups::CutLink;
use crate::describe::server::is_stale;
use crate::draw::theme::{Theme, glyph};
use crate::input::key::KeyCode;
use crate::state::frame::FrameInput;
use crate::state::view::{Pace, PaneInput};

/// A text with its style.
type StyledText = (String, Style);

/// The rank from which a part gets only the room that is left.
const SPARE: u8 = 7;

/// A part of the header.
struct HeaderPart {
    /// Its forms, longest first. An empty one leaves it out.
    forms: Vec<String>,
    /// The form that is shown, by index.
    shown: usize,
    style: Style,
    /// Parts with a lower rank get room first.
    rank: u8,
}

impl HeaderPart {
    fn new(rank: u8, style: Style, forms: impl IntoIterator<Item = String>) -> Self {
        let forms = forms.into_iter().collect();
        Self {
            forms,
            shown: 0,
            style,
            rank,
        }
    }

    /// Returns a part that is left out if none of its forms fits.
    fn optional(rank: u8, style: Style, forms: impl IntoIterator<Item = String>) -> Self {
        Self::new(rank, style, forms.into_iter().chain([String::new()]))
    }

    fn columns(&self) -> u16 {
        Some(width(&self.forms[self.shown]))
            .filter(|columns| *columns > 0)
            .map_or(0, |columns| columns + 2)
    }
}

/// Draws the header. It names a stale leader only if the screen has no cards, which would say that.
pub fn draw(
    frame: &FrameInput<'_>,
    faults: &[FaultLabel],
    has_cards: bool,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let input = &frame.pane_input;
    buffer.set_style(area, theme.bar);
    let (safe, safe_style) = safe(input, frame.has_failed, theme);
    let mut parts = time(input, theme);
    parts.extend(leaders(input, theme));
    if !has_cards {
        parts.extend(stale_leaders(input, theme));
    }
    parts.extend(of_faults(faults, input.story.names(), theme));
    parts.extend(settings(input, theme));
    parts.extend(pressed_key(input, theme));
    let room = area.width.saturating_sub(width(&safe));
    draw_parts(parts, Rect { width: room, ..area }, buffer);
    Pen::new(buffer, area, 0)
        .align_right(width(&safe) + 1)
        .write(&safe, safe_style);
}

/// Draws what an audience can't see in the picture: the faults, and what differs from the paper. The title of
/// the lecture gets the rest of the row.
pub(super) fn draw_on_slide(
    frame: &FrameInput<'_>,
    lecture: Option<&str>,
    has_cluster: bool,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let input = &frame.pane_input;
    let forms =
        lecture.map(|title| [area.width.saturating_sub(2), 40, 20].map(|most| fit(title, most).into_owned()));
    let mut parts = vec![HeaderPart::optional(
        SPARE,
        theme.faint,
        forms.into_iter().flatten(),
    )];
    if has_cluster {
        // The second part is a hint for the lecturer.
        parts.extend(
            of_faults(&frame.faults(), input.story.names(), theme)
                .into_iter()
                .take(1),
        );
        parts.extend(settings(input, theme));
    }
    draw_parts(parts, area, buffer);
}

/// Draws as much of the parts as fits. Each has a gap after it.
fn draw_parts(mut parts: Vec<HeaderPart>, mut area: Rect, buffer: &mut Buffer) {
    shorten(&mut parts, area.width);
    area.width = area.width.saturating_sub(2);

    let mut pen = Pen::new(buffer, area, 0);
    for part in parts.iter().filter(|part| part.columns() > 0) {
        pen.write(&part.forms[part.shown], part.style).skip(2);
    }
}

pub(super) const UNSAVED: &str = " ! NOT SAVED ";

/// Draws the sign that saving fails, at the right end of the header.
pub(super) fn draw_unsaved(theme: &Theme, area: Rect, buffer: &mut Buffer) {
    Pen::new(buffer, area, 0)
        .align_right(width(UNSAVED))
        .write(UNSAVED, theme.alarm);
}

/// Chooses the forms. First each part gets its shortest text, and then the longest one, by rank.
fn shorten(parts: &mut [HeaderPart], room: u16) {
    let mut order: Vec<usize> = (0..parts.len()).collect();
    let ranks: Vec<u8> = parts.iter().map(|part| part.rank).collect();
    order.sort_by_key(|place| ranks[*place]);
    for part in parts.iter_mut() {
        part.shown = part.forms.len() - 1;
    }
    for only_empty in [true, false] {
        for &place in order.iter().filter(|place| !only_empty || ranks[**place] < SPARE) {
            while parts[place].shown > 0 && (!only_empty || parts[place].columns() == 0) {
                parts[place].shown -= 1;
                if parts.iter().map(HeaderPart::columns).sum::<u16>() > room {
                    parts[place].shown += 1;
                    break;
                }
            }
        }
    }
}

fn safe(input: &PaneInput<'_>, has_failed: bool, theme: &Theme) -> StyledText {
    match input.violation() {
        None if has_failed => (format!("{} test failed", glyph::DOWN), theme.bad),
        None if !input.snapshot.broken.is_empty() => (
            match input.snapshot.broken.len() {
                1 => format!("{} 1 violation", glyph::DOWN),
                count => format!("{} {count} violations", glyph::DOWN),
            },
            theme.bad,
        ),
        None if input.snapshot.nodes.iter().any(|node| node.unknown.log) && !input.snapshot.is_observed => {
            ("partly checked".to_owned(), theme.faint)
        }
        None => (format!("safe {}", glyph::CHECK), theme.good),
        Some(_) => (format!("{} VIOLATION", glyph::DOWN), theme.alarm),
    }
}

/// Returns the pace, the time, the branch and the speed.
fn time(input: &PaneInput<'_>, theme: &Theme) -> Vec<HeaderPart> {
    let is_past = input.journey.past.is_some();
    let pace = match input.view.pace {
        _ if input.snapshot.settings.manual => (" MANUAL ".to_owned(), theme.chosen),
        pace if is_past && (pace == Pace::Paused || input.view.is_held()) => {
            (" PAST ".to_owned(), theme.chosen)
        }
        Pace::Paused => (" PAUSED ".to_owned(), theme.chosen),
        Pace::Running if input.view.is_held() => (" PAUSED ".to_owned(), theme.chosen),
        Pace::Running if is_past => (" REPLAY ".to_owned(), theme.good),
        Pace::Running if input.snapshot.is_observed => (" LIVE ".to_owned(), theme.good),
        Pace::Running => (" RUNNING ".to_owned(), theme.good),
        Pace::ToNextLine => (" TO NEXT ".to_owned(), theme.good),
    };
    let now = format!("{} s", input.snapshot.now);
    let of = input.journey.past.map(|past| format!("{now} of {}", past.end));
    let branch = (!input.journey.branches.is_empty()).then(|| input.journey.branch.to_string());
    vec![
        HeaderPart::new(0, pace.1, [pace.0]),
        HeaderPart::new(5, theme.strong, of.into_iter().chain([now])),
        HeaderPart::optional(0, theme.accent, branch),
        HeaderPart::optional(7, Style::new(), speed(input)),
    ]
}

/// Returns the speed if the user has chosen one, or if a newcomer could think that nothing moves.
fn speed(input: &PaneInput<'_>) -> Option<String> {
    match input.view.speed {
        Speed::Auto => input.view.welcomes.then(|| "slow motion".to_owned()),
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

/// Names the faults of links, disks and clocks, and the command that ends them.
fn of_faults(faults: &[FaultLabel], names: &ServerNames, theme: &Theme) -> Vec<HeaderPart> {
    let Some(first) = faults.first() else {
        return Vec::new();
    };
    let words: Vec<String> = faults.iter().map(|fault| fault.with_site(names)).collect();
    let some = (1..words.len())
        .rev()
        .map(|count| format!(" {} +{} ", words[..count].join(", "), words.len() - count));
    let shortest = match faults.len() {
        1 => format!(" {} ", first.words[0]),
        count => format!(" {count} faults "),
    };

    let forms = [format!(" {} ", words.join(", "))]
        .into_iter()
        .chain(some)
        .chain([shortest]);
    let remedy = [":heal all ends faults", ":heal all"].map(str::to_owned);
    vec![
        HeaderPart::optional(2, theme.alarm, forms),
        HeaderPart::optional(6, theme.accent, remedy),
    ]
}

/// Shows the audience the key that the lecturer has pressed, unless it is one of a clicker.
fn pressed_key(input: &PaneInput<'_>, theme: &Theme) -> Option<HeaderPart> {
    use KeyCode::{Down, Left, PageDown, PageUp, Right, Up};
    let key = input.view.last_key.as_ref().filter(|_| input.view.presents)?;
    let is_clicker = [PageDown, PageUp, Left, Right, Up, Down]
        .iter()
        .any(|own| own.to_string() == *key);
    (!is_clicker).then(|| HeaderPart::optional(6, theme.chosen, [format!(" {} ", theme.spelled(key))]))
}

/// Returns what differs from the paper's Raft on a whole network, and the seed.
fn settings(input: &PaneInput<'_>, theme: &Theme) -> Vec<HeaderPart> {
    let cluster = input.snapshot;
    // The settings of real servers are unknown.
    if cluster.is_observed {
        return Vec::new();
    }
    let broken: Vec<&str> = AnyRule::broken_in(cluster.settings.rules)
        .map(AnyRule::word)
        .collect();
    let broken = match broken[..] {
        [] => vec![],
        [one] => vec![format!("rule broken: {one}"), "rule broken".to_owned()],
        [..] => vec![
            format!("rules broken: {}", broken.join(", ")),
            format!("{} rules broken", broken.len()),
        ],
    };
    let names = input.story.names();
    let link = |cut: &CutLink| {
        format!(
            "{}{}{}",
            names.of(cut.from),
            if cut.is_both_ways { '–' } else { '→' },
            names.of(cut.to)
        )
    };
    let cuts: Vec<String> = input.cut_links().iter().map(link).collect();
    let cuts = (!cuts.is_empty()).then(|| {
        [
            format!("cut: {}", cuts.join(" ")),
            format!("cut links: {}", cuts.len()),
        ]
    });
    let on = cluster.settings.protections;
    // Leases normally come with CheckQuorum, so the short form can leave that out.
    let extensions = [on.check_quorum, on.check_quorum && !on.lease].map(|names_quorum| {
        let all = [
            ("PreVote", on.pre_vote),
            ("CheckQuorum", names_quorum),
            ("leases", on.lease),
        ];
        let names: Vec<&str> = all
            .into_iter()
            .filter_map(|(name, is_on)| is_on.then_some(name))
            .collect();
        names.join(" + ")
    });
    let plain =
        is_plain_figure_2(cluster.settings.rules).then(|| ["plain Figure 2", "Figure 2"].map(str::to_owned));

    // The seed repeats a new cluster. A user who wants to write it down pauses.
    let is_wanted = input.view.pace == Pace::Paused && input.view.title.is_none() && !input.view.presents;
    let seed = is_wanted.then(|| format!("seed {}", cluster.seed));
    vec![
        HeaderPart::optional(6, on_ground(theme.wall, theme), cuts.into_iter().flatten()),
        HeaderPart::optional(4, theme.bad, broken),
        HeaderPart::optional(4, Style::new(), plain.into_iter().flatten()),
        HeaderPart::optional(5, Style::new(), extensions),
        HeaderPart::optional(9, Style::new(), seed),
    ]
}

fn leaders(input: &PaneInput<'_>, theme: &Theme) -> Vec<HeaderPart> {
    let (stale, leaders): (Vec<_>, Vec<_>) = input
        .snapshot
        .leaders()
        .into_iter()
        .partition(|leader| is_stale(leader, input.snapshot));
    if leaders.is_empty() {
        let text = if stale.is_empty() {
            " no leader "
        } else {
            " no working leader "
        };
        return vec![HeaderPart::optional(
            2,
            on_ground(theme.warn, theme),
            [text.to_owned()],
        )];
    }

    let part = |leader: &NodeView| {
        let term = leader.term;
        let name = input.story.names().of(leader.id).to_string();
        let brief = fit(&name, label::ORDINARY_NAME);
        let frozen = if leader.condition == Condition::Frozen {
            " frozen"
        } else {
            ""
        };
        let sign = glyph::LEADER;
        let forms = [
            format!(" {sign} {name} leads term {term}{frozen} "),
            format!(" {sign} {brief} t{term}{frozen} "),
        ];
        HeaderPart::new(3, theme.term_block(term), forms)
    };
    leaders.into_iter().map(part).collect()
}

fn stale_leaders(input: &PaneInput<'_>, theme: &Theme) -> Vec<HeaderPart> {
    let mut leaders = input.snapshot.leaders();
    leaders.retain(|leader| is_stale(leader, input.snapshot));

    let part = |leader: &NodeView| {
        let name = input.story.names().of(leader.id).to_string();
        let brief = fit(&name, label::ORDINARY_NAME);
        let forms = [
            format!(" ({name} is a stale leader) "),
            format!(" ({brief}: stale) "),
        ];
        HeaderPart::optional(6, on_ground(theme.verdict(), theme), forms)
    };
    leaders.into_iter().map(part).collect()
}

/// The colours of the text need the ground of the screen: on that of the header, amber is too pale.
fn on_ground(style: Style, theme: &Theme) -> Style {
    Style {
        bg: theme.base.bg,
        ..style
    }
}
