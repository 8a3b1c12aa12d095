//! The parts that pages are made of. `/gallery` shows each of them in every state; whoever adds one
//! adds it there.

mod anew;
mod card;
mod chart;
mod choose;
mod copy;
mod dialog;
pub(crate) mod diff;
mod document;
mod draft;
mod editor;
mod filter;
mod flags;
mod form;
mod grants;
mod index;
mod loaded;
mod location;
mod markdown;
mod meanwhile;
mod menu;
mod page;
mod pairs;
mod search;
mod sheet;
mod sorting;
mod summary;
mod table;
mod tabs;
mod words;

pub(crate) use anew::anew;
pub(crate) use card::{
    Mood, act, badge, button, card, data, gets_in, head, link_button, meter, next_page, note,
    nothing, swatch, within,
};
pub(crate) use chart::{Chart, Cursor, Series, Unit};
pub(crate) use choose::{choose, picks};
pub(crate) use copy::{aws, connect, copy_field, lines, own_example};
pub(crate) use dialog::{Dialog, ask, dialog};
pub(crate) use document::{Document, rule_list};
pub(crate) use draft::{Draft, actions, warnings};
pub(crate) use editor::{Editor, check_while_typing};
pub(crate) use filter::{filter, filter_among};
pub(crate) use flags::flag;
pub(crate) use form::{
    Field, Input, checkbox, field, file_field, known_name, submit, tell, text_area,
};
pub(crate) use grants::{BucketNames, GrantsForm};
pub(crate) use index::{Group, indexed, jump_link};
pub(crate) use loaded::{age, coming, gone, kept, loaded};
pub(crate) use location::LocationField;
pub(crate) use markdown::{markdown, markdown_with_links};
pub(crate) use meanwhile::{meanwhile, meanwhile_view};
pub(crate) use menu::{item, menu};
pub(crate) use page::Page;
pub(crate) use pairs::{Pairs, tag_list};
pub(crate) use search::search;
pub(crate) use sheet::{Sending, Sheet, sheet};
pub(crate) use summary::{figure, figures, folded, folded_messages};
pub(crate) use table::{cell, datum, facts, name, named, narrow, rounded, row, table, table_with};
pub(crate) use tabs::{Tab, tabs};
pub(crate) use words::{alert, words};
