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

    /** The attributes that are true or false, in the order of the bits of an answer. */
    private static final List<KeyAttribute> BOOLEANS = Arrays.asList(KeyAttribute.ENCRYPT,
            KeyAttribute.DECRYPT, KeyAttribute.WRAP, KeyAttribute.UNWRAP, KeyAttribute.SIGN,
            KeyAttribute.VERIFY, KeyAttribute.DERIVE, KeyAttribute.LOCAL, null,
            KeyAttribute.EXTRACTABLE, null, null, KeyAttribute.DESTROYABLE, KeyAttribute.TRUSTED,
            KeyAttribute.WRAP_WITH_TRUSTED, KeyAttribute.PRIVATE);

    /** The key's number in the HSM. */
    public final long handle;
    /** Whether it stays when the user logs out. */
    public final boolean isToken;
    /** Its name. */
    public final String label;
    /** The length in bits. */
    public final int size;
    /** The number of its class in PKCS#11. */
    public final int keyClass;
    /** The number of its type in PKCS#11. */
    public final int type;
    /** The RSA modulus, or the EC point. */
    final byte[] modulus;
    /** The public RSA exponent. */
    final byte[] exponent;
    /** The DER of the curve's name. */
    final byte[] curve;
    /** The X.509 encoding of a public key. */
    final byte[] encoded;
    /** Whether the HSM gives out a secret or private key. */
    final boolean isExtracted;

    /** Tells its cluster from one that was made anew in the same place. */
    final int generation;

    private final int booleans;

    /** Reads an answer. */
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

    /** Whether an attribute of the key is true. */
    public boolean has(KeyAttribute attribute) {
        return (booleans >> BOOLEANS.indexOf(attribute) & 1) == 1;
    }

    /** The algorithm, by the name that Java has for such keys. */
    String algorithm() {
        switch (type) {
            case 0:
                return "RSA";
            case 3:
                return Arrays.equals(curve, PairKind.ED25519_NAME) ? "EdDSA" : "EC";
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

    /** The format of the encoding, or null if there is none outside the HSM. */
    String format() {
        if (isPublic()) {
            return "X.509";
        }
        String secret = keyClass == PRIVATE ? "PKCS#8" : "RAW";
        return isExtracted ? secret : null;
    }

    /** The modulus of an RSA key. */
    public BigInteger modulusNumber() {
        return new BigInteger(1, modulus);
    }

    /** The public exponent of an RSA key. */
    public BigInteger exponentNumber() {
        return new BigInteger(1, exponent);
    }

    /** The curve of an EC key, or null if CloudHSM lacks it. */
    public ECParameterSpec curveParameters() {
        Curve known = Curve.of(curve);
        return known == null ? null : known.parameters;
    }

    /** The point of a public EC key, or null if CloudHSM lacks its curve. */
    public ECPoint point() {
        Curve known = Curve.of(curve);
        return known == null ? null : known.decode(modulus);
    }

    /** The key as Java's programs expect it. */
    HsmKey key(int cluster) {
        boolean isPublic = keyClass == PUBLIC;
        if (!isPublic && keyClass != PRIVATE) {
            return new HsmSecretKey(cluster, this);
        }
        // kmu has curves that CloudHSM lacks.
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
