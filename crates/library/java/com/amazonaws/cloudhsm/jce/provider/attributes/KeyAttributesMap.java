package com.amazonaws.cloudhsm.jce.provider.attributes;

import com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.KeySpec;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;

/** The attributes of a new key, or the criteria of a search. */
public class KeyAttributesMap implements KeySpec, AlgorithmParameterSpec {
    private final Map<KeyAttribute, Object> values = new EnumMap<>(KeyAttribute.class);

    /** No attributes yet. */
    public KeyAttributesMap() {}

    /** No attributes yet. The purpose changes nothing: the HSM checks them when it gets them. */
    public KeyAttributesMap(KeyAttributePermissiveProfile purpose) {}

    /**
     * Sets an attribute, and returns its old value or null.
     *
     * @throws AddAttributeException if it can't have a value of this type
     */
    public Object put(KeyAttribute attribute, Object value) throws AddAttributeException {
        if (attribute == null) {
            throw new AddAttributeException("The attribute is null");
        }
        if (!attribute.accepts(value)) {
            String type = value == null ? "null" : value.getClass().getSimpleName();
            throw new AddAttributeException(
                    attribute + " takes a " + attribute.describe() + ", not " + type);
        }
        return values.put(attribute, value);
    }

    /**
     * Sets all attributes of another map.
     *
     * @throws AddAttributeException never, because the other map has checked them
     */
    public void putAll(KeyAttributesMap others) throws AddAttributeException {
        values.putAll(others.values);
    }

    /** The value of an attribute, or null. */
    public Object get(KeyAttribute attribute) {
        return values.get(attribute);
    }

    /** Removes an attribute, and returns its value or null. */
    public Object remove(KeyAttribute attribute) {
        return values.remove(attribute);
    }

    /** All attributes that are set. */
    public Map<KeyAttribute, Object> asMap() {
        return Collections.unmodifiableMap(values);
    }
}
