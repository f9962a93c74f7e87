//! `libkmu_pkcs11.so`, which programs load in place of CloudHSM's libraries. It has one module per
//! interface: PKCS#11, OpenSSL's engine and provider, and the native half of the Java providers.
#![deny(unsafe_code)]

use std::alloc::System;

use zeroizing_alloc::ZeroAlloc;

/// Zeroes memory when it is freed, because not every cryptography crate wipes its keys.
#[global_allocator]
static ALLOCATOR: ZeroAlloc<System> = ZeroAlloc(System);

#[cfg(feature = "java")]
mod java;
mod openssl;
mod pkcs11;
#[allow(unsafe_code)]
mod reset;
