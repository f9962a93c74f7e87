package com.amazonaws.cloudhsm.jce.provider;

import java.util.List;
import java.util.Map;

/** Writes the JSON of a CloudHSM configuration file. */
final class Json {
    private Json() {}

    /** Serializes a map, list, string, number or boolean. Null map values are omitted. */
    static String of(Object value) {
        StringBuilder json = new StringBuilder();
        write(json, value);
        return json.toString();
    }

    private static void write(StringBuilder json, Object value) {
        if (value instanceof Map) {
            json.append('{');
            String separator = "";
            for (Map.Entry<?, ?> entry : ((Map<?, ?>) value).entrySet()) {
                if (entry.getValue() != null) {
                    json.append(separator);
                    write(json, entry.getKey());
                    json.append(':');
                    write(json, entry.getValue());
                    separator = ",";
                }
            }
            json.append('}');
        } else if (value instanceof List) {
            json.append('[');
            String separator = "";
            for (Object item : (List<?>) value) {
                json.append(separator);
                write(json, item);
                separator = ",";
            }
            json.append(']');
        } else if (value instanceof String) {
            json.append('"');
            for (char letter : ((String) value).toCharArray()) {
                if (letter < ' ' || letter == '"' || letter == '\\') {
                    json.append(String.format("\\u%04x", (int) letter));
                } else {
                    json.append(letter);
                }
            }
            json.append('"');
        } else {
            json.append(value);
        }
    }
}
