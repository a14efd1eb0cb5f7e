# Publishes the web page and the manual on GitHub Pages. Settings, Pages, Source: "GitHub Actions".
name: Page

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

# A newer commit waits until the page is published, and replaces those that wait.
concurrency:
  group: pages

jobs:
  # The page is the same for all systems, so it waits only for the checks on Linux.
  check:
    uses: ./.github/workflows/check.yml

  build:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - run: rustup target add wasm32-unknown-unknown
      - uses: Swatinem/rust-cache@v2
      - run: SITE="https://$GITHUB_REPOSITORY_OWNER.github.io/${GITHUB_REPOSITORY#*/}" cargo page
      - uses: taiki-e/install-action@v2
        with:
          tool: mdbook@0.5
      - run: tools/book.py
      - uses: actions/upload-pages-artifact@v5
        with:
          path: web/dist

  # Only this job may publish. It runs no code of the project or of its dependencies.
  publish:
    needs: [check, build]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.publish.outputs.page_url }}
    steps:
      - id: publish
        uses: actions/deploy-pages@v5
