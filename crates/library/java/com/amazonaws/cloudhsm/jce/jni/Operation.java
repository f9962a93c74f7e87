package com.amazonaws.cloudhsm.jce.jni;

/** The operations of the native library, which identifies them by ordinal. */
public enum Operation {
    /** Opens a cluster. */
    OPEN,
    /** Logs a user in. */
    LOG_IN,
    /** Logs the user out. */
    LOG_OUT,
    /** Finds keys by their attributes. */
    FIND,
    /** Describes a key. */
    DESCRIBE,
    /** Checks that a key may be used. */
    CHECK,
    /** Makes a key pair. */
    GENERATE_PAIR,
    /** Makes a secret key. */
    GENERATE,
    /** Imports a key. */
    IMPORT,
    /** Gives a key a label. */
    LABEL,
    /** Makes a session key permanent. */
    KEEP,
    /** Deletes a key. */
    DELETE,
    /** Signs. */
    SIGN,
    /** Verifies a signature. */
    VERIFY,
    /** Draws random numbers. */
    RANDOM,
    /** Writes a refusal of the provider itself to the log. */
    LOG,
    /** Authenticates a message. */
    AUTHENTICATE,
    /** Encrypts. */
    ENCRYPT,
    /** Decrypts. */
    DECRYPT,
    /** Wraps a key. */
    WRAP,
    /** Unwraps a key. */
    UNWRAP,
    /** Derives a key. */
    DERIVE,
    /** Lists the labels of all keys. */
    LIST_LABELS,
    /** Gives out a key in the clear. */
    EXTRACT,
    /** Computes the shared secret of ECDH. */
    AGREE,
    /** Closes a cluster. */
    CLOSE,
    /** Checks that keys of a size can be generated. */
    CHECK_SIZE
}
