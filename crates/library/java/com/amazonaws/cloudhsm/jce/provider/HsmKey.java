package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Answer;
import com.amazonaws.cloudhsm.jce.jni.Dialect;
import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.jni.Request;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import java.io.NotSerializableException;
import java.io.ObjectOutputStream;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.interfaces.RSAPrivateCrtKey;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import javax.security.auth.DestroyFailedException;
import javax.security.auth.Destroyable;

/**
 * A key in the HSM. Garbage collection never deletes it there: only {@link #destroy()} does or, for
 * a session key, the end of the login.
 */
public abstract class HsmKey implements Key, Destroyable {
    private static final long serialVersionUID = 1;

    /** The keys that {@code KeyStore.store} will persist, each as its {@link #identity()}. */
    private static final Set<List<Long>> PENDING = ConcurrentHashMap.newKeySet();

    /** The ID of the cluster that holds the key. */
    final transient int cluster;

    private final transient Description description;
    /** Keeps the cluster's connection open even if the provider is garbage collected. */
    private final transient Lease lease;

    private transient volatile boolean isDestroyed;
    /** The hash code of a public key, or 0 until it is needed. */
    private transient volatile int publicHashCode;

    /** Constructs a key in the given cluster. */
    protected HsmKey(int cluster, Description description) {
        this.cluster = cluster;
        this.description = description;
        lease = Lease.of(cluster);
    }

    /** Reads the next key from a response. */
    static HsmKey read(int cluster, Answer answer) {
        Dialect dialect = Dialect.of(cluster);
        return dialect == null ? new Description(answer).key(cluster)
                               : (HsmKey) dialect.read(answer);
    }

    /** Starts a request that refers to this key. */
    protected final Request request(Operation operation) {
        return new Request(operation, cluster, description.generation).add(description.handle);
    }

    /** Returns whether both objects refer to the same key in the HSM. */
    boolean isSame(HsmKey other) {
        return identity().equals(other.identity());
    }

    /** Returns the properties that the key had when this object was created. */
    protected Description description() {
        return description;
    }

    private List<Long> identity() {
        return Arrays.asList((long) description.generation, description.handle);
    }

    /** Marks the key to be persisted by {@link #persist()}. */
    void markPending() {
        PENDING.add(identity());
    }

    /**
     * Converts the key to a token key if {@link #markPending()} was called and the key hasn't been
     * destroyed since then. With Client SDK 5, this fails if another key has the same label.
     */
    void persist() throws Refusal {
        try {
            if (PENDING.contains(identity())) {
                boolean isOnly = Dialect.of(cluster) == null;
                request(Operation.KEEP).add(isOnly).send();
            }
        } catch (Refusal refusal) {
            // Ignore the error if another thread has just destroyed the key.
            if (PENDING.contains(identity())) {
                throw refusal;
            }
        }
        PENDING.remove(identity());
    }

    /** Reads the current label from the HSM, since another program may have changed it. */
    String readLabel() throws Refusal {
        return new Description(request(Operation.DESCRIBE).send()).label;
    }

    void setLabel(String label) throws Refusal {
        request(Operation.LABEL).add(label).send();
    }

    @Override
    public String getAlgorithm() {
        return description.algorithm();
    }

    /** Returns the name of the encoding format, or null if the key can't be exported. */
    @Override
    public String getFormat() {
        return description.format();
    }

    @Override
    public byte[] getEncoded() {
        if (description.encoded.length > 0) {
            return description.encoded.clone();
        }
        Answer answer = description.isExtracted ? extract() : null;
        return answer == null ? null : answer.readBytes();
    }

    /**
     * Exports the key. Returns null if the key was deleted, was made non-extractable, belongs to
     * another user or lacks quorum approval.
     */
    final Answer extract() {
        try {
            // Passing true requests an empty response instead of an error if the key is gone or
            // can't be exported.
            Answer answer = request(Operation.EXTRACT).add(true).send();
            byte[] copy = answer.rest();
            Arrays.fill(copy, (byte) 0);
            return copy.length == 0 ? null : answer;
        } catch (Refusal refusal) {
            throw new InternalException(refusal.getMessage(), refusal);
        }
    }

    /** Deletes the key in the HSM. */
    @Override
    public void destroy() throws DestroyFailedException {
        boolean wasPending = PENDING.remove(identity());
        try {
            request(Operation.DELETE).send();
        } catch (Refusal refusal) {
            if (wasPending) {
                PENDING.add(identity());
            }
            DestroyFailedException failed = new DestroyFailedException(refusal.getMessage());
            failed.initCause(refusal);
            throw failed;
        }
        isDestroyed = true;
    }

    @Override
    public boolean isDestroyed() {
        return isDestroyed;
    }

    @Override
    public boolean equals(Object other) {
        if (other instanceof HsmKey) {
            // Don't call getEncoded, which would export a secret or private key.
            return isSame((HsmKey) other) || hasEncoding(((HsmKey) other).description.encoded);
        }
        return description.isPublic() && other instanceof Key
                && hasEncoding(((Key) other).getEncoded());
    }

    private boolean hasEncoding(byte[] encoded) {
        return description.isPublic() && Arrays.equals(description.encoded, encoded);
    }

    /**
     * Returns a hash code. A public key equals the JDK's key with the same encoding, so it uses
     * that key's hash code. An equal key from a third-party provider may have a different one.
     */
    @Override
    public int hashCode() {
        if (!description.isPublic()) {
            return Arrays.hashCode(description.modulus);
        }
        if (publicHashCode == 0) {
            try {
                publicHashCode = SoftwareProviders.jdkPublicKey(getAlgorithm(), description.encoded)
                                         .hashCode();
            } catch (GeneralSecurityException unsupported) {
                // The JDK can't decode this key, so there is no JDK hash code to match.
                publicHashCode = Arrays.hashCode(description.encoded);
            }
        }
        return publicHashCode;
    }

    @Override
    public String toString() {
        return getAlgorithm() + " key " + Long.toHexString(description.handle) + " "
                + description.label;
    }

    /** Returns a private component of an RSA key, or null if the key can't be exported. */
    protected final BigInteger rsaNumber(Function<RSAPrivateCrtKey, BigInteger> number) {
        byte[] bytes = getEncoded();
        if (bytes == null) {
            return null;
        }
        try {
            return number.apply((RSAPrivateCrtKey) SoftwareProviders.privateKey("RSA", bytes));
        } catch (GeneralSecurityException error) {
            throw new IllegalStateException(error);
        } finally {
            Arrays.fill(bytes, (byte) 0);
        }
    }

    private void writeObject(ObjectOutputStream stream) throws NotSerializableException {
        throw new NotSerializableException("HSM keys can't be serialized");
    }
}
