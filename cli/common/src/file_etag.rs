//! The ETag that an upload of a local file would get, to compare the file with an object.

use std::io::{self, ErrorKind, Read};

use md5_simd::Md5;

const BUFFER_SIZE: usize = 256 << 10;

/// The ETag of everything in `source`, uploaded in one request.
pub fn single_part(source: &mut dyn Read) -> io::Result<String> {
    Ok(hex(md5(source)?))
}

/// The ETag of a multipart upload with parts of these sizes.
pub fn multipart(source: &mut dyn Read, part_sizes: &[u64]) -> io::Result<String> {
    let mut of_parts = Md5::new();
    for &size in part_sizes {
        of_parts.update(&md5(&mut Read::take(&mut *source, size))?);
    }
    Ok(format!("{}-{}", hex(of_parts.finalize()), part_sizes.len()))
}

fn md5(source: &mut dyn Read) -> io::Result<[u8; 16]> {
    let (mut md5, mut buffer) = (Md5::new(), vec![0; BUFFER_SIZE]);
    loop {
        match source.read(&mut buffer) {
            Ok(0) => return Ok(md5.finalize()),
            Ok(length) => md5.update(&buffer[..length]),
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
}

fn hex(digest: [u8; 16]) -> String {
    hex_simd::encode_to_string(digest, hex_simd::AsciiCase::Lower)
}
