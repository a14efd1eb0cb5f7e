//! Measures how far the colours of terms are from each other, and from those of a status.
//!
//! Distances are those of the Oklab colour space, in which black and white are 1 apart.

use raft_consensus::types::Term;
use ratatui::style::{Color, Style};

use crate::draw::theme::Theme;
use crate::export::picture;
use crate::state::view::ThemeName;

const THEMES: [ThemeName; 3] = [ThemeName::Dark, ThemeName::Light, ThemeName::HighContrast];

type Matrix = [[f64; 3]; 3];

/// The perception of a linear colour: with usual eyes, and with protanopia, deuteranopia and tritanopia. The
/// model is that of Machado, Oliveira and Fernandes (2009).
const EYES: [Matrix; 4] = [
    [[1.0, 0.0, 0.0], [0.0, 1.0, 0.0], [0.0, 0.0, 1.0]],
    [
        [0.152, 1.053, -0.205],
        [0.115, 0.786, 0.099],
        [-0.004, -0.048, 1.052],
    ],
    [
        [0.367, 0.861, -0.228],
        [0.280, 0.673, 0.047],
        [-0.012, 0.043, 0.969],
    ],
    [
        [1.256, -0.077, -0.179],
        [-0.078, 0.931, 0.148],
        [0.005, 0.691, 0.304],
    ],
];
/// The two steps from a linear colour to Oklab.
const TO_CONES: Matrix = [
    [0.4122, 0.5363, 0.0514],
    [0.2119, 0.6807, 0.1074],
    [0.0883, 0.2817, 0.6300],
];
const TO_OKLAB: Matrix = [
    [0.2105, 0.7936, -0.0041],
    [1.9780, -2.4286, 0.4506],
    [0.0259, 0.7828, -0.8087],
];

/// Returns the channels of `#rrggbb`, from 0 to 1.
fn channels(colour: &str) -> [f64; 3] {
    [1, 3, 5].map(|at| f64::from(u8::from_str_radix(&colour[at..at + 2], 16).unwrap()) / 255.0)
}

fn times(matrix: &Matrix, vector: [f64; 3]) -> [f64; 3] {
    matrix.map(|row| row.iter().zip(vector).map(|(factor, value)| factor * value).sum())
}

fn apart(one: [f64; 3], other: [f64; 3]) -> f64 {
    let squares = one.iter().zip(other).map(|(one, other)| (one - other).powi(2));
    squares.sum::<f64>().sqrt()
}

fn distance(one: &str, other: &str, eyes: &Matrix) -> f64 {
    let linear = |value: f64| {
        if value <= 0.04045 {
            value / 12.92
        } else {
            ((value + 0.055) / 1.055).powf(2.4)
        }
    };
    let oklab = |colour| {
        let seen = times(eyes, channels(colour).map(linear)).map(|value| value.clamp(0.0, 1.0));
        times(&TO_OKLAB, times(&TO_CONES, seen).map(f64::cbrt))
    };
    apart(oklab(one), oklab(other))
}

/// Returns the colour of a style, as terminals, the text screen of the page and exports show it.
fn ink(style: Style) -> String {
    picture::colour(style.fg.unwrap(), "")
}

/// Returns the colours of the terms, up to the first one that repeats.
fn terms_of(theme: &Theme) -> Vec<String> {
    let mut all = (1..).map(|term| ink(theme.term(Term::new(term))));
    let first = all.next().unwrap();
    let others = all.take_while(|colour| *colour != first);
    let terms: Vec<String> = [first.clone()].into_iter().chain(others).collect();
    assert!(terms.len() >= 8, "Figure 7 has eight terms");
    terms
}

fn statuses_of(theme: &Theme) -> [String; 4] {
    [theme.warn, theme.good, theme.bad, theme.wall].map(ink)
}

#[track_caller]
fn assert_no_term_has_a_status(name: &str, terms: &[String], statuses: &[String], least: f64) {
    for (number, term) in (1..).zip(terms) {
        for status in statuses {
            let distance = distance(term, status, &EYES[0]);
            assert!(
                distance >= least,
                "{name}: term {number} is only {distance:.3} from {status}"
            );
        }
    }
}

/// All terms differ for usual eyes, and successive ones for all eyes.
#[track_caller]
fn assert_terms_differ(name: &str, terms: &[String]) {
    for (place, term) in terms.iter().enumerate() {
        for other in &terms[..place] {
            let distance = distance(term, other, &EYES[0]);
            assert!(
                distance >= 0.13,
                "{name}: {term} is only {distance:.3} from {other}"
            );
        }

        let next = &terms[(place + 1) % terms.len()];
        for (kind, eyes) in EYES.iter().enumerate() {
            let distance = distance(term, next, eyes);
            assert!(
                distance >= 0.08,
                "{name}, eyes {kind}: {term} is only {distance:.3} from {next}"
            );
        }
    }
}

#[test]
fn no_term_has_the_colour_of_a_status() {
    for name in THEMES {
        let theme = Theme::named(name);
        assert_no_term_has_a_status(
            &format!("{name:?}"),
            &terms_of(&theme),
            &statuses_of(&theme),
            0.15,
        );
    }
}

/// Such a terminal shows the nearest colour that it has. The light and the dark form count as one.
#[test]
fn no_term_has_the_colour_of_a_status_in_a_terminal_with_16_colours() {
    let nearest = |colour: &String| {
        let off = |index: &u8| {
            apart(
                channels(colour),
                channels(&picture::colour(Color::Indexed(*index), "")),
            )
        };
        (0..16)
            .min_by(|one, other| off(one).total_cmp(&off(other)))
            .unwrap()
            % 8
    };
    for name in THEMES {
        let theme = Theme::named(name);
        let statuses = statuses_of(&theme).each_ref().map(nearest);
        for term in terms_of(&theme) {
            assert!(!statuses.contains(&nearest(&term)), "{name:?}: {term}");
        }
    }
}

#[test]
fn colour_blind_people_tell_successive_terms_apart() {
    for name in THEMES {
        assert_terms_differ(&format!("{name:?}"), &terms_of(&Theme::named(name)));
    }
}

#[test]
fn an_open_entry_has_no_coloured_ground() {
    for name in THEMES {
        for term in 1..=8 {
            let style = Theme::named(name).term_tinted(Term::new(term));
            let ground = picture::colour(style.bg.unwrap(), "");
            assert_eq!(ground[1..], ground[1..3].repeat(3), "{name:?}: it must be grey");
        }
    }
}

#[test]
fn the_colours_of_the_page_keep_their_distance() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../web/page/style.css");
    let sheet = std::fs::read_to_string(path).unwrap();

    // The dark theme follows the light one, and replaces some of its colours.
    let (light, _) = sheet.split_once(":root[data-theme=\"dark\"]").unwrap();
    for (name, rules) in [("light", light), ("dark", &sheet)] {
        let colour =
            |variable: &str| rules.rsplit_once(&format!("--{variable}: ")).unwrap().1[..7].to_owned();
        let terms =
            |form: &str| -> Vec<String> { (1..=8).map(|term| colour(&format!("{form}-{term}"))).collect() };

        for form in ["term", "edge"] {
            assert_no_term_has_a_status(name, &terms(form), &["good", "bad"].map(colour), 0.12);
            // A waiting request is grey, so each hue tells a term from it.
            assert_no_term_has_a_status(name, &terms(form), &[colour("dim")], 0.1);
        }
        assert_terms_differ(name, &terms("term"));
    }
}
