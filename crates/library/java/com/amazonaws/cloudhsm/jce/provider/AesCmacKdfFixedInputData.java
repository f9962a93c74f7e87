package com.amazonaws.cloudhsm.jce.provider;

/** The fixed input data for key derivation with AES-CMAC in counter mode (NIST SP 800-108). */
public final class AesCmacKdfFixedInputData {
    /** The length of the counter in bits. */
    final int counterBits;
    /** The data before the counter. */
    final byte[] prefix;
    /** The data after the counter. */
    final byte[] suffix;

    /**
     * Constructs the input from the counter length in bits and the data before and after the
     * counter, either of which may be null.
     */
    public AesCmacKdfFixedInputData(int counterBits, byte[] prefix, byte[] suffix) {
        if (counterBits < 8 || counterBits > 32 || counterBits % 8 != 0) {
            throw new IllegalArgumentException("the counter must be 8, 16, 24 or 32 bits");
        }
        this.counterBits = counterBits;
        this.prefix = prefix == null ? new byte[0] : prefix.clone();
        this.suffix = suffix == null ? new byte[0] : suffix.clone();
    }
}
