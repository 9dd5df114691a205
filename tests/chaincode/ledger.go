package main

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"github.com/hyperledger/fabric-chaincode-go/pkg/statebased"
	"github.com/hyperledger/fabric-chaincode-go/shim"
)

// The functions for tests of `fabkube ledger`. A missing argument panics, which a test relies on.
var ledgerFunctions = map[string]func(stub shim.ChaincodeStubInterface, arguments []string) (any, error){
	// delete KEY
	"delete": func(stub shim.ChaincodeStubInterface, arguments []string) (any, error) {
		return nil, stub.DelState(arguments[0])
	},
	// bytes KEY HEX
	"bytes": func(stub shim.ChaincodeStubInterface, arguments []string) (any, error) {
		value, _ := hex.DecodeString(arguments[1])
		return nil, stub.PutState(arguments[0], value)
	},
	// composite TEXT TYPE ATTRIBUTE…
	"composite": func(stub shim.ChaincodeStubInterface, arguments []string) (any, error) {
		key, _ := stub.CreateCompositeKey(arguments[1], arguments[2:])
		return nil, stub.PutState(key, []byte(arguments[0]))
	},
	// many PREFIX NUMBER
	"many": func(stub shim.ChaincodeStubInterface, arguments []string) (any, error) {
		number, err := strconv.Atoi(arguments[1])
		for n := 0; n < number && err == nil; n++ {
			err = stub.PutState(fmt.Sprintf("%s%02d", arguments[0], n), []byte(fmt.Sprintf(`{"size":%d}`, n)))
		}
		return nil, err
	},
	// guard KEY MSP: from now on, only this organization endorses the key.
	"guard": func(stub shim.ChaincodeStubInterface, arguments []string) (any, error) {
		policy, _ := statebased.NewStateEP(nil)
		_ = policy.AddOrgs(statebased.RoleTypePeer, arguments[1])
		encoded, _ := policy.Policy()
		return nil, stub.SetStateValidationParameter(arguments[0], encoded)
	},
	// copy FROM TO DURATION: the pause lets another transaction overtake this one.
	"copy": func(stub shim.ChaincodeStubInterface, arguments []string) (any, error) {
		value, _ := stub.GetState(arguments[0])
		pause(arguments[2])
		return nil, stub.PutState(arguments[1], value)
	},
	// count START END TO DURATION
	"count": func(stub shim.ChaincodeStubInterface, arguments []string) (any, error) {
		found, _ := values(stub.GetStateByRange(arguments[0], arguments[1]))
		pause(arguments[3])
		return nil, stub.PutState(arguments[2], []byte(strconv.Itoa(len(found))))
	},
	// clock KEY: each endorser writes another value.
	"clock": func(stub shim.ChaincodeStubInterface, arguments []string) (any, error) {
		return nil, stub.PutState(arguments[0], []byte(time.Now().Format(time.RFC3339Nano)))
	},
	// all: the simple keys, each with its value.
	"all": func(stub shim.ChaincodeStubInterface, _ []string) (any, error) {
		return values(stub.GetStateByRange("", ""))
	},
	// composites TYPE ATTRIBUTE…
	"composites": func(stub shim.ChaincodeStubInterface, arguments []string) (any, error) {
		return values(stub.GetStateByPartialCompositeKey(arguments[0], arguments[1:]))
	},
	// hash COLLECTION KEY
	"hash": func(stub shim.ChaincodeStubInterface, arguments []string) (any, error) {
		hash, err := stub.GetPrivateDataHash(arguments[0], arguments[1])
		return hex.EncodeToString(hash), err
	},
	// history KEY: the ID of each transaction, and its value.
	"history": func(stub shim.ChaincodeStubInterface, arguments []string) (any, error) {
		found := [][2]any{}
		changes, err := stub.GetHistoryForKey(arguments[0])
		for err == nil && changes.HasNext() {
			change, _ := changes.Next()
			found = append(found, [2]any{change.TxId, shown(change.Value)})
		}
		return found, err
	},
}

func pause(duration string) {
	length, _ := time.ParseDuration(duration)
	time.Sleep(length)
}

func values(keys shim.StateQueryIteratorInterface, err error) ([][2]any, error) {
	found := [][2]any{}
	for err == nil && keys.HasNext() {
		pair, _ := keys.Next()
		found = append(found, [2]any{pair.Key, shown(pair.Value)})
	}
	return found, err
}

// A JSON object as it is, and everything else as hex.
func shown(value []byte) any {
	if json.Valid(value) && value[0] == '{' {
		return json.RawMessage(value)
	}
	return hex.EncodeToString(value)
}

func asJSON(answer any) []byte {
	if answer == nil {
		return nil
	}
	encoded, _ := json.Marshal(answer)
	return encoded
}
