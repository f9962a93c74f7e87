package com.amazonaws.cloudhsm.jce.jni;

import com.amazonaws.cloudhsm.jce.jni.exception.AttributeException;
import com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationException;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.jni.exception.KeyUsageException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** A request to a cluster. All integers are big-endian. */
public final class Request {
    private static final int UNAUTHENTICATED = 1;
    private static final String FORBIDDEN_USE = "An attempt has been made to use a key for a "
            + "cryptographic purpose that the key's attributes are not set to allow it to do.";

    private final Operation operation;
    private final int cluster;
    private ByteBuffer bytes = ByteBuffer.allocate(256);

    /** Constructs a request to the cluster with the given ID. */
    public Request(Operation operation, int cluster) {
        this(operation, cluster, 0);
    }

    /**
     * Constructs a request that uses a key. {@code generation} comes from the key's description,
     * and makes the request fail if the key's cluster has since been recreated and reopened.
     */
    public Request(Operation operation, int cluster, int generation) {
        this.operation = operation;
        this.cluster = cluster;
        bytes.put((byte) operation.ordinal()).putInt(cluster).putInt(generation);
    }

    /**
     * Returns the Client SDK 3 behavior for this request's cluster, or null for a Client SDK 5
     * cluster or an {@code OPEN} request.
     */
    public Dialect dialect() {
        return operation == Operation.OPEN ? null : Dialect.of(cluster);
    }

    /** Appends a byte. */
    public Request add(byte number) {
        reserve(1).put(number);
        return this;
    }

    /** Appends a one-byte boolean. */
    public Request add(boolean value) {
        return add((byte) (value ? 1 : 0));
    }

    /** Appends a 32-bit integer. */
    public Request add(int number) {
        reserve(4).putInt(number);
        return this;
    }

    /** Appends a 64-bit key handle. */
    public Request add(long handle) {
        reserve(8).putLong(handle);
        return this;
    }

    /** Appends a length-prefixed byte array. */
    public Request add(byte[] data) {
        return add(data, 0, data.length);
    }

    /** Appends a range of a byte array, prefixed with its length. */
    public Request add(byte[] data, int start, int length) {
        reserve(4 + length).putInt(length).put(data, start, length);
        return this;
    }

    /** Appends a length-prefixed UTF-8 string. */
    public Request add(String text) {
        return add(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Grows the buffer if necessary, and zeroes the old one because it may hold secrets. */
    private ByteBuffer reserve(int more) {
        if (bytes.remaining() < more) {
            byte[] old = bytes.array();
            int length = bytes.position();
            bytes = ByteBuffer.allocate(Math.addExact(2 * length, more));
            bytes.put(old, 0, length);
            Arrays.fill(old, (byte) 0);
        }
        return bytes;
    }

    /**
     * Sends the request and returns the response. This zeroes the buffer, so a request can be sent
     * only once. With Client SDK 3, if no user is logged in, this logs in implicitly and retries
     * once.
     *
     * @throws Refusal if the request fails, except for errors that map to an unchecked exception
     */
    public Answer send() throws Refusal {
        byte[] request = Arrays.copyOf(bytes.array(), bytes.position());
        Arrays.fill(bytes.array(), (byte) 0);
        try {
            Answer answer = new Answer(Core.call(request));
            byte kind = answer.readByte();
            if (kind == UNAUTHENTICATED && operation != Operation.LOG_IN && dialect() != null) {
                logIn(dialect());
                answer = new Answer(Core.call(request));
                kind = answer.readByte();
            }
            if (kind == 0) {
                return answer;
            }
            throw refusal(Refusal.Kind.values()[kind - 1], answer);
        } finally {
            Arrays.fill(request, (byte) 0);
        }
    }

    private static void logIn(Dialect dialect) {
        try {
            dialect.logIn();
        } catch (Refusal refusal) {
            throw withCause(new AuthenticationException(refusal.getMessage()), refusal);
        }
    }

    /**
     * Converts an error response to an exception. Kinds of error that map to an unchecked exception
     * are thrown here. The others are returned as a {@code Refusal} for the caller to throw.
     */
    private Refusal refusal(Refusal.Kind kind, Answer answer) {
        Dialect dialect = dialect();
        String reason = answer.readText();
        Refusal refusal = dialect == null
                ? new Refusal(kind, reason)
                : dialect.refusal(kind, answer.readInt(), answer.readText());
        switch (kind) {
            case UNAUTHENTICATED:
                throw withCause(new AuthenticationException(reason), refusal);
            case INTERNAL:
                throw withCause(new InternalException(reason), refusal);
            case LOST:
                throw withCause(new ProviderException(reason), refusal);
            case INCOMPLETE:
                throw withCause(new AttributeException(reason), refusal);
            case USAGE:
                if (dialect == null) {
                    throw withCause(new KeyUsageException(FORBIDDEN_USE), refusal);
                }
                return refusal;
            default:
                return refusal;
        }
    }

    private static RuntimeException withCause(RuntimeException exception, Refusal refusal) {
        exception.initCause(refusal);
        return exception;
    }
}
