# Copy this to .github/workflows/ in your repository. Use new-signing-key.sh
# and test.sh as templates for your own script and its tests.
name: HSM scripts

on: [push, pull_request]

jobs:
  test:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v6
      # Replace OWNER with the owner of the kmu repository.
      - uses: OWNER/kmu@v0
      - run: ./test.sh
