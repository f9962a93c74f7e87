package com.amazonaws.cloudhsm;

import com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.util.EnumMap;
import java.util.Map;

/** The attributes of a key. */
public class CloudHsmKeyAttributesMap extends EnumMap<CloudHsmKeyAttributes, Object> {
    private static final long serialVersionUID = 1;

    /** Constructs an empty map. */
    public CloudHsmKeyAttributesMap() {
        super(CloudHsmKeyAttributes.class);
    }

    /** Constructs a copy of the given map. */
    public CloudHsmKeyAttributesMap(CloudHsmKeyAttributesMap others) {
        super(others);
    }

    /**
     * Converts these attributes to a Client SDK 5 map.
     *
     * @throws IllegalArgumentException if a value has the wrong type for its attribute
     */
    public KeyAttributesMap toRequest() {
        KeyAttributesMap request = new KeyAttributesMap();
        for (Map.Entry<CloudHsmKeyAttributes, Object> entry : entrySet()) {
            try {
                request.put(entry.getKey().getAttribute(), entry.getValue());
            } catch (AddAttributeException error) {
                throw new IllegalArgumentException(error.getMessage(), error);
            }
        }
        return request;
    }

    /** Builds a {@link CloudHsmKeyAttributesMap}. */
    public static class Builder {
        private final CloudHsmKeyAttributesMap attributes = new CloudHsmKeyAttributesMap();

        /** Sets an attribute. */
        public Builder put(CloudHsmKeyAttributes attribute, Object value) {
            attributes.put(attribute, value);
            return this;
        }

        /** Returns a new map with the attributes set so far. */
        public CloudHsmKeyAttributesMap build() {
            return new CloudHsmKeyAttributesMap(attributes);
        }
    }
}
