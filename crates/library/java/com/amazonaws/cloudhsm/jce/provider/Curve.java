package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.exception.AttributeException;
import java.math.BigInteger;
import java.security.spec.ECFieldFp;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;
import java.security.spec.EllipticCurve;
import java.util.Arrays;

/** The SEC 2 curves that CloudHSM supports. Recent versions of Java lack some of them. */
enum Curve {
    P224("2b81040021", "secp224r1 P-224 1.3.132.0.33",
            "ffffffffffffffffffffffffffffffff000000000000000000000001",
            "b4050a850c04b3abf54132565044b0b7d7bfd8ba270b39432355ffb4",
            "b70e0cbd6bb4bf7f321390b94a03c1d356c21122343280d6115c1d21",
            "bd376388b5f723fb4c22dfe6cd4375a05a07476444d5819985007e34",
            "ffffffffffffffffffffffffffff16a2e0b8f03e13dd29455c5c2a3d"),
    P256("2a8648ce3d030107", "secp256r1 P-256 prime256v1 1.2.840.10045.3.1.7",
            "ffffffff00000001000000000000000000000000ffffffffffffffffffffffff",
            "5ac635d8aa3a93e7b3ebbd55769886bc651d06b0cc53b0f63bce3c3e27d2604b",
            "6b17d1f2e12c4247f8bce6e563a440f277037d812deb33a0f4a13945d898c296",
            "4fe342e2fe1a7f9b8ee7eb4a7c0f9e162bce33576b315ececbb6406837bf51f5",
            "ffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551"),
    P384("2b81040022", "secp384r1 P-384 1.3.132.0.34",
            "fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffe"
                    + "ffffffff0000000000000000ffffffff",
            "b3312fa7e23ee7e4988e056be3f82d19181d9c6efe8141120314088f5013875a"
                    + "c656398d8a2ed19d2a85c8edd3ec2aef",
            "aa87ca22be8b05378eb1c71ef320ad746e1d3b628ba79b9859f741e082542a38"
                    + "5502f25dbf55296c3a545e3872760ab7",
            "3617de4a96262c6f5d9e98bf9292dc29f8f41dbd289a147ce9da3113b5f0b8c0"
                    + "0a60b1ce1d7e819d7a431d7c90ea0e5f",
            "ffffffffffffffffffffffffffffffffffffffffffffffffc7634d81f4372ddf"
                    + "581a0db248b0a77aecec196accc52973"),
    P521("2b81040023", "secp521r1 P-521 1.3.132.0.35",
            "1ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff"
                    + "ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff",
            "51953eb9618e1c9a1f929a21a0b68540eea2da725b99b315f3b8b489918ef109e1"
                    + "56193951ec7e937b1652c0bd3bb1bf073573df883d2c34f1ef451fd46b503f00",
            "c6858e06b70404e9cd9e3ecb662395b4429c648139053fb521f828af606b4d3dba"
                    + "a14b5e77efe75928fe1dc127a2ffa8de3348b3c1856a429bf97e7e31c2e5bd66",
            "11839296a789a3bc0045c8a5fb42c7d1bd998f54449579b446817afbd17273e662"
                    + "c97ee72995ef42640c550b9013fad0761353c7086a272c24088be94769fd16650",
            "1fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff"
                    + "a51868783bf2f966b7fcc0148f709a5d03bb5c9b8899c47aebb6fb71e91386409"),
    K256("2b8104000a", "secp256k1 1.3.132.0.10",
            "fffffffffffffffffffffffffffffffffffffffffffffffffffffffefffffc2f", "7",
            "79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798",
            "483ada7726a3c4655da4fbfc0e1108a8fd17b448a68554199c47d08ffb10d4b8",
            "fffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141");

    /** The DER-encoded curve OID. */
    final byte[] der;

    /** The domain parameters. */
    final ECParameterSpec parameters;

    private final String names;

    Curve(String identifier, String names, String p, String b, String x, String y, String order) {
        byte[] identifierBytes = new BigInteger(identifier, 16).toByteArray();
        der = new byte[2 + identifierBytes.length];
        der[0] = 6;
        der[1] = (byte) identifierBytes.length;
        System.arraycopy(identifierBytes, 0, der, 2, identifierBytes.length);
        this.names = names;
        BigInteger prime = number(p);
        boolean isKoblitz = b.equals("7");
        BigInteger a = isKoblitz ? BigInteger.ZERO : prime.subtract(BigInteger.valueOf(3));
        EllipticCurve curve = new EllipticCurve(new ECFieldFp(prime), a, number(b));
        ECPoint generator = new ECPoint(number(x), number(y));
        parameters = new ECParameterSpec(curve, generator, number(order), 1);
    }

    private static BigInteger number(String digits) {
        return new BigInteger(digits, 16);
    }

    /** Returns the curve with the given DER-encoded OID, or null. */
    static Curve of(byte[] der) {
        for (Curve curve : values()) {
            if (Arrays.equals(curve.der, der)) {
                return curve;
            }
        }
        return null;
    }

    /** Returns the curve with the given name or dotted OID, or null. */
    static Curve named(String name) {
        for (Curve curve : values()) {
            if ((" " + curve.names + " ").contains(" " + name + " ")) {
                return curve;
            }
        }
        return null;
    }

    /**
     * Returns the curve with the given domain parameters.
     *
     * @throws AttributeException if CloudHSM doesn't support the curve
     */
    static Curve of(ECParameterSpec parameters) {
        for (Curve curve : values()) {
            ECParameterSpec known = curve.parameters;
            if (known.getOrder().equals(parameters.getOrder())
                    && known.getGenerator().equals(parameters.getGenerator())
                    && known.getCurve().getField().equals(parameters.getCurve().getField())) {
                return curve;
            }
        }
        throw new AttributeException(
                "CloudHSM supports only the curves P-224, P-256, P-384, P-521 and secp256k1");
    }

    /** Returns the length of a coordinate in bytes. */
    private int length() {
        return (parameters.getCurve().getField().getFieldSize() + 7) / 8;
    }

    /** Returns the uncompressed encoding of a point. */
    byte[] encode(ECPoint point) {
        BigInteger prime = ((ECFieldFp) parameters.getCurve().getField()).getP();
        if (point.equals(ECPoint.POINT_INFINITY) || point.getAffineX().compareTo(prime) >= 0
                || point.getAffineY().compareTo(prime) >= 0) {
            throw new AttributeException("the point isn't on the curve");
        }
        byte[] encoded = new byte[1 + 2 * length()];
        encoded[0] = 4;
        put(point.getAffineX(), encoded, 1 + length());
        put(point.getAffineY(), encoded, encoded.length);
        return encoded;
    }

    private static void put(BigInteger number, byte[] encoded, int end) {
        byte[] bytes = Numbers.bytes(number);
        System.arraycopy(bytes, 0, encoded, end - bytes.length, bytes.length);
    }

    /** Decodes a point from its uncompressed encoding. */
    ECPoint decode(byte[] encoded) {
        BigInteger x = new BigInteger(1, Arrays.copyOfRange(encoded, 1, 1 + length()));
        BigInteger y = new BigInteger(1, Arrays.copyOfRange(encoded, 1 + length(), encoded.length));
        return new ECPoint(x, y);
    }
}
