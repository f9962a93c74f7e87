import com.amazonaws.cloudhsm.jce.jni.exception.AccountAlreadyLoggedInException;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmCluster;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProviderConfig;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmServer;
import com.sun.management.HotSpotDiagnosticMXBean;
import java.io.File;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.security.KeyPairGenerator;
import java.security.Provider;
import java.security.Signature;
import java.security.SignatureException;
import java.util.Arrays;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import javax.security.auth.callback.PasswordCallback;

/** Tests that a long-running program doesn't retain file descriptors, messages or passwords. */
public class Lasting extends Checks {
    public static void main(String[] arguments) throws Exception {
        dropProviders();
        passLongMessages();
        logIn();
        System.out.println("done");
    }

    private static CloudHsmProvider configured() throws Exception {
        CloudHsmServer server = CloudHsmServer.builder().withHostIP("10.0.0.1").build();
        CloudHsmCluster cluster = CloudHsmCluster.builder().withServer(server).build();
        return new CloudHsmProvider(CloudHsmProviderConfig.builder().withCluster(cluster).build());
    }

    private static SecretKey key(Provider provider) throws Exception {
        return KeyGenerator.getInstance("AES", provider).generateKey();
    }

    private static int openFiles() {
        return new File("/dev/fd").list().length;
    }

    private static void dropProviders() throws Exception {
        Provider kept = configured();
        SecretKey alone = key(configured());
        int before = openFiles();
        for (int count = 0; count < 60; count++) {
            key(configured());
        }
        // The 60 discarded providers would exceed this limit if their file descriptors leaked,
        // because each one holds several.
        require(openFiles() - before < 100, openFiles() - before);
        key(kept);
        alone.destroy();
    }

    /**
     * Tests that oversized messages are rejected without being buffered in full. The messages are
     * larger than this JVM's heap.
     */
    private static void passLongMessages() throws Exception {
        Provider provider = new CloudHsmProvider();
        Mac mac = Mac.getInstance("HmacSHA256", provider);
        mac.init(key(provider));
        byte[] code = mac.doFinal(new byte[1]);
        Signature signature = Signature.getInstance("Ed25519", provider);
        signature.initSign(
                KeyPairGenerator.getInstance("Ed25519", provider).generateKeyPair().getPrivate());
        byte[] part = new byte[1 << 20];
        for (int count = 0; count < 100; count++) {
            mac.update(part);
            mac.update(ByteBuffer.wrap(part));
            signature.update(part);
        }
        assertThrows(InternalException.class, "at most 16288 bytes", mac::doFinal);
        assertThrows(SignatureException.class, "at most 16000 bytes", signature::sign);
        require(Arrays.equals(mac.doFinal(new byte[1]), code), "the next message begins anew");

        // If each updateAAD call copied all the data buffered so far, this loop would allocate
        // 5 GB. It must stay under 20 MiB.
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", provider);
        cipher.init(Cipher.ENCRYPT_MODE, key(provider));
        long before = allocated();
        for (int count = 0; count < 10_000; count++) {
            cipher.updateAAD(part, 0, 100);
        }
        require(allocated() - before < 20 << 20, allocated() - before);
    }

    private static long allocated() {
        return ((com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean())
                .getThreadAllocatedBytes(Thread.currentThread().getId());
    }

    /** Attempts a login and dumps the heap. The password must not be in it, even as garbage. */
    private static void logIn() throws Exception {
        CloudHsmProvider provider = configured();
        char[] pin = ("alice:"
                + "\u00e4".repeat(12))
                             .toCharArray();
        Arrays.fill(pin, 10, 18, 'Z');
        // Run the garbage collector now, so that it doesn't run during the login. It moves objects,
        // which could leave stale copies of the password in the heap.
        System.gc();
        assertThrows(AccountAlreadyLoggedInException.class,
                ()
                        -> provider.login(
                                null, asked -> ((PasswordCallback) asked[0]).setPassword(pin)));
        Arrays.fill(pin, ' ');
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                .dumpHeap("heap.hprof", false);
    }
}
