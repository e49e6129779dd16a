name: Package

on:
  push:
    tags: ['v*']
  workflow_dispatch:

permissions:
  contents: read

jobs:
  source:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - run: make dist
      - uses: actions/upload-artifact@v4
        with:
          name: source
          path: build/lakefdw-*.tar.gz

  debian:
    name: PostgreSQL ${{ matrix.postgres }} on ${{ matrix.debian }}
    needs: source
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      matrix:
        postgres: [15, 16, 17, 18]
        debian: [bookworm, trixie]
    container: postgres:${{ matrix.postgres }}-${{ matrix.debian }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: source
      - run: tar -xzf lakefdw-*.tar.gz --strip-components=1
      - run: apt-get update && apt-get install -y --no-install-recommends make lintian
      - run: make deps && make -j"$(nproc)" deb
      - run: lintian --fail-on error build/*.deb
      - uses: actions/upload-artifact@v4
        with:
          name: postgresql-${{ matrix.postgres }}-${{ matrix.debian }}
          path: build/*.deb
