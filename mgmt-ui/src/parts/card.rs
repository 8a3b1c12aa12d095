//! Cards, and what stands in them.

use leptos::prelude::*;

use crate::icon::{self, icon};
use crate::text;

/// What a colour stands for. It always comes with a word and an icon.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Mood {
    /// Nothing special.
    Plain,
    /// All is well.
    Good,
    /// Somebody should look.
    Warning,
    /// Something does not work.
    Bad,
}

impl Mood {
    pub(crate) fn class(self) -> &'static str {
        match self {
            Self::Plain => "",
            Self::Good => "ok",
            Self::Warning => "warn",
            Self::Bad => "bad",
        }
    }

    pub(crate) fn icon(self) -> Option<AnyView> {
        match self {
            Self::Plain => None,
            Self::Good => Some(icon(icon::GOOD)),
            Self::Warning => Some(icon(icon::WARNING)),
            Self::Bad => Some(icon(icon::BAD)),
        }
    }
}

/// A state in a word or two.
pub(crate) fn badge(mood: Mood, label: String) -> AnyView {
    let class = format!("state {}", mood.class());
    view! { <span class=class>{mood.icon()}{label}</span> }.into_any()
}

/// Whether a user or an access key gets in.
pub(crate) fn gets_in(active: bool) -> AnyView {
    if active { badge(Mood::Good, text::active()) } else { badge(Mood::Warning, text::locked()) }
}

/// A button beside one of several things. `spoken` says which, with `label` in it.
pub(crate) fn act(
    label: String,
    spoken: String,
    is_danger: bool,
    does: impl Fn() + 'static,
) -> AnyView {
    pressed(if is_danger { "link bad" } else { "link" }, label, Some(spoken), Box::new(does))
}

/// A button with these classes.
pub(crate) fn button(class: &'static str, label: String, does: impl Fn() + 'static) -> AnyView {
    pressed(class, label, None, Box::new(does))
}

/// A link that looks like a button with these classes.
pub(crate) fn link_button(class: &'static str, label: String, to: String) -> AnyView {
    view! { <a class=class href=to>{label}</a> }.into_any()
}

fn pressed(
    class: &'static str,
    label: String,
    spoken: Option<String>,
    does: Box<dyn Fn()>,
) -> AnyView {
    view! {
        <button class=class type="button" aria-label=spoken on:click=move |_| does()>{label}</button>
    }
    .into_any()
}

/// A card with a title, and perhaps something beside it. `width` is its class in the grid.
pub(crate) fn card(
    width: &'static str,
    title: String,
    beside: AnyView,
    inside: AnyView,
) -> AnyView {
    let class = format!("card {width}");
    let label = title.clone();
    view! {
        <section class=class aria-label=label>
            <header><h2>{title}</h2>{beside}</header>
            {inside}
        </section>
    }
    .into_any()
}

/// A box with these classes.
pub(crate) fn within(class: &'static str, inside: AnyView) -> AnyView {
    view! { <div class=class>{inside}</div> }.into_any()
}

/// The same around something that the server says.
pub(crate) fn data(class: &'static str, inside: AnyView) -> AnyView {
    view! { <div class=class data-server="">{inside}</div> }.into_any()
}

/// Something that needs a person: what it is, why it matters, and the way out.
pub(crate) fn note(mood: Mood, what: String, why: AnyView, way_out: AnyView) -> AnyView {
    let class = format!("note {}", mood.class());
    view! {
        <div class=class>
            {mood.icon()}
            <div><div><b>{what}</b></div>" "<span class="sub">{why}</span></div>
            {way_out}
        </div>
    }
    .into_any()
}

/// How much of a whole is taken: by what the console is about, and by others. In thousandths.
pub(crate) fn meter(label: String, ours: u64, others: u64) -> AnyView {
    let part = |thousandths: u64| (thousandths * 400 / 1_000).min(400);
    let (ours, others) = (part(ours), part(others));
    // What is there is seen, however little it is.
    let ours = ours.max(2);
    let next = (ours + 2).to_string();
    let (ours, others) = (ours.to_string(), others.to_string());
    view! {
        <svg class="meter" viewBox="0 0 400 8" preserveAspectRatio="none" role="img"
            aria-label=label>
            <rect width="400" height="8" rx="4" fill="var(--sunken)"></rect>
            <rect width=ours height="8" rx="4" fill="var(--s1)"></rect>
            <rect x=next width=others height="8"
                fill="var(--other)"></rect>
        </svg>
    }
    .into_any()
}

/// One entry of a legend.
pub(crate) fn swatch(series: &'static str, label: String) -> AnyView {
    let class = format!("swatch {series}");
    view! { <span><i class=class aria-hidden="true"></i>{label}</span> }.into_any()
}

/// The way to the next page of a table.
pub(crate) fn next_page(to: String) -> AnyView {
    view! { <p class="pages"><a class="btn" href=to>{text::next_page()}</a></p> }.into_any()
}

/// The top of a page: its name, a line about it, and what stands at the other end.
pub(crate) fn head(title: String, about: String, beside: AnyView) -> AnyView {
    view! {
        <div class="head">
            <div class="grow"><h1>{title}</h1><p class="sub">{about}</p></div>
            {beside}
        </div>
    }
    .into_any()
}

/// Why a card is empty.
pub(crate) fn nothing(why: String) -> AnyView {
    view! { <p class="empty">{why}</p> }.into_any()
}
