package com.amazonaws.cloudhsm.jce.jni.exception;

/** Thrown if the HSM rejects a request or can't process it. */
public class InternalException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Constructs an exception with the given detail message. */
    public InternalException(String reason) {
        super(reason);
    }

    /** Constructs an exception with the given detail message and cause. */
    public InternalException(String reason, Throwable cause) {
        super(reason, cause);
    }
}
