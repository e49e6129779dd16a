"""Writes the tables with random histories for test/data/histories.tar.gz.

    write_histories.py WAREHOUSE SPARK_JAR

Run by write_archives.sh with WAREHOUSE=/srv/lake.
"""

import collections

import write_lake
from histories import History

COMMITS = 18


def main():
    spark = write_lake.Spark()
    for name, version, spec in (("plain", 2, ""),
                                ("parts", 2, "PARTITIONED BY (grp)"),
                                ("vectors", 3, "PARTITIONED BY (grp)")):
        history = History(spark, "histories." + name, version, spec, True, 1)
        print(name, dict(collections.Counter(
            history.commit() for _ in range(COMMITS))))


if __name__ == "__main__":
    main()
