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

  test:
    name: PostgreSQL ${{ matrix.postgres }}, ${{ matrix.compiler }}
    runs-on: ubuntu-latest
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        include:
          - {postgres: 15, compiler: gcc, suites: all}
          - {postgres: 18, compiler: gcc, suites: regress isolation canary tap}
          - {postgres: 18, compiler: clang-22}
    container:
      image: postgres:${{ matrix.postgres }}-bookworm
      # The crash tests wait for killed processes to be reaped, and several servers share /dev/shm.
      options: --init --shm-size 1g
    env:
      WERROR: 1
      OPTIMIZE: 1
    steps:
      - uses: actions/checkout@v4
      - run: apt-get update && apt-get install -y --no-install-recommends make ${{ matrix.compiler }}
      - run: make test CC=${{ matrix.compiler }} SUITES='${{ matrix.suites }}'
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ matrix.postgres }}-${{ matrix.compiler }}
          path: |
            build/log
            results
