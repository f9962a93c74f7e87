package com.amazonaws.cloudhsm.jce.jni.exception;

import javax.security.auth.login.LoginException;

/** Thrown if the account is locked after too many failed logins. */
public class AccountLockedException extends LoginException {
    private static final long serialVersionUID = 1;

    /** Constructs an exception with the given detail message. */
    public AccountLockedException(String reason) {
        super(reason);
    }
}
