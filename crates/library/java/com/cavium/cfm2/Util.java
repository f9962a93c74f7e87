package com.cavium.cfm2;

import com.amazonaws.cloudhsm.jce.jni.Answer;
import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.cavium.key.CaviumKey;
import com.cavium.key.CaviumRSAPrivateKey;
import com.cavium.key.CaviumRSAPublicKey;
import com.cavium.key.parameter.CaviumKeyGenAlgorithmParameterSpec;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.PublicKey;
import java.security.spec.ECPublicKeySpec;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;

/** Static helpers that find, export, wrap and delete keys in the HSM. */
public final class Util extends UtilCompatibility {
    private Util() {}

    /**
     * Returns a key's encoded attributes, to be passed to {@code CaviumKeyAttributes}.
     *
     * @throws CFM2Exception if there is no such key
     */
    public static byte[] getKeyAttributes(long handle) throws CFM2Exception {
        return Connection.send(Operation.DESCRIBE, it -> it.add(handle)).rest();
    }

    private static CaviumKey find(long handle) throws CFM2Exception {
        return CaviumKey.read(Connection.send(Operation.DESCRIBE, it -> it.add(handle)));
    }

    /**
     * Stores the handle of the first key with the given label in {@code handles[0]}. If there is no
     * such key, the array is unchanged.
     *
     * @throws CFM2Exception if the HSM rejects the request
     */
    public static void findKey(String label, long[] handles) throws CFM2Exception {
        Enumeration<CaviumKey> found = findAllKeys(label);
        if (found.hasMoreElements()) {
            handles[0] = found.nextElement().getHandle();
        }
    }

    /**
     * Returns the keys with the given label, or all keys if the label is null.
     *
     * @throws CFM2Exception if the HSM rejects the request
     */
    public static Enumeration<CaviumKey> findAllKeys(String label) throws CFM2Exception {
        Answer answer = Connection.send(Operation.FIND,
                it
                -> label == null ? it.add(0)
                                 : it.add(1).add(KeyAttribute.LABEL.getNumber()).add(label));
        List<CaviumKey> keys = new ArrayList<>();
        for (int left = answer.readInt(); left > 0; left--) {
            keys.add(CaviumKey.read(answer));
        }
        return Collections.enumeration(keys);
    }

    /**
     * Deletes a key from the HSM.
     *
     * @throws CFM2Exception if the HSM rejects the request
     */
    public static void deleteKey(CaviumKey key) throws CFM2Exception {
        Connection.run(() -> {
            key.destroy();
            return null;
        });
    }

    /**
     * Converts a session key to a token key.
     *
     * @throws CFM2Exception if the HSM rejects the request
     */
    public static void persistKey(CaviumKey key) throws CFM2Exception {
        Connection.send(Operation.KEEP, it -> it.add(key.getHandle()).add(false));
    }

    /**
     * Exports an extractable key: a secret key as raw bytes, a private key as PKCS#8, and a public
     * key as X.509.
     *
     * @throws CFM2Exception if the HSM rejects the request
     * @throws BadPaddingException never; declared because existing programs catch it
     */
    public static byte[] exportKey(long handle) throws CFM2Exception, BadPaddingException {
        return find(handle) instanceof PublicKey
                ? exportPublicKey(handle)
                : Connection.send(Operation.EXTRACT, it -> it.add(handle)).readBytes();
    }

    /**
     * Returns the X.509 encoding of a public key.
     *
     * @throws CFM2Exception if there is no public key with this handle
     */
    public static byte[] exportPublicKey(long handle) throws CFM2Exception {
        CaviumKey key = find(handle);
        if (!(key instanceof PublicKey)) {
            throw new CFM2Exception(
                    Refusal.Kind.OTHER, "the key " + handle + " isn't a public RSA or EC key", 0);
        }
        return key.getEncoded();
    }

    /**
     * Wraps a key with an RSA key, using the registered {@code Cavium} provider.
     *
     * @throws CFM2Exception if the HSM rejects the request
     * @throws InvalidKeyException never; declared because existing programs catch it
     */
    public static byte[] rsaWrapKey(CaviumRSAPublicKey wrappingKey, CaviumKey key, String padding)
            throws CFM2Exception, InvalidKeyException {
        return Connection.run(() -> {
            Cipher cipher = Cipher.getInstance("RSA/ECB/" + padding, "Cavium");
            cipher.init(Cipher.WRAP_MODE, wrappingKey);
            return cipher.wrap(key);
        });
    }

    /**
     * Unwraps a key with an RSA key, using the registered {@code Cavium} provider.
     *
     * @throws CFM2Exception if the HSM rejects the request
     */
    public static CaviumKey rsaUnwrapKey(CaviumRSAPrivateKey key, byte[] wrapped, String algorithm,
            int type, CaviumKeyGenAlgorithmParameterSpec attributes, String padding)
            throws CFM2Exception {
        return Connection.run(() -> {
            Cipher cipher = Cipher.getInstance("RSA/ECB/" + padding, "Cavium");
            cipher.init(Cipher.UNWRAP_MODE, key, attributes);
            return (CaviumKey) cipher.unwrap(wrapped, algorithm, type);
        });
    }

    /** Computes a key check value: the first three bytes of the SHA-1 digest. */
    public static byte[] computeKCV(byte[] data) {
        try {
            return Arrays.copyOf(MessageDigest.getInstance("SHA-1").digest(data), 3);
        } catch (NoSuchAlgorithmException error) {
            throw new IllegalStateException(error);
        }
    }

    /**
     * Converts an X.509-encoded public EC key to its point and domain parameters.
     *
     * @throws InvalidKeySpecException if the encoding isn't a public EC key
     */
    public static ECPublicKeySpec convertX509ToECPublicKeySpec(X509EncodedKeySpec encoded)
            throws InvalidKeySpecException {
        try {
            KeyFactory factory = KeyFactory.getInstance("EC");
            return factory.getKeySpec(factory.generatePublic(encoded), ECPublicKeySpec.class);
        } catch (NoSuchAlgorithmException error) {
            throw new InvalidKeySpecException(error);
        }
    }

    /**
     * Not supported, because the format of the result isn't publicly documented.
     *
     * @throws CFM2Exception always
     */
    public static byte[] getRSAPrivateKeyComponents(byte[] encoded, int[] lengths)
            throws CFM2Exception {
        throw new CFM2Exception(Refusal.Kind.OTHER,
                "kmu can't extract RSA components: use a KeyFactory with RSAPrivateCrtKeySpec", 0);
    }
}
