package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.jni.Request;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyType;
import com.amazonaws.cloudhsm.jce.provider.attributes.ObjectClassType;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.util.Arrays;

/** Imports keys into the HSM. */
public final class Import {
    /** The error message for an attempt to import an ML-DSA key. */
    static final String NO_MLDSA =
            "CloudHSM can't import ML-DSA keys: generate them with its KeyPairGenerator";

    private Import() {}

    /**
     * Imports a key from another provider.
     *
     * @throws Refusal if the HSM rejects the key
     * @throws InvalidKeyException if the key has no encoding or its algorithm can't be imported
     */
    public static HsmKey key(int cluster, Key key, KeyAttributesMap attributes)
            throws Refusal, InvalidKeyException {
        byte[] encoded = key == null ? null : key.getEncoded();
        if (encoded == null || encoded.length == 0) {
            throw Log.rejected(cluster,
                    new InvalidKeyException("the key has no encoding, so it can't be imported"));
        }
        ObjectClassType keyClass = key instanceof PublicKey ? ObjectClassType.PUBLIC_KEY
                : key instanceof PrivateKey                 ? ObjectClassType.PRIVATE_KEY
                                                            : ObjectClassType.SECRET_KEY;
        try {
            return encoded(cluster, keyClass, typeOf(cluster, key), encoded, attributes);
        } finally {
            Arrays.fill(encoded, (byte) 0);
        }
    }

    /** Imports a key from another provider with the default attributes. */
    static HsmKey sessionKey(int cluster, Key key) throws InvalidKeyException {
        try {
            return key(cluster, key, new KeyAttributesMap());
        } catch (Refusal refusal) {
            throw new InvalidKeyException(refusal.getMessage(), refusal);
        }
    }

    private static KeyType typeOf(int cluster, Key key) throws InvalidKeyException {
        if (!(key instanceof PublicKey || key instanceof PrivateKey)) {
            return SecretKind.of(key.getAlgorithm()).type;
        }
        PairKind kind = PairKind.of(cluster, key.getAlgorithm());
        if (kind == PairKind.MLDSA) {
            throw Log.rejected(cluster, new InvalidKeyException(NO_MLDSA));
        }
        return kind.type;
    }

    /**
     * Imports an X.509 public key, a PKCS#8 private key or a raw secret key. If {@code encoded} is
     * empty, the key material comes from the attributes.
     */
    static HsmKey encoded(int cluster, ObjectClassType keyClass, KeyType type, byte[] encoded,
            KeyAttributesMap attributes) throws Refusal {
        Request request = new Request(Operation.IMPORT, cluster);
        request.add((byte) keyClass.getNumber()).add((byte) type.getNumber()).add(encoded);
        return HsmKey.read(cluster, Attributes.add(request, attributes).send());
    }
}
