package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Answer;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import java.math.BigInteger;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;
import java.util.Arrays;
import java.util.List;

/** The properties of a key, as read from a response. */
public final class Description {
    private static final int PUBLIC = 2;
    private static final int PRIVATE = 3;

    /**
     * The boolean attributes, in the order of their bits in {@code booleans}. A null entry stands
     * for an attribute that the provider doesn't use.
     */
    private static final List<KeyAttribute> BOOLEANS = Arrays.asList(KeyAttribute.ENCRYPT,
            KeyAttribute.DECRYPT, KeyAttribute.WRAP, KeyAttribute.UNWRAP, KeyAttribute.SIGN,
            KeyAttribute.VERIFY, KeyAttribute.DERIVE, KeyAttribute.LOCAL, null,
            KeyAttribute.EXTRACTABLE, null, null, KeyAttribute.DESTROYABLE, KeyAttribute.TRUSTED,
            KeyAttribute.WRAP_WITH_TRUSTED, KeyAttribute.PRIVATE);

    /** The key handle. */
    public final long handle;
    /** Whether this is a token key, which persists, rather than a session key. */
    public final boolean isToken;
    /** The key's label. */
    public final String label;
    /** The key size in bits. */
    public final int size;
    /** The PKCS#11 object class ({@code CKO_*}). */
    public final int keyClass;
    /** The PKCS#11 key type ({@code CKK_*}). */
    public final int type;
    /** The RSA modulus, or the EC point. */
    final byte[] modulus;
    /** The public RSA exponent. */
    final byte[] exponent;
    /** The DER-encoded curve OID, or empty if the key has no curve. */
    final byte[] curve;
    /** The X.509 encoding of a public key, or empty for other keys. */
    final byte[] encoded;
    /** Whether this is a secret or private key that can be exported in plaintext. */
    final boolean isExtracted;

    /**
     * A number that changes when the cluster is recreated and reopened. It distinguishes this key
     * from a key with the same handle in the new cluster.
     */
    final int generation;

    private final int booleans;

    /** Reads the next key description from a response. */
    public Description(Answer answer) {
        handle = answer.readLong();
        keyClass = answer.readByte();
        type = answer.readByte();
        isToken = answer.readBoolean();
        label = answer.readText();
        size = answer.readInt();
        modulus = answer.readBytes();
        exponent = answer.readBytes();
        curve = answer.readBytes();
        encoded = answer.readBytes();
        isExtracted = answer.readBoolean() && !isPublic();
        booleans = answer.readInt();
        generation = answer.readInt();
    }

    /**
     * Returns the value of a boolean attribute. For {@code TOKEN}, use {@link #isToken} instead.
     */
    public boolean has(KeyAttribute attribute) {
        return (booleans >> BOOLEANS.indexOf(attribute) & 1) == 1;
    }

    /** Returns the JCA name of the key's algorithm. */
    String algorithm() {
        switch (type) {
            case 0:
                return "RSA";
            case 3:
                return Arrays.equals(curve, PairKind.ED25519_OID) ? "EdDSA" : "EC";
            case 21:
                return "DESede";
            case 31:
                return "AES";
            case 74:
                return "ML-DSA";
            default:
                return "GenericSecret";
        }
    }

    boolean isPublic() {
        return keyClass == PUBLIC;
    }

    /** Returns the name of the encoding format, or null if the key can't be exported. */
    String format() {
        if (isPublic()) {
            return "X.509";
        }
        String secret = keyClass == PRIVATE ? "PKCS#8" : "RAW";
        return isExtracted ? secret : null;
    }

    /** Returns the modulus of an RSA key. */
    public BigInteger modulusNumber() {
        return new BigInteger(1, modulus);
    }

    /** Returns the public exponent of an RSA key. */
    public BigInteger exponentNumber() {
        return new BigInteger(1, exponent);
    }

    /**
     * Returns the domain parameters of an EC key, or null if CloudHSM doesn't support its curve.
     */
    public ECParameterSpec curveParameters() {
        Curve known = Curve.of(curve);
        return known == null ? null : known.parameters;
    }

    /** Returns the point of a public EC key, or null if CloudHSM doesn't support its curve. */
    public ECPoint point() {
        Curve known = Curve.of(curve);
        return known == null ? null : known.decode(modulus);
    }

    /**
     * Creates the Client SDK 5 object for this key, such as an {@code HsmRsaPublicKey} for a public
     * RSA key.
     */
    HsmKey key(int cluster) {
        boolean isPublic = keyClass == PUBLIC;
        if (!isPublic && keyClass != PRIVATE) {
            return new HsmSecretKey(cluster, this);
        }
        // kmu supports more curves than CloudHSM does.
        boolean isKnown = Curve.of(curve) != null;
        switch (algorithm()) {
            case "RSA":
                return isPublic ? new HsmRsaPublicKey(cluster, this)
                                : new CloudHsmRsaPrivateCrtKey(cluster, this);
            case "EC":
                if (!isKnown) {
                    break;
                }
                if (isPublic) {
                    return new HsmEcPublicKey(cluster, this);
                }
                return isExtracted || SunEcProbe.REJECTS_OPAQUE_KEYS
                        ? new HsmFullEcPrivateKey(cluster, this)
                        : new HsmEcPrivateKey(cluster, this);
            case "EdDSA":
                return isPublic ? new HsmPublicKey(cluster, this)
                                : new HsmEdPrivateKey(cluster, this);
            default:
                break;
        }
        return isPublic ? new HsmPublicKey(cluster, this) : new HsmPrivateKey(cluster, this);
    }
}
