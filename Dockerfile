# PostgreSQL's official image, with lakefdw installed and preloaded:
#
#   docker build --build-arg PG_MAJOR=17 -t lakefdw .
#   docker run -e POSTGRES_PASSWORD=secret -p 5432:5432 --hostname lakefdw --shm-size 1g \
#       -v lake:/srv/lake lakefdw
#
# Keep the host name fixed, or a new container takes the database for a copy; see doc/backup.md.
# The image also contains lakefdw-rest, which a second container can run as its command.

ARG PG_MAJOR=17
ARG DEBIAN=trixie

FROM postgres:${PG_MAJOR}-${DEBIAN} AS build
COPY . /usr/src/lakefdw
WORKDIR /usr/src/lakefdw
RUN apt-get update && apt-get install -y --no-install-recommends make
RUN make deps && make -j"$(nproc)" deb && rm build/*-dbgsym_*.deb

FROM postgres:${PG_MAJOR}-${DEBIAN}
COPY --from=build /usr/src/lakefdw/build/*.deb /tmp/
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates /tmp/*.deb && \
    rm -rf /tmp/*.deb /var/lib/apt/lists/*
# initdb copies the sample, so this also holds when the image's command is replaced.
RUN echo "shared_preload_libraries = 'lakefdw'" >>"/usr/share/postgresql/$PG_MAJOR/postgresql.conf.sample"
# The warehouse of the README's quick start
RUN install -d -m 750 -o postgres -g postgres /srv/lake
VOLUME /srv/lake
