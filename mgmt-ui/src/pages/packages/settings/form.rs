//! Collects the controls of the settings form, and turns those that were edited into a request.
//! The others are not sent, so that another administrator's changes to them are kept.

use coffer_mgmt_api::ChangeRepository;
use leptos::prelude::*;

use crate::parts::{self, Field, Input};
use crate::{format, size_input, text};

/// The place of a setting in the request.
pub(super) type Slot<T> = fn(&mut ChangeRepository) -> &mut Option<T>;
/// Adds a control's value to the request, if it was edited.
type Reader = Box<dyn Fn(&mut ChangeRepository) -> Result<(), Invalid>>;

/// A field whose text cannot be parsed.
pub(super) struct Invalid {
    pub(super) field: Field,
    pub(super) id: String,
    pub(super) message: String,
}

#[derive(Default)]
pub(super) struct Form {
    readers: Vec<Reader>,
    /// The controls since the last card.
    controls: Vec<AnyView>,
}

impl Form {
    pub(super) fn switch(&mut self, label: String, saved: bool, slot: Slot<bool>) {
        let value = RwSignal::new(saved);
        self.custom(parts::checkbox(label, value), move |change| {
            *slot(change) = Some(value.get_untracked()).filter(|value| *value != saved);
        });
    }

    pub(super) fn custom(
        &mut self,
        control: AnyView,
        read: impl Fn(&mut ChangeRepository) + 'static,
    ) {
        self.controls.push(control);
        self.readers.push(Box::new(move |change| {
            read(change);
            Ok(())
        }));
    }

    pub(super) fn text(&mut self, input: Input, saved: &str, slot: Slot<String>) {
        self.field(input, saved.to_owned(), slot, |typed| Ok(typed.to_owned()));
    }

    pub(super) fn list(&mut self, input: Input, saved: &[String], slot: Slot<Vec<String>>) {
        self.field(input, saved.join(", "), slot, |typed| Ok(format::list_items(typed)));
    }

    pub(super) fn count(&mut self, input: Input, saved: u32, slot: Slot<u32>) {
        self.field(input, saved.to_string(), slot, |typed| {
            typed.parse().map_err(|_| text::limit_invalid())
        });
    }

    pub(super) fn size(&mut self, input: Input, saved: u64, slot: Slot<u64>) {
        self.field(input, format::bytes(saved), slot, |typed| {
            size_input::parse(typed).ok_or_else(text::limit_size_invalid)
        });
    }

    fn field<T: 'static>(
        &mut self,
        input: Input,
        saved: String,
        slot: Slot<T>,
        parse: fn(&str) -> Result<T, String>,
    ) {
        let (field, id) = (Field::with(&saved), input.id.clone());
        self.controls.push(parts::field(field, input));
        self.readers.push(Box::new(move |change| {
            let typed = field.trimmed();
            if typed != saved.trim() {
                let invalid = |message| Invalid { field, id: id.clone(), message };
                *slot(change) = Some(parse(&typed).map_err(invalid)?);
            }
            Ok(())
        }));
    }

    /// A card with the controls that were added since the last one.
    pub(super) fn card(&mut self, title: String, note: String) -> AnyView {
        let controls = parts::within("in form", std::mem::take(&mut self.controls).into_any());
        parts::card("", title, parts::within("sub", note.into_any()), controls)
    }

    pub(super) fn change(&self) -> Result<ChangeRepository, Invalid> {
        let mut change = ChangeRepository::default();
        self.readers.iter().try_for_each(|read| read(&mut change))?;
        Ok(change)
    }

    pub(super) fn is_edited(&self) -> bool {
        self.change().ok() != Some(ChangeRepository::default())
    }
}
