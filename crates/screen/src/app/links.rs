//! The table of links, in which the user cuts links and changes their latency and loss. The sliders,
//! which change all links and timers.

use std::time::Duration;

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Command, LinkSettings, Span};

use super::App;
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
use crate::state::action::{Direction, LinkVerb};
use crate::state::prompt;
use crate::state::sliders::Slider;
use crate::state::view::{LinkChoice, Overlay};

/// A loss rate of 10 %, in parts per million.
const TENTH_PPM: u32 = 100_000;
/// A loss rate of 100 %, in parts per million.
const ALL_PPM: u32 = 1_000_000;
/// The latency that a link without latency gets when the user makes it slower.
const LEAST: Duration = Duration::from_millis(1);

impl<W: Playable> App<W> {
    /// Opens the table. Selects the link from the selected server to the first other one.
    pub(super) fn link_table(&self) -> Option<Overlay> {
        let cluster = self.session.snapshot();
        let from = self.view.selected(cluster)?;
        let mut others = cluster.nodes.iter().map(|node| node.id).filter(|id| *id != from);
        let to = others.next()?;
        Some(Overlay::Links(LinkChoice { from, to }))
    }

    pub(super) fn move_link(&mut self, way: Direction) {
        let ids: Vec<NodeId> = self.session.snapshot().nodes.iter().map(|node| node.id).collect();
        let Some(Overlay::Links(choice)) = &mut self.view.overlay else {
            return;
        };
        let end = match way {
            Direction::Up | Direction::Down => &mut choice.from,
            Direction::Left | Direction::Right => &mut choice.to,
        };
        let Some(at) = ids.iter().position(|id| id == end) else {
            return;
        };
        let goal = match way {
            Direction::Up | Direction::Left => at.checked_sub(1),
            Direction::Down | Direction::Right => Some(at + 1),
        };
        if let Some(id) = goal.and_then(|goal| ids.get(goal)) {
            *end = *id;
        }
    }

    /// Selects a link at the first click, and cuts or restores it at the second.
    pub(super) fn press_link(&mut self, pressed: LinkChoice) {
        let Some(Overlay::Links(choice)) = &mut self.view.overlay else {
            return;
        };
        if std::mem::replace(choice, pressed) == pressed {
            self.on_link(LinkVerb::Cut);
        }
    }

    pub(super) fn on_link(&mut self, verb: LinkVerb) {
        let Some(Overlay::Links(LinkChoice { from, to })) = self.view.overlay else {
            return;
        };
        let cluster = self.session.snapshot();
        if from == to {
            return self.complain(format!("{} has no link to itself", self.names().of(from)));
        }
        let changed = |change: fn(LinkSettings) -> LinkSettings| {
            Ok(Command::Link {
                from: Some(from),
                to: Some(to),
                settings: change(cluster.link(from, to)),
            })
        };
        let command = match verb {
            LinkVerb::Cut => prompt::toggle_link(cluster, self.session.story().names(), from, to, true),
            LinkVerb::CutBothWays => {
                prompt::toggle_link(cluster, self.session.story().names(), from, to, false)
            }
            LinkVerb::Slower => changed(|settings| LinkSettings {
                latency: scaled(settings.latency, |part| part.max(LEAST) * 2),
                ..settings
            }),
            LinkVerb::Quicker => changed(|settings| LinkSettings {
                latency: scaled(settings.latency, |part| part / 2),
                ..settings
            }),
            LinkVerb::MoreLoss => changed(|settings| LinkSettings {
                loss_ppm: (settings.loss_ppm + TENTH_PPM).min(ALL_PPM),
                ..settings
            }),
            LinkVerb::LessLoss => changed(|settings| LinkSettings {
                loss_ppm: settings.loss_ppm.saturating_sub(TENTH_PPM),
                ..settings
            }),
        };
        match command {
            Ok(command) => {
                self.give_command(command);
            }
            Err(sentence) => self.complain(sentence),
        }
    }
}

impl<W: Playable> App<W> {
    /// Moves the selected slider by one position.
    pub(super) fn move_slider(&mut self, step: Step) {
        let Some(Overlay::Sliders(slider)) = self.view.overlay else {
            return;
        };
        if let Some(command) = slider.moved(&self.session.snapshot().settings, step) {
            self.give_command(command);
        }
    }

    /// Selects a slider, and sets its value if the click was on a position.
    pub(super) fn press_slider(&mut self, slider: Slider, value: Option<u64>) {
        self.view.overlay = Some(Overlay::Sliders(slider));
        let settings = &self.session.snapshot().settings;
        if let Some(value) = value.filter(|value| *value != slider.value(settings)) {
            self.give_command(slider.set(settings, value));
        }
    }
}

/// Changes both ends of a span. Returns the old span if the new one would be invalid.
fn scaled(span: Span, change: fn(Duration) -> Duration) -> Span {
    Span::new(change(span.min()), change(span.max())).unwrap_or(span)
}
