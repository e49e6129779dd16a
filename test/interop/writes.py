"""Tests tables that lakefdw writes against Spark, PyIceberg and DuckDB.

    writes.py WAREHOUSE SPARK_JAR JDBC_JAR [SUBJECT ...]

INTEROP_SEED sets the random seed.
"""

import os
import sys
import time

import engines
from checks import finish
import written_deletes
import written_evolution
import written_files
import written_history
import written_keys
import written_metrics
import written_partitions
import written_picks
import written_random
import written_rewrites
import written_together
import written_types
import written_variants
from written import Lake

WAREHOUSE, JAR, JDBC = sys.argv[1:4]
SEED = int(os.environ.get("INTEROP_SEED", "20260301"))
SUBJECTS = {
    "types": written_types.compare_types,
    "partitions": written_partitions.compare_partitions,
    "deletes": written_deletes.compare_deletes,
    "metrics": written_metrics.compare_metrics,
    "keys": written_keys.compare_keys,
    "random": written_random.compare_random,
    "history": written_history.compare_history,
    "picks": written_picks.compare_picks,
    "files": written_files.compare_files,
    "rewrites": written_rewrites.compare_rewrites,
    "evolution": written_evolution.compare_evolution,
    "variants": written_variants.compare_variants,
    "together": written_together.compare_together,
}


def main():
    # The server may run as another user, and writes to the engines'
    # directories.
    os.umask(0)
    engines.set_up(WAREHOUSE)
    lake = Lake(WAREHOUSE, JAR + "," + JDBC)
    for name in sys.argv[4:] or SUBJECTS:
        started = time.monotonic()
        SUBJECTS[name](lake, SEED)
        print(f"  {name} ({time.monotonic() - started:.0f} s)")
    lake.spark.session.stop()
    finish()


if __name__ == "__main__":
    main()
