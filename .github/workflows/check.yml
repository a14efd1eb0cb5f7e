# Runs the tests, format, Clippy, and the checks of the page, of compatibility and of licences, on Linux.
name: Check

on:
  workflow_call:

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          # tools/compatible reads the releases from the history.
          fetch-depth: 0
      # A newer compiler has new lints, and another format for the JSON of rustdoc.
      - run: >-
          rustup toolchain install 1.95.0 --component clippy,rustfmt
          --target wasm32-unknown-unknown,x86_64-pc-windows-msvc,aarch64-apple-darwin
      - run: rustup override set 1.95.0
      - uses: Swatinem/rust-cache@v2
      - uses: actions/setup-go@v6
        with:
          # The newest version that `golab` supports.
          go-version: "1.26"
          cache: false
      - uses: taiki-e/install-action@v2
        with:
          tool: cargo-deny,mdbook@0.5
      - run: .ci/run
      # Also the programs of earlier releases. This folder has the dependencies that .ci/run has checked.
      - run: CARGO_TARGET_DIR=$PWD/target/beside tools/compatible --all
