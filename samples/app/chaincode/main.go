// A chaincode that stores assets and their owners.
package main

import (
	"encoding/json"
	"fmt"
	"log"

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

func main() {
	chaincode, err := contractapi.NewChaincode(new(Contract))
	if err != nil {
		log.Fatal(err)
	}
	// Environment variables say whether it listens as a server, or connects to the peer that has started it.
	log.Fatal(chaincode.Start())
}
