# Installs the tools, and runs some stages of .ci/run. The CI and nightly workflows call this
# workflow once for each job.
name: Stages

on:
  workflow_call:
    inputs:
      stages:
        description: The stages of .ci/run, separated by spaces
        type: string
        required: true
      minutes:
        description: The time limit of the job
        type: number
        required: true

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.minutes }}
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
      - run: .ci/run install ${{ inputs.stages }}
        env:
          # A Go test that hangs should print its stacks before the job is cancelled.
          LIMIT: 60m
