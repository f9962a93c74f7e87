//! The JNI entry point that the Java classes call. This is the only module that accesses Java
//! arrays.

use std::ptr::null_mut;

use jni_sys::{JNIEnv, jbyteArray, jclass};

/// `Core.call`: handles a request. The JVM throws if it can't allocate the response.
///
/// # Safety
/// `java` must be the calling thread's JNI environment, and `request` must be a non-null reference
/// to a `byte[]`.
#[unsafe(no_mangle)]
unsafe extern "system" fn Java_com_amazonaws_cloudhsm_jce_jni_Core_call(
    java: *mut JNIEnv,
    _class: jclass,
    request: jbyteArray,
) -> jbyteArray {
    // SAFETY: the JVM passes a valid function table, and `request` stays alive during the call. The
    // table's `v1_1` functions exist in every Java version. `bytes` and `response` are each as long
    // as the Java array that they are copied from or to.
    unsafe {
        let functions = &(**java).v1_1;
        let length = (functions.GetArrayLength)(java, request);
        let mut bytes = vec![0_u8; usize::try_from(length).unwrap_or(0)];
        (functions.GetByteArrayRegion)(java, request, 0, length, bytes.as_mut_ptr().cast());

        let response = super::handle(&bytes);

        let Ok(length) = i32::try_from(response.len()) else { return null_mut() };
        let array = (functions.NewByteArray)(java, length);
        if !array.is_null() {
            (functions.SetByteArrayRegion)(java, array, 0, length, response.as_ptr().cast());
        }
        array
    }
}
