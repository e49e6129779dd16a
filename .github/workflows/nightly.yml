name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    name: PostgreSQL ${{ matrix.postgres }}, make ${{ matrix.target }}
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        postgres: [15, 16, 17, 18]
        target: [test SUITES=all]
        include:
          - {postgres: 15, target: check-assertions}
          - {postgres: 15, target: check-sessions}
          - {postgres: 15, target: check-production}
          - {postgres: 15, target: check-postgres}
          - {postgres: 15, target: check-engines}
          - {postgres: 15, target: check-tools}
          - {postgres: 15, target: check-small}
          - {postgres: 15, target: -j4 analyze}
          - {postgres: 15, target: check-services}
          - {postgres: 15, target: check-update}
          - {postgres: 15, target: check-update FROM=0.9.0}
          - {postgres: 15, target: check-update FROM=0.8.0}
          # The image postgres:19 appears only with the final release.  This target installs its own server.
          - {postgres: 15, target: check-versions VERSIONS=19}
    container:
      image: postgres:${{ matrix.postgres }}-bookworm
      # The crash tests wait for killed processes to be reaped, and several servers share /dev/shm.
      options: --init --shm-size 1g
    env:
      WERROR: 1
      OPTIMIZE: 1
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates git make
      # check-update builds the previous release from the history.
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory "$PWD"
      # The tests take Python and some servers from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: make test-deps && make ${{ matrix.target }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ strategy.job-index }}
          path: |
            build/log
            results
