package com.amazonaws.cloudhsm.jce.jni;

/** A rejected request. Each caller converts it to the exception that its API specifies. */
public class Refusal extends Exception {
    private static final long serialVersionUID = 1;

    /**
     * The kinds of errors that callers distinguish. Responses identify them by ordinal plus one.
     */
    public enum Kind {
        /** No user is logged in. */
        UNAUTHENTICATED,
        /** The user name or password is incorrect. */
        WRONG_PASSWORD,
        /** The account is locked. */
        LOCKED,
        /** A user is already logged in. */
        LOGGED_IN,
        /** The HSM is busy or has failed. */
        INTERNAL,
        /** The connection to the HSMs was lost. */
        LOST,
        /** A required attribute is missing. */
        INCOMPLETE,
        /** Any other error. */
        OTHER,
        /** The data can't be encrypted or decrypted. */
        DATA,
        /** The key's attributes forbid this use. */
        USAGE
    }

    private final Kind kind;

    /** Constructs an exception with the given kind and detail message. */
    protected Refusal(Kind kind, String reason) {
        super(reason);
        this.kind = kind;
    }

    /** Returns the kind of error. */
    public Kind getKind() {
        return kind;
    }
}
