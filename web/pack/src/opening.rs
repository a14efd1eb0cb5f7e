//! Records the first election and the first step of the course, which the page shows while the program
//! loads. The page's `opening.js` plays the recording.
//!
//! Outside a browser, the lab's clock stands still. So the recording doesn't depend on this computer's speed.

use std::thread;

use raft_play_web::Lab;
use serde_json::{Map, Value, json};

/// With this seed, one server is well ahead of the others, and wins the first term.
const SEED: u64 = 42;
/// The recording begins this many virtual milliseconds before the first timer expires.
const LEAD_MILLIS: f64 = 20.0;
/// The wall time between two frames.
const FRAME_MILLIS: u32 = 40;
/// Enough for the program to arrive at 1 Mbit/s.
const FRAME_COUNT: u32 = 500;
/// The size of the main stack on Linux. That of Windows is only 1 MiB.
const STACK_BYTES: usize = 8 << 20;

/// Returns the seed, the first frame, the changes from each frame to the next, and the first step of
/// the course.
pub(crate) fn record_opening() -> Result<Value, String> {
    let course = run_as_first_visit(|| read_frame(&mut open_lab("open", &json!("learn="))?))?;
    let frames = run_as_first_visit(record_election)?;

    let changes: Vec<Value> = frames
        .windows(2)
        .map(|pair| describe_change(&pair[0], &pair[1]))
        .collect();
    Ok(
        json!({ "seed": SEED, "frame": FRAME_MILLIS, "first": frames[0], "changes": changes, "course": course }),
    )
}

/// Runs `visit` on a new thread, because each thread has its own stand-in for the browser's storage.
fn run_as_first_visit<T: Send + 'static>(visit: fn() -> Result<T, String>) -> Result<T, String> {
    let visitor = thread::Builder::new()
        .stack_size(STACK_BYTES)
        .spawn(visit)
        .map_err(|error| format!("can't start a thread: {error}"))?;
    visitor
        .join()
        .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

fn record_election() -> Result<Vec<Value>, String> {
    let mut lab = open_lab("seed", &json!(SEED))?;

    let start = read_frame(&mut lab)?;
    let servers = start["servers"].as_array().into_iter().flatten();
    let timeouts = servers.filter_map(|server| server["timer"][1].as_f64());
    let first_timeout = timeouts.reduce(f64::min).ok_or("no server has a timer")?;
    lab.run_to(first_timeout - LEAD_MILLIS);

    let mut frames = Vec::new();
    for frame_number in 0..FRAME_COUNT {
        lab.tick(f64::from(frame_number * FRAME_MILLIS));
        frames.push(read_frame(&mut lab)?);
    }
    Ok(frames)
}

/// Starts a lab with one option that says what it opens.
fn open_lab(option: &str, value: &Value) -> Result<Lab, String> {
    Lab::new(&json!({ "columns": 100, "rows": 30, "theme": "light", option: value }).to_string())
}

/// Returns what the page would draw. Fails if that includes a message.
fn read_frame(lab: &mut Lab) -> Result<Value, String> {
    let frame: Value = serde_json::from_str(&lab.view(None)).map_err(|error| error.to_string())?;
    if !frame["toast"].is_null() {
        return Err(format!("each visitor would see this message: {}", frame["toast"]));
    }
    Ok(frame)
}

/// Returns an object with the change of each part that differs, e.g. `{"now": [40]}`. If the two values
/// have different parts, returns a list with the new value.
fn describe_change(before: &Value, after: &Value) -> Value {
    let mut changes = Map::new();
    let mut compare_part = |name: String, old_part: &Value, new_part: &Value| {
        if old_part != new_part {
            changes.insert(name, describe_change(old_part, new_part));
        }
    };

    match (before, after) {
        (Value::Object(old_fields), Value::Object(new_fields)) if old_fields.keys().eq(new_fields.keys()) => {
            for (name, old_field) in old_fields {
                compare_part(name.clone(), old_field, &new_fields[name]);
            }
        }
        (Value::Array(old_items), Value::Array(new_items)) if old_items.len() == new_items.len() => {
            for (index, old_item) in old_items.iter().enumerate() {
                compare_part(index.to_string(), old_item, &new_items[index]);
            }
        }
        _ => return json!([after]),
    }
    Value::Object(changes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn change_has_only_the_parts_that_differ() {
        let before = json!({ "now": 0, "seed": 42, "terms": [1, 1], "log": [], "vote": { "for": 1 } });
        let after = json!({ "now": 40, "seed": 42, "terms": [1, 2], "log": [1], "vote": { "by": 2 } });

        assert_eq!(
            describe_change(&before, &after),
            json!({ "now": [40], "terms": { "1": [2] }, "log": [[1]], "vote": [{ "by": 2 }] })
        );
    }
}
