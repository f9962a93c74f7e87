package com.amazonaws.cloudhsm.jce.jni;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** The response to a {@link Request}. */
public final class Answer {
    private final ByteBuffer bytes;

    /** An answer, or the rest of one. */
    public Answer(byte[] bytes) {
        this.bytes = ByteBuffer.wrap(bytes);
    }

    /** The bytes that nobody has read yet. */
    public byte[] rest() {
        byte[] rest = new byte[bytes.remaining()];
        bytes.duplicate().get(rest);
        return rest;
    }

    /** Reads a small number. */
    public byte readByte() {
        return bytes.get();
    }

    /** Reads a truth value. */
    public boolean readBoolean() {
        return bytes.get() != 0;
    }

    /** Reads a number. */
    public int readInt() {
        return bytes.getInt();
    }

    /** Reads the handle of a key. */
    public long readLong() {
        return bytes.getLong();
    }

    /** Reads bytes. */
    public byte[] readBytes() {
        byte[] data = new byte[bytes.getInt()];
        bytes.get(data);
        return data;
    }

    /** Reads a text. */
    public String readText() {
        return new String(readBytes(), StandardCharsets.UTF_8);
    }
}
