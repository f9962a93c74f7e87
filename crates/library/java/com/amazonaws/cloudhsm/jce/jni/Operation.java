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
    /** Returns the properties of a key. */
    DESCRIBE,
    /** Checks that a key allows an operation and is available on enough HSMs. */
    CHECK,
    /** Generates a key pair. */
    GENERATE_PAIR,
    /** Generates a secret key. */
    GENERATE,
    /** Imports a key. */
    IMPORT,
    /** Sets a key's label. */
    LABEL,
    /** Converts a session key to a token key. */
    KEEP,
    /** Deletes a key. */
    DELETE,
    /** Signs a message or a digest. */
    SIGN,
    /** Verifies a signature. */
    VERIFY,
    /** Generates random bytes. */
    RANDOM,
    /** Writes a message from the Java classes to the log. */
    LOG,
    /** Computes a MAC. */
    AUTHENTICATE,
    /** Encrypts data. */
    ENCRYPT,
    /** Decrypts data. */
    DECRYPT,
    /** Wraps a key. */
    WRAP,
    /** Unwraps a key. */
    UNWRAP,
    /** Derives a key. */
    DERIVE,
    /** Lists the labels of all keys. */
    LIST_LABELS,
    /** Exports a secret or private key in plaintext. */
    EXTRACT,
    /** Computes a raw ECDH shared secret. */
    AGREE,
    /** Closes a cluster. */
    CLOSE,
    /** Checks that keys of a given type and size can be generated. */
    CHECK_SIZE
}
