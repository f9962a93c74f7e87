//! The form of requests and answers. Numbers are big endian, and bytes have their length before them.

use kmu_hsm::names::Handle;

use super::refusal::{Kind, Outcome, Refusal};

/// The rest of a request.
#[derive(Clone)]
pub struct Input<'a>(&'a [u8]);

/// The refusal of a request that the Java classes of this version don't make.
pub fn malformed() -> Refusal {
    let reason = "the classes of the provider are of another version than kmu's library";
    Refusal::new(Kind::Internal, reason)
}

impl<'a> Input<'a> {
    pub fn new(request: &'a [u8]) -> Self {
        Self(request)
    }

    fn array<const N: usize>(&mut self) -> Outcome<[u8; N]> {
        let (array, rest) = self.0.split_first_chunk().ok_or_else(malformed)?;
        self.0 = rest;
        Ok(*array)
    }

    pub fn byte(&mut self) -> Outcome<u8> {
        self.array::<1>().map(|[byte]| byte)
    }

    pub fn flag(&mut self) -> Outcome<bool> {
        Ok(self.byte()? != 0)
    }

    pub fn number(&mut self) -> Outcome<u32> {
        self.array().map(u32::from_be_bytes)
    }

    pub fn length(&mut self) -> Outcome<usize> {
        usize::try_from(self.number()?).map_err(|_| malformed())
    }

    pub fn handle(&mut self) -> Outcome<Handle> {
        self.array().map(|bytes| Handle(u64::from_be_bytes(bytes)))
    }

    pub fn bytes(&mut self) -> Outcome<&'a [u8]> {
        let length = self.length()?;
        let (bytes, rest) = self.0.split_at_checked(length).ok_or_else(malformed)?;
        self.0 = rest;
        Ok(bytes)
    }

    pub fn text(&mut self) -> Outcome<&'a str> {
        std::str::from_utf8(self.bytes()?).map_err(|_| malformed())
    }
}

/// An answer.
#[derive(Default)]
pub struct Output(Vec<u8>);

impl Output {
    pub fn byte(&mut self, byte: u8) {
        self.0.push(byte);
    }

    pub fn number(&mut self, number: u32) {
        self.0.extend(number.to_be_bytes());
    }

    pub fn length(&mut self, length: usize) {
        // Java's arrays have at most 2^31 bytes.
        self.number(u32::try_from(length).unwrap_or(u32::MAX));
    }

    pub fn handle(&mut self, handle: Handle) {
        self.0.extend(handle.0.to_be_bytes());
    }

    pub fn bytes(&mut self, bytes: &[u8]) {
        self.length(bytes.len());
        self.0.extend(bytes);
    }

    pub fn append(&mut self, other: Self) {
        self.0.extend(other.0);
    }

    pub fn into_bytes(self) -> Vec<u8> {
        self.0
    }
}
