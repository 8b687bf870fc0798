//! Walks through a value. Each number or text is hashed together with its location in the value,
//! and added to the hash of its field.

use std::any::type_name;
use std::collections::{LinkedList, VecDeque};

use serde::ser::{self, Serialize, Serializer};
use serde_json::Error;

use super::{Field, Fingerprint, ROOT};
use crate::hash::Hash;

type Name = &'static str;
type Done = Result<(), Error>;

/// Where the next value is.
pub(super) struct Place<'a> {
    fingerprint: &'a mut Fingerprint,
    field: Field,
    /// The names, indexes and keys that lead to it.
    location: Hash,
}

impl<'a> Place<'a> {
    pub(super) fn root(fingerprint: &'a mut Fingerprint) -> Self {
        Self { fingerprint, field: ROOT, location: Hash::default() }
    }

    fn add(&mut self, sort: Name, content: impl AsRef<[u8]>) -> Done {
        self.fingerprint.add(self.field, self.location.bytes(sort).bytes(content));
        Ok(())
    }

    /// An element of a list, or the value for a key of a map.
    fn at(&mut self, index: u64) -> Place<'_> {
        Place { fingerprint: self.fingerprint, field: self.field, location: self.location.number(index) }
    }

    fn in_field(&mut self, name: Hash) -> Place<'_> {
        Place { field: Hash(self.field).number(name.0).0, ..self.at(name.0) }
    }

    fn begin(mut self, sort: Name, layout: Layout) -> Result<Parts<'a>, Error> {
        self.add(sort, "")?;
        Ok(Parts { place: self, layout, next: 0 })
    }

    /// Each variant has fields of its own.
    fn in_variant(mut self, variant: Name) -> Result<Self, Error> {
        self.add("variant", variant)?;
        let Place { field, location, .. } = self.in_field(Hash::default().bytes(variant));
        Ok(Self { field, location, ..self })
    }

    /// The element is hashed apart, or {(1, 2), (3, 4)} would have the sum of {(1, 4), (3, 2)}.
    fn add_to_set(&mut self, element: &(impl Serialize + ?Sized)) -> Done {
        let mut own = Fingerprint::default();
        element.serialize(Place { fingerprint: &mut own, field: self.field, location: self.location })?;
        for (field, hash) in own.fields() {
            self.fingerprint.add(field, Hash::default().number(hash));
        }
        // Which values belong together. This changes when the element gains a field, so it goes
        // into a field that changes then, too.
        let all_fields = own.fields().fold(Hash::default(), |all, (field, _)| all.number(field));
        self.fingerprint.add(all_fields.0, own.hash(|_| true));
        Ok(())
    }
}

/// serde writes a `Vec` and a `HashSet` with the same call, so only their types tell them apart.
/// An unknown collection counts as a set, because equal values must have equal fingerprints.
fn is_list(collection: Name) -> bool {
    let outer = |name: Name| name.split('<').next();
    let lists = [type_name::<&Vec<()>>(), type_name::<&VecDeque<()>>(), type_name::<&LinkedList<()>>()];
    collection.starts_with("&[") || lists.map(outer).contains(&outer(collection))
}

macro_rules! widened {
    ($($method:ident($type:ty) as $wider:ident;)*) => {$(
        fn $method(self, value: $type) -> Done {
            self.$wider(value.into())
        }
    )*};
}

impl<'a> Serializer for Place<'a> {
    type Ok = ();
    type Error = Error;
    type SerializeSeq = Parts<'a>;
    type SerializeTuple = Parts<'a>;
    type SerializeTupleStruct = Parts<'a>;
    type SerializeTupleVariant = Parts<'a>;
    type SerializeMap = Parts<'a>;
    type SerializeStruct = Parts<'a>;
    type SerializeStructVariant = Parts<'a>;

    widened! {
        serialize_i8(i8) as serialize_i128;
        serialize_i16(i16) as serialize_i128;
        serialize_i32(i32) as serialize_i128;
        serialize_i64(i64) as serialize_i128;
        serialize_u8(u8) as serialize_u128;
        serialize_u16(u16) as serialize_u128;
        serialize_u32(u32) as serialize_u128;
        serialize_u64(u64) as serialize_u128;
        serialize_f32(f32) as serialize_f64;
    }

    fn serialize_i128(mut self, value: i128) -> Done {
        self.add(if value < 0 { "negative" } else { "integer" }, value.unsigned_abs().to_le_bytes())
    }

    fn serialize_u128(mut self, value: u128) -> Done {
        self.add("integer", value.to_le_bytes())
    }

    fn serialize_f64(mut self, value: f64) -> Done {
        self.add("float", value.to_le_bytes())
    }

    fn serialize_bool(mut self, value: bool) -> Done {
        self.add("bool", [u8::from(value)])
    }

    fn serialize_char(self, value: char) -> Done {
        self.serialize_str(value.encode_utf8(&mut [0; 4]))
    }

    fn serialize_str(mut self, value: &str) -> Done {
        self.add("text", value)
    }

    fn serialize_bytes(self, value: &[u8]) -> Done {
        self.collect_seq(value)
    }

    fn serialize_unit(mut self) -> Done {
        self.add("null", "")
    }

    fn serialize_none(self) -> Done {
        self.serialize_unit()
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Done {
        value.serialize(self)
    }

    fn serialize_unit_struct(self, name: Name) -> Done {
        self.serialize_struct(name, 0).map(drop)
    }

    /// A task such as `Translate(String)` may gain a second field. Within a task, a wrapper such
    /// as `UserId(u64)` may come and go, as it does in JSON.
    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, name: Name, value: &T) -> Done {
        let is_task = self.location == Hash::default();
        if is_task { self.serialize_struct(name, 1)?.add_next(value) } else { value.serialize(self) }
    }

    fn serialize_unit_variant(self, _: Name, _: u32, variant: Name) -> Done {
        self.serialize_str(variant)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(self, _: Name, _: u32, variant: Name, value: &T) -> Done {
        value.serialize(self.in_variant(variant)?)
    }

    fn collect_seq<I: IntoIterator<Item: Serialize>>(self, elements: I) -> Done {
        let layout = if is_list(type_name::<I>()) { Layout::Indexed } else { Layout::Unordered };
        let mut parts = self.begin("sequence", layout)?;
        elements.into_iter().try_for_each(|element| parts.add_next(&element))
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<Parts<'a>, Error> {
        self.begin("sequence", Layout::Unordered)
    }

    fn serialize_tuple(self, _: usize) -> Result<Parts<'a>, Error> {
        self.begin("sequence", Layout::Indexed)
    }

    fn serialize_tuple_struct(self, name: Name, length: usize) -> Result<Parts<'a>, Error> {
        self.serialize_struct(name, length)
    }

    fn serialize_tuple_variant(self, name: Name, _: u32, variant: Name, length: usize) -> Result<Parts<'a>, Error> {
        self.in_variant(variant)?.serialize_struct(name, length)
    }

    /// serde writes a struct with `#[serde(flatten)]` as a map of unknown length.
    fn serialize_map(self, length: Option<usize>) -> Result<Parts<'a>, Error> {
        self.begin("object", if length.is_some() { Layout::Indexed } else { Layout::Fields })
    }

    fn serialize_struct(self, _: Name, _: usize) -> Result<Parts<'a>, Error> {
        self.begin("object", Layout::Fields)
    }

    fn serialize_struct_variant(self, name: Name, _: u32, variant: Name, length: usize) -> Result<Parts<'a>, Error> {
        self.in_variant(variant)?.serialize_struct(name, length)
    }
}

#[derive(Clone, Copy)]
enum Layout {
    /// A list, a tuple or a map.
    Indexed,
    Unordered,
    Fields,
}

/// A value whose parts are being written.
pub(super) struct Parts<'a> {
    place: Place<'a>,
    layout: Layout,
    /// The index of the next part, or the hash of its key.
    next: u64,
}

impl Parts<'_> {
    fn add_next(&mut self, part: &(impl Serialize + ?Sized)) -> Done {
        let index = self.next;
        self.next = index.wrapping_add(1);
        match self.layout {
            Layout::Indexed => part.serialize(self.place.at(index)),
            Layout::Unordered => self.place.add_to_set(part),
            Layout::Fields => part.serialize(self.place.in_field(Hash(index))),
        }
    }

    fn set_key(&mut self, key: &(impl Serialize + ?Sized)) -> Done {
        self.next = Fingerprint::of(&key)?.hash(|_| true).0;
        Ok(())
    }
}

impl ser::SerializeMap for Parts<'_> {
    type Ok = ();
    type Error = Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Done {
        self.set_key(key)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Done {
        self.add_next(value)
    }

    fn end(self) -> Done {
        Ok(())
    }
}

macro_rules! unnamed_parts {
    ($($parts:ident: $method:ident;)*) => {$(
        impl ser::$parts for Parts<'_> {
            type Ok = ();
            type Error = Error;

            fn $method<T: Serialize + ?Sized>(&mut self, value: &T) -> Done {
                self.add_next(value)
            }

            fn end(self) -> Done {
                Ok(())
            }
        }
    )*};
}

unnamed_parts! {
    SerializeSeq: serialize_element;
    SerializeTuple: serialize_element;
    SerializeTupleStruct: serialize_field;
    SerializeTupleVariant: serialize_field;
}

macro_rules! named_parts {
    ($($parts:ident),*) => {$(
        impl ser::$parts for Parts<'_> {
            type Ok = ();
            type Error = Error;

            fn serialize_field<T: Serialize + ?Sized>(&mut self, name: Name, value: &T) -> Done {
                self.set_key(name)?;
                self.add_next(value)
            }

            /// The type has this field, so it must not seem new in a value that fills it.
            fn skip_field(&mut self, name: Name) -> Done {
                self.serialize_field(name, &())
            }

            fn end(self) -> Done {
                Ok(())
            }
        }
    )*};
}

named_parts!(SerializeStruct, SerializeStructVariant);
