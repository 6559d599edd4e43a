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
      options: --init --shm-size 1g --privileged  # tests wait until processes that they killed are gone; some slices make a Debian system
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
      - uses: actions/setup-go@v6
        with:
          go-version-file: examples/frameworks/go/go.mod
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - name: Learn which slices have run and failed, and which files have passed the slow linters
        uses: actions/cache/restore@v4
        with:
          path: |
            ~/.local/state/dromedary
            ~/.cache/dromedary/checks
          key: slices-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: slices-
      - run: .ci/run
      - uses: actions/cache/save@v4
        if: always()
        with:
          path: |
            ~/.local/state/dromedary
            ~/.cache/dromedary/checks
          key: slices-${{ github.run_id }}-${{ github.run_attempt }}

  # Five runs in a row give each slice its turn (tools/slices_test.py).
  slices:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        lane: [0, 1, 2, 3, 4, 5, 6, 7, 8]
    env:
      DROM_CI: 1
      LANE: ${{ matrix.lane }}
    container:
      image: debian:12
      options: --init --shm-size 1g --privileged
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
      - uses: actions/setup-go@v6
        with:
          go-version-file: examples/frameworks/go/go.mod
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: ./dev slices --turn $((GITHUB_RUN_NUMBER * 9 + LANE))

  # qemu-user on an x86 host keeps the host's memory order, so only a real processor can show a missing barrier.
  arm:
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 90
    container:
      image: debian:12
      options: --init --shm-size 1g
    env:
      DROM_CI: 1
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
      - run: ./dev test
      - name: Engines with several threads
        if: ${{ !cancelled() }}
        run: DROM_CHAOS_TIMES=4 ./dev test '^(chaos_threads|conformance\.threads)$'

  sqlserver:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12
      options: --init --shm-size 1g
    services:
      sqlserver:
        image: mcr.microsoft.com/mssql/server:2022-latest
        env:
          ACCEPT_EULA: "Y"
          MSSQL_SA_PASSWORD: Drom-test-1  # only this job can reach the server
        options: >-
          --health-cmd "/opt/mssql-tools18/bin/sqlcmd -C -b -U sa -P Drom-test-1 -Q 'SELECT 1'"
          --health-interval 5s --health-retries 30
    env:
      DROM_CI: 1
      SERVER: sqlserver://sa:Drom-test-1@127.0.0.1:1433/?sslmode=require  # it signs its own certificate
      SUITES: ^(unit\.(sql|outbox|durable|saga|history|sql_connector|cron)|.*sqlserver.*|durable_saga|saga_chaos|groups|groups_chaos|history|dead_letter_table|idempotency_keys|cron_cluster|doctor|prove\.others|uniform_commands|shared_database|dotnet_guide)$
    steps:
      - name: Install git, without which the checkout is no repository
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git procps socat
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - name: Bring the server to 127.0.0.1, where the campaign's proxy looks for it
        run: setsid socat TCP-LISTEN:1433,bind=127.0.0.1,fork,nodelay TCP:sqlserver:1433,nodelay >/dev/null 2>&1 &
      - name: FreeTDS
        run: DROM_TEST_SQLSERVER="$SERVER&driver=freetds" ./dev test "$SUITES"
      - name: Microsoft's driver
        if: ${{ !cancelled() }}
        run: |
          driver=$(python3 -B src/sql/sqlserver/test/microsoft.py)
          DROM_TEST_SQLSERVER="$SERVER&driver=$driver" ./dev test "$SUITES"
