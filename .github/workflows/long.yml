name: Long tests

on:
  schedule:
    - cron: '17 3 * * 1'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}

jobs:
  long:
    name: npm run test:long (${{ matrix.shard }}/8)
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6, 7, 8]
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          # The upgrade tests run the code of earlier releases.
          fetch-depth: 0
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      # The tests use micromamba to install Helm, containerd and CoreDNS.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: ./kubelab version
      # One test prefers Compose 1, which is too old for the runner's Docker.
      # If a file fails, the second run tells whether it is flaky. The job fails in both cases.
      - run: |
          long() {
            sudo --preserve-env=CI env "PATH=$PATH" COMPOSE='docker compose' npm run test:long -- --shard ${{ matrix.shard }}/8 "$@"
          }
          long || { long --resume --failed; exit 1; }
      - uses: actions/upload-artifact@v4
        if: ${{ always() }}
        with:
          name: test-results-${{ matrix.shard }}
          path: .cache/test-results/long
          include-hidden-files: true

  simulation:
    name: New seeds of the cluster simulation
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - run: ./kubelab version
      - run: npm run sim:cluster -- --seeds "$((GITHUB_RUN_NUMBER * 5000 + 1))-$((GITHUB_RUN_NUMBER * 5000 + 5000))"
