package com.cavium.asn1;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.text.SimpleDateFormat;
import java.util.Date;
import java.util.Locale;
import java.util.TimeZone;

/** Encodes ASN.1 values in DER. */
public final class Encoder {
    private Encoder() {}

    private static byte[] encode(int tag, byte[]... parts) {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            content.write(part, 0, part.length);
        }
        ByteArrayOutputStream encoded = new ByteArrayOutputStream();
        encoded.write(tag);
        int length = content.size();
        if (length < 128) {
            encoded.write(length);
        } else {
            byte[] number = BigInteger.valueOf(length).toByteArray();
            int start = number[0] == 0 ? 1 : 0;
            encoded.write(0x80 | number.length - start);
            encoded.write(number, start, number.length - start);
        }
        encoded.write(content.toByteArray(), 0, length);
        return encoded.toByteArray();
    }

    /** Encodes a SEQUENCE of already encoded values. */
    public static byte[] encodeSequence(byte[]... values) {
        return encode(0x30, values);
    }

    /** Encodes a SET of already encoded values, in the order given. */
    public static byte[] encodeSet(byte[]... values) {
        return encode(0x31, values);
    }

    /** Wraps already encoded values in a constructed, context-specific tag. */
    public static byte[] encodeConstructed(byte tag, byte[]... values) {
        return encode(0xa0 | tag, values);
    }

    /** Encodes an OBJECT IDENTIFIER from its content octets. */
    public static byte[] encodeOid(byte[] identifier) {
        return encode(0x06, identifier);
    }

    /** Encodes an INTEGER. */
    public static byte[] encodePositiveBigInteger(BigInteger number) {
        return encode(0x02, number.toByteArray());
    }

    /** Encodes a NULL. */
    public static byte[] encodeNull() {
        return encode(0x05);
    }

    /** Encodes a PrintableString. The characters aren't validated. */
    public static byte[] encodePrintableString(String text) {
        return encode(0x13, text.getBytes(StandardCharsets.US_ASCII));
    }

    /** Encodes a UTCTime, to the second. */
    public static byte[] encodeUTCTime(Date time) {
        SimpleDateFormat format = new SimpleDateFormat("yyMMddHHmmss'Z'", Locale.ROOT);
        format.setTimeZone(TimeZone.getTimeZone("UTC"));
        return encode(0x17, format.format(time).getBytes(StandardCharsets.US_ASCII));
    }

    /** Encodes a BIT STRING with no unused bits. */
    public static byte[] encodeBitstring(byte[] bytes) {
        return encode(0x03, new byte[1], bytes);
    }
}
