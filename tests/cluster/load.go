// Fills or reads a ledger for `tests/cluster/ledger speed`. It runs under `fabkube connect`.
//
//	load write TRANSACTIONS   writes each key twice
//	load fetch BLOCKS         prints the milliseconds that it takes
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hyperledger/fabric-gateway/pkg/client"
	"github.com/hyperledger/fabric-gateway/pkg/identity"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
)

func main() {
	tls := must(credentials.NewClientTLSFromFile(os.Getenv("TLS_CERT_PATH"), os.Getenv("PEER_HOST_ALIAS")))
	connection := must(grpc.NewClient(os.Getenv("PEER_ENDPOINT"), grpc.WithTransportCredentials(tls),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(100<<20))))
	id := must(identity.NewX509Identity(os.Getenv("MSP_ID"), must(identity.CertificateFromPEM(read("CERT_DIRECTORY_PATH")))))
	sign := must(identity.NewPrivateKeySign(must(identity.PrivateKeyFromPEM(read("KEY_DIRECTORY_PATH")))))
	network := must(client.Connect(id, client.WithSign(sign), client.WithClientConnection(connection))).GetNetwork("mychannel")

	number := must(strconv.ParseInt(os.Args[2], 10, 64))
	if os.Args[1] == "write" {
		write(network.GetContract("store"), number)
		return
	}
	begin := time.Now()
	blocks := must(network.BlockEvents(context.Background(), client.WithStartBlock(0)))
	for ; number > 0; number-- {
		if <-blocks == nil {
			log.Fatal("the stream has ended")
		}
	}
	fmt.Println(time.Since(begin).Milliseconds())
}

func write(contract *client.Contract, transactions int64) {
	var next atomic.Int64
	var clients sync.WaitGroup
	for i := 0; i < 100; i++ {
		clients.Add(1)
		go func() {
			defer clients.Done()
			for n := next.Add(1); n <= transactions; n = next.Add(1) {
				key, value := fmt.Sprint("key", n%(transactions/2)), fmt.Sprintf(`{"owner":"Ada","color":"blue","size":%d}`, n)
				_, commit, err := contract.SubmitAsync("put", client.WithArguments(key, value))
				if err != nil {
					log.Fatal(err)
				}
				if n > transactions-100 {
					must(commit.Status())
				}
			}
		}()
	}
	clients.Wait()
}

// read returns the only file in the folder that a variable names.
func read(variable string) []byte {
	return must(os.ReadFile(must(filepath.Glob(os.Getenv(variable) + "/*"))[0]))
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
