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
      - uses: actions/checkout@v7
        with:
          # tools/compatible reads the releases from the history.
          fetch-depth: 0
      # A newer compiler has new lints.
      - run: >-
          rustup toolchain install 1.100.1 --component clippy,rustfmt
          --target wasm32-unknown-unknown,x86_64-pc-windows-msvc,aarch64-apple-darwin
      - run: rustup override set 1.100.1
      - uses: Swatinem/rust-cache@v2
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/setup-go@v7
        with:
          # The newest version that `golab` supports.
          go-version: "1.26"
          cache: false
      - uses: taiki-e/install-action@v2
        with:
          tool: cargo-deny,mdbook@0.5
      - run: .ci/run
