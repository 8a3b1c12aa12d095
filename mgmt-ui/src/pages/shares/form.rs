//! The Share dialog: the link's expiry, password and limits.

use coffer_mgmt_api::{CreateShare, Hidden, PRESIGNED_MAX_SECONDS, PresignObject, ShareKind};
use coffer_types::{BucketName, ObjectKey};
use leptos::prelude::*;
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;

use super::created::{self, Created};
use crate::parts::{self, Field, Input, Sending, Sheet};
use crate::{api, format, text};

const HOUR: u64 = 60 * 60;
const DAY: u64 = 24 * HOUR;
/// The lifetimes on offer, in seconds.
const LIFETIMES: [u64; 5] = [HOUR, DAY, 7 * DAY, 30 * DAY, 90 * DAY];
/// The position of the preselected lifetime.
const DEFAULT_LIFETIME: usize = 2;
/// The position of "upload" among the choices for a folder.
const UPLOAD_CHOICE: usize = 1;

/// What to share. A prefix ends in `/`, or is empty for the whole bucket.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum ShareTarget {
    /// An object, or one version of it.
    File { key: ObjectKey, version: Option<String> },
    /// A folder. The dialog offers downloads from it, or uploads into it.
    Folder { prefix: String },
}

/// The state of the dialog's fields.
#[derive(Clone, Copy)]
struct Form {
    access: RwSignal<usize>,
    lifetime: RwSignal<usize>,
    password: Field,
    max_downloads: Field,
    max_files: Field,
    max_mebibytes: Field,
    sending: Sending,
    created: RwSignal<Option<Created>>,
}

/// The dialog. It opens when it is mounted; `close` must unmount it.
pub(crate) fn dialog(
    bucket: BucketName,
    target: ShareTarget,
    close: impl Fn() + Send + Sync + Clone + 'static,
) -> AnyView {
    let form = Form {
        access: RwSignal::new(0),
        lifetime: RwSignal::new(DEFAULT_LIFETIME),
        password: Field::new(),
        max_downloads: Field::new(),
        max_files: Field::new(),
        max_mebibytes: Field::new(),
        sending: Sending::new(),
        created: RwSignal::new(None),
    };
    // The second dialog replaces the first, so the browser forgets where the focus came from.
    let opener = document().active_element().and_then(|element| element.dyn_into().ok());
    let opener: StoredValue<Option<HtmlElement>, _> = StoredValue::new_local(opener);
    let close = move || {
        if let Some(opener) = opener.try_get_value().flatten() {
            let _ = opener.focus();
        }
        close();
    };
    parts::anew(move || match form.created.get() {
        Some(created) => created::dialog(&created, Box::new(close.clone())),
        None => untrack(|| form.sheet(&bucket, &target, Box::new(close.clone()))),
    })
}

impl Form {
    fn sheet(self, bucket: &BucketName, target: &ShareTarget, close: Box<dyn Fn()>) -> AnyView {
        let mut inside = vec![parts::alert(self.sending.failed)];
        let path = match target {
            ShareTarget::File { key, version } => {
                let about = if version.is_some() {
                    text::share_version_about()
                } else {
                    text::share_file_about()
                };
                inside.push(view! { <p class="sub">{about}</p> }.into_any());
                key.as_str()
            }
            ShareTarget::Folder { prefix } => {
                let choices = vec![text::share_access_download(), text::share_access_upload()];
                inside.push(parts::choose(
                    "share-access",
                    text::share_access(),
                    choices,
                    self.access,
                ));
                prefix
            }
        };
        let lifetimes = LIFETIMES.into_iter().map(lifetime_label).collect();
        // Plain text: a password manager would offer to replace the user's own password with it.
        let password = Input {
            help: text::share_password_help(),
            optional: true,
            ..Input::new("share-password", text::share_password())
        };
        let is_file = matches!(target, ShareTarget::File { .. });
        inside.extend([
            parts::choose("share-expires", text::share_expires_after(), lifetimes, self.lifetime),
            parts::field(self.password, password),
            parts::anew(move || self.limit_fields(is_file)),
            self.presign_button(bucket, target),
        ]);

        let name = path.rsplit('/').find(|name| !name.is_empty()).unwrap_or(bucket.as_str());
        let sheet = Sheet {
            title: text::share_title(format::name(name)),
            inside: inside.into_any(),
            does: text::share_create(),
        };
        let (bucket, target) = (bucket.clone(), target.clone());
        parts::sheet(sheet, self.sending.works, move || self.create(&bucket, &target), close)
    }

    fn limit_fields(self, is_file: bool) -> AnyView {
        let optional = |field, id, label, help| {
            parts::field(field, Input { help, optional: true, ..Input::new(id, label) })
        };
        if self.access.get() == UPLOAD_CHOICE {
            let about = text::share_upload_about();
            return vec![
                optional(self.max_files, "share-files", text::share_max_files(), String::new()),
                optional(self.max_mebibytes, "share-size", text::share_max_size(), about),
            ]
            .into_any();
        }
        let help = if is_file {
            text::share_max_downloads_help()
        } else {
            text::share_max_downloads_folder_help()
        };
        optional(self.max_downloads, "share-downloads", text::share_max_downloads(), help)
    }

    /// Offered for files only. A presigned URL cannot enforce a password or a limit, so the button is
    /// disabled once one is entered.
    fn presign_button(self, bucket: &BucketName, target: &ShareTarget) -> AnyView {
        let (bucket, ShareTarget::File { key, version }) = (bucket.clone(), target.clone()) else {
            return ().into_any();
        };
        let presign = move |_| {
            let (bucket, key, version) = (bucket.clone(), key.clone(), version.clone());
            let request = PresignObject { key, version, expires_in: Some(self.seconds()) };
            let response = async move { api::call(&bucket, &request).await };
            self.sending.send(response, Vec::new(), move |url| {
                self.created.set(Some(Created::Presigned(url)));
            });
        };
        let is_unsuitable = move || {
            let is_set = |field: Field| field.value.with(|value| !value.is_empty());
            is_set(self.password)
                || is_set(self.max_downloads)
                || LIFETIMES[self.lifetime.get()] > PRESIGNED_MAX_SECONDS
        };
        view! {
            <div class="field">
                <button class="btn" type="button" aria-describedby="share-presign-about"
                    disabled=is_unsuitable on:click=presign>{text::share_presign()}</button>
                <p id="share-presign-about">{text::share_presign_help()}</p>
            </div>
        }
        .into_any()
    }

    fn seconds(self) -> u64 {
        LIFETIMES[self.lifetime.get_untracked()]
    }

    fn create(self, bucket: &BucketName, target: &ShareTarget) {
        let Some(request) = self.request(target) else { return };
        let bucket = bucket.clone();
        let fields = vec![
            ("password", self.password),
            ("maxDownloads", self.max_downloads),
            ("maxFiles", self.max_files),
            ("maxBytes", self.max_mebibytes),
        ];
        self.sending.send(
            async move { api::call(&bucket, &request).await },
            fields,
            move |share| {
                self.created.set(Some(Created::Share(Box::new(share))));
            },
        );
    }

    /// `None` if a field is invalid; that field then shows why.
    fn request(self, target: &ShareTarget) -> Option<CreateShare> {
        let password = self.password.value.get_untracked();
        let mut request = CreateShare {
            expires_in: Some(self.seconds()),
            password: (!password.is_empty()).then(|| Hidden::new(password)),
            ..CreateShare::default()
        };
        match target.clone() {
            ShareTarget::File { key, version } => {
                key.as_str().clone_into(&mut request.key);
                request.version = version;
            }
            ShareTarget::Folder { prefix } => {
                request.key = prefix;
                let is_upload = self.access.get_untracked() == UPLOAD_CHOICE;
                request.kind = if is_upload { ShareKind::Upload } else { ShareKind::Folder };
            }
        }
        if request.kind == ShareKind::Upload {
            request.max_files = self.max_files.read(parse_limit)?;
            request.max_bytes =
                self.max_mebibytes.read(parse_limit)?.map(|mib| u64::from(mib) << 20);
        } else {
            request.max_downloads = self.max_downloads.read(parse_limit)?;
        }
        Some(request)
    }
}

/// An empty field means no limit.
fn parse_limit(typed: &str) -> Result<Option<u32>, String> {
    match typed.parse() {
        _ if typed.is_empty() => Ok(None),
        Ok(0) | Err(_) => Err(text::share_limit_invalid()),
        Ok(limit) => Ok(Some(limit)),
    }
}

fn lifetime_label(seconds: u64) -> String {
    match seconds {
        HOUR => text::share_one_hour(),
        DAY => text::share_one_day(),
        _ => text::share_days(seconds / DAY),
    }
}
