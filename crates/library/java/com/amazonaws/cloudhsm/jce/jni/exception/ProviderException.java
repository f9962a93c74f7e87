package com.amazonaws.cloudhsm.jce.jni.exception;

/** Thrown if the connection to the HSM is lost. */
public class ProviderException extends java.security.ProviderException {
    private static final long serialVersionUID = 1;

    /** Constructs an exception with the given detail message. */
    public ProviderException(String reason) {
        super(reason);
    }
}
