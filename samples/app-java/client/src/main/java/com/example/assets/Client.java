package com.example.assets;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.CallOptions;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.Status.Code;
import io.grpc.TlsChannelCredentials;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.interfaces.ECPrivateKey;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.hyperledger.fabric.client.FileCheckpointer;
import org.hyperledger.fabric.client.Gateway;
import org.hyperledger.fabric.client.GatewayException;
import org.hyperledger.fabric.client.GatewayRuntimeException;
import org.hyperledger.fabric.client.Hash;
import org.hyperledger.fabric.client.Network;
import org.hyperledger.fabric.client.identity.Identities;
import org.hyperledger.fabric.client.identity.Signer;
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

    // The deadline of each call includes the retries above, which wait up to 40 seconds in total.
    private static final UnaryOperator<CallOptions> DEADLINE = options -> options.withDeadlineAfter(1, TimeUnit.MINUTES);

    // These errors can mean that the connection was lost. Waiting does not fix others, such as PERMISSION_DENIED.
    private static final List<Code> TRANSIENT = List.of(Code.UNAVAILABLE, Code.CANCELLED, Code.INTERNAL, Code.UNKNOWN);

    public static void main(String[] args) throws Exception {
        var isCall = args.length >= 2 && List.of("submit", "evaluate").contains(args[0]);
        if (!isCall && !List.of(args).equals(List.of("events"))) {
            System.err.println("Usage: client submit|evaluate TRANSACTION [ARGUMENT...]\n       client events");
            System.exit(2);
        }

        var connection = Grpc.newChannelBuilder(env("PEER_ENDPOINT"), tlsCredentials())
                .overrideAuthority(env("PEER_HOST_ALIAS"))
                // Keepalives detect a dead machine within 95 seconds. Peers close the connection if they get more than one a minute.
                .keepAliveTime(75, TimeUnit.SECONDS)
                .keepAliveTimeout(20, TimeUnit.SECONDS)
                .keepAliveWithoutCalls(true)
                // gRPC accepts 4 MB by default, but a transaction can be as large as a block.
                .maxInboundMessageSize(100 << 20)
                .defaultServiceConfig(RETRIES)
                .build();
        var identity = new X509Identity(env("MSP_ID"), Identities.readX509Certificate(readFirst(env("CERT_DIRECTORY_PATH"))));
        var key = Identities.readPrivateKey(readFirst(env("KEY_DIRECTORY_PATH")));
        var isEcdsa = key instanceof ECPrivateKey;
        var builder = Gateway.newInstance().identity(identity).connection(connection)
                .signer(isEcdsa ? Signers.newPrivateKeySigner(key) : ed25519Signer(key))
                // ECDSA signs the hash of a message, and Ed25519 the whole message.
                .hash(isEcdsa ? Hash.SHA256 : Hash.NONE)
                .evaluateOptions(DEADLINE)
                .endorseOptions(DEADLINE)
                .submitOptions(DEADLINE)
                .commitStatusOptions(DEADLINE);

        try (var gateway = builder.connect()) {
            var network = gateway.getNetwork(System.getenv().getOrDefault("CHANNEL_NAME", "mychannel"));
            var contract = network.getContract(System.getenv().getOrDefault("CHAINCODE_NAME", "assets"));
            if (args[0].equals("submit")) {
                // Enough organizations endorse it, and it changes the ledger.
                var answer = contract.submitTransaction(args[1], Arrays.copyOfRange(args, 2, args.length));
                System.out.println("committed " + new String(answer, UTF_8));
            } else if (args[0].equals("evaluate")) {
                // One peer answers, and nothing changes.
                var answer = contract.evaluateTransaction(args[1], Arrays.copyOfRange(args, 2, args.length));
                System.out.println(new String(answer, UTF_8));
            } else {
                printEvents(network, contract.getChaincodeName());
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

    /** Returns a signer for an Ed25519 key. `Signers` refuses such a key, because Java names its algorithm EdDSA. */
    private static Signer ed25519Signer(PrivateKey key) {
        return message -> {
            var signature = Signature.getInstance("Ed25519");
            signature.initSign(key);
            signature.update(message);
            return signature.sign();
        };
    }

    /** Prints the chaincode's events until the program is stopped. After an interruption, it resumes from a checkpoint. */
    private static void printEvents(Network network, String chaincode) throws IOException, InterruptedException {
        try (var checkpointer = new FileCheckpointer(Path.of(System.getProperty("checkpoint", "checkpoint.json")))) {
            while (true) {
                // Without a checkpoint, start at block 0. The default is the next block, which skips events if the first stream breaks.
                var request = network.newChaincodeEventsRequest(chaincode).startBlock(0).checkpoint(checkpointer).build();
                try (var events = request.getEvents()) {
                    while (events.hasNext()) {
                        var event = events.next();
                        System.out.println(event.getBlockNumber() + " " + event.getTransactionId() + " " + event.getEventName() + " "
                                + new String(event.getPayload(), UTF_8));
                        // Save the checkpoint last: a crash then repeats this event instead of losing it.
                        checkpointer.checkpointChaincodeEvent(event);
                    }
                } catch (GatewayRuntimeException error) {
                    if (!TRANSIENT.contains(error.getStatus().getCode())) {
                        throw error;
                    }
                    System.err.println("reconnecting: " + error.getCause().getMessage());
                }
                TimeUnit.SECONDS.sleep(3);
            }
        }
    }

    /** Returns the settings that verify the peer. With mutual TLS, they include the user's TLS certificate. */
    private static ChannelCredentials tlsCredentials() throws IOException {
        var tls = TlsChannelCredentials.newBuilder().trustManager(new File(env("TLS_CERT_PATH")));
        var certificate = System.getenv().getOrDefault("CORE_PEER_TLS_CLIENTCERT_FILE", "");
        if (!certificate.isEmpty()) {
            tls.keyManager(new File(certificate), new File(env("CORE_PEER_TLS_CLIENTKEY_FILE")));
        }
        return tls.build();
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
