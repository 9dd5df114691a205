// A client that calls a chaincode through the gateway of a peer. `fabkube connect` sets its environment variables.
import { createPrivateKey } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import grpc from '@grpc/grpc-js';
import { connect, hash, signers } from '@hyperledger/fabric-gateway';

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

const [mode, transaction, ...args] = process.argv.slice(2);
if (!['submit', 'evaluate'].includes(mode) || !transaction) {
    console.error('Usage: client submit|evaluate TRANSACTION [ARGUMENT...]');
    process.exit(2);
}

const client = new grpc.Client(env('PEER_ENDPOINT'), grpc.credentials.createSsl(readFileSync(env('TLS_CERT_PATH'))), {
    'grpc.ssl_target_name_override': env('PEER_HOST_ALIAS'),
    // gRPC accepts 4 MB by default, but a transaction can be as large as a block.
    'grpc.max_receive_message_length': 100 << 20,
    'grpc.service_config': JSON.stringify(retries),
});
const gateway = connect({
    client,
    identity: { mspId: env('MSP_ID'), credentials: readFirst(env('CERT_DIRECTORY_PATH')) },
    signer: signers.newPrivateKeySigner(createPrivateKey(readFirst(env('KEY_DIRECTORY_PATH')))),
    hash: hash.sha256,
});

try {
    const network = gateway.getNetwork(process.env.CHANNEL_NAME || 'mychannel');
    const contract = network.getContract(process.env.CHAINCODE_NAME || 'assets');
    if (mode === 'submit') {
        // Enough organizations endorse it, and it changes the ledger.
        const answer = await contract.submitTransaction(transaction, ...args);
        console.log('committed', new TextDecoder().decode(answer));
    } else {
        // One peer answers, and nothing changes.
        const answer = await contract.evaluateTransaction(transaction, ...args);
        console.log(new TextDecoder().decode(answer));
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
