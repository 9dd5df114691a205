# fabkube's own image, for the operator, flows and scheduled backups (docs/guides/operator.md).
FROM rust:1.95.0-slim-trixie@sha256:e14e87345b4d5964ddcc3491d27ee046a0f23820f340c3c1e24da6880141f7c0 AS build
WORKDIR /src
COPY . .
# The git tag of a release. Only with it does the program pass for that release in `.fabkube-version`.
ARG FABKUBE_TAG
# Static, so that the image needs no libraries. Only with a target named do build scripts stay as they are.
RUN target=$(rustc --print host-tuple) \
 && RUSTFLAGS="-C target-feature=+crt-static" cargo build --locked --profile dist --target "$target" \
 && mv "target/$target/dist/fabkube" /fabkube

FROM busybox:1.37.0@sha256:a7dbc319b1438115a207e11930dc4bb3e643dcb3ec0bdd694bb36cd8fad289ec
# S3 and Azure have certificates from public CAs.
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /fabkube /usr/local/bin/fabkube
USER 65534:65534
WORKDIR /work
ENTRYPOINT ["/usr/local/bin/fabkube"]
