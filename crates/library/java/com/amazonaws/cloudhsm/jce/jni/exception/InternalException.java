package com.amazonaws.cloudhsm.jce.jni.exception;

/** The HSM rejected a request or couldn't process it. */
public class InternalException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** An exception with this reason. */
    public InternalException(String reason) {
        super(reason);
    }

    /** An exception with this reason and its cause. */
    public InternalException(String reason, Throwable cause) {
        super(reason, cause);
    }
}
