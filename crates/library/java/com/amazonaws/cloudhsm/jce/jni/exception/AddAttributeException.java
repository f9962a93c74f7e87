package com.amazonaws.cloudhsm.jce.jni.exception;

/** Thrown if a key attribute is null or its value has the wrong type. */
public class AddAttributeException extends Exception {
    private static final long serialVersionUID = 1;

    /** Constructs an exception with the given detail message. */
    public AddAttributeException(String reason) {
        super(reason);
    }
}
