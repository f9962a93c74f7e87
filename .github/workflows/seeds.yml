# Runs the randomized tests on new cases. CI uses the fixed seed in .cargo/config.toml.
name: Random seed

on:
  schedule:
    - cron: '17 3 * * *'
  workflow_dispatch:

permissions:
  contents: read

env:
  CARGO_TERM_COLOR: always
  # Rerunning a failed job keeps its run ID, and so its seed.
  PROPTEST_RNG_SEED: ${{ github.run_id }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - name: Print the seed
        run: echo "To reproduce this run, use PROPTEST_RNG_SEED=$PROPTEST_RNG_SEED cargo test" | tee -a "$GITHUB_STEP_SUMMARY"
      - uses: actions/checkout@v6
      - run: . .ci/rust
      - uses: Swatinem/rust-cache@v2
      - run: .ci/run cargo-test thorough
