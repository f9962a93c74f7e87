//! Tests undersized buffers and impossibly large lengths.

use std::ptr::null_mut;

use crate::child::run;
use crate::library::{self, Library, attributes, call, mechanism};
use cryptoki_sys::*;

crate::child::programs![use_small_buffers, search_with_oversized_template, pass_garbage_lengths];

const YES: &[u8] = &[CK_TRUE];

/// Returns the bytes that `call` writes to its output buffer. First checks that a 1-byte buffer
/// fails with `CKR_BUFFER_TOO_SMALL`.
fn retry_for_output(mut call: impl FnMut(*mut u8, &mut CK_ULONG) -> CK_RV) -> Vec<u8> {
    let mut buffer = [0; 64];
    let mut needed = 1;
    assert_eq!(call(buffer.as_mut_ptr(), &mut needed), CKR_BUFFER_TOO_SMALL);
    assert!(needed > 1);
    assert_eq!(call(buffer.as_mut_ptr(), &mut needed), CKR_OK);
    buffer[..usize::try_from(needed).unwrap()].to_vec()
}

fn generate_aes_key(library: Library, session: CK_SESSION_HANDLE) -> CK_OBJECT_HANDLE {
    let length = CK_ULONG::to_ne_bytes(32);
    let uses = [CKA_ENCRYPT, CKA_DECRYPT, CKA_WRAP, CKA_EXTRACTABLE].map(|use_| (use_, YES));
    let mut template = attributes(&[&uses[..], &[(CKA_VALUE_LEN, &length)]].concat());
    let (mut how, mut key) = (mechanism(CKM_AES_KEY_GEN, &mut [0_u8; 0]), 0);
    let (place, count) = (template.as_mut_ptr(), template.len().try_into().unwrap());
    assert_eq!(call!(library, C_GenerateKey(session, &mut how, place, count, &mut key)), CKR_OK);
    key
}

#[test]
fn retrying_with_a_larger_buffer_does_not_repeat_the_operation() {
    let home = tempfile::tempdir().unwrap();
    // Let one wrap request reach the HSM, and fail the next. Calling `C_WrapKey` again with a
    // larger buffer then succeeds only if it reuses the first result.
    let faults = "C_WrapKey: pass\nC_WrapKey: code CKR_DEVICE_ERROR\n";
    std::fs::write(home.path().join("faults"), faults).unwrap();
    assert_eq!(run(use_small_buffers, home.path(), ""), "done");
}

fn use_small_buffers() {
    let (library, session) = Library::begin();
    let key = generate_aes_key(library, session);
    let mut how_parameter = [7_u8; 16];
    let mut how = mechanism(CKM_AES_CBC_PAD, &mut how_parameter);
    let mut data = [1_u8; 32];
    let part = data.as_mut_ptr();
    assert_eq!(call!(library, C_EncryptInit(session, &mut how, key)), CKR_OK);
    let mut all =
        retry_for_output(|to, room| call!(library, C_EncryptUpdate(session, part, 32, to, room)));
    all.extend(retry_for_output(|to, room| call!(library, C_EncryptFinal(session, to, room))));
    assert_eq!(all.len(), 48);

    assert_eq!(call!(library, C_DecryptInit(session, &mut how, key)), CKR_OK);
    let (sealed, length) = (all.as_mut_ptr(), 48);
    let plain =
        retry_for_output(|to, room| call!(library, C_Decrypt(session, sealed, length, to, room)));
    assert_eq!(plain, data);

    // After `CKR_BUFFER_TOO_SMALL`, the cached result is only returned for the same input.
    assert_eq!(call!(library, C_DecryptInit(session, &mut how, key)), CKR_OK);
    let (mut buffer, mut room) = ([0; 64], 1);
    let to = buffer.as_mut_ptr();
    let small = call!(library, C_Decrypt(session, sealed, length, to, &mut room));
    assert_eq!(small, CKR_BUFFER_TOO_SMALL);
    room = 64;
    let other = call!(library, C_Decrypt(session, sealed, 32, to, &mut room));
    assert_eq!(other, CKR_OPERATION_ACTIVE);

    // 0x8000216f is `CKM_CLOUDHSM_AES_KEY_WRAP_ZERO_PAD`.
    let mut how = mechanism(0x8000_216f, &mut [0_u8; 0]);
    let mut needed = 0;
    let ask = call!(library, C_WrapKey(session, &mut how, key, key, null_mut(), &mut needed));
    assert_eq!(ask, CKR_OK);
    let wrapped = retry_for_output(|to, room| {
        call!(library, C_WrapKey(session, &mut how, key, key, to, room))
    });
    assert_eq!(wrapped.len(), usize::try_from(needed).unwrap());
    println!("\nhost: done");
}

#[test]
fn search_rejects_a_template_with_an_impossibly_large_length() {
    let home = tempfile::tempdir().unwrap();
    assert_eq!(run(search_with_oversized_template, home.path(), ""), "done");
}

fn search_with_oversized_template() {
    let (library, session) = Library::begin();
    let mut template = attributes(&[(CKA_LABEL, b"key")]);
    let begun = call!(library, C_FindObjectsInit(session, template.as_mut_ptr(), 1 << 32));
    assert_eq!(begun, CKR_ARGUMENTS_BAD);
    // A failed `C_GetAttributeValue` sets the length to this value.
    template[0].ulValueLen = CK_UNAVAILABLE_INFORMATION;
    let begun = call!(library, C_FindObjectsInit(session, template.as_mut_ptr(), 1));
    assert_eq!(begun, CKR_ARGUMENTS_BAD);
    println!("\nhost: done");
}

/// Covers lengths in arguments, attributes and mechanism parameters.
#[test]
fn garbage_length_values_are_rejected() {
    for behavior in ["aws-5", "standard"] {
        let home = tempfile::tempdir().unwrap();
        assert_eq!(run(pass_garbage_lengths, home.path(), behavior), "done", "{behavior}");
    }
}

/// Values that an uninitialized length might have. The lower 32 bits may look valid.
const UNSET: [CK_ULONG; 5] = [1 << 32, 1 << 40, 1 << 62, CK_ULONG::MAX - 7, CK_ULONG::MAX];

fn pass_garbage_lengths() {
    let (library, session) = Library::begin();
    let mut memory = [0_u8; 64];
    let place = memory.as_mut_ptr();
    let key = generate_aes_key(library, session);
    pass_garbage_attribute_lengths(library, session, key);
    pass_garbage_parameter_lengths(library, session, key);
    let none = &mut [0_u8; 0];
    let mut iv = [7_u8; 16];
    let (mut cbc, mut sha) = (mechanism(CKM_AES_CBC_PAD, &mut iv), mechanism(CKM_SHA256, none));
    let mut wrap = mechanism(0x8000_216f, none);
    for unset in UNSET {
        let (mut room, mut other) = (64, 0);
        let mut buffer = [0_u8; 64];
        let to = buffer.as_mut_ptr();
        assert_eq!(call!(library, C_EncryptInit(session, &mut cbc, key)), CKR_OK);
        assert_ne!(call!(library, C_Encrypt(session, place, unset, to, &mut room)), CKR_OK);
        assert_eq!(call!(library, C_EncryptInit(session, &mut cbc, key)), CKR_OK);
        assert_ne!(call!(library, C_EncryptUpdate(session, place, unset, to, &mut room)), CKR_OK);
        assert_eq!(call!(library, C_DecryptInit(session, &mut cbc, key)), CKR_OK);
        assert_ne!(call!(library, C_Decrypt(session, place, unset, to, &mut room)), CKR_OK);
        assert_eq!(call!(library, C_DigestInit(session, &mut sha)), CKR_OK);
        assert_ne!(call!(library, C_Digest(session, place, unset, to, &mut room)), CKR_OK);
        assert_eq!(call!(library, C_DigestInit(session, &mut sha)), CKR_OK);
        assert_ne!(call!(library, C_DigestUpdate(session, place, unset)), CKR_OK);
        assert_ne!(call!(library, C_GenerateRandom(session, place, unset)), CKR_OK);
        assert_ne!(call!(library, C_SetPIN(session, place, 8, place, unset)), CKR_OK);
        assert_ne!(call!(library, C_SetPIN(session, place, unset, place, 8)), CKR_OK);
        assert_ne!(call!(library, C_Login(session, CKU_USER, place, unset)), CKR_OK);
        let unwrapped = call!(
            library,
            C_UnwrapKey(session, &mut wrap, key, place, unset, null_mut(), 0, &mut other)
        );
        assert_ne!(unwrapped, CKR_OK);
    }
    println!("\nhost: done");
}

/// Checks that a template is rejected if an attribute's length looks uninitialized (see `UNSET`).
/// This also covers an attribute nested in `CKA_WRAP_TEMPLATE`.
fn pass_garbage_attribute_lengths(
    library: Library,
    session: CK_SESSION_HANDLE,
    key: CK_OBJECT_HANDLE,
) {
    let (class, key_type) = (CKO_SECRET_KEY.to_ne_bytes(), CKK_AES.to_ne_bytes());
    let mut inner = attributes(&[(CKA_ENCRYPT, YES)]);
    let template = attributes(&[
        (CKA_CLASS, &class),
        (CKA_KEY_TYPE, &key_type),
        (CKA_VALUE, &[5; 32]),
        (CKA_LABEL, b"label"),
        (CKA_ID, b"id"),
        (CKA_ENCRYPT, YES),
        (CKA_WRAP_TEMPLATE, &[0; 24]),
    ]);
    let count = template.len().try_into().unwrap();
    let mut how = mechanism(0x8000_216f, &mut [0_u8; 0]);
    for (at, unset) in (0..template.len()).flat_map(|at| UNSET.map(|unset| (at, unset))) {
        let mut template = template.clone();
        template[6].pValue = inner.as_mut_ptr().cast();
        template[at].ulValueLen = unset;
        let place = template.as_mut_ptr();
        let mut other = 0;
        let found = call!(library, C_FindObjectsInit(session, place, count));
        assert_ne!(found, CKR_OK, "{at} {unset}");
        let created = call!(library, C_CreateObject(session, place, count, &mut other));
        assert_ne!(created, CKR_OK, "{at} {unset}");
        let mut data = [0; 40];
        let data = data.as_mut_ptr();
        let unwrapped =
            call!(library, C_UnwrapKey(session, &mut how, key, data, 40, place, count, &mut other));
        assert_ne!(unwrapped, CKR_OK, "{at} {unset}");
    }
    for unset in UNSET {
        inner[0].ulValueLen = unset;
        let mut template = template.clone();
        template[6].pValue = inner.as_mut_ptr().cast();
        let mut other = 0;
        let created =
            call!(library, C_CreateObject(session, template.as_mut_ptr(), count, &mut other));
        assert_ne!(created, CKR_OK, "{unset}");
    }
}

/// Checks that a mechanism is rejected if a length in its parameters looks uninitialized (see
/// `UNSET`).
fn pass_garbage_parameter_lengths(
    library: Library,
    session: CK_SESSION_HANDLE,
    key: CK_OBJECT_HANDLE,
) {
    let mut memory = [0_u8; 64];
    let place = memory.as_mut_ptr();
    let pointer = place as CK_ULONG;
    let public =
        [(CKA_MODULUS_BITS, &CK_ULONG::to_ne_bytes(2048)[..]), (CKA_PUBLIC_EXPONENT, &[1, 0, 1])];
    let (uses, abilities) = ([(CKA_ENCRYPT, YES), (CKA_WRAP, YES)], [(CKA_SIGN, YES)]);
    let public = [&public[..], &uses].concat();
    let rsa =
        library.generate_both(session, CKM_RSA_PKCS_KEY_PAIR_GEN, &public, &abilities).unwrap();
    let curve = [(CKA_EC_PARAMS, &library::CURVE[..])];
    let ec =
        library.generate_pair(session, CKM_EC_KEY_PAIR_GEN, &curve, &[(CKA_DERIVE, YES)]).unwrap();
    let (class, key_type) = (CKO_SECRET_KEY.to_ne_bytes(), CKK_AES.to_ne_bytes());
    let length = CK_ULONG::to_ne_bytes(32);
    let new = [(CKA_CLASS, &class[..]), (CKA_KEY_TYPE, &key_type), (CKA_VALUE_LEN, &length)];
    for unset in UNSET {
        let refuse = |name: &str, code: CK_RV| assert_ne!(code, CKR_OK, "{name} = {unset:#x}");
        // `fields` has the layout of `CK_GCM_PARAMS`.
        for (name, at) in [("ulIvLen", 1), ("ulAADLen", 4), ("ulTagBits", 5)] {
            let mut fields = [pointer, 12, 0, pointer, 0, 128];
            fields[at] = unset;
            let mut how = mechanism(CKM_AES_GCM, &mut fields);
            refuse(name, call!(library, C_EncryptInit(session, &mut how, key)));
            refuse(name, library.wrap(session, how, key, key).err().unwrap_or(CKR_OK));
        }
        // AES-CTR, AES-CBC, RSA-OAEP, RSA-AES key wrap and RSA-PSS must each reject an
        // uninitialized length too.
        let mut how_parameter = [unset, 0, 0];
        let mut how = mechanism(CKM_AES_CTR, &mut how_parameter);
        refuse("ulCounterBits", call!(library, C_EncryptInit(session, &mut how, key)));
        let mut how = CK_MECHANISM {
            mechanism: CKM_AES_CBC,
            pParameter: place.cast(),
            ulParameterLen: unset,
        };
        refuse("ulParameterLen", call!(library, C_EncryptInit(session, &mut how, key)));
        let mut oaep = [CKM_SHA256, CKG_MGF1_SHA256, 1, pointer, unset];
        let mut how = mechanism(CKM_RSA_PKCS_OAEP, &mut oaep);
        refuse("ulSourceDataLen", call!(library, C_EncryptInit(session, &mut how, rsa.0)));
        let mut how_parameter = [256, oaep.as_mut_ptr() as CK_ULONG];
        let how = mechanism(CKM_RSA_AES_KEY_WRAP, &mut how_parameter);
        refuse("pOAEPParams", library.wrap(session, how, rsa.0, key).err().unwrap_or(CKR_OK));
        let mut how_parameter = [CKM_SHA256, CKG_MGF1_SHA256, unset];
        let mut how = mechanism(CKM_SHA256_RSA_PKCS_PSS, &mut how_parameter);
        refuse("sLen", call!(library, C_SignInit(session, &mut how, rsa.1)));
        // `fields` has the layout of `CK_ECDH1_DERIVE_PARAMS`.
        for (name, at) in [("ulSharedDataLen", 1), ("ulPublicDataLen", 3)] {
            let mut fields = [0x8000_0006, 0, pointer, 64, pointer];
            fields[at] = unset;
            let how = mechanism(CKM_ECDH1_DERIVE, &mut fields);
            refuse(name, library.derive(session, how, ec, &new).err().unwrap_or(CKR_OK));
        }
        // The counter KDF must reject an uninitialized parameter count or label length. In the
        // loop, `fields` has the layout of `CK_SP800_108_KDF_PARAMS`, and `parts` holds its two
        // data parameters: a counter and a label.
        for (name, count, label) in [("ulNumberOfDataParams", unset, 1), ("ulValueLen", 2, unset)] {
            let mut width: CK_ULONG = 32;
            let mut parts = [4, (&raw mut width) as CK_ULONG, 8, 5, pointer, label];
            let mut fields = [CKM_SHA256_HMAC, count, parts.as_mut_ptr() as CK_ULONG];
            let how = mechanism(0x8000_0001, &mut fields);
            refuse(name, library.derive(session, how, key, &new).err().unwrap_or(CKR_OK));
        }
    }
}
