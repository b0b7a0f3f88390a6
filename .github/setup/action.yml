name: setup
description: Installs Go and Node, with Go's caches.

inputs:
  go:
    description: The version of Go.
    default: "1.26"

runs:
  using: composite
  steps:
    - uses: actions/setup-go@v6
      with:
        go-version: ${{ inputs.go }}
        check-latest: true
        cache-dependency-path: "**/go.sum"
    - uses: actions/setup-node@v5
      with:
        node-version: "22"
        package-manager-cache: false
    # In a container the checkout belongs to another user.
    # setup-go forbids other toolchains, which the lab's tests fetch.
    - shell: bash
      run: |
        git config --global --add safe.directory "$PWD"
        echo GOTOOLCHAIN=auto >>"$GITHUB_ENV"
