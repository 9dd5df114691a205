package com.example.assets;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import org.hyperledger.fabric.contract.Context;
import org.hyperledger.fabric.contract.ContractInterface;
import org.hyperledger.fabric.contract.annotation.Contract;
import org.hyperledger.fabric.contract.annotation.Default;
import org.hyperledger.fabric.contract.annotation.Transaction;
import org.hyperledger.fabric.shim.ChaincodeException;

/** A chaincode that stores assets and their owners. */
@Contract
@Default
public final class Assets implements ContractInterface {
    private static final Gson JSON = new Gson();

    record Asset(String id, String owner) {}

    /** Stores a new asset. */
    @Transaction(name = "Create")
    public void create(Context ctx, String id, String owner) {
        if (!ctx.getStub().getStringState(id).isEmpty()) {
            throw new ChaincodeException("asset " + id + " already exists");
        }
        put(ctx, new Asset(id, owner));
    }

    /** Returns an asset as JSON. */
    @Transaction(name = "Read", intent = Transaction.TYPE.EVALUATE)
    public String read(Context ctx, String id) {
        var json = ctx.getStub().getStringState(id);
        if (json.isEmpty()) {
            throw new ChaincodeException("asset " + id + " does not exist");
        }
        return json;
    }

    private static void put(Context ctx, Asset asset) {
        var bytes = JSON.toJson(asset).getBytes(UTF_8);
        ctx.getStub().setEvent("AssetChanged", bytes);
        ctx.getStub().putState(asset.id(), bytes);
    }
}
