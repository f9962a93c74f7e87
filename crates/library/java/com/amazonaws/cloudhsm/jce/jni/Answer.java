package com.amazonaws.cloudhsm.jce.jni;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** The response to a {@link Request}. */
public final class Answer {
    private final ByteBuffer bytes;

    /** Constructs a reader for a response, or for the bytes returned by {@link #rest}. */
    public Answer(byte[] bytes) {
        this.bytes = ByteBuffer.wrap(bytes);
    }

    /** Returns a copy of the unread bytes without consuming them. */
    public byte[] rest() {
        byte[] rest = new byte[bytes.remaining()];
        bytes.duplicate().get(rest);
        return rest;
    }

    /** Reads a byte. */
    public byte readByte() {
        return bytes.get();
    }

    /** Reads a one-byte boolean. */
    public boolean readBoolean() {
        return bytes.get() != 0;
    }

    /** Reads a 32-bit integer. */
    public int readInt() {
        return bytes.getInt();
    }

    /** Reads a 64-bit integer, such as a key handle. */
    public long readLong() {
        return bytes.getLong();
    }

    /** Reads a length-prefixed byte array. */
    public byte[] readBytes() {
        byte[] data = new byte[bytes.getInt()];
        bytes.get(data);
        return data;
    }

    /** Reads a length-prefixed UTF-8 string. */
    public String readText() {
        return new String(readBytes(), StandardCharsets.UTF_8);
    }
}
