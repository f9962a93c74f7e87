package com.amazonaws.cloudhsm.jce.jni.exception;

/** Key attributes are missing or inconsistent. */
public class AttributeException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** An exception with this reason. */
    public AttributeException(String reason) {
        super(reason);
    }

    /** An exception with this reason and its cause. */
    public AttributeException(String reason, Throwable cause) {
        super(reason, cause);
    }
}
