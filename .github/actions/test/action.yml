name: Test
description: Runs the tests on the system of the job.

runs:
  using: composite
  steps:
    - uses: Swatinem/rust-cache@v2
    # The lab's tests run a server in JavaScript.
    - uses: actions/setup-node@v7
      with:
        node-version: 26
    - uses: actions/setup-go@v7
      with:
        # The newest version that `golab` supports.
        go-version: "1.26"
        cache: false
    # For the starters of the lab. The runners have the other languages.
    - if: runner.os == 'Linux'
      shell: bash
      run: sudo apt-get update && sudo apt-get install --yes nlohmann-json3-dev
    - if: runner.os == 'macOS'
      shell: bash
      run: brew install nlohmann-json && echo "CPATH=$(brew --prefix)/include" >> "$GITHUB_ENV"
    - shell: bash
      run: |
        cargo test --locked --features serve --no-fail-fast
        # `golab` is supported only on Linux, where ./check tests it.
        tools/slow-tests crates examples src tests |
          xargs cargo test --locked --features serve --no-fail-fast --tests -- --ignored --skip=golab --skip=go_lab
      env:
        AWS_LC_SYS_PREBUILT_NASM: 1
