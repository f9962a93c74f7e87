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
    /** Force a garbage collection once this many more clusters are open than {@code baseline}. */
    private static final int GC_INTERVAL = 8;

    /** The open leases, by cluster ID. */
    private static final Map<Integer, WeakReference<Lease>> OPEN = new ConcurrentHashMap<>();

    /** The lowest number of open leases seen since the last forced garbage collection. */
    private static int baseline;

    private final int cluster;

    Lease(int cluster) {
        this.cluster = cluster;
        OPEN.put(cluster, new WeakReference<>(this));
    }

    /** Returns a cluster's lease, or null if it has none or the lease was garbage collected. */
    static Lease of(int cluster) {
        WeakReference<Lease> lease = OPEN.get(cluster);
        return lease == null ? null : lease.get();
    }

    /**
     * Forces a garbage collection and closes the clusters that are no longer in use, if enough open
     * clusters have accumulated. The JVM collects garbage only when it needs memory, and file
     * descriptors and connections would run out long before that.
     */
    static synchronized void closeUnused() {
        baseline = Math.min(baseline, OPEN.size());
        if (OPEN.size() >= baseline + GC_INTERVAL) {
            System.gc();
            OPEN.keySet().stream().filter(cluster -> of(cluster) == null).forEach(Lease::close);
            baseline = OPEN.size();
        }
    }

    /** Not a {@code Cleaner}: Java 8 has none, and one would keep a web app's classes loaded. */
    @Override
    protected void finalize() {
        close(cluster);
    }

    private static void close(int cluster) {
        try {
            new Request(Operation.CLOSE, cluster).send();
        } catch (Refusal refusal) {
            // There is no caller to report this to. The log has the reason.
        }
        OPEN.remove(cluster);
    }
}
