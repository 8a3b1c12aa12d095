//! Reed-Solomon on the units of one stripe.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Mutex;

use bytes::Bytes;
use reed_solomon_simd::ReedSolomonEncoder;
use reed_solomon_simd::engine::utils::xor;
use reed_solomon_simd::engine::{DefaultEngine, Engine, GF_ORDER, GfElement, ShardsRefMut};
use reed_solomon_simd::rate::{DefaultRateDecoder, RateDecoder};

use crate::format::geometry::Geometry;
use crate::sync::lock;

const VALID: &str = "a stripe has few units, of one even length";

/// Bytes of each unit that are encoded at once; a multiple of 64.
const COLUMN_LEN: usize = 8 << 10;

/// The parity units of a stripe, from its data units: their length is a multiple of 64 bytes.
///
/// Each 64 bytes of parity depend only on the same 64 bytes of the data units. So the stripe is
/// encoded in narrow columns, whose work area is cheap to make and stays in the CPU cache.
pub(super) fn encode(geometry: Geometry, units: &[Bytes]) -> Vec<Bytes> {
    let data = usize::from(geometry.data);
    let parity = usize::from(geometry.parity);
    if parity == 1 {
        return vec![encode_single_parity(units)];
    }
    let len = units[0].len();
    let mut encoder = ReedSolomonEncoder::new(data, parity, len.min(COLUMN_LEN)).expect(VALID);
    let mut parity_units: Vec<Vec<u8>> = (0..parity).map(|_| Vec::with_capacity(len)).collect();
    for start in (0..len).step_by(COLUMN_LEN) {
        let end = len.min(start + COLUMN_LEN);
        encoder.reset(data, parity, end - start).expect(VALID);
        for unit in units {
            encoder.add_original_shard(&unit[start..end]).expect(VALID);
        }
        let columns = encoder.encode().expect(VALID);
        for (unit, column) in parity_units.iter_mut().zip(columns.recovery_iter()) {
            unit.extend_from_slice(column);
        }
    }
    parity_units.into_iter().map(Bytes::from).collect()
}

/// A single parity unit is the XOR of the data units, which needs no work area.
fn encode_single_parity(units: &[Bytes]) -> Bytes {
    let mut parity = units[0].to_vec();
    for unit in &units[1..] {
        xor(parity.as_chunks_mut().0, unit.as_chunks().0);
    }
    parity.into()
}

/// Keeps its memory from one stripe to the next.
#[derive(Default)]
pub(super) struct Decoder(Option<DefaultRateDecoder<Remembering>>);

impl Decoder {
    /// The data units of a stripe, from as many verified units of any kind, by their indexes.
    pub(super) fn decode(
        &mut self,
        geometry: Geometry,
        mut units: BTreeMap<usize, Bytes>,
    ) -> Vec<Bytes> {
        let (data, parity) = (geometry.data.into(), geometry.parity.into());
        let recovery = units.split_off(&data);
        if let Some(len) = recovery.values().next().map(Bytes::len) {
            let engine = || Remembering(DefaultEngine::new());
            let new = || DefaultRateDecoder::new(data, parity, len, engine(), None).expect(VALID);
            let decoder = self.0.get_or_insert_with(new);
            decoder.reset(data, parity, len).expect(VALID);
            units.iter().try_for_each(|(at, it)| decoder.add_original_shard(*at, it)).expect(VALID);
            for (at, unit) in recovery {
                decoder.add_recovery_shard(at - data, unit).expect(VALID);
            }
            let decoded = decoder.decode().expect(VALID);
            units.extend(decoded.restored_original_iter().map(|(at, it)| (at, it.to_vec().into())));
        }
        units.into_values().collect()
    }
}

/// As [`Decoder::decode`], for one parity shard, which is the XOR of the data shards.
pub(super) fn decode_single_parity(
    geometry: Geometry,
    mut units: BTreeMap<usize, Bytes>,
) -> Vec<Bytes> {
    let data = usize::from(geometry.data);
    if let Some(parity) = units.remove(&data)
        && let Some(missing) = (0..data).find(|index| !units.contains_key(index))
    {
        let mut restored = Vec::from(parity);
        for unit in units.values() {
            xor(restored.as_chunks_mut().0, unit.as_chunks().0);
        }
        units.insert(missing, restored.into());
    }
    units.into_values().collect()
}

/// The library's engine, which remembers error locator polynomials. One depends only on which units
/// are missing, and takes almost as long to evaluate as a stripe takes to decode.
struct Remembering(DefaultEngine);

/// The arguments of an evaluation, and its result: 256 KiB.
type Evaluation = (Vec<GfElement>, usize, Vec<GfElement>);

/// Two of six units can be missing in 15 ways.
const EVALUATIONS_MAX: usize = 16;
static EVALUATIONS: Mutex<VecDeque<Evaluation>> = Mutex::new(VecDeque::new());

impl Engine for Remembering {
    fn fft(&self, data: &mut ShardsRefMut<'_>, at: usize, size: usize, used: usize, skew: usize) {
        self.0.fft(data, at, size, used, skew);
    }

    fn ifft(&self, data: &mut ShardsRefMut<'_>, at: usize, size: usize, used: usize, skew: usize) {
        self.0.ifft(data, at, size, used, skew);
    }

    fn mul(&self, x: &mut [[u8; 64]], log_m: GfElement) {
        self.0.mul(x, log_m);
    }

    fn eval_poly(erasures: &mut [GfElement; GF_ORDER], used: usize) {
        let is_it = |it: &&Evaluation| it.1 == used && it.0 == erasures[..];
        if let Some((.., result)) = lock(&EVALUATIONS).iter().find(is_it) {
            return erasures.copy_from_slice(result);
        }
        let argument = erasures.to_vec();
        DefaultEngine::eval_poly(erasures, used);
        let mut all = lock(&EVALUATIONS);
        all.truncate(EVALUATIONS_MAX - 1);
        all.push_front((argument, used, erasures.to_vec()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn units(geometry: Geometry) -> Vec<Bytes> {
        let stripe = (0..=250).cycle().take(128 * usize::from(geometry.data));
        let data: Vec<_> =
            stripe.collect::<Vec<u8>>().chunks(128).map(Bytes::copy_from_slice).collect();
        let parity = encode(geometry, &data);
        [data, parity].concat()
    }

    /// Another version of the library must compute the same, or get another code id.
    #[test]
    fn golden_parity() {
        let checksum = |(data, parity)| {
            crate::format::crc64(&units(Geometry::new(data, parity, 128)).concat())
        };
        assert_eq!(
            [(2, 1), (2, 2), (3, 2), (4, 2), (6, 2), (3, 3), (2, 4)].map(checksum),
            [
                0x7b1e_fb3c_b6a8_247a,
                0x0e2f_d544_0676_8508,
                0xc7ea_9269_74a9_9543,
                0x40ec_e854_d4c8_8d0d,
                0xfc71_bd08_7977_471a,
                0xc3a3_71c8_eaff_02f3,
                0x335f_97c2_f778_b4e7
            ]
        );
    }

    #[test]
    fn columns_give_the_parity_of_whole_units() {
        let mut noise = blake3::Hasher::new().finalize_xof();
        for len in [64, COLUMN_LEN, 2 * COLUMN_LEN + 192] {
            for (data, parity) in (2..16).flat_map(|data| (1..=16 - data).map(move |n| (data, n))) {
                let mut stripe = vec![0; len * usize::from(data)];
                noise.fill(&mut stripe);
                let units: Vec<_> = stripe.chunks(len).map(Bytes::copy_from_slice).collect();
                let whole = reed_solomon_simd::encode(data.into(), parity.into(), &units);
                let columns = encode(Geometry::new(data, parity, len), &units);
                assert_eq!(columns, whole.expect(VALID), "{data}+{parity}, {len} bytes");
            }
        }
    }

    #[test]
    fn a_single_parity_shard_is_the_xor_of_the_others() {
        for data in 2..=15 {
            let geometry = Geometry::new(data, 1, 128);
            let all = units(geometry);
            for lost in 0..all.len() {
                let left = all.iter().cloned().enumerate().filter(|(at, _)| *at != lost);
                assert_eq!(decode_single_parity(geometry, left.collect()), all[..data.into()]);
            }
        }
    }

    #[test]
    fn any_four_of_six_units_do() {
        let (geometry, mut decoder) = (Geometry::new(4, 2, 128), Decoder::default());
        let all = units(geometry);
        // The second time from what is remembered.
        for lost in (0..64_u8).chain(0..64).filter(|lost| lost.count_ones() == 2) {
            let left = all.iter().cloned().enumerate().filter(|(at, _)| lost >> at & 1 == 0);
            assert_eq!(decoder.decode(geometry, left.collect()), all[..4]);
        }
    }
}
