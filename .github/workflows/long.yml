name: Long tests
on:
  schedule:
    - cron: "17 2 * * 1,4"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  long:
    strategy:
      fail-fast: false
      matrix:
        include:
          - run: make test-long
          # Under load and in random order, to find unstable fixtures. Each round prints its seed, and nothing is retried.
          - run: make test-shuffled GROUP=spring ARGS='--rounds 3'
          - run: make test-shuffled GROUP=gateway ARGS='--rounds 3'
    name: ${{ matrix.run }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: debian:12
      # Tests create network namespaces and mount small disks.
      options: --privileged --init
    steps:
      # Without git, the checkout has no repository, and the lints need one.
      - run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates make
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: tools/toolchain
      - run: ${{ matrix.run }}
