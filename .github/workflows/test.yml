# The jobs of .ci/run, the whole race and js tiers, the fast tier on macOS and Windows, and the newest Go.
name: test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  linux:
    name: ${{ matrix.target }}, Go ${{ matrix.go }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # As root in Debian the browser tests get Debian's browsers and, with these capabilities, a private network.
    container:
      image: debian:bookworm
      options: --init --cap-add=NET_ADMIN --cap-add=SYS_ADMIN --security-opt apparmor=unconfined --device=/dev/net/tun
    strategy:
      fail-fast: false
      matrix:
        target: [lint, test, test-long, test-lab, test-race, test-js, test-browser]
        go: ["1.26"]
        include:
          - { target: test, go: "1.27" }
          - { target: test-lab, go: "1.27" }
          - { target: test-browser, go: "1.27" }
    env:
      TABRAFT_TEST_STRICT: "1"
    steps:
      - run: apt-get update -q && apt-get install -qy --no-install-recommends ca-certificates curl git make patch
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # tests clone this repository, and install from the clone
      - uses: ./.github/setup
        with:
          go: ${{ matrix.go }}
      - run: .ci/install gate
      - run: make ${{ matrix.target }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: traces-${{ matrix.target }}-${{ matrix.go }}
          path: www/e2e/traces
          if-no-files-found: ignore

  macos:
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/setup
      - run: make test

  windows:
    runs-on: windows-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/setup
      - run: go run ./www/dev test
      - run: go run ./www/dev test-lab PKG=./www/internal/lab RUN=TestPrintedCommandsWorkWhenPasted
