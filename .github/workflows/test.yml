name: Test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  site:
    runs-on: ubuntu-latest
    container: postgres:15-bookworm
    steps:
      - uses: actions/checkout@v4
      - run: apt-get update && apt-get install -y --no-install-recommends make
      - run: make docs

  lint:
    runs-on: ubuntu-latest
    container: postgres:15-bookworm
    steps:
      - uses: actions/checkout@v4
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates make
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: make deps
      - run: make lint-new

  test:
    name: PostgreSQL ${{ matrix.postgres }}, ${{ matrix.debian }}
    runs-on: ubuntu-latest
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        include:
          # The build uses gcc on trixie, and clang on bookworm, whose gcc predates C23.
          - {postgres: 15, debian: trixie, suites: all}
          - {postgres: 18, debian: trixie, suites: regress isolation canary tap}
          - {postgres: 18, debian: bookworm}
    container:
      image: postgres:${{ matrix.postgres }}-${{ matrix.debian }}
      # The crash tests wait for killed processes to be reaped, and several servers share /dev/shm.
      options: --init --shm-size 1g
    env:
      WERROR: 1
      OPTIMIZE: 1
    steps:
      - uses: actions/checkout@v4
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates make
      # The tests take Python and some servers from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: make test SUITES='${{ matrix.suites }}'
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ matrix.postgres }}-${{ matrix.debian }}
          path: |
            build/log
            results
