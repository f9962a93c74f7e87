package com.amazonaws.cloudhsm.jce.jni.exception;

/** Thrown if the provider's configuration, native library or cluster is unavailable. */
public class ProviderInitializationException extends Exception {
    private static final long serialVersionUID = 1;

    /** Constructs an exception with the given detail message. */
    public ProviderInitializationException(String reason) {
        super(reason);
    }
}
