// A client that calls a chaincode through the gateway of a peer. `fabkube connect` sets its environment variables.
package main

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"os"
	"path/filepath"

	"github.com/hyperledger/fabric-gateway/pkg/client"
	"github.com/hyperledger/fabric-gateway/pkg/identity"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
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

func main() {
	log.SetFlags(0)
	if len(os.Args) < 3 || (os.Args[1] != "submit" && os.Args[1] != "evaluate") {
		log.Println("Usage: client submit|evaluate TRANSACTION [ARGUMENT...]")
		os.Exit(2)
	}
	transaction, arguments := os.Args[2], os.Args[3:]

	connection, err := grpc.NewClient(env("PEER_ENDPOINT"),
		grpc.WithTransportCredentials(credentials.NewTLS(tlsConfig())),
		// gRPC accepts 4 MB by default, but a transaction can be as large as a block.
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(100<<20)),
		grpc.WithDefaultServiceConfig(retries))
	check(err)
	defer connection.Close()
	id, sign := signer()
	gateway, err := client.Connect(id, client.WithSign(sign), client.WithClientConnection(connection))
	check(err)
	defer gateway.Close()

	network := gateway.GetNetwork(cmp.Or(os.Getenv("CHANNEL_NAME"), "mychannel"))
	contract := network.GetContract(cmp.Or(os.Getenv("CHAINCODE_NAME"), "assets"))
	if os.Args[1] == "submit" {
		// Enough organizations endorse it, and it changes the ledger.
		answer, err := contract.SubmitTransaction(transaction, arguments...)
		check(err)
		fmt.Println("committed", string(answer))
	} else {
		// One peer answers, and nothing changes.
		answer, err := contract.EvaluateTransaction(transaction, arguments...)
		check(err)
		fmt.Println(string(answer))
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

// signer returns the user's identity and a function that signs with the private key.
func signer() (identity.Identity, identity.Sign) {
	certificate, err := identity.CertificateFromPEM(readFirst(env("CERT_DIRECTORY_PATH")))
	check(err)
	id, err := identity.NewX509Identity(env("MSP_ID"), certificate)
	check(err)
	key, err := identity.PrivateKeyFromPEM(readFirst(env("KEY_DIRECTORY_PATH")))
	check(err)
	sign, err := identity.NewPrivateKeySign(key)
	check(err)
	return id, sign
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
