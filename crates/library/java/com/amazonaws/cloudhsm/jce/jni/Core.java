package com.amazonaws.cloudhsm.jce.jni;

/** The JNI boundary. Only byte arrays cross it: a request in, and its response out. */
final class Core {
    private Core() {}

    /** Makes a request. */
    static native byte[] call(byte[] request);
}
