package com.cavium.key.parameter;

import com.amazonaws.cloudhsm.CloudHsmKeyPairAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.PairAttributes;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMap;
import java.security.spec.ECGenParameterSpec;

/** Parameters for a new EC key pair on a named curve. */
public class CaviumECGenParameterSpec extends ECGenParameterSpec implements PairAttributes {
    /** P-256. */
    public static final String PRIME256 = "secp256r1";

    /** P-256, by its ANSI X9.62 name. */
    public static final String PRIME256V1 = "prime256v1";

    /** P-384. */
    public static final String PRIME384 = "secp384r1";

    /** The Koblitz curve secp256k1. */
    public static final String K256 = "secp256k1";

    private final KeyPairAttributesMap attributes;

    private CaviumECGenParameterSpec(String curve, KeyPairAttributesMap attributes) {
        super(curve);
        this.attributes = attributes;
    }

    /** Specifies a key pair with default attributes. */
    public CaviumECGenParameterSpec(String curve) {
        this(curve, new KeyPairAttributesMap());
    }

    /** Specifies a key pair with labels. {@code isExtractable} applies only to the private key. */
    public CaviumECGenParameterSpec(String curve, String publicLabel, String privateLabel,
            boolean isExtractable, boolean isPersistent) {
        this(curve, Pairs.of(publicLabel, privateLabel, isExtractable, isPersistent));
    }

    /** Specifies a key pair with the given attributes. */
    public CaviumECGenParameterSpec(String curve, CloudHsmKeyPairAttributesMap attributes) {
        this(curve, Pairs.of(attributes));
    }

    @Override
    public KeyPairAttributesMap getAttributes() {
        return attributes;
    }
}
