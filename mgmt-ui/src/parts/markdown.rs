//! Renders Markdown as DOM nodes. The rules that make this safe are in [`crate::markdown`].

use leptos::html;
use leptos::prelude::*;
use wasm_bindgen::JsValue;
use web_sys::Element;

use crate::markdown::{self, Anchors, Resolve, Step};

/// Renders untrusted Markdown. Relative links and images are shown as their text.
pub(crate) fn markdown(source: &str) -> AnyView {
    view_of(markdown::parse(source, &|_| None), None)
}

/// Renders a trusted document: relative links go through `resolve`, and headings get anchors.
pub(crate) fn markdown_with_links(source: &str, resolve: Resolve<'_>) -> AnyView {
    view_of(markdown::parse(source, resolve), Some(Anchors::default()))
}

fn view_of(steps: Vec<Step>, anchors: Option<Anchors>) -> AnyView {
    let root = NodeRef::<html::Div>::new();
    root.on_load(move |root| {
        build(root.into(), steps, anchors).expect("element and attribute names are constants");
    });
    view! { <div class="readme" data-server="" node_ref=root></div> }.into_any()
}

fn build(root: Element, steps: Vec<Step>, mut anchors: Option<Anchors>) -> Result<(), JsValue> {
    // When a view is replaced by one of the same shape, Leptos keeps its elements.
    root.set_text_content(None);
    let document = document();
    let mut current = root;
    for step in steps {
        match step {
            Step::Open(element) => {
                let child = document.create_element(element.tag)?;
                for (name, value) in &element.attributes {
                    child.set_attribute(name, value)?;
                }
                current.append_child(&child)?;
                current = child;
            }
            Step::Text(text) => current.append_with_str_1(&text)?,
            Step::Close => {
                if let Some(anchors) = &mut anchors
                    && markdown::is_heading(&current.local_name())
                {
                    current.set_id(&anchors.next(&current.text_content().unwrap_or_default()));
                }
                current = current.parent_element().expect("every element was appended to another");
            }
        }
    }
    Ok(())
}
