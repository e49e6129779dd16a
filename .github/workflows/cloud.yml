# Runs "make check-cloud" on the service that the repository's secrets describe.
# See test/cloud/README.md.
name: Cloud

on:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    container:
      image: postgres:18-bookworm
      options: --init
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates git make
      - uses: actions/checkout@v4
      # The tests take Python and some servers from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: make test-deps
      - run: make check-cloud
        env:
          CLOUD_LOCATION: ${{ secrets.CLOUD_LOCATION }}
          CLOUD_OPTIONS: ${{ secrets.CLOUD_OPTIONS }}
          CLOUD_CREDENTIALS: ${{ secrets.CLOUD_CREDENTIALS }}
          CLOUD_CATALOG_OPTIONS: ${{ secrets.CLOUD_CATALOG_OPTIONS }}
          CLOUD_CATALOG_CREDENTIALS: ${{ secrets.CLOUD_CATALOG_CREDENTIALS }}
