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

    /** Constructs an empty map. */
    public KeyAttributesMap() {}

    /** Constructs an empty map. The profile is ignored: attributes are validated when used. */
    public KeyAttributesMap(KeyAttributePermissiveProfile purpose) {}

    /**
     * Sets an attribute and returns its previous value, or null.
     *
     * @throws AddAttributeException if the value has the wrong type for the attribute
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
     * Copies all attributes from the given map into this one.
     *
     * @throws AddAttributeException never, because the attributes have already been validated
     */
    public void putAll(KeyAttributesMap others) throws AddAttributeException {
        values.putAll(others.values);
    }

    /** Returns the value of an attribute, or null. */
    public Object get(KeyAttribute attribute) {
        return values.get(attribute);
    }

    /** Removes an attribute and returns its previous value, or null. */
    public Object remove(KeyAttribute attribute) {
        return values.remove(attribute);
    }

    /** Returns an unmodifiable view of the attributes. */
    public Map<KeyAttribute, Object> asMap() {
        return Collections.unmodifiableMap(values);
    }
}
