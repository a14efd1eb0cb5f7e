# Tests one system, builds its archive, tests the program in it, and attaches it to the draft of the release.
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
      - uses: actions/checkout@v7
      - uses: ./.github/actions/test
      - if: runner.os == 'Linux'
        run: sudo apt-get install --yes musl-tools
      - run: rustup target add wasm32-unknown-unknown "$TARGET"
      - uses: taiki-e/install-action@v2
        with:
          tool: mdbook@0.5
      - run: tools/archive "$TARGET"
      - name: Test the unpacked archive
        run: |
          archive=$PWD/target/archives/raft-play-$TARGET
          cd "$RUNNER_TEMP"
          if [ -e "$archive.zip" ]; then 7z x "$archive.zip"; else tar -xzf "$archive.tar.gz"; fi
          "$GITHUB_WORKSPACE/tools/acceptance" --features serve,web "raft-play-$TARGET/raft-play"
        env:
          AWS_LC_SYS_PREBUILT_NASM: 1
      - if: ${{ !inputs.page }}
        run: rm target/archives/raft-play.html*
      - uses: actions/upload-artifact@v7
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
      - uses: actions/download-artifact@v8
        with:
          name: ${{ inputs.target }}
      - run: gh release upload "$GITHUB_REF_NAME" --clobber raft-play*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
