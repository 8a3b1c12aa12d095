//! Collects the controls of the settings form, and turns those that were edited into a request.
//! The others are not sent, so that another administrator's changes to them are kept.

use coffer_mgmt_api::ChangeRepository;
use coffer_package_types::WriteOnly;
use coffer_types::quantity::parse_duration;
use leptos::prelude::*;

use super::Setting;
use crate::parts::{self, Field, Input};
use crate::{browser, format, size_input, text};

/// The place of a setting in the request.
pub(super) type Slot<T, C = ChangeRepository> = fn(&mut C) -> &mut Option<T>;
/// Adds a control's value to the request, if it was edited.
type Reader<C> = Box<dyn Fn(&mut C) -> Result<(), Invalid>>;

/// A field whose text cannot be parsed.
struct Invalid {
    field: Field,
    id: String,
    message: String,
}

#[derive(Default)]
pub(crate) struct Form<C = ChangeRepository> {
    /// Each with the label of its control.
    readers: Vec<(String, Reader<C>)>,
    /// The controls since the last card.
    controls: Vec<AnyView>,
}

impl<C: Default + PartialEq + 'static> Form<C> {
    pub(crate) fn switch(&mut self, label: String, saved: bool, slot: Slot<bool, C>) {
        let value = RwSignal::new(saved);
        self.custom(label.clone(), parts::checkbox(label, value), move |change| {
            *slot(change) = Some(value.get_untracked()).filter(|value| *value != saved);
        });
    }

    pub(crate) fn custom(
        &mut self,
        label: String,
        control: AnyView,
        read: impl Fn(&mut C) + 'static,
    ) {
        self.controls.push(control);
        let reader: Reader<C> = Box::new(move |change| {
            read(change);
            Ok(())
        });
        self.readers.push((label, reader));
    }

    pub(crate) fn text(&mut self, input: Input, saved: &str, slot: Slot<String, C>) {
        self.field(input, saved.to_owned(), slot, |typed| Ok(typed.to_owned()));
    }

    pub(crate) fn list(&mut self, input: Input, saved: &[String], slot: Slot<Vec<String>, C>) {
        self.field(input, saved.join(", "), slot, |typed| Ok(format::list_items(typed)));
    }

    pub(crate) fn count(&mut self, input: Input, saved: u32, slot: Slot<u32, C>) {
        self.field(input, saved.to_string(), slot, |typed| {
            typed.parse().map_err(|_| text::limit_invalid())
        });
    }

    pub(crate) fn size(&mut self, input: Input, saved: u64, slot: Slot<u64, C>) {
        self.field(input, format::bytes(saved), slot, |typed| {
            size_input::parse(typed).ok_or_else(text::limit_size_invalid)
        });
    }

    pub(crate) fn seconds(&mut self, input: Input, saved: u32, slot: Slot<u32, C>) {
        let mut units = [(86_400, "d"), (3_600, "h"), (60, "min"), (1, "s")].into_iter();
        let unit = units.find(|(length, _)| saved > 0 && saved.is_multiple_of(*length));
        let shown =
            unit.map_or("0".to_owned(), |(length, name)| format!("{} {name}", saved / length));
        self.field(input, shown, slot, |typed| {
            let duration = parse_duration(if typed == "0" { "0 s" } else { typed }).ok();
            let whole = duration.filter(|it| it.subsec_nanos() == 0);
            whole.and_then(|it| it.as_secs().try_into().ok()).ok_or_else(text::duration_invalid)
        });
    }

    /// `shown` is the part of the saved value that the server reveals.
    pub(crate) fn write_only(&mut self, input: Input, shown: &str, slot: Slot<WriteOnly, C>) {
        self.field(input, shown.to_owned(), slot, |typed| Ok(WriteOnly(typed.to_owned())));
    }

    pub(crate) fn lines(&mut self, input: Input, saved: &str, slot: Slot<String, C>) {
        let (field, saved) = (Field::with(saved), saved.trim().to_owned());
        self.custom(input.label.clone(), parts::text_area(field, input), move |change| {
            *slot(change) = Some(field.trimmed()).filter(|typed| *typed != saved);
        });
    }

    pub(crate) fn field<T: 'static>(
        &mut self,
        input: Input,
        saved: String,
        slot: Slot<T, C>,
        parse: fn(&str) -> Result<T, String>,
    ) {
        let (field, id, label) = (Field::with(&saved), input.id.clone(), input.label.clone());
        self.controls.push(parts::field(field, input));
        let reader: Reader<C> = Box::new(move |change| {
            let typed = field.trimmed();
            if typed != saved.trim() {
                let invalid = |message| Invalid { field, id: id.clone(), message };
                *slot(change) = Some(parse(&typed).map_err(invalid)?);
            }
            Ok(())
        });
        self.readers.push((label, reader));
    }

    /// A card with the controls that were added since the last one.
    pub(crate) fn card(&mut self, title: String, note: String) -> AnyView {
        let controls = parts::within("in form", std::mem::take(&mut self.controls).into_any());
        parts::card("", title, parts::within("sub", note.into_any()), controls)
    }

    /// The edits. If a field is invalid, it says why and takes the focus.
    pub(crate) fn validated(&self) -> Option<C> {
        let report = |Invalid { field, id, message }| {
            field.wrong.set(Some(message));
            browser::focus_soon(format!("#{id}"));
        };
        self.change().map_err(report).ok()
    }

    fn change(&self) -> Result<C, Invalid> {
        let mut change = C::default();
        self.readers.iter().try_for_each(|(_, read)| read(&mut change))?;
        Ok(change)
    }

    pub(crate) fn is_edited(&self) -> bool {
        self.change().ok() != Some(C::default())
    }
}

impl Form {
    /// The settings that the edits replace.
    pub(super) fn replaced(&self) -> Vec<Setting> {
        let settings = self.readers.iter().filter_map(|(label, read)| {
            let mut change = ChangeRepository::default();
            read(&mut change).ok()?;
            Setting::of(label, &change)
        });
        settings.collect()
    }
}
