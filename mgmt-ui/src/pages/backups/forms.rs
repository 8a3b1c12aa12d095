//! The three forms of the page. Each is a few texts that become one request.

use coffer_mgmt_api::{CreateBackup, Hidden, ListBackupBuckets, RestoreBucket, SetBackupRemote};
use coffer_types::BucketName;
use leptos::prelude::*;

use super::Page;
use crate::api::{self, Question};
use crate::pages::controls::load_once;
use crate::parts::{self, Field, Input, Sending, Sheet};
use crate::text;

#[derive(Clone)]
pub(super) enum Form {
    /// With the usual target.
    Create(String),
    /// From the backup with this number in this target, which may not stay the usual one.
    Restore(Option<String>, u64),
    Remote,
}

pub(super) fn sheet(form: Form, page: Page) -> AnyView {
    let (page, fields) = (Page { sending: Sending::new(), ..page }, [(); 4].map(|()| Field::new()));
    let first = |id, label, help| Input { help, first: true, ..Input::new(id, label) };
    let optional = |id, label, help| Input { help, optional: true, ..Input::new(id, label) };
    let hidden = |input| Input { fill: "new-password", ..input };
    let (title, does, inputs) = match &form {
        Form::Create(target) => {
            fields[0].value.set(target.clone());
            let target = first("target", text::target(), text::target_why());
            let passphrase = optional("passphrase", text::passphrase(), text::passphrase_why());
            let key = optional("key-kept-at", text::key_kept_at(), text::key_kept_at_why());
            let tiers = optional("tiers-kept-at", text::tiers_kept_at(), text::tiers_kept_at_why());
            (text::back_up(), text::back_up(), vec![target, hidden(passphrase), key, tiers])
        }
        Form::Restore(_, number) => {
            let prefix = optional("prefix", text::key_prefix(), text::prefix_why());
            let name = optional("into", text::other_name(), text::restore_why());
            let passphrase =
                optional("passphrase", text::passphrase(), text::restore_passphrase_why());
            (text::restore_from(number), text::restore(), vec![prefix, name, hidden(passphrase)])
        }
        Form::Remote => {
            fields[1].value.set("us-east-1".to_owned());
            let url = first("url", text::address(), text::remote_why());
            let (region, key) =
                (Input::new("region", text::region()), Input::new("key", text::access_key()));
            let secret = hidden(Input::new("secret", text::its_secret()));
            (text::remote(), text::save(), vec![url, region, key, secret])
        }
    };
    let mut inside = vec![parts::alert(page.sending.failed)];
    let mut fields_left = fields.into_iter();
    if let Form::Restore(target, number) = &form {
        let request = ListBackupBuckets { target: target.clone(), number: Some(*number) };
        inside.extend(fields_left.next().map(|field| bucket_choice(request, field)));
    }
    inside.extend(fields_left.zip(inputs).map(|(field, input)| parts::field(field, input)));
    let include_tiers = RwSignal::new(false);
    if let Form::Create(_) = form {
        inside.push(parts::checkbox(text::tiers_include(), include_tiers));
    }
    let submit = move || {
        if let Some(question) = question(&form, &fields, include_tiers.get_untracked()) {
            page.send(question);
        }
    };
    let sheet = Sheet { title, inside: inside.into_any(), does };
    parts::sheet(sheet, page.sending.works, submit, move || page.form.set(None))
}

/// Lets the user choose among the buckets of a backup, and writes the name into `field`.
fn bucket_choice(request: ListBackupBuckets, field: Field) -> AnyView {
    let names = async move { Ok(api::call(&(), &request).await?.buckets) };
    load_once(names, move |names: Vec<String>| {
        if names.is_empty() {
            return parts::nothing(text::backup_has_no_buckets());
        }
        let chosen = RwSignal::new(0);
        let list = parts::choose("bucket", text::bucket(), names.clone(), chosen);
        Effect::new(move |_| field.value.set(names[chosen.get()].clone()));
        list
    })
}

/// `None` if a field says what is wrong with it.
fn question(
    form: &Form,
    [one, two, three, four]: &[Field; 4],
    include_tiers: bool,
) -> Option<Question> {
    Some(match form {
        Form::Create(_) => {
            let (target, passphrase) = (Some(one.trimmed()), passphrase(*two));
            let [key_kept_at, tiers_kept_at] =
                [three, four].map(|field| Some(field.trimmed()).filter(|it| !it.is_empty()));
            let create = CreateBackup {
                target,
                passphrase,
                take_over: false,
                include_tiers,
                key_kept_at,
                tiers_kept_at,
            };
            Question::of(&(), &create)
        }
        Form::Restore(target, number) => {
            let (bucket, prefix) = (one.read(BucketName::parse)?, two.value.get_untracked());
            let into = if three.trimmed().is_empty() {
                None
            } else {
                Some(three.read(BucketName::parse)?)
            };
            let (target, number, at) = (target.clone(), Some(*number), None);
            let passphrase = passphrase(*four);
            Question::of(
                &(),
                &RestoreBucket {
                    target,
                    number,
                    at,
                    bucket,
                    prefix,
                    into,
                    replace_unreadable: false,
                    passphrase,
                },
            )
        }
        Form::Remote => {
            let (url, region, access_key) = (one.trimmed(), two.trimmed(), three.trimmed());
            let secret = Hidden::new(four.trimmed());
            let remote = SetBackupRemote {
                url,
                region,
                access_key,
                secret,
                session_token: None,
                virtual_host: false,
                target: None,
            };
            Question::of(&(), &remote)
        }
    })
}

fn passphrase(field: Field) -> Option<Hidden> {
    Some(field.value.get_untracked()).filter(|it| !it.is_empty()).map(Hidden::new)
}
