import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Security;
import java.security.Signature;
import java.util.Arrays;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.Mac;
import javax.crypto.SecretKey;

/**
 * Tests retries while faults make the HSM busy. A retried call must give the same result as an
 * undisturbed one, and a new message must not include data from the failed call.
 */
public class Again extends Checks {
    private static final byte[] MESSAGE = "a message of 40 bytes, or two and a half".getBytes();

    public static void main(String[] arguments) throws Exception {
        Security.addProvider(new CloudHsmProvider());
        KeyPair pair = KeyPairGenerator.getInstance("RSA", "CloudHSM").generateKeyPair();
        Signature signature = Signature.getInstance("SHA256withRSA", "CloudHSM");
        signature.initSign(pair.getPrivate());
        signature.update(MESSAGE);
        byte[] signed = retryOnce(signature::sign);
        signature.update((byte) 1);
        assertBusy(signature::sign);
        signature.update(MESSAGE);
        require(Arrays.equals(signature.sign(), signed), "a signature");

        Mac mac = Mac.getInstance("HmacSHA256", "CloudHSM");
        mac.init(KeyGenerator.getInstance("GenericSecret", "CloudHSM").generateKey());
        mac.update(MESSAGE);
        byte[] code = retryOnce(mac::doFinal);
        mac.update((byte) 1);
        assertBusy(mac::doFinal);
        mac.update(MESSAGE);
        require(Arrays.equals(mac.doFinal(), code), "a code");

        // After a two-part message fails in doFinal(lastPart), repeating that call must throw
        // rather than return the MAC of the last part alone.
        mac.update(MESSAGE, 0, 10);
        assertBusy(() -> mac.doFinal(Arrays.copyOfRange(MESSAGE, 10, 40)));
        try {
            mac.doFinal(Arrays.copyOfRange(MESSAGE, 10, 40));
            throw new AssertionError("a part is lost");
        } catch (IllegalStateException expected) {
            require(Arrays.equals(mac.doFinal(), code), "a code without the part");
        }

        SecretKey key = KeyGenerator.getInstance("AES", "CloudHSM").generateKey();
        for (String name : new String[] {"CBC/PKCS5Padding", "CTR/NoPadding"}) {
            Cipher cipher = Cipher.getInstance("AES/" + name, "CloudHSM");
            cipher.init(Cipher.ENCRYPT_MODE, key);
            ByteArrayOutputStream encrypted = new ByteArrayOutputStream();
            encrypted.write(retryOnce(() -> cipher.update(MESSAGE)));
            encrypted.write(retryOnce(() -> cipher.doFinal(MESSAGE, 0, 20)));
            byte[] both = Arrays.copyOf(MESSAGE, 60);
            System.arraycopy(MESSAGE, 0, both, 40, 20);
            require(Arrays.equals(cipher.doFinal(both), encrypted.toByteArray()), name);
        }
        Cipher cipher = Cipher.getInstance("AES/CBC/PKCS5Padding", "CloudHSM");
        cipher.init(Cipher.ENCRYPT_MODE, key);
        ByteBuffer input = ByteBuffer.allocateDirect(40).put(MESSAGE);
        input.flip();
        ByteBuffer output = ByteBuffer.allocate(48);
        retryOnce(() -> {
            cipher.doFinal(input, output);
            return output.array();
        });
        require(Arrays.equals(cipher.doFinal(MESSAGE), output.array()), "a buffer");
        System.out.println("done");
    }

    private interface Call {
        byte[] run() throws Exception;
    }

    private static void assertBusy(Call call) throws Exception {
        try {
            call.run();
        } catch (InternalException busy) {
            return;
        }
        throw new AssertionError("the HSM isn't busy");
    }

    private static byte[] retryOnce(Call call) throws Exception {
        assertBusy(call);
        return call.run();
    }
}
