package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.jni.Request;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps a programmatically configured provider's cluster open. Providers have no close method, so
 * the cluster is closed when the provider and all of its keys become unreachable.
 */
final class Lease {
    /** The number of new leases after which Java is asked to find the dropped ones. */
    private static final int GC_INTERVAL = 8;

    /** The leases by the numbers of their clusters. */
    private static final Map<Integer, WeakReference<Lease>> OPEN = new ConcurrentHashMap<>();

    /** The number of leases after the last search. */
    private static int kept;

    private final int cluster;

    Lease(int cluster) {
        this.cluster = cluster;
        OPEN.put(cluster, new WeakReference<>(this));
    }

    /** The lease of a cluster, or null if it stays open. */
    static Lease of(int cluster) {
        WeakReference<Lease> lease = OPEN.get(cluster);
        return lease == null ? null : lease.get();
    }

    /**
     * Closes the clusters of dropped providers. Java itself looks for them only when it needs
     * memory, and files and connections run out much earlier.
     */
    static synchronized void closeUnused() {
        kept = Math.min(kept, OPEN.size());
        if (OPEN.size() >= kept + GC_INTERVAL) {
            System.gc();
            OPEN.keySet().stream().filter(cluster -> of(cluster) == null).forEach(Lease::close);
            kept = OPEN.size();
        }
    }

    /** Java 8 has no {@code Cleaner}, and one would keep a web application's classes loaded. */
    @Override
    protected void finalize() {
        close(cluster);
    }

    private static void close(int cluster) {
        try {
            new Request(Operation.CLOSE, cluster).send();
        } catch (Refusal refusal) {
            // Nobody is left to tell. The log has the reason.
        }
        OPEN.remove(cluster);
    }
}
