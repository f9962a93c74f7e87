//! The exported `C_*` functions and the function list.

use std::ffi::c_void;

use cryptoki_sys::*;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::crypto::cipher::Direction;

use super::arguments::*;
use super::attributes::{fill_all, type_and_capacity};
use super::calls::{call, with_all_sessions, with_operation, with_session, with_slot, with_slots};
use super::initialization::{check_arguments, finalize, initialize, slots_if_open};
use super::parameters::MechanismArgument;
use crate::pkcs11::call::{begin, end, running};
use crate::pkcs11::digest::DigestOperation;
use crate::pkcs11::encryption::{self, Chunk, CipherOperation};
use crate::pkcs11::error::Error;
use crate::pkcs11::session::MAX_SESSIONS;
use crate::pkcs11::signing::SignOperation;
use crate::pkcs11::{attributes, deriving, new_keys, search, wrapping};

/// A fixed-length string, padded with spaces.
fn padded<const N: usize>(text: &str) -> [u8; N] {
    let mut padded = [b' '; N];
    for (target, byte) in padded.iter_mut().zip(text.bytes()) {
        *target = byte;
    }
    padded
}

const NO_VERSION: CK_VERSION = CK_VERSION { major: 0, minor: 0 };

/// Defines an exported C function. In the macro's argument list, `data[length]` stands for two C
/// arguments, a pointer and a length, which the body receives as the single value `data`.
macro_rules! function {
    (
        $name:ident($($first:ident: $first_type:ty)?; $($raw:ident $([$length:ident])?: $kind:ty),*)
        $run:ident($($context:expr),*) $of:tt => $body:block
    ) => {
        #[allow(non_snake_case, unused_parens)]
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name(
            $($first: $first_type,)?
            $($raw: <$kind as Argument>::Raw $(, $length: <$kind as Argument>::Length)?),*
        ) -> CK_RV {
            $run(stringify!($name), $($context,)* |$of| {
                // SAFETY: PKCS#11 requires valid pointers and lengths, and the values don't outlive
                // the call.
                $(let $raw = unsafe { <$kind as Argument>::read($raw, ($($length)?)) }?;)*
                $body
            })
        }
    };
}

/// Defines the exported PKCS#11 functions and the `CK_FUNCTION_LIST` that points to them. Most
/// programs use that list, but some look the functions up by name.
///
/// An entry looks like `C_DigestInit(call, digest; mechanism: MechanismArgument) { ... }`. The C
/// arguments come after the semicolon. The names before it are variables for the body.
///
/// Which variables are available depends on the section that the entry is in. For example,
/// `of a slot` provides the `Slot`. `of a session` provides the [`Call`] and optionally a field of
/// `SessionState` (here, `digest`).
///
/// [`Call`]: crate::pkcs11::call::Call
macro_rules! functions {
    (
        of the library { $($library:ident($slots:tt; $($library_arguments:tt)*) $library_body:block)* }
        of a slot { $($by_slot:ident($slot:tt; $($slot_arguments:tt)*) $slot_body:block)* }
        of all sessions {
            $($login:ident($sessions:tt, $login_call:tt; $($login_arguments:tt)*) $login_body:block)*
        }
        of a session {
            $($session:ident($of:tt $(, $part:ident)?; $($session_arguments:tt)*) $session_body:block)*
        }
        of an operation {
            $($operation:ident($by:tt, $running:ident; $($operation_arguments:tt)*)
                $operation_body:block)*
        }
        missing { $($missing:ident($($ignored:ty),*))* }
    ) => {
        $(function! {
            $library(; $($library_arguments)*) with_slots() $slots => $library_body
        })*
        $(function! {
            $by_slot(id: CK_SLOT_ID; $($slot_arguments)*) with_slot(id) $slot => $slot_body
        })*
        $(function! {
            $login(session: CK_SESSION_HANDLE; $($login_arguments)*)
            with_all_sessions(session) ($sessions, $login_call) => $login_body
        })*
        $(function! {
            $session(session: CK_SESSION_HANDLE; $($session_arguments)*)
            with_session(session) ($of, _session) => {
                $(let $part = &mut _session.$part;)?
                $session_body
            }
        })*
        $(function! {
            $operation(session: CK_SESSION_HANDLE; $($operation_arguments)*)
            with_operation(session, |session| session.$running = None) ($by, session) => {
                let $running = &mut session.$running;
                $operation_body
            }
        })*
        $(
            #[allow(non_snake_case)]
            #[unsafe(no_mangle)]
            unsafe extern "C" fn $missing($(_: $ignored),*) -> CK_RV {
                with_slots(stringify!($missing), |_| Err(Error::CKR_FUNCTION_NOT_SUPPORTED))
            }
        )*

        /// The table that `C_GetFunctionList` returns.
        static FUNCTIONS: FunctionList = FunctionList(CK_FUNCTION_LIST {
            version: CK_VERSION { major: 2, minor: 40 },
            C_Initialize: Some(C_Initialize),
            C_Finalize: Some(C_Finalize),
            C_GetFunctionList: Some(C_GetFunctionList),
            C_GetFunctionStatus: Some(C_GetFunctionStatus),
            C_CancelFunction: Some(C_CancelFunction),
            $($library: Some($library),)*
            $($by_slot: Some($by_slot),)*
            $($login: Some($login),)*
            $($session: Some($session),)*
            $($operation: Some($operation),)*
            $($missing: Some($missing),)*
        });
    };
}

struct FunctionList(CK_FUNCTION_LIST);

// SAFETY: the list holds only a version and function pointers, and is never modified.
unsafe impl Sync for FunctionList {}

function! {
    C_GetFunctionList(; list: OutPointer<*mut CK_FUNCTION_LIST>) call() () => {
        // The cast to `*mut` is harmless because programs only read the list.
        list.put(std::ptr::from_ref(&FUNCTIONS.0).cast_mut())
    }
}
function! {
    C_Initialize(; arguments: *mut c_void) call() () => {
        // SAFETY: PKCS#11 requires NULL or a pointer to `CK_C_INITIALIZE_ARGS`.
        unsafe { check_arguments(arguments) }?;
        initialize()
    }
}
function! {
    C_Finalize(; reserved: *mut c_void) call() () => {
        // `CKR_CRYPTOKI_NOT_INITIALIZED` takes precedence over a bad argument.
        slots_if_open()?;
        if reserved.is_null() { finalize() } else { Err(Error::CKR_ARGUMENTS_BAD) }
    }
}
function! {
    C_GetFunctionStatus(_session: CK_SESSION_HANDLE;) call() () => {
        Err(Error::CKR_FUNCTION_NOT_PARALLEL)
    }
}
function! {
    C_CancelFunction(_session: CK_SESSION_HANDLE;) call() () => {
        Err(Error::CKR_FUNCTION_NOT_PARALLEL)
    }
}

functions! {
    of the library {
        C_GetInfo(slots; info: OutPointer<CK_INFO>) {
            let first_slot = slots.all().first();
            info.put(CK_INFO {
                cryptokiVersion: CK_VERSION { major: 2, minor: 40 },
                manufacturerID: padded("CloudHSM"),
                flags: 0,
                libraryDescription: padded("CloudHSM PKCS#11 (kmu)"),
                libraryVersion: first_slot.map_or(NO_VERSION, |slot| slot.token.rules.version),
            })
        }
        C_GetSlotList(slots; _token_present: CK_BBOOL, list[count]: Buffer<CK_SLOT_ID>) {
            let slots = slots.all();
            list.put(slots.len(), || Ok(slots.iter().map(|slot| slot.id).collect()))
        }
    }
    of a slot {
        C_GetSlotInfo(_; info: OutPointer<CK_SLOT_INFO>) {
            info.put(CK_SLOT_INFO {
                slotDescription: padded("CloudHSM cluster, emulated by kmu"),
                manufacturerID: padded("CloudHSM"),
                flags: CKF_TOKEN_PRESENT | CKF_HW_SLOT,
                hardwareVersion: NO_VERSION,
                firmwareVersion: NO_VERSION,
            })
        }
        C_GetTokenInfo(slot; info: OutPointer<CK_TOKEN_INFO>) {
            let sessions = slot.count_sessions();
            let unknown = CK_UNAVAILABLE_INFORMATION;
            info.put(CK_TOKEN_INFO {
                label: padded(slot.token.rules.label),
                manufacturerID: padded("Marvell Semiconductors, Inc."),
                model: padded("LS2"),
                serialNumber: padded(&slot.token.serial),
                flags: slot.token.rules.flags,
                ulMaxSessionCount: to_ulong(MAX_SESSIONS),
                ulSessionCount: to_ulong(sessions.total),
                ulMaxRwSessionCount: to_ulong(MAX_SESSIONS),
                ulRwSessionCount: to_ulong(sessions.writable),
                ulMaxPinLen: 32,
                ulMinPinLen: 8,
                ulTotalPublicMemory: unknown,
                ulFreePublicMemory: unknown,
                ulTotalPrivateMemory: unknown,
                ulFreePrivateMemory: unknown,
                hardwareVersion: NO_VERSION,
                firmwareVersion: CK_VERSION { major: 10, minor: 23 },
                utcTime: padded(""),
            })
        }
        C_GetMechanismList(slot; list[count]: Buffer<CK_MECHANISM_TYPE>) {
            let listed = slot.token.rules.listed(slot.token.client.fips_mode);
            let numbers: Vec<_> = listed.map(|row| row.number).collect();
            list.put(numbers.len(), || Ok(numbers))
        }
        C_GetMechanismInfo(slot; number: CK_MECHANISM_TYPE, info: OutPointer<CK_MECHANISM_INFO>) {
            info.put(slot.token.mechanism_info(number)?)
        }
        C_OpenSession(
            slot;
            flags: CK_FLAGS,
            application: *mut c_void,
            notify: CK_NOTIFY,
            session: OutPointer<CK_SESSION_HANDLE>
        ) {
            let wants_callbacks = !application.is_null() || notify.is_some();
            if wants_callbacks && !slot.token.rules.is_standard {
                let reason =
                    "CloudHSM doesn't support callbacks: pass NULL for pApplication and Notify";
                return Err(Error::new(CKR_ARGUMENTS_BAD, reason));
            }
            session.put(slot.open_session(flags)?)
        }
        C_CloseAllSessions(slot;) {
            slot.close_all_sessions()
        }
    }
    of all sessions {
        C_CloseSession(slot, call;) {
            slot.close_session(call)
        }
        C_GetSessionInfo(slot, call; info: OutPointer<CK_SESSION_INFO>) {
            info.put(slot.session_info(call))
        }
        C_Login(slot, call; user: CK_USER_TYPE, pin: *mut u8, length: CK_ULONG) {
            if slot.token.rules.is_standard {
                // A NULL PIN requests entry on a PIN pad, which kmu doesn't have.
                required(pin)?;
            }
            // SAFETY: PKCS#11 requires `length` readable bytes at `pin`.
            let pin = unsafe { Pin::read(pin, length) }?;
            slot.log_in(call, user, pin)
        }
        C_InitPIN(slot, call; pin[length]: NewPin) {
            slot.set_user_pin(call, pin)
        }
        C_SetPIN(slot, call; old[old_length]: Pin, new[new_length]: NewPin) {
            slot.change_pin(call, old, new)
        }
        C_Logout(slot, call;) {
            slot.log_out(call)
        }
    }
    of a session {
        C_CreateObject(
            call, keys;
            template[count]: TemplateArgument,
            object: OutPointer<CK_OBJECT_HANDLE>
        ) {
            object.put(new_keys::create(call, keys, &template)?)
        }
        C_CopyObject(
            call, keys;
            object: CK_OBJECT_HANDLE,
            template[count]: TemplateArgument,
            copy: OutPointer<CK_OBJECT_HANDLE>
        ) {
            copy.put(new_keys::copy(call, keys, object, &template).map_err(Error::for_object)?)
        }
        C_DestroyObject(call, keys; object: CK_OBJECT_HANDLE) {
            new_keys::destroy(call, keys, object).map_err(Error::for_object)
        }
        C_SetAttributeValue(call; object: CK_OBJECT_HANDLE, template[count]: TemplateArgument) {
            attributes::set(call, object, &template).map_err(Error::for_object)
        }
        C_GetAttributeValue(
            call;
            object: CK_OBJECT_HANDLE,
            entries[count]: InOut<CK_ATTRIBUTE, MAX_ATTRIBUTES>
        ) {
            let wanted: Vec<_> = entries.iter().map(type_and_capacity).collect();
            let values = attributes::read(call, object, &wanted).map_err(Error::for_object)?;
            // SAFETY: PKCS#11 requires that each `pValue` is NULL or has `ulValueLen` writable
            // bytes.
            unsafe { fill_all(entries, values) }
        }
        C_FindObjectsInit(call, search_results; template[count]: TemplateArgument) {
            begin(search_results, || search::find(call, &template))
        }
        C_FindObjects(
            _, search_results;
            objects[max_count]: PartialBuffer<CK_OBJECT_HANDLE>,
            count: OutPointer<CK_ULONG>
        ) {
            let results = running(search_results)?;
            if objects.is_missing() {
                // AWS's samples pass a NULL buffer to count the results. Return the count without
                // consuming any results, so that the next call can fetch them.
                return count.put(to_ulong(results.len().min(objects.max_count())));
            }
            let next = search::next(results, objects.max_count());
            objects.fill(&next)?;
            count.put(to_ulong(next.len()))
        }
        C_FindObjectsFinal(_, search_results;) {
            end(search_results).map(drop)
        }
        C_DigestInit(call, digest; mechanism: MechanismArgument) {
            begin(digest, || DigestOperation::begin(call, &mechanism))
        }
        C_SignInit(call, signing; mechanism: MechanismArgument, key: CK_OBJECT_HANDLE) {
            begin(signing, || SignOperation::begin(call, &mechanism, key, Attribute::Sign))
        }
        C_VerifyInit(call, verifying; mechanism: MechanismArgument, key: CK_OBJECT_HANDLE) {
            begin(verifying, || SignOperation::begin(call, &mechanism, key, Attribute::Verify))
        }
        C_EncryptInit(call, encrypting; mechanism: MechanismArgument, key: CK_OBJECT_HANDLE) {
            begin(encrypting, || {
                let (operation, generated_iv) =
                    CipherOperation::begin(call, &mechanism, key, Direction::Encrypt)?;
                mechanism.put_iv(generated_iv)?;
                Ok(operation)
            })
        }
        C_DecryptInit(call, decrypting; mechanism: MechanismArgument, key: CK_OBJECT_HANDLE) {
            begin(decrypting, || {
                let (operation, _) =
                    CipherOperation::begin(call, &mechanism, key, Direction::Decrypt)?;
                Ok(operation)
            })
        }
        C_GenerateKey(
            call, keys;
            mechanism: MechanismArgument,
            template[count]: TemplateArgument,
            key: OutPointer<CK_OBJECT_HANDLE>
        ) {
            key.put(new_keys::generate(call, keys, &mechanism, &template)?)
        }
        C_GenerateKeyPair(
            call, keys;
            mechanism: MechanismArgument,
            public[public_count]: TemplateArgument,
            private[private_count]: TemplateArgument,
            public_key: OutPointer<CK_OBJECT_HANDLE>,
            private_key: OutPointer<CK_OBJECT_HANDLE>
        ) {
            let pair = new_keys::generate_pair(call, keys, &mechanism, &public, &private)?;
            public_key.put(pair.public)?;
            private_key.put(pair.private)
        }
        C_WrapKey(
            call, wrapped;
            mechanism: MechanismArgument,
            wrapping_key: CK_OBJECT_HANDLE,
            key: CK_OBJECT_HANDLE,
            result[capacity]: Buffer<u8>
        ) {
            let handles = wrapping::WrapHandles { wrapping_key, key };
            let (output, generated_iv) =
                wrapping::wrap_key(call, wrapped, &mechanism, handles, result.capacity())?;
            result.put_output(output)?;
            mechanism.put_iv(generated_iv)
        }
        C_UnwrapKey(
            call, keys;
            mechanism: MechanismArgument,
            unwrapping_key: CK_OBJECT_HANDLE,
            wrapped[length]: WrappedKey,
            template[count]: TemplateArgument,
            key: OutPointer<CK_OBJECT_HANDLE>
        ) {
            let handle =
                wrapping::unwrap_key(call, keys, &mechanism, unwrapping_key, wrapped, &template)?;
            key.put(handle)
        }
        C_DeriveKey(
            call, keys;
            mechanism: MechanismArgument,
            base: CK_OBJECT_HANDLE,
            template[count]: TemplateArgument,
            key: OutPointer<CK_OBJECT_HANDLE>
        ) {
            key.put(deriving::derive_key(call, keys, &mechanism, base, &template)?)
        }
        C_SeedRandom(call; seed: *mut u8, _length: CK_ULONG) {
            // AWS's libraries reject `C_SeedRandom`. Azure's library and standard mode accept it,
            // but the seed is ignored because the system RNG doesn't need one.
            let is_accepted = !call.token.rules.is_aws();
            if is_accepted { required(seed) } else { Err(Error::CKR_RANDOM_SEED_NOT_SUPPORTED) }
        }
        C_GenerateRandom(call; buffer[length]: InOut<u8, { u32::MAX as usize }>) {
            call.token.with(|session| {
                Ok(session.generate_random(call.function, buffer).into_result()?)
            })
        }
    }
    of an operation {
        C_Digest(call, digest; data[length]: InputData, result[capacity]: Buffer<u8>) {
            let length = running(digest)?.single_part_length()?;
            result.put(length, || end(digest)?.finish(call, Some(data)))
        }
        C_DigestUpdate(_, digest; part[length]: InputData) {
            running(digest)?.update(part);
            Ok(())
        }
        C_DigestKey(call, digest; key: CK_OBJECT_HANDLE) {
            if !call.token.rules.is_standard {
                return Err(Error::CKR_FUNCTION_NOT_SUPPORTED);
            }
            running(digest)?.add_key(call, key)
        }
        C_DigestFinal(call, digest; result[capacity]: Buffer<u8>) {
            result.put(running(digest)?.length(), || end(digest)?.finish(call, None))
        }
        C_Sign(call, signing; data[length]: InputData, signature[capacity]: Buffer<u8>) {
            let length = running(signing)?.single_part_length()?;
            signature.put(length, || end(signing)?.sign(call, Some(data)))
        }
        C_SignUpdate(_, signing; part[length]: InputData) {
            running(signing)?.update(part)
        }
        C_SignFinal(call, signing; signature[capacity]: Buffer<u8>) {
            signature.put(running(signing)?.length(), || end(signing)?.sign(call, None))
        }
        C_Verify(call, verifying; data[length]: InputData, signature[its_length]: InputSignature) {
            end(verifying)?.verify(call, Some(data), signature)
        }
        C_VerifyUpdate(_, verifying; part[length]: InputData) {
            running(verifying)?.update(part)
        }
        C_VerifyFinal(call, verifying; signature[length]: InputSignature) {
            end(verifying)?.verify(call, None, signature)
        }
        C_Encrypt(call, encrypting; data[length]: InputData, result[capacity]: Buffer<u8>) {
            let output = encryption::run(call, encrypting, Chunk::All(data), result.capacity())?;
            result.put_output(output)
        }
        C_EncryptUpdate(call, encrypting; part[length]: InputData, result[capacity]: Buffer<u8>) {
            let output = encryption::run(call, encrypting, Chunk::Part(part), result.capacity())?;
            result.put_output(output)
        }
        C_EncryptFinal(call, encrypting; result[capacity]: Buffer<u8>) {
            let output = encryption::run(call, encrypting, Chunk::End, result.capacity())?;
            result.put_output(output)
        }
        C_Decrypt(call, decrypting; data[length]: InputData, result[capacity]: Buffer<u8>) {
            let output = encryption::run(call, decrypting, Chunk::All(data), result.capacity())?;
            result.put_output(output)
        }
        C_DecryptUpdate(call, decrypting; part[length]: InputData, result[capacity]: Buffer<u8>) {
            let output = encryption::run(call, decrypting, Chunk::Part(part), result.capacity())?;
            result.put_output(output)
        }
        C_DecryptFinal(call, decrypting; result[capacity]: Buffer<u8>) {
            let output = encryption::run(call, decrypting, Chunk::End, result.capacity())?;
            result.put_output(output)
        }
    }
    missing {
        C_InitToken(CK_SLOT_ID, *mut u8, CK_ULONG, *mut u8)
        C_GetOperationState(CK_SESSION_HANDLE, *mut u8, *mut CK_ULONG)
        C_SetOperationState(CK_SESSION_HANDLE, *mut u8, CK_ULONG, CK_OBJECT_HANDLE, CK_OBJECT_HANDLE)
        C_GetObjectSize(CK_SESSION_HANDLE, CK_OBJECT_HANDLE, *mut CK_ULONG)
        C_SignRecoverInit(CK_SESSION_HANDLE, *mut CK_MECHANISM, CK_OBJECT_HANDLE)
        C_SignRecover(CK_SESSION_HANDLE, *mut u8, CK_ULONG, *mut u8, *mut CK_ULONG)
        C_VerifyRecoverInit(CK_SESSION_HANDLE, *mut CK_MECHANISM, CK_OBJECT_HANDLE)
        C_VerifyRecover(CK_SESSION_HANDLE, *mut u8, CK_ULONG, *mut u8, *mut CK_ULONG)
        C_DigestEncryptUpdate(CK_SESSION_HANDLE, *mut u8, CK_ULONG, *mut u8, *mut CK_ULONG)
        C_DecryptDigestUpdate(CK_SESSION_HANDLE, *mut u8, CK_ULONG, *mut u8, *mut CK_ULONG)
        C_SignEncryptUpdate(CK_SESSION_HANDLE, *mut u8, CK_ULONG, *mut u8, *mut CK_ULONG)
        C_DecryptVerifyUpdate(CK_SESSION_HANDLE, *mut u8, CK_ULONG, *mut u8, *mut CK_ULONG)
        C_WaitForSlotEvent(CK_FLAGS, *mut CK_SLOT_ID, *mut c_void)
    }
}
