package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.jni.Request;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.util.Arrays;
import javax.crypto.AEADBadTagException;
import javax.crypto.BadPaddingException;
import javax.crypto.IllegalBlockSizeException;

/**
 * A single-part or multi-part encryption or decryption.
 *
 * <p>The HSM keeps no state between requests, so this class tracks the IV or counter and sends it
 * with each one. If a request fails, the application can repeat the {@code update} or
 * {@code doFinal} call.
 */
final class CipherOperation {
    private static final byte[] EMPTY = CipherParameters.EMPTY;

    /** The maximum plaintext length in bytes for AES-GCM, which is sent in a single request. */
    private static final int MAX_SINGLE_PART = 16_000;

    /** The maximum number of data bytes per request in a multi-part mode. */
    private static final int MAX_PART = 1 << 24;

    private final CipherKind kind;
    private final CipherParameters parameters;
    private final HsmKey key;
    private final boolean isEncrypting;

    /** The IV, or the counter block in CTR mode, to send with the next request. */
    private byte[] next;

    /** In CTR mode, the number of keystream bytes already used from the current block. */
    private int used;

    private byte[] buffered;
    private ByteArrayOutputStream additional;

    /** Whether the final request failed. The program can retry the call or start a new message. */
    private boolean isRetryable;

    CipherOperation(
            CipherKind kind, CipherParameters parameters, HsmKey key, boolean isEncrypting) {
        this.kind = kind;
        this.parameters = parameters;
        this.key = key;
        this.isEncrypting = isEncrypting;
        reset();
    }

    /** Resets the operation to its state after {@code init}. */
    private void reset() {
        next = parameters.iv;
        used = 0;
        buffered = EMPTY;
        additional = new ByteArrayOutputStream();
        isRetryable = false;
    }

    private static byte[] concat(byte[] first, byte[] data, int start, int length) {
        byte[] all = Arrays.copyOf(first, Math.addExact(first.length, length));
        if (length > 0) {
            System.arraycopy(data, start, all, first.length, length);
        }
        return all;
    }

    /** Returns an upper bound on the output of {@code doFinal} for {@code more} input bytes. */
    int outputSize(int more) {
        if (kind.algorithm.equals("RSA")) {
            return key.description().modulus.length;
        }
        long length = (long) buffered.length + more;
        if (kind.mode == CipherMode.GCM) {
            length += isEncrypting ? parameters.tagLength : -parameters.tagLength;
        } else if (kind.isPadded && isEncrypting) {
            length += kind.block - length % kind.block;
        }
        return (int) Math.min(Math.max(0, length), Integer.MAX_VALUE);
    }

    void updateAad(byte[] data, int start, int length) {
        if (kind.mode != CipherMode.GCM) {
            throw new IllegalStateException("only AES-GCM supports additional data");
        }
        if (isRetryable) {
            reset();
        }
        if (buffered.length > 0) {
            throw new IllegalStateException("call updateAAD before the first update");
        }
        additional.write(data, start, length);
    }

    /** Returns the output length of {@code update} for {@code more} input bytes. */
    int updateSize(int more) {
        long length = (long) buffered.length + more;
        if (!kind.mode.isMultiPart()) {
            return 0;
        }
        if (kind.hasBlocks()) {
            // When decrypting, hold back the last block, because it may contain the padding.
            length = Math.max(0, length - (kind.isPadded && !isEncrypting ? 1 : 0));
            length -= length % kind.block;
        }
        return (int) Math.min(length, Integer.MAX_VALUE);
    }

    /** Processes a part of the data. */
    byte[] update(byte[] data, int start, int length) {
        if (isRetryable) {
            reset();
        }
        // Fail early: CipherOutputStream.close swallows doFinal's checked exceptions.
        if (!kind.mode.isMultiPart() && length > maxLength() - buffered.length) {
            throw Log.rejected(key.cluster, new IllegalStateException(tooLong()));
        }
        byte[] all = concat(buffered, data, start, length);
        int ready = updateSize(length);
        byte[] done = EMPTY;
        try {
            if (ready > 0) {
                done = send(all, ready);
            }
        } catch (Refusal refusal) {
            throw new IllegalStateException(refusal.getMessage(), refusal);
        }
        buffered = Arrays.copyOfRange(all, ready, all.length);
        return done;
    }

    /** Processes the remaining data and resets the operation for a new message. */
    byte[] finish(byte[] data, int start, int length)
            throws IllegalBlockSizeException, BadPaddingException {
        byte[] all = concat(buffered, data, start, length);
        isRetryable = true;
        try {
            byte[] result = finish(all);
            reset();
            return result;
        } catch (IllegalBlockSizeException | BadPaddingException rejected) {
            isRetryable = false;
            if (!kind.mode.isMultiPart()) {
                reset();
            }
            throw rejected;
        }
    }

    /** Returns an action that restores the current state, in case a result doesn't fit. */
    Runnable snapshot() {
        byte[] oldNext = next;
        byte[] oldBuffered = buffered;
        ByteArrayOutputStream oldAdditional = additional;
        int oldUsed = used;
        return () -> {
            next = oldNext;
            buffered = oldBuffered;
            additional = oldAdditional;
            used = oldUsed;
        };
    }

    private byte[] finish(byte[] all) throws IllegalBlockSizeException, BadPaddingException {
        byte[] rest = all;
        if (kind.isPadded && isEncrypting) {
            int padding = kind.block - all.length % kind.block;
            rest = Arrays.copyOf(all, all.length + padding);
            Arrays.fill(rest, all.length, rest.length, (byte) padding);
        } else if (kind.hasBlocks() && all.length % kind.block != 0) {
            throw new IllegalBlockSizeException(
                    "the data length must be a multiple of " + kind.block + " bytes");
        }
        if (!kind.mode.isMultiPart() && rest.length > maxLength()) {
            throw Log.rejected(key.cluster, new IllegalBlockSizeException(tooLong()));
        }
        if (rest.length == 0 && kind.mode.isMultiPart()) {
            return EMPTY;
        }
        try {
            byte[] result = send(rest, rest.length);
            return kind.isPadded && !isEncrypting ? withoutPadding(result) : result;
        } catch (Refusal refusal) {
            if (refusal.getKind() != Refusal.Kind.DATA) {
                // Unchecked, because CipherOutputStream.close swallows checked exceptions.
                throw new InternalException(refusal.getMessage(), refusal);
            }
            if (isEncrypting) {
                throw new IllegalBlockSizeException(refusal.getMessage());
            }
            throw kind.mode == CipherMode.GCM ? new AEADBadTagException(refusal.getMessage())
                                              : new BadPaddingException(refusal.getMessage());
        }
    }

    /** Returns the maximum input length in bytes for a single-part mode. */
    private int maxLength() {
        if (kind.mode == CipherMode.GCM) {
            return MAX_SINGLE_PART + (isEncrypting ? 0 : parameters.tagLength);
        }
        int length = key.description().modulus.length;
        if (!isEncrypting || kind.mode == CipherMode.RSA_BLOCK) {
            return length;
        }
        return length - (kind.mode == CipherMode.RSA_PKCS1 ? 11 : 2 + 2 * parameters.hash.length());
    }

    private String tooLong() {
        return kind.mode == CipherMode.GCM
                ? "AES-GCM accepts at most " + MAX_SINGLE_PART + " bytes: use AES/CTR or AES/CBC"
                : "with this key and padding, RSA accepts at most " + maxLength() + " bytes";
    }

    private byte[] withoutPadding(byte[] data) throws BadPaddingException {
        int padding = data[data.length - 1];
        boolean isValid = padding > 0 && padding <= kind.block;
        for (int at = data.length - padding; isValid && at < data.length; at++) {
            isValid = data[at] == padding;
        }
        if (!isValid) {
            throw new BadPaddingException("invalid padding: check that the key is correct");
        }
        return Arrays.copyOf(data, data.length - padding);
    }

    /** Encrypts or decrypts the first {@code length} bytes, in several requests if necessary. */
    private byte[] send(byte[] data, int length) throws Refusal {
        if (!kind.mode.isMultiPart() || length <= MAX_PART) {
            return sendPart(data, 0, length);
        }
        Runnable undo = snapshot();
        byte[] result = new byte[length];
        try {
            for (int at = 0; at < length; at += MAX_PART) {
                byte[] part = sendPart(data, at, Math.min(MAX_PART, length - at));
                System.arraycopy(part, 0, result, at, part.length);
            }
            return result;
        } catch (Refusal | RuntimeException error) {
            undo.run();
            throw error;
        }
    }

    /**
     * Encrypts or decrypts a range of {@code data} in one request. In CBC and CTR mode, this also
     * updates {@code next} so that the following request continues the message.
     */
    private byte[] sendPart(byte[] data, int start, int length) throws Refusal {
        // CTR starts at a block boundary, so pad the front to skip the keystream already used.
        byte[] sent = concat(new byte[used], data, start, length);
        Request request = key.request(isEncrypting ? Operation.ENCRYPT : Operation.DECRYPT);
        request.add((byte) kind.mode.ordinal());
        request.add(Hash.number(parameters.hash)).add(Hash.number(parameters.mask));
        request.add(parameters.tagLength).add(next);
        request.add(kind.mode == CipherMode.RSA_OAEP ? parameters.label : additional.toByteArray())
                .add(sent);
        byte[] result = request.send().readBytes();
        if (kind.mode == CipherMode.CBC) {
            byte[] encrypted = isEncrypting ? result : sent;
            next = Arrays.copyOfRange(encrypted, encrypted.length - kind.block, encrypted.length);
        } else if (kind.mode == CipherMode.CTR) {
            result = Arrays.copyOfRange(result, used, result.length);
            next = addBlocks(next, sent.length / kind.block);
            used = sent.length % kind.block;
        } else if (kind.mode == CipherMode.GCM && isEncrypting) {
            // The HSM prepends the IV that it generated.
            parameters.iv = Arrays.copyOf(result, 12);
            result = Arrays.copyOfRange(result, 12, result.length);
        }
        return result;
    }

    /** Returns the counter block advanced by the given number of blocks. */
    private static byte[] addBlocks(byte[] counter, int blocks) {
        BigInteger number = new BigInteger(1, counter).add(BigInteger.valueOf(blocks));
        byte[] bytes = number.toByteArray();
        byte[] advanced = new byte[counter.length];
        int length = Math.min(bytes.length, advanced.length);
        System.arraycopy(bytes, bytes.length - length, advanced, advanced.length - length, length);
        return advanced;
    }
}
