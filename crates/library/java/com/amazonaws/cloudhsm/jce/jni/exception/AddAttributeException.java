package com.amazonaws.cloudhsm.jce.jni.exception;

/** A key attribute was given a value of the wrong type. */
public class AddAttributeException extends Exception {
    private static final long serialVersionUID = 1;

    /** An exception with this reason. */
    public AddAttributeException(String reason) {
        super(reason);
    }
}
