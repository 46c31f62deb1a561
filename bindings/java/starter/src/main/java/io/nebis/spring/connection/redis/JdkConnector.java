// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection.redis;

import io.nebis.engine.RedisHost.Endpoint;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.GeneralSecurityException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.pem.PemSslStoreBundle;
import org.springframework.boot.ssl.pem.PemSslStoreDetails;
import org.springframework.core.NestedExceptionUtils;

/** Connects with the JDK's sockets and TLS. The engine logs in. */
final class JdkConnector implements Connector {
    private final SslBundle bundle;

    /** The bundle may be null. The section's PEM files take precedence over it. */
    JdkConnector(SslBundle bundle) {
        this.bundle = bundle;
    }

    @Override
    public RedisStream connect(Endpoint endpoint) throws IOException, GeneralSecurityException {
        Socket socket = open(endpoint);
        try {
            socket.setTcpNoDelay(true);
            socket.setKeepAlive(true);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            return SocketStream.start(endpoint.tls() ? secure(socket, endpoint) : socket);
        } catch (IOException | GeneralSecurityException | RuntimeException e) {
            socket.close();
            throw e;
        }
    }

    private static Socket open(Endpoint endpoint) throws IOException {
        InetAddress[] addresses = InetAddress.getAllByName(endpoint.host());
        for (int i = 0;; i++) {
            Socket socket = new Socket();
            try {
                socket.connect(new InetSocketAddress(addresses[i], endpoint.port()), TIMEOUT_MILLIS / addresses.length);
                return socket;
            } catch (IOException e) {
                socket.close();
                if (i == addresses.length - 1) {
                    throw e;
                }
            }
        }
    }

    private Socket secure(Socket plain, Endpoint endpoint) throws IOException, GeneralSecurityException {
        String name = endpoint.serverName().isEmpty() ? endpoint.host() : endpoint.serverName();
        SSLSocket socket = (SSLSocket) context(endpoint).getSocketFactory()
                .createSocket(plain, name, endpoint.port(), true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        if (bundle != null) {
            parameters.setProtocols(bundle.getOptions().getEnabledProtocols());
            parameters.setCipherSuites(bundle.getOptions().getCiphers());
        }
        socket.setSSLParameters(parameters);
        socket.startHandshake();
        return socket;
    }

    private SSLContext context(Endpoint endpoint) throws GeneralSecurityException {
        PemSslStoreDetails key = endpoint.certFile().isEmpty() ? null : PemSslStoreDetails
                .forCertificate("file:" + endpoint.certFile()).withPrivateKey("file:" + endpoint.keyFile());
        PemSslStoreDetails trust = endpoint.caFile().isEmpty() ? null
                : PemSslStoreDetails.forCertificate("file:" + endpoint.caFile());
        if (key == null && trust == null) {
            return bundle == null ? SSLContext.getDefault() : bundle.createSslContext();
        }
        try {
            SslBundle files = SslBundle.of(new PemSslStoreBundle(key, trust));
            SSLContext context = SSLContext.getInstance("TLS");
            context.init((key == null && bundle != null ? bundle : files).getManagers().getKeyManagers(),
                    (trust == null && bundle != null ? bundle : files).getManagers().getTrustManagers(), null);
            return context;
        } catch (RuntimeException e) {
            throw new GeneralSecurityException("tls-ca-file, tls-cert-file and tls-key-file must be readable PEM "
                    + "files: " + NestedExceptionUtils.getMostSpecificCause(e).getMessage(), e);
        }
    }
}
