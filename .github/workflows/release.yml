# Makes a release for each tag such as v0.1.3. A system that fails does not hold back the others.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  # Only this job and the last one of archive.yml may publish. They run no code of the project.
  release:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - run: gh release view "$GITHUB_REF_NAME" || gh release create "$GITHUB_REF_NAME" --generate-notes
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}

  archive:
    needs: release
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
