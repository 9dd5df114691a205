FROM docker.io/library/node:22
WORKDIR /chaincode
COPY . .
RUN --mount=type=cache,target=/root/.npm npm ci && npm run build --if-present && chmod -R a+rX .
ENTRYPOINT ["node_modules/.bin/fabric-chaincode-node", "server"]
