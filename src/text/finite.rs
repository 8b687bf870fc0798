//! Refuses NaN and infinite floats while a value is encoded. serde_json would write `null` for them.

use std::fmt::Display;

use serde::ser::{self, Serialize, Serializer};

/// Each error about such a float says this.
const NOT_FINITE: &str = "JSON has no NaN or infinity";

/// Wraps a value, its serializer and each of their parts. It checks floats while they are written, in one pass.
pub(super) struct Finite<T>(pub(super) T);

impl<T: Serialize + ?Sized> Serialize for Finite<&T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(Finite(serializer))
    }
}

fn refusal<E: ser::Error>(float: f64) -> E {
    E::custom(format!("it has the float {float}, and {NOT_FINITE}"))
}

/// Methods that take no further value.
macro_rules! plain {
    ($($method:ident($($argument:ident: $type:ty),*);)*) => {$(
        fn $method(self, $($argument: $type),*) -> Result<S::Ok, S::Error> {
            self.0.$method($($argument),*)
        }
    )*};
}

/// Methods that take one value, after these arguments.
macro_rules! wrapping {
    ($($method:ident($($argument:ident: $type:ty),*);)*) => {$(
        fn $method<T: Serialize + ?Sized>(self, $($argument: $type,)* value: &T) -> Result<S::Ok, S::Error> {
            self.0.$method($($argument,)* &Finite(value))
        }
    )*};
}

/// Methods that begin a value with parts.
macro_rules! compound {
    ($($method:ident($($argument:ident: $type:ty),*) -> $parts:ident;)*) => {$(
        type $parts = Finite<S::$parts>;

        fn $method(self, $($argument: $type),*) -> Result<Self::$parts, S::Error> {
            self.0.$method($($argument),*).map(Finite)
        }
    )*};
}

type Name = &'static str;

impl<S: Serializer> Serializer for Finite<S> {
    type Ok = S::Ok;
    type Error = S::Error;

    fn serialize_f32(self, float: f32) -> Result<S::Ok, S::Error> {
        if float.is_finite() { self.0.serialize_f32(float) } else { Err(refusal(float.into())) }
    }

    fn serialize_f64(self, float: f64) -> Result<S::Ok, S::Error> {
        if float.is_finite() { self.0.serialize_f64(float) } else { Err(refusal(float)) }
    }

    fn collect_str<T: Display + ?Sized>(self, value: &T) -> Result<S::Ok, S::Error> {
        self.0.collect_str(value)
    }

    plain! {
        serialize_bool(value: bool);
        serialize_i8(value: i8);
        serialize_i16(value: i16);
        serialize_i32(value: i32);
        serialize_i64(value: i64);
        serialize_i128(value: i128);
        serialize_u8(value: u8);
        serialize_u16(value: u16);
        serialize_u32(value: u32);
        serialize_u64(value: u64);
        serialize_u128(value: u128);
        serialize_char(value: char);
        serialize_str(value: &str);
        serialize_bytes(value: &[u8]);
        serialize_none();
        serialize_unit();
        serialize_unit_struct(name: Name);
        serialize_unit_variant(name: Name, index: u32, variant: Name);
    }

    wrapping! {
        serialize_some();
        serialize_newtype_struct(name: Name);
        serialize_newtype_variant(name: Name, index: u32, variant: Name);
    }

    compound! {
        serialize_seq(length: Option<usize>) -> SerializeSeq;
        serialize_tuple(length: usize) -> SerializeTuple;
        serialize_tuple_struct(name: Name, length: usize) -> SerializeTupleStruct;
        serialize_tuple_variant(name: Name, index: u32, variant: Name, length: usize) -> SerializeTupleVariant;
        serialize_map(length: Option<usize>) -> SerializeMap;
        serialize_struct(name: Name, length: usize) -> SerializeStruct;
        serialize_struct_variant(name: Name, index: u32, variant: Name, length: usize) -> SerializeStructVariant;
    }
}

macro_rules! parts {
    ($($parts:ident: $($method:ident($($field:ident)?)),*;)*) => {$(
        impl<S: ser::$parts> ser::$parts for Finite<S> {
            type Ok = S::Ok;
            type Error = S::Error;

            $(fn $method<T: Serialize + ?Sized>(&mut self, $($field: Name,)? value: &T) -> Result<(), S::Error> {
                self.0.$method($($field,)? &Finite(value))
            })*

            fn end(self) -> Result<S::Ok, S::Error> {
                self.0.end()
            }
        }
    )*};
}

parts! {
    SerializeSeq: serialize_element();
    SerializeTuple: serialize_element();
    SerializeTupleStruct: serialize_field();
    SerializeTupleVariant: serialize_field();
    SerializeMap: serialize_key(), serialize_value();
    SerializeStruct: serialize_field(field);
    SerializeStructVariant: serialize_field(field);
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde_json::value::to_raw_value;

    use super::*;
    use crate::text::encode;

    #[derive(serde::Serialize)]
    struct Newtype(f64);

    #[derive(serde::Serialize)]
    struct Pair(u128, f64);

    #[derive(serde::Serialize)]
    struct Fields {
        float: Option<f32>,
    }

    #[derive(serde::Serialize)]
    enum Shape {
        List(Vec<(char, Newtype)>),
        Tuple((), Pair),
        Map { map: BTreeMap<i8, f64> },
        Struct(Fields),
    }

    fn shapes(float: f64, short: f32) -> [Shape; 4] {
        [
            Shape::List(vec![('a', Newtype(float))]),
            Shape::Tuple((), Pair(u128::MAX, float)),
            Shape::Map { map: [(-1, float)].into() },
            Shape::Struct(Fields { float: Some(short) }),
        ]
    }

    #[test]
    fn only_floats_that_json_lacks_are_refused_at_any_depth() {
        let fine = (shapes(-0.0, 0.1), None::<f64>, to_raw_value(&[1, 2]).unwrap());
        assert_eq!(encode(&fine).unwrap().get(), to_raw_value(&fine).unwrap().get());
        for shape in shapes(f64::NAN, f32::NEG_INFINITY) {
            assert!(encode(&shape).unwrap_err().to_string().contains(NOT_FINITE));
        }
    }
}
