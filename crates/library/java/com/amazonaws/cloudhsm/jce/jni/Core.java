package com.amazonaws.cloudhsm.jce.jni;

/** The JNI boundary. Only byte arrays cross it: a request in, and its response out. */
final class Core {
    private Core() {}

    /** Passes an encoded request to the native library and returns the encoded response. */
    static native byte[] call(byte[] request);
}
