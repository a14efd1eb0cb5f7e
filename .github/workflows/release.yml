# Makes a release for each tag such as v0.3.0. A system that fails does not hold back the others.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  version:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - name: Compare the tag with the version
        run: |
          version=$(cargo metadata --no-deps --format-version 1 | jq -r '.packages[] | select(.name == "raft-play").version')
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "The tag is $GITHUB_REF_NAME, but Cargo.toml has the version $version. Change one of them." >&2
            exit 1
          fi

  # Only `draft`, `publish` and the last job of archive.yml may write. They run no code of the project.
  draft:
    needs: version
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - run: gh release view "$GITHUB_REF_NAME" || gh release create "$GITHUB_REF_NAME" --draft --generate-notes
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}

  archive:
    needs: draft
    strategy:
      fail-fast: false
      matrix:
        include:
          - { runner: ubuntu-24.04, target: x86_64-unknown-linux-musl, page: true }
          - { runner: ubuntu-24.04-arm, target: aarch64-unknown-linux-musl, page: false }
          - { runner: macos-latest, target: aarch64-apple-darwin, page: false }
          - { runner: macos-26-intel, target: x86_64-apple-darwin, page: false }
          - { runner: windows-latest, target: x86_64-pc-windows-msvc, page: false }
    permissions:
      contents: write
    uses: ./.github/workflows/archive.yml
    with:
      runner: ${{ matrix.runner }}
      target: ${{ matrix.target }}
      page: ${{ matrix.page }}

  # The draft has only the archives that have passed their tests. Without any, it stays a draft.
  publish:
    needs: [draft, archive]
    if: ${{ !cancelled() && needs.draft.result == 'success' }}
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - run: |
          archives=$(gh release view "$GITHUB_REF_NAME" --json assets --jq '.assets | length')
          test "$archives" != 0
          gh release edit "$GITHUB_REF_NAME" --draft=false
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
