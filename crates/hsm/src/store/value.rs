//! SQL values and rows, independent of the backend.

use super::Error;

/// The value of a column.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Value {
    /// SQL `NULL`.
    Null,
    /// An integer.
    Integer(i64),
    /// A UTF-8 string.
    Text(String),
    /// A byte string.
    Blob(Vec<u8>),
}

impl Value {
    /// Whether this is a text or blob of length zero.
    pub fn is_empty(&self) -> bool {
        match self {
            Self::Text(text) => text.is_empty(),
            Self::Blob(bytes) => bytes.is_empty(),
            Self::Null | Self::Integer(_) => false,
        }
    }
}

/// Implements conversions between integer types and `Value`.
macro_rules! integers {
    ($($number:ty),*) => {$(
        impl From<$number> for Value {
            fn from(number: $number) -> Self {
                // All numbers that kmu stores fit into a database's integers.
                Self::Integer(i64::try_from(number).unwrap_or(i64::MAX))
            }
        }

        impl Column for $number {
            fn of(value: Value) -> Option<Self> {
                match value {
                    Value::Integer(number) => number.try_into().ok(),
                    _ => None,
                }
            }
        }
    )*};
}

integers!(i64, u64, u32, u16, u8);

impl From<bool> for Value {
    fn from(value: bool) -> Self {
        Self::Integer(value.into())
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Self::Text(text.to_owned())
    }
}

impl From<&[u8]> for Value {
    fn from(bytes: &[u8]) -> Self {
        Self::Blob(bytes.to_vec())
    }
}

/// A Rust type that can be read from a column.
pub trait Column: Sized {
    /// Converts a value, if it has this type.
    fn of(value: Value) -> Option<Self>;
}

impl Column for bool {
    fn of(value: Value) -> Option<Self> {
        i64::of(value).map(|number| number != 0)
    }
}

impl Column for String {
    fn of(value: Value) -> Option<Self> {
        match value {
            Value::Text(text) => Some(text),
            _ => None,
        }
    }
}

impl Column for Vec<u8> {
    fn of(value: Value) -> Option<Self> {
        match value {
            Value::Blob(bytes) => Some(bytes),
            // Format 1 stored IDs as text.
            Value::Text(text) => Some(text.into_bytes()),
            _ => None,
        }
    }
}

impl<T: Column> Column for Option<T> {
    fn of(value: Value) -> Option<Self> {
        match value {
            Value::Null => Some(None),
            value => T::of(value).map(Some),
        }
    }
}

/// A row in the result of a query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row(pub Vec<Value>);

impl Row {
    /// Converts the next column.
    pub fn next<T: Column>(columns: &mut impl Iterator<Item = Value>) -> Result<T, Error> {
        columns.next().and_then(T::of).ok_or(Error::Record)
    }

    /// Converts the only column.
    pub fn only<T: Column>(self) -> Result<T, Error> {
        Self::next(&mut self.0.into_iter())
    }
}
