"""Writes the tables of test/data/demo.tar.gz; see write_archives.sh.

    write_demo.py WAREHOUSE

They are a Delta and a Hudi table, which can be read wherever they are unpacked.  Iceberg's
metadata has absolute paths.
"""

import os
import sys

import delta_spark
from hudi_spark import HudiTable, start_spark

ROOT = sys.argv[1] + "/demo"

# Both sessions run in one JVM, whose class path is that of the first.
os.environ["SPARK_DELTA_JARS"] += ":" + os.environ["SPARK_HUDI_JAR"]
spark = delta_spark.start()
spark.sql("""
    SELECT CAST(id AS int) AS id,
           element_at(array('Americas', 'Americas', 'Americas', 'Europe', 'Europe', 'Asia'),
                      pmod(hash(id), 6) + 1) AS region
    FROM range(10000)""").write.format("delta").save(ROOT + "/customers")
spark.stop()

spark = start_spark(os.environ["SPARK_HUDI_JAR"])
HudiTable(spark, ROOT + "/products", {"datasource.write.precombine.field": "id"}).write("""
    SELECT CAST(id AS int) AS id,
           element_at(array('books', 'books', 'games', 'garden', 'tools'), pmod(hash(id), 5) + 1) AS category
    FROM range(500)""", "bulk_insert")
