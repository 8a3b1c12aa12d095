//! Fields whose value is a parameter of the address, so that a link shows the same.

use leptos::prelude::*;

use crate::address::{self, Address};

/// An input of this `kind` for the parameter `name`.
pub(crate) fn filter(name: &'static str, kind: &'static str, label: String) -> AnyView {
    let (address, go) = (Address::get(), address::navigator());
    let value = move || address.value(name).unwrap_or_default();
    let typed = move |event| go(&untrack(|| address.with(name, &event_target_value(&event))), true);
    let input =
        view! { <input id=name type=kind autocomplete="off" prop:value=value on:input=typed /> };
    labelled(name, label, input.into_any())
}

/// A list of values, each with what it is called. The empty value stands for a missing parameter.
pub(crate) fn filter_among(
    name: &'static str,
    label: String,
    options: Vec<(String, String)>,
) -> AnyView {
    let (address, go) = (Address::get(), address::navigator());
    let options = options.into_iter().map(|(value, called)| {
        let this = value.clone();
        let is_chosen = move || address.value(name).unwrap_or_default() == this;
        view! { <option value=value prop:selected=is_chosen data-server="">{called}</option> }
            .into_any()
    });
    let chosen =
        move |event| go(&untrack(|| address.with(name, &event_target_value(&event))), true);
    let list = view! { <select id=name on:change=chosen>{options.collect::<Vec<_>>()}</select> };
    labelled(name, label, list.into_any())
}

fn labelled(id: &'static str, label: String, control: AnyView) -> AnyView {
    view! { <div class="field"><label for=id>{label}</label>{control}</div> }.into_any()
}
