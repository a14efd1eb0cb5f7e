//! A starting state that takes the place of others, and keeps their settings.

use ron::value::RawValue;

use super::migration::value::{split, without_comments};
use super::{SaveError, Template, place_of, shipped_text, typed};

/// Like [`Template::parse_start`]. A setting that `start` does not name is that of the last of the `earlier`
/// starts that has it in `text`. Also returns the names of such settings, if they make a difference.
///
/// # Errors
///
/// If the save is invalid or does not exist, or if it would hide the servers of a start after the first.
pub fn start_after(
    earlier: &[&RawValue],
    start: &RawValue,
    text: &str,
    name: &str,
) -> Result<(Template, Vec<String>), SaveError> {
    let kept = [earlier.first().copied(), Some(start)].map(|start| start.map(without_settings));
    if earlier
        .iter()
        .any(|start| !kept.contains(&Some(without_settings(start))))
    {
        return Err(SaveError::Scene {
            name: name.to_owned(),
            place: place_of(text, "vary"),
            problem:
                "two properties have their own `start`, and the second would replace the servers of the \
                      first. Put the one that varies the servers last, and give the other the common servers"
                    .to_owned(),
        });
    }

    let settings_of = |start: &&RawValue| {
        let save = without_comments(start.get_ron());
        let (_, settings) = fields(&save)?.into_iter().find(|(name, _)| *name == "settings")?;
        Some(format!("(settings: {settings})"))
    };
    let common = earlier.iter().filter_map(settings_of);
    let Some(common) = common.reduce(|below, above| merged(&below, &above)) else {
        return Ok((Template::parse_start(start, text, name)?, Vec::new()));
    };

    let own = match start.into_rust::<String>() {
        Ok(short) => shipped_text(&short)
            .map(str::to_owned)
            .or_else(|| typed::start_of(&short)),
        Err(_) => Some(start.get_ron().to_owned()),
    };
    let own = without_comments(&own.unwrap_or_default());
    let alone = Template::parse_start(start, text, name);
    let template = match Template::parse(&merged(&common, &own), name) {
        Ok(template) => template,
        Err(error) => {
            // The positions in the merged text mean nothing to the user.
            alone?;
            return Err(typed::at_start(error, place_of(text, "start")));
        }
    };

    let inherited = match alone {
        Ok(alone) if alone.save()?.image.settings != template.save()?.image.settings => {
            lacking(&common, &own)
        }
        Ok(_) | Err(_) => Vec::new(),
    };
    Ok((template, inherited))
}

/// Returns the names of the innermost fields that [`merged`] takes from `below`.
fn lacking(below: &str, above: &str) -> Vec<String> {
    let (Some(below), Some(own)) = (fields(below), fields(above)) else {
        return Vec::new();
    };

    let mut names = Vec::new();
    for (name, value) in below {
        match own.iter().find(|(other, _)| *other == name) {
            Some((_, own)) => names.extend(lacking(value, own)),
            None if fields(value).is_some() => names.extend(lacking(value, "()")),
            None => names.push(name.to_owned()),
        }
    }
    names
}

/// Returns what a start says beyond its settings, without blanks.
fn without_settings(start: &RawValue) -> String {
    let text = without_comments(start.get_ron()).replace(char::is_whitespace, "");
    let Some(mut fields) = fields(&text) else {
        return text;
    };
    fields.retain(|(name, _)| *name != "settings");
    fields.sort_unstable();
    format!("{fields:?}")
}

/// Returns a value, with the fields of `below` that it lacks, at any depth.
fn merged(below: &str, above: &str) -> String {
    let (Some(mut below), Some(own)) = (fields(below), fields(above)) else {
        return above.to_owned();
    };

    let mut all = Vec::new();
    for (name, value) in own {
        let value = match below.iter().position(|(other, _)| *other == name) {
            Some(place) => merged(below.remove(place).1, value),
            None => value.to_owned(),
        };
        all.push(format!("{name}: {value}"));
    }
    all.extend(below.iter().map(|(name, value)| format!("{name}: {value}")));
    format!("({})", all.join(", "))
}

/// Returns the fields of a struct, or `None` for any other value.
fn fields(value: &str) -> Option<Vec<(&str, &str)>> {
    let value = value.trim();
    let parts = split(value.ends_with(')').then_some(value)?).1;
    let fields = parts.into_iter().map(|part| {
        let (name, value) = part.split_once(':')?;
        let is_name = |letter: char| letter.is_alphanumeric() || letter == '_';
        name.trim().chars().all(is_name).then_some((name.trim(), value))
    });
    fields.collect()
}
