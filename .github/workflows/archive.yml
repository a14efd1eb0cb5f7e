# Tests one system, builds its archive, and attaches that to the release of the tag.
name: Archive

on:
  workflow_call:
    inputs:
      runner: { type: string, required: true }
      target: { type: string, required: true }
      page: { type: boolean, required: true, description: "True if raft-play.html is attached, too" }

jobs:
  build:
    runs-on: ${{ inputs.runner }}
    timeout-minutes: 120
    permissions:
      contents: read
    env:
      TARGET: ${{ inputs.target }}
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/test
      - if: runner.os == 'Linux'
        run: sudo apt-get install --yes musl-tools
      - run: rustup target add wasm32-unknown-unknown "$TARGET"
      - run: tools/archive "$TARGET"
      - if: ${{ !inputs.page }}
        run: rm target/archives/raft-play.html*
      - uses: actions/upload-artifact@v5
        with:
          name: ${{ inputs.target }}
          path: target/archives/raft-play*

  attach:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v6
        with:
          name: ${{ inputs.target }}
      - run: gh release upload "$GITHUB_REF_NAME" --clobber raft-play*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
