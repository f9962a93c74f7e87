package com.amazonaws.cloudhsm.jce.jni;

import java.security.Key;

/**
 * The behavior of Client SDK 3 where it differs from Client SDK 5. All SDK 3 providers in a process
 * share one cluster and one login.
 */
public abstract class Dialect {
    private static volatile Dialect opened;

    private int cluster;

    /** The dialect of the cluster with this number, or null if client 5 uses it. */
    public static Dialect of(int cluster) {
        Dialect dialect = opened;
        return dialect != null && dialect.cluster == cluster ? dialect : null;
    }

    /** The number of client 3's cluster, after {@link #open}. */
    public static int cluster() {
        return opened.cluster;
    }

    /** Opens client 3's cluster. */
    protected final void open() throws Refusal {
        cluster = new Request(Operation.OPEN, 3).add("").send().readInt();
        opened = this;
    }

    /** Logs in with the credentials that the program has set, because a request needs a login. */
    protected abstract void logIn() throws Refusal;

    /** The exception for a refusal, with the HSM's code and client 3's message. */
    protected abstract Refusal refusal(Refusal.Kind kind, int code, String message);

    /** Reads a key from an answer. */
    public abstract Key read(Answer answer);
}
