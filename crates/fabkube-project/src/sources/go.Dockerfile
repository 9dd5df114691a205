FROM docker.io/library/golang:1.26 AS build
WORKDIR /src
COPY . .
RUN --mount=type=cache,target=/go/pkg/mod --mount=type=cache,target=/root/.cache/go-build \
    CGO_ENABLED=0 GOTOOLCHAIN=auto go build -tags timetzdata -o /chaincode .

FROM scratch
COPY --from=build /chaincode /chaincode
ENTRYPOINT ["/chaincode"]
