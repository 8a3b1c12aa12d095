//! The signing keys that a repository's administrators trust.

use coffer_mgmt_api::{DistrustKey, ListTrustedKeys, TrustKey};
use coffer_package_types::TrustedKey;
use coffer_types::RepositoryName;
use leptos::prelude::*;

use crate::pages::packages::scope::Scope;
use crate::pages::packages::{cells, repositories};
use crate::parts::{self, Input};
use crate::{browser, text};

pub(super) fn view(repository: RepositoryName) -> AnyView {
    let may_change = repositories::allows(repository.clone(), |it| it.may_administer);
    let scope = Scope::new(repository);
    let table = parts::loaded(scope.follow(ListTrustedKeys {}), move |trusted| {
        let columns = vec![
            ("", text::signing_key()),
            ("wide", text::trusted_since()),
            ("wide", text::who()),
            ("unseen", text::change()),
        ];
        cells::table_or(
            text::no_trusted_keys(),
            columns,
            trusted.keys.into_iter().map(|key| row(scope, key, may_change.get())).collect(),
        )
    });
    let trust = parts::anew(move || may_change.get().then(|| trust_button(scope)));
    scope.view(vec![parts::card("", text::trusted_keys(), trust, table)])
}

fn row(scope: Scope, key: TrustedKey, may_change: bool) -> AnyView {
    let remove = may_change.then(|| {
        let name = if key.label.is_empty() { &key.fingerprint } else { &key.label };
        let request =
            scope.request(&DistrustKey { fingerprint: key.fingerprint.clone(), dry_run: false });
        scope.confirm_button(text::remove(), name, text::distrust_effect(), request)
    });
    parts::row(vec![
        cells::two_lines(&key.label, &key.fingerprint),
        parts::datum("dim wide", browser::local(key.created)),
        parts::datum("wrap dim wide", key.by),
        parts::cell("acts", remove.into_any()),
    ])
}

fn trust_button(scope: Scope) -> AnyView {
    let form = move || {
        let mut prompt = scope.prompt(text::trust_key());
        let label = prompt.field(Input::new("label", text::key_holder()), "");
        let input = Input::new("fingerprint", text::fingerprint()).help(text::fingerprint_help());
        let fingerprint = prompt.field(input, "");
        let request = move || {
            scope.request(&TrustKey { fingerprint: fingerprint.trimmed(), label: label.trimmed() })
        };
        prompt.view(text::save(), Box::new(request))
    };
    scope.dialog_button(text::trust_key(), "", form)
}
