package com.amazonaws.cloudhsm.jce.provider.attributes;

import com.amazonaws.cloudhsm.jce.jni.MldsaAlgorithm;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;

/** The attributes of keys. */
public enum KeyAttribute {
    /** Whether this is a token key, which persists, rather than a session key. */
    TOKEN(1, Boolean.class),
    /** Whether the key can be used only after a login. */
    PRIVATE(2, Boolean.class),
    /** The key's label. */
    LABEL(3, String.class),
    /** Whether the key may wrap keys that have {@link #WRAP_WITH_TRUSTED} set. */
    TRUSTED(134, Boolean.class),
    /** Whether the key may be exported from the HSM. */
    EXTRACTABLE(354, Boolean.class),
    /** Whether the key may sign. */
    SIGN(264, Boolean.class),
    /** Whether the key may verify signatures. */
    VERIFY(266, Boolean.class),
    /** Whether the key may encrypt. */
    ENCRYPT(260, Boolean.class),
    /** Whether the key may decrypt. */
    DECRYPT(261, Boolean.class),
    /** Whether the key may wrap other keys. */
    WRAP(262, Boolean.class),
    /** Whether the key may unwrap other keys. */
    UNWRAP(263, Boolean.class),
    /** Whether other keys may be derived from the key. */
    DERIVE(268, Boolean.class),
    /** Whether only a trusted key may wrap this one. */
    WRAP_WITH_TRUSTED(528, Boolean.class),
    /** Whether the key was generated in the HSM. */
    LOCAL(355, Boolean.class),
    /** Whether the key may be deleted. */
    DESTROYABLE(370, Boolean.class),
    /** The type of the key. */
    KEY_TYPE(256, KeyType.class),
    /** The class of the key. */
    OBJECT_CLASS(0, ObjectClassType.class),
    /** The parameter set of an ML-DSA key. */
    MLDSA_ALGORITHM(1 << 30, MldsaAlgorithm.class),
    /** An identifier that the program chooses. */
    ID(258, byte[].class),
    /** The length of the key in bits. */
    SIZE(353, Integer.class),
    /** The value of a secret or private key. */
    VALUE(17, byte[].class),
    /** The RSA modulus. */
    MODULUS(288, byte[].class),
    /** The length of the RSA modulus in bits. */
    MODULUS_BITS(289, Integer.class),
    /** The public RSA exponent. */
    PUBLIC_EXPONENT(290, byte[].class),
    /** The private RSA exponent. */
    PRIVATE_EXPONENT(291, byte[].class),
    /** The first prime of an RSA key. */
    PRIME_P(292, byte[].class),
    /** The second prime of an RSA key. */
    PRIME_Q(293, byte[].class),
    /** The CRT exponent of an RSA key's first prime: {@code d mod (p - 1)}. */
    PRIME_EXPONENT_P(294, byte[].class),
    /** The CRT exponent of an RSA key's second prime: {@code d mod (q - 1)}. */
    PRIME_EXPONENT_Q(295, byte[].class),
    /** The inverse of the second prime modulo the first one. */
    CRT_COEFFICIENT(296, byte[].class),
    /** The curve, as a DER-encoded OID or an {@link ECParameterSpec}. */
    EC_PARAMS(384, byte[].class, ECParameterSpec.class),
    /** The public point, as encoded bytes or an {@link ECPoint}. */
    EC_POINT(385, byte[].class, ECPoint.class);

    private final int number;
    private final Class<?>[] types;

    KeyAttribute(int number, Class<?>... types) {
        this.number = number;
        this.types = types;
    }

    /** Returns the number that identifies this attribute in requests, usually its PKCS#11 type. */
    public int getNumber() {
        return number;
    }

    /** Returns whether the value has a type that this attribute accepts. */
    boolean accepts(Object value) {
        for (Class<?> type : types) {
            if (type.isInstance(value)) {
                return true;
            }
        }
        return false;
    }

    /** Returns the names of the accepted types, for error messages. */
    String describe() {
        StringBuilder text = new StringBuilder();
        for (Class<?> type : types) {
            text.append(text.length() == 0 ? "" : " or ").append(type.getSimpleName());
        }
        return text.toString();
    }
}
