//! The manifests of Zig packages.

use coffer_zig_package::{Manifest, PackageHasher, version_in_hash};

use crate::split_mode;

/// The input takes the place of `$`. Random bytes would never get past the fingerprint.
const FRAMES: [&str; 4] = [
    "$",
    r#".{.name=.demo,.fingerprint=0xd642dfa012345678,.version="1.0.0",.paths=.{""},$}"#,
    r#".{.name=.demo,.fingerprint=0xd642dfa012345678,.version="1.0.0",.paths=.{"$"}}"#,
    r#".{.name=.demo,.fingerprint=0xd642dfa012345678,.version="1.0.0$",.paths=.{""}}"#,
];

/// An error is one printable line. A valid manifest has a hash that needs no quoting and names its
/// version, and it means the same with CRLF line endings.
pub fn manifests(data: &[u8]) {
    let Some((mode, input)) = split_mode(data, 4) else { return };
    let text = FRAMES[usize::from(mode)].replace('$', &String::from_utf8_lossy(input));
    match Manifest::parse(text.as_bytes()) {
        Ok(manifest) => {
            let hash = PackageHasher::default().finish(&manifest);
            assert!(hash.chars().all(|c| c.is_ascii_alphanumeric() || "-_.+".contains(c)));
            assert_eq!(version_in_hash(&hash).as_ref(), Some(&manifest.version));
            let crlf = text.replace("\r\n", "\n").replace('\n', "\r\n");
            assert_eq!(Manifest::parse(crlf.as_bytes()), Ok(manifest));
        }
        Err(error) => assert!(!error.to_string().contains(char::is_control), "{error}"),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn generated_manifests() {
        crate::sweep(super::manifests);
    }
}
