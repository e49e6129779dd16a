"""Measures an upsert of 10,000 rows into a Hudi table of 5 million, against a warm Spark session.

The keys are spread evenly, so that every file group changes.  Both write to the same table.
"""

import itertools
import os

from hudi_spark import HudiTable, hudi_jar, start_spark
from measure import LAKE, ROWS, Server, equal, peak_memory, show
from write import line

COUNT = min(ROWS, 5000000)
STEP = COUNT // 10000


def jvm_cpu(spark):
    """Returns the CPU milliseconds of all threads of Spark's JVM."""
    with open(f"/proc/{spark.sparkContext._gateway.proc.pid}/stat", encoding="ascii") as file:
        return sum(map(int, file.read().rsplit(")")[-1].split()[11:13])) * 1000 / os.sysconf("SC_CLK_TCK")


def compare(server, spark, name, kind):
    table = HudiTable(spark, f"{LAKE}/{name}", {"metadata.enable": "true", "datasource.write.table.type": kind,
                                                "datasource.write.partitionpath.field": "part"})
    times = itertools.count(1)

    def theirs(operation="upsert", step=STEP):
        before = jvm_cpu(spark)
        table.write(f"""SELECT id, {next(times)}L ts, concat('p', id % 3) part, md5(string(id)) note, id / 7 price
                        FROM range(0, {COUNT}, {step})""", operation)
        return jvm_cpu(spark) - before

    def upsert():
        return f"""INSERT INTO {name} (id, ts, part, note, price)
            SELECT id, {next(times)}, 'p' || id % 3, md5(id::text), id / 7.0 FROM generate_series(0, {COUNT - 1}, {STEP}) id
            ON CONFLICT (id) DO UPDATE SET ts = excluded.ts, note = excluded.note, price = excluded.price"""

    theirs("bulk_insert", 1)
    server.run(f"CREATE FOREIGN TABLE {name} () SERVER lake OPTIONS (format 'hudi', location '{table.path}', lock_provider 'none')")
    runs = [(theirs(), server.run(upsert())[0]) for _ in range(3)]
    show("Hudi upsert, " + kind.lower().replace("_", "-"), min(r[1] for r in runs), "Spark", min(r[0] for r in runs), "<= 0.5x")
    line("RssAnon, goal write_memory + 128", "%.0f MiB" % peak_memory(Server(), upsert())[1])
    equal(server.run(f"SELECT count(*), count(*) FILTER (WHERE ts = {next(times) - 1}) FROM {name}")[1], [(COUNT, 10000)])


def measure(server):
    mask = os.umask(0)
    spark = start_spark(hudi_jar(), quick_start=False)
    compare(server, spark, "upsert_cow", "COPY_ON_WRITE")
    compare(server, spark, "upsert_mor", "MERGE_ON_READ")
    spark.stop()
    os.umask(mask)
