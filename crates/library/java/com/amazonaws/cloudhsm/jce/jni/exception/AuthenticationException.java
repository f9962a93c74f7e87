package com.amazonaws.cloudhsm.jce.jni.exception;

/** Thrown if no user is logged in, or if Client SDK 3's implicit login fails. */
public class AuthenticationException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Constructs an exception with the given detail message. */
    public AuthenticationException(String reason) {
        super(reason);
    }

    /** Returns the cause, which is always {@code UNAUTHENTICATED}. */
    public AuthenticationExceptionCause getCloudHsmExceptionCause() {
        return AuthenticationExceptionCause.UNAUTHENTICATED;
    }
}
