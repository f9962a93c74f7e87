package com.amazonaws.cloudhsm.jce.jni;

import java.security.Key;

/**
 * The behavior of Client SDK 3 where it differs from Client SDK 5. All SDK 3 providers in a process
 * share one cluster and one login.
 */
public abstract class Dialect {
    private static volatile Dialect opened;

    private int cluster;

    /**
     * Returns the Client SDK 3 behavior for the cluster with the given ID, or null if the cluster
     * was opened by a Client SDK 5 provider.
     */
    public static Dialect of(int cluster) {
        Dialect dialect = opened;
        return dialect != null && dialect.cluster == cluster ? dialect : null;
    }

    /** Returns the ID of Client SDK 3's cluster. {@link #open} must have been called. */
    public static int cluster() {
        return opened.cluster;
    }

    /** Opens Client SDK 3's cluster. From then on, {@link #of} returns this object for it. */
    protected final void open() throws Refusal {
        cluster = new Request(Operation.OPEN, 3).add("").send().readInt();
        opened = this;
    }

    /** Logs in with the program's implicit credentials. Called when a request needs a login. */
    protected abstract void logIn() throws Refusal;

    /** Creates the exception for a rejected request from its return code and message. */
    protected abstract Refusal refusal(Refusal.Kind kind, int code, String message);

    /** Reads the next key from a response. */
    public abstract Key read(Answer answer);
}
