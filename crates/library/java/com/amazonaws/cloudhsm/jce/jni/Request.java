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

    /** A request to the cluster with this number. */
    public Request(Operation operation, int cluster) {
        this(operation, cluster, 0);
    }

    /** A request about a key. It fails if the cluster was recreated after this generation. */
    public Request(Operation operation, int cluster, int generation) {
        this.operation = operation;
        this.cluster = cluster;
        bytes.put((byte) operation.ordinal()).putInt(cluster).putInt(generation);
    }

    /** What the cluster's client does in its own way, or null. */
    public Dialect dialect() {
        return operation == Operation.OPEN ? null : Dialect.of(cluster);
    }

    /** Adds a small number or a truth value. */
    public Request add(byte number) {
        reserve(1).put(number);
        return this;
    }

    /** Adds a truth value. */
    public Request add(boolean value) {
        return add((byte) (value ? 1 : 0));
    }

    /** Adds a number. */
    public Request add(int number) {
        reserve(4).putInt(number);
        return this;
    }

    /** Adds the handle of a key. */
    public Request add(long handle) {
        reserve(8).putLong(handle);
        return this;
    }

    /** Adds bytes, and their number before them. */
    public Request add(byte[] data) {
        return add(data, 0, data.length);
    }

    /** Adds a part of an array, and its length before it. */
    public Request add(byte[] data, int start, int length) {
        reserve(4 + length).putInt(length).put(data, start, length);
        return this;
    }

    /** Adds a text. */
    public Request add(String text) {
        return add(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Makes room for more bytes, and leaves no copy of those that are there. */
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
     * Sends the request.
     *
     * @throws Refusal if the cluster refuses it for a reason that depends on the request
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
            throw caused(new AuthenticationException(refusal.getMessage()), refusal);
        }
    }

    /** The exception for a refusal. Those that don't depend on the request are unchecked. */
    private Refusal refusal(Refusal.Kind kind, Answer answer) {
        Dialect dialect = dialect();
        String reason = answer.readText();
        Refusal refusal = dialect == null
                ? new Refusal(kind, reason)
                : dialect.refusal(kind, answer.readInt(), answer.readText());
        switch (kind) {
            case UNAUTHENTICATED:
                throw caused(new AuthenticationException(reason), refusal);
            case INTERNAL:
                throw caused(new InternalException(reason), refusal);
            case LOST:
                throw caused(new ProviderException(reason), refusal);
            case INCOMPLETE:
                throw caused(new AttributeException(reason), refusal);
            case USAGE:
                if (dialect == null) {
                    throw caused(new KeyUsageException(FORBIDDEN_USE), refusal);
                }
                return refusal;
            default:
                return refusal;
        }
    }

    private static RuntimeException caused(RuntimeException exception, Refusal refusal) {
        exception.initCause(refusal);
        return exception;
    }
}
