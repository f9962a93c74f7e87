package com.amazonaws.cloudhsm.jce.jni.exception;

/** The key's attributes don't allow this operation. The cause identifies the attribute. */
public class KeyUsageException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** An exception with this reason. */
    public KeyUsageException(String reason) {
        super(reason);
    }
}
