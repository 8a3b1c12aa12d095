//! The dialog that copies a version to another repository or suite.

use std::sync::Arc;

use coffer_mgmt_api::CopyPackage;
use coffer_package_types::Capabilities;
use leptos::prelude::*;

use super::scope::Scope;
use super::versions::Subject;
use crate::pages::dialogs::Dialogs;
use crate::parts::{self, Field, Input};
use crate::{api, format, text};

/// `None` if the version cannot be copied, or not by this user.
pub(super) fn button(scope: Scope, of: &Subject, version: &str) -> Option<AnyView> {
    let (subject, own) = (of.clone(), version.to_owned());
    let draw = move || dialog(scope, subject.clone(), own.clone());
    (!of.copy_targets.is_empty()).then(|| scope.dialog_button(text::copy(), version, draw))
}

fn dialog(scope: Scope, of: Subject, version: String) -> AnyView {
    let Subject { name, format, copy_targets, .. } = of;
    let mut prompt = scope.prompt(text::does_to(text::copy(), format::name(&version)));
    let (names, chosen) =
        (copy_targets.iter().map(ToString::to_string).collect(), RwSignal::new(0));
    prompt.add(parts::within("sub", text::promote_why().into_any()));
    prompt.add(parts::data("", parts::choose("target", text::promote_target(), names, chosen)));
    let suites = format.is_some_and(|it| Capabilities::of(it).has_suites).then(|| {
        let to = Input::optional("suite", text::promote_suite()).help(text::promote_suite_help());
        let from =
            Input::optional("from-suite", parts::flag("--from-suite", text::promote_from_suite()));
        [prompt.field(to, ""), prompt.field(from.help(text::promote_from_suite_help()), "")]
    });
    let request = move || {
        let target = copy_targets.get(chosen.get_untracked())?.clone();
        let entered = |field: Field| Some(field.trimmed()).filter(|it| !it.is_empty());
        let [suite, from_suite] = suites.map_or_default(|it| it.map(entered));
        let (name, version) = (name.clone(), version.clone());
        Some(scope.request(&CopyPackage { name, version, target, suite, from_suite }))
    };
    prompt.result = Some(show_result);
    prompt.validated(text::copy(), Box::new(request))
}

fn show_result(page: Dialogs, response: &str) {
    let Ok(copied) = api::read::<CopyPackage>(response) else { return };
    let draw = move || {
        let sentence = match (copied.changed, copied.replaced) {
            (false, _) => text::promote_unchanged(&copied.repository),
            (true, false) => text::promote_copied(&copied.repository),
            (true, true) => text::promote_replaced(&copied.repository),
        };
        let mut inside = vec![parts::within("", sentence.into_any())];
        inside.extend(copied.warning.clone().map(|it| parts::data("sub", it.into_any())));
        page.info(text::promote_result(), inside.into_any())
    };
    page.form.set(Some(Arc::new(draw)));
}
