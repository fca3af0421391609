# Runs one command as root on Debian, which has the packages that the tests need.
name: run
on:
  workflow_call:
    inputs:
      command:
        type: string
        required: true
      timeout-minutes:
        type: number
        default: 360
permissions: {}
jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.timeout-minutes }}
    permissions:
      contents: read
    container:
      image: python:3.14-slim-bookworm
      # The routers of the tests live in network namespaces, and Chromium needs shared memory.
      options: --privileged --init --shm-size 2g
    env:
      COMMAND: ${{ inputs.command }}
    steps:
      - name: Install what a checkout and its set-up need
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends ca-certificates gcc git libc6-dev make
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # for the tests that run a released version
          persist-credentials: false
      - run: tools/install-packages.sh
      - run: sh -c "$COMMAND"
