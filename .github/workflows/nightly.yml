# Searches with fresh seeds, and the tests that are too slow for each change. A failure prints the SEED that repeats it.
name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly:
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: debian:bookworm
      options: --init --cap-add=NET_ADMIN --cap-add=SYS_ADMIN --security-opt apparmor=unconfined --device=/dev/net/tun
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: nightly tier, command: make test-nightly MINUTES=240 }
          - { name: long forms in browsers, command: make test-nightly PKG=./www/e2e MINUTES=170 TABRAFT_LONG=10 }
          - { name: benchmarks, command: make test-nightly RUN=NoSlowerThanBase }
          - { name: next Go, command: .ci/next-go }
          - { name: soak, command: make soak MINUTES=30 }
          - { name: simulator, command: make sim FIRST=$((GITHUB_RUN_NUMBER * 10000)) SEEDS=10000 }
          - { name: mutants of the core, command: make mutate }
    env:
      TABRAFT_TEST_STRICT: "1"
    steps:
      - run: apt-get update -q && apt-get install -qy --no-install-recommends ca-certificates curl git make patch
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: ./.github/setup
      - run: make install-test-deps
      - run: ${{ matrix.command }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: traces-${{ strategy.job-index }}
          path: |
            www/e2e/traces
            build/*.trace
          if-no-files-found: ignore
