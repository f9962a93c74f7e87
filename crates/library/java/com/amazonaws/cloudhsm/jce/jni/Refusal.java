package com.amazonaws.cloudhsm.jce.jni;

/** A rejected request. Each caller converts it to the exception that its API specifies. */
public class Refusal extends Exception {
    private static final long serialVersionUID = 1;

    /** The kinds of refusals that callers tell apart. Answers have their places, from 1. */
    public enum Kind {
        /** No user is logged in. */
        UNAUTHENTICATED,
        /** The name or the password is wrong. */
        WRONG_PASSWORD,
        /** The account is locked. */
        LOCKED,
        /** A user is logged in already. */
        LOGGED_IN,
        /** The HSM is busy or has failed. */
        INTERNAL,
        /** No HSM answers. */
        LOST,
        /** Attributes are missing. */
        INCOMPLETE,
        /** Anything else. */
        OTHER,
        /** The data can't be encrypted or decrypted. */
        DATA,
        /** The key's attributes forbid this use. */
        USAGE
    }

    private final Kind kind;

    /** A refusal with its reason. */
    protected Refusal(Kind kind, String reason) {
        super(reason);
        this.kind = kind;
    }

    /** The kind of the refusal. */
    public Kind getKind() {
        return kind;
    }
}
