package com.amazonaws.cloudhsm.jce.jni.exception;

import javax.security.auth.login.LoginException;

/** Thrown by a login if a user is already logged in. */
public class AccountAlreadyLoggedInException extends LoginException {
    private static final long serialVersionUID = 1;

    /** Constructs an exception with the given detail message. */
    public AccountAlreadyLoggedInException(String reason) {
        super(reason);
    }
}
