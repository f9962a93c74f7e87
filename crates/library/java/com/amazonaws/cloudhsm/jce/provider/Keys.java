package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Dialect;
import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.jni.Request;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyType;
import java.security.InvalidKeyException;
import java.security.Key;
import java.util.Arrays;
import java.util.function.Function;

/** Validates the keys that programs pass to the provider. */
final class Keys {
    private Keys() {}

    /**
     * Returns the key as an HSM key, after checking its cluster, its algorithm and that it allows
     * the given use. With Client SDK 5, a forbidden use causes a {@code KeyUsageException}.
     *
     * @throws InvalidKeyException if any other check fails. The JCA may swallow this exception and
     *     try another provider.
     */
    static HsmKey check(int cluster, Key given, KeyAttribute use, String... algorithms)
            throws InvalidKeyException {
        HsmKey key = withAlgorithm(cluster, given, algorithms);
        try {
            key.request(Operation.CHECK).add(use.getNumber()).send();
        } catch (Refusal refusal) {
            throw new InvalidKeyException(refusal.getMessage(), refusal);
        }
        return key;
    }

    /**
     * Checks that keys of this type can be generated with this size in bits.
     *
     * @param exception creates the exception from its message
     */
    static <E extends Exception> void checkSize(
            int cluster, KeyType type, int bits, Function<String, E> exception) throws E {
        try {
            new Request(Operation.CHECK_SIZE, cluster)
                    .add((byte) type.getNumber())
                    .add(bits)
                    .send();
        } catch (Refusal refusal) {
            throw exception.apply("invalid key size of " + bits + " bits: " + refusal.getMessage());
        }
    }

    /** Like {@link #inCluster}, but also checks that the key has one of the given algorithms. */
    static HsmKey withAlgorithm(int cluster, Key given, String... algorithms)
            throws InvalidKeyException {
        HsmKey key = inCluster(cluster, given, "");
        if (!Arrays.asList(algorithms).contains(key.getAlgorithm())) {
            String wanted = String.join(" or ", algorithms);
            throw Log.rejected(cluster,
                    new InvalidKeyException(
                            "the key is for " + key.getAlgorithm() + ", not " + wanted));
        }
        return key;
    }

    /**
     * Like {@link #inCluster}, but the error message starts with the text that AWS's ciphers use,
     * so that users can look it up.
     */
    static HsmKey forCipher(int cluster, Key given) throws InvalidKeyException {
        return inCluster(
                cluster, given, "Non CloudHsm key is not supported for this cipher operation: ");
    }

    /**
     * Returns the key if it is in this cluster. Otherwise, Client SDK 3 imports it as a session
     * key, and Client SDK 5 rejects it.
     */
    private static HsmKey inCluster(int cluster, Key given, String prefix)
            throws InvalidKeyException {
        if (given instanceof HsmKey && ((HsmKey) given).cluster == cluster) {
            return (HsmKey) given;
        }
        if (Dialect.of(cluster) == null) {
            String what = given == null ? "it is null"
                    : given instanceof HsmKey
                    ? "it belongs to another provider's cluster"
                    : "it is a " + given.getClass().getName() + ", so import it with a KeyFactory";
            throw Log.rejected(cluster,
                    new InvalidKeyException(prefix + "the key isn't in this HSM; " + what));
        }
        return Import.sessionKey(cluster, given);
    }
}
