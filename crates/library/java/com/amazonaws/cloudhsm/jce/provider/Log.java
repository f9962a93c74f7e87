package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.jni.Request;

/** Writes to the native library's log. */
final class Log {
    private Log() {}

    /**
     * Logs an exception's message and returns the exception. The log may be the only record of it:
     * when a provider rejects a key, the JCA tries the next provider and may report that provider's
     * error instead.
     */
    static <E extends Exception> E rejected(int cluster, E exception) {
        note(cluster, exception.getMessage());
        return exception;
    }

    /** Logs a message at error level. */
    static void note(int cluster, String text) {
        try {
            new Request(Operation.LOG, cluster).add(text).send();
        } catch (Refusal unwritten) {
            // A logging failure must not break the program.
        }
    }
}
