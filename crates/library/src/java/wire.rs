//! The wire format of requests and responses: big-endian integers and length-prefixed byte strings.

use kmu_hsm::names::Handle;

use super::error::{Error, ErrorKind, Result};

/// Reads fields from the front of a request.
#[derive(Clone)]
pub struct Decoder<'a>(&'a [u8]);

/// Returns the error for a request that can't be decoded. The likely cause is that the provider's
/// JAR and this library are from different versions.
pub fn malformed() -> Error {
    let reason = "the provider's jar and kmu's library are from different versions";
    Error::new(ErrorKind::Internal, reason)
}

impl<'a> Decoder<'a> {
    pub fn new(request: &'a [u8]) -> Self {
        Self(request)
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N]> {
        let (array, rest) = self.0.split_first_chunk().ok_or_else(malformed)?;
        self.0 = rest;
        Ok(*array)
    }

    pub fn byte(&mut self) -> Result<u8> {
        self.array::<1>().map(|[byte]| byte)
    }

    pub fn flag(&mut self) -> Result<bool> {
        Ok(self.byte()? != 0)
    }

    pub fn number(&mut self) -> Result<u32> {
        self.array().map(u32::from_be_bytes)
    }

    pub fn length(&mut self) -> Result<usize> {
        usize::try_from(self.number()?).map_err(|_| malformed())
    }

    pub fn handle(&mut self) -> Result<Handle> {
        self.array().map(|bytes| Handle(u64::from_be_bytes(bytes)))
    }

    pub fn bytes(&mut self) -> Result<&'a [u8]> {
        let length = self.length()?;
        let (bytes, rest) = self.0.split_at_checked(length).ok_or_else(malformed)?;
        self.0 = rest;
        Ok(bytes)
    }

    pub fn text(&mut self) -> Result<&'a str> {
        std::str::from_utf8(self.bytes()?).map_err(|_| malformed())
    }
}

/// Appends fields to a response.
#[derive(Default)]
pub struct Encoder(Vec<u8>);

impl Encoder {
    pub fn byte(&mut self, byte: u8) {
        self.0.push(byte);
    }

    pub fn flag(&mut self, flag: bool) {
        self.byte(flag.into());
    }

    pub fn number(&mut self, number: u32) {
        self.0.extend(number.to_be_bytes());
    }

    pub fn length(&mut self, length: usize) {
        // Clamping to `u32::MAX` is harmless, because a response that long wouldn't fit in a Java
        // array anyway.
        self.number(u32::try_from(length).unwrap_or(u32::MAX));
    }

    pub fn handle(&mut self, handle: Handle) {
        self.0.extend(handle.0.to_be_bytes());
    }

    pub fn bytes(&mut self, bytes: &[u8]) {
        self.length(bytes.len());
        self.0.extend(bytes);
    }

    pub fn into_bytes(self) -> Vec<u8> {
        self.0
    }
}
