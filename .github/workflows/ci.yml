# Runs all default stages of .ci/run, side by side.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  check:
    strategy:
      fail-fast: false
      matrix:
        # test-go shares a job with test, so that it can leave out the tests that have passed.
        stages: [lint, package, test test-go, lives, test-sdk, test-console, test-docs]
    uses: ./.github/workflows/stages.yml
    with:
      stages: ${{ matrix.stages }}
      minutes: 90
