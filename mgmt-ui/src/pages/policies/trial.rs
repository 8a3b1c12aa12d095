//! Trying what the policies decide. Nothing is done.

use coffer_mgmt_api::{TriedAccess, TryAccess};
use leptos::ev;
use leptos::prelude::*;

use crate::icon::{self, icon};
use crate::location::Expected;
use crate::parts::{self, Field, Input, LocationField, Sending};
use crate::{api, policy, text};

/// The card with the question and its answer.
pub(super) fn card() -> AnyView {
    let (who, action) = (Field::new(), Field::new());
    let resource = LocationField::new("", Signal::stored(None), Expected::Key);
    let is_of_s3 = Memo::new(move |_| {
        let typed = action.value.get();
        typed.split_once(':').is_none_or(|(service, _)| service.trim().eq_ignore_ascii_case("s3"))
    });
    let sending = Sending::new();
    let tried = RwSignal::new(None::<TriedAccess>);
    let input = Memo::new(move |_| [who, action, resource.field].map(|it| it.value.get()));
    Effect::new(move |_| {
        input.track();
        tried.set(None);
        sending.failed.set(None);
    });
    let submit = move |event: ev::SubmitEvent| {
        event.prevent_default();
        tried.set(None);
        let mut place = resource.field.trimmed();
        if is_of_s3.get_untracked() && !place.is_empty() {
            let Some(location) = resource.read() else { return };
            place = location.to_string();
        }
        let fields = vec![("who", who), ("action", action), ("resource", resource.field)];
        let request = TryAccess { who: who.trimmed(), action: action.trimmed(), resource: place };
        let sent = input.try_get_untracked();
        sending.send(async move { api::call(&(), &request).await }, fields, move |result| {
            // The input may have changed while the request was running.
            if input.try_get_untracked() == sent {
                tried.set(Some(result));
            }
        });
    };
    let whom = Input {
        help: text::empty_for_anybody(),
        optional: true,
        ..Input::new("try-who", text::user_or_key())
    };
    let does = Input { among: Some(parts::actions()), ..Input::new("try-action", text::action()) };
    let to = move || {
        let input = Input::optional("try-resource", text::to_what());
        if is_of_s3.get() {
            resource.view(input.help(text::such_as_photos()))
        } else {
            parts::field(resource.field, input.help(text::simulator_other_resource()))
        }
    };
    let inside = view! {
        <form class="in form" on:submit=submit>
            {parts::alert(sending.failed)}
            {parts::field(who, whom)}
            {parts::field(action, does)}
            {parts::anew(to)}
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
