// A client that calls a chaincode through the gateway of a peer. `fabkube connect` sets its environment variables.
import { createPrivateKey } from 'node:crypto';
import { subscribe } from 'node:diagnostics_channel';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import grpc from '@grpc/grpc-js';
import { checkpointers, connect, GatewayError, hash, signers } from '@hyperledger/fabric-gateway';

// In a new network, organizations take up to half a minute to find each other's peers. Until then, calls fail with FAILED_PRECONDITION.
const retries = {
    methodConfig: [{
        name: [{ service: 'gateway.Gateway' }],
        retryPolicy: {
            retryableStatusCodes: ['FAILED_PRECONDITION'],
            maxAttempts: 5, initialBackoff: '3s', maxBackoff: '12s', backoffMultiplier: 2,
        },
    }],
};

// The deadline of each call includes the retries above, which wait up to 40 seconds in total.
const deadline = () => ({ deadline: Date.now() + 60_000 });

// These errors can mean that the connection was lost. Waiting does not fix others, such as PERMISSION_DENIED.
const transient = [grpc.status.UNAVAILABLE, grpc.status.CANCELLED, grpc.status.INTERNAL, grpc.status.UNKNOWN];

// grpc-js has no connect timeout, and would wait over two minutes for a dead machine. This sets one for all sockets of the process.
subscribe('net.client.socket', ({ socket }) => {
    setTimeout(() => socket.connecting && socket.destroy(new Error('connect timed out')), 20_000).unref();
});

const [mode, transaction, ...args] = process.argv.slice(2);
const isCall = ['submit', 'evaluate'].includes(mode) && transaction;
if (!isCall && (mode !== 'events' || transaction)) {
    console.error('Usage: client submit|evaluate TRANSACTION [ARGUMENT...]\n       client events');
    process.exit(2);
}

const client = new grpc.Client(env('PEER_ENDPOINT'), tlsCredentials(), {
    'grpc.ssl_target_name_override': env('PEER_HOST_ALIAS'),
    // Keepalives detect a dead machine within 95 seconds. Peers close the connection if they get more than one a minute.
    'grpc.keepalive_time_ms': 75_000,
    'grpc.keepalive_timeout_ms': 20_000,
    'grpc.keepalive_permit_without_calls': 1,
    // gRPC accepts 4 MB by default, but a transaction can be as large as a block.
    'grpc.max_receive_message_length': 100 << 20,
    'grpc.service_config': JSON.stringify(retries),
});
const key = createPrivateKey(readFirst(env('KEY_DIRECTORY_PATH')));
const gateway = connect({
    client,
    identity: { mspId: env('MSP_ID'), credentials: readFirst(env('CERT_DIRECTORY_PATH')) },
    signer: signers.newPrivateKeySigner(key),
    // Ed25519 signs the whole message, and ECDSA its hash.
    hash: key.asymmetricKeyType === 'ed25519' ? hash.none : hash.sha256,
    evaluateOptions: deadline,
    endorseOptions: deadline,
    submitOptions: deadline,
    commitStatusOptions: deadline,
});

try {
    const network = gateway.getNetwork(process.env.CHANNEL_NAME || 'mychannel');
    const contract = network.getContract(process.env.CHAINCODE_NAME || 'assets');
    if (mode === 'submit') {
        // Enough organizations endorse it, and it changes the ledger.
        const answer = await contract.submitTransaction(transaction, ...args);
        console.log('committed', new TextDecoder().decode(answer));
    } else if (mode === 'evaluate') {
        // One peer answers, and nothing changes.
        const answer = await contract.evaluateTransaction(transaction, ...args);
        console.log(new TextDecoder().decode(answer));
    } else {
        await printEvents(network, contract.getChaincodeName());
    }
} catch (error) {
    console.error(error.message);
    // Peers add the chaincode's own message as a detail.
    for (const detail of error.details ?? []) {
        console.error(`${detail.address}: ${detail.message}`);
    }
    process.exitCode = 1;
} finally {
    gateway.close();
    client.close();
}

// Prints the chaincode's events until the program is stopped. After an interruption, it resumes from a checkpoint.
async function printEvents(network, chaincode) {
    const checkpointer = await checkpointers.file(fileURLToPath(new URL('checkpoint.json', import.meta.url)));
    for (;;) {
        let events;
        try {
            // Without a checkpoint, start at block 0. The default is the next block, which skips events if the first stream breaks.
            events = await network.getChaincodeEvents(chaincode, { startBlock: 0n, checkpoint: checkpointer });
            for await (const event of events) {
                console.log(`${event.blockNumber} ${event.transactionId} ${event.eventName} ${new TextDecoder().decode(event.payload)}`);
                // Save the checkpoint last: a crash then repeats this event instead of losing it.
                await checkpointer.checkpointChaincodeEvent(event);
            }
        } catch (error) {
            if (!(error instanceof GatewayError && transient.includes(error.code))) {
                throw error;
            }
            console.error('reconnecting:', error.message);
        } finally {
            events?.close();
        }
        await sleep(3000);
    }
}

// Returns the settings that verify the peer. With mutual TLS, they include the user's TLS certificate.
function tlsCredentials() {
    const roots = readFileSync(env('TLS_CERT_PATH'));
    const certificate = process.env.CORE_PEER_TLS_CLIENTCERT_FILE;
    if (certificate) {
        return grpc.credentials.createSsl(roots, readFileSync(env('CORE_PEER_TLS_CLIENTKEY_FILE')), readFileSync(certificate));
    }
    return grpc.credentials.createSsl(roots);
}

// Returns a required environment variable.
function env(name) {
    if (!process.env[name]) {
        console.error(`${name} is not set; run this program with \`fabkube connect -- COMMAND\``);
        process.exit(1);
    }
    return process.env[name];
}

// Returns the content of the first file in a folder.
function readFirst(folder) {
    return readFileSync(join(folder, readdirSync(folder)[0]));
}
