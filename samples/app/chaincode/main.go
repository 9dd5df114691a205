// A chaincode that stores assets and their owners, and runs as a service.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"os"

	"github.com/hyperledger/fabric-chaincode-go/v2/shim"
	"github.com/hyperledger/fabric-contract-api-go/v2/contractapi"
)

type Asset struct {
	ID    string `json:"id"`
	Owner string `json:"owner"`
}

// Contract has a transaction for each of its exported methods.
type Contract struct {
	contractapi.Contract
}

// Create stores a new asset.
func (*Contract) Create(ctx contractapi.TransactionContextInterface, id, owner string) error {
	existing, err := ctx.GetStub().GetState(id)
	if err != nil {
		return err
	}
	if existing != nil {
		return fmt.Errorf("asset %s already exists", id)
	}
	return put(ctx, &Asset{ID: id, Owner: owner})
}

// Read returns an asset.
func (*Contract) Read(ctx contractapi.TransactionContextInterface, id string) (*Asset, error) {
	bytes, err := ctx.GetStub().GetState(id)
	if err != nil {
		return nil, err
	}
	if bytes == nil {
		return nil, fmt.Errorf("asset %s does not exist", id)
	}
	asset := new(Asset)
	return asset, json.Unmarshal(bytes, asset)
}

func put(ctx contractapi.TransactionContextInterface, asset *Asset) error {
	bytes, err := json.Marshal(asset)
	if err != nil {
		return err
	}
	if err := ctx.GetStub().SetEvent("AssetChanged", bytes); err != nil {
		return err
	}
	return ctx.GetStub().PutState(asset.ID, bytes)
}

// fabkube sets these environment variables.
func main() {
	chaincode, err := contractapi.NewChaincode(new(Contract))
	if err != nil {
		log.Fatal(err)
	}
	server := shim.ChaincodeServer{
		CCID:     os.Getenv("CHAINCODE_ID"),
		Address:  os.Getenv("CHAINCODE_SERVER_ADDRESS"),
		CC:       chaincode,
		TLSProps: shim.TLSProperties{Disabled: os.Getenv("CHAINCODE_TLS_DISABLED") == "true"},
	}
	if !server.TLSProps.Disabled {
		server.TLSProps.Key = readFile(os.Getenv("CHAINCODE_TLS_KEY"))
		server.TLSProps.Cert = readFile(os.Getenv("CHAINCODE_TLS_CERT"))
	}
	log.Fatal(server.Start())
}

func readFile(path string) []byte {
	bytes, err := os.ReadFile(path)
	if err != nil {
		log.Fatal(err)
	}
	return bytes
}
