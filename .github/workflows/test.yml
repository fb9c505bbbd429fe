name: Test

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  check:
    name: Format, lint and types
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - run: ./kubelab version
      - run: npm run check

  linux:
    name: npm test and test:e2e (${{ matrix.arch }})
    needs: check
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        include:
          - { arch: x64, runner: ubuntu-24.04, may-skip: '0' }
          # The arm64 image has fewer tools, so a test may be skipped there.
          - { arch: arm64, runner: ubuntu-24.04-arm, may-skip: '1' }
    env:
      KUBELAB_TEST_MAY_SKIP: ${{ matrix.may-skip }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          # The gate runs the code of the last release.
          fetch-depth: 0
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - run: ./kubelab version
      # The tests run as root, because they install tools with apt and create network namespaces for the netns driver.
      - run: sudo --preserve-env=CI,KUBELAB_TEST_MAY_SKIP env "PATH=$PATH" npm test
      - run: sudo --preserve-env=CI,KUBELAB_TEST_MAY_SKIP env "PATH=$PATH" npm run test:e2e
        if: ${{ !cancelled() }}

  macos:
    name: npm test, hollow and light labs (macOS)
    needs: check
    runs-on: macos-15
    timeout-minutes: 30
    env:
      # Allow skipped tests, because some tests need Linux, or programs that the runner lacks.
      KUBELAB_TEST_MAY_SKIP: '1'
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - run: command -v kubectl || brew install kubernetes-cli
      - run: command -v shellcheck || brew install shellcheck
      - run: ./kubelab version
      - run: npm test
      - run: npm run test:e2e -- tests/lab/hollow.e2e tests/lab/light.e2e
        if: ${{ !cancelled() }}
