//! Reads documented fields and constants from source files that rustfmt has formatted.

use super::code;

pub fn source(file: &str) -> String {
    std::fs::read_to_string(format!("{}/{file}", env!("CARGO_MANIFEST_DIR"))).expect(file)
}

/// Returns each declaration with its documentation and attributes, without its visibility.
fn declarations(file: &str) -> Vec<(String, String, String)> {
    let mut declarations = Vec::new();
    let mut comment = Vec::new();
    let mut attributes = String::new();
    for line in source(file).lines().map(str::trim) {
        if let Some(text) = line.strip_prefix("///") {
            comment.push(text.trim().replace("[`", "`").replace("`]", "`"));
        } else if line.starts_with("#[") {
            attributes += line;
        } else {
            let private = line
                .strip_prefix("pub(")
                .and_then(|rest| Some(rest.split_once(") ")?.1));
            let line = private.or(line.strip_prefix("pub ")).unwrap_or(line);
            declarations.push((
                line.to_owned(),
                std::mem::take(&mut comment).join(" "),
                std::mem::take(&mut attributes),
            ));
        }
    }
    declarations
}

fn renamed(attributes: &str) -> Option<&str> {
    attributes.split_once("rename = \"")?.1.split('"').next()
}

/// Returns the structs of a file format, each with the name, type and meaning of its fields.
pub fn fields_in(file: &str) -> Vec<(String, Vec<[String; 3]>)> {
    let mut structs = Vec::new();
    let mut lines = declarations(file).into_iter();
    while let Some((line, _, attributes)) = lines.next() {
        let Some(name) = line.strip_prefix("struct ") else {
            continue;
        };
        if !attributes.contains("deny_unknown_fields") {
            continue;
        }

        let fields =
            lines
                .by_ref()
                .take_while(|(line, ..)| line != "}")
                .map(|(line, meaning, attributes)| {
                    let (field, kind) = line.trim_end_matches(',').split_once(": ").expect("a field");
                    assert!(!meaning.is_empty(), "{file}: `{field}` needs a comment");
                    [
                        code(renamed(&attributes).unwrap_or(field)),
                        code(&written(kind)),
                        meaning,
                    ]
                });
        structs.push((
            renamed(&attributes)
                .unwrap_or(name.trim_end_matches(" {"))
                .to_owned(),
            fields.collect(),
        ));
    }
    structs
}

/// Returns a type as files write it.
fn written(kind: &str) -> String {
    match kind.strip_suffix('>').and_then(|kind| kind.split_once('<')) {
        Some(("Option" | "Box", inner)) => written(inner),
        Some(("List", inner)) => format!("[{}]", written(inner.rsplit_once(", ").expect("a limit").0)),
        Some(("Vec" | "BTreeSet", inner)) => format!("[{}]", written(inner)),
        Some(("BTreeMap", inner)) => format!("{{{}}}", inner.replacen(',', ":", 1)),
        Some(("ScriptLineFile", _)) => "Line".to_owned(),
        Some(("BoundedMap", _)) => "{String: String}".to_owned(),
        _ => kind
            .replace("ConfigurationFile", "Members")
            .replace("StoredCommands", "[Command]")
            .replace("WrittenCondition", "Condition")
            .replace("Milliseconds", "Millis")
            .replace("File", ""),
    }
}

/// Returns the meaning and the value of each constant that is a limit.
pub fn limits_in(file: &str) -> Vec<[String; 2]> {
    let limits = declarations(file).into_iter().filter_map(|(line, meaning, _)| {
        let (name, rest) = line.strip_prefix("const ")?.split_once(':')?;
        let value = rest.split_once("= ")?.1.trim_end_matches(';');
        let seconds = value
            .strip_prefix("Duration::from_secs(")
            .map(|rest| rest.replace(')', " s"));
        let value = seconds.unwrap_or(
            value
                .replace(" << 10", " KiB")
                .replace(" << 20", " MiB")
                .replace(" << 30", " GiB"),
        );
        // The value has its unit, and the manual says "simulated".
        let meaning = meaning
            .replace(", in bytes", "")
            .replace(" in bytes", "")
            .replace("virtual", "simulated");
        (name.ends_with("_MAX") || name.ends_with("_MOST")).then(|| [meaning, value.replace('_', ",")])
    });
    limits.collect()
}
