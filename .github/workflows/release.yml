# Pushing a tag such as v1.2.3 publishes a release: programs, libraries and Python wheels for Linux and
# macOS, Debian packages, checksums, and a container image for x86-64 and Arm.
name: Release

on:
  push:
    tags: ['v*.*.*']

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v6
      - run: packaging/release check "$GITHUB_REF_NAME"

  build:
    needs: check
    strategy:
      matrix:
        include:
          - {runner: ubuntu-24.04, target: x86_64-unknown-linux-musl}
          - {runner: ubuntu-24.04-arm, target: aarch64-unknown-linux-musl}
          - {runner: macos-15-intel, target: x86_64-apple-darwin}
          - {runner: macos-latest, target: aarch64-apple-darwin}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install stable --profile minimal && rustup default stable
      - if: runner.os == 'Linux'
        run: |
          sudo apt-get update && sudo apt-get install --yes opensc python3-venv
          cargo install --debug --locked cargo-deb
      - if: runner.os == 'macOS'
        run: pipx install maturin
      - if: matrix.target == 'aarch64-apple-darwin'
        run: brew install opensc
      # Homebrew has no OpenSC bottle for Intel Macs.
      - if: matrix.target == 'x86_64-apple-darwin'
        run: echo SKIP_SIGNATURE_TEST=1 >> "$GITHUB_ENV"
      - run: packaging/release build "$TARGET" "$RUNNER_TEMP/artifacts"
        env:
          TARGET: ${{ matrix.target }}
      - uses: actions/upload-artifact@v6
        with:
          name: ${{ matrix.target }}
          path: ${{ runner.temp }}/artifacts
          if-no-files-found: error

  # This is the only job with write permissions, and it runs only if every build succeeded.
  publish:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v6
      - uses: actions/download-artifact@v7
        with:
          path: artifacts
          merge-multiple: true
      - run: packaging/release publish "$GITHUB_REF_NAME" artifacts
        env:
          GH_TOKEN: ${{ github.token }}
