// A client that calls a chaincode through the gateway of a peer.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"flag"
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

var (
	peer      = flag.String("peer", "localhost:7051", "`address` of a peer")
	org       = flag.String("org", "../crypto-config/peerOrganizations/org1.example.com", "`folder` with your organization's keys")
	mspID     = flag.String("msp-id", "Org1MSP", "MSP `ID` of your organization")
	user      = flag.String("user", "User1@org1.example.com", "`name` of the user who signs")
	channel   = flag.String("channel", "mychannel", "`name` of the channel")
	chaincode = flag.String("chaincode", "assets", "`name` of the chaincode")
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
	flag.Usage = func() {
		fmt.Fprintln(os.Stderr, "Usage: client [options] submit|evaluate TRANSACTION [ARGUMENT...]")
		flag.PrintDefaults()
	}
	flag.Parse()
	if flag.NArg() < 2 {
		flag.Usage()
		os.Exit(2)
	}

	connection, err := grpc.NewClient(*peer,
		grpc.WithTransportCredentials(credentials.NewTLS(&tls.Config{RootCAs: roots(), GetClientCertificate: certificate})),
		// gRPC accepts 4 MB by default, but a transaction can be as large as a block.
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(100<<20)),
		grpc.WithDefaultServiceConfig(retries))
	check(err)
	defer connection.Close()
	id, sign := signer()
	gateway, err := client.Connect(id, client.WithSign(sign), client.WithClientConnection(connection))
	check(err)
	defer gateway.Close()

	contract := gateway.GetNetwork(*channel).GetContract(*chaincode)
	switch transaction, arguments := flag.Arg(1), flag.Args()[2:]; flag.Arg(0) {
	case "submit": // enough organizations endorse it, and it changes the ledger
		answer, err := contract.SubmitTransaction(transaction, arguments...)
		check(err)
		fmt.Println("committed", string(answer))
	case "evaluate": // one peer answers, and nothing changes
		answer, err := contract.EvaluateTransaction(transaction, arguments...)
		check(err)
		fmt.Println(string(answer))
	default:
		flag.Usage()
		os.Exit(2)
	}
}

// roots returns the certificates that peers of the organization are verified with.
func roots() *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(read(*org, "msp/tlscacerts/*"))
	return pool
}

// certificate returns the user's TLS certificate, which peers need with mutual TLS.
func certificate(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
	pair, err := tls.X509KeyPair(read(*org, "users", *user, "tls/client.crt"), read(*org, "users", *user, "tls/client.key"))
	return &pair, err
}

// signer returns the user's identity and a function that signs with the private key.
func signer() (identity.Identity, identity.Sign) {
	certificate, err := identity.CertificateFromPEM(read(*org, "users", *user, "msp/signcerts/*"))
	check(err)
	id, err := identity.NewX509Identity(*mspID, certificate)
	check(err)
	key, err := identity.PrivateKeyFromPEM(read(*org, "users", *user, "msp/keystore/*"))
	check(err)
	sign, err := identity.NewPrivateKeySign(key)
	check(err)
	return id, sign
}

// read returns the content of the first file that matches the pattern.
func read(pattern ...string) []byte {
	path := filepath.Join(pattern...)
	files, err := filepath.Glob(path)
	check(err)
	if len(files) == 0 {
		log.Fatalf("no file matches %s", path)
	}
	bytes, err := os.ReadFile(files[0])
	check(err)
	return bytes
}

// check ends the program if there is an error. Peers add the chaincode's own message as a detail.
func check(err error) {
	if err != nil {
		log.Fatalln(err, status.Convert(err).Details())
	}
}
