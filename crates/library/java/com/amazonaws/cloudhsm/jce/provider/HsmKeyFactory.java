package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Dialect;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.jni.exception.AttributeException;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.ObjectClassType;
import java.math.BigInteger;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.KeyFactorySpi;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.ECPrivateKeySpec;
import java.security.spec.ECPublicKeySpec;
import java.security.spec.EncodedKeySpec;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.KeySpec;
import java.security.spec.RSAPrivateCrtKeySpec;
import java.security.spec.RSAPrivateKeySpec;
import java.security.spec.RSAPublicKeySpec;
import java.security.spec.X509EncodedKeySpec;

/** Imports public and private keys. */
final class HsmKeyFactory extends KeyFactorySpi {
    private final int cluster;
    private final PairKind kind;

    HsmKeyFactory(int cluster, PairKind kind) {
        this.cluster = cluster;
        this.kind = kind;
    }

    @Override
    protected PublicKey engineGeneratePublic(KeySpec given) throws InvalidKeySpecException {
        return (PublicKey) importKey(ObjectClassType.PUBLIC_KEY, given);
    }

    @Override
    protected PrivateKey engineGeneratePrivate(KeySpec given) throws InvalidKeySpecException {
        HsmKey key = importKey(ObjectClassType.PRIVATE_KEY, given);
        return key instanceof HsmEcPrivateKey ? new HsmFullEcPrivateKey(cluster, key.description())
                                              : (PrivateKey) key;
    }

    private HsmKey importKey(ObjectClassType keyClass, KeySpec given)
            throws InvalidKeySpecException {
        if (kind == PairKind.MLDSA) {
            throw Log.rejected(cluster, new InvalidKeySpecException(Import.NO_MLDSA));
        }
        boolean isEncoded = given instanceof EncodedKeySpec;
        byte[] encoded = isEncoded ? ((EncodedKeySpec) given).getEncoded() : new byte[0];
        if (isEncoded && encoded.length == 0) {
            throw Log.rejected(cluster, new InvalidKeySpecException("the encoded key is empty"));
        }
        try {
            KeyAttributesMap attributes = isEncoded ? new KeyAttributesMap() : toAttributes(given);
            return Import.encoded(cluster, keyClass, kind.type, encoded, attributes);
        } catch (AttributeException rejected) {
            // Client SDK 5 throws this unchecked exception for an incomplete template.
            if (rejected.getCause() instanceof Refusal && Dialect.of(cluster) == null) {
                throw rejected;
            }
            throw Log.rejected(
                    cluster, new InvalidKeySpecException(rejected.getMessage(), rejected));
        } catch (Refusal refusal) {
            throw new InvalidKeySpecException(refusal.getMessage(), refusal);
        }
    }

    /** Converts the key components in a key spec to attributes. */
    private KeyAttributesMap toAttributes(KeySpec given) throws InvalidKeySpecException {
        KeyAttributesMap map = new KeyAttributesMap();
        if (given instanceof KeyAttributesMap) {
            return (KeyAttributesMap) given;
        } else if (given instanceof RSAPublicKeySpec) {
            RSAPublicKeySpec key = (RSAPublicKeySpec) given;
            put(map, KeyAttribute.MODULUS, key.getModulus());
            put(map, KeyAttribute.PUBLIC_EXPONENT, key.getPublicExponent());
        } else if (given instanceof RSAPrivateCrtKeySpec) {
            RSAPrivateCrtKeySpec key = (RSAPrivateCrtKeySpec) given;
            put(map, KeyAttribute.MODULUS, key.getModulus());
            put(map, KeyAttribute.PUBLIC_EXPONENT, key.getPublicExponent());
            put(map, KeyAttribute.PRIVATE_EXPONENT, key.getPrivateExponent());
            put(map, KeyAttribute.PRIME_P, key.getPrimeP());
            put(map, KeyAttribute.PRIME_Q, key.getPrimeQ());
            put(map, KeyAttribute.PRIME_EXPONENT_P, key.getPrimeExponentP());
            put(map, KeyAttribute.PRIME_EXPONENT_Q, key.getPrimeExponentQ());
            put(map, KeyAttribute.CRT_COEFFICIENT, key.getCrtCoefficient());
        } else if (given instanceof RSAPrivateKeySpec) {
            throw Log.rejected(cluster,
                    new InvalidKeySpecException(
                            "CloudHSM requires the CRT values: use RSAPrivateCrtKeySpec"));
        } else if (given instanceof ECPublicKeySpec) {
            ECPublicKeySpec key = (ECPublicKeySpec) given;
            Attributes.with(map, KeyAttribute.EC_PARAMS, key.getParams());
            Attributes.with(map, KeyAttribute.EC_POINT, key.getW());
        } else if (given instanceof ECPrivateKeySpec) {
            ECPrivateKeySpec key = (ECPrivateKeySpec) given;
            Attributes.with(map, KeyAttribute.EC_PARAMS, key.getParams());
            put(map, KeyAttribute.VALUE, key.getS());
        } else {
            throw Log.rejected(cluster,
                    new InvalidKeySpecException("to import a key, pass a KeyAttributesMap"));
        }
        return map;
    }

    private static void put(KeyAttributesMap map, KeyAttribute attribute, BigInteger number) {
        Attributes.with(map, attribute, Numbers.bytes(number));
    }

    /** Returns a spec for a public key. Private keys aren't supported. */
    @Override
    protected <T extends KeySpec> T engineGetKeySpec(Key key, Class<T> wanted)
            throws InvalidKeySpecException {
        KeySpec spec = null;
        if (key instanceof PublicKey && wanted.isAssignableFrom(X509EncodedKeySpec.class)) {
            spec = new X509EncodedKeySpec(key.getEncoded());
        } else if (key instanceof RSAPublicKey && wanted == RSAPublicKeySpec.class) {
            RSAPublicKey rsa = (RSAPublicKey) key;
            spec = new RSAPublicKeySpec(rsa.getModulus(), rsa.getPublicExponent());
        } else if (key instanceof ECPublicKey && wanted == ECPublicKeySpec.class) {
            ECPublicKey ec = (ECPublicKey) key;
            spec = new ECPublicKeySpec(ec.getW(), ec.getParams());
        }
        if (spec == null) {
            throw Log.rejected(cluster,
                    new InvalidKeySpecException(
                            "only public keys can be converted to " + wanted.getSimpleName()));
        }
        return wanted.cast(spec);
    }

    @Override
    protected Key engineTranslateKey(Key key) throws InvalidKeyException {
        if (key instanceof HsmKey) {
            return Keys.withAlgorithm(cluster, key, kind.algorithm);
        }
        return Import.sessionKey(cluster, key);
    }
}
