//! The units of numeric fields. Advice to rename a field or to delete a unit can change what a
//! number means, so that advice also names the field's unit.

/// Infers a field's unit from its name, e.g. `milliseconds` for `timeout_ms`.
fn infer_unit(field_name: &str) -> Option<&'static str> {
    let suffix = field_name.rsplit('_').next()?;
    let unit = match (field_name, suffix) {
        ("latency", _) | (_, "us") => "microseconds",
        (_, "ms") => "milliseconds",
        ("at" | "due" | "now" | "time" | "timer" | "within", _) | (_, "s") => "seconds",
        (_, "minutes") => "minutes",
        (_, "ppm") => "parts per million, so 1 % is 10000",
        _ => return None,
    };
    Some(unit)
}

/// Returns e.g. ` It counts seconds`, to append to the suggestion of a field with another unit.
/// Returns an empty text if both fields have the same unit, or if the suggested one has none.
pub(super) fn format_unit_change_warning(typed_field: &str, suggested_field: &str) -> String {
    match infer_unit(suggested_field) {
        Some(unit) if infer_unit(typed_field) != Some(unit) => format!(" It counts {unit}"),
        Some(_) | None => String::new(),
    }
}

/// Returns the advice for a value with a unit, such as `10ms`, e.g.
/// "write the number without a unit; `for_ms` counts milliseconds".
pub(super) fn advise_removing_unit(field_name: &str) -> String {
    match infer_unit(field_name) {
        Some(unit) => format!("write the number without a unit; `{field_name}` counts {unit}"),
        None => "write the number without a unit".to_owned(),
    }
}
