//! The named items of one kind, and the resolution of references to them.

use serde_json::Value as Json;

use crate::check::findings::quote;
use crate::check::id;
use crate::check::node::{Entry, Node};

/// Remembers the names of items that failed to compile, so that one mistake is reported once, and
/// not again at each reference.
pub(super) struct Table<T> {
    pub(super) items: Vec<T>,
    slots: Vec<Slot>,
    noun: &'static str,
    unknown_check: &'static str,
    duplicate_check: &'static str,
}

struct Slot {
    name: String,
    position: Option<usize>,
}

impl<T> Table<T> {
    pub(super) const fn new(noun: &'static str) -> Self {
        Self {
            items: Vec::new(),
            slots: Vec::new(),
            noun,
            unknown_check: id::UNKNOWN_REFERENCE,
            duplicate_check: id::DUPLICATE_NAME,
        }
    }

    /// Reports unknown references under another check.
    pub(super) fn unknown_fails(self, unknown_check: &'static str) -> Self {
        Self { unknown_check, ..self }
    }

    /// Reports duplicate names under another check.
    pub(super) fn duplicate_fails(self, duplicate_check: &'static str) -> Self {
        Self { duplicate_check, ..self }
    }

    /// Compiles the members of an object.
    pub(super) fn of_entries(
        mut self,
        entries: Vec<Entry<'_>>,
        mut compile: impl FnMut(String, &Node<'_>) -> Option<T>,
    ) -> Self {
        for Entry { name, node } in entries {
            // Templates carry their name inside, and are pasted under a key.
            if node.json.get("name").and_then(Json::as_str).is_some_and(|inner| inner != name) {
                let message = format!("the name differs from the key {}", quote(name));
                node.at("name").reject(id::INVALID_NAME, message, "Remove it, or make them equal");
            }
            let item = node.check_name(name).and_then(|name| compile(name, &node));
            self.add(name, item);
        }
        self
    }

    /// Compiles the items of an array, each of which has its name in the member `key`.
    pub(super) fn of_items(
        mut self,
        nodes: &[Node<'_>],
        key: &str,
        mut compile: impl FnMut(String, &Node<'_>) -> Option<T>,
    ) -> Self {
        for node in nodes {
            let name = node.any_object().and_then(|node| node.required(key, Node::name));
            let Some(name) = name else { continue };
            if self.slot(&name).is_some() {
                let message = format!("another {} is also called {}", self.noun, quote(&name));
                node.at(key).reject(self.duplicate_check, message, "Rename or remove one of them");
            } else {
                let item = compile(name.clone(), node);
                self.add(&name, item);
            }
        }
        self
    }

    pub(super) fn add(&mut self, name: &str, item: Option<T>) {
        let position = item.is_some().then_some(self.items.len());
        self.items.extend(item);
        self.slots.push(Slot { name: name.to_owned(), position });
    }

    fn slot(&self, name: &str) -> Option<&Slot> {
        self.slots.iter().find(|slot| slot.name == name)
    }

    /// Whether the document has an item of this name, valid or not.
    pub(super) fn declares(&self, name: &str) -> bool {
        self.slot(name).is_some()
    }

    pub(super) fn find(&self, name: &str) -> Option<usize> {
        self.slot(name)?.position
    }

    /// The position of the item that the string at `node` names.
    pub(super) fn resolve(&self, node: &Node<'_>) -> Option<usize> {
        self.resolve_name(node.string()?, node)
    }

    pub(super) fn resolve_name(&self, name: &str, node: &Node<'_>) -> Option<usize> {
        if let Some(slot) = self.slot(name) {
            return slot.position;
        }
        let names: Vec<&str> = self.slots.iter().map(|slot| slot.name.as_str()).collect();
        let remedy =
            node.suggest(name, &names).unwrap_or_else(|| format!("Declare the {}", self.noun));
        node.fail(self.unknown_check, format!("there is no {} {}", self.noun, quote(name)), remedy)
    }
}
