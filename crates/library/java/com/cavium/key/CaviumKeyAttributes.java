package com.cavium.key;

import com.amazonaws.cloudhsm.jce.jni.Answer;
import com.amazonaws.cloudhsm.jce.provider.Description;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import java.math.BigInteger;

/** The attributes of a key. */
public class CaviumKeyAttributes {
    /** The type of RSA keys. */
    public static final int KEY_TYPE_RSA = 0;

    /** The type of EC keys. */
    public static final int KEY_TYPE_EC = 3;

    /** The type of generic secret keys, such as HMAC keys. */
    public static final int KEY_TYPE_GENERIC_SECRET = 16;

    /** The type of Triple DES keys. */
    public static final int KEY_TYPE_DES3 = 21;

    /** The type of AES keys. */
    public static final int KEY_TYPE_AES = 31;

    /** The class of public keys. */
    public static final int CLASS_PUBLIC_KEY = 2;

    /** The class of private keys. */
    public static final int CLASS_PRIVATE_KEY = 3;

    /** The class of secret keys. */
    public static final int CLASS_SECRET_KEY = 4;

    final Description description;

    /** Decodes the result of {@code Util.getKeyAttributes}. */
    public CaviumKeyAttributes(byte[] attributes) {
        this(new Answer(attributes));
    }

    /** Reads the attributes of the next key from a response. */
    public CaviumKeyAttributes(Answer answer) {
        description = new Description(answer);
    }

    /** Returns the key type, such as {@link #KEY_TYPE_AES}. */
    public int getKeyType() {
        return description.type;
    }

    /** Returns the key class, such as {@link #CLASS_SECRET_KEY}. */
    public int getKeyClass() {
        return description.keyClass;
    }

    /** Returns whether the key may be exported from the HSM. */
    public boolean isExtractable() {
        return description.has(KeyAttribute.EXTRACTABLE);
    }

    /** Returns the modulus of an RSA key. */
    public BigInteger getModulus() {
        return description.modulusNumber();
    }

    /** Returns the public exponent of an RSA key. */
    public BigInteger getPublicExponent() {
        return description.exponentNumber();
    }
}
