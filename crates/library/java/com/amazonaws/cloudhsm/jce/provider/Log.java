package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.jni.Request;

/** Writes to the native library's log. */
final class Log {
    private Log() {}

    /**
     * Writes the reason of an exception. Java may hide it: if a provider refuses a key, it tries
     * another one, and reports what that says.
     */
    static <E extends Exception> E rejected(int cluster, E exception) {
        note(cluster, exception.getMessage());
        return exception;
    }

    /** Writes what the program should know. */
    static void note(int cluster, String text) {
        try {
            new Request(Operation.LOG, cluster).add(text).send();
        } catch (Refusal unwritten) {
            // A log that can't be written must not keep the program from working.
        }
    }
}
