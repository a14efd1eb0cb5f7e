//! Random values of serde's shapes come back equal, or are refused by name.

use std::collections::BTreeMap;
use std::num::NonZeroU8;

use proptest::collection::{btree_map, vec};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use raft_server::Typed;
use raft_server::machine::StateMachine;
use ron::value::RawValue;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::json;

use super::encoding::{Cell, Value, round_trip};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Shape {
    Unit,
    Empty {},
    Numbers(i8, u64, f32, f64),
    Wide(i128, u128, Vec<f64>),
    Structs(Nothing, Pair),
    Keys(
        BTreeMap<String, bool>,
        BTreeMap<i8, Option<()>>,
        BTreeMap<Option<Side>, Side>,
    ),
    Letters(char, String, bool, ()),
    #[serde(rename = "re-named")]
    Bytes(bytes::Bytes),
    Optional(Option<Box<Shape>>),
    Newtype(Newtype<Box<Shape>>),
    Single((Box<Shape>,)),
    Struct(Fields),
    List(Vec<Shape>),
    Map(BTreeMap<(u8, bool), Shape>),
    Json(Newtype<serde_json::Value>),
    Internal(Internal),
    Adjacent(Adjacent),
    Untagged(Untagged),
    Flat(Flat),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Newtype<V>(V);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Nothing;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Pair(Option<bool>, Vec<Side>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum Side {
    Left,
    None,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Fields {
    r#type: i64,
    größe: Box<Shape>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "tag")]
enum Internal {
    Note { details: Newtype<serde_json::Value> },
    Other(Fields),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "tag", content = "content")]
enum Adjacent {
    Only(Box<Shape>),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Untagged {
    Narrow(u8),
    Wide(i64),
    Text(String),
    Other(Fields),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Flat {
    #[serde(flatten)]
    inner: Option<Fields>,
}

fn leaves() -> impl Strategy<Value = Shape> {
    let side = || prop::sample::select(vec![Side::Left, Side::None]);
    let keys = (
        btree_map("[a:}]{0,2}", any::<bool>(), 0..3),
        btree_map(any::<i8>(), any::<Option<()>>(), 0..3),
        btree_map(proptest::option::of(side()), side(), 0..3),
    );
    prop_oneof![
        keys.prop_map(|all| Shape::Keys(all.0, all.1, all.2)),
        (any::<(i128, u128)>(), vec(-9.0..9.0, 0..3)).prop_map(|(all, list)| Shape::Wide(all.0, all.1, list)),
        (any::<Option<bool>>(), vec(side(), 0..3))
            .prop_map(|all| Shape::Structs(Nothing, Pair(all.0, all.1))),
        Just(Shape::Unit),
        Just(Shape::Empty {}),
        any::<(i8, u64, f32, f64)>().prop_map(|all| Shape::Numbers(all.0, all.1, all.2, all.3)),
        (any::<char>(), r#"[a ä:,)#"\\]{0,4}"#).prop_map(|(letter, text)| Shape::Letters(
            letter,
            text,
            true,
            ()
        )),
        vec(any::<u8>(), 0..3).prop_map(|bytes| Shape::Bytes(bytes.into())),
    ]
}

fn fields(inner: &BoxedStrategy<Shape>) -> impl Strategy<Value = Fields> + use<> {
    (-9..9_i64, inner.clone()).prop_map(|(r#type, shape)| Fields {
        r#type,
        größe: shape.into(),
    })
}

fn containers(inner: &BoxedStrategy<Shape>) -> impl Strategy<Value = Shape> + use<> {
    let boxed = || inner.clone().prop_map(Box::new);
    prop_oneof![
        proptest::option::of(boxed()).prop_map(Shape::Optional),
        boxed().prop_map(|shape| Shape::Newtype(Newtype(shape))),
        boxed().prop_map(|shape| Shape::Single((shape,))),
        fields(inner).prop_map(Shape::Struct),
        vec(inner.clone(), 0..3).prop_map(Shape::List),
        btree_map(any::<(u8, bool)>(), inner.clone(), 0..3).prop_map(Shape::Map),
    ]
}

/// The shapes whose text says all about them.
fn plain_shapes() -> impl Strategy<Value = Shape> {
    leaves().prop_recursive(6, 20, 1, |inner| containers(&inner))
}

fn shapes() -> impl Strategy<Value = Shape> {
    let json = || {
        let values = vec![
            json!(null),
            json!(0.1),
            json!([]),
            json!([-1]),
            json!({"a": 1}),
            json!("Unit"),
        ];
        proptest::sample::select(values).prop_map(Newtype)
    };
    leaves().prop_recursive(3, 20, 1, move |inner| {
        prop_oneof![
            containers(&inner),
            json().prop_map(Shape::Json),
            json().prop_map(|details| Shape::Internal(Internal::Note { details })),
            fields(&inner).prop_map(|fields| Shape::Internal(Internal::Other(fields))),
            inner
                .clone()
                .prop_map(|shape| Shape::Adjacent(Adjacent::Only(shape.into()))),
            (-300..300_i64).prop_map(|number| Shape::Untagged(Untagged::Wide(number))),
            fields(&inner).prop_map(|fields| Shape::Untagged(Untagged::Other(fields))),
            proptest::option::of(fields(&inner)).prop_map(|inner| Shape::Flat(Flat { inner })),
        ]
    })
}

/// Valid escapes, invalid escapes and unescaped characters.
const TEXT_PIECES: &[&str] = &[
    "a",
    "n",
    "é",
    "🗳",
    " ",
    ",",
    "'",
    "\"",
    "\\",
    "\n",
    "\r\n",
    "\t",
    "\0",
    "\\\"",
    "\\'",
    "\\\\",
    "\\n",
    "\\r",
    "\\t",
    "\\0",
    "\\x41",
    "\\xc3",
    "\\xa9",
    "\\u{e9}",
    "\\u{d800}",
    "\\u00e9",
    "\\/",
    "\\b",
    "\\é",
    "\\\n",
];

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn a_plain_value_is_never_refused(shape in plain_shapes()) {
        prop_assert_eq!(round_trip(&shape), Ok(ron::to_string(&Some(&shape)).unwrap().into_bytes()));
    }

    #[test]
    fn any_text_is_escaped_as_ron_escapes_it(
        characters in vec(any::<char>(), 0..20),
        pieces in vec(prop::sample::select(TEXT_PIECES), 0..8),
    ) {
        let text = pieces.concat() + &String::from_iter(characters);
        prop_assert_eq!(round_trip(&text), Ok(ron::to_string(&Some(&text)).unwrap().into_bytes()));
    }

    #[test]
    fn whole_and_damaged_escapes_are_read_as_ron_reads_them(pieces in vec(prop::sample::select(TEXT_PIECES), 0..8)) {
        let pieces = pieces.concat();
        for length in (0..=pieces.len()).filter(|length| pieces.is_char_boundary(*length)) {
            let text = &pieces[..length];
            assert_read_as_by_ron::<String>(&format!("\"{text}"));
            assert_read_as_by_ron::<String>(&format!("\"{text}\""));
            assert_read_as_by_ron::<(String, Vec<String>)>(&format!("(\"{text}\",[\"{text}\",\"\\n\"])"));
            assert_read_as_by_ron::<BTreeMap<String, u8>>(&format!("{{\"{text}\":1}}"));
        }
    }

    #[test]
    fn a_value_is_refused_exactly_if_it_would_change(shape in shapes()) {
        let is_stable = ron::from_str(&ron::to_string(&shape).unwrap()).ok().as_ref() == Some(&shape);
        match round_trip(&shape) {
            Ok(_) => prop_assert!(is_stable),
            Err(refusal) => prop_assert!(!is_stable && refusal.contains("Shape`"), "{}", refusal),
        }
    }

    /// Servers of earlier releases have only RON's reader, and must agree on each stored command.
    #[test]
    fn any_text_is_read_as_ron_reads_it(shape in shapes(), place: prop::sample::Index) {
        let letters: Vec<char> = ron::to_string(&shape).unwrap().chars().collect();
        let (front, back) = letters.split_at(place.index(letters.len()));
        let insertions = [
            "", " ", ",", "(", ")", "-", "+", "0", "_", ".", "u8", "r#", "\"", "/**/", "//", "new:1,",
            "#![enable(implicit_some)]", "[", "]", "{", "}", ":", "e1", "Some(", "None", "new:None,",
        ];
        for insertion in insertions {
            for back in [back, &back[1..]] {
                let text = String::from_iter(front) + insertion + &String::from_iter(back);
                let own = Typed::<Cell<Shape>>::decode(text.as_bytes());
                prop_assert_eq!(own.ok(), ron::from_str(&text).ok(), "{}", text);

                // After a space at the end, RON reads the whole text. It must find the same lost fields.
                let refusal_of = |text: &str| Typed::<Cell<Shape>>::substitute_for(text.as_bytes()).is_some();
                prop_assert_eq!(refusal_of(&text), refusal_of(&format!("{text} ")), "{}", text);
            }
        }
    }
}

#[track_caller]
fn assert_read_as_by_ron<V: Value>(text: &str) {
    let own = Typed::<Cell<V>>::decode(text.as_bytes());
    assert_eq!(own.ok(), ron::from_str(text).ok(), "{text}");
}

#[test]
fn type_that_catches_errors_gets_the_value_that_ron_gives_it() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    #[serde(bound(deserialize = "V: Deserialize<'de>"))]
    struct OrNothing<V>(#[serde(deserialize_with = "discard_error")] Option<V>);

    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct OrMessage(#[serde(deserialize_with = "keep_message")] Result<NonZeroU8, String>);

    #[expect(clippy::unnecessary_wraps, reason = "serde needs this type")]
    fn discard_error<'de, V: Deserialize<'de>, D: Deserializer<'de>>(
        input: D,
    ) -> Result<Option<V>, D::Error> {
        Ok(V::deserialize(input).ok())
    }

    #[expect(clippy::unnecessary_wraps, reason = "serde needs this type")]
    fn keep_message<'de, D: Deserializer<'de>>(input: D) -> Result<Result<NonZeroU8, String>, D::Error> {
        Ok(NonZeroU8::deserialize(input).map_err(|error| error.to_string()))
    }

    for text in ["(1)", "(0)", "(300)", "()", "(x)"] {
        assert_read_as_by_ron::<OrNothing<NonZeroU8>>(text);
        assert_read_as_by_ron::<OrMessage>(text);
    }
    for text in ["([1])", "([0])", "([0)", "([1,0)", "([1)"] {
        assert_read_as_by_ron::<OrNothing<Vec<NonZeroU8>>>(text);
    }
    for text in ["((1)", "((1,)", "((1))"] {
        assert_read_as_by_ron::<OrNothing<(u8, u8)>>(text);
    }
}

#[test]
fn raw_values_and_flattened_keys_are_read_as_ron_reads_them() {
    for text in ["( 1 ,Some( 2 ))", "(1,Some(2))", "((1),None)"] {
        assert_read_as_by_ron::<(Box<RawValue>, Option<Box<RawValue>>)>(text);
    }
    for text in [r#"{"type":1,"größe":"Unit"}"#, r#"{type:1,größe:"Unit"}"#] {
        assert_read_as_by_ron::<Flat>(text);
    }
}

#[test]
fn a_refusal_names_the_field_that_would_change() {
    let details = Newtype(json!({"a": 1}));
    let refusal = round_trip(&Internal::Note { details }).unwrap_err();
    assert!(
        refusal.contains("Internal` would come back changed, in the field `details`"),
        "{refusal}"
    );
}
