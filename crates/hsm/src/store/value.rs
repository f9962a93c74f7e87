//! SQL values and rows, independent of the backend.

use super::Error;

/// A query parameter or a column value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Value {
    /// SQL `NULL`.
    Null,
    /// `INTEGER` in SQLite, `BIGINT` in PostgreSQL.
    Integer(i64),
    /// `TEXT`, in UTF-8.
    Text(String),
    /// `BLOB` in SQLite, `BYTEA` in PostgreSQL.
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
                // Every number that kmu stores fits in an `i64`.
                Self::Integer(i64::try_from(number).unwrap_or(i64::MAX))
            }
        }

        impl Column for $number {
            fn from_value(value: Value) -> Option<Self> {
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
    /// Converts `value`, or returns `None` if it has the wrong type or is out of range.
    fn from_value(value: Value) -> Option<Self>;
}

impl Column for bool {
    fn from_value(value: Value) -> Option<Self> {
        i64::from_value(value).map(|number| number != 0)
    }
}

impl Column for String {
    fn from_value(value: Value) -> Option<Self> {
        match value {
            Value::Text(text) => Some(text),
            _ => None,
        }
    }
}

impl Column for Vec<u8> {
    fn from_value(value: Value) -> Option<Self> {
        match value {
            Value::Blob(bytes) => Some(bytes),
            // Format 1 stored IDs as text.
            Value::Text(text) => Some(text.into_bytes()),
            _ => None,
        }
    }
}

impl<T: Column> Column for Option<T> {
    fn from_value(value: Value) -> Option<Self> {
        match value {
            Value::Null => Some(None),
            value => T::from_value(value).map(Some),
        }
    }
}

/// A row in the result of a query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row(pub Vec<Value>);

impl Row {
    /// Returns a reader for the row's values, from left to right.
    pub fn into_columns(self) -> Columns {
        Columns(self.0.into_iter())
    }

    /// Returns the value of a single-column row as a `T`.
    pub fn only<T: Column>(self) -> Result<T, Error> {
        self.into_columns().read()
    }
}

/// The values of a row that haven't been read yet.
pub struct Columns(std::vec::IntoIter<Value>);

impl Columns {
    /// Takes the next column as a `T`. Fails if it is missing or can't be converted.
    pub fn read<T: Column>(&mut self) -> Result<T, Error> {
        self.0.next().and_then(T::from_value).ok_or(Error::Record)
    }
}
