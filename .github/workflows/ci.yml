name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

env:
  CARGO_TERM_COLOR: always

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # Together, `lint` and `test` run the default steps of .ci/run, with the minimum supported Rust version.
  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - run: . .ci/rust
      - uses: Swatinem/rust-cache@v2
      - run: .ci/run lint

  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
      # The tests need more disk space than a runner has free.
      - run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet
      - run: . .ci/rust
      - uses: Swatinem/rust-cache@v2
      - run: .ci/run test

  optional-step:
    strategy:
      fail-fast: false
      matrix:
        step: [newcomer, cross, sources]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          # In the `sources` step, pip clones this checkout, which must therefore not be shallow.
          fetch-depth: 0
      - run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet
      - run: . .ci/rust
      - uses: Swatinem/rust-cache@v2
        with:
          key: ${{ matrix.step }}
      - run: .ci/run ${{ matrix.step }}

  arm:
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      - run: . .ci/rust
      - uses: Swatinem/rust-cache@v2
      - run: cargo test --locked --no-fail-fast

  # Installs kmu, and smoke-tests it.
  macos:
    runs-on: macos-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install stable --profile minimal && rustup default stable
      - uses: Swatinem/rust-cache@v2
      - run: packaging/install --debug --prefix "$RUNNER_TEMP/kmu"
      - run: packaging/test-program "$RUNNER_TEMP/kmu/bin/kmu"

  newest-rust:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install stable --profile minimal && rustup default stable
      - uses: Swatinem/rust-cache@v2
      - run: cargo check --locked --all-targets
      - run: cargo check --locked --no-default-features

  # Checks that each crate builds from its packaged files alone.
  package:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install stable --profile minimal && rustup default stable
      - uses: Swatinem/rust-cache@v2
      - run: cargo package --locked

  # Known vulnerabilities and yanked crates. .ci/run checks the rest of .cargo/deny.toml.
  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - uses: Swatinem/rust-cache@v2
      - run: cargo install --debug --locked cargo-deny
      - run: cargo deny --locked check advisories

  # Builds the Linux release artifacts: the static program, the library, the packages and the image.
  release-build:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install stable --profile minimal && rustup default stable
      - uses: Swatinem/rust-cache@v2
      - run: sudo apt-get update && sudo apt-get install --yes opensc python3-venv
      - run: cargo install --debug --locked cargo-deb
      - run: packaging/release build x86_64-unknown-linux-musl "$RUNNER_TEMP/artifacts"
