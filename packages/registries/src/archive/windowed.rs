//! Decoders for xz and zstd. Their input chooses how much earlier output they keep in memory, so
//! that window is bounded. Each reads one stream, and nothing beyond it.

use std::io::{self, BufRead, ErrorKind, Read};

use lzma_rust2::XzReader;
use zstd::zstd_safe::zstd_sys::ZSTD_ErrorCode::ZSTD_error_frameParameter_windowTooLarge;

use super::wrong;

/// That of `xz -9`. Zig itself reads zstd with a window of at most 8 MiB.
const WINDOW_MAX_MIB: u32 = 64;

fn window_too_large() -> io::Error {
    wrong(format!("its compression needs a window of more than {WINDOW_MAX_MIB} MiB"))
}

/// One stream of xz.
pub(super) struct XzStream<R: Read>(XzReader<R>);

impl<R: Read> XzStream<R> {
    pub(super) fn new(input: R) -> Self {
        // The library counts its buffers too, which have about 100 KiB.
        Self(XzReader::new_mem_limit(input, false, (WINDOW_MAX_MIB + 1) << 10))
    }

    pub(super) fn into_inner(self) -> R {
        self.0.into_inner()
    }
}

impl<R: Read> Read for XzStream<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read(buffer).map_err(|error| match error.kind() {
            ErrorKind::OutOfMemory => window_too_large(),
            _ => error,
        })
    }
}

/// One frame of zstd. A skippable frame, with which `pzstd` begins, has no bytes.
pub(super) struct ZstdFrame<R>(zstd::Decoder<'static, R>);

impl<R: BufRead> ZstdFrame<R> {
    pub(super) fn new(input: R) -> Self {
        let mut decoder = zstd::Decoder::with_buffer(input).expect("memory for a decoder");
        decoder.window_log_max((WINDOW_MAX_MIB << 20).ilog2()).expect("a window that zstd allows");
        Self(decoder.single_frame())
    }

    pub(super) fn into_inner(self) -> R {
        self.0.finish()
    }
}

impl<R: BufRead> Read for ZstdFrame<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read(buffer).map_err(|error| {
            match error.get_ref().and_then(|cause| cause.downcast_ref::<zstd::Error>()) {
                Some(cause) if cause.is(ZSTD_error_frameParameter_windowTooLarge) => {
                    window_too_large()
                }
                _ => wrong("its zstd data is damaged or truncated, or needs a dictionary".into()),
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::archive::padded::Padded;

    /// What `xz -9` and `zstd` make of [`text`].
    const XZ: &str = "/Td6WFoAAATm1rRGAgAhARwAAAAQz1jM5JPfAIBdADGbyhnGNhnYcKHphxJG6VD/4fHKzxskJrOT\
        nefVb2/K8n3AKYqXs6s8yOgJ8MQmlIq7N2jAjvUHuUCHcDaOLnydM2m8FJXn6N8cW0gyYZRZnT/Q\
        CCpOaa4o5y9n0tvpnzkZh3PecbGp/Zlg0oNpWaRMH0f//q0FYc0/V+7bAXoAABeVrml+hFMWAAGc\
        AeCnEgBbUS3mscRn+wIAAAAABFla";
    const ZSTD: &str = "KLUv/QRYvAAAeGNvbnN0IHN0ZCA9IDE7CgEA7v+SzzpMAAAIbgEA/P85EAJNAAAIdAEA3BMdCAGi\
        PIrG";
    const SKIPPABLE: &[u8] = b"\x50\x2a\x4d\x18\x02\0\0\0ab";

    fn text() -> String {
        "const std = 1;\n".repeat(20_000)
    }

    fn xz(packed: &[u8]) -> io::Result<String> {
        io::read_to_string(Padded::new(packed, XzStream::new, XzStream::into_inner))
    }

    fn zstd(packed: &[u8]) -> io::Result<String> {
        io::read_to_string(Padded::new(packed, ZstdFrame::new, ZstdFrame::into_inner))
    }

    #[test]
    fn streams_in_a_row_are_decoded_and_verified() {
        for (decode, sample) in [(xz as fn(&[u8]) -> _, XZ), (zstd, ZSTD)] {
            let mut packed = base64_simd::STANDARD.decode_to_vec(sample).unwrap();
            let twice = [&packed[..], &packed[..], &[0; 7]].concat();
            assert_eq!(decode(&twice).unwrap(), text().repeat(2));
            assert!(decode(&[&packed[..], b"more"].concat()).is_err());
            assert!(decode(&packed[..packed.len() - 1]).is_err());
            *packed.last_mut().unwrap() ^= 1;
            assert!(decode(&packed).is_err());
        }
    }

    #[test]
    fn skippable_frames_are_skipped() {
        let frame = base64_simd::STANDARD.decode_to_vec(ZSTD).unwrap();
        assert_eq!(zstd(&[SKIPPABLE, &frame, SKIPPABLE].concat()).unwrap(), text());
        assert!(zstd(&SKIPPABLE[..9]).is_err());
    }

    #[test]
    fn streams_are_bounded_by_their_output() {
        // One block that repeats a byte.
        let frame = |len: u32| {
            let [low, middle, high, _] = (len * 8 + 3).to_le_bytes();
            [0x28, 0xb5, 0x2f, 0xfd, 0, 0x38, low, middle, high, b'a']
        };
        assert_eq!(zstd(&frame(1).repeat(100)).unwrap().len(), 100);
        assert_eq!(zstd(&frame(32 << 10).repeat(110)).unwrap().len(), 110 << 15);
        let error = zstd(&frame(1).repeat(101)).unwrap_err();
        assert!(error.to_string().contains("too many compressed streams"));
    }

    #[test]
    fn windows_are_bounded() {
        let frame = |window: u8| [0x28, 0xb5, 0x2f, 0xfd, 0, window, 9, 0, 0, b'a'];
        assert_eq!(zstd(&frame(0x80)).unwrap(), "a");
        // The headers of `xz --lzma2=dict=96MiB`.
        let headers =
            base64_simd::STANDARD.decode_to_vec("/Td6WFoAAATm1rRGAgAhAR0AAAB1qOR0").unwrap();
        for decoded in [zstd(&frame(0x81)), xz(&headers)] {
            assert!(decoded.unwrap_err().to_string().contains("more than 64 MiB"));
        }
    }
}
