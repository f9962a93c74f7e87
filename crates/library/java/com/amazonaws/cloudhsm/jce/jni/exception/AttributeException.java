package com.amazonaws.cloudhsm.jce.jni.exception;

/** Thrown if key attributes are missing or invalid, or if the HSM rejects a key generation. */
public class AttributeException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Constructs an exception with the given detail message. */
    public AttributeException(String reason) {
        super(reason);
    }

    /** Constructs an exception with the given detail message and cause. */
    public AttributeException(String reason, Throwable cause) {
        super(reason, cause);
    }
}
