"""Writes the Hudi tables of test/data/hudi_archived.tar.gz; see write_archives.sh.

    write_hudi_archived.py WAREHOUSE

Most of their commits are archived.  The number in a name is the table version.
hudi_archived/expected.tsv has the rows that Spark reads from each table, as:
table, row in JSON.
"""

import glob
import os
import sys

from hudi_spark import HudiTable, start_spark

ARCHIVE = {"datasource.write.partitionpath.field": "part", "clean.automatic": "true", "clean.commits.retained": "1",
           "keep.min.commits": "2", "keep.max.commits": "3", "commits.archival.batch": "1",
           "timeline.compaction.batch.size": "3", "parquet.small.file.limit": "0"}
MOR = {"datasource.write.table.type": "MERGE_ON_READ", "compact.inline": "false", "compact.inline.max.delta.commits": "1"}
CLUSTER = {"clustering.inline": "true", "clustering.inline.max.commits": "1",
           "clustering.plan.strategy.partition.selected": "c"}


class Archived(HudiTable):
    """Each write has keys such as "a1", whose letter is the partition."""

    def __init__(self, spark, root, name, version, options):
        super().__init__(spark, f"{root}/{name}{version}",
                         {**ARCHIVE, "write.table.version": str(version), "write.auto.upgrade": "false", **options})
        self.ts = 0

    def step(self, keys, operation="upsert", options=None):
        self.ts += 1
        self.write(f"SELECT id, {self.ts}L AS ts, left(id, 1) AS part FROM (SELECT explode(split('{keys}', ' ')) AS id)",
                   operation, options)

    def archive(self):
        """Archives the earlier commits, by writing to a partition of its own."""
        for _ in range(4):
            self.step("z1")

    def call(self, procedure, instant):
        for key, value in self.options.items():
            self.spark.conf.set("hoodie." + key, value)
        self.spark.sql(f"CALL {procedure}(path => '{self.path}', {instant})").collect()
        for key in self.options:
            self.spark.conf.unset("hoodie." + key)

    def fail(self, keys):
        """Leaves the files of a commit that did not complete.  The next writer rolls it back."""
        self.step(keys, "upsert", {"clean.automatic": "false", "archive.automatic": "false",
                                   "rollback.using.markers": "false"})
        instant = self.instant()
        for directory in ".hoodie", ".hoodie/timeline":
            for name in glob.glob(f"{self.path}/{directory}/{instant}*commit"):
                os.remove(name)


def replaced(t):
    t.step("a1 b1 c1 d1 e1")
    t.step("a1 c2")
    t.step("b2", "insert_overwrite")
    t.step("d1", "delete_partition")
    t.step("c3", "upsert", CLUSTER)
    t.step("e1", "delete")
    t.archive()


def logs(t):
    t.step("a1 a2 b1 b2 c1 d1")
    t.step("a1 b1 d1")
    t.step("a2", "upsert", {"compact.inline": "true"})
    t.step("a1 b1 c1")
    t.fail("a2 e1")
    t.step("b2", "delete", {"rollback.using.markers": "false"})
    t.step("a2")
    t.archive()


def rolled_back(t):
    """The failed commits' log blocks remain.  Some of the rollbacks are archived."""
    t.step("a1 b1 c1 d1")
    for key in "a1", "b1", "c1", "d1":
        t.fail(key)
        t.step("z1", "upsert", {"rollback.using.markers": "false"})
    t.archive()


def restored(t):
    t.step("a1 b1")
    t.step("a1")
    savepoint = t.instant()
    t.call("create_savepoint", f"commit_time => '{savepoint}'")
    t.step("a1 c1")
    t.step("b2", "insert_overwrite")
    t.call("rollback_to_savepoint", f"instant_time => '{savepoint}'")
    t.step("d1")
    t.call("delete_savepoint", f"instant_time => '{savepoint}'")
    t.archive()


def savepoint(t):
    """A commit with a savepoint is archived after the commit that replaced its file group."""
    t.options["archive.beyond.savepoint"] = "true"
    t.step("a1 b1")
    t.step("a1 c1")
    instant = t.instant()
    t.call("create_savepoint", f"commit_time => '{instant}'")
    t.step("a1")
    t.step("c2", "insert_overwrite")
    t.archive()
    t.call("delete_savepoint", f"instant_time => '{instant}'")
    t.archive()


def upgraded(t):
    t.step("a1 b1 c1 d1")
    t.step("a1 b1")
    t.step("d2", "insert_overwrite")
    t.archive()
    t.options.update({"write.table.version": "8", "write.auto.upgrade": "true"})
    t.step("b1")
    t.archive()


TABLES = [(logs, 6, MOR), (logs, 8, MOR), (replaced, 6, {}), (replaced, 8, {}), (upgraded, 6, MOR),
          (restored, 8, MOR), (savepoint, 6, {}), (rolled_back, 6, MOR)]


def main():
    root = sys.argv[1] + "/hudi_archived"
    spark = start_spark(os.environ["SPARK_HUDI_JAR"])
    os.makedirs(root)
    with open(root + "/expected.tsv", "w", encoding="utf-8") as expected:
        for write, version, options in TABLES:
            table = Archived(spark, root, write.__name__, version, options)
            write(table)
            for row in table.rows():
                print(os.path.basename(table.path), row, sep="\t", file=expected)


if __name__ == "__main__":
    main()
