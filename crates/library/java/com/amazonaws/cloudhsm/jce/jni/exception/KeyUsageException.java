package com.amazonaws.cloudhsm.jce.jni.exception;

/** Thrown if a key's attributes don't allow an operation. The cause identifies the attribute. */
public class KeyUsageException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Constructs an exception with the given detail message. */
    public KeyUsageException(String reason) {
        super(reason);
    }
}
