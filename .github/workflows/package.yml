# Builds everything that a release consists of.  For a tag, attaches it to a draft release,
# which publish.yml takes from there.  The nightly run finds a broken build before a tag does.
name: Package

on:
  push:
    tags: ['v*']
  schedule:
    - cron: '47 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  source:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - run: make dist
      - name: Check that the tag names this version
        if: github.ref_type == 'tag'
        run: test -f "build/lakefdw-${GITHUB_REF_NAME#v}.tar.gz"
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
      # A release's files need distinct names, and one lakefdw-rest serves all servers.
      - if: matrix.postgres != 18
        run: rm build/lakefdw-rest*.deb
      - run: for file in build/*.deb; do mv "$file" "${file%.deb}.${{ matrix.debian }}.deb"; done
      - uses: actions/upload-artifact@v4
        with:
          name: postgresql-${{ matrix.postgres }}-${{ matrix.debian }}
          path: build/*.deb

  image:
    name: Image for PostgreSQL ${{ matrix.postgres }}
    needs: source
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      matrix:
        postgres: [15, 16, 17, 18]
    env:
      IMAGE: lakefdw:pg${{ matrix.postgres }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: source
      - run: tar -xzf lakefdw-*.tar.gz --strip-components=1
      - run: docker build --build-arg PG_MAJOR=${{ matrix.postgres }} -t "$IMAGE" .
      # The server that initializes the database does not listen on TCP.
      - name: Write and read a lake table
        timeout-minutes: 5
        run: |
          docker run -d --name test -e POSTGRES_HOST_AUTH_METHOD=trust "$IMAGE"
          until docker exec test pg_isready -h 127.0.0.1; do sleep 1; done
          docker exec -i test psql -U postgres -qAt -v ON_ERROR_STOP=1 <<'SQL' | grep -x 42
          CREATE EXTENSION lakefdw;
          CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '/srv/lake');
          CREATE TABLE t (n int) USING iceberg;
          INSERT INTO t VALUES (40), (2);
          SELECT sum(n) FROM t;
          SQL
      - run: docker save -o image-pg${{ matrix.postgres }}.tar "$IMAGE" && gzip image-*.tar
      - uses: actions/upload-artifact@v4
        with:
          name: image-${{ matrix.postgres }}
          path: image-*.tar.gz
          retention-days: 3

  site:
    needs: source
    runs-on: ubuntu-latest
    container: postgres:15-bookworm
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: source
      - run: tar -xzf lakefdw-*.tar.gz --strip-components=1
      - run: apt-get update && apt-get install -y --no-install-recommends make
      - run: make docs && tar -czhf site.tar.gz -C build/site .
      - uses: actions/upload-artifact@v4
        with:
          name: site
          path: site.tar.gz

  draft:
    if: github.ref_type == 'tag'
    needs: [debian, image, site]
    runs-on: ubuntu-latest
    permissions:
      contents: write
    env:
      GH_REPO: ${{ github.repository }}
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          merge-multiple: true
      - run: sha256sum -- *.deb *.tar.gz >SHA256SUMS
      - run: >
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag
          --title "lakefdw ${GITHUB_REF_NAME#v}"
          --notes "See the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)."
          ./*
