"""Writes and reads Hudi tables with Spark.

To try things out without starting a JVM each time:

    hudi_spark.py serve SOCKET [HUDI_VERSION]
    hudi_spark.py run SOCKET <script.py

The scripts share their variables, and start with "spark" and those of this module.
"""

import contextlib
import os
import re
import socket
import sys
import traceback

COMPLETED = re.compile(r"(\d+)(?:_(\d+))?\.(commit|deltacommit|replacecommit)$")

ENGINES = os.environ.get("ENGINES_DIR", os.path.expanduser("~/.cache/lakefdw-engines"))

# The settings of a writer that shares a table with others.  The metadata table is on.
SHARED = {
    "metadata.enable": "true",
    "write.concurrency.mode": "optimistic_concurrency_control",
    "cleaner.policy.failed.writes": "LAZY",
    "write.lock.provider": "org.apache.hudi.client.transaction.lock.FileSystemBasedLockProvider",
    "write.lock.wait_time_ms_between_retry": "200",
    "write.lock.client.num_retries": "1000",
    "write.lock.client.wait_time_ms_between_retry": "200",
}


def hudi_jar(version=None):
    """Returns the bundle of a Hudi version that engines.sh has fetched."""
    if version is None and "SPARK_HUDI_JAR" in os.environ:
        return os.environ["SPARK_HUDI_JAR"]
    return f"{ENGINES}/hudi-spark3.5-bundle_2.12-{version or '1.0.2'}.jar"


def hudi_version(spark):
    """Returns the version of the session's Hudi, such as (1, 0)."""
    return tuple(map(int, re.search(r"-(\d+)\.(\d+)\.\d+\.jar", spark.conf.get("spark.driver.extraClassPath")).groups()))


def start_spark(jar, quick_start=True):
    """quick_start turns off the optimizing compiler, which only a benchmark gains from."""
    from pyspark.sql import SparkSession

    options = {
        "spark.driver.extraClassPath": jar,
        "spark.driver.extraJavaOptions": ("-XX:TieredStopAtLevel=1 " if quick_start else "") +
            "-XX:+UseSerialGC -Duser.timezone=UTC",
        "spark.driver.memory": "1g" if quick_start else "3g",
        "spark.driver.host": "127.0.0.1",
        # The server runs as another user and writes to Spark's directories.
        "spark.hadoop.fs.permissions.umask-mode": "000",
        "spark.serializer": "org.apache.spark.serializer.KryoSerializer",
        "spark.sql.catalog.spark_catalog": "org.apache.spark.sql.hudi.catalog.HoodieCatalog",
        "spark.sql.extensions": "org.apache.spark.sql.hudi.HoodieSparkSessionExtension",
        "spark.sql.session.timeZone": "UTC",
        "spark.sql.shuffle.partitions": "1",
        "spark.ui.enabled": "false",
        "spark.ui.showConsoleProgress": "false",
    }
    builder = SparkSession.builder.master("local[1]").appName("hudi")
    for key, value in options.items():
        builder = builder.config(key, value)
    spark = builder.getOrCreate()
    spark.sparkContext.setLogLevel("ERROR")
    return spark


class HudiTable:
    """A table with the record key "id".  Option names lack the prefix "hoodie."."""

    def __init__(self, spark, path, options):
        self.spark = spark
        self.path = path
        self.options = {
            "table.name": os.path.basename(path),
            "datasource.write.recordkey.field": "id",
            "datasource.write.precombine.field": "ts",
            "embed.timeline.server": "false",
            "metadata.enable": "false",
            "clean.automatic": "false",
            "parquet.bloom.filter.enabled": "false",
            "index.bloom.num_entries": "10",
            **options,
        }

    def write(self, query, operation="upsert", options=None):
        options = {**self.options, "datasource.write.operation": operation, **(options or {})}
        self.spark.sql(query).write.format("hudi").mode("append").options(
            **{"hoodie." + key: value for key, value in options.items()}).save(self.path)

    def instant(self):
        """Returns the instant of the commit that completed last."""
        timeline = self.path + "/.hoodie/timeline"
        names = os.listdir(timeline if os.path.isdir(timeline) else os.path.dirname(timeline))
        return max((m[2] or m[1], m[1]) for m in map(COMPLETED.match, names) if m)[1]

    def rows(self, query_type="snapshot"):
        """Returns the current rows as JSON objects."""
        frame = self.spark.read.format("hudi").option("hoodie.datasource.query.type", query_type) \
            .option("hoodie.metadata.enable", "false").load(self.path)
        return sorted(frame.toJSON().collect())

    def read(self, options=None):
        """Returns a data frame that uses the metadata table to list and skip files."""
        options = {"metadata.enable": "true", "enable.data.skipping": "true",
                   "metadata.index.column.stats.enable": "true", **(options or {})}
        return self.spark.read.format("hudi").options(
            **{"hoodie." + key: value for key, value in options.items()}).load(self.path)


def serve(path, version=None):
    os.umask(0)
    variables = {**globals(), "__name__": "script", "spark": start_spark(hudi_jar(version))}
    with socket.socket(socket.AF_UNIX) as server:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(path)
        server.bind(path)
        os.chmod(path, 0o600)
        server.listen()
        while True:
            with contextlib.suppress(OSError), server.accept()[0] as client, \
                    client.makefile("w", buffering=1) as out, contextlib.redirect_stdout(out):
                try:
                    exec(client.makefile().read(), variables)
                except Exception:
                    print(*(line[:400] for line in traceback.format_exc().splitlines()
                            if not line.startswith("\t")), sep="\n")


def run(path):
    with socket.socket(socket.AF_UNIX) as client:
        client.connect(path)
        client.sendall(sys.stdin.buffer.read())
        client.shutdown(socket.SHUT_WR)
        sys.stdout.writelines(client.makefile())


if __name__ == "__main__":
    {"serve": serve, "run": run}[sys.argv[1]](*sys.argv[2:])
