# Only a pushed tag publishes. Other runs do everything but the upload, so that a tag brings no surprise.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]
  schedule:
    - cron: "47 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run:
    shell: bash # with pipefail

jobs:
  version:
    runs-on: ubuntu-24.04
    outputs:
      image: ${{ steps.names.outputs.image }}
      version: ${{ steps.names.outputs.version }}
    steps:
      - uses: actions/checkout@9c091bb21b7c1c1d1991bb908d89e4e9dddfe3e0 # v7.0.0
        with: {persist-credentials: false}
      - name: Compare the tag with Cargo.toml
        id: names
        env:
          REPOSITORY: ${{ github.repository }}
        run: |
          version=$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml)
          if [[ $GITHUB_EVENT_NAME == push && $GITHUB_REF_NAME != "v$version" ]]; then
            echo "::error::the tag is $GITHUB_REF_NAME, but Cargo.toml has $version"
            exit 1
          fi
          echo "version=$version" >>"$GITHUB_OUTPUT"
          # Image names must be in lower case.
          echo "image=ghcr.io/${REPOSITORY,,}" >>"$GITHUB_OUTPUT"

  binary:
    needs: version
    runs-on: ${{ matrix.runner }}
    strategy:
      matrix:
        include:
          # musl, because a static glibc still loads the host's libraries to resolve names.
          - {runner: ubuntu-24.04, target: x86_64-unknown-linux-musl}
          - {runner: ubuntu-24.04-arm, target: aarch64-unknown-linux-musl}
          - {runner: macos-15-intel, target: x86_64-apple-darwin}
          - {runner: macos-15, target: aarch64-apple-darwin}
    env:
      TARGET: ${{ matrix.target }}
      ARCHIVE: fabkube-${{ matrix.target }}-v${{ needs.version.outputs.version }}.tar.gz
    steps:
      - uses: actions/checkout@9c091bb21b7c1c1d1991bb908d89e4e9dddfe3e0 # v7.0.0
        with: {persist-credentials: false}
      - if: runner.os == 'Linux'
        run: |
          sudo apt-get update && sudo apt-get install --yes musl-tools
          echo "CC_${TARGET//-/_}=musl-gcc" >>"$GITHUB_ENV"
      # The same Rust as in CI and in the Dockerfile.
      - run: rustup default 1.95.0 && rustup target add "$TARGET"
      # There is no cache, so that nothing from another run gets into a release.
      - run: .ci/package "$TARGET"
      - name: Render the golden files with the packed program
        run: |
          tar -xzf "$ARCHIVE" -C "$RUNNER_TEMP" fabkube
          FABKUBE_PROGRAM="$RUNNER_TEMP/fabkube" cargo test --locked --test it -- samples::
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: ${{ matrix.target }}
          path: ${{ env.ARCHIVE }}
          retention-days: 7

  image:
    # No image is pushed for a tag whose binaries fail.
    needs: [version, binary]
    runs-on: ${{ matrix.runner }}
    strategy:
      matrix:
        include:
          - {arch: amd64, runner: ubuntu-24.04}
          - {arch: arm64, runner: ubuntu-24.04-arm}
    permissions:
      contents: read
      packages: write
    env:
      IMAGE: ${{ needs.version.outputs.image }}:${{ needs.version.outputs.version }}-${{ matrix.arch }}
    steps:
      - uses: actions/checkout@9c091bb21b7c1c1d1991bb908d89e4e9dddfe3e0 # v7.0.0
        with: {persist-credentials: false}
      - run: docker build -t "$IMAGE" --build-arg "FABKUBE_TAG=$GITHUB_REF_NAME" --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
      - run: docker run --rm "$IMAGE" --version
      - name: Push the image
        if: github.event_name == 'push'
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io -u "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker push "$IMAGE"

  publish:
    needs: [version, binary, image]
    runs-on: ubuntu-24.04
    permissions:
      attestations: write
      contents: write
      id-token: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
      IMAGE: ${{ needs.version.outputs.image }}:${{ needs.version.outputs.version }}
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          merge-multiple: true
      - run: sha256sum fabkube-*.tar.gz >SHA256SUMS
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        if: github.event_name == 'push'
        with:
          subject-checksums: SHA256SUMS
      - name: Combine the images of both architectures
        id: image
        if: github.event_name == 'push'
        run: |
          docker login ghcr.io -u "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker buildx imagetools create -t "$IMAGE" "$IMAGE-amd64" "$IMAGE-arm64"
          digest=$(docker buildx imagetools inspect "$IMAGE" --format '{{json .Manifest}}' | jq -er .digest)
          echo "digest=$digest" >>"$GITHUB_OUTPUT"
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        if: github.event_name == 'push'
        with:
          subject-name: ${{ needs.version.outputs.image }}
          subject-digest: ${{ steps.image.outputs.digest }}
          push-to-registry: true
          create-storage-record: false
      - name: Create the release
        if: github.event_name == 'push'
        env:
          DIGEST: ${{ steps.image.outputs.digest }}
        run: |
          gh release create "$GITHUB_REF_NAME" fabkube-*.tar.gz SHA256SUMS --repo "$GITHUB_REPOSITORY" --verify-tag --notes-file - <<END
          See the [changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md). The image is \`$IMAGE@$DIGEST\`.

          To verify a download, run \`gh attestation verify FILE --repo $GITHUB_REPOSITORY\`.
          END
