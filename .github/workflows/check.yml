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
      - run: rustup toolchain install 1.95.0 --component clippy,rustfmt --target wasm32-unknown-unknown
      - run: rustup override set 1.95.0
      - uses: Swatinem/rust-cache@v2
      - uses: actions/setup-go@v6
        with:
          # The newest version that `golab` supports.
          go-version: "1.26"
          cache: false
      - run: sudo apt-get update && sudo apt-get install --yes fonts-liberation nlohmann-json3-dev
      - uses: taiki-e/install-action@v2
        with:
          tool: mdbook@0.5
      - run: cargo test --locked
      - run: tools/lint
      - run: ./check
      - run: tools/compatible --all
      - uses: EmbarkStudios/cargo-deny-action@v2
        with:
          command: check bans licenses sources
