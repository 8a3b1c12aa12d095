//! Golden bytes. Those of the ciphers were computed with Python's `blake3` and `cryptography`, from
//! the descriptions in `encryption/`.

use coffer_types::{AccountId, ChecksumAlgorithm, ChecksumValue, Timestamp};
use zeroize::Zeroizing;

use super::Fixed;
use crate::encryption::external::{ExternalSecret, combine};
use crate::encryption::frames::FRAME_LEN;
use crate::encryption::{DataKey, KeyRecord, MasterKey};
use crate::extents::Pieces;
use crate::keys::{BodySealer, CustomerKey, KeyName, KeyState, frame_buffers};
use crate::model::{ChecksumKind, Envelope, Master, TagRow};

fn unhex(text: &str) -> Vec<u8> {
    let byte = |at| u8::from_str_radix(&text[at..at + 2], 16).expect("hexadecimal");
    (0..text.len()).step_by(2).map(byte).collect()
}

fn customer_data_key() -> DataKey {
    DataKey::generate_for(&CustomerKey::new(Zeroizing::new([1; 32])), &Fixed(7))
}

fn name(text: &str) -> KeyName {
    KeyName::parse(text).expect("a name")
}

#[test]
fn golden_bytes_of_frames() {
    let seal = |plain: Vec<u8>| {
        let mut pieces = Pieces::default();
        pieces.push(plain.into());
        BodySealer::new(customer_data_key().cipher(), frame_buffers()).seal(&pieces, true).join()
    };
    assert_eq!(seal(b"hello".to_vec()), unhex("dea2e69292f4cb55033ece4c97ca729e46dbb5baaa"));
    let tag_and_second = "6b002ca35c6e987a8afe531d65e324034227ca02c5b506d2a7061f1582c157e976";
    assert_eq!(seal(vec![0; FRAME_LEN + 1])[FRAME_LEN..], unhex(tag_and_second));
    assert!(seal(Vec::new()).is_empty());
}

#[test]
fn golden_bytes_of_hidden_digests() {
    let key = customer_data_key();
    let etag = key.etag([2; 16]).to_etag();
    assert_eq!(etag.as_str(), "af0bcbf16cf9429c80b9eda992b2f9fe");
    let mut checksums = [ChecksumValue::new(ChecksumAlgorithm::Crc64Nvme, &[0; 8]).expect("8")];
    key.toggle_checksums(&mut checksums, ChecksumKind::FullObject, &etag);
    assert_eq!(checksums[0].as_bytes(), unhex("daf648f8f3b0d67c"));
    assert_eq!(key.toggle_crc64(0xdaf6_48f8_f3b0_d67c, &etag), 0);

    let managed = DataKey::generate(Master::Managed { id: [0; 8] }, &[1; 32], &Fixed(7));
    assert_eq!((managed.etag([2; 16]), managed.toggle_crc64(5, &etag)), (TagRow::Md5([2; 16]), 5));
}

#[test]
fn golden_bytes_of_envelopes() {
    let of = |master| Envelope { salt: [7; 16], master };
    let check = unhex("566c8e34961dcfc8db2c1d7abf159046");
    let cases = [
        (of(Master::Managed { id: [3; 8] }), [&[0][..], &[3; 8]].concat()),
        (
            of(Master::Named { id: [3; 8], name: name("k") }),
            [&[1][..], &[3; 8], &[1, b'k']].concat(),
        ),
        (customer_data_key().envelope().clone(), [&[2][..], &check].concat()),
    ];
    for (envelope, master) in cases {
        let golden = [&[1][..], &[7; 16], &master].concat();
        assert_eq!(envelope.encode(), golden);
        assert_eq!(Envelope::decode(&golden), Some(envelope));
        assert!((0..golden.len()).all(|len| Envelope::decode(&golden[..len]).is_none()));
        assert_eq!(Envelope::decode(&[&golden[..], &[0]].concat()), None);
        assert_eq!(Envelope::decode(&[&[2], &golden[1..]].concat()), None);
    }
}

#[test]
fn golden_bytes_of_a_key() {
    let at = Timestamp::from_millis;
    let record = KeyRecord {
        state: KeyState::PendingDeletion { after: at(7) },
        rotated: Some(at(6)),
        retired: vec![MasterKey::generate(&Fixed(4))],
        ..KeyRecord::generate(AccountId::from_bytes([9; 32]), name("k"), at(5), &Fixed(3))
    };
    let golden = [&[1][..], &[9; 32], &[1, b'k', 2, 7, 5, 1, 6], &[3; 40], &[1], &[4; 40]].concat();
    let newest = [&[2], &golden[1..], &[0]].concat();
    assert_eq!(*record.encode(), newest);
    for bytes in [&golden, &newest] {
        assert_eq!(*KeyRecord::decode(bytes).expect("decodes").encode(), newest);
    }
}

#[test]
fn golden_bytes_of_an_external_key() {
    let (owner, created) = (AccountId::from_bytes([9; 32]), Timestamp::from_millis(5));
    let mut record = KeyRecord::generate(owner, name("k"), created, &Fixed(3));
    let (service_key, ciphertext, masters) = ("s".to_owned(), "c".to_owned(), Vec::new());
    let earlier = vec!["b".to_owned()];
    let secret =
        ExternalSecret { id: [8; 16], service_key, version: 2, ciphertext, earlier, masters };
    record.bind(record.current.id, &secret);
    record.rotate(Timestamp::from_millis(6), &Fixed(4));
    let key = [&[2][..], &[9; 32], &[1, b'k', 0, 5, 1, 6], &[4; 40], &[1], &[3; 40]].concat();
    let external =
        [&[1][..], &[8; 16], &[1, b's', 2, 1, b'c', 1, 1, b'b', 2], &[3; 8], &[4; 8]].concat();
    let golden = [key, external].concat();
    assert_eq!(*record.encode(), golden);
    assert_eq!(*KeyRecord::decode(&golden).expect("decodes").encode(), golden);

    let message = [&b"coffer external key 1"[..], &[2; 32]].concat();
    assert_eq!(*combine(&[1; 32], &[2; 32]), *blake3::keyed_hash(&[1; 32], &message).as_bytes());
}

#[test]
fn key_names_are_safe_in_paths() {
    assert!(
        ["a", "7", "Logs_2026.v-1", &"a".repeat(64)].map(KeyName::parse).iter().all(Result::is_ok)
    );
    let invalid = ["", ".", "..", "-a", "a/b", "a b", "é", &"a".repeat(65)];
    assert!(invalid.map(KeyName::parse).iter().all(Result::is_err));
}
