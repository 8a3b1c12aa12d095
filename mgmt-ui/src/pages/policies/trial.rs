//! Trying what the policies decide. Nothing is done.

use coffer_mgmt_api::{TriedAccess, TryAccess};
use leptos::ev;
use leptos::prelude::*;

use crate::icon::{self, icon};
use crate::parts::{self, Field, Input, Sending};
use crate::{api, policy, text};

/// The card with the question and its answer.
pub(super) fn card() -> AnyView {
    let (who, action, resource) = (Field::new(), Field::new(), Field::new());
    let sending = Sending::new();
    let tried = RwSignal::new(None::<TriedAccess>);
    let submit = move |event: ev::SubmitEvent| {
        event.prevent_default();
        tried.set(None);
        let fields = vec![("who", who), ("action", action), ("resource", resource)];
        let (who, action, resource) = (who.trimmed(), action.trimmed(), resource.trimmed());
        let question = TryAccess { who, action, resource };
        let answer = async move { api::call(&(), &question).await };
        sending.send(answer, fields, move |answer| tried.set(Some(answer)));
    };
    let whom = Input {
        help: text::empty_for_anybody(),
        optional: true,
        ..Input::new("try-who", text::user_or_key())
    };
    let does = Input { among: Some(parts::actions()), ..Input::new("try-action", text::action()) };
    let to = Input {
        help: text::such_as_photos(),
        optional: true,
        ..Input::new("try-resource", text::to_what())
    };
    let inside = view! {
        <form class="in form" on:submit=submit>
            {parts::alert(sending.failed)}
            {parts::field(who, whom)}
            {parts::field(action, does)}
            {parts::field(resource, to)}
            <button class="btn" type="submit" disabled=move || sending.works.get()>
                {text::simulate()}
            </button>
            <div role="status">{parts::anew(move || tried.get().map(|tried| answer(&tried)))}</div>
        </form>
    };
    parts::card("", text::try_access(), ().into_any(), inside.into_any())
}

fn answer(tried: &TriedAccess) -> AnyView {
    let (class, outline) = if tried.allowed { ("ok", icon::GOOD) } else { ("bad", icon::BAD) };
    let class = format!("verdict {class}");
    view! { <p class=class>{icon(outline)}<span>{policy::verdict(tried)}</span></p> }.into_any()
}
