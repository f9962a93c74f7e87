package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.MldsaAlgorithm;
import com.amazonaws.cloudhsm.jce.jni.Request;
import com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException;
import com.amazonaws.cloudhsm.jce.jni.exception.AttributeException;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyType;
import com.amazonaws.cloudhsm.jce.provider.attributes.ObjectClassType;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;
import java.util.Map;

/** Encodes attributes for a request, each as its type number followed by its value. */
final class Attributes {
    private Attributes() {}

    /** Appends the number of attributes and then each attribute to a request. */
    static Request add(Request request, KeyAttributesMap attributes) {
        Map<KeyAttribute, Object> values = attributes.asMap();
        request.add(values.size());
        for (Map.Entry<KeyAttribute, Object> entry : values.entrySet()) {
            request.add(entry.getKey().getNumber()).add(bytes(entry.getValue(), attributes));
        }
        return request;
    }

    /**
     * Sets an attribute and returns the map. A value of the wrong type causes an unchecked
     * {@link AttributeException}.
     */
    static KeyAttributesMap with(KeyAttributesMap map, KeyAttribute attribute, Object value) {
        try {
            map.put(attribute, value);
        } catch (AddAttributeException error) {
            throw new AttributeException(error.getMessage());
        }
        return map;
    }

    private static byte[] bytes(Object value, KeyAttributesMap attributes) {
        if (value instanceof byte[]) {
            return (byte[]) value;
        }
        if (value instanceof Boolean) {
            return new byte[] {(byte) ((Boolean) value ? 1 : 0)};
        }
        if (value instanceof Integer) {
            return ByteBuffer.allocate(4).putInt((Integer) value).array();
        }
        if (value instanceof String) {
            return ((String) value).getBytes(StandardCharsets.UTF_8);
        }
        if (value instanceof KeyType) {
            return new byte[] {(byte) ((KeyType) value).getNumber()};
        }
        if (value instanceof ObjectClassType) {
            return new byte[] {(byte) ((ObjectClassType) value).getNumber()};
        }
        if (value instanceof MldsaAlgorithm) {
            return new byte[] {(byte) ((MldsaAlgorithm) value).ordinal()};
        }
        if (value instanceof ECParameterSpec) {
            return Curve.of((ECParameterSpec) value).der;
        }
        Object curve = attributes.get(KeyAttribute.EC_PARAMS);
        if (curve == null) {
            throw new AttributeException("EC_POINT requires EC_PARAMS");
        }
        Curve known = curve instanceof byte[] ? Curve.of((byte[]) curve)
                                              : Curve.of((ECParameterSpec) curve);
        if (known == null) {
            throw new AttributeException("EC_PARAMS must be a DER-encoded curve OID");
        }
        return known.encode((ECPoint) value);
    }
}
