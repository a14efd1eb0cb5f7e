//! Colour themes, and ASCII replacements for other characters.
//!
//! Information is never conveyed by colour alone. Every colour comes with a symbol or a word. A
//! term has the same colour on cards, in messages, in the logs and in the story. All colours are
//! from the 256-colour palette.
//!
//! Green, yellow and red mean committed, waiting and lost, so no term has them. The tests in
//! `tests/colours.rs` measure that, and how well colour-blind people can tell successive terms apart.
//!
//! The mono theme uses only `Color::Reset` and modifiers. If `NO_COLOR` is set, crossterm
//! replaces every other colour with a sequence that also resets bold and reverse.

use std::borrow::Cow;
use std::collections::BTreeSet;

use raft_consensus::types::{LogIndex, Term};
use raft_simulator::playground::{ClusterView, NodeView, ServerNames};
use ratatui::buffer::Buffer;
use ratatui::style::{Color, Modifier, Style};

use crate::state::view::{Motion, ThemeName, View};

/// The styles of the screen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Theme {
    /// Normal text, and the background of the screen.
    pub base: Style,
    /// Unimportant parts: frames, heartbeats and hints.
    pub faint: Style,
    /// Emphasized text.
    pub strong: Style,
    /// Keys and the marker of the selection.
    pub accent: Style,
    /// Success.
    pub good: Style,
    /// Failures, and servers that are down.
    pub bad: Style,
    /// Warnings.
    pub warn: Style,
    /// Partitions and cut links.
    pub wall: Style,
    /// The background of the header and of prompts.
    pub bar: Style,
    /// The banner with a violated property.
    pub alarm: Style,
    /// The selected row of a list.
    pub chosen: Style,
    /// True if only ASCII characters can be drawn.
    pub is_ascii: bool,
    /// How messages are animated.
    pub motion: Motion,
    palette: RaftTermPalette,
    /// Pale versions of the terms' colours, and the colour of text on top of them.
    pale: Option<(&'static [u8], u8)>,
    /// The terms whose default colour is taken, each with the index of the colour that it uses.
    moved: Vec<(Term, usize)>,
    /// The names of the servers, which are bold in prose.
    names: ServerNames,
}

/// How the terms are distinguished.
#[derive(Clone, Debug, PartialEq, Eq)]
enum RaftTermPalette {
    /// The colours that the terms cycle through, and the colour of text on top of them.
    Colours(&'static [u8], u8),
    /// All terms look the same.
    Plain,
}

const BLACK: u8 = 16;
const DARK_GREY: u8 = 235;

const fn foreground(index: u8) -> Style {
    Style::new().fg(Color::Indexed(index))
}

const fn bold(style: Style) -> Style {
    style.add_modifier(Modifier::BOLD)
}

impl Theme {
    /// Returns the theme for a view.
    pub fn of(view: &View) -> Self {
        Self {
            is_ascii: view.ascii,
            motion: view.motion,
            ..Self::named(view.theme)
        }
    }

    /// Gives the terms of the servers and of their logs different colours, while there are enough.
    pub(crate) fn with_distinct_term_colours(mut self, cluster: &ClusterView) -> Self {
        let RaftTermPalette::Colours(colours, _) = self.palette else {
            return self;
        };

        // Default colours only repeat once there are more terms than colours.
        let colour_count = colours.len();
        let colours_repeat = cluster
            .nodes
            .iter()
            .any(|node| node.term.number() > colour_count as u64);
        if !colours_repeat {
            return self;
        }

        // Each of the latest terms takes the first free colour, starting at its default. Earlier
        // terms choose first, so that a new term changes no colour.
        let terms = collect_latest_terms(cluster, colour_count);
        let surplus_terms = terms.len().saturating_sub(colour_count);
        let mut used_indices = BTreeSet::new();
        for &term in terms.iter().skip(surplus_terms) {
            let default_index = default_colour_index(term, colour_count);
            let mut candidates = (default_index..colour_count).chain(0..default_index);
            let Some(index) = candidates.find(|index| !used_indices.contains(index)) else {
                continue;
            };

            used_indices.insert(index);
            if index != default_index {
                self.moved.push((term, index));
            }
        }
        self
    }

    /// Lets `Pen::prose` recognise these server names.
    pub(crate) fn with_server_names(self, names: &ServerNames) -> Self {
        Self {
            names: names.clone(),
            ..self
        }
    }

    pub(super) const fn names(&self) -> &ServerNames {
        &self.names
    }

    /// Returns a term's colour among `colours`: its default one, unless the term was reassigned.
    fn pick_term_colour(&self, colours: &[u8], term: Term) -> u8 {
        for &(reassigned_term, index) in &self.moved {
            if reassigned_term == term {
                return colours[index];
            }
        }
        colours[default_colour_index(term, colours.len())]
    }

    /// Replaces the arrows in key names with `Lt`, `Rt`, `Up` and `Dn` if only ASCII can be drawn.
    /// Their usual replacements, such as `<`, are names of other keys.
    pub fn spelled<'t>(&self, text: &'t str) -> Cow<'t, str> {
        if !self.is_ascii || !text.contains(['←', '→', '↑', '↓']) {
            return Cow::Borrowed(text);
        }

        let mut spelled = String::new();
        for character in text.chars() {
            let word = match character {
                '←' => "Lt",
                '→' => "Rt",
                '↑' => "Up",
                '↓' => "Dn",
                other => {
                    spelled.push(other);
                    continue;
                }
            };

            // Separate the word from the one before it: `↑↓` becomes `Up Dn`.
            if spelled.ends_with(|last: char| last.is_alphanumeric()) {
                spelled.push(' ');
            }
            spelled.push_str(word);
        }
        Cow::Owned(spelled)
    }

    /// Returns the theme with this name.
    pub fn named(name: ThemeName) -> Self {
        match name {
            ThemeName::Dark => Self::dark(),
            ThemeName::Light => Self::light(),
            ThemeName::HighContrast => Self::high_contrast(),
            ThemeName::Mono => Self::mono(),
        }
    }

    /// Returns the dark theme. Successive terms alternate between darker and lighter colours, which
    /// colour-blind people can also tell apart.
    fn dark() -> Self {
        Self {
            base: foreground(253).bg(Color::Indexed(233)),
            faint: foreground(245),
            strong: bold(foreground(231)),
            accent: bold(foreground(222)),
            good: bold(foreground(77)),
            bad: bold(foreground(203)),
            warn: bold(foreground(220)),
            wall: foreground(203),
            bar: foreground(253).bg(Color::Indexed(236)),
            alarm: bold(foreground(231)).bg(Color::Indexed(160)),
            chosen: bold(foreground(16)).bg(Color::Indexed(222)),
            is_ascii: false,
            motion: Motion::Smooth,
            palette: RaftTermPalette::Colours(&[39, 218, 141, 50, 207, 230, 153, 138], 16),
            pale: Some((&[24, 96, 54, 23, 89, 58, 60, 95], 231)),
            moved: Vec::new(),
            names: ServerNames::default(),
        }
    }

    fn light() -> Self {
        Self {
            base: foreground(235).bg(Color::Indexed(231)),
            faint: foreground(243),
            strong: bold(foreground(16)),
            accent: bold(foreground(25)),
            good: bold(foreground(28)),
            bad: bold(foreground(124)),
            warn: bold(foreground(130)),
            wall: foreground(124),
            // Green has too little contrast on grey, and a darker green is black with 16 colours.
            bar: foreground(235).bg(Color::Indexed(230)),
            alarm: bold(foreground(231)).bg(Color::Indexed(160)),
            chosen: bold(foreground(231)).bg(Color::Indexed(25)),
            is_ascii: false,
            motion: Motion::Smooth,
            palette: RaftTermPalette::Colours(&[27, 162, 129, 24, 52, 97, 17, 54], 231),
            pale: Some((&[117, 212, 171, 122, 216, 225, 105, 139], 16)),
            moved: Vec::new(),
            names: ServerNames::default(),
        }
    }

    fn high_contrast() -> Self {
        Self {
            base: foreground(231).bg(Color::Indexed(16)),
            faint: foreground(250),
            strong: bold(foreground(231)),
            accent: bold(foreground(226)),
            good: bold(foreground(46)),
            bad: bold(foreground(203)),
            warn: bold(foreground(226)),
            wall: bold(foreground(203)),
            bar: bold(foreground(231)).bg(Color::Indexed(234)),
            alarm: bold(foreground(231)).bg(Color::Indexed(160)),
            chosen: bold(foreground(16)).bg(Color::Indexed(226)),
            is_ascii: false,
            motion: Motion::Smooth,
            palette: RaftTermPalette::Colours(&[39, 218, 140, 50, 207, 230, 153, 144], 16),
            pale: Some((&[24, 96, 54, 23, 89, 58, 60, 95], 231)),
            moved: Vec::new(),
            names: ServerNames::default(),
        }
    }

    fn mono() -> Self {
        let plain = Style::new().fg(Color::Reset).bg(Color::Reset);
        let reversed = Style::new().add_modifier(Modifier::REVERSED);
        Self {
            base: plain,
            faint: Style::new().add_modifier(Modifier::DIM),
            strong: bold(Style::new()),
            accent: bold(Style::new()),
            good: bold(Style::new()),
            bad: bold(reversed),
            warn: bold(Style::new()),
            wall: Style::new(),
            bar: reversed,
            alarm: bold(reversed),
            chosen: bold(reversed),
            is_ascii: false,
            motion: Motion::Smooth,
            palette: RaftTermPalette::Plain,
            pale: None,
            moved: Vec::new(),
            names: ServerNames::default(),
        }
    }

    /// Returns the style for a fact that only the user can see. Nothing else is in italics.
    pub(crate) const fn hidden_fact_style(&self) -> Style {
        self.strong.add_modifier(Modifier::ITALIC)
    }

    /// Returns the style for text that belongs to a term.
    pub fn term(&self, term: Term) -> Style {
        match self.palette {
            // Term 0 has no colour, because no election has taken place.
            RaftTermPalette::Colours(..) if term == Term::default() => self.faint,
            RaftTermPalette::Colours(colours, _) => foreground(self.pick_term_colour(colours, term)),
            RaftTermPalette::Plain => Style::new(),
        }
    }

    /// Returns the style for a block that belongs to a term: the term's colour as background.
    pub fn term_block(&self, term: Term) -> Style {
        match self.palette {
            RaftTermPalette::Colours(colours, text_colour) => {
                foreground(text_colour).bg(Color::Indexed(self.pick_term_colour(colours, term)))
            }
            RaftTermPalette::Plain => Style::new().add_modifier(Modifier::REVERSED),
        }
    }

    /// Returns the style for an entry that its server knows to be committed.
    pub fn committed(&self, term: Term) -> Style {
        match self.palette {
            RaftTermPalette::Colours(..) => self.term_block(term),
            // A screen full of reversed cells is hard to read, and the commit mark shows the same.
            RaftTermPalette::Plain => bold(Style::new()),
        }
    }

    /// Returns the style for a block of a term that must not look filled, such as an entry that is not
    /// committed.
    pub(crate) fn tinted_term_style(&self, term: Term) -> Style {
        match self.palette {
            // The dark themes are the ones with black text on their blocks.
            RaftTermPalette::Colours(_, BLACK) => self.term(term).bg(Color::Indexed(DARK_GREY)),
            // In the light theme, even the palest grey leaves some terms too little contrast.
            RaftTermPalette::Colours(_, white) => self.term(term).bg(Color::Indexed(white)),
            RaftTermPalette::Plain => Style::new(),
        }
    }

    /// Returns the style for committed entries of several terms.
    pub(crate) fn committed_mixed_terms_style(&self) -> Style {
        match self.palette {
            RaftTermPalette::Colours(_, text_colour) => Style {
                bg: self.faint.fg,
                ..foreground(text_colour)
            },
            RaftTermPalette::Plain => bold(Style::new()),
        }
    }

    /// True if a filled cell can be told from a pale one, also in a terminal with few colours.
    pub(crate) fn has_colours(&self) -> bool {
        self.palette != RaftTermPalette::Plain && !self.is_ascii
    }
}

/// Returns the index of a term's default colour. Terms cycle through the colours, from term 1.
fn default_colour_index(term: Term, colour_count: usize) -> usize {
    // This is `(term - 1) % count`, without underflow for term 0.
    let count = colour_count as u64;
    usize::try_from((term.number() % count + count - 1) % count).unwrap_or(0)
}

/// Returns the current terms of all servers, and the last `max_per_log` terms in each log. Term 0
/// is left out.
fn collect_latest_terms(cluster: &ClusterView, max_per_log: usize) -> BTreeSet<Term> {
    let mut terms = BTreeSet::new();
    for node in &cluster.nodes {
        terms.insert(node.term);

        // Walk backwards through the log, one term at a time.
        let mut index = node.log.last_index().number();
        for _ in 0..max_per_log {
            let Some(term) = node.log.term_at(LogIndex::new(index)) else {
                break;
            };
            terms.insert(term);
            index = find_index_before_term(node, term, index);
        }
    }

    terms.remove(&Term::default());
    terms
}

/// Returns the index just before the first entry of `term` in the server's log. The entry at
/// `index_in_term` must have that term.
fn find_index_before_term(node: &NodeView, term: Term, index_in_term: u64) -> u64 {
    // The terms in a log never decrease, so a binary search works. `high` is always within the
    // term, and `low` is before it unless it is 0.
    let mut low = node.log.base().index.number().saturating_sub(1);
    let mut high = index_in_term;
    while low + 1 < high {
        let middle = low.midpoint(high);
        if node.log.term_at(LogIndex::new(middle)) < Some(term) {
            low = middle;
        } else {
            high = middle;
        }
    }
    low
}

/// The symbols of the screen.
pub mod glyph {
    /// A leader.
    pub const LEADER: char = '★';
    /// The edge of a group.
    pub(crate) const DASH: char = '╌';
    /// A server that has voted for the winner of an election.
    pub(crate) const VOTE: char = '○';
    /// A server that has an entry on its disk.
    pub(crate) const COPY: char = '■';
    /// A server that has an uncommitted entry on its disk.
    pub(crate) const UNCOMMITTED_COPY: char = '□';
    /// A candidate.
    pub const CANDIDATE: char = '◆';
    /// A pre-candidate.
    pub const PRE_CANDIDATE: char = '◇';
    /// A follower.
    pub const FOLLOWER: char = '●';
    /// A learner, or a server that is not a member. It doesn't vote.
    pub const LEARNER: char = '○';
    /// A server that is down.
    pub const DOWN: char = '✗';
    /// A frozen server.
    pub const FROZEN: char = '‖';
    /// A committed entry, or a property that holds.
    pub const CHECK: char = '✓';
    /// The state of a server is unknown.
    pub const UNKNOWN: char = '?';
    /// A cut link.
    pub const CUT: char = '╳';
    /// The commit index. The entries to its left are committed.
    pub const COMMIT: char = '┃';
    /// An entry that is not on disk yet.
    pub const PENDING: char = '~';
    /// An entry that was compacted into a snapshot.
    pub const SNAPSHOT: char = '▣';
    /// An entry that differs from the leader's.
    pub const CONFLICT: char = '≠';
    /// The selected or the newest item.
    pub const HERE: char = '▸';
    /// A heartbeat.
    pub const HEARTBEAT: char = '•';
    /// A response to a heartbeat.
    pub const HEARTBEAT_ANSWER: char = '◦';
    /// A cut link, the path of a message, or a no-op entry.
    pub const DOT: char = '·';
    /// The remaining time of a timer.
    pub const LINE: char = '━';
    /// The left edge of the notes.
    pub const STRIP: char = '▌';
    /// There is more content to the right.
    pub const MORE_RIGHT: char = '›';
    /// A restart or a repetition.
    pub const AGAIN: char = '↻';
    /// Truncated text.
    pub const ELLIPSIS: char = '…';
    /// Stands between the term and the command of an entry.
    pub(crate) const DIVIDER: char = '│';
    /// The upper edge of a high cell.
    pub(crate) const LOWER_HALF: char = '▄';
    /// The lower edge of a high cell.
    pub(crate) const UPPER_HALF: char = '▀';
    /// Points at a column of the logs.
    pub(crate) const POINTER: char = '▴';
}

/// Returns the ASCII replacement for a character, or `?` if there is none.
pub const fn ascii(character: char) -> char {
    match character {
        ' '..='~' => character,
        '★' => '*',
        '◇' => 'P',
        '◆' => 'C',
        '●' | '◦' => 'o',
        '○' => 'O',
        '▣' => '@',
        '□' => '~',
        '✗' | '╳' | '×' => 'x',
        '‖' | '━' | '■' => '=',
        '▒' | '☆' => '%',
        '█' | '§' | '┏' | '┓' | '┗' | '┛' => '#',
        '░' | '•' | '·' | '╌' => '.',
        '╎' => ':',
        '┃' | '│' | '▌' | '▏' => '|',
        '≠' => '!',
        // All of these mean that there is more to the right.
        '▸' | '›' | '→' | '…' => '>',
        '‹' | '←' | '◂' => '<',
        '↑' | '▴' => '^',
        '↓' | '▾' => 'v',
        '─' | '–' | '—' | '−' | '┄' => '-',
        '↵' => '/',
        '↻' => 'r',
        '└' => '`',
        '✓' | '├' | '╭' | '╮' | '╰' | '╯' => '+',
        '“' | '”' => '"',
        '‘' | '’' => '\'',
        _ => '?',
    }
}

/// Replaces all characters that are not ASCII.
pub fn to_ascii(buffer: &mut Buffer) {
    for cell in &mut buffer.content {
        if !cell.symbol().is_ascii() {
            let character = cell.symbol().chars().next().map_or(' ', ascii);
            cell.set_char(character);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn successive_terms_have_different_colours() {
        for name in [ThemeName::Dark, ThemeName::Light, ThemeName::HighContrast] {
            let theme = Theme::named(name);
            for number in 0..20 {
                let term = Term::new(number);
                assert_ne!(
                    theme.term(term),
                    theme.term(term.next()),
                    "{name:?} term {number}"
                );
            }
        }
    }

    #[test]
    fn the_terms_on_one_screen_have_different_colours() {
        let mut cluster = crate::testing::fixture::fresh_cluster(5);
        for name in [ThemeName::Dark, ThemeName::Light, ThemeName::HighContrast] {
            for step in 1..=12 {
                for (index, node) in (0..).zip(&mut cluster.nodes) {
                    node.term = Term::new(1 + index * step);
                }

                let theme = Theme::named(name).with_distinct_term_colours(&cluster);
                let mut colours: Vec<String> = cluster
                    .nodes
                    .iter()
                    .map(|node| format!("{:?}", theme.term(node.term)))
                    .collect();
                colours.sort();
                colours.dedup();
                assert_eq!(colours.len(), 5, "{name:?}, terms {step} apart");
            }
        }
    }

    #[test]
    fn mono_uses_no_colour() {
        let theme = Theme::named(ThemeName::Mono);
        let term = Term::new(3);
        let styles = [
            theme.base,
            theme.faint,
            theme.strong,
            theme.accent,
            theme.good,
            theme.bad,
            theme.warn,
            theme.wall,
            theme.bar,
            theme.alarm,
            theme.chosen,
            theme.term(term),
            theme.term_block(term),
            theme.committed(term),
        ];
        for style in styles {
            assert!(matches!(style.fg, None | Some(Color::Reset)), "{style:?}");
            assert!(matches!(style.bg, None | Some(Color::Reset)), "{style:?}");
        }
    }

    #[test]
    fn role_glyphs_have_distinct_ascii_replacements() {
        use glyph::{CANDIDATE, DOWN, FOLLOWER, FROZEN, LEADER, PRE_CANDIDATE};
        let roles = [LEADER, PRE_CANDIDATE, CANDIDATE, FOLLOWER, DOWN, FROZEN].map(ascii);
        let mut distinct = roles.to_vec();
        distinct.sort_unstable();
        distinct.dedup();
        assert_eq!(distinct.len(), roles.len(), "two roles look the same: {roles:?}");
        assert!(!roles.contains(&'?'));
    }
}
