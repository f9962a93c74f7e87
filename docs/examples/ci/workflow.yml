# Copy this to .github/workflows/ of your repository, with new-signing-key.sh
# and test.sh as models of your own script and its test.
name: HSM scripts

on: [push, pull_request]

jobs:
  test:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v6
      # In place of OWNER, write who owns the repository that you have kmu from.
      - uses: OWNER/kmu@v0
      - run: ./test.sh
