package com.amazonaws.cloudhsm.jce.jni.exception;

/** The provider can't start because its configuration, library or cluster is unavailable. */
public class ProviderInitializationException extends Exception {
    private static final long serialVersionUID = 1;

    /** An exception with this reason. */
    public ProviderInitializationException(String reason) {
        super(reason);
    }
}
