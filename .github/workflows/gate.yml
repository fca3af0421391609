# What a pull request must pass. See CONTRIBUTING.md.
name: gate
on: pull_request
permissions:
  contents: read
concurrency:
  group: gate-${{ github.ref }}
  cancel-in-progress: true
jobs:
  gate:
    uses: ./.github/workflows/run.yml
    with:
      command: .ci/run
      timeout-minutes: 60
