package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import java.nio.ByteBuffer;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.spec.AlgorithmParameterSpec;
import javax.crypto.MacSpi;

/** HMAC, or AES-CMAC if the hash function is null. */
final class HsmMac extends MacSpi {
    private final int cluster;
    private final Hash hash;
    private final MessageBuffer message;
    private HsmKey key;

    /** The number of updates for the current message. */
    private int parts;

    /** The input of a failed {@code doFinal}, kept so that the caller can retry it. */
    private byte[] retryData;

    HsmMac(int cluster, Hash hash) {
        this.cluster = cluster;
        this.hash = hash;
        message = new MessageBuffer(hash == null ? Integer.MAX_VALUE : MessageBuffer.TOO_LONG);
    }

    @Override
    protected int engineGetMacLength() {
        return hash == null ? 16 : hash.length();
    }

    @Override
    protected void engineInit(Key given, AlgorithmParameterSpec parameters)
            throws InvalidKeyException, InvalidAlgorithmParameterException {
        if (parameters != null) {
            throw Log.rejected(
                    cluster, new InvalidAlgorithmParameterException("a Mac takes no parameters"));
        }
        String[] algorithms = hash == null ? new String[] {"AES"}
                                           : new String[] {"GenericSecret", "AES", "DESede"};
        key = Keys.check(cluster, given, KeyAttribute.SIGN, algorithms);
        engineReset();
    }

    @Override
    protected void engineUpdate(byte part) {
        engineUpdate(new byte[] {part}, 0, 1);
    }

    @Override
    protected void engineUpdate(ByteBuffer data) {
        byte[] bytes = new byte[Math.min(data.remaining(), message.remainingCapacity())];
        data.get(bytes).position(data.limit());
        engineUpdate(bytes, 0, bytes.length);
    }

    @Override
    protected void engineUpdate(byte[] data, int start, int length) {
        if (retryData != null && parts > 1) {
            // A multi-part message failed. This data could be its last part again, from a retried
            // doFinal(data), or the start of a new message. Fail rather than guess.
            throw Log.rejected(cluster,
                    new IllegalStateException(
                            "the previous request failed: call doFinal() again, or reset()"));
        }
        if (retryData != null) {
            engineReset();
        }
        parts++;
        message.write(data, start, length);
    }

    @Override
    protected byte[] engineDoFinal() {
        if (retryData == null) {
            retryData = message.toByteArray();
            message.reset();
        }
        try {
            byte[] code = key.request(Operation.AUTHENTICATE)
                                  .add(Hash.number(hash))
                                  .add(retryData)
                                  .send()
                                  .readBytes();
            engineReset();
            return code;
        } catch (Refusal refusal) {
            engineReset();
            throw new InternalException(refusal.getMessage(), refusal);
        }
    }

    @Override
    protected void engineReset() {
        retryData = null;
        parts = 0;
        message.reset();
    }
}
