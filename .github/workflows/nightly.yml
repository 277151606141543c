name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly:
    strategy:
      fail-fast: false
      matrix:
        part:
          - seeds
          - thorough
          - kills
          - ensemble
          - no_workers
          - kafka
          - kafka_tests
          - zookeeper_tests
          - clients
          - recovery
          - upgrades
          - packages
          - soak
          - soak_restarts
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v2
      # The runs install Debian packages and create network namespaces.
      - run: |
          sudo git config --system --add safe.directory "$PWD"
          sudo env "PATH=$PATH" CI=true bash .ci/nightly "$PART"
        env:
          PART: ${{ matrix.part }}
