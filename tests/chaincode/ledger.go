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
		return nil, stub.SetStateValidationParameter(arguments[0], endorsedBy(arguments[1]))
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
	// private EDIT…: each edit is `put COLLECTION KEY TEXT`, `delete COLLECTION KEY -` or `guard COLLECTION KEY MSP`.
	"private": func(stub shim.ChaincodeStubInterface, arguments []string) (any, error) {
		var err error
		for ; len(arguments) > 0 && err == nil; arguments = arguments[4:] {
			switch collection, key, text := arguments[1], arguments[2], arguments[3]; arguments[0] {
			case "put":
				err = stub.PutPrivateData(collection, key, []byte(text))
			case "delete":
				err = stub.DelPrivateData(collection, key)
			case "guard":
				err = stub.SetPrivateDataValidationParameter(collection, key, endorsedBy(text))
			}
		}
		return nil, err
	},
	// readable COLLECTION KEY…: the text of each such pair that this peer can read, by `COLLECTION KEY`.
	"readable": func(stub shim.ChaincodeStubInterface, arguments []string) (any, error) {
		texts := map[string]string{}
		for ; len(arguments) > 0; arguments = arguments[2:] {
			if text, err := stub.GetPrivateData(arguments[0], arguments[1]); err == nil {
				texts[arguments[0]+" "+arguments[1]] = string(text)
			}
		}
		return texts, nil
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

func endorsedBy(mspID string) []byte {
	policy, _ := statebased.NewStateEP(nil)
	_ = policy.AddOrgs(statebased.RoleTypePeer, mspID)
	encoded, _ := policy.Policy()
	return encoded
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
