//! The screen of the course: a picture, the text of the step below it, and the keys.

mod drill;
mod picture;

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::{Modifier, Style};

use super::layout::{take_bottom, take_top};
use super::text::{Pen, width, wrap};
use super::{Hit, palette, pane};
use crate::draw::theme::{Theme, glyph};
use crate::state::course::{Button, LevelProgressPanel, List, Panel, Paragraph, ParagraphKind};
use crate::state::view::{Host, PaneInput};

/// Maximum width. Longer lines are hard to read.
const WIDTH: u16 = 100;
/// Maximum height.
const HEIGHT: u16 = 32;
/// Height of the text with its frame. It is constant, so that the picture stays still.
const TEXT_ROWS: u16 = 9;

/// The areas of the screen.
struct CourseAreas {
    header: Rect,
    picture: Rect,
    text: Rect,
    keys: Rect,
}

/// A line of the text.
struct CourseLine {
    kind: ParagraphKind,
    text: String,
    /// The number of the choice that the line belongs to.
    choice: Option<usize>,
}

/// A key in the rows at the bottom.
struct PlacedButton {
    button: Button,
    area: Rect,
}

impl CourseAreas {
    fn of(input: &PaneInput<'_>, panel: &Panel, screen: Rect) -> Self {
        let mut rest = pane::centered(screen, WIDTH, HEIGHT, 0);
        let header = take_top(&mut rest, 1);
        let rows = placed(input, panel, Rect { y: 0, ..rest })
            .last()
            .map_or(0, |key| key.area.bottom());
        let keys = take_bottom(&mut rest, rows);
        let needed = u16::try_from(lines(panel, rest.width).len() + 2).unwrap_or(u16::MAX);
        let usual = TEXT_ROWS.min(rest.height / 2);
        let text = take_bottom(&mut rest, needed.max(usual));
        Self {
            header,
            picture: rest,
            text,
            keys,
        }
    }
}

pub(super) fn draw(input: &PaneInput<'_>, panel: &Panel, theme: &Theme, screen: Rect, buffer: &mut Buffer) {
    let areas = CourseAreas::of(input, panel, screen);
    draw_header(panel, theme, areas.header, buffer);
    if let Some(list) = &panel.list {
        draw_list(list, theme, areas.picture.union(areas.text), buffer);
    } else if let Some(drill) = &panel.drill {
        drill::draw(
            drill,
            &panel.paragraphs,
            theme,
            areas.picture.union(areas.text),
            buffer,
        );
    } else {
        picture::draw(input, &panel.knows, theme, areas.picture, buffer);
        draw_text(panel, theme, areas.text, buffer);
    }
    if let Some(id) = input
        .view
        .selected(input.snapshot)
        .filter(|_| !panel.tools.is_empty() && panel.list.is_none())
    {
        Pen::new(buffer, areas.keys, 0)
            .skip(1)
            .write(&format!("{id}:"), theme.strong);
    }
    for PlacedButton { button, area } in placed(input, panel, areas.keys) {
        let (label, is_wanted) = (button.label.to_lowercase(), panel.wanted == Some(button.key));
        Pen::new(buffer, area, 0)
            .write(button.key, if is_wanted { theme.chosen } else { theme.accent })
            .write(
                &format!(" {label}"),
                if is_wanted { theme.chosen } else { theme.base },
            );
    }
}

fn draw_header(panel: &Panel, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    buffer.set_style(area, theme.bar);
    let plain = Style::new();
    let mut pen = Pen::new(buffer, area, 0);
    pen.skip(1);
    if panel.list.is_some() && panel.quiz.is_none() {
        pen.write("Learn Raft", theme.strong);
        return;
    }
    if let Some(drill) = &panel.drill {
        pen.write(&panel.title, theme.strong).skip(2);
        for result in &drill.results {
            match result {
                Some(true) => pen.skip(1).put(glyph::CHECK, theme.good),
                Some(false) => pen.skip(1).put(glyph::DOWN, theme.bad),
                None => pen.skip(1).put(glyph::DOT, plain),
            };
        }
        return;
    }
    if panel.quiz.is_some() {
        pen.write(&format!("{}/{}  ", panel.chapter.0, panel.chapter.1), plain);
    }
    pen.write(&panel.title, theme.strong);
    if panel.lacks_rule && panel.level.is_none() {
        pen.skip(2).write(" rule off ", theme.alarm);
    }

    // A number would look like the one in a link, which has another meaning.
    let place = match (&panel.level, panel.part) {
        (Some(score), _) => format!("moves: {} · fewest possible: {}", score.moves, score.best),
        (None, Some((part, parts))) => "■ ".repeat(part) + &"· ".repeat(parts - part),
        (None, None) => format!("step {} of {}", panel.step.0, panel.step.1),
    };
    pen.skip(1).align_right(width(&place) + 1).write(&place, plain);
}

fn lines(panel: &Panel, columns: u16) -> Vec<CourseLine> {
    let room = columns.saturating_sub(4);
    let mut lines = Vec::new();
    let mut add = |kind, text: &str, choice: Option<usize>| {
        lines.extend(
            wrap(text, room)
                .into_iter()
                .map(|text| CourseLine { kind, text, choice }),
        );
    };
    if let Some(score) = &panel.level {
        for (text, is_reached) in &score.parts {
            if *is_reached {
                add(ParagraphKind::Right, &format!("[{}] {text}", glyph::CHECK), None);
            } else {
                add(ParagraphKind::Task, &format!("[ ] {text}"), None);
            }
        }
        if panel.lacks_rule {
            add(
                ParagraphKind::Harm,
                &format!("Missing rule: {}.", score.rule),
                None,
            );
        } else {
            add(ParagraphKind::Right, &format!("Rule on: {}.", score.rule), None);
        }
    }

    let is_text = |paragraph: &Paragraph| paragraph.kind == ParagraphKind::Text;
    let question = panel.paragraphs.iter().rposition(is_text).unwrap_or(0);
    for (place, paragraph) in panel.paragraphs.iter().enumerate() {
        let sign = match paragraph.kind {
            ParagraphKind::Right => format!("{} ", glyph::CHECK),
            ParagraphKind::Wrong => format!("{} ", glyph::DOWN),
            ParagraphKind::Task => format!("{} ", glyph::HERE),
            ParagraphKind::Text | ParagraphKind::Hint | ParagraphKind::Harm => String::new(),
        };
        add(paragraph.kind, &(sign + &paragraph.text), None);
        for (choice, number) in panel.choices.iter().zip(1..).filter(|_| place == question) {
            add(ParagraphKind::Task, &format!("{number}) {choice}"), Some(number));
        }
    }
    lines
}

fn draw_text(panel: &Panel, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let keys = match &panel.next {
        Some(next) => format!("{}: {}", next.key, next.label),
        None if panel.choices.is_empty() => match panel.wanted {
            Some(key) => format!("Press {key}"),
            None => "Press a server's number to select it (▸), then an action key".to_owned(),
        },
        None if panel.choices.len() == 2 => "Predict: press 1 or 2".to_owned(),
        None => format!("Predict: press 1 to {}", panel.choices.len()),
    };
    let inner = match &panel.level {
        Some(LevelProgressPanel { won: Some(won), .. }) => {
            let inner = pane::draw_box(won, "", theme, area, buffer);
            let title = Rect::new(area.x + 1, area.y, width(won) + 2, 1);
            buffer.set_style(
                title.intersection(area),
                theme.good.add_modifier(Modifier::REVERSED),
            );
            inner
        }
        Some(_) => pane::draw_box(&format!("Goal: {}", panel.heading), "", theme, area, buffer),
        None => pane::draw_box(&panel.heading, "", theme, area, buffer),
    };
    let (keys, foot) = (format!(" {keys} "), area.height.saturating_sub(1));
    Pen::new(buffer, area, foot)
        .align_right(width(&keys) + 2)
        .write(&keys, theme.accent)
        .write("─", theme.accent);
    let mut is_word = false;
    for (row, line) in (0..inner.height).zip(lines(panel, area.width)) {
        let style = match line.kind {
            ParagraphKind::Text => theme.base,
            ParagraphKind::Task => theme.strong,
            ParagraphKind::Hint => theme.faint,
            ParagraphKind::Right => theme.good,
            ParagraphKind::Wrong => theme.warn,
            ParagraphKind::Harm => theme.bad,
        };
        let mut pen = Pen::new(buffer, inner, row);
        for (place, run) in line.text.split('*').enumerate() {
            is_word ^= place > 0;
            pen.write(run, if is_word { theme.accent } else { style });
        }
    }
}

/// Returns the visible lines of a list, each with its row by index.
fn list_lines(list: &List, inner: Rect) -> Vec<(usize, &str, String)> {
    let indent = list.rows.iter().map(|(name, _)| width(name)).max().unwrap_or(0) + 2;
    let mut lines = Vec::new();
    for (place, (name, text)) in list.rows.iter().enumerate() {
        let names_then_blanks = std::iter::once(name.as_str()).chain(std::iter::repeat(""));
        let wrapped = wrap(text, inner.width.saturating_sub(indent)).into_iter();
        lines.extend(names_then_blanks.zip(wrapped).map(|(name, text)| {
            (
                place,
                name,
                format!("{:1$}{text}", "", usize::from(indent - width(name))),
            )
        }));
    }
    let end = lines
        .iter()
        .rposition(|(place, ..)| *place == list.chosen)
        .unwrap_or(0);
    lines[pane::window(lines.len(), end, inner.height)].to_vec()
}

fn draw_list(list: &List, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let keys = match (&list.name, list.link) {
        (Some(name), _) => format!("{} · Enter, or: raft-play learn {name}", list.legend),
        (None, Some(link)) => link.to_owned(),
        (None, None) => "↑ ↓ scroll · Esc closes".to_owned(),
    };
    // The legend of the rules says what their second column is, so it must be read first.
    let title = match list.link {
        Some(_) => format!("{} · {}", list.title, list.legend),
        None => list.title.clone(),
    };

    let inner = pane::draw_box(&title, &keys, theme, area, buffer);
    for (row, (place, name, text)) in (0..inner.height).zip(list_lines(list, inner)) {
        Pen::new(buffer, inner, row)
            .write(name, theme.strong)
            .write(&text, theme.base);
        if place == list.chosen {
            palette::highlight(inner, row, theme, buffer);
        }
    }
}

/// Places the tools in the first row and the other keys below. Rows that are too long continue in the
/// next one.
fn placed(input: &PaneInput<'_>, panel: &Panel, area: Rect) -> Vec<PlacedButton> {
    let quit = (input.view.host == Host::Terminal).then(|| Button::new("q", "Quit"));
    // A drill has no box of text, whose edge would name these keys.
    let onward = panel
        .drill
        .as_ref()
        .filter(|_| panel.list.is_none())
        .map(|drill| {
            let digits = if drill.choices.len() == 2 { "1 2" } else { "1 2 3" };
            panel
                .next
                .clone()
                .unwrap_or_else(|| Button::new(digits, "Answer"))
        });
    let others = onward
        .into_iter()
        .chain(panel.buttons.clone())
        .chain(quit)
        .collect();
    let tools = if panel.list.is_some() {
        Vec::new()
    } else {
        panel.tools.clone()
    };
    let (mut placed, mut y) = (Vec::new(), area.y);
    for (buttons, indent) in [(tools, width(" S1: ")), (others, 1)] {
        if buttons.is_empty() && panel.drill.is_some() {
            continue;
        }
        let mut x = area.x + indent;
        for button in buttons {
            let columns = width(button.key) + 1 + width(&button.label);
            if x + columns > area.right() {
                (x, y) = (area.x + indent, y + 1);
            }
            placed.push(PlacedButton {
                button,
                area: Rect::new(x, y, columns, 1),
            });
            x += columns + 2;
        }
        y += 1;
    }
    placed
}

/// Returns the key that a click at this position presses.
pub(super) fn key_at(input: &PaneInput<'_>, panel: &Panel, screen: Rect, place: Position) -> Option<String> {
    let areas = CourseAreas::of(input, panel, screen);
    let is_asked = panel.list.is_none() && !areas.keys.contains(place);
    if let Some(drill) = panel.drill.as_ref().filter(|_| is_asked) {
        return drill::choice_at(drill, areas.picture.union(areas.text), place)
            .map(|number| number.to_string());
    }
    if areas.text.contains(place) && panel.list.is_none() {
        let row = usize::from(place.y - areas.text.y).checked_sub(1)?;
        return match lines(panel, areas.text.width)
            .get(row)
            .and_then(|line| line.choice)
        {
            Some(number) => Some(number.to_string()),
            None => (place.y + 1 == areas.text.bottom()).then(|| "Enter".to_owned()),
        };
    }
    let mut keys = placed(input, panel, areas.keys).into_iter();
    keys.find(|key| key.area.contains(place))
        .map(|key| key.button.key.to_owned())
}

pub(super) fn hit(input: &PaneInput<'_>, panel: &Panel, screen: Rect, place: Position) -> Hit {
    let picture = CourseAreas::of(input, panel, screen).picture;
    let server = picture::server_at(input, &panel.knows, picture, place);
    server
        .filter(|_| panel.list.is_none() && panel.drill.is_none())
        .map_or(Hit::Nothing, Hit::Node)
}
