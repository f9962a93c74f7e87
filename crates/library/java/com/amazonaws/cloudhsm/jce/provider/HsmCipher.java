package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Answer;
import com.amazonaws.cloudhsm.jce.jni.Dialect;
import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.jni.Request;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.ObjectClassType;
import com.amazonaws.cloudhsm.jce.provider.spec.UnwrapKeySpec;
import java.nio.ByteBuffer;
import java.security.AlgorithmParameters;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.security.spec.AlgorithmParameterSpec;
import java.util.Arrays;
import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;
import javax.crypto.CipherSpi;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.NoSuchPaddingException;
import javax.crypto.ShortBufferException;

/** Implements every cipher, for both encryption and key wrapping. */
final class HsmCipher extends CipherSpi {
    private static final byte[] EMPTY = CipherParameters.EMPTY;

    private final int cluster;
    private final CipherKind kind;
    private CipherParameters parameters;
    private HsmKey key;
    private boolean isEncrypting;
    private CipherOperation data;

    HsmCipher(int cluster, CipherKind kind) {
        this.cluster = cluster;
        this.kind = kind;
        parameters = new CipherParameters(kind);
    }

    @Override
    protected void engineSetMode(String name) throws NoSuchAlgorithmException {
        throw new NoSuchAlgorithmException("CloudHSM doesn't support the mode " + name);
    }

    @Override
    protected void engineSetPadding(String name) throws NoSuchPaddingException {
        throw new NoSuchPaddingException("CloudHSM doesn't support the padding " + name);
    }

    @Override
    protected int engineGetBlockSize() {
        return kind.algorithm.equals("RSA") ? 0 : kind.block;
    }

    @Override
    protected int engineGetKeySize(Key given) throws InvalidKeyException {
        if (given instanceof HsmKey) {
            return ((HsmKey) given).description().size;
        }
        throw new InvalidKeyException("the key isn't in this HSM");
    }

    @Override
    protected int engineGetOutputSize(int more) {
        return data == null ? 0 : data.outputSize(more);
    }

    @Override
    protected byte[] engineGetIV() {
        return parameters.iv.length == 0 ? null : parameters.iv.clone();
    }

    @Override
    protected AlgorithmParameters engineGetParameters() {
        return parameters.toAlgorithmParameters();
    }

    @Override
    protected void engineInit(int operation, Key given, SecureRandom random)
            throws InvalidKeyException {
        try {
            engineInit(operation, given, (AlgorithmParameterSpec) null, random);
        } catch (InvalidAlgorithmParameterException error) {
            throw new InvalidKeyException(error.getMessage(), error);
        }
    }

    @Override
    protected void engineInit(int operation, Key given, AlgorithmParameters parameters,
            SecureRandom random) throws InvalidKeyException, InvalidAlgorithmParameterException {
        engineInit(operation, given, this.parameters.read(parameters), random);
    }

    @Override
    protected void engineInit(int operation, Key given, AlgorithmParameterSpec spec,
            SecureRandom random) throws InvalidKeyException, InvalidAlgorithmParameterException {
        isEncrypting = operation == Cipher.ENCRYPT_MODE || operation == Cipher.WRAP_MODE;
        boolean isForKeys = operation == Cipher.WRAP_MODE || operation == Cipher.UNWRAP_MODE;
        if ((isForKeys ? kind.wrapping : kind.mode) == null) {
            throw Log.rejected(cluster,
                    new InvalidKeyException(
                            "this cipher is only for " + (isForKeys ? "data" : "wrapping keys")));
        }
        if (operation == Cipher.WRAP_MODE && kind.wrapping == WrapMode.AES_CBC) {
            throw Log.rejected(
                    cluster, new InvalidKeyException("AES/CBC can only unwrap keys: use AESWrap"));
        }
        if (spec instanceof UnwrapKeySpec && operation != Cipher.UNWRAP_MODE) {
            throw Log.rejected(cluster,
                    new InvalidAlgorithmParameterException(
                            spec.getClass().getSimpleName() + " is only for unwrapping keys"));
        }
        KeyAttribute use = isEncrypting ? KeyAttribute.ENCRYPT : KeyAttribute.DECRYPT;
        if (isForKeys) {
            use = isEncrypting ? KeyAttribute.WRAP : KeyAttribute.UNWRAP;
        }
        key = Keys.check(cluster, Keys.forCipher(cluster, given), use, kind.algorithm);
        parameters = new CipherParameters(kind);
        try {
            parameters.set(spec);
            setIv();
        } catch (InvalidAlgorithmParameterException rejected) {
            throw Log.rejected(cluster, rejected);
        }
        data = isForKeys ? null : new CipherOperation(kind, parameters, key, isEncrypting);
    }

    /**
     * Validates the IV passed to {@code init}, or generates one if encryption needs an IV and none
     * was passed.
     */
    private void setIv() throws InvalidAlgorithmParameterException {
        if (kind.mode == CipherMode.GCM && isEncrypting) {
            // The HSM generates the IV.
            parameters.iv = EMPTY;
            return;
        }
        if (kind.takesIv() && isEncrypting && parameters.iv.length == 0) {
            parameters.iv = HsmRandom.generate(cluster, kind.block, false);
        }
        if (kind.mode == CipherMode.GCM && parameters.iv.length == 16
                && Dialect.of(cluster) != null) {
            // Some Client SDK 3 programs append a 4-byte counter to the IV.
            parameters.iv = Arrays.copyOf(parameters.iv, 12);
        }
        boolean needsIv = kind.takesIv() || kind.mode == CipherMode.GCM;
        if (needsIv && parameters.iv.length == 0) {
            throw new InvalidAlgorithmParameterException("decryption requires the IV from getIV()");
        }
        if (kind.takesIv() && parameters.iv.length != kind.block) {
            throw new InvalidAlgorithmParameterException("the IV must be " + kind.block + " bytes");
        }
    }

    @Override
    protected void engineUpdateAAD(byte[] more, int start, int length) {
        data.updateAad(more, start, length);
    }

    @Override
    protected void engineUpdateAAD(ByteBuffer more) {
        byte[] bytes = copy(more);
        data.updateAad(bytes, 0, bytes.length);
        more.position(more.limit());
    }

    @Override
    protected byte[] engineUpdate(byte[] more, int start, int length) {
        byte[] done = data.update(more, start, length);
        return done.length == 0 ? null : done;
    }

    @Override
    protected int engineUpdate(byte[] more, int start, int length, byte[] output, int offset)
            throws ShortBufferException {
        byte[] done = update(more, start, length, output.length - offset);
        System.arraycopy(done, 0, output, offset, done.length);
        return done.length;
    }

    @Override
    protected int engineUpdate(ByteBuffer more, ByteBuffer output) throws ShortBufferException {
        byte[] given = copy(more);
        byte[] done = update(given, 0, given.length, output.remaining());
        more.position(more.limit());
        output.put(done);
        return done.length;
    }

    private byte[] update(byte[] more, int start, int length, int capacity)
            throws ShortBufferException {
        check(data.updateSize(length), capacity);
        return data.update(more, start, length);
    }

    private static void check(int length, int capacity) throws ShortBufferException {
        if (capacity < length) {
            throw new ShortBufferException("the output buffer must hold " + length + " bytes");
        }
    }

    /** Copies a buffer's remaining bytes without consuming them, because the call may fail. */
    private static byte[] copy(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.duplicate().get(bytes);
        return bytes;
    }

    @Override
    protected byte[] engineDoFinal(byte[] more, int start, int length)
            throws IllegalBlockSizeException, BadPaddingException {
        return data.finish(more, start, length);
    }

    @Override
    protected int engineDoFinal(byte[] more, int start, int length, byte[] output, int offset)
            throws ShortBufferException, IllegalBlockSizeException, BadPaddingException {
        byte[] result = finish(more, start, length, output.length - offset);
        System.arraycopy(result, 0, output, offset, result.length);
        return result.length;
    }

    @Override
    protected int engineDoFinal(ByteBuffer more, ByteBuffer output)
            throws ShortBufferException, IllegalBlockSizeException, BadPaddingException {
        byte[] given = copy(more);
        byte[] result = finish(given, 0, given.length, output.remaining());
        more.position(more.limit());
        output.put(result);
        return result.length;
    }

    /**
     * Finishes the operation. If the output exceeds {@code capacity}, the state is preserved so
     * that the program can retry with a larger buffer.
     */
    private byte[] finish(byte[] more, int start, int length, int capacity)
            throws ShortBufferException, IllegalBlockSizeException, BadPaddingException {
        if (isEncrypting) {
            check(data.outputSize(length), capacity);
        }
        Runnable undo = data.snapshot();
        byte[] result = data.finish(more, start, length);
        if (capacity < result.length) {
            undo.run();
            check(result.length, capacity);
        }
        return result;
    }

    /** Starts a wrap or unwrap request with the key, the mechanism and its parameters. */
    private Request wrapRequest(Operation operation) {
        Request request = key.request(operation).add((byte) kind.wrapping.ordinal());
        request.add(Hash.number(parameters.hash)).add(Hash.number(parameters.mask));
        request.add((byte) parameters.tagLength).add(isEncrypting ? EMPTY : parameters.iv);
        return request.add(parameters.label);
    }

    @Override
    protected byte[] engineWrap(Key given) throws InvalidKeyException {
        Description wrapped = Keys.forCipher(cluster, given).description();
        if (wrapped.generation != key.description().generation) {
            throw Log.rejected(cluster,
                    new InvalidKeyException(
                            "one of the keys belongs to a cluster that was deleted"));
        }
        try {
            Answer answer = wrapRequest(Operation.WRAP).add(wrapped.handle).send();
            byte[] generatedIv = answer.readBytes();
            if (generatedIv.length > 0) {
                parameters.iv = generatedIv;
            }
            return answer.readBytes();
        } catch (Refusal refusal) {
            throw new InvalidKeyException(refusal.getMessage(), refusal);
        }
    }

    @Override
    protected Key engineUnwrap(byte[] wrapped, String name, int type) throws InvalidKeyException {
        if (type == Cipher.PUBLIC_KEY) {
            throw Log.rejected(cluster, new InvalidKeyException("public keys can't be unwrapped"));
        }
        if (wrapped == null || name == null) {
            throw Log.rejected(cluster,
                    new InvalidKeyException("unwrap needs a wrapped key and its algorithm"));
        }
        boolean isSecret = type == Cipher.SECRET_KEY;
        ObjectClassType keyClass =
                isSecret ? ObjectClassType.SECRET_KEY : ObjectClassType.PRIVATE_KEY;
        int number = isSecret ? SecretKind.of(name).type.getNumber()
                              : PairKind.of(cluster, name).type.getNumber();
        Request request = wrapRequest(Operation.UNWRAP);
        request.add((byte) keyClass.getNumber()).add((byte) number).add(wrapped);
        try {
            return HsmKey.read(cluster, Attributes.add(request, parameters.unwrapped).send());
        } catch (Refusal refusal) {
            throw new InvalidKeyException(refusal.getMessage(), refusal);
        }
    }
}
