package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.spec.UnwrapKeySpec;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.InvalidAlgorithmParameterException;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.InvalidParameterSpecException;
import java.security.spec.MGF1ParameterSpec;
import java.util.Arrays;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;

/** The parameters of a cipher, as set by the most recent call to {@code init}. */
final class CipherParameters {
    static final byte[] EMPTY = {};

    /** The default IV of RFC 3394. */
    private static final byte[] DEFAULT_KEY_WRAP_IV = {(byte) 0xa6, (byte) 0xa6, (byte) 0xa6,
            (byte) 0xa6, (byte) 0xa6, (byte) 0xa6, (byte) 0xa6, (byte) 0xa6};

    private final CipherKind kind;

    /** The program's IV, or the one that the HSM generated for AES-GCM. */
    byte[] iv = EMPTY;

    /** The GCM tag length in bytes. */
    int tagLength = 16;

    /** The OAEP hash function and, in {@code mask}, the MGF1 hash function. */
    Hash hash;

    Hash mask;

    /** The OAEP label. */
    byte[] label = EMPTY;

    /** The attributes for a key that is unwrapped. */
    KeyAttributesMap unwrapped = new KeyAttributesMap();

    /** Constructs the default parameters for a cipher. */
    CipherParameters(CipherKind kind) {
        this.kind = kind;
        hash = kind.hash;
        mask = kind.hash;
    }

    /** Converts {@code AlgorithmParameters} to the spec for this cipher. Null stays null. */
    AlgorithmParameterSpec read(AlgorithmParameters given)
            throws InvalidAlgorithmParameterException {
        if (given == null) {
            return null;
        }
        Class<? extends AlgorithmParameterSpec> type = IvParameterSpec.class;
        if (kind.mode == CipherMode.GCM) {
            type = GCMParameterSpec.class;
        } else if (kind.hash != null) {
            type = OAEPParameterSpec.class;
        }
        try {
            return given.getParameterSpec(type);
        } catch (InvalidParameterSpecException error) {
            throw new InvalidAlgorithmParameterException(error);
        }
    }

    /** Validates and applies the program's parameters, which may be null. */
    void set(AlgorithmParameterSpec given) throws InvalidAlgorithmParameterException {
        if (given instanceof KeyAttributesMap) {
            unwrapped = (KeyAttributesMap) given;
        } else if (given instanceof UnwrapParameters) {
            UnwrapParameters both = (UnwrapParameters) given;
            unwrapped = both.getAttributes();
            boolean hasIv = both.getVector() != null && kind.mode == CipherMode.GCM;
            iv = hasIv ? both.getVector() : EMPTY;
        } else if (given instanceof UnwrapKeySpec) {
            setUnwrapping((UnwrapKeySpec) given);
        } else if (given instanceof GCMParameterSpec && kind.mode == CipherMode.GCM) {
            int bits = ((GCMParameterSpec) given).getTLen();
            if (bits < 96 || bits > 128 || bits % 8 > 0) {
                throw new InvalidAlgorithmParameterException(
                        "the tag must be 96, 104, 112, 120 or 128 bits");
            }
            iv = ((GCMParameterSpec) given).getIV();
            tagLength = bits / 8;
        } else if (given instanceof IvParameterSpec && kind.takesIv()) {
            iv = ((IvParameterSpec) given).getIV();
        } else if (given instanceof IvParameterSpec && kind.isKeyWrap()) {
            setKeyWrapIv((IvParameterSpec) given);
            if (iv.length > 0 && !Arrays.equals(iv, DEFAULT_KEY_WRAP_IV)) {
                throw new InvalidAlgorithmParameterException(
                        "AESWrap accepts only its default IV, eight bytes of 0xA6");
            }
        } else if (given instanceof OAEPParameterSpec && kind.hash != null) {
            setOaep((OAEPParameterSpec) given);
        } else if (given != null) {
            throw new InvalidAlgorithmParameterException(
                    "this cipher doesn't accept " + given.getClass().getSimpleName());
        }
    }

    private void setUnwrapping(UnwrapKeySpec given) throws InvalidAlgorithmParameterException {
        unwrapped = given.getKeyAttributesMap();
        AlgorithmParameterSpec parameters = given.getParameters();
        if (parameters instanceof IvParameterSpec && kind.isKeyWrap()) {
            setKeyWrapIv((IvParameterSpec) parameters);
        } else {
            set(parameters);
        }
    }

    private void setKeyWrapIv(IvParameterSpec given) throws InvalidAlgorithmParameterException {
        iv = given.getIV();
        if (iv.length > 0 && kind.wrapping == WrapMode.AES_ZERO_PADDING) {
            throw new InvalidAlgorithmParameterException("AESWrap with ZeroPadding takes no IV");
        }
    }

    private void setOaep(OAEPParameterSpec given) throws InvalidAlgorithmParameterException {
        AlgorithmParameterSpec mgf = given.getMGFParameters();
        Hash function = Hash.named(given.getDigestAlgorithm());
        Hash ofMask = mgf instanceof MGF1ParameterSpec
                ? Hash.named(((MGF1ParameterSpec) mgf).getDigestAlgorithm())
                : null;
        PSource source = given.getPSource();
        if (function == null || ofMask == null || !(source instanceof PSource.PSpecified)) {
            throw new InvalidAlgorithmParameterException(
                    "OAEP requires MGF1 and SHA-1, SHA-224, SHA-256, SHA-384 or SHA-512");
        }
        byte[] value = ((PSource.PSpecified) source).getValue();
        if (kind.wrapping == WrapMode.RSA_AES && (function != ofMask || value.length > 0)) {
            throw new InvalidAlgorithmParameterException(
                    "RSAAESWrap requires the same hash for OAEP and MGF1, and an empty label");
        }
        hash = function;
        mask = ofMask;
        label = value;
    }

    /** Returns the result of {@code Cipher.getParameters}, which may be null. */
    AlgorithmParameters toAlgorithmParameters() {
        try {
            AlgorithmParameters parameters = null;
            if (kind.mode == CipherMode.RSA_OAEP) {
                parameters = AlgorithmParameters.getInstance("OAEP");
                parameters.init(new OAEPParameterSpec(hash.name, "MGF1",
                        new MGF1ParameterSpec(mask.name), new PSource.PSpecified(label)));
            } else if (kind.mode == CipherMode.GCM && iv.length > 0) {
                parameters = AlgorithmParameters.getInstance("GCM");
                parameters.init(new GCMParameterSpec(8 * tagLength, iv));
            } else if (iv.length > 0 && kind.takesIv()) {
                parameters = AlgorithmParameters.getInstance(kind.algorithm);
                parameters.init(new IvParameterSpec(iv));
            }
            return parameters;
        } catch (GeneralSecurityException error) {
            throw new IllegalStateException(error);
        }
    }
}
