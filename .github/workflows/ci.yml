name: CI
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:  # from a release
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  ci:
    strategy:
      fail-fast: false
      matrix:
        # The groups of tests/groups.cmake. A new machine has no record of passes, so each of them always runs.
        group: [gate, documents, core, headers, engines, proofs, records, tsan, asan, sql, postgres, mysql, redis, other-stores,
                brokers, protocols, coordinators, gateway, receipts, commands, admin, dashboard, spring,
                spring-connections, spring-brokers, spring-crashes, spring-examples, spring-tutorial, examples, tools,
                tidy-engine, tidy-drivers, tidy-programs, tidy-tests]
    name: ${{ matrix.group }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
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
      - if: matrix.group == 'gate'
        run: .ci/run
      - if: matrix.group != 'gate'
        run: make test GROUP=${{ matrix.group }}
  ubuntu:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The runner's own image has MySQL, which conflicts with the MariaDB of `make test`.
    container:
      image: ubuntu:24.04
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates curl make
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: tools/toolchain
      - run: HOME=/root tests/systems/readme  # Maven ignores the runner's HOME
  jar:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container: debian:12
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates make
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: tools/toolchain
      - run: make test-platforms ARGS=--build-only
      # An artifact does not keep file modes.
      - run: tar -cf platforms.tar --exclude=build/portable/work build/platforms build/portable tests/platforms
      - uses: actions/upload-artifact@v4
        with:
          name: platforms
          path: platforms.tar
          retention-days: 3
  platform:
    needs: jar
    strategy:
      fail-fast: false
      matrix:
        include:
          - {target: macos-aarch64, runner: macos-15}
          - {target: macos-x86_64, runner: macos-15-intel}
          - {target: windows-x86_64, runner: windows-2022}
          - {target: linux-aarch64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: platforms
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-python@v5
        with:
          python-version: "3.15"
      - run: tar -xf platforms.tar
      - run: build/portable/${{ matrix.target }}/platform_test
      - run: python tests/platforms/application_test.py build/platforms ${{ matrix.target }} java
  alpine:
    needs: jar
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    container: eclipse-temurin:25-jre-alpine
    steps:
      - run: apk add python3
      - uses: actions/download-artifact@v4
        with:
          name: platforms
      - run: tar -xf platforms.tar
      - run: python3 tests/platforms/application_test.py build/platforms linux-musl-x86_64 java
