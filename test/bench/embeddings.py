"""Measures a search for the nearest embeddings, against a heap table without an index."""

from measure import Server, equal, medians, show
from primary_keys import create_server

ROWS = 100_000
DIMENSIONS = 384
# Sums of random numbers are distributed much like the elements of real embeddings.
VALUES = f"""SELECT id, ARRAY(SELECT (random() + random() - 1) / 8 FROM generate_series(1, {DIMENSIONS})
    WHERE id > 0)::vector({DIMENSIONS}) AS embedding FROM generate_series(1, {ROWS}) id"""


def measure(server: Server) -> None:
    create_server(server, "embeddings")
    server.run(f"""CREATE EXTENSION vector; SELECT setseed(0); CREATE TABLE heap_embeddings AS {VALUES};
        CREATE TABLE lake_embeddings USING iceberg WITH (server = embeddings) AS TABLE heap_embeddings""")
    server.run("VACUUM ANALYZE heap_embeddings")
    target = server.run("SELECT embedding::text FROM heap_embeddings WHERE id = 1")[1][0][0]
    lake, heap = (f"SELECT id FROM {table}_embeddings ORDER BY embedding <-> '{target}' LIMIT 10"
                  for table in ("lake", "heap"))
    equal(server.run(lake)[1], server.run(heap)[1])
    ours, theirs = medians(lambda: server.run(lake)[0], lambda: server.run(heap)[0])
    show("nearest 10 embeddings", ours, "heap", theirs, "<= 1.5x")
