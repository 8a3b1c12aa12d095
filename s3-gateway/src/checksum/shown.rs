//! How answers show checksums: in headers and as elements of documents.

use coffer_storage_engine::object::{ChecksumKind, VersionInfo};
use coffer_types::ChecksumValue;
use hyper::header::{HeaderMap, HeaderName, HeaderValue};

use super::NAMES;
use crate::wire;
use crate::xml::Document;

/// `x-amz-checksum-type`.
pub(crate) const TYPE: HeaderName = HeaderName::from_static("x-amz-checksum-type");

/// The checksums of an object or of a part.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Shown<'a> {
    checksums: &'a [ChecksumValue],
    /// The kind to show, if any.
    kind: Option<ChecksumKind>,
    /// For composite checksums of an object: the number of parts that they are computed over.
    parts: Option<u16>,
}

impl<'a> Shown<'a> {
    /// The checksums of an object with this number of parts.
    pub(crate) fn of_object(
        checksums: &'a [ChecksumValue],
        kind: ChecksumKind,
        parts: u16,
    ) -> Self {
        let parts = (kind == ChecksumKind::Composite).then_some(parts);
        Self { checksums, kind: Some(kind), parts }
    }

    /// The checksums of a version.
    pub(crate) fn of_version(info: &'a VersionInfo) -> Self {
        Self::of_object(&info.checksums, info.checksum_kind, info.parts.count())
    }

    /// The checksums of a version, without the `-N` after a composite one.
    pub(crate) fn without_part_count(info: &'a VersionInfo) -> Self {
        Self { parts: None, ..Self::of_version(info) }
    }

    /// The checksums of a part. `of` is the kind to show with them, if any: that of the object's
    /// checksums.
    pub(crate) fn of_part(checksums: &'a [ChecksumValue], of: Option<ChecksumKind>) -> Self {
        Self { checksums, kind: of, parts: None }
    }

    /// Adds them to the headers of an answer.
    pub(crate) fn add_headers(&self, headers: &mut HeaderMap) {
        for checksum in self.checksums {
            let (_, name) = NAMES[checksum.algorithm() as usize];
            let value = HeaderValue::try_from(self.text(checksum)).expect("base64 and digits");
            headers.insert(HeaderName::from_static(name), value);
        }
        if let Some(kind) = self.told_kind() {
            headers.insert(TYPE, HeaderValue::from_static(wire::kind_name(kind)));
        }
    }

    /// Writes them at the current place of a document.
    pub(crate) fn write(&self, document: &mut Document) {
        for checksum in self.checksums {
            let name = format!("Checksum{}", checksum.algorithm().name());
            document.fixed(&name, &self.text(checksum));
        }
        if let Some(kind) = self.told_kind() {
            document.fixed("ChecksumType", wire::kind_name(kind));
        }
    }

    fn told_kind(&self) -> Option<ChecksumKind> {
        self.kind.filter(|_| !self.checksums.is_empty())
    }

    /// Base64. For a composite checksum of an object, a dash and the number of parts follow.
    fn text(&self, checksum: &ChecksumValue) -> String {
        let mut text = base64_simd::STANDARD.encode_to_string(checksum.as_bytes());
        if let Some(parts) = self.parts {
            text.push('-');
            text.push_str(&parts.to_string());
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use coffer_types::ChecksumAlgorithm;

    use super::*;

    #[test]
    fn composites_name_how_many_parts_they_have() {
        let sum = ChecksumValue::new(ChecksumAlgorithm::Crc32, &[0; 4]).expect("four bytes");
        let sums = [sum];
        let headers = |shown: Shown<'_>| {
            let mut headers = HeaderMap::new();
            shown.add_headers(&mut headers);
            let text = |name: &str| {
                headers.get(name).map_or("", |value| value.to_str().expect("ASCII")).to_owned()
            };
            (text("x-amz-checksum-crc32"), text("x-amz-checksum-type"))
        };
        let told = |sum: &str, kind: &str| (sum.to_owned(), kind.to_owned());
        let composite = Shown::of_object(&sums, ChecksumKind::Composite, 3);
        assert_eq!(headers(composite), told("AAAAAA==-3", "COMPOSITE"));
        let full = Shown::of_object(&sums, ChecksumKind::FullObject, 3);
        assert_eq!(headers(full), told("AAAAAA==", "FULL_OBJECT"));
        assert_eq!(headers(Shown::of_part(&sums, None)), told("AAAAAA==", ""));
        let part = Shown::of_part(&sums, Some(ChecksumKind::Composite));
        assert_eq!(headers(part), told("AAAAAA==", "COMPOSITE"));
        assert_eq!(headers(Shown::of_object(&[], ChecksumKind::FullObject, 0)), told("", ""));

        let mut document = Document::without_namespace(0);
        composite.write(&mut document);
        let text = document.finish("x");
        let text = std::str::from_utf8(&text).expect("UTF-8");
        let expected =
            "<ChecksumCRC32>AAAAAA==-3</ChecksumCRC32><ChecksumType>COMPOSITE</ChecksumType>";
        assert!(text.contains(expected), "{text}");
    }
}
