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
      - uses: actions/checkout@v4
      - run: apt-get update && apt-get install -y --no-install-recommends make
      - run: make test-deps && make ${{ matrix.target }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ strategy.job-index }}
          path: |
            build/log
            results
