// A chaincode that stores assets and their owners.
'use strict';

const { Contract } = require('fabric-contract-api');

// Each method is a transaction.
class Assets extends Contract {
    // Stores a new asset.
    async Create(ctx, id, owner) {
        const existing = await ctx.stub.getState(id);
        if (existing.length > 0) {
            throw new Error(`asset ${id} already exists`);
        }
        await put(ctx, { id, owner });
    }

    // Returns an asset.
    async Read(ctx, id) {
        const bytes = await ctx.stub.getState(id);
        if (bytes.length === 0) {
            throw new Error(`asset ${id} does not exist`);
        }
        return JSON.parse(bytes.toString());
    }
}

async function put(ctx, asset) {
    const bytes = Buffer.from(JSON.stringify(asset));
    ctx.stub.setEvent('AssetChanged', bytes);
    await ctx.stub.putState(asset.id, bytes);
}

exports.contracts = [Assets];
