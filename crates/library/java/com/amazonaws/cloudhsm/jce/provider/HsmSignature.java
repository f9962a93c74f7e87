package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.jni.Request;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.InvalidParameterException;
import java.security.Key;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.ProviderException;
import java.security.PublicKey;
import java.security.SignatureException;
import java.security.SignatureSpi;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;

/** Implements every signature algorithm. Those that sign a digest compute it in Java. */
final class HsmSignature extends SignatureSpi {
    private final int cluster;
    private final SignatureScheme scheme;

    /** The hash function in the algorithm's name, or null. */
    private final Hash ownHash;

    private Hash hash;
    private int saltLength;
    private HsmKey key;

    /** Hashes the message. Null if the message is sent to the HSM unhashed. */
    private MessageDigest digest;

    private final MessageBuffer message = new MessageBuffer(MessageBuffer.TOO_LONG);

    /** Whether {@code update} has been called for the current message. */
    private boolean hasBegun;

    /** The message or hash of a failed request, kept so that the program can try again. */
    private byte[] retryData;

    HsmSignature(int cluster, SignatureScheme scheme, Hash hash) throws GeneralSecurityException {
        this.cluster = cluster;
        this.scheme = scheme;
        ownHash = hash;
        setHash(hash == null && scheme == SignatureScheme.PSS ? Hash.SHA1 : hash);
    }

    private void setHash(Hash function) throws GeneralSecurityException {
        hash = function;
        digest = function == null ? null : SoftwareProviders.digest(function.name);
        saltLength = function == null ? 0 : function.length();
    }

    @Override
    protected void engineInitSign(PrivateKey privateKey) throws InvalidKeyException {
        begin(privateKey, KeyAttribute.SIGN);
    }

    @Override
    protected void engineInitVerify(PublicKey publicKey) throws InvalidKeyException {
        begin(publicKey, KeyAttribute.VERIFY);
    }

    private void begin(Key given, KeyAttribute use) throws InvalidKeyException {
        key = Keys.check(cluster, given, use, scheme.algorithm);
        resetMessage();
    }

    private void resetMessage() {
        hasBegun = false;
        retryData = null;
        message.reset();
        if (digest != null) {
            digest.reset();
        }
    }

    @Override
    protected void engineUpdate(byte part) {
        engineUpdate(new byte[] {part}, 0, 1);
    }

    @Override
    protected void engineUpdate(byte[] data, int start, int length) {
        hasBegun = true;
        retryData = null;
        if (digest == null) {
            message.write(data, start, length);
        } else {
            digest.update(data, start, length);
        }
    }

    /**
     * Builds a sign or verify request for the message or its digest. That data is saved in
     * {@code retryData}, so that the caller can retry after an error such as a busy HSM.
     */
    private Request request(Operation operation) {
        if (retryData == null) {
            byte[] signed = digest == null ? message.toByteArray() : digest.digest();
            resetMessage();
            retryData = signed;
        }
        Request request = key.request(operation).add((byte) scheme.ordinal());
        request.add(Hash.number(hash)).add(saltLength);
        return request.add(retryData);
    }

    @Override
    protected byte[] engineSign() throws SignatureException {
        int maxLength = scheme == SignatureScheme.RSA ? key.description().modulus.length - 11
                                                      : Integer.MAX_VALUE;
        if (digest == null && message.size() > maxLength) {
            resetMessage();
            throw Log.rejected(cluster,
                    new SignatureException("without a hash function, this key signs at most "
                            + maxLength + " bytes"));
        }
        try {
            byte[] signature = request(Operation.SIGN).send().readBytes();
            resetMessage();
            return signature;
        } catch (Refusal refusal) {
            resetMessage();
            throw new SignatureException(refusal.getMessage(), refusal);
        }
    }

    @Override
    protected boolean engineVerify(byte[] signature) throws SignatureException {
        if (signature == null) {
            resetMessage();
            throw Log.rejected(cluster, new SignatureException("the signature is null"));
        }
        try {
            boolean isValid = request(Operation.VERIFY).add(signature).send().readBoolean();
            resetMessage();
            return isValid;
        } catch (Refusal refusal) {
            resetMessage();
            throw new SignatureException(refusal.getMessage(), refusal);
        }
    }

    @Override
    protected void engineSetParameter(AlgorithmParameterSpec given)
            throws InvalidAlgorithmParameterException {
        if (hasBegun) {
            throw Log.rejected(
                    cluster, new ProviderException("set the parameters before calling update"));
        }
        if (scheme != SignatureScheme.PSS) {
            // For ECDSA, the JDK may pass the curve. Ignore it, because the key determines the
            // curve.
            if (given != null && scheme != SignatureScheme.ECDSA) {
                throw Log.rejected(cluster,
                        new InvalidAlgorithmParameterException(
                                "this signature algorithm takes no parameters"));
            }
            return;
        }
        if (!(given instanceof PSSParameterSpec)) {
            throw Log.rejected(cluster,
                    new InvalidAlgorithmParameterException("RSASSA-PSS needs a PSSParameterSpec"));
        }
        PSSParameterSpec pss = (PSSParameterSpec) given;
        Hash function = Hash.named(pss.getDigestAlgorithm());
        AlgorithmParameterSpec mask = pss.getMGFParameters();
        boolean isMaskSame = mask instanceof MGF1ParameterSpec
                && Hash.named(((MGF1ParameterSpec) mask).getDigestAlgorithm()) == function;
        if (pss.getTrailerField() != 1) {
            throw Log.rejected(
                    cluster, new InvalidAlgorithmParameterException("the trailer field must be 1"));
        }
        if (function == null || !isMaskSame || ownHash != null && ownHash != function) {
            throw Log.rejected(cluster,
                    new InvalidAlgorithmParameterException(
                            "the message digest and MGF1 must use the same hash function"));
        }
        try {
            setHash(function);
        } catch (GeneralSecurityException error) {
            throw new InvalidAlgorithmParameterException(error);
        }
        saltLength = pss.getSaltLength();
    }

    @Override
    protected AlgorithmParameters engineGetParameters() {
        if (scheme != SignatureScheme.PSS) {
            return null;
        }
        MGF1ParameterSpec mask = new MGF1ParameterSpec(hash.name);
        try {
            AlgorithmParameters parameters = AlgorithmParameters.getInstance("RSASSA-PSS");
            parameters.init(new PSSParameterSpec(hash.name, "MGF1", mask, saltLength, 1));
            return parameters;
        } catch (GeneralSecurityException unknown) {
            // Early releases of Java 8 have no AlgorithmParameters for RSASSA-PSS.
            return null;
        }
    }

    @Override
    @Deprecated
    protected void engineSetParameter(String name, Object value) {
        throw new InvalidParameterException("this signature has no parameter " + name);
    }

    @Override
    @Deprecated
    protected Object engineGetParameter(String name) {
        throw new InvalidParameterException("this signature has no parameter " + name);
    }
}
