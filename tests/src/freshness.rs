//! Detects a binary that is older than its sources. `cargo test -p coffer-tests` does not build the
//! server, so without this check the tests could pass against old code.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// A source of `binary` that changed or disappeared after it was built.
///
/// The sources are those in the make rule that cargo writes beside each binary, as `NAME.d`.
pub(crate) fn changed_source(binary: &Path) -> Option<PathBuf> {
    let dep_info = binary.with_extension("d");
    let (Some(built), Ok(rule)) = (modified(binary), fs::read_to_string(&dep_info)) else {
        return Some(dep_info);
    };
    let sources = rule.split_once(": ").map_or("", |(_, sources)| sources).trim_end();
    // A backslash escapes a space in a path.
    let sources = sources.replace("\\ ", "\0");
    sources
        .split(' ')
        .map(|source| PathBuf::from(source.replace('\0', " ")))
        .find(|source| modified(source).is_none_or(|changed| changed > built))
}

fn modified(file: &Path) -> Option<SystemTime> {
    fs::metadata(file).and_then(|metadata| metadata.modified()).ok()
}

#[cfg(test)]
mod tests {
    use std::fs::File;
    use std::time::Duration;

    use super::*;

    fn create(file: &Path, seconds: u64) {
        let time = SystemTime::UNIX_EPOCH + Duration::from_secs(seconds);
        File::create(file).unwrap().set_modified(time).unwrap();
    }

    #[test]
    fn a_changed_or_missing_source_makes_the_binary_stale() {
        let directory = tempfile::tempdir().unwrap();
        let (binary, source) = (directory.path().join("coffer"), directory.path().join("a b.rs"));
        create(&source, 100);
        create(&binary, 200);
        assert_eq!(changed_source(&binary), Some(binary.with_extension("d")));

        let escaped = source.display().to_string().replace(' ', "\\ ");
        fs::write(binary.with_extension("d"), format!("coffer: {escaped}\n")).unwrap();
        assert_eq!(changed_source(&binary), None);
        create(&source, 300);
        assert_eq!(changed_source(&binary), Some(source.clone()));
        fs::remove_file(&source).unwrap();
        assert_eq!(changed_source(&binary), Some(source));
    }
}
