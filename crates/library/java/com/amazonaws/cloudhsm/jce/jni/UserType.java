package com.amazonaws.cloudhsm.jce.jni;

/** The types of users who can log in. */
public enum UserType {
    /** A crypto user (CU), who owns and uses keys. */
    CRYPTO_USER
}
