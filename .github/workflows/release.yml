# Publishes a GitHub release for a tag such as v1.2.3, with archives, packages, container images
# and their checksums.
#
# To also push the image to a registry, set the repository variables IMAGE_REPOSITORY (such as
# registry.example.com/team/gemello) and REGISTRY_USER, and the secret REGISTRY_PASSWORD.
name: Release

on:
  push:
    # Tags such as v1.2.3-rc1 are left out. Their packages have a "~" in the file name, which
    # GitHub replaces, so the names would not match SHA256SUMS.
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions: {}

env:
  TAG: ${{ github.ref_name }}
  IMAGE_ARCHITECTURES: amd64 arm64

defaults:
  run:
    shell: bash

jobs:
  # Only this job runs code from the repository, and it has neither secrets nor write access.
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          # go.mod names the oldest usable version, but a release needs Go's security fixes.
          go-version: "1.26"
          check-latest: true
          # A release must not contain anything that another workflow has cached.
          cache: false
      - name: Check that the time zone rules are IANA's newest
        run: go run ./deploy/packaging -check-zones https://data.iana.org/time-zones/tzdb/version
      - name: Build the archives and packages
        run: make package VERSION="$TAG"
      # The images are not compressed, because Podman 4.3 (Debian 12) fails to load them with gzip.
      - name: Build the images
        run: |
          version=${TAG#v}
          image=localhost/gemello:$version
          for arch in $IMAGE_ARCHITECTURES; do
            file=gemello-image_${version}_$arch.tar
            tar -xzf "bin/packages/gemello_${version}_linux_$arch.tar.gz" -C bin \
              --strip-components 1 --wildcards '*/THIRD-PARTY-LICENSES'
            make image VERSION="$TAG" GOARCH="$arch" IMAGE="$image"
            podman save --output "bin/packages/$file" "$image"
            (cd bin/packages && sha256sum "$file" >> SHA256SUMS)
          done
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: bin/packages
          if-no-files-found: error
          compression-level: 0
          retention-days: 7

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: release
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum --check SHA256SUMS
          tree=$GITHUB_SERVER_URL/$GH_REPO/blob/$TAG
          gh release create "$TAG" ./* --verify-tag --title "gemello $TAG" --notes-file - <<NOTES
          * [Install gemello]($tree/docs/operate/install.md)
          * [Upgrade an existing hub]($tree/docs/operate/upgrade.md)
          * [Changelog]($tree/CHANGELOG.md)
          NOTES

  push-image:
    needs: publish
    if: vars.IMAGE_REPOSITORY != ''
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: release
      - name: Combine the images of all architectures
        run: |
          podman manifest create release
          for arch in $IMAGE_ARCHITECTURES; do
            podman manifest add release "docker-archive:$PWD/gemello-image_${TAG#v}_$arch.tar"
          done
      - name: Push the image
        env:
          IMAGE_REPOSITORY: ${{ vars.IMAGE_REPOSITORY }}
          REGISTRY_USER: ${{ vars.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        run: |
          podman login --username "$REGISTRY_USER" --password-stdin "${IMAGE_REPOSITORY%%/*}" <<< "$REGISTRY_PASSWORD"
          podman manifest push --all release "docker://$IMAGE_REPOSITORY:${TAG#v}"
