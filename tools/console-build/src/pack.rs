//! The console as the server sends it: one page, and files in two compressions. Browsers offer
//! Brotli only over TLS and on the same machine; over plain HTTP they take gzip.

use std::io::Write;

use anyhow::{Context, Result};
use brotli::enc::BrotliEncoderParams;
use brotli::enc::backward_references::BrotliEncoderMode::{
    BROTLI_FORCE_MSB_PRIOR, BROTLI_MODE_GENERIC,
};
use flate2::Compression;
use flate2::write::GzEncoder;

use crate::Mode;
use crate::names::{Sources, fill, name};

/// Everything that is served.
#[derive(Debug)]
pub(crate) struct Site {
    /// The page.
    pub(crate) index: String,
    /// What it loads.
    pub(crate) assets: Vec<Packed>,
}

/// One file in both compressions.
#[derive(Debug)]
pub(crate) struct Packed {
    /// Its name below `/assets/`.
    pub(crate) name: String,
    /// With Brotli.
    pub(crate) br: Vec<u8>,
    /// With gzip.
    pub(crate) gz: Vec<u8>,
}

impl Site {
    /// Names and compresses the files, and writes their names where they are loaded.
    pub(crate) fn new(sources: &Sources, glue: &str, module: &[u8], mode: Mode) -> Result<Self> {
        let css = name("console", "css", sources.css.as_bytes());
        let js = name("app", "js", glue.as_bytes());
        let wasm = name("app", "wasm", module);
        let script = fill(&sources.boot, &[("js", &js), ("wasm", &wasm)])?;
        let boot = name("boot", "js", script.as_bytes());
        let values = [("css", css.as_str()), ("boot", &boot), ("js", &js), ("wasm", &wasm)];
        let index = fill(&sources.index, &values)?;
        let assets = vec![
            Packed::new(css, sources.css.as_bytes(), mode)?,
            Packed::new(boot, script.as_bytes(), mode)?,
            Packed::new(js, glue.as_bytes(), mode)?,
            Packed::new(wasm, module, mode)?,
        ];
        Ok(Self { index, assets })
    }
}

impl Packed {
    /// Compresses a file.
    pub(crate) fn new(name: String, content: &[u8], mode: Mode) -> Result<Self> {
        let br = brotli(content, mode).with_context(|| name.clone())?;
        let gz = gzip(content, mode).with_context(|| name.clone())?;
        Ok(Self { name, br, gz })
    }
}

fn brotli(mut content: &[u8], mode: Mode) -> Result<Vec<u8>> {
    // The encoder takes the module for text, which makes it 1.4 % larger.
    let is_module = content.starts_with(b"\0asm");
    let parameters = BrotliEncoderParams {
        mode: if is_module { BROTLI_FORCE_MSB_PRIOR } else { BROTLI_MODE_GENERIC },
        quality: if mode == Mode::Release { 11 } else { 5 },
        lgwin: 24,
        size_hint: content.len(),
        ..BrotliEncoderParams::default()
    };
    let mut packed = Vec::new();
    brotli::BrotliCompress(&mut content, &mut packed, &parameters)?;
    Ok(packed)
}

fn gzip(content: &[u8], mode: Mode) -> Result<Vec<u8>> {
    let level = if mode == Mode::Release { Compression::best() } else { Compression::fast() };
    let mut packed = GzEncoder::new(Vec::new(), level);
    packed.write_all(content)?;
    Ok(packed.finish()?)
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use super::*;

    #[test]
    fn a_site_loads_what_it_has() {
        let sources = Sources {
            css: "a { color: red }".to_owned(),
            index: "{{css}} {{boot}} {{js}} {{wasm}}".to_owned(),
            boot: "import('{{js}}', '{{wasm}}')".to_owned(),
        };
        let site = Site::new(&sources, "export default 1", &vec![0; 100_000], Mode::Release)
            .expect("packed");
        let names: Vec<&str> = site.assets.iter().map(|asset| asset.name.as_str()).collect();
        assert_eq!(site.index, names.join(" "));

        let module = &site.assets[3];
        assert!(module.br.len() < 1_000);
        let mut text = Vec::new();
        brotli::Decompressor::new(module.br.as_slice(), 4_096).read_to_end(&mut text).expect("br");
        assert_eq!(text, vec![0; 100_000]);
        text.clear();
        flate2::read::GzDecoder::new(module.gz.as_slice()).read_to_end(&mut text).expect("gz");
        assert_eq!(text, vec![0; 100_000]);
    }
}
