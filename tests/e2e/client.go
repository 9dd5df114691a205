// An application in the cluster, which calls the chaincode `store` through the gateway Service. /user has the Secret of its user.
//
// It prints `peer NAME` for each new connection, and `done KEY SECONDS` for each committed transaction. It ends if it loses a call.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"flag"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/hyperledger/fabric-gateway/pkg/client"
	"github.com/hyperledger/fabric-gateway/pkg/identity"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
)

// A limit for each step of a call, so that a step that hangs leaves time for another attempt.
const timeout = 10 * time.Second

var (
	user     = flag.String("user", "/user", "the folder with the user's Secret")
	patience = flag.Duration("patience", time.Minute, "how long to retry a call")
)

func main() {
	flag.Parse()
	// The Service may choose peers at random, but it will hardly miss one so many times.
	for range 30 {
		connection, store := connect()
		must(store.EvaluateTransaction("get", "first"))
		connection.Close()
	}

	// Like a real application, this keeps one connection, and leaves it to gRPC to reconnect.
	_, store := connect()
	for number := 0; ; number++ {
		key, start := fmt.Sprint("call", number), time.Now()
		for {
			_, err := store.SubmitTransaction("put", key, "Ada")
			if err == nil {
				break
			}
			if time.Since(start) > *patience {
				log.Fatalln("lost", key, err)
			}
			log.Println("retrying", key, err)
			time.Sleep(time.Second)
		}
		fmt.Printf("done %s %.1f\n", key, time.Since(start).Seconds())
		time.Sleep(500 * time.Millisecond)
	}
}

func connect() (*grpc.ClientConn, *client.Contract) {
	// Without a `ServerName`, each peer's certificate must be valid for the Service's name.
	config := &tls.Config{RootCAs: x509.NewCertPool(), VerifyConnection: func(state tls.ConnectionState) error {
		fmt.Println("peer", state.PeerCertificates[0].Subject.CommonName)
		return nil
	}}
	config.RootCAs.AppendCertsFromPEM(read("ca.crt"))
	connection := must(grpc.NewClient(string(read("address")), grpc.WithTransportCredentials(credentials.NewTLS(config))))

	id := must(identity.NewX509Identity(string(read("msp-id")), must(identity.CertificateFromPEM(read("cert.pem")))))
	sign := must(identity.NewPrivateKeySign(must(identity.PrivateKeyFromPEM(read("key.pem")))))
	gateway := must(client.Connect(id, client.WithSign(sign), client.WithClientConnection(connection),
		client.WithEvaluateTimeout(timeout), client.WithEndorseTimeout(timeout),
		client.WithSubmitTimeout(timeout), client.WithCommitStatusTimeout(timeout)))
	return connection, gateway.GetNetwork("trade").GetContract("store")
}

func read(name string) []byte {
	return must(os.ReadFile(*user + "/" + name))
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatalln(err)
	}
	return value
}
