//! Buttons that say why they are disabled.

use leptos::prelude::*;

use crate::icon::icon;

/// A button with an icon. It is disabled if there is a reason, which becomes its tooltip.
pub(super) fn button(
    outline: &'static str,
    label: String,
    disabled_because: Option<String>,
    on_click: impl Fn() + 'static,
) -> AnyView {
    erased(outline, label, disabled_because, Box::new(on_click))
}

fn erased(
    outline: &'static str,
    label: String,
    reason: Option<String>,
    on_click: Box<dyn Fn()>,
) -> AnyView {
    let is_disabled = reason.is_some();
    view! {
        <button class="btn" type="button" disabled=is_disabled title=reason
            on:click=move |_| on_click()>{icon(outline)}{label}</button>
    }
    .into_any()
}

/// A button without an icon that is disabled while there is a reason.
pub(super) fn guarded(
    class: &'static str,
    label: String,
    reason: Signal<Option<String>>,
    on_click: Box<dyn Fn()>,
) -> AnyView {
    let is_disabled = move || reason.with(Option::is_some);
    view! {
        <button class=class type="button" disabled=is_disabled title=move || reason.get()
            on:click=move |_| on_click()>{label}</button>
    }
    .into_any()
}
