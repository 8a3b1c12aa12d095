//! How object metadata is stored, for the S3 API and the management API alike.

/// The accepted storage classes. The engine stores their positions in this list: only ever append.
pub const STORAGE_CLASSES: [&str; 6] = [
    "STANDARD",
    "REDUCED_REDUNDANCY",
    "STANDARD_IA",
    "ONEZONE_IA",
    "INTELLIGENT_TIERING",
    "GLACIER_IR",
];

/// The most bytes of user metadata: names and values together.
pub const USER_METADATA_MAX: usize = 2 << 10;

/// Begins a stored value that was not UTF-8; each character after it stands for one byte. No header
/// can contain this character, so a value that was UTF-8 is never mistaken for one.
pub const RAW_BYTES: char = '\0';

/// The name of a stored storage class.
pub fn storage_class(class: u8) -> &'static str {
    STORAGE_CLASSES.get(usize::from(class)).copied().unwrap_or(STORAGE_CLASSES[0])
}
