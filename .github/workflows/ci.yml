# Runs .ci/run, which installs the remaining tools and runs all tests and linters.
# To save time, that run keeps the quick tests of whole nodes out of the race detector. A nightly
# run of make test-go puts them under the detector too.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"

permissions:
  contents: read

concurrency:
  group: ci-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      # .ci/run needs Debian, Node and root access.
      image: node:20-bookworm
      # The tests create namespaces and mounts (--privileged), kill processes whose children
      # must be reaped (--init), and run Chromium and PostgreSQL (--shm-size).
      options: --privileged --init --shm-size 1g
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
          check-latest: true
          cache-dependency-path: |
            go.sum
            .ci/*/go.sum
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # Some tests create user namespaces as an ordinary user, which Ubuntu's kernel restricts.
      - name: Allow user namespaces
        run: echo 0 > /proc/sys/kernel/apparmor_restrict_unprivileged_userns
      # The checkout belongs to the runner's user, but the container runs as root.
      - name: Trust the checkout
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - if: github.event_name != 'schedule'
        run: .ci/run
      # Without the stage "test" before it, test-go leaves out no test.
      - if: github.event_name == 'schedule'
        run: .ci/run install test-go
        env:
          LIMIT: 60m
