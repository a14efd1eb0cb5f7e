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
use crate::state::course::{Button, LevelProgressPanel, List, Panel, ParagraphKind};
use crate::state::frame::FrameInput;
use crate::state::view::Host;

/// Longer lines are hard to read.
const MAX_WIDTH: u16 = 100;
const MAX_HEIGHT: u16 = 32;
/// Usual height of the text box with its frame. It is constant, so that the picture stays still.
const TEXT_BOX_ROWS: u16 = 9;

/// The areas of the screen, from top to bottom.
struct CourseAreas {
    header: Rect,
    picture: Rect,
    text: Rect,
    keys: Rect,
}

/// A wrapped line of the text box.
struct CourseLine {
    kind: ParagraphKind,
    text: String,
    /// The number of the choice that the line belongs to, from 1.
    choice: Option<usize>,
}

/// A wrapped line of the glossary, the map or the rules.
#[derive(Clone)]
struct ListLine<'a> {
    /// The index of its item in `List::rows`.
    item_index: usize,
    /// The name of the item. Empty after the item's first line.
    name: &'a str,
    /// A line of the description, with the spaces that align it after `name`.
    description: String,
}

/// A button in the rows at the bottom.
struct PlacedButton {
    button: Button,
    area: Rect,
}

impl CourseAreas {
    fn new(input: &FrameInput<'_>, panel: &Panel, screen: Rect) -> Self {
        let mut rest = pane::center_horizontally(screen, MAX_WIDTH, MAX_HEIGHT, 0);
        let header = take_top(&mut rest, 1);

        // Lay out the buttons from row 0 to measure their height.
        let buttons = lay_out_buttons(input, panel, Rect { y: 0, ..rest });
        let button_rows = buttons.last().map_or(0, |button| button.area.bottom());
        let keys = take_bottom(&mut rest, button_rows);

        let line_count = wrap_step_text(panel, rest.width).len();
        let needed_rows = u16::try_from(line_count + 2).unwrap_or(u16::MAX);
        let usual_rows = TEXT_BOX_ROWS.min(rest.height / 2);
        let text = take_bottom(&mut rest, needed_rows.max(usual_rows));

        Self {
            header,
            picture: rest,
            text,
            keys,
        }
    }

    /// Returns the area of a list or a drill, which replaces both the picture and the text.
    fn body(&self) -> Rect {
        self.picture.union(self.text)
    }
}

pub(super) fn draw(input: &FrameInput<'_>, panel: &Panel, theme: &Theme, screen: Rect, buffer: &mut Buffer) {
    let areas = CourseAreas::new(input, panel, screen);
    draw_header(panel, theme, areas.header, buffer);

    if let Some(list) = &panel.list {
        draw_list(list, theme, areas.body(), buffer);
    } else if let Some(drill) = &panel.drill {
        drill::draw(drill, &panel.paragraphs, theme, areas.body(), buffer);
    } else {
        picture::draw(input, &panel.knows, theme, areas.picture, buffer);
        draw_text_box(panel, theme, areas.text, buffer);
    }

    draw_buttons(input, panel, theme, areas.keys, buffer);
}

fn draw_buttons(input: &FrameInput<'_>, panel: &Panel, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    // The row of tools begins with the server that they act on.
    let shows_tools = !panel.tools.is_empty() && panel.list.is_none();
    if shows_tools && let Some(server) = input.view.selected(input.cluster) {
        Pen::new(buffer, area, 0)
            .skip(1)
            .write(&format!("{server}:"), theme.strong);
    }

    for PlacedButton { button, area } in lay_out_buttons(input, panel, area) {
        let is_requested = panel.wanted == Some(button.key);
        let key_style = if is_requested { theme.chosen } else { theme.accent };
        let label_style = if is_requested { theme.chosen } else { theme.base };
        Pen::new(buffer, area, 0)
            .write(button.key, key_style)
            .write(&format!(" {}", button.label.to_lowercase()), label_style);
    }
}

/// Draws the title and the learner's progress.
fn draw_header(panel: &Panel, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    buffer.set_style(area, theme.bar);
    let plain = Style::new();
    let mut pen = Pen::new(buffer, area, 0);
    pen.skip(1);

    if panel.list.is_some() && panel.quiz.is_none() {
        pen.write("Learn Raft", theme.strong);
        return;
    }

    // A drill shows a mark for each question: right, wrong, or not answered yet.
    if let Some(drill) = &panel.drill {
        pen.write(&panel.title, theme.strong).skip(2);
        for is_right in &drill.results {
            match is_right {
                Some(true) => pen.skip(1).put(glyph::CHECK, theme.good),
                Some(false) => pen.skip(1).put(glyph::DOWN, theme.bad),
                None => pen.skip(1).put(glyph::DOT, plain),
            };
        }
        return;
    }

    if panel.quiz.is_some() {
        let (chapter, chapter_count) = panel.chapter;
        pen.write(&format!("{chapter}/{chapter_count}  "), plain);
    }
    pen.write(&panel.title, theme.strong);
    if panel.lacks_rule && panel.level.is_none() {
        pen.skip(2).write(" rule off ", theme.alarm);
    }

    let progress = format_progress(panel);
    pen.skip(1)
        .align_right(width(&progress) + 1)
        .write(&progress, plain);
}

/// Returns e.g. `moves: 4 · fewest possible: 3`, `■ ■ · ` or `step 2 of 5`.
fn format_progress(panel: &Panel) -> String {
    if let Some(level) = &panel.level {
        return format!("moves: {} · fewest possible: {}", level.moves, level.best);
    }

    // Parts are squares, because a number would look like the one in a link, which means
    // something else.
    if let Some((part, part_count)) = panel.part {
        return "■ ".repeat(part) + &"· ".repeat(part_count - part);
    }

    let (step, step_count) = panel.step;
    format!("step {step} of {step_count}")
}

/// Wraps the goals of a level, the paragraphs and the choices for a box of this width.
fn wrap_step_text(panel: &Panel, box_width: u16) -> Vec<CourseLine> {
    let text_width = box_width.saturating_sub(4);
    let mut lines = Vec::new();
    let mut add_paragraph = |kind, paragraph: &str, choice: Option<usize>| {
        for text in wrap(paragraph, text_width) {
            lines.push(CourseLine { kind, text, choice });
        }
    };

    if let Some(level) = &panel.level {
        for (goal, is_reached) in &level.parts {
            if *is_reached {
                add_paragraph(ParagraphKind::Right, &format!("[{}] {goal}", glyph::CHECK), None);
            } else {
                add_paragraph(ParagraphKind::Task, &format!("[ ] {goal}"), None);
            }
        }
        if panel.lacks_rule {
            add_paragraph(
                ParagraphKind::Harm,
                &format!("Missing rule: {}.", level.rule),
                None,
            );
        } else {
            add_paragraph(ParagraphKind::Right, &format!("Rule on: {}.", level.rule), None);
        }
    }

    // The choices follow the question, which is the last paragraph of plain text.
    let question_index = panel
        .paragraphs
        .iter()
        .rposition(|paragraph| paragraph.kind == ParagraphKind::Text)
        .unwrap_or(0);
    for (index, paragraph) in panel.paragraphs.iter().enumerate() {
        let prefix = match paragraph.kind {
            ParagraphKind::Right => format!("{} ", glyph::CHECK),
            ParagraphKind::Wrong => format!("{} ", glyph::DOWN),
            ParagraphKind::Task => format!("{} ", glyph::HERE),
            ParagraphKind::Text | ParagraphKind::Hint | ParagraphKind::Harm => String::new(),
        };
        add_paragraph(paragraph.kind, &(prefix + &paragraph.text), None);

        if index == question_index {
            for (number, choice) in (1..).zip(&panel.choices) {
                add_paragraph(ParagraphKind::Task, &format!("{number}) {choice}"), Some(number));
            }
        }
    }
    lines
}

/// Draws the text of the step in a box, whose lower edge says which key to press.
fn draw_text_box(panel: &Panel, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let inner = draw_text_box_frame(panel, theme, area, buffer);

    let hint = format!(" {} ", format_next_key_hint(panel));
    Pen::new(buffer, area, area.height.saturating_sub(1))
        .align_right(width(&hint) + 2)
        .write(&hint, theme.accent)
        .write("─", theme.accent);

    // New words are marked like `*term*`. The marked text can continue on the next line.
    let mut is_new_word = false;
    for (row, line) in (0..inner.height).zip(wrap_step_text(panel, area.width)) {
        let style = match line.kind {
            ParagraphKind::Text => theme.base,
            ParagraphKind::Task => theme.strong,
            ParagraphKind::Hint => theme.faint,
            ParagraphKind::Right => theme.good,
            ParagraphKind::Wrong => theme.warn,
            ParagraphKind::Harm => theme.bad,
        };

        let mut pen = Pen::new(buffer, inner, row);
        for (index, segment) in line.text.split('*').enumerate() {
            if index > 0 {
                is_new_word = !is_new_word;
            }
            pen.write(segment, if is_new_word { theme.accent } else { style });
        }
    }
}

/// Draws the empty text box with its title, which is highlighted once the level is won. Returns the
/// area inside.
fn draw_text_box_frame(panel: &Panel, theme: &Theme, area: Rect, buffer: &mut Buffer) -> Rect {
    match &panel.level {
        Some(LevelProgressPanel {
            won: Some(win_title), ..
        }) => {
            let inner = pane::draw_box(win_title, "", theme, area, buffer);
            let title_area = Rect::new(area.x + 1, area.y, width(win_title) + 2, 1);
            let highlight = theme.good.add_modifier(Modifier::REVERSED);
            buffer.set_style(title_area.intersection(area), highlight);
            inner
        }
        Some(_) => pane::draw_box(&format!("Goal: {}", panel.heading), "", theme, area, buffer),
        None => pane::draw_box(&panel.heading, "", theme, area, buffer),
    }
}

/// Returns e.g. `Press c` or `Predict: press 1 or 2`.
fn format_next_key_hint(panel: &Panel) -> String {
    if let Some(next) = &panel.next {
        return format!("{}: {}", next.key, next.label);
    }

    match (panel.choices.len(), panel.wanted) {
        (0, Some(key)) => format!("Press {key}"),
        (0, None) => "Press a server's number to select it (▸), then an action key".to_owned(),
        (2, _) => "Predict: press 1 or 2".to_owned(),
        (choice_count, _) => format!("Predict: press 1 to {choice_count}"),
    }
}

/// Wraps a list, and returns the lines that are visible in `area`. The list scrolls to the last
/// line of the selected item.
fn visible_list_lines(list: &List, area: Rect) -> Vec<ListLine<'_>> {
    let name_column_width = list.rows.iter().map(|(name, _)| width(name)).max().unwrap_or(0) + 2;
    let description_width = area.width.saturating_sub(name_column_width);

    let mut lines = Vec::new();
    for (item_index, (item_name, description)) in list.rows.iter().enumerate() {
        for (line_index, text) in wrap(description, description_width).into_iter().enumerate() {
            let name = if line_index == 0 { item_name.as_str() } else { "" };
            let padding = usize::from(name_column_width - width(name));
            lines.push(ListLine {
                item_index,
                name,
                description: format!("{:padding$}{text}", ""),
            });
        }
    }

    let last_selected_line = lines
        .iter()
        .rposition(|line| line.item_index == list.chosen)
        .unwrap_or(0);
    lines[pane::visible_row_range(lines.len(), last_selected_line, area.height)].to_vec()
}

/// Draws the glossary, the map of chapters, or the rules.
fn draw_list(list: &List, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let hint = match (&list.name, list.link) {
        (Some(chapter_name), _) => format!("{} · Enter, or: raft-play learn {chapter_name}", list.legend),
        (None, Some(paper_link)) => paper_link.to_owned(),
        (None, None) => "↑ ↓ scroll · Esc closes".to_owned(),
    };
    // Only the rules have a link. Their legend explains the second column, so it must be read first.
    let title = match list.link {
        Some(_) => format!("{} · {}", list.title, list.legend),
        None => list.title.clone(),
    };

    let inner = pane::draw_box(&title, &hint, theme, area, buffer);
    for (row, line) in (0..inner.height).zip(visible_list_lines(list, inner)) {
        Pen::new(buffer, inner, row)
            .write(line.name, theme.strong)
            .write(&line.description, theme.base);
        if line.item_index == list.chosen {
            palette::highlight_row(inner, row, theme, buffer);
        }
    }
}

/// Returns the buttons that are not tools, in the order in which they are shown.
fn collect_navigation_buttons(input: &FrameInput<'_>, panel: &Panel) -> Vec<Button> {
    let mut buttons = Vec::new();

    // A drill has no text box, whose edge would name these keys.
    if let Some(drill) = &panel.drill
        && panel.list.is_none()
    {
        let answer_keys = if drill.choices.len() == 2 { "1 2" } else { "1 2 3" };
        match &panel.next {
            Some(next) => buttons.push(next.clone()),
            None => buttons.push(Button::new(answer_keys, "Answer")),
        }
    }

    buttons.extend_from_slice(&panel.buttons);
    if input.view.host == Host::Terminal {
        buttons.push(Button::new("q", "Quit"));
    }
    buttons
}

/// Places the tools in the first row and the other buttons below. A row that is too long wraps.
fn lay_out_buttons(input: &FrameInput<'_>, panel: &Panel, area: Rect) -> Vec<PlacedButton> {
    let navigation_buttons = collect_navigation_buttons(input, panel);
    let tools = if panel.list.is_some() {
        Vec::new()
    } else {
        panel.tools.clone()
    };
    // The tools leave room for the name of the selected server.
    let tools_indent = width(" S1: ");

    let mut placed_buttons = Vec::new();
    let mut y = area.y;
    for (buttons, indent) in [(tools, tools_indent), (navigation_buttons, 1)] {
        // Outside a drill, even an empty group keeps its row.
        if buttons.is_empty() && panel.drill.is_some() {
            continue;
        }

        let mut x = area.x + indent;
        for button in buttons {
            let button_width = width(button.key) + 1 + width(&button.label);
            if x + button_width > area.right() {
                x = area.x + indent;
                y += 1;
            }
            placed_buttons.push(PlacedButton {
                button,
                area: Rect::new(x, y, button_width, 1),
            });
            x += button_width + 2;
        }
        y += 1;
    }
    placed_buttons
}

/// Returns the key that a click at `position` presses.
pub(super) fn find_clicked_key_name(
    input: &FrameInput<'_>,
    panel: &Panel,
    screen: Rect,
    position: Position,
) -> Option<String> {
    let areas = CourseAreas::new(input, panel, screen);

    // An open list hides the drill and the text box.
    if panel.list.is_none() {
        if let Some(drill) = &panel.drill
            && !areas.keys.contains(position)
        {
            let choice = drill::choice_at(drill, areas.body(), position)?;
            return Some(choice.to_string());
        }
        if areas.text.contains(position) {
            return find_clicked_key_in_text_box(panel, areas.text, position);
        }
    }

    let clicked = lay_out_buttons(input, panel, areas.keys)
        .into_iter()
        .find(|button| button.area.contains(position))?;
    Some(clicked.button.key.to_owned())
}

/// Returns the key for a click inside the text box: the number of a choice, or `Enter` on the
/// lower edge.
fn find_clicked_key_in_text_box(panel: &Panel, area: Rect, position: Position) -> Option<String> {
    // The first row is the upper edge.
    let line_index = usize::from(position.y - area.y).checked_sub(1)?;
    let lines = wrap_step_text(panel, area.width);
    if let Some(choice) = lines.get(line_index).and_then(|line| line.choice) {
        return Some(choice.to_string());
    }

    let is_on_lower_edge = position.y + 1 == area.bottom();
    is_on_lower_edge.then(|| "Enter".to_owned())
}

/// Returns the server at `position`, unless a list or a drill replaces the picture.
pub(super) fn hit_test(input: &FrameInput<'_>, panel: &Panel, screen: Rect, position: Position) -> Hit {
    if panel.list.is_some() || panel.drill.is_some() {
        return Hit::Nothing;
    }

    let picture_area = CourseAreas::new(input, panel, screen).picture;
    picture::server_at(input, picture_area, position).map_or(Hit::Nothing, Hit::Node)
}
