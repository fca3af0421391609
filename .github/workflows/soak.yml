# The tests with larger and new random input, and the simulations with every fault.
name: soak
on:
  schedule:
    - cron: "43 2 * * 6"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  soak:
    strategy:
      fail-fast: false
      matrix:
        target: [soak, sim]
    uses: ./.github/workflows/run.yml
    with:
      command: make ${{ matrix.target }}
