// A chaincode for fabkube's tests: it keeps texts under keys. It is a service or dials its peer, as its pod is told.
package main

import (
	"flag"
	"fmt"
	"log"
	"os"

	"github.com/hyperledger/fabric-chaincode-go/shim"
	"github.com/hyperledger/fabric-protos-go/peer"
)

type store struct{}

func (store) Init(shim.ChaincodeStubInterface) peer.Response {
	return shim.Success(nil)
}

// Invoke takes `put KEY TEXT` and `get KEY`, and for private data `hide COLLECTION KEY TEXT` and
// `reveal COLLECTION KEY`. `measure KEY` returns the length of transient data and emits an event.
// `pid` has another result at each endorser. ledger.go has more functions.
func (store) Invoke(stub shim.ChaincodeStubInterface) peer.Response {
	function, arguments := stub.GetFunctionAndParameters()
	switch {
	case function == "put" && len(arguments) == 2:
		if err := stub.PutState(arguments[0], []byte(arguments[1])); err != nil {
			return shim.Error(err.Error())
		}
		return shim.Success(nil)
	case function == "get" && len(arguments) == 1:
		text, err := stub.GetState(arguments[0])
		if err != nil {
			return shim.Error(err.Error())
		}
		return shim.Success(text)
	case function == "hide" && len(arguments) == 3:
		if err := stub.PutPrivateData(arguments[0], arguments[1], []byte(arguments[2])); err != nil {
			return shim.Error(err.Error())
		}
		return shim.Success(nil)
	case function == "reveal" && len(arguments) == 2:
		text, err := stub.GetPrivateData(arguments[0], arguments[1])
		if err != nil {
			return shim.Error(err.Error())
		}
		return shim.Success(text)
	case function == "measure" && len(arguments) == 1:
		transient, err := stub.GetTransient()
		if err == nil {
			err = stub.SetEvent("measured", nil)
		}
		if err != nil {
			return shim.Error(err.Error())
		}
		return shim.Success([]byte(fmt.Sprint(len(transient[arguments[0]]))))
	case function == "pid":
		return shim.Success([]byte(fmt.Sprint(os.Getpid())))
	case ledgerFunctions[function] != nil:
		answer, err := ledgerFunctions[function](stub, arguments)
		if err != nil {
			return shim.Error(err.Error())
		}
		return shim.Success(asJSON(answer))
	default:
		return shim.Error(fmt.Sprintf("%s of %d arguments is not known", function, len(arguments)))
	}
}

func read(variable string) []byte {
	bytes, err := os.ReadFile(os.Getenv(variable))
	if err != nil {
		log.Fatal(err)
	}
	return bytes
}

func main() {
	if os.Getenv("CHAINCODE_SERVER_ADDRESS") == "" {
		// Images have it in their command: `-peer.address=$CORE_PEER_ADDRESS`.
		if err := flag.Set("peer.address", os.Getenv("CORE_PEER_ADDRESS")); err != nil {
			log.Fatal(err)
		}
		log.Fatal(shim.Start(store{}))
	}
	tls := shim.TLSProperties{Disabled: os.Getenv("CHAINCODE_TLS_DISABLED") == "true"}
	if !tls.Disabled {
		tls.Key, tls.Cert = read("CHAINCODE_TLS_KEY"), read("CHAINCODE_TLS_CERT")
	}
	server := shim.ChaincodeServer{
		CCID:     os.Getenv("CHAINCODE_ID"),
		Address:  os.Getenv("CHAINCODE_SERVER_ADDRESS"),
		CC:       store{},
		TLSProps: tls,
	}
	log.Fatal(server.Start())
}
