//! Values from JSON, which the browser parses.
//!
//! serde compiles each type for each way in which it may be visited, and for the text of each error.
//! Here a type is visited in one way, and an error has no text: that takes far less code than
//! `serde-wasm-bindgen`. Fields are told by their positions, so a type must not use `alias`. The API
//! has no numbers but whole ones from zero up.

use std::fmt;

use js_sys::{Array, Object, Reflect};
use serde::de::value::U64Deserializer;
use serde::de::{self, DeserializeOwned, DeserializeSeed, Visitor};
use wasm_bindgen::{JsCast, JsValue};

use crate::browser::whole;

/// `None` if the text is not the JSON of such a value.
pub(crate) fn parse<T: DeserializeOwned>(json: &str) -> Option<T> {
    T::deserialize(Value(js_sys::JSON::parse(json).ok()?)).ok()
}

#[derive(Debug)]
struct Unreadable;

impl fmt::Display for Unreadable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("unreadable")
    }
}

impl std::error::Error for Unreadable {}

/// The defaults of all but `custom` would bring the formatting of every kind of value with them.
impl de::Error for Unreadable {
    fn custom<T: fmt::Display>(_: T) -> Self {
        Self
    }

    fn invalid_type(_: de::Unexpected<'_>, _: &dyn de::Expected) -> Self {
        Self
    }

    fn invalid_value(_: de::Unexpected<'_>, _: &dyn de::Expected) -> Self {
        Self
    }
}

type Read<T> = Result<T, Unreadable>;

struct Value(JsValue);

impl Value {
    fn get(&self, key: &str) -> Option<Self> {
        Reflect::get(&self.0, &key.into()).ok().filter(|it| !it.is_undefined()).map(Self)
    }

    /// Above 2^53 it is rounded. Some network file systems report a capacity of 8 EiB.
    fn number(&self) -> Read<u64> {
        self.0.as_f64().filter(|number| *number >= 0.0).map(whole).ok_or(Unreadable)
    }

    fn items(self) -> Read<Items> {
        Ok(Items(self.0.dyn_into().map_err(|_| Unreadable)?, 0))
    }
}

macro_rules! like {
    ($other:ident: $($name:ident)+) => {
        $(fn $name<V: Visitor<'de>>(self, visitor: V) -> Read<V::Value> {
            self.$other(visitor)
        })+
    };
}

impl<'de> de::Deserializer<'de> for Value {
    type Error = Unreadable;

    /// For enums with a tag inside.
    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Read<V::Value> {
        if let Some(text) = self.0.as_string() {
            visitor.visit_string(text)
        } else if let Some(flag) = self.0.as_bool() {
            visitor.visit_bool(flag)
        } else if self.0.is_null() {
            visitor.visit_unit()
        } else if Array::is_array(&self.0) {
            self.deserialize_seq(visitor)
        } else if self.0.is_object() {
            visitor.visit_map(Items(Object::entries(self.0.unchecked_ref()).flat(1), 0))
        } else {
            self.deserialize_u64(visitor)
        }
    }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Read<V::Value> {
        visitor.visit_bool(self.0.as_bool().ok_or(Unreadable)?)
    }

    fn deserialize_u64<V: Visitor<'de>>(self, visitor: V) -> Read<V::Value> {
        visitor.visit_u64(self.number()?)
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Read<V::Value> {
        visitor.visit_string(self.0.as_string().ok_or(Unreadable)?)
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Read<V::Value> {
        visitor.visit_unit()
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Read<V::Value> {
        if self.0.is_null() { visitor.visit_none() } else { visitor.visit_some(self) }
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Read<V::Value> {
        visitor.visit_seq(self.items()?)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Read<V::Value> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &str,
        names: Names,
        visitor: V,
    ) -> Read<V::Value> {
        if !self.0.is_object() {
            return Err(Unreadable);
        }
        visitor.visit_map(Fields { object: self, names, next: 0 })
    }

    /// A variant is its name, or an object with one field of that name.
    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &str,
        names: Names,
        visitor: V,
    ) -> Read<V::Value> {
        visitor.visit_enum(Fields { object: self, names, next: 0 })
    }

    like!(deserialize_u64: deserialize_u8 deserialize_u16 deserialize_u32);
    like!(deserialize_string: deserialize_str deserialize_identifier);
    like!(deserialize_unit: deserialize_ignored_any);

    serde::forward_to_deserialize_any! {
        i8 i16 i32 i64 f32 f64 char bytes byte_buf unit_struct tuple tuple_struct map
    }
}

/// An array, and how much of it was read. As a map it has keys and values in turn.
struct Items(Array, u32);

impl Items {
    fn next(&mut self) -> Option<Value> {
        self.1 += 1;
        (self.1 <= self.0.length()).then(|| Value(self.0.get(self.1 - 1)))
    }
}

impl<'de> de::SeqAccess<'de> for Items {
    type Error = Unreadable;

    fn next_element_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Read<Option<T::Value>> {
        self.next().map(|item| seed.deserialize(item)).transpose()
    }
}

impl<'de> de::MapAccess<'de> for Items {
    type Error = Unreadable;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Read<Option<K::Value>> {
        de::SeqAccess::next_element_seed(self, seed)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Read<V::Value> {
        seed.deserialize(self.next().ok_or(Unreadable)?)
    }
}

type Names = &'static [&'static str];

/// What an object has of the fields of a struct, or of the variants of an enum.
struct Fields {
    object: Value,
    names: Names,
    next: usize,
}

impl Fields {
    /// The position of the next name that the object has, or is.
    fn advance(&mut self) -> Option<U64Deserializer<Unreadable>> {
        let own = self.object.0.as_string();
        let is_there =
            |name: &&str| own.as_deref() == Some(name) || self.object.get(name).is_some();
        self.next += self.names[self.next..].iter().position(is_there)? + 1;
        Some(U64Deserializer::new(self.next as u64 - 1))
    }

    fn value(&self) -> Read<Value> {
        self.object.get(self.names[self.next - 1]).ok_or(Unreadable)
    }
}

impl<'de> de::MapAccess<'de> for Fields {
    type Error = Unreadable;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Read<Option<K::Value>> {
        self.advance().map(|key| seed.deserialize(key)).transpose()
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Read<V::Value> {
        seed.deserialize(self.value()?)
    }
}

impl<'de> de::EnumAccess<'de> for Fields {
    type Error = Unreadable;
    type Variant = Self;

    fn variant_seed<V: DeserializeSeed<'de>>(mut self, seed: V) -> Read<(V::Value, Self)> {
        Ok((seed.deserialize(self.advance().ok_or(Unreadable)?)?, self))
    }
}

impl<'de> de::VariantAccess<'de> for Fields {
    type Error = Unreadable;

    fn unit_variant(self) -> Read<()> {
        Ok(())
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(self, seed: T) -> Read<T::Value> {
        seed.deserialize(self.value()?)
    }

    fn tuple_variant<V: Visitor<'de>>(self, _: usize, visitor: V) -> Read<V::Value> {
        visitor.visit_seq(self.value()?.items()?)
    }

    fn struct_variant<V: Visitor<'de>>(self, names: Names, visitor: V) -> Read<V::Value> {
        de::Deserializer::deserialize_struct(self.value()?, "", names, visitor)
    }
}
