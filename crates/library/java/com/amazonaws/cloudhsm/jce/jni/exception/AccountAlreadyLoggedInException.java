package com.amazonaws.cloudhsm.jce.jni.exception;

import javax.security.auth.login.LoginException;

/** A user is already logged in. */
public class AccountAlreadyLoggedInException extends LoginException {
    private static final long serialVersionUID = 1;

    /** An exception with this reason. */
    public AccountAlreadyLoggedInException(String reason) {
        super(reason);
    }
}
