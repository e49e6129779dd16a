"""We write Hudi tables, alone and beside Spark, and Spark checks them.

    hudi_writes.py WAREHOUSE [MODULE ...]

All modules share one JVM, with the bundle SPARK_HUDI_JAR.  Each has a function
run(spark, directory), which finds the test library and the server "lake" in PGDATABASE,
and an empty directory within the server's warehouse.  With HUDI_THOROUGH=1, they
add the checks that take too long for CI.
"""

import importlib
import os
import sys

from checks import check_equal, finish, literal, psql
from hudi_spark import hudi_jar, start_spark

MODULES = [
    "hudi_rows",
    "hudi_metadata",
    "hudi_writers",
    "hudi_crashes",
]


def main(warehouse, *modules):
    os.umask(0)
    status, _, error = psql(f"""CREATE EXTENSION lakefdw VERSION 'test';
        CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse {literal(warehouse)})""")
    check_equal("creating the server", (status, error), (0, ""))
    spark = start_spark(hudi_jar())
    for name in modules or MODULES:
        os.mkdir(f"{warehouse}/{name}")
        importlib.import_module(name).run(spark, f"{warehouse}/{name}")
    finish()


if __name__ == "__main__":
    main(*sys.argv[1:])
