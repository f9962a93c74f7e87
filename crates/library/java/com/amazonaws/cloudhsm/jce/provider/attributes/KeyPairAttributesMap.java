package com.amazonaws.cloudhsm.jce.provider.attributes;

import com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException;
import java.security.spec.AlgorithmParameterSpec;

/** The attributes of both keys of a new key pair. */
public class KeyPairAttributesMap implements AlgorithmParameterSpec {
    private final KeyAttributesMap publicKey;
    private final KeyAttributesMap privateKey;

    /** Constructs an empty map. */
    public KeyPairAttributesMap() {
        this(null, null);
    }

    /** Constructs a map from the attributes of each key, either of which may be null. */
    public KeyPairAttributesMap(KeyAttributesMap publicKey, KeyAttributesMap privateKey) {
        this.publicKey = publicKey == null ? new KeyAttributesMap() : publicKey;
        this.privateKey = privateKey == null ? new KeyAttributesMap() : privateKey;
    }

    /** Returns the attributes of the public key. */
    public KeyAttributesMap getPublic() {
        return publicKey;
    }

    /** Returns an attribute of the public key, or null. */
    public Object getPublic(KeyAttribute attribute) {
        return publicKey.get(attribute);
    }

    /**
     * Sets an attribute of the public key and returns its previous value, or null.
     *
     * @throws AddAttributeException if the value has the wrong type for the attribute
     */
    public Object putPublic(KeyAttribute attribute, Object value) throws AddAttributeException {
        return publicKey.put(attribute, value);
    }

    /** Returns the attributes of the private key. */
    public KeyAttributesMap getPrivate() {
        return privateKey;
    }

    /** Returns an attribute of the private key, or null. */
    public Object getPrivate(KeyAttribute attribute) {
        return privateKey.get(attribute);
    }

    /**
     * Sets an attribute of the private key and returns its previous value, or null.
     *
     * @throws AddAttributeException if the value has the wrong type for the attribute
     */
    public Object putPrivate(KeyAttribute attribute, Object value) throws AddAttributeException {
        return privateKey.put(attribute, value);
    }

    /**
     * Copies all attributes from the given map into this one.
     *
     * @throws AddAttributeException never, because the attributes have already been validated
     */
    public void putAll(KeyPairAttributesMap others) throws AddAttributeException {
        publicKey.putAll(others.publicKey);
        privateKey.putAll(others.privateKey);
    }
}
