//! Starting states that replace earlier ones, and inherit their settings.

use ron::value::RawValue;

use super::migration::value::{split_name_and_elements, strip_ron_comments};
use super::{SaveError, Template, place_of, shipped_text, typed};

impl Template {
    /// Like [`Template::parse_start`], but `start` inherits each setting that it lacks from the last of
    /// the `earlier_starts` that has it in `text`.
    ///
    /// Also returns the names of the inherited settings, if they make a difference.
    ///
    /// # Errors
    ///
    /// If the save is invalid or does not exist, or if it would replace the servers of an earlier start
    /// other than the first.
    pub fn parse_start_after(
        earlier_starts: &[&RawValue],
        start: &RawValue,
        text: &str,
        name: &str,
    ) -> Result<(Self, Vec<String>), SaveError> {
        if would_discard_servers(earlier_starts, start) {
            return Err(SaveError::Scene {
                name: name.to_owned(),
                place: place_of(text, "vary"),
                problem:
                    "two properties have their own `start`, and the second would replace the servers of the \
                      first. Put the one that varies the servers last, and give the other the common servers"
                        .to_owned(),
            });
        }

        let earlier_settings = earlier_starts
            .iter()
            .copied()
            .filter_map(extract_settings)
            .reduce(|defaults, overrides| merge_ron_structs(&defaults, &overrides));
        let Some(earlier_settings) = earlier_settings else {
            return Ok((Self::parse_start(start, text, name)?, Vec::new()));
        };

        // Parse the start twice: as it is written, and with the inherited settings.
        let start_text = strip_ron_comments(&expand_to_save_text(start).unwrap_or_default());
        let standalone = Self::parse_start(start, text, name);
        let merged = match Self::parse(&merge_ron_structs(&earlier_settings, &start_text), name) {
            Ok(merged) => merged,
            Err(error) => {
                // Positions in the merged text mean nothing to the user, so prefer the other error.
                standalone?;
                return Err(typed::replace_error_position(error, place_of(text, "start")));
            }
        };

        let have_settings_changed = match standalone {
            Ok(standalone) => standalone.save()?.image.settings != merged.save()?.image.settings,
            Err(_) => false,
        };
        let inherited_names = if have_settings_changed {
            list_inherited_fields(&earlier_settings, &start_text)
        } else {
            Vec::new()
        };
        Ok((merged, inherited_names))
    }
}

/// True if an earlier start defines another cluster than both the first start and `start`. Only
/// its settings would be inherited, so its servers would be lost.
fn would_discard_servers(earlier_starts: &[&RawValue], start: &RawValue) -> bool {
    let Some(first_start) = earlier_starts.first() else {
        return false;
    };
    let allowed_keys = [
        comparison_key_without_settings(first_start),
        comparison_key_without_settings(start),
    ];
    earlier_starts
        .iter()
        .any(|earlier_start| !allowed_keys.contains(&comparison_key_without_settings(earlier_start)))
}

/// Returns a RON struct with only the `settings` field of `start`, or `None` if it has none.
fn extract_settings(start: &RawValue) -> Option<String> {
    let start_text = strip_ron_comments(start.get_ron());
    let fields = parse_struct_fields(&start_text)?;
    let (_, settings) = fields.into_iter().find(|(name, _)| *name == "settings")?;
    Some(format!("(settings: {settings})"))
}

/// Returns the text of the save that `start` stands for, e.g. `(nodes: 5)` for `"nodes 5"`.
/// Returns `None` for a string that is neither a scene nor a shorthand.
fn expand_to_save_text(start: &RawValue) -> Option<String> {
    let Ok(shorthand) = start.into_rust::<String>() else {
        return Some(start.get_ron().to_owned());
    };
    match shipped_text(&shorthand) {
        Some(scene_text) => Some(scene_text.to_owned()),
        None => typed::shorthand_to_save_text(&shorthand),
    }
}

/// Returns the names of the innermost fields that [`merge_ron_structs`] takes from `defaults`.
///
/// For example, `(a: (x: 1, y: 2))` and `(a: (x: 3))` give `y`.
fn list_inherited_fields(defaults: &str, overrides: &str) -> Vec<String> {
    let (Some(default_fields), Some(override_fields)) =
        (parse_struct_fields(defaults), parse_struct_fields(overrides))
    else {
        return Vec::new();
    };

    let mut names = Vec::new();
    for (name, default_value) in default_fields {
        match override_fields.iter().find(|(other_name, _)| *other_name == name) {
            Some((_, override_value)) => names.extend(list_inherited_fields(default_value, override_value)),
            // A whole struct is inherited, so list all its fields.
            None if parse_struct_fields(default_value).is_some() => {
                names.extend(list_inherited_fields(default_value, "()"));
            }
            None => names.push(name.to_owned()),
        }
    }
    names
}

/// Returns a string that is equal for starts that differ only in their settings, comments, white
/// space, or the order of their top-level fields.
fn comparison_key_without_settings(start: &RawValue) -> String {
    let text = strip_ron_comments(start.get_ron()).replace(char::is_whitespace, "");
    let Some(mut fields) = parse_struct_fields(&text) else {
        return text;
    };
    fields.retain(|(name, _)| *name != "settings");
    fields.sort_unstable();
    format!("{fields:?}")
}

/// Adds the fields of `defaults` that `overrides` lacks, at any depth. If either value is not a
/// struct, `overrides` wins.
///
/// For example, `(a: 1, b: 2)` and `(b: 3)` give a struct with `b: 3` and `a: 1`.
fn merge_ron_structs(defaults: &str, overrides: &str) -> String {
    let (Some(mut default_fields), Some(override_fields)) =
        (parse_struct_fields(defaults), parse_struct_fields(overrides))
    else {
        return overrides.to_owned();
    };

    let mut merged_fields = Vec::new();
    for (name, override_value) in override_fields {
        let value = match default_fields
            .iter()
            .position(|(other_name, _)| *other_name == name)
        {
            Some(index) => {
                let (_, default_value) = default_fields.remove(index);
                merge_ron_structs(default_value, override_value)
            }
            None => override_value.to_owned(),
        };
        merged_fields.push(format!("{name}: {value}"));
    }

    // The remaining defaults have no override.
    for (name, value) in default_fields {
        merged_fields.push(format!("{name}: {value}"));
    }
    format!("({})", merged_fields.join(", "))
}

/// Splits a RON struct such as `(nodes: 5, seed: 1)` into the names and values of its fields.
/// Returns `None` for any other kind of value.
fn parse_struct_fields(ron: &str) -> Option<Vec<(&str, &str)>> {
    let ron = ron.trim();
    if !ron.ends_with(')') {
        return None;
    }

    let (_, parts) = split_name_and_elements(ron);
    let mut fields = Vec::new();
    for part in parts {
        let (name, value) = part.split_once(':')?;
        let name = name.trim();
        let is_identifier = name
            .chars()
            .all(|character| character.is_alphanumeric() || character == '_');
        if !is_identifier {
            return None;
        }
        fields.push((name, value));
    }
    Some(fields)
}
