import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.io.FileInputStream;
import java.security.KeyStore;
import java.security.Security;
import java.security.cert.Certificate;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;

/** Tests a TLS server whose private key is in the HSM. */
public class Tls {
    public static void main(String[] arguments) throws Exception {
        Security.addProvider(new CloudHsmProvider());
        char[] password = "secret1".toCharArray();
        KeyStore all = KeyStore.getInstance("CloudHSM");
        all.load(new FileInputStream("store"), password);
        for (String alias : new String[] {"rsa", "ec", "ed"}) {
            KeyStore one = KeyStore.getInstance("CloudHSM");
            one.load(null, null);
            Certificate[] chain = all.getCertificateChain(alias);
            one.setKeyEntry(alias, all.getKey(alias, null), password, chain);
            KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
            keys.init(one, password);
            KeyStore trusted = KeyStore.getInstance("PKCS12");
            trusted.load(null, null);
            trusted.setCertificateEntry("server", chain[0]);
            TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(trusted);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
            for (String version : new String[] {"TLSv1.2", "TLSv1.3"}) {
                System.out.println(alias + " " + version + " " + connect(context, version));
            }
        }
    }

    /** Sends a byte to the server and returns the reply, which is that byte plus one. */
    private static int connect(SSLContext context, String version) throws Exception {
        SSLServerSocket server =
                (SSLServerSocket) context.getServerSocketFactory().createServerSocket(0);
        server.setEnabledProtocols(new String[] {version});
        Thread thread = new Thread(() -> {
            try (SSLSocket socket = (SSLSocket) server.accept()) {
                socket.getOutputStream().write(socket.getInputStream().read() + 1);
            } catch (java.io.IOException error) {
                error.printStackTrace();
            }
        });
        thread.start();
        try (SSLSocket client = (SSLSocket) context.getSocketFactory().createSocket(
                     "127.0.0.1", server.getLocalPort())) {
            client.getOutputStream().write(6);
            return client.getInputStream().read();
        } finally {
            thread.join();
            server.close();
        }
    }
}
