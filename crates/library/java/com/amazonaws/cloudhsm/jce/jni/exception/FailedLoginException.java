package com.amazonaws.cloudhsm.jce.jni.exception;

import javax.security.auth.login.LoginException;

/** Thrown if the user name or password is incorrect. */
public class FailedLoginException extends LoginException {
    private static final long serialVersionUID = 1;

    /** Constructs an exception with the given detail message. */
    public FailedLoginException(String reason) {
        super(reason);
    }
}
