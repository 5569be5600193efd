# Runs the slow and randomised tests, which `make test` leaves out.
name: soak

on:
  schedule:
    # Every Monday.
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  soak:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
      - run: make build
      - run: make soak
        env:
          HOURS: 1
      # Each file holds a failure's output and the command that reproduces it.
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: failures
          path: store/soak
