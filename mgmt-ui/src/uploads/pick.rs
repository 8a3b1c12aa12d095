//! Which files somebody has chosen, dropped or pasted, and where each was in its folder.

use js_sys::futures::JsFuture;
use js_sys::{Array, Promise, Reflect};
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{
    DataTransfer, File, FileList, FileSystemDirectoryEntry, FileSystemEntry, FileSystemFileEntry,
};

/// A file and its path, as `scans/2026/a.pdf`.
pub(super) struct Item {
    pub(super) file: File,
    pub(super) path: String,
}

impl Item {
    fn new(file: File) -> Self {
        let name = JsValue::from_str("webkitRelativePath");
        let path = Reflect::get(&file, &name).ok().and_then(|path| path.as_string());
        let path = path.filter(|path| !path.is_empty()).unwrap_or_else(|| file.name());
        Self { file, path }
    }
}

/// The result of a file picker, a drop or a paste.
#[derive(Default)]
pub(crate) struct Picked {
    pub(super) items: Vec<Item>,
    /// The paths of dropped files and folders that the browser could not read.
    pub(super) unreadable: Vec<String>,
}

/// Files of a file picker, or of the clipboard.
pub(crate) fn chosen(files: Option<FileList>) -> Picked {
    let Some(files) = files else {
        return Picked::default();
    };
    let items = (0..files.length()).filter_map(|at| files.get(at)).map(Item::new).collect();
    Picked { items, unreadable: Vec::new() }
}

/// Files that were dropped, and everything in folders that were. The browser forgets what was
/// dropped after the event, so its entries are taken before the future begins.
pub(crate) fn dropped(transfer: &DataTransfer) -> impl Future<Output = Picked> + use<> {
    let (mut picked, mut left) = (Picked::default(), Vec::new());
    let items = transfer.items();
    for item in (0..items.length()).filter_map(|at| items.get(at)) {
        match item.webkit_get_as_entry().ok().flatten() {
            Some(entry) => left.push(entry),
            // A file that is not on a disk, such as an image from another page, has no entry.
            None => picked.items.extend(item.get_as_file().ok().flatten().map(Item::new)),
        }
    }
    async move {
        while let Some(entry) = left.pop() {
            let path = entry.full_path();
            // Chromium does not expose the classes of entries, so a checked cast always fails.
            if entry.is_directory() {
                match entries_of(entry.unchecked_ref()).await {
                    Ok(entries) => left.extend(entries),
                    Err(_) => picked.unreadable.push(path),
                }
            } else {
                match file_of(entry.unchecked_ref()).await {
                    Ok(file) => picked.items.push(Item { file, path }),
                    Err(_) => picked.unreadable.push(path),
                }
            }
        }
        picked
    }
}

/// The direct children of a folder. The browser returns them in batches, and an empty one last.
async fn entries_of(folder: &FileSystemDirectoryEntry) -> Result<Vec<FileSystemEntry>, JsValue> {
    let reader = folder.create_reader();
    let mut entries = Vec::new();
    loop {
        let batch = Promise::new(&mut |resolve, reject| {
            if let Err(error) = reader.read_entries_with_callback_and_callback(&resolve, &reject) {
                let _ = reject.call1(&JsValue::NULL, &error);
            }
        });
        let batch = Array::from(&JsFuture::from(batch).await?);
        if batch.length() == 0 {
            return Ok(entries);
        }
        entries.extend(batch.iter().map(JsCast::unchecked_into::<FileSystemEntry>));
    }
}

async fn file_of(entry: &FileSystemFileEntry) -> Result<File, JsValue> {
    let file = Promise::new(&mut |resolve, reject| {
        entry.file_with_callback_and_callback(&resolve, &reject);
    });
    JsFuture::from(file).await?.dyn_into()
}
