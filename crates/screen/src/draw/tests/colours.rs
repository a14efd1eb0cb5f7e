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

/// How a linear colour is perceived with normal vision, protanopia, deuteranopia and tritanopia.
/// The model is from Machado, Oliveira and Fernandes (2009).
const VISION_MODELS: [Matrix; 4] = [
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

/// Parses a colour such as `#ff8000` into channels from 0 to 1.
fn parse_rgb(colour: &str) -> [f64; 3] {
    [1, 3, 5].map(|offset| f64::from(u8::from_str_radix(&colour[offset..offset + 2], 16).unwrap()) / 255.0)
}

fn multiply(matrix: &Matrix, vector: [f64; 3]) -> [f64; 3] {
    matrix.map(|row| row.iter().zip(vector).map(|(factor, value)| factor * value).sum())
}

fn euclidean_distance(first: [f64; 3], second: [f64; 3]) -> f64 {
    let squares = first.iter().zip(second).map(|(a, b)| (a - b).powi(2));
    squares.sum::<f64>().sqrt()
}

/// Converts `#rrggbb` to Oklab, as it is perceived with one of the `VISION_MODELS`.
fn to_perceived_oklab(colour: &str, vision: &Matrix) -> [f64; 3] {
    // Undo the gamma of sRGB.
    let linear = parse_rgb(colour).map(|value| {
        if value <= 0.04045 {
            value / 12.92
        } else {
            ((value + 0.055) / 1.055).powf(2.4)
        }
    });
    let perceived = multiply(vision, linear).map(|value| value.clamp(0.0, 1.0));
    multiply(&TO_OKLAB, multiply(&TO_CONES, perceived).map(f64::cbrt))
}

/// Returns the Oklab distance between two `#rrggbb` colours, for this kind of vision.
fn perceived_distance(first: &str, second: &str, vision: &Matrix) -> f64 {
    euclidean_distance(
        to_perceived_oklab(first, vision),
        to_perceived_oklab(second, vision),
    )
}

/// Returns a style's foreground as `#rrggbb`, as terminals, the page's text screen and exports
/// show it.
fn foreground_hex(style: Style) -> String {
    picture::to_css_colour(style.fg.unwrap(), "")
}

/// Returns the colours of the terms from term 1 on, until they repeat.
fn term_colours(theme: &Theme) -> Vec<String> {
    let mut colours = Vec::new();
    for number in 1.. {
        let colour = foreground_hex(theme.term(Term::new(number)));
        if colours.first() == Some(&colour) {
            break;
        }
        colours.push(colour);
    }

    assert!(colours.len() >= 8, "Figure 7 has eight terms");
    colours
}

fn status_colours(theme: &Theme) -> [String; 4] {
    [theme.warn, theme.good, theme.bad, theme.wall].map(foreground_hex)
}

/// Asserts that each term's colour is at least `min_distance` from each status colour.
#[track_caller]
fn assert_terms_differ_from_statuses(name: &str, terms: &[String], statuses: &[String], min_distance: f64) {
    for (number, term) in (1..).zip(terms) {
        for status in statuses {
            let distance = perceived_distance(term, status, &VISION_MODELS[0]);
            assert!(
                distance >= min_distance,
                "{name}: term {number} is only {distance:.3} from {status}"
            );
        }
    }
}

/// Asserts that all terms differ for normal vision, and successive terms for every kind of vision.
#[track_caller]
fn assert_terms_differ(name: &str, terms: &[String]) {
    for (index, term) in terms.iter().enumerate() {
        for earlier in &terms[..index] {
            let distance = perceived_distance(term, earlier, &VISION_MODELS[0]);
            assert!(
                distance >= 0.13,
                "{name}: {term} is only {distance:.3} from {earlier}"
            );
        }

        let next = &terms[(index + 1) % terms.len()];
        for (kind, vision) in VISION_MODELS.iter().enumerate() {
            let distance = perceived_distance(term, next, vision);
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
        assert_terms_differ_from_statuses(
            &format!("{name:?}"),
            &term_colours(&theme),
            &status_colours(&theme),
            0.15,
        );
    }
}

/// Such a terminal shows the nearest colour that it has. The light and the dark form count as one.
#[test]
fn no_term_has_the_colour_of_a_status_in_a_terminal_with_16_colours() {
    let nearest = |colour: &String| {
        let distance_to = |index: &u8| {
            let terminal_colour = picture::to_css_colour(Color::Indexed(*index), "");
            euclidean_distance(parse_rgb(colour), parse_rgb(&terminal_colour))
        };
        let nearest_index = (0..16).min_by(|a, b| distance_to(a).total_cmp(&distance_to(b)));
        nearest_index.unwrap() % 8
    };
    for name in THEMES {
        let theme = Theme::named(name);
        let statuses = status_colours(&theme).each_ref().map(nearest);
        for term in term_colours(&theme) {
            assert!(!statuses.contains(&nearest(&term)), "{name:?}: {term}");
        }
    }
}

#[test]
fn colour_blind_people_tell_successive_terms_apart() {
    for name in THEMES {
        assert_terms_differ(&format!("{name:?}"), &term_colours(&Theme::named(name)));
    }
}

#[test]
fn uncommitted_entry_has_grey_background() {
    for name in THEMES {
        for term in 1..=8 {
            let style = Theme::named(name).tinted_term_style(Term::new(term));
            let background = picture::to_css_colour(style.bg.unwrap(), "");
            assert_eq!(
                background[1..],
                background[1..3].repeat(3),
                "{name:?}: it must be grey"
            );
        }
    }
}

#[test]
fn page_stylesheet_colours_are_distinguishable() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../web/page/style.css");
    let sheet = std::fs::read_to_string(path).unwrap();

    // The dark theme follows the light one, and replaces some of its colours.
    let (light, _) = sheet.split_once(":root[data-theme=\"dark\"]").unwrap();
    for (name, rules) in [("light", light), ("dark", &sheet)] {
        // Reads the last definition of a variable, such as `--good: #1a7f37`.
        let colour =
            |variable: &str| rules.rsplit_once(&format!("--{variable}: ")).unwrap().1[..7].to_owned();
        let terms =
            |form: &str| -> Vec<String> { (1..=8).map(|term| colour(&format!("{form}-{term}"))).collect() };

        for form in ["term", "edge"] {
            assert_terms_differ_from_statuses(name, &terms(form), &["good", "bad"].map(colour), 0.12);
            // A waiting request is grey, so each hue tells a term from it.
            assert_terms_differ_from_statuses(name, &terms(form), &[colour("dim")], 0.1);
        }
        assert_terms_differ(name, &terms("term"));
    }
}
