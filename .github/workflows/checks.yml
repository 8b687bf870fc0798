# Calls the tiers of CONTRIBUTING.md. The scripts install the servers that they need.
name: checks

on:
  pull_request:
  push:
    branches: [main]
    tags: ["v*"]
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  # Each new Rust has new warnings, so the jobs that deny them use this one. The others use the runner's stable Rust.
  RUST_OF_LINTS: "1.100.1"
  # The runner also has Chromium, but AppArmor keeps that from starting its sandbox.
  VENTURI_CHROMIUM: /usr/bin/google-chrome

jobs:
  change:
    if: github.event_name == 'pull_request' || github.event_name == 'push'
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          # The check of widths tells new lines from old ones.
          fetch-depth: 0
      - run: rustup toolchain install "$RUST_OF_LINTS" --profile minimal --component clippy,rustfmt
      - run: rustup default "$RUST_OF_LINTS"
      - run: .ci/run

  book:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
      - uses: mamba-org/setup-micromamba@v3
      - run: scripts/book

  release:
    if: github.ref_type == 'tag' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
        with:
          # The check of upgrades builds the last release.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v3
      - run: rustup toolchain install "$RUST_OF_LINTS" --profile minimal --component clippy,rustfmt
      - run: rustup default "$RUST_OF_LINTS"
      - run: scripts/release-check

  # Citus is missing here, because it needs a runner on which its packages are installed.
  nightly:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        part: [full, adapters, threads, checker, planted, chaos, versions]
    steps:
      - uses: actions/checkout@v7
      - if: matrix.part == 'versions'
        uses: mamba-org/setup-micromamba@v3
      - run: scripts/nightly ${{ matrix.part }}
