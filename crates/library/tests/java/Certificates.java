import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.math.BigInteger;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Security;
import java.security.cert.X509Certificate;
import java.util.Date;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** Tests that Bouncy Castle can issue certificates signed by an HSM key. */
public class Certificates {
    public static void main(String[] arguments) throws Exception {
        Security.insertProviderAt(new BouncyCastleProvider(), 1);
        Security.addProvider(new CloudHsmProvider());
        for (String algorithm : new String[] {"RSA", "EC"}) {
            KeyPair pair = KeyPairGenerator.getInstance(algorithm, "CloudHSM").generateKeyPair();
            String[] signatures = algorithm.equals("RSA")
                    ? new String[] {"SHA256withRSA", "SHA256withRSAandMGF1"}
                    : new String[] {"SHA256withECDSA"};
            for (String signature : signatures) {
                ContentSigner signer = new JcaContentSignerBuilder(signature)
                                               .setProvider("CloudHSM")
                                               .build(pair.getPrivate());
                X500Name name = new X500Name("CN=" + signature);
                Date start = new Date();
                Date end = new Date(start.getTime() + 86_400_000);
                JcaX509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(
                        name, BigInteger.ONE, start, end, name, pair.getPublic());
                X509Certificate certificate =
                        new JcaX509CertificateConverter().getCertificate(builder.build(signer));
                // No provider is specified, so the JCA must find one that accepts the public key.
                certificate.verify(certificate.getPublicKey());
            }
        }
        System.out.println("done");
    }
}
