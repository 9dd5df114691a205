// A client that calls a chaincode through the gateway of a peer. `fabkube connect` sets its environment variables.
package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hyperledger/fabric-gateway/pkg/client"
	"github.com/hyperledger/fabric-gateway/pkg/hash"
	"github.com/hyperledger/fabric-gateway/pkg/identity"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"
)

// In a new network, organizations take up to half a minute to find each other's peers. Until then, calls fail with FAILED_PRECONDITION.
const retries = `{"methodConfig": [{
	"name": [{"service": "gateway.Gateway"}],
	"retryPolicy": {
		"retryableStatusCodes": ["FAILED_PRECONDITION"],
		"maxAttempts": 5, "initialBackoff": "3s", "maxBackoff": "12s", "backoffMultiplier": 2
	}
}]}`

// The deadline of each call includes the retries above, which wait up to 40 seconds in total.
const timeout = time.Minute

// These errors can mean that the connection was lost. Waiting does not fix others, such as PERMISSION_DENIED.
var transient = []codes.Code{codes.Unavailable, codes.Canceled, codes.Internal, codes.Unknown}

func main() {
	log.SetFlags(0)
	isCall := len(os.Args) >= 3 && (os.Args[1] == "submit" || os.Args[1] == "evaluate")
	if !isCall && !slices.Equal(os.Args[1:], []string{"events"}) {
		log.Println("Usage: client submit|evaluate TRANSACTION [ARGUMENT...]\n       client events")
		os.Exit(2)
	}

	connection, err := grpc.NewClient(env("PEER_ENDPOINT"),
		grpc.WithTransportCredentials(credentials.NewTLS(tlsConfig())),
		// Keepalives detect a dead machine within 95 seconds. Peers close the connection if they get more than one a minute.
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 75 * time.Second, Timeout: 20 * time.Second, PermitWithoutStream: true}),
		// gRPC accepts 4 MB by default, but a transaction can be as large as a block.
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(100<<20)),
		grpc.WithDefaultServiceConfig(retries))
	check(err)
	defer connection.Close()
	id, sign, digest := signer()
	gateway, err := client.Connect(id, client.WithSign(sign), client.WithHash(digest), client.WithClientConnection(connection),
		client.WithEvaluateTimeout(timeout),
		client.WithEndorseTimeout(timeout),
		client.WithSubmitTimeout(timeout),
		client.WithCommitStatusTimeout(timeout))
	check(err)
	defer gateway.Close()

	network := gateway.GetNetwork(cmp.Or(os.Getenv("CHANNEL_NAME"), "mychannel"))
	contract := network.GetContract(cmp.Or(os.Getenv("CHAINCODE_NAME"), "assets"))
	switch os.Args[1] {
	case "submit":
		// Enough organizations endorse it, and it changes the ledger.
		answer, err := contract.SubmitTransaction(os.Args[2], os.Args[3:]...)
		check(err)
		fmt.Println("committed", string(answer))
	case "evaluate":
		// One peer answers, and nothing changes.
		answer, err := contract.EvaluateTransaction(os.Args[2], os.Args[3:]...)
		check(err)
		fmt.Println(string(answer))
	case "events":
		printEvents(network, contract.ChaincodeName())
	}
}

// printEvents prints the chaincode's events until the program is stopped. After an interruption, it resumes from a checkpoint.
func printEvents(network *client.Network, chaincode string) {
	checkpointer, err := client.NewFileCheckpointer("checkpoint.json")
	check(err)
	defer checkpointer.Close()
	for {
		// Without a checkpoint, start at block 0. The default is the next block, which skips events if the first stream breaks.
		request, err := network.NewChaincodeEventsRequest(chaincode, client.WithStartBlock(0), client.WithCheckpoint(checkpointer))
		check(err)
		// The SDK closes the channel without an error, so ask gRPC why the stream ended.
		ended := make(chan error, 1)
		events, err := request.Events(context.Background(), grpc.OnFinish(func(err error) { ended <- err }))
		if err == nil {
			for event := range events {
				fmt.Println(event.BlockNumber, event.TransactionID, event.EventName, string(event.Payload))
				// Save the checkpoint last: a crash then repeats this event instead of losing it.
				check(checkpointer.CheckpointChaincodeEvent(event))
			}
			err = <-ended
		}
		if err != nil {
			if !slices.Contains(transient, status.Code(err)) {
				log.Fatalln(err)
			}
			log.Println("reconnecting:", err)
		}
		time.Sleep(3 * time.Second)
	}
}

// tlsConfig returns the settings that verify the peer. With mutual TLS, they include the user's TLS certificate.
func tlsConfig() *tls.Config {
	roots, err := os.ReadFile(env("TLS_CERT_PATH"))
	check(err)
	config := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: env("PEER_HOST_ALIAS")}
	config.RootCAs.AppendCertsFromPEM(roots)
	if certificate := os.Getenv("CORE_PEER_TLS_CLIENTCERT_FILE"); certificate != "" {
		pair, err := tls.LoadX509KeyPair(certificate, env("CORE_PEER_TLS_CLIENTKEY_FILE"))
		check(err)
		config.Certificates = []tls.Certificate{pair}
	}
	return config
}

// signer returns the user's identity, a function that signs with the private key, and the hash for that kind of key.
func signer() (identity.Identity, identity.Sign, hash.Hash) {
	certificate, err := identity.CertificateFromPEM(readFirst(env("CERT_DIRECTORY_PATH")))
	check(err)
	id, err := identity.NewX509Identity(env("MSP_ID"), certificate)
	check(err)
	key, err := identity.PrivateKeyFromPEM(readFirst(env("KEY_DIRECTORY_PATH")))
	check(err)
	sign, err := identity.NewPrivateKeySign(key)
	check(err)
	// Ed25519 signs the whole message, and ECDSA its hash.
	if certificate.PublicKeyAlgorithm == x509.Ed25519 {
		return id, sign, hash.NONE
	}
	return id, sign, hash.SHA256
}

// env returns a required environment variable.
func env(name string) string {
	value := os.Getenv(name)
	if value == "" {
		log.Fatalf("%s is not set; run this program with `fabkube connect -- COMMAND`", name)
	}
	return value
}

// readFirst returns the content of the first file in a folder.
func readFirst(folder string) []byte {
	files, err := os.ReadDir(folder)
	check(err)
	if len(files) == 0 {
		log.Fatalf("%s is empty", folder)
	}
	bytes, err := os.ReadFile(filepath.Join(folder, files[0].Name()))
	check(err)
	return bytes
}

// check ends the program if there is an error. Peers add the chaincode's own message as a detail.
func check(err error) {
	if err != nil {
		log.Fatalln(err, status.Convert(err).Details())
	}
}
