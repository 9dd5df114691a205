package com.example.assets;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.Grpc;
import io.grpc.TlsChannelCredentials;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.hyperledger.fabric.client.Gateway;
import org.hyperledger.fabric.client.GatewayException;
import org.hyperledger.fabric.client.identity.Identities;
import org.hyperledger.fabric.client.identity.Signers;
import org.hyperledger.fabric.client.identity.X509Identity;

/** A client that calls a chaincode through the gateway of a peer. `fabkube connect` sets its environment variables. */
public final class Client {
    // In a new network, organizations take up to half a minute to find each other's peers. Until then, calls fail with FAILED_PRECONDITION.
    private static final Map<String, ?> RETRIES = Map.of("methodConfig", List.of(Map.of(
            "name", List.of(Map.of("service", "gateway.Gateway")),
            "retryPolicy", Map.of(
                    "retryableStatusCodes", List.of("FAILED_PRECONDITION"),
                    "maxAttempts", 5.0, "initialBackoff", "3s", "maxBackoff", "12s", "backoffMultiplier", 2.0))));

    public static void main(String[] args) throws Exception {
        if (args.length < 2 || !List.of("submit", "evaluate").contains(args[0])) {
            System.err.println("Usage: client submit|evaluate TRANSACTION [ARGUMENT...]");
            System.exit(2);
        }
        var transaction = args[1];
        var arguments = Arrays.copyOfRange(args, 2, args.length);

        var endpoint = env("PEER_ENDPOINT");
        var tls = TlsChannelCredentials.newBuilder().trustManager(new File(env("TLS_CERT_PATH"))).build();
        var connection = Grpc.newChannelBuilder(endpoint, tls)
                .overrideAuthority(env("PEER_HOST_ALIAS"))
                // gRPC accepts 4 MB by default, but a transaction can be as large as a block.
                .maxInboundMessageSize(100 << 20)
                .defaultServiceConfig(RETRIES)
                .build();
        var identity = new X509Identity(env("MSP_ID"), Identities.readX509Certificate(readFirst(env("CERT_DIRECTORY_PATH"))));
        var signer = Signers.newPrivateKeySigner(Identities.readPrivateKey(readFirst(env("KEY_DIRECTORY_PATH"))));

        try (var gateway = Gateway.newInstance().identity(identity).signer(signer).connection(connection).connect()) {
            var network = gateway.getNetwork(System.getenv().getOrDefault("CHANNEL_NAME", "mychannel"));
            var contract = network.getContract(System.getenv().getOrDefault("CHAINCODE_NAME", "assets"));
            if (args[0].equals("submit")) {
                // Enough organizations endorse it, and it changes the ledger.
                System.out.println("committed " + new String(contract.submitTransaction(transaction, arguments), UTF_8));
            } else {
                // One peer answers, and nothing changes.
                System.out.println(new String(contract.evaluateTransaction(transaction, arguments), UTF_8));
            }
        } catch (GatewayException error) {
            System.err.println(error.getMessage());
            // Peers add the chaincode's own message as a detail.
            error.getDetails().forEach(detail -> System.err.println(detail.getAddress() + ": " + detail.getMessage()));
            System.exit(1);
        } finally {
            connection.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
        }
    }

    /** Returns a required environment variable. */
    private static String env(String name) {
        var value = System.getenv(name);
        if (value == null || value.isEmpty()) {
            System.err.println(name + " is not set; run this program with `fabkube connect -- COMMAND`");
            System.exit(1);
        }
        return value;
    }

    /** Returns the content of the first file in a folder. */
    private static String readFirst(String folder) throws IOException {
        try (var files = Files.list(Path.of(folder))) {
            return Files.readString(files.findFirst().orElseThrow());
        }
    }
}
