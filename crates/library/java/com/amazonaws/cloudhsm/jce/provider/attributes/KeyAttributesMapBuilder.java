package com.amazonaws.cloudhsm.jce.provider.attributes;

import com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException;

/** Builds a {@link KeyAttributesMap}. */
public class KeyAttributesMapBuilder {
    private final KeyAttributesMap attributes = new KeyAttributesMap();

    /**
     * Sets an attribute.
     *
     * @throws AddAttributeException if the value has the wrong type for the attribute
     */
    public KeyAttributesMapBuilder put(KeyAttribute attribute, Object value)
            throws AddAttributeException {
        attributes.put(attribute, value);
        return this;
    }

    /** Returns a new map with the attributes set so far. */
    public KeyAttributesMap build() {
        KeyAttributesMap built = new KeyAttributesMap();
        try {
            built.putAll(attributes);
        } catch (AddAttributeException impossible) {
            throw new IllegalStateException(impossible);
        }
        return built;
    }
}
