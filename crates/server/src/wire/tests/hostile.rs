//! Decoding of invalid and malicious bytes.

use bytes::Bytes;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::{Index, select};
use raft_consensus::types::{AppendEntriesResponse, ClusterId, LogIndex, Message, NodeId, Round};

use super::document::example_envelopes;
use super::strategies::envelopes;
use super::{CLUSTER, HELLO, RECEIVER, decode, decoder, drain, encode, envelope, opened, outbound};
use crate::wire::message::Kind;
use crate::wire::writer::FrameWriter;
use crate::wire::{
    Decoder, Encoder, Fault, Hello, HelloFault, Limits, PROTOCOL_VERSION, Versions, WireError, frame,
};

/// Returns a frame with this body and a correct checksum.
fn frame_with(kind: u8, body: &[u8]) -> Bytes {
    let mut writer = FrameWriter::new(Limits::default());
    let frame = frame::write(&mut writer, kind, u32::MAX, |writer| {
        writer.bytes(body);
        Ok(())
    });
    frame.unwrap()
}

/// Decodes bytes after a hello, which must fail. Returns the fault and its offset after the hello.
#[track_caller]
fn refusal(bytes: impl Into<Bytes>) -> (u64, Fault) {
    let (mut decoder, hello) = opened();
    decoder.feed(bytes.into());
    let WireError { offset, fault } = drain(&mut decoder).expect_err("invalid bytes must be refused");
    (offset - hello, fault)
}

fn append(body: &[u8]) -> Bytes {
    frame_with(Kind::Append.byte(), body)
}

/// Beginning of an append request, before its runs: term 5, previous entry 8 of term 5, commit
/// index 8, round 1.
const HEAD: [u8; 5] = [5, 8, 0, 0, 1];

fn runs(bytes: &[u8]) -> Bytes {
    append(&[&HEAD, bytes].concat())
}

/// Offset of the runs in a frame of up to 127 bytes.
const RUNS_AT: u64 = 7;

#[test]
fn invalid_frame_lengths_are_refused() {
    let oversized = |length| Fault::Oversized {
        length,
        limit: 64 << 20,
    };
    assert_eq!(
        refusal(vec![0x81, 0x80, 0x80, 0x20]),
        (0, oversized((64 << 20) + 1))
    );
    assert_eq!(
        refusal(vec![0xff, 0xff, 0xff, 0xff, 0x7f]),
        (0, oversized((1 << 35) - 1))
    );
    assert_eq!(
        refusal(vec![0xff; 5]),
        (0, Fault::Number),
        "a length of six bytes"
    );
    assert_eq!(refusal(vec![0x85, 0x00]), (0, Fault::Number), "a padded length");
    for length in 0..5 {
        let bytes = vec![length];
        let length = u64::from(length);
        assert_eq!(refusal(bytes), (0, Fault::Undersized { length }));
    }
}

#[test]
fn large_counts_are_refused_before_allocation() {
    let many = |count: u64, form: u64| {
        let (digits, length) = crate::wire::writer::encode_varint(count << 3 | form);
        digits[..length].to_vec()
    };
    let count = |found, most| Fault::Count { found, most };
    // A million entries that take no bytes.
    for form in 1..8 {
        let bytes = [many(1 << 20, form), vec![0, 1]].concat();
        let (_, fault) = refusal(runs(&bytes));
        assert!(
            matches!(fault, Fault::Count { found: 0x10_0000, .. }),
            "form {form}: {fault}"
        );
    }
    assert_eq!(
        refusal(runs(&[2 << 3, 0])),
        (RUNS_AT, count(2, 1)),
        "two no-ops in a run"
    );
    assert_eq!(
        refusal(runs(&[1, 0])),
        (RUNS_AT, Fault::NoEntries),
        "a run without entries"
    );
    assert_eq!(refusal(runs(&[])), (RUNS_AT, Fault::NoEntries), "no run");
    let empty = Fault::Code {
        what: "a length above 0",
        found: 0,
    };
    assert_eq!(
        refusal(runs(&[1 << 3 | 2, 0, 0])),
        (RUNS_AT + 2, empty),
        "empty commands of the same length"
    );
    let too_long = runs(&[2 << 3 | 2, 0, 2, b'a', b'b', b'c']);
    assert_eq!(
        refusal(too_long),
        (RUNS_AT + 3, Fault::EndsEarly),
        "two commands in three bytes"
    );
    let endless = [vec![2 << 3 | 2, 0], vec![0xff; 9], vec![1, b'a', b'b']].concat();
    assert_eq!(
        refusal(runs(&endless)).1,
        Fault::EndsEarly,
        "lengths that overflow"
    );
    let few = Limits {
        items: 3,
        ..Limits::default()
    };
    let mut decoder = Decoder::new(CLUSTER, RECEIVER, few);
    decoder.feed(HELLO.encode());
    decoder.feed(runs(&[8, 0, 8, 0, 8, 0]));
    assert!(matches!(decoder.next_message(), Ok(Some(_))), "three no-ops");
    decoder.feed(runs(&[8, 0, 8, 0, 8, 0, 8, 0]));
    assert!(matches!(
        decoder.next_message(),
        Err(WireError {
            fault: Fault::Count { found: 1, most: 0 },
            ..
        })
    ));
}

#[test]
fn invalid_values_are_refused() {
    let at_end = |index: [u8; 10]| append(&[&[5][..], &index, &[0, 0, 1, 8, 0]].concat());
    let last_but_one = [0xfe, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01];
    assert_eq!(refusal(at_end(last_but_one)), (3, Fault::PastTheEnd));
    let past_64_bits = [0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x02];
    assert_eq!(refusal(at_end(past_64_bits)), (3, Fault::Number));
    let kind = Kind::VoteGranted.byte();
    assert_eq!(
        refusal(frame_with(kind, &[0x85, 0x00])),
        (2, Fault::Number),
        "a padded number"
    );
    assert_eq!(refusal(frame_with(kind, &[5, 6])), (3, Fault::TooManyBytes(1)));
    assert_eq!(refusal(frame_with(kind, &[])), (2, Fault::EndsEarly));
    assert_eq!(refusal(frame_with(0x7f, &[5])), (1, Fault::Kind(0x7f)));
    let push = |news: &[u8]| frame_with(Kind::GossipPush.byte(), &[&[5, 1, 3][..], news].concat());
    assert_eq!(refusal(push(&[2, b'a', b' ', 0, 0, 0, 0])), (5, Fault::Address));
    assert_eq!(
        refusal(push(&[2, 0xc3, 0x28, 0, 0, 0, 0])),
        (5, Fault::Address),
        "invalid UTF-8"
    );
    let billion = [0x80, 0x94, 0xeb, 0xdc, 0x03];
    let long = push(&[&[1, b'a', 0, 0, 7][..], &billion].concat());
    assert_eq!(refusal(long), (10, Fault::Nanos(1_000_000_000)));
    // Form 3: a configuration with the voters 2 and 1.
    assert_eq!(
        refusal(runs(&[1 << 3 | 3, 0, 2, 2, 1, 0, 0, 0, 0])),
        (RUNS_AT + 4, Fault::Order)
    );
    let unknown_request = Fault::Code {
        what: "a kind of request",
        found: 99,
    };
    assert_eq!(
        refusal(frame_with(Kind::Forward.byte(), &[5, 3, 9, 99])),
        (5, unknown_request)
    );
}

fn hello_refusal(bytes: Bytes) -> WireError {
    let mut decoder = decoder();
    decoder.feed(bytes);
    let error = decoder.next_message().expect_err("invalid bytes must be refused");
    assert_eq!(decoder.hello(), None);
    error
}

#[test]
fn invalid_hellos_are_refused_with_a_reason() {
    let refused = |hello: HelloFault| WireError {
        offset: 0,
        fault: hello.into(),
    };
    let missing = refused(HelloFault::Missing);
    assert_eq!(hello_refusal(Bytes::from_static(b"GET / HTTP/1.1\r\n")), missing);
    assert_eq!(
        hello_refusal(Bytes::from_static(b"GE")),
        missing,
        "two bytes are enough"
    );
    let message = encode(&example_envelopes()[0]);
    assert_eq!(hello_refusal(message), missing, "a message instead of the hello");
    assert_eq!(
        hello_refusal(Bytes::from_static(&[0xff, 0xff, 0xff, 0x1f])),
        missing,
        "too long"
    );
    let (found, supported) = (PROTOCOL_VERSION + 1, Versions::SUPPORTED);
    let newer = Hello {
        version: found,
        ..HELLO
    };
    assert_eq!(
        hello_refusal(newer.encode()),
        refused(HelloFault::Version { found, supported })
    );
    let (found, expected) = (ClusterId::new(8), CLUSTER);
    let foreign = Hello {
        cluster: found,
        ..HELLO
    };
    assert_eq!(
        hello_refusal(foreign.encode()),
        refused(HelloFault::Cluster { found, expected })
    );
    let (found, expected) = (NodeId::new(3), RECEIVER);
    let astray = Hello { to: found, ..HELLO };
    assert_eq!(
        hello_refusal(astray.encode()),
        refused(HelloFault::Receiver { found, expected })
    );
    let mirrored = Hello {
        from: RECEIVER,
        ..HELLO
    };
    assert_eq!(
        hello_refusal(mirrored.encode()),
        refused(HelloFault::Ourselves(RECEIVER))
    );
}

#[test]
fn a_hello_comes_once() {
    assert_eq!(refusal(HELLO.encode()), (0, Fault::SecondHello));
}

/// After an error, a link must return no more messages.
#[test]
fn a_link_stays_closed_after_a_fault() {
    let (mut decoder, _) = opened();
    let message = encode(&envelope(
        5,
        Message::AppendEntriesResponse(AppendEntriesResponse::Matched {
            through: LogIndex::new(3),
            round: Round::new(1),
        }),
    ));
    decoder.feed(message.clone());
    decoder.feed(Bytes::from_static(&[0]));
    decoder.feed(message.clone());
    assert!(
        matches!(decoder.next_message(), Ok(Some(_))),
        "earlier messages stay valid"
    );
    let error = decoder.next_message().expect_err("a frame of no bytes");
    decoder.feed(message);
    assert_eq!(decoder.next_message(), Err(error.clone()));
    assert_eq!(decoder.end(), Err(error));
    assert_eq!(decoder.hello(), Some(&HELLO), "the sender must still be known");
}

/// An incomplete frame must not become a message, and the decoder must report it at the end.
#[test]
fn truncated_frames_are_no_messages() {
    let hello = HELLO.encode();
    for end in 1..hello.len() {
        let mut decoder = decoder();
        decoder.feed(hello.slice(..end));
        assert_eq!(decoder.next_message(), Ok(None));
        assert!(decoder.end().is_err(), "{end} bytes of a hello");
    }
    for envelope in example_envelopes() {
        let frame = encode(&envelope);
        for end in 1..frame.len() {
            let (mut decoder, before) = opened();
            decoder.feed(frame.slice(..end));
            assert_eq!(decoder.next_message(), Ok(None), "{end} bytes of {envelope:?}");
            let offset = before + end as u64;
            let fault = Fault::EndsEarly;
            assert_eq!(decoder.end(), Err(WireError { offset, fault }));
        }
    }
}

/// A truncated body with a correct checksum must be refused.
#[test]
fn truncated_bodies_are_refused() {
    for envelope in example_envelopes() {
        let frame = encode(&envelope);
        let kind = Kind::for_message(&envelope.message).byte();
        let body = &frame[2..frame.len() - 4];
        for end in 0..body.len() {
            match decode(frame_with(kind, &body[..end])) {
                Err(_) => {}
                // An append request that ends after a run is valid, but has fewer entries.
                Ok(messages) => assert!(kind == Kind::Append.byte() && messages[0] != envelope),
            }
        }
    }
}

/// The checksum must detect every flipped bit. A wrong length can make the following bytes part of
/// the frame.
#[test]
fn every_flipped_bit_is_detected() {
    let filler = encode(&example_envelopes()[0]).repeat(2_000);
    for envelope in example_envelopes() {
        let frame = encode(&envelope);
        for bit in 0..frame.len() * 8 {
            let mut bytes = frame.to_vec();
            bytes[bit / 8] ^= 1 << (bit % 8);
            bytes.extend_from_slice(&filler);
            let (mut decoder, _) = opened();
            decoder.feed(bytes.into());
            let first = decoder.next_message();
            assert!(first.is_err(), "bit {bit} of {envelope:?}: {first:?}");
        }
    }
    for bit in 0..HELLO.encode().len() * 8 {
        let mut bytes = HELLO.encode().to_vec();
        bytes[bit / 8] ^= 1 << (bit % 8);
        bytes.extend_from_slice(&filler);
        let mut decoder = decoder();
        decoder.feed(bytes.into());
        assert!(decoder.next_message().is_err(), "bit {bit} of the hello");
    }
}

#[test]
fn an_incomplete_frame_takes_at_most_twice_its_received_bytes() {
    let (mut decoder, _) = opened();
    // The claimed length is the largest allowed one.
    decoder.feed(Bytes::from_static(&[0x80, 0x80, 0x80, 0x20]));
    assert_eq!(decoder.next_message(), Ok(None));
    let mut come = 4;
    for length in (0..12).map(|power| 1 << power) {
        decoder.feed(Bytes::from(vec![1; length]));
        assert_eq!(decoder.next_message(), Ok(None));
        come += length;
        assert!(
            decoder.partial_capacity() <= 2 * come,
            "{} for {come} bytes",
            decoder.partial_capacity()
        );
    }
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    /// Random bodies with a correct checksum. Each must be refused, or give a message that survives
    /// a round trip.
    #[test]
    fn random_bodies_never_panic(
        kind in select(Kind::ALL),
        body in vec(prop_oneof![3 => 0..20_u8, 1 => any::<u8>()], 0..60),
    ) {
        let _ = check_round_trip(&frame_with(kind.byte(), &body));
    }

    #[test]
    fn changed_messages_never_panic(
        envelope in envelopes(),
        changes in vec((any::<Index>(), any::<u8>()), 1..4),
    ) {
        let frame = encode(&envelope);
        let length_bytes = if frame[0] < 0x80 { 1 } else { 2 };
        let mut body = frame[length_bytes + 1..frame.len() - 4].to_vec();
        for (index, byte) in changes {
            let place = index.index(body.len());
            body[place] = byte;
        }
        let _ = check_round_trip(&frame_with(frame[length_bytes], &body));
    }

    #[test]
    fn random_bytes_never_panic(bytes in vec(any::<u8>(), 0..200), is_open in any::<bool>()) {
        let mut decoder = if is_open { opened().0 } else { decoder() };
        decoder.feed(bytes.into());
        let _ = drain(&mut decoder);
        let _ = decoder.end();
    }
}

/// Checks that decoded messages survive encoding and decoding.
fn check_round_trip(frame: &Bytes) -> Result<(), WireError> {
    for message in decode(frame.clone())? {
        let mut encoder = Encoder::new(message.from, Limits::default());
        let frame = encoder.encode(&outbound(message.clone())).unwrap();
        assert_eq!(decode(frame), Ok(vec![message]));
    }
    Ok(())
}
