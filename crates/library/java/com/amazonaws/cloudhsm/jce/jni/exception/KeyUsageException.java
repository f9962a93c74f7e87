package com.amazonaws.cloudhsm.jce.jni.exception;

/** The attributes of a key forbid this use. The cause names the attribute. */
public class KeyUsageException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** An exception with this reason. */
    public KeyUsageException(String reason) {
        super(reason);
    }
}
