# fabkube's own image, for the operator, flows and scheduled backups (docs/operator.md).
FROM rust:1-slim AS build
WORKDIR /src
COPY . .
# Static, so that the image needs no libraries. Only with a target named do build scripts stay as they are.
RUN target=$(rustc --print host-tuple) \
 && RUSTFLAGS="-C target-feature=+crt-static" cargo build --locked --release --target "$target" \
 && mv "target/$target/release/fabkube" /fabkube

FROM busybox:1.37
# S3 and Azure have certificates from public CAs.
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /fabkube /usr/local/bin/fabkube
USER 65534:65534
WORKDIR /work
ENTRYPOINT ["/usr/local/bin/fabkube"]
