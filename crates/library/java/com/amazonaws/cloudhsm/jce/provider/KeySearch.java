package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Answer;
import com.amazonaws.cloudhsm.jce.jni.Dialect;
import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.jni.Request;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyReferenceSpec;
import java.security.Key;
import java.security.KeyStoreException;
import java.security.PublicKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.KeySpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Finds keys in the HSM by label, attributes or key reference. */
final class KeySearch {
    private final int cluster;

    KeySearch(int cluster) {
        this.cluster = cluster;
    }

    /** Returns the keys with the given label. An empty label matches none. */
    List<HsmKey> named(String label) {
        try {
            return label.isEmpty()
                    ? Collections.emptyList()
                    : find(Attributes.with(new KeyAttributesMap(), KeyAttribute.LABEL, label));
        } catch (Refusal refusal) {
            throw new IllegalStateException(refusal.getMessage(), refusal);
        }
    }

    /**
     * Returns the key with the given label, or null. If several keys match, Client SDK 5 throws an
     * exception, and Client SDK 3 returns the first one, preferring a private or secret key.
     */
    HsmKey onlyNamed(String label) throws KeyStoreException {
        return only(named(label), label);
    }

    /** Returns the labels of all keys, including duplicates. */
    List<String> labels() {
        try {
            Answer answer = new Request(Operation.LIST_LABELS, cluster).send();
            List<String> labels = new ArrayList<>();
            for (int left = answer.readInt(); left > 0; left--) {
                labels.add(answer.readText());
            }
            return labels;
        } catch (Refusal refusal) {
            throw new IllegalStateException(refusal.getMessage(), refusal);
        }
    }

    /** Returns the only key with the given attributes or key reference, or null. */
    Key getKey(KeySpec wanted) throws KeyStoreException, InvalidKeySpecException {
        if (wanted instanceof KeyReferenceSpec) {
            long reference = ((KeyReferenceSpec) wanted).getKeyReference();
            try {
                // Passing true requests an empty response instead of an error for a missing key.
                Request request = new Request(Operation.DESCRIBE, cluster).add(reference).add(true);
                Answer answer = request.send();
                return answer.rest().length == 0 ? null : HsmKey.read(cluster, answer);
            } catch (Refusal refusal) {
                throw new KeyStoreException(refusal.getMessage(), refusal);
            }
        }
        if (!(wanted instanceof KeyAttributesMap)) {
            throw Log.rejected(cluster,
                    new InvalidKeySpecException(
                            "to find a key, pass a KeyAttributesMap or a KeyReferenceSpec"));
        }
        Object label = ((KeyAttributesMap) wanted).get(KeyAttribute.LABEL);
        return only(findBy((KeyAttributesMap) wanted), String.valueOf(label));
    }

    List<Key> getKeys(KeyAttributesMap wanted) throws InvalidKeySpecException {
        return new ArrayList<>(findBy(wanted));
    }

    private List<HsmKey> findBy(KeyAttributesMap wanted) throws InvalidKeySpecException {
        if (wanted == null) {
            throw Log.rejected(cluster, new InvalidKeySpecException("the attributes are null"));
        }
        try {
            return find(wanted);
        } catch (Refusal refusal) {
            throw new InvalidKeySpecException(refusal.getMessage(), refusal);
        }
    }

    private List<HsmKey> find(KeyAttributesMap wanted) throws Refusal {
        Request request = new Request(Operation.FIND, cluster);
        Answer answer = Attributes.add(request, wanted).send();
        List<HsmKey> keys = new ArrayList<>();
        for (int left = answer.readInt(); left > 0; left--) {
            keys.add(HsmKey.read(cluster, answer));
        }
        return keys;
    }

    private HsmKey only(List<HsmKey> keys, String name) throws KeyStoreException {
        if (keys.size() > 1 && Dialect.of(cluster) != null) {
            // Client SDK 3 uses the first match. For a key pair, programs expect the private key.
            return keys.stream()
                    .filter(key -> !(key instanceof PublicKey))
                    .findFirst()
                    .orElse(keys.get(0));
        }
        if (keys.size() > 1) {
            throw Log.rejected(cluster,
                    new KeyStoreException(
                            "KeyStore should return only one key for the provided alias " + name));
        }
        return keys.isEmpty() ? null : keys.get(0);
    }
}
