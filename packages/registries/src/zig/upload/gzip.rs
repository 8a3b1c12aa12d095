//! gzip with a fixed compressor. Repairing a version needs the very bytes that were stored, and the
//! backend of flate2 depends on the features that other crates enable.

use std::io::{self, Write};

use flate2::Crc;
use miniz_oxide::DataFormat;
use miniz_oxide::deflate::core::{CompressorOxide, TDEFLFlush, compress_to_output};

/// Deflate, with no name, date or operating system.
const HEADER: [u8; 10] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff];
const LEVEL: u8 = 6;

pub(super) struct Gzip<W> {
    output: W,
    compressor: Box<CompressorOxide>,
    crc: Crc,
}

impl<W: Write> Gzip<W> {
    pub(super) fn new(mut output: W) -> io::Result<Self> {
        let mut compressor = Box::<CompressorOxide>::default();
        compressor.set_format_and_level(DataFormat::Raw, LEVEL);
        output.write_all(&HEADER)?;
        Ok(Self { output, compressor, crc: Crc::new() })
    }

    fn compress(&mut self, bytes: &[u8], flush: TDEFLFlush) -> io::Result<usize> {
        let mut result = Ok(());
        let (_, read) = compress_to_output(&mut self.compressor, bytes, flush, |packed| {
            result = self.output.write_all(packed);
            result.is_ok()
        });
        self.crc.update(&bytes[..read]);
        result.map(|()| read)
    }

    pub(super) fn finish(mut self) -> io::Result<W> {
        self.compress(&[], TDEFLFlush::Finish)?;
        self.output
            .write_all([self.crc.sum(), self.crc.amount()].map(u32::to_le_bytes).as_flattened())?;
        Ok(self.output)
    }
}

impl<W: Write> Write for Gzip<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.compress(bytes, TDEFLFlush::None)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.output.flush()
    }
}
