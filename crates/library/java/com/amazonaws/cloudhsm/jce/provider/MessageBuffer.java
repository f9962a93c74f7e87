package com.amazonaws.cloudhsm.jce.provider;

import java.io.ByteArrayOutputStream;

/**
 * Collects the parts of a message that the HSM takes in one request. An oversized message is
 * truncated to save memory, but remains long enough to be rejected.
 */
final class MessageBuffer extends ByteArrayOutputStream {
    /** A message length in bytes that exceeds the HSM's limit for any HMAC or signature. */
    static final int TOO_LONG = 1 << 16;

    private final int limit;

    /** Constructs a buffer that keeps at most {@code limit} bytes. */
    MessageBuffer(int limit) {
        this.limit = limit;
    }

    int remainingCapacity() {
        return limit - count;
    }

    @Override
    public void write(byte[] data, int start, int length) {
        super.write(data, start, Math.min(length, remainingCapacity()));
    }
}
