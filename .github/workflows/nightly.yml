# Searches with fresh seeds, and the tests that are too slow for each change. A failure prints its command and SEED.
# The schedule runs them only if the repository variable NIGHTLY is set, so that a copy of the repository costs nothing.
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
    if: github.event_name != 'schedule' || vars.NIGHTLY != ''
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: debian:bookworm
      options: --init --cap-add=NET_ADMIN --cap-add=SYS_ADMIN --security-opt apparmor=unconfined --device=/dev/net/tun
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: servers, command: make test-nightly GROUP=servers }
          - { name: guards, command: make test-nightly GROUP=guards }
          - { name: server-guards, command: make test-nightly GROUP=server-guards }
          - { name: repeat, command: make test-nightly GROUP=repeat }
          - { name: race-and-js, command: make test-nightly GROUP=race-and-js }
          - { name: fuzz, command: make test-nightly GROUP=fuzz }
          - { name: mutants, command: make test-nightly GROUP=mutants }
          - { name: gaps, command: make test-nightly GROUP=gaps }
          - { name: lab, command: make test-nightly GROUP=lab }
          - { name: lab-commands, command: make test-nightly GROUP=lab-commands }
          - { name: browsers, command: make test-nightly GROUP=browsers }
          - { name: browser-apps, command: make test-nightly GROUP=browser-apps }
          - { name: release, command: make test-nightly GROUP=release }
          - { name: benchmarks, command: make test-nightly GROUP=benchmarks }
          - { name: next Go, command: .ci/next-go }
    env:
      TABRAFT_TEST_STRICT: "1"
    steps:
      - run: apt-get update -q && apt-get install -qy --no-install-recommends ca-certificates bzip2 curl git make patch
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: ./.github/setup
      - if: matrix.name == 'lab-commands'
        uses: mamba-org/setup-micromamba@v3 # which installs PowerShell
      - run: make install-test-deps
      - run: ${{ matrix.command }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: traces-${{ strategy.job-index }}
          path: |
            www/e2e/traces
            build/*.trace
            **/testdata/fuzz
          if-no-files-found: ignore
