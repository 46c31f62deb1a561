name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
env:
  TAG: ${{ github.ref_name }}
  NEBIS_PROJECT_URL: ${{ github.server_url }}/${{ github.repository }}
jobs:
  ci:
    uses: ./.github/workflows/ci.yml
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: debian:12
      options: --privileged --init  # buildah mounts the image
    steps:
      - run: apt-get update && apt-get upgrade -y && apt-get install -y --no-install-recommends git ca-certificates make
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: tools/toolchain
      - run: make release
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: build/packages
          retention-days: 3
  publish:
    needs: [ci, build]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: packages
      - run: sha256sum --check SHA256SUMS
      - run: gh release view "$TAG" || gh release create "$TAG" --draft --verify-tag --title "Nebis ${TAG#v}" --notes "See CHANGELOG.md."
      - run: gh release upload "$TAG" ./* --clobber
