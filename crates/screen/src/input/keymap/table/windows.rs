//! The keys of the windows and prompts that open above the main screen.

use raft_simulator::playground::Command;

use super::{
    DOWN, END, ENTER, ESC, HOME, LEFT, PAGE_DOWN, PAGE_UP, RIGHT, TAB, UP, number_of, over, rare, row,
    walked, words_of,
};
use crate::cluster::story::Step;
use crate::input::keymap::{Key, KeyGroup, Mode, Row};
use crate::state::action::{Action, Direction, LinkVerb, Question, Reach};

pub(super) fn rows() -> Vec<Row> {
    let mut rows = overlays();
    rows.extend(links_and_sliders());
    rows.extend(task());
    rows.extend(prompts());
    rows
}

fn overlays() -> Vec<Row> {
    vec![
        over(Mode::Help, "↑↓", "turn the page")
            .key(
                &[UP, PAGE_UP, Key::Char('k'), Key::Char(',')],
                Action::Choose(Step::Back),
                "",
            )
            .key(
                &[DOWN, PAGE_DOWN, Key::Char('j'), Key::Char('.')],
                Action::Choose(Step::Forward),
                "",
            ),
        over(Mode::Help, "Esc", "back").key(
            &[ESC, ENTER, Key::Char('?'), Key::Char('q'), Key::Char(' ')],
            Action::Back,
            "",
        ),
        walked(Mode::Why, "step").means("select a step, and show its moment and its rule"),
        over(Mode::Why, "Enter", "stay there")
            .means("close the explanation, and stay at the selected step")
            .key(&[ENTER], Action::Confirm, ""),
        over(Mode::Why, "←→", "other outcomes")
            .means("explain the previous or the next outcome")
            .key(&[LEFT], words_of("previous-row"), "")
            .key(&[RIGHT], words_of("next-row"), ""),
        over(Mode::Why, "Esc", "back").key(&[ESC, Key::Char('q'), Key::Char(' ')], Action::Back, ""),
        over(Mode::Point, "←→", "entry")
            .means("select an entry")
            .key(&[LEFT], Action::MoveFinger(Reach::Cell(Direction::Left)), "")
            .key(&[RIGHT], Action::MoveFinger(Reach::Cell(Direction::Right)), ""),
        over(Mode::Point, "↑↓", "server")
            .means("select a server")
            .key(
                &[UP, Key::Char('k')],
                Action::MoveFinger(Reach::Cell(Direction::Up)),
                "",
            )
            .key(
                &[DOWN, Key::Char('j')],
                Action::MoveFinger(Reach::Cell(Direction::Down)),
                "",
            )
            .node(Action::Pick),
        rare(over(Mode::Point, "Home", "its name"))
            .means("select the server instead of an entry")
            .key(&[HOME], Action::MoveFinger(Reach::Node), ""),
        rare(over(Mode::Point, "End", "newest"))
            .means("select the last entry")
            .key(&[END], Action::MoveFinger(Reach::Last), ""),
        over(Mode::Point, "Enter", "why")
            .means("explain the selected entry or server")
            .key(&[ENTER], Action::WhyChosen, ""),
        over(Mode::Point, "Esc", "back").key(
            &[ESC, Key::Char('e'), Key::Char('q'), Key::Char(' ')],
            Action::Back,
            "",
        ),
        walked(Mode::Compare, "previous, next event").means("go to the previous or the next event"),
        over(Mode::Compare, "Enter", "show the other")
            .means("switch to the other branch")
            .key(&[ENTER], Action::Confirm, ""),
        over(Mode::Compare, "Esc", "back").key(&[ESC, Key::Char('q'), Key::Char(' ')], Action::Back, ""),
        over(Mode::Partition, "1-9", "move a server")
            .means("move that server into the current group")
            .node(Action::MoveIntoGroup),
        over(Mode::Partition, "|", "new group")
            .means("start another group")
            .key(&[Key::Char('|')], Action::NewGroup, ""),
        over(Mode::Partition, "Enter", "partition")
            .means("apply the partition")
            .key(&[ENTER], Action::Confirm, ""),
        over(Mode::Partition, "Esc", "back").key(&[ESC], Action::Back, ""),
        over(Mode::Link, "1-9", "the other end")
            .means("choose the server at the other end of the link")
            .node(Action::LinkTo),
        over(Mode::Link, "Esc", "back").key(&[ESC], Action::Back, ""),
    ]
}

fn links_and_sliders() -> Vec<Row> {
    vec![
        over(Mode::Links, "←↑↓→", "choose")
            .means("select a link")
            .key(&[UP, Key::Char('k')], Action::MoveLink(Direction::Up), "")
            .key(&[DOWN, Key::Char('j')], Action::MoveLink(Direction::Down), "")
            .key(&[LEFT], Action::MoveLink(Direction::Left), "")
            .key(&[RIGHT], Action::MoveLink(Direction::Right), ""),
        over(Mode::Links, "x X", "cut, both ways")
            .means("cut or restore the link: `x` in one direction, `X` in both")
            .key(&[Key::Char('x')], Action::OnLink(LinkVerb::Cut), "")
            .key(&[Key::Char('X')], Action::OnLink(LinkVerb::CutBothWays), ""),
        over(Mode::Links, "-+", "slow, fast")
            .means("make the link slower or faster")
            .key(&[Key::Char('-')], Action::OnLink(LinkVerb::Slower), "")
            .key(
                &[Key::Char('+'), Key::Char('=')],
                Action::OnLink(LinkVerb::Quicker),
                "",
            ),
        over(Mode::Links, "[]", "loss")
            .means("make the link lose fewer or more messages")
            .key(&[Key::Char('[')], Action::OnLink(LinkVerb::LessLoss), "")
            .key(&[Key::Char(']')], Action::OnLink(LinkVerb::MoreLoss), ""),
        over(Mode::Links, "h", "heal").means("restore all links").key(
            &[Key::Char('h')],
            Action::Do(Command::Heal),
            "",
        ),
        over(Mode::Links, "Esc", "back").key(
            &[ESC, ENTER, Key::Char('l'), Key::Char('q'), Key::Char(' ')],
            Action::Back,
            "",
        ),
        over(Mode::Sliders, "←→", "change")
            .means("move the slider")
            .key(&[LEFT, Key::Char('-')], Action::MoveSlider(Step::Back), "")
            .key(
                &[RIGHT, Key::Char('+'), Key::Char('=')],
                Action::MoveSlider(Step::Forward),
                "",
            ),
        over(Mode::Sliders, "↑↓", "choose")
            .means("select a slider")
            .key(&[UP, Key::Char('k')], Action::Choose(Step::Back), "")
            .key(&[DOWN, Key::Char('j')], Action::Choose(Step::Forward), ""),
        over(Mode::Sliders, "Space", "run, pause")
            .means("run or pause")
            .key(&[Key::Char(' ')], Action::ToggleRun, ""),
        over(Mode::Sliders, "Esc", "back").key(
            &[ESC, ENTER, Key::Char('L'), Key::Char('q')],
            Action::Back,
            "",
        ),
    ]
}

fn task() -> Vec<Row> {
    vec![
        over(Mode::Task, "Space", "run, pause").means("run or pause").key(
            &[Key::Char(' ')],
            Action::ToggleRun,
            "",
        ),
        over(Mode::Task, "1-9", "answer")
            .means("answer that question")
            .node(|id| Action::EditAnswer(number_of(id))),
        over(Mode::Task, "n", "your name").means("enter your name").key(
            &[Key::Char('n')],
            Action::Ask(Question::Palette("student ")),
            "",
        ),
        over(Mode::Task, "s", "hand in")
            .means("write your solution to a file")
            .key(&[Key::Char('s')], Action::HandIn, ""),
        over(Mode::Task, "Esc", "back").key(&[ESC, ENTER, Key::Char('q')], Action::Back, ""),
    ]
}

/// Returns the keys `:` and `?` for the overlays without text input.
pub(super) fn ways_out() -> impl Iterator<Item = Row> {
    let modes = [
        Mode::Why,
        Mode::Links,
        Mode::Sliders,
        Mode::Point,
        Mode::Task,
        Mode::Compare,
        Mode::Messages,
        Mode::Partition,
        Mode::Link,
    ];
    modes.into_iter().map(|mode| Row {
        mode,
        ..row(KeyGroup::Rest, ": ?", "all commands; keys")
            .key(&[Key::Char(':')], Action::Ask(Question::Palette("")), "")
            .key(&[Key::Char('?')], Action::Help, "")
    })
}

fn prompts() -> Vec<Row> {
    let choose = |mode| {
        over(mode, "↑↓", "choose")
            .key(&[UP], Action::Choose(Step::Back), "")
            .key(&[DOWN], Action::Choose(Step::Forward), "")
    };
    let earlier = |mode| Row {
        bars: Vec::new(),
        ..choose(mode)
    };
    let confirm = |mode, what| over(mode, "Enter", what).key(&[ENTER], Action::Confirm, "");
    let back = |mode| over(mode, "Esc", "back").key(&[ESC], Action::Back, "");
    vec![
        choose(Mode::Palette),
        over(Mode::Palette, "Tab", "complete").key(&[TAB], Action::Complete, ""),
        confirm(Mode::Palette, "run"),
        back(Mode::Palette),
        earlier(Mode::Propose),
        earlier(Mode::Filter),
        earlier(Mode::Save),
        choose(Mode::Open),
        confirm(Mode::Open, "open"),
        back(Mode::Open),
        confirm(Mode::Save, "save"),
        back(Mode::Save),
        confirm(Mode::Propose, "propose"),
        confirm(Mode::Filter, "keep"),
        back(Mode::Filter),
        back(Mode::Propose),
    ]
}
