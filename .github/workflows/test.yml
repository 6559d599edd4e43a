name: test

on:
  push:
    branches: ["**"]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12
      options: --init --shm-size 1g --privileged  # tests wait until processes that they killed are gone; one leg makes a Debian system
    steps:
      - name: Install git, without which the checkout is no repository
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git procps
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - name: Learn which leg has failed
        uses: actions/cache/restore@v4
        with:
          path: ~/.local/state/dromedary
          key: legs-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: legs-
      - run: .ci/run
      - uses: actions/cache/save@v4
        if: always()
        with:
          path: ~/.local/state/dromedary
          key: legs-${{ github.run_id }}-${{ github.run_attempt }}
