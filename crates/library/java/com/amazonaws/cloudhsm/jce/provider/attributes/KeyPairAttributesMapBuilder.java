package com.amazonaws.cloudhsm.jce.provider.attributes;

import com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException;

/** Builds a {@link KeyPairAttributesMap}. */
public class KeyPairAttributesMapBuilder {
    private KeyPairAttributesMap pair = new KeyPairAttributesMap();

    /** Sets the attributes of the public key. */
    public KeyPairAttributesMapBuilder withPublic(KeyAttributesMap attributes) {
        pair = new KeyPairAttributesMap(attributes, pair.getPrivate());
        return this;
    }

    /** Sets the attributes of the private key. */
    public KeyPairAttributesMapBuilder withPrivate(KeyAttributesMap attributes) {
        pair = new KeyPairAttributesMap(pair.getPublic(), attributes);
        return this;
    }

    /**
     * Sets an attribute of the public key.
     *
     * @throws AddAttributeException if the value has the wrong type for the attribute
     */
    public KeyPairAttributesMapBuilder withPublic(KeyAttribute attribute, Object value)
            throws AddAttributeException {
        pair.putPublic(attribute, value);
        return this;
    }

    /**
     * Sets an attribute of the private key.
     *
     * @throws AddAttributeException if the value has the wrong type for the attribute
     */
    public KeyPairAttributesMapBuilder withPrivate(KeyAttribute attribute, Object value)
            throws AddAttributeException {
        pair.putPrivate(attribute, value);
        return this;
    }

    /** Returns the map. It isn't a copy, so later calls on this builder may change it. */
    public KeyPairAttributesMap build() {
        return pair;
    }
}
