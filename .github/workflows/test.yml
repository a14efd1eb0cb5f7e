# Runs the tests on all three systems. The workflows that publish something call it first.
name: Test

on:
  pull_request:
  workflow_call:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    env:
      AWS_LC_SYS_PREBUILT_NASM: 1
    steps:
      - uses: actions/checkout@v5
      # For the starters of the lab. The runners have the other languages.
      - if: runner.os == 'Linux'
        run: sudo apt-get update && sudo apt-get install --yes nlohmann-json3-dev
      - if: runner.os == 'macOS'
        run: brew install go nlohmann-json && echo "CPATH=$(brew --prefix)/include" >> "$GITHUB_ENV"
      - run: cargo test --locked --features serve --no-fail-fast
