package com.cavium.key.parameter;

import com.amazonaws.cloudhsm.CloudHsmKeyPairAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.PairAttributes;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMap;
import java.math.BigInteger;
import java.security.spec.RSAKeyGenParameterSpec;

/** Parameters for a new RSA key pair. Java's built-in provider also accepts them. */
public class CaviumRSAKeyGenParameterSpec extends RSAKeyGenParameterSpec implements PairAttributes {
    private final KeyPairAttributesMap attributes;

    private CaviumRSAKeyGenParameterSpec(
            int size, BigInteger exponent, KeyPairAttributesMap attributes) {
        super(size, exponent);
        this.attributes = attributes;
    }

    /** Specifies a key pair with default attributes. */
    public CaviumRSAKeyGenParameterSpec(int size, BigInteger exponent) {
        this(size, exponent, new KeyPairAttributesMap());
    }

    /** Specifies a key pair with labels. {@code isExtractable} applies only to the private key. */
    public CaviumRSAKeyGenParameterSpec(int size, BigInteger exponent, String publicLabel,
            String privateLabel, boolean isExtractable, boolean isPersistent) {
        this(size, exponent, Pairs.of(publicLabel, privateLabel, isExtractable, isPersistent));
    }

    /** Specifies a key pair with the given attributes. */
    public CaviumRSAKeyGenParameterSpec(
            int size, BigInteger exponent, CloudHsmKeyPairAttributesMap attributes) {
        this(size, exponent, Pairs.of(attributes));
    }

    @Override
    public KeyPairAttributesMap getAttributes() {
        return attributes;
    }
}
