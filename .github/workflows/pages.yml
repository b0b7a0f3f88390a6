# Publishes the static site on GitHub Pages, in any repository whose Pages source is "GitHub Actions". Elsewhere it does
# nothing. The optional repository variable SIGNAL names a signaling server or an MQTT broker.
name: pages

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read
  pages: write
  id-token: write

concurrency:
  group: pages

jobs:
  check:
    runs-on: ubuntu-24.04
    outputs:
      source: ${{ steps.pages.outputs.source }}
    steps:
      - id: pages
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          source=$(gh api "repos/$GITHUB_REPOSITORY/pages" --jq .build_type) || source=none
          echo "source=$source" >>"$GITHUB_OUTPUT"
          [ "$source" = workflow ] || echo "::notice::To publish the site, choose GitHub Actions under Settings, Pages."

  publish:
    needs: check
    if: needs.check.outputs.source == 'workflow'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/setup
      - run: make site DIR=public
        env:
          SIGNAL: ${{ vars.SIGNAL }}
      - uses: actions/upload-pages-artifact@v5
        with:
          path: public
      - id: deploy
        uses: actions/deploy-pages@v5
