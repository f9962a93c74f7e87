package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Answer;
import com.amazonaws.cloudhsm.jce.jni.Dialect;
import com.amazonaws.cloudhsm.jce.jni.MldsaAlgorithm;
import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.jni.Request;
import com.amazonaws.cloudhsm.jce.jni.exception.AttributeException;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMap;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidParameterException;
import java.security.KeyPair;
import java.security.KeyPairGeneratorSpi;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECParameterSpec;
import java.security.spec.RSAKeyGenParameterSpec;

/** Generates key pairs. */
final class HsmKeyPairGenerator extends KeyPairGeneratorSpi {
    private final int cluster;
    private final PairKind kind;
    private KeyPairAttributesMap attributes;

    HsmKeyPairGenerator(int cluster, PairKind kind) {
        this.cluster = cluster;
        this.kind = kind;
        if (kind == PairKind.RSA) {
            set(KeyAttribute.MODULUS_BITS, Dialect.of(cluster) == null ? 2048 : 4096);
        } else {
            initialize(kind == PairKind.MLDSA ? 65 : 256, null);
        }
    }

    /** Selects a key size and default attributes. The HSM uses its own source of randomness. */
    @Override
    public void initialize(int size, SecureRandom random) {
        switch (kind) {
            case RSA:
                Keys.checkSize(cluster, kind.type, size, InvalidParameterException::new);
                set(KeyAttribute.MODULUS_BITS, size);
                break;
            case EC:
                Curve curve = Curve.named("P-" + size);
                if (curve == null) {
                    throw new InvalidParameterException(
                            "CloudHSM supports no curve of " + size + " bits");
                }
                set(KeyAttribute.EC_PARAMS, curve.der);
                break;
            case MLDSA:
                // The JDK's provider also treats -1 as the default parameter set.
                if (size != 65 && size != -1) {
                    throw new InvalidParameterException(
                            "set MLDSA_ALGORITHM to choose another size");
                }
                set(KeyAttribute.MLDSA_ALGORITHM, MldsaAlgorithm.MlDsa65);
                break;
            default:
                if (size != 255 && size != 256) {
                    throw new InvalidParameterException(
                            "CloudHSM supports only Ed25519 (255 bits)");
                }
                set(KeyAttribute.EC_PARAMS, PairKind.ED25519_OID);
        }
    }

    private void set(KeyAttribute attribute, Object value) {
        attributes = new KeyPairAttributesMap(new KeyAttributesMap(), new KeyAttributesMap());
        Attributes.with(attributes.getPublic(), attribute, value);
    }

    @Override
    public void initialize(AlgorithmParameterSpec given, SecureRandom random)
            throws InvalidAlgorithmParameterException {
        if (given instanceof KeyPairAttributesMap) {
            attributes = (KeyPairAttributesMap) given;
        } else if (given instanceof RSAKeyGenParameterSpec && kind == PairKind.RSA) {
            RSAKeyGenParameterSpec rsa = (RSAKeyGenParameterSpec) given;
            Keys.checkSize(
                    cluster, kind.type, rsa.getKeysize(), InvalidAlgorithmParameterException::new);
            set(KeyAttribute.MODULUS_BITS, rsa.getKeysize());
            if (rsa.getPublicExponent() != null) {
                byte[] exponent = rsa.getPublicExponent().toByteArray();
                Attributes.with(attributes.getPublic(), KeyAttribute.PUBLIC_EXPONENT, exponent);
            }
        } else if (given instanceof ECParameterSpec && kind == PairKind.EC) {
            set(KeyAttribute.EC_PARAMS, given);
        } else if (given instanceof ECGenParameterSpec && kind == PairKind.EC) {
            String name = ((ECGenParameterSpec) given).getName();
            Curve curve = Curve.named(name);
            if (curve == null) {
                throw Log.rejected(cluster,
                        new InvalidAlgorithmParameterException(
                                "CloudHSM doesn't support the curve " + name));
            }
            set(KeyAttribute.EC_PARAMS, curve.der);
        } else if (kind == PairKind.ED25519 && nameOf(given).equalsIgnoreCase(kind.name)) {
            initialize(256, random);
        } else {
            throw Log.rejected(cluster,
                    new InvalidAlgorithmParameterException(
                            kind.name + " key pairs require a KeyPairAttributesMap, not " + given));
        }
        if (given instanceof PairAttributes) {
            KeyPairAttributesMap more = ((PairAttributes) given).getAttributes();
            more.getPublic().asMap().forEach(
                    (name, value) -> Attributes.with(attributes.getPublic(), name, value));
            more.getPrivate().asMap().forEach(
                    (name, value) -> Attributes.with(attributes.getPrivate(), name, value));
        }
    }

    /**
     * Returns the name in a {@code NamedParameterSpec}, or an empty string for any other spec. Uses
     * reflection, because Java 8 doesn't have the class.
     */
    private static String nameOf(AlgorithmParameterSpec given) {
        try {
            Class<?> named = Class.forName("java.security.spec.NamedParameterSpec");
            return named.isInstance(given) ? (String) named.getMethod("getName").invoke(given) : "";
        } catch (ReflectiveOperationException old) {
            return "";
        }
    }

    @Override
    public KeyPair generateKeyPair() {
        KeyAttributesMap publicAttributes = attributes.getPublic();
        if (kind == PairKind.ED25519) {
            KeyAttributesMap named = new KeyAttributesMap();
            publicAttributes.asMap().forEach(
                    (attribute, value) -> Attributes.with(named, attribute, value));
            Attributes.with(named, KeyAttribute.EC_PARAMS, PairKind.ED25519_OID);
            publicAttributes = named;
        }
        Request request = new Request(Operation.GENERATE_PAIR, cluster);
        request.add((byte) kind.type.getNumber());
        Attributes.add(request, publicAttributes);
        Attributes.add(request, attributes.getPrivate());
        try {
            Answer answer = request.send();
            HsmKey publicKey = HsmKey.read(cluster, answer);
            return new KeyPair((PublicKey) publicKey, (PrivateKey) HsmKey.read(cluster, answer));
        } catch (Refusal refusal) {
            throw new AttributeException(refusal.getMessage(), refusal);
        }
    }
}
