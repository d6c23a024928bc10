# Runs the checks that take too long for every change.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  check:
    strategy:
      fail-fast: false
      matrix:
        stages:
          - soak # all seeds, and every test with goroutines under the race detector
          - fresh-lives # the simulator with new seeds
          - fuzz
          - cross
          - test-release # the tests on the optimized build
    uses: ./.github/workflows/stages.yml
    with:
      stages: ${{ matrix.stages }}
      minutes: 300
