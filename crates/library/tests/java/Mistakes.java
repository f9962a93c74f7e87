import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyType;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.ProviderException;
import java.security.SecureRandom;
import java.security.Security;
import java.security.Signature;
import java.security.SignatureException;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.PSSParameterSpec;
import java.security.spec.RSAPublicKeySpec;
import java.security.spec.X509EncodedKeySpec;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.CipherOutputStream;
import javax.crypto.KeyAgreement;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.GCMParameterSpec;
import javax.security.auth.Destroyable;

/** Tests that invalid input causes the exceptions that the JCA specifies. */
public class Mistakes extends Checks {
    public static void main(String[] arguments) throws Exception {
        Security.addProvider(new CloudHsmProvider());
        KeyFactory keys = KeyFactory.getInstance("RSA", "CloudHSM");
        byte[] nothing = {};
        assertThrows(InvalidKeySpecException.class,
                () -> keys.generatePublic(new X509EncodedKeySpec(nothing)));
        assertThrows(InvalidKeySpecException.class,
                () -> keys.generatePrivate(new PKCS8EncodedKeySpec(nothing)));
        assertThrows(InvalidKeyException.class, () -> keys.translateKey(null));
        SecretKeyFactory secrets = SecretKeyFactory.getInstance("AES", "CloudHSM");
        assertThrows(InvalidKeyException.class, () -> secrets.translateKey(null));

        KeyPairGenerator pairs = KeyPairGenerator.getInstance("RSA", "CloudHSM");
        pairs.initialize(2048);
        KeyPair pair = pairs.generateKeyPair();
        Signature signature = Signature.getInstance("SHA256withRSA", "CloudHSM");
        signature.initSign(pair.getPrivate());
        byte[] signed = signature.sign();
        signature.initVerify(pair.getPublic());
        signature.update((byte) 1);
        assertThrows(SignatureException.class, () -> signature.verify(null));
        require(signature.verify(signed), "the next message begins anew");

        Signature pss = Signature.getInstance("RSASSA-PSS", "CloudHSM");
        pss.initSign(pair.getPrivate());
        pss.update((byte) 1);
        assertThrows(ProviderException.class, () -> pss.setParameter(PSSParameterSpec.DEFAULT));
        Signature bare = Signature.getInstance("NONEwithRSA", "CloudHSM");
        bare.initSign(pair.getPrivate());
        bare.update(new byte[246]);
        assertThrows(SignatureException.class, bare::sign);

        KeyFactory curves = KeyFactory.getInstance("EC", "CloudHSM");
        assertThrows(InvalidKeySpecException.class,
                () -> curves.generatePublic(new X509EncodedKeySpec(pair.getPublic().getEncoded())));
        assertThrows(InvalidKeyException.class, () -> curves.translateKey(pair.getPublic()));
        BigInteger negative = BigInteger.valueOf(-5);
        assertThrows(InvalidKeySpecException.class,
                () -> keys.generatePublic(new RSAPublicKeySpec(negative, BigInteger.TEN)));
        assertThrows(InvalidKeySpecException.class,
                () -> keys.generatePublic(new RSAPublicKeySpec(null, null)));
        KeyAgreement agreement = KeyAgreement.getInstance("ECDHwithX963SHA256KDF", "CloudHSM");
        assertThrows(IllegalStateException.class, () -> agreement.generateSecret("AES"));
        KeyAttributesMap other = new KeyAttributesMap();
        other.put(KeyAttribute.VALUE, new byte[16]);
        other.put(KeyAttribute.SIZE, 256);
        assertThrows(InvalidKeySpecException.class, () -> secrets.generateSecret(other));
        other.put(KeyAttribute.SIZE, 128);
        other.put(KeyAttribute.KEY_TYPE, KeyType.RSA);
        assertThrows(InvalidKeySpecException.class, () -> secrets.generateSecret(other));

        // A bad tag must not affect the next message.
        SecretKey key = KeyGenerator.getInstance("AES", "CloudHSM").generateKey();
        Cipher gcm = Cipher.getInstance("AES/GCM/NoPadding", "CloudHSM");
        gcm.init(Cipher.ENCRYPT_MODE, key);
        gcm.updateAAD(ByteBuffer.wrap(new byte[] {7}));
        byte[] encrypted = gcm.doFinal(new byte[40]);
        gcm.init(Cipher.DECRYPT_MODE, key, new GCMParameterSpec(128, gcm.getIV()));
        gcm.update(new byte[9]);
        assertThrows(AEADBadTagException.class, () -> gcm.doFinal(encrypted));
        gcm.updateAAD(new byte[] {7});
        require(gcm.doFinal(encrypted).length == 40, "the right tag");

        // If the key is destroyed before the stream is closed, close() must throw an unchecked
        // exception. CipherOutputStream would swallow a checked one and leave the output empty.
        gcm.init(Cipher.ENCRYPT_MODE, key);
        OutputStream stream = new CipherOutputStream(new ByteArrayOutputStream(), gcm);
        stream.write(new byte[40]);
        ((Destroyable) key).destroy();
        assertThrows(InternalException.class, stream::close);

        // A request returns at most 1 MiB of random bytes, so filling this array takes three. The
        // last 16 bytes would stay zero if the third request were skipped.
        byte[] random = new byte[(2 << 20) + 16];
        SecureRandom.getInstance("AES-CTR-DRBG", "CloudHSM").nextBytes(random);
        int last = 0;
        for (int at = 2 << 20; at < random.length; at++) {
            last |= random[at];
        }
        require(last != 0, "all bytes are random");
        System.out.println("done");
    }
}
