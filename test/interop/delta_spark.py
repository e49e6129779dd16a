"""Starts Spark with Delta Lake.  engines.sh sets SPARK_DELTA_JARS.

As a program, runs one statement for each line of its input, which is a JSON array of the
statement and of a directory for its rows or null.  It answers with "spark: " and the error,
if any.
"""

import json
import os
import sys

from pyspark.sql import SparkSession


def start():
    os.environ["SPARK_LOCAL_IP"] = "127.0.0.1"
    builder = SparkSession.builder.master("local[1]")
    for key, value in {
        "spark.driver.extraClassPath": os.environ["SPARK_DELTA_JARS"],
        "spark.driver.extraJavaOptions": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC",
        "spark.sql.extensions": "io.delta.sql.DeltaSparkSessionExtension",
        "spark.sql.catalog.spark_catalog": "org.apache.spark.sql.delta.catalog.DeltaCatalog",
        "spark.databricks.delta.snapshotPartitions": "1",
        "spark.databricks.delta.writeChecksumFile.enabled": "false",
        "spark.sql.adaptive.enabled": "false",
        "spark.sql.codegen.wholeStage": "false",
        "spark.sql.session.timeZone": "UTC",
        "spark.sql.shuffle.partitions": "1",
        # VACUUM would list the table in 10,000 tasks.
        "spark.sql.sources.parallelPartitionDiscovery.parallelism": "1",
        "spark.ui.enabled": "false",
    }.items():
        builder = builder.config(key, value)
    session = builder.getOrCreate()
    session.sparkContext.setLogLevel("ERROR")
    return session


def run(spark, statement, directory):
    result = spark.sql(statement)
    if directory:
        # The tables themselves get Spark's default, which is INT96.
        spark.conf.set("spark.sql.parquet.outputTimestampType", "TIMESTAMP_MICROS")
        result.write.parquet(directory)
        spark.conf.unset("spark.sql.parquet.outputTimestampType")


if __name__ == "__main__":
    session = start()
    for line in sys.stdin:
        try:
            run(session, *json.loads(line))
            print("spark: ", flush=True)
        except Exception as error:
            print("spark: " + repr(str(error)[:1000]), flush=True)
